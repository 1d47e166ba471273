"""Plan the deployment steps of a Corda Enterprise network.

The first organization runs the network manager (CENM), and its notaries register with the identity manager. The network
map is initialized from the notaries' data, so it is installed after them, followed by the nodes. Every other
organization gets the network's root certificate and, behind a gateway, the certificates of the two services. These are
handed off as Secrets, because the charts cannot read them from files.
"""

from __future__ import annotations

from typing import cast
from urllib.parse import urlsplit

from bevel_tui.platforms.common import release_steps
from bevel_tui.platforms.common.chart_values import value
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import founder, is_joining, namespace_of, place_handoff
from bevel_tui.platforms.common.pod_policy import PasswordVariable
from bevel_tui.platforms.common.step_ids import handoff_id, namespace_id
from bevel_tui.platforms.corda import names as corda
from bevel_tui.platforms.corda.chart_parts import DOORMAN_TLS, NMS_TLS
from bevel_tui.platforms.corda.names import CENM_PORT
from bevel_tui.platforms.corda.passwords import RPC, STORED_SAMPLES
from bevel_tui.platforms.corda.settings import CordaEnterprise
from bevel_tui.platforms.corda.shared_planner import MAVEN, CordaPlanner, PodNeeds
from bevel_tui.platforms.corda_enterprise import expected_objects
from bevel_tui.platforms.corda_enterprise.expected_cenm_objects import CERTS, NOTARY_INFO
from bevel_tui.platforms.corda_enterprise.expected_pods import BEHAVIOURS
from bevel_tui.records.network import Organization
from bevel_tui.records.steps import HandoffStep, Produced, ReleaseStep

behaviours = BEHAVIOURS
manifests = expected_objects.manifests

ROOT_TRUST = "network-root-truststore.jks"
PUBLIC_KEYS = (ROOT_TRUST, "corda-ssl-trust-store.jks", "tls.crl", "root.crl", "subordinate.crl")
PRIVATE_KEYS = (
    *(f"corda-ssl-{what}-keys.jks" for what in ("auth", "identity-manager", "network-map", "root", "signer")),
    "identity-manager-key-store.jks",
    "network-map-key-store.jks",
)
NODE_KEYS = ("nodekeystore.jks", "sslkeystore.jks", "truststore.jks")

#: services of the network manager, and the names of their images
SERVICE_IMAGES = {
    "auth": {"auth": "auth"},
    "gateway": {"gateway": "gateway"},
    "zone": {"zone": "zone"},
    "signer": {"enterpriseCli": "cli", "signer": "signer"},
    "idman": {"enterpriseCli": "cli", "idman": "identitymanager"},
}


