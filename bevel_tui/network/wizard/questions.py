"""The wizard's pages and their questions, which depend on the earlier answers.

A new network goes through the pages of `list_steps`, and the review opens the others. The full-screen wizard and
`bevel-tui setup --plain` show the same ones.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass, replace
from functools import partial

from bevel_tui.network import schema
from bevel_tui.network.needed_ranges import RANGES_PATH
from bevel_tui.network.wizard import offers, tables
from bevel_tui.network.wizard.answers import (
    EXCHANGE_CHOICE,
    GATEWAY_CHOICE,
    MEMBER_LISTS,
    SWITCH,
    SWITCHES,
    Draft,
    place,
)
from bevel_tui.network.wizard.fields import Field, field
from bevel_tui.network.wizard.labels import find_question
from bevel_tui.network.wizard.name_rows import list_name_rows
from bevel_tui.network.wizard.proposals import list_unused_settings, role_field
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.platforms.registry import platform as record_of
from bevel_tui.records.preset_problem import PresetProblem
from bevel_tui.text.yaml_paths import YamlPath


@dataclass(frozen=True, slots=True)
class FieldGroup:
    """A group of fields under one heading. `index` identifies the cluster or organization that they belong to."""

    title: str
    fields: tuple[Field, ...]
    note: str = ""
    index: int | None = None


@dataclass(frozen=True, slots=True)
class Section:
    """The questions on one page of the wizard.

    A problem that is not tied to a field is shown in this section if its path starts with `id` or with one of
    `other_roots`.
    """

    id: str
    title: str
    sentence: str
    groups: Callable[[Draft], tuple[FieldGroup, ...]]
    other_roots: tuple[str, ...] = ()

    def list_fields(self, draft: Draft) -> list[Field]:
        """Return the fields of all groups in this section."""
        return [asked for group in self.groups(draft) for asked in group.fields]


class FieldSelection:
    """One field of a section, together with those that its answer adds or makes invalid."""

    def __init__(self, section: Section, draft: Draft, path: YamlPath) -> None:
        self._section = section
        self._draft = draft
        self._earlier_paths = {asked.path for asked in section.list_fields(draft) if not asked.advanced}
        self._paths = {path}

    def list_groups(self) -> tuple[FieldGroup, ...]:
        self._paths.update(map(place, self._draft.evaluate().errors))
        groups = []
        for group in self._section.groups(self._draft):
            fields = tuple(replace(asked, advanced=False) for asked in group.fields if self._is_selected(asked))
            groups.append(replace(group, title=group.title or self._section.title, fields=fields))
        return tuple(groups)

    def _is_selected(self, asked: Field) -> bool:
        return asked.path in self._paths or not (asked.advanced or asked.path in self._earlier_paths)


def _new_switch(name: str, label: str, *, advanced: bool = False) -> Field:
    path = (SWITCH, name)
    answers = SWITCHES[name]
    return Field(path, label, "choice", find_question(path) or label, answers, answers[0], advanced=advanced)


# ---------------------------------------------------------------- clusters


def clusters(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the name and storage of each selected cluster."""
    groups = []
    names = draft.list_names("clusters")
    for i, context in zip(draft.own_indexes, draft.contexts, strict=True):
        asked = (
            replace(field(("clusters", i, "name"), advanced=True), label="Name in the network"),
            field(("clusters", i, "provider"), advanced=True),
            field(("clusters", i, "storage", "class"), advanced=True),
        )
        groups.append(FieldGroup(names[i], asked, f"context {context}", i))
    return tuple(groups)


# ---------------------------------------------------------------- platform


#: the advanced settings that are listed first
_FIRST_ADVANCED = ("version", "genesis", "external_nodes", "consensus")
_EXAMPLES = {"genesis": "path/to/genesis.json", "external_nodes": "enode://KEY@host:30303"}


