"""Model the validator set of a Besu or GoQuorum ledger, which changes through votes (no I/O)."""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Mapping
from dataclasses import replace
from functools import partial

from bevel_tui.platforms.common.membership import Member, Membership, list_nodes
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum.consensus_limits import quorum
from bevel_tui.platforms.ethereum.history import (
    LIST_NAME,
    count_voting,
    has_recorded_sets,
    list_failed_leavers,
    list_validator_sets,
)
from bevel_tui.platforms.ethereum.names import list_validators
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network, Organization

#: the name of the list, and the ``--allow-destructive`` value that overrides the recorded validators
VALIDATORS = LIST_NAME
#: any node can be voted in as a validator
ROLES = ("validator", "member")
VOTE_OUT_FIRST = "set its validators to 0 and deploy first, so that they are voted out while still running"
_RESUME_FIRST = "first deploy the previous preset, because a vote needs new blocks"
_ADVICE = "first vote out the validators that were voted in manually, or keep more nodes"


def list_memberships(recorded_state: PermanentFacts, wanted: Network) -> Iterator[Membership]:
    """Yield the validators that vote on a removal, and those that create blocks afterwards."""
    if recorded_state.applied.platform.joins_chain:
        yield _describe_joined_validators(read_settings(recorded_state.applied).consensus)
        return
    staying = {organization.name for organization in wanted.organizations}
    first = founder(recorded_state.applied).name
    voters = tuple(list_voters(recorded_state, staying))
    if first not in staying or not voters:  # without the founder, the ledger starts from scratch
        return
    count_needed = partial(quorum, consensus=read_settings(recorded_state.founding).consensus)
    yield _describe_vote(voters, count_majority, VOTE_OUT_FIRST)
    # An interrupted run may already have voted the uninstalled validators out.
    uninstalled = recorded_state.uninstalled if recorded_state.is_complete else frozenset()
    if recorded_state.absent or any(voter.node in uninstalled for voter in voters):
        yield describe_producers(
            recorded_state, uninstalled | {one.node for one in list_failed_leavers(recorded_state)}
        )
    nodes = list_nodes(wanted, "validator")
    yield Membership(
        service="the ledger",
        role="validator",
        members=tuple(Member(*node) for node in nodes),
        needed=count_needed(len(nodes)),
        list_name=VALIDATORS,
        count_needed=count_needed,
        removed=tuple(voter for voter in voters if voter.node not in nodes),
        former=list_validator_sets(recorded_state),
        is_former_presumed=not has_recorded_sets(recorded_state),
        advice=_ADVICE,
        keeps_departed_members=False,
    )


def describe_producers(recorded_state: PermanentFacts, down: Container[tuple[str, str]]) -> Membership:
    """Return the validators that create the blocks in which the votes are cast. Those in `down` are not running.

    A leaving organization does not vote, but its validators create blocks until they are removed.
    """
    voters = tuple(replace(one, runs_until_removed=one.node not in down) for one in list_voters(recorded_state, set()))
    count_needed = partial(quorum, consensus=read_settings(recorded_state.founding).consensus)
    return _describe_vote(voters, count_needed, _RESUME_FIRST)


def _describe_vote(voters: tuple[Member, ...], count_needed: Callable[[int], int], advice: str) -> Membership:
    return Membership(
        service="the ledger",
        role="validator",
        members=voters,
        needed=count_needed(len(voters)),
        list_name=VALIDATORS,
        count_needed=count_needed,
        is_interim=True,
        advice=advice,
        keeps_departed_members=False,
        code="too-few-voters",
        consent=VALIDATORS,
    )


def _describe_joined_validators(consensus: str) -> Membership:
    """Return the validators of a joined chain. Only the ledger can show that the partners have voted our nodes in."""
    return Membership(
        service="the ledger",
        role="validator",
        members=(),
        needed=0,
        list_name=VALIDATORS,
        count_needed=partial(quorum, consensus=consensus),
        advice="first ask the chain's operators to vote your nodes out",
        keeps_departed_members=False,
    )


def list_voters(recorded_state: PermanentFacts, staying: set[str]) -> Iterator[Member]:
    """Yield the validators that may currently be active on the ledger.

    `staying` names the organizations that remain in the network. Their validators keep running until they are voted
    out.
    """
    network = recorded_state.applied
    known = {
        **recorded_state.joined,
        **{one.name: one for one in (*recorded_state.deployed.organizations, *network.organizations)},
    }
    for name, count in count_voting(recorded_state).items():
        organization = known.get(name) or founder(network).model_copy(update={"name": name})
        for release in list_validators(network, organization, count):
            yield Member(name, release.name, runs_until_removed=name in staying)


def find_key(
    organization: Organization, release: NamedRelease, namespace: str, secrets: Mapping[str, Mapping[str, bytes]]
) -> str:
    """Return the lowercase address of a node's key. In GoQuorum, the Secret's name includes the namespace."""
    name = full_name(release.chart, release.name)
    keys = secrets.get(f"{name}-keys") or secrets[f"{name}-{namespace}-keys"]
    public = bytes.fromhex(keys["nodekey.pub"].decode().strip().removeprefix("0x"))
    if len(public) != 64:
        raise ValueError("the Secret has no public key")
    return derive_address(public)


def derive_address(public: bytes) -> str:
    """Return the lowercase address of a 64-byte public key."""
    from eth_hash.auto import keccak  # noqa: PLC0415 - heavy

    return f"0x{keccak(public)[-20:].hex()}"


def has_left(recorded_state: PermanentFacts, release: str) -> bool:
    """Return whether the ledger has confirmed that the node `release` is not a validator."""
    listed = recorded_state.listed.members.get(VALIDATORS)
    keys = [key for (_, name), key in recorded_state.listed.node_keys.items() if name == release]
    return listed is not None and bool(keys) and listed.keys().isdisjoint(keys)
