"""Turn the outcomes of our own requests as a client into facts about a peer and about its organization's clients.

A refusal is confirmed once it has been repeated and waiting cannot explain it. Gossip needs a while to announce peers
and chaincodes, so a peer that has just started may refuse a plan that it will soon make.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import product
from typing import NamedTuple

from bevel_tui.diagnosis.health.model import Answer, BrokenLink
from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.platforms.common.naming import is_server_of
from bevel_tui.platforms.common.quorums import LedgerNode, NodeQuorum, Service
from bevel_tui.reachability.channel_health import evaluate_channels
from bevel_tui.records.client_trials import (
    NO_CHANNEL,
    NO_PLAN,
    NO_RESPONSE,
    NOT_COMMITTED,
    NOT_WRITER,
    TIMED_OUT,
    ClientTrial,
)
from bevel_tui.text.enumerations import join_names

#: the `step` of the broken links that trials reveal
LOAD_STEP = "load"
PLAN_STEP = "plan"
ACCESS_STEP = "access"
WALLET_STEP = "wallet"
TRIAL_STEPS = frozenset({LOAD_STEP, PLAN_STEP, ACCESS_STEP, WALLET_STEP})
_REPEATED = 2
#: the reasons for which a call blames the contract, and not the node that passed it on
_CONTRACT_FAILURES = frozenset({NO_RESPONSE, TIMED_OUT})


class PlanVerdict(NamedTuple):
    """Whether an organization's peers can plan the endorsement of a contract.

    `reason` is a clause that says why not. `quorum` holds the nodes that the plan would use, or is None if unknown.
    """

    answer: Answer
    reason: str = ""
    quorum: NodeQuorum | None = None


def list_trials(state: NodeState) -> list[ClientTrial]:
    """Return the trials through a forwarded port, at the current start of a node."""
    return [trial for answer in state.answers for trial in answer.trials if not trial.address]


def list_write_trials(state: NodeState) -> list[ClientTrial]:
    """Return the trials that took the applications' route to a node, or were meant to."""
    return [trial for answer in state.answers for trial in answer.trials if trial.address]


def has_passed_write_test(state: NodeState) -> bool:
    """Return whether a node has accepted all our requests on the applications' route."""
    return {trial.outcome for trial in list_write_trials(state)} == {"accepted"}


def list_failed_calls(state: NodeState) -> list[ClientTrial]:
    """Return the trials in which a contract did not respond to a node."""
    return [trial for trial in list_write_trials(state) if trial.reason in _CONTRACT_FAILURES]


def find_unloaded_channel(state: NodeState) -> BrokenLink | None:
    """Detect a peer that has a channel's ledger but does not serve it.

    A peer loads its channels before it accepts requests, so this needs no time to settle. If the peer was not asked,
    its metrics show the same: they have the ledger's height, but gossip never reports on the channel.
    """
    trials = {trial.channel: trial for trial in list_trials(state) if trial.stage == "channel"}
    unloaded = []
    for figures in state.figures if state.node.role == "peer" else ():
        trial = trials.get(figures.channel)
        if trial is not None and trial.outcome != "unasked":
            is_unloaded = trial.reason == NO_CHANNEL and trial.refusals >= _REPEATED
        else:
            has_metrics = any(answer.has_metrics for answer in state.answers)
            is_unloaded = has_metrics and figures.peers is None and state.settled <= figures.asked
        if figures.channel and is_unloaded:
            unloaded.append(figures.channel)
    # without the ledger's height, only the startup log tells this from a channel that the peer has never joined
    unloaded += (name for name, one in trials.items() if one.log and one.refusals >= _REPEATED and name not in unloaded)
    if not unloaded:
        return None
    reason = f"{state.node} has not loaded channel {join_names(unloaded, most=3)}"
    return BrokenLink("channel", state, reason, tuple(unloaded), step=LOAD_STEP)


def find_lost_endorser(
    state: NodeState, services: Sequence[Service], states: Sequence[NodeState] = ()
) -> BrokenLink | None:
    """Detect a peer that leaves its organization out of its own plan, although the preset's policy could use it.

    A peer needs no gossip to know itself, so it cannot run the committed definition, or the policy has been changed.
    Another operator's peer that ours cannot reach is judged by our peers' plans instead.
    """
    organization = state.node.organization
    is_found = state.figures or any(read.partner == organization for other in states for read in other.relayed)
    planners = states if state.is_external and state.node.role == "peer" and not is_found else [state]
    trials = [trial for planner in planners for trial in list_trials(planner) if planner.settled <= trial.asked]
    for service, trial in product(services, trials):
        is_planned = any(organization in layout for layout in trial.layouts)
        if not _is_plan_for(trial, service) or is_planned:
            continue
        if any(_can_stand_in(service.quorum, organization, set(layout)) for layout in trial.layouts):
            reason = f"{service.name} cannot be endorsed by {state.node}"
            evidence = f"the endorsement plan only has {'; '.join(map(join_names, trial.layouts[:3]))}"
            link = BrokenLink("chaincode", state, reason, (service.channel,), service.contract, error=evidence)
            return replace(link, is_refusal=True, serves_clients=True)
    return None


