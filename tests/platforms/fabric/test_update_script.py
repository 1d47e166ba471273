"""Run the channel update script with a real shell and jq, and with stand-ins for Fabric's tools.

The files in channel_update/ are Hyperledger's protolator output for a channel of two organizations, with long
certificates shortened.
"""

from __future__ import annotations

import base64
import json
import os
import re
import shutil
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from bevel_tui.platforms.common.log_pattern import read_log_patterns
from bevel_tui.platforms.fabric.charts.channel_update_scripts import make_script
from tests.marks import repeated
from tests.platforms.fabric.partners import make_certificate, make_definition

RECORDED = Path(__file__).parent / "channel_update"
pytestmark = pytest.mark.skipif(shutil.which("jq") is None, reason="jq is not installed")

#: Encodes JSON as itself. Its update is the whole wanted configuration, so it depends on everything the script computes.
TRANSLATOR = """#!/bin/sh
for last; do :; done
case "$1 $3" in
  "proto_decode common.Block") cp "$RECORDED/block.json" "$last" ;;
  "proto_decode "*|"proto_encode "*) cp "$5" "$last" ;;
  "compute_update "*) jq --arg c "$3" '{channel_id: $c, write_set: .channel_group}' "$7" > "$last" ;;
esac
"""
#: The configuration block changes with each update. DOWN lists the orderers that are unreachable, and STATUS is every
#: orderer's refusal.
PEER = """#!/bin/sh
[ -z "$STATUS" ] || { echo "Error: can't read the block: &{$STATUS}"; exit 1; }
for address in $DOWN; do
  case " $* " in *" -o $address "*) echo "Error: failed to create deliver client: context deadline exceeded"; exit 1 ;; esac
done
[ "$3" != newest ] || { echo "Received block: $((7 + $(grep -c "channel update" "$CALLS")))"; exit; }
echo "peer $*" >> "$CALLS"
[ "$2" != fetch ] || grep "channel update" "$CALLS" > "$4" || :
"""
OSNADMIN = '#!/bin/sh\necho "{\\"height\\": $HEIGHT}"\n'
#: the leader's count of active consenters
CURL = """#!/bin/sh
[ -z "$ACTIVE_NODES" ] || echo "consensus_etcdraft_active_nodes{channel=\\"allchannel\\"} $ACTIVE_NODES"
"""


class Job:
    """A pod's folders, with the tools that the script calls."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.recorded = folder, RECORDED
        for name in ("bin", "work", "definition", "handed", "certificate"):
            (folder / name).mkdir()
        for name, text in (("configtxlator", TRANSLATOR), ("peer", PEER), ("osnadmin", OSNADMIN), ("curl", CURL)):
            (folder / "bin" / name).write_text(text)
            (folder / "bin" / name).chmod(0o755)
        shutil.copy(RECORDED / "broker-new-data", folder / "definition")
        (folder / "certificate" / "servercrt").write_text("-----BEGIN CERTIFICATE-----\n")

    def run(
        self,
        member: str,
        *,
        makes: bool,
        submits: bool,
        joins: bool,
        orderer: str = "",
        batch: str = "",
        leaver: str = "",
        definition: str = "broker-new-data",
        subject: str = "member",
        **variables: str,
    ) -> subprocess.CompletedProcess[str]:
        subject = "batch" if batch else "orderer" if orderer else "group" if leaver else subject
        text = make_script(makes=makes, submits=submits, joins=joins, subject=subject)
        for name in ("work", "definition", "handed", "certificate"):
            text = re.sub(rf"(?<![\w.]){re.escape('/' + name)}\b", str(self.folder / name), text)
        environment = {
            "PATH": f"{self.folder / 'bin'}:{os.environ['PATH']}",
            "RECORDED": str(self.recorded),
            "CALLS": str(self.folder / "calls"),
            "CHANNEL_NAME": "allchannel",
            "ORDERER_URL": "orderer1.supplychain-net:7050",
            "ORDERER_CA": "/orderer/tls/cacert",
            "CORE_PEER_LOCALMSPID": "supplychainMSP",
            "MEMBER": member,
            "JOINS": str(joins).lower(),
            "DEFINITION": definition,
            "ANCHOR_HOST": "peer0.broker-net",
            "ANCHOR_PORT": "7051",
            "ORDERER_HOST": orderer,
            "ORDERER_PORT": "7050",
            "BATCH": batch,
            "ORDERER_NAME": leaver,
            "IS_LAST": "true",
            "NAMESPACE": "supplychain-net",
            "WAIT_SECONDS": "0",
            **variables,
        }
        return subprocess.run(["sh", "-c", text], env=environment, capture_output=True, text=True, check=False)

    def copy_from(self, other: Job) -> None:
        """Continue where another Job's run has ended."""
        shutil.copytree(other.folder, self.folder, dirs_exist_ok=True)
        self.recorded = other.recorded

    def hand(self, change: Callable[[dict[str, Any]], object] = lambda update: None) -> None:
        """Hand over what was made, after somebody changed it."""
        envelope = json.loads(base64.b64decode((self.folder / "work" / "update.base64").read_text()))
        (self.folder / "certificate" / "servercrt").unlink(missing_ok=True)  # only the first signer has it
        envelope["payload"]["data"]["signatures"] = ["first"]
        change(envelope["payload"]["data"]["config_update"])
        (self.folder / "handed" / "update_base64").write_text(base64.b64encode(json.dumps(envelope).encode()).decode())

    def read_wanted(self, group: str) -> dict[str, Any]:
        """Return a group of the configuration that the script has computed."""
        return json.loads((self.folder / "work" / "wanted.json").read_text())["channel_group"]["groups"][group]

    def edit_channel(self, edit: Callable[[dict[str, Any]], object]) -> None:
        """Change the groups of the configuration that the orderers send."""
        block = json.loads((self.recorded / "block.json").read_text())
        edit(block["data"]["data"][0]["payload"]["data"]["config"]["channel_group"]["groups"])
        self.recorded = self.folder
        (self.folder / "block.json").write_text(json.dumps(block))

    @property
    def calls(self) -> list[str]:
        return [line.split()[2] for line in (self.folder / "calls").read_text().splitlines()]


