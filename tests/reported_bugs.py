"""A pytest plugin that fails any test during which bevel-tui reports a bug.

bevel-tui turns unexpected exceptions into messages, so a test that expects a failure could pass for the wrong reason.
`offline/startup/sitecustomize.py` records each report, including those of subprocesses.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.offline.startup.sitecustomize import BUGS_SUFFIX, VARIABLE


def _take_bugs() -> str:
    """Return the tracebacks that were reported since the last call."""
    path = Path(os.environ[VARIABLE] + BUGS_SUFFIX)
    if not path.exists():
        return ""
    tracebacks = path.read_text(encoding="utf-8")
    path.unlink()
    return tracebacks


@pytest.fixture(autouse=True)
def _reports_no_bug() -> Iterator[None]:
    yield
    if tracebacks := _take_bugs():
        pytest.fail(f"bevel-tui reported a bug. If that is intended, use `expects_bug`.\n{tracebacks}", pytrace=False)


@pytest.fixture
def expects_bug(_reports_no_bug: None) -> Iterator[None]:
    """Require that the test makes bevel-tui report a bug."""
    yield
    assert _take_bugs(), "the test expects a bug report, but there was none"
