"""A change that cannot be undone, with the facts by which `loss_gate` judges it."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Literal

#: kinds that follow from what the clusters hold. They block every preset, so all commands report them
StateKind = Literal[
    "use-genesis",
    "use-unfinished",
    "rename-cluster",
    "use-cluster",
    "use-data",
    "create-keys",
    "replace-key",
    "begin-ledger",
]
Kind = (
    StateKind
    | Literal["set-field", "delete-data", "remove-shared", "reinstall", "replace-release", "roll-back"]
    | Literal["import-bundle", "restore"]
)


@dataclass(frozen=True, slots=True, kw_only=True)
class IrreversibleChange:
    """`subject` names the change for the user; `steps` are the ids of the steps that make it."""

    kind: Kind
    subject: str = ""
    steps: tuple[str, ...] = ()
    cluster: str = ""
    namespace: str = ""
    organization: str = ""
    #: the names for ``--allow-destructive`` that consent to the change, and the one to propose; empty if none does
    consents: frozenset[str] = frozenset()
    permission: str = ""
    #: another network to which the data belongs, or that shares the objects
    owner: str = ""
    #: what else needs the objects, or runs with the keys
    users: tuple[str, ...] = ()
    #: a reachable node that is known to have the ledger
    holder: str = ""
    #: a remaining ledger contains the address of the objects, or the certificates of the keys
    is_in_ledger: bool = False
    #: the ledger goes on without the organization, which is in its genesis; the others can also remove its certificates
    is_dispensable: bool = False
    is_removable: bool = False
    #: the ledger lists the organization's nodes by name, or its legal name, and refuses them with other keys
    is_listed: bool = False
    is_name_taken: bool = False
    #: HashiCorp Vault may still have the keys
    is_in_vault: bool = False
    #: the cluster holds other keys, another genesis or incomplete volumes under the same name
    has_other_content: bool = False
    #: the network's records, or the fingerprints on its objects, describe other keys or other clusters
    contradicts_records: bool = False
    #: bundles of other operators report steps that have used the organization's certificates
    is_known_to_others: bool = False
    #: no record says whether the organization was ever deployed
    lacks_records: bool = False
    #: only records tell of the network, and they do not identify any of these clusters
    is_presumed: bool = False
    #: further names and commands for the sentences of a row
    words: Mapping[str, str] = field(default_factory=dict)
