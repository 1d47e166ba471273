"""Certificates that cert-manager does not issue."""

from __future__ import annotations

from typing import Any

from tests.diagnosis.reported.builders import (
    SERVED_GATEWAY,
    behind_annotated_gateway,
    behind_gateway,
    component_with_replica_set,
    crashing_pod,
    event,
    make_metadata,
    merge,
    ordered_certificate,
    snapshot_of,
    time_ago,
)
from tests.diagnosis.reported.checks import NO_TLS
from tests.diagnosis.reported.fault import (
    CREATES_OR_DELETES,
    GITHUB,
    OR_NO_REMEDY,
    Objects,
    RecordedFault,
    ReportedFault,
)

_SIGNING = (
    "Vault failed to sign certificate: failed to sign certificate by vault: Error making API request. URL: "
    "POST http://vault.vault.svc:8200/v1/pki/sign/node Code: 400. Errors: "
    "* cannot satisfy request, as TTL would result in notAfter of 2025-05-11T17:46:39Z that is beyond the "
    "expiration of the CA certificate at 2025-05-09T17:34:32Z"
)
_UNSIGNED = {
    "type": "Ready",
    "status": "False",
    "reason": "Failed",
    "message": _SIGNING,
    "lastTransitionTime": time_ago(870),
}
_ISSUING = {
    "type": "Issuing",
    "status": "False",
    "reason": "Failed",
    "message": f"The certificate request has failed to complete and will be retried: {_SIGNING}",
    "lastTransitionTime": time_ago(870),
}
_MISSING = {
    "type": "Ready",
    "status": "False",
    "reason": "DoesNotExist",
    "message": "Issuing certificate as Secret does not exist",
    "lastTransitionTime": time_ago(880),
}
_RATE_LIMITED = (
    "Failed to create Order: 429 urn:ietf:params:acme:error:rateLimited: Error creating new order :: "
    "too many failed authorizations recently: see https://letsencrypt.org/docs/failed-validation-limit/"
)
_NXDOMAIN = (
    "acme: authorization error for node.east.example.test: 400 urn:ietf:params:acme:error:dns: DNS problem: "
    "NXDOMAIN looking up A for node.east.example.test - check that a DNS record exists for this domain"
)
_TLS_INGRESS = {
    "metadata": make_metadata("node", annotations={"cert-manager.io/issuer": "letsencrypt-prod"}),
    "spec": {
        "ingressClassName": "haproxy",
        "tls": [{"hosts": ["node.example.com"], "secretName": "node-tls"}],
        "rules": [{"host": "node.example.com", "http": {"paths": [{"backend": {"service": {"name": "node"}}}]}}],
    },
    "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.7"}]}},
}  # fmt: skip
_ABOUT_ISSUER = "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1 ClusterIssuer/acme"
_CHALLENGE_REFUSED = (
    "Accepting challenge authorization failed: acme: authorization error for node.east.example.test: "
    "400 urn:ietf:params:acme:error:connection: 192.0.2.4: Fetching "
    "http://node.east.example.test/.well-known/acme-challenge/1NDm2l_DY4s0KaC25XVyYvU3rP2_Xm5XtSow95ZF9Uo: "
    "Timeout during connect (likely firewall problem)"
)
_INVALID_ORDER = 'Failed to wait for order resource "node-tls-1-3211" to become ready: order is in "invalid" state: '


def _waits_for_vault_issuer(request: str, issuer: str = "") -> Objects:
    """An Ingress whose certificate was not issued: the request failed, or the issuer is not ready."""

    def said(kind: str, reason: str, message: str) -> dict[str, Any]:
        return {
            "type": kind,
            "status": "False",
            "reason": reason,
            "message": message,
            "lastTransitionTime": time_ago(870),
        }

    ready = (
        [said("Ready", "VaultError", issuer)]
        if issuer
        else [
            {
                "type": "Ready",
                "status": "True",
                "reason": "VaultVerified",
                "message": "Vault verified",
                "lastTransitionTime": time_ago(9000),
            }
        ]
    )
    return merge(
        {
            "Ingress": [
                {
                    "metadata": make_metadata("node", annotations={"cert-manager.io/issuer": "vault"}),
                    "spec": {
                        "ingressClassName": "haproxy",
                        "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                        "rules": [],
                    },
                }
            ],
            "IngressClass": [
                {
                    "metadata": make_metadata("haproxy", None),
                    "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata("node-tls"),
                    "spec": {"secretName": "node-tls", "issuerRef": {"kind": "Issuer", "name": "vault"}},
                    "status": {
                        "conditions": [said("Ready", "DoesNotExist", "Issuing certificate as Secret does not exist")]
                    },
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": make_metadata(
                        "node-tls-1", ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}]
                    ),
                    "spec": {"issuerRef": {"kind": "Issuer", "name": "vault"}},
                    "status": {"conditions": [said("Ready", "Pending" if issuer else "Failed", request)]},
                }
            ],
            "Issuer": [
                {
                    "metadata": make_metadata("vault"),
                    "spec": {"vault": {"server": "http://vault.vault.svc:8200", "path": "pki/issue/node"}},
                    "status": {"conditions": ready},
                }
            ],
            "Secret": [],
            "Pod": [],
        }
    )