def _can_stand_in(quorum: NodeQuorum, organization: str, layout: set[str]) -> bool:
    """Return whether an organization could take the place of one in a layout."""

    def is_met(organizations: set[str]) -> bool:
        return quorum.is_met({node for node in quorum.list_nodes() if node.organization in organizations})

    remainders = (layout - {replaced} for replaced in layout)
    return any(is_met(others | {organization}) and not is_met(others) for others in remainders)


def list_refusals(state: NodeState) -> list[ClientTrial]:
    """Return the trials in which a node refused what every client needs, although it has the channel."""
    refused = (trial for answer in state.answers for trial in answer.trials if trial.outcome == "refused")
    return [trial for trial in refused if trial.reason not in {NO_CHANNEL, *_CONTRACT_FAILURES}]


def _name_step(trial: ClientTrial) -> str:
    if trial.stage == "wallet":
        return WALLET_STEP
    return PLAN_STEP if trial.reason == NO_PLAN else ACCESS_STEP


def list_unknown_peers(trial: ClientTrial, states: Sequence[NodeState]) -> list[NodeState]:
    """Return the peers of the organizations that should be in a channel, but of which a refusing peer knows none."""
    known = {peer.organization for peer in trial.peers}
    peers = [state for state in states if state.node.role == "peer" and state.node.organization not in known]
    return [state for state in peers if state.node.organization in trial.participants]


def list_own_refusals(state: NodeState, states: Sequence[NodeState]) -> list[ClientTrial]:
    """Return the refusals that are not just the result of other peers that are down or out of sight."""
    refusals = []
    for trial in list_refusals(state):
        unknown = list_unknown_peers(trial, states) if trial.reason == NO_PLAN else []
        if not unknown or any(_is_serving(other, trial.channel) for other in unknown):
            refusals.append(trial)
    return refusals


def _is_serving(state: NodeState, channel: str) -> bool:
    figures = state.find_figures(channel)
    return state.state == "ready" and figures is not None and find_unloaded_channel(state) is None


def find_refused_requests(state: NodeState, states: Sequence[NodeState]) -> Iterator[BrokenLink]:
    """Yield a broken link for each of a peer's own refusals that concerns a whole contract or channel."""
    for trial in list_own_refusals(state, states):
        if not trial.collection:
            yield BrokenLink(
                "requests",
                state,
                describe_refusal(state, trial),
                (trial.channel,) if trial.channel else (),
                trial.contract,
                error=trial.detail,
                is_unconfirmed=not is_confirmed(state, trial, states),
                step=_name_step(trial),
                is_refusal=True,
            )


def describe_refused_collection(states: Sequence[NodeState]) -> str:
    """Return a clause about the first collection that a peer cannot write to, or an empty string."""
    for state in states:
        for trial in list_own_refusals(state, states):
            if trial.collection and is_confirmed(state, trial, states):
                return describe_refusal(state, trial)
    return ""


def describe_refusal(state: NodeState, trial: ClientTrial) -> str:
    """Return a clause about one of `list_refusals`."""
    if trial.stage == "wallet":
        return f"{state.node} fails {trial.request}, which wallets call before they send a transaction"
    if trial.reason != NO_PLAN:
        return f"{state.node} denies {state.node.organization}'s clients access to channel {trial.channel}"
    subject = f"chaincode {trial.contract}"
    if trial.collection:
        subject = f"collection {trial.collection} of {subject}"
    return f"{state.node} cannot find endorsers for {subject} on channel {trial.channel}"


def is_catching_up(state: NodeState, channel: str, states: Sequence[NodeState]) -> bool:
    """Return whether a peer is still committing old blocks, and therefore applies the channel's old configuration."""
    figures = state.find_figures(channel) if channel else None
    if figures is None:
        return False
    lag = evaluate_channels(one for other in states for one in other.figures)[channel].find_lag(figures)
    return lag is not None and not lag.is_stuck


def is_confirmed(state: NodeState, trial: ClientTrial, states: Sequence[NodeState]) -> bool:
    """Return whether one of `list_refusals` is a fault."""
    if trial.refusals < _REPEATED or is_catching_up(state, trial.channel, states):
        return False
    if trial.reason == NOT_WRITER and trial.signer == "admin":  # a policy may admit clients but no administrators
        has_served_clients = any(counts.step == "endorsement" and counts.passed_at for counts in state.requests)
        if has_served_clients and not any(counts.recent_refused for counts in state.requests):
            return False
    peers = [other for other in states if other.node.role == "peer" and other.find_figures(trial.channel)]
    if trial.reason == NO_PLAN and _knows_all_endorsers(trial, peers):
        return True
    starting = [state, *peers] if trial.reason == NO_PLAN else [state]
    return all(other.settled <= trial.asked for other in starting)


