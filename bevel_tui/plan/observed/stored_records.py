"""Read the two ConfigMaps that store a network in each cluster: its inventory and its founding record.

The inventory holds the last deployed preset, and exists while the network is running. The founding record holds the
permanent facts (`network.changes.history`), and is kept for as long as the data. After an interruption or a restore, the
records can differ between clusters. `placement` decides which clusters belong to the network, and the functions here
choose among their records.
"""

from __future__ import annotations

import contextlib
import functools
from collections.abc import Collection, Iterable, Mapping
from dataclasses import dataclass, field, replace

from bevel_tui.network.changes.history import (
    COMPLETED_KEY,
    CREATED_KEY,
    GENERATION_KEY,
    PENDING_KEY,
    PRESET_DIGEST_KEY,
    STAGE_KEY,
    RecordedState,
    digest_preset,
    of_data,
)
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump_record
from bevel_tui.plan.observed import cluster_identities, fingerprints
from bevel_tui.platforms.common.permanent_facts import PermanentFacts
from bevel_tui.records.commands import kubectl
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import HOME, NETWORK, PART_OF, RESTORED, object_name
from bevel_tui.records.link_tests import LINK_TEST, parse_link_test
from bevel_tui.records.network_record import FIRST_DEPLOYMENT, UNFINISHED, founding_name
from bevel_tui.records.objects import KubeObject, Object, parse_time
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ObjectRef
from bevel_tui.stored.formats import FORMAT_KEY, FOUNDING_RECORD, INVENTORY
from bevel_tui.stored.founding_record import migrate_founding

#: the exceptions raised by reading a record that was edited or written by a newer version
UNREADABLE = (ValueError, LookupError, TypeError, AttributeError, BevelError)


NETWORK_KEY = "network.yaml"


#: annotation on an inventory while the in-cluster checks are still pending (`interrupted_checks`)
OWED = UNFINISHED
#: annotation on an inventory whose deployment made all its changes, but failed its checks. It has the values of `OWED`
FAILED_CHECKS = "bevel-tui.dev/failed-checks"
#: followed by an organization's name: an annotation on an inventory with the time of its last complete backup (RFC 3339)
BACKED_UP = "bevel-tui.dev/backed-up."


#: values of `OWED`: only those checks are pending, or also the transaction that ends a network's first deployment
MATRIX = "matrix"
TRANSACTION = FIRST_DEPLOYMENT
#: a transaction is pending too, but this is not a first deployment, so the organizations already have their keys
LATER_TRANSACTION = "later-transaction"


def inventory_ref(network: str) -> ObjectRef:
    """Return a reference to a network's inventory."""
    return ObjectRef("v1", "ConfigMap", object_name(network), HOME)


def read_backup_time(record: Object | None) -> str:
    """Return the time of the backup that a record was restored from, or "" if a deployment wrote the record."""
    return KubeObject(record).annotations.get(RESTORED) or ""


def read_backup_records(inventory: Object | None) -> dict[str, float]:
    """Return when each organization was last backed up, in seconds since the epoch. Invalid times are ignored."""
    times = {}
    for key, text in KubeObject(inventory).annotations.items():
        if key.startswith(BACKED_UP) and (taken := parse_time(text)) is not None:
            times[key.removeprefix(BACKED_UP)] = taken
    return times


#: inventory key that holds the previous network while releases that were dropped from it are being removed
LEAVING_KEY = "leaving.yaml"


#: prefix under which the founding record stores the last inventory of a stopped network
STOPPED_PREFIX = "stopped."


def founding_ref(network: str) -> ObjectRef:
    """Return a reference to a network's founding record."""
    return ObjectRef("v1", "ConfigMap", founding_name(network), HOME)


