"""The gate for changes that cannot be undone: one table that `deploy`, `plan --diff`, `destroy` and `restore` ask. Pure.

A command lists its irreversible changes, each with facts from the clusters: whose data it is, who else uses it, and which
names of ``--allow-destructive`` consent to it. The first row of `TABLE` that applies decides. A change to which no row
applies is carried out. A new danger is therefore a new fact or a new row, and every command gets the same answer.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass, field
from enum import IntEnum
from typing import Literal

from bevel_tui.records.destructive_change import CONTRACT, GENESIS
from bevel_tui.records.errors import BevelError, Code

Kind = Literal["set-field", "rename-cluster", "use-data", "delete-data", "remove-shared", "restore"]

#: the remedy for changes that only a new network could have
IMPOSSIBLE = "Restore the previous values in the preset, or use the allowed values shown."
#: maximum number of reasons that a refusal lists
_NAMED = 20


@dataclass(frozen=True, slots=True, kw_only=True)
class IrreversibleChange:
    """A change and the facts about it. `subject` names it for the user; `steps` are the ids of the steps that make it."""

    kind: Kind
    subject: str
    steps: tuple[str, ...] = ()
    #: the names for ``--allow-destructive`` that consent to the change, and the one to propose; empty if none does
    consents: frozenset[str] = frozenset()
    permission: str = ""
    #: another network to which the data belongs
    owner: str = ""
    #: what else needs the objects, or runs with the keys
    users: tuple[str, ...] = ()
    #: the objects hold an address that a remaining ledger contains
    is_in_ledger: bool = False
    #: the cluster holds other keys or another genesis under the same name
    has_other_content: bool = False
    #: the network's records describe other keys or other clusters
    contradicts_records: bool = False
    #: further names and commands for the sentences of a row
    words: Mapping[str, str] = field(default_factory=dict)


class Cost(IntEnum):
    """What a way out loses."""

    NOTHING = 0
    DATA = 1
    LEDGER = 2


@dataclass(frozen=True, slots=True, order=True)
class WayOut:
    """One thing that the user can do about a verdict."""

    cost: Cost
    text: str


@dataclass(frozen=True, slots=True)
class Row:
    """A rule. ``refuse`` stops the command before its first change; ``keep`` lets it go on without this change.

    The sentences are templates with `subject`, `owner`, `users`, `flags` and the `words` of the change.
    """

    kind: Kind
    applies: Callable[[IrreversibleChange], object]
    outcome: Literal["refuse", "keep"]
    reason: str
    ways_out: tuple[WayOut, ...] = ()
    message: str = "The changed preset would destroy parts of the running network."


_CONSENT = (
    WayOut(Cost.NOTHING, "Undo the change in the preset."),
    WayOut(Cost.DATA, "If the change is intended, add: {flags}"),
)

#: The order also ranks refusals: the first row that refuses anything gives the error its message and remedy.
TABLE: tuple[Row, ...] = (
    Row(
        "rename-cluster",
        lambda change: True,
        "refuse",
        "cluster {subject} is the cluster that the network knows as {former}",
        (WayOut(Cost.NOTHING, "Name cluster {subject} {former} again in the preset. Its `context` can change."),),
        "A cluster of a running network keeps its name.",
    ),
    Row(
        "use-data",
        lambda change: change.owner,
        "refuse",
        "{subject} contains keys or volumes of network {owner}",
        (
            WayOut(Cost.NOTHING, "To continue that ledger, set `name: {owner}` in the preset."),
            WayOut(Cost.NOTHING, "To run a second network, choose other names or namespaces for the organizations."),
            WayOut(Cost.LEDGER, "Only if nobody needs that ledger, run `destroy --purge-data` with its preset."),
        ),
        "The deployment would take over the ledger of network {owner}.",
    ),
    Row(
        "set-field",
        lambda change: not change.permission,
        "refuse",
        "{subject}",
        (WayOut(Cost.NOTHING, f"{IMPOSSIBLE} The network keeps running unchanged."),),
        "This change is not possible in a running network.",
    ),
    Row(
        "set-field",
        lambda change: change.permission == GENESIS,
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, "Restore the previous values in the preset."),
            WayOut(
                Cost.LEDGER,
                "Only if you do not need the current ledger: {flags} deletes every organization's data and creates a new ledger.",
            ),
        ),
    ),
    Row(
        "use-data",
        lambda change: change.contradicts_records,
        "refuse",
        "{subject} contains other keys than {organization} had at the last deployment",
        (
            WayOut(Cost.NOTHING, "Check the `context` of the cluster in the preset."),
            WayOut(
                Cost.NOTHING,
                "If you restored another network's backup, delete what it created and restore this network's.",
            ),
            WayOut(Cost.DATA, "If the ledger knows the present keys, add: {flags}"),
        ),
        "The keys of {organization} belong to another ledger.",
    ),
    Row(
        "set-field",
        lambda change: change.permission.startswith(CONTRACT),
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, "Correct the preset. The network keeps running unchanged."),
            WayOut(Cost.NOTHING, "If the ledger has never committed the previous definition, add {flags}."),
        ),
        "The ledger would not accept this change of a contract.",
    ),
    Row("set-field", lambda change: True, "refuse", "{subject}", _CONSENT),
    Row(
        "delete-data",
        lambda change: change.owner,
        "keep",
        "The data in {subject} stays: it belongs to network {owner}.",
    ),
    Row(
        "delete-data",
        lambda change: change.permission,
        "refuse",
        "{subject} would be removed, along with its volumes, keys and ledger data",
        _CONSENT,
    ),
    Row("remove-shared", lambda change: change.users, "keep", "bevel-tui keeps {subject}, because of {users}."),
    Row(
        "remove-shared",
        lambda change: change.is_in_ledger,
        "keep",
        "bevel-tui keeps {subject}, because the ledger contains its address.",
        (WayOut(Cost.LEDGER, "`destroy --purge-data` removes it together with the ledger."),),
    ),
    Row(
        "restore",
        lambda change: change.has_other_content,
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, "Restore to a cluster that does not contain these objects."),
            WayOut(
                Cost.DATA,
                "If a deployment created them by mistake and other nodes still have the old ledger, back up the objects "
                "(bevel-tui backup), delete them, and restore again.",
            ),
        ),
        "The cluster in context {context!r} has different keys or data for {organization}.",
    ),
    Row(
        "restore",
        lambda change: change.owner,
        "refuse",
        "{subject} belongs to network {owner}",
        (WayOut(Cost.NOTHING, "Use a backup of network {owner}, or name another cluster with --context."),),
        "The backup is of network {network}, but context {context!r} has network {owner} in its place.",
    ),
    Row(
        "restore",
        lambda change: change.contradicts_records,
        "refuse",
        "{subject}",
        (
            WayOut(
                Cost.NOTHING,
                "Use the latest backup that was taken of this cluster, or name another cluster with --context.",
            ),
            WayOut(Cost.DATA, "Only if this backup is the right one, remove the record and restore again: {command}"),
        ),
        "The backup from context {source!r} does not match what context {context!r} has recorded about {organization}.",
    ),
    Row(
        "restore",
        lambda change: change.users,
        "refuse",
        "{users} run with these keys",
        (WayOut(Cost.NOTHING, "Stop those nodes first: {command}"),),
        "Nodes of {organization} are still running in context {source!r}. If nodes run with the same keys in two clusters, "
        "they will corrupt the ledger.",
    ),
)


@dataclass(frozen=True, slots=True)
class Verdict:
    """A change that is not carried out, and the row that says so."""

    change: IrreversibleChange
    row: Row

    @property
    def reason(self) -> str:
        """Why the change is refused or left out."""
        return self.fill(self.row.reason)

    def list_ways_out(self, permissions: Iterable[str] = ()) -> list[WayOut]:
        """The ways out, the cheapest first. `permissions` are the names that all refused changes need together."""
        ways = sorted(self.row.ways_out, key=lambda way: way.cost)
        return [WayOut(way.cost, self.fill(way.text, permissions)) for way in ways]

    def fill(self, template: str, permissions: Iterable[str] = ()) -> str:
        """A sentence of the row with the facts of the change."""
        change = self.change
        flags = " ".join(f"--allow-destructive {name}" for name in permissions or (change.permission,))
        users = ", ".join(change.users[:5]) + (f" and {len(change.users) - 5} more" if len(change.users) > 5 else "")
        return template.format(subject=change.subject, owner=change.owner, users=users, flags=flags, **change.words)


def judge(changes: Iterable[IrreversibleChange], allowed: Collection[str] = ()) -> tuple[Verdict, ...]:
    """Return a verdict for each change that must not happen. `allowed` are the names of ``--allow-destructive``."""
    verdicts = []
    for change in changes:
        row = next((row for row in TABLE if row.kind == change.kind and row.applies(change)), None)
        has_consent = not change.owner and not change.consents.isdisjoint(
            allowed
        )  # nobody consents for another network
        if row is not None and not has_consent:
            verdicts.append(Verdict(change, row))
    return tuple(verdicts)


def make_refusal(verdicts: Iterable[Verdict]) -> BevelError | None:
    """Return one error with every refused change; None if the command can go on."""
    refused = sorted((v for v in verdicts if v.row.outcome == "refuse"), key=lambda verdict: TABLE.index(verdict.row))
    if not refused:
        return None
    first = refused[0]
    permissions = tuple(dict.fromkeys(verdict.change.permission for verdict in refused if verdict.change.permission))
    ways = [way for verdict in refused if verdict.row is first.row for way in verdict.list_ways_out(permissions)]
    reasons = list(dict.fromkeys(verdict.reason for verdict in refused))
    if len(reasons) > _NAMED:
        reasons[_NAMED:] = [f"and {len(reasons) - _NAMED} more"]
    return BevelError(
        Code.DESTRUCTIVE,
        f"{first.fill(first.row.message)} Nothing was changed.",
        details=tuple(reasons),
        remedy=" ".join(dict.fromkeys(way.text for way in sorted(ways, key=lambda way: way.cost))),
    )


def enforce(verdicts: Iterable[Verdict]) -> None:
    """Raises BevelError(DESTRUCTIVE) if a change is refused."""
    refusal = make_refusal(verdicts)
    if refusal is not None:
        raise refusal


def list_kept_steps(verdicts: Iterable[Verdict], kind: Kind) -> frozenset[str]:
    """Return the ids of the steps whose changes of this kind are left out."""
    kept = (verdict.change for verdict in verdicts if verdict.row.outcome == "keep" and verdict.change.kind == kind)
    return frozenset(step for change in kept for step in change.steps)


def describe_kept(verdicts: Iterable[Verdict]) -> list[str]:
    """Return a warning for each change that is left out."""
    kept = (verdict for verdict in verdicts if verdict.row.outcome == "keep")
    return [" ".join([verdict.reason, *(way.text for way in verdict.list_ways_out())]) for verdict in kept]
