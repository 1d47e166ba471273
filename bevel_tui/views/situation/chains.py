"""Tell the story of each cause: what changed or broke, which nodes that affects, and what it means for the clients.

The diagnosis has a finding for every object on the way. A chain keeps a few links, and the rest becomes their evidence.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace

from bevel_tui.diagnosis.explanation.explain import explain_diagnosis
from bevel_tui.diagnosis.explanation.groups import describe_locations, list_consequences
from bevel_tui.diagnosis.explanation.model import ExplainedCause
from bevel_tui.diagnosis.health.model import Health
from bevel_tui.diagnosis.object_fields import list_recent_events
from bevel_tui.diagnosis.recovery import find_change
from bevel_tui.diagnosis.rules.outages import OUTAGE
from bevel_tui.diagnosis.short_findings import get_short_cause, list_new_evidence
from bevel_tui.kubernetes_objects.changed_objects import CREATED, DELETED, describe_fields, name_object
from bevel_tui.records.commands import CHECK
from bevel_tui.records.findings import Diagnosis, Finding
from bevel_tui.records.objects import KubeEvent, KubeObject, Pod, parse_time
from bevel_tui.records.problem import Problem
from bevel_tui.records.remedy import advise
from bevel_tui.records.snapshot import ChangedObject, Snapshot
from bevel_tui.text.display.state_labels import plural
from bevel_tui.text.enumerations import join_names
from bevel_tui.views.findings.finding_groups import describe_cause
from bevel_tui.views.situation.model import CausalChain, ChainLink, MarkedNode, QuorumMeter, Situation
from bevel_tui.views.situation.node_marks import is_about_node
from bevel_tui.views.situation.periods import convert_time, find_failure_time
from bevel_tui.views.snapshots.objects import ScreenSubject

#: findings about these kinds only repeat that a node does not respond
_SYMPTOM_KINDS = frozenset({"Ledger", "Host", "Service"})
#: the states of `NodeCondition`
_WORST_FIRST = ("failed", "unknown", "warning", "affected", "waiting", "absent", "ok", "stopped")
#: nodes whose names take more characters are only counted
_LONGEST_NAMES = 45
_WAIT = "Wait for the start to finish. If it takes more than three minutes, this page shows what is wrong."
_NO_CAUSE = "No cause has been found yet."
_KEEP_WATCHING = advise("If this persists, test every connection with `", CHECK, "`.")
_CLIENT_ANSWERS = {"yes": "can", "no": "cannot", "unknown": "may be unable to"}
_MEMBER_ANSWERS = {"yes": "counts", "no": "is missing", "unknown": "could not be checked"}
_MAX_EVENTS = 4


def list_cluster_chains(snapshot: Snapshot, diagnosis: Diagnosis) -> list[CausalChain]:
    """Return the chains for a snapshot without networks, in which there is no ledger to lead to."""
    return [_start_chain(snapshot, diagnosis, cause) for cause in explain_diagnosis(snapshot, diagnosis).causes]


def list_chains(snapshot: Snapshot, health: Health, situation: Situation) -> list[CausalChain]:
    """Return a chain for each of a network's causes and warnings. `situation` must have everything but its chains."""
    diagnosis = situation.explanation.diagnosis
    chains = []
    for cause in situation.explanation.causes:
        root = cause.finding
        chain = _start_chain(snapshot, diagnosis, cause)
        is_at_gateway = [location.part for location in cause.locations] == ["gateway"]
        if is_at_gateway and root.kind not in ("Host", "Pod") and not root.facts.symptom:
            link = chain.links[0]  # an object's name does not show that it belongs to a gateway
            chain = replace(chain, links=(replace(link, sentence=f"Gateway in {root.cluster}: {link.sentence}"),))
        if not chain.is_warning:
            effects = _follow_cause(snapshot, diagnosis, health, situation, cause)
            chain = replace(chain, links=(*chain.links, *effects))
        chains.append(_shorten_scaling(snapshot, chain, situation) if root.code == "WL-ZERO" else chain)
    needs_story = situation.onset is not None or situation.state.name == "unknown"
    if needs_story and all(chain.is_warning for chain in chains):
        chains.append(_describe_unexplained(snapshot, health, situation))
    return sorted(chains, key=lambda chain: chain.is_warning)


