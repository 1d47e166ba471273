"""Steps for organizations and orderers that join or leave an existing channel, and for a channel's batch settings.

A new organization describes itself with a release of Bevel's fabric-genesis in its own namespace, which creates only
its part of a configuration (``<org>-new-data``). The first signer gets this part, and each signer passes the update
to the next. Then the new peers join. A new orderer joins as a follower first, and an update makes it a consenter, one
orderer at a time. `channel_members` defines the signers. An organization that leaves the network signs with a last Job,
which is removed with its namespace.

A new channel also gets its batch settings by an update, so that one mechanism serves new and running channels.
"""

from __future__ import annotations

import json
import zlib
from collections.abc import Container, Mapping, Sequence
from dataclasses import dataclass, replace

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import namespace_of, place_release
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.step_ids import namespace_id, release_id
from bevel_tui.platforms.fabric import channel_update_chart
from bevel_tui.platforms.fabric.channel_members import Update
from bevel_tui.platforms.fabric.history import channels_of
from bevel_tui.platforms.fabric.names import channels, find_msp_id, list_stated_ids
from bevel_tui.platforms.fabric.settings import Batch
from bevel_tui.platforms.fabric.steps.containers import adapt_containers
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id, revise_step
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, ReleaseStep, Step

#: the release that describes an organization
DEFINITION = "definition"
CREATION_CHARTS = ("fabric-osnadmin-channel-create", "fabric-channel-create")


@dataclass(frozen=True, slots=True)
class BatchUpdate(Update):
    """An update of a channel's batch settings. It needs no record, because its number follows from the settings."""

    batch: Batch = Batch()  # noqa: RUF009 - immutable