@pytest.fixture
def job(tmp_path: Path) -> Job:
    return Job(tmp_path)


def sign_first(job: Job, member: str, **options: Any) -> Job:
    done = job.run(member, makes=True, submits=False, **options)
    assert done.returncode == 0, done.stdout + done.stderr
    return job


@pytest.fixture(scope="module")
def new_member(tmp_path_factory: pytest.TempPathFactory) -> Job:
    """The first signer of broker's admission."""
    return sign_first(Job(tmp_path_factory.mktemp("member")), "brokerMSP", joins=True)


@pytest.fixture(scope="module")
def new_orderer(tmp_path_factory: pytest.TempPathFactory) -> Job:
    """The first signer of the update that adds a fourth consenter."""
    return sign_first(Job(tmp_path_factory.mktemp("orderer")), "supplychainMSP", joins=True, orderer=NEW)


@pytest.fixture(scope="module")
def departure(tmp_path_factory: pytest.TempPathFactory) -> Job:
    """The first signer of the update that removes carrier's only consenter."""
    job = Job(tmp_path_factory.mktemp("departure"))
    record_departure(job, 1)
    return sign_first(job, "carrierMSP", joins=False, leaver="orderer-carrier-1")


def test_who_comes_is_in_the_wanted_configuration_with_its_anchor(job: Job, new_member: Job) -> None:
    job.copy_from(new_member)
    wanted = json.loads((job.folder / "work" / "wanted.json").read_text())
    groups = wanted["channel_group"]["groups"]["Application"]["groups"]
    assert sorted(groups) == ["brokerMSP", "carrierMSP", "supplychainMSP"]
    (anchor,) = groups["brokerMSP"]["values"]["AnchorPeers"]["value"]["anchor_peers"]
    assert anchor == {"host": "peer0.broker-net", "port": 7051}
    assert {"AnchorPeers", "MSP"} == set(groups["brokerMSP"]["values"])
    envelope = json.loads((job.folder / "work" / "envelope.json").read_text())
    assert envelope["payload"]["header"] == {"channel_header": {"channel_id": "allchannel", "type": 2}}
    assert job.calls == ["fetch", "signconfigtx"]


def test_the_last_one_submits_what_was_handed_on(job: Job, new_member: Job) -> None:
    job.copy_from(new_member)
    job.hand()
    done = job.run("brokerMSP", makes=False, submits=True, joins=True)
    assert done.returncode == 0, done.stdout + done.stderr
    assert job.calls == ["fetch", "signconfigtx", "fetch", "update", "fetch"]
    assert json.loads((job.folder / "work" / "update.pb").read_text())["payload"]["data"]["signatures"] == ["first"]


