"""The script that sends a Fabric transaction, with a `peer` command that prints what Fabric 2.5.4 does."""

from __future__ import annotations

import base64
import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest

from bevel_tui.network.load import load
from bevel_tui.platforms.common.pod_commands import FailedNodes
from bevel_tui.platforms.fabric.health.transaction import command, evaluate, list_calls
from bevel_tui.records.checks import CheckResult

UNKNOWN = 'Error: endorsement failure during query. response: status:500 message:"Invalid invoke function name" '
DOWN = (
    'Error: endorsement failure during query. response: status:500 message:"error in simulation: connection refused" '
)
KNOWN = '{"contracts":{"SmartContract":{}}}'
SENT = "INFO 001 ClientWait -> txid [a3256c07] committed with status (VALID) at peer0.carrier-net:7051"
REFUSED = (
    "Error: error sending transaction for invoke: got unexpected status: "
    "SERVICE_UNAVAILABLE -- no Raft leader - proposal response: version:1 payload:\\012"
)

INVALID = """INFO 001 ClientWait -> txid [a3256c07] committed with status (ENDORSEMENT_POLICY_FAILURE) at peer0:7051
Error: transaction invalidated with status (ENDORSEMENT_POLICY_FAILURE)"""

pytestmark = pytest.mark.skipif(shutil.which("jq") is None, reason="needs jq")

PEER = """#!/bin/sh
echo "$*" >> "$CALLS"
for address in ${STOPPED:-}; do
  case "$*" in
    *"-o $address"*) echo "Error: error getting broadcast client: orderer client failed to connect to $address" >&2; exit 1 ;;
    *"--peerAddresses $address"*) echo "Error: error getting endorser client for query: endorser client failed to connect to $address" >&2; exit 1 ;;
  esac
done
if [ "$1" = chaincode ] && [ "$(grep -c ^chaincode "$CALLS")" -le "${FAILED_LAUNCHES:-0}" ]; then
  echo 'Error: error in simulation: could not launch chaincode a_1: dial tcp: lookup cc-a.supplychain-net.svc: no such host' >&2
  exit 1
fi
case "$*" in
  'channel fetch config '*)
    if [ "$(wc -l < "$CALLS")" -le "${FAILED_LOOKUPS:-0}" ]; then
      echo 'Error: error getting deliver client for channel: lookup peer0.supplychain-net: no such host' >&2
      exit 1
    fi
    printf '%s' "$CONFIG" > "$4" ;;
  *GetBlockByTxID*) printf '%s\\n' "$BLOCK" ;;
  *'chaincode query'*GetMetadata*) printf '%s\\n' "$METADATA_SAID" >&2 ;;
  *'chaincode query'*) ;;
  *) printf '%s\\n' "$INVOKE_SAID" >&2 ;;
esac
"""


def send(
    tmp_path: Path, check: str = "", *, name: str = "fabric-chaincode", failed: FailedNodes = (), **said: str
) -> tuple[CheckResult, list[str]]:
    """The result, and the arguments of every `peer` command."""
    text = Path(f"presets/{name}.yaml").read_text()
    preset = tmp_path / "network.yaml"
    preset.write_text(text.replace("      init: [InitLedger]\n", f"      init: [InitLedger]\n{check}"))
    for program, script in {"peer": PEER, "configtxlator": '#!/bin/sh\ncat "$5"\n'}.items():
        (tmp_path / program).write_text(script)
        (tmp_path / program).chmod(0o755)
    network = load(str(preset))
    (call,) = list_calls(network, {"supplychain", "carrier"}, failed)
    wanted = command(network, call, failed)
    said = {"CONFIG": make_config_block("carrier", "supplychain"), **said}
    environment = {"METADATA_SAID": KNOWN, "INVOKE_SAID": SENT, "BLOCK": "0a44088a0312205ac9", **said}
    done = subprocess.run(
        ["/bin/sh", "-c", wanted.script.replace("/tmp/", f"{tmp_path}/")],
        env={
            **wanted.environment,
            **environment,
            "PATH": f"{tmp_path}:{os.environ['PATH']}",
            "CALLS": f"{tmp_path}/calls",
        },
        capture_output=True,
        text=True,
        check=True,
    )
    lines = done.stdout.splitlines()
    return evaluate(lines, network, call), (tmp_path / "calls").read_text().splitlines()


def invoked(calls: list[str]) -> str:
    return next(call for call in calls if " invoke " in call)


def test_a_chaincode_of_the_contract_api_tells_its_metadata(tmp_path: Path) -> None:
    found, calls = send(tmp_path)
    assert found.status == "ok"
    assert re.sub(r"after [\d.]+ s", "after N s", found.summary) == (
        "a transaction sent in east and endorsed by supplychain and carrier was read in east after N s (block 394)"
    )
    assert "called: assettransfer:org.hyperledger.fabric:GetMetadata" in found.evidence
    assert invoked(calls).count("--peerAddresses") == 2


def test_another_chaincode_is_not_called(tmp_path: Path) -> None:
    found, calls = send(tmp_path, METADATA_SAID=UNKNOWN)
    assert found.status == "ok"
    assert "called: _lifecycle:QueryChaincodeDefinitions" in found.evidence
    assert "-n _lifecycle " in invoked(calls)