def _waits_for_letsencrypt(issuer_message: str) -> Objects:
    """An Ingress whose certificate waits for an issuer with a problem."""

    def ready(reason: str, message: str) -> dict[str, Any]:
        return {
            "conditions": [
                {
                    "type": "Ready",
                    "status": "False",
                    "reason": reason,
                    "message": message,
                    "lastTransitionTime": time_ago(880),
                }
            ]
        }

    return merge(
        {
            "Ingress": [
                {
                    "metadata": make_metadata("node"),
                    "spec": {
                        "ingressClassName": "haproxy",
                        "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                        "rules": [],
                    },
                }
            ],
            "IngressClass": [
                {
                    "metadata": make_metadata("haproxy", None),
                    "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata("node-tls"),
                    "spec": {"secretName": "node-tls", "issuerRef": {"kind": "ClusterIssuer", "name": "letsencrypt"}},
                    "status": ready("DoesNotExist", "Issuing certificate as Secret does not exist"),
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": make_metadata(
                        "node-tls-1", ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}]
                    ),
                    "spec": {"issuerRef": {"kind": "ClusterIssuer", "name": "letsencrypt"}},
                    "status": ready("Pending", "Referenced issuer does not have a Ready status condition"),
                }
            ],
            "ClusterIssuer": [
                {
                    "metadata": make_metadata("letsencrypt", None),
                    "spec": {"acme": {"server": "https://acme-v02.api.letsencrypt.org/directory"}},
                    "status": ready("ErrRegisterACMEAccount", issuer_message),
                }
            ],
            "Secret": [],
            "Pod": [],
        }
    )


def _waits_for_acme_account(reason: str, message: str) -> Objects:
    """An Ingress whose certificate waits for an issuer without an account."""

    def state(why: str, said: str) -> dict[str, object]:
        condition = {
            "type": "Ready",
            "status": "False",
            "reason": why,
            "message": said,
            "lastTransitionTime": time_ago(880),
        }
        return {"conditions": [condition]}

    return merge(
        {
            "Ingress": [
                {
                    "metadata": make_metadata("node"),
                    "spec": {
                        "ingressClassName": "haproxy",
                        "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                        "rules": [],
                    },
                }
            ],
            "IngressClass": [
                {
                    "metadata": make_metadata("haproxy", None),
                    "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata("node-tls"),
                    "spec": {"secretName": "node-tls", "issuerRef": {"kind": "ClusterIssuer", "name": "acme"}},
                    "status": state("DoesNotExist", "Issuing certificate as Secret does not exist"),
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": make_metadata(
                        "node-tls-1", ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}]
                    ),
                    "spec": {"issuerRef": {"kind": "ClusterIssuer", "name": "acme"}},
                    "status": state("Pending", "Referenced issuer does not have a Ready status condition"),
                }
            ],
            "ClusterIssuer": [
                {
                    "metadata": make_metadata("acme", None),
                    "spec": {"acme": {"server": "https://acme.example.com/directory"}},
                    "status": state(reason, message),
                }
            ],
            "Secret": [],
            "Pod": [],
        }
    )


def _condition(kind: str, reason: str, message: str, ago: float) -> dict[str, object]:
    return {"type": kind, "status": "False", "reason": reason, "message": message, "lastTransitionTime": time_ago(ago)}


def _made_by(kind: str, name: str) -> dict[str, object]:
    return {"ownerReferences": [{"kind": kind, "name": name, "controller": True}]}


def _failed_caa_lookup() -> Objects:
    said = (
        "Accepting challenge authorization failed: acme: authorization error for node.east.example.test: "
        "400 urn:ietf:params:acme:error:dns: DNS problem: SERVFAIL looking up CAA for example.test - the "
        "domain's nameservers may be malfunctioning"
    )
    challenge = {"spec": {"type": "HTTP-01", "dnsName": "node.east.example.test"}, "status": {"state": "invalid", "reason": said}}  # fmt: skip
    request = 'Failed to wait for order resource "node-tls-1-3211" to become ready: order is in "invalid" state: '
    ordered = ordered_certificate({"state": "invalid"}, challenge, request=request)
    ordered["Certificate"][0]["spec"]["issuerRef"] = {"kind": "ClusterIssuer", "name": "letsencrypt"}
    given = ordered | behind_annotated_gateway()
    given["Ingress"][0]["metadata"] = ordered["Ingress"][0]["metadata"]
    given["Ingress"][0]["spec"]["tls"] = ordered["Ingress"][0]["spec"]["tls"]
    issuer = {
        "metadata": make_metadata("letsencrypt", None),
        "status": {"conditions": [{"type": "Ready", "status": "True"}]},
    }
    manager = component_with_replica_set(
        "cert-manager", "cert-manager", "quay.io/jetstack/cert-manager-controller:v1.16.2"
    )
    return merge(given, manager, {"ClusterIssuer": [issuer]})


