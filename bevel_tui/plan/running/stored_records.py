"""The two ConfigMaps in which each cluster stores a network: its inventory and its founding record.

The inventory has the last preset, and exists while the network runs. The founding record has the permanent facts
(`network.history`), and stays as long as the data. The records of several clusters can differ after an interruption or a
restore. `placement` decides which clusters belong to the network, and the functions here select among their records.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace

from bevel_tui.network.history import COMPLETED_KEY, STAGE_KEY, Past, of_data
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.plan.running import cluster_identities, fingerprints
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, NETWORK, PART_OF, RESTORED, object_name
from bevel_tui.records.network_record import founding_name
from bevel_tui.records.objects import KubeObject, Object
from bevel_tui.records.steps import ObjectRef

#: what a record of a newer version, or an edited one, raises when it is read
UNREADABLE = (ValueError, LookupError, TypeError, AttributeError, BevelError)


NETWORK_KEY = "network.yaml"


#: annotation of an inventory while the checks from inside the clusters are still pending (`interrupted_checks`)
OWED = "bevel-tui.dev/owed"


#: its text: only these checks are pending, or also the transaction at the end of a network's first deployment
MATRIX = "matrix"
TRANSACTION = "transaction"


def inventory_ref(network: str) -> ObjectRef:
    """Return the reference of a network's inventory."""
    return ObjectRef("v1", "ConfigMap", object_name(network), HOME)


def read_backup_time(record: Object | None) -> str:
    """Return the time of the backup that a record comes from; empty for a record of a deployment."""
    return KubeObject(record).annotations.get(RESTORED) or ""


#: key in an inventory while releases are removed that its Network no longer contains; the value is the previous Network
LEAVING_KEY = "leaving.yaml"


#: prefix of the entries of a stopped network's last inventory in its founding record
STOPPED_PREFIX = "stopped."


def founding_ref(network: str) -> ObjectRef:
    """Return the reference of a network's founding record."""
    return ObjectRef("v1", "ConfigMap", founding_name(network), HOME)


@dataclass(frozen=True, slots=True)
class StoredHistory:
    """The data of a network's two ConfigMaps in one cluster. Empty if a ConfigMap is missing.

    `inventory_backup` and `founding_backup` are the times of the backups that they were restored from (RFC 3339); empty
    if a deployment wrote them.
    """

    inventory: Mapping[str, str] = field(default_factory=dict)
    founding: Mapping[str, str] = field(default_factory=dict)
    inventory_backup: str = ""
    founding_backup: str = ""
    #: the mark of the inventory while checks are pending (`MATRIX` or `TRANSACTION`)
    pending_checks: str | None = None
    #: the cluster that has replaced this one, if the deployment that moved it could reach this one
    successor: cluster_identities.Home | None = None
    #: when the founding record was last changed (RFC 3339); empty if the API server does not tell
    written: str = field(default="", compare=False)

    @property
    def is_restored(self) -> bool:
        """Whether a backup has brought one of the records, so that the cluster may replace a lost one."""
        return bool(self.inventory_backup or self.founding_backup)

    @property
    def kept_inventory(self) -> Mapping[str, str]:
        """The inventory that `destroy` has kept in the founding record. Empty unless the network is stopped."""
        return {
            key.removeprefix(STOPPED_PREFIX): text
            for key, text in self.founding.items()
            if key.startswith(STOPPED_PREFIX)
        }

    @property
    def last_inventory(self) -> Mapping[str, str]:
        """The inventory of the running or stopped network."""
        return self.inventory or self.kept_inventory

    def name_cluster(self, uid: str) -> str:
        """Return the network's name for the cluster with these records and this identity. Empty if they do not tell."""
        names = {home.uid: name for name, home in cluster_identities.read_homes(self.founding).items()}
        return self.last_inventory.get("cluster") or names.get(uid, "")


def group_records(config_maps: Iterable[Object]) -> dict[str, StoredHistory]:
    """Return the records among the ConfigMaps of bevel-tui's namespace in one cluster, by network."""
    by_name = {config_map.name: config_map for config_map in map(KubeObject, config_maps)}
    names = {record.labels.get(NETWORK) or record.labels.get(PART_OF, "") for record in by_name.values()}
    histories = {
        name: make_history(by_name.get(inventory_ref(name).name), by_name.get(founding_name(name)))
        for name in sorted(names - {""})
    }
    return {name: each for name, each in histories.items() if NETWORK_KEY in each.inventory or each.founding}


def recall_network(name: str, histories: Collection[StoredHistory]) -> Network:
    """Return the preset that was last deployed. Raises BevelError for unreadable records.

    If only founding records are left, it is the first preset, with the organizations that joined later in its clusters.
    """
    text = select_inventory(histories).get(NETWORK_KEY)
    if text:
        return parse_inventory(name, text)
    try:
        past = parse_founding(select_founding(histories))
    except UNREADABLE as error:
        raise describe_unreadable(name, error) from None
    return add_joined(past, past.founding).applied


def list_stopped_presets(records: Mapping[str, Mapping[str, str]]) -> dict[str, str]:
    """Return the presets that founding records give, as text by network. Unreadable records are left out."""
    from bevel_tui.network.save import dump_record

    presets = {}
    for name, founding in records.items():
        with contextlib.suppress(BevelError):
            presets[name] = dump_record(recall_network(name, [StoredHistory(founding=founding)]))
    return presets


