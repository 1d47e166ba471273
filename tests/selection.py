"""Which tests run when. This module sets the markers `quick`, `repeated` and `outside`, and leaves out tests that need Bevel's charts.

- `quick`: the README's command. Cheap files that need neither an outside program nor a sandbox, and the tests of `ALWAYS_QUICK`.
- neither: `.ci/run` adds them.
- `repeated`: `.ci/run --all` adds them.

A file is cheap or not as a whole, because pytest needs more time to compile and import a file than to run most of its tests.
"""

from __future__ import annotations

import os
import re
from pathlib import Path

import pytest

from tests.timing import Seconds, read_table

_TESTS = Path(__file__).parent
#: processor seconds of a file in `file_seconds.txt`, from which it is not quick
QUICK_LIMIT = 1.5

#: whole paths through the product that are worth their time, as patterns for their ids
ALWAYS_QUICK = {
    "cli/test_rehearsal.py": "",
    "charts/test_chart_lock.py": "patch_code",
    "laws/test_decisions.py": "",
    "plan/test_golden.py": "",
    "ui/test_wizard.py": "from_nothing_to_a_preset",
}

#: tests that have no `skipif`, but skip themselves without an outside program or file
OUTSIDE = {
    "operations/backup/test_vault_backup.py": "",
    "operations/backup/test_volume_commands.py": "",
    "charts/test_contract.py": "",
    "clusters/kube/test_same_as_kubectl.py": "",
    "gateways/external_dns/test_program.py": "",
    "gateways/test_externaldns.py": "sketch_is_the_charts",
    "package/test_import_circles.py": "",
    "platforms/test_grafana_dashboards.py": "knows_every_field",
    "reachability/test_real_dns.py": "",
}

#: long cases that repeat a tested mechanism with another network, size or interface, as patterns for their ids
REPEATED = {
    "cli/test_check.py": r"cut_off.*\[9",
    "cli/test_growth.py": "",
    "cli/test_handoff.py": r"\[(?!fabric)",
    "cli/test_newcomer.py": "cluster_of_its_own",
    "clusters/helm/test_drivers_contract.py": "helm3",
    "control_plane/test_adopt.py": "stays_and_grows",
    "control_plane/test_adopt_in_two_clusters.py": "",
    "control_plane/test_contract_drivers.py": "",
    "control_plane/test_cut.py": "",
    "control_plane/test_faults.py": "",
    "control_plane/test_kill.py": "",
    "control_plane/test_planes.py": "two_clusters_are_two|comes_back",
    "control_plane/test_presets.py": r"\[(?!fabric-chaincode)",
    "control_plane/test_tenant.py": "no_cluster_wide_right",
    "diagnosis/test_remedies_heal.py": "rollout_of_everything|proposed_commands",
    "docs/test_chaincode_page.py": "",
    "faults/test_besu_consortium.py": "an_old_network|founded_restored|exchange_bundles",
    "faults/test_connections.py": "hangs_half_way",
    "faults/test_faults.py": r"failed_cluster|\[configmaps|bursts_of_500|slow_api|full_disk|no_space|last_network|rotated|be_written",
    "faults/test_kill.py": "random_interruption",
    "faults/test_lost_cluster.py": "created_anew_only|continues_without",
    "faults/test_lost_validators.py": "^(?!test_a_single_validator)",
    "faults/test_static_peers.py": "come_late",
    "gateways/test_interrupted_move.py": "",
    "gateways/test_pair_deployments.py": "former_preset|printed_listeners",
    "laws/test_deployments.py": r"\[besu|only_a_version",
    "operations/adopt/test_argocd.py": "stay_with_it",
    "operations/adopt/test_besu.py": "a_new_organization_introduces|two_clusters|vault_paths",
    "operations/adopt/test_corda.py": "two_clusters|enterprise",
    "operations/adopt/test_fabric.py": "fabric_22",
    "operations/adopt/test_indy.py": "two_clusters",
    "operations/adopt/test_quorum.py": "two_clusters_grow|and_grows",
    "operations/adopt/test_substrate.py": "ipfs_node",
    "operations/backup/test_backup_command.py": "changed_network|fewer_keys",
    "operations/backup/test_fabric_restored.py": "orderer_returns|joins_its_channel",
    "operations/backup/test_lost_cluster_restored.py": r"\[(?!fabric)",
    "operations/deploy/test_gateway_names.py": r"domain_auto.*\[besu|second_deployment_with_domain_auto",
    "operations/deploy/test_killed.py": r"\[(?!besu-two-clusters)",
    "operations/deploy/test_node_stops.py": r"\[fabric",
    "operations/deploy/test_pod_changes.py": "unfinished_jobs",
    "operations/deploy/test_upgrades_keep_consensus.py": r"\[(?!besu)|only_peers",
    "operations/export/test_engines.py": r"\[.*(one-cluster|test-network|two-two|multi-orderer|consortium|haproxy|chaincode)",
    "operations/renewal/test_ca_renewal.py": "a_continued_renewal",
    "operations/renewal/test_next_year.py": r"\[corda|with Vault",
    "operations/renewal/test_tls_renewal.py": "corda_nodes|database_restarts|only_tessera",
    "operations/watch/test_snapshot_answers.py": "failed_check_expires",
    "package/test_wheel.py": r"\[3\.12|\[pipx",
    "platforms/ethereum/test_closing.py": "closed_and_then_narrowed",
    "platforms/test_accepted.py": "every_builtin",
    "sandbox/test_closing_other_ledgers.py": "closed_corda",
    "sandbox/test_faults_play.py": r"faults_of_objects\[[123]|faults_of_names\[(record-wrong|external)",
    "sandbox/test_players_corda.py": "",
    "sandbox/test_players_fabric_more.py": "",
    "sandbox/test_players_fabric_update.py": "signed_by_two",
    "sandbox/test_players_indy.py": "",
    "sandbox/test_players_substrate.py": "",
    "sandbox/test_private_transactions.py": "do_not_know_each_other",
    "sandbox/test_whole.py": r"\[.*(one-cluster|test-network|besu-two|two-two|consortium|multi-orderer|enterprise)",
    "security/test_canaries.py": r"\[(quorum|indy|corda|substrate)",
    "security/test_malformed.py": "test_presets",
    "sequences/test_edits.py": "",
    "sequences/test_irreversible_changes.py": "backup_of_another_ledger|an_address_in_a_kept|a_gateway_stays|kept_records|restored_cluster",
    "sequences/test_revoked_users.py": "forgotten_users",
    "sequences/test_sequences.py": r"chosen.*\[(?!besu-1\]|fabric-1\])",
    "sequences/test_stopped_networks.py": "replaced_token",
    "ui/dashboard/test_dashboard.py": "in_every_theme",
    "ui/test_mouse.py": r"\[footer",
    "ui/test_steering.py": "cancelling_keeps",
    "ui/test_terminal.py": "dumb_terminal|ends_with_its_visitor",
    "ui/test_walk.py": r"\[140x45|closed_and_restored|fabric_network_lives",
}