def _with_issuer(ordered: Objects, names: list[str], **ready: str) -> Objects:
    """A gateway that waits for a certificate. `ready` is the condition of the issuer."""
    issuer = {"issuerRef": {"kind": "ClusterIssuer", "name": "letsencrypt"}}
    ordered["Certificate"][0]["spec"] |= {"dnsNames": names, **issuer}
    ordered["CertificateRequest"][0]["spec"] = issuer
    given = ordered | behind_gateway()
    given["Ingress"][0]["metadata"] = ordered["Ingress"][0]["metadata"]
    given["Ingress"][0]["spec"]["tls"] = [{"hosts": names, "secretName": "node-tls"}]
    return merge(
        given,
        component_with_replica_set("cert-manager", "cert-manager", "quay.io/jetstack/cert-manager-controller:v1.16.2"),
        {
            "ClusterIssuer": [
                {
                    "metadata": make_metadata("letsencrypt", None),
                    "spec": {"acme": {"solvers": [{"dns01": {"route53": {}}}]}},
                    "status": {"conditions": [{"type": "Ready", "lastTransitionTime": time_ago(880), **ready}]},
                }
            ]
        },
    )


def _overlapping_names() -> Objects:
    said = (
        "Failed to create Order: 400 urn:ietf:params:acme:error:malformed: Error creating new order :: "
        'Domain name "node.east.example.test" is redundant with a wildcard domain in the same request. '
        "Remove one or the other from the certificate request."
    )
    request = (
        f'Failed to wait for order resource "node-tls-1-3211" to become ready: order is in "errored" state: {said}'
    )
    ordered = ordered_certificate({"state": "errored", "reason": said}, request=request)
    failed = ordered["Certificate"][0]["status"]["conditions"][1]["message"]
    ordered["Event"] = [event("Failed", failed, "Certificate/node-tls", count=1)]
    return _with_issuer(ordered, ["*.east.example.test", "node.east.example.test"], status="True")


def _issuer_without_account() -> Objects:
    said = (
        "Failed to register ACME account: 400 urn:ietf:params:acme:error:invalidContact: "
        'Error creating new account :: contact email "admin@example.test" has invalid domain : '
        "Domain name does not end with a valid public suffix (TLD)"
    )
    ordered = ordered_certificate({}, request="Referenced issuer does not have a Ready status condition")
    ordered["Order"] = []
    conditions = ordered["Certificate"][0]["status"]["conditions"]
    conditions[1] = {**conditions[0], "type": "Issuing", "status": "True"}
    ordered["CertificateRequest"][0]["status"]["conditions"][0]["reason"] = "Pending"
    return _with_issuer(
        ordered, ["node.east.example.test"], status="False", reason="ErrRegisterACMEAccount", message=said
    )


def _unfinished_order(error: str) -> Objects:
    reason = f"Failed to finalize Order: 400 urn:ietf:params:acme:error:{error}"
    waits = 'Failed to wait for order resource "node-tls-1-3211" to become ready: order is in "errored" state'
    return ordered_certificate({"state": "errored", "reason": reason}, request=f"{waits}: {reason}")


def _unsigned_by_vault(error: str) -> Objects:
    """The route of node waits for a certificate that Vault does not sign."""

    def condition(kind: str, status: str, reason: str, message: str) -> dict[str, Any]:
        return {
            "type": kind,
            "status": status,
            "reason": reason,
            "message": message,
            "lastTransitionTime": time_ago(870),
        }

    refusal = (
        "Vault failed to sign certificate: failed to sign certificate by vault: "
        "Error making API request.\n\nURL: POST https://vault.example.test/v1/pki/sign/east\nCode: 400. "
        f"Errors:\n\n* {error}"
    )
    retried = f"The certificate request has failed to complete and will be retried: {refusal}"
    issuer = {"issuerRef": {"kind": "ClusterIssuer", "name": "vault"}}
    given = behind_gateway()
    (route,) = given["Ingress"]
    route["metadata"]["annotations"] = {"cert-manager.io/cluster-issuer": "vault"}
    route["spec"]["tls"] = [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}]
    return merge(
        given,
        {
            "ClusterIssuer": [
                {
                    "metadata": make_metadata("vault", None),
                    "spec": {"vault": {"server": "https://vault.example.test", "path": "pki/sign/east"}},
                    "status": {"conditions": [condition("Ready", "True", "VaultVerified", "Vault verified")]},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata(
                        "node-tls", ownerReferences=[{"kind": "Ingress", "name": "node", "controller": True}]
                    ),
                    "spec": {**issuer, "secretName": "node-tls", "dnsNames": ["node.east.example.test"]},
                    "status": {
                        "conditions": [
                            condition("Ready", "False", "DoesNotExist", "Issuing certificate as Secret does not exist"),
                            condition("Issuing", "False", "Failed", retried),
                        ]
                    },
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": make_metadata(
                        "node-tls-1", ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}]
                    ),
                    "spec": issuer,
                    "status": {"conditions": [condition("Ready", "False", "Failed", refusal)]},
                }
            ],
            "Event": [event("Failed", retried, "Certificate/node-tls")],
            "Secret": [],
        },
    )


def _issuing_condition(kind: str, status: str, reason: str, message: str) -> dict[str, str]:
    return {"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": time_ago(800)}


