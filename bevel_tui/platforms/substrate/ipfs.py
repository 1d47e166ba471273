"""Steps for the IPFS nodes of a Substrate network, which store files outside the chain.

All of them connect to the network's first IPFS node. Its peer id is created when it starts and is only in its log, so
a handoff writes it into a ConfigMap, from which it is copied to other organizations.
"""

from __future__ import annotations

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.step_ids import handoff_id, release_id
from bevel_tui.platforms.substrate import names
from bevel_tui.platforms.substrate.expected_objects import INIT
from bevel_tui.platforms.substrate.release_builder import PEER_ID, ReleaseBuilder
from bevel_tui.records.network import Organization
from bevel_tui.records.objects import JsonView
from bevel_tui.records.steps import ContainerLog, HandoffStep, ObjectRef, ObjectValue, ReleaseStep, Step

#: the ConfigMap with the peer id of the first IPFS node
BOOT_IPFS = "ipfs-boot-node"


class IpfsNodes(ReleaseBuilder):
    """Plans the IPFS nodes of one organization at a time."""

    __slots__ = ()

    def of(self, organization: Organization, releases: list[NamedRelease]) -> list[Step]:
        """The IPFS nodes of an organization. The peer id of the network's first one is copied before the first node
        that needs it."""
        boot_node = names.boot_ipfs(self.network)
        if boot_node is None:
            return []
        place, boot = boot_node
        planned: list[Step] = []
        for release in releases:
            if organization.name == place.name and release.name == boot.name:
                planned.append(self.ipfs_node(organization, release, None))
                if sum(names.roles(o).ipfs for o in self.network.organizations) > 1:
                    planned.append(self.peer_id(place, boot))
                continue
            if organization.name != place.name and release is releases[0]:
                planned.append(self.peer_id_handoff(place, boot, organization))
            planned.append(self.ipfs_node(organization, release, (place, boot)))
        return planned

    def peer_id(self, place: Organization, boot: NamedRelease) -> HandoffStep:
        """Write the first node's peer id from its log into a ConfigMap in its own namespace."""
        namespace = namespace_of(self.network, place)
        return self.handoff(
            "ipfs-peer-id",
            place,
            place,
            source_name=boot.name,
            needs=(release_id(place.cluster, namespace, boot.name),),
            source=ObjectRef("v1", "Pod", f"{boot.name}-0", namespace),
            key="peer_id",
            log=ContainerLog(INIT, f"peer_id: ({PEER_ID})"),
            target_object=ObjectRef("v1", "ConfigMap", BOOT_IPFS, namespace),
            policy="frozen",
        )

    def peer_id_handoff(self, place: Organization, boot: NamedRelease, target: Organization) -> HandoffStep:
        namespace = namespace_of(self.network, place)
        return self.handoff(
            "ipfs-peer-id",
            place,
            target,
            source_name=boot.name,
            needs=(handoff_id("ipfs-peer-id", boot.name, place.name),),
            source=ObjectRef("v1", "ConfigMap", BOOT_IPFS, namespace),
            keep=("peer_id",),
            target_object=ObjectRef("v1", "ConfigMap", BOOT_IPFS, namespace_of(self.network, target)),
        )

    def ipfs_node(
        self, organization: Organization, release: NamedRelease, dialled: tuple[Organization, NamedRelease] | None
    ) -> ReleaseStep:
        network = self.network
        namespace = namespace_of(network, organization)
        member = names.node_of(organization, names.member_keys(organization)[0])
        config: dict[str, object] = {"nodeHost": f"{names.node_name(member)}-0"}
        needs = [release_id(organization.cluster, namespace, member)]
        if dialled is not None:
            place, boot = dialled
            if place.cluster == organization.cluster:
                address, port = f"{boot.name}-swarm.{namespace_of(network, place)}", names.SWARM_PORT
            else:
                address, port = f"{names.host_label(boot)}.{self.domain(place)}", self.port(place, boot)
            config["ipfsBootNodeAddress"] = ObjectValue(
                ObjectRef("v1", "ConfigMap", BOOT_IPFS, namespace),
                "peer_id",
                PEER_ID,
                form=f"/dns4/{address}/tcp/{port}/p2p/{{}}",
            )
            needs.append(handoff_id("ipfs-peer-id", boot.name, organization.name))
        images = shared_chart_values.image_values(network)
        tree = self.globals(organization)
        tree["vault"] = {key: value for key, value in JsonView(tree).part("vault").items() if key != "tls"}
        values: dict[str, object] = {
            "global": tree,
            **({"image": {"pullSecrets": [images["pullSecret"]]}} if images else {}),
            "proxy": self.proxy(organization, release, "port"),
            "config": config,
            # with any text here, the volume uses the release's own StorageClass, and otherwise the cluster's default,
            # if there is one
            "storage": {"storageClass": names.storage_class(release.name), "dataVolumeSize": 1},
            names.STORAGE_ALIAS: shared_chart_values.storage_values(network.cluster(organization.cluster)),
        }
        return self.release(
            organization,
            release,
            (*needs, *release_steps.gateway_needs(network, organization.cluster)),
            values,
            endpoints=(self.endpoint(organization, release, f"{release.name}-swarm", names.SWARM_PORT),),
        )