def _name_file(path: Path) -> str:
    return path.relative_to(_TESTS).as_posix() if path.is_relative_to(_TESTS) else ""


def _is_cheap(name: str) -> bool:
    return read_table().get(name, Seconds()).processor < QUICK_LIMIT and not name.startswith("control_plane/")


def _matches(patterns: dict[str, str], item: pytest.Item) -> bool:
    pattern = patterns.get(_name_file(item.path))
    return pattern is not None and re.search(pattern, item.name) is not None


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """With ``-m quick``, files without a quick test are not even imported."""
    name = _name_file(collection_path)
    if config.option.markexpr == "quick" and not _is_cheap(name) and name not in ALWAYS_QUICK:
        return True
    return None


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """Set the markers. The longest files come first, so that no worker is left alone with one of them in the end."""
    if not os.environ.get("BEVEL_CHARTS"):
        config.hook.pytest_deselected(items=[item for item in items if item.get_closest_marker("bevel_charts")])
        items[:] = [item for item in items if not item.get_closest_marker("bevel_charts")]
    for item in items:
        if item.get_closest_marker("skipif") or _matches(OUTSIDE, item):
            item.add_marker("outside")
        is_excluded = any(map(item.get_closest_marker, ("long", "outside", "sandbox", "bevel_charts")))
        if _matches(REPEATED, item):
            item.add_marker("repeated")
        elif _matches(ALWAYS_QUICK, item) or (_is_cheap(_name_file(item.path)) and not is_excluded):
            item.add_marker("quick")
    items.sort(key=lambda item: -read_table().get(_name_file(item.path), Seconds()).clock)


@pytest.hookimpl(optionalhook=True)
def pytest_xdist_auto_num_workers(config: pytest.Config) -> int:
    """``-n auto``: quick tests compute. The others wait for clusters half of the time, so they get more workers than cores."""
    cores = len(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else os.cpu_count() or 1
    return min(cores, 8) if config.option.markexpr == "quick" else cores + min(cores, max(cores // 2, 2))


def pytest_configure(config: pytest.Config) -> None:
    """pytest-xdist would begin with the files that have most tests: here these are the quickest ones."""
    if hasattr(config.option, "loadscopereorder"):
        config.option.loadscopereorder = False
