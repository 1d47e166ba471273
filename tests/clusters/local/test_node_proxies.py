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
def test_only_a_loopback_proxy_that_the_nodes_would_use_is_reported(environment, is_reported, tmp_path):
    warning = describe_unreachable_proxy("docker", {**environment, "DOCKER_CONFIG": str(tmp_path)})
    assert bool(warning) == is_reported
    assert "hunter2" not in warning


def test_dockers_own_proxy_is_reported_unless_a_variable_overrides_it(tmp_path):
    path = tmp_path / "config.json"
    path.write_text('{"proxies": {"default": {"httpsProxy": "http://127.0.0.1:3128"}}}')
    environment = {"DOCKER_CONFIG": str(tmp_path)}
    assert str(path) in describe_unreachable_proxy("docker", environment)
    assert not describe_unreachable_proxy("podman", environment)
    assert not describe_unreachable_proxy("docker", {**environment, "https_proxy": "proxy.example:3128"})


@pytest.mark.parametrize("text", ["{", "[1]", '{"proxies": [1]}', '{"proxies": {"default": {"httpProxy": 1}}}'])
def test_a_malformed_docker_configuration_is_ignored(text, tmp_path):
    (tmp_path / "config.json").write_text(text)
    assert not describe_unreachable_proxy("docker", {"DOCKER_CONFIG": str(tmp_path)})
