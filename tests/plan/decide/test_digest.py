"""When an installed release counts as planned: its own digest, or that of a form that an earlier version gave it."""

from __future__ import annotations

from dataclasses import replace

import pytest

from bevel_tui.plan.decide.steps.release_digests import expected_digest, release_digest
from bevel_tui.records.steps import EarlierForm, ReleaseStep

STEP = ReleaseStep(
    id="east/net/peer0",
    cluster="east",
    namespace="net",
    release="peer0",
    chart="fabric-peernode",
    chart_version="1.1.0",
    values={"wait": 1},
    patches=("a", "b"),
)
FORMER = replace(STEP, values={}, patches=("a",))
REASON = "it has to fetch missed blocks"


def digest(step: ReleaseStep) -> str:
    return release_digest(step, "chart", {})


@pytest.mark.parametrize(
    ("correction", "installed", "expected"),
    [
        ("", digest(STEP), (digest(STEP), "")),
        ("", digest(FORMER), (digest(FORMER), "")),
        (REASON, digest(FORMER), (digest(STEP), REASON)),
        (REASON, digest(replace(FORMER, values={"size": 2})), (digest(STEP), "")),
        (REASON, None, (digest(STEP), "")),
    ],
)
def test_earlier_forms_stay_unless_they_need_a_correction(
    correction: str, installed: str | None, expected: tuple[str, str]
) -> None:
    step = replace(STEP, earlier=(EarlierForm(FORMER.values, FORMER.patches, correction),))
    assert expected_digest(step, "chart", {}, installed) == expected
