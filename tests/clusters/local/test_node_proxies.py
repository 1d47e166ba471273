"""`--local` warns about a proxy that kind's nodes cannot reach."""

import pytest

from bevel_tui.clusters.local.node_proxies import describe_unreachable_proxy


@pytest.mark.parametrize(
    ("environment", "is_reported"),
    [
        ({}, False),
        ({"HTTPS_PROXY": "http://ann:hunter2@127.0.1.1:3128"}, True),
        ({"https_proxy": "LOCALHOST:3128"}, True),
        ({"HTTP_PROXY": "socks5://[::1]:1080"}, True),
        ({"HTTPS_PROXY": "http://0.0.0.0:3128"}, True),
        ({"HTTPS_PROXY": "http://proxy.example:3128", "https_proxy": "localhost:1"}, False),
        ({"HTTPS_PROXY": "localhost:1", "no_proxy": "*"}, False),
        ({"HTTPS_PROXY": "http://[broken"}, False),
    ],
)
def test_only_a_loopback_proxy_that_the_nodes_would_use_is_reported(environment, is_reported):
    warning = describe_unreachable_proxy("docker", environment)
    assert bool(warning) == is_reported
    assert "hunter2" not in warning
