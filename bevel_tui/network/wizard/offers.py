"""Build the questions whose choices depend on the other answers, or on what the survey has found in the clusters."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.network.wizard import choices
from bevel_tui.network.wizard.access_answers import list_access_answers, list_pod_answers
from bevel_tui.network.wizard.answers import (
    ACCESS,
    BY_ADDRESS,
    FOUNDER_CHOICE,
    GATEWAY_CHOICE,
    RECORDS_CHOICE,
    SWITCH,
    Draft,
)
from bevel_tui.network.wizard.exposure import is_limited_to_ranges
from bevel_tui.network.wizard.fields import Field, field
from bevel_tui.network.wizard.labels import Label, explain_term, find_label, read_review_texts
from bevel_tui.platforms.common.versions.tested_versions import TESTED_VERSIONS
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.records.gateways.facts import GATEWAYS
from bevel_tui.text.display.state_labels import clean
from bevel_tui.text.enumerations import join_names
from bevel_tui.text.yaml_paths import YamlPath

#: where labels.toml has the answers for a network that only pods can reach
_POD_ACCESS = (SWITCH, "pod-reach")
_CUTS_OFF_CLIENTS = "Running applications stop working until they have the token. To avoid that, take two steps."
#: replaces the help that says that the ports are open
_HELP_WITH_RANGES = {
    "members": "Only your IP ranges can reach the ports",
    "token": "Only your IP ranges; clients need a token",
}
#: the gateways' names after a verb
_SHORT_TITLES = {"ambassador": "Ambassador", "gateway-api": "Gateway API"}


def _build_choice(path: YamlPath, label: str, common: dict[str, Label], rare: dict[str, Label]) -> Field:
    labels = common | rare
    return Field(
        path, label, "choice", explain_term(path), tuple(labels), labels=tuple(labels.items()), folded=tuple(rare)
    )


def offer_ledgers() -> Field:
    """Return the choice of the ledger. Those that are no longer fully maintained are folded."""
    common = {}
    rare = {}
    for name, record in PLATFORMS.items():
        if record.maintenance == "maintained":
            common[name] = Label(record.title, record.purpose, details=f"{record.sentence} It needs {record.needs}.")
        else:
            tested = "Tested on real nodes" if name in TESTED_VERSIONS else "Never run on real nodes"
            rare[name] = Label(record.title, record.purpose, details=f"{tested}. Upstream: {record.maintenance}.")
    return _build_choice(("platform", "type"), "Ledger", common, rare)


def offer_gateways(draft: Draft) -> Field:
    """Return the choice of the gateway. The ways to use one that the survey has not found are folded."""
    common: dict[str, Label] = {}
    rare: dict[str, Label] = {}
    reasons = []
    for name, refusal in draft.list_gateway_refusals().items():
        title, sentence, ports = choices.GATEWAYS[name]
        if refusal:
            reasons.append(f"{title}: {refusal}")
        elif name == "none" and draft.by_address:
            common[name] = Label(title, "Each node is published on a node port")
        elif name == "none":
            common[name] = Label(title, sentence, details=read_review_texts().text("help", "no_domains"))
        else:
            offered = common if draft.find_gateways(name) else rare
            offered[f"{name}:existing"] = _describe_existing_gateway(draft, name)
        if refusal or name == "none" or not GATEWAYS[name].is_installable:
            continue
        details = f"Each cluster gets one load balancer. Open in your firewall: {ports}."
        if draft.find_gateways(name):
            details = "If bevel-tui installed the existing one for another network, they share it. Otherwise, it adds a new one."
        label = Label(f"Install {_SHORT_TITLES.get(name, title)}", sentence, title, details)
        if name == "ambassador":
            common["ambassador:emissary"] = label
            licensed = field(("gateway", "edition")).describe("edge-stack")
            rare["ambassador:edge-stack"] = Label("Install Edge Stack", licensed.help, licensed.title, details)
        else:
            common[name] = label
    order = list(GATEWAYS)
    common = dict(sorted(common.items(), key=lambda entry: order.index(entry[0].partition(":")[0])))
    question = _build_choice(GATEWAY_CHOICE, "Gateway", common, rare)
    return replace(question, help="\n\n".join(reasons) or question.help)


def _describe_existing_gateway(draft: Draft, kind: str) -> Label:
    title, sentence, _ = choices.GATEWAYS[kind]
    is_installable = GATEWAYS[kind].is_installable
    label = Label(f"Use your {_SHORT_TITLES.get(kind, title)}", name=f"Your existing {title}")
    gateways = draft.find_gateways(kind)
    if not gateways:
        return label._replace(help="You enter the name of its Service" if is_installable else sentence)
    clusters = draft.list_names("clusters")
    places = [f"{gateway.namespace}/{gateway.service} in {clusters[index]}" for index, gateway in gateways.items()]
    details = clean(f"Uses {join_names(places, most=3)}.")
    if len(gateways) < len(draft.contexts):
        details += " The other clusters get a new one." if is_installable else " The other clusters need one too."
    return label._replace(
        help=f"Found in {join_names([clusters[index] for index in gateways], most=3)}", details=details
    )


def offer_access(draft: Draft) -> Field:
    """Return the choice of who may connect, which says what strangers could do on the chosen ledger."""
    if not draft.has_entrance:
        pod_answers = list_pod_answers(draft.loaded_reach)
        return _build_choice(ACCESS, "Access", {answer: find_label(_POD_ACCESS, answer) for answer in pod_answers}, {})
    answers = list_access_answers(draft.platform, draft.loaded_reach, needs_ranges=draft.needs_ranges)
    if draft.gateway == "none":  # ranges do not apply to node ports
        answers = [answer for answer in answers if answer != "ranges" or answer == draft.reach]
    labels = {answer: find_label(ACCESS, answer) for answer in answers}
    for answer, help_text in _HELP_WITH_RANGES.items():
        if answer in labels and is_limited_to_ranges(draft, answer):
            labels[answer] = labels[answer]._replace(help=help_text)
    if "closing" in labels and draft.loaded_reach != "closing":
        labels["token"] = labels["token"]._replace(details=_CUTS_OFF_CLIENTS)
    consequence = read_review_texts().text("open_access", draft.platform) or labels["everyone"].help
    labels["everyone"] = labels["everyone"]._replace(help=consequence)
    return _build_choice(ACCESS, "Access", labels, {})


def offer_records(draft: Draft) -> Field:
    """Return the choice of who creates the DNS records. A consortium must agree on its hostnames in advance."""
    answers = list(field(("dns", "mode")).choices)
    if draft.has_address_names or not (draft.is_joining or draft.has_partners):
        answers.append(BY_ADDRESS)
    labels = {answer: find_label(RECORDS_CHOICE, answer) for answer in answers}
    return _build_choice(RECORDS_CHOICE, "DNS records", labels, {})


def offer_founders(draft: Draft) -> Field:
    """Return the choice of the organization that creates the ledger."""
    labels = {}
    for index, name in enumerate(draft.list_names("organizations")):
        cluster = draft.get(("organizations", index, "cluster"))
        labels[str(index)] = Label(name, f"in {cluster}", f"{name}, in {cluster}")
    return _build_choice(FOUNDER_CHOICE, "Founder", labels, {})
