"""Plan the steps for one Fabric organization: its CA, orderers and peers, and the handoffs to its peers."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import read_subject
from bevel_tui.platforms.common.shared_names import cluster_key, storage_class
from bevel_tui.platforms.common.step_ids import dns_step_id
from bevel_tui.platforms.common.volumes import uses_cluster_class
from bevel_tui.platforms.fabric.charts.chart_facts import CA_CERTS, ORDERER_TLS, TOOLS_IMAGE
from bevel_tui.platforms.fabric.exposure import password_names
from bevel_tui.platforms.fabric.exposure.password_steps import plan_secrets, restrict_pods
from bevel_tui.platforms.fabric.images import chart_version, has_upstream_nodes
from bevel_tui.platforms.fabric.msp import SECRET_PARTS
from bevel_tui.platforms.fabric.names import CONSORTIUM, chaincodes, fabric_roles, read_ca_attributes, releases
from bevel_tui.platforms.fabric.patches import table
from bevel_tui.platforms.fabric.settings import FabricUser
from bevel_tui.platforms.fabric.steps.release_builder import ACCOUNT, OLD_VERSION, FabricView, msp_id
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, Reissue, ReleaseStep, SecretValue, Step

#: By default, the charts poll for a node's certificates ten or twenty times, 15 s apart, and the first attempt is
#: always too early.
CERTIFICATE_WAIT = {"retries": 300, "sleepTimeAfterError": 1}
MSP_KEYS = tuple(part.folder for part in SECRET_PARTS)
#: Makes Helm leave the console's claim behind. The chart expects groups of annotations, and ignores their names.
_CONSOLE_ANNOTATIONS = {"pvc": {"kept": {"helm.sh/resource-policy": "keep"}}}
_ORDERER_CA_FILE = "files/orderer.crt"
#: characters that are special inside double quotes in Bash
_SHELL = re.compile(r'[\\"$`]')


def find_storage_class_owner(network: Network, organization: Organization, peer: str) -> Organization | None:
    """Return the organization whose StorageClass ``storage-<peer>`` a peer must share, or None if there is no need to.

    The class is cluster-scoped and can only belong to one release. A second peer0 in a cluster is therefore installed
    with storage.enabled=false, and uses the class of the first organization with a peer of that name.
    """
    if uses_cluster_class(network, network.cluster(organization.cluster)):
        return None
    key = cluster_key(network, network.cluster(organization.cluster))
    for earlier_organization in network.organizations:
        if earlier_organization.name == organization.name:
            return None
        same = cluster_key(network, network.cluster(earlier_organization.cluster)) == key
        if same and any(r.name == peer for r in releases(network, earlier_organization)):
            return earlier_organization
    return None


def _describe_users(users: Sequence[FabricUser]) -> dict[str, object]:
    """Return the chart values that make an enrolment Job register the given users."""
    entries = []
    for user in users:
        attributes = [{"key": key, "value": value} for key, value in user.attributes.items()]
        entries.append({"identity": user.name, "attributes": attributes})
    return {"users": {"usersList": entries}} if entries else {}


@dataclass(frozen=True, slots=True)
class Organizations(FabricView):
    """Plans the steps for one organization at a time."""

    #: the organizations that joined without orderers, so that their first peer's release has the enrolment scripts
    peers_first: frozenset[str] = frozenset()
    #: The organizations that were admitted to the Orderer group of running channels. Their peers start from a block 0
    #: that has only the founder's orderers for certain.
    admitted: frozenset[str] = frozenset()

    def find_orderer_organization(self, organization: Organization) -> Organization:
        if organization.name in self.admitted:
            return self.founder
        return FabricView.find_orderer_organization(self, organization)

    def steps(self, organization: Organization) -> list[Step]:
        network = self.network
        handoffs: list[HandoffStep] = []
        passwords = plan_secrets(network, organization)
        releases: list[ReleaseStep] = [self.ca(organization, passwords)]
        nodes = self.list_nodes(organization)
        if organization.name in self.peers_first:
            nodes = (*self.of_role(organization, "peer"), *self.of_role(organization, "orderer"))
        for node in nodes:
            if node.role == "orderer":
                releases.append(self.orderer(organization, node, releases))
            else:
                handoff = self.orderer_ca(organization, node)
                handoffs += [handoff] if handoff else []
                releases.append(self.peer(organization, node, releases, handoff))
        releases += [self.console(organization, console, releases) for console in self.of_role(organization, "console")]
        return [
            release_steps.namespace_step(network, organization),
            *release_steps.secret_steps(network, organization),
            *passwords,
            *handoffs,
            *(restrict_pods(release, organization) for release in releases),
        ]

    def ca_login(self, organization: Organization) -> tuple[str, str | SecretValue]:
        """Return the name of the CA's bootstrap administrator, and its password as it appears in the charts' scripts."""
        user = password_names.ca_admin_name(organization)
        secret = fabric_roles(organization).ca_admin
        if organization.is_closed:
            return user, f"${{{password_names.CA_ADMIN_VARIABLE}}}"
        return user, f"{user}pw" if secret is None else release_steps.secret_reference(secret, url=True)

    def couchdb_login(self, organization: Organization) -> dict[str, str]:
        user = f"{organization.name}-user"
        password = f"${{{password_names.COUCHDB_VARIABLE}}}" if organization.is_closed else f"{user}pw"
        return {"username": user, "password": password}

    def ca(self, organization: Organization, passwords: tuple[Step, ...]) -> ReleaseStep:
        release = self.of_role(organization, "ca")[0]
        namespace = self.namespace(organization)
        user, password = self.ca_login(organization)
        values = {
            "global": self.globals(organization, first=True, version=False),
            "storage": {"size": "512Mi", **self.storage(organization)},
            "server": {
                # the CA's certificate must be retained along with its database, which is on a volume
                "removeCertsOnDelete": False,
                "tlsStatus": True,
                "adminUsername": user,
                "adminPassword": password,
                "subject": ca_subject(organization),
            },
        }
        secret = ObjectRef("v1", "Secret", CA_CERTS, namespace)
        return self.release(
            organization,
            release,
            values,
            (*release_steps.first_needs(self.network, organization), *(step.id for step in passwords)),
            images=("bevel-vault-mgmt",),
            traits={table.UTF8_SUBJECT: not read_subject(organization).isascii()},
            produces=(Produced(secret, ("tls.crt", "tls.key"), ("tls.key",), keep=True),),
            endpoints=self.ca_endpoints(organization, release),
        )

    def certs(self, organization: Organization, kind: str, *, first: bool) -> dict[str, object]:
        """Return the enrolment values for a node. Only the `first` release in a namespace creates the scripts."""
        user, password = self.ca_login(organization)
        return {
            "generateCertificates": True,
            "orgData": {
                "caAddress": self.ca_address(organization),
                "caAdminUser": user,
                "caAdminPassword": password,
                "orgName": organization.name,
                "type": kind,
                "componentSubject": component_subject(organization),
            },
            "settings": {
                "createConfigMaps": first,
                "refreshCertValue": False,
                "addPeerValue": False,
                # otherwise, uninstalling would delete admin-msp, admin-tls and the orderers' CA, which other releases
                # need
                "removeCertsOnDelete": False,
                "removeOrdererTlsOnDelete": False,
            },
        }

    def enrolment_needs(self, organization: Organization, before: list[ReleaseStep]) -> tuple[str, ...]:
        """Return the IDs of the steps that an enrolment depends on.

        These are the CA, the namespace's first enrolment (for the administrator and the scripts), and the DNS and
        gateway route to the CA.
        """
        needs = [step.id for step in before[:2]]
        if self.exposed:
            needs.append(dns_step_id(organization.cluster))
        return tuple(needs)

    def orderer(self, organization: Organization, release: NamedRelease, before: list[ReleaseStep]) -> ReleaseStep:
        first = len(before) == 1
        values = {
            "global": self.globals(organization),
            "storage": {"size": "512Mi", **self.storage(organization)},
            "certs": self.certs(organization, "orderer", first=first),
            "orderer": {"consensus": "raft", "logLevel": "info", "localMspId": msp_id(organization), "tlsStatus": True},
            "healthCheck": dict(CERTIFICATE_WAIT),
        }
        return self.release(
            organization,
            release,
            values,
            self.enrolment_needs(organization, before),
            images=("certs",),
            produces=self.enrolled(organization, release, first=first),
            endpoints=self.node_endpoints(organization, release, 7050),
            traits={table.FIRST: first},
            rerun=True,
            # the pod mounts the system channel's genesis block, which can only be generated once the certificates exist
            later=(self.node_set(organization, release.chart, release.name),) if self.syschannel else (),
        )

    def peer(
        self, organization: Organization, release: NamedRelease, before: list[ReleaseStep], handoff: HandoffStep | None
    ) -> ReleaseStep:
        roles = fabric_roles(organization)
        first = len(before) == 1
        needs = list(self.enrolment_needs(organization, before))
        if release.index > 0:  # gossip bootstraps from peer0
            needs.append(before[-1].id)
        if handoff is not None:
            needs.append(handoff.id)
        class_owner = find_storage_class_owner(self.network, organization, release.name)
        storage: dict[str, object] = {"enabled": class_owner is None, "peer": "512Mi", "couchdb": "512Mi"}
        if class_owner is None:
            storage |= self.storage(organization)
        else:
            needs.append(self.step_id(class_owner, release.name))
        users = roles.users if release.index == 0 else ()
        cli = roles.cli and release.index == roles.peers - 1
        values: dict[str, Any] = {
            "global": self.globals(organization),
            "storage": storage,
            "certs": self.certs(organization, "peer", first=first) | _describe_users(users),
            "peer": {
                "gossipPeerAddress": self.choose_bootstrap_address(organization, release),
                "logLevel": "info",
                "localMspId": msp_id(organization),
                "tlsStatus": True,
                "cliEnabled": cli,
                "ordererAddress": self.orderer_address(organization),
                "couchdb": self.couchdb_login(organization),
                "healthCheck": dict(CERTIFICATE_WAIT),
            },
        }
        if self.exposed:
            values["global"]["proxy"]["port"] = 443
        return self.release(
            organization,
            release,
            values,
            tuple(dict.fromkeys(needs)),
            images=("certs", "peer") if cli else ("certs",),
            files=() if handoff is None else (_ORDERER_CA_FILE,),
            produces=self.enrolled(organization, release, first=first, users=users),
            endpoints=self.node_endpoints(organization, release, 7051),
            traits={
                table.FIRST: first,
                table.CLI: cli,
                table.CHAINCODE_SERVERS: self.external_chaincode(organization),
                table.WITHOUT_DOCKER: self.runs_without_docker(organization),
            },
            rerun=True,
        )

    def choose_bootstrap_address(self, organization: Organization, peer: NamedRelease) -> str:
        """Return the address at which a peer finds its organization's first peer. It is public if possible.

        The headless Service has no DNS record until its peer is ready. Cluster DNS would cache the negative response for
        30 s, and return it to the chaincode Jobs too. Once the peers have met, they know each other's direct addresses.
        """
        first = self.of_role(organization, "peer")[0].name
        if self.exposed and peer.name != first and organization.state != "existing":  # a peer never dials itself
            return self.address(organization, first, 7051)
        return f"{first}.{self.namespace(organization)}:7051"

    def runs_without_docker(self, organization: Organization) -> bool:
        """Return whether the organization's peers run without the Docker socket."""
        return (organization.is_closed or self.network.has_current_defaults) and not self.builds_chaincode(organization)

    def external_chaincode(self, organization: Organization) -> bool:
        """Return whether the organization's peers have the chaincode server builder. Upstream images always do."""
        return has_upstream_nodes(self.network) or any(
            chaincode.external is not None and organization.name in chaincode.organizations
            for chaincode in chaincodes(self.network)
        )

    def console(self, organization: Organization, release: NamedRelease, before: list[ReleaseStep]) -> ReleaseStep:
        """Return the step for the operations console. Its chart has no StorageClass, so its database uses the CA's."""
        namespace = self.namespace(organization)
        values: dict[str, object] = {
            "metadata": {
                "namespace": namespace,
                "images": {"configtxlator": f"{TOOLS_IMAGE}:{chart_version(self.network)}"},
            },
            "storage": {"couchdb": {"storageclassname": storage_class(before[0].release), "storagesize": "512Mi"}},
            "service": {
                "name": release.name,
                "serviceaccountname": ACCOUNT,
                "imagesecretname": "" if self.network.registry is None else self.network.registry.pull_secret,
                "default_consortium": CONSORTIUM,
            },
            "proxy": {
                "provider": "haproxy" if self.exposed else "none",
                "external_url_suffix": self.suffix(organization),
            },
        }
        if organization.state != "existing":
            values["annotations"] = _CONSOLE_ANNOTATIONS
        placed = shared_chart_values.placement_values(self.network)
        if placed:
            values["global"] = {"placement": placed}
        # HAProxy terminates TLS with its own certificate, because the chart specifies no Secret and the console uses
        # plain HTTP
        protocol, probe = ("https", "tls") if self.exposed else ("tcp", "tcp")
        endpoint = self.endpoint(organization, release, "console", 3000, protocol=protocol, probe=probe)
        return self.release(organization, release, values, (before[0].id,), version=OLD_VERSION, endpoints=(endpoint,))

    def enrolled(
        self, organization: Organization, release: NamedRelease, *, first: bool, users: Sequence[FabricUser] = ()
    ) -> tuple[Produced, ...]:
        """Return the objects that an enrolment Job creates.

        Only the `first` Job in a namespace creates the objects for the administrator.
        """
        namespace = self.namespace(organization)
        secret_keys = {f"{release.name}-tls": ("cacrt", "servercrt", "serverkey"), f"{release.name}-msp": MSP_KEYS}
        user_names = [user.name for user in users]
        for name in ["admin", *user_names] if first else user_names:
            secret_keys[f"{name}-tls"] = ("cacrt", "clientcrt", "clientkey")
            secret_keys[f"{name}-msp"] = MSP_KEYS
        replaced = ("admin-msp", *secret_keys)
        products = []
        for name, keys in secret_keys.items():
            is_msp = keys == MSP_KEYS
            reissue = None
            if self.can_reissue(organization, release, name):
                reissue = Reissue(CA_CERTS, replaced, "cacerts" if is_msp else "cacrt", needs_consent=is_msp)
            ref = ObjectRef("v1", "Secret", name, namespace)
            products.append(Produced(ref, keys, ("keystore",) if is_msp else keys[-1:], keep=True, reissue=reissue))
        if release.role == "orderer" and release.index == 0:
            ref = ObjectRef("v1", "ConfigMap", ORDERER_TLS, namespace)
            products.append(Produced(ref, ("cacert",), keep=True))
        return tuple(products)

    def can_reissue(self, organization: Organization, release: NamedRelease, name: str) -> bool:
        """Return whether rerunning the enrolment Job replaces a lost Secret with one that the channels accept.

        The Job only stores Secrets that are missing, and skips those that Vault has.
        [fabric-catools/templates/job.yaml, fabric-catools/templates/configmap.yaml]
        """
        if self.network.vault is not None or organization.state != "new":
            return False
        if name == "admin-msp":  # only organizations with peers have NodeOUs; the others list their administrator
            return fabric_roles(organization).peers > 0
        return release.role != "orderer" or name != f"{release.name}-tls"  # channels list consenters by TLS key

    def orderer_ca(self, organization: Organization, peer: NamedRelease) -> HandoffStep | None:
        """Return the handoff of the orderers' CA certificate to a peer, or None if it uses its organization's own."""
        source = self.find_orderer_organization(organization)
        if organization.name == source.name:
            return None
        return self.handoff(
            "orderer-ca",
            source,
            ("ConfigMap", ORDERER_TLS),
            organization,
            peer.name,
            _ORDERER_CA_FILE,
            self.step_id(source, self.of_role(source, "orderer")[0].name),
            key="cacert",
        )


def component_subject(organization: Organization) -> str:
    """Return the value for ``certs.orgData.componentSubject``.

    The chart inserts it into a script in double quotes, and the script passes it to fabric-ca-client as a CSV list.
    """
    pairs = (part.partition("=") for part in read_subject(organization).split(","))
    parts = [f"{key.strip().upper()}={value.strip()}" for key, _, value in pairs]
    csv_text = ",".join('"{}"'.format(part.replace('"', '""')) if '"' in part else part for part in parts)
    return _SHELL.sub(lambda char: f"\\{char[0]}", csv_text)


def ca_subject(organization: Organization) -> str:
    r"""Return the value for ``server.subject``, in openssl's ``/C=../L=../O=..`` format with literal slashes escaped.

    The chart inserts the text into YAML in double quotes, as the value of an environment variable.
    """
    attributes = read_ca_attributes(organization)
    for_openssl = "".join(
        f"/{key}=" + re.sub(r"[\\/+]", r"\\\g<0>", attributes[key])
        for key in ("C", "ST", "L", "O", "OU")
        if key in attributes
    )
    for_kubernetes = for_openssl.replace("$", "$$")  # Kubernetes would expand $(NAME)
    return re.sub(r'[\\"]', r"\\\g<0>", for_kubernetes)
