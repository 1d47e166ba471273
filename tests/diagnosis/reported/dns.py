"""Faults of the cluster's name service and of external-dns."""

from __future__ import annotations

from bevel_tui.records.snapshot import ClusterSnapshot, Snapshot
from tests.diagnosis.reported.builders import (
    NOW,
    SERVED_GATEWAY,
    behind_annotated_gateway,
    cluster_component,
    component_with_replica_set,
    crash,
    crashing_pod,
    external_dns_logging,
    failing_job,
    make_metadata,
    merge,
    node,
    pod,
    running_pod,
    service_with_endpoint,
    snapshot_of,
    time_ago,
)
from tests.diagnosis.reported.checks import NO_RECORD, failed_check
from tests.diagnosis.reported.fault import GITHUB, OR_NO_REMEDY, Objects, RecordedFault, ReportedFault

_COREDNS = cluster_component(
    "coredns",
    "kube-system",
    "registry.k8s.io/coredns/coredns:v1.11.1",
    "-conf",
    "/etc/coredns/Corefile",
    **{"k8s-app": "kube-dns"},
)
_KUBE_DNS = {"k8s-app": "kube-dns"}


def _looping_coredns() -> Snapshot:
    """CoreDNS that ends again and again."""
    ended = {"terminated": {"exitCode": 1, "reason": "Error", "finishedAt": time_ago(30)}}
    waits = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off 5m0s restarting failed container=coredns"}}
    found = pod(state=waits, restarts=13, ended=ended, phase="Running")
    found["metadata"] = make_metadata("coredns-85767f454b-b5fcq", "kube-system", labels={"k8s-app": "kube-dns"})
    found["status"]["containerStatuses"][0]["name"] = "coredns"
    deployment = {
        "metadata": make_metadata("coredns", "kube-system", labels={"k8s-app": "kube-dns"}),
        "spec": {"replicas": 1, "selector": {"matchLabels": {"k8s-app": "kube-dns"}}},
        "status": {
            "conditions": [
                {
                    "type": "Available",
                    "status": "False",
                    "reason": "MinimumReplicasUnavailable",
                    "message": "Deployment does not have minimum availability.",
                    "lastTransitionTime": time_ago(800),
                }
            ]
        },
    }
    lines = (
        "2019-04-17T00:18:44.485Z [INFO] plugin/reload: Running configuration MD5 = fe280f2b52a55a24ba57f2b4328c2777",
        '2019-04-17T00:18:44.486Z [FATAL] plugin/loop: Loop (127.0.0.1:34614 -> :53) detected for zone ".", see '
        'https://coredns.io/plugins/loop#troubleshooting. Query: "HINFO 6074102630077018525.5798689655824409358."',
    )
    held = {"Deployment": (deployment,), "Pod": (found,), "Event": (), "Node": (node(),)}
    logs = {"kube-system/coredns-85767f454b-b5fcq/coredns": lines}
    return Snapshot(NOW, (ClusterSnapshot("east", NOW, held, logs, "east"),))


def _dns_blocked_by_policy() -> Snapshot:
    """A policy that lets pods connect to each other only, and a pod that asks the name service."""
    policy = {
        "metadata": make_metadata("within-the-organization", made=1200),
        "spec": {"podSelector": {}, "policyTypes": ["Egress"], "egress": [{"to": [{"podSelector": {}}]}]},
    }
    failing = crash(
        "Error: enroll failed: POST failure of request: dial tcp: lookup ca.org on 10.96.0.10:53: read udp 10.1.2.3:43210->10.96.0.10:53: i/o timeout"
    )
    (cluster,) = failing.clusters
    return snapshot_of(logs=cluster.logs["org/node-0/node"], **cluster.objects, NetworkPolicy=[policy])


