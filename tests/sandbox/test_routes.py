"""How the sandbox parses host patterns and Service addresses (as Envoy and HAProxy do), and cleanup scripts."""

from __future__ import annotations

import pytest

from bevel_tui.records.gateways.routes import covers_host
from bevel_tui.sandbox.gateway.routes import RouteBackend, service_target
from bevel_tui.sandbox.ledgers.common.jobs import list_deleted_objects


@pytest.mark.parametrize(
    ("pattern", "host", "matches"),
    [
        ("*", "a.b", True),
        ("a.example.com", "A.example.com", True),
        ("a.example.com", "b.example.com", False),
        ("*.example.com", "x.example.com", True),
        ("*.example.com", "x.y.example.com", True),
        ("*.example.com", "example.com", False),
        ("*.example.com", ".example.com", False),
    ],
)
def test_host_pattern_matches_by_name_or_wildcard(pattern: str, host: str, matches: bool) -> None:
    assert covers_host(pattern, host) is matches


@pytest.mark.parametrize(
    ("text", "target"),
    [
        ("http://besu-node-v.ns:8545", RouteBackend("ns", "besu-node-v", 8545)),
        ("besu-node-v.ns:8546", RouteBackend("ns", "besu-node-v", 8546)),
        ("svc", RouteBackend("default-namespace", "svc", 80)),
        ("https://svc.other", RouteBackend("other", "svc", 443, tls=True)),
        ("svc.other.svc.cluster.local:1", RouteBackend("other", "svc", 1)),
    ],
    ids=["http-url", "no-scheme", "name-only", "https-url", "fully-qualified"],
)
def test_service_address_is_parsed_into_namespace_name_and_port(text: str, target: RouteBackend) -> None:
    assert service_target(text, "default-namespace") == target


def test_deleted_objects_are_parsed_from_a_cleanup_script() -> None:
    script = """
    function deleteSecret {
      key=$1
      kubectl delete secret ${key} --namespace org-net
    }
      deleteSecret admin-tls
      deleteSecret peer0-msp
    if kubectl get configmap --namespace org-net orderer-tls-cacert &> /dev/null; then
      kubectl delete configmap --namespace org-net orderer-tls-cacert
    fi
    """
    assert list_deleted_objects(script) == [
        ("Secret", "admin-tls"),
        ("Secret", "peer0-msp"),
        ("ConfigMap", "orderer-tls-cacert"),
    ]
