"""Plan the steps that bring a Besu ledger's validators and peers in line with the preset, across all clusters.

The genesis contains the founder's initial validators and those added by `founding`. Every other node generates its keys
in its own namespace, and two Jobs in each organization do the rest:

- First, ``announce-validators`` waits until the organization's validators have synced the ledger, and writes their
  addresses and enodes to a ConfigMap. Handoffs copy the ConfigMap to the other organizations.
- Then ``admit-validators`` adds all validators to the organization's peer list, so that no cluster depends on the
  founder's, and has the organization's nodes vote. Nodes only accept that request from inside their own cluster.

Each Job votes for the complete desired set and Besu counts the votes, so the organizations can deploy in any order and
may have different operators. If the allowlist is enabled, ``announce-nodes`` and ``admit-nodes`` do the same for all
nodes, without voting.

With several operators, the wait for the ledger would cost another round of bundles, because a node cannot sync until
another operator has admitted it. So the validators are announced early, and each voter holds back its vote until it has
seen the candidate at its own head. A single operator keeps the wait: an announcement that never succeeded proves that
nobody can have voted, which lets the next preset drop those validators (`ethereum.history.settle`).
"""

from __future__ import annotations

import json
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from bevel_tui.platforms.besu import membership_chart
from bevel_tui.platforms.besu.history import BesuHistory
from bevel_tui.platforms.besu.membership_chart import CHART, NODES_KEY, OWN_VARIABLE, name_variable
from bevel_tui.platforms.besu.versions import read_settings
from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import (
    domain_of,
    founder,
    identify_release,
    name_account,
    namespace_of,
    place_handoff,
    place_release,
)
from bevel_tui.platforms.common.service_names import choose_service_suffix
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.common.step_ids import dns_step_id, handoff_id
from bevel_tui.platforms.ethereum.consensus_limits import idle_period
from bevel_tui.platforms.ethereum.names import besu_roles, list_validators, releases
from bevel_tui.platforms.ethereum.rpc_interfaces import ADMINISTRATION_PORT, HTTP_PORT
from bevel_tui.platforms.ethereum.validator_votes import METHODS
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.steps import HandoffStep, ObjectRef, Produced, ReleaseStep, Step, StepNeed

_LIST_METHODS = {
    "qbft": "qbft_getValidatorsByBlockNumber",
    "ibft2": "ibft_getValidatorsByBlockNumber",
    "clique": "clique_getSigners",
}
#: extra time, on top of the step's timeout, for a joining organization's validators to sync the ledger
_DOWNLOAD_SECONDS = 600
#: The announcement tells the voters how it was made, so a change of operators is no reason to repeat it.
_EARLY_VARIABLE = "IS_EARLY"


def plan_membership(
    network: Network, peak_validator_counts: Mapping[str, int], history: BesuHistory, absent: Collection[str] = ()
) -> list[Step]:
    """Plan the announcement and admission steps of all organizations.

    `peak_validator_counts` maps each organization to the highest number of validators it has ever had. It is empty as
    long as all validators are in the genesis. No step waits for the `absent` organizations' votes.
    """
    steps: list[Step] = []
    if read_settings(network).node_allowlist:
        steps += _AdmissionRound(network, "nodes", peak_validator_counts, absent=absent).plan()
    if peak_validator_counts:
        steps += _AdmissionRound(network, "validators", peak_validator_counts, history, absent).plan()
    return steps


