"""A command that needs the clusters blames a missing kubeconfig, and suggests no unrelated preset."""

from __future__ import annotations

import pytest

from bevel_tui.clusters.kube.server_kubeconfigs import advise_missing_kubeconfig


@pytest.mark.parametrize("command", ["status", "plan", "deploy"])
def test_a_command_for_a_network_names_the_missing_kubeconfig(bevel, tmp_path, command):
    absent = str(tmp_path / "absent")
    result = bevel(command, "mynet", "--kubeconfig", absent)
    assert absent in result.stderr
    assert result.returncode == 3
    assert "--sandbox" not in result.stderr
    assert "preset-missing" not in result.stderr


def test_the_advice_names_no_preset():
    assert advise_missing_kubeconfig(()) == (
        "Specify a kubeconfig file with --kubeconfig or $KUBECONFIG. To try a deployment without clusters, run: "
        "bevel-tui deploy FILE --sandbox"
    )
