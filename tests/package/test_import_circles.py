"""No module of the package imports itself through others. import-linter has no contract for this."""

from __future__ import annotations

import pytest

pytestmark = pytest.mark.outside


def test_no_module_imports_itself_through_others() -> None:
    pytest.importorskip("grimp")
    from tools import readability

    assert readability.find_circles() == []
