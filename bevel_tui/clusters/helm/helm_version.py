"""The version of a helm binary, and whether bevel-tui can use it."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

from bevel_tui.clusters.helm.child_process import child_environment, run_child, scratch_prefix
from bevel_tui.clusters.helm.error_messages import one_line
from bevel_tui.records.errors import BevelError, Code

#: oldest supported version: ``--labels`` came with 3.13, its fixes with 3.14
OLDEST = (3, 14)
_VERSION = re.compile(r"v?(\d+)\.(\d+)\.(\d+)\S*")


@dataclass(frozen=True, slots=True)
class Version:
    """A helm binary's version."""

    major: int
    minor: int
    patch: int

    def __str__(self) -> str:
        return f"{self.major}.{self.minor}.{self.patch}"


async def read_version(binary: Path, environ: Mapping[str, str]) -> Version:
    """Ask a binary for its version. Raises BevelError(HELM_MISSING) if it is not Helm, or too old."""
    with tempfile.TemporaryDirectory(prefix=scratch_prefix()) as folder:
        try:
            code, out, err = await run_child(
                [str(binary), "version", "--template", "{{.Version}}"],
                child_environment(environ, Path(folder)),
                limit=30,
            )
        except OSError as error:
            raise BevelError(Code.HELM_MISSING, f"{binary} cannot be run: {error.strerror or error}.") from None
        except TimeoutError:
            raise BevelError(Code.HELM_MISSING, f"{binary} did not report its version within 30 s.") from None
    match = _VERSION.search(out)
    if code != 0 or match is None:
        raise BevelError(Code.HELM_MISSING, f"{binary} is not Helm: its output is {one_line(out or err)[:200]!r}.")
    version = Version(int(match[1]), int(match[2]), int(match[3]))
    if (version.major, version.minor) < OLDEST:
        raise BevelError(
            Code.HELM_MISSING, f"{binary} is Helm {version}, but bevel-tui requires Helm 4, or Helm 3.14 or later."
        )
    return version