@dataclass(frozen=True, slots=True)
class StoredHistory:
    """The data of a network's two ConfigMaps in one cluster, in today's format. A missing one has empty data.

    `inventory_backup` and `founding_backup` are the times of the backups that they were restored from (RFC 3339). They
    are empty if a deployment wrote the records.
    """

    inventory: Mapping[str, str] = field(default_factory=dict)
    founding: Mapping[str, str] = field(default_factory=dict)
    inventory_backup: str = ""
    founding_backup: str = ""
    #: the inventory's annotation while checks are pending (see `OWED`)
    pending_checks: str | None = None
    #: the cluster that replaced this one, if this one was reachable during the move
    successor: cluster_identities.Home | None = None
    #: when the founding record was last changed (RFC 3339); empty if the API server does not report it
    written: str = field(default="", compare=False)
    #: the name that the cluster had in the network, if `cleanup` has emptied it
    former_name: str = ""
    #: the inventory's `FAILED_CHECKS` annotation. Unlike `pending_checks`, it does not mean that anything is missing
    failed_checks: str | None = None
    #: the result of `read_backup_records`
    backups: Mapping[str, float] = field(default_factory=dict, compare=False)
    #: the clusters that this one's pods could not reach in their last test, including those that have left since
    blocked_targets: frozenset[str] = field(default=frozenset(), compare=False)

    @property
    def is_cleaned_up(self) -> bool:
        """Whether only the mark of a move remains."""
        return self.successor is not None and not self.inventory and not self.founding

    @property
    def is_restored(self) -> bool:
        """Whether either record was restored from a backup, which means that the cluster may replace a lost one."""
        return bool(self.inventory_backup or self.founding_backup)

    @property
    def kept_inventory(self) -> Mapping[str, str]:
        """The inventory that `destroy` saved in the founding record. Empty unless the network is stopped."""
        return {
            key.removeprefix(STOPPED_PREFIX): text
            for key, text in self.founding.items()
            if key.startswith(STOPPED_PREFIX)
        }

    @property
    def last_inventory(self) -> Mapping[str, str]:
        """The network's latest inventory, whether it is running or stopped."""
        return self.inventory or self.kept_inventory

    def name_cluster(self, uid: str) -> str:
        """Return the name that the network uses for this cluster, given its UID, or "" if it is unknown."""
        names = {home.uid: name for name, home in cluster_identities.read_homes(self.founding).items()}
        return self.last_inventory.get("cluster") or names.get(uid, self.former_name)


def group_records(config_maps: Iterable[Object]) -> dict[str, StoredHistory]:
    """Group the records among the ConfigMaps in one cluster's bevel-tui namespace by network name."""
    by_name = {config_map.name: config_map for config_map in map(KubeObject, config_maps)}
    names = {record.labels.get(NETWORK) or record.labels.get(PART_OF, "") for record in by_name.values()}
    histories = {
        name: make_history(by_name.get(inventory_ref(name).name), by_name.get(founding_name(name)))
        for name in sorted(names - {""})
    }
    return {name: each for name, each in histories.items() if NETWORK_KEY in each.inventory or each.founding}


def refuse_newer_records(name: str, histories: Iterable[StoredHistory]) -> None:
    """Raise BevelError(NEWER_FORMAT) if any of a network's records has a format that this version does not know."""
    for history in histories:
        FOUNDING_RECORD.refuse_newer(history.founding.get(FORMAT_KEY), f"The founding record of network {name}")
        INVENTORY.refuse_newer(history.last_inventory.get(FORMAT_KEY), f"The inventory of network {name}")


def load_last_preset(name: str, histories: Collection[StoredHistory]) -> Network:
    """Return the last deployed preset. Raise BevelError if the records are unreadable.

    If only founding records remain, return the original preset, plus any organizations that joined later and run in one
    of that preset's clusters.
    """
    refuse_newer_records(name, histories)
    text = select_inventory(histories).get(NETWORK_KEY)
    if text:
        return parse_inventory(name, text)
    try:
        recorded_state = parse_founding(select_founding(histories))
    except UNREADABLE as error:
        raise describe_unreadable(name, error) from None
    return add_joined(recorded_state, recorded_state.founding).applied


def list_stopped_presets(records: Mapping[str, Mapping[str, str]]) -> dict[str, str]:
    """Return the preset text from each founding record, by network. Unreadable records are skipped."""
    presets = {}
    for name, founding in records.items():
        with contextlib.suppress(BevelError):
            presets[name] = dump_record(load_last_preset(name, [StoredHistory(founding=founding)]))
    return presets


