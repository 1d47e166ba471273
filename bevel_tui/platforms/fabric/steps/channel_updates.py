"""Plan the channel updates that add or remove organizations and orderers, or change a channel's batch settings.

A new organization installs Bevel's fabric-genesis chart in its own namespace, just to generate its part of the
configuration (``<org>-new-data``). That part goes to every signer, and each signer passes the update on to the
next. The new peers join afterwards. `channel_members` chooses the signers.

An external organization's definition comes from the preset instead, so each signer's release contains it.

New orderers join as followers and are then made consenters, one update at a time (see `ordering_changes`). An
organization that leaves the network signs with a final Job, which is removed along with its namespace.

New channels also get their batch settings through an update, unless several operators create them (`genesis_batches`).
"""

from __future__ import annotations

import json
import zlib
from collections.abc import Container, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import namespace_of, place_release
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.step_ids import namespace_id, release_id
from bevel_tui.platforms.fabric import chart_names
from bevel_tui.platforms.fabric.channel_members import Update, list_batch_signers
from bevel_tui.platforms.fabric.charts import channel_update_chart
from bevel_tui.platforms.fabric.configuration.outside_changes import BATCH
from bevel_tui.platforms.fabric.configuration.preset_differences import list_preset_addresses
from bevel_tui.platforms.fabric.history import ChannelHistory, get_channel_history
from bevel_tui.platforms.fabric.names import channels, find_msp_id, list_custom_msp_ids, list_partners
from bevel_tui.platforms.fabric.settings import Batch
from bevel_tui.platforms.fabric.steps.containers import adapt_containers
from bevel_tui.platforms.fabric.steps.orderer_joins import hand_over_root
from bevel_tui.platforms.fabric.steps.ordering_changes import list_admitted_owners, list_gated_joins
from bevel_tui.platforms.fabric.steps.release_builder import FabricView, msp_id, revise_step
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, ReleaseStep, Step

#: the release that generates a new organization's definition
DEFINITION = "definition"
CREATION_CHARTS = (chart_names.OSNADMIN, chart_names.CHANNEL_CREATE)
#: how long a new orderer may take for the blocks after the latest configuration block; its Job fails sooner if it stalls
_DOWNLOAD_SECONDS = 6 * 3600


@dataclass(frozen=True, slots=True)
class BatchUpdate(Update):
    """An update of a channel's batch settings. It is not recorded, because its number is derived from the settings."""

    batch: Batch = field(default_factory=Batch)


