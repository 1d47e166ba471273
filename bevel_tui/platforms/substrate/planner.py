"""The steps of a Substrate network.

Every organization creates its nodes' keys. Handoffs copy the public keys to the founder, whose genesis Job writes
them into the chain's specification, and copy the specification to all organizations. Then the nodes start, first the
founder's first validator, and the IPFS nodes with them.

Bevel lets the genesis Job read all organizations' Secrets with a cluster-wide ServiceAccount, and copies the chain's
sudo phrase into every namespace. This planner avoids both. The public fields of other organizations' keys are copied
into Secrets with the same names in the founder's namespace, where the namespace's own ServiceAccount can read them.
Only the key `genesis` of the result is copied to other namespaces.
"""

from __future__ import annotations

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.monitoring import monitoring_chart
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import Ports, founder, identify_release, namespace_of
from bevel_tui.platforms.common.step_ids import handoff_id, release_id
from bevel_tui.platforms.names_and_ports import p2p_ports
from bevel_tui.platforms.substrate import expected_objects, monitoring, names
from bevel_tui.platforms.substrate.expected_objects import GENESIS, IMAGE, KEYS_KEY, SUDO_KEY, keys_secret
from bevel_tui.platforms.substrate.expected_pods import BEHAVIOURS
from bevel_tui.platforms.substrate.ipfs import IpfsNodes
from bevel_tui.platforms.substrate.release_builder import ACCOUNT, PEER_ID, ReleaseBuilder
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import HandoffStep, ObjectRef, ObjectValue, Produced, ReleaseStep, Step

behaviours = {**BEHAVIOURS, monitoring.CHART: monitoring_chart.BEHAVIOUR}

#: the fields of a node's keys that the genesis Job reads; all other fields in the Secret are private
PUBLIC = ("data.node_id", "data.aura_addr", "data.grandpa_addr")
PUBLIC_MEMBER = (*PUBLIC, "data.account_addr")
#: the ConfigMap with the peer id of the first node
BOOT_NODE = "substrate-boot-node"


def manifests(step: ReleaseStep) -> tuple[Object, ...]:
    """The reduced manifests for a release step. Raises KeyError for a chart of another platform."""
    return monitoring.build_manifests(step) if step.chart == monitoring.CHART else expected_objects.manifests(step)


def steps(network: Network, ports: Ports | None = None) -> tuple[Step, ...]:
    """All steps of a Substrate network except the gateways'. `ports`: p2p port by (cluster, namespace, release)."""
    planner = _SubstratePlanner(network, p2p_ports(network) if ports is None else ports)
    planned: list[Step] = []
    for organization in network.organizations:
        own_steps = planner.organization(organization)
        own_releases = [step for step in own_steps if isinstance(step, ReleaseStep)]
        watching = monitoring.build_step(network, organization, own_releases)
        planned += own_steps if watching is None else [*own_steps, watching]
    return tuple(planned)