def _issued_by_vault(path: str, message: str) -> Objects:
    """An Ingress whose certificate a ready issuer makes again and again."""
    given = behind_gateway()
    given["Ingress"][0]["spec"]["tls"] = [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}]
    issuer = {"name": "vault-issuer", "kind": "ClusterIssuer"}
    conditions = [_issuing_condition(kind, status, "InvalidKeyPair", message) for kind, status in (("Ready", "False"), ("Issuing", "True"))]  # fmt: skip
    owner = [{"kind": "Certificate", "name": "node-tls", "controller": True}]
    return merge(
        given,
        {
            "ClusterIssuer": [
                {
                    "metadata": make_metadata("vault-issuer", None),
                    "spec": {"vault": {"path": path, "server": "https://vault.example.test"}},
                    "status": {"conditions": [_issuing_condition("Ready", "True", "VaultVerified", "Vault verified")]},
                }
            ],
            "Certificate": [
                {
                    "metadata": make_metadata("node-tls"),
                    "spec": {"secretName": "node-tls", "dnsNames": ["node.east.example.test"], "issuerRef": issuer},
                    "status": {"conditions": conditions, "revision": 41},
                }
            ],
            "CertificateRequest": [
                {
                    "metadata": make_metadata("node-tls-41", made=20, ownerReferences=owner),
                    "spec": {"issuerRef": issuer},
                    "status": {
                        "conditions": [
                            _issuing_condition(
                                "Ready", "True", "Issued", "Certificate fetched from issuer successfully"
                            )
                        ]
                    },
                }
            ],
            "Secret": [{"metadata": make_metadata("node-tls"), "type": "kubernetes.io/tls"}],
        },
    )


def _unpresented_challenge(reason: str) -> Objects:
    waits = 'Waiting on certificate issuance from order org/node-tls-1-3211: "pending"'
    challenge = {
        "spec": {"type": "DNS-01", "dnsName": "node.east.example.test"},
        "status": {"state": "pending", "processing": True, "presented": False, "reason": reason},
    }
    given = ordered_certificate({"state": "pending"}, challenge, request=waits)
    ready, issuing = given["Certificate"][0]["status"]["conditions"]
    issuing |= {**ready, "type": "Issuing", "status": "True"}
    given["CertificateRequest"][0]["status"]["conditions"][0]["reason"] = "Pending"
    return given


_TLD = (
    "POST https://api.digitalocean.com/v2/domains/test/records: 404 The resource you were accessing could not be found."
)


