"""Values that another program rejects, and unusual values that it accepts."""

from __future__ import annotations

from typing import Any

from tests.network.documents import BESU, CORDA, ENTERPRISE, FABRIC, INDY, Json, with_values

SUBJECT = "organizations.0.subject"
_RFC2136 = with_values(
    BESU, ("dns", {"mode": "rfc2136", "rfc2136": {"server": "ns.test", "key_name": "k", "key": {"env": "K"}}})
)
_EXTERNAL_DNS = with_values(BESU, ("dns", {"mode": "external-dns", "external_dns": {"provider": "aws"}}))
_VAULT = with_values(BESU, ("vault", {"address": "https://vault.test", "token": {"env": "T"}}))
_EXISTING = with_values(BESU, ("clusters.0.existing_gateway", {"namespace": "edge", "service": "proxy"}))
_CHAINCODE = with_values(FABRIC, ("platform.chaincodes", [{"name": "asset", "external": {"image": "a.test/asset:1"}}]))
_USER = with_values(FABRIC, ("organizations.1.fabric.users", [{"name": "ann"}]))
_ATTRIBUTES = "organizations.1.fabric.users.0.attributes"

#: document, field, value, and the end of the path that the error has
REJECTED_VALUES: list[tuple[Json, str, Any, str]] = [
    (FABRIC, SUBJECT, "O=Maker,C=Germany", "subject"),
    (FABRIC, SUBJECT, "O=Maker,c=D", "subject"),
    (FABRIC, SUBJECT, "O=Maker,C=ÖS", "subject"),
    (FABRIC, SUBJECT, f"O={'a' * 65}", "subject"),
    (FABRIC, SUBJECT, f"O=Maker,L={'a' * 129}", "subject"),
    (CORDA, SUBJECT, "O=Maker,C=CH,L=47.38/8.54/Zurich", "subject"),
    (CORDA, SUBJECT, f"O=Ma{'é' * 32},L=Zurich,C=CH", "subject"),
    (
        CORDA,
        "platform.cordapps",
        {"jars": ["https://repo.test:80800/a.jar"], "username": {"env": "U"}, "password": {"env": "P"}},
        "jars[0]",
    ),
    (ENTERPRISE, "platform.images", "https://r3.test/corda", "images"),
    (_USER, _ATTRIBUTES, {"role": "urn:buyer"}, "role"),
    (_USER, _ATTRIBUTES, {"hf.Type": "admin"}, "hf.Type"),
    (_CHAINCODE, "platform.chaincodes.0.name", "qscc", "name"),
    (_CHAINCODE, "platform.chaincodes.0.external.image", "a.test/Asset:1", "image"),
    (_CHAINCODE, "platform.chaincodes.0.external", {"address": "asset.test:99999"}, "address"),
    (BESU, "placement", {"node_selector": {"node pool": "a"}}, '["node pool"]'),
    (BESU, "pods", {"node_selector": {"pool": "a/b"}}, "pool"),
    (BESU, "pods", {"labels": {"a..b/team": "a"}}, "a..b/team"),
    (BESU, "pods", {"tolerations": [{"key": "a", "operator": "Exists", "value": "b"}]}, "value"),
    (BESU, "pods", {"tolerations": [{"key": "pool=ledger"}]}, "key"),
    (BESU, "pods", {"tolerations": [{"effect": "NoSchedule"}]}, "tolerations[0]"),
    (BESU, "pods", {"mirror": "registry.test:70000"}, "mirror"),
    (BESU, "monitoring", {"labels": {"release": "kube prometheus"}}, "release"),
    (BESU, "probe", {"image": "tools@sha256:abc"}, "image"),
    (BESU, "clusters.0.storage", {"class": "Premium_LRS"}, "class"),
    (BESU, "clusters.0.storage", {"provisioner": "a/b/c"}, "provisioner"),
    (BESU, "clusters.0.gateway_annotations", {"a/b/c": "d"}, "a/b/c"),
    (BESU, "clusters.0.gateway_address", "169.254.1.1", "gateway_address"),
    (BESU, "clusters.0.domain", "192.0.2.1", "domain"),
    (BESU, "organizations.0.namespace", "2024", "namespace"),
    (INDY, "clusters.0.public_ip", "0.0.0.0", "public_ip"),
    (_EXISTING, "clusters.0.existing_gateway.address", "192.0.2.300", "address"),
    (_EXISTING, "clusters.0.existing_gateway.address", "proxy.edge.svc", "address"),
    (_RFC2136, "dns.rfc2136.server", "ns.test:domain", "server"),
    (_RFC2136, "dns.rfc2136.key_name", "a..b", "key_name"),
    (_EXTERNAL_DNS, "dns.external_dns.zone", "other.test", "zone"),
    (_VAULT, "vault.address", "https://vault.test:82000", "address"),
    (_VAULT, "vault.secret_engine", "my secrets", "secret_engine"),
    (_VAULT, "vault.kubernetes_urls", {"east": "https://"}, "east"),
    (BESU, "charts", {"ledger": {"oci": "oci:///charts"}}, "oci"),
]

ACCEPTED_VALUES: list[tuple[Json, str, Any]] = [
    (FABRIC, SUBJECT, "O=A+B/C,C=uk"),
    (FABRIC, SUBJECT, f"O={'é' * 64},L={'1' * 130}/2/Bern"),
    (CORDA, SUBJECT, "O=Maker,L=47.38/8.54/Zurich,C=CH"),
    (ENTERPRISE, SUBJECT, "O=Maker,C=CH,L=47.38/8.54/Zurich"),
    (_USER, _ATTRIBUTES, {"hf.Revoker": "true"}),
    (BESU, "pods", {"tolerations": [{"operator": "Exists"}], "node_selector": {"kubernetes.io/arch": ""}}),
    (BESU, "probe", {"image": f"Registry.test:5000/a__b/c--d:V_1@sha256:{'0' * 64}"}),
    (BESU, "registry", {"server": "https://index.docker.io/v1/"}),
    (BESU, "registry", {"server": "*.registry.test"}),
    (BESU, "clusters.0.gateway_annotations", {"Example.com/Team": "any text"}),
    (BESU, "clusters.0.gateway_address", "127.101.1.1"),
    (with_values(_EXISTING, ("clusters.0.dns", "skip")), "clusters.0.existing_gateway.address", "proxy.edge.svc"),
    (_RFC2136, "dns.rfc2136.server", "2001:db8::53"),
    (_RFC2136, "dns.rfc2136.key_name", "_update.example.test."),
    (_EXTERNAL_DNS, "dns.external_dns.zone", "example.test"),
    (_VAULT, "vault.kubernetes_urls", {"east": "api.test:6443", "west": "https://[2001:db8::1]:6443"}),
]