def select_current(histories: Iterable[StoredHistory]) -> list[StoredHistory]:
    """Leave out the records of clusters that were away during a later deployment."""
    generations = [(history, history.founding.get(GENERATION_KEY, "")) for history in histories]
    numbers = [(history, int(text) if text.isdecimal() else 0) for history, text in generations]
    newest = max((number for _, number in numbers), default=0)
    return [history for history, number in numbers if number == newest or not history.founding]


def select_inventory(histories: Collection[StoredHistory]) -> Mapping[str, str]:
    """Return the authoritative inventory among a network's clusters, or an empty mapping.

    Inventories of a running network are preferred, then those that `destroy` saved, then those from backups. After an
    interrupted run, the inventories may differ. One that still lists what the run was removing then wins, and otherwise
    the most common one.
    """
    histories = select_current(histories)
    records = [(history.inventory, history.inventory_backup) for history in histories]
    if not any(data and not backup for data, backup in records):
        records += [(history.kept_inventory, history.founding_backup) for history in histories]
    inventories = [data for data in select_latest(records) if data.get(NETWORK_KEY)]
    texts = [data[NETWORK_KEY] for data in inventories]

    def rank(data: Mapping[str, str]) -> tuple[bool, int, str]:
        return LEAVING_KEY not in data, -texts.count(data[NETWORK_KEY]), data[NETWORK_KEY]

    return min(inventories, key=rank, default={})


def select_founding(histories: Iterable[StoredHistory]) -> Mapping[str, str]:
    """Return the authoritative founding record among a network's clusters, or an empty mapping."""
    histories = select_current(histories)
    return next(iter(select_latest((history.founding, history.founding_backup) for history in histories)), {})


def load_recorded_fingerprints(stored: Mapping[str, StoredHistory]) -> dict[str, fingerprints.Fingerprint]:
    """Return the recorded fingerprint of each organization.

    Records from backups are ignored, because another organization may have received new keys since the backup.
    """
    recorded: dict[str, fingerprints.Fingerprint] = {}
    for history in select_current(stored.values()):
        if not history.founding_backup:
            recorded = fingerprints.read_recorded(history.founding) | recorded
    return recorded


def select_latest(records: Iterable[tuple[Mapping[str, str], str]]) -> list[Mapping[str, str]]:
    """Return the records written by deployments or, if there are none, the records from the latest backup.

    `records` holds (data, backup time) pairs. Empty records are skipped.
    """
    present = [(data, backup) for data, backup in records if data]
    if all(backup for _, backup in present):
        latest = max((backup for _, backup in present), default="")
        return [data for data, backup in present if backup == latest]
    return [data for data, backup in present if not backup]


def add_joined(recorded_state: RecordedState, network: Network) -> RecordedState:
    """Add the organizations that joined later to a recorded state that has no inventory.

    The inventory may have been lost, or deleted by version 0.3 or earlier. The founding record lists these
    organizations, but not the settings of their clusters, so those are taken from `network`.
    """
    applied = recorded_state.applied
    present = {organization.name for organization in applied.organizations}
    places = {cluster.name for cluster in (*applied.clusters, *network.clusters)}
    later = [org for name, org in recorded_state.joined.items() if name not in present and org.cluster in places]
    if not later:
        return recorded_state
    new_places = {org.cluster for org in later} - {cluster.name for cluster in applied.clusters}
    clusters = (*applied.clusters, *(cluster for cluster in network.clusters if cluster.name in new_places))
    update = {"organizations": (*applied.organizations, *later), "clusters": clusters}
    return replace(recorded_state, applied=applied.model_copy(update=update))


