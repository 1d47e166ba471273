"""The comparison of a page's sample with a command's output notices when they differ."""

from __future__ import annotations

import pytest

from tests.docs.pages import ROOT, Block, assert_is_printed

PAGE = ROOT / "docs" / "deploy.md"


@pytest.mark.parametrize("output", ["a 2 s\nc", "c\na 2 s\nb", "a 2 s\nb\nd"])
def test_an_outdated_sample_is_detected(output: str) -> None:
    sample = Block(PAGE, 1, "", "a 1 min 5 s\nb\n...\nc\n")
    assert_is_printed(sample, "a   3.5 s b\nmore\nc")
    with pytest.raises(AssertionError):
        assert_is_printed(sample, output)