@dataclass(frozen=True, slots=True)
class Signatures(FabricView):
    """Plans the Jobs that make, sign and submit an update."""

    def organization(self, name: str) -> Organization | None:
        """The organization with this name, if it is still in the network."""
        return next((o for o in self.network.organizations if o.name == name), None)

    def find_member(self, update: Update) -> str:
        """The MSP id of the update's organization."""
        return find_msp_id(list_stated_ids(self.network), update.organization)

    def signers(self, update: Update) -> tuple[Organization, ...]:
        """The signers that are still in the network."""
        organizations = (self.organization(name) for name in update.signers)
        return tuple(o for o in organizations if o is not None)

    def update(
        self,
        update: Update,
        definition: ReleaseStep | None,
        planned: Sequence[Step],
        previous: str | None,
        *,
        is_leaving: bool = False,
    ) -> list[Step]:
        """The Jobs of all signers, and the handoffs between them. The last step submits the update.

        `is_leaving`: the owner of the update's orderer leaves the network.
        """
        if update.joins and not self._has_newcomer(update):
            return []
        earlier_ids = _list_creations(planned, update.channel) + ([previous] if previous else [])
        signers = self.signers(update)
        newcomer = self.organization(update.organization)
        steps: list[Step] = []
        for index, signer in enumerate(signers):
            values = {
                "channel": update.channel,
                "member": self.find_member(update),
                "joins": update.joins,
                "makes": index == 0,
                "submits": index == len(signers) - 1,
                **self._describe_change(update, is_leaving=is_leaving),
            }
            needs = [*earlier_ids, *self._list_own_needs(update, signer, makes=index == 0)]
            if index > 0:
                steps.append(self._hand_over_update(update, signers[index - 1], signer, steps[-1].id))
                needs.append(steps[-1].id)
                values["handed"] = f"{update.release}-handed"
            elif update.joins and definition is not None and newcomer is not None:
                name = f"{newcomer.name}-new-data"
                source = ("ConfigMap", name)
                steps.append(self.copy_to_namespace("definition", newcomer, source, signer, name, definition.id, name))
                needs.append(steps[-1].id)
                anchor = self.of_role(newcomer, "peer")[0].name
                values |= {"definition": name, "anchor": self.address(newcomer, anchor, 7051)}
            steps.append(self._signing_step(update, signer, values, needs))
        return steps

    def _has_newcomer(self, update: Update) -> bool:
        """An organization can have left again without an update, and an orderer without a majority to say so."""
        owner = self.organization(update.organization)
        if owner is None:
            return False
        return not update.orderer or any(release.name == update.orderer for release in self.of_role(owner, "orderer"))

    def _list_own_needs(self, update: Update, signer: Organization, *, makes: bool) -> list[str]:
        """The steps of the signer's organization that its Job needs for this kind of update."""
        if isinstance(update, BatchUpdate):
            # a peer can only join when the channel has a leader, which the update needs, too
            joins = self.of_role(signer, "join")
            return [self.step_id(signer, join.name) for join in joins if join.channel == update.channel]
        if makes and update.orderer and update.joins:
            return [self.step_id(signer, update.orderer)]
        return []

    def _describe_change(self, update: Update, *, is_leaving: bool) -> dict[str, object]:
        """The values for batch settings, or for an orderer and the place of its certificate in its owner's namespace."""
        if isinstance(update, BatchUpdate):
            return {"batch": _format_batch(update.batch)}
        if update.orderer and is_leaving:
            return {"leaver": update.orderer}
        owner = self.organization(update.organization)
        if not update.orderer or owner is None:
            return {}
        return {
            "orderer": self.address(owner, update.orderer, 7050),
            **({"certificate": f"{update.orderer}-tls"} if update.joins else {}),
        }

    def _signing_step(
        self, update: Update, signer: Organization, update_values: dict[str, object], needs: Sequence[str]
    ) -> ReleaseStep:
        peer = [*self.of_role(signer, "peer"), *self.of_role(signer, "orderer")][0].name
        namespace = self.namespace(signer)
        values = {
            "global": self.globals(signer, proxy=False),
            "update": update_values,
            "peer": {
                "address": self.address(signer, peer, 7051),
                "localMspId": msp_id(signer),
                "ordererAddress": self.orderer_address(signer),
                "ordererCa": self.orderer_ca_map(signer, peer),
            },
        }
        name = update.release
        step = ReleaseStep(
            **place_release(self.network, signer, name),
            needs=tuple(dict.fromkeys([self.step_id(signer, peer), *needs])),
            chart=channel_update_chart.CHART,
            chart_version=channel_update_chart.VERSION,
            origin="own",
            values=shared_chart_values.with_images(self.network, values),
            produces=(Produced(ObjectRef("v1", "ConfigMap", name, namespace), (channel_update_chart.UPDATE_KEY,)),),
            once=True,
            about=describe_update(update),
        )
        behaviour = channel_update_chart.behaviours[channel_update_chart.CHART]
        step = release_steps.finish_step(step, channel_update_chart.manifests(step), behaviour)
        return adapt_containers(self.network, step)

    def _hand_over_update(self, update: Update, source: Organization, target: Organization, need: str) -> HandoffStep:
        """Copy the update with its signatures to the next signer."""
        name = update.release
        key = channel_update_chart.UPDATE_KEY
        handoff = self.copy_to_namespace("update", source, ("ConfigMap", name), target, name, need, key)
        return replace(handoff, target_object=ObjectRef("v1", "ConfigMap", f"{name}-handed", self.namespace(target)))


