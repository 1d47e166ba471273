"""Common data for planning a Corda network, open source or Enterprise: names, values, endpoints."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import ClassVar, Literal

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import (
    Ports,
    domain_of,
    founder,
    identify_release,
    name_account,
    namespace_of,
)
from bevel_tui.platforms.common.step_ids import dns_step_id
from bevel_tui.platforms.corda import names as corda
from bevel_tui.platforms.corda.chart_parts import DOORMAN_TLS, NMS_TLS
from bevel_tui.platforms.corda.enterprise_settings import CordaEnterprise
from bevel_tui.platforms.corda.settings import Corda
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import Endpoint, ObjectRef, Produced, SecretValue

P2P_PORT = 10002

#: for each certificate of the gateway: its Secret, public key, and private keys
TLS_KEYS = ("tls.crt", "tls.key")


@dataclass(frozen=True)
class CordaView:
    """Computed from the Network and `ports`, the p2p ports by (cluster, namespace, release)."""

    network: Network
    ports: Ports

    #: the platform's name, which selects Vault's policy
    name: ClassVar[str]

    # ------------------------------------------------------------ words that all use

    @property
    def platform(self) -> Corda | CordaEnterprise:
        """The platform's settings."""
        return corda.read_settings(self.network)

    @property
    def exposed(self) -> bool:
        """Whether services and nodes are behind a gateway. All of them use TLS then."""
        return self.network.gateway.type == "ambassador"

    @property
    def password(self) -> SecretValue | None:
        """The preset's password, which the charts' scripts use without quotes."""
        return release_steps.unquoted_reference(self.platform.password)

    def id(self, organization: Organization, release: str) -> str:
        """The id of a release's step."""
        return identify_release(self.network, organization, release)

    def init(self, organization: Organization) -> str:
        """The id of the first release's step in an organization's namespace."""
        return self.id(organization, corda.releases(self.network, organization)[0].name)

    def founders(self, role: str) -> tuple[str, ...]:
        """The steps of the founder's releases with a role."""
        first = founder(self.network)
        return tuple(self.id(first, r.name) for r in corda.releases(self.network, first) if r.role == role)

    @property
    def notaries(self) -> tuple[str, ...]:
        """The steps of all notaries."""
        parties = corda.list_parties(self.network)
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

    def global_values(
        self, organization: Organization, proxy: Mapping[str, object] | None = None, *, first: bool = False
    ) -> dict[str, object]:
        """The `global` tree."""
        return shared_chart_values.global_values(
            self.network, organization, platform=self.name, account=name_account(self.network), proxy=proxy, first=first
        )

    def storage(self, organization: Organization) -> dict[str, object]:
        """The `storage` tree of a chart with a database."""
        cluster = self.network.cluster(organization.cluster)
        return {"size": "1Gi", "dbSize": "1Gi", **shared_chart_values.storage_values(cluster)}

    def proxy(self, organization: Organization) -> dict[str, object]:
        """The `global.proxy` tree."""
        return {"provider": self.network.gateway.type, "externalUrlSuffix": self.suffix(organization)}

    def tls(self, release: NamedRelease, *, services: bool = False) -> dict[str, object]:
        """The `tls` tree. Without a given name, the Job has one fixed name per namespace."""
        if not self.exposed:
            return {"enabled": False}
        more = {"settings": {"networkServices": True}} if services else {}
        return {"enabled": True, "nameOverride": f"{release.name}-tls", **more}

    def tls_products(self, namespace: str, *names: str) -> tuple[Produced, ...]:
        """The Secrets of the TLS Job. None without a gateway."""
        secret_refs = (ObjectRef("v1", "Secret", name, namespace) for name in names)
        return tuple(Produced(ref, TLS_KEYS, TLS_KEYS[1:]) for ref in secret_refs) if self.exposed else ()

    # ------------------------------------------------------------ endpoints

    def p2p_port(self, organization: Organization, release: NamedRelease) -> int:
        """The port that a node publishes: its own port at the gateway, or else the one in the cluster."""
        key = (organization.cluster, namespace_of(self.network, organization), release.name)
        return self.ports[key] if self.exposed else P2P_PORT

    def node_endpoint(self, organization: Organization, release: NamedRelease) -> Endpoint:
        """The endpoint of a node: HTTPS with its certificate, or p2p inside a cluster."""
        endpoint = self.endpoint(organization, release, "https" if self.exposed else "p2p", release.name, P2P_PORT)
        if not self.exposed:
            return endpoint
        return replace(self.publish(organization, endpoint, release.name, f"{release.name}-tls-certs"), probe="tls")

    def endpoint(
        self, organization: Organization, release: NamedRelease, what: str, service: str, port: int
    ) -> Endpoint:
        """An endpoint for raw TCP inside the cluster."""
        namespace = namespace_of(self.network, organization)
        return Endpoint(
            id=f"{self.id(organization, release.name)}/{what}",
            cluster=organization.cluster,
            organization=organization.name,
            release=release.name,
            host=f"{service}.{namespace}.svc.cluster.local",
            port=port,
            protocol="tcp",
            probe="tcp",
            service=f"{service}.{namespace}:{port}",
            exposed=False,
        )

    def publish(self, organization: Organization, endpoint: Endpoint, label: str, secret: str) -> Endpoint:
        """The endpoint at the gateway's host that begins with `label`, with the certificate in `secret`."""
        trust = (ObjectRef("v1", "Secret", secret, namespace_of(self.network, organization)), "tls.crt")
        host = f"{label}.{self.suffix(organization)}"
        return replace(endpoint, host=host, port=corda.HTTPS_PORT, protocol="https", trust=trust, exposed=True)

    def service_endpoint(
        self,
        organization: Organization,
        release: NamedRelease,
        what: Literal["doorman", "network-map"],
        service: str,
        port: int,
    ) -> Endpoint:
        """The endpoint of the doorman (identity manager) or network map."""
        endpoint = replace(self.endpoint(organization, release, what, service, port), protocol="http", probe=what)
        if not self.exposed:
            return endpoint
        short, secret = ("doorman", DOORMAN_TLS) if what == "doorman" else ("nms", NMS_TLS)
        return self.publish(organization, endpoint, f"{corda.service_name(self.network)}-{short}", secret)
