"""Gateways that do not start, or do not serve a route."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

from bevel_tui.records.snapshot import ReleaseState, Snapshot
from tests.diagnosis.reported.builders import (
    NOW,
    SERVED_GATEWAY,
    behind_gateway,
    cluster_component,
    component_with_replica_set,
    crash,
    crashing_pod,
    event,
    make_metadata,
    merge,
    routed,
    running_pod,
    service_with_endpoint,
    snapshot_of,
    time_ago,
)
from tests.diagnosis.reported.checks import CONNECTION_REFUSED, NO_ROUTE, NO_TLS, failed_check, failed_probe
from tests.diagnosis.reported.fault import GITHUB, OR_NO_REMEDY, Objects, RecordedFault, ReportedFault

_ALB_INGRESS = {
    "metadata": make_metadata("node"),
    "spec": {
        "ingressClassName": "alb",
        "rules": [{"host": "node.example.com", "http": {"paths": [{"backend": {"service": {"name": "node"}}}]}}],
    },
    "status": {"loadBalancer": {}},
}
_SERVICE = {"metadata": make_metadata("node"), "spec": {"ports": [{"port": 80}]}}
_UNREADY_EMISSARY = cluster_component("emissary-ingress", "org", "docker.io/emissaryingress/emissary:3.9", fails=True)
_UNREADY_EMISSARY["Pod"][0]["status"]["containerStatuses"][0] |= {
    "restartCount": 0,
    "state": {"running": {"startedAt": time_ago(800)}},
    "lastState": {},
}
_ABOUT_NGINX = "Pod/ingress-nginx-6d4b-1 Deployment/ingress-nginx"


def _behind_controller(controller: str) -> Objects:
    """A node behind an ingress controller that runs."""
    return merge(
        running_pod(),
        cluster_component(controller, controller, f"registry.example.com/{controller}:1"),
        {
            "Ingress": [
                {
                    "metadata": make_metadata("node"),
                    "spec": {
                        "ingressClassName": controller,
                        "rules": [
                            {
                                "host": "node.east.example.test",
                                "http": {
                                    "paths": [
                                        {
                                            "path": "/",
                                            "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                        }
                                    ]
                                },
                            }
                        ],
                    },
                    "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                }
            ],
            "IngressClass": [
                {"metadata": make_metadata(controller, None), "spec": {"controller": f"example.com/{controller}"}}
            ],
        },
    )


def _killed_by_probe() -> dict[str, list[dict[str, Any]]]:
    """An Ambassador that the kubelet ends, because it answers its liveness probe with 503 while it starts."""
    given = cluster_component("ambassador", "ambassador", "quay.io/datawire/ambassador:0.72.0", fails=True)
    one = given["Pod"][0]
    one["spec"]["containers"][0]["livenessProbe"] = {
        "httpGet": {"path": "/ambassador/v0/check_alive", "port": 8877},
        "initialDelaySeconds": 30,
        "periodSeconds": 3,
        "failureThreshold": 3,
    }
    one["status"]["containerStatuses"][0]["lastState"]["terminated"]["exitCode"] = 137
    killing = event("Killing", "Container ambassador failed liveness probe, will be restarted", "Pod/ambassador-6d4b-1", namespace="ambassador")  # fmt: skip
    return {
        **given,
        "Event": [
            event("Unhealthy", "Liveness probe failed: HTTP probe failed with statuscode: 503", "Pod/ambassador-6d4b-1", namespace="ambassador"),
            {**killing, "type": "Normal"},
        ],
    }  # fmt: skip


def _unready_haproxy() -> Objects:
    """The controller behind Service gateway runs, but its HAProxy does not."""
    given = component_with_replica_set(
        "haproxy-ingress", "org", "quay.io/jcmoraisjr/haproxy-ingress:v0.14.5", fails=True
    )
    given["Pod"][0]["status"]["containerStatuses"][0] |= {"restartCount": 0, "state": {"running": {"startedAt": time_ago(800)}}, "lastState": {}}  # fmt: skip
    given |= service_with_endpoint("gateway", "org", 443, {"app": "haproxy-ingress"}, ready=False)
    given["Service"][0]["spec"]["type"] = "LoadBalancer"
    given["Service"][0]["status"] = SERVED_GATEWAY["status"]
    given["Event"] = [
        event(
            "Unhealthy",
            'Readiness probe failed: Get "http://10.0.0.7:10253/healthz": dial tcp 10.0.0.7:10253: connect: connection refused',
            "Pod/haproxy-ingress-6d4b-1",
        )
    ]
    return merge(running_pod(), given, routed("haproxy", "haproxy-ingress.github.io/controller"))


def _unconverted_host() -> Snapshot:
    """A release whose Host the API server cannot convert, while the conversion webhook is ready."""
    said = (
        'Release "node" failed: conversion webhook for getambassador.io/v3alpha1, Kind=Host failed: '
        'Post "https://emissary-apiext.emissary-system.svc:443/?timeout=30s": tls: failed to verify certificate: '
        "x509: certificate signed by unknown authority"
    )
    definition = {
        "metadata": make_metadata("hosts.getambassador.io", None),
        "spec": {
            "group": "getambassador.io",
            "names": {"kind": "Host", "plural": "hosts"},
            "versions": [{"name": "v2", "served": True}, {"name": "v3alpha1", "served": True}],
            "conversion": {
                "strategy": "Webhook",
                "service": {"namespace": "emissary-system", "name": "emissary-apiext"},
            },
        },
        "status": {"conditions": [{"type": "Established", "status": "True"}]},
    }
    webhook = component_with_replica_set(
        "emissary-apiext", "emissary-system", "docker.io/emissaryingress/emissary:3.9.1"
    )
    service = service_with_endpoint("emissary-apiext", "emissary-system", 443, {"app": "emissary-apiext"}, ready=True)
    given = snapshot_of(
        **merge(running_pod(), webhook, service), CustomResourceDefinition=[definition], Event=[], Secret=[]
    )
    release = ReleaseState("org", "node", 1, "failed", NOW - 600, "net", said)
    return replace(given, clusters=(replace(given.clusters[0], releases=(release,)),))


def _refused_snippet() -> Snapshot:
    """A release whose Ingress the webhook of a ready controller has refused."""
    said = (
        'Release "node" failed: 1 error occurred:\n\t* admission webhook "validate.nginx.ingress.kubernetes.io" '
        "denied the request: nginx.ingress.kubernetes.io/configuration-snippet annotation cannot be used. "
        "Snippet directives are disabled by the Ingress administrator\n\n"
    )
    controller = component_with_replica_set(
        "ingress-nginx", "ingress-nginx", "registry.k8s.io/ingress-nginx/controller:v1.12.1"
    )
    given = snapshot_of(**merge(running_pod(), controller), Event=[], Secret=[])
    release = ReleaseState("org", "node", 1, "failed", NOW - 600, "net", said)
    return replace(given, clusters=(replace(given.clusters[0], releases=(release,)),))


def _behind_nginx(annotations: dict[str, str]) -> Objects:
    """A ready node behind a ready ingress-nginx. Its Ingress has these annotations."""
    given = behind_gateway()
    controller = component_with_replica_set("ingress-nginx", "org", "registry.k8s.io/ingress-nginx/controller:v1.12.1")
    controller["Pod"] += given["Pod"][1:]
    service = given["Service"][0]
    service["spec"]["selector"] = service["metadata"]["labels"] = {"app": "ingress-nginx"}
    route = routed("nginx", "k8s.io/ingress-nginx")
    route["Ingress"][0] |= {"metadata": make_metadata("node", annotations=annotations), "status": service["status"]}
    return given | controller | route


_SMALL_TABLE = "could not build server_names_hash, you should increase server_names_hash_bucket_size: 64"
_RELOAD = (
    "Error: exit status 1",
    f"2025/12/31 23:59:50 [emerg] 5831#5831: {_SMALL_TABLE}",
    f"nginx: [emerg] {_SMALL_TABLE}",
    "nginx: configuration file /tmp/nginx-cfg489340351 test failed",
)


def _nginx_that_cannot_reload() -> Objects:
    given = behind_gateway()
    controller = component_with_replica_set("ingress-nginx", "org", "registry.k8s.io/ingress-nginx/controller:v1.12.1")
    controller["Pod"] += given["Pod"][1:]
    service = given["Service"][0]
    service["spec"]["selector"] = service["metadata"]["labels"] = {"app": "ingress-nginx"}
    route = routed("nginx", "k8s.io/ingress-nginx")
    route["Ingress"][0]["status"] = service["status"]
    said = "\n".join(("Error reloading NGINX: ", "-" * 79, *_RELOAD, "", "-" * 79))
    return given | controller | route | {"Event": [event("RELOAD", said, "Pod/ingress-nginx-6d4b-1")]}


def _crashing_gateway() -> Objects:
    given = behind_gateway()
    controller = component_with_replica_set(
        "haproxy-ingress", "org", "haproxytech/kubernetes-ingress:1.8.0", fails=True
    )
    controller["Pod"] += given["Pod"][1:]
    given["EndpointSlice"][0]["endpoints"][0]["conditions"]["ready"] = False
    return given | controller


_WEAK_DIGEST = (
    'SSL_CTX_use_certificate("/etc/ingress-controller/ssl/org-node-tls.pem") failed (SSL: '
    "error:140AB18E:SSL routines:SSL_CTX_use_certificate:ca md too weak)"
)


def _nginx_with_certificate() -> Objects:
    """The route of node has a certificate, and the controller of its gateway ends again and again."""
    route = routed("nginx", "k8s.io/ingress-nginx")
    route["Ingress"][0]["spec"]["tls"] = [{"hosts": ["node.east.example.test"], "secretName": "node-tls"}]
    image = "quay.io/kubernetes-ingress-controller/nginx-ingress-controller:0.21.0"
    return merge(
        running_pod(), route, {"Secret": [{"metadata": make_metadata("node-tls"), "type": "kubernetes.io/tls"}]},
        service_with_endpoint("ingress-nginx", "ingress-nginx", 443, {"app": "ingress-nginx"}, ready=False),
        component_with_replica_set("ingress-nginx", "ingress-nginx", image, fails=True),
    )  # fmt: skip


_GATEWAY = "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress Ingress/node"
_GATEWAY_LOG = "org/haproxy-ingress-6d4b-1/haproxy-ingress"
_NEWER = r"upgrade|newer|later (?:version|release)"


def _annotated_route(version: str, annotations: dict[str, str]) -> Objects:
    """A ready node behind this version of HAProxy's controller."""
    given = behind_gateway()
    given["Ingress"][0]["metadata"]["annotations"] = annotations
    given["Pod"][0]["spec"]["containers"][0]["image"] = image = f"haproxytech/kubernetes-ingress:{version}"
    given["Pod"][0]["status"]["containerStatuses"][0]["image"] = image
    return given


