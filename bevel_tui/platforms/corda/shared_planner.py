"""The common planner for open-source Corda and Corda Enterprise.

The first organization runs the services for registration and discovery. All notaries follow, then all nodes, each
organization in its own namespace. The planners of both platforms extend this class with the differences between their
charts.
"""

from __future__ import annotations

from abc import abstractmethod
from collections.abc import Iterator, Sequence
from dataclasses import replace
from typing import Any, Literal, NamedTuple

from bevel_tui.platforms.common import p2p_route_chart, release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import domain_of, founder, namespace_of
from bevel_tui.platforms.common.pod_policy import PasswordVariable, apply_pod_policy
from bevel_tui.platforms.common.step_ids import dns_step_id, secret_id
from bevel_tui.platforms.corda import names
from bevel_tui.platforms.corda.chart_parts import DOORMAN_TLS, NMS_TLS
from bevel_tui.platforms.corda.names import P2P_PORT
from bevel_tui.platforms.corda.passwords import Passwords
from bevel_tui.platforms.corda.patches import table
from bevel_tui.platforms.corda.settings import Corda, CordaEnterprise
from bevel_tui.platforms.network_planner import NetworkPlanner
from bevel_tui.records.network import Organization
from bevel_tui.records.patches import select_patches
from bevel_tui.records.steps import (
    Endpoint,
    HandoffStep,
    Produced,
    ReleaseStep,
    SecretStep,
    SecretValue,
    Step,
)

#: the login for the CorDapps' server; corda-node mounts it even without CorDapps
MAVEN = "maven-secrets"


class PodNeeds(NamedTuple):
    """The arguments of `apply_pod_policy`: the containers that get a token, and the variables with passwords."""

    token_for: Sequence[str] = ()
    passwords: Sequence[PasswordVariable] = ()

    def apply_to(self, step: ReleaseStep) -> ReleaseStep:
        """The step with the pod policy, and with the need for the Secret of its passwords."""
        secret_steps = {secret_id(step.cluster, str(step.namespace), password.secret) for password in self.passwords}
        step = replace(step, needs=(*step.needs, *secret_steps))
        return apply_pod_policy(step, token_for=self.token_for, passwords=self.passwords)


