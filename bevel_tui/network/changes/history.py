"""The founding record (`RecordedState`), which is the stored form of a network's permanent facts.

A run stores what it plans to do before its first step, because it could be killed partway through that step. Such a
record is provisional until `settle` reconciles it with the state of the clusters. Only the modules that read or write
records import this module.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Callable, Container, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal, NamedTuple, cast

from bevel_tui.network.changes.permanent_facts import TakenPorts, predict_facts
from bevel_tui.network.consortium.shared_record import FOUNDING_PRESET
from bevel_tui.network.defaults import resolve_defaults
from bevel_tui.network.load import parse_stored
from bevel_tui.network.model import Network, Organization
from bevel_tui.network.save import dump_record
from bevel_tui.platforms.common.history_hooks import HistoryHooks
from bevel_tui.platforms.common.image_build import SOURCES_KEY
from bevel_tui.platforms.common.permanent_facts import Installed, PermanentFacts
from bevel_tui.platforms.names_and_ports import parse_ports
from bevel_tui.platforms.registry import platform
from bevel_tui.records.chain_head import ChainHead
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import ObjectRef
from bevel_tui.stored.formats import FORMAT_KEY, FOUNDING_RECORD
from bevel_tui.stored.founding_record import migrate_founding

#: ``complete``: every step of `applied` succeeded. ``settled``: some steps did not, and `ledger` reflects what actually
#: happened. ``begun``: `ledger` reflects only what a run planned
Stage = Literal["begun", "settled", "complete"]


class AppliedRelease(NamedTuple):
    """The plan that one revision of a release stands for. See `plan.decide.steps.applied_releases`."""

    #: the revision's `DIGEST` label
    installed: str
    #: the digest of the plan that it has received, or that it differs from only by corrections
    planned: str
    #: The digest of its plan for the recorded preset alone, or empty if it may not have received that preset. If today's
    #: planner computes another one, the planner has changed
    recorded: str


@dataclass(frozen=True, slots=True)
class RecordedState(PermanentFacts):
    """A network's permanent facts as stored in its clusters.

    The record may describe a deployment that is only planned.
    """

    is_begun: bool = False
    #: whether `created` is known. If the record is lost or does not list them, only the clusters can tell
    has_created: bool = True
    #: whether facts that are missing from the record were recovered from the nodes; not stored
    is_recovered: bool = field(default=False, compare=False)
    #: whether `completed` is only a first deployment that installed its releases and then failed. Its ledger may have
    #: started, so it gets the same protection
    is_presumed: bool = field(default=False, compare=False)
    #: raised by each deployment that changes the network while a cluster is away, so that its older record loses
    generation: int = field(default=0, compare=False)
    #: what this operator's releases have received, by step ID
    releases: Mapping[str, AppliedRelease] = field(default_factory=dict)
    #: the digests that this operator's releases run the user's images by. See `plan.observed.image_pins`
    images: Mapping[str, str] = field(default_factory=dict)
    #: identifies the stored preset that `releases` refers to. A run can be killed after it has stored only its preset
    preset_digest: str = field(default="", compare=False)

    @property
    def stage(self) -> Stage:
        """How far the deployment of `applied` has progressed."""
        if self.is_begun:
            return "begun"
        return "complete" if self.is_complete else "settled"

    @property
    def has_finished(self) -> bool:
        """Whether the record shows that any deployment of the network has finished."""
        return self.is_complete or (self.completed is not None and not self.is_presumed)

    @classmethod
    def of(cls, network: Network, taken: TakenPorts | None = None) -> RecordedState:
        """Return the recorded state of a newly deployed network. See `assign_permanent_ports` for `taken`."""
        network = resolve_defaults(network)
        return cls(network, network).after(network, taken)

    @classmethod
    def infer(cls, network: Network, taken: TakenPorts | None = None) -> RecordedState:
        """Like `of`, for a running network without a founding record, whose past is unknown."""
        network = resolve_defaults(network)
        return cls(network, network, is_inferred=True).after(network, taken)

    def after(self, network: Network, taken: TakenPorts | None = None) -> RecordedState:
        """Return the recorded state after a complete deployment of `network`. See `assign_permanent_ports` for `taken`."""
        return replace(predict_facts(self, network, taken), is_begun=False)

    def as_begun(
        self, former: RecordedState | None, *, was_installed: bool = True, was_deployed: bool = True
    ) -> RecordedState:
        """Return the provisional record that a run stores before its first step.

        `former` is the record that the run found, after `settle`. The flags are those of `LastDeployment`. They are
        parameters because earlier versions did not record whether a deployment had finished.
        """
        if former is None or former.founding != self.founding:
            return replace(self, is_begun=True, is_complete=False)
        completed = former.deployed if was_installed or former.is_complete else former.completed
        is_presumed = not (was_deployed or former.has_finished)
        return replace(self, is_begun=True, is_complete=False, completed=completed, is_presumed=is_presumed)

    def settle(self, releases: Mapping[str, Installed], stage: Stage = "settled") -> RecordedState:
        """Reconcile the record with what actually happened.

        `releases` are the releases in its plan, keyed by step ID.
        """
        is_complete = stage == "complete"
        recorded_state = replace(
            self, is_begun=False, is_complete=is_complete, completed=None if is_complete else self.completed
        )
        history = platform(self.founding.platform.type).history()
        return replace(recorded_state, ledger=history.settle(recorded_state, releases)) if history else recorded_state

    def observe(
        self,
        wanted: Network,
        now: float,
        read: Callable[[str, ObjectRef], Object | None],
        read_height: Callable[[], ChainHead | None],
    ) -> RecordedState:
        """Add the cluster state that the platform needs in order to deploy `wanted`. `now` is a Unix timestamp."""
        observe_ledger = self._hooks.observe
        if observe_ledger is None or wanted.platform.type != self.founding.platform.type:
            return self
        return replace(self, ledger=observe_ledger(self, wanted, now, read, read_height))

    def recover(self, read_objects: Callable[[], Mapping[str, Sequence[Object]]]) -> RecordedState:
        """Fill in the facts that are missing from the record by reading each organization's objects.

        Return `self` if nothing was recovered.
        """
        recover_facts = self._hooks.recover
        recovered = self if recover_facts is None else recover_facts(self, read_objects())
        return self if recovered is self else replace(cast("RecordedState", recovered), is_recovered=True)

    def describe_own_rules(self) -> str:
        """Describe what nodes need in order to follow the ledger, in addition to the preset and the genesis.

        An example is "chain rule changes". Return "" if they need nothing else.
        """
        return self._hooks.describe_own_rules(self)

    def describe_joint_change(self) -> str:
        """Describe the change that all organizations must make in the same run, or return "" if there is none."""
        return self._hooks.describe_joint_change(self)

    @property
    def _hooks(self) -> HistoryHooks:
        return platform(self.founding.platform.type).history_hooks()

    def keep_pending(self, names: Container[str]) -> RecordedState:
        """Record that all organizations have caught up, except for the named ones."""
        pending = {name: step_ids for name, step_ids in self.pending.items() if name in names}
        return replace(self, pending=pending, last_states={name: self.last_states[name] for name in pending})

    def with_exposure(self, names: Container[str], exposure: Literal["closed"] | None) -> RecordedState:
        """Record the named organizations as closed, or as open if `exposure` is None.

        Adopted organizations are unchanged.
        """
        joined = dict(self.joined)
        for name, organization in self.joined.items():
            if name in names and organization.state == "new":
                joined[name] = organization.model_copy(update={"exposure": exposure})
        return replace(self, joined=joined)


# ---------------------------------------------------------------- stored form


#: ConfigMap key that lists the organizations whose keys exist
CREATED_KEY = "created.json"
#: ConfigMap keys for `RecordedState.stage` and `RecordedState.completed`; earlier versions stored only what they had planned
STAGE_KEY = "stage"
COMPLETED_KEY = "completed.yaml"
#: ConfigMap key that only exists while `RecordedState.is_presumed` applies to `completed`
PRESUMED_KEY = "presumed"
#: ConfigMap keys for `RecordedState.generation`, and for `pending` with `last_states`. Both are omitted while empty
GENERATION_KEY = "generation"
PENDING_KEY = "pending.json"
#: ConfigMap keys for `RecordedState.releases` and `RecordedState.preset_digest`
RELEASES_KEY = "releases.json"
PRESET_DIGEST_KEY = "preset-digest"
#: ConfigMap key for `RecordedState.images`, which is omitted while empty
IMAGES_KEY = "images.json"
#: the keys that only apply to this operator's clusters or files, and so are never shared
OWN_KEYS = frozenset(
    {STAGE_KEY, COMPLETED_KEY, PRESUMED_KEY, GENERATION_KEY, PENDING_KEY, RELEASES_KEY, PRESET_DIGEST_KEY}
    | {IMAGES_KEY, SOURCES_KEY}
)


def digest_preset(text: str) -> str:
    """Return the digest of a preset as an inventory stores it."""
    return hashlib.sha256(text.encode()).hexdigest()[:16]


def to_data(recorded_state: RecordedState) -> dict[str, str]:
    """Serialize the record, except for `applied`, as ConfigMap data.

    The result contains no secrets, because a Network only holds references to them.
    """
    organizations = {
        name: organization.model_dump(mode="json", by_alias=True, exclude_defaults=True)
        for name, organization in sorted(recorded_state.joined.items())
    }
    history = platform(recorded_state.founding.platform.type).history()
    ports = {"/".join(node): port for node, port in sorted(recorded_state.ports.items())}
    return {
        FORMAT_KEY: FOUNDING_RECORD.mark,
        FOUNDING_PRESET: dump_record(recorded_state.founding),
        "organizations.json": _to_json(organizations),
        "ports.json": _to_json(ports),
        **({CREATED_KEY: _to_json(sorted(recorded_state.created))} if recorded_state.has_created else {}),
        STAGE_KEY: recorded_state.stage,
        **({} if recorded_state.completed is None else {COMPLETED_KEY: dump_record(recorded_state.completed)}),
        **({PRESUMED_KEY: "true"} if recorded_state.completed and recorded_state.is_presumed else {}),
        **({GENERATION_KEY: str(recorded_state.generation)} if recorded_state.generation else {}),
        **({PENDING_KEY: _dump_pending(recorded_state)} if recorded_state.pending else {}),
        **({RELEASES_KEY: json.dumps(recorded_state.releases, sort_keys=True)} if recorded_state.releases else {}),
        **({IMAGES_KEY: json.dumps(recorded_state.images)} if recorded_state.images else {}),
        **({PRESET_DIGEST_KEY: recorded_state.preset_digest} if recorded_state.preset_digest else {}),
        **(history.to_data(recorded_state.ledger) if history and recorded_state.ledger is not None else {}),
    }


def _dump_pending(recorded_state: RecordedState) -> str:
    entries = {}
    for name, step_ids in recorded_state.pending.items():
        state = replace(recorded_state.last_states[name].keep_pending(()), releases={}, images={}, preset_digest="")
        entries[name] = {"steps": step_ids, "preset": dump_record(state.applied), "record": to_data(state)}
    return _to_json(entries)


def of_data(data: Mapping[str, str], applied: Network | None = None) -> RecordedState:
    """Deserialize a record from ConfigMap data in any format. `applied` defaults to the founding Network.

    Raises ValueError, KeyError or BevelError if the data is invalid.
    """
    data = migrate_founding(data)
    founding = parse_stored(data[FOUNDING_PRESET], source=FOUNDING_PRESET)
    organizations = json.loads(data.get("organizations.json") or "{}")
    history = platform(founding.platform.type).history()
    completed = parse_stored(data[COMPLETED_KEY], source=COMPLETED_KEY) if COMPLETED_KEY in data else None
    pending = json.loads(data.get(PENDING_KEY) or "{}")
    releases = json.loads(data.get(RELEASES_KEY) or "{}")
    last_states = {
        name: of_data(entry["record"], parse_stored(entry["preset"], source=PENDING_KEY))
        for name, entry in pending.items()
    }
    return RecordedState(
        resolve_defaults(applied or founding, founding, founding),
        founding,
        {name: Organization.model_validate(organization) for name, organization in organizations.items()},
        parse_ports(data.get("ports.json", "")),
        history.of_data(data, founding) if history else None,
        created=frozenset(map(str, json.loads(data.get(CREATED_KEY, "[]")))),
        has_created=CREATED_KEY in data,
        is_begun=data.get(STAGE_KEY) not in {"settled", "complete"},
        is_complete=data.get(STAGE_KEY) == "complete",
        completed=completed and resolve_defaults(completed, founding, founding),
        is_presumed=PRESUMED_KEY in data,
        pending={name: tuple(map(str, entry["steps"])) for name, entry in pending.items()},
        last_states=last_states,
        generation=int(data.get(GENERATION_KEY) or 0),
        releases={step_id: AppliedRelease(*entry) for step_id, entry in releases.items()},
        images=dict(json.loads(data.get(IMAGES_KEY) or "{}")),
        preset_digest=data.get(PRESET_DIGEST_KEY, ""),
    )


def _to_json(value: object) -> str:
    return json.dumps(value, indent=1, sort_keys=True)