def find_applied_network(name: str, histories: Collection[StoredHistory]) -> Network | None:
    """Return the last applied network, or None if there is no inventory.

    If a run was interrupted while removing parts of the network, the result still contains those parts.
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
    if isinstance(error, BevelError) and error.code is Code.NEWER_FORMAT:
        return error
    details = error.details if isinstance(error, BevelError) else ()
    command = kubectl(HOME, f"get configmap {object_name(name)} {founding_ref(name).name} -o yaml").for_context(None)
    return BevelError(
        Code.STEP_FAILED,
        f"The recorded state of network {name} cannot be read: {error}",
        details=details,
        remedy=advise("A newer version of bevel-tui may have written this state. To inspect it, run: ", command),
    )


def _migrate_if_readable(founding: Mapping[str, str]) -> Mapping[str, str]:
    """Return a founding record's data in today's format. Unreadable data stays as it is, and fails when it is parsed."""
    try:
        return migrate_founding(founding)
    except UNREADABLE:
        return founding


def make_history(applied: Object | None, founding: Object | None) -> StoredHistory:
    """Build a `StoredHistory` from the inventory and founding record ConfigMaps. Either may be None.

    Records in a newer format are kept as they are, so that they neither count as missing nor hide other networks.
    """
    applied = KubeObject(applied)
    founding = KubeObject(founding)
    backups = read_backup_time(applied), read_backup_time(founding)
    successor = cluster_identities.read_successor({**applied.annotations, **founding.annotations})
    written = max((entry.text("time") for entry in founding.meta.parts("managedFields")), default="")
    former_name = founding.annotations.get(cluster_identities.FORMER_NAME, "")
    pending_checks = applied.annotations.get(OWED)
    failed_checks = applied.annotations.get(FAILED_CHECKS)
    return StoredHistory(
        applied.data,
        _migrate_if_readable(founding.data),
        *backups,
        pending_checks,
        successor,
        written,
        former_name,
        failed_checks,
        read_backup_records(applied),
        _list_blocked_targets(applied),
    )


def _list_blocked_targets(inventory: KubeObject) -> frozenset[str]:
    tests = (parse_link_test(text) for key, text in inventory.annotations.items() if key.startswith(LINK_TEST))
    return frozenset(test.result.cluster for test in tests if test is not None and test.result.status == "failed")


@functools.lru_cache(maxsize=16)
def parse_inventory(name: str, text: str) -> Network:
    """Parse the preset in an inventory. Raise BevelError if it is invalid."""
    return parse_stored(text, source=f"the inventory of {name}")


def read_facts(founding: Mapping[str, str], applied: Network | None = None) -> PermanentFacts:
    """Parse a founding record for read-only use. Raise one of the `UNREADABLE` exceptions if that fails."""
    return of_data(founding, applied)


def is_unfinished(founding: Mapping[str, str]) -> bool:
    """Return whether a founding record shows the last deployment as incomplete.

    Earlier versions never recorded this.
    """
    return founding.get(STAGE_KEY, "complete") != "complete"


def is_written_for_preset(histories: Collection[StoredHistory]) -> bool:
    """Return whether the founding record belongs to the stored preset. A run can be killed between the two writes."""
    preset = select_inventory(histories).get(NETWORK_KEY, "")
    return select_founding(histories).get(PRESET_DIGEST_KEY, "") in ("", digest_preset(preset))


def has_keys_recorded(founding: Mapping[str, str]) -> bool:
    """Return whether a founding record says that some organization has had its keys while a genesis existed."""
    return founding.get(CREATED_KEY) != "[]"


def has_pending_work(founding: Mapping[str, str]) -> bool:
    """Return whether a founding record lists changes that an absent organization has missed."""
    return PENDING_KEY in founding


def read_last_facts(founding: Mapping[str, str]) -> Mapping[str, PermanentFacts]:
    """Return the facts of the last deployment that each organization with pending work took part in.

    Raise one of the `UNREADABLE` exceptions if the record cannot be parsed.
    """
    return parse_founding(founding).last_states


def find_completed_network(name: str, founding: Mapping[str, str]) -> Network | None:
    """Return the preset of the last complete deployment if a later one is unfinished, otherwise None.

    Raise BevelError if the preset is unreadable.
    """
    return parse_inventory(name, founding[COMPLETED_KEY]) if COMPLETED_KEY in founding else None


def parse_founding(
    founding: Mapping[str, str], name: str = "", inventory: Mapping[str, str] | None = None
) -> RecordedState:
    """Parse the recorded state in a founding record, taking the applied preset from `inventory`.

    Raise one of the `UNREADABLE` exceptions if that fails.
    """
    text = inventory.get(LEAVING_KEY) or inventory[NETWORK_KEY] if inventory else None
    return _parse_founding(tuple(founding.items()), name, text)


@functools.lru_cache(maxsize=16)
def _parse_founding(founding: tuple[tuple[str, str], ...], name: str, text: str | None) -> RecordedState:
    return of_data(dict(founding), None if text is None else parse_inventory(name, text))
