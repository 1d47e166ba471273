"""No log line makes the diagnosis slow. The dashboard runs it in its event loop."""

import time

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.diagnosis.object_fields import quote
from tests.diagnosis.recorded_cluster import read_cluster
from tests.diagnosis.reported import builders as build
from tests.diagnosis.reported.checks import halted
from tests.marks import repeated

LINES = {
    "ruler": "-" * 80,
    "underscores": "a_b_c_" * 20,
    "cgroup": "/sys/fs/cgroup/" + "kubepods-besteffort-pod094c59d1_211e_401e_a1c9_5bf4dcbcae3f.slice/" * 3,
    "block": "0x" + "ab12" * 50_000,
    "spaces": " " * 50_000,
    "body": "{" + '"key":"a b",' * 20_000,
    "clauses": "failed to connect to genesis key a/b.c: " * 5_000,
}


@pytest.mark.parametrize("name", LINES)
@pytest.mark.parametrize("has_crashed", [True, repeated(False)])
async def test_long_line_takes_little_processor_time(name, has_crashed):
    line = f"Error: odd start {LINES[name]} odd end"
    cluster = (
        build.crashing_pod(line)
        if has_crashed
        else {"objects": build.running_pod(), "logs": {"org/node-0/node": (line,)}}
    )
    start = time.process_time()
    (root, *_) = diagnose(await read_cluster(cluster["objects"], cluster["logs"], (halted(3),))).roots
    assert time.process_time() - start < 5  # the usual time is below a tenth of this
    assert "odd start" in root.cause and "odd end" in root.cause


def test_shortened_line_keeps_no_part_of_a_key():
    key = f"-----BEGIN EC PRIVATE KEY----- {'c2VjcmV0' * 60} -----END EC PRIVATE KEY-----"
    assert "c2VjcmV0" not in quote(f"Error: {'odd ' * 80} {key} is not valid")