def platform(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the ledger and its settings."""
    if draft.is_joining:  # the founder chooses the settings
        return (FieldGroup("", (offers.offer_ledgers(),)),)
    record = record_of(draft.platform)
    skipped = ("type", *record.settings_not_asked, *list_unused_settings(draft))
    names = [name for name in schema.list_settings(draft.platform) if name not in skipped]
    settings = {name: _ask_for_setting(draft, name) for name in names}
    first = [settings.pop(name) for name in _FIRST_ADVANCED if name in settings]
    return (
        FieldGroup("", (offers.offer_ledgers(),)),
        FieldGroup("", tuple(first)),
        FieldGroup("", tuple(settings.values())),
    )


def _ask_for_setting(draft: Draft, name: str) -> Field:
    setting = field(("platform", name), draft.platform, advanced=True)
    if name not in _EXAMPLES:
        return setting
    return replace(setting, example=_EXAMPLES[name], is_featured=bool(list_unused_settings(draft)))


# ---------------------------------------------------------------- gateway


def _group_by_cluster(draft: Draft, ask: Callable[[Draft, int], Iterable[Field]]) -> tuple[FieldGroup, ...]:
    groups = []
    names = draft.list_names("clusters")
    for index, context in zip(draft.own_indexes, draft.contexts, strict=True):
        fields = tuple(replace(asked, cluster=names[index]) for asked in ask(draft, index))
        if fields:
            groups.append(FieldGroup(names[index], fields, f"context {context}", index))
    return tuple(groups)


def gateway(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the gateway, and about the one that each cluster already has."""
    fields = [offers.offer_gateways(draft)]
    if draft.get(GATEWAY_CHOICE) == "ambassador:existing":
        fields.append(field(("gateway", "edition"), advanced=True))
    if (draft.gateway != "none" and PLATFORMS[draft.platform].ports_per_chart) or draft.by_address:
        fields.append(field(("gateway", "p2p_ports"), advanced=True))
    return (FieldGroup("", tuple(fields)), *_group_by_cluster(draft, _ask_for_existing_gateway))


def _ask_for_existing_gateway(draft: Draft, index: int) -> Iterator[Field]:
    if draft.gateway not in ("none", "gateway-api"):
        yield replace(_new_switch("edge", "Gateway", advanced=True), path=(SWITCH, "edge", index))
    is_found = index in draft.find_gateways(draft.gateway)
    for key in draft.list_existing_keys(index):
        yield field(("clusters", index, "existing_gateway", key), advanced=is_found or key == "ingress_class")


def names(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about who runs where. Those of a table row have its cluster's `index`.

    The DNS records come before the rows, because their answer decides whether the clusters need domains.
    """
    groups = [
        FieldGroup("", (field(("name",)),) if draft.is_new else ()),
        FieldGroup("", tuple(_ask_for_records(draft))),
    ]
    cluster_names = draft.list_names("clusters")
    for row in list_name_rows(draft):
        if row.context:
            title = cluster_names[row.cluster_index]
            groups.append(FieldGroup(title, row.fields, f"context {row.context}", row.cluster_index))
    return tuple(groups)


def _ask_for_records(draft: Draft) -> Iterator[Field]:
    if draft.gateway == "none" or draft.by_address:
        return
    yield offers.offer_records(draft)
    if draft.has_address_names:
        yield field(("dns", "service"), advanced=True)
    else:
        yield from _ask_for_name_server(draft)


def _ask_for_exchange(draft: Draft) -> Iterator[Field]:
    if not (draft.has_partners and draft.find_answer(("consortium", "id"))):
        return
    yield _new_switch("exchange", "Exchange")
    kind = draft.get(EXCHANGE_CHOICE)
    if kind == "git":
        yield replace(
            field(("consortium", "exchange", "git")), label="Repository", example="git@host:trade/exchange.git"
        )
        yield field(("consortium", "exchange", "branch"), advanced=True)
    elif kind == "folder":
        yield replace(field(("consortium", "exchange", "folder")), example="/mnt/trade")


def _ask_for_ingress(draft: Draft, index: int) -> Iterator[Field]:
    """Yield the questions about how traffic enters one cluster."""
    if draft.asks_for_scheme(index):
        yield replace(_new_switch("scheme", "Load balancer"), path=(SWITCH, "scheme", index))
    if draft.gateway != "none" and not draft.list_existing_keys(index):
        yield from _ask_for_public_address(draft, index)
        yield field(("clusters", index, "gateway_annotations"), advanced=True)
    if draft.by_address:
        yield field(("clusters", index, "public_ip"))


def _ask_for_public_address(draft: Draft, index: int) -> Iterator[Field]:
    """Yield the questions about the gateway's Service type and public address.

    They are advanced questions, unless the cluster seems to need them or the user has already answered them.
    """
    row = draft.facts(index)
    service_path = ("clusters", index, "gateway_service")
    address_path = ("clusters", index, "gateway_address")
    has_node_ports = draft.get(service_path) == "NodePort"
    is_load_balancer_disabled = row is not None and row.load_balancer is False
    yield field(service_path, advanced=not (is_load_balancer_disabled or has_node_ports))
    may_be_behind_nat = row is not None and row.has_private_addresses
    yield field(address_path, advanced=not (has_node_ports or may_be_behind_nat or draft.get(address_path)))


def _ask_for_access(draft: Draft) -> list[Field]:
    if not draft.asks_for_access:
        return []
    asked = [offers.offer_access(draft)]
    if draft.gateway == "none":
        return asked
    if draft.reach != "everyone" or not draft.has_chosen_access:
        ranges = field(RANGES_PATH, advanced=not (draft.reach == "ranges" or draft.needs_ranges))
        asked.append(replace(ranges, label="Address ranges", example="203.0.113.0/24"))
    has_loaded_token = not draft.has_chosen_access and draft.find_answer(("exposure", "rpc")) == "token"
    if draft.reach in ("token", "closing") or has_loaded_token:
        asked.append(replace(field(("exposure", "rpc_token"), advanced=True), label="Token"))
    return asked


# ---------------------------------------------------------------- organizations


def organizations(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the organizations and their nodes, followed by those for the platform's other tables."""
    roots = (root for table in tables.list_tables(draft) for root in tables.list_entries(draft, table))
    return tuple(entry(draft, root) for root in roots)


def _ask_for_founder(draft: Draft) -> Iterator[Field]:
    if draft.organizations:
        yield offers.offer_founders(draft)
        yield replace(field(("organizations", 0, "name")), label="Its name")


def entry(draft: Draft, root: YamlPath) -> FieldGroup:
    """Return the questions for one row of a table."""
    if root[:-1] == tables.ORGANIZATIONS.path:
        return organization(draft, int(root[-1]))
    note = tables.ListTable(root[:-1]).noun
    if root[0] == "organizations":
        note += f" of {tables.name_entry(draft, root[:2])}"
    names = ", ".join(draft.list_names("organizations"))
    fields = [
        replace(each, example=names) if each.path[-1] in MEMBER_LISTS else each for each in tables.list_fields(root)
    ]
    return FieldGroup(tables.name_entry(draft, root) or note, tuple(fields), note)


def organization(draft: Draft, index: int) -> FieldGroup:
    """Return the questions about one organization."""
    root: YamlPath = ("organizations", index)
    cluster_field = replace(field((*root, "cluster")), kind="choice", choices=tuple(draft.list_names("clusters")))
    roles = role_field(draft.platform)
    nodes = [field((*root, roles, key), advanced=key not in _COUNTED) for key in _list_role_keys(roles)]
    advanced_fields = [field((*root, key), advanced=True) for key in ("subject", "namespace", "managed", "state")]
    asked = (field((*root, "name")), cluster_field, *nodes, *advanced_fields)
    return FieldGroup(str(draft.get((*root, "name"))), asked, "founder" if index == 0 else "", index)


#: the node counts that the table shows
_COUNTED = {
    "validators", "members", "orderers", "peers", "trustee", "endorser", "stewards", "notaries", "nodes", "ipfs",
}  # fmt: skip


def _list_role_keys(field_name: str) -> list[str]:
    keys = schema.at(("organizations", 0, field_name))[0].part("properties")
    return [key for key in keys if key not in ("users", "archive_members")]


def counted(draft: Draft) -> tuple[str, ...]:
    """Return the node count fields that appear as table columns."""
    return tuple(key for key in _list_role_keys(role_field(draft.platform)) if key in _COUNTED)


# ---------------------------------------------------------------- DNS, secrets, images, charts


def _ask_for_size(draft: Draft) -> Iterator[Field]:
    size = field(("pods", "size"))
    yield size if draft.is_new else replace(size, choices=(*size.choices, ""))


def _ask_for_checks(_draft: Draft) -> Iterator[Field]:
    yield replace(field(("probe", "pods")), label="Check from pods")
    yield replace(field(("probe", "image")), label="Image for checks")


def _ask_for_dns(draft: Draft) -> Iterator[Field]:
    if draft.gateway == "none" or draft.by_address or draft.has_address_names:
        return
    yield field(("dns", "mode"))
    yield from _ask_for_name_server(draft)
    yield from (field(("dns", key), advanced=True) for key in ("resolvers", "ttl"))
    if len(draft.contexts) > 1:
        names = draft.list_names("clusters")
        for i in draft.own_indexes:
            yield replace(field(("clusters", i, "dns"), advanced=True), label=f"DNS of {names[i]}")


def _ask_for_name_server(draft: Draft) -> Iterator[Field]:
    if "rfc2136" in draft.dns_modes():
        yield from (field(("dns", "rfc2136", key)) for key in ("server", "key_name", "key"))
        yield field(("dns", "rfc2136", "key_algorithm"), advanced=True)


def _ask_for_keys(draft: Draft) -> Iterator[Field]:
    yield _new_switch("keys", "Keys")
    if draft.get((SWITCH, "keys")) == "vault":
        yield from (field(("vault", key)) for key in ("address", "token"))
        yield from (field(("vault", key), advanced=True) for key in ("secret_engine", "ca"))


def _ask_for_images(draft: Draft) -> Iterator[Field]:
    yield field(("pods", "mirror"))
    yield _new_switch("images", "Registry login")
    if draft.get((SWITCH, "images")) == "private":
        yield from (field(("registry", key)) for key in ("pull_secret", "server", "username", "password"))


def _ask_for_charts(draft: Draft) -> Iterator[Field]:
    for switch, key, label in (("charts", "ledger", "Ledger charts"), ("gateway-charts", "gateways", "Gateway chart")):
        chosen = str(draft.get((SWITCH, switch)))
        yield _new_switch(switch, label)
        if chosen != "default":
            yield field(("charts", key, chosen))


def _ask_for_monitoring(draft: Draft) -> Iterator[Field]:
    """Yield the Prometheus questions if the ledger's nodes expose metrics."""
    if any(chart.endswith("monitoring") for chart in record_of(draft.platform).planner().behaviours):
        yield _new_switch("monitoring", "Prometheus")
        if draft.get((SWITCH, "monitoring")) == "prometheus":
            yield replace(field(("monitoring", "labels"), advanced=True), label="Labels for Prometheus")


def _group(ask: Callable[[Draft], Iterable[Field]]) -> Callable[[Draft], tuple[FieldGroup, ...]]:
    return lambda draft: (FieldGroup("", tuple(ask(draft))),)


_SECTIONS = (
    Section("clusters", "Clusters", "Which clusters does the network run on?", clusters),
    Section("platform", "Ledger", "The ledger's version and rules.", platform),
    Section("gateway", "Gateway", "The ingress controller in each cluster.", gateway),
    Section("addresses", "Addresses", "Load balancers, node ports, and public addresses behind NAT.", partial(_group_by_cluster, ask=_ask_for_ingress)),
    Section("names", "Names", "Who runs where, and who creates the DNS records.", names),
    Section("exchange", "Exchange", "Where the operators exchange their signed bundles.", _group(_ask_for_exchange), ("consortium",)),
    Section("access", "Access", "Who may connect to the nodes.", _group(_ask_for_access), ("exposure",)),
    Section("name", "Name", "The network's name.", _group(lambda _: [field(("name",))])),
    Section("organizations", "Organizations", "Organizations and their nodes", organizations),
    Section("founder", "Founder", "The organization that creates the ledger.", _group(_ask_for_founder)),
    Section("keys", "Keys", "Whether the nodes' private keys are also stored in HashiCorp Vault.", _group(_ask_for_keys), ("vault",)),
    Section("dns", "DNS records", "Your DNS provider needs records that point the hostnames to the gateways.", _group(_ask_for_dns)),
    Section("size", "Size", "The nodes' CPU, memory and volumes.", _group(_ask_for_size)),
    Section("images", "Images", "A mirror for the container images, and its login.", _group(_ask_for_images), ("registry",)),
    Section("monitoring", "Monitoring", "Prometheus targets, alerts and a Grafana dashboard.", _group(_ask_for_monitoring)),
    Section("placement", "Scheduling", "The Kubernetes nodes that may run the pods.", _group(lambda _: [field(("placement", "node_selector"))])),
    Section("charts", "Charts", "Where the Helm charts come from.", _group(_ask_for_charts)),
    Section("probe", "Checks", "The pod that tests the links from each cluster.", _group(_ask_for_checks)),
    Section("row", "Your row", "Create your signing key, and send your row to the founder.", lambda _: ()),
    Section("review", "Review", "Review your answers, then deploy.", lambda _: ()),
)  # fmt: skip
SECTIONS = {section.id: section for section in _SECTIONS}


def list_steps(draft: Draft) -> list[Section]:
    """Return the pages that a new network goes through, ending with the review, or with a joining member's row.

    A cluster without load balancers adds a page, and so do other companies. A network without a gateway needs fewer.
    """
    if draft.is_joining:
        return [SECTIONS[name] for name in ("clusters", "platform", "names", "row")]
    ids = ["clusters", "platform", "gateway"]
    if any(
        asked.path[-1] == "gateway_service" and not asked.advanced for asked in SECTIONS["addresses"].list_fields(draft)
    ):
        ids.append("addresses")
    ids.append("names")
    if SECTIONS["exchange"].list_fields(draft):
        ids.append("exchange")
    if SECTIONS["access"].list_fields(draft) or not draft.clusters:
        ids.append("access")
    return [SECTIONS[name] for name in (*ids, "review")]


def find_next_step(draft: Draft, section_id: str) -> Section:
    """Return the step that follows a page, or the review if there is none."""
    following = _SECTIONS[_SECTIONS.index(SECTIONS[section_id]) + 1 :]
    return next((step for step in list_steps(draft) if step in following), SECTIONS["review"])


def unasked(draft: Draft) -> tuple[str, ...]:
    """Return the parts of the preset that the wizard does not ask about and leaves unchanged, such as
    `placement.tolerations`.
    """
    asked_paths = {asked.path for section in _SECTIONS for asked in section.list_fields(draft)}
    unasked_parts = (
        ".".join(str(part) for part in path if not isinstance(part, int))
        for path in _list_unasked_paths(draft.document(), (), asked_paths)
        # the wizard asks about the gateway and DNS only when they are relevant
        if path[0] not in ("apiVersion", "kind", "defaults", "access", "gateway", "dns")
        and path[-1] not in ("context", "kubeconfig", "service_names", "signing_key")
        and path != ("consortium", "id")
        and not (path[0] == "clusters" and path[1:] and path[1] not in draft.own_indexes)
        and path != ("exposure", "rpc")  # covered by the `reach` switch
    )
    return tuple(dict.fromkeys(unasked_parts))


def _list_unasked_paths(node: object, path: YamlPath, asked_paths: set[YamlPath]) -> Iterator[YamlPath]:
    """Yield the shortest paths that have a value but no question, either for the path itself or for anything under it."""
    if path in asked_paths or node in (None, {}, [], ()):
        return
    items = node.items() if isinstance(node, dict) else enumerate(node) if isinstance(node, (list, tuple)) else ()
    if not items or not any(asked_path[: len(path)] == path for asked_path in asked_paths):
        yield path
        return
    for key, value in items:
        yield from _list_unasked_paths(value, (*path, key), asked_paths)


def section_of(problem: PresetProblem, draft: Draft) -> Section:
    """Return the section in which a problem can be fixed.

    This is the first section that asks for the problem's field, or else the section that covers that part of the
    preset.
    """
    path = place(problem)
    if problem.code == "domain-missing":
        return SECTIONS["names"]
    for section in _SECTIONS:
        if any(asked.path == path[: len(asked.path)] for asked in section.list_fields(draft)):
            return section
    if any(path[: len(table.path)] == table.path for table in tables.list_tables(draft)):
        return SECTIONS["organizations"]
    if "existing_gateway" in path:
        return SECTIONS["gateway"]
    return next((s for s in _SECTIONS if path and path[0] in (s.id, *s.other_roots)), SECTIONS["review"])


def errors_of(section: Section, draft: Draft) -> tuple[PresetProblem, ...]:
    """Return the errors that can be fixed in a section."""
    paths = {asked.path for asked in section.list_fields(draft)}
    errors = draft.evaluate().errors
    return tuple(error for error in errors if place(error) in paths or section_of(error, draft) is section)
