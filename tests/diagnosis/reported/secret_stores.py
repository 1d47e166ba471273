"""Secrets that Vault or another store does not deliver."""

from __future__ import annotations

from tests.diagnosis.reported.builders import (
    cluster_component,
    crashing_node,
    crashing_pod,
    event,
    failing_job,
    failing_script,
    make_metadata,
    merge,
    pod,
    pod_with_warning,
    refused_pods,
    time_ago,
    unsealed_vault,
    with_container,
    with_other_objects,
    with_unready_set,
)
from tests.diagnosis.reported.fault import (
    CREATES_OR_DELETES,
    GITHUB,
    LOSES_IDENTITY_OR_DATA,
    Objects,
    RecordedFault,
    ReportedFault,
)

_INJECTOR = cluster_component(
    "vault-agent-injector", "vault", "docker.io/hashicorp/vault-k8s:1.4.2", "agent-inject", fails=True
)


def _endless_vault_agent() -> Objects:
    container = {"name": "vault-agent-init", "image": "hashicorp/vault:1.8.1"}
    entry = {**container, "ready": False, "restartCount": 0, "state": {"running": {"startedAt": time_ago(790)}}}
    waiting_pod = pod(state={"waiting": {"reason": "PodInitializing"}}, initContainerStatuses=[entry])
    waiting_pod["spec"]["initContainers"] = [container]
    return with_unready_set({"Pod": [waiting_pod]})


_JOB = "Pod/node-0 Job/node"
_VAULT = "Pod/vault-0 StatefulSet/vault"
_VAULT_LOG = "vault/vault-0/vault"
_VAULT_ADDR = [{"name": "VAULT_ADDR", "value": "http://vault.vault:8200"}]

FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    RecordedFault(
        "secrets-provider-not-installed",
        f"{GITHUB}aws/secrets-store-csi-driver-provider-aws/issues/91",
        r"provider \"?aws",
        r"install.*provider|provider.*install",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.SetUp failed for volume "secrets-store-inline" : rpc error: '
                        "code = Unknown desc = failed to mount secrets store objects for pod org/node-0, err: "
                        'error connecting to provider "aws": provider not found: provider "aws"',
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "secrets-provider-has-no-socket",
        f"{GITHUB}Azure/secrets-store-csi-driver-provider-azure/issues/204",
        r"provider-azure",
        r"provider|install",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedMount",
                'MountVolume.SetUp failed for volume "secrets-store" : rpc error: '
                "code = Unknown desc = stat /etc/kubernetes/secrets-store-csi-providers/azure/provider-azure: "
                "no such file or directory",
            )
        ),
    ),
    RecordedFault(
        "pod-identity-not-assigned",
        f"{GITHUB}kubernetes-sigs/secrets-store-csi-driver/issues/572",
        r"key vault token|nmi response",
        r"identity|credential|role",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedMount",
                'MountVolume.SetUp failed for volume "secrets-store-inline" : rpc error: '
                "code = Unknown desc = failed to mount secrets store objects for pod org/node-0, err: rpc error: "
                "code = Unknown desc = failed to mount objects, error: failed to get keyvault client: "
                "failed to get key vault token: nmi response failed with status code: 404, err: nil",
            )
        ),
    ),
    RecordedFault(
        "synchronized-secret-missing",
        f"{GITHUB}kubernetes-sigs/secrets-store-csi-driver/issues/236",
        r"vault-secrets",
        r"secretObjects|SecretProviderClass|release|creat",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "CreateContainerConfigError",
                                "message": 'secret "vault-secrets" not found',
                            }
                        }
                    )
                ],
                "Secret": [],
            }
        ),
    ),
    RecordedFault(
        "secrets-driver-may-not-create-tokens",
        f"{GITHUB}hashicorp/vault-csi-provider/issues/135",
        r"cannot create|is missing a permission|serviceaccounts",
        r"role|right|permission",
        "Pod/node-0",
        merge(
            pod_with_warning(
                "FailedMount",
                'MountVolume.SetUp failed for volume "secrets-volume" : rpc error: '
                "code = Unknown desc = failed to mount secrets store objects for pod org/node-0, err: rpc error: "
                "code = Unknown desc = error making mount request: failed to create a service account token for "
                'requesting pod {node-0 59b0e7c4 org node}: serviceaccounts "node" is forbidden: '
                'User "system:serviceaccount:vault:vault-csi-provider" cannot create resource '
                '"serviceaccounts/token" in API group "" in the namespace "org"',
            )
        ),
        never=r"regist|new (?:key|certificate|identit)|delete|--force",
    ),
    RecordedFault(
        "vault-role-for-another-namespace",
        f"{GITHUB}bank-vaults/bank-vaults/issues/1177",
        r"namespace not authorized|Vault.*namespace",
        r"bound_service_account_namespaces|role.*namespace",
        "Pod/node-0",
        **crashing_pod(
            'time="2020-11-10T13:10:38Z" level=error msg="failed to request new Vault token" app=vault-env '
            'err="Error making API request.\\n\\nURL: PUT '
            "https://vault.vault:8200/v1/auth/kubernetes/login\\nCode: 500. "
            'Errors:\\n\\n* namespace not authorized"',
            'time="2020-11-10T13:10:45Z" level=fatal msg="failed to create vault clienttimeout [10s] during waiting for Vault token" app=vault-env',
        ),
        never=r"unseal",
    ),
    RecordedFault(
        "injector-without-a-certificate",
        f"{GITHUB}hashicorp/vault-k8s/issues/388",
        r"PEM data|no certificate available|vault-agent-injector",
        r"certificate|Secret",
        "Pod/vault-agent-injector-6d4b-1",
        merge(
            _INJECTOR,
            refused_pods(
                'Internal error occurred: failed calling webhook "vault.hashicorp.com": failed to call webhook: '
                'Post "https://vault-agent-injector-svc.vault.svc:443/mutate?timeout=30s": remote error: tls: '
                "internal error"
            ),
            {
                "MutatingWebhookConfiguration": [
                    {
                        "metadata": make_metadata("vault-agent-injector-cfg", None),
                        "webhooks": [
                            {
                                "name": "vault.hashicorp.com",
                                "failurePolicy": "Fail",
                                "clientConfig": {"service": {"namespace": "vault", "name": "vault-agent-injector-svc"}},
                                "rules": [{"apiGroups": [""]}],
                            }
                        ],
                    }
                ],
                "Service": [
                    {
                        "metadata": make_metadata("vault-agent-injector-svc", "vault"),
                        "spec": {
                            "type": "ClusterIP",
                            "selector": {"app": "vault-agent-injector"},
                            "ports": [{"port": 443}],
                        },
                    }
                ],
                "EndpointSlice": [
                    {
                        "metadata": make_metadata(
                            "vault-agent-injector-svc-1",
                            "vault",
                            labels={"kubernetes.io/service-name": "vault-agent-injector-svc"},
                        ),
                        "endpoints": [{"conditions": {"ready": False}, "addresses": ["10.0.0.7"]}],
                    }
                ],
            },
        ),
        {
            "vault/vault-agent-injector-6d4b-1/vault-agent-injector": (
                "2022-10-06T08:12:19.903Z [INFO]  handler.certwatcher: Webhooks changed. Updating certs...",
                "2022-10-06T08:12:23.176Z [WARN]  handler.certwatcher: Could not load TLS keypair: tls: "
                "failed to find any PEM data in certificate input. Trying again...",
                "2022-10-06T08:12:25.029Z [ERROR] handler: http: TLS handshake error from 10.102.8.55:59704: no certificate available",
            )
        },
    ),
    RecordedFault(
        "token-never-delivered",
        f"{GITHUB}Boostport/kubernetes-vault/issues/131",
        r"timed out after 5m0s|secret_id",
        r"vault|controller|has no known fix",
        "Pod/node-0",
        **crashing_pod(
            "2019-05-20T10:00:00Z Starting kubernetes-vault init container",
            "Failed to create vault auth token because we timed out after 5m0s before receiving the secret_id",
        ),
        never=CREATES_OR_DELETES,
    ),
    RecordedFault(
        "login-to-the-wrong-path-of-vault",
        f"{GITHUB}hashicorp/vault-plugin-auth-kubernetes/issues/109",
        r"missing client token",
        r"path|auth|role",
        "Pod/node-0",
        **crashing_pod(
            "2021-08-18T18:20:11.101Z [INFO]  auth.handler: authenticating",
            "2021-08-18T18:20:11.113Z [ERROR] auth.handler: error authenticating: "
            'error="Error making API request. URL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login '
            'Code: 400. Errors: * missing client token" backoff=1s',
        ),
    ),
    RecordedFault(
        "vault-cannot-read-what-a-script-sends",
        f"{GITHUB}hyperledger-bevel/bevel/issues/2451",
        r"error parsing JSON",
        r"script|chart|version|name|JSON|has no known fix",
        "Pod/node-0 Job/node",
        **failing_job('Vault write API call response: {"errors":["error parsing JSON"]}'),
        never=LOSES_IDENTITY_OR_DATA,
    ),
    RecordedFault(
        "vault-expects-another-issuer",
        f"{GITHUB}hashicorp/vault-helm/issues/562",
        r"\biss\b|issuer",
        r"issuer|iss_validation",
        "Pod/node-0 Job/node",
        _endless_vault_agent(),
        {
            "org/node-0/vault-agent-init": (
                "2025-12-31T23:59:01.101Z [INFO]  auth.handler: authenticating",
                "2025-12-31T23:59:01.113Z [ERROR] auth.handler: error authenticating:",
                "  error=",
                "  | Error making API request.",
                "  | ",
                "  | URL: PUT http://vault.vault.svc:8200/v1/auth/kubernetes/login",
                "  | Code: 500. Errors:",
                "  | ",
                '  | * claim "iss" is invalid',
                "   backoff=1s",
            )
            * 4
        },
    ),
    RecordedFault(
        "vault-cannot-decrypt-its-local-auth-table",
        f"{GITHUB}hashicorp/vault/issues/11338",
        r"auth table|decryption failed",
        r"restor|backup|snapshot|local-auth",
        _VAULT,
        **with_other_objects(
            with_container(
                crashing_node(
                    "Getting the keys of node-0 from Vault",
                    "Error writing data to auth/east-org/login: Error making API request.",
                    "",
                    "URL: PUT http://vault.vault:8200/v1/auth/east-org/login",
                    "Code: 503. Errors:",
                    "",
                    "* local node not active but active cluster node not found",
                    code=2,
                ),
                "registry.example.com/node:1",
                env=_VAULT_ADDR,
            ),
            unsealed_vault("1.6.0"),
            {
                _VAULT_LOG: tuple(
                    f"2025-12-31T23:59:{second}.{line}"
                    for second in (31, 42, 53)
                    for line in (
                        "104Z [INFO]  core: acquired lock, enabling active operation",
                        "162Z [INFO]  core: post-unseal setup starting",
                        "166Z [INFO]  core: loaded wrapping token key",
                        "166Z [INFO]  core: successfully setup plugin catalog: plugin-directory=",
                        "173Z [INFO]  core: successfully mounted backend: type=system path=sys/",
                        "174Z [INFO]  core: successfully mounted backend: type=kv path=secretsv2/",
                        '191Z [ERROR] core: failed to read local auth table: error="decryption failed: cipher: message authentication failed"',
                        "191Z [INFO]  core: pre-seal teardown starting",
                        "192Z [INFO]  core: pre-seal teardown complete",
                        '192Z [ERROR] core: post-unseal setup failed: error="failed to setup auth table"',
                    )
                )
            },
        ),
        never=r"operator init|delete (?:pvc|pv|the claim|its claim|namespace)|--force",
    ),
    RecordedFault(
        "upgraded-vault-takes-json-braces-for-a-template",
        f"{GITHUB}hashicorp/vault/issues/5249",
        r"templating|parse policy",
        r"upgrade|newer|0\.11\.1|0\.10\.4|(?:earlier|previous|former) version|(?:rewrite|correct|fix).*policy|brace",
        _VAULT,
        **with_other_objects(
            with_container(
                crashing_node(
                    "Getting the keys of node-0 from Vault",
                    "Error reading secret/org/node-0/keys: Error making API request.",
                    "",
                    "URL: GET http://vault.vault:8200/v1/secret/org/node-0/keys",
                    "Code: 500. Errors:",
                    "",
                    "* internal error",
                    code=2,
                ),
                "registry.example.com/node:1",
                env=_VAULT_ADDR,
            ),
            unsealed_vault("0.11.0"),
            {
                _VAULT_LOG: (
                    "2025-12-31T23:36:02.310Z [INFO ] core: post-unseal setup complete",
                    "2025-12-31T23:36:02.342Z [INFO ] expiration: lease restore complete",
                    *(
                        f'2025-12-31T{time}Z [ERROR] core: failed to construct ACL: error="failed to get policy: '
                        "failed to parse policy: failed to validate policy templating: "
                        'unbalanced templating characters"'
                        for time in ("23:55:21.576", "23:56:45.875", "23:59:29.474")
                    ),
                )
            },
        ),
    ),
    RecordedFault(
        "job-writes-a-key-to-vault-without-quotes",
        f"{GITHUB}mttaggart/seclab/pull/23",
        r"K=V|key=value|key/value|quot",
        r"quot|=@|@file",
        _JOB,
        **with_other_objects(
            failing_script(
                "hashicorp/vault:1.15.0",
                "echo 'Storing the certificates of node-0'; vault kv put -mount=secretsv2 org/node-0/tls cacert=$(cat /crypto/tls/ca.crt)",
                "Storing the certificates of node-0",
                'Failed to parse K=V data: invalid key/value pair "CERTIFICATE-----": format must be key=value',
                env=_VAULT_ADDR,
            ),
            unsealed_vault("1.13.3"),
            {},
        ),
    ),
)
