"""Editors and `help` read the signatures of the public classes before any instance exists."""

import subprocess
import sys


def test_a_secret_reference_shows_its_arguments():
    program = "import inspect; from bevel_tui import api; print(*inspect.signature(api.SecretRef).parameters)"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert done.stdout.split() == ["env", "file"]
