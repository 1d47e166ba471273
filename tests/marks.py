"""Marks for single cases of a parametrized test."""

from __future__ import annotations

import pytest


def repeated(*values, **options):
    """Return a case that only `.ci/run --all` runs."""
    return pytest.param(*values, marks=pytest.mark.repeated, **options)


def repeat_except(cases, *always):
    """Return the cases, all marked `repeated` except for those in `always`."""
    cases = list(cases)
    assert set(always) <= set(cases), "a case that should always run no longer exists"
    return [case if case in always else repeated(*(case if isinstance(case, tuple) else (case,))) for case in cases]
