"""Group the steps of a run into user-facing topics, such as gateways, DNS, CAs, peers and channels.

A step's topic comes from its kind, its node's role, or a word in its chart's name. Preparatory steps, such as creating
namespaces and copying certificates, take the topic of the step that they prepare for.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Mapping
from typing import NamedTuple

from bevel_tui.text.enumerations import join_names
from bevel_tui.views.drawing import name_role
from bevel_tui.views.run_parts import StepView, describe_purpose
from bevel_tui.views.state import RunView

CLUSTER = "Cluster"
IMAGES = "Images"
GATEWAY = "Gateway"
DNS = "DNS"
LINKS = "Links"
SETUP = "Setup"
TRANSFERS = "Ledger copies"
CHECKS = "Checks"
_BY_KIND = {
    "cluster": CLUSTER,
    "image": IMAGES,
    "transfer": TRANSFERS,
    "address": GATEWAY,
    "dns": DNS,
    "links": LINKS,
    "check": CHECKS,
}
_BY_CHART_WORD = {"chaincode": "Chaincode", "channel": "Channels", "genesis": "Genesis", "keys": "Keys", "key": "Keys"}
_FIRST = (CLUSTER, IMAGES, TRANSFERS, GATEWAY, DNS, LINKS)
_IN_A_SENTENCE = {GATEWAY: "gateways", DNS: "DNS", SETUP: "the setup", "CAs": "CAs", "Genesis": "the genesis"}


class RunTopic(NamedTuple):
    """The topic of a step. The step is included in the topic's count only if `is_counted` is true."""

    title: str
    is_counted: bool = True


def assign_topics(view: RunView) -> dict[str, RunTopic]:
    """Return the topic of each step, by step ID."""
    with_gateway = {step.cluster for step in view.steps.values() if step.kind == "address"}
    topics: dict[str, RunTopic] = {}
    for step in view.steps.values():
        if title := _find_title(step, has_gateway=step.cluster in with_gateway):
            topics[step.id] = RunTopic(title)
    _assign_preparations(view, topics)
    for step in view.steps.values():
        if step.id not in topics:  # for example, a copy for another cluster takes the topic of its source
            needs = [need for need in _list_local_needs(view, step) if need in topics]
            needs.sort(key=lambda need: topics[need].title not in _FIRST)  # almost every step needs the first topics
            topics[step.id] = RunTopic(topics[needs[-1]].title, is_counted=False) if needs else RunTopic(SETUP)
    return topics


def _assign_preparations(view: RunView, topics: dict[str, RunTopic]) -> None:
    """Give each step that has no topic the topic of the nearest step that depends on it."""
    waiting = deque(name for name, topic in topics.items() if topic.title not in (LINKS, CHECKS))
    while waiting:
        step = view.steps[waiting.popleft()]
        for need in _list_local_needs(view, step):
            if need not in topics:
                topics[need] = RunTopic(topics[step.id].title, is_counted=False)
                waiting.append(need)


def _list_local_needs(view: RunView, step: StepView) -> list[str]:
    return [need.id for need in view.list_needs(step) if need.cluster == step.cluster]


def _find_title(step: StepView, *, has_gateway: bool) -> str:
    if step.kind in _BY_KIND:
        return _BY_KIND[step.kind]
    if step.is_node:
        role = name_role(step.label, step.organization or "")
        return _make_plural(role[:1].upper() + role[1:])
    if step.organization is None:
        return GATEWAY if has_gateway and step.kind != "handoff" else ""
    words = (step.chart or "").split("-")
    return next((title for word, title in _BY_CHART_WORD.items() if word in words), "")


def _make_plural(role: str) -> str:
    return f"{role[:-1]}ies" if role.endswith("ry") else f"{role.removesuffix('s')}s"


def order_titles(view: RunView, topics: Mapping[str, RunTopic]) -> tuple[str, ...]:
    """Return the topic titles in the order in which the plan starts them."""
    titles = dict.fromkeys(topics[name].title for name in view.steps if topics[name].is_counted)
    return tuple(
        sorted(titles, key=lambda title: _FIRST.index(title) if title in _FIRST else len(_FIRST) + (title == CHECKS))
    )


def describe_work(view: RunView) -> str:
    """Return a sentence that describes what the run is currently doing."""
    topics = assign_topics(view)
    running = {topics[step.id].title for step in view.list_steps("running")}
    if CLUSTER in running:
        return "Starting the clusters on this machine"
    if view.started is None:
        return "Connecting to the clusters"
    if IMAGES in running:
        return "Building an image from your code"
    if TRANSFERS in running:
        return "Copying the newest blocks between nodes"
    if all(step.started is None for step in view.steps.values()):
        return "Reading the clusters and the charts"
    if running == {CHECKS} or view.command == "check":
        return "Checking whether the network is reachable"
    if running == {LINKS}:
        return "Testing the links between the clusters"
    titles = [title for title in order_titles(view, topics) if title in running - {LINKS, CHECKS}]
    subjects = join_names([name_topic(title) for title in titles[:3]]) or "the network"
    return f"{'Removing' if view.command == 'destroy' else 'Deploying'} {subjects}"


def name_topic(title: str) -> str:
    """Return a topic's title as it appears in a sentence."""
    return _IN_A_SENTENCE.get(title, title.lower())


def name_step(step: StepView) -> str:
    """Return a step's display name, which is numbered if an earlier step in the same place has the same purpose."""
    purpose = describe_purpose(step)
    return f"{purpose} ({step.ordinal})" if step.ordinal > 1 else purpose


def qualify_step_name(step: StepView) -> str:
    """Return a step's name together with its owner, such as ``carrier/peer0`` or ``haproxy in east``."""
    if step.kind == "cluster":
        return f"kind cluster in {step.cluster}"
    names_owner = step.organization in step.label.split("-") and not step.is_node
    if step.kind in ("handoff", "image", "transfer") or names_owner:
        return name_step(step)
    if step.organization is None:
        return f"{name_step(step)} in {step.cluster}"
    return f"{step.organization}/{name_step(step)}"