class _SubstratePlanner(ReleaseBuilder):
    __slots__ = ()

    def organization(self, organization: Organization) -> list[Step]:
        network, first = self.network, founder(self.network)
        by_role: dict[str, list[NamedRelease]] = {}
        for release in names.releases(network, organization):
            by_role.setdefault(release.role, []).append(release)
        keys = self.keys(organization, by_role.get("keys", []))
        planned: list[Step] = [
            release_steps.namespace_step(network, organization),
            *release_steps.secret_steps(network, organization),
            *keys,
        ]
        if organization.name == first.name:
            genesis = self.genesis(organization, by_role["genesis"][0], keys)
            ready: tuple[str, ...] = (genesis.id,)
            planned.append(genesis)
        else:
            planned += self.public_keys(organization, keys)
            handed = (self.genesis_handoff(organization), self.boot_node_handoff(organization))
            ready = (*(step.id for step in handed), self.boot_node)
            planned += handed
        nodes = [self.node(organization, r, ready) for r in [*by_role.get("validator", ()), *by_role.get("member", ())]]
        planned += nodes
        return [*planned, *IpfsNodes(network, self.ports).of(organization, by_role.get("ipfs", []))]

    # ------------------------------------------------------------ keys and genesis

    def keys(self, organization: Organization, releases: list[NamedRelease]) -> list[ReleaseStep]:
        """The key releases. With its `tags`, the first one prepares the namespace for all others."""
        network = self.network
        namespace = namespace_of(network, organization)
        validators = names.validator_keys(organization)
        planned: list[ReleaseStep] = []
        for release in releases:
            first = not planned
            values: dict[str, object] = {
                "global": shared_chart_values.global_values(
                    network, organization, platform="substrate", account=ACCOUNT, first=first
                ),
                # the chart's default image has no tag, so the latest version would create the keys
                "node": {
                    "image": f"{IMAGE}:{self.platform.version}",
                    "isValidator": release.name in validators,
                    "isMember": release.name not in validators,
                },
                # keys, genesis and chain data belong together, so all are deleted only with --purge-data
                "removeGenesisOnDelete": {"enabled": False},
                "tags": {"bevel-vault-mgmt": first, "bevel-scripts": first},
            }
            if first and shared_chart_values.image_values(network):
                values["bevel-vault-mgmt"] = {"image": shared_chart_values.image_values(network)}
            secret = ObjectRef("v1", "Secret", keys_secret(release.name), namespace)
            planned.append(
                self.release(
                    organization,
                    release,
                    release_steps.first_needs(network, organization) if first else (planned[0].id,),
                    values,
                    produces=(Produced(secret, (KEYS_KEY,), (KEYS_KEY,), keep=True),),
                )
            )
        return planned

    def public_keys(self, organization: Organization, keys: list[ReleaseStep]) -> list[HandoffStep]:
        """Copy the public fields of an organization's keys to the founder's namespace, for the genesis Job."""
        first = founder(self.network)
        validators = names.validator_keys(organization)
        return [
            self.handoff(
                "public-keys",
                organization,
                first,
                source_name=step.release,
                needs=(step.id,),
                source=step.produces[0].ref,
                key=KEYS_KEY,
                keep_fields=PUBLIC if step.release in validators else PUBLIC_MEMBER,
                target_object=ObjectRef("v1", "Secret", keys_secret(step.release), namespace_of(self.network, first)),
            )
            for step in keys
        ]

    def genesis(self, organization: Organization, release: NamedRelease, keys: list[ReleaseStep]) -> ReleaseStep:
        network = self.network
        namespace = namespace_of(network, organization)
        foreign = [
            handoff_id("public-keys", key, organization.name)
            for other_organization in network.organizations[1:]
            for key in names.key_releases(other_organization)
        ]
        values: dict[str, object] = {
            # not in Vault, because the chart builds the path from a value that does not exist, also for the sudo
            # phrase
            "global": {**self.globals(organization), "vault": {"type": "kubernetes"}},
            "chain": self.platform.chain,
            "node": {"imageTag": self.platform.version},
            # one entry for each organization, because members admit only the nodes in their own entry; all have the
            # same namespace
            "org_namespaces": [
                {namespace: {"validator": list(names.validator_keys(o)), "member": list(names.member_keys(o))}}
                for o in network.organizations
            ],
            "removeGenesisOnDelete": {"enabled": False},
        }
        # A genesis from before the closing still has the sudo phrase, so that key stays private.
        data_keys = ("genesis",) if organization.is_closed else ("genesis", SUDO_KEY)
        product = Produced(ObjectRef("v1", "ConfigMap", GENESIS, namespace), data_keys, (SUDO_KEY,), keep=True)
        needs = (*(step.id for step in keys), *foreign)
        return self.release(organization, release, needs, values, produces=(product,))

    def genesis_handoff(self, organization: Organization) -> HandoffStep:
        """Copy the chain's specification without the sudo phrase. The copy is frozen, because the chain's data
        depends on it."""
        first = founder(self.network)
        namespace = namespace_of(self.network, first)
        genesis = next(r for r in names.releases(self.network, first) if r.role == "genesis")
        return self.handoff(
            "genesis",
            first,
            organization,
            needs=(release_id(first.cluster, namespace, genesis.name),),
            source=ObjectRef("v1", "ConfigMap", GENESIS, namespace),
            keep=("genesis",),
            target_object=ObjectRef("v1", "ConfigMap", GENESIS, namespace_of(self.network, organization)),
            policy="frozen",
        )

    # ------------------------------------------------------------ nodes

    @property
    def boot_node(self) -> str:
        """The step of the node to which all others connect first."""
        first = founder(self.network)
        boot = names.node_of(first, names.boot_keys(self.network))
        return identify_release(self.network, first, boot)

    def boot_node_handoff(self, organization: Organization) -> HandoffStep:
        """Copy the first node's peer id from a Secret whose other fields are private."""
        first = founder(self.network)
        namespace = namespace_of(self.network, first)
        keys = names.boot_keys(self.network)
        return self.handoff(
            "boot-node",
            first,
            organization,
            needs=(release_id(first.cluster, namespace, keys),),
            source=ObjectRef("v1", "Secret", keys_secret(keys), namespace),
            key=KEYS_KEY,
            keep_fields=("data.node_id",),
            target_object=ObjectRef("v1", "ConfigMap", BOOT_NODE, namespace_of(self.network, organization)),
        )

    def dial(self, organization: Organization) -> dict[str, object]:
        """The address and peer id of the first node: its Service in the same cluster, or else its gateway."""
        network, first = self.network, founder(self.network)
        namespace = namespace_of(network, first)
        keys = names.boot_keys(network)
        home = organization.name == first.name
        boot = next(r for r in names.releases(network, first) if r.name == names.node_of(first, keys))
        if organization.cluster == first.cluster:
            address, port = f"{names.node_name(boot.name)}-0-rc-p2p.{namespace}", names.P2P_PORT
        else:
            address, port = f"{names.host_label(boot)}.{self.domain(first)}", self.port(first, boot)
        own_namespace = namespace_of(network, organization)
        ref = (
            ObjectRef("v1", "Secret", keys_secret(keys), own_namespace)
            if home
            else ObjectRef("v1", "ConfigMap", BOOT_NODE, own_namespace)
        )
        return {
            "enabled": True,
            "bootnodeAddr": address,
            "bootnodePort": port,
            "boot_node_id": ObjectValue(ref, KEYS_KEY, PEER_ID, field="data.node_id"),
        }

    def node(self, organization: Organization, release: NamedRelease, ready: tuple[str, ...]) -> ReleaseStep:
        network = self.network
        keys = names.keys_of(organization, release)
        boot = keys == names.boot_keys(network)
        namespace = namespace_of(network, organization)
        proxy = self.proxy(organization, release, "p2p")
        if proxy["provider"] == "ambassador":
            proxy["external_url"] = self.domain(organization)
        images = shared_chart_values.image_values(network)
        values: dict[str, object] = {
            # the chart always reads keys from Secrets, even with Vault
            "global": self.globals(organization, "vault", "placement"),
            "image": {"tag": self.platform.version},
            **({"imagePullSecrets": [{"name": images["pullSecret"]}]} if images else {}),
            **shared_chart_values.placement_values(network),
            "proxy": proxy,
            "node": {
                "chain": self.platform.chain,
                "role": "validator" if release.role == "validator" else "full",
                "isBootnode": {"enabled": False} if boot else self.dial(organization),
                **({} if network.monitoring is None else {"flags": list(monitoring.NODE_FLAGS)}),
            },
            "node_keys_k8s": keys_secret(keys),
            "storage": {"size": "10Gi"},
            # values of the subchart, whose default is a zone of one provider
            names.STORAGE_ALIAS: shared_chart_values.storage_values(network.cluster(organization.cluster)),
        }
        needs = (release_id(organization.cluster, namespace, keys), *ready)
        if not boot and organization.name == founder(network).name:
            needs = (*needs, self.boot_node)
        api = f"{names.node_name(release.name)}-0"
        return self.release(
            organization,
            release,
            (*needs, *release_steps.gateway_needs(network, organization.cluster)),
            values,
            endpoints=(self.endpoint(organization, release, f"{api}-rc-p2p", names.P2P_PORT, rpc=api),),
        )
