"""Build the plan of a network from its platform and gateway steps.

This module adds what neither the platform nor the gateway provides. It orders the releases that must be installed one
at a time (`ReleaseStep.lane`), drops dependencies on steps that don't exist, and adds a check for each cluster. It does
not read a kubeconfig or resolve secret references.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import replace

from pydantic import BaseModel

from bevel_tui.gateways import external_dns
from bevel_tui.gateways.registry import MODULES, gateway
from bevel_tui.network import rules
from bevel_tui.network.changes.permanent_facts import assign_permanent_ports, resolve_exposure, resolve_network
from bevel_tui.network.model import Network
from bevel_tui.plan.early_start_conditions import add_waits
from bevel_tui.plan.graph import Plan, sort_steps
from bevel_tui.plan.option_collisions import find_collisions
from bevel_tui.plan.ownership import assign_operators, describe_bundles, list_own_clusters
from bevel_tui.plan.pod_settings import apply_pod_settings, without_placement
from bevel_tui.plan.policy_chart import plan_policies
from bevel_tui.plan.preset_env import add_preset_env
from bevel_tui.plan.route_chart import replace_chart_routes
from bevel_tui.plan.step_queries import list_founder_ids, select_releases
from bevel_tui.plan.storage import assign_storage
from bevel_tui.platforms.common.monitoring import monitoring_chart
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.secret_logs import keep_secrets_out_of_logs
from bevel_tui.platforms.common.step_ids import (
    address_step_id,
    check_step_id,
    dns_step_id,
    gateway_crds_id,
    gateway_ready_id,
)
from bevel_tui.platforms.common.vault_binding import omit_vault_bindings
from bevel_tui.platforms.common.versions import version_facts
from bevel_tui.platforms.registry import platform
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.fields import SecretRef
from bevel_tui.records.preset_problem import PresetProblem, error
from bevel_tui.records.steps import CheckStep, Endpoint, HandoffStep, ReleaseStep, Step
from bevel_tui.text.yaml_paths import format_path

#: estimated duration of a cluster's check, in seconds
CHECK_SECONDS = 1.0


def build(network: Network, recorded_state: PermanentFacts | None = None) -> Plan:
    """Return the plan for a network. The same arguments always produce the same plan.

    `recorded_state` is the recorded state of a network that is already running. Raise BevelError(PRESET_INVALID), listing all
    problems, if the network fails validation. A PlanError indicates a bug in bevel-tui.
    """
    network = resolve_network(network, recorded_state)
    if recorded_state is not None:
        applied = resolve_exposure(recorded_state.applied, recorded_state)
        founding = resolve_exposure(recorded_state.founding, recorded_state)
        recorded_state = replace(recorded_state, applied=applied, founding=founding)
    notes = _check_rules(network)
    record = platform(network.platform.type)
    placed_network = network
    network = without_placement(network)
    with_leaving = placed_network if recorded_state is None else recorded_state.add_leaving(placed_network)
    if recorded_state is None:
        declared = list(record.planner().steps(network))
    else:
        declared = record.steps(network, recorded_state, assign_permanent_ports(network, recorded_state.ports))
    declared = mark_existing_releases(network, mark_founding_genesis(network, declared))
    declared = omit_vault_bindings(network, assign_storage(network, declared))
    declared = keep_secrets_out_of_logs(network, declared)
    endpoints = tuple(endpoint for step in select_releases(declared) for endpoint in step.endpoints)
    module = gateway(network.gateway.type)
    by_cluster: dict[str, list[Endpoint]] = {cluster.name: [] for cluster in network.clusters}
    for endpoint in endpoints:
        by_cluster[endpoint.cluster].append(endpoint)
    for cluster in network.clusters:
        declared += module.steps(network, cluster, by_cluster[cluster.name])
        declared += external_dns.steps(network, cluster, by_cluster[cluster.name])
    declared = apply_pod_settings(with_leaving, [*declared, *plan_policies(network, declared)])
    is_moved = recorded_state is not None and recorded_state.founding.gateway.type != network.gateway.type
    declared = replace_chart_routes(network, declared, is_moved=is_moved)
    declared = without_empty_barriers(network, add_preset_env(with_leaving, declared))
    declared = order_lanes(declared)
    declared = add_waits(declared, record.find_early_rule)
    declared += plan_checks(network, declared, by_cluster)
    declared = assign_operators(with_leaving, mark_release_forms(with_leaving, declared))
    gateway_facts = module.about(network)
    advice = describe_bundles(network, declared)
    return Plan(
        network_name=network.name,
        platform=network.platform.type,
        gateway=gateway_facts.title,
        steps=sort_steps(declared),
        endpoints=endpoints,
        notes=(
            *notes,
            *version_facts.list_version_notes(network),
            *dict.fromkeys(map(str, find_collisions(placed_network, declared))),
            *record.list_notes(network),
            *(notice for notice in (record.notice, gateway_facts.notice) if notice),
            *map(str, advice),
        ),
        advice=advice,
    )


def refuse_invalid_preset(preset: Network, planner: Callable[[Network, None], Plan] = build) -> None:
    """Raise the BevelError(PRESET_INVALID) that `build` would raise, without building a plan if possible.

    A plan is only needed to find out whether `env` or `values` override settings that bevel-tui relies on.
    """
    sections = (vars(section) for section in list_sections(preset) if not isinstance(section, SecretRef))
    if any(fields.get("env") or fields.get("values") for fields in sections):
        planner(preset, None)
    else:
        _check_rules(resolve_network(preset, None))


def list_sections(settings: object) -> Iterator[BaseModel]:
    """Yield every pydantic model in `settings` recursively, including `settings` itself."""
    if isinstance(settings, BaseModel):
        yield settings
        settings = vars(settings)
    if isinstance(settings, Mapping | list | tuple):
        for part in settings.values() if isinstance(settings, Mapping) else settings:
            yield from list_sections(part)


def _check_rules(network: Network) -> tuple[str, ...]:
    """Validate a resolved network and return the warnings. Raise BevelError(PRESET_INVALID) if there are errors."""
    rule_problems = rules.problems(network)
    errors = [problem for problem in rule_problems if rules.is_refusal(problem)]
    if not errors and network.gateway.type not in MODULES:
        errors = [error("gateway", ("gateway", "type"), f"this version does not support {network.gateway.type} yet")]
    if errors:
        raise _make_preset_error(network, errors)
    return tuple(p.message for p in rule_problems)


def refuse_new_network(network: Network, *, has_own_charts: bool = False) -> None:
    """Raise BevelError(PRESET_INVALID) for settings that are only tolerated in an existing network.

    An example is a version with which Bevel's charts cannot start a node.
    """
    errors = [problem for problem in rules.problems(resolve_network(network, None)) if problem.severity == "error"]
    if has_own_charts:
        errors = [problem for problem in errors if problem.code != rules.CANNOT_START]
    if errors:
        raise _make_preset_error(network, errors)


def refuse_rejected_values(network: Network, applied: Network | None = None) -> None:
    """Raise BevelError(PRESET_INVALID) for values that another program would reject, unless `applied` has them too."""
    errors = rules.list_rejected_values(network, applied)
    if errors:
        raise _make_preset_error(network, errors)


def _make_preset_error(network: Network, errors: Sequence[PresetProblem]) -> BevelError:
    return BevelError(
        Code.PRESET_INVALID,
        f"network {network.name} cannot be planned: {len(errors)} problem{'s' if len(errors) > 1 else ''}",
        details=tuple(f"{format_path(problem.path)}: {problem.message}" for problem in errors),
    )


def mark_founding_genesis(network: Network, steps: Iterable[Step]) -> list[Step]:
    """Mark the founder's genesis release so that it is never upgraded.

    A new genesis would cut the founder's nodes off from all the others.
    """
    ids = list_founder_ids(network, "genesis")
    return [replace(step, once=True) if isinstance(step, ReleaseStep) and step.id in ids else step for step in steps]


def mark_release_forms(network: Network, steps: Iterable[Step]) -> list[Step]:
    """Mark each release with whether its organization is closed and whether the network uses the current defaults.

    Both settings can then be recovered from the Helm release records if the network's own records are lost.
    """
    closed = {organization.name for organization in network.organizations if organization.is_closed}
    return [
        replace(step, is_closed=step.organization in closed, has_current_defaults=network.has_current_defaults)
        if isinstance(step, ReleaseStep) and step.organization
        else step
        for step in steps
    ]


def mark_existing_releases(network: Network, steps: Iterable[Step]) -> list[Step]:
    """Mark each adopted release with the paths of the values that the preset controls.

    The endpoints of these releases are replaced with the ones that Bevel's upstream charts serve.
    """
    existing = {organization.name for organization in network.organizations if organization.state == "existing"}
    rules = platform(network.platform.type).existing_releases
    if not existing or rules is None:
        return list(steps)
    return [
        replace(step, decided=tuple(rules.preset_values.get(step.chart, ())), endpoints=rules.list_endpoints(step))
        if isinstance(step, ReleaseStep) and step.organization in existing and step.release != monitoring_chart.RELEASE
        else step
        for step in steps
    ]


def without_empty_barriers(network: Network, steps: Sequence[Step]) -> list[Step]:
    """Drop dependencies on a cluster's CRD, gateway, address or DNS step if the cluster has no such step.

    This happens with gateway `none`, existing gateways and gateways without CRDs. A dependency on any other missing
    step is left in place and causes an error later.
    """
    step_ids = {step.id for step in steps}
    barriers = {
        name(cluster.name)
        for cluster in network.clusters
        for name in (gateway_crds_id, gateway_ready_id, address_step_id, dns_step_id)
    } - step_ids
    return [
        replace(
            step,
            needs=tuple(need for need in step.needs if need not in barriers),
            waits=tuple(wait for wait in step.waits if wait.step not in barriers),
        )
        if not barriers.isdisjoint(step.needs)
        else step
        for step in steps
    ]


def order_lanes(steps: Sequence[Step]) -> list[Step]:
    """Make the releases that have the same `lane` run one at a time, by making each depend on the previous one.

    To avoid cycles, releases keep their declaration order only as far as their other dependencies allow.
    """
    if all(step.lane is None for step in select_releases(steps)):
        return list(steps)
    position = {step.id: index for index, step in enumerate(steps)}
    last: dict[str, str] = {}
    previous: dict[str, str] = {}
    for release in select_releases(sort_steps(steps, rank=lambda step: position[step.id])):
        if release.lane is not None:
            if release.lane in last and last[release.lane] not in release.needs:
                previous[release.id] = last[release.lane]
            last[release.lane] = release.id
    return [replace(step, needs=(*step.needs, previous[step.id])) if step.id in previous else step for step in steps]


def plan_checks(network: Network, steps: Iterable[Step], endpoints: dict[str, list[Endpoint]]) -> list[CheckStep]:
    """Return a check step for each cluster that has endpoints, scheduled as early as possible.

    A check depends on all steps of its cluster, including DNS. It does not wait for other clusters, because a probe
    connects to one component at a time, and each component responds as soon as its release is ready. The exception is
    what `VisibleSteps.list_awaited_ids` names. Operators who share a cluster each check their own nodes.
    """
    # an outgoing handoff only affects the cluster that receives it
    local_steps = [step for step in steps if not isinstance(step, HandoffStep)]
    own_clusters = list_own_clusters(network)
    has_others = not all(organization.managed for organization in network.organizations)
    visible_steps = platform(network.platform.type).visible_steps() if has_others else None
    awaited_ids = () if visible_steps is None else visible_steps.list_awaited_ids(network, local_steps)
    neighbours = {one.name for one in network.organizations if not one.managed and one.cluster in own_clusters}
    local_steps = [step for step in local_steps if step.organization not in neighbours]
    endpoints = {
        name: [one for one in found if one.organization not in neighbours] for name, found in endpoints.items()
    }
    return [
        CheckStep(
            id=check_step_id(cluster.name),
            cluster=cluster.name,
            managed=cluster.name in own_clusters,
            needs=_list_last_ids(local_steps, cluster.name, awaited_ids if cluster.name in own_clusters else ()),
            estimate=CHECK_SECONDS,
            endpoints=tuple(endpoints[cluster.name]),
            domain=cluster.domain if network.gateway.type != "none" else None,
        )
        for cluster in network.clusters
        if endpoints[cluster.name]
    ]


def _list_last_ids(steps: Iterable[Step], cluster: str, other_ids: Iterable[str]) -> tuple[str, ...]:
    """Return `other_ids` and the IDs of a cluster's final steps, which no other step in that cluster depends on."""
    own_steps = [step for step in steps if step.cluster == cluster]
    last_ids = {step.id for step in own_steps}.difference(*(step.needs for step in own_steps))
    return tuple(sorted(last_ids.union(other_ids)))
