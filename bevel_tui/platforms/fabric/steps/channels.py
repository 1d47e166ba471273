"""Plan the steps that generate a Fabric network's genesis blocks, create its channels, and join the peers to them."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, field, replace

from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.configuration.genesis_batches import GenesisBatches
from bevel_tui.platforms.fabric.msp import SECRET_PARTS
from bevel_tui.platforms.fabric.names import CONSORTIUM, channels
from bevel_tui.platforms.fabric.patches import table
from bevel_tui.platforms.fabric.settings import INITIAL_BATCH, Channel
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Organization
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, ReleaseStep, Step

#: keys in another organization's admin-msp that the genesis Job reads; keystore and signcerts are not copied
PUBLIC_MSP = tuple(part.folder for part in SECRET_PARTS if part.field)
#: keys in another organization's <orderer>-tls that the genesis Job reads; serverkey is not copied
PUBLIC_TLS = ("cacrt", "servercrt")
SYSCHANNEL = "syschannel-genesis"


@dataclass(frozen=True, slots=True)
class ChannelPlanner(FabricView):
    """Plans the channel steps, which follow the steps of all organizations."""

    batches: GenesisBatches = field(default_factory=dict)

    def msp_handoffs(self, genesis: str) -> Iterator[HandoffStep]:
        """Yield the handoffs that give the genesis Job the other organizations' public MSPs and orderer certificates.

        The MSP configurations are copied too. All copies are frozen, because the genesis Job only runs once and must
        not be reinstalled when a certificate is renewed.
        """

        def hand_over(
            source: Organization, what: str, ref: tuple[str, str], file: str, by: str, keep: tuple[str, ...]
        ) -> HandoffStep:
            path = f"files/{file}.json"
            need = self.step_id(source, by)
            return self.handoff(what, source, ref, self.founder, genesis, path, need, keep=keep, policy="frozen")

        for source in self.network.organizations:
            name = source.name
            nodes = self.list_nodes(source)
            if name == self.founder.name or not nodes:
                continue
            yield hand_over(source, "msp", ("Secret", "admin-msp"), name, nodes[0].name, PUBLIC_MSP)
            for peer in self.of_role(source, "peer")[:1]:
                config = ("ConfigMap", f"{peer.name}-msp-config")
                yield hand_over(source, "msp-config", config, f"{name}-config-file", peer.name, ("mspConfig",))
            for orderer in self.of_role(source, "orderer"):
                what = f"orderer-tls-{orderer.name}"
                tls = ("Secret", f"{orderer.name}-tls")
                yield hand_over(source, what, tls, f"{orderer.name}-orderer-tls", orderer.name, PUBLIC_TLS)

    def steps(self) -> list[Step]:
        genesis = self.of_role(self.founder, "genesis")[0]
        handoffs = tuple(self.msp_handoffs(genesis.name))
        first = self.genesis(genesis, handoffs)
        planned: list[Step] = [*handoffs, first]
        channel_step_ids: dict[str, tuple[str, ...]] = {}
        blocks = self.system_blocks(first) if self.syschannel else ()
        planned += blocks
        for channel in channels(self.network):
            steps = self.created(channel, first, blocks) if self.syschannel else self.joined(channel, first)
            channel_step_ids[channel.name] = tuple(step.id for step in steps if isinstance(step, ReleaseStep))
            planned += steps
        for organization in self.network.organizations:
            for join in self.of_role(organization, "join"):
                planned += self.join(organization, join, first, channel_step_ids[join.channel or ""])
        return planned

    def genesis(self, release: NamedRelease, handoffs: tuple[HandoffStep, ...]) -> ReleaseStep:
        """Return the step for the genesis Job, which needs the certificates of all nodes.

        The Job generates every channel's genesis block (2.5), or the system channel's block and the transactions that
        create the other channels (2.2).
        """
        needs = [self.step_id(self.founder, node.name) for node in self.list_nodes(self.founder)]
        orderer_owners = [organization.name for organization in self.orderers]
        values = {
            "global": self.globals(self.founder),
            "organizations": list(self._describe_organizations()),
            "consensus": "raft",
            "channels": [
                {
                    "name": channel.name,
                    "consortium": CONSORTIUM,
                    "orderers": list(orderer_owners),
                    "participants": list(channel.participants),
                    **self._describe_batch(channel),
                }
                for channel in channels(self.network)
            ],
            # the genesis block must be retained for as long as the orderers' ledgers exist
            "settings": {"generateGenesis": True, "removeConfigMapOnDelete": False},
        }
        namespace = self.namespace(self.founder)
        products = tuple(
            Produced(ObjectRef("v1", "ConfigMap", name, namespace), (f"{name}_base64",), keep=True)
            for name in self.artifacts()
        )
        has_foreign_orderers = any(name != self.founder.name for name in orderer_owners)
        return self.release(
            self.founder,
            release,
            values,
            (*needs, *(handoff.id for handoff in handoffs)),
            files=tuple(h.target_file for h in handoffs if h.target_file),
            produces=products,
            traits={
                table.MAKES_BLOCKS: True,
                table.FOREIGN_ORDERERS: has_foreign_orderers,
                table.SETS_BATCH: any(channel.name in self.batches for channel in channels(self.network)),
            },
            awaits=self.orderer_sets(self.founder) if self.syschannel else (),
        )

    def _describe_batch(self, channel: Channel) -> dict[str, object]:
        batch = self.batches.get(channel.name)
        return {"batch": INITIAL_BATCH | batch.model_dump(exclude_none=True)} if batch else {}

    def _describe_organizations(self) -> Iterator[dict[str, object]]:
        for organization in self.network.organizations:
            nodes = self.describe_nodes(organization, "orderer") | self.describe_nodes(organization, "peer")
            if nodes:  # for an organization without nodes, the Job would use the founder's certificates
                yield {"name": organization.name, **nodes}

    def artifacts(self) -> list[str]:
        """Return the names of the ConfigMaps that the genesis Job creates. Each has the key ``<name>_base64``."""
        if not self.syschannel:
            return [f"{channel.name}-genesis" for channel in channels(self.network)]
        map_names = [SYSCHANNEL]
        for channel in channels(self.network):
            map_names.append(f"{channel.name}-channeltx")
            map_names += [f"{channel.name}-{participant}-anchortx" for participant in channel.participants]
        return map_names

    # ------------------------------------------------------------ 2.5: orderers join channels

    def joined(self, channel: Channel, genesis: ReleaseStep) -> list[Step]:
        """Return the steps that join the orderers to a channel.

        The orderers' admin port is only reachable inside their cluster, so each orderer organization has its own
        release, named after the channel.
        """
        planned: list[Step] = []
        for organization in self.orderers:
            release = next(r for r in self.of_role(organization, "channel") if r.name == channel.name)
            needs = genesis.id
            if organization.name != self.founder.name:
                block = self.copied(f"block-{channel.name}", f"{channel.name}-genesis", organization, genesis)
                planned.append(block)
                needs = block.id
            namespace = self.namespace(organization)
            # the Job asks block 0's consenters for a later configuration block, as the organization's administrator
            identity = {} if organization.state == "existing" else {"localMspId": msp_id(organization)}
            values = {
                "global": self.globals(organization, proxy=False),
                "orderers": [
                    {"name": orderer.name, "adminAddress": f"{orderer.name}.{namespace}:7055"}
                    for orderer in self.of_role(organization, "orderer")
                ],
                "orderer": {"addOrderer": False, **identity},
            }
            stores = self.orderer_sets(organization)
            planned.append(self.release(organization, release, values, (needs,), stores_in=stores))
        return planned

    def copied(self, what: str, name: str, target: Organization, genesis: ReleaseStep) -> HandoffStep:
        """Return a handoff that copies a ConfigMap from the genesis Job to another organization, keeping its name."""
        ref = ("ConfigMap", name)
        key = f"{name}_base64"
        return replace(self.copy_to_namespace(what, self.founder, ref, target, name, genesis.id, key), policy="frozen")

    def hand_over_transaction(
        self, what: str, name: str, target: Organization, release: str, file: str, genesis: ReleaseStep
    ) -> HandoffStep:
        """Return a handoff that copies a generated transaction to a chart file of the release that sends it (2.2)."""
        ref = ("ConfigMap", name)
        key = f"{name}_base64"
        return self.handoff(what, self.founder, ref, target, release, file, genesis.id, key=key, policy="frozen")

    # ------------------------------------------------------------ 2.2: a peer creates channels

    def system_blocks(self, genesis: ReleaseStep) -> tuple[HandoffStep, ...]:
        """Return the handoffs that copy the system channel's genesis block to the other orderer organizations.

        Their orderers wait for this block.
        """
        return tuple(
            self.copied("system-block", SYSCHANNEL, organization, genesis)
            for organization in self.orderers
            if organization.name != self.founder.name
        )

    def created(self, channel: Channel, genesis: ReleaseStep, blocks: tuple[HandoffStep, ...]) -> list[Step]:
        """Return the steps that create a channel by sending the creation transaction from the creator's first peer."""
        creator = find_organization(self.network, str(channel.creator))
        release = next(r for r in self.of_role(creator, "channel") if r.name == channel.name)
        peer = self.of_role(creator, "peer")[0].name
        transaction = f"{channel.name}-channeltx"
        file = "files/channeltx.json"
        handoff = self.hand_over_transaction("channel-tx", transaction, creator, release.name, file, genesis)
        values = {
            "global": self.globals(creator, proxy=False),
            "peer": {
                "name": peer,
                "address": self.address(creator, peer, 7051),
                "localMspId": msp_id(creator),
                "logLevel": "info",
                "tlsStatus": True,
                "ordererAddress": self.orderer_address(creator),
            },
        }
        needs = (handoff.id, self.step_id(creator, peer), *(block.id for block in blocks))
        return [handoff, self.release(creator, release, values, needs, files=(file,))]

    # ------------------------------------------------------------ peers join

    def join(
        self, organization: Organization, release: NamedRelease, genesis: ReleaseStep, made: tuple[str, ...]
    ) -> list[Step]:
        """Return the steps that join a peer to a channel.

        Each organization's first peer becomes its anchor peer. In Fabric 2.2, this takes a transaction from the genesis
        Job.
        """
        peer = release.peer or "peer0"
        channel = release.channel or ""
        anchor = peer == self.of_role(organization, "peer")[0].name
        values = {
            "global": self.globals(organization, proxy=False),
            "peer": {
                "name": peer,
                "type": "anchor" if anchor else "general",
                "address": self.address(organization, peer, 7051),
                "localMspId": msp_id(organization),
                "logLevel": "info",
                "tlsStatus": True,
                "channelName": channel,
                "ordererAddress": self.orderer_address(organization),
            },
        }
        needs = [*made, self.step_id(organization, peer)]
        handoffs = []
        files = []
        if self.syschannel and anchor:
            transaction = f"{channel}-{organization.name}-anchortx"
            file = "files/anchortx.json"
            handoff = self.hand_over_transaction("anchor-tx", transaction, organization, release.name, file, genesis)
            handoffs.append(handoff)
            needs.append(handoff.id)
            files.append(file)
        # the genesis release already waits for the founder's orderers
        awaits_orderers = self.syschannel and organization.name != self.founder.name
        has_anchor_container = anchor and not self.syschannel
        # the Job uses the founder's orderer, which the channel may be able to spare
        can_lose_orderer = len(self.orderers) > 1 and organization not in self.orderers
        anchor_job = ObjectRef("batch/v1", "Job", f"anchorpeer-{release.name}", self.namespace(organization))
        step = self.release(
            organization,
            release,
            values,
            tuple(needs),
            files=tuple(files),
            traits={table.SETS_ANCHOR: has_anchor_container, table.CAN_LOSE_ORDERER: can_lose_orderer},
            earlier_hooks=(anchor_job,) if has_anchor_container else (),
            stores_in=(self.node_set(organization, chart_names.PEER, peer),),
            awaits=self.orderer_sets(organization) if awaits_orderers else (),
        )
        return [*handoffs, step]