@dataclass(frozen=True)
class _AdmissionRound:
    """Plans the Jobs that announce and admit either all nodes or only the validators."""

    network: Network
    subject: Literal["nodes", "validators"]
    peak_validator_counts: Mapping[str, int]
    history: BesuHistory = field(default_factory=BesuHistory)
    absent: Collection[str] = ()

    def plan(self) -> list[Step]:
        deployed = [organization for organization in self.network.organizations if organization.state == "new"]
        sources = [
            source for source in deployed if self.subject == "nodes" or source.name in self.peak_validator_counts
        ]
        # member organizations already know the founder's nodes
        organizations = deployed if len(sources) > 1 else sources
        steps: list[Step] = [self._plan_announcement(source) for source in sources]
        admissions = []
        for organization in organizations:
            others = [source for source in sources if source is not organization]
            handoffs = [self._plan_handoff(source, organization) for source in others]
            steps += handoffs
            admissions.append(self._plan_admission(organization, others, handoffs, is_source=organization in sources))
        return [*steps, *self._choose_waits(organizations, admissions)]

    def _choose_waits(
        self, organizations: Sequence[Organization], admissions: Sequence[ReleaseStep]
    ) -> list[ReleaseStep]:
        """Return the admission steps, changed so that they only wait for their Jobs where necessary."""
        if all(organization.managed for organization in organizations):
            # Only the last step waits for the votes, so that other tools can install the releases sequentially.
            first, *others = sorted(admissions, key=lambda step: step.organization in self.absent)
            voting_ids = [step.id for step in others if step.organization not in self.absent]
            return [*map(without_wait, others), replace(first, needs=(*first.needs, *voting_ids))]
        # Other operators vote whenever they deploy. `confirm_departures` keeps a validator until it is voted out.
        return list(map(without_wait, admissions))

    def _list_nodes(self, organization: Organization) -> list[NamedRelease]:
        return list(releases(self.network, organization)[1:])

    def _list_wanted(self, organization: Organization) -> list[NamedRelease]:
        return [node for node in self._list_nodes(organization) if self.subject == "nodes" or node.role == "validator"]

    def _make_set_name(self, organization: Organization) -> str:
        """Return a name that identifies the set of announced nodes.

        The name changes whenever the set does, so that outdated announcements and bundles are ignored.
        """
        roles = besu_roles(organization)
        return f"{roles.validators}-validators" + (f"-{roles.members}-members" if self.subject == "nodes" else "")

    def _list_removed_validators(self, organization: Organization) -> list[NamedRelease]:
        """Return the validators that an organization has removed. They keep running until they are voted out."""
        most = list_validators(self.network, organization, self.peak_validator_counts.get(organization.name, 0))
        return list(most[besu_roles(organization).validators :])

    def _get_hostname(self, organization: Organization, node: NamedRelease) -> str:
        """Return the hostname in a node's enode URL. [besu-node/templates/_helpers.tpl]"""
        if self.network.gateway.type != "none":
            return f"{node.name}.{domain_of(self.network, organization)}"
        name = full_name(node.chart, node.name)
        return f"{name}-0.{name}.{namespace_of(self.network, organization)}.{choose_service_suffix(self.network)}"

    def _list_needs(self, organization: Organization) -> tuple[str, ...]:
        """Return the IDs of the steps that must finish before an organization's Jobs start.

        The Jobs that admit nodes to the allowlist wait for the genesis release instead of the nodes, because a node has
        no peers until it is admitted.
        """
        genesis, *nodes = releases(self.network, organization)
        earlier = [genesis] if self.subject == "nodes" else nodes
        return (
            *(identify_release(self.network, organization, release.name) for release in earlier),
            dns_step_id(organization.cluster),
        )

    def _plan_announcement(self, organization: Organization) -> ReleaseStep:
        wanted = self._list_wanted(organization)
        nodes = [
            {
                "name": node.name,
                "host": self._get_hostname(organization, node),
                "addressMap": f"{full_name(node.chart, node.name)}-address",
                "isWanted": node in wanted,
            }
            for node in (*wanted, *self._list_removed_validators(organization))
        ]
        environment = {
            "ANNOUNCEMENT": f"besu-own-{self.subject}",
            "NODES": json.dumps(nodes),
            "SET_NAME": self._make_set_name(organization),
            "SYNCED_URLS": join_urls(self.network, organization, wanted) if self.subject == "validators" else "",
        }
        is_early = self.subject == "validators" and not all(one.managed for one in self.network.organizations)
        if is_early:
            environment[_EARLY_VARIABLE] = "yes"
        about = f"publish the addresses of the {self.subject} of {organization.name}"
        step = self._plan_job(organization, "announce", {"environment": environment}, environment["ANNOUNCEMENT"])
        announcement = replace(step.produces[0], awaited=(environment["SET_NAME"],))
        has_to_download = bool(environment["SYNCED_URLS"]) and organization.name != founder(self.network).name
        waits_up_to = _DOWNLOAD_SECONDS if has_to_download and not is_early else 0
        step = replace(step, about=about, produces=(announcement,), waits_up_to=waits_up_to)
        if is_early:
            step = replace(step, incidental_values=(f"environment.{_EARLY_VARIABLE}",))
        return finish_job(replace(step, finishes_after=self._list_awaited_releases(organization)))

    def _list_awaited_releases(self, organization: Organization) -> tuple[str, ...]:
        """Return the releases that give an announcement its nodes' keys, or admit its validators so that they can sync."""
        network = self.network
        if self.subject == "nodes":
            return tuple(identify_release(network, organization, node.name) for node in self._list_nodes(organization))
        if not read_settings(network).node_allowlist:
            return ()
        return tuple(identify_release(network, each, "admit-nodes") for each in network.organizations)

    def _plan_handoff(self, source: Organization, target: Organization) -> HandoffStep:
        namespace = namespace_of(self.network, source)
        return HandoffStep(
            id=handoff_id(self._make_set_name(source), source.name, target.name),
            **place_handoff(self.network, source, target),
            needs=(identify_release(self.network, source, f"announce-{self.subject}"),),
            estimate=0.2,
            source=ObjectRef("v1", "ConfigMap", f"besu-own-{self.subject}", namespace),
            key=NODES_KEY,
            target_step=identify_release(self.network, target, f"admit-{self.subject}"),
            target_file=f"files/{source.name}.json",
        )

    def _plan_admission(
        self,
        organization: Organization,
        others: Sequence[Organization],
        handoffs: Sequence[HandoffStep],
        *,
        is_source: bool,
    ) -> ReleaseStep:
        """Plan the Job that admits the announced nodes in one organization.

        `handoffs` deliver the announcements of the `others`. `is_source` is true if this organization also has an
        announcement.
        """
        sources = {name_variable(index): source for index, source in enumerate(others)}
        needs = [handoff.id for handoff in handoffs]
        if is_source:
            sources[OWN_VARIABLE] = organization
            needs.insert(0, identify_release(self.network, organization, f"announce-{self.subject}"))
        environment = self._build_admission_environment(organization, sources)
        values = {"environment": environment, "ownAnnouncement": f"besu-own-{self.subject}" if is_source else ""}
        step = self._plan_job(organization, "admit", values, environment["KNOWN"])
        step = replace(
            step,
            needs=(*step.needs, *needs),
            waits=self._wait_for_names(organization, others),
            files=tuple(str(handoff.target_file) for handoff in handoffs),
            waits_up_to=self._estimate_votes() if self.subject == "validators" else 0,
            about="connect to the nodes of the preset" if self.subject == "nodes" else "vote on the validators",
        )
        return finish_job(step)

    def _build_admission_environment(
        self, organization: Organization, sources: Mapping[str, Organization]
    ) -> dict[str, str]:
        """Return the admission Job's environment. `sources` maps each announcement's variable to its organization."""
        consensus = read_settings(self.network).with_genesis_settings().consensus
        nodes = [*self._list_nodes(organization), *self._list_removed_validators(organization)]
        announcements = [{"variable": name, "hosts": self._map_hosts(owner)} for name, owner in sources.items()]
        leavers = [{"name": name, "address": address} for address, name in sorted(self.history.leavers.items())]
        if leavers:  # the script votes out the announced nodes that have no host
            announcements.append({"variable": "LEAVERS", "hosts": {}})
        return {
            "SOURCES": json.dumps(announcements),
            **({"LEAVERS": json.dumps(leavers)} if leavers else {}),
            "KNOWN": f"besu-known-{self.subject}",
            "URLS": join_urls(self.network, organization, nodes),
            "LIST_METHOD": _LIST_METHODS[consensus],
            "VOTE_METHOD": METHODS["besu", consensus] if self.subject == "validators" else "",
            # the script ignores it, but without it, a Job that has it would run again
            **({"REPETITION": str(self.history.repeated_votes)} if self.history.repeated_votes else {}),
        }

    def _wait_for_names(self, organization: Organization, others: Sequence[Organization]) -> tuple[StepNeed, ...]:
        """Return the conditions that wait for the DNS names of the other organizations' nodes.

        The names must exist first, because Besu resolves a peer's name only once.
        """
        names = tuple(host for source in others for host in self._map_hosts(source).values())
        if self.network.gateway.type == "none" or not names:
            return ()
        return (StepNeed(dns_step_id(organization.cluster), "resolved", names=names),)

    def _estimate_votes(self) -> float:
        """Estimate the worst-case voting time in seconds.

        Each block carries one vote, and a change needs a vote from each proposer.
        """
        validators = sum(self.peak_validator_counts.values())
        return validators * validators / 2 * idle_period(read_settings(self.network))

    def _map_hosts(self, organization: Organization) -> dict[str, str]:
        return {node.name: self._get_hostname(organization, node) for node in self._list_wanted(organization)}

    def _plan_job(
        self, organization: Organization, action: str, values: Mapping[str, object], product: str
    ) -> ReleaseStep:
        release = f"{action}-{self.subject}"
        needs = self._list_needs(organization)
        step = plan_job(self.network, organization, release, values, needs)
        return replace(step, produces=(Produced(ObjectRef("v1", "ConfigMap", product, step.namespace), (NODES_KEY,)),))


