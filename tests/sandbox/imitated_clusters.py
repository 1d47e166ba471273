"""A small Besu network, and sandboxes that imitate a kind of cluster."""

import yaml

from bevel_tui import api
from bevel_tui.sandbox.process import ClusterSpec, serve


def write_network(folder, *contexts):
    preset = {
        "apiVersion": "bevel-tui/v1",
        "kind": "Network",
        "name": "yard",
        "platform": {"type": "besu"},
        "gateway": {"type": "haproxy"},
        "clusters": [{"name": name, "context": name, "domain": f"{name}.example.test"} for name in contexts],
        "organizations": [{"name": f"org-{name}", "cluster": name, "besu": {"validators": 1}} for name in contexts],
    }
    (folder / "yard.yaml").write_text(yaml.safe_dump(preset))
    return api.load(str(folder / "yard.yaml"))


def start(folder, imitations, *contexts):
    return serve([ClusterSpec(name) for name in contexts], speed=50, state_dir=folder, imitations=imitations)


def make_options(sandbox):
    return api.RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
