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
from typing import Any

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import namespace_of
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import namespace_id, release_id
from bevel_tui.platforms.fabric import channel_update_chart, expected
from bevel_tui.platforms.fabric.channel_members import Update, majority
from bevel_tui.platforms.fabric.expected.pods import BEHAVIOURS
from bevel_tui.platforms.fabric.history import channels_of
from bevel_tui.platforms.fabric.names import channels, find_msp_id, list_stated_ids
from bevel_tui.platforms.fabric.settings import Batch
from bevel_tui.platforms.fabric.steps.containers import adapt_containers
from bevel_tui.platforms.fabric.steps.earlier_chart_forms import earlier_forms
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, ReleaseStep, Step

#: the release that describes an organization
DEFINITION = "definition"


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
        update_steps: list[Step] = []
        signers, newcomer = self.signers(update), self.organization(update.organization)
        if newcomer is None and update.joins:
            return []  # who came has left again without an update
        if update.orderer and update.joins and newcomer is not None and not self._has_orderer(newcomer, update.orderer):
            return []  # it has gone, and there was no majority to say so
        channel_step_ids = tuple(
            step.id
            for step in planned
            if isinstance(step, ReleaseStep)
            and step.release == update.channel
            and step.chart in ("fabric-osnadmin-channel-create", "fabric-channel-create")
        )
        previous_signing: ReleaseStep | None = None
        for index, signer in enumerate(signers):
            nodes = [*self.of_role(signer, "peer"), *self.of_role(signer, "orderer")]
            peer = nodes[0].name
            namespace = self.namespace(signer)
            needs = [self.step_id(signer, peer), *channel_step_ids, *((previous,) if previous else ())]
            update_values = {
                "channel": update.channel,
                "member": self.find_member(update),
                "joins": update.joins,
                "makes": previous_signing is None,
                "submits": index == len(signers) - 1,
            }
            if isinstance(update, BatchUpdate):
                update_values["batch"] = _format_batch(update.batch)
                # a peer can only join when the channel has a leader, which the update needs, too
                needs += [
                    self.step_id(signer, join.name)
                    for join in self.of_role(signer, "join")
                    if join.channel == update.channel
                ]
            if update.orderer:
                update_values |= {"leaver": update.orderer} if is_leaving else self._orderer_values(update)
                if previous_signing is None and update.joins:
                    needs.append(self.step_id(signer, update.orderer))
            if previous_signing is None and definition is not None and newcomer is not None and update.joins:
                handoff = self._hand_over_definition(definition, newcomer, signer)
                update_steps.append(handoff)
                needs.append(handoff.id)
                first = self.of_role(newcomer, "peer")[0].name
                update_values |= {
                    "definition": f"{update.organization}-new-data",
                    "anchor": self.address(newcomer, first, 7051),
                }
            elif previous_signing is not None:
                handoff = self._hand_over_update(update, signers[index - 1], signer, previous_signing)
                update_steps.append(handoff)
                needs.append(handoff.id)
                update_values["handed"] = f"{update.release}-handed"
            step = self._signing_step(update, signer, peer, update_values, tuple(dict.fromkeys(needs)), namespace)
            update_steps.append(step)
            previous_signing = step
        return update_steps

    def _has_orderer(self, organization: Organization, orderer: str) -> bool:
        return orderer in {release.name for release in self.of_role(organization, "orderer")}

    def _orderer_values(self, update: Update) -> dict[str, object]:
        """The orderer of an update, and the place of its certificate in its owner's namespace."""
        owner = self.organization(update.organization)
        if owner is None:
            return {}
        return {
            "orderer": self.address(owner, update.orderer, 7050),
            **({"certificate": f"{update.orderer}-tls"} if update.joins else {}),
        }

    def _signing_step(
        self,
        update: Update,
        signer: Organization,
        peer: str,
        update_values: dict[str, object],
        needs: tuple[str, ...],
        namespace: str,
    ) -> ReleaseStep:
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
            id=self.step_id(signer, name),
            cluster=signer.cluster,
            namespace=namespace,
            organization=signer.name,
            managed=signer.managed,
            needs=needs,
            release=name,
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

    def _hand_over_definition(
        self, definition: ReleaseStep, newcomer: Organization, signer: Organization
    ) -> HandoffStep:
        """Copy the new organization's description to the first signer."""
        name = f"{newcomer.name}-new-data"
        namespace = self.namespace(signer)
        return self.handoff(
            "definition",
            newcomer,
            ("ConfigMap", name),
            signer,
            name,
            None,
            (definition.id, namespace_id(signer.cluster, namespace)),
            keep=(name,),
            target_object=ObjectRef("v1", "ConfigMap", name, namespace),
        )

    def _hand_over_update(
        self, update: Update, source: Organization, target: Organization, previous_signing: ReleaseStep
    ) -> HandoffStep:
        """Copy the update with its signatures to the next signer."""
        name, namespace = update.release, self.namespace(target)
        return self.handoff(
            "update",
            source,
            ("ConfigMap", name),
            target,
            name,
            None,
            (previous_signing.id, namespace_id(target.cluster, namespace)),
            keep=(channel_update_chart.UPDATE_KEY,),
            target_object=ObjectRef("v1", "ConfigMap", f"{name}-handed", namespace),
        )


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

    def admitted(self) -> dict[tuple[str, str], str]:
        """The step after which an organization is a member of a channel, by (organization, channel)."""
        return {
            (update.organization, update.channel): self.step_id(self.signers(update)[-1], update.release)
            for update in self.updates
            if update.joins
            and not update.orderer
            and self.organization(update.organization) is not None
            and self.signers(update)
        }

    def steps(self, planned: Sequence[Step]) -> list[Step]:
        """`planned` without unnecessary steps of new members, and with the updates that add and remove members."""
        joins = self.joins()
        steps_by_id: dict[str, Step] = {}
        for step in planned:
            if isinstance(step, ReleaseStep) and step.id in joins:
                steps_by_id[step.id] = join_after_update(step, joins[step.id])
            elif not (isinstance(step, HandoffStep) and step.target_step in joins):
                steps_by_id[step.id] = step
        defined: dict[str, ReleaseStep] = {}
        for update in self.updates:
            newcomer = None if update.orderer else self.organization(update.organization)
            came = update.joins or update.organization not in channels_of(self.past).participants.get(
                update.channel, ()
            )
            if newcomer is not None and came:
                defined[newcomer.name] = self.definition(newcomer)
        steps_by_id |= {step.id: step for step in defined.values()}
        previous: dict[str, str] = {}
        removals: dict[str, str] = {}
        with_leaving = replace(self, network=self.past.add_leaving(self.network))
        for update in sorted(self.updates, key=lambda u: (u.channel, u.number)):
            is_leaving = self.organization(update.organization) is None
            steps = (self if update.state == "done" else with_leaving).update(
                update,
                None if update.orderer else defined.get(update.organization),
                planned,
                previous.get(update.channel),
                is_leaving=is_leaving,
            )
            steps_by_id |= {step.id: step for step in steps}
            if steps:
                previous[update.channel] = steps[-1].id
            if steps and not update.joins and (is_leaving or not update.orderer):
                removals[update.channel] = steps[-1].id
        planned_ids = {step.id for step in planned}
        return [
            _wait_for_removals(step, removals)
            if step.id in planned_ids
            else _drop_missing_needs(step, steps_by_id, self.past)
            for step in steps_by_id.values()
        ]

    def joins(self) -> dict[str, str]:
        """The joins of new members' peers, each with the step that adds the organization."""
        return {
            self.step_id(organization, release.name): admitted
            for (name, channel), admitted in self.admitted().items()
            if (organization := self.organization(name)) is not None
            for release in self.of_role(organization, "join")
            if release.channel == channel
        }

    def definition(self, organization: Organization) -> ReleaseStep:
        """Bevel's genesis chart without channels and with one new organization: ``configtxgen -printOrg``."""
        peers = self.of_role(organization, "peer")
        values = {
            "global": self.globals(organization),
            "organizations": [
                {
                    "name": organization.name,
                    "peers": [{"name": p.name, "peerAddress": self.address(organization, p.name, 7051)} for p in peers],
                }
            ],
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
    peer = {**step.values["peer"], "addnewOrgValue": True}
    needs = (*(need for need in step.needs if not need.startswith("handoff/anchor-tx/")), admitted)
    late = replace(step, values={**step.values, "peer": peer}, needs=needs, files=())
    forms = earlier_forms(late.chart, late.values, late.patches)
    return release_steps.finish_step(late, expected.manifests(late), BEHAVIOURS[late.chart], earlier=forms)


def describe_update(update: Update) -> str:
    """What an update does and who signs it."""
    if isinstance(update, BatchUpdate):
        settings = ", ".join(f"{name} {value}" for name, value in update.batch if value is not None)
        return f"channel {update.channel} gets the batch settings {settings}, signed by {', '.join(update.signers)}"
    subject = f"{update.orderer} of {update.organization}" if update.orderer else update.organization
    group = "the orderers of" if update.orderer else "channel"
    change = (
        f"{subject} joins {group} {update.channel}" if update.joins else f"{subject} leaves {group} {update.channel}"
    )
    return f"{change}, signed by {', '.join(update.signers)}"


def add_update_steps(network: Network, past: PermanentFacts, planned: Sequence[Step]) -> list[Step]:
    """`planned` with the updates of the channels' members."""
    return Updates(network, past).steps(planned) if channels_of(past).updates else list(planned)


def plan_batch_updates(network: Network, planned: Sequence[Step]) -> list[Step]:
    """The steps that give the channels their batch settings. A majority of the organizations with orderers signs."""
    signatures = Signatures(network)
    signers = tuple(organization.name for organization in signatures.orderers[: majority(signatures.orderers)])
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
    values: dict[str, dict[str, Any]] = {"BatchTimeout": {"timeout": batch.timeout}, "BatchSize": size}
    return json.dumps(
        {name: {"value": {key: item for key, item in value.items() if item}} for name, value in values.items()}
    )
