"""Choose the part of a costly table or property that the default run tries.

`.ci/run --all` runs the other cases of a table, and BEVEL_TUI_EXPLORE=1 gives a property all of its examples.
"""

from __future__ import annotations

import os
from pathlib import Path

from tests.marks import repeated

#: the shipped presets that differ most: each ledger, both gateways, separate operators and chaincode
TELLING_PRESETS = frozenset(
    {
        "besu-consortium",
        "besu-haproxy",
        "corda-enterprise-two-clusters",
        "fabric-chaincode",
        "indy-two-clusters",
        "quorum-two-clusters",
        "substrate-two-clusters",
    }
)


def count_examples(default: int, explored: int) -> int:
    """Return how many examples or seeds a property gets in this run."""
    return explored if os.environ.get("BEVEL_TUI_EXPLORE") else default


def _repeat(case):
    # a named tuple is one argument, whereas a plain tuple has a value for each argument
    return repeated(*case) if type(case) is tuple else repeated(case)


def repeat_unless(cases, is_default):
    """Return the cases, marked `repeated` unless the predicate accepts them."""
    return [case if is_default(case) else _repeat(case) for case in cases]


def sample_every(step: int, cases):
    """Return the cases, of which the default run takes the first and then every `step`-th."""
    return [_repeat(case) if number % step else case for number, case in enumerate(cases)]


def sample_presets(presets, *also: str):
    """Return the names or paths of presets, marked `repeated` except for `TELLING_PRESETS` and those in `also`."""
    return repeat_unless(presets, lambda preset: Path(preset).stem in {*TELLING_PRESETS, *also})
