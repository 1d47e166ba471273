"""The common planner for open-source Corda and Corda Enterprise.

The first organization runs the services for registration and discovery. All notaries follow, then all nodes, each
organization in its own namespace. The planners of both platforms extend this class with the differences between their
charts.
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from typing import Any, ClassVar, NamedTuple

from bevel_tui.platforms.common import p2p_route_chart, release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import Ports, namespace_of, place_release
from bevel_tui.platforms.common.pod_policy import PasswordVariable, apply_pod_policy
from bevel_tui.platforms.common.step_ids import secret_id
from bevel_tui.platforms.corda import names
from bevel_tui.platforms.corda.names import P2P_ROUTE
from bevel_tui.platforms.corda.passwords import Passwords
from bevel_tui.platforms.corda.patches import table
from bevel_tui.platforms.corda.release_builder import P2P_PORT, CordaView
from bevel_tui.platforms.names_and_ports import p2p_ports
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import Object
from bevel_tui.records.patches import select_patches
from bevel_tui.records.pod_behaviour import ChartBehaviour
from bevel_tui.records.steps import (
    HandoffStep,
    Produced,
    ReleaseStep,
    SecretStep,
    Step,
)

#: the login for the CorDapps' server; corda-node mounts it even without CorDapps
MAVEN = "maven-secrets"


class PodNeeds(NamedTuple):
    """The arguments of `apply_pod_policy`: the containers that get a token, and the variables with passwords."""

    token_for: Sequence[str] = ()
    passwords: Sequence[PasswordVariable] = ()


@dataclass(frozen=True)
class CordaPlanner(CordaView, ABC):
    """Plans one network."""

    behaviours: ClassVar[Mapping[str, ChartBehaviour]]

    @classmethod
    def plan(cls, network: Network, ports: Ports | None) -> tuple[Step, ...]:
        """All steps of a network except the gateways'. Raises TypeError for a network of another platform."""
        if network.platform.type != cls.name:
            raise TypeError(f"not a network of {cls.name}: {network.platform.type}")
        planner = cls(network, p2p_ports(network) if ports is None else ports)
        return tuple(step for organization in network.organizations for step in planner.organization(organization))

    # ------------------------------------------------------------ differences between the platforms

    @abstractmethod
    def manifests(self, step: ReleaseStep) -> tuple[Object, ...]:
        """The reduced manifests for a release step."""

    @abstractmethod
    def handoffs(self, organization: Organization) -> tuple[HandoffStep, ...]:
        """The material that an organization gets from the founder."""

    @abstractmethod
    def services(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        """The network's services. `release` has the role network-service or network-map."""

    @abstractmethod
    def node_values(self, organization: Organization, release: NamedRelease) -> dict[str, object]:
        """A node's values except `global`, `storage` and `tls`."""

    @abstractmethod
    def node_products(self, organization: Organization, release: NamedRelease) -> tuple[Produced, ...]:
        """The objects that a node's pods write, except its certificate for the gateway."""

    @abstractmethod
    def node_needs(self, organization: Organization, release: NamedRelease) -> tuple[str, ...]:
        """The releases and handoffs that a notary or node needs, except the namespace's first release."""

    @abstractmethod
    def node_policy(self, organization: Organization, release: NamedRelease) -> PodNeeds:
        """What the pod of a closed organization's node needs."""

    def node_lane(self, organization: Organization, release: NamedRelease) -> str | None:
        """The lane for objects that only one node at a time may write."""
        return None

    # ------------------------------------------------------------ steps

    def organization(self, organization: Organization) -> Iterator[Step]:
        """All steps of an organization."""
        network = self.network
        yield release_steps.namespace_step(network, organization)
        yield from release_steps.secret_steps(network, organization)
        if self.has_password_secret(organization):
            yield self.passwords(organization).plan_step()
        handoffs = self.handoffs(organization)
        for release in names.releases(network, organization):
            match release.role:
                case "init":
                    yield from handoffs
                    yield self.first(organization, release, handoffs)
                    if self.wants_maven(organization):
                        yield self.maven(organization)
                case "network-service" | "network-map":
                    yield self.services(organization, release)
                case "route":
                    yield self.route(organization, release)
                case _:
                    yield self.node(organization, release)

    def passwords(self, organization: Organization) -> Passwords:
        """The passwords of an organization that has their Secret."""
        return Passwords(self.network, organization, self.password)

    def has_password_secret(self, organization: Organization) -> bool:
        """Whether an organization's passwords are in a Secret."""
        return organization.is_closed

    def release(
        self,
        organization: Organization,
        release: NamedRelease,
        values: dict[str, object],
        *sub_charts: str,
        policy: PodNeeds | None = None,
        **more: Any,
    ) -> ReleaseStep:
        """A release of a chart of Bevel. `sub_charts` also get the pull secret. `policy` applies to a closed organization."""
        traits = {
            table.CLOSED: organization.is_closed,
            table.EXPOSED: self.exposed,
            table.OWN_REGISTRY: self.network.registry is not None,
        }
        patches = select_patches(table.BY_CHART.get(release.chart, ()), traits)
        chart = self.behaviours[release.chart]
        step = ReleaseStep(
            **place_release(self.network, organization, release.name),
            chart=release.chart,
            chart_version=chart.version,
            values=shared_chart_values.with_images(self.network, values, *sub_charts),
            patches=(*patches, *release_steps.common_patches(self.network)),
            **more,
        )
        if policy is not None and organization.is_closed:
            step = self.apply_policy(step, policy)
        return release_steps.finish_step(step, self.manifests(step), chart)

    def apply_policy(self, step: ReleaseStep, policy: PodNeeds) -> ReleaseStep:
        """The step with the pod policy, and with the need for the Secret of its passwords."""
        secret_steps = {secret_id(step.cluster, str(step.namespace), password.secret) for password in policy.passwords}
        step = replace(step, needs=(*step.needs, *secret_steps))
        return apply_pod_policy(step, token_for=policy.token_for, passwords=policy.passwords)

    def first(
        self, organization: Organization, release: NamedRelease, handoffs: tuple[HandoffStep, ...]
    ) -> ReleaseStep:
        """The first release of a namespace: ServiceAccount, roles, scripts."""
        files = {handoff.id: handoff.target_file for handoff in handoffs if handoff.target_file}
        values: dict[str, object] = {"global": self.global_values(organization, first=True)}
        if files:
            values["settings"] = {"secondaryInit": True}
        images = shared_chart_values.image_values(self.network)
        if images and self.network.vault is not None:
            values["bevel-vault-mgmt"] = {"image": images}
        needs = (*release_steps.first_needs(self.network, organization), *files)
        step = self.release(organization, release, values, needs=needs, files=tuple(files.values()))
        # the chart itself has no pods, so it needs no pull secret
        return replace(step, values={key: value for key, value in step.values.items() if key != "image"})

    def wants_maven(self, organization: Organization) -> bool:
        """Whether an organization's nodes mount the login for CorDapps."""
        return self.platform.cordapps is not None

    def maven(self, organization: Organization) -> SecretStep:
        """The login for CorDapps. If corda-node mounts it without need, it is a dummy."""
        apps = self.platform.cordapps
        login: release_steps.Data = (("username", "none"), ("password", "none"))
        if apps is not None:
            login = (
                ("username", release_steps.secret_reference(apps.username)),
                ("password", release_steps.secret_reference(apps.password)),
            )
        return release_steps.secret_step(self.network, organization, MAVEN, login)

    # ------------------------------------------------------------ nodes

    def node(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        """A notary or a node."""
        network = self.network
        namespace = namespace_of(network, organization)
        proxy = {**self.proxy(organization), "p2p": self.p2p_port(organization, release)}
        values = {
            "global": self.global_values(organization, proxy=proxy),
            "storage": self.storage(organization),
            "tls": self.tls(release),
            **self.node_values(organization, release),
        }
        needs = [self.init(organization), *self.node_needs(organization, release)]
        if self.wants_maven(organization):
            needs.append(secret_id(organization.cluster, namespace, MAVEN))
        return self.release(
            organization,
            release,
            values,
            *(("tls",) if self.exposed else ()),
            needs=tuple(dict.fromkeys((*needs, *release_steps.gateway_needs(network, organization.cluster)))),
            produces=(
                *self.node_products(organization, release),
                *self.tls_products(namespace, f"{release.name}-tls-certs"),
            ),
            endpoints=(self.node_endpoint(organization, release),),
            policy=self.node_policy(organization, release),
            lane=self.node_lane(organization, release),
        )

    def route(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        """The route from the gateway's p2p port to a node, in a chart of bevel-tui."""
        network = self.network
        node = replace(release, name=release.name.removesuffix("-p2p"))
        host, port = f"{node.name}.{self.suffix(organization)}", self.p2p_port(organization, node)
        endpoint = replace(
            self.endpoint(organization, node, "p2p", node.name, P2P_PORT), host=host, port=port, exposed=True
        )
        step = ReleaseStep(
            **place_release(self.network, organization, release.name),
            needs=(self.init(organization), *release_steps.gateway_needs(network, organization.cluster)),
            chart=P2P_ROUTE,
            chart_version=p2p_route_chart.VERSION,
            origin="own",
            values=p2p_route_chart.values(host, port, endpoint.service),
            about="Bevel's chart has no route to the port at which other clusters reach the node",
            endpoints=(endpoint,),
        )
        return release_steps.finish_step(step, p2p_route_chart.manifests(step), p2p_route_chart.BEHAVIOUR)