def select_inventory(histories: Collection[StoredHistory]) -> Mapping[str, str]:
    """Return the inventory that counts among those of a network's clusters, or an empty mapping.

    Those of a running network come first, then those that `destroy` has kept, then those of backups. After an interruption they
    differ: one that still names the removed parts comes first, then the most frequent one.
    """
    records = [(history.inventory, history.inventory_backup) for history in histories]
    if not any(data and not backup for data, backup in records):
        records += [(history.kept_inventory, history.founding_backup) for history in histories]
    inventories = [data for data in select_latest(records) if data.get(NETWORK_KEY)]
    texts = [data[NETWORK_KEY] for data in inventories]

    def rank(data: Mapping[str, str]) -> tuple[bool, int, str]:
        return LEAVING_KEY not in data, -texts.count(data[NETWORK_KEY]), data[NETWORK_KEY]

    return min(inventories, key=rank, default={})


def select_founding(histories: Iterable[StoredHistory]) -> Mapping[str, str]:
    """Return the founding record that counts among those of a network's clusters, or an empty mapping."""
    return next(iter(select_latest((history.founding, history.founding_backup) for history in histories)), {})


def recall_fingerprints(stored: Mapping[str, StoredHistory]) -> dict[str, fingerprints.Fingerprint]:
    """Return the recorded fingerprint of each organization.

    Records from backups do not count, because another organization may have got new keys since.
    """
    recorded: dict[str, fingerprints.Fingerprint] = {}
    for history in stored.values():
        if not history.founding_backup:
            recorded = fingerprints.read_recorded(history.founding) | recorded
    return recorded


def select_latest(records: Iterable[tuple[Mapping[str, str], str]]) -> list[Mapping[str, str]]:
    """Return the records that deployments wrote or, if there are none, those of the latest backup.

    Each record comes with the time of its backup. Clusters without a record are left out.
    """
    present = [(data, backup) for data, backup in records if data]
    if all(backup for _, backup in present):
        latest = max((backup for _, backup in present), default="")
        return [data for data, backup in present if backup == latest]
    return [data for data, backup in present if not backup]


def add_joined(past: Past, network: Network) -> Past:
    """Return the past with the organizations that joined later, if the last inventory is lost or version 0.3 or earlier has
    deleted it. Only the record of each of them is left, and the preset has their clusters."""
    applied = past.applied
    present = {organization.name for organization in applied.organizations}
    places = {cluster.name for cluster in (*applied.clusters, *network.clusters)}
    later = [org for name, org in past.joined.items() if name not in present and org.cluster in places]
    if not later:
        return past
    new_places = {org.cluster for org in later} - {cluster.name for cluster in applied.clusters}
    clusters = (*applied.clusters, *(cluster for cluster in network.clusters if cluster.name in new_places))
    update = {"organizations": (*applied.organizations, *later), "clusters": clusters}
    return replace(past, applied=applied.model_copy(update=update))


def find_applied_network(name: str, histories: Collection[StoredHistory]) -> Network | None:
    """Return the last applied Network.

    After an interrupted removal, this is the one that still contains the removed parts.
    """
    data = select_inventory(histories)
    if not data:
        return None
    try:
        return parse_inventory(name, data.get(LEAVING_KEY) or data[NETWORK_KEY])
    except BevelError as error:
        raise describe_unreadable(name, error) from None


def describe_unreadable(name: str, error: Exception) -> BevelError:
    """Return the error for records that this version cannot read."""
    details = error.details if isinstance(error, BevelError) else ()
    return BevelError(
        Code.STEP_FAILED,
        f"The recorded state of network {name} cannot be read: {error}",
        details=details,
        remedy=f"A newer version of bevel-tui may have written this state. To inspect it, run: kubectl -n {HOME} get configmap {object_name(name)} "
        f"{founding_ref(name).name} -o yaml",
    )


def make_history(applied: Object | None, founding: Object | None) -> StoredHistory:
    """Return the data of an inventory and of a founding record. Either may be missing."""
    applied = KubeObject(applied)
    founding = KubeObject(founding)
    backups = read_backup_time(applied), read_backup_time(founding)
    successor = cluster_identities.read_successor({**applied.annotations, **founding.annotations})
    written = max((entry.text("time") for entry in founding.meta.parts("managedFields")), default="")
    return StoredHistory(applied.data, founding.data, *backups, applied.annotations.get(OWED), successor, written)


@functools.lru_cache(maxsize=16)
def parse_inventory(name: str, text: str) -> Network:
    """Return the preset in an inventory. Raises BevelError."""
    return parse_stored(text, source=f"the inventory of {name}")


def read_facts(founding: Mapping[str, str], applied: Network | None = None) -> PermanentFacts:
    """Return the facts in a founding record, for a reader that writes none. Raises one of `UNREADABLE`."""
    return of_data(founding, applied)


def is_unfinished(founding: Mapping[str, str]) -> bool:
    """Whether a founding record says that the last deployment has not completed. Those of earlier versions never do."""
    return founding.get(STAGE_KEY, "complete") != "complete"


def find_completed_network(name: str, founding: Mapping[str, str]) -> Network | None:
    """Return the preset of the last complete deployment while a later one is unfinished. Raises BevelError."""
    return parse_inventory(name, founding[COMPLETED_KEY]) if COMPLETED_KEY in founding else None


def parse_founding(founding: Mapping[str, str], name: str = "", inventory: Mapping[str, str] | None = None) -> Past:
    """Return the past in a founding record, with the applied preset of `inventory`. Raises one of `UNREADABLE`."""
    text = inventory.get(LEAVING_KEY) or inventory[NETWORK_KEY] if inventory else None
    return _parse_founding(tuple(founding.items()), name, text)


@functools.lru_cache(maxsize=16)
def _parse_founding(founding: tuple[tuple[str, str], ...], name: str, text: str | None) -> Past:
    return of_data(dict(founding), None if text is None else parse_inventory(name, text))
