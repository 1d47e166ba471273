"""Pebble: Network -> steps."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from bevel_tui.platforms.pebble.names import releases

from bevel_tui.charts.pod_behaviour import ServedPort, describe_pods, init_container, server_container
from bevel_tui.network.model import Network
from bevel_tui.platforms.common import manifest_builders as build
from bevel_tui.platforms.common import release_steps
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.step_ids import release_id
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import Endpoint, ObjectRef, Produced, ReleaseStep, Step

VERSION, PORT = "1.0.0", 7000

behaviours = {
    "pebble-node": describe_pods(
        VERSION,
        init_container("{release}", "keys", 1.0, "pebble-keys"),
        server_container("{release}", "pebble", 1.0, ServedPort(PORT, "pebble"), program="pebble-node"),
    )
}


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """What the chart renders, reduced. Raises KeyError for a chart of another platform."""
    if step.chart not in behaviours:
        raise KeyError(step.chart)
    name, namespace = step.release, str(step.namespace)
    labels = {"app": name}
    pod = build.pod(
        labels,
        "default",
        [build.container("pebble", "example.test/pebble:1.0", ports={"ledger": PORT})],
        init=[build.container("keys", "example.test/pebble:1.0")],
    )
    return (
        build.service(name, namespace, selector=labels, ports=[("ledger", PORT)]),
        build.stateful_set(name, namespace, pod, service=name, claims=()),
    )


def steps(network: Network, ports: Mapping[Any, int] | None = None) -> tuple[Step, ...]:
    """A namespace for each organization, a release for each node."""
    planned: list[Step] = []
    for organization in network.organizations:
        namespace = namespace_of(network, organization)
        planned.append(release_steps.namespace_step(network, organization))
        for release in releases(network, organization):
            step = ReleaseStep(
                id=release_id(organization.cluster, namespace, release.name),
                cluster=organization.cluster,
                namespace=namespace,
                organization=organization.name,
                needs=release_steps.first_needs(network, organization),
                release=release.name,
                chart=release.chart,
                chart_version=VERSION,
                produces=(Produced(ObjectRef("v1", "Secret", f"{release.name}-keys", namespace), ("key",), ("key",)),),
                endpoints=(
                    Endpoint(
                        id=f"{organization.cluster}/{namespace}/{release.name}/ledger",
                        cluster=organization.cluster,
                        organization=organization.name,
                        release=release.name,
                        host=f"{release.name}.{namespace}.svc.cluster.local",
                        port=PORT,
                        protocol="http",
                        probe="pebble",
                        service=f"{release.name}.{namespace}:{PORT}",
                        exposed=False,
                    ),
                ),
            )
            planned.append(release_steps.finish_step(step, manifests(step), behaviours[step.chart]))
    return tuple(planned)
