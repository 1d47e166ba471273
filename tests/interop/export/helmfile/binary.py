"""The helmfile program, from conda-forge."""

from __future__ import annotations

from pathlib import Path

from tests.tools import conda, gobuild

VERSION = "1.5.2"
INSTALL_HINT = "run `python -m tests.interop.export.helmfile.binary` once (needs micromamba) to enable it"


def find() -> Path | None:
    """The installed program, or None."""
    path = _locate_program()
    return path if path.exists() else None


def _locate_program() -> Path:
    return gobuild.locate_in_cache(f"helmfile-{VERSION}", "bin/helmfile")


if __name__ == "__main__":
    if find() is None:
        conda.install(f"helmfile={VERSION}", _locate_program().parents[1])
    print(find())
