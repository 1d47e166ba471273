"""Requests go through the proxies that kubectl would use, and through no others."""

from __future__ import annotations

import pytest

from bevel_tui.clusters.kube.proxies import select_from_environment

PROXY = "http://proxy.example:3128"


@pytest.mark.parametrize(
    ("url", "exceptions"),
    [
        ("https://127.0.0.1:6443", ""),
        ("https://127.9.9.9", ""),
        ("https://[::1]:6443", ""),
        ("https://[::ffff:127.0.0.1]", ""),
        ("https://localhost:6443", ""),
        ("https://10.1.2.3:6443", "10.0.0.0/8"),
        ("https://10.1.2.3:6443", "172.16.0.0/12, 10.1.2.3/8"),
        ("https://10.1.2.3:6443", "10.1.2.3:6443"),
        ("https://[fd00::5]:6443", "fd00::/8"),
        ("https://api.corp.example", "corp.example"),
        ("https://corp.example", "CORP.example"),
        ("https://api.corp.example", ".corp.example"),
        ("https://api.corp.example", "*.corp.example"),
        ("https://api.corp.example", "corp.example:443"),
        ("https://api.corp.example", "corp.example:"),
        ("https://api.corp.example", "other.example,*"),
    ],
)
def test_addresses_that_are_reached_directly(url: str, exceptions: str) -> None:
    assert select_from_environment(url, {"HTTPS_PROXY": PROXY, "NO_PROXY": exceptions}) is None


@pytest.mark.parametrize(
    ("url", "exceptions"),
    [
        ("https://10.1.2.3:6443", ""),
        ("https://10.1.2.3:6443", "10.1.2.3:443"),
        ("https://10.1.2.3:6443", "10."),
        ("https://11.1.2.3", "10.0.0.0/8"),
        ("https://corp.example", ".corp.example"),
        ("https://mycorp.example", "corp.example"),
        ("https://api.corp.example:6443", "corp.example:443"),
    ],
)
def test_addresses_that_are_reached_through_the_proxy(url: str, exceptions: str) -> None:
    assert select_from_environment(url, {"HTTPS_PROXY": PROXY, "NO_PROXY": exceptions}) == PROXY


def test_which_variable_counts() -> None:
    environ = {"HTTP_PROXY": "plain.example:1", "HTTPS_PROXY": PROXY, "https_proxy": "http://other.example"}
    assert select_from_environment("http://a.example", environ) == "http://plain.example:1"
    assert select_from_environment("https://a.example", environ) == PROXY
    assert select_from_environment("https://a.example", {"https_proxy": "socks5://s.example"}) == "socks5://s.example"
    assert select_from_environment("https://a.example", {"HTTP_PROXY": PROXY}) is None
