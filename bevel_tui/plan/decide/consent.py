"""Make sure that a run does only what the user confirmed.

A colleague may change the network between the confirmation prompt and the run. The effects reveal changes that matter
to the ledger. The stored preset is compared as well, because otherwise a run could silently undo a colleague's change
that restarts the same nodes.
"""

from __future__ import annotations

from bevel_tui.plan.decide.decision import may_change
from bevel_tui.plan.decide.effects.permanence.way_back import mark_lasting
from bevel_tui.plan.decide.proposal import PlannedProposal, Proposal
from bevel_tui.plan.observed import stored_records
from bevel_tui.records.effects import PERMANENT_CHANGE, Effect, ShownEffects
from bevel_tui.records.errors import BevelError, Code

#: effects that are fully identified by their code and objects. Their text may change once an earlier step has run
_PER_OBJECT_CODES = frozenset(
    {"nodes-restart", "pods-restart", "gateway-changes", "data-deleted", "secret-replaced", "volumes-grow"}
)


def read_stored_preset(proposal: PlannedProposal) -> str:
    """Return the text of the preset stored in the clusters, or "" for a new network."""
    return stored_records.select_inventory(proposal.running.records.values()).get(stored_records.NETWORK_KEY, "")


def describe_shown(proposal: PlannedProposal) -> ShownEffects:
    """Return the effects and the stored preset that a user agrees to by confirming this proposal."""
    return ShownEffects(frozenset(proposal.effects), read_stored_preset(proposal))


def find_edited_fields(proposal: Proposal) -> frozenset[str] | None:
    """Return the names of the preset's edited fields, or None if the deployment does more than apply them.

    It does more if it creates or resumes the network, or if it changes a step that is planned as before.
    """
    changes = proposal.changes
    changing_ids = {step_id for step_id, decision in proposal.decisions.items() if may_change(decision)}
    changing_ids |= proposal.repairs.keys()
    if proposal.former_state is None or proposal.nodes.revoking or not changing_ids <= changes.step_ids:
        return None
    return frozenset(field.name for field in (*changes.edits, *changes.unstored_edits))


def require_consent(proposal: PlannedProposal) -> None:
    """Raise BevelError(CONFIRMATION) if the proposal does more than the user confirmed."""
    shown = proposal.command.shown
    if shown is None:
        return
    differences = []
    if shown.stored_preset not in (None, read_stored_preset(proposal)):
        differences.append("another run has stored a different preset")
    differences += [str(effect) for effect in proposal.effects if not _was_shown(effect, shown)]
    if differences:
        raise BevelError(
            Code.CONFIRMATION,
            f"Network {proposal.network.name} has changed since you reviewed the effects, so this run was stopped.",
            details=tuple(differences),
            remedy="Run the command again and confirm the updated effects.",
        )


def _was_shown(effect: Effect, shown: ShownEffects) -> bool:
    """Return whether the user was shown this effect, or the same effect on a superset of its objects."""
    if effect in shown.effects or effect.code == PERMANENT_CHANGE:  # it is about a later run, not about this one
        return True
    if mark_lasting(effect) in shown.effects:  # the check under the Lease doesn't plan the way back
        return True
    alike = [other for other in shown.effects if (other.code, other.is_loss) == (effect.code, effect.is_loss)]
    shown_objects = {name for other in alike for name in other.objects}
    return effect.code in _PER_OBJECT_CODES and bool(effect.objects) and shown_objects.issuperset(effect.objects)
