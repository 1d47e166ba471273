"""Requests that the API server, a webhook, a quota or a policy refuses."""

from __future__ import annotations

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported.builders import (
    AWS_CONTROLLER,
    SET_WITHOUT_PODS,
    cluster_component,
    component_with_replica_set,
    event,
    make_metadata,
    merge,
    pod,
    ready_agent,
    refused_by_controller,
    refused_pods,
    service_with_endpoint,
    snapshot_of,
    time_ago,
    with_unready_set,
)
from tests.diagnosis.reported.fault import (
    GITHUB,
    OR_NO_REMEDY,
    REAL_CONTROL_PLANE,
    Objects,
    RecordedFault,
    ReportedFault,
)

_WEBHOOK = {
    "metadata": make_metadata("webhook.serving.knative.dev", None),
    "webhooks": [
        {
            "name": "webhook.serving.knative.dev", "failurePolicy": "Fail",
            "service": {"namespace": "knative-serving", "name": "webhook"}, "rules": [{"apiGroups": [""]}],
        }
    ],
}  # fmt: skip
_WEBHOOK_ENDPOINTS = {
    "metadata": make_metadata("webhook-1", "knative-serving", labels={"kubernetes.io/service-name": "webhook"}),
    "endpoints": [{"conditions": {"ready": True}, "addresses": ["10.0.0.9"]}],
}
_WEBHOOK_SERVICE = {"metadata": make_metadata("webhook", "knative-serving"), "spec": {"ports": [{"port": 443}]}}
_TERMINATING_NAMESPACE = {
    "metadata": make_metadata("carrier", None, deletionTimestamp=time_ago(300)),
    "status": {
        "phase": "Terminating",
        "conditions": [
            {
                "type": "NamespaceDeletionDiscoveryFailure",
                "status": "True",
                "reason": "DiscoveryFailed",
                "message": (
                    "Discovery failed for some groups, 1 failing: unable to retrieve the complete list of server "
                    "APIs: metrics.k8s.io/v1beta1: stale GroupVersion discovery: metrics.k8s.io/v1beta1"
                ),
                "lastTransitionTime": time_ago(290),
            },
            {
                "type": "NamespaceContentRemaining",
                "status": "False",
                "reason": "ContentRemoved",
                "message": "All content successfully removed",
                "lastTransitionTime": time_ago(290),
            },
        ],
    },
}
_KYVERNO_OUT_OF_MEMORY = cluster_component(
    "kyverno-admission-controller", "kyverno", "ghcr.io/kyverno/kyverno:v1.12", fails=True
)
_KYVERNO_OUT_OF_MEMORY["Pod"][0]["status"]["containerStatuses"][0]["lastState"]["terminated"] |= {
    "exitCode": 137,
    "reason": "OOMKilled",
}


def _refused_snapshot(message: str) -> Snapshot:
    """A StatefulSet whose pods the API server refuses."""
    words = f"create Pod node-0 in StatefulSet node failed error: {message}"
    return snapshot_of(StatefulSet=[SET_WITHOUT_PODS], Pod=[], Event=[event("FailedCreate", words, "StatefulSet/node")])


_LONG_NAME = "supplychain-manufacturer-production-besu-node-validator-1"


_NODE = "Pod/node-0 StatefulSet/node"
_NEWER = r"upgrade|newer|later (?:version|release)"


def _refused_by_injector(error: str) -> Objects:
    """Vault's injector runs, and the API server does not take its answer."""
    name = "vault-agent-injector"
    client = {"service": {"name": name, "namespace": "vault", "path": "/mutate"}}
    hook = {"name": "vault.hashicorp.com", "admissionReviewVersions": ["v1", "v1beta1"], "failurePolicy": "Fail", "clientConfig": client}  # fmt: skip
    return merge(
        refused_pods(f'Internal error occurred: failed calling webhook "vault.hashicorp.com": {error}'),
        component_with_replica_set(name, "vault", "hashicorp/vault-k8s:0.10.0"),
        service_with_endpoint(name, "vault", 443, {"app": name}, ready=True),
        {"MutatingWebhookConfiguration": [{"metadata": make_metadata(f"{name}-cfg", None), "webhooks": [hook]}]},
    )