class _EnterprisePlanner(CordaPlanner):
    name = "corda-enterprise"
    behaviours = BEHAVIOURS
    manifests = staticmethod(expected_objects.manifests)

    @property
    def settings(self) -> CordaEnterprise:
        return cast("CordaEnterprise", self.network.platform)

    def images(self, names: dict[str, str]) -> dict[str, object]:
        """Return the `image` values of a CENM service."""
        registry = self.settings.images
        tag = self.settings.cenm_version
        return {key: {"repository": f"{registry}/enterprise-{name}", "tag": tag} for key, name in names.items()}

    # ------------------------------------------------------------ the network's root, and certificates

    def handoffs(self, organization: Organization) -> tuple[HandoffStep, ...]:
        """Return the handoffs that copy the truststore and the public certificates, without their private keys."""
        if not is_joining(self.network, organization):
            return ()
        keys_by_secret = {CERTS: ROOT_TRUST}
        if self.exposed:
            keys_by_secret |= {DOORMAN_TLS: "tls.crt", NMS_TLS: "tls.crt"}
        first = founder(self.network)
        target = namespace_of(self.network, organization)
        return tuple(
            HandoffStep(
                id=handoff_id(name.removesuffix("-certs").removesuffix("-tls"), first.name, organization.name),
                **place_handoff(self.network, first, organization),
                needs=(*self.founders("network-service"), namespace_id(organization.cluster, target)),
                estimate=0.2,
                source=self.locate(first, "Secret", name),
                keep=(key,),
                target_object=self.locate(organization, "Secret", name),
            )
            for name, key in keys_by_secret.items()
        )

    # ------------------------------------------------------------ the network manager

    def services(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        network = self.network
        first = (self.init(organization), *release_steps.gateway_needs(network, organization.cluster))
        name = release.name
        tree = self.global_values(organization, self.proxy(organization))
        values: dict[str, object] = {"global": tree, "storage": self.storage_values(organization)}
        if release.role == "network-map":
            # the certificate's name starts with CENM's release name, so the hostname must too
            tree["vault"] = {"type": value(tree, "vault.type")}  # the network map has no keys of its own
            values |= {
                "prefix": corda.service_name(network),
                "image": self.images({"enterpriseCli": "cli", "networkmap": "networkmap"}),
            }
            return self.release(
                organization,
                release,
                values,
                policy=PodNeeds(),
                needs=(*first, *self.founders("network-service"), *self.notaries),
                endpoints=(self.service_endpoint(organization, name, "network-map", ("cenm-networkmap", CENM_PORT)),),
            )
        values |= {"settings": {"removeKeysOnDelete": False}, "image": self.images({"pki": "pkitool"})}
        values |= {part: {"image": self.images(names)} for part, names in SERVICE_IMAGES.items()}
        values["tls"] = self.tls(release, services=True)
        certs = self.locate(organization, "Secret", CERTS)
        return self.release(
            organization,
            release,
            values,
            *SERVICE_IMAGES,
            *(("tls",) if self.exposed else ()),
            policy=PodNeeds(),
            needs=first,
            produces=(
                Produced(certs, (*PUBLIC_KEYS, *PRIVATE_KEYS), PRIVATE_KEYS, keep=True),
                *self.tls_products(organization, f"{name}-tls-certs", DOORMAN_TLS, NMS_TLS),
            ),
            endpoints=(self.service_endpoint(organization, name, "doorman", ("idman", CENM_PORT)),),
        )

    # ------------------------------------------------------------ nodes

    def node_needs(self, organization: Organization, release: NamedRelease) -> tuple[str, ...]:
        """Return the IDs of the steps that a node or notary depends on.

        Notaries register before the network map is installed, and other nodes register afterwards.
        """
        role = "network-service" if release.role == "notary" else "network-map"
        return (*self.founders(role), *self.reachable, *(handoff.id for handoff in self.handoffs(organization)))

    def node_policy(self, organization: Organization, release: NamedRelease) -> PodNeeds:
        return PodNeeds(("init-certs", "store-certs"), tuple(self.make_variables(organization, release).values()))

    def make_variables(self, organization: Organization, release: NamedRelease) -> dict[str, PasswordVariable]:
        """Return the password variables of a node in a closed organization, keyed by purpose."""
        keys = {RPC: RPC, **{purpose: f"{release.name}-{purpose}" for purpose in STORED_SAMPLES[release.chart]}}
        make_variable = self.passwords(organization).make_variable
        return {
            purpose: make_variable(f"{purpose.upper()}_PASSWORD", key, "init-registration", "node")
            for purpose, key in keys.items()
        }

    def node_lane(self, organization: Organization, release: NamedRelease) -> str | None:
        """Put all notaries in one lane, so that they are installed one at a time.

        They add themselves to the same Secret without locking it.
        """
        if release.role != "notary":
            return None
        return f"{organization.cluster}/{namespace_of(self.network, organization)}/{NOTARY_INFO}"

    def node_values(self, organization: Organization, release: NamedRelease) -> dict[str, object]:
        network = self.network
        apps = self.platform.cordapps
        variables = self.make_variables(organization, release)
        passwords: dict[str, object] = {} if self.password is None else dict.fromkeys(variables, self.password)
        if organization.is_closed:
            passwords = {purpose: variable.reference for purpose, variable in variables.items()}
        doorman = corda.doorman_url(network)
        network_map = corda.network_map_url(network)
        conf: dict[str, object] = {
            "legalName": corda.legal_name(organization, release),
            "networkMapURL": network_map,
            "doormanURL": doorman,
        }
        if self.exposed:
            # aliases of the certificates in Java's trust store
            conf |= {"doormanDomain": urlsplit(doorman).hostname, "networkMapDomain": urlsplit(network_map).hostname}
        if release.role == "notary":
            conf["notary"] = {
                "validating": self.platform.validating,
                "serviceLegalName": corda.notary_service_name(organization, release),
            }
        if passwords:
            conf["creds"] = {"truststore": passwords["truststore"], "keystore": passwords["keystore"]}
            conf["rpc"] = {"users": [{"name": "node", "password": passwords[RPC], "permissions": "ALL"}]}
        values: dict[str, object] = {
            "image": {"node": {"repository": f"{self.settings.images}/corda-enterprise", "tag": self.settings.version}},
            "nodeConf": conf,
        }
        if passwords:
            values["dataSourceProperties"] = {"dataSource": {"password": passwords["database"]}}
        if apps is not None:
            values["cordApps"] = {
                "getCordApps": True,
                "mavenSecret": MAVEN,
                "jars": [{"url": url} for url in apps.jars],
            }
        return values

    def node_products(self, organization: Organization, release: NamedRelease) -> tuple[Produced, ...]:
        certs = self.locate(organization, "Secret", f"{release.name}-certs")
        products = [Produced(certs, NODE_KEYS, NODE_KEYS[:2], keep=True)]
        if release.role == "notary":
            # the Secret's data keys are named after their content, so they are not known in advance
            products.append(Produced(self.locate(organization, "Secret", NOTARY_INFO), keep=True))
        return tuple(products)


steps = _EnterprisePlanner.plan