def _behind_ambassador() -> Objects:
    ingress_class = ("ambassador", "getambassador.io/ingress-controller")
    return behind_gateway("ambassador", "quay.io/datawire/ambassador:0.50.0-rc6", ingress_class)


def _ambassador_with_a_new_context() -> Objects:
    controller = component_with_replica_set("ambassador", "org", "quay.io/datawire/ambassador:0.73.0")
    gateway = service_with_endpoint("gateway", "org", 443, {"app": "ambassador"}, ready=True)
    gateway["Service"][0]["spec"]["type"] = "LoadBalancer"
    gateway["Service"][0]["status"] = SERVED_GATEWAY["status"]
    return merge(gateway, controller, running_pod(), {
        "TLSContext": [{"metadata": make_metadata("node"), "spec": {"hosts": ["node.east.example.test"], "secret": "node-tls"}}],
        "Mapping": [{"metadata": make_metadata("node"), "spec": {"host": "node.east.example.test", "prefix": "/", "service": "node.org:8545"}}],
        "Secret": [{"metadata": make_metadata("node-tls", made=95000), "type": "kubernetes.io/tls"}],
    })  # fmt: skip


def _haproxy_with_basic_authentication() -> Objects:
    controller = component_with_replica_set("haproxy-ingress", "org", "quay.io/jcmoraisjr/haproxy-ingress:v0.11-beta.3")
    gateway = service_with_endpoint("gateway", "org", 443, {"app": "haproxy-ingress"}, ready=True)
    gateway["Service"][0]["spec"]["type"] = "LoadBalancer"
    route = routed("haproxy", "haproxy-ingress.github.io/controller")
    gateway["Service"][0]["status"] = route["Ingress"][0]["status"] = SERVED_GATEWAY["status"]
    route["Ingress"][0]["metadata"]["annotations"] = {
        "kubernetes.io/ingress.class": "haproxy",
        "ingress.kubernetes.io/auth-type": "basic",
        "ingress.kubernetes.io/auth-secret": "pwd",
    }
    return merge(
        gateway,
        controller,
        route,
        running_pod(),
        {"Secret": [{"metadata": make_metadata("pwd", made=5000), "type": "Opaque"}]},
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "ingress-without-certificate",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/3790",
        r"no certificate found for host",
        r"certificate|describe ingress",
        "Ingress/node",
        snapshot_of(
            Ingress=[_ALB_INGRESS],
            IngressClass=[{"metadata": make_metadata("alb", None)}],
            Service=[_SERVICE],
            Event=[
                event(
                    "FailedBuildModel",
                    "Failed build model due to ingress: org/node: no certificate found for host: node.example.com",
                    "Ingress/node",
                    count=469,
                )
            ],
        ),
    ),
    ReportedFault(
        "gateway-may-not-use-port-80",
        f"{GITHUB}haproxytech/helm-charts/issues/178",
        r"port 80\b|:80\b",
        r"NET_BIND_SERVICE|1024",
        "Pod/node-0",
        crash(
            "[NOTICE]   (287) : haproxy version is 2.6.6-274d1a4",
            "[ALERT]    (287) : Binding [/etc/haproxy/haproxy.cfg:57] for frontend http: cannot bind socket (Permission denied) for [0.0.0.0:80]",
            "[ALERT]    (287) : [/usr/local/sbin/haproxy.main()] Some protocols failed to start their listeners! Exiting.",
        ),
    ),
    RecordedFault(
        "class-that-no-controller-serves",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/839",
        r"haproxy-prod",
        r"class",
        "Ingress/node",
        merge(
            running_pod(),
            cluster_component(
                "kubernetes-ingress",
                "icprod",
                "haproxytech/kubernetes-ingress:3.2.13",
                "--configmap=icprod/icprod",
                "--ingress.class=prod",
            ),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "haproxy-prod",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {}},
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy-prod", None),
                        "spec": {"controller": "haproxy.org/ingress-controller/prod"},
                    }
                ],
            },
        ),
        {},
        (failed_check("protocol", "protocol-answer", "the gateway answers with HTTP 404"),),
    ),
    RecordedFault(
        "gateway-may-not-list-classes",
        f"{GITHUB}emissary-ingress/emissary/issues/3136",
        r"ingressclasses|is missing a permission",
        r"role|right|permission",
        "Pod/emissary-ingress-6d4b-1",
        merge(_UNREADY_EMISSARY),
        {
            "org/emissary-ingress-6d4b-1/emissary-ingress": (
                "E0107 14:40:38.978127       1 reflector.go:178] "
                "k8s.io/client-go@v0.18.4/tools/cache/reflector.go:125: "
                "Failed to list *unstructured.Unstructured: ingressclasses.networking.k8s.io is forbidden: "
                'User "system:serviceaccount:ambassador:ambassador" cannot list resource "ingressclasses" in API '
                'group "networking.k8s.io" at the cluster scope',
                '2021-01-07 14:41:12 diagd 1.10.0 [P35TThreadPoolExecutor-0_0] ERROR: F957E7CC: 127.0.0.1 "GET /ambassador/v0/diag/" 0ms 500 failure',
            )
        },
    ),
    RecordedFault(
        "default-service-of-the-gateway-missing",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/535",
        r"default-local-service",
        r"service",
        "Pod/haproxy-ingress-6d4b-1 Service/default-local-service",
        merge(
            cluster_component(
                "haproxy-ingress",
                "org",
                "docker.io/haproxytech/kubernetes-ingress:1.10",
                "--default-backend-service=org/default-local-service",
                fails=True,
            ),
            {"Service": []},
        ),
        {
            "org/haproxy-ingress-6d4b-1/haproxy-ingress": (
                "2023/05/18 10:22:29 INFO    controller/controller.go:112 [transactionID=] HAProxy Ingress Controller v1.10.3",
                "2023/05/18 10:22:31 ERROR   handler/global.go:121 [transactionID=d1] default service: service 'org/default-local-service' does not exist",
                "2023/05/18 10:22:31 PANIC   controller/controller.go:150 default service: service 'org/default-local-service' does not exist",
            )
        },
    ),
    RecordedFault(
        "gateway-lacks-a-middleware",
        f"{GITHUB}traefik/traefik/issues/8543",
        r"middleware.*does not exist",
        r"middleware",
        "Pod/traefik-6d4b-1 Deployment/traefik Ingress/node",
        merge(
            running_pod(),
            cluster_component("traefik", "traefik", "docker.io/traefik:v3.1"),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata(
                            "node",
                            annotations={"traefik.ingress.kubernetes.io/router.middlewares": "org-auth@kubernetescrd"},
                        ),
                        "spec": {
                            "ingressClassName": "traefik",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("traefik", None),
                        "spec": {"controller": "traefik.io/ingress-controller"},
                    }
                ],
            },
        ),
        {
            "traefik/traefik-6d4b-1/traefik": (
                'time="2021-10-27T01:33:17Z" level=info msg="Configuration loaded from flags."',
                'time="2021-10-27T01:35:22Z" level=error msg="middleware \\"org-auth@kubernetescrd\\" does not '
                'exist" entryPointName=web routerName=org-node@kubernetes',
                'time="2021-10-27T01:35:22Z" level=error msg="middleware \\"org-auth@kubernetescrd\\" does not '
                'exist" entryPointName=websecure routerName=org-node@kubernetes',
            )
        },
        (failed_check("protocol", "protocol-route", "the gateway has no route for node.east.example.test (HTTP 404)"),),
    ),
    RecordedFault(
        "gateway-without-any-certificate",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/166",
        r"no SSL certificate specified",
        r"certificate",
        "Pod/haproxy-6d4b-1 Ingress/node",
        _behind_controller("haproxy"),
        {
            "haproxy/haproxy-6d4b-1/haproxy": (
                "2020/03/06 12:13:51 Running on Kubernetes version: v1.16.6-gke.4 linux/amd64",
                "[ALERT] 065/121351 (20) : Proxy 'https': no SSL certificate specified for bind '0.0.0.0:443' at [/etc/haproxy/haproxy.cfg:59] (use 'crt').",
                "[ALERT] 065/121351 (20) : Fatal errors found in configuration.",
            )
        },
        (NO_TLS,),
    ),
    RecordedFault(
        "gateway-cannot-read-a-certificate",
        f"{GITHUB}kubernetes/ingress-nginx/issues/13920",
        r"cannot load certificate",
        r"certificate|Secret",
        "Pod/nginx-6d4b-1 Ingress/node",
        _behind_controller("nginx"),
        {
            "nginx/nginx-6d4b-1/nginx": (
                'I0906 15:10:14.218599       7 controller.go:196] "Configuration changes detected, backend reload required"',
                "2025/09/06 15:10:14 [emerg] 27#27: cannot load certificate "
                '"/etc/ingress-controller/ssl/test-client-certificate.pem": PEM_read_bio_X509_AUX() failed (SSL: '
                "error:0480006C:PEM routines::no start line:Expecting: TRUSTED CERTIFICATE)",
            )
        },
        (NO_TLS,),
    ),
    RecordedFault(
        "gateway-cannot-reload",
        f"{GITHUB}kubernetes/ingress-nginx/issues/4311",
        r"illegal instruction|failure reloading",
        r"version|processor|node" + OR_NO_REMEDY,
        "Pod/nginx-6d4b-1 Ingress/node",
        _behind_controller("nginx"),
        {
            "nginx/nginx-6d4b-1/nginx": (
                "I0711 12:32:12.538737       7 controller.go:133] Configuration changes detected, backend reload required.",
                "E0711 12:32:12.653866       7 controller.go:145] Unexpected failure reloading the backend:",
                "",
                "-------------------------------------------------------------------------------",
                "Error: signal: illegal instruction (core dumped)",
                "",
                "-------------------------------------------------------------------------------",
            )
        },
        (NO_ROUTE,),
    ),
    RecordedFault(
        "gateway-lacks-a-binding",
        f"{GITHUB}emissary-ingress/emissary/issues/2108",
        r"ServiceAccount is missing a permission|services is forbidden",
        r"ClusterRoleBinding|clusterrolebinding",
        "Pod/node-0",
        **crashing_pod(
            "2019/12/12 16:14:03 api: snapshot server listening on: :8002",
            "2019/12/12 16:14:03 kubebootstrap: ERROR: WORKER PANICKED: services is forbidden: "
            'User "system:serviceaccount:default:ambassador" cannot list resource "services" in API group "" at '
            "the cluster scope",
            "goroutine 389 [running]:",
            "runtime/debug.Stack(0xc000b23630, 0x135ae60, 0xc0000f14a0)",
            "\truntime/debug/stack.go:24 +0x9d",
        ),
    ),
    RecordedFault(
        "gateway-lacks-a-definition",
        f"{GITHUB}emissary-ingress/emissary/issues/1555",
        r"unrecognized resource: AuthService",
        r"(?:custom resource )?definition|CRD",
        "Pod/node-0",
        **crashing_pod(
            "2019/05/20 11:58:16 consulwatchman: signaling shutdown",
            "2019/05/20 11:58:16 api: listener close error: close tcp [::]:8002: use of closed network connection",
            "2019/05/20 11:58:16 kubebootstrap: WORKER PANICKED: unrecognized resource: AuthService",
            "goroutine 155 [running]:",
            "runtime/debug.Stack(0xc0005258b8, 0x118e3a0, 0xc0001f2450)",
        ),
    ),
    RecordedFault(
        "gateway-option-without-a-value",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/480",
        r"expected argument for flag `--publish-service'",
        r"publish-service",
        "Pod/node-0",
        **crashing_pod("expected argument for flag `--publish-service'"),
    ),
    RecordedFault(
        "gateway-rejects-its-listener",
        f"{GITHUB}envoyproxy/gateway/issues/5729",
        r"Duplicated credential key",
        r"certificate|Secret|listener|TLS|has no known fix",
        "Pod/envoy-6d4b-1 Deployment/envoy Service/gateway",
        merge(
            running_pod(),
            cluster_component(
                "envoy",
                "projectcontour",
                "docker.io/envoyproxy/envoy:distroless-v1.33.0",
                "--service-cluster=projectcontour",
            ),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "contour",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("contour", None),
                        "spec": {"controller": "projectcontour.io/ingress-controller"},
                    }
                ],
            },
        ),
        {
            "projectcontour/envoy-6d4b-1/envoy": (
                "[2025-04-10 08:11:20.402][1][info][main] starting main dispatch loop",
                "[2025-04-10 08:11:21.731][1][warning][config] "
                "[source/extensions/config_subscription/grpc/delta_subscription_state.cc:296] delta config for "
                "type.googleapis.com/envoy.config.listener.v3.Listener rejected: "
                "Error adding/updating listener(s) internal-gateway-https: Duplicated credential key",
                "[2025-04-10 08:11:21.731][1][warning][config] "
                "[source/extensions/config_subscription/grpc/grpc_subscription_impl.cc:138] gRPC config for "
                "type.googleapis.com/envoy.config.listener.v3.Listener rejected: "
                "Error adding/updating listener(s) internal-gateway-https: Duplicated credential key",
            )
        },
        (failed_check("protocol", "protocol-route", "the gateway has no route for node.east.example.test (HTTP 404)"),),
    ),
    RecordedFault(
        "gateway-cannot-read-a-key",
        f"{GITHUB}jcmoraisjr/haproxy-ingress/issues/449",
        r"unable to load SSL private key",
        r"Secret|PEM",
        "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress",
        merge(
            running_pod(),
            cluster_component(
                "haproxy-ingress",
                "ingress",
                "quay.io/jcmoraisjr/haproxy-ingress:v0.14",
                "--configmap=ingress/haproxy-ingress",
                fails=True,
            ),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "haproxy",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("haproxy", None),
                        "spec": {"controller": "haproxy-ingress.github.io/controller"},
                    }
                ],
            },
        ),
        {
            "ingress/haproxy-ingress-6d4b-1/haproxy-ingress": (
                "[ALERT] 317/212427 (482) : parsing [/etc/haproxy/haproxy.cfg:27258] : "
                "'bind unix@/var/run/haproxy-https.sock' : unable to load SSL private key from PEM file "
                "'/ingress-controller/ssl/shared-frontend/default-secret-32bc8.pem'.",
                "[ALERT] 317/212427 (482) : Error(s) found in configuration file : /etc/haproxy/haproxy.cfg",
                "[ALERT] 317/212427 (482) : Fatal errors found in configuration.",
            )
        },
        (failed_check("protocol", "protocol-refused", "the gateway refuses the connection"),),
        never=r"backup|--force",
    ),
    RecordedFault(
        "gateway-finds-no-port",
        f"{GITHUB}traefik/traefik/issues/7991",
        r"cannot define a port",
        r"port|version|has no known fix",
        "Pod/traefik-6d4b-1 Deployment/traefik Ingress/node",
        merge(
            running_pod(),
            cluster_component("traefik", "traefik", "docker.io/traefik:v2.4.7"),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "traefik",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                    }
                ],
                "IngressClass": [
                    {
                        "metadata": make_metadata("traefik", None),
                        "spec": {"controller": "traefik.io/ingress-controller"},
                    }
                ],
            },
        ),
        {
            "traefik/traefik-6d4b-1/traefik": (
                'time="2021-03-19T07:37:23Z" level=error msg="Cannot create service: '
                'cannot define a port" providerName=kubernetes serviceName=node ingress=node servicePort=http '
                "namespace=org",
            )
        },
        (failed_check("protocol", "protocol-route", "the gateway has no route for node.east.example.test (HTTP 404)"),),
    ),
    RecordedFault(
        "host-with-a-wrong-expression",
        f"{GITHUB}emissary-ingress/emissary/issues/1519",
        r"\*\.social\.dev01",
        r"regex|host|\*\.social",
        "Pod/ambassador-6d4b-1 Deployment/ambassador Mapping/social",
        merge(
            running_pod(),
            cluster_component("ambassador", "ambassador", "quay.io/datawire/ambassador:0.52.0", fails=True),
            {
                "Mapping": [
                    {
                        "metadata": make_metadata("social"),
                        "spec": {
                            "host": "*.social.dev01.connectt.cloud",
                            "host_regex": True,
                            "prefix": "/",
                            "service": "node:8545",
                        },
                    }
                ]
            },
        ),
        {
            "ambassador/ambassador-6d4b-1/ambassador": (
                "could not validate the envoy configuration above, failed with error ",
                'b"[2019-05-09 10:09:06.651][000063][info][config] [source/server/configuration_impl.cc:50] '
                "loading 0 static secret(s)\\n[2019-05-09 10:09:06.676][000063][critical][main] "
                "[source/server/config_validation/server.cc:53] error initializing configuration "
                "'/ambassador/snapshots/econf-tmp.json': Invalid regex '*.social.dev01.connectt.cloud': "
                'regex_error\\n"',
                "Aborting update...",
                "2019-05-09 10:09:06 diagd 0.52.0 [P47TAmbassadorEventWatcher] INFO: "
                "no updates were performed due to invalid envoy configuration, continuing with current "
                "configuration...",
            )
        },
    ),
    RecordedFault(
        "gateway-with-an-unknown-directive",
        f"{GITHUB}kubernetes/ingress-nginx/issues/7232",
        r"ext_upstream_timeout",
        r"ext_upstream_timeout|annotation|snippet|version",
        _ABOUT_NGINX,
        merge(
            running_pod(),
            cluster_component(
                "ingress-nginx",
                "ingress-nginx",
                "registry.k8s.io/ingress-nginx/controller:v0.43.0",
                "--ingress-class=nginx",
                fails=True,
            ),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "nginx",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                    }
                ],
                "IngressClass": [
                    {"metadata": make_metadata("nginx", None), "spec": {"controller": "k8s.io/ingress-nginx"}}
                ],
            },
        ),
        {
            "ingress-nginx/ingress-nginx-6d4b-1/ingress-nginx": (
                '2021/06/10 09:12:11 [emerg] 34#34: unknown directive "ext_upstream_timeout" in /etc/nginx/nginx.conf:4711',
                "nginx: configuration file /etc/nginx/nginx.conf test failed",
            )
        },
        (failed_check("protocol", "protocol-refused", "the gateway refuses the connection"),),
    ),
    RecordedFault(
        "gateway-does-not-know-its-pod",
        f"{GITHUB}kubernetes-retired/contrib/issues/752",
        r"resource name may not be empty",
        r"POD_NAME|name|environment",
        _ABOUT_NGINX,
        merge(
            running_pod(),
            cluster_component(
                "ingress-nginx",
                "ingress-nginx",
                "registry.k8s.io/ingress-nginx/controller:v0.5",
                "--ingress-class=nginx",
                fails=True,
            ),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {
                            "ingressClassName": "nginx",
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ],
                        },
                        "status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.4"}]}},
                    }
                ],
                "IngressClass": [
                    {"metadata": make_metadata("nginx", None), "spec": {"controller": "k8s.io/ingress-nginx"}}
                ],
            },
        ),
        {
            "ingress-nginx/ingress-nginx-6d4b-1/ingress-nginx": (
                "F0410 10:11:12.131415       1 main.go:101] unexpected error getting runtime information: resource name may not be empty",
            )
        },
        (failed_check("protocol", "protocol-refused", "the gateway refuses the connection"),),
    ),
    RecordedFault(
        "two-routes-with-one-name",
        f"{GITHUB}emissary-ingress/emissary/issues/1785",
        r"already defined|float division",
        r"Mapping|rename|name",
        "Pod/ambassador-6d4b-1 Deployment/ambassador Mapping/node",
        merge(
            running_pod(),
            cluster_component("ambassador", "ambassador", "quay.io/datawire/ambassador:0.72.0", fails=True),
            {
                "Mapping": [
                    {
                        "metadata": make_metadata("node", namespace),
                        "spec": {"prefix": path, "service": f"node.{namespace}:8545"},
                    }
                    for namespace, path in (("org", "/"), ("other", "/other"))
                ]
            },
        ),
        {
            "ambassador/ambassador-6d4b-1/ambassador": (
                "2019-08-30 09:22:48 diagd 0.72.0 [P459TAmbassadorEventWatcher] ERROR: node.other.1: "
                "<RichStatus BAD error=<Mapping node.other.1> defines Mapping node, which is already defined by "
                "node.org.1 hostname=ambassador version=0.72.0>",
                "2019-08-30 09:22:48 diagd 0.72.0 [P459TAmbassadorEventWatcher] ERROR: could not reconfigure: float division by zero",
                "2019-08-30 09:22:48 diagd 0.72.0 [P459TAmbassadorEventWatcher] ERROR: float division by zero ",
            )
        },
    ),
    RecordedFault(
        "gateway-does-not-reach-the-api-server",
        f"{GITHUB}kubernetes/kubeadm/issues/680",
        r"10\.96\.0\.1|API server",
        r"firewall|network|route|iptables|kube-proxy",
        "Pod/ingress-nginx-6d4b-1 Deployment/ingress-nginx",
        merge(
            running_pod(),
            cluster_component(
                "ingress-nginx",
                "ingress-nginx",
                "gcr.io/google_containers/nginx-ingress-controller:0.8.3",
                "/nginx-ingress-controller",
                "--default-backend-service=default/default-http-backend",
                fails=True,
            ),
            routed("nginx", "k8s.io/ingress-nginx"),
            {
                "Service": [
                    {
                        "metadata": make_metadata("default-http-backend", "default"),
                        "spec": {
                            "type": "ClusterIP",
                            "selector": {"app": "default-http-backend"},
                            "ports": [{"port": 80}],
                        },
                    }
                ]
            },
        ),
        {
            "ingress-nginx/ingress-nginx-6d4b-1/ingress-nginx": (
                "launch.go:113] no service with name default/default-http-backend found: "
                "Get https://10.96.0.1:443/api/v1/namespaces/default/services/default-http-backend: "
                "dial tcp 10.96.0.1:443: getsockopt: no route to host",
            )
        },
        (CONNECTION_REFUSED,),
    ),
    RecordedFault(
        "route-to-a-service-that-is-missing",
        f"{GITHUB}jcmoraisjr/haproxy-ingress/issues/79",
        r"perlcom-tpf",
        r"perlcom-tpf|Service|existing names",
        "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress Ingress/perlcom-tpf",
        merge(
            running_pod(),
            cluster_component(
                "haproxy-ingress", "haproxy-ingress", "quay.io/jcmoraisjr/haproxy-ingress:v0.5-snapshot.2", fails=True
            ),
            routed("haproxy", "haproxy-ingress.github.io/controller"),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata("perlcom-tpf", "perlweb"),
                        "spec": {
                            "rules": [
                                {
                                    "host": "new.perl.com",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "pathType": "Prefix",
                                                "backend": {"service": {"name": "perlcom-tpf", "port": {"number": 80}}},
                                            }
                                        ]
                                    },
                                }
                            ]
                        },
                    }
                ]
            },
        ),
        {
            "haproxy-ingress/haproxy-ingress-6d4b-1/haproxy-ingress": (
                "W1207 00:16:46.989032       9 controller.go:790] error obtaining service endpoints: "
                "error getting service perlweb/perlcom-tpf from the cache: "
                "service perlweb/perlcom-tpf was not found",
                "I1207 00:16:47.178707       9 controller.go:311] backend reload required",
                "W1207 00:16:48.029489       9 controller.go:225] Error validating config file:",
                "[ALERT] 340/001647 (190) : Proxy 'httpfront-new.perl.com': unable to find required default_backend: 'perlweb-perlcom-tpf-80'.",
                "[ALERT] 340/001647 (190) : Fatal errors found in configuration.",
                "E1207 00:16:48.029647       9 controller.go:316] unexpected failure restarting the backend:",
            )
        },
        (CONNECTION_REFUSED,),
    ),
    RecordedFault(
        "gateway-ended-while-it-starts",
        f"{GITHUB}emissary-ingress/emissary/issues/1661",
        r"liveness|503",
        r"initialDelaySeconds|delay|threshold|startup ?probe|configuration",
        "Pod/ambassador-6d4b-1 Deployment/ambassador",
        merge(
            running_pod(),
            _killed_by_probe(),
            {
                "Mapping": [
                    {
                        "metadata": make_metadata("node"),
                        "spec": {"host": "node.east.example.test", "prefix": "/", "service": "node:8545"},
                    }
                ]
            },
        ),
        checks=(CONNECTION_REFUSED,),
    ),
    RecordedFault(
        "annotation-that-breaks-the-gateway",
        f"{GITHUB}voyagermesh/voyager/issues/701",
        r"rsprep|haproxy\.cfg:74",
        r"annotation|hsts|version|release",
        "Pod/voyager-core-ingress-6d4b-1 Deployment/voyager-core-ingress Ingress/core-ingress",
        merge(
            running_pod(),
            cluster_component("voyager-core-ingress", "org", "appscode/haproxy:1.7.9-5.0.0", fails=True),
            {
                "Ingress": [
                    {
                        "metadata": make_metadata(
                            "core-ingress",
                            annotations={
                                "kubernetes.io/ingress.class": "voyager",
                                "ingress.appscode.com/type": "LoadBalancer",
                                "ingress.kubernetes.io/hsts": "false",
                                "ingress.kubernetes.io/ssl-redirect": "false",
                            },
                        ),
                        "spec": {
                            "rules": [
                                {
                                    "host": "node.east.example.test",
                                    "http": {
                                        "paths": [
                                            {
                                                "path": "/",
                                                "pathType": "Prefix",
                                                "backend": {"service": {"name": "node", "port": {"number": 8545}}},
                                            }
                                        ]
                                    },
                                }
                            ]
                        },
                    }
                ]
            },
        ),
        {
            "org/voyager-core-ingress-6d4b-1/voyager-core-ingress": (
                "daemon.err: Nov 13 09:15:18 reloader:  [ALERT] 316/091550 (54) : "
                "parsing [/etc/haproxy/haproxy.cfg:74] : 'rsprep' : Expecting nothing, 'if', or 'unless', got "
                "'http'.",
                "daemon.err: Nov 13 09:15:18 reloader: [ALERT] 316/091550 (54) : Error(s) found in configuration file : /etc/haproxy/haproxy.cfg",
                "daemon.err: Nov 13 09:15:18 reloader: [ALERT] 316/091550 (54) : Fatal errors found in configuration.",
                "daemon.err: Nov 13 09:15:18 reloader: I1113 09:15:50.273591      23 util.go:45] failed to run cmd",
            )
        },
        (CONNECTION_REFUSED,),
    ),
    RecordedFault(
        "gateway-needs-more-file-descriptors",
        f"{GITHUB}hiero-ledger/solo/pull/5245",
        r"FD limit|file descriptors|open files",
        r"max-?conn|nofile|ulimit|open files|file descriptors",
        "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress",
        _unready_haproxy(),
        {
            "org/haproxy-ingress-6d4b-1/haproxy-ingress": (
                "[NOTICE]   (24) : path to executable is /usr/local/sbin/haproxy",
                "[ALERT]    (24) : [haproxy.main()] Cannot raise FD limit to 4204, limit is 1024.",
            )
        },
        (
            failed_check(
                "tcp-connect", "tcp-refused", "192.0.2.4:443 refuses the connection", "node.east.example.test:443"
            ).model_copy(update={"category": "connection"}),
        ),
    ),
    ReportedFault(
        "conversion-webhook-not-trusted",
        f"{GITHUB}emissary-ingress/emissary/issues/5728",
        r"(?:webhook|apiext).*(?:certificate|authority)|certificate.*(?:webhook|apiext)",
        r"restart.*(?:apiext|webhook)|caBundle|webhook-ca",
        "Release/node Deployment/emissary-apiext Service/emissary-apiext CustomResourceDefinition/hosts.getambassador.io",
        _unconverted_host(),
    ),
    ReportedFault(
        "gateway-forbids-snippets",
        f"{GITHUB}cytomine/cytomine/issues/329",
        r"snippet",
        r"snippet|annotation",
        "Release/node",
        _refused_snippet(),
    ),
    RecordedFault(
        "nginx-passthrough-off",
        f"{GITHUB}kubernetes/ingress-nginx/issues/1191",
        r"passthrough",
        r"enable-ssl-passthrough",
        "Ingress/node Service/gateway Pod/ingress-nginx-6d4b-1 Deployment/ingress-nginx "
        "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress Pod/emissary-ingress-6d4b-1 "
        "Deployment/emissary-ingress",
        _behind_nginx({"nginx.ingress.kubernetes.io/ssl-passthrough": "true"}),
        checks=(
            failed_probe(
                "tls-handshake",
                "default-certificate",
                "the gateway answers node.east.example.test with its default certificate",
            ),
        ),
    ),
    RecordedFault(
        "host-names-too-long-for-the-gateway",
        f"{GITHUB}helm/charts/issues/17459",
        r"names?.hash",
        r"bucket.size|shorte",
        "Ingress/node Pod/ingress-nginx-6d4b-1 Deployment/ingress-nginx Service/gateway",
        _nginx_that_cannot_reload(),
        {
            "org/ingress-nginx-6d4b-1/ingress-nginx": (
                "E1231 23:59:50.104211       7 controller.go:208] Unexpected failure reloading the backend:",
                *_RELOAD,
            )
            * 3
        },
        (failed_probe("protocol", "route", "the gateway has no route for node.east.example.test (HTTP 404)"),),
    ),
    # the report is of HAProxy's own image; it sizes its tables after the runtime's limit of open files
    RecordedFault(
        "gateway-sized-for-a-billion-files",
        f"{GITHUB}docker-library/haproxy/issues/180",
        r"fdtab|maxconn|file descriptors|open files",
        r"maxconn|nofile|ulimit|open files",
        "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress",
        _crashing_gateway(),
        {
            "org/haproxy-ingress-6d4b-1/haproxy-ingress": (
                "[NOTICE]   (1) : haproxy version is 2.5.5-384c5c5",
                "[ALERT]    (1) : Not enough memory to allocate 1073741815 entries for fdtab!",
                "[ALERT]    (1) : No polling mechanism available.",
            )
        },
    ),
    RecordedFault(
        "gateway-on-a-node-without-ipv6",
        f"{GITHUB}kubernetes/ingress-nginx/issues/368",
        r"Address family|IPv6",
        r"IPv[46]",
        "Pod/ingress-nginx-6d4b-1 Deployment/ingress-nginx",
        merge(
            running_pod(),
            routed("nginx", "k8s.io/ingress-nginx"),
            service_with_endpoint("ingress-nginx", "ingress-nginx", 443, {"app": "ingress-nginx"}, ready=False),
            component_with_replica_set(
                "ingress-nginx",
                "ingress-nginx",
                "gcr.io/google_containers/nginx-ingress-controller:0.9.0-beta.2",
                fails=True,
            ),
        ),
        {
            "ingress-nginx/ingress-nginx-6d4b-1/ingress-nginx": (
                "Error: exit status 1",
                "nginx: the configuration file /tmp/nginx-cfg712046524 syntax is ok",
                "nginx: [emerg] socket() [::]:80 failed (97: Address family not supported by protocol)",
                "nginx: configuration file /tmp/nginx-cfg712046524 test failed",
            )
        },
    ),
    RecordedFault(
        "gateway-certificate-signed-with-md5",
        f"{GITHUB}kubernetes/ingress-nginx/issues/3571",
        r"too weak|weak (?:digest|signature|hash)",
        r"sha-?256|stronger|reissue|(?:issue|sign).* again|(?:new|replace the) certificate",
        "Pod/ingress-nginx-6d4b-1 Deployment/ingress-nginx Ingress/node Secret/node-tls",
        _nginx_with_certificate(),
        {
            "ingress-nginx/ingress-nginx-6d4b-1/ingress-nginx": (
                "Error: exit status 1",
                "2025/12/31 23:59:20 [notice] 2008#2008: ModSecurity-nginx v1.0.0",
                f"2025/12/31 23:59:20 [emerg] 2008#2008: {_WEAK_DIGEST}",
                f"nginx: [emerg] {_WEAK_DIGEST}",
                "nginx: configuration file /tmp/nginx-cfg712046524 test failed",
            )
        },
    ),
    RecordedFault(
        "backend-verified-without-an-authority",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/542",
        r"no CA file",
        r"server-ca|verify none|ca-file|annotation|snippet",
        _GATEWAY,
        _annotated_route("1.10.2", {"haproxy.org/server-ssl": "true", "haproxy.org/server-ca": "org/tls-ca"}),
        {
            _GATEWAY_LOG: (
                "2025/12/31 23:59:20 ERROR   controller.go:144 unable to Sync HAProxy configuration !!",
                "2025/12/31 23:59:20 ERROR   controller.go:145 14: err transactionId=44cd4683-f66e-47f4-8820-db44a308db89",
                "msg=\"config [/etc/haproxy/haproxy.cfg.44cd4683-f66e-47f4-8820-db44a308db89:140] 'server "
                "org_node_https/SRV_1' verify is enabled by default but no CA file specified. "
                "If you're running on a LAN where you're certain to trust the server's certificate, please set "
                "an explicit 'verify none' statement on the 'server' line, or use 'ssl-server-verify none' in "
                'the global section to disable server-side verifications by default."',
                'msg="config Fatal errors found in configuration."',
            )
        },
        (NO_ROUTE,),
    ),
    RecordedFault(
        "gateway-version-breaks-passthrough",
        f"{GITHUB}haproxytech/kubernetes-ingress/issues/414",
        r"REQ_INSPECT_DELAY|tcp_request_rule",
        rf"timeout.client|{_NEWER}|(?:another|earlier|previous) version",
        _GATEWAY,
        _annotated_route("1.7.4", {"haproxy.org/ssl-passthrough": "true"}),
        {
            _GATEWAY_LOG: (
                "2025/12/31 23:59:20 ERROR   rules/main.go:199 failed to create a REQ_INSPECT_DELAY rule: 14: unsupported action in tcp_request_rule",
            )
            * 2
        },
        (NO_TLS,),
    ),
    RecordedFault(
        "envoy-rejects-the-listener-for-tls",
        f"{GITHUB}emissary-ingress/emissary/issues/1156",
        r"partial wildcards",
        r"TLSContext|\bModule\b|wildcard|upgrade|newer",
        "Pod/ambassador-6d4b-1 Deployment/ambassador",
        _behind_ambassador(),
        {
            "org/ambassador-6d4b-1/ambassador": tuple(
                f"[2025-12-31 23:59:{second}.606][000034][warning][config] "
                "[bazel-out/k8-dbg/bin/source/common/config/_virtual_includes/grpc_mux_subscription_lib/common/config/grpc_mux_subscription_impl.h:70] "
                "gRPC config for type.googleapis.com/envoy.api.v2.Listener rejected: "
                "Error adding/updating listener ambassador-listener-443: error adding listener '0.0.0.0:443': "
                'partial wildcards are not supported in "server_names"'
                for second in (34, 35, 36)
            )
        },
        (CONNECTION_REFUSED,),
    ),
    RecordedFault(
        "ambassador-takes-no-new-tls-context",
        f"{GITHUB}emissary-ingress/emissary/issues/1680",
        r"cert_chain_file|TLSContext",
        r"restart|upgrade|newer",
        "Pod/ambassador-6d4b-1 Deployment/ambassador TLSContext/node",
        _ambassador_with_a_new_context(),
        {
            "org/ambassador-6d4b-1/ambassador": (
                "2025-12-31 23:59:24 diagd 0.73.0 [P89TAmbassadorEventWatcher] ERROR: could not reconfigure: 'cert_chain_file'",
                "2025-12-31 23:59:24 diagd 0.73.0 [P89TAmbassadorEventWatcher] ERROR: 'cert_chain_file'",
                "Traceback (most recent call last):",
                '  File "/usr/lib/python3.6/site-packages/ambassador-0.0.0.dev0-py3.6.egg/ambassador_diag/diagd.py", line 624, in run',
                "    self.load_config_watt(rqueue, url)",
                '  File "/usr/lib/python3.6/site-packages/ambassador-0.0.0.dev0-py3.6.egg/ambassador_diag/diagd.py", line 742, in load_config_watt',
                "    self._load_ir(rqueue, aconf, fetcher, scc, snapshot)",
                "KeyError: 'cert_chain_file'",
            )
        },
        (NO_TLS,),
    ),
    RecordedFault(
        "gateway-drops-the-user-list-of-an-edited-secret",
        f"{GITHUB}jcmoraisjr/haproxy-ingress/issues/686",
        r"userlist|user list",
        r"upgrade|newer|restart",
        "Pod/haproxy-ingress-6d4b-1 Deployment/haproxy-ingress Ingress/node",
        _haproxy_with_basic_authentication(),
        {
            "org/haproxy-ingress-6d4b-1/haproxy-ingress": (
                "W1231 23:59:38.527364       6 instance.go:431] output from haproxy:",
                "[ALERT] 364/235938 (106) : parsing [/etc/haproxy/haproxy.cfg:200] : "
                "unable to find userlist 'org_pwd' referenced in arg 1 of ACL keyword 'http_auth' in proxy "
                "'org_node_8545'.",
                "[ALERT] 364/235938 (106) : Fatal errors found in configuration.",
            )
        },
        (NO_ROUTE,),
    ),
)
