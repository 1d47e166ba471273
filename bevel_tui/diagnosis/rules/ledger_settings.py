"""The rules for a ledger's own configuration, which correspond to the CHANGED rule for Kubernetes objects.

A change or a difference from the preset is only reported if it explains a failure, and otherwise gets a one-line note.
A setting that stops transactions by itself is always reported.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator

from bevel_tui.diagnosis.configuration.descriptions import (
    describe_differences,
    describe_origin,
    describe_setting,
    describe_settings,
    name_place,
)
from bevel_tui.diagnosis.configuration.revoked_users import REVOCATION_LIST
from bevel_tui.diagnosis.configuration.suspect_settings import SuspectSettings, list_suspect_settings
from bevel_tui.diagnosis.finding import ClusterItem, snapshot_rule
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.ledger_configuration import AffectedStage
from bevel_tui.records.remedy import Basis, Remedy
from bevel_tui.records.snapshot import NetworkFacts, Snapshot
from bevel_tui.text.enumerations import join_names

LEDGER_CHANGED = "LEDGER-CHANGED"
LEDGER_SETTING = "LEDGER-SETTING"
#: the kind of these findings. A setting lies in no cluster, and its name starts with that of its network
SETTING = "Setting"
_MANUAL_PAGE = "docs/troubleshooting.md#someone-changed-the-network-by-hand"
_UNDO = f"Undo the change with the ledger's own tools ({_MANUAL_PAGE})."
_MAY_HAVE_LEAKED = "A revoked key may have leaked, so ask who revoked it before you undo that."


@snapshot_rule
def report_ledger_settings(snapshot: Snapshot) -> Iterator[FindingDraft]:
    """Report each part of a ledger's configuration that can explain a failure, with the way back."""
    for network in snapshot.networks:
        for suspect in list_suspect_settings(snapshot, network.name):
            yield _report_suspect(snapshot, network, suspect)


def list_configuration_suspects(
    snapshot: Snapshot,
    network: NetworkFacts,
    stages: Collection[AffectedStage],
    *,
    channel: str = "",
    contract: str = "",
    organization: str = "",
) -> list[str]:
    """Return the IDs of the findings that can explain a failure at one of `stages`, most likely first.

    Omit what is unknown about the failure.
    """
    ids = []
    for suspect in list_suspect_settings(snapshot, network.name):
        if suspect.can_explain(stages, channel, contract, organization):
            ids.append(_report_suspect(snapshot, network, suspect).id)
    return ids


def summarize_differences(snapshot: Snapshot) -> str:
    """Return a clause about what differs from the preset on a ledger. It includes the repair."""
    for each in snapshot.networks:
        suspects = [one for one in list_suspect_settings(snapshot, each.name) if one.differences]
        if not suspects:
            continue
        first = suspects[0]
        origin = describe_origin(first.change, snapshot.taken) if first.change else ""
        values = describe_differences([one.change for one in first.differences])
        others = sum(len(one.differences) for one in suspects[1:])
        more = f", and {others} more ledger setting{'s' if others > 1 else ''}" if others else ""
        command = _choose_remedy(each, first).command
        repair = f"; to restore it, {f'run `{command.spell()}`' if command else f'see {_MANUAL_PAGE}'}"
        details = ", ".join(filter(None, (values, origin)))
        return f"{name_place(first.channels, first.contract)} ({details}{repair}){more}"
    return ""


def _report_suspect(snapshot: Snapshot, network: NetworkFacts, suspect: SuspectSettings) -> FindingDraft:
    place = name_place(suspect.channels, suspect.contract)
    clause = ""
    if suspect.change:
        origin = describe_origin(suspect.change, snapshot.taken)
        clause = ", ".join(filter(None, (describe_settings(suspect.change.settings), origin)))
    elif suspect.differences:
        clause = describe_differences([one.change for one in suspect.differences])
    if suspect.revoked:
        names = join_names(map(str, suspect.revoked), most=3)
        subject = f"User {names} is" if len(suspect.revoked) == 1 else f"Users {names} are"
        problem = f"{subject} revoked in {place}"
    elif suspect.differences:
        problem = f"The configuration of {place} differs from the preset"
    else:
        problem = f"The configuration of {place} {'was changed' if suspect.change else 'stops transactions'}"
    reasons = tuple(dict.fromkeys(f"{one.reason}." for one in suspect.blocking))[:2]
    evidence = [f"changed: {describe_setting(one)}" for one in (suspect.change.settings if suspect.change else ())]
    evidence += [f"on the ledger: {describe_differences([one.change])}" for one in suspect.differences]
    name = "/".join(filter(None, (network.name, suspect.channels[0], suspect.contract, suspect.field)))
    item = ClusterItem("", SETTING, "", name)
    return item.report(
        LEDGER_SETTING if suspect.blocking else LEDGER_CHANGED,
        " ".join((f"{problem} ({clause})." if clause else f"{problem}.", *reasons)),
        _choose_remedy(network, suspect),
        facts=Facts(
            network=network.name,
            problem=f"{problem}.",
            details=reasons,
            change=clause,
            changed_at=suspect.change.time if suspect.change else None,
        ),
        evidence=evidence[:8],
    )


def _choose_remedy(network: NetworkFacts, suspect: SuspectSettings) -> Remedy:
    """Offer a deployment if it restores everything that can do harm, and the ledger's own tools otherwise."""
    if suspect.revoked:
        options = " ".join(f"--new-key {user}" for user in suspect.revoked)
        text = f"{_MAY_HAVE_LEAKED} Remove the user from the preset, or issue a new key and give it to the application:"
        return Remedy(text, bevel_tui_command(network.name, f"renew {options}"), Basis.RELATED)
    restored = {one.change.field for one in suspect.differences if not one.advice}
    harmful = {one.field for one in suspect.settings if one.stages}
    if restored and harmful <= restored and not any(one.advice for one in suspect.differences):
        text = "Deploy to restore the preset's value. To keep the change, put it in the preset instead."
        return Remedy(text, bevel_tui_command(network.name), Basis.RELATED)
    advice = [one.advice for one in suspect.differences] + [one.advice for one in suspect.blocking]
    advice.append(suspect.change.advice if suspect.change else "")
    text = next(filter(None, advice), _UNDO)
    if any(one.field.endswith(REVOCATION_LIST) and one.new for one in suspect.settings):
        text = f"{_MAY_HAVE_LEAKED} {text}"
    return Remedy(text, basis=Basis.RELATED)
