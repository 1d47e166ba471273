"""Model the validator set of a Besu or GoQuorum ledger, which changes through votes (no I/O)."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import replace
from functools import partial

from bevel_tui.platforms.common.membership import Member, Membership, list_nodes
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import founder
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.platforms.common.quorums import count_majority
from bevel_tui.platforms.common.shared_names import full_name
from bevel_tui.platforms.ethereum.consensus_limits import quorum
from bevel_tui.platforms.ethereum.history import count_voting
from bevel_tui.platforms.ethereum.names import list_validators
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.records.network import Network, Organization

#: the name of the list, and the ``--allow-destructive`` value that overrides the recorded validators
VALIDATORS = "validators"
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
    electorate = Membership(
        service="the ledger",
        role="validator",
        members=voters,
        needed=count_majority(len(voters)),
        list_name=VALIDATORS,
        count_needed=count_majority,
        is_interim=True,
        advice=VOTE_OUT_FIRST,
        keeps_departed_members=False,
        code="too-few-voters",
        consent=VALIDATORS,
    )
    yield electorate
    # An interrupted run may already have voted the uninstalled validators out.
    if recorded_state.is_complete and any(voter.node in recorded_state.uninstalled for voter in voters):
        # Votes are cast in blocks, which the other validators must create without them.
        producers = tuple(
            Member(*voter.node) if voter.node in recorded_state.uninstalled else voter for voter in voters
        )
        needed = count_needed(len(producers))
        yield replace(electorate, members=producers, needed=needed, count_needed=count_needed, advice=_RESUME_FIRST)
    nodes = list_nodes(wanted, "validator")
    yield Membership(
        service="the ledger",
        role="validator",
        members=tuple(Member(*node) for node in nodes),
        needed=count_needed(len(nodes)),
        list_name=VALIDATORS,
        count_needed=count_needed,
        readers=_list_readers(recorded_state),
        removed=tuple(voter for voter in voters if voter.node not in nodes),
        advice=_ADVICE,
        keeps_departed_members=False,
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


def _list_readers(recorded_state: PermanentFacts) -> tuple[str, ...] | None:
    """Return `Membership.readers`. Clique lists its signers through an API that closed organizations do not expose."""
    if read_settings(recorded_state.founding).consensus != "clique":
        return None
    return tuple(one.name for one in recorded_state.applied.organizations if not recorded_state.is_closed(one))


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
    from eth_hash.auto import keccak

    return f"0x{keccak(public)[-20:].hex()}"


def has_left(recorded_state: PermanentFacts, release: str) -> bool:
    """Return whether the ledger has confirmed that the node `release` is not a validator."""
    listed = recorded_state.listed.members.get(VALIDATORS)
    keys = [key for (_, name), key in recorded_state.listed.node_keys.items() if name == release]
    return listed is not None and bool(keys) and listed.keys().isdisjoint(keys)
