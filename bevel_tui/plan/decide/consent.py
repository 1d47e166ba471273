"""A yes is for what was shown. Between the question and the run, a colleague may have changed the network.

The effects tell what the ledger notices. The stored preset is compared too, because a run would silently undo a colleague's
change that restarts the same nodes.
"""

from __future__ import annotations

from bevel_tui.plan.decide.proposal import Proposal
from bevel_tui.plan.running import stored_records
from bevel_tui.records.effects import Effect, ShownEffects
from bevel_tui.records.errors import BevelError, Code

#: effects that their code and objects describe completely. The sentence may change when an earlier step has run
_PER_OBJECT_CODES = frozenset({"nodes-restart", "pods-restart", "gateway-changes", "data-deleted", "secret-replaced"})


def read_stored_preset(proposal: Proposal) -> str:
    """Return the text of the preset that the clusters store. Empty for a new network."""
    return stored_records.select_inventory(proposal.running.records.values()).get(stored_records.NETWORK_KEY, "")


def describe_shown(proposal: Proposal) -> ShownEffects:
    """Return what a user confirms who has seen this proposal."""
    return ShownEffects(frozenset(proposal.effects), read_stored_preset(proposal))


def require_consent(proposal: Proposal) -> None:
    """Check that the proposal does no more than the user has confirmed. Raises BevelError(CONFIRMATION)."""
    shown = proposal.command.shown
    if shown is None:
        return
    news = []
    if shown.stored_preset not in (None, read_stored_preset(proposal)):
        news.append("another run has stored another preset")
    news += [str(effect) for effect in proposal.effects if not _was_shown(effect, shown)]
    if news:
        raise BevelError(
            Code.CONFIRMATION,
            f"Network {proposal.network.name} has changed since you saw the effects, so this run has stopped.",
            details=tuple(news),
            remedy="Start it again, and confirm what it would do now.",
        )


def _was_shown(effect: Effect, shown: ShownEffects) -> bool:
    """Whether the user has seen the effect, or the same effect on more objects."""
    if effect in shown.effects:
        return True
    alike = [other for other in shown.effects if (other.code, other.is_loss) == (effect.code, effect.is_loss)]
    shown_objects = {name for other in alike for name in other.objects}
    return effect.code in _PER_OBJECT_CODES and bool(effect.objects) and shown_objects.issuperset(effect.objects)
