"""The lists of members that a ledger keeps itself. Pure.

A preset says which nodes run. The ledger counts its own list, and knows each member by its key. A node that leaves the
preset stays in that list unless a transaction takes it out, and a node with its name and another key is a stranger. Each
platform describes its lists here; `network.membership` has the one rule that judges them.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass

from bevel_tui.platforms import names_and_ports
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.network import Network

#: the value for ``--allow-destructive`` that accepts a ledger without a quorum
QUORUM = "quorum"
#: `Effect.code` of such a change
QUORUM_LOST = "quorum-lost"


@dataclass(frozen=True, slots=True)
class Member:
    """An entry in a ledger's list. A stranger has no `organization`, and its `release` is the ledger's name for it."""

    organization: str
    release: str
    #: False if the listed key was deleted, so that a node of this name would get another one
    has_key: bool = True
    #: the node runs until the list has changed, even if it is not in the preset
    runs_until_removed: bool = False
    #: False if only the ledger's answer has the entry. Somebody has added it by hand, so no deployment removes it
    is_recorded: bool = True

    @property
    def node(self) -> tuple[str, str]:
        """Its organization and its release."""
        return self.organization, self.release

    def __str__(self) -> str:
        return f"{self.release} of {self.organization}"


@dataclass(frozen=True, slots=True, kw_only=True)
class Membership:
    """One list of a ledger. `service` stops unless `needed` members work; it fits into "SERVICE would stop"."""

    service: str
    role: str
    members: tuple[Member, ...]
    needed: int
    #: the name of the list in `LedgerLists.members`, and `needed` for the number of members that it has there
    list_name: str = ""
    count_needed: Callable[[int], int] = lambda total: 0
    #: the members that the deployment takes out of the list. They are not among `members`
    removed: tuple[Member, ...] = ()
    #: the list must only last until the deployment has changed it
    is_interim: bool = False
    #: the deployment sends a transaction whose signers depend on the ledger's answer
    has_updates: bool = False
    #: how to remove members and keep the quorum
    advice: str
    #: False if the deployment takes the members that leave out of the list, or announces itself that it cannot
    keeps_leavers: bool = True
    #: `Effect.code`, `Effect.subject` and the consent of a refusal
    code: str = QUORUM_LOST
    subject: str = ""
    consent: str = QUORUM


def list_nodes(network: Network, role: str = "") -> list[tuple[str, str]]:
    """Pairs (organization, release) for the releases of a preset: all, or those with a role."""
    return [(owner.name, one.name) for owner, one in names_and_ports.nodes(network) if role in ("", one.role)]


def list_nodes_with_keys(past: PermanentFacts, role: str = "") -> list[tuple[str, str]]:
    """As `list_nodes`, for the last deployment. After an incomplete one, the nodes that it was to remove count too."""
    return list(dict.fromkeys((*list_nodes(past.deployed, role), *list_nodes(past.applied, role))))


def list_permanent_members(past: PermanentFacts, nodes: Iterable[tuple[str, str]]) -> tuple[Member, ...]:
    """These nodes as members of a list that never shrinks. The removal of a node has deleted its key."""
    with_keys = set(list_nodes_with_keys(past))
    return tuple(Member(*node, has_key=node in with_keys) for node in dict.fromkeys(nodes))
