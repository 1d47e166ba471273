"""The table of `loss_gate`: for each change that cannot be undone, when it is refused and what the user can do. Pure."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from enum import IntEnum
from typing import Literal, get_args

from bevel_tui.records.effects import CHANNEL, CONTRACT, GENESIS, USER, Action, Effect, Fact, StateAction
from bevel_tui.records.errors import Code

#: the remedy for changes that only a new network could have
IMPOSSIBLE = "Restore the previous values in the preset, or use the allowed values shown."


class Cost(IntEnum):
    """What a way out loses."""

    NOTHING = 0
    DATA = 1
    LEDGER = 2


@dataclass(frozen=True, slots=True)
class WayOut:
    """An action with which the user can resolve a refusal."""

    cost: Cost
    text: str


@dataclass(frozen=True, slots=True)
class GateRule:
    """A rule. ``refuse`` stops the command before its first change. ``keep`` lets it go on without this change, and
    warns. ``share`` does so without a warning.

    The sentences are templates with `flags` (the consents that are needed), and the texts and `words` of the change.
    """

    action: Action
    applies: Callable[[Effect], object]
    outcome: Literal["refuse", "keep", "share"]
    reason: str
    ways_out: tuple[WayOut, ...] = ()
    message: str = "The changed preset would destroy parts of the running network."
    code: Code = Code.DESTRUCTIVE


_CONSENT = (
    WayOut(Cost.NOTHING, "Undo the change in the preset."),
    WayOut(Cost.DATA, "If the change is intended, add: {flags}"),
)
_RESTORE = "bevel-tui restore FILE --key KEY-FILE --context {context}{kubeconfig}"
_NO_BACKUP = "Only if no backup of {organization} exists:"
_NEW_KEYS = "a deployment would create new keys, which the ledger does not accept"
_READMIT = WayOut(Cost.DATA, f"{_NO_BACKUP} remove {{organization}} from the preset, deploy, and add it again.")
_GO_ON_WITHOUT = WayOut(
    Cost.DATA,
    f"{_NO_BACKUP} remove {{organization}} from the preset and deploy. The others keep the ledger, but are too few to "
    "remove its certificates; `plan --diff` tells what they can no longer change.",
)
_NEW_SUBJECT = WayOut(
    Cost.DATA,
    f"{_NO_BACKUP} the ledger does not accept new keys for its legal name. Set a different `subject` for {{organization}} "
    "in the preset, then deploy with {flags}.",
)
_NEW_LEDGER = WayOut(
    Cost.LEDGER, "As a last resort, {flags} deletes every organization's data and creates a new ledger."
)
_GO_ON = WayOut(
    Cost.DATA,
    f"{_NO_BACKUP} --allow-destructive {{secret}} leaves {{release}} unchanged: that node cannot start again, but the other "
    "nodes keep running. You cannot add nodes that need this key.",
)


def _make_loss_row(action: Action, applies: Callable[[Effect], object], effect: str, *ways: WayOut) -> GateRule:
    """Return a row for missing keys. `ways` are those without a backup."""
    reason = f"{{organization}}: {{subject}} missing from namespace {{namespace}} in cluster {{cluster}}; {effect}"
    restore = WayOut(Cost.NOTHING, f"Restore the backup of {{organization}} ({_RESTORE}), then deploy.")
    return GateRule(
        action, applies, "refuse", reason, (restore, *ways), "Network {network} exists, but cluster {cluster} {lack}."
    )


#: The order also ranks refusals: the first row that refuses anything gives the error its message.
TABLE: tuple[GateRule, ...] = (
    GateRule(
        "use-genesis",
        lambda effect: True,
        "refuse",
        "An earlier version of bevel-tui created this genesis. No ledger exists yet, so nothing is lost.",
        (
            WayOut(
                Cost.NOTHING,
                "Remove the incomplete network, then deploy again: bevel-tui destroy --preset FILE --purge-data",
            ),
        ),
        "No node can start with the genesis of network {network}: {subject}.",
    ),
    GateRule(
        "use-unfinished",
        lambda effect: Fact.OTHER_CONTENT in effect.facts,
        "refuse",
        "{organization}: a restore has not filled {subject}",
        (WayOut(Cost.NOTHING, f"Run the restore again: {_RESTORE}"),),
        "A restore into namespace {namespace} in cluster {cluster} was interrupted: its volumes are incomplete.",
        Code.STEP_FAILED,
    ),
    GateRule(
        "use-unfinished",
        lambda effect: True,
        "refuse",
        "{organization}: a backup has stopped {subject}",
        (WayOut(Cost.NOTHING, "Start them: {command}"),),
        "A backup stopped nodes in cluster {cluster} and was interrupted before it could restart them.",
        Code.STEP_FAILED,
    ),
    GateRule(
        "rename-cluster",
        lambda effect: True,
        "refuse",
        "cluster {cluster} takes the place of the cluster that the network knows as {former}",
        (WayOut(Cost.NOTHING, "Name cluster {cluster} {former} again in the preset. Its `context` can change."),),
        "A cluster of a running network keeps its name.",
    ),
    GateRule(
        "use-data",
        lambda effect: effect.owner,
        "refuse",
        "{subject} contains keys or volumes of network {owner}",
        (
            WayOut(Cost.NOTHING, "To continue that ledger, set `name: {owner}` in the preset."),
            WayOut(Cost.NOTHING, "To run a second network, choose other names or namespaces for the organizations."),
            WayOut(Cost.LEDGER, "Only if nobody needs that ledger, run `destroy --purge-data` with its preset."),
        ),
        "The deployment would take over the ledger of network {owner}.",
    ),
    GateRule(
        "use-cluster",
        lambda effect: True,
        "refuse",
        "context {context} points to {subject}, not to cluster {cluster}, which was used for the last deployment",
        (
            WayOut(
                Cost.NOTHING,
                "If the context is wrong, nothing is lost. Change the kubeconfig, or `context` for cluster {cluster} in the "
                "preset, to point to the previous cluster, then run the command again.",
            ),
        ),
        "Network {network} exists, but context {context} points to {subject}.",
    ),
    _make_loss_row(
        "create-keys",
        lambda effect: Fact.KNOWN_TO_OTHERS in effect.facts,
        "the bundles of the other operators show that the ledger has its certificates, and would not accept new ones",
        WayOut(
            Cost.DATA,
            f"{_NO_BACKUP} if the others are a majority, they remove {{organization}} from the preset, deploy, and add it "
            "again. Then run `bevel-tui destroy --purge-data --as {organization}`, and import their new bundles.",
        ),
    ),
    _make_loss_row(
        "create-keys",
        lambda effect: Fact.LACKS_RECORDS in effect.facts,
        "so are the network's records, which would show whether the organization was ever deployed",
        WayOut(
            Cost.DATA,
            "If it is new or no backup exists, remove {organization} from the preset, deploy, and add it again.",
        ),
    ),
    _make_loss_row(
        "create-keys",
        lambda effect: Fact.LISTED in effect.facts,
        "the ledger rejects {nodes} with new keys",
        WayOut(
            Cost.DATA,
            f"{_NO_BACKUP} give {{organization}} a different `name` in the preset, then deploy; its new nodes join the ledger. "
            "The ledger still lists {nodes} as failed, so {spare} may fail until a trustee demotes the old nodes (NODE "
            "transaction with empty `services`).",
        ),
    ),
    _make_loss_row("create-keys", lambda effect: Fact.NAME_TAKEN in effect.facts, _NEW_KEYS, _NEW_SUBJECT),
    _make_loss_row(
        "create-keys",
        lambda effect: Fact.IN_VAULT in effect.facts,
        _NEW_KEYS,
        WayOut(Cost.DATA, "If the keys are still in Vault, the charts can reuse them; deploy with {flags}."),
    ),
    _make_loss_row("create-keys", lambda effect: Fact.REMOVABLE in effect.facts, _NEW_KEYS, _READMIT),
    _make_loss_row(
        "create-keys", lambda effect: Fact.DISPENSABLE in effect.facts, _NEW_KEYS, _GO_ON_WITHOUT, _NEW_LEDGER
    ),
    _make_loss_row(
        "create-keys",
        lambda effect: effect.name == GENESIS,
        "a deployment would create a second ledger",
        _NEW_LEDGER,
    ),
    _make_loss_row("create-keys", lambda effect: Fact.IN_LEDGER in effect.facts, _NEW_KEYS, _READMIT),
    _make_loss_row(
        "create-keys",
        lambda effect: True,
        _NEW_KEYS,
        WayOut(Cost.DATA, f"{_NO_BACKUP} {{flags}} creates new keys for it."),
    ),
    _make_loss_row("replace-key", lambda effect: Fact.REMOVABLE in effect.facts, _NEW_KEYS, _GO_ON, _READMIT),
    _make_loss_row(
        "replace-key",
        lambda effect: effect.name == GENESIS and Fact.LISTED in effect.facts,
        _NEW_KEYS,
        _GO_ON,
        WayOut(Cost.DATA, "Then give {organization} a different `name` in the preset so that it joins with new keys."),
        _NEW_LEDGER,
    ),
    _make_loss_row("replace-key", lambda effect: effect.name == GENESIS, _NEW_KEYS, _GO_ON, _NEW_LEDGER),
    _make_loss_row("replace-key", lambda effect: Fact.IN_LEDGER in effect.facts, _NEW_KEYS, _READMIT),
    _make_loss_row("replace-key", lambda effect: Fact.NAME_TAKEN in effect.facts, _NEW_KEYS, _NEW_SUBJECT),
    _make_loss_row(
        "replace-key",
        lambda effect: True,
        "a deployment cannot recreate the same key",
        WayOut(Cost.DATA, f"{_NO_BACKUP} {{flags}} {{effect}}."),
    ),
    GateRule(
        "begin-ledger",
        lambda effect: True,
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, f"Restore the missing volumes, then deploy again: {_RESTORE}."),
            WayOut(Cost.NOTHING, "If no backup contains them, see docs/backup.md, section Lost volumes."),
            WayOut(Cost.LEDGER, "As a last resort, {flags} lets these nodes begin a new ledger."),
        ),
        "The deployment would begin a new ledger beside the old one.",
    ),
    GateRule(
        "set-field",
        lambda effect: not effect.name,
        "refuse",
        "{subject}",
        (WayOut(Cost.NOTHING, f"{IMPOSSIBLE} The network keeps running unchanged."),),
        "This change is not possible in a running network.",
    ),
    GateRule(
        "set-field",
        lambda effect: effect.name == GENESIS,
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
    GateRule(
        "use-data",
        lambda effect: Fact.CONTRADICTS_RECORDS in effect.facts,
        "refuse",
        "{subject} contains other keys than {organization} had at the last deployment, or volumes of other keys",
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
    GateRule(
        "set-field",
        lambda effect: effect.name.startswith(CONTRACT),
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, "Correct the preset. The network keeps running unchanged."),
            WayOut(Cost.NOTHING, "If the ledger has another definition than the one described, add {flags}."),
        ),
        "The ledger would not accept this change of a contract.",
    ),
    GateRule(
        "set-field",
        lambda effect: effect.name.startswith(CHANNEL),
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, "Undo the change in the preset."),
            WayOut(Cost.DATA, "If the channel's configuration is not as described, add: {flags}"),
        ),
        "The channel does not allow this change.",
    ),
    GateRule(
        "set-field",
        lambda effect: effect.name.startswith(USER),
        "refuse",
        "{subject}",
        _CONSENT,
        "This change revokes certificates, which cannot be undone.",
    ),
    GateRule("set-field", lambda effect: True, "refuse", "{subject}", _CONSENT),
    GateRule(
        "delete-data",
        lambda effect: effect.owner,
        "keep",
        "The data in {subject} stays: it belongs to network {owner}.",
    ),
    GateRule(
        "delete-data",
        lambda effect: effect.name,
        "refuse",
        "{subject} would be removed, along with its volumes, keys and ledger data",
        _CONSENT,
    ),
    GateRule("remove-shared", lambda effect: effect.owner, "share", "network {owner} uses it"),
    GateRule("remove-shared", lambda effect: effect.users, "keep", "bevel-tui keeps {subject}, because of {users}."),
    GateRule(
        "remove-shared",
        lambda effect: Fact.IN_LEDGER in effect.facts,
        "keep",
        "bevel-tui keeps {subject}, because the ledger of network {network} contains its address.",
        (WayOut(Cost.LEDGER, "`destroy --purge-data` removes it together with that ledger."),),
    ),
    GateRule(
        "reinstall",
        lambda effect: effect.users,
        "refuse",
        "This would delete {users}.",
        (WayOut(Cost.NOTHING, "Save these objects and delete them. Then deploy, and apply them again."),),
        "The interrupted removal of {subject} must be completed first.",
    ),
    GateRule(
        "replace-release",
        lambda effect: effect.name,
        "refuse",
        "{subject}",
        (
            WayOut(Cost.NOTHING, "Change the preset as shown, and run the same command again."),
            WayOut(Cost.DATA, "If nobody else needs these releases, allow bevel-tui to replace them: {flags}"),
        ),
        "The deployment would change releases that belong to other programs.",
    ),
    GateRule(
        "replace-release",
        lambda effect: True,
        "refuse",
        "{subject}",
        (WayOut(Cost.NOTHING, "Change the preset as shown, and run the same command again."),),
        "The deployment would change releases that belong to other programs.",
    ),
    GateRule(
        "roll-back",
        lambda effect: effect.users,
        "refuse",
        "It would delete or replace {users}.",
        (WayOut(Cost.NOTHING, "Change the preset instead, and deploy it."),),
        "The rollback of {subject} cannot be undone.",
    ),
    GateRule(
        "import-bundle",
        lambda effect: Fact.OTHER_CONTENT in effect.facts,
        "refuse",
        "{subject} differs from the one that you imported before",
        (
            WayOut(
                Cost.NOTHING,
                "Ask the sender for a bundle of the running ledger. This one may come from a test network.",
            ),
            WayOut(Cost.LEDGER, "Only if all operators have agreed on a new ledger, add: {flags}"),
        ),
        "The bundle has the genesis of another ledger.",
        Code.HANDOFF_REFUSED,
    ),
    GateRule(
        "restore",
        lambda effect: Fact.OTHER_CONTENT in effect.facts,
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
    GateRule(
        "restore",
        lambda effect: effect.owner,
        "refuse",
        "{subject} belongs to network {owner}",
        (WayOut(Cost.NOTHING, "Use a backup of network {owner}, or name another cluster with --context."),),
        "The backup is of network {network}, but context {context!r} has network {owner} in its place.",
    ),
    GateRule(
        "restore",
        lambda effect: Fact.CONTRADICTS_RECORDS in effect.facts,
        "refuse",
        "{subject}",
        (
            WayOut(
                Cost.NOTHING,
                "Use the latest backup that was taken of this cluster, or name another cluster with --context.",
            ),
            WayOut(Cost.DATA, "Only if this backup is the right one, add {flags}, also to the next deployment."),
        ),
        "The backup from context {source!r} does not match what context {context!r} has recorded about {organization}.",
    ),
    GateRule(
        "restore",
        lambda effect: effect.users,
        "refuse",
        "{users} run with these keys",
        (WayOut(Cost.NOTHING, "Stop those nodes first: {command}"),),
        "Nodes of {organization} are still running in context {source!r}. If nodes run with the same keys in two clusters, "
        "they will corrupt the ledger.",
    ),
)


@dataclass(frozen=True, slots=True)
class Refusal:
    """A change that is not carried out, and the row that says so."""

    effect: Effect
    row: GateRule

    @property
    def reason(self) -> str:
        """Why the change is refused or left out."""
        return self.fill(self.row.reason)

    @property
    def is_about_state(self) -> bool:
        """Whether the state of the network causes the refusal, and no change of the preset."""
        return self.effect.action in get_args(StateAction)

    @property
    def remedy(self) -> str:
        """All ways out as one text."""
        return " ".join(way.text for way in self.list_ways_out())

    def list_ways_out(self, permissions: Iterable[str] = ()) -> list[WayOut]:
        """The ways out, the cheapest first; no new ledger while a node is known to have the old one.

        `permissions` are the names that all refused changes of the preset need together.
        """
        ways = (way for way in self.row.ways_out if way.cost < Cost.LEDGER or not self.effect.holder)
        return [WayOut(way.cost, self.fill(way.text, permissions)) for way in sorted(ways, key=lambda way: way.cost)]

    def fill(self, template: str, permissions: Iterable[str] = ()) -> str:
        """A sentence of the row with the facts of the change."""
        effect = self.effect
        flags = " ".join(f"--allow-destructive {name}" for name in permissions or (effect.name,))
        users = ", ".join(effect.users[:5]) + (f" and {len(effect.users) - 5} more" if len(effect.users) > 5 else "")
        texts = {name: getattr(effect, name) for name in ("cluster", "namespace", "organization", "owner")}
        texts["subject"] = str(effect)
        return template.format_map({**texts, "users": users, "flags": flags, "kubeconfig": "", **effect.words})
