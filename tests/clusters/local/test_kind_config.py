"""The configuration of a kind cluster opens nothing to other machines."""

from bevel_tui.clusters.local.configuration import build_kind_config
from bevel_tui.clusters.local_networks import API_PORT, LocalCluster


def test_the_local_api_server_listens_on_loopback():
    config = build_kind_config(LocalCluster(kind_name="east", domain="east.example.test", ports={API_PORT: 20000}))
    assert config["networking"]["apiServerAddress"] == "127.0.0.1"
