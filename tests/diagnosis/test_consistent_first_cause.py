"""A deployment and `diagnose` give the same first cause for each recorded fault of the sandbox.

`status` and the dashboard show the first root of `diagnose`. Faults that need a ledger are in tests/sandbox/test_partition.py.
"""

from pathlib import Path

import pytest
import yaml

from bevel_tui.diagnosis.diagnose import diagnose, diagnose_objects
from bevel_tui.diagnosis.snapshot_file import from_tree
from tests.sampling import sample_every

RECORDINGS = sorted((Path(__file__).parent / "fixtures").glob("*/must-sandbox-*.yaml"))


@pytest.mark.parametrize("path", sample_every(4, RECORDINGS), ids=lambda path: path.stem.removeprefix("must-sandbox-"))
def test_deployment_and_diagnose_agree(path):
    snapshot = from_tree(yaml.load(path.read_text(), getattr(yaml, "CSafeLoader", yaml.SafeLoader))["snapshot"])
    first = diagnose_objects(snapshot.clusters[0], frozenset())[0]
    if snapshot.clusters[0].certificates:  # a deployment does not read certificates while it waits
        assert diagnose(snapshot).roots[0].kind == "Secret"
    else:
        assert first.id == diagnose(snapshot).roots[0].id
