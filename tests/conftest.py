"""What all tests share: no test may see the user's own clusters, caches or state, write a kubeconfig, or leave this machine."""

from __future__ import annotations

import gc
import os
import re
import sys
from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import pytest
from hypothesis import HealthCheck, settings

from tests.guard import guarded
from tests.offline.attempts import guard_environment, take_attempts
from tests.stories import Story

# Machines are noisy: how long an example takes is a benchmark's business, not a test's.
settings.register_profile("bevel-tui", deadline=None, suppress_health_check=[HealthCheck.too_slow])
settings.load_profile("bevel-tui")


# Hundreds of tests start the program: each start would compile it anew where the environment (an image's, usually)
# keeps Python from remembering what it compiled.
os.environ.pop("PYTHONDONTWRITEBYTECODE", None)
sys.dont_write_bytecode = False

os.environ.update(guard_environment(os.environ.get("PYTHONPATH")))

#: files that take longest, in seconds of a quiet machine with two cores: begun first, so that no worker is left alone
#: with one of them in the end
LONG = {
    "faults/test_besu_consortium.py": 140,
    "contracts/test_sandbox.py": 60,
    "cluster/test_tenant.py": 40,
    "export/test_engines.py": 100,
    "backup/test_fabric_restored.py": 50,
    "deploy/test_gateway_names.py": 60,
    "backup/test_backup_command.py": 45,
    "watch/test_diagnosing.py": 35,
    "ui/dashboard/test_keys.py": 120,
    "faults/test_lost_validators.py": 100,
    "faults/test_lost_cluster.py": 240,
    "cluster/test_presets.py": 250,
    "diagnosis/test_remedies_heal.py": 700,
    "cluster/test_adopt_in_two_clusters.py": 250,
    "cli/test_growth.py": 380,
    "renewal/test_next_year.py": 110,
    "cluster/test_adopt.py": 45,
    "cluster/test_kill.py": 220,
    "cli/test_handoff.py": 130,
    "backup/test_lost_cluster_restored.py": 130,
    "sandbox/test_whole.py": 120,
    "sequences/test_irreversible_changes.py": 170,
    "platforms/ethereum/test_closing.py": 45,
    "sequences/test_sequences.py": 280,
    "sandbox/test_ledger_transactions.py": 90,
    "adopt/test_besu.py": 70,
    "ui/test_wizard.py": 100,
    "ui/test_walk.py": 210,
    "faults/test_faults.py": 100,
    "docs/test_commands.py": 200,
    "ui/test_deploy.py": 85,
    "deploy/test_upgrades_keep_consensus.py": 100,
    "package/test_wheel.py": 150,
    "ui/dashboard/test_dashboard.py": 65,
    "renewal/test_tls_renewal.py": 70,
    "renewal/test_ca_renewal.py": 60,
    "cli/test_job.py": 60,
    "backup/test_volume_backup.py": 60,
    "cluster/test_contract_drivers.py": 60,
    "sandbox/test_private_transactions.py": 50,
    "cli/test_check.py": 110,
    "ui/test_terminal.py": 50,
    "ui/test_steering.py": 130,
    "sandbox/test_players_corda.py": 50,
    "adopt/test_fabric.py": 40,
    "adopt/test_quorum.py": 290,
    "adopt/test_corda.py": 50,
    "adopt/test_indy.py": 30,
    "cluster/test_cut.py": 80,
    "docs/test_tutorial.py": 85,
    "security/test_canaries.py": 85,
    "helm/test_drivers_contract.py": 100,
    "sandbox/test_faults_play.py": 110,
    "deploy/test_killed.py": 100,
    "platforms/test_accepted.py": 60,
    "security/test_malformed.py": 60,
    "faults/test_connections.py": 90,
    "cli/test_newcomer.py": 40,
    "renewal/test_renewal.py": 40,
    "sandbox/test_players_indy.py": 40,
    "sandbox/test_players_fabric.py": 35,
    "sandbox/test_players_fabric_more.py": 35,
    "sandbox/test_players_fabric_update.py": 45,
    "faults/test_kill.py": 30,
    "faults/test_static_peers.py": 30,
}