def test_the_call_that_the_preset_names_is_made(tmp_path: Path) -> None:
    found, calls = send(tmp_path, '      check: [ReadAsset, "$(HOME) it\'s"]\n')
    assert "called: assettransfer:ReadAsset" in found.evidence
    assert '{"Args": ["ReadAsset", "\\u0024(HOME) it\'s"]}' in invoked(calls)
    assert not any("GetMetadata" in call for call in calls)


def make_config_block(*members: str) -> str:
    """A decoded configuration block in which each member's TLS CA certificate is a sentence."""
    groups = {}
    for member in members:
        roots = [base64.b64encode(f"CA of {member}".encode()).decode()]
        config = {"name": f"{member}MSP", "tls_root_certs": roots, "tls_intermediate_certs": []}
        groups[f"{member}Org"] = {"values": {"MSP": {"value": {"config": config}}}}
    config = {"channel_group": {"groups": {"Application": {"groups": groups}}}}
    return json.dumps({"data": {"data": [{"payload": {"data": {"config": config}}}]}})


def test_without_a_chaincode_the_endorsers_are_trusted_as_the_channel_says(tmp_path: Path) -> None:
    found, calls = send(tmp_path, name="fabric-two-clusters", CONFIG=make_config_block("carrier", "supplychain"))
    assert found.status == "ok"
    assert "called: _lifecycle:QueryChaincodeDefinitions" in found.evidence
    trusted = re.findall(r"--tlsRootCertFiles (\S+)", invoked(calls))
    assert [Path(file).read_text() for file in trusted] == ["CA of supplychain\n", "CA of carrier\n"]


def test_the_transaction_waits_for_a_cached_dns_failure_to_expire(tmp_path: Path) -> None:
    config = make_config_block("carrier", "supplychain")
    found, _ = send(tmp_path, name="fabric-two-clusters", CONFIG=config, FAILED_LOOKUPS="2")
    assert found.status == "ok"


@pytest.mark.parametrize("check", ["", "      check: [ReadAsset, asset1]\n"], ids=["query", "invoke"])
@pytest.mark.parametrize(("seconds", "status"), [("30", "ok"), ("0", "failed")])
def test_the_transaction_waits_until_a_restored_peer_can_resolve_its_chaincode(tmp_path, check, seconds, status):
    found, _ = send(tmp_path, check, FAILED_LAUNCHES="2", PATIENCE=seconds)
    assert found.status == status


def test_a_peer_name_that_never_resolves_is_reported(tmp_path: Path) -> None:
    found, _ = send(tmp_path, name="fabric-two-clusters", FAILED_LOOKUPS="1000", PATIENCE="0")
    assert found.summary == (
        "a transaction from supplychain was not accepted: "
        "error getting deliver client for channel: lookup peer0.supplychain-net: no such host"
    )


def test_nothing_is_submitted_if_an_endorser_has_not_joined(tmp_path: Path) -> None:
    found, calls = send(tmp_path, name="fabric-two-clusters", CONFIG=make_config_block("supplychain"))
    assert found.status == "failed"
    assert found.summary.endswith(": carrier is not a member of channel allchannel")
    assert not any(" invoke " in call for call in calls)


EITHER = "      endorsement: \"OR('supplychainMSP.peer','carrierMSP.peer')\"\n"


def test_a_peer_that_does_not_respond_is_left_out_if_the_policy_allows(tmp_path: Path) -> None:
    found, calls = send(tmp_path, EITHER, STOPPED="peer0.carrier-net")
    assert found.status == "ok"
    assert "carrier" not in invoked(calls)


def test_a_failed_peer_is_neither_asked_nor_used_to_send(tmp_path: Path) -> None:
    found, calls = send(tmp_path, EITHER, failed={("supplychain", "peer0"), ("supplychain", "peer1")})
    assert found.status == "ok"
    assert not any("--peerAddresses peer0.supplychain-net" in call for call in calls)


def test_nothing_is_submitted_with_too_few_endorsers(tmp_path: Path) -> None:
    found, calls = send(tmp_path, STOPPED="peer0.carrier-net")
    assert found.code == "ledger-refused-transaction"
    assert not any(" invoke " in call for call in calls)


def test_one_working_orderer_is_enough(tmp_path: Path) -> None:
    found, calls = send(tmp_path, name="fabric-two-clusters", failed={("supplychain", "orderer1")}, STOPPED="orderer2.")
    assert found.status == "ok"
    assert [re.findall(r"-o (\w+)", call) for call in calls if " invoke " in call] == [["orderer2"], ["orderer3"]]


@pytest.mark.parametrize(
    ("said", "code", "words"),
    [
        ({"METADATA_SAID": DOWN}, "ledger-refused-transaction", "endorse chaincode assettransfer; it fails at peer0."),
        ({"INVOKE_SAID": REFUSED}, "ledger-refused-transaction", "SERVICE_UNAVAILABLE -- no Raft leader"),
        ({"INVOKE_SAID": INVALID}, "ledger-refused-transaction", "(ENDORSEMENT_POLICY_FAILURE)"),
        ({"BLOCK": ""}, "ledger-lost-transaction", "could not be read from the peers of supplychain and carrier"),
    ],
)
def test_what_goes_wrong_is_named(tmp_path: Path, said: dict[str, str], code: str, words: str) -> None:
    found, _ = send(tmp_path, **said)
    assert (found.status, found.code) == ("failed", code)
    assert words in found.summary
    assert "proposal response" not in found.summary
