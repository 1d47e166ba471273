"""The remedies for a kubeconfig on a cluster's own server work when they are pasted."""

import subprocess

from bevel_tui.clusters.kube.server_kubeconfigs import advise_missing_kubeconfig, advise_private_copy


def paste(remedy, home):
    """Run the remedy's command, and return the content of the kubeconfig that the shell then uses."""
    script = f'sudo() {{ "$@"; }}; {remedy.rpartition(": ")[2]} && cat "$KUBECONFIG"'
    environment = {"HOME": str(home), "PATH": "/usr/bin:/bin"}
    return subprocess.run(["bash", "-c", script], env=environment, capture_output=True, text=True, check=True).stdout


def test_the_kubeconfig_of_a_server_is_offered(tmp_path):
    file = tmp_path / "my k3s.yaml"
    file.write_text("contexts: []")
    assert paste(advise_missing_kubeconfig([str(tmp_path / "rke2.yaml"), str(file)]), tmp_path) == "contexts: []"


def test_the_copy_of_a_forbidden_kubeconfig_is_private(tmp_path):
    file = tmp_path / "k3s.yaml"
    file.write_text("contexts: []")
    assert paste(advise_private_copy(file), tmp_path) == "contexts: []"
    assert (tmp_path / "cluster.kubeconfig").stat().st_mode & 0o777 == 0o600
