"""An eighth platform is one folder and its name in the registry: the rest of the program stays as it is."""

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import bevel_tui

PRESET = """\
apiVersion: bevel-tui/v1
kind: Network
name: stones
platform: {type: pebble}
gateway: {type: none}
clusters: [{name: east, context: bevel-east}]
organizations:
  - {name: quarry, cluster: east, pebble: {nodes: 2}}
  - {name: beach, cluster: east}
"""


def link_contents(source, target, *own):
    """Mirror a folder with links, apart from the names in `own`. Unlike a copy, the linked packages are compiled already."""
    target.mkdir()
    for path in source.iterdir():
        if path.name not in (*own, "__pycache__"):
            (target / path.name).symlink_to(path)


@pytest.fixture
def run(tmp_path):
    """Runs bevel-tui with a platform more, in a copy of the package."""
    original, package = Path(bevel_tui.__file__).parent, tmp_path / "bevel_tui"
    link_contents(original, package, "platforms", "sandbox")
    link_contents(original / "platforms", package / "platforms", "folders.py")
    link_contents(original / "sandbox", package / "sandbox", "ledgers")
    link_contents(original / "sandbox/ledgers", package / "sandbox/ledgers")
    shutil.copytree(Path(__file__).with_name("pebble"), package / "platforms/pebble")
    shutil.move(package / "platforms/pebble/simulated", package / "sandbox/ledgers/pebble")
    registry = package / "platforms/folders.py"
    text = (original / "platforms/folders.py").read_text()
    registry.write_text(text.replace('FOLDERS = ("besu",', 'FOLDERS = ("pebble", "besu",'))
    assert registry.read_text() != text
    (tmp_path / "stones.yaml").write_text(PRESET)

    def call(*arguments):
        command = [sys.executable, "-m", "bevel_tui", *arguments]
        return subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=300, check=False)

    return call


@pytest.mark.sandbox
def test_invented_platform_deploys_in_the_sandbox(run):
    done = run("deploy", "--preset", "stones.yaml", "--sandbox", "--speed", "20", "-o", "plain")
    assert done.returncode == 0, done.stdout + done.stderr
    assert "quarry-2" in done.stdout
    assert "all 3 pebbles lie still" in done.stdout


def test_schema_of_presets_holds_an_invented_platform(run):
    assert '"pebble"' in run("schema").stdout