class CordaPlanner(NetworkPlanner):
    """Plans one network. Behind a gateway, all services and nodes use TLS."""

    # ------------------------------------------------------------ differences between the platforms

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

    def plan_organization(self, organization: Organization) -> Iterator[Step]:
        if self.has_password_secret(organization):
            yield self.passwords(organization).plan_step()
        handoffs = self.handoffs(organization)
        for release in names.releases(self.network, organization):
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
        patches += release_steps.common_patches(self.network)
        values = shared_chart_values.with_images(self.network, values, *sub_charts)
        step = self.start_step(organization, release, values=values, patches=patches, **more)
        return self.finish_step(policy.apply_to(step) if policy is not None and organization.is_closed else step)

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
        name = release.name
        gateway = release_steps.gateway_needs(self.network, organization.cluster)
        proxy = {**self.proxy(organization), "p2p": self.find_port(organization, name) if self.exposed else P2P_PORT}
        values = {
            "global": self.global_values(organization, proxy),
            "storage": self.storage_values(organization, size="1Gi", dbSize="1Gi"),
            "tls": self.tls(release),
            **self.node_values(organization, release),
        }
        needs = [self.init(organization), *self.node_needs(organization, release)]
        if self.wants_maven(organization):
            needs.append(secret_id(organization.cluster, namespace_of(self.network, organization), MAVEN))
        return self.release(
            organization,
            release,
            values,
            *(("tls",) if self.exposed else ()),
            needs=tuple(dict.fromkeys((*needs, *gateway))),
            produces=(
                *self.node_products(organization, release),
                *self.tls_products(organization, f"{name}-tls-certs"),
            ),
            endpoints=(self.node_endpoint(organization, name),),
            policy=self.node_policy(organization, release),
            lane=self.node_lane(organization, release),
        )

    def route(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        """The route from the gateway's p2p port to a node, in a chart of bevel-tui."""
        node = release.name.removesuffix("-p2p")
        published = f"{node}.{self.suffix(organization)}", self.find_port(organization, node)
        endpoint = self.describe_endpoint(organization, node, "p2p", (node, P2P_PORT), published)
        step = self.start_step(
            organization,
            release,
            needs=(self.init(organization), *release_steps.gateway_needs(self.network, organization.cluster)),
            origin="own",
            values=p2p_route_chart.values(*published, endpoint.service),
            about="Bevel's chart has no route to the port at which other clusters reach the node",
            endpoints=(endpoint,),
        )
        return self.finish_step(step)

    # ------------------------------------------------------------ names and values

    @property
    def platform(self) -> Corda | CordaEnterprise:
        """The platform's settings."""
        return names.read_settings(self.network)

    @property
    def password(self) -> SecretValue | None:
        """The preset's password, which the charts' scripts use without quotes."""
        return release_steps.unquoted_reference(self.platform.password)

    def init(self, organization: Organization) -> str:
        """The id of the first release's step in an organization's namespace."""
        return self.id(organization, names.releases(self.network, organization)[0].name)

    def founders(self, role: str) -> tuple[str, ...]:
        """The steps of the founder's releases with a role."""
        first = founder(self.network)
        return tuple(self.id(first, r.name) for r in names.releases(self.network, first) if r.role == role)

    @property
    def notaries(self) -> tuple[str, ...]:
        """The steps of all notaries."""
        parties = names.list_parties(self.network)
        return tuple(self.id(owner, release.name) for owner, release in parties if release.role == "notary")

    @property
    def reachable(self) -> tuple[str, ...]:
        """The steps after which nodes can resolve the services' names."""
        return (dns_step_id(founder(self.network).cluster),) if self.exposed else ()

    def suffix(self, organization: Organization) -> str:
        """global.proxy.externalUrlSuffix: the part after a release's name in published addresses."""
        domain = domain_of(self.network, organization)
        if self.exposed and domain is not None:
            return domain
        return f"{namespace_of(self.network, organization)}.svc.cluster.local"

    def proxy(self, organization: Organization) -> dict[str, object]:
        """The `global.proxy` tree."""
        return {"provider": self.network.gateway.type, "externalUrlSuffix": self.suffix(organization)}

    def tls(self, release: NamedRelease, *, services: bool = False) -> dict[str, object]:
        """The `tls` tree. Without a given name, the Job has one fixed name per namespace."""
        if not self.exposed:
            return {"enabled": False}
        more = {"settings": {"networkServices": True}} if services else {}
        return {"enabled": True, "nameOverride": f"{release.name}-tls", **more}

    def tls_products(self, organization: Organization, *secrets: str) -> tuple[Produced, ...]:
        """The Secrets of the TLS Job. None without a gateway."""
        refs = (self.locate(organization, "Secret", name) for name in secrets)
        return tuple(Produced(ref, ("tls.crt", "tls.key"), ("tls.key",)) for ref in refs) if self.exposed else ()

    # ------------------------------------------------------------ endpoints

    def node_endpoint(self, organization: Organization, node: str) -> Endpoint:
        """The endpoint of a node: HTTPS with its certificate, or p2p inside a cluster."""
        if not self.exposed:
            return self.describe_endpoint(organization, node, "p2p", (node, P2P_PORT))
        endpoint = self.describe_endpoint(organization, node, "https", (node, P2P_PORT), probe="tls")
        return self.publish(organization, endpoint, node, f"{node}-tls-certs")

    def service_endpoint(
        self,
        organization: Organization,
        release: str,
        what: Literal["doorman", "network-map"],
        backend: tuple[str, int],
    ) -> Endpoint:
        """The endpoint of the doorman (identity manager) or network map. `backend` is its Service and port."""
        endpoint = self.describe_endpoint(organization, release, what, backend, protocol="http", probe=what)
        if not self.exposed:
            return endpoint
        short, secret = ("doorman", DOORMAN_TLS) if what == "doorman" else ("nms", NMS_TLS)
        return self.publish(organization, endpoint, f"{names.service_name(self.network)}-{short}", secret)

    def publish(self, organization: Organization, endpoint: Endpoint, label: str, secret: str) -> Endpoint:
        """The endpoint at the gateway's host that begins with `label`, with the certificate in `secret`."""
        host = f"{label}.{self.suffix(organization)}"
        trust = (self.locate(organization, "Secret", secret), "tls.crt")
        return replace(endpoint, host=host, port=names.HTTPS_PORT, protocol="https", trust=trust, exposed=True)