def _start_chain(snapshot: Snapshot, diagnosis: Diagnosis, cause: ExplainedCause) -> CausalChain:
    roots = cause.roots
    root = cause.finding
    fix = describe_cause(diagnosis, roots)
    if root.facts.owner_command and root.advice.command:
        fix = replace(fix, command=root.facts.owner_command.bind(root.advice.command.access).spell(), effect="changes")
    sentence = fix.cause
    change = find_change(snapshot, root)
    time = convert_time(snapshot, root.cluster, parse_time(change.when)) if change else None
    manual_change = _describe_edit(change) if change and root.facts.symptom else ""
    if manual_change:
        sentence = cause.sentence
    elif change and root.code == "CHANGED":
        sentence = describe_manual_change(change)
        if root.facts.also_changed:
            sentence += f" The same was done to {plural(len(root.facts.also_changed), 'more object')}."
    elif root.code == OUTAGE and root.blames:  # the next links name the failed nodes
        sentence = _NO_CAUSE
    elif fix.change:
        sentence = f"{sentence.removesuffix('.')}: {fix.change}."
    if len(roots) > 1:
        sentence += f" This affects {describe_locations(roots)}."
    evidence = _list_cause_evidence(snapshot, diagnosis, roots, fix)
    link = ChainLink(root.id, "cause", cause.role, sentence, get_subject(root), evidence, root, time, manual_change)
    return CausalChain(cause, (link,), fix)


def _list_cause_evidence(
    snapshot: Snapshot, diagnosis: Diagnosis, roots: Sequence[Finding], fix: Problem
) -> tuple[str, ...]:
    root = roots[0]
    consequences = [finding for one in roots for finding in list_consequences(diagnosis, one)]
    if root.trace is not None:  # the path shows what these would repeat for each hostname and Service
        consequences = [finding for finding in consequences if finding.kind not in _SYMPTOM_KINDS]
    is_located = not root.cluster or root.kind in ("Cluster", "Ledger") or bool(root.facts.symptom)
    places = [] if is_located else [f"Location: {place}" for place in fix.places]
    events = list_current_events(snapshot, get_subject(root))
    return (*fix.evidence, *events, *fix.details, *dict.fromkeys(one.cause for one in consequences), *places)


def _follow_cause(
    snapshot: Snapshot, diagnosis: Diagnosis, health: Health, situation: Situation, cause: ExplainedCause
) -> Iterator[ChainLink]:
    roots = cause.roots
    root = cause.finding
    consequences = [finding for one in roots for finding in list_consequences(diagnosis, one)]
    nodes = [node for node in situation.nodes if node.cause in roots]
    symptoms = [finding for finding in consequences if finding.code != OUTAGE]
    others = [one for one in symptoms if not any(is_about_node(one, node) for node in situation.nodes)]
    effects = [one for one in others if one.kind not in _SYMPTOM_KINDS and one.severity != "info"]
    effects = [one for one in effects if one.code != root.facts.symptom_code]
    if effects:
        first = effects[0]
        yield ChainLink(
            "effect", "effect", first.severity, get_short_cause(first), get_subject(first), _quote(effects), first
        )
    is_repetition = root.facts.names_node or (root.kind == "Ledger" and root.code != OUTAGE)
    has_symptom = not all(node.is_latent for node in nodes)
    if has_symptom and not (is_repetition and any(node.is_cause and node.has_ready_pod for node in nodes)):
        yield _describe_nodes(snapshot, nodes, [one for one in symptoms if one not in effects])
    needed = {str(state.node) for state in health.nodes if state not in health.tolerated}
    reaches_ledger = any(finding.kind in ("Ledger", "Setting") for finding in (root, *consequences))
    is_harmful = reaches_ledger or any(node.name in needed for node in nodes)
    is_harmless = health.answer == "yes" and not health.blocked
    closed = situation.closed_clusters
    if is_harmless and closed and root.cluster not in closed:
        return  # the doubt about that cluster's clients belongs to its own cause
    if not (situation.state.is_about_ledger and (is_harmful or is_harmless)):
        return
    *shortage, outcome = _describe_outcome(health, situation)
    if cause.effect and len(situation.explanation.faults) > 1 and outcome.state == "failed":
        yield replace(outcome, sentence=cause.effect)  # the headline has the effect of all faults together
    else:
        yield from (*shortage, outcome)