@dataclass(frozen=True, slots=True)
class Updates(Signatures):
    """Plans the updates of a network with a past, after all other steps."""

    past: PermanentFacts

    def find_member(self, update: Update) -> str:
        """The record also has the ids of organizations that have left."""
        return find_msp_id({**channels_of(self.past).msp_ids, **list_stated_ids(self.network)}, update.organization)

    @property
    def updates(self) -> list[Update]:
        """The updates of the preset's channels."""
        names = {channel.name for channel in channels(self.network)}
        return [update for update in channels_of(self.past).updates if update.channel in names]

    def steps(self, planned: Sequence[Step]) -> list[Step]:
        """`planned` without unnecessary steps of new members, and with the updates that add and remove members."""
        joins = self.joins()
        steps_by_id: dict[str, Step] = {}
        for step in planned:
            if isinstance(step, ReleaseStep) and step.id in joins:
                steps_by_id[step.id] = join_after_update(step, joins[step.id])
            elif not (isinstance(step, HandoffStep) and step.target_step in joins):
                steps_by_id[step.id] = step
        update_steps, removals = self._plan_updates(planned)
        steps_by_id |= {step.id: step for step in update_steps}
        planned_ids = {step.id for step in planned}
        return [
            _wait_for_removals(step, removals)
            if step.id in planned_ids
            else _drop_missing_needs(step, steps_by_id, self.past)
            for step in steps_by_id.values()
        ]

    def _plan_updates(self, planned: Sequence[Step]) -> tuple[list[Step], dict[str, str]]:
        """The steps of all updates, and by channel the last step that removes an organization."""
        definitions = self._define_newcomers()
        all_steps: list[Step] = [*definitions.values()]
        previous: dict[str, str] = {}
        removals: dict[str, str] = {}
        with_leaving = replace(self, network=self.past.add_leaving(self.network))
        for update in sorted(self.updates, key=lambda update: (update.channel, update.number)):
            planner = self if update.state == "done" else with_leaving
            definition = None if update.orderer else definitions.get(update.organization)
            is_leaving = self.organization(update.organization) is None
            steps = planner.update(update, definition, planned, previous.get(update.channel), is_leaving=is_leaving)
            if not steps:
                continue
            all_steps += steps
            previous[update.channel] = steps[-1].id
            if not update.joins and (is_leaving or not update.orderer):
                removals[update.channel] = steps[-1].id
        return all_steps, removals

    def _define_newcomers(self) -> dict[str, ReleaseStep]:
        """The definition of each organization that has joined a channel after its creation, by name."""
        definitions = {}
        for update in self.updates:
            newcomer = self.organization(update.organization)
            if update.orderer or newcomer is None:
                continue
            if update.joins or newcomer.name not in channels_of(self.past).participants.get(update.channel, ()):
                definitions[newcomer.name] = self.definition(newcomer)
        return definitions

    def joins(self) -> dict[str, str]:
        """The joins of new members' peers, each with the step that adds the organization."""
        joins = {}
        for update in self.updates:
            newcomer = self.organization(update.organization)
            signers = self.signers(update)
            if not update.joins or update.orderer or newcomer is None or not signers:
                continue
            for release in self.of_role(newcomer, "join"):
                if release.channel == update.channel:
                    joins[self.step_id(newcomer, release.name)] = self.step_id(signers[-1], update.release)
        return joins

    def definition(self, organization: Organization) -> ReleaseStep:
        """Bevel's genesis chart without channels and with one new organization: ``configtxgen -printOrg``."""
        peers = self.of_role(organization, "peer")
        values = {
            "global": self.globals(organization),
            "organizations": [{"name": organization.name, **self.describe_nodes(organization, "peer")}],
            # without orderers, so the settings for consensus are not used
            "consensus": "none",
            "channels": [],
            "add_new_org": True,
            "newOrgs": [{"name": organization.name}],
            "settings": {"generateGenesis": False, "removeConfigMapOnDelete": False},
        }
        name = f"{organization.name}-new-data"
        ref = ObjectRef("v1", "ConfigMap", name, self.namespace(organization))
        return self.release(
            organization,
            NamedRelease(DEFINITION, "genesis", "fabric-genesis"),
            values,
            (self.step_id(organization, peers[0].name),),
            produces=(Produced(ref, (name,), keep=True),),
            once=True,
            about=f"it describes {organization.name} for the channels that it joins",
        )


