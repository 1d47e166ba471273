"""The wizard's questions, in order. Which questions are asked depends on the earlier answers.

Each section is one step of the interactive wizard, and one part of `bevel-tui setup --plain`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace

from bevel_tui.network import schema
from bevel_tui.network.wizard import tables
from bevel_tui.network.wizard.answers import RPC_ANSWERS, SWITCH, SWITCHES, Draft, place
from bevel_tui.network.wizard.fields import Field, field
from bevel_tui.network.wizard.labels import find_question
from bevel_tui.network.wizard.proposals import list_unused_settings, role_field
from bevel_tui.platforms.registry import PLATFORMS
from bevel_tui.platforms.registry import platform as record_of
from bevel_tui.records.preset_problem import PresetProblem, YamlPath


@dataclass(frozen=True, slots=True)
class FieldGroup:
    """A group of fields under one heading. `index` identifies the cluster or organization that they belong to."""

    title: str
    fields: tuple[Field, ...]
    note: str = ""
    index: int | None = None


@dataclass(frozen=True, slots=True)
class Section:
    """The questions in one step of the wizard.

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


def _new_switch(name: str, label: str, *, advanced: bool = False) -> Field:
    path = (SWITCH, name)
    answers = SWITCHES[name]
    return Field(path, label, "choice", find_question(path) or label, answers, answers[0], advanced=advanced)


# ---------------------------------------------------------------- clusters