def _shorten_scaling(snapshot: Snapshot, chain: CausalChain, situation: Situation) -> CausalChain:
    """Name the nodes that were scaled to 0 in the cause, which makes a link about them redundant."""
    nodes = [node for node in situation.nodes if node.is_cause and node.cause in chain.roots]
    if len(nodes) != len(chain.roots):
        return chain
    cause, *effects = chain.links
    changes = filter(None, (find_change(snapshot, root) for root in chain.roots))
    evidence = tuple(map(describe_manual_change, changes)) or tuple(root.cause for root in chain.roots)
    sentence = f"{_name_nodes(nodes)} {'was' if len(nodes) == 1 else 'were'} scaled to 0."
    cause = replace(cause, sentence=sentence, evidence=(*evidence, *chain.fix.details))
    return replace(chain, links=(cause, *(link for link in effects if link.role != "node")))


def _describe_unexplained(snapshot: Snapshot, health: Health, situation: Situation) -> CausalChain:
    """Describe a state that no finding explains, which is normal while nodes start or a run is at work."""
    incident = situation.last_incident
    earlier_cause = incident.cause if incident and incident.onset == situation.onset else ""
    starting = [node for node in situation.nodes if node.name in situation.starting]
    link = ChainLink(f"unexplained/{situation.network}", "cause", "unknown", _NO_CAUSE, None, (situation.state.text,))
    remedy = _KEEP_WATCHING.spell()
    if starting:
        sentence = f"Recovering: {_name_nodes(starting)} {'is' if len(starting) == 1 else 'are'} starting."
        link = replace(link, state="running", sentence=sentence, subject=starting[0].workload)
        remedy = _WAIT
    elif earlier_cause:
        link = replace(link, sentence="The cause is no longer seen, but the recovery is not confirmed yet.")
    elif situation.onset is None:
        link = replace(link, sentence=f"{situation.state.text}.")
    links = [link]
    if earlier_cause:
        links.append(ChainLink("earlier", "effect", "ok", f"Earlier cause: {earlier_cause}", None, link.evidence))
    nodes = [node for node in situation.nodes if not node.condition.is_working]
    if nodes and not starting:
        links.append(_describe_nodes(snapshot, nodes, ()))
    if snapshot.unseen:
        remedy = f"The kubeconfig has no context for these clusters: {', '.join(snapshot.unseen)}. {remedy}"
    return CausalChain(None, (*links, *_describe_outcome(health, situation)), Problem(link.sentence, remedy))


def _name_nodes(nodes: Sequence[MarkedNode]) -> str:
    """List the nodes, or count them if that is too long, as in ``3 validators in west and north``."""
    names = join_names([node.name for node in nodes])
    if len(nodes) == 1 or (len(nodes) == 2 and len(names) <= _LONGEST_NAMES):
        return names
    roles = {node.role for node in nodes}
    role = roles.pop() if roles in ({"validator"}, {"orderer"}, {"peer"}) else "node"
    return f"{len(nodes)} {role}s in {join_names(dict.fromkeys(node.step.cluster for node in nodes), most=3)}"


def _describe_nodes(snapshot: Snapshot, nodes: Sequence[MarkedNode], symptoms: Sequence[Finding]) -> ChainLink:
    state = min((node.condition.state for node in nodes), key=_WORST_FIRST.index)
    nodes = [node for node in nodes if node.condition.state == state]
    nodes = [node for node in nodes if not node.has_ready_pod] or nodes
    names = _name_nodes(nodes)
    words = ", ".join(dict.fromkeys(node.condition.words for node in nodes))
    verb = "is" if len(nodes) == 1 else "are"
    if state == "unknown":
        sentence = f"{names} could not be checked."
    elif all(node.pods and not node.pods[0].pod_spec.node_name for node in nodes):
        sentence = f"{names} cannot be scheduled ({words})."
    elif not any(node.has_ready_pod for node in nodes):
        sentence = f"{names} {verb} down ({words})."
    else:
        sentence = f"{names} {verb} not working ({words})."
    evidence = list(_quote(symptoms))
    evidence += dict.fromkeys(node.condition.reason for node in nodes if node.condition.reason)
    first = nodes[0]
    for pod in () if first.has_ready_pod else first.pods:
        evidence += list_current_events(snapshot, ScreenSubject(first.step.cluster, "Pod", pod.namespace, pod.name))
    return ChainLink(
        "nodes", "node", state, sentence, first.workload, tuple(evidence), time=find_failure_time(snapshot, nodes)
    )


