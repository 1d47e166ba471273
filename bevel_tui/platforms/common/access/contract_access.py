"""The interface that a platform's `contracts` module uses to reach the clusters.

It extends `LedgerAccess` with access to Kubernetes objects.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import AbstractAsyncContextManager
from typing import TYPE_CHECKING, Protocol

from bevel_tui.platforms.common.access.ledger_access import LedgerAccess
from bevel_tui.records.effects import Effect
from bevel_tui.records.objects import MutableObject

if TYPE_CHECKING:
    from bevel_tui.reachability.protocols.streams import Target
    from bevel_tui.records.fields import SecretRef
    from bevel_tui.records.objects import Object
    from bevel_tui.records.steps import Endpoint, ObjectRef

#: passes effects through the loss gate, and raises BevelError if it refuses one
Guard = Callable[[Sequence[Effect]], None]


class ContractAccess(LedgerAccess, Protocol):
    """Access to the clusters in which contracts are deployed and called.

    Each `cluster` argument must be one of `clusters`. The methods raise BevelError if a cluster rejects a request.
    """

    def is_simulated(self, cluster: str) -> bool:
        """Return whether the cluster is part of the sandbox, which does not run contract code."""
        ...

    def read_secret(self, reference: SecretRef) -> str:
        """Read a secret from an environment variable or a local file. Raises BevelError if it does not exist."""
        ...

    def forward_port(self, endpoint: Endpoint, pod: str, port: int) -> AbstractAsyncContextManager[Target]:
        """Yield the target for a port of a pod in the endpoint's namespace, which needs no gateway and no token.

        Raises LedgerUnreadable if the cluster rejects the request.
        """
        ...

    async def get_object(self, cluster: str, ref: ObjectRef) -> MutableObject | None:
        """Return an object, or None if it does not exist."""
        ...

    async def create_object(self, cluster: str, obj: Object) -> MutableObject:
        """Create an object with the network's labels. If it already exists, return it unchanged."""
        ...

    async def apply_object(self, cluster: str, obj: Object) -> None:
        """Create or update an object, with the network's labels."""
        ...
