"""What a deployment does to a running ledger, in the ledger's words.

One list of effects serves the gate, `plan --diff`, the question before a change, and the screens. So the user reads the
very facts by which the program decides.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import KW_ONLY, dataclass, field, replace
from enum import Flag, auto
from typing import Literal

from bevel_tui.records.steps import ObjectRef

#: The gate refuses these without consent. ``found``: the whole ledger is created again; ``move``: the organization's
#: releases are removed and installed again; ``risk``: nothing is removed, but something stops working or is withdrawn;
#: ``never``: no consent helps
Guarded = Literal["found", "move", "never", "risk"]
#: These are only announced. ``warning``: the user may not expect it, or cannot undo it
Announced = Literal["warning", "note"]
Kind = Guarded | Announced

#: the name that the user passes to allow a new ledger
GENESIS = "genesis"
#: the beginning of the names that overrule a rule about one contract
CONTRACT = "contract/"
#: the beginning of the names that overrule the record of one channel
CHANNEL = "channel/"
#: the beginnings of the names that revoke; the organization follows, and then a name or a serial number
USER = "user/"
IDENTITY = "identity/"
CERTIFICATE = "certificate/"
#: `Effect.code`: a certificate gives a user rights that the preset does not
USER_STAYS = "user-stays-valid"
#: `Notice.code`: the preset omits a setting, and the network keeps the value of an earlier preset
SETTING_KEPT = "setting-kept"
#: `Notice.code`: a removal concerned only some organizations of the network
OTHERS_STAY = "others-stay"


#: Actions that follow from what the clusters hold. They block every preset, so all commands report them
StateAction = Literal[
    "use-genesis",
    "use-unfinished",
    "rename-cluster",
    "use-cluster",
    "use-data",
    "create-keys",
    "replace-key",
    "begin-ledger",
    "use-ledger",
    "change-part",
    "forget-nodes",
]
#: what an effect does that cannot be undone; the gate has rows for each
Action = (
    StateAction
    | Literal["set-field", "delete-data", "remove-shared", "reinstall", "replace-release", "roll-back"]
    | Literal["delete-keys", "import-bundle", "restore"]
)


class Fact(Flag):
    """What the clusters show about an effect, and decides which row of the gate applies."""

    NONE = 0
    #: a remaining ledger contains the address of the objects, or the certificates of the keys
    IN_LEDGER = auto()
    #: the ledger goes on without the organization, which is in its genesis
    DISPENSABLE = auto()
    #: the others can also remove its certificates
    REMOVABLE = auto()
    #: the ledger lists the organization's nodes by name, and refuses them with other keys
    LISTED = auto()
    #: likewise for its legal name
    NAME_TAKEN = auto()
    #: HashiCorp Vault may still have the keys
    IN_VAULT = auto()
    #: the cluster holds other keys, another genesis or incomplete volumes under the same name
    OTHER_CONTENT = auto()
    #: the network's records, or the fingerprints on its objects, describe other keys or other clusters
    CONTRADICTS_RECORDS = auto()
    #: bundles of other operators report steps that have used the organization's certificates
    KNOWN_TO_OTHERS = auto()
    #: no record says whether the organization was ever deployed
    LACKS_RECORDS = auto()
    #: only records tell of the network, and they do not identify any of these clusters
    PRESUMED = auto()


@dataclass(frozen=True, slots=True)
class Effect:
    """One thing that happens to the ledger or to its data. `name` is the value for ``--allow-destructive`` to propose.

    `path`, `before` and `after` describe the field of the preset that causes it; all are empty if `reason` says enough.
    `code` tells programs which effect it is, and `subject` whom it concerns. The gate judges the remaining fields.
    """

    path: str = ""
    before: str = ""
    after: str = ""
    kind: Kind = "risk"
    name: str = ""
    reason: str = ""
    code: str = ""
    subject: str = ""
    _: KW_ONLY
    action: Action = "set-field"
    #: the Kubernetes objects that it is about, as `locate_in_cluster` names them
    objects: tuple[str, ...] = ()
    #: it deletes keys or data that no deployment can create again
    is_loss: bool = False
    #: the ids of the steps that cause it
    steps: tuple[str, ...] = ()
    cluster: str = ""
    namespace: str = ""
    organization: str = ""
    #: all values for ``--allow-destructive`` that consent to it
    consents: frozenset[str] = frozenset()
    #: another network to which the data belongs, or that shares the objects
    owner: str = ""
    #: what else needs the objects, or runs with the keys
    users: tuple[str, ...] = ()
    #: a reachable node that is known to have the ledger
    holder: str = ""
    facts: Fact = Fact.NONE
    #: further names and commands for the sentences of the gate
    words: Mapping[str, str] = field(default_factory=dict, hash=False)

    @property
    def is_guarded(self) -> bool:
        """Whether the gate judges the effect. Others are only announced."""
        return self.kind not in {"warning", "note"}

    def with_facts(self, facts: Mapping[Fact, object]) -> Effect:
        """A copy that has the facts with a true value, and lacks those with a false one."""
        result = self.facts
        for fact, is_true in facts.items():
            result = result | fact if is_true else result & ~fact
        return replace(self, facts=result)

    def __str__(self) -> str:
        if self.path:
            return f"{self.path}: {self.before} -> {self.after}: {self.reason}"
        return self.reason or self.subject


@dataclass(frozen=True, slots=True)
class ShownEffects:
    """What a user has seen before a yes. A run that gets it refuses to do more.

    `stored_preset` is the text that the clusters stored at that time. None: it is not compared.
    """

    effects: frozenset[Effect] = frozenset()
    stored_preset: str | None = field(default=None, repr=False)


def make_effect(code: str, subject: str, sentence: str, kind: Kind = "note", consent: str = "") -> Effect:
    """Return an effect that one sentence describes, such as "insurer joins channel trade"."""
    return Effect("", "", "", kind, consent, sentence, code, subject)


def locate_in_cluster(cluster: str, ref: ObjectRef) -> str:
    """Return ``CLUSTER/NAMESPACE/KIND/NAME``. The namespace of a cluster-scoped object is empty."""
    return "/".join((cluster, ref.namespace or "", ref.kind, ref.name))


def format_value(value: object) -> str:
    """A field's value as text for a list of changes."""
    if isinstance(value, bool):
        return "set" if value else "not set"
    return "none" if value is None else str(value)