def _injector_on_updates() -> Objects:
    one = pod()
    one["metadata"]["annotations"] = {
        "vault.hashicorp.com/agent-inject": "true",
        "vault.hashicorp.com/role": "node",
        "vault.hashicorp.com/agent-inject-secret-key": "secret/data/org/node",
    }
    labels = {"app.kubernetes.io/name": "vault-agent-injector"}
    hook = {
        "name": "vault.hashicorp.com", "failurePolicy": "Ignore", "sideEffects": "None",
        "clientConfig": {"service": {"name": "vault-agent-injector-svc", "namespace": "vault", "path": "/mutate", "port": 443}},
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE", "UPDATE"], "resources": ["pods"], "scope": "*"}],
    }  # fmt: skip
    events = [
        event(
            "ErrorAddingLogicalPort",
            'failed to set annotation on pod node-0: Pod "node-0" is invalid: spec.containers: Forbidden: pod updates may not add or remove containers',
        ),
        event(
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to create pod network sandbox "
            "k8s_node-0_org_6f0d1c52-83b7-4e0a-9d55-2a7c41e9b0f3_0(9b1f4c07e2a6): [org/node-0:ovn-kubernetes]: "
            'error adding container to network "ovn-kubernetes": CNI request failed with status 400: '
            "'[org/node-0] failed to get pod annotation: timed out waiting for annotations\n'",
        ),
    ]
    return with_unready_set(
        {"Pod": [one], "Event": events, "MutatingWebhookConfiguration": [{"metadata": make_metadata("vault-agent-injector-cfg", None, 90000), "webhooks": [hook]}]},
        component_with_replica_set("vault-agent-injector", "vault", "hashicorp/vault-k8s:0.8.0", "agent-inject", **labels),
        service_with_endpoint("vault-agent-injector-svc", "vault", 443, labels, ready=True),
        ready_agent("ovnkube-node", "openshift-ovn-kubernetes", "quay.io/openshift/origin-ovn-kubernetes:4.7"),
    )  # fmt: skip


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "webhook-behind-a-firewall",
        f"{GITHUB}knative/serving/issues/13045",
        r"webhook\.serving\.knative\.dev.*(?:in time|timed out)",
        r"firewall",
        "StatefulSet/node MutatingWebhookConfiguration/webhook.serving.knative.dev",
        snapshot_of(
            StatefulSet=[SET_WITHOUT_PODS],
            MutatingWebhookConfiguration=[_WEBHOOK],
            Service=[_WEBHOOK_SERVICE],
            EndpointSlice=[_WEBHOOK_ENDPOINTS],
            Pod=[],
            Event=[
                event(
                    "FailedCreate",
                    "create Pod node-0 in StatefulSet node failed error: Internal error occurred: "
                    'failed calling webhook "webhook.serving.knative.dev": failed to call webhook: '
                    'Post "https://webhook.knative-serving.svc:443/defaulting?timeout=10s": '
                    "context deadline exceeded",
                    "StatefulSet/node",
                )
            ],
        ),
    ),
    ReportedFault(
        "priority-class-missing",
        f"{GITHUB}mariadb-operator/mariadb-operator/pull/337",
        r"PriorityClass.*high-priority",
        r"PriorityClass|priorityclass",
        "StatefulSet/node",
        _refused_snapshot('pods "node-0" is forbidden: no PriorityClass with name high-priority was found'),
    ),
    ReportedFault(
        "quota-of-a-scope",
        f"{GITHUB}openebs-archive/cstor-operators/issues/196",
        r"quota",
        r"quota",
        "StatefulSet/node",
        _refused_snapshot(
            "insufficient quota to match these scopes: [{PriorityClass In [system-node-critical system-cluster-critical]}]"
        ),
    ),
    ReportedFault(
        "security-context-constraint",
        f"{GITHUB}evryfs/helm-charts/issues/28",
        r"security context constraint",
        r"add-scc-to-user|anyuid",
        "StatefulSet/node",
        _refused_snapshot(
            'pods "node-0" is forbidden: unable to validate against any security context constraint: '
            '[provider "anyuid": Forbidden: not usable by user or serviceaccount, provider restricted-v2: '
            ".spec.securityContext.fsGroup: Invalid value: []int64{1001}: "
            "1001 is not an allowed group, provider restricted-v2: .containers[0].runAsUser: Invalid value: "
            '1001: must be in the ranges: [1000740000, 1000749999], provider "nonroot": Forbidden: '
            "not usable by user or serviceaccount]"
        ),
    ),
    RecordedFault(
        "webhook-of-a-removed-program",
        REAL_CONTROL_PLANE,
        r"kyverno-svc does not exist",
        r"delete.*kyverno-resource-validating-webhook-cfg",
        "ValidatingWebhookConfiguration/kyverno-resource-validating-webhook-cfg Webhook/validate.kyverno.svc-fail",
        merge(
            refused_pods(
                'Internal error occurred: failed calling webhook "validate.kyverno.svc-fail": '
                'failed to call webhook: Post "https://kyverno-svc.kyverno.svc:443/validate/fail?timeout=10s": '
                'service "kyverno-svc" not found'
            ),
            {
                "ValidatingWebhookConfiguration": [
                    {
                        "metadata": make_metadata("kyverno-resource-validating-webhook-cfg", None, 90000),
                        "webhooks": [
                            {
                                "name": "validate.kyverno.svc-fail",
                                "failurePolicy": "Fail",
                                "clientConfig": {"service": {"namespace": "kyverno", "name": "kyverno-svc"}},
                                "rules": [{"apiGroups": [""]}],
                            }
                        ],
                    }
                ]
            },
        ),
        never=r"create service",
    ),
    RecordedFault(
        "namespace-waits-for-an-api",
        REAL_CONTROL_PLANE,
        r"metrics\.k8s\.io",
        r"APIService v1beta1\.metrics\.k8s\.io",
        "Namespace/carrier",
        merge({"Namespace": [_TERMINATING_NAMESPACE]}),
        never=r"finalizer",
    ),
    RecordedFault(
        "quota-demands-requests",
        f"{GITHUB}SREGym/SREGym/issues/880",
        r"must specify requests\.memory",
        r"requests|resources",
        "StatefulSet/node",
        merge(refused_pods('pods "node-0" is forbidden: failed quota: mem: must specify requests.memory')),
        never=r"raise the ResourceQuota",
    ),
    RecordedFault(
        "no-pod-security-policy",
        f"{GITHUB}open-policy-agent/gatekeeper/issues/646",
        r"pod security policy",
        r"polic",
        "StatefulSet/node",
        merge(refused_pods('pods "node-0" is forbidden: unable to validate against any pod security policy: []')),
    ),
    RecordedFault(
        "policy-server-out-of-memory",
        f"{GITHUB}devantler-tech/platform/pull/2181",
        r"kyverno.*memory",
        r"memory",
        "Pod/kyverno-admission-controller-6d4b-1",
        merge(
            _KYVERNO_OUT_OF_MEMORY,
            refused_pods(
                'Internal error occurred: failed calling webhook "ivpol.mutate.kyverno.svc-fail": '
                'failed to call webhook: Post "https://kyverno-svc.kyverno.svc:443/ivpol/mutate?timeout=10s": '
                "context deadline exceeded"
            ),
            {
                "MutatingWebhookConfiguration": [
                    {
                        "metadata": make_metadata("kyverno-resource-mutating-webhook-cfg", None),
                        "webhooks": [
                            {
                                "name": "ivpol.mutate.kyverno.svc-fail",
                                "failurePolicy": "Fail",
                                "clientConfig": {"service": {"namespace": "kyverno", "name": "kyverno-svc"}},
                                "rules": [{"apiGroups": [""]}],
                            }
                        ],
                    }
                ],
                "Service": [
                    {
                        "metadata": make_metadata("kyverno-svc", "kyverno"),
                        "spec": {
                            "type": "ClusterIP",
                            "selector": {"app": "kyverno-admission-controller"},
                            "ports": [{"port": 443}],
                        },
                    }
                ],
                "EndpointSlice": [
                    {
                        "metadata": make_metadata(
                            "kyverno-svc-1", "kyverno", labels={"kubernetes.io/service-name": "kyverno-svc"}
                        ),
                        "endpoints": [{"conditions": {"ready": False}, "addresses": ["10.0.0.7"]}],
                    }
                ],
            },
        ),
    ),
    RecordedFault(
        "webhook-not-reachable-from-the-api-server",
        f"{GITHUB}kubernetes-sigs/aws-load-balancer-controller/issues/2670",
        r"Address is not allowed|mtargetgroupbinding",
        r"webhook|controller|hostNetwork" + OR_NO_REMEDY,
        "Service/gateway",
        refused_by_controller(
            *AWS_CONTROLLER,
            "FailedDeployModel",
            "Failed deploy model due to Internal error occurred: failed calling webhook "
            '"mtargetgroupbinding.elbv2.k8s.aws": failed to call webhook: '
            'Post "https://aws-load-balancer-webhook-service.kube-system.svc:443/mutate-elbv2-k8s-aws-v1beta1-targetgroupbinding?timeout=10s": '
            "Address is not allowed",
        ),
    ),
    RecordedFault(
        "policy-forbids-more-privileges",
        f"{GITHUB}open-policy-agent/gatekeeper/issues/3337",
        r"allow-privilege-escalation|Privilege escalation",
        r"allowPrivilegeEscalation|securityContext|polic",
        "StatefulSet/node",
        merge(
            refused_pods(
                'admission webhook "validation.gatekeeper.sh" denied the request: '
                "[allow-privilege-escalation] Privilege escalation container is not allowed: node"
            )
        ),
    ),
    RecordedFault(
        "namespace-hardened-later",
        f"{GITHUB}SREGym/SREGym/issues/887",
        r"Pod ?Security|restricted",
        r"securityContext|pod-security",
        "StatefulSet/node Namespace/org",
        merge(
            refused_pods(
                'pods "node-0" is forbidden: violates PodSecurity "restricted:latest": '
                'allowPrivilegeEscalation != false (container "node" must set '
                'securityContext.allowPrivilegeEscalation=false), runAsNonRoot != true (pod or container "node" '
                "must set securityContext.runAsNonRoot=true)"
            )
        ),
    ),
    RecordedFault(
        "policy-program-cut-off",
        f"{GITHUB}open-policy-agent/gatekeeper/issues/3538",
        r"gatekeeper",
        r"gatekeeper|webhook",
        "StatefulSet/node Service/gatekeeper-webhook-service",
        merge(
            refused_pods(
                'Internal error occurred: failed calling webhook "check-ignore-label.gatekeeper.sh": '
                "failed to call webhook: Post "
                '"https://gatekeeper-webhook-service.gatekeeper-system.svc:443/v1/admitlabel?timeout=3s": '
                "dial tcp 10.112.0.99:8443: i/o timeout"
            )
        ),
    ),
    RecordedFault(
        "init-containers-without-limits",
        f"{GITHUB}percona/percona-helm-charts/issues/460",
        r"quota.*compute-resources-app|must specify|limits\.cpu",
        r"LimitRange",
        "StatefulSet/node",
        merge(
            refused_pods(
                'pods "node-0" is forbidden: failed quota: compute-resources-app: must specify limits.cpu for: '
                "mysql-init,pt-heartbeat,xtrabackup; limits.memory for: "
                "mysql-init,pt-heartbeat,xtrabackup; requests.cpu for: "
                "mysql-init,pt-heartbeat,xtrabackup; requests.memory for: mysql-init,pt-heartbeat,xtrabackup"
            )
        ),
    ),
    RecordedFault(
        "image-tag-not-allowed",
        f"{GITHUB}kyverno/kyverno/issues/1147",
        r"image tag is required",
        r"polic\w+ disallow-latest-tag",
        "StatefulSet/node",
        merge(
            refused_pods(
                'admission webhook "validate.kyverno.svc-fail" denied the request: '
                "\n\nresource Pod/org/node-0 was blocked due to the following policies\n\ndisallow-latest-tag:\n "
                " require-image-tag: 'Validation error: An image tag is required; Validation rule "
                "require-image-tag failed at path /spec/containers/0/image/'\n"
            )
        ),
    ),
    RecordedFault(
        "runtime-class-missing",
        f"{GITHUB}canonical/microk8s/issues/2359",
        r'RuntimeClass "?runc"? (?:not found|does not exist)',
        r"runtimeClassName|(?:create|install).*RuntimeClass",
        "StatefulSet/node",
        merge(refused_pods('pods "node-0" is forbidden: pod rejected: RuntimeClass "runc" not found')),
        never=r"the right|quota",
    ),
    RecordedFault(
        "group-of-the-volume-forbidden",
        f"{GITHUB}kelseyhightower/consul-on-kubernetes/issues/33",
        r"SecurityContext\.FSGroup is forbidden",
        r"SecurityContextDeny|admission|fsGroup",
        "StatefulSet/node",
        merge(refused_pods('pods "node-0" is forbidden: SecurityContext.FSGroup is forbidden')),
    ),
    RecordedFault(
        "container-without-an-image",
        f"{GITHUB}kubernetes/kubernetes/issues/137728",
        r"spec\.containers\[0\]\.image: Required value",
        r"image",
        "StatefulSet/node",
        merge(refused_pods('Pod "node-0" is invalid: spec.containers[0].image: Required value')),
    ),
    RecordedFault(
        "no-policy-for-pods",
        f"{GITHUB}kubernetes/minikube/issues/7314",
        r"no providers available to validate pod request",
        r"PodSecurityPolicy|policy|policies",
        "StatefulSet/node",
        merge(refused_pods('pods "node-0" is forbidden: no providers available to validate pod request')),
    ),
    RecordedFault(
        "server-too-busy-for-a-pod",
        f"{GITHUB}kubernetes/kubernetes/issues/54789",
        r"could not be completed at this time",
        r"wait|again|retr|API server",
        "StatefulSet/node",
        merge(refused_pods("The POST operation against Pod could not be completed at this time, please try again.")),
    ),
    RecordedFault(
        "request-above-the-limit",
        f"{GITHUB}kubernetes/kubernetes/issues/119435",
        r"must be less than or equal to memory limit",
        r"requests|limit",
        "StatefulSet/node",
        merge(
            refused_pods(
                'Pod "node-0" is invalid: spec.containers[2].resources.requests: Invalid value: "5Gi": must be less than or equal to memory limit'
            )
        ),
    ),
    RecordedFault(
        "privileged-containers-forbidden",
        f"{GITHUB}kubernetes/kubernetes/issues/84285",
        r"privileged",
        r"allow-privileged|privileged",
        "StatefulSet/node",
        merge(
            {
                "Pod": [],
                "StatefulSet": [
                    {
                        "metadata": make_metadata("node", labels={"app": "node"}),
                        "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "node"}}},
                        "status": {"replicas": 0},
                    }
                ],
                "Event": [
                    event(
                        "FailedCreate",
                        'create Pod node-0 in StatefulSet node failed error: Pod "node-0" is invalid: '
                        "[spec.initContainers[0].securityContext.privileged: Forbidden: "
                        "disallowed by cluster policy, spec.initContainers[1].securityContext.privileged: "
                        "Forbidden: disallowed by cluster policy, "
                        "spec.initContainers[2].securityContext.privileged: Forbidden: "
                        "disallowed by cluster policy]",
                        "StatefulSet/node",
                        count=67,
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "name-too-long-for-the-revision-label",
        f"{GITHUB}kubernetes/kubernetes/issues/64023",
        r"63 characters|too long",
        r"short|\b52\b",
        f"StatefulSet/{_LONG_NAME}",
        merge(
            {
                "StatefulSet": [{**SET_WITHOUT_PODS, "metadata": make_metadata(_LONG_NAME)}],
                "Pod": [],
                "Event": [
                    event(
                        "FailedCreate",
                        f"create Pod {_LONG_NAME}-0 in StatefulSet {_LONG_NAME} failed error: "
                        f'Pod "{_LONG_NAME}-0" is invalid: metadata.labels: Invalid value: '
                        f'"{_LONG_NAME}-58d5fbb889": must be no more than 63 characters',
                        f"StatefulSet/{_LONG_NAME}",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "namespace-selects-other-nodes",
        f"{GITHUB}kubermatic/kubermatic/issues/10698",
        r"selector conflicts",
        r"selector",
        "Pod/node-0 StatefulSet/node",
        merge(
            refused_pods(
                'pods "node-0" is forbidden: pod node label selector conflicts with its namespace node label selector'
            )
        ),
    ),
    RecordedFault(
        "mount-names-an-unknown-volume",
        f"{GITHUB}apache/celeborn/issues/1900",
        r"volumeMounts.*Not found|master-vol-0",
        r"volumeMounts|name of the (?:volume|mount)|(?:correct|declare|add|rename).*(?:volume|mount|field)",
        "Pod/node-0 StatefulSet/node",
        merge(
            refused_pods(
                'Pod "node-0" is invalid: spec.initContainers[0].volumeMounts[0].name: Not found: "celeborn-master-vol-0"'
            )
        ),
    ),
    RecordedFault(
        "webhook-answers-in-an-older-version",
        f"{GITHUB}hashicorp/vault-k8s/issues/257",
        r"AdmissionReview|expected webhook response",
        rf"admissionReviewVersions|v1beta1|{_NEWER}",
        f"{_NODE} MutatingWebhookConfiguration/vault-agent-injector-cfg Deployment/vault-agent-injector",
        _refused_by_injector("expected webhook response of admission.k8s.io/v1, Kind=AdmissionReview, got /, Kind="),
    ),
    RecordedFault(
        "namespace-forbids-the-default-tolerations",
        f"{GITHUB}kubernetes/kubernetes/issues/64616",
        r"tolerations.*whitelist",
        r"whitelist|toleration",
        "Pod/node-0 StatefulSet/node",
        merge(
            refused_pods(
                "pod tolerations (possibly merged with namespace default tolerations) conflict with its namespace whitelist"
            )
        ),
    ),
    RecordedFault(
        "injector-adds-its-sidecar-on-every-update",
        f"{GITHUB}hashicorp/vault/issues/11064",
        r"may not add or remove containers|(?:webhook|injector).*update",
        r"\bUPDATE\b.*(?:webhook|operation|rule)|(?:webhook|operation|rule).*\b(?:UPDATE|CREATE)\b|(?:upgrade|"
        r"newer).*(?:injector|vault)|(?:delete|recreate).*pod",
        f"{_NODE} MutatingWebhookConfiguration/vault-agent-injector-cfg",
        _injector_on_updates(),
    ),
)
