"""A command that needs the clusters blames a missing kubeconfig, and suggests no unrelated preset."""

from __future__ import annotations

from bevel_tui.clusters.kube.server_kubeconfigs import advise_missing_kubeconfig


def test_status_of_a_network_names_the_missing_kubeconfig(bevel, tmp_path):
    absent = str(tmp_path / "absent")
    result = bevel("status", "mynet", "--kubeconfig", absent)
    assert absent in result.stderr
    assert "preset-missing" not in result.stderr


def test_the_advice_names_no_preset():
    assert advise_missing_kubeconfig(()) == (
        "Specify a kubeconfig file with --kubeconfig or $KUBECONFIG. To try a deployment without clusters, add "
        "--sandbox to `bevel-tui deploy --preset FILE`."
    )
