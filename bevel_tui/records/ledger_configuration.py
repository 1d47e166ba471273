"""A ledger's own configuration as one of its nodes reports it: the current settings, and the recent changes.

The types are the same for every ledger. A platform decodes its configuration into named settings whose values are short
texts, so that snapshots hold no certificates and the diagnosis needs no knowledge of the ledger's formats.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

from pydantic import ConfigDict, with_config

#: unknown fields in a saved snapshot are errors
_STRICT = ConfigDict(extra="forbid")

#: the `LedgerSetting.field` that lists the organizations in a channel
MEMBERS = "Application/members"
#: the `LedgerSetting.field` that lists the ``host:port`` of each orderer that votes in a channel
CONSENTERS = "Orderer/ConsensusType/consenters"
#: With this many, each keeps delivering blocks after it has lost its leader [fabric: consensus/etcdraft/chain.go].
UNTELLING_CONSENTERS = 2
#: the `LedgerSetting.field` that lists this operator's organizations that run a contract, but have not approved it
MISSING_APPROVALS = "missing-approvals"

#: The stages of a transaction that a setting can break. ``connect``: clients and nodes find and trust each other.
#: ``endorse``: the contract is run. ``submit``: the ordering service or the pool accepts the transaction. ``order``: a
#: block is made. ``deliver``: the other nodes receive and accept the block. ``validate``: the transaction counts.
AffectedStage = Literal["connect", "endorse", "submit", "order", "deliver", "validate"]


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class LedgerSetting:
    """The current value of one setting.

    `field` is a stable key, such as ``Orderer/BatchTimeout`` or ``validators``. `label` is the name that users know,
    such as ``batch timeout``. `value` is the value in words. `items` holds the elements if the value is a list.
    """

    field: str
    label: str
    value: str
    items: tuple[str, ...] = ()


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class SettingChange:
    """The old and the new value of one setting. `field` and `label` are those of its `LedgerSetting`.

    - `old`, `new`: empty if the setting was added or removed. `old` is None if it could not be read.
    - `stages`: what a change like this one can break. Empty if it is harmless.
    - `organization`: the only organization whose clients or nodes it can affect. Empty if it can affect all.
    """

    field: str
    label: str
    old: str | None
    new: str
    stages: tuple[AffectedStage, ...] = ()
    organization: str = ""


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class LedgerChange:
    """The settings that one block changed.

    `time` is in seconds since the epoch. `block` and `time` are None if the ledger does not say. `signers` holds the
    organizations or nodes that signed or voted for the change, under the preset's names if they have one. `advice`
    says how to undo it with the ledger's own tools.
    """

    settings: tuple[SettingChange, ...]
    block: int | None = None
    time: float | None = None
    signers: tuple[str, ...] = ()
    advice: str = ""


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class PresetDifference:
    """A setting that differs from the preset. `change.old` is the preset's value, and `change.new` is the ledger's.

    `advice` says what to do if a deployment cannot restore the preset's value, and is empty if it can.
    """

    change: SettingChange
    advice: str = ""


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class BlockingSetting:
    """A current setting that stops transactions by itself, so that no failed request is needed as evidence.

    `reason` says why, as a sentence without a full stop. `organization` is the only organization whose clients it
    stops, or empty if it stops all. `advice` says how to correct it with the ledger's own tools.
    """

    field: str
    stage: AffectedStage
    reason: str
    organization: str = ""
    advice: str = ""


@with_config(_STRICT)
@dataclass(frozen=True, slots=True)
class LedgerConfiguration:
    """The configuration of a channel, of one contract in a channel, or of a ledger without channels.

    - `channel`, `contract`: empty if they do not apply.
    - `sequence`: the ledger's number for this version of the configuration, or None if it has none.
    - `changes`: the recent changes, newest first.
    - `unread`: why the configuration could not be read. If it is set, nothing else is known.
    """

    channel: str = ""
    contract: str = ""
    sequence: int | None = None
    settings: tuple[LedgerSetting, ...] = ()
    changes: tuple[LedgerChange, ...] = ()
    blocking: tuple[BlockingSetting, ...] = ()
    unread: str = ""
    differences: tuple[PresetDifference, ...] = ()

    def find_setting(self, field: str) -> LedgerSetting | None:
        """Return the setting with the given key, or None."""
        return next((setting for setting in self.settings if setting.field == field), None)