@dataclass(frozen=True, slots=True)
class AddressUpdate(Update):
    """An update that restores an organization's anchor peers or orderer endpoints. `key` names the setting."""

    key: str = ""
    addresses: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class Signatures(FabricView):
    """Plans the Jobs that create, sign and submit a channel update."""

    history: ChannelHistory

    def organization(self, name: str) -> Organization | None:
        """Return the organization with this name, or None if it is no longer in the network."""
        return next((o for o in self.network.organizations if o.name == name), None)

    def find_member(self, update: Update) -> str:
        """Return the MSP ID of the affected organization, falling back to the record if it has left the network."""
        return find_msp_id({**self.history.msp_ids, **list_custom_msp_ids(self.network)}, update.organization)

    def signers(self, update: Update) -> tuple[Organization, ...]:
        """Return the update's signers that are still in the network."""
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
        """Return the steps for all signers' Jobs and the handoffs between them. The last step submits the update.

        `is_leaving` means that the organization that owns the update's orderer is leaving the network.
        """
        if update.joins and not update.partner and not self._has_newcomer(update):
            return []
        earlier_ids = _list_creations(planned, update.channel) + ([previous] if previous else [])
        if update.partner and update.joins:
            earlier_ids += _list_anchor_updates(planned, update.channel)
        signers = self.signers(update)
        newcomer = self.organization(update.organization)
        steps: list[Step] = []
        if update.group and update.joins and newcomer is not None and signers:
            steps += self._plan_connection_check(update, newcomer, _list_creations(planned, update.channel))
            earlier_ids.append(steps[-1].id)
        for index, signer in enumerate(signers):
            values = {
                "channel": update.channel,
                "member": self.find_member(update),
                "joins": update.joins,
                "makes": index == 0,
                "submits": index == len(signers) - 1,
                **self._describe_change(update, is_leaving=is_leaving),
            }
            if self._has_left_ordering(update, signer):
                values["spent"] = True
            needs = [*earlier_ids, *self._list_own_needs(update, signer, makes=index == 0)]
            if index > 0:
                steps.append(self._hand_over_update(update, signers[index - 1], signer, steps[-1].id))
                needs.append(steps[-1].id)
                values["handed"] = f"{update.release}-handed"
            if update.joins and definition is not None and newcomer is not None:
                if update.group:
                    values["newcomer"] = newcomer.name
                else:
                    values["anchor"] = self.address(newcomer, self.of_role(newcomer, "peer")[0].name, 7051)
                if index == 0 or update.shares_definition:
                    handoff = self._hand_over_definition(definition, newcomer, signer)
                    steps.append(handoff)
                    needs.append(handoff.id)
                    values["definition"] = handoff.source.name
            sources = [self.founder] if self._is_later_owner(signer) else []
            sources += [newcomer] if newcomer is not None and "newcomer" in values else []
            if sources:
                values["roots"] = [source.name for source in sources]
                roots = [hand_over_root(self, source, signer) for source in sources]
                steps += roots
                needs += (root.id for root in roots)
            steps.append(self._plan_signing_step(update, signer, values, needs))
        return steps

    def _plan_connection_check(self, admission: Update, newcomer: Organization, needs: Sequence[str]) -> list[Step]:
        """Return the steps that prove that a newcomer reaches the orderers. Once admitted, it may have to sign a rollback."""
        # its own number, because that of an admission that never started is given to the next update
        check = replace(admission, number=_derive_number(f"connection{admission.number}"), signers=(newcomer.name,))
        values: dict[str, object] = {
            "channel": check.channel,
            "member": self.find_member(check),
            "makes": True,
            "submits": False,
            "connection": True,
        }
        roots = [hand_over_root(self, self.founder, newcomer)] if self._is_later_owner(newcomer) else []
        if roots:
            values["roots"] = [self.founder.name]
        step = self._plan_signing_step(check, newcomer, values, [*needs, *(root.id for root in roots)])
        return [*roots, replace(step, about=f"it checks that {newcomer.name} reaches the orderers of {check.channel}")]

    def _is_later_owner(self, signer: Organization) -> bool:
        """Return whether a signer's own orderers may not be consenters yet, so that its Jobs also try the founder's."""
        is_admitted = signer.name in list_admitted_owners(self.history) and signer.name != self.founder.name
        return is_admitted and bool(self.of_role(signer, "orderer"))

    def _has_newcomer(self, update: Update) -> bool:
        """Return whether the joining organization or orderer is still in the network.

        It may have been removed again without a channel update. This happens to an orderer when there is no majority to
        sign its removal.
        """
        owner = self.organization(update.organization)
        if owner is None:
            return False
        orderers = [release.name for release in self.of_role(owner, "orderer")]
        if update.group:
            return bool(orderers)
        return not update.orderer or update.orderer in orderers

    def _has_left_ordering(self, update: Update, signer: Organization) -> bool:
        """Return whether the signer of a finished change to the Orderer group may no longer read the channel."""
        if update.kind == "member" or update.is_awaited:
            return False
        return signer.name not in self.history.list_ordering_organizations(update.channel)

    def _list_own_needs(self, update: Update, signer: Organization, *, makes: bool) -> list[str]:
        """Return the IDs of the signer's own steps that its Job must wait for."""
        if isinstance(update, BatchUpdate | AddressUpdate):
            # the update needs a leader, and a successful peer join proves that the channel has one
            joins = self.of_role(signer, "join")
            return [self.step_id(signer, join.name) for join in joins if join.channel == update.channel]
        # without the orderer's own organization the run is refused, but it has to be planned first
        if makes and update.orderer and update.joins and signer.name == update.organization:
            return [self.step_id(signer, update.orderer)]
        return []

    def _describe_change(self, update: Update, *, is_leaving: bool) -> dict[str, object]:
        """Return the chart values for the change: the batch settings, a partner's definition, or an orderer."""
        if update.partner:
            return self._describe_partner(update)
        if isinstance(update, BatchUpdate):
            return {"batch": _format_batch(update.batch)}
        if isinstance(update, AddressUpdate):
            return _format_addresses(update)
        if update.kind == "consenter" and not update.joins:
            is_last = self._is_last_removal(update)
            return {"leaver": update.orderer, "last": is_last, "ownerSigns": update.organization in update.signers}
        owner = self.organization(update.organization)
        if update.group:
            return {"admission": True, "orderers": self._list_addresses(owner) if update.joins else []}
        if update.kind == "endpoints":
            # a departing organization may be cut off, which must not prevent its removal
            addresses = [] if is_leaving else self._list_addresses(owner)
            return {"endpoints": True, "orderers": addresses, "optional": is_leaving}
        if not update.orderer or owner is None:
            return {}
        return {
            "orderer": self.address(owner, update.orderer, 7050),
            "certificate": f"{update.orderer}-tls",
            "leaving": [one.orderer for one in self._list_later(update) if one.orderer and not one.joins],
        }

    def _list_addresses(self, owner: Organization | None) -> list[str]:
        return [self.address(owner, one.name, 7050) for one in self.of_role(owner, "orderer")] if owner else []

    def _list_later(self, update: Update) -> list[Update]:
        return [one for one in self.history.updates if one.channel == update.channel and one.number > update.number]

    def _is_last_removal(self, update: Update) -> bool:
        """Return whether a consenter's removal also takes its organization out of the Orderer group."""
        owner = update.organization
        if any(one.organization == owner and (one.orderer or one.group) for one in self._list_later(update)):
            return False
        return owner not in self.history.list_ordering_organizations(update.channel)

    def _describe_partner(self, update: Update) -> dict[str, object]:
        if not update.joins:
            return {"spent": update.is_spent}
        partner = list_partners(self.network).get(update.organization)
        group = {} if update.is_spent or partner is None else partner.definition.build_group(partner.anchor_peer)
        return {"spent": update.is_spent, "definition": f"{update.release}-partner", "partner": json.dumps(group)}

    def _plan_signing_step(
        self, update: Update, signer: Organization, update_values: dict[str, object], needs: Sequence[str]
    ) -> ReleaseStep:
        peer = [*self.of_role(signer, "peer"), *self.of_role(signer, "orderer")][0].name
        namespace = self.namespace(signer)
        orderers = self.orderer_addresses(signer)
        if self._is_later_owner(signer):
            orderers += self.orderer_addresses(self.founder)
        is_downloading = "certificate" in update_values and update.organization == signer.name
        if is_downloading:
            update_values = {**update_values, "admin": f"{update.orderer}.{namespace}:7055"}
        values = {
            "global": self.globals(signer, proxy=False),
            "update": update_values,
            "peer": {
                "address": self.address(signer, peer, 7051),
                "localMspId": msp_id(signer),
                "ordererAddress": orderers[0],
                **({"otherOrderers": orderers[1:]} if orderers[1:] else {}),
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
            waits_up_to=_DOWNLOAD_SECONDS if is_downloading else 0,
            about=describe_update(update),
        )
        behaviour = channel_update_chart.behaviours[channel_update_chart.CHART]
        step = release_steps.finish_step(step, channel_update_chart.manifests(step), behaviour)
        return adapt_containers(self.network, signer, step)

    def _hand_over_definition(
        self, definition: ReleaseStep, newcomer: Organization, signer: Organization
    ) -> HandoffStep:
        """Return the handoff that copies a new organization's definition to a signer."""
        name = f"{newcomer.name}-new-data"
        return self.copy_to_namespace("definition", newcomer, ("ConfigMap", name), signer, name, definition.id, name)

    def _hand_over_update(self, update: Update, source: Organization, target: Organization, need: str) -> HandoffStep:
        """Return the handoff that copies the partly signed update to the next signer."""
        name = update.release
        key = channel_update_chart.UPDATE_KEY
        handoff = self.copy_to_namespace("update", source, ("ConfigMap", name), target, name, need, key)
        return replace(handoff, target_object=ObjectRef("v1", "ConfigMap", f"{name}-handed", self.namespace(target)))


@dataclass(frozen=True, slots=True)
class Updates(Signatures):
    """Plans the channel updates of an existing network, once all other steps are planned."""

    recorded_state: PermanentFacts

    @property
    def updates(self) -> list[Update]:
        """The recorded updates for the channels that are in the preset."""
        names = {channel.name for channel in channels(self.network)}
        return [update for update in self.history.updates if update.channel in names]

    def steps(self, planned: Sequence[Step]) -> list[Step]:
        """Return `planned` plus the steps that add and remove members, and minus the steps that new members don't need."""
        joins = self.joins()
        steps_by_id: dict[str, Step] = {}
        for step in planned:
            if isinstance(step, ReleaseStep) and step.id in joins:
                steps_by_id[step.id] = join_after_update(step, joins[step.id])
            elif not (isinstance(step, HandoffStep) and step.target_step in joins):
                steps_by_id[step.id] = step
        late_ids = {*joins, *list_gated_joins(self, self.history)}
        absent = self.recorded_state.absent
        update_steps, removals = self._plan_updates(
            [step for step in planned if step.id not in late_ids and step.organization not in absent]
        )
        steps_by_id |= {step.id: step for step in update_steps}
        planned_ids = {step.id for step in planned}
        return [
            _wait_for_removals(step, removals)
            if step.id in planned_ids
            else _drop_missing_needs(step, steps_by_id, self.recorded_state)
            for step in steps_by_id.values()
        ]

    def _plan_updates(self, planned: Sequence[Step]) -> tuple[list[Step], dict[str, str]]:
        """Return the steps of all updates, and the ID of each channel's last step that chaincodes wait for."""
        definitions = self._define_newcomers()
        all_steps: list[Step] = [*definitions.values()]
        previous: dict[str, str] = {}
        removals: dict[str, str] = {}
        with_leaving = replace(self, network=self.recorded_state.add_leaving(self.network))
        for update in sorted(self.updates, key=lambda update: (update.channel, update.number)):
            planner = self if update.state == "done" else with_leaving
            has_definition = update.kind == "member" or update.shares_definition
            definition = definitions.get(update.organization) if has_definition else None
            is_leaving = self.organization(update.organization) is None
            steps = planner.update(update, definition, planned, previous.get(update.channel), is_leaving=is_leaving)
            if not steps:
                continue
            all_steps += steps
            previous[update.channel] = steps[-1].id
            if update.partner or update.is_awaited or (not update.joins and (is_leaving or update.kind == "member")):
                removals[update.channel] = steps[-1].id
        return all_steps, removals

    def _define_newcomers(self) -> dict[str, ReleaseStep]:
        """Return the definition step of each organization that joined a channel after its creation, keyed by name."""
        definitions = {}
        for update in self.updates:
            newcomer = self.organization(update.organization)
            if newcomer is None:
                continue
            if update.kind == "member":
                is_needed = update.joins or newcomer.name not in self.history.participants.get(update.channel, ())
            else:
                is_needed = update.shares_definition and self._has_newcomer(update)
            if is_needed:
                definitions[newcomer.name] = self.definition(newcomer)
        return definitions

    def joins(self) -> dict[str, str]:
        """Map the ID of each new member's join step to the ID of the step that adds its organization to the channel."""
        joins = {}
        for update in self.updates:
            newcomer = self.organization(update.organization)
            signers = self.signers(update)
            if not update.joins or update.kind != "member" or newcomer is None or not signers:
                continue
            for release in self.of_role(newcomer, "join"):
                if release.channel == update.channel:
                    joins[self.step_id(newcomer, release.name)] = self.step_id(signers[-1], update.release)
        return joins

    def definition(self, organization: Organization) -> ReleaseStep:
        """Return the step that generates a new organization's definition with ``configtxgen -printOrg``.

        It installs Bevel's genesis chart with just that organization and no channels.
        """
        node = [*self.of_role(organization, "peer"), *self.of_role(organization, "orderer")][0]
        values = {
            "global": self.globals(organization),
            "organizations": [{"name": organization.name, **self.describe_nodes(organization, "peer")}],
            # there are no orderers, so the consensus settings are unused
            "consensus": "none",
            "channels": [],
            "add_new_org": True,
            "newOrgs": [{"name": organization.name}],
            "settings": {"generateGenesis": False, "removeConfigMapOnDelete": False},
        }
        name = f"{organization.name}-new-data"
        # a rollback removes the release of an organization that only needed it for the Orderer group
        is_kept = any(one.kind == "member" and one.organization == organization.name for one in self.history.updates)
        ref = ObjectRef("v1", "ConfigMap", name, self.namespace(organization))
        return self.release(
            organization,
            NamedRelease(DEFINITION, "genesis", chart_names.GENESIS),
            values,
            (self.step_id(organization, node.name),),
            produces=(Produced(ref, (name,), keep=is_kept),),
            once=True,
            about=f"it generates the definition that {organization.name} needs to join channels",
        )


def _list_creations(planned: Sequence[Step], channel: str) -> list[str]:
    """Return the step IDs of the releases that create a channel."""
    releases = (step for step in planned if isinstance(step, ReleaseStep))
    return [step.id for step in releases if step.release == channel and step.chart in CREATION_CHARTS]


def _list_anchor_updates(planned: Sequence[Step], channel: str) -> list[str]:
    """Return the IDs of the steps that join a channel and may set an anchor peer, which an admission would invalidate."""
    joins = (step for step in planned if isinstance(step, ReleaseStep) and step.chart == chart_names.CHANNEL_JOIN)
    return [step.id for step in joins if step.values["peer"]["channelName"] == channel]


def _wait_for_removals(step: Step, removals: Mapping[str, str]) -> Step:
    """Make an approval or batch update wait until the departing organizations have been removed from its channel.

    Both kinds of step need a majority of the remaining members. In addition, an organization that is being added to a
    collection must not receive the private data of the departing ones. `removals` maps each channel to its last step
    that removes an organization, changes the orderers, or admits a partner, which must be a member before a collection
    can name it.
    """
    if not isinstance(step, ReleaseStep):
        return step
    channel = ""
    if step.chart == chart_names.APPROVE:
        channel = step.values["channel"]["name"]
    elif step.chart == channel_update_chart.CHART:
        channel = step.values["update"]["channel"]
    return replace(step, needs=(*step.needs, removals[channel])) if channel in removals else step


def _drop_missing_needs(step: Step, planned_ids: Container[str], recorded_state: PermanentFacts) -> Step:
    """Drop dependencies on a departing organization's namespace and nodes, which exist but are not in the plan."""
    places = [(one.cluster, namespace_of(recorded_state.applied, one)) for one, _ in recorded_state.leaving]
    prefixes = tuple(release_id(*place, "") for place in places)
    namespaces = {namespace_id(*place) for place in places}
    needs = (n for n in step.needs if n in planned_ids or not (n.startswith(prefixes) or n in namespaces))
    return replace(step, needs=tuple(needs))


def join_after_update(step: ReleaseStep, admitted: str) -> ReleaseStep:
    """Make a new member's join step wait for the update that adds its organization.

    The update already sets the anchor peer, so the join step doesn't set it. In Fabric 2.2, the step therefore doesn't
    need the genesis Job's transactions either.
    """
    needs = (*(need for need in step.needs if not need.startswith("handoff/anchor-tx/")), admitted)
    return revise_step(replace(step, needs=needs, files=()), {"peer": {"addnewOrgValue": True}})


def describe_update(update: Update) -> str:
    """Describe what an update does and who signs it, for display in the plan."""
    if update.is_spent:
        return f"its Job changes nothing, because the update for {update.organization} was already made"
    signers = ", ".join(update.signers)
    if isinstance(update, BatchUpdate):
        settings = ", ".join(f"{name} {value}" for name, value in update.batch if value is not None)
        return f"channel {update.channel} gets the batch settings {settings}, signed by {signers}"
    if isinstance(update, AddressUpdate):
        return f"channel {update.channel} lists {', '.join(update.addresses)} again, signed by {signers}"
    verb = "joins" if update.joins else "leaves"
    if update.kind == "endpoints":
        names = ", ".join(update.endpoints or ()) or "none"
        return f"of the orderers of {update.organization}, channel {update.channel} sends clients to {names}"
    if update.group:
        return f"{update.organization} {verb} the ordering organizations of {update.channel}, signed by {signers}"
    if update.orderer:
        return f"{update.organization}/{update.orderer} {verb} the orderers of {update.channel}, signed by {signers}"
    return f"{update.organization} {verb} channel {update.channel}, signed by {signers}"


def add_update_steps(network: Network, recorded_state: PermanentFacts, planned: Sequence[Step]) -> list[Step]:
    """Return `planned` with the steps for the channels' membership updates added."""
    history = get_channel_history(recorded_state)
    return Updates(network, history, recorded_state).steps(planned) if history.updates else list(planned)


def plan_batch_updates(signatures: Signatures, planned: Sequence[Step]) -> list[Step]:
    """Return the steps that apply the channels' batch settings, signed by a majority of the orderer organizations."""
    restored = signatures.history.restored
    steps: list[Step] = []
    for channel in channels(signatures.network):
        signers = signatures.history.batch_signers.get(channel.name, list_batch_signers(signatures.network))
        if channel.batch is None or channel.batch == Batch():
            continue
        is_from_genesis = channel.batch == signatures.history.genesis_batches.get(channel.name)
        if is_from_genesis and f"{channel.name}/{BATCH}" not in restored:
            continue
        number = _derive_number(f"{_format_batch(channel.batch)}{restored.get(f'{channel.name}/{BATCH}', '')}")
        update = BatchUpdate(channel.name, number, signers[0], joins=False, signers=signers, batch=channel.batch)
        steps += signatures.update(update, None, planned, None)
    return steps


def plan_address_updates(signatures: Signatures, planned: Sequence[Step]) -> list[Step]:
    """Return the steps that restore anchor peers and orderer endpoints. Each organization signs for its own."""
    network = signatures.network
    restored = signatures.history.restored
    steps: list[Step] = []
    for channel in channels(network) if restored else ():
        for key, (organization, addresses) in list_preset_addresses(network, channel.name).items():
            suffix = restored.get(f"{channel.name}/{key}")
            if suffix is not None:
                name = organization.name
                number = _derive_number(f"{key}{suffix}")
                update = AddressUpdate(channel.name, number, name, False, (name,), key=key, addresses=tuple(addresses))
                steps += signatures.update(update, None, planned, None)
    return steps


def wait_for_restorations(steps: Sequence[Step], updates: Sequence[Step], restored: Iterable[str]) -> list[Step]:
    """Make approvals wait for the `updates` of a channel with restored settings, without which no block may arrive."""
    names = {key.partition("/")[0] for key in restored}
    waiting = list(steps)
    for update in updates:
        if isinstance(update, ReleaseStep) and update.values["update"]["submits"]:
            channel = update.values["update"]["channel"]
            waiting = (
                [_wait_for_removals(step, {channel: update.id}) for step in waiting] if channel in names else waiting
            )
    return waiting


def _derive_number(text: str) -> int:
    """Return a number for an update that is high enough not to collide with those of the recorded updates."""
    return 10**7 + zlib.crc32(text.encode()) % (9 * 10**7)


def _format_addresses(update: AddressUpdate) -> dict[str, object]:
    """Format the path of the value in a channel's configuration, and its content, as JSON."""
    group, msp, name = update.key.split("/")
    value: dict[str, object] = {"addresses": update.addresses}
    if name == "AnchorPeers":
        peers = (address.rpartition(":") for address in update.addresses)
        value = {"anchor_peers": [{"host": host, "port": int(port)} for host, _, port in peers]}
    return {"path": json.dumps(["groups", group, "groups", msp, "values", name]), "addresses": json.dumps(value)}


def _format_batch(batch: Batch) -> str:
    """Format the specified batch settings as JSON, structured like the Orderer group of a channel's configuration."""
    size = {
        "max_message_count": batch.max_messages,
        "preferred_max_bytes": batch.preferred_kib and batch.preferred_kib * 1024,
    }
    values: dict[str, Mapping[str, object]] = {"BatchTimeout": {"timeout": batch.timeout}, "BatchSize": size}
    return json.dumps(
        {name: {"value": {key: item for key, item in value.items() if item}} for name, value in values.items()}
    )
