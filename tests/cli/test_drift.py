"""`status` says where it cannot tell whether objects have drifted."""

import pytest

from bevel_tui.network.save import dump
from bevel_tui.sandbox.apiserver.errors import ApiRefusal
from tests.cli.virtual_commands import run_command
from tests.deployed import with_deployed_copy

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

NAMESPACE = "supplychain-net"


def write_preset(deployed, folder, more=""):
    """Return the arguments that select the deployed network, with more lines in its preset."""
    (folder / "preset.yaml").write_text(dump(deployed.network) + more)
    return f"{folder / 'preset.yaml'} --kubeconfig {deployed.options.kubeconfig}"


@with_deployed_copy("fabric-one-cluster")
async def test_status_says_where_drift_is_unknown(deployed, tmp_path):
    def forbid_config_maps(request):
        if request.path.endswith(f"/{NAMESPACE}/configmaps"):
            raise ApiRefusal(403, "forbidden", reason="Forbidden")

    (server,) = deployed.sandbox.clusters.values()
    server.faults.append(forbid_config_maps)
    text = " ".join((await run_command(f"bevel-tui status {write_preset(deployed, tmp_path)}")).split())
    assert f"Manual changes are unknown in east/{NAMESPACE}: bevel-tui cannot read objects of kind ConfigMap." in text