def _list_creations(planned: Sequence[Step], channel: str) -> list[str]:
    """The ids of the releases that create a channel."""
    releases = (step for step in planned if isinstance(step, ReleaseStep))
    return [step.id for step in releases if step.release == channel and step.chart in CREATION_CHARTS]


def _wait_for_removals(step: Step, removals: Mapping[str, str]) -> Step:
    """Approvals and batch settings need a majority of those who stay. A collection's next holder must also not get the
    private data of those who leave. `removals` has the last step that removes an organization, by channel."""
    if not isinstance(step, ReleaseStep):
        return step
    channel = ""
    if step.chart == "fabric-chaincode-approve":
        channel = step.values["channel"]["name"]
    elif step.chart == channel_update_chart.CHART:
        channel = step.values["update"]["channel"]
    return replace(step, needs=(*step.needs, removals[channel])) if channel in removals else step


def _drop_missing_needs(step: Step, planned_ids: Container[str], past: PermanentFacts) -> Step:
    """The namespace and the nodes of an organization that leaves exist, but are not in the plan."""
    places = [(one.cluster, namespace_of(past.applied, one)) for one, _ in past.leaving]
    prefixes = tuple(release_id(*place, "") for place in places)
    namespaces = {namespace_id(*place) for place in places}
    needs = (n for n in step.needs if n in planned_ids or not (n.startswith(prefixes) or n in namespaces))
    return replace(step, needs=tuple(needs))


def join_after_update(step: ReleaseStep, admitted: str) -> ReleaseStep:
    """A new member's peer joins after the update that adds its organization. The update contains the anchor peer, so
    the join needs none of the genesis' transactions (2.2) and sets no anchor."""
    needs = (*(need for need in step.needs if not need.startswith("handoff/anchor-tx/")), admitted)
    return revise_step(replace(step, needs=needs, files=()), {"peer": {"addnewOrgValue": True}})


def describe_update(update: Update) -> str:
    """What an update does and who signs it."""
    if isinstance(update, BatchUpdate):
        settings = ", ".join(f"{name} {value}" for name, value in update.batch if value is not None)
        return f"channel {update.channel} gets the batch settings {settings}, signed by {', '.join(update.signers)}"
    subject = f"{update.orderer} of {update.organization}" if update.orderer else update.organization
    group = "the orderers of" if update.orderer else "channel"
    return f"{subject} {'joins' if update.joins else 'leaves'} {group} {update.channel}, signed by {', '.join(update.signers)}"


def add_update_steps(network: Network, past: PermanentFacts, planned: Sequence[Step]) -> list[Step]:
    """`planned` with the updates of the channels' members."""
    return Updates(network, past).steps(planned) if channels_of(past).updates else list(planned)


def plan_batch_updates(network: Network, planned: Sequence[Step]) -> list[Step]:
    """The steps that give the channels their batch settings. A majority of the organizations with orderers signs."""
    signatures = Signatures(network)
    owners = tuple(organization.name for organization in signatures.orderers)
    signers = owners[: count_majority(len(owners))]
    steps: list[Step] = []
    for channel in channels(network):
        if channel.batch is None or channel.batch == Batch():
            continue
        # above the numbers of other updates
        number = 10**7 + zlib.crc32(_format_batch(channel.batch).encode()) % (9 * 10**7)
        update = BatchUpdate(channel.name, number, signers[0], joins=False, signers=signers, batch=channel.batch)
        steps += signatures.update(update, None, planned, None)
    return steps


def _format_batch(batch: Batch) -> str:
    """The stated settings as JSON, in the form of the group Orderer in a channel's configuration."""
    size = {
        "max_message_count": batch.max_messages,
        "preferred_max_bytes": batch.preferred_kib and batch.preferred_kib * 1024,
    }
    values: dict[str, Mapping[str, object]] = {"BatchTimeout": {"timeout": batch.timeout}, "BatchSize": size}
    return json.dumps(
        {name: {"value": {key: item for key, item in value.items() if item}} for name, value in values.items()}
    )
