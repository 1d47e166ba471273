"""Changes that a running network does not survive, or that are not possible: one record per reason."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from bevel_tui.records.shell import quoted

#: ``found``: the whole ledger is created again; ``move``: the organization's releases are removed and installed
#: again; ``never``: only a new network can have this value; ``risk``: nothing is removed, but nodes may not start with
#: their data
Kind = Literal["found", "move", "never", "risk"]

#: the name that the user passes to allow a new ledger
GENESIS = "genesis"
#: the beginning of the names that overrule a rule about one contract
CONTRACT = "contract/"


@dataclass(frozen=True, slots=True)
class Consequence:
    """A field whose change destroys data. `name` is the value for ``--allow-destructive``."""

    path: str
    before: str
    after: str
    kind: Kind
    name: str
    reason: str

    def __str__(self) -> str:
        return f"{self.path}: {self.before} -> {self.after}: {self.reason}"


@dataclass(frozen=True, slots=True, kw_only=True)
class LostOrganization:
    """An organization without releases and keys, a founder without the genesis, or one deleted Secret with a key.

    `permission` is the name for ``--allow-destructive`` that creates them anew. For a single `secret` it is the Secret's
    name, and the deployment continues without the key. `is_bound` means that the ledger's own
    configuration contains the old certificates. `in_vault` means that HashiCorp Vault may still have the keys.
    """

    name: str
    cluster: str
    context: str
    namespace: str
    missing: str
    permission: str
    is_bound: bool = False
    in_vault: bool = False
    secret: str = ""

    @property
    def cause(self) -> str:
        """The reason why a deployment is refused."""
        if self.secret:
            effect = "a deployment cannot recreate the same key"
        elif self.permission == GENESIS:
            effect = "a deployment would create a second ledger"
        else:
            effect = "a deployment would create new keys, which the ledger does not accept"
        return f"{self.missing} missing from namespace {self.namespace} in cluster {self.cluster}; {effect}"

    @property
    def remedy(self) -> str:
        """The way back, then the way on without a backup."""
        restore = f"bevel-tui restore FILE --key KEY-FILE --context {quoted(self.context)}"
        if self.secret:
            return f"Restore the backup of {self.name}, then deploy. This command restores only the missing objects: {restore}"
        if self.in_vault:
            alternative = f"If the keys are still in Vault, the charts can reuse them; deploy with --allow-destructive {self.permission}"
        elif self.permission == GENESIS:
            alternative = (
                "As a last resort, if no backup exists, use --allow-destructive genesis to delete every "
                "organization's data in this ledger and create a new ledger"
            )
        elif self.is_bound:
            alternative = (
                f"As a last resort, if no backup exists, remove {self.name} from the preset, deploy, and add it again"
            )
        else:
            alternative = f"As a last resort, if no backup exists, use --allow-destructive {self.permission} to create new keys for the organization"
        return f"Restore the backup of {self.name} ({restore}), then deploy. {alternative}."

    def consequence(self) -> Consequence:
        """The new ledger, as a change that the user has allowed."""
        return Consequence(
            f"{self.cluster}/{self.namespace}",
            "deployed",
            "missing",
            "found",
            GENESIS,
            "the ledger starts again from its genesis",
        )


def format_value(value: object) -> str:
    """A field's value as text for a list of changes."""
    if isinstance(value, bool):
        return "set" if value else "not set"
    return "none" if value is None else str(value)
