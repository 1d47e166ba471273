"""The script with which a pod reads blocks of Fabric channels, with the administrator's key and Fabric's own programs.

`peer channel fetch N` waits until block N exists (fabric: internal/peer/common/deliverclient.go, BLOCK_UNTIL_READY). Without
an orderer's address it asks a peer, whose blocks also have the results of the validation.

The pod prints JSON lines: ``{"channel", "node", "height"}`` at the beginning, summaries of blocks (`ledger_blocks`),
``{"channel", "node", "problem"}`` while a peer does not answer, and ``{"node", "metrics"}`` with the metrics of nodes that
only pods reach. If blocks arrive faster than the pod can read them, it leaves some out.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.platforms.common.pod_commands import PodCommand
from bevel_tui.platforms.fabric.chart_facts import list_admin_msp_items
from bevel_tui.platforms.fabric.images import choose_tools_image
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Organization
from bevel_tui.records.restricted_job import JobVolume
from bevel_tui.records.text.shell import read_script

ROLE = "fabric-ledger"
#: transactions in one line, which then has less than 16 KiB: container runtimes split longer ones
_TRANSACTIONS_PER_LINE = 10
#: failures of peers after which a channel is given up, if the user does not wait for new blocks
PEER_FAILURES = 4
#: the newest blocks of each channel among which a hash is searched
SEARCHED = 100


def follow_command(
    view: FabricView,
    reader: Organization,
    starts: Mapping[str, int],
    *,
    seconds: int,
    since: str = "",
    follow: bool = True,
    metrics: Sequence[str] = (),
) -> PodCommand:
    """Print blocks of these channels as they appear.

    `starts` has the first block of each channel by its name, or minus the number of newest blocks. `since` (ISO 8601, UTC,
    without a zone) replaces negative numbers. `reader` is the organization whose administrator and peers are used.
    `metrics` are the addresses of operations services that only pods of its cluster reach.
    """
    channels = " ".join(f"{name}={number}" for name, number in starts.items())
    environment = {
        "CHANNELS": channels,
        "SINCE": since,
        "FOLLOW": "yes" if follow else "",
        "METRICS": " ".join(metrics),
    }
    return _make_command(view, reader, "follow_blocks.sh", environment, seconds)


def find_command(
    view: FabricView, reader: Organization, channels: Sequence[str], name: str, *, seconds: int
) -> PodCommand:
    """Print the block with this number or hash, or with the transaction of this id. For a hash it prints the newest blocks
    until the pod is deleted."""
    return _make_command(view, reader, "find_block.sh", {"CHANNELS": " ".join(channels)}, seconds, (name,))


def _make_command(
    view: FabricView,
    reader: Organization,
    script_name: str,
    environment: Mapping[str, str],
    seconds: int,
    arguments: Sequence[str] = (),
) -> PodCommand:
    namespace = view.namespace(reader)
    # a pod whose Secret is missing would wait for it
    material = {"secret": {"secretName": "admin-msp", "items": list_admin_msp_items(), "optional": True}}
    return PodCommand(
        cluster=reader.cluster,
        namespace=namespace,
        role=ROLE,
        image=choose_tools_image(view.network),
        script=read_script(__file__, "peer_functions.sh") + read_script(__file__, script_name),
        arguments=arguments,
        environment={
            "PEERS": " ".join(f"{peer.name}.{namespace}:7051" for peer in view.of_role(reader, "peer")),
            "CORE_PEER_LOCALMSPID": msp_id(reader),
            "CORE_PEER_MSPCONFIGPATH": "/keys/msp",
            "CORE_PEER_TLS_ENABLED": "true",
            "CORE_PEER_TLS_ROOTCERT_FILE": "/keys/msp/tlscacerts/tlsca.crt",
            "SUMMARY": read_script(__file__, "block_summary.jq"),
            "LINE_TRANSACTIONS": str(_TRANSACTIONS_PER_LINE),
            "PEER_FAILURES": str(PEER_FAILURES),
            "SEARCHED": str(SEARCHED),
            **environment,
        },
        mounts=(JobVolume("keys", "/keys/msp", material),),
        memory="256Mi",
        seconds=seconds,
    )
