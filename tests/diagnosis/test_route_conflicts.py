"""Routes conflict if one gateway would send the same requests to different Services, however they are spelled."""

import pytest

from bevel_tui.diagnosis.diagnose import diagnose
from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot


def make_metadata(namespace, day):
    return {"name": "peer0", "namespace": namespace, "creationTimestamp": f"2026-01-0{day}T00:00:00Z"}


def make_ingress(namespace, day, class_name, is_annotated):
    metadata = make_metadata(namespace, day)
    backend = {"service": {"name": "peer0", "port": {"number": 7051}}}
    spec = {"rules": [{"host": "peer0.example.com", "http": {"paths": [{"path": "/", "backend": backend}]}}]}
    if is_annotated:
        metadata["annotations"] = {"kubernetes.io/ingress.class": class_name}
    else:
        spec["ingressClassName"] = class_name
    return {"metadata": metadata, "spec": spec}


def list_conflicts(kind, *routes):
    cluster = ClusterSnapshot("east", 1.8e9, {kind: routes}, namespaces=("carrier-net",))
    findings = diagnose(Snapshot(1.8e9, (cluster,))).findings
    return [finding.namespace for finding in findings if finding.code == "GW-CONFLICT"]


@pytest.mark.parametrize("is_own_annotated", [False, True])
@pytest.mark.parametrize("is_rival_annotated", [False, True])
@pytest.mark.parametrize(("rival_class", "expected"), [("haproxy", ["carrier-net"]), ("nginx", [])])
def test_both_forms_of_the_class_mean_the_same(rival_class, expected, is_rival_annotated, is_own_annotated):
    rival = make_ingress("other", 1, rival_class, is_rival_annotated)
    own = make_ingress("carrier-net", 2, "haproxy", is_own_annotated)
    assert list_conflicts("Ingress", rival, own) == expected


@pytest.mark.parametrize(("service", "expected"), [("peer0:7051", ["carrier-net"]), ("peer0.carrier-net:7051", [])])
def test_a_mappings_service_is_in_its_own_namespace_by_default(service, expected):
    rival = {"metadata": make_metadata("other", 1), "spec": {"port": 15010, "service": service}}
    own = {"metadata": make_metadata("carrier-net", 2), "spec": {"port": 15010, "service": "peer0:7051"}}
    assert list_conflicts("TCPMapping", rival, own) == expected
