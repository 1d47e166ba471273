"""The irreversible changes of a deployment or a removal, with the facts that the clusters hold now. Only reads.

`destroy` leaves keys and volumes without releases and without an inventory. The facts therefore come from the data itself,
and from the labels and records that stay with it. `loss_gate` judges the list. A step that the list omits gets no permit.
"""

from __future__ import annotations

from collections.abc import Iterable

from bevel_tui.deploy.decide.irreversible_change import IrreversibleChange
from bevel_tui.kube.client import ref_of
from bevel_tui.kube.guarded_client import is_irreplaceable
from bevel_tui.records.objects import Object, get_name


def describe_helm_rollback(release: str, present: Iterable[Object], earlier: Iterable[Object]) -> IrreversibleChange:
    """Return Helm's rollback of a release, whose only step is its name. The objects are those of the two revisions."""
    kept_data = {ref_of(obj): obj.get("data") for obj in earlier if is_irreplaceable(obj)}
    lost_objects = [
        f"{obj['kind']} {get_name(obj)}"
        for obj in present
        if is_irreplaceable(obj) and (ref_of(obj) not in kept_data or kept_data[ref_of(obj)] != obj.get("data"))
    ]
    return IrreversibleChange(
        kind="roll-back", subject=f"release {release}", steps=(release,), users=tuple(lost_objects)
    )
