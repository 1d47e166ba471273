"""Which Ingress is for a host, as HAProxy Ingress decides it."""

from __future__ import annotations

import pytest

from bevel_tui.reachability.routes.objects import RouteObjects


@pytest.mark.parametrize(
    ("pattern", "host", "found"),
    [
        ("*.example.com", "a.example.com", True),
        ("*.example.com", "a.b.example.com", False),
        ("*.example.com", "example.com", False),
        ("a.example.com", "A.example.com", True),
        ("*", "a.b.example.com", True),
    ],
)
def test_an_asterisk_of_an_ingress_stands_for_one_label(pattern: str, host: str, found: bool) -> None:
    backend = {"service": {"name": "s", "port": {"number": 80}}}
    ingress = {
        "kind": "Ingress",
        "metadata": {"name": "i", "namespace": "n"},
        "spec": {"rules": [{"host": pattern, "http": {"paths": [{"backend": backend}]}}]},
    }
    edge = RouteObjects("haproxy", {"Ingress": (ingress,)})
    assert [route.words for route in edge.routes if route.serves(host)] == (["Ingress n/i"] if found else [])
