"""The programs of a real control plane: Kubernetes from conda-forge, and etcd from its Go module."""

from __future__ import annotations

from pathlib import Path

from tests.tools import conda, gobuild

VERSION = "1.34.3"
INSTALL_HINT = "run `python -m tests.control_plane.binary` once (needs micromamba and Go 1.25 or newer) to enable it"


def find() -> Path | None:
    """The folder with all programs, or None."""
    etcd = _locate_etcd()
    return etcd.parent if etcd.exists() else None


def _locate_etcd() -> Path:
    return gobuild.locate_in_cache(f"kubernetes-{VERSION}", "bin/etcd")


if __name__ == "__main__":
    gobuild.require_go("the tests against real control planes")
    if find() is None:
        conda.install(f"kubernetes-server={VERSION}", _locate_etcd().parents[1])
        gobuild.build(Path(__file__).parent / "etcd", _locate_etcd())
    print(find())