def _challenge_in_the_top_level_zone() -> Objects:
    waits = 'Waiting on certificate issuance from order org/node-tls-1-3211: "pending"'
    solver = {"dns01": {"digitalocean": {"tokenSecretRef": {"name": "digitalocean-dns", "key": "access-token"}}}}
    challenge = {
        "spec": {"type": "DNS-01", "dnsName": "node.east.example.test", "solver": solver},
        "status": {"state": "pending", "processing": True, "presented": False, "reason": _TLD},
    }
    given = ordered_certificate({"state": "pending"}, challenge, request=waits)
    ready, issuing = given["Certificate"][0]["status"]["conditions"]
    issuing |= {**ready, "type": "Issuing", "status": "True"}
    given["CertificateRequest"][0]["status"]["conditions"][0]["reason"] = "Pending"
    given["Certificate"][0]["spec"] |= {"dnsNames": ["node.east.example.test"], "issuerRef": {"kind": "ClusterIssuer", "name": "letsencrypt"}}  # fmt: skip
    issuer = {
        "metadata": make_metadata("letsencrypt", None, 90000),
        "spec": {"acme": {"server": "https://acme-staging-v02.api.letsencrypt.org/directory", "solvers": [solver]}},
        "status": {
            "conditions": [
                {
                    "type": "Ready",
                    "status": "True",
                    "reason": "ACMEAccountRegistered",
                    "lastTransitionTime": time_ago(89000),
                }
            ]
        },
    }
    rest = behind_gateway()
    given["Ingress"][0]["spec"]["rules"] = rest.pop("Ingress")[0]["spec"]["rules"]
    given["Ingress"][0]["status"] = SERVED_GATEWAY["status"]
    del rest["IngressClass"], rest["Node"]
    return merge(
        given,
        rest,
        component_with_replica_set(
            "cert-manager",
            "cert-manager",
            "quay.io/jetstack/cert-manager-controller:v0.12.0",
            "--v=6",
            "--cluster-resource-namespace=cert-manager",
        ),
        {
            "ClusterIssuer": [issuer],
            "Event": [event("PresentError", f"Error presenting challenge: {_TLD}", "Challenge/node-tls-1-3211")],
        },
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "issuer-not-there",
        f"{GITHUB}cert-manager/cert-manager/issues/3414",
        r"letsencrypt-prod",
        r"ClusterIssuer|issuer",
        "Ingress/node CertificateRequest/node-tls-1 Certificate/node-tls Secret/node-tls",
        snapshot_of(
            Ingress=[_TLS_INGRESS],
            IngressClass=[{"metadata": make_metadata("haproxy", None)}],
            Secret=[],
            Pod=[],
            Service=[{"metadata": make_metadata("node"), "spec": {"ports": [{"port": 80}]}}],
            Event=[
                {
                    **event(
                        "IssuerNotFound",
                        'Referenced "Issuer" not found: issuer.cert-manager.io "letsencrypt-prod" not found',
                        "CertificateRequest/node-tls-1",
                    ),
                    "type": "Normal",
                }
            ],
        ),
    ),
    RecordedFault(
        "certificate-challenge-not-answered",
        f"{GITHUB}cert-manager/cert-manager/issues/3332",
        r"404|HTTP-01",
        r"port 80|well-known|route|gateway|DNS|challenge",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata(
                            "node", annotations={"cert-manager.io/cluster-issuer": "letsencrypt"}
                        ),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {"secretName": "node-tls"},
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "DoesNotExist",
                                    "message": "Issuing certificate as Secret does not exist",
                                    "lastTransitionTime": time_ago(880),
                                },
                                {
                                    "type": "Issuing",
                                    "status": "True",
                                    "reason": "DoesNotExist",
                                    "message": "Issuing certificate as Secret does not exist",
                                    "lastTransitionTime": time_ago(880),
                                },
                            ]
                        },
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1",
                            ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}],
                        ),
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "Pending",
                                    "message": 'Waiting on certificate issuance from order org/node-tls-1-3211: "pending"',
                                    "lastTransitionTime": time_ago(870),
                                }
                            ]
                        },
                    }
                ],
                "Order": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1-3211",
                            ownerReferences=[{"kind": "CertificateRequest", "name": "node-tls-1", "controller": True}],
                        ),
                        "status": {"state": "pending"},
                    }
                ],
                "Challenge": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1-3211",
                            ownerReferences=[{"kind": "Order", "name": "node-tls-1-3211", "controller": True}],
                        ),
                        "spec": {"dnsName": "node.east.example.test", "type": "HTTP-01"},
                        "status": {
                            "presented": True,
                            "processing": True,
                            "reason": "Waiting for HTTP-01 challenge propagation: wrong status code '404', expected '200'",
                            "state": "pending",
                        },
                    }
                ],
                "Event": [
                    {
                        **event(
                            "Requested", 'Created new CertificateRequest resource "node-tls-1"', "Certificate/node-tls"
                        ),
                        "type": "Normal",
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
    ),
    RecordedFault(
        "issuer-not-ready",
        f"{GITHUB}cert-manager/cert-manager/issues/3422",
        r"issuer",
        r"issuer",
        "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {
                            "secretName": "node-tls",
                            "issuerRef": {"kind": "ClusterIssuer", "name": "letsencrypt"},
                        },
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "DoesNotExist",
                                    "message": "Issuing certificate as Secret does not exist",
                                    "lastTransitionTime": time_ago(880),
                                }
                            ]
                        },
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1",
                            ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}],
                        ),
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "Pending",
                                    "message": "Referenced issuer does not have a Ready status condition",
                                    "lastTransitionTime": time_ago(870),
                                }
                            ]
                        },
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
    ),
    RecordedFault(
        "vault-refuses-the-issuer",
        f"{GITHUB}hashicorp/vault/issues/13867",
        r'claim "iss" is invalid',
        r"issuer|vault",
        "Pod/node-0",
        **crashing_pod(
            "2022-02-01T10:24:01.212Z [INFO]  auth.handler: authenticating",
            "2022-02-01T10:24:01.220Z [ERROR] auth.handler: error authenticating:",
            "  error=",
            "  | Error making API request.",
            "  | URL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login",
            "  | Code: 500. Errors:",
            '  | * claim "iss" is invalid',
            "   backoff=1s",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "another-page-answers-the-challenge",
        f"{GITHUB}cert-manager/cert-manager/issues/5169",
        r"did not get expected response|doctype html",
        r"route|redirect|gateway|port 80|well-known",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {"secretName": "node-tls"},
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "DoesNotExist",
                                    "message": "Issuing certificate as Secret does not exist",
                                    "lastTransitionTime": "2025-12-31T23:40:00Z",
                                }
                            ]
                        },
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1",
                            ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}],
                        ),
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "Pending",
                                    "message": 'Waiting on certificate issuance from order org/node-tls-1-3211: "pending"',
                                    "lastTransitionTime": "2025-12-31T23:46:00Z",
                                }
                            ]
                        },
                    }
                ],
                "Order": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1-3211",
                            ownerReferences=[{"kind": "CertificateRequest", "name": "node-tls-1", "controller": True}],
                        ),
                        "status": {"state": "pending"},
                    }
                ],
                "Challenge": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1-3211",
                            ownerReferences=[{"kind": "Order", "name": "node-tls-1-3211", "controller": True}],
                        ),
                        "spec": {"dnsName": "node.east.example.test", "type": "HTTP-01"},
                        "status": {
                            "presented": True,
                            "processing": True,
                            "state": "pending",
                            "reason": (
                                "Waiting for HTTP-01 challenge propagation: did not get expected response when "
                                'querying endpoint, expected "yhwVXOSNllPT9doj" but got: '
                                "<!doctype html><html lan... (truncated)"
                            ),
                        },
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
    ),
    RecordedFault(
        "issuer-cannot-register",
        f"{GITHUB}cert-manager/cert-manager/issues/8086",
        r"nonce not found",
        r"issuer|ACME|Vault" + OR_NO_REMEDY,
        "ClusterIssuer/letsencrypt",
        _waits_for_letsencrypt("Failed to register ACME account: acme: nonce not found"),
    ),
    RecordedFault(
        "issuer-asks-the-own-gateway",
        f"{GITHUB}truecharts/charts/issues/12167",
        r"not acme-v02\.api\.letsencrypt\.org|traefik\.default",
        r"DNS|name|address|resolve",
        "ClusterIssuer/letsencrypt",
        _waits_for_letsencrypt(
            'Failed to register ACME account: Get "https://acme-v02.api.letsencrypt.org/directory": tls: '
            "failed to verify certificate: x509: certificate is valid for 1f13b733.41afac4b.traefik.default, not "
            "acme-v02.api.letsencrypt.org"
        ),
    ),
    RecordedFault(
        "challenge-ends-in-the-gateway",
        f"{GITHUB}cert-manager/cert-manager/issues/3261",
        r"self check|acme-challenge",
        r"port 80|gateway|route",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {"secretName": "node-tls"},
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "DoesNotExist",
                                    "message": "Issuing certificate as Secret does not exist",
                                    "lastTransitionTime": time_ago(880),
                                }
                            ]
                        },
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1",
                            ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}],
                        ),
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "Pending",
                                    "message": 'Waiting on certificate issuance from order org/node-tls-1-3211: "pending"',
                                    "lastTransitionTime": time_ago(870),
                                }
                            ]
                        },
                    }
                ],
                "Order": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1-3211",
                            ownerReferences=[{"kind": "CertificateRequest", "name": "node-tls-1", "controller": True}],
                        ),
                        "status": {"state": "pending"},
                    }
                ],
                "Challenge": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1-3211",
                            ownerReferences=[{"kind": "Order", "name": "node-tls-1-3211", "controller": True}],
                        ),
                        "spec": {"dnsName": "node.east.example.test", "type": "HTTP-01"},
                        "status": {
                            "presented": True,
                            "processing": True,
                            "state": "pending",
                            "reason": (
                                "Waiting for HTTP-01 challenge propagation: failed to perform self check GET "
                                "request 'http://node.east.example.test/.well-known/acme-challenge/sToI9Gu': "
                                'Get "http://node.east.example.test/.well-known/acme-challenge/sToI9Gu": EOF'
                            ),
                        },
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
    ),
    RecordedFault(
        "certificate-names-no-issuer",
        f"{GITHUB}cert-manager/cert-manager/issues/3066",
        r"letsencrypt-prod",
        r"ClusterIssuer letsencrypt-prod|cert-manager\.io/cluster-issuer|Issuer letsencrypt-prod in namespace",
        "Ingress/node CertificateRequest/node-tls-1 Certificate/node-tls",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node", annotations={"cert-manager.io/issuer": "letsencrypt-prod"}),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {"secretName": "node-tls", "issuerRef": {"kind": "Issuer", "name": "letsencrypt-prod"}},
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "DoesNotExist",
                                    "message": "Issuing certificate as Secret does not exist",
                                    "lastTransitionTime": time_ago(880),
                                }
                            ]
                        },
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1",
                            ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}],
                        ),
                        "spec": {"issuerRef": {"kind": "Issuer", "name": "letsencrypt-prod"}},
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "False",
                                    "reason": "Pending",
                                    "message": 'Referenced "Issuer" not found: issuer.cert-manager.io "letsencrypt-prod" not found',
                                    "lastTransitionTime": time_ago(870),
                                }
                            ]
                        },
                    }
                ],
                "Issuer": [],
                "ClusterIssuer": [
                    {
                        "metadata": make_metadata("letsencrypt-prod", None),
                        "status": {
                            "conditions": [
                                {
                                    "type": "Ready",
                                    "status": "True",
                                    "reason": "ACMEAccountRegistered",
                                    "lastTransitionTime": time_ago(5000),
                                }
                            ]
                        },
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
    ),
    RecordedFault(
        "authority-counts-too-many-failures",
        f"{GITHUB}cert-manager/cert-manager/issues/4676",
        r"too many failed authorizations",
        r"wait|hour|later",
        "Ingress/node Certificate/node-tls Order/node-tls-1-3211 CertificateRequest/node-tls-1",
        ordered_certificate(
            {"state": "errored", "reason": _RATE_LIMITED},
            request=f'Failed to wait for order resource "node-tls-1-3211" to become ready: order is in "errored" state: {_RATE_LIMITED}',
        ),
        never=r"delete (?:the )?(?:certificate|order)",
    ),
    RecordedFault(
        "authority-finds-no-address",
        f"{GITHUB}cert-manager/cert-manager/issues/7636",
        r"NXDOMAIN looking up A for node\.east\.example\.test|no (?:DNS )?(?:record|address)",
        r"record",
        "Ingress/node Certificate/node-tls Order/node-tls-1-3211 Challenge/node-tls-1-3211 CertificateRequest/node-tls-1",
        ordered_certificate(
            {"state": "invalid"},
            {
                "spec": {"dnsName": "node.east.example.test", "type": "HTTP-01"},
                "status": {
                    "presented": False,
                    "processing": False,
                    "state": "invalid",
                    "reason": f"Error accepting authorization: {_NXDOMAIN}",
                },
            },
            request='Failed to wait for order resource "node-tls-1-3211" to become ready: order is in "invalid" state: ',
        ),
    ),
    RecordedFault(
        "authority-expires-before-the-certificate",
        f"{GITHUB}cert-manager/cert-manager/issues/7741",
        r"beyond the expiration of the CA certificate",
        r"renew|shorter|duration",
        "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node", annotations={"cert-manager.io/cluster-issuer": "vault"}),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {"secretName": "node-tls"},
                        "status": {"conditions": [_MISSING, _ISSUING]},
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata(
                            "node-tls-1",
                            ownerReferences=[{"kind": "Certificate", "name": "node-tls", "controller": True}],
                        ),
                        "status": {"conditions": [_UNSIGNED]},
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
        never=r"clock|NTP",
    ),
    RecordedFault(
        "issuer-without-its-token",
        f"{GITHUB}cert-manager/cert-manager/issues/4011",
        r'secret "vault-token" not found',
        r"Secret.*vault-token|vault-token",
        "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1 Issuer/vault",
        _waits_for_vault_issuer(
            "Referenced issuer does not have a Ready status condition",
            'Failed to initialize Vault client: secret "vault-token" not found',
        ),
    ),
    RecordedFault(
        "issuer-answers-without-a-certificate",
        f"{GITHUB}cert-manager/cert-manager/issues/4142",
        r"error decoding certificate PEM block",
        r"sign|issuer|path",
        "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1 Issuer/vault",
        _waits_for_vault_issuer("Failed to decode returned certificate: error decoding certificate PEM block"),
    ),
    RecordedFault(
        "key-of-the-account-not-readable",
        f"{GITHUB}cert-manager/cert-manager/issues/2897",
        r"illegal base64 data",
        r"base64|Secret|key|has no known fix",
        _ABOUT_ISSUER,
        _waits_for_acme_account(
            "ErrRegisterACMEAccount",
            "Failed to register ACME account: failed to decode external account binding key data: illegal base64 data at input byte 43",
        ),
        never=r"backup|--force",
    ),
    RecordedFault(
        "key-of-the-account-used-up",
        f"{GITHUB}cert-manager/cert-manager/issues/2882",
        r"not awaiting external account binding",
        r"account|key|binding|has no known fix",
        _ABOUT_ISSUER,
        _waits_for_acme_account(
            "ErrRegisterACMEAccount",
            "Failed to verify ACME account: 400 urn:ietf:params:acme:error:malformed: "
            "[External Account Binding] The account is not awaiting external account binding",
        ),
        never=r"--force",
    ),
    RecordedFault(
        "authority-does-not-reach-the-gateway",
        f"{GITHUB}carlosalexei/aks-workshop/issues/8",
        r"Timeout during connect",
        r"firewall|port 80|reach",
        "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1 Order/node-tls-1-3211 Challenge/node-tls-1-3211",
        merge(
            {
                "Ingress": [
                    {
                        "metadata": make_metadata(
                            "node", annotations={"cert-manager.io/cluster-issuer": "letsencrypt"}
                        ),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "tls": [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}],
                            "rules": [],
                        },
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/haproxy"},
                    }
                ],
                "Certificate": [
                    {
                        "metadata": make_metadata("node-tls"),
                        "spec": {"secretName": "node-tls"},
                        "status": {
                            "conditions": [
                                _condition(
                                    "Ready", "DoesNotExist", "Issuing certificate as Secret does not exist", 880
                                ),
                                _condition(
                                    "Issuing",
                                    "Failed",
                                    f"The certificate request has failed to complete and will be retried: {_INVALID_ORDER}",
                                    860,
                                ),
                            ]
                        },
                    }
                ],
                "CertificateRequest": [
                    {
                        "metadata": make_metadata("node-tls-1", **_made_by("Certificate", "node-tls")),
                        "status": {"conditions": [_condition("Ready", "Failed", _INVALID_ORDER, 860)]},
                    }
                ],
                "Order": [
                    {
                        "metadata": make_metadata("node-tls-1-3211", **_made_by("CertificateRequest", "node-tls-1")),
                        "status": {"state": "invalid"},
                    }
                ],
                "Challenge": [
                    {
                        "metadata": make_metadata("node-tls-1-3211", **_made_by("Order", "node-tls-1-3211")),
                        "spec": {"dnsName": "node.east.example.test", "type": "HTTP-01"},
                        "status": {
                            "presented": False,
                            "processing": False,
                            "reason": _CHALLENGE_REFUSED,
                            "state": "invalid",
                        },
                    }
                ],
                "Secret": [],
                "Pod": [],
            }
        ),
    ),
    RecordedFault(
        "parent-zone-fails-the-caa-query",
        f"{GITHUB}cert-manager/cert-manager/issues/3025",
        r"\bCAA\b",
        r"\bCAA\b|name ?servers|\bzone|DNSSEC",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        _failed_caa_lookup(),
    ),
    RecordedFault(
        "dns01-denied-by-iam",
        f"{GITHUB}cert-manager/cert-manager/issues/6308",
        r"assumed-role/.*not authorized",
        r"IAM|permission|policy",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        ordered_certificate(
            {"state": "pending"},
            {
                "status": {
                    "state": "pending",
                    "reason": (
                        "Error presenting challenge: failed to change Route 53 record set: "
                        "operation error Route 53: ChangeResourceRecordSets, https response error StatusCode: "
                        "403, RequestID: e476513e-2c4e-41ce-b1d4-7b967aaac6d0, api error AccessDenied: User: "
                        "arn:aws:sts::111122223333:assumed-role/eksctl-east-addon-iamserviceaccount-Role1/1731946561026787408 "
                        "is not authorized to perform: route53:ChangeResourceRecordSets on resource: "
                        "arn:aws:route53:::hostedzone/Z0232 because no identity-based policy allows the "
                        "route53:ChangeResourceRecordSets action"
                    ),
                }
            },
            request="Waiting on certificate issuance",
        ),
    ),
    RecordedFault(
        "certificate-with-a-name-under-its-wildcard",
        f"{GITHUB}cert-manager/cert-manager/issues/2128",
        r"redundant|wildcard",
        r"remove|dnsNames|wildcard",
        "Ingress/node Certificate/node-tls Order/node-tls-1-3211",
        _overlapping_names(),
    ),
    RecordedFault(
        "issuer-with-an-invalid-mail-address",
        f"{GITHUB}bouvet/nord-juice-shop/issues/66",
        r"contact|e-?mail",
        r"contact|e-?mail",
        "Ingress/node Certificate/node-tls ClusterIssuer/letsencrypt",
        _issuer_without_account(),
    ),
    RecordedFault(
        "authority-refuses-the-key-size",
        f"{GITHUB}letsencrypt/boulder/issues/5110",
        r"key size",
        r"size|2048|privateKey",
        "Ingress/node Certificate/node-tls Order/node-tls-1-3211",
        _unfinished_order("badCSR: Error finalizing order :: invalid public key in CSR: key size not supported: 2176"),
    ),
    RecordedFault(
        "certificate-with-the-account-key",
        f"{GITHUB}diafygi/gethttpsforfree/issues/170",
        r"account key",
        r"(?:another|separate|own|different|new) (?:key|secret)|privateKeySecretRef",
        "Ingress/node Certificate/node-tls Order/node-tls-1-3211",
        _unfinished_order(
            "malformed: Error finalizing order :: certificate public key must be different than account key"
        ),
    ),
    RecordedFault(
        "vault-requires-a-common-name",
        f"{GITHUB}cert-manager/cert-manager/issues/4965",
        r"common[_ ]?name",
        r"common[-_ ]?name|require_cn",
        "Ingress/node Certificate/node-tls CertificateRequest/node-tls-1",
        _unsigned_by_vault(
            'the common_name field is required, or must be provided in a CSR with "use_csr_common_name" set to true, unless "require_cn" is set to false'
        ),
    ),
    RecordedFault(
        "vault-issues-where-it-should-sign",
        f"{GITHUB}cert-manager/cert-manager/issues/4091",
        r"key-pair|key does not match|/issue/",
        r"\bsign\b.*(?:path|endpoint)|(?:path|endpoint).*\bsign\b|/sign",
        "Certificate/node-tls ClusterIssuer/vault-issuer Ingress/node",
        _issued_by_vault(
            "pki/issue/nodes",
            "Issuing certificate as Secret contains an invalid key-pair: tls: private key does not match public key",
        ),
        checks=(NO_TLS,),
    ),
    RecordedFault(
        "challenge-before-the-zone-is-delegated",
        f"{GITHUB}cert-manager/cert-manager/issues/5284",
        r"not found in AzureDNS|delegat",
        r"delegat|\bNS record|hostedZoneName",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        _unpresented_challenge(
            "Zone example.test. not found in AzureDNS for domain _acme-challenge.node.east.example.test.. Err: "
            "dns.ZonesClient#Get: Failure responding to request: StatusCode=404 -- Original Error: "
            'autorest/azure: Service returned an error. Status=404 Code="ResourceNotFound" Message="The '
            "Resource 'Microsoft.Network/dnszones/example.test' under resource group 'ledger' was not found. "
            'For more details please go to https://aka.ms/ARMResourceNotFoundFix"'
        ),
    ),
    RecordedFault(
        "challenge-is-written-to-the-top-level-domain",
        f"{GITHUB}cert-manager/cert-manager/issues/2485",
        r"domains/test/records|top-level|wrong zone",
        r"recursive-nameservers|\bSOA\b|restart.*cert-manager|delegat",
        "Ingress/node Certificate/node-tls Challenge/node-tls-1-3211",
        _challenge_in_the_top_level_zone(),
        {
            "cert-manager/cert-manager-6d4b-1/cert-manager": (
                'I1231 23:59:50.112044       1 controller.go:129] cert-manager/controller/challenges "level"=0 '
                '"msg"="syncing item" "key"="org/node-tls-1-3211"',
                'I1231 23:59:50.112530       1 wait.go:305] Returning cached zone record "test." for fqdn "_acme-challenge.node.east.example.test."',
                "E1231 23:59:50.431871       1 controller.go:131] cert-manager/controller/challenges "
                f'"msg"="re-queuing item  due to error processing" "error"="{_TLD}" "key"="org/node-tls-1-3211"',
            )
        },
    ),
)
