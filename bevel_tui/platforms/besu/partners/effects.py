"""Work out the effects of a new genesis file, and of changes that concern external nodes. This module does no I/O."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.platforms.besu.history import BesuHistory, plan_change, read_history
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.common.absence import limit_to_present
from bevel_tui.platforms.common.membership import OTHER_CHAIN
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.ethereum.genesis_file import GenesisFile, ScheduledRule
from bevel_tui.records.effects import Effect, Kind, format_value, make_effect
from bevel_tui.records.network import Network
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.printable import printable

#: values of ``--allow-destructive``
JOINED_CHAIN = "joined-chain"
EXTERNAL_NODES = "external-nodes"


def list_partner_effects(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    """Yield the effects of changes to `genesis` and `external_nodes`, and of rule changes on external nodes."""
    old = read_settings(recorded_state.applied).genesis
    new = read_settings(wanted).genesis
    change = ("platform.genesis", format_value(old), format_value(new))
    if (old is None) != (new is None):
        reason = "a network cannot switch between its own chain and a joined one; deploy a second network instead"
        yield Effect(*change, "never", "", reason, "chain-owner-changes")
    elif old and new and old != new:
        code, kind, reason = _evaluate_genesis(old, new, read_history(recorded_state))
        yield Effect(*change, kind, JOINED_CHAIN if kind == "risk" else "", reason, code, wanted.name)
    yield from _list_node_changes(recorded_state, wanted)
    names = join_names([node.name for node in read_settings(wanted).external_nodes])
    if names and not new and plan_change(recorded_state, wanted):
        sentence = (
            f"these external nodes stop following the chain until they get the new genesis: {names}. "
            "`bevel-tui connect` writes it once all your nodes have restarted"
        )
        yield make_effect("external-nodes-need-genesis", names, sentence, "risk", EXTERNAL_NODES)


def _evaluate_genesis(old: GenesisFile, new: GenesisFile, ledger: BesuHistory) -> tuple[str, Kind, str]:
    """Return the code, kind and reason of the effect of replacing the genesis."""
    if not ledger.observed_at:
        return "genesis-changes", "note", "a deployment compares the new file with the blocks that the nodes have"
    is_empty = ledger.head is not None and ledger.head.number == 0
    if old.identity != new.identity:
        outcome = "the nodes keep their keys and start again with empty databases"
        if is_empty:
            return "genesis-replaced", "warning", f"no node has imported a block, so {outcome}"
        code = OTHER_CHAIN
        problem = f"the new file belongs to a different chain, on which {outcome}"
    else:
        names = _list_retroactive_changes(old, new, ledger)
        if is_empty or not names:
            return _evaluate_schedule(old, new)
        code = "genesis-conflicts"
        problem = f"the new file changes {join_names(names, most=4)}, so existing blocks may become invalid"
    if ledger.head is None:
        return code, "risk", f"not every node reports its latest block, and {problem}"
    return code, "risk", f"the nodes have imported blocks, and {problem}"


def _list_retroactive_changes(old: GenesisFile, new: GenesisFile, ledger: BesuHistory) -> list[str]:
    names = {rule.name for rule in old.schedule ^ new.schedule if not _is_ahead(rule, ledger)}
    before = old.fixed_rules
    after = new.fixed_rules
    names |= {key for key in before | after if before.get(key) != after.get(key)}
    return [printable(name) for name in sorted(names)]


def _evaluate_schedule(old: GenesisFile, new: GenesisFile) -> tuple[str, Kind, str]:
    """Like `_evaluate_genesis`, for a file that agrees with the existing blocks."""
    added = _describe_rules(new.schedule - old.schedule)
    removed = _describe_rules(old.schedule - new.schedule)
    if removed:
        change = f"replaces {removed} with {added}" if added else f"removes {removed}"
        reason = (
            f"the new file {change}. If the chain keeps the previous schedule, the nodes will stop following it, so "
            "check that this is its operators' current file"
        )
        return "genesis-drops-rules", "warning", reason
    dropped = join_names(sorted(_list_settings(old) - _list_settings(new)))
    if dropped:
        addition = f", and schedules {added}" if added else ""
        return "genesis-drops-rules", "warning", f"the new file no longer sets {dropped}{addition}"
    if added:
        return "genesis-extended", "note", f"the new file schedules {added}, and the nodes keep their blocks"
    return "genesis-extended", "note", "the new file does not affect the blocks that the nodes have"


def _list_settings(genesis: GenesisFile) -> set[str]:
    config = genesis.normalized["config"]
    return {printable(name) for name, value in (config | config[genesis.consensus]).items() if value}


def _describe_rules(rules: set[ScheduledRule]) -> str:
    descriptions = []
    for rule in sorted(rules):
        descriptions.append(f"{printable(rule.name)} at {'Unix time' if rule.is_timed else 'block'} {rule.point}")
    return join_names(descriptions, most=4)


def _is_ahead(rule: ScheduledRule, ledger: BesuHistory) -> bool:
    if ledger.head is None:
        return rule.is_timed and rule.point > ledger.observed_at
    return rule.point > (ledger.head.time if rule.is_timed else ledger.head.number)


def _list_node_changes(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Effect]:
    besu = read_settings(wanted)
    old = {node.url.key: node.name for node in read_settings(recorded_state.deployed).external_nodes}
    new = {node.url.key: node.name for node in besu.external_nodes}
    for key in sorted(new.keys() - old.keys()):
        sentence = f"your nodes connect to the external node {new[key]} (key {key[:16]})"
        if not besu.joins_chain:
            sentence += ", which can then copy the whole ledger and send transactions"
        yield make_effect("external-node-added", new[key], sentence, "note" if besu.joins_chain else "warning")
    for key in sorted(old.keys() - new.keys()):
        sentence = f"the external node {old[key]} (key {key[:16]}) is disconnected, and keeps the blocks that it has"
        if not besu.node_allowlist:
            sentence += ". Without node_allowlist, it can connect again"
        sentence = limit_to_present(recorded_state, wanted, sentence)
        yield make_effect("external-node-removed", old[key], sentence, "warning")
