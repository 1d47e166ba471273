"""A path as people enter it: typed, pasted, or dragged into the terminal, which quotes it for a shell."""

from __future__ import annotations

import os
import shlex
from contextlib import suppress
from pathlib import Path
from urllib.parse import unquote


def read_typed_path(text: str) -> Path:
    """The path that a text names. A file whose name has quotes or backslashes is found, too."""
    text = text.strip()
    if not os.path.lexists(text):
        with suppress(ValueError):  # an apostrophe, or several words: the text is not quoted
            (text,) = shlex.split(text)
        if text.startswith("file:///"):
            text = unquote(text.removeprefix("file://"))
    return Path(os.path.expanduser(text))  # noqa: PTH111 - pathlib raises an error for an unknown user
