"""Build the pod commands that read Fabric blocks, using the administrator's key and Fabric's own tools.

`peer channel fetch N` waits until block N exists (fabric: internal/peer/common/deliverclient.go, BLOCK_UNTIL_READY).
Without an orderer address it queries a peer, whose blocks also include the validation results.

The pod prints JSON lines:

- ``{"channel", "node", "height"}`` at the start
- block summaries (see `ledger_blocks`)
- ``{"channel", "node", "problem"}`` while a peer is not responding
- ``{"node", "metrics"}`` for nodes that are only reachable from within the cluster

If blocks arrive faster than the pod can read them, it skips some.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from bevel_tui.kubernetes_objects.restricted_job import JobVolume
from bevel_tui.platforms.common.pod_commands import PodCommand
from bevel_tui.platforms.fabric.charts.chart_facts import list_admin_msp_items
from bevel_tui.platforms.fabric.images import choose_tools_image
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Organization
from bevel_tui.text.shell import read_script

ROLE = "fabric-ledger"
#: keeps each line under 16 KiB, because container runtimes split longer lines
_TRANSACTIONS_PER_LINE = 10
#: how many peer failures it takes to give up on a channel, unless the user is following new blocks
PEER_FAILURES = 4
#: how many of each channel's latest blocks are searched for a hash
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
    """Build the pod command that prints the blocks of the given channels as they appear.

    - `reader`: the organization whose administrator and peers are used.
    - `starts`: the first block to read, by channel. A negative number -N means the latest N blocks.
    - `since`: a UTC time in ISO 8601 without a zone, which overrides negative numbers in `starts`.
    - `metrics`: the addresses of operations services that are only reachable from within the reader's cluster.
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
    """Build the pod command that prints the block with a given number, hash or transaction ID.

    For a hash, the pod prints the latest blocks until it is deleted.
    """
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
    # optional, because the pod would otherwise hang if the Secret is missing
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
