"""Remedies follow from the message and from the objects that provide what it asks for."""

from __future__ import annotations

import re

import pytest

from bevel_tui.diagnosis.knowledge.advice import KEEP_IDENTITY, compose_advice
from bevel_tui.operations.watch.watched_kinds import reduce_object
from tests.diagnosis.derived_remedies import derive_finding, endpoints
from tests.diagnosis.reported import make_metadata, pod


@pytest.mark.parametrize(
    ("message", "source"),
    [
        ("open /etc/genesis/genesis.json: no such file or directory", r"ConfigMap besu-genesis, which must have the key genesis\.json"),
        ("Unable to read /etc/tls/server.key", r"Secret node-tls, which must have the key tls\.key.*restore"),
        ("/data/keystore/key.json does not exist", r"volume for claim data-node-0.*restore"),
        ("cannot find /scratch/config.yaml", r"earlier container.*init containers"),
        ("/proc/self/attr/exec: no such file or directory", r"has no known fix"),
        ("disk of /data/chain is full", r"has no known fix"),
    ],
)  # fmt: skip
def test_missing_file_leads_to_the_volume_that_provides_it(message: str, source: str) -> None:
    one = pod()
    one["kind"] = "Pod"
    one["spec"]["volumes"] = [
        {"name": "genesis", "configMap": {"name": "besu-genesis"}}, {"name": "tls", "secret": {"secretName": "node-tls"}},
        {"name": "data", "persistentVolumeClaim": {"claimName": "data-node-0"}}, {"name": "scratch", "emptyDir": {}},
    ]  # fmt: skip
    one["spec"]["containers"][0]["volumeMounts"] = [
        {"name": "data", "mountPath": "/data"}, {"name": "genesis", "mountPath": "/etc/genesis/"},
        {"name": "tls", "mountPath": "/etc/tls/server.key", "subPath": "tls.key"}, {"name": "scratch", "mountPath": "/scratch"},
    ]  # fmt: skip
    known = {
        "ConfigMap": ({"metadata": make_metadata("besu-genesis")},),
        "Secret": ({"metadata": make_metadata("node-tls")},),
    }
    assert re.search(
        source, derive_finding(f"Container node fails: {message}", Pod=(reduce_object(one),), **known).remedy
    )


def test_only_containers_with_a_problem_keep_their_mounts() -> None:
    for ready in (True, False):
        one = {**pod(), "kind": "Pod"}
        one["status"]["containerStatuses"][0]["ready"] = ready
        one["spec"]["containers"][0]["volumeMounts"] = [{"name": "data", "mountPath": "/data", "readOnly": True}]
        kept = reduce_object(one)["spec"]["containers"][0].get("volumeMounts")
        assert kept == (None if ready else [{"name": "data", "mountPath": "/data"}])


@pytest.mark.parametrize(
    ("message", "ready", "remedy"),
    [
        ("dial tcp 10.96.0.7:7050: connect: connection refused", False, "org/orderer has no ready pod"),
        ("failed to connect to orderer.org:7050: context deadline exceeded", True, "org/orderer has ready pods"),
        ("connection to orderer:7051 timed out", True, "has port 7050, not 7051"),
        ("connect ECONNREFUSED 10.0.0.9:7050", True, "org/orderer has ready pods"),
        ("lookup failed: read udp 10.0.0.5:40001->192.0.2.53:53: i/o timeout", True, "server at 192.0.2.53:53"),
        ("login at http://orderer:7050/v1 timed out: status code 401", True, "has no known fix"),
        ("main.go:119: operation timed out", True, "has no known fix"),
    ],
)
def test_unreachable_address_leads_to_what_is_behind_it(message: str, ready: bool, remedy: str) -> None:
    assert remedy in derive_finding(message, EndpointSlice=(endpoints(ready=ready),)).remedy


def test_missing_right_yields_the_role_and_its_binding() -> None:
    text = 'services is forbidden: User "system:serviceaccount:gate:emissary" cannot list resource "services" in API group ""'
    everywhere = derive_finding(f"{text} at the cluster scope")
    assert "create clusterrole emissary-services --verb=get,list,watch --resource=services &&" in (
        everywhere.command or ""
    )
    assert (everywhere.command or "").endswith("--clusterrole=emissary-services --serviceaccount=gate:emissary")
    inside = derive_finding(text.replace('group ""', 'group "apps" in the namespace "org"'))
    assert "-n org create rolebinding emissary-services --role=" in (inside.command or "")


def test_missing_definition_names_its_software_or_the_served_versions() -> None:
    message = 'no matches for kind "Mapping" in version "getambassador.io/v3alpha1"'
    assert "Emissary" in derive_finding(message).remedy
    definition = {
        "metadata": make_metadata("mappings.getambassador.io", None),
        "spec": {"group": "getambassador.io", "names": {"kind": "Mapping"}, "versions": [{"name": "v2", "served": True}]},
    }  # fmt: skip
    assert re.search(r"\bv2\b.*v3alpha1", derive_finding(message, CustomResourceDefinition=(definition,)).remedy)


def test_failed_request_does_not_show_that_an_object_is_missing() -> None:
    request = "Get https://10.96.0.1:443/api/v1/namespaces/org/services/web: dial tcp 10.96.0.1:443: connect: no route to host"
    assert derive_finding("no service with name org/web found").command.endswith("-n org get service")
    assert "API server" in derive_finding(f"Container node fails: no service with name org/web found: {request}").remedy


def test_settings_of_a_network_follow_from_its_preset() -> None:
    message = "unknown flag: --publish-service"
    assert derive_finding(message).command.endswith("get statefulset node -o yaml")
    of_network = derive_finding(message, network="net")
    assert "Remove option --publish-service" in of_network.remedy and "preset" in of_network.remedy
    assert "bevel-tui plan net --diff" in (of_network.command or "")
    general = compose_advice("Set fsGroup in <<chart-values>>.")
    assert derive_finding("x", code="DATA-OWNER", remedy=general, network="net").remedy.startswith(
        f"{general} These settings come from `pods`"
    )
    assert derive_finding("x", code="DATA-OWNER", remedy=general).remedy == general.text


def test_exact_remedies_are_never_replaced() -> None:
    message = 'failed calling webhook "a": service "kyverno-svc" not found'
    assert (
        derive_finding(message, code="WL-CREATE", remedy="Delete its configuration.").remedy
        == "Delete its configuration."
    )
    lost = 'secrets "node-key" not found: service "x" not found'
    assert derive_finding(lost, remedy=KEEP_IDENTITY).remedy == KEEP_IDENTITY.text