def test_who_leaves_is_taken_out(job: Job) -> None:
    done = job.run("carrierMSP", makes=True, submits=True, joins=False)
    assert done.returncode == 0, done.stdout + done.stderr
    wanted = json.loads((job.folder / "work" / "wanted.json").read_text())
    assert list(wanted["channel_group"]["groups"]["Application"]["groups"]) == ["supplychainMSP"]


@pytest.mark.parametrize(("member", "joins"), [("carrierMSP", True), ("strangerMSP", False)])
def test_what_is_so_already_is_not_done_again(job: Job, member: str, joins: bool) -> None:
    done = job.run(member, makes=True, submits=True, joins=joins)
    assert (done.returncode, job.calls) == (0, ["fetch"])
    assert (job.folder / "work" / "update.base64").read_text() == "none\n"


def other_channel(update: dict[str, Any]) -> None:
    update["channel_id"] = "second"


def orderers_too(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Orderer"] = {"groups": {}}


def a_policy(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Application"]["policies"]["Admins"]["policy"] = {"type": 3}


def a_member_changed(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Application"]["groups"]["carrierMSP"]["values"] = {"MSP": {}}


def a_member_gone(update: dict[str, Any]) -> None:
    del update["write_set"]["groups"]["Application"]["groups"]["carrierMSP"]


def another_member(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Application"]["groups"]["strangerMSP"] = {"groups": {}, "values": {}, "policies": {}}


def a_policy_dropped(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Application"]["policies"].popitem()


def another_mod_policy(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Application"]["mod_policy"] = "Readers"


def a_channel_policy(update: dict[str, Any]) -> None:
    update["write_set"]["policies"]["Admins"] = {"policy": {"type": 3}}


def another_root_certificate(update: dict[str, Any]) -> None:
    newcomer = update["write_set"]["groups"]["Application"]["groups"]["brokerMSP"]
    newcomer["values"]["MSP"]["value"]["config"]["root_certs"].append("AAAA")


def test_an_admission_planned_by_an_older_version_needs_no_definition(job: Job, new_member: Job) -> None:
    job.copy_from(new_member)
    (job.folder / "definition" / "broker-new-data").unlink()
    job.hand(a_policy_dropped)
    assert job.run("brokerMSP", makes=False, submits=False, joins=True, definition="").returncode == 1
    job.hand()
    assert job.run("brokerMSP", makes=False, submits=False, joins=True, definition="").returncode == 0


@pytest.mark.parametrize(
    "change",
    [
        other_channel,
        orderers_too,
        a_policy,
        a_member_changed,
        repeated(a_member_gone),
        another_member,
        repeated(a_policy_dropped),
        repeated(another_mod_policy),
        a_channel_policy,
        another_root_certificate,
    ],
)
def test_an_update_that_does_something_else_is_not_signed(
    job: Job, new_member: Job, change: Callable[[dict[str, Any]], object]
) -> None:
    job.copy_from(new_member)
    (job.folder / "calls").unlink()
    job.hand(change)
    # the last signer compares with the same code as the others, so one change is enough to show that both do
    for submits in (False, True) if change is another_member else (True,):
        done = job.run("brokerMSP", makes=False, submits=submits, joins=True)
        assert done.returncode == 1
        assert "changes something else than brokerMSP: not signed" in done.stdout
    assert set(job.calls) == {"fetch"}


NEW = "orderer4.supplychain-net"


def test_new_orderer_becomes_a_consenter_with_an_address(job: Job, new_orderer: Job) -> None:
    job.copy_from(new_orderer)
    wanted = json.loads((job.folder / "work" / "wanted.json").read_text())["channel_group"]["groups"]["Orderer"]
    *_, last = wanted["values"]["ConsensusType"]["value"]["metadata"]["consenters"]
    assert (last["host"], last["port"]) == (NEW, 7050)
    assert base64.b64decode(last["server_tls_cert"]).startswith(b"-----BEGIN CERTIFICATE-----")
    endpoints = wanted["groups"]["supplychainMSP"]["values"]["Endpoints"]["value"]["addresses"]
    assert endpoints == ["orderer1.supplychain-net:7050", f"{NEW}:7050"]
    job.hand()
    done = job.run("supplychainMSP", makes=False, submits=True, joins=True, orderer=NEW)
    assert (done.returncode, job.calls[-2]) == (0, "update"), done.stdout
    other = job.run("supplychainMSP", makes=False, submits=True, joins=True, orderer="orderer5.supplychain-net")
    assert (other.returncode, job.calls[-1]) == (1, "fetch")


def another_consenter(update: dict[str, Any]) -> None:
    value = update["write_set"]["groups"]["Orderer"]["values"]["ConsensusType"]["value"]
    value["metadata"]["consenters"].append({"host": "evil", "port": 7050, "client_tls_cert": "", "server_tls_cert": ""})


def a_consenter_less(update: dict[str, Any]) -> None:
    del update["write_set"]["groups"]["Orderer"]["values"]["ConsensusType"]["value"]["metadata"]["consenters"][0]


def a_certificate_changed(update: dict[str, Any]) -> None:
    value = update["write_set"]["groups"]["Orderer"]["values"]["ConsensusType"]["value"]
    value["metadata"]["consenters"][0]["server_tls_cert"] = "AAAA"


def other_options(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Orderer"]["values"]["ConsensusType"]["value"]["state"] = "STATE_MAINTENANCE"


def the_batch_size(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Orderer"]["values"]["BatchSize"] = {"value": {"max_message_count": 1}}


def members_too(update: dict[str, Any]) -> None:
    update["write_set"]["groups"]["Application"] = {"groups": {}}


def other_addresses(update: dict[str, Any]) -> None:
    group = update["write_set"]["groups"]["Orderer"]["groups"]["supplychainMSP"]
    group["values"]["Endpoints"]["value"]["addresses"].append("evil:7050")


@pytest.mark.parametrize(
    "change",
    [
        another_consenter,
        repeated(a_consenter_less),
        a_certificate_changed,
        other_options,
        repeated(the_batch_size),
        members_too,
        other_addresses,
    ],
)
def test_an_update_that_orders_otherwise_is_not_signed(
    job: Job, new_orderer: Job, change: Callable[[dict[str, Any]], object]
) -> None:
    job.copy_from(new_orderer)
    job.hand(change)
    done = job.run("supplychainMSP", makes=False, submits=True, joins=True, orderer=NEW)
    assert done.returncode == 1
    assert f"changes something else than {NEW}:7050: not signed" in done.stdout
    assert "update" not in job.calls


@pytest.mark.parametrize(
    ("values", "is_signed"),
    [
        ({}, True),
        ({"BatchTimeout": {"value": {"timeout": "9s"}}}, False),
        repeated({"BatchSize": {"value": {"max_message_count": 1}}}, False),
        ({"ConsensusType": {"mod_policy": "Readers"}}, False),
    ],
)
def test_only_the_stated_batch_settings_are_signed(job: Job, values: dict[str, Any], is_signed: bool) -> None:
    stated = {"BatchTimeout": {"value": {"timeout": "1s"}}, "BatchSize": {"value": {}}}
    job.run("supplychainMSP", makes=True, submits=False, joins=False, batch=json.dumps(stated | values))
    job.hand()
    done = job.run("supplychainMSP", makes=False, submits=False, joins=False, batch=json.dumps(stated))
    assert job.calls[2:] == ["fetch", *["signconfigtx"] * is_signed], done.stdout + done.stderr


def record_departure(job: Job, count: int) -> None:
    """Give carrier `count` consenters."""
    block = json.loads((RECORDED / "block.json").read_text())
    config = block["data"]["data"][0]["payload"]["data"]["config"]["channel_group"]
    orderer, hosts = config["groups"]["Orderer"], [f"orderer-carrier-{n + 1}.carrier-net" for n in range(count)]
    orderer["groups"]["carrierMSP"] = {"values": {"Endpoints": {"value": {"addresses": [f"{h}:7050" for h in hosts]}}}}
    consenters = orderer["values"]["ConsensusType"]["value"]["metadata"]["consenters"]
    consenters += [{"host": host, "port": 7050} for host in hosts]
    job.recorded = job.folder
    (job.folder / "block.json").write_text(json.dumps(block))


@pytest.mark.parametrize("count", [1, 2])
def test_an_organization_leaves_with_its_last_consenter(job: Job, count: int) -> None:
    record_departure(job, count)
    done = job.run("carrierMSP", makes=True, submits=False, joins=False, leaver=f"orderer-carrier-{count}")
    assert done.returncode == 0, done.stdout + done.stderr
    wanted = json.loads((job.folder / "work" / "wanted.json").read_text())["channel_group"]["groups"]["Orderer"]
    assert ("carrierMSP" in wanted["groups"]) == (count == 2)
    assert len(wanted["values"]["ConsensusType"]["value"]["metadata"]["consenters"]) == 3 + count - 1


@pytest.mark.parametrize(
    "change",
    [repeated(another_consenter), a_consenter_less, repeated(other_options), the_batch_size, repeated(members_too)],
)
def test_a_departure_that_changes_more_is_not_signed(
    job: Job, departure: Job, change: Callable[[dict[str, Any]], object]
) -> None:
    job.copy_from(departure)
    job.hand(change)
    done = job.run("carrierMSP", makes=False, submits=True, joins=False, leaver="orderer-carrier-1")
    assert (done.returncode, "update" in job.calls) == (1, False)


def test_a_former_member_does_not_read_the_channel(job: Job) -> None:
    (job.folder / "handed" / "update_base64").write_text("none\n")
    done = job.run("supplychainMSP", makes=False, submits=True, joins=False)
    assert (done.returncode, (job.folder / "calls").exists()) == (0, False)


def rename_group(job: Job, old: str, new: str) -> dict[str, Any]:
    """Give a member's group another name than its MSP ID, and return the group."""
    block = json.loads((RECORDED / "block.json").read_text())
    groups = block["data"]["data"][0]["payload"]["data"]["config"]["channel_group"]["groups"]["Application"]["groups"]
    groups[new] = groups.pop(old)
    groups[new]["values"]["MSP"]["value"]["config"]["root_certs"] = [make_certificate("root")]
    job.recorded = job.folder
    (job.folder / "block.json").write_text(json.dumps(block))
    return groups[new]


def test_a_member_is_removed_by_its_msp_id(job: Job) -> None:
    rename_group(job, "carrierMSP", "Carrier")
    assert job.run("carrierMSP", makes=True, submits=False, joins=False).returncode == 0
    wanted = json.loads((job.folder / "work" / "wanted.json").read_text())
    assert list(wanted["channel_group"]["groups"]["Application"]["groups"]) == ["supplychainMSP"]


@pytest.mark.parametrize(
    ("msp", "root", "code", "is_signed"),
    [
        ("BankMSP", "other", 0, True),
        ("carrierMSP", "root", 0, False),
        ("carrierMSP", "other", 1, False),
        ("Carrier", "other", 1, False),
    ],
)
def test_a_partner_never_replaces_a_member(job: Job, msp: str, root: str, code: int, is_signed: bool) -> None:
    rename_group(job, "carrierMSP", "Carrier")
    (job.folder / "definition" / "bank").write_text(json.dumps(make_definition(msp, root)))
    done = job.run(msp, makes=True, submits=False, joins=True, definition="bank", subject="partner")
    assert (done.returncode, "signconfigtx" in job.calls, done.stderr) == (code, is_signed, "")


def find_cause(log: str) -> str:
    return next(one.problem.cause for one in read_log_patterns("fabric") if one.pattern.search(log))


FIRST, SECOND, THIRD = (f"orderer{number}.supplychain-net:7050" for number in (1, 2, 3))


@pytest.mark.parametrize(
    ("variables", "cause"),
    [
        ({"DOWN": f"{NEW}:7050"}, "a new orderer cannot be reached"),
        ({"ORDERER_ADMIN": "orderer4:7055", "HEIGHT": "7"}, "an orderer has joined the channel, but receives no"),
        ({"DOWN": THIRD}, "the channel's orderers are not all working"),
        ({"ACTIVE_NODES": "2"}, "the channel's orderers are not all working"),
    ],
)
def test_new_orderer_gets_no_vote_too_early(job: Job, variables: dict[str, str], cause: str) -> None:
    done = job.run("supplychainMSP", makes=True, submits=True, joins=True, orderer=NEW, **variables)
    assert (done.returncode, job.calls) == (1, ["fetch"])
    assert find_cause(done.stdout).startswith(cause)


def test_broken_orderer_can_be_replaced(job: Job) -> None:
    variables = {"DOWN": THIRD, "LEAVING": "orderer3", "ORDERER_ADMIN": "orderer4:7055", "HEIGHT": "8"}
    done = job.run("supplychainMSP", makes=True, submits=True, joins=True, orderer=NEW, **variables)
    assert (done.returncode, "update" in job.calls) == (0, True), done.stdout


def test_next_attempt_waits_again_for_a_new_consenter(job: Job) -> None:
    for _ in range(2):
        done = job.run("supplychainMSP", makes=True, submits=True, joins=True, orderer=NEW, ACTIVE_NODES="3")
        assert (done.returncode, job.calls.count("update")) == (1, 1)


@pytest.mark.parametrize(("down", "code"), [(THIRD, 0), (SECOND, 1)])
def test_removal_needs_a_quorum_of_the_remaining_consenters(job: Job, down: str, code: int) -> None:
    done = job.run("supplychainMSP", makes=True, submits=True, joins=False, leaver="orderer3", DOWN=down, IS_LAST="")
    assert (done.returncode, "update" in job.calls) == (code, code == 0), done.stdout


def test_peer_names_the_orderers_if_the_usual_one_is_down(job: Job) -> None:
    done = job.run("carrierMSP", makes=True, submits=True, joins=False, DOWN=FIRST)
    assert done.returncode == 0, done.stdout
    assert f"update -f update.pb -o {SECOND}" in (job.folder / "calls").read_text()


def read_msp(group: dict[str, Any], name: str) -> dict[str, Any]:
    return group["groups"][name]["values"]["MSP"]["value"]["config"]


def test_member_is_admitted_with_its_live_msp_and_without_endpoints(job: Job) -> None:
    job.edit_channel(lambda groups: read_msp(groups["Application"], "carrierMSP").update(revocation_list=["crl"]))
    done = job.run("carrierMSP", makes=True, submits=False, joins=True, subject="admission", definition="")
    assert done.returncode == 0, done.stdout + done.stderr
    orderer = job.read_wanted("Orderer")
    assert read_msp(orderer, "carrierMSP") == read_msp(job.read_wanted("Application"), "carrierMSP")
    assert orderer["groups"]["carrierMSP"]["values"]["Endpoints"]["value"] == {"addresses": []}


def test_outsider_is_admitted_with_its_renewed_ca(job: Job) -> None:
    root = job.folder / "renewed.crt"
    root.write_text("renewed")
    job.run("brokerMSP", makes=True, submits=False, joins=True, subject="admission", DEFINITION_ROOT=str(root))
    msp = read_msp(job.read_wanted("Orderer"), "brokerMSP")
    assert msp["root_certs"] == msp["tls_root_certs"] == [base64.b64encode(b"renewed").decode()]


def test_unreachable_organization_is_not_admitted(job: Job) -> None:
    address = "orderer-carrier-1.carrier-net:7050"
    variables = {"ORDERER_ADDRESSES": address, "DOWN": address}
    done = job.run("carrierMSP", makes=True, submits=True, joins=True, subject="admission", **variables)
    assert (done.returncode, job.calls) == (1, ["fetch"])


@pytest.mark.parametrize(("status", "code"), [("", 0), ("FORBIDDEN", 0), ("NOT_FOUND", 1), ("SERVICE_UNAVAILABLE", 1)])
def test_newcomer_needs_an_answer_from_a_working_orderer(job: Job, status: str, code: int) -> None:
    done = job.run("brokerMSP", makes=True, submits=False, joins=False, subject="connection", STATUS=status)
    assert done.returncode == code, done.stdout + done.stderr
    assert code == 0 or find_cause(done.stdout).startswith("an organization gets no answer")


def test_ordering_organization_becomes_a_member_with_its_revocations(job: Job) -> None:
    def make_it_an_outsider(groups: dict[str, Any]) -> None:
        del groups["Application"]["groups"]["supplychainMSP"]
        read_msp(groups["Orderer"], "supplychainMSP")["revocation_list"] = ["crl"]

    job.edit_channel(make_it_an_outsider)
    assert job.run("supplychainMSP", makes=True, submits=False, joins=True).returncode == 0
    member = read_msp(job.read_wanted("Application"), "supplychainMSP")
    assert member == read_msp(job.read_wanted("Orderer"), "supplychainMSP")


def test_only_the_endpoints_of_consenters_are_withdrawn_or_restored(job: Job) -> None:
    def list_endpoints(groups: dict[str, Any]) -> list[str]:
        return groups["groups"]["supplychainMSP"]["values"]["Endpoints"]["value"]["addresses"]

    job.edit_channel(lambda groups: list_endpoints(groups["Orderer"]).append("alias:443"))
    wanted = f"{SECOND} {NEW}:7050"
    job.run("supplychainMSP", makes=True, submits=True, joins=False, subject="endpoints", ORDERER_ADDRESSES=wanted)
    assert list_endpoints(job.read_wanted("Orderer")) == ["alias:443", SECOND]
