"""Turn the source's citations of the manual into links for the generated reference pages."""

from __future__ import annotations

import re

#: a path before a backtick is part of a command
_CITATION = re.compile(r"\bdocs/([\w/-]+\.md(?!`)(?:#[\w-]+)?)")


def link_citations(markdown: str) -> str:
    """Replace each citation with a link that is relative to the folder of the reference pages."""
    return _CITATION.sub(r"[\1](../\1)", markdown)
