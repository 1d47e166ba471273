"""A real peer that has crashed because a chaincode's database was deleted, before and after its restart."""

from dataclasses import replace
from pathlib import Path

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.remedies.keep_evidence import store_evidence_first
from bevel_tui.diagnosis.snapshot_file import from_tree, load, to_tree
from bevel_tui.platforms.fabric.health.node_figures import read_page
from bevel_tui.records.commands import kubectl
from bevel_tui.records.labels import PEER_STATE

CRASHED = Path(__file__).parent / "real/fabric-lost-database.json.gz"
LONG_AGO = "2027-01-04T01:00:00Z"
HEIGHT = 'ledger_blockchain_height{channel="orders"} 661\n'
CREATED = 'couchdb_processing_time_count{{database="{}",function_name="CreateDatabaseIfNotExist",result="201"}} 1\n'


def restart_peer(*, is_new_pod=False, **figures):
    """Return the snapshot with bank's peer ready again. It reports the same as carrier's, except for `figures`."""
    tree = to_tree(load(CRASHED))
    pods = (pod for cluster in tree["clusters"] for pod in cluster["objects"]["Pod"])
    (pod,) = (
        pod for pod in pods if pod["metadata"]["namespace"] == "bank-net" and "peernode" in pod["metadata"]["name"]
    )
    for condition in pod["status"]["conditions"]:
        condition |= {"status": "True", "lastTransitionTime": LONG_AGO}
    for status in pod["status"]["containerStatuses"]:
        status |= {"ready": True, "state": {"running": {"startedAt": LONG_AGO}}}
        if is_new_pod:
            status |= {"restartCount": 0, "lastState": {}}
    snapshot = from_tree(tree)

    def copy_to_bank(records, **fields):
        own = (one for one in records if (one.organization, one.node) == ("carrier", "peer0"))
        others = (one for one in records if (one.organization, one.node) != ("bank", "peer0"))
        return (*others, *(replace(one, organization="bank", **fields) for one in own))

    answers = copy_to_bank([one for one in snapshot.answers if not one.partner])
    return replace(
        snapshot, ledgers=copy_to_bank(snapshot.ledgers, cluster="north", **figures), answers=answers, checks=()
    )


def list_state_findings(snapshot):
    return [one for one in diagnose(snapshot).findings if one.code in {"FAB-STATE", "LEDGER-STATE"}]


def test_crash_is_one_cause_and_leads_to_the_rebuild():
    (root,) = diagnose(load(CRASHED)).roots
    assert root.code == "FAB-STATE"
    assert root.remedy.index(" backup ") < root.remedy.index("-n bank-net delete pvc")


def test_restarted_peer_still_needs_the_rebuild():
    (finding,) = list_state_findings(restart_peer())
    assert (finding.code, finding.severity) == ("LEDGER-STATE", "error")
    assert "-n bank-net delete pvc" in finding.remedy


def test_crash_tells_which_of_two_differing_peers_is_wrong():
    snapshot = restart_peer(commit_hashes={660: "other"}, validation_codes={660: (0, 11)})
    ledgers = [replace(one, hashes={}) if one.organization == "maker" else one for one in snapshot.ledgers]
    (finding,) = list_state_findings(replace(snapshot, ledgers=tuple(ledgers)))
    assert finding.namespace == "bank-net" and "-n bank-net delete pvc" in finding.remedy


def test_restarted_peer_keeps_its_volumes_while_it_reports_no_channel():
    snapshot = restart_peer()
    ledgers = tuple(one for one in snapshot.ledgers if (one.organization, one.node) != ("bank", "peer0"))
    (finding,) = list_state_findings(replace(snapshot, ledgers=ledgers))
    assert "delete pvc" not in finding.remedy


@pytest.mark.parametrize("rebuild", [{"is_new_pod": True}, {"has_new_state": True}], ids=["by-user", "by-itself"])
def test_rebuilt_peer_is_not_reported(rebuild):
    assert not list_state_findings(restart_peer(**rebuild))


@pytest.mark.parametrize(("database", "has_new_state"), [("orders_", True), ("orders_assets", False)])
def test_only_a_new_metadata_database_shows_a_new_state(database, has_new_state):
    (figures,) = read_page(HEIGHT + CREATED.format(database))
    assert figures.has_new_state == has_new_state


def mark_claims(snapshot, kind):
    tree = to_tree(snapshot)
    for claim in (claim for cluster in tree["clusters"] for claim in cluster["objects"]["PersistentVolumeClaim"]):
        if claim["metadata"]["namespace"] == "bank-net" and "peernode" in claim["metadata"]["name"]:
            claim["metadata"]["annotations"] = {PEER_STATE: kind}
    return from_tree(tree)


@pytest.mark.parametrize("kind", ["lost", "wrong", "crashed"])
def test_mark_replaces_the_log_of_the_former_pod(kind):
    (finding,) = list_state_findings(mark_claims(restart_peer(is_new_pod=True), kind))
    assert (finding.code, finding.severity) == ("LEDGER-STATE", "error")
    assert "-n bank-net delete pvc" in finding.remedy and "annotate" not in finding.remedy


def test_printed_restart_of_a_crashing_peer_marks_only_its_own_claims():
    restart = kubectl("bank-net", "delete pod fabric-peernode-peer0-0")
    marking, _ = store_evidence_first(load(CRASHED), "north", restart).steps
    claims = {"datadir-fabric-peernode-peer0-0", "datadir-couchdb-fabric-peernode-peer0-0"}
    assert set(marking.arguments) == {"annotate", "pvc", *claims, f"{PEER_STATE}=crashed", "--overwrite"}


def test_restored_note_of_a_difference_is_no_mark():
    assert not list_state_findings(mark_claims(restart_peer(is_new_pod=True), "differs"))


def test_printed_commands_store_the_evidence_before_they_stop_the_peer():
    snapshot = restart_peer()
    (finding,) = list_state_findings(snapshot)
    assert finding.remedy.index(f"{PEER_STATE}=lost") < finding.remedy.index("--replicas=0")
    restart = kubectl("bank-net", "delete pod fabric-peernode-peer0-0")
    assert [step.verb for step in store_evidence_first(snapshot, "north", restart).steps] == ["annotate", "delete"]
    assert store_evidence_first(mark_claims(snapshot, "lost"), "north", restart) == restart
