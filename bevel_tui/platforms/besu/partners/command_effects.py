"""Describe what stopping, purging or restoring a network means for its partners."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from bevel_tui.platforms.besu.partners.external_nodes import MARK
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.common.definition.changes import Occasion
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.commands import ShellCommand, kubectl
from bevel_tui.records.effects import Effect, make_effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names

_ON_OWN_CHAIN = {
    "create": "these external nodes can copy the whole ledger and send transactions: {names}",
    "stop": "these external nodes get no blocks from your nodes until the next deployment: {names}",
    "purge": "these external nodes never get another block from your nodes: {names}",
    "restore": "the backup's preset admits these external nodes, which may have newer blocks than the backup: {names}",
}
_ON_JOINED_CHAIN = {
    "purge": "the joined chain continues, but your enodes are lost, so its operators would have to admit new ones",
}
#: An export has the Job that updates the list only while the preset has external nodes.
_FORMER_PARTNERS = (
    "if an earlier export had `external_nodes`, those partners stay in the allowlist. "
    f"In each organization's namespace, delete the entries that end in `{MARK}` from the ConfigMap besu-peers, and "
    "restart the nodes one at a time"
)


def describe_occasion(network: Network, occasion: Occasion) -> Iterator[Effect]:
    """Yield a warning if the occasion affects external nodes, or our admission to a joined chain."""
    names = join_names([name for name, _, _ in network.platform.list_external_nodes()])
    sentence = (_ON_JOINED_CHAIN if network.platform.joins_chain else _ON_OWN_CHAIN).get(occasion)
    if names and sentence:
        yield make_effect(f"external-nodes-{occasion}", names, sentence.format(names=names), "warning")
    if occasion == "export" and not names and read_settings(network).node_allowlist:
        effect = make_effect("external-nodes-remain", network.name, _FORMER_PARTNERS)
        yield replace(effect, words={"commands": "\n".join(_list_removal_commands(network))})


def _list_removal_commands(network: Network) -> Iterator[str]:
    """Yield the commands that delete all external nodes from the organizations' lists of peers."""
    edit = f'.data["static-nodes.json"] |= (fromjson | map(select(endswith("{MARK}") | not)) | tojson)'
    for organization in network.organizations:
        if organization.managed:
            namespace = namespace_of(network, organization)
            write = ShellCommand("jq", (f"'{edit}'",), pipe=kubectl(namespace, "replace -f -"))
            command = replace(kubectl(namespace, "get configmap besu-peers -o json"), pipe=write)
            yield command.for_context(network.cluster(organization.cluster).context).spell()


def is_ledger_compared(recorded_state: PermanentFacts) -> bool:
    """Return False, because the ledger does not list external nodes."""
    return False