def join_urls(network: Network, organization: Organization, nodes: Sequence[NamedRelease]) -> str:
    """Return the space-separated URLs at which the organization's Jobs can call any RPC method on these nodes."""
    namespace = namespace_of(network, organization)
    port = ADMINISTRATION_PORT if organization.is_closed else HTTP_PORT
    return " ".join(f"http://{full_name(node.chart, node.name)}.{namespace}:{port}" for node in nodes)


def plan_job(
    network: Network,
    organization: Organization,
    release: str,
    values: Mapping[str, object],
    needs: tuple[str, ...],
) -> ReleaseStep:
    """Plan a release of `membership_chart`.

    The release name must start with the action. Pass the result to `finish_job`.
    """
    placement = shared_chart_values.placement_values(network)
    global_values = {"serviceAccountName": name_account(network), **({"placement": placement} if placement else {})}
    action = release.partition("-")[0]
    return ReleaseStep(
        **place_release(network, organization, release),
        needs=needs,
        chart=CHART,
        chart_version=membership_chart.VERSION,
        origin="own",
        values=shared_chart_values.with_images(network, {"global": global_values, "action": action, **values}),
        rerun=True,
    )


def finish_job(step: ReleaseStep) -> ReleaseStep:
    """Return the step with its expected objects filled in."""
    return release_steps.finish_step(step, membership_chart.manifests(step), membership_chart.behaviours[CHART])


def without_wait(step: ReleaseStep) -> ReleaseStep:
    """Return a step that finishes as soon as its Job has written its output, leaving the Job running in the background."""
    return replace(step, waits_up_to=0, later=tuple(expected.ref for expected in step.expects))
