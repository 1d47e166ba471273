"""Messages from public reports that share their words with a message of another cause.

The expected words are model-labelled. Each case begins with the address of its report below https://github.com/.
Long messages are shortened. The HTTP-01 error has the prefix that cert-manager adds in a Challenge's status.
"""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.messages.general_remedies import find_remedy
from tests.diagnosis.reported.fault import GITHUB


@pytest.mark.parametrize(
    ("report", "message", "expected"),
    [
        (
            "hyperledger/fabric-ca/issues/257",
            "Incorrect password entered 10 times, max incorrect password limit of 10 reached",
            "passwordattempts",
        ),
        (
            "Azure/aad-pod-identity/issues/1250",
            "ManagedIdentityCredential authentication failed.(status code 404).",
            "managed identity",
        ),
        (
            "vatesfr/xen-orchestra/issues/2962",
            "error:0906A068:PEM routines:PEM_do_header:bad password read",
            "key is encrypted",
        ),
        (
            "klouddb/klouddbshield/issues/8",
            'failed to connect to postgres: pq: no pg_hba.conf entry for host "192.168.65.1", user "postgres"',
            "hostssl",
        ),
        (
            "boto/botocore/issues/3117",
            "(ExpiredTokenException): The token included in the request is expired",
            "Restart the pod",
        ),
        (
            "kubernetes/kube-state-metrics/issues/753",
            "Unable to authenticate the request due to an error: [invalid bearer token, Token has expired.]",
            "Restart the pod",
        ),
        (
            "openwallet-foundation/acapy/issues/2081",
            "Exception when creating credential offer: Error: Wallet item not found",
            "name and storage",
        ),
        (
            "cert-manager/cert-manager/issues/5183",
            'Existing private key in Secret "myib-prod-ca" does not match requirements on Certificate resource',
            "spec.privateKey",
        ),
        (
            "cert-manager/cert-manager/issues/4726",
            "Waiting for HTTP-01 challenge propagation: wrong status code '503', expected '200'",
            "cm-acme-http-solver",
        ),
        (
            "macbre/docker-nginx-http3/issues/128",
            "cannot load certificate key: BIO_new_file() failed (SSL: "
            "error:0200000d:system library:OPENSSL_internal:Permission "
            "denied:fopen('/etc/nginx/./../ssl/my.key','r')",
            "cannot access /etc/nginx",
        ),
        (
            "kubernetes/kubernetes/issues/72261",
            'mounting "/var/lib/kubelet/pods/7f3e/volumes" to rootfs "/var/lib/docker/overlay2/2f1d/merged" '
            'caused "mkdir /var/lib/docker/overlay2/2f1d/merged/run/secrets/kubernetes.io: read-only file system"',
            "mount paths",
        ),
        (
            "portablejim/curseDownloader/issues/45",
            "ImportError: libssl.so.1.0.0: cannot open shared object file: No such file or directory",
            "A library",
        ),
        (
            "alexbelgium/hassio-addons/issues/1800",
            "ImportError: Error loading shared library libssl.so.1.1",
            "A library",
        ),
        (
            "zalando/postgres-operator/issues/1346",
            "ValidationError(OperatorConfiguration.configuration.logical_backup): "
            'unknown field "logical_backup_job_prefix" in do.zalan.acid.v1.OperatorConfiguration',
            "apply that definition",
        ),
        (
            "helm/helm/issues/5831",
            'ValidationError(Deployment.spec.template.spec.containers[0]): unknown field "restartPolicy" in io.k8s.api.core.v1.Container',
            "spelling",
        ),
        (
            "helm/helm/issues/7725",
            'Job.batch "Y" is invalid: spec.template: Invalid value: [skipped]: field is immutable',
            "If the Job may run again",
        ),
        (
            "helm/helm/issues/10599",
            "Error: UPGRADE FAILED: another operation (install/upgrade/rollback) is in progress",
            "helm rollback",
        ),
        (
            "kubernetes/ingress-nginx/issues/7135",
            'failed calling webhook "validate.nginx.ingress.kubernetes.io": no endpoints available for service "ingress-nginx-controller-admission"',
            "no ready pod",
        ),
        (
            "hyperledger/fabric/issues/2969",
            "docker image inspection failed: dial unix /var/run/docker.sock: connect: no such file or directory",
            "containerd",
        ),
        (
            "hyperledger/fabric/issues/3501",
            'Error returned from build: 1 "go: github.com/hyperledger/fabric-contract-api-go@v1.1.0: dial tcp 172.217.160.113:443: i/o timeout',
            "cannot download",
        ),
        ("kubernetes/kubernetes/issues/68321", "Error: getaddrinfo EAI_AGAIN api.openweathermap.org", "CoreDNS"),
        (
            "eclipse-ee4j/glassfish/pull/25999",
            "java.net.UnknownHostException: docker001: docker001: Name or service not known",
            "own hostname, docker001,",
        ),
        (
            "truenas/charts/issues/2089",
            'Get "https://api6.ipify.org": dial tcp [2607:f2d8:4010:51::8]:443: connect: network is unreachable',
            "no IPv6 route",
        ),
        (
            "kubernetes/ingress-nginx/issues/11850",
            'upstream timed out (110: Operation timed out) while reading response header from upstream, upstream: "grpc://100.71.1.170:5000"',
            "proxy-read-timeout",
        ),
        (
            "besu-eth/besu/issues/2777",
            "Invalid block header: timestamp 1619660141 is only 3 seconds newer than parent timestamp 1619660138. Minimum 4 seconds",
            "blockperiodseconds",
        ),
        ("graphprotocol/graph-node/issues/2202", "ServerError(-32000), message: missing trie node", "archive node"),
    ],
)
def test_the_words_that_prove_a_cause_select_its_remedy(report: str, message: str, expected: str) -> None:
    assert expected in find_remedy(message).text, GITHUB + report


