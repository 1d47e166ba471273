"""How a platform's module `contracts` reaches the ledger: as a reader does, and through objects in the clusters."""

from __future__ import annotations

from contextlib import AbstractAsyncContextManager
from typing import TYPE_CHECKING, Protocol

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
from bevel_tui.records.objects import MutableObject

if TYPE_CHECKING:
    from bevel_tui.records.fields import SecretRef
    from bevel_tui.records.objects import Object
    from bevel_tui.records.steps import ObjectRef


class ContractAccess(LedgerAccess, Protocol):
    """The clusters in which contracts are deployed and called.

    `cluster` is one of `clusters`. If a cluster refuses a request, the method raises BevelError.
    """

    def is_simulated(self, cluster: str) -> bool:
        """Whether the cluster belongs to the sandbox, which runs no contract code."""
        ...

    def read_secret(self, reference: SecretRef) -> str:
        """The value of an environment variable or a file on this machine. Raises BevelError if there is none."""
        ...

    def forward_port(self, cluster: str, namespace: str, pod: str, port: int) -> AbstractAsyncContextManager[int]:
        """A port on 127.0.0.1 that leads to a pod's port. Raises LedgerUnreadable if the cluster refuses."""
        ...

    async def get_object(self, cluster: str, ref: ObjectRef) -> MutableObject | None:
        """An object, or None if it does not exist."""
        ...

    async def create_object(self, cluster: str, obj: Object) -> MutableObject:
        """Create an object with the network's labels. If one of that name exists, return it unchanged."""
        ...

    async def apply_object(self, cluster: str, obj: Object) -> None:
        """Create or update an object, with the network's labels."""
        ...
