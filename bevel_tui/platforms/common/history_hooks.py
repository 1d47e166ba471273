"""The optional parts of a platform's history. Each default suits a ledger that does not have the feature."""

from __future__ import annotations

from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, TypeAlias

if TYPE_CHECKING:
    from bevel_tui.platforms.common.permanent_facts import LedgerLists, PermanentFacts
    from bevel_tui.records.chain_head import ChainHead
    from bevel_tui.records.network import Network
    from bevel_tui.records.objects import Object
    from bevel_tui.records.revisions import KeptSetting
    from bevel_tui.records.snapshot import RemovedContract
    from bevel_tui.records.steps import ObjectRef, ReleaseStep, Step

    Objects: TypeAlias = Sequence[Object]
    ObjectReader: TypeAlias = Callable[[str, ObjectRef], Object | None]
    HeadReader: TypeAlias = Callable[[], ChainHead | None]


@dataclass(frozen=True, slots=True)
class CompletedJobs:
    """Releases whose joint result the records show as done. Repeating them takes all the `organizations`."""

    #: in the order in which their Jobs run
    steps: tuple[ReleaseStep, ...]
    organizations: frozenset[str]

    @property
    def can_wait(self) -> bool:
        """Whether the result is on the ledger. The records prove nothing about a result on one node's volume."""
        return not any(step.stores_in for step in self.steps)


@dataclass(frozen=True, slots=True, kw_only=True)
class HistoryHooks:
    """The `HOOKS` of a `history` module. All of them are pure."""

    #: (facts, wanted network, Unix time, readers) -> the history, updated from the clusters before a deployment
    observe: Callable[[PermanentFacts, Network, float, ObjectReader, HeadReader], object] | None = None
    #: (facts, each organization's objects) -> a corrected copy of the facts, or the same object if they are right
    recover: Callable[[PermanentFacts, Mapping[str, Objects]], PermanentFacts] | None = None
    #: what the nodes need in addition to the preset and the genesis, such as "chain rule changes"
    describe_own_rules: Callable[[PermanentFacts], str] = lambda facts: ""
    #: the change that all organizations must make in the same run
    describe_joint_change: Callable[[PermanentFacts], str] = lambda facts: ""
    #: the lists in which the ledger reports the values that deployments have set, each with a name for the user
    name_compared_lists: Callable[[PermanentFacts], Mapping[str, str]] = lambda facts: {}
    #: whether `PermanentFacts.listed` differs from the preset in a way that a deployment has to act on
    has_outside_changes: Callable[[PermanentFacts, Network], bool] = lambda facts, network: False
    #: (facts, result of `Sources.read_versions`) -> that network with the running version of each unchanged folder
    keep_versions: Callable[[PermanentFacts, Network], Network] = lambda facts, network: network
    #: (facts, wanted network, an unchanged release) -> why its Job must put its result on the ledger again, or ""
    explain_rerun: Callable[[PermanentFacts, Network, ReleaseStep], str] = lambda facts, network, step: ""
    #: (facts, wanted network, planned releases) -> those that have done their work, and may need other organizations
    list_completed_jobs: Callable[[PermanentFacts, Network, Sequence[ReleaseStep]], Sequence[CompletedJobs]] = (
        lambda facts, network, releases: ()
    )
    #: the contracts that the ledger still has, although the preset no longer runs their servers
    list_removed_contracts: Callable[[PermanentFacts], Sequence[RemovedContract]] = lambda facts: ()
    #: (facts, the preset of an earlier revision, the presets before that one) -> the preset to deploy, and what it keeps
    adapt_rollback: Callable[[PermanentFacts, Network, Sequence[Network]], tuple[Network, Sequence[KeptSetting]]] = (
        lambda facts, network, older: (network, ())
    )
    #: (the last plans' steps, a function that names the releases beside one) -> steps for the installed releases that are
    #: other versions of these, such as those of a failed upgrade
    list_other_versions: Callable[[Sequence[Step], Callable[[ReleaseStep], Collection[str]]], Sequence[Step]] = (
        lambda steps, list_installed: ()
    )
    #: (facts, their lists or None if the ledger was not read, wanted network, earlier steps) -> the IDs of those that stay,
    #: because the ledger may still refer to them
    list_used_ids: Callable[[PermanentFacts, LedgerLists | None, Network, Sequence[Step]], Collection[str]] = (
        lambda facts, ledger, network, steps: ()
    )
    #: (another operator's history, the network) -> the history without what this operator would sign against its preset
    limit_to_preset: Callable[[Any, Network], object] = lambda ledger, network: ledger
    #: whether a release signs or votes for a change of the ledger
    is_vote: Callable[[ReleaseStep], bool] = lambda step: False
