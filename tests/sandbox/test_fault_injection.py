"""Checks of the fault catalogue, and of how soon a running watch reports each fault.

`tests/remedies` also injects the faults, so the default run only times one of them.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from bevel_tui.sandbox.faults.catalogue import BY_NAME, FAULTS
from tests.marks import repeated
from tests.sandbox.fault_injection import (
    CLUSTERS,
    GROUPS,
    OBJECT_FAULTS,
    inject_cluster_faults,
    inject_object_faults,
)
from tests.virtual_clock import run_in_virtual_time

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(250)]


def test_each_fault_has_a_code_in_the_catalogue() -> None:
    from bevel_tui.diagnosis.catalogue import BY_CODE

    assert len(FAULTS) >= 80
    assert {fault.code for fault in FAULTS} <= set(BY_CODE)
    assert len({fault.name for fault in FAULTS}) == len(FAULTS)
    assert sorted(f.name for group in GROUPS for f in group) == sorted(f.name for f in OBJECT_FAULTS)
    assert all(fault.effect or fault.script or fault.scope in {"hop", "link"} for fault in FAULTS)


@pytest.mark.parametrize(
    ("inject", "faults"),
    [
        pytest.param(inject_object_faults, [BY_NAME["image-missing"]], id="image-missing"),
        *(repeated(inject_object_faults, group, id=f"objects-{number}") for number, group in enumerate(GROUPS)),
        repeated(inject_cluster_faults, CLUSTERS, id="clusters"),
    ],
)
def test_a_watch_reports_each_fault_in_time(tmp_path: Path, inject, faults) -> None:
    run_in_virtual_time(inject(tmp_path, faults))
