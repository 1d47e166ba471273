"""Find the preset's users whose current certificate is on a channel's revocation list."""

from __future__ import annotations

from collections.abc import Iterator
from typing import NamedTuple

from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.relations.ledger_nodes import read_shape
from bevel_tui.diagnosis.relations.network_presence import is_run_active
from bevel_tui.platforms.registry import platform
from bevel_tui.records.ledger_configuration import LedgerConfiguration
from bevel_tui.records.snapshot import ClusterSnapshot, NetworkFacts, Snapshot

#: the end of the `LedgerSetting.field` that lists an organization's revoked certificates
REVOCATION_LIST = "/MSP/revocation_list"
#: how a peer describes an identity that it denies [hyperledger/fabric: core/endorser/msgvalidation.go]
_DENIED_IDENTITY = LazyRegex(r"subject=CN=(?P<name>[^, ]{1,200}).{1,600} serialnumber=(?P<serial>\d{1,60})")


class RevokedUser(NamedTuple):
    """A user of the preset, and the `field` of the list that has its certificate."""

    organization: str
    name: str
    field: str

    def __str__(self) -> str:
        return f"{self.organization}/{self.name}"


def list_revoked_users(snapshot: Snapshot, network: str, configuration: LedgerConfiguration) -> Iterator[RevokedUser]:
    """Yield the users that a channel rejects. There are none during a run, which may be replacing their keys."""
    fields: dict[str, str] = {}
    for setting in configuration.settings:
        if setting.field.endswith(REVOCATION_LIST):
            fields |= dict.fromkeys(setting.items, setting.field)
    if not fields or is_run_active(snapshot, network):
        return
    facts = next(one for one in snapshot.networks if one.name == network)
    for organization, user, serials in _list_users(snapshot, facts):
        revoked = sorted(fields.keys() & {f"serial {serial}" for serial in serials})
        if revoked:
            yield RevokedUser(organization, user, fields[revoked[0]])


def _list_users(snapshot: Snapshot, network: NetworkFacts) -> Iterator[tuple[str, str, set[str]]]:
    shape = read_shape(network.document)
    if shape is None:
        return
    namespaces = {node.organization: node.namespace for node in shape.nodes}
    for organization in shape.network.organizations:
        cluster = snapshot.cluster(network.organizations.get(organization.name, organization.cluster))
        roles = getattr(organization, platform(shape.network.platform.type).roles_field)
        if cluster is None or roles is None or organization.name not in namespaces:
            continue
        for user in roles.users:
            yield organization.name, user.name, _read_serials(cluster, namespaces[organization.name], user.name)


def _read_serials(cluster: ClusterSnapshot, namespace: str, user: str) -> set[str]:
    """Return the serial number in a user's Secret.

    Older snapshots have the certificate without it, so there the peers' logs say which one the user presents.
    """
    place = (namespace, f"{user}-msp", "signcerts")
    serials = {one.serial for one in cluster.certificates if (one.namespace, one.name, one.key) == place}
    if serials != {""}:
        return serials
    denials = (_DENIED_IDENTITY.search(line) for log in cluster.logs.values() for line in log)
    return {f"{int(one['serial']):x}" for one in denials if one and one["name"] == f"{user}@{namespace}"}