#: Long cases that repeat a tested mechanism with another network, as patterns for their ids. `.ci/run --all` includes them.
REPEATED = {
    "cli/test_growth.py": "quorum_network",
    "cli/test_handoff.py": r"\[(quorum|corda-enterprise|substrate)-two",
    "cluster/test_adopt.py": "stays_and_grows",
    "cluster/test_adopt_in_two_clusters.py": r"\[(quorum|indy|corda)",
    "cluster/test_presets.py": r"\[(besu-two-clusters|fabric-multi-orderer|indy-one-cluster)",
    "deploy/test_gateway_names.py": r"domain_auto.*\[besu",
    "deploy/test_killed.py": r"\[(.*-one-cluster|besu-consortium|fabric-(chaincode|multi-orderer|two-two))",
    "deploy/test_upgrades_keep_consensus.py": r"\[(fabric-two-two|quorum|substrate)",
    "diagnosis/test_remedies_heal.py": "rollout_of_everything",
    "faults/test_lost_validators.py": r"\[quorum",
    "renewal/test_next_year.py": r"\[corda.* with Vault",
    "sandbox/test_whole.py": r"\[.*-one-cluster",
    "sequences/test_sequences.py": r"\[(corda-enterprise|fabric-1-destroy|corda-1-delete|besu-1-(scale|uninstall|backup))",
}


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers() -> int:
    """``-n auto``: more than there are cores, for half of the time a test waits for clusters and other processes."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return cores + min(cores, max(cores // 2, 2))


def pytest_configure(config: pytest.Config) -> None:
    """pytest-xdist would begin with the files that have most tests: here these are the quickest ones."""
    if hasattr(config.option, "loadscopereorder"):
        config.option.loadscopereorder = False


def pytest_collection_finish() -> None:
    """What is imported by now stays: the garbage collector need not look at it again and again."""
    gc.collect()
    gc.freeze()
    gc.set_threshold(10_000, 20, 20)


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Long files first, the others as they come. Files of 30 s and more, and those on real control planes, are ``long``."""
    here = Path(__file__).parent
    seconds = {item: LONG.get(item.path.relative_to(here).as_posix(), 0) for item in items}
    for item, lasts in seconds.items():
        if lasts >= 30 or item.path.is_relative_to(here / "cluster"):
            item.add_marker("long")
            pattern = REPEATED.get(item.path.relative_to(here).as_posix())
            if pattern and re.search(pattern, item.name):
                item.add_marker("repeated")
    items.sort(key=lambda item: -seconds[item])


#: seconds of each file in this run
_seconds: Counter[str] = Counter()


def pytest_runtest_logreport(report: pytest.TestReport) -> None:
    """Add up what the tests of a file take, their fixtures included."""
    _seconds[report.nodeid.partition("::")[0].removeprefix("tests/")] += report.duration


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """After a long run, name the files whose place in `LONG` is wrong by more than a half."""
    if sum(_seconds.values()) < 1000:
        return
    for name, seconds in _seconds.most_common():
        if max(seconds, LONG.get(name, 0)) >= 30 and not 0.5 < seconds / LONG.get(name, 1) < 2:
            terminalreporter.write_line(f"LONG in tests/conftest.py: {name} took {seconds:.0f} s")


@pytest.fixture(autouse=True, scope="session")
def _own_cache(tmp_path_factory: pytest.TempPathFactory) -> Iterator[None]:
    """Fixtures that outlive a test do not see the user's cache: with Bevel's charts in it, they would deploy those."""
    with pytest.MonkeyPatch.context() as monkeypatch:
        monkeypatch.setenv("BEVEL_TUI_TEST_CACHE", os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache")))
        monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path_factory.mktemp("cache")))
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
