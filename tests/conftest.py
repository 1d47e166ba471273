"""Fixtures that isolate every test from the user's clusters, caches, state and kubeconfig, and from the network."""

from __future__ import annotations

import gc
import itertools
import os
import sys
from collections.abc import Generator, Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

from tests.kubeconfig_guard import guard_kubeconfigs
from tests.offline.attempts import guard_environment, take_attempts
from tests.sample_events import SampleRuns

pytest_plugins = [
    "tests.timing",
    "tests.budget",
    "tests.selection",
    "tests.scheduling",
    "tests.resumption",
    "tests.reported_bugs",
]

# Machines are noisy: how long an example takes is a benchmark's business, not a test's.
# A commit gets the same examples in every run. BEVEL_TUI_EXPLORE=1 draws new ones.
settings.register_profile(
    "bevel-tui",
    deadline=None,
    suppress_health_check=[HealthCheck.too_slow],
    derandomize=not os.environ.get("BEVEL_TUI_EXPLORE"),
)
settings.load_profile("bevel-tui")


# Hundreds of tests start the program: each start would compile it anew where the environment (an image's, usually)
# keeps Python from remembering what it compiled.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

os.environ.update(guard_environment(os.environ.get("PYTHONPATH")))

_folder_numbers = itertools.count()
#: the tests of the clients, of the API server and of TLS, and a few whole deployments
_WITH_REAL_CONNECTIONS = (
    "tests/clusters/",
    "tests/control_plane/",
    "tests/sandbox/apiserver/",
    "tests/sandbox/test_imitations.py",
    "tests/sandbox/test_shipped_presets.py",
    "tests/security/",
    "tests/test_smoke.py",
)


def pytest_configure() -> None:
    """Collect garbage less often, starting with the import of the tests, which leaves hardly any."""
    gc.set_threshold(50_000, 20, 20)


def pytest_collection_finish() -> None:
    """Freeze the imported modules, so that the garbage collector does not scan them repeatedly."""
    gc.collect()
    gc.freeze()


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item: pytest.Item) -> Generator[None, object, object]:
    """Reach simulated API servers in memory, during the test and its fixtures."""
    if not item.get_closest_marker("sandbox") or item.nodeid.startswith(_WITH_REAL_CONNECTIONS):
        return (yield)
    from tests.memory_transport import connect_in_memory

    with connect_in_memory():
        return (yield)


@pytest.fixture(autouse=True, scope="session")
def _own_cache(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Hide the user's cache from fixtures that outlive a test, which would otherwise deploy the charts in it."""
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setenv("BEVEL_TUI_TEST_CACHE", os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache")))
        monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))
        yield


@pytest.fixture(autouse=True, scope="session")
def _start_helm_without_fork() -> Iterator[None]:
    """Start Helm without a `preexec_fn`, which would make Python fork this large process instead of using vfork.

    The function only matters when bevel-tui is killed, and tests that kill it run it as a separate process.
    """
    with pytest.MonkeyPatch.context() as monkeypatch:
        for module in ("child_process", "sdk_process"):
            monkeypatch.setattr(f"bevel_tui.clusters.helm.{module}.die_with_parent", None)
        yield


@pytest.fixture
def tmp_path(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An empty folder. pytest's own fixture lists the folders of all earlier tests to choose a name."""
    folder = tmp_path_factory.getbasetemp() / f"test{next(_folder_numbers)}"
    folder.mkdir(mode=0o700)
    return folder


@pytest.fixture(autouse=True)
def _own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Give each test its own HOME and XDG directories, and no KUBECONFIG. The read-only tool cache stays shared."""
    home = tmp_path / "home"
    home.mkdir()
    for name, value in {
        "HOME": home,
        "XDG_CONFIG_HOME": home / ".config",
        "XDG_STATE_HOME": home / ".state",
        "XDG_CACHE_HOME": home / ".cache",
        "XDG_DATA_HOME": home / ".data",
    }.items():
        monkeypatch.setenv(name, str(value))
    for name in ("KUBECONFIG", "NO_COLOR", "COLORFGBG", "FORCE_COLOR", "CLICOLOR_FORCE", "BEVEL_TUI_HELM"):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture(autouse=True)
def _kubeconfig_is_only_read(_own_home: None) -> Iterator[None]:
    """Fail a test during which a kubeconfig changes, or a file appears beside one."""
    with guard_kubeconfigs():
        yield
    assert not (Path.home() / ".kube" / "cache").exists(), "Helm's discovery cache belongs elsewhere"


@pytest.fixture(autouse=True)
def _stays_on_this_machine() -> Iterator[None]:
    """Fail a test that has resolved a name or called an address outside this machine."""
    yield
    attempts = take_attempts()
    assert not attempts, f"tests use loopback only: {attempts}"


@pytest.fixture
def kubectl_cache(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Keep the discovery cache of kubectl and helm apart from bevel-tui's own files."""
    monkeypatch.setenv("KUBECACHEDIR", str(tmp_path / "kube-cache"))


@pytest.fixture
def sample_runs() -> SampleRuns:
    """The events of sample deployments, for tests of views."""
    return SampleRuns()