def clusters(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the name and storage of each selected cluster."""
    groups = []
    for i, name in enumerate(draft.list_names("clusters")):
        asked = (
            replace(field(("clusters", i, "name")), label="Name in the network"),
            field(("clusters", i, "provider"), advanced=True),
            field(("clusters", i, "storage", "class"), advanced=True),
        )
        groups.append(FieldGroup(name, asked, f"context {draft.contexts[i]}", i))
    return tuple(groups)


# ---------------------------------------------------------------- platform


#: the advanced settings that are listed first
_FIRST_ADVANCED = ("version", "genesis", "external_nodes", "consensus")
_EXAMPLES = {"genesis": "path/to/genesis.json", "external_nodes": "enode://KEY@host:30303"}


def platform(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the ledger and its settings."""
    record = record_of(draft.platform)
    skipped = ("type", *record.settings_not_asked, *list_unused_settings(draft))
    names = [name for name in schema.list_settings(draft.platform) if name not in skipped]
    settings = {name: _ask_for_setting(draft, name) for name in names}
    first = [settings.pop(name) for name in _FIRST_ADVANCED if name in settings]
    main = [replace(settings.pop(name), advanced=False) for name in record.main_settings if name in settings]
    return (
        FieldGroup("", (field(("platform", "type")), field(("name",)), *main)),
        FieldGroup("", tuple(first)),
        FieldGroup("", tuple(settings.values())),
    )


def _ask_for_setting(draft: Draft, name: str) -> Field:
    setting = field(("platform", name), draft.platform, advanced=True)
    if name not in _EXAMPLES:
        return setting
    return replace(setting, example=_EXAMPLES[name], is_featured=bool(list_unused_settings(draft)))


# ---------------------------------------------------------------- gateway


def gateway(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the gateway and its per-cluster settings."""
    groups = [FieldGroup("", tuple(_ask_for_gateway(draft)))]
    for i, name in enumerate(draft.list_names("clusters")):
        cluster_fields = tuple(_ask_for_ingress(draft, i))
        if cluster_fields:
            groups.append(FieldGroup(f"Cluster {name}", cluster_fields, f"context {draft.contexts[i]}", i))
    return tuple(groups)


def _ask_for_gateway(draft: Draft) -> Iterator[Field]:
    has_gateway = draft.gateway != "none"
    yield field(("gateway", "type"))
    if has_gateway and not draft.by_address:
        yield from _ask_for_host_names(draft)
    if draft.gateway == "ambassador":
        yield field(("gateway", "edition"), advanced=True)
    if (has_gateway and PLATFORMS[draft.platform].ports_per_chart) or draft.by_address:
        yield field(("gateway", "p2p_ports"), advanced=True)
    if draft.has_address_names:
        yield field(("dns", "service"), advanced=True)
    if has_gateway:
        yield from _ask_for_access(draft)


def _ask_for_host_names(draft: Draft) -> Iterator[Field]:
    yield _new_switch("names", "Hostnames")
    if not draft.has_address_names:
        for i, name in enumerate(draft.list_names("clusters")):
            yield replace(field(("clusters", i, "domain")), label=f"Domain of {name}", example=f"{name}.example.com")


def _ask_for_ingress(draft: Draft, index: int) -> Iterator[Field]:
    """Yield the questions about how traffic enters one cluster."""
    if draft.gateway not in ("none", "gateway-api"):
        yield replace(_new_switch("edge", "Gateway", advanced=True), path=(SWITCH, "edge", index))
    keys = draft.list_existing_keys(index)
    if keys:
        for key in keys:
            yield field(("clusters", index, "existing_gateway", key), advanced=key == "ingress_class")
    elif draft.gateway != "none":
        yield from _ask_for_public_address(draft, index)
        yield field(("clusters", index, "gateway_annotations"), advanced=True)
    if draft.asks_for_scheme(index):
        yield replace(_new_switch("scheme", "Load balancer"), path=(SWITCH, "scheme", index))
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
    service = field(service_path, advanced=not (is_load_balancer_disabled or has_node_ports))
    yield replace(service, cluster=draft.list_names("clusters")[index])
    may_be_behind_nat = row is not None and row.has_private_addresses
    yield field(address_path, advanced=not (has_node_ports or may_be_behind_nat or draft.get(address_path)))


#: answers to the access question, safest first
_REACH = ("token", "ranges", "no-rpc", "everyone")


def _ask_for_access(draft: Draft) -> list[Field]:
    has_rpc = record_of(draft.platform).can_restrict_rpc and bool(schema.at(("exposure", "rpc")))
    answers = tuple(answer for answer in _REACH if has_rpc or answer not in RPC_ANSWERS)
    asked = [replace(_new_switch("reach", "Access"), choices=answers)]
    if draft.reach != "everyone":
        ranges = field(("exposure", "source_ranges"), advanced=draft.reach != "ranges")
        asked.append(replace(ranges, label="Address ranges", example="203.0.113.0/24"))
    if draft.reach == "token":
        asked.append(replace(field(("exposure", "rpc_token"), advanced=True), label="Token"))
    return asked


# ---------------------------------------------------------------- organizations


def organizations(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about the organizations and their nodes, followed by those for the platform's other tables."""
    roots = (root for table in tables.list_tables(draft) for root in tables.list_entries(draft, table))
    return tuple(entry(draft, root) for root in roots)


def entry(draft: Draft, root: YamlPath) -> FieldGroup:
    """Return the questions for one row of a table."""
    if root[:-1] == tables.ORGANIZATIONS.path:
        return organization(draft, int(root[-1]))
    note = tables.ListTable(root[:-1]).noun
    if root[0] == "organizations":
        note += f" of {tables.name_entry(draft, root[:2])}"
    return FieldGroup(tables.name_entry(draft, root) or note, tuple(tables.list_fields(root)), note)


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


def services(draft: Draft) -> tuple[FieldGroup, ...]:
    """Return the questions about DNS records, pod sizes, keys, images, monitoring, charts and checks."""
    needs_records = draft.gateway != "none" and not draft.by_address and not draft.has_address_names
    size = field(("pods", "size"))
    checks = (
        replace(field(("probe", "pods"), advanced=True), label="Check from pods"),
        replace(field(("probe", "image"), advanced=True), label="Image for checks"),
        field(("placement", "node_selector"), advanced=True),
    )
    parts = (
        _ask_for_dns(draft) if needs_records else (),
        (size if draft.is_new else replace(size, choices=(*size.choices, "")),),
        _ask_for_keys(draft),
        _ask_for_images(draft),
        _ask_for_monitoring(draft),
        _ask_for_charts(draft),
    )
    groups = (FieldGroup("", tuple(fields)) for fields in parts)
    return (*(group for group in groups if group.fields), FieldGroup("Checks and placement", checks))


def _ask_for_dns(draft: Draft) -> Iterator[Field]:
    yield field(("dns", "mode"))
    if "rfc2136" in draft.dns_modes():
        yield from (field(("dns", "rfc2136", key)) for key in ("server", "key_name", "key"))
        yield field(("dns", "rfc2136", "key_algorithm"), advanced=True)
    yield from (field(("dns", key), advanced=True) for key in ("resolvers", "ttl"))
    if len(draft.clusters) > 1:
        for i, name in enumerate(draft.list_names("clusters")):
            yield replace(field(("clusters", i, "dns"), advanced=True), label=f"DNS of {name}")


def _ask_for_keys(draft: Draft) -> Iterator[Field]:
    yield _new_switch("keys", "Keys")
    if draft.get((SWITCH, "keys")) == "vault":
        yield from (field(("vault", key)) for key in ("address", "token"))
        yield from (field(("vault", key), advanced=True) for key in ("secret_engine", "ca"))


def _ask_for_images(draft: Draft) -> Iterator[Field]:
    is_private = draft.get((SWITCH, "images")) == "private"
    yield _new_switch("images", "Registry login")
    yield field(
        ("pods", "mirror"), advanced=not is_private
    )  # credentials alone do not change where images are pulled from
    if is_private:
        yield from (field(("registry", key)) for key in ("pull_secret", "server", "username", "password"))


def _ask_for_charts(draft: Draft) -> Iterator[Field]:
    for switch, key, label in (("charts", "ledger", "Ledger charts"), ("gateway-charts", "gateways", "Gateway chart")):
        chosen = str(draft.get((SWITCH, switch)))
        yield _new_switch(switch, label, advanced=chosen == "default")
        if chosen != "default":
            yield field(("charts", key, chosen))


def _ask_for_monitoring(draft: Draft) -> Iterator[Field]:
    """Yield the Prometheus questions if the ledger's nodes expose metrics."""
    if any(chart.endswith("monitoring") for chart in record_of(draft.platform).planner().behaviours):
        yield _new_switch("monitoring", "Prometheus")
        if draft.get((SWITCH, "monitoring")) == "prometheus":
            yield replace(field(("monitoring", "labels"), advanced=True), label="Labels for Prometheus")


_OPTIONS = ("dns", "vault", "registry", "monitoring", "charts", "probe", "placement", "pods")
SECTIONS: tuple[Section, ...] = (
    Section("clusters", "Clusters", "Which clusters does the network run on?", clusters),
    Section("platform", "Ledger", "Which ledger do you need?", platform, ("name",)),
    Section("gateway", "Gateway", "Which gateway should each cluster use?", gateway, ("exposure",)),
    Section("organizations", "Organizations", "Organizations and their nodes", organizations),
    Section("services", "Options", "DNS records, sizes, keys, images and monitoring", services, _OPTIONS),
    Section("review", "Review", "Review your answers, then deploy.", lambda _: ()),
)


def unasked(draft: Draft) -> tuple[str, ...]:
    """Return the parts of the preset that the wizard does not ask about and leaves unchanged, such as
    `placement.tolerations`.
    """
    asked_paths = {asked.path for section in SECTIONS for asked in section.list_fields(draft)}
    unasked_parts = (
        ".".join(str(part) for part in path if not isinstance(part, int))
        for path in _list_unasked_paths(draft.document(), (), asked_paths)
        # the wizard asks about the gateway and DNS only when they are relevant
        if path[0] not in ("apiVersion", "kind", "defaults", "gateway", "dns")
        and path[-1] not in ("context", "kubeconfig", "service_names")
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
        return SECTIONS[2]
    for section in SECTIONS:
        if any(asked.path == path for asked in section.list_fields(draft)):
            return section
    if any(path[: len(table.path)] == table.path for table in tables.list_tables(draft)):
        return SECTIONS[3]
    return next((s for s in SECTIONS if path and path[0] in (s.id, *s.other_roots)), SECTIONS[-1])


def errors_of(section: Section, draft: Draft) -> tuple[PresetProblem, ...]:
    """Return the errors that can be fixed in a section."""
    return tuple(problem for problem in draft.evaluate().errors if section_of(problem, draft).id == section.id)