@pytest.mark.parametrize(
    ("report", "message", "expected"),
    [
        (
            "rastringer/medication-blockchain/issues/2",
            'fabric-ca request register failed with errors [[{"code":20,"message":"Authentication failure"}]]',
            "CA's log",
        ),
        (
            "hashicorp/boundary-reference-architecture/issues/15",
            "NotFoundException: Key 'arn:aws:kms:eu-west-1:1:key/0b2ad402' does not exist",
            "region",
        ),
        (
            "aws/aws-sdk-js-v3/issues/4491",
            "ProviderError: Error response received from instance metadata service",
            "check the role",
        ),
        (
            "hyperledger-bevel/bevel-operator-fabric/issues/218",
            "x509: certificate is valid for 127.0.0.1, not 10.6.0.4",
            "with 10.6.0.4 and the same key",
        ),
        (
            "oracle/oracle-database-operator/issues/36",
            "x509: certificate has expired or is not yet valid: current time 2022-10-14T08:42:12Z is after 2022-10-13T14:21:51Z",
            "keep its key",
        ),
        (
            "glpi-project/docker-images/issues/234",
            "chown: changing ownership of '/var/glpi/config/.gitkeep': Operation not permitted",
            "mountOptions",
        ),
        (
            "flanksource/flanksource-ui/issues/2483",
            "exec /usr/local/bin/docker-entrypoint.sh: exec format error",
            "CPU architecture",
        ),
        (
            "besu-eth/besu/issues/5463",
            "java.lang.NoClassDefFoundError: Could not initialize class org.xerial.snappy.Snappy",
            "first error",
        ),
        (
            "buildfarm/buildfarm/issues/1267",
            "java.lang.OutOfMemoryError: unable to create native thread: possibly out of memory or process/resource limits reached",
            "more memory",
        ),
        (
            "eclipse-archived/codewind/issues/189",
            "go build crypto/elliptic: /usr/local/go/pkg/tool/linux_amd64/compile: signal: killed",
            "memory limit",
        ),
        (
            "datawire/ambassador-chart/issues/59",
            'executing "ambassador/templates/servicemonitor.yaml" at <.Values.metrics.serviceMonitor.enabled>: '
            "nil pointer evaluating interface {}.serviceMonitor",
            "--reuse-values",
        ),
        (
            "pegasystems/pega-helm-charts/pull/316",
            "java.net.UnknownHostException: pega-search-transport: Name or service not known",
            "publishNotReadyAddresses",
        ),
        (
            "hyperledger-bevel/bevel/issues/1264",
            "chaincode definition for 'basic' exists, but chaincode is not installed",
            "queryapproved",
        ),
        (
            "Consensys-Incorporated/quorum-kubernetes/issues/196",
            "Gas price below configured minimum gas price",
            "zeroBaseFee",
        ),
    ],
)
def test_an_ambiguous_message_gets_a_check_for_its_cause(report: str, message: str, expected: str) -> None:
    assert expected in find_remedy(message).text, GITHUB + report


@pytest.mark.parametrize(
    ("report", "message", "wrong"),
    [
        (
            "emissary-ingress/emissary/issues/5584",
            "rate limit fail, status=12 msg=unknown service envoy.service.ratelimit.v3.RateLimitService",
            "too many requests",
        ),
        (
            "envoyproxy/envoy/issues/14232",
            "error loading new configuration from runtime: config.ratelimit.yaml: duplicate descriptor composite key 'messaging.foo'",
            "too many requests",
        ),
        (
            "bitnami/bitnami-docker-postgresql/issues/285",
            "+ find /bitnami/postgresql -mindepth 1 -maxdepth 1 -not -name lost+found",
            "subPath",
        ),
        (
            "TasinIshmam/blockchain-academic-certificates/issues/5",
            "make sure the chaincode fabcar_1.0 has been successfully defined on channel mychannel and try again: chaincode fabcar_1.0 not found",
            "suggests a fix",
        ),
        (
            "besu-eth/besu/issues/2756",
            "Supplied genesis block does not match stored chain data. "
            "Please specify a different data directory with --data-path or specify the original genesis file "
            "with --genesis-file.",
            "different data directory",
        ),
    ],
)
def test_words_with_another_meaning_select_no_such_remedy(report: str, message: str, wrong: str) -> None:
    assert wrong not in find_remedy(message).text, GITHUB + report
