"""Editors and `help` read the signatures of the public classes before any instance exists."""

import subprocess
import sys


def test_secret_ref_signature_lists_its_arguments():
    program = "import inspect; from bevel_tui import api; print(*inspect.signature(api.SecretRef).parameters)"
    process = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True, check=True)
    assert process.stdout.split() == ["env", "file"]