def _knows_all_endorsers(trial: ClientTrial, peers: Sequence[NodeState]) -> bool:
    """Return whether gossip has nothing left to announce."""
    endorsers = [peer.organization for peer in trial.peers if peer.has_contract]
    expected = [state.node.organization for state in peers]
    if not set(trial.participants) <= set(endorsers):  # this includes those whose peers we cannot query
        return False
    return bool(expected) and all(endorsers.count(name) >= expected.count(name) for name in expected)


def read_plan(states: Sequence[NodeState], service: Service, organization: str) -> PlanVerdict:
    """Return what an organization's own peers say about an endorsement service. One peer with a plan is enough."""
    peers = [state for state in states if (state.node.organization, state.node.role) == (organization, "peer")]
    layouts: list[tuple[str, ...]] = []
    verdicts = []
    for state in peers:
        if state.state == "down":
            continue
        plans = [trial for trial in list_trials(state) if _is_plan_for(trial, service) and trial.outcome == "accepted"]
        layouts += (layout for trial in plans for layout in trial.layouts)
        verdicts.append(PlanVerdict("yes") if plans else _find_refusal(state, states, service))
    if any(verdict.answer == "yes" for verdict in verdicts):
        parts = tuple(_convert_layout(layout, states, service) for layout in dict.fromkeys(layouts))
        return PlanVerdict("yes", quorum=NodeQuorum(1, parts) if parts else None)
    if verdicts and all(verdict.answer == "no" for verdict in verdicts):
        return verdicts[0]
    trials = (trial for state in peers for trial in list_trials(state) if _is_plan_for(trial, service))
    return PlanVerdict("unknown", next((trial.detail for trial in trials if trial.reason == NOT_COMMITTED), ""))


def _is_plan_for(trial: ClientTrial, service: Service) -> bool:
    return trial.subject == ("plan", service.channel, service.contract, "", "")


def _find_refusal(state: NodeState, states: Sequence[NodeState], service: Service) -> PlanVerdict:
    for trial in list_refusals(state):
        is_about_service = trial.channel == service.channel and trial.contract in {"", service.contract}
        if is_about_service and not trial.collection and is_confirmed(state, trial, states):
            return PlanVerdict("no", describe_refusal(state, trial))
    return PlanVerdict("unknown")


def _convert_layout(layout: Sequence[str], states: Sequence[NodeState], service: Service) -> NodeQuorum:
    """Return the nodes that a layout needs. For an organization outside the preset, the plan is the only evidence."""
    parts: list[NodeQuorum | LedgerNode] = []
    needs_servers = any(node.role == "chaincode" for node in service.quorum.list_nodes())
    for organization in dict.fromkeys(layout):
        nodes = [state.node for state in states if state.node.organization == organization]
        peers = tuple(node for node in nodes if node.role == "peer")
        parts.append(NodeQuorum(min(layout.count(organization), len(peers)), peers))
        parts += (node for node in nodes if needs_servers and is_server_of(node.release, service.contract))
    return NodeQuorum(len(parts), tuple(parts))


def has_accepted_plans(state: NodeState) -> bool:
    """Return whether a peer has made every plan that we asked for, in all of its channels."""
    trials = list_trials(state)
    return any(trial.stage == "plan" for trial in trials) and all(trial.outcome == "accepted" for trial in trials)


def has_tested_no_client(states: Sequence[NodeState]) -> bool:
    """Return whether none of our own requests could be made, and no real client's request has succeeded instead.

    This only concerns channels. A chain's RPC endpoints are also called by the checks, as a client would call them.
    """
    outcomes = {(trial.stage, trial.outcome) for state in states for trial in list_trials(state)}
    has_served_client = any(counts.is_passing for state in states for counts in state.requests)
    return (
        outcomes == {("channel", "unasked")} and not has_served_client and not any(map(has_passed_write_test, states))
    )


def describe_untested(states: Sequence[NodeState]) -> str:
    """Return a phrase to follow "Not tested:" if no request was made for some organizations, or an empty string.

    Nodes that do not respond are left out, because they are reported anyway.
    """
    tested = set()
    reasons: dict[str, str] = {}
    for state in states:
        if state.state != "ready" or not state.node.managed:
            continue
        trials = list_trials(state)
        detail = next((trial.detail for trial in trials if trial.outcome == "unasked"), "")
        if has_passed_write_test(state):
            tested.add(state.node.organization)
        elif detail:
            reasons.setdefault(state.node.organization, detail)
        elif trials:
            tested.add(state.node.organization)
    untested = {organization: reason for organization, reason in reasons.items() if organization not in tested}
    if untested:
        names = join_names(list(untested), most=3)
        return f"requests as a client of {names}, because {next(iter(untested.values()))}"
    has_responding_peer = any(state.node.role == "peer" and state.has_answered and state.figures for state in states)
    if has_responding_peer and not tested:
        return "requests as a client, because the snapshot does not include them"
    return ""
