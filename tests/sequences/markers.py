"""Detect lost transactions, by writing a new marker into the volume of each running node between commands.

A node's newest marker is lost if a command deletes the last volume that has it, or starts the node with another volume.
Like `audit`, this module imports nothing of the product.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator
from dataclasses import replace
from typing import Any, NamedTuple

from tests.sequences.audit import Consent
from tests.sequences.cluster_changes import is_serving

#: Claims of nodes that can fetch all their data from a validator. CAs, Fabric's peers, Tessera and Corda cannot.
_ONLY_BLOCKS = re.compile(r"(?!.*tessera).*(validator|member|bootnode|steward)")
_VALIDATOR = re.compile(r"(?!.*tessera).*(validator|steward)")


class Claim(NamedTuple):
    """Identifies a node's data, in whichever cluster it is."""

    namespace: str
    name: str


class _Volume(NamedTuple):
    claim: Claim
    context: str
    name: str
    #: 0 if the volume has none
    marker: int
    is_in_use: bool


class DataMarkers:
    """`outsiders` are the contexts that are not part of the live network."""

    def __init__(self, servers: dict[str, Any], network: str) -> None:
        self._servers = servers
        self._network = network
        #: whether nodes outside the clusters have all blocks
        self.has_partner_chain = False
        self._markers_by_content: dict[bytes, int] = {}
        self._newest: dict[Claim, int] = {}

    def write(self, outsiders: Collection[str]) -> None:
        """Write the next marker, and forget those that were deleted by hand since the last command."""
        volumes = list(self._list_volumes())
        self._newest = {volume.claim: volume.marker for volume in volumes if self._is_current(volume)}
        marker = len(self._markers_by_content) + 1
        content = f"marker {marker}\n".encode()
        self._markers_by_content[content] = marker
        for volume in volumes:
            is_stale = volume.claim in self._newest and not self._is_current(volume)  # `take_losses` must see that
            if volume.is_in_use and volume.context not in outsiders and not is_stale:
                self._servers[volume.context].volumes.get_static_files(volume.name)["ledger"] = content
                self._newest[volume.claim] = marker

    def take_losses(self, consent: Consent, outsiders: Collection[str]) -> list[str]:
        """Describe each marker that was lost without consent, unless other nodes can supply it. Each is reported once."""
        volumes = list(self._list_volumes())
        live = [volume for volume in volumes if volume.context not in outsiders]
        kept = {volume.claim for volume in volumes if self._is_current(volume)}
        lost = dict.fromkeys(self._newest.keys() - kept, "was deleted")
        for volume in live:
            if volume.is_in_use and volume.claim in self._newest and not self._is_current(volume):
                lost[volume.claim] = f"is missing from the running node in {volume.context}"
        losses = []
        for claim, fate in sorted(lost.items()):
            if not _has_consent(claim, consent) and not self._has_supplier(claim, live):
                losses.append(f"the newest marker of {claim.namespace}/{claim.name} {fate}")
        for claim in lost:
            del self._newest[claim]
        return losses

    def _is_current(self, volume: _Volume) -> bool:
        return volume.marker == self._newest.get(volume.claim)

    def _has_supplier(self, claim: Claim, live: list[_Volume]) -> bool:
        if self.has_partner_chain:
            return True
        up_to_date = {volume.claim for volume in live if volume.marker >= self._newest[claim]}
        if "orderer" in claim.name:
            orderers = {other for other in self._newest if "orderer" in other.name}
            return len(orderers & up_to_date) * 2 > len(orderers)
        return bool(_ONLY_BLOCKS.match(claim.name)) and any(_VALIDATOR.match(other.name) for other in up_to_date)

    def _list_volumes(self) -> Iterator[_Volume]:
        for context, server in self._servers.items():
            for namespace in _list_remaining(server, "namespaces", None):
                labels = namespace["metadata"].get("labels") or {}
                if labels.get("bevel-tui.dev/network", self._network) == self._network:
                    yield from self._list_volumes_in(context, namespace["metadata"]["name"])

    def _list_volumes_in(self, context: str, namespace: str) -> Iterator[_Volume]:
        server = self._servers[context]
        used = set()
        for pod in filter(is_serving, _list_remaining(server, "pods", namespace)):
            if "statefulset.kubernetes.io/pod-name" in pod["metadata"].get("labels", {}):
                used |= {
                    each.get("persistentVolumeClaim", {}).get("claimName") for each in pod["spec"].get("volumes", ())
                }
        for claim in _list_remaining(server, "persistentvolumeclaims", namespace):
            name = claim["metadata"]["name"]
            volume = claim["spec"].get("volumeName")
            if volume:
                marker = self._markers_by_content.get(server.volumes.get_static_files(volume).get("ledger"), 0)
                yield _Volume(Claim(namespace, name), context, volume, marker, name in used)


def _list_remaining(server: Any, resource: str, namespace: str | None) -> list[dict[str, Any]]:
    return [
        obj for obj in server.store.collection(resource).all(namespace) if "deletionTimestamp" not in obj["metadata"]
    ]


def _has_consent(claim: Claim, consent: Consent) -> bool:
    if consent.verb == "cleanup":  # by itself, it only agrees to delete redundant copies
        consent = replace(consent, purges=False)
    return "older-volume" in consent.names or consent.covers(claim.namespace, claim.name, creator="")