_NOT_PROXIED = (
    r'level=error msg="failed to create record: error from makeRequest: HTTP status 400: content '
    r"\"{\\\"result\\\":null,\\\"success\\\":false,\\\"errors\\\":[{\\\"code\\\":1004,\\\"message\\\":\\\"DNS "
    r"Validation Error\\\",\\\"error_chain\\\":[{\\\"code\\\":9004,\\\"message\\\":\\\"This record type cannot be "
    r'proxied.\\\"}]}],\\\"messages\\\":[]}\""'
)


def _crashing_dns(version: str, *args: str) -> Objects:
    image = f"registry.k8s.io/external-dns/external-dns:{version}"
    dns = component_with_replica_set("external-dns", "external-dns", image, "--source=service", *args, fails=True)
    return merge(behind_annotated_gateway(), dns)


def _record_with_short_life() -> Objects:
    """The gateway asks external-dns for a record that lives 30 seconds."""
    given = behind_annotated_gateway()
    metadata = given["Service"][0]["metadata"]
    metadata["annotations"] = {**metadata["annotations"], "external-dns.alpha.kubernetes.io/ttl": "30"}
    image = "k8s.gcr.io/external-dns/external-dns:v0.7.6"
    args = ("--source=service", "--source=ingress", "--provider=cloudflare")
    return merge(given, component_with_replica_set("external-dns", "external-dns", image, *args))


_MX = r"""Status: 422 Unprocessable Entity, Body: {\"error\": \"Record testmail.east.example.test./MX '10 mail.example.test': Not in expected format (parsed as '10 mail.example.test.')\"}"""


def _zone_with_a_mail_record() -> Objects:
    record = {"dnsName": "testmail.east.example.test", "recordType": "MX", "recordTTL": 300, "targets": ["10 mail.example.test"]}  # fmt: skip
    return merge(
        behind_annotated_gateway(),
        component_with_replica_set(
            "external-dns",
            "external-dns",
            "registry.k8s.io/external-dns/external-dns:v0.13.6",
            "--source=service",
            "--source=ingress",
            "--source=crd",
            "--provider=pdns",
            "--pdns-server=http://pdns.example.test:8081",
            "--domain-filter=east.example.test",
            "--managed-record-types=A",
            "--managed-record-types=CNAME",
            "--managed-record-types=MX",
        ),
        {"DNSEndpoint": [{"metadata": make_metadata("testmail", "mail", 3000), "spec": {"endpoints": [record]}}]},
    )


FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "name-service-in-a-loop",
        f"{GITHUB}coredns/coredns/issues/2795",
        r"loop|itself",
        r"resolv\.conf|forward",
        "Deployment/coredns Pod/coredns-85767f454b-b5fcq",
        _looping_coredns(),
    ),
    ReportedFault(
        "policy-blocks-the-name-service",
        f"{GITHUB}aws/aws-network-policy-agent/issues/230",
        r"within-the-organization.*(?:name|DNS)",
        r"port 53|53",
        "Pod/node-0 NetworkPolicy/within-the-organization",
        _dns_blocked_by_policy(),
    ),
    RecordedFault(
        "dns-provider-denies-the-controller",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/4219",
        r"ListHostedZones|not authori[sz]ed",
        r"role|policy|right|permission",
        "Deployment/external-dns Pod/external-dns-6d4b-1 Domain/east.example.test",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.14.0",
                "--source=service",
                "--provider=aws",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2024-01-28T09:41:17Z" level=info msg="Created Kubernetes client https://10.100.0.1:443"',
                'time="2024-01-28T09:41:17Z" level=error msg="records retrieval failed: '
                "failed to list hosted zones: AccessDenied: User: "
                "arn:aws:sts::123456789012:assumed-role/ExternalDNS/1385464348772260040 is not authorized to "
                "perform: route53:ListHostedZones because no identity-based policy allows the "
                'route53:ListHostedZones action\\n\\tstatus code: 403, request id: b950a1aa"',
            )
        },
        (
            failed_check(
                "dns-resolves", "dns-no-record", "node.east.example.test has no record", "node.east.example.test"
            ),
        ),
    ),
    RecordedFault(
        "record-of-somebody-else-exists",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/4330",
        r"already exists|InvalidChangeBatch",
        r"record|owner|two|delete",
        "Deployment/external-dns Pod/external-dns-6d4b-1 Domain/east.example.test",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.14.0",
                "--source=service",
                "--provider=aws",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2024-03-22T05:13:46Z" level=error msg="Failed submitting change (error: '
                "InvalidChangeBatch: [Tried to create resource record set [name='a-node.east.example.test.', "
                "type='TXT'] but it already exists]\\n\\tstatus code: "
                '400), it will be retried in a separate change batch in the next iteration"',
            )
        },
        (
            failed_check(
                "dns-resolves", "dns-no-record", "node.east.example.test has no record", "node.east.example.test"
            ),
        ),
    ),
    RecordedFault(
        "token-for-other-zones",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1127",
        r"insufficient permissions",
        r"right|permission|token",
        "Deployment/external-dns Pod/external-dns-6d4b-1 Domain/east.example.test",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.14.0",
                "--source=service",
                "--provider=cloudflare",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2020-03-12T10:00:00Z" level=info msg="Instantiating new Kubernetes client"',
                'time="2020-03-12T10:00:02Z" level=error msg="error from makeRequest: HTTP status 403: insufficient permissions"',
                'time="2020-03-12T10:01:02Z" level=error msg="error from makeRequest: HTTP status 403: insufficient permissions"',
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "zones-not-readable",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1973",
        r"AuthorizationFailed|does not have authorization",
        r"Microsoft\.Network/dnsZones/read|right|role",
        "Deployment/external-dns Pod/external-dns-6d4b-1 Domain/east.example.test",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.14.0",
                "--source=service",
                "--provider=azure",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2021-02-23T03:21:49Z" level=error msg="dns.ZonesClient#ListByResourceGroup: '
                "Failure responding to request: StatusCode=403 -- Original Error: autorest/azure: "
                'Service returned an error. Status=403 Code=\\"AuthorizationFailed\\" Message=\\"The client '
                "'01234568' with object id '01234568' does not have authorization to perform action "
                "'Microsoft.Network/dnsZones/read' over scope "
                "'/subscriptions/0123/resourceGroups/externaldns/providers/Microsoft.Network' or the scope is "
                'invalid. If access was recently granted, please refresh your credentials.\\""',
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "records-program-may-not-read",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1675",
        r"failed to sync cache",
        r"role|right|permission|ServiceAccount" + OR_NO_REMEDY,
        "Pod/external-dns-6d4b-1",
        merge(
            cluster_component(
                "external-dns",
                "org",
                "registry.k8s.io/external-dns/external-dns:v0.14.0",
                "--source=service",
                fails=True,
            )
        ),
        {
            "org/external-dns-6d4b-1/external-dns": (
                'time="2020-07-15T01:00:00Z" level=info msg="Created Kubernetes client https://10.0.0.1:443"',
                'time="2020-07-15T01:01:00Z" level=fatal msg="failed to sync cache: timed out waiting for the condition"',
            )
        },
    ),
    RecordedFault(
        "name-service-asks-nobody",
        f"{GITHUB}coredns/coredns/issues/3982",
        r"8\.8\.8\.8:53|name servers?.*(?:not answer|time)",
        r"forward|name servers? (?:of|that)",
        "Pod/node-0 Pod/coredns-6d4b-1 Deployment/coredns",
        merge(crashing_pod()["objects"], _COREDNS),
        {
            "org/node-0/node": (
                "Fatal: Could not fetch the list of peers: lookup peers.example.com on 10.152.183.10:53: server misbehaving",
            ),
            "kube-system/coredns-6d4b-1/coredns": (
                "[ERROR] plugin/errors: 2 peers.example.com. A: read udp 10.1.73.5:46243->8.8.8.8:53: i/o timeout",
                "[ERROR] plugin/errors: 2 peers.example.com. A: read udp 10.1.73.5:51243->8.8.8.8:53: i/o timeout",
            ),
        },
    ),
    RecordedFault(
        "zone-transfer-refused",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/2980",
        r"AXFR error: dns: bad xfr rcode: 5",
        r"transfer|AXFR",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.12.2",
                "--source=service",
                "--provider=rfc2136",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                "time=\"2022-08-26T02:11:37Z\" level=info msg=\"Configured RFC2136 with zone 'east.example.test' and nameserver 'ns1.example.test:53'\"",
                'time="2022-08-26T02:11:42Z" level=error msg="AXFR error: dns: bad xfr rcode: 5"',
                'time="2022-08-26T02:12:42Z" level=error msg="AXFR error: dns: bad xfr rcode: 5"',
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "provider-refuses-a-record",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/3484",
        r"DNS Validation Error \(1004\)",
        r"version|CNAME|record|has no known fix",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.13.5",
                "--source=service",
                "--provider=cloudflare",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2023-06-09T19:11:05Z" level=info msg="Changing record." action=CREATE record=node.east.example.test ttl=1 type=A zone=232588efc58673f1',
                'time="2023-06-09T19:11:06Z" level=error msg="failed to create record: '
                'DNS Validation Error (1004)" action=CREATE record=node.east.example.test ttl=1 type=A '
                "zone=232588efc58673f1",
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "name-service-without-its-role",
        f"{GITHUB}coredns/coredns/issues/5918",
        r"system:coredns",
        r"ClusterRole.*system:coredns|system:coredns.*ClusterRole|clusterrole",
        "Pod/coredns-6d4b-1 Deployment/coredns",
        merge(
            running_pod(),
            cluster_component(
                "coredns",
                "kube-system",
                "registry.k8s.io/coredns/coredns:v1.9.3",
                "-conf",
                "/etc/coredns/Corefile",
                fails=True,
                **{"k8s-app": "kube-dns"},
            ),
        ),
        {
            "kube-system/coredns-6d4b-1/coredns": (
                "[INFO] plugin/kubernetes: waiting for Kubernetes API before starting server",
                "W0222 07:21:40.112071       1 reflector.go:324] "
                "pkg/mod/k8s.io/client-go@v0.23.5/tools/cache/reflector.go:167: failed to list *v1.Endpoints: "
                'endpoints is forbidden: User "system:serviceaccount:kube-system:coredns" cannot list resource '
                '"endpoints" in API group "" at the cluster scope: RBAC: '
                'clusterrole.rbac.authorization.k8s.io "system:coredns" not found',
            )
        },
    ),
    RecordedFault(
        "record-of-another-type-exists",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1517",
        r"conflicting RRSet",
        r"CNAME|record",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        *external_dns_logging(
            "aws",
            'time="2020-04-13T22:23:40Z" level=info msg="Desired change: CREATE node.east.example.test A [Id: /hostedzone/Z1]"',
            'time="2020-04-13T22:23:40Z" level=error msg="Failure in zone east.example.test. [Id: /hostedzone/Z1]"',
            'time="2020-04-13T22:23:40Z" level=error msg="InvalidChangeBatch: '
            "[RRSet of type A with DNS name node.east.example.test. is not permitted because a conflicting RRSet "
            'of type CNAME with the same DNS name already exists in zone east.example.test.]"',
        ),
        (NO_RECORD,),
    ),
    RecordedFault(
        "record-outside-the-zone",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1252",
        r"NOTZONE",
        r"zone",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        *external_dns_logging(
            "rfc2136",
            'time="2019-11-02T05:46:13Z" level=info msg="Adding RR: node.east.example.test 0 A 192.0.2.4"',
            'time="2019-11-02T05:46:13Z" level=error msg="RFC2136 update failed: bad return code: NOTZONE"',
        ),
        (NO_RECORD,),
    ),
    RecordedFault(
        "name-service-of-a-node-without-servers",
        f"{GITHUB}coredns/coredns/issues/5764",
        r"no nameservers found",
        r"resolv\.conf|forward|name ?server",
        "Pod/coredns-6d4b-1 Deployment/coredns",
        merge(
            running_pod(),
            cluster_component(
                "coredns",
                "kube-system",
                "registry.k8s.io/coredns/coredns:v1.8.6",
                "-conf",
                "/etc/coredns/Corefile",
                fails=True,
                **{"k8s-app": "kube-dns"},
            ),
        ),
        {"kube-system/coredns-6d4b-1/coredns": ("plugin/forward: no nameservers found",)},
    ),
    RecordedFault(
        "record-belongs-to-nobody",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/5939",
        r"but it already exists",
        r"record|owner",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.19.0",
                "--source=service",
                "--provider=aws",
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2025-11-05T09:56:32Z" level=info msg="Desired change: '
                'CREATE node.east.example.test A" profile=default zoneID=/hostedzone/Z1 '
                "zoneName=east.example.test.",
                'time="2025-11-05T09:56:32Z" level=error msg="Failure in zone east.example.test. '
                "when submitting change batch: operation error Route 53: "
                "ChangeResourceRecordSets, https response error StatusCode: 400, RequestID: "
                "cef75d3b, InvalidChangeBatch: [Tried to create resource record set "
                "[name='external-dns-node.east.example.test.', type='TXT'] but it already exists]\" "
                "profile=default",
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "name-service-waits-for-its-source",
        f"{GITHUB}oz123/coredns-netbox-plugin/issues/7",
        r"10\.111\.1\.130:8080",
        r"10\.111\.1\.130",
        "Pod/coredns-6d4b-1 Deployment/coredns",
        merge(
            running_pod(),
            cluster_component(
                "coredns",
                "kube-system",
                "registry.k8s.io/coredns/coredns:v1.8.0",
                "-conf",
                "/etc/coredns/Corefile",
                fails=True,
                **{"k8s-app": "kube-dns"},
            ),
        ),
        {
            "kube-system/coredns-6d4b-1/coredns": (
                "[FATAL] HTTP Error Get "
                '"http://10.111.1.130:8080/api/ipam/ip-addresses/?dns_name=node.example.com": '
                "dial tcp 10.111.1.130:8080: connect: connection refused",
            )
        },
    ),
    RecordedFault(
        "record-to-delete-not-found",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/4428",
        r"record id not found",
        r"record|provider|version|has no known fix",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.14.1",
                "--source=service",
                fails=True,
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2024-04-30T15:43:27Z" level=info msg="Created Kubernetes client https://10.96.0.1:443"',
                'time="2024-04-30T15:43:29Z" level=fatal msg="one DNS provider apply changes delete records '
                "failed: executing records change failed: executing change on endpoint failed: "
                'executing records change get record id failed: record id not found"',
            )
        },
    ),
    RecordedFault(
        "name-service-may-not-read-its-settings",
        f"{GITHUB}Azure/AKS/issues/729",
        r"/etc/kubernetes/azure\.json",
        r"azure\.json|runAs|owner|Secret|fsGroup",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            running_pod(),
            cluster_component(
                "external-dns",
                "external-dns",
                "registry.opensource.zalan.do/teapot/external-dns:v0.5.8",
                "--source=service",
                "--provider=azure",
                fails=True,
            ),
            {"Service": [SERVED_GATEWAY]},
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2018-11-21T08:11:01Z" level=fatal msg="failed to read Azure config file '
                "'/etc/kubernetes/azure.json': open /etc/kubernetes/azure.json: permission denied\"",
            )
        },
    ),
    RecordedFault(
        "dns-provider-limits-the-requests",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1293",
        r"throttl|rate exceeded|rate limit",
        r"interval|filter|cache|fewer requests|less often",
        "Pod/external-dns-6d4b-1 Deployment/external-dns Service/gateway",
        *external_dns_logging(
            "aws",
            *(
                f'time="2025-12-31T23:5{minute}:10Z" level=error msg="Throttling: Rate exceeded\\n\\tstatus code: '
                f'400, request id: 2c3a0e02-bb09-11e5-83ce-b9e2e6268b4{minute}"'
                for minute in range(5, 10)
            ),
        ),
        (NO_RECORD,),
    ),
    # in the report, older replicas still answer; here none is left, so that a job of the network fails
    RecordedFault(
        "name-service-without-its-corefile",
        f"{GITHUB}kubesphere/kubesphere/issues/2932",
        r"Corefile",
        r"ConfigMap|mount",
        "Pod/coredns-6d4b-1 Deployment/coredns",
        merge(
            failing_job()["objects"],
            component_with_replica_set("ca", "org", "hyperledger/fabric-ca:1.5"),
            service_with_endpoint("ca", "org", 7054, {"app": "ca"}, ready=True),
            component_with_replica_set("coredns", "kube-system", "coredns/coredns:1.6.9", fails=True, **_KUBE_DNS),
            service_with_endpoint("kube-dns", "kube-system", 53, _KUBE_DNS, ready=False),
            {"ConfigMap": [{"metadata": make_metadata("coredns", "kube-system")}]},
        ),
        {
            "kube-system/coredns-6d4b-1/coredns": (
                "loading Caddyfile via flag: open /etc/coredns/Corefile: no such file or directory",
            ),
            "org/node-0/node": (
                'Error: POST failure of request: Post "https://ca.org:7054/enroll": dial tcp: '
                "lookup ca.org on 10.96.0.10:53: read udp 10.0.0.5:43210->10.96.0.10:53: read: connection refused",
            ),
        },
    ),
    # the wording of the AWS library is that of kubernetes-sigs/aws-load-balancer-controller/issues/1226
    RecordedFault(
        "cloud-does-not-know-the-token-issuer",
        f"{GITHUB}kubernetes/kops/issues/15429",
        r"OpenID ?Connect|OIDC provider",
        r"OIDC|OpenID|identity provider",
        "Pod/external-dns-6d4b-1 Deployment/external-dns Service/gateway",
        merge(
            behind_annotated_gateway(),
            component_with_replica_set(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.13.4",
                "--source=service",
                "--provider=aws",
            ),
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": tuple(
                f'time="2025-12-31T23:5{minute}:10Z" level=error msg="records retrieval failed: '
                "failed to list hosted zones: WebIdentityErr: failed to retrieve credentials\\ncaused by: "
                "InvalidIdentityToken: No OpenIDConnect provider found in your account for "
                "https://issuer.example.test/east\\n\\tstatus code: 400, request id: "
                f'3714365f-c50b-4cae-b958-917eb6a34b5{minute}"'
                for minute in range(5, 10)
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "corefile-with-a-removed-plugin",
        f"{GITHUB}istio/istio.io/issues/4715",
        r"directive.*proxy|proxy.*(?:directive|plugin)",
        r"forward|Corefile|ConfigMap",
        "Pod/coredns-6d4b-1 Deployment/coredns",
        merge(
            failing_job()["objects"],
            component_with_replica_set("ca", "org", "hyperledger/fabric-ca:1.5"),
            service_with_endpoint("ca", "org", 7054, {"app": "ca"}, ready=True),
            component_with_replica_set("coredns", "kube-system", "coredns/coredns:1.5.0", fails=True, **_KUBE_DNS),
            service_with_endpoint("kube-dns", "kube-system", 53, _KUBE_DNS, ready=False),
            {"ConfigMap": [{"metadata": make_metadata("coredns", "kube-system")}]},
        ),
        {
            "kube-system/coredns-6d4b-1/coredns": (
                "/etc/coredns/Corefile:10 - Error during parsing: Unknown directive 'proxy'",
            ),
            "org/node-0/node": (
                'Error: POST failure of request: Post "https://ca.org:7054/enroll": dial tcp: '
                "lookup ca.org on 10.96.0.10:53: read udp 10.0.0.5:43210->10.96.0.10:53: read: connection refused",
            ),
        },
    ),
    RecordedFault(
        "domain-filter-below-the-zone",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/3948",
        r"filter|no (?:hosted |matching )?zone",
        r"domain[- ]?filter|zone-id-filter|zone-match-parent",
        "Pod/external-dns-6d4b-1 Deployment/external-dns Service/gateway",
        *external_dns_logging(
            "aws",
            'time="2025-12-31T23:55:10Z" level=info msg="Applying provider record filter for domains: []"',
            'time="2025-12-31T23:55:10Z" level=info msg="All records are already up to date, there are no changes for the matching hosted zones"',
        ),
        (NO_RECORD,),
    ),
    RecordedFault(
        "record-cannot-be-proxied",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/1945",
        r"be proxied",
        r"proxied|proxy",
        "Pod/external-dns-6d4b-1 Deployment/external-dns Service/gateway",
        merge(
            behind_annotated_gateway(),
            component_with_replica_set(
                "external-dns",
                "external-dns",
                "registry.k8s.io/external-dns/external-dns:v0.7.3",
                "--source=service",
                "--provider=cloudflare",
                "--cloudflare-proxied",
            ),
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": tuple(
                f'time="2025-12-31T23:5{minute}:10Z" {said} action=CREATE record="*.east.example.test" ttl=1 type=A zone=2463025b'
                for minute in range(5, 10)
                for said in ('level=info msg="Changing record."', _NOT_PROXIED)
            )
        },
        (NO_RECORD.model_copy(update={"remedy": "Create: *.east.example.test. 300 IN A 192.0.2.4"}),),
    ),
    RecordedFault(
        "external-dns-older-than-its-provider",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/749",
        r"rfc2136",
        r"version|newer|upgrade",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        _crashing_dns("v0.5.8", "--provider=rfc2136"),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2025-12-31T23:59:20Z" level=fatal msg="flag parsing error: '
                "enum value must be one of "
                "aws,aws-sd,google,azure,alibabacloud,cloudflare,digitalocean,dnsimple,infoblox,dyn,designate,coredns,skydns,inmemory,pdns,oci,exoscale,linode, "
                "got 'rfc2136'\"",
            )
        },
    ),
    RecordedFault(
        "external-dns-option-given-twice",
        f"{GITHUB}openshift/hypershift/pull/3408",
        r"cannot be repeated|twice",
        r"once|(?:remove|correct).*(?:option|flag|argument)",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        _crashing_dns("v0.13.5", "--provider=aws", "--aws-zone-type=public", "--aws-zone-type=public"),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2025-12-31T23:59:20Z" level=fatal msg="flag parsing error: flag \'aws-zone-type\' cannot be repeated"',
            )
        },
    ),
    RecordedFault(
        "record-lives-shorter-than-allowed",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/2026",
        r"TTL must be|TTL.*(?:too|below|less)",
        r"\bttl\b",
        "Pod/external-dns-6d4b-1 Deployment/external-dns Service/gateway",
        _record_with_short_life(),
        {
            "external-dns/external-dns-6d4b-1/external-dns": tuple(
                line
                for minute in (57, 58, 59)
                for line in (
                    f'time="2025-12-31T23:{minute}:22Z" level=info msg="Changing record." action=CREATE '
                    'record="*.east.example.test" ttl=30 type=A zone=d6705869',
                    f'time="2025-12-31T23:{minute}:23Z" level=error '
                    r'msg="failed to create record: error from makeRequest: HTTP status 400: content '
                    r"\"{\\\"result\\\":null,\\\"success\\\":false,\\\"errors\\\":[{\\\"code\\\":1004,\\\"message\\\":\\\"DNS "
                    r"Validation Error\\\",\\\"error_chain\\\":[{\\\"code\\\":9021,\\\"message\\\":\\\"TTL must "
                    r"be between 120 and 2,147,483,647 seconds, or 1 for "
                    r'Automatic.\\\"}]}],\\\"messages\\\":[]}\"" action=CREATE record="*.east.example.test" '
                    r"ttl=30 type=A zone=d6705869",
                )
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "external-dns-without-a-google-project",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/2381",
        r"Invalid resource field|project",
        r"project",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            behind_annotated_gateway(),
            component_with_replica_set(
                "external-dns",
                "external-dns",
                "k8s.gcr.io/external-dns/external-dns:v0.10.0",
                "--source=service",
                "--policy=sync",
                "--registry=txt",
                "--provider=google",
            ),
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2025-12-31T23:59:19Z" level=debug msg="Matching zones against domain filters: []"',
                'time="2025-12-31T23:59:20Z" level=error msg="googleapi: Error 400: Invalid resource field value in the request., invalidParameter"',
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "external-dns-updates-the-root-zone",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/4337",
        r"No available zone|root zone|bad authentication",
        r"rfc2136-zone|(?:name|set|give|correct)\w* (?:of )?the zone|0\.14\.0|(?:earlier|previous|former) version",
        "Pod/external-dns-6d4b-1 Deployment/external-dns",
        merge(
            behind_annotated_gateway(),
            component_with_replica_set(
                "external-dns",
                "external-dns",
                "docker.io/bitnami/external-dns:0.14.1",
                "--source=service",
                "--provider=rfc2136",
                "--rfc2136-host=192.0.2.53",
                "--rfc2136-tsig-keyname=externaldns-key",
                fails=True,
            ),
        ),
        {
            "external-dns/external-dns-6d4b-1/external-dns": (
                'time="2025-12-31T23:59:20Z" level=warning msg="No available zone found for node.east.example.test, set it to \'root\'"',
                'time="2025-12-31T23:59:20Z" level=info msg="Adding RR: node.east.example.test 300 A 192.0.2.4"',
                'time="2025-12-31T23:59:20Z" level=warning msg="No available zone found for node.east.example.test, set it to \'root\'"',
                'time="2025-12-31T23:59:20Z" level=fatal msg="RFC2136 had errors in one or more of its batches: [dns: bad authentication]"',
            )
        },
        (NO_RECORD,),
    ),
    RecordedFault(
        "powerdns-refuses-the-zone-for-a-missing-dot",
        f"{GITHUB}kubernetes-sigs/external-dns/issues/3930",
        r"Not in expected format|trailing dot|\bMX\b",
        r"\bMX\b|\bdot\b|DNSEndpoint|(?:upgrade|newer).*external-dns",
        "Pod/external-dns-6d4b-1 Deployment/external-dns DNSEndpoint/testmail",
        _zone_with_a_mail_record(),
        {
            "external-dns/external-dns-6d4b-1/external-dns": tuple(
                line
                for minute in (57, 58, 59)
                for line in (
                    f'time="2025-12-31T23:{minute}:20Z" level=info msg="CREATE: node.east.example.test 0 IN A  192.0.2.4 []"',
                    f'time="2025-12-31T23:{minute}:20Z" level=info msg="CREATE: testmail.east.example.test 300 IN MX  10 mail.example.test []"',
                    f'time="2025-12-31T23:{minute}:22Z" level=error msg="Unable to patch zone. {_MX}"',
                    f'time="2025-12-31T23:{minute}:22Z" level=error msg="{_MX}"',
                )
            )
        },
        (NO_RECORD,),
    ),
)
