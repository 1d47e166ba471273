"""Sort the notices of a finished run into losses, warnings, changes and notes."""

from __future__ import annotations

import re
from collections.abc import Iterable
from dataclasses import dataclass, field

from bevel_tui.network.ledger.private_gaps import AT_STAKE, CODES, has_full_account
from bevel_tui.records.change_rows import RESTATED_EFFECTS
from bevel_tui.records.effects import RESTRICTION_PENDING
from bevel_tui.records.events import LAST_COPY_DELETED, REMOVAL_LISTED, Notice
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.run_parts import DONE
from bevel_tui.views.state import RunView

#: `Notice.code`: the screen could not save the report. This notice follows the run, so it is not in the journal
REPORT_NOT_SAVED = "report-not-saved"
#: `Notice.code`: a forecast that a cluster's gateway may get no address
ADDRESS_DOUBTED = "SVC-LBPEND"
#: forecasts that the end of the run makes obsolete: what it will delete, and that its gateway may get no address
_OBSOLETE = (REMOVAL_LISTED, ADDRESS_DOUBTED)
_LOSSES = ("nodes-remove", LAST_COPY_DELETED, CODES["lost"])


@dataclass(slots=True)
class RunResults:
    """What a run did, from the most severe to the least. `risks` are the warnings that the run's own changes caused."""

    losses: list[str] = field(default_factory=list)
    risks: list[str] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    changes: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)


def collect_results(view: RunView, *, has_shown_plan: bool = False) -> RunResults:
    """Return a sentence for each notice that still matters. The run must have completed its changes.

    With `has_shown_plan`, the user has just seen which manual changes are lost, so they are not repeated.
    """
    results = RunResults()
    for notice in merge_shared_notices(view.notices):
        group = _choose_group(results, notice)
        sentence = notice.result or notice.text
        is_listed = bool(view.changes) and notice.code in RESTATED_EFFECTS
        is_confirmed = has_shown_plan and notice.code == "value-overwritten"
        if _is_lasting(view, notice) and not (is_listed or is_confirmed) and sentence not in group:
            group.append(sentence)
    return results


def merge_shared_notices(notices: Iterable[Notice]) -> list[Notice]:
    """Merge the warnings that differ only in the name of their cluster into the first, which then names the others."""
    groups: dict[object, list[Notice]] = {}
    for number, notice in enumerate(notices):
        key: object = number
        if notice.cluster and notice.level == "warning" and not (notice.is_effect or notice.step):
            key = (notice.code, *re.split(rf"(?<![\w./-]){re.escape(notice.cluster)}(?![\w/-]|\.\w)", notice.text))
        groups.setdefault(key, []).append(notice)
    merged = []
    for first, *rest in groups.values():
        others = dict.fromkeys(str(notice.cluster) for notice in rest if notice.cluster != first.cluster)
        text = f"{first.text} (also in {join_names(others)})"
        merged.append(first.model_copy(update={"text": text}) if others else first)
    return merged


def list_open_access(view: RunView) -> list[str]:
    """Say who stays open after an incomplete run: the absent organizations, and whatever a restriction did not reach."""
    sentences = [notice.text for notice in view.notices if notice.code == RESTRICTION_PENDING]
    is_edit = view.finished is not None and view.finished.was_deployed  # otherwise, the effect restricts nothing
    codes = {notice.code for notice in view.notices}
    absent = view.list_absent_clusters()
    present = [step for step in view.steps.values() if step.existed and step.cluster not in absent]
    unfinished = [step for step in present if step.release and step.state not in DONE]
    organizations = dict.fromkeys(step.organization for step in unfinished if step.organization)
    if is_edit and "rpc-clients" in codes and organizations:
        sentences.append(f"JSON-RPC may stay open at {join_names(organizations)} until a deployment finishes")
    narrowed = [place for notice in view.notices if notice.code == "gateways-narrow" for place in notice.objects]
    namespaces = {tuple(place.split("/")[:2]) for place in narrowed}
    for cluster in dict.fromkeys(step.cluster for step in unfinished if (step.cluster, step.namespace) in namespaces):
        sentences.append(f"the gateway in {cluster} may admit its previous clients until a deployment finishes")
    return list(dict.fromkeys(sentences))


def _is_lasting(view: RunView, notice: Notice) -> bool:
    if notice.code == AT_STAKE:  # the peers have since said what they are really missing
        return not has_full_account({other.code for other in view.notices})
    if notice.step is None or notice.is_effect:
        return notice.code not in _OBSOLETE
    return view.command == "destroy" and notice.level == "warning"  # the step has left something behind


def _choose_group(results: RunResults, notice: Notice) -> list[str]:
    is_warning = notice.level == "warning"
    if notice.code in _LOSSES or (notice.code == "data-deleted" and is_warning):
        return results.losses
    if notice.is_effect:
        return results.risks if is_warning else results.changes
    return results.warnings if is_warning else results.notes
