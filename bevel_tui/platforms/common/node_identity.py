"""Describes where to find the credentials for querying a node, and the CAs that its TLS certificate must chain to."""

from __future__ import annotations

from typing import NamedTuple

from bevel_tui.records.steps import ObjectRef


class NodeIdentity(NamedTuple):
    """The Secrets in a node's namespace that are needed to query it."""

    #: the name of the node's own Secret, with a ``{release}`` placeholder
    secret: str
    #: the key of the TLS roots in that Secret, which are only trusted if no authority can be read
    roots_key: str
    #: the (Secret, key) pairs that hold the organization's TLS roots
    authorities: tuple[tuple[str, str], ...]

    def locate_authorities(self, namespace: str) -> tuple[tuple[ObjectRef, str], ...]:
        """Return `authorities` as references to the Secrets in a namespace."""
        return tuple((ObjectRef("v1", "Secret", name, namespace), key) for name, key in self.authorities)
