"""What each release stored for a Besu and a Fabric network in the sandbox, as one archive per release in `releases/`.

The files are as the release wrote them, and must never be regenerated. All keys belong to simulated networks. A new
release adds an archive with the same names:

- ``records/NAME-CLUSTER.json``: the ConfigMaps in bevel-tui's namespace, after deploying ``presets/NAME.yaml``
- ``journals/``, ``snapshots/`` and ``bundles/``: from ``deploy``, ``diagnose --save`` and ``handoff export``
- ``backups/``: the backups of the organization carrier, and their key. The first release had no backups
- ``presets/adopted-*`` and ``records/adopted-*``: copied from the previous archive, so an earlier release wrote them
"""

from __future__ import annotations

import functools
import json
import tarfile
from pathlib import Path

FOLDER = Path(__file__).parent / "releases"
RELEASES = sorted(path.name.removesuffix(".tar.xz") for path in FOLDER.glob("*.tar.xz"))


@functools.cache
def read_release(release):
    """Return the contents of a release's files, by name."""
    with tarfile.open(FOLDER / f"{release}.tar.xz") as archive:
        return {member.name: archive.extractfile(member).read() for member in archive}


def list_files(release, prefix, suffix=""):
    """Return the contents of the matching files. There is at least one."""
    contents = [
        data for name, data in read_release(release).items() if name.startswith(prefix) and name.endswith(suffix)
    ]
    assert contents, f"release {release} has no {prefix}"
    return contents


def list_config_maps(release, name):
    """Return the ConfigMaps of a preset's network, as a list for each cluster."""
    return [json.loads(content)["items"] for content in list_files(release, f"records/{name}-")]
