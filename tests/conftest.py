"""What all tests share: no test may see the user's own clusters, caches or state, write a kubeconfig, or leave this machine."""

from __future__ import annotations

import gc
import os
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

from tests.guard import guarded
from tests.offline.attempts import guard_environment, take_attempts
from tests.stories import Story

pytest_plugins = ["tests.timing", "tests.selection", "tests.reported_bugs"]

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


def pytest_collection_finish() -> None:
    """What is imported by now stays: the garbage collector need not look at it again and again."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(50_000, 20, 20)


@pytest.fixture(autouse=True, scope="session")
def _own_cache(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Fixtures that outlive a test do not see the user's cache: with Bevel's charts in it, they would deploy those."""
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


@pytest.fixture(autouse=True)
def _own_home(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    """Every test gets its own HOME and XDG directories and no KUBECONFIG (the tools' cache stays: it is read only)."""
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
    for name in ("KUBECONFIG", "NO_COLOR", "FORCE_COLOR", "CLICOLOR_FORCE", "BEVEL_TUI_HELM"):
        monkeypatch.delenv(name, raising=False)


@pytest.fixture(autouse=True)
def _kubeconfig_is_only_read(_own_home: None) -> Iterator[None]:
    """Whatever a test does: kubeconfig files stay as they are, and nothing appears beside them."""
    with guarded():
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
    """What a person's own kubectl and helm remember of servers is theirs, and lies apart from what is ours."""
    monkeypatch.setenv("KUBECACHEDIR", str(tmp_path / "kube-cache"))


@pytest.fixture
def story() -> Story:
    """Runs as they could have been, for whatever shows one."""
    return Story()
