"""Whether a gateway of another owner can carry the routes that a run writes. Only reads."""

from __future__ import annotations

import json
from collections.abc import Sequence

from bevel_tui.clusters.connect_clusters import cluster_error
from bevel_tui.clusters.connected_cluster import Access
from bevel_tui.deploy.admission.obstacle import Obstacle
from bevel_tui.deploy.run.run_context import RunContext
from bevel_tui.kube.client import ApiError
from bevel_tui.plan.route_chart import list_needs
from bevel_tui.records.gateways.facts import GATEWAY_API
from bevel_tui.records.gateways.listeners import list_missing_listeners, list_refused_listeners
from bevel_tui.records.gateways.route_needs import RouteNeed, choose_kind
from bevel_tui.records.gateways.routes import HAPROXY_PREFIX
from bevel_tui.records.objects import Object, get_labels, get_name, get_namespace, get_spec
from bevel_tui.records.shell import kubectl, quoted
from bevel_tui.records.steps import ObjectRef, ReleaseStep

#: a cause and its remedy
_Problem = tuple[str, str]


async def check_gateway(ctx: RunContext, access: Access) -> list[Obstacle]:
    """Return what a cluster's gateway lacks, if a route is new or refused, and the user may read it. Raises BevelError."""
    releases = [step for step in ctx.plan.steps if isinstance(step, ReleaseStep) and step.cluster == access.name]
    releases = [step for step in releases if list_needs(step) and step.id in ctx.decisions]
    if not any(ctx.decisions[step.id].changes or not ctx.decisions[step.id].ready for step in releases):
        return []
    cluster = ctx.network.cluster(access.name)
    if cluster.existing_gateway is None:
        return []
    try:
        if name := cluster.existing_gateway.name:
            ref = ObjectRef(GATEWAY_API, "Gateway", name, cluster.existing_gateway.namespace)
            needs = [need for step in releases for need in list_needs(step)]
            problems = await _check_kinds(access, needs) or await _check_listeners(
                access, ref, needs, str(cluster.domain)
            )
        else:
            problems = await _check_class(access, releases[0].values["gateway"])
    except ApiError as error:
        if error.status != 403:
            raise cluster_error(access.client, error) from None
        return []
    return [Obstacle("GW-REFUSED", access.name, releases[0].id, *problem) for problem in problems]


async def _check_class(access: Access, name: str) -> list[_Problem]:
    """Another controller would take the Ingress of a TCP port for the default backend of all its hosts."""
    ingress_class = await access.client.get(ObjectRef("networking.k8s.io/v1", "IngressClass", name))
    controller = str(get_spec(ingress_class or {}).get("controller") or "")
    if not controller or controller.startswith(HAPROXY_PREFIX):
        return []
    cause = f"IngressClass {name} belongs to {controller}, which does not forward the nodes' TCP ports"
    return [
        (cause, "Name a gateway of HAProxy Ingress in clusters[].existing_gateway, or choose another gateway.type.")
    ]


async def _check_kinds(access: Access, needs: Sequence[RouteNeed]) -> list[_Problem]:
    missing = []
    for kind in sorted({choose_kind(need) for need in needs}):
        try:
            await access.client.list(GATEWAY_API, kind, needs[0].namespace)
        except ApiError as error:
            if error.status != 404:
                raise
            missing.append(kind)
    remedy = (
        "Ask the cluster's administrator for these definitions of the Gateway API; older versions have TLSRoute and "
        "TCPRoute only in the experimental channel. Or set gateway.type to haproxy."
    )
    return [(f"the cluster does not serve {' and '.join(missing)}", remedy)] if missing else []


async def _check_listeners(access: Access, ref: ObjectRef, needs: Sequence[RouteNeed], domain: str) -> list[_Problem]:
    title = f"Gateway {ref.namespace}/{ref.name}"
    gateway = await access.client.get(ref)
    if gateway is None:
        remedy = f"Name one of these in clusters[].existing_gateway: {kubectl(access.context)} get gateways -A"
        return [(f"{title} does not exist", remedy)]
    labels = {}
    for namespace in {need.namespace for need in needs}:
        labels[namespace] = get_labels(await access.client.get(ObjectRef("v1", "Namespace", namespace)) or {})
    problems = []
    if missing := list_missing_listeners(gateway, needs, domain, labels):
        listed = ", ".join(f"{each['protocol']} {each.get('hostname', '*')}:{each['port']}" for each in missing)
        cause = f"{title} lacks listeners that admit this network's routes: {listed}"
        problems.append((cause, _advise_listeners(access.context, gateway, missing)))
    if refused := list_refused_listeners(gateway, needs):
        remedy = "Ask the Gateway's owner to open these ports in its controller; Traefik needs an entry point for each."
        problems.append((f"the controller of {title} refuses listeners: {', '.join(refused)}", remedy))
    return problems


def _advise_listeners(context: str, gateway: Object, missing: Sequence[Object]) -> str:
    """Another network may use a listener in the same place, so only additions become a command."""
    names = {listener["name"] for listener in get_spec(gateway)["listeners"]}
    lines = [
        f"The Gateway's owner changes listener {listener['name']}, so that it includes: {json.dumps(listener)}\n"
        for listener in missing
        if listener["name"] in names
    ]
    additions = [
        {"op": "add", "path": "/spec/listeners/-", "value": each} for each in missing if each["name"] not in names
    ]
    if additions:
        command = (
            f"{kubectl(context, get_namespace(gateway))} patch gateways.gateway.networking.k8s.io {get_name(gateway)}"
        )
        patch = quoted(json.dumps(additions, separators=(",", ":")))
        lines.append(f"The Gateway's owner adds the listeners:\n{command} --type json --patch {patch}\n")
    return "".join(lines)
