"""Which observed cluster is which cluster of a network."""

from __future__ import annotations

from dataclasses import dataclass, field

from bevel_tui.operations.watch.cluster_matching import ContextChoice, match_clusters, snapshot_names
from bevel_tui.records.snapshot import Access

WAYS = {"east": ContextChoice("prod-east"), "west": ContextChoice("prod-west")}


@dataclass(eq=False)
class Seen:
    context: str
    uid: str
    roles: dict[str, str] = field(default_factory=dict)
    limits: int = 0
    state: str = "ok"
    kubeconfig: str | None = None

    @property
    def way(self) -> ContextChoice:
        return ContextChoice(self.context, self.kubeconfig)

    @property
    def access(self) -> Access:
        return Access(self.state, uid=self.uid)


def found(*clusters: Seen, certain: bool = False) -> dict[str, str]:
    return {name: one.context for name, one in match_clusters("net", WAYS, clusters, certain=certain).items()}


def test_inventory_decides_over_recorded_context() -> None:
    swapped = (Seen("prod-west", "1", {"net": "east"}), Seen("prod-east", "2", {"net": "west"}))
    assert found(*swapped) == {"east": "prod-west", "west": "prod-east"}
    assert found(*swapped, certain=True) == {"east": "prod-east", "west": "prod-west"}


def test_context_with_more_rights_is_used() -> None:
    guest, admin = Seen("prod-east", "1", {"net": "east"}, limits=9), Seen("admin", "1", {"net": "east"})
    assert found(guest, admin) == {"east": "admin"}
    assert found(guest, Seen("admin", "1", {"net": "east"}, state="expired")) == {"east": "prod-east"}


def test_cluster_that_lost_its_inventory_keeps_its_context() -> None:
    east = Seen("e", "1", {"net": "east"})
    assert found(east, Seen("prod-west", "2")) == {"east": "e", "west": "prod-west"}
    assert found(east, Seen("prod-west", "1")) == {"east": "e"}, "the same cluster by another way"
    assert found(east, Seen("prod-west", "3", {"net": "north"})) == {"east": "e"}


def test_names_in_a_snapshot_are_unique() -> None:
    one, other = Seen("default", "1"), Seen("default", "2", kubeconfig="/home/user/west.yaml")
    assert list(snapshot_names([{"east": one}, {"east": other}], [one, other]).values()) == ["east", "default"]
    assert list(snapshot_names([], [one, other]).values()) == ["default", "default-2"]
