"""A peer that starts without a ledger trusts the orderers' current CA certificate instead of the one in block 0."""

import subprocess
import sys

import pytest
import yaml

from bevel_tui.platforms.fabric import charts
from bevel_tui.text.shell import read_script

ADDRESS = "orderer1.mill-net.east.example.test:443"
OVERRIDES = [{"from": ADDRESS, "to": ADDRESS, "caCertsFile": "cacert"}]


@pytest.mark.skipif(sys.platform != "linux", reason="needs GNU sed")
@pytest.mark.parametrize(
    ("certificate", "folder", "expected"),
    [
        ("PEM", "lost+found", OVERRIDES),
        ("PEM", "chains", OVERRIDES),
        ("PEM", "chains/main", None),
        ("", "chains", None),
    ],
)
def test_only_a_peer_without_a_ledger_gets_the_override(tmp_path, certificate, folder, expected):
    settings = tmp_path / "core.yaml"
    settings.write_text("deliveryclient:\n  addressOverrides:\n  #  - from:\n")
    (tmp_path / "cacert").write_text(certificate)
    (tmp_path / folder).mkdir(parents=True)
    script = read_script(charts.__file__, "current_orderer_ca.sh")
    script += f"FABRIC_CFG_PATH=.; trust_current_orderer_ca {ADDRESS} cacert chains"
    subprocess.run(["sh", "-c", script], cwd=tmp_path, check=True)
    assert yaml.safe_load(settings.read_text())["deliveryclient"]["addressOverrides"] == expected
