"""The snapshots that the project stores, by name."""

from functools import cache
from pathlib import Path

from bevel_tui.diagnosis.snapshot_file import load

REAL = Path(__file__).parent / "real"
SNAPSHOTS = {path.name.removesuffix(".json.gz"): path for path in REAL.parents[1].rglob("*.json.gz")}


@cache
def read(name):
    return load(SNAPSHOTS[name])