def _describe_outcome(health: Health, situation: Situation) -> Iterator[ChainLink]:
    outage = situation.open_outage
    start = outage.start if outage and outage.is_start_known and situation.state.name == "down" else None
    for meter in situation.quorums:
        if meter.answer == "no" and meter.is_short:
            members = tuple(f"{name} {_MEMBER_ANSWERS[answer]}." for name, answer in meter.members)
            yield ChainLink("shortage", "effect", "failed", _describe_shortage(meter), None, members, time=start)
            break
    evidence = []
    for name, verdict in health.organizations.items():
        evidence.append(f"Clients of {name} {describe_clients(situation.clients[name], verdict.reason)}.")
    state, sentence = _name_victims(health, situation)
    yield ChainLink("outcome", "outcome", state, sentence, None, tuple(evidence) or (situation.state.text,), time=start)


def describe_clients(answer: str, reason: str) -> str:
    """Return the rest of a sentence whose subject is an organization's clients."""
    return f"{_CLIENT_ANSWERS[answer]} send transactions{f': {reason}' if reason else ''}"


def _describe_shortage(meter: QuorumMeter) -> str:
    subject = join_names(meter.scopes, most=2) or "The ledger"
    return f"{subject} {'have' if len(meter.scopes) > 1 else 'has'} too few {meter.role}s."


def _name_victims(health: Health, situation: Situation) -> tuple[str, str]:
    if health.blocked and situation.state.name != "unknown":
        return "failed", f"Clients of {join_names(health.blocked, most=3)} cannot send transactions."
    if health.is_joined or health.answer == "no":
        return "failed" if health.answer == "no" else "warning", f"{situation.state.sentence}."
    if health.answer == "yes" and not situation.open_outage:
        unconfirmed = [name for name, answer in situation.clients.items() if answer == "unknown"]
        if unconfirmed:
            return "unknown", f"Clients of {join_names(unconfirmed, most=3)} may be unable to send transactions."
        return "ok", "The ledger still accepts transactions."
    if situation.open_outage:
        return "unknown", "The ledger was down, and has not been seen to recover."
    return "unknown", "It is unknown whether clients can send transactions."


def get_subject(finding: Finding) -> ScreenSubject:
    """Return the object that a finding is about."""
    return ScreenSubject(finding.cluster, finding.kind, finding.namespace, finding.name)


def _quote(findings: Iterable[Finding]) -> tuple[str, ...]:
    return tuple(dict.fromkeys(line for finding in findings for line in (finding.cause, *list_new_evidence(finding))))


def _describe_edit(change: ChangedObject) -> str:
    """Describe a manual change with its values first, because a narrow screen cuts the sentence short."""
    if change.fields in ((CREATED,), (DELETED,)):
        return describe_manual_change(change)
    means = f", with {change.by}" if change.by else ""
    return f"Changed {describe_fields(change, is_brief=True)} in {change.kind} {change.name}{means}."


def describe_manual_change(change: ChangedObject) -> str:
    """Describe a manual change in a sentence that does not go out of date."""
    means = f" with {change.by}" if change.by else ""
    if change.fields in ((CREATED,), (DELETED,)):
        return f"{'Created' if change.fields == (CREATED,) else 'Deleted'}{means}: {name_object(change)}."
    return f"Changed{means}: {name_object(change)} ({describe_fields(change, is_brief=True)})."


def list_current_events(snapshot: Snapshot, subject: ScreenSubject) -> list[str]:
    """Return an object's latest warning event for each reason, oldest first.

    Kubernetes keeps events for an hour after their cause has gone, so those that the object has got past are left out.
    """
    cluster = snapshot.cluster(subject.cluster)
    obj = cluster.find(subject.kind, subject.namespace, subject.name) if cluster else None
    if cluster is None or obj is None:
        return []
    events = [event for event in list_recent_events(cluster, obj, subject.kind) if event.type == "Warning"]
    current = [event for event in events if subject.kind != "Pod" or not _has_pod_recovered(obj, event)]
    messages = {event.reason: event.message for event in reversed(current[:_MAX_EVENTS])}
    return [f"Event {reason}: {message}" for reason, message in messages.items()]


def _has_pod_recovered(obj: KubeObject, event: KubeEvent) -> bool:
    """Return whether the pod has since got past the stage that the event is about."""
    pod = Pod(obj)
    if event.reason == "FailedScheduling":
        return bool(pod.pod_spec.node_name)
    last_seen = event.last_seen_at or 0.0
    ready = pod.condition("Ready")
    if ready.is_true:
        return last_seen <= (ready.changed_at or 0.0)
    initialized = pod.condition("Initialized")
    return initialized.is_true and last_seen < (initialized.changed_at or 0.0)
