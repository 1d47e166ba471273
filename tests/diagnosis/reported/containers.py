"""Nodes and container runtimes that do not start containers, or do not keep them running."""

from __future__ import annotations

from typing import Any

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported.builders import (
    crash,
    crashing_pod,
    event,
    make_metadata,
    merge,
    node,
    node_with_info,
    pod,
    pod_with_warning,
    rejected_by_kubelet,
    snapshot_of,
    time_ago,
    unscheduled,
    waiting_container,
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

_UNREACHABLE = {"key": "node.kubernetes.io/unreachable", "effect": "NoSchedule"}
_SILENT_NODE = node(Ready="Unknown")
_SILENT_NODE["status"]["conditions"][0] |= {
    "reason": "NodeStatusUnknown",
    "message": "Kubelet stopped posting node status.",
}
_RUNC = (
    'OCI runtime create failed: container_linux.go:345: starting container process caused "process_linux.go:303: '
    'getting the final child\'s pid from pipe caused \\"EOF\\"": unknown'
)


def _terminated_snapshot(message: str, code: int, reason: str, **status: Any) -> Snapshot:
    ended = {"terminated": {"exitCode": code, "reason": reason, "message": message, "finishedAt": time_ago(30)}}
    waits = {"waiting": {"reason": "CrashLoopBackOff", "message": "back-off 5m0s restarting failed container=node"}}
    return snapshot_of(Pod=[pod(state=waits, restarts=6, ended=ended, phase="Running", **status)], Event=[])


def _held_open() -> Snapshot:
    """A Job whose own container has ended well beside a proxy that runs on."""
    job = {
        "metadata": make_metadata("genesis-job", made=3000), "spec": {"backoffLimit": 6},
        "status": {"active": 1, "ready": 0, "startTime": time_ago(3000)},
    }  # fmt: skip
    found = pod(phase="Running")
    found["metadata"] = make_metadata(
        "genesis-job-x7k2p", made=3000, labels={"batch.kubernetes.io/job-name": "genesis-job"},
        ownerReferences=[{"kind": "Job", "name": "genesis-job", "controller": True}],
    )  # fmt: skip
    found["spec"]["containers"].append({"name": "istio-proxy", "image": "docker.io/istio/proxyv2:1.20.0"})
    done = {"exitCode": 0, "reason": "Completed", "startedAt": time_ago(2990), "finishedAt": time_ago(2900)}
    found["status"]["conditions"] = [{"type": "Ready", "status": "False", "reason": "ContainersNotReady", "lastTransitionTime": time_ago(2900)}]  # fmt: skip
    found["status"]["containerStatuses"] = [
        {
            "name": "node",
            "image": "registry.example.com/node:1",
            "ready": False,
            "restartCount": 0,
            "state": {"terminated": done},
            "lastState": {},
        },
        {
            "name": "istio-proxy",
            "image": "docker.io/istio/proxyv2:1.20.0",
            "ready": True,
            "restartCount": 0,
            "state": {"running": {"startedAt": time_ago(2995)}},
            "lastState": {},
        },
    ]
    return snapshot_of(Job=[job], Pod=[found], Event=[])


def _uncreated(message: str) -> Objects:
    """A pod whose container the runtime does not create."""
    return waiting_container("CreateContainerError", message)


def _unready_node(message: str) -> dict[str, Any]:
    """Node worker-1, which is not ready."""
    given = node({"key": "node.kubernetes.io/not-ready", "effect": "NoSchedule"}, Ready="False")
    given["status"]["conditions"][0] |= {
        "reason": "KubeletNotReady",
        "message": message,
        "lastTransitionTime": time_ago(430),
    }
    return given


def _limit_in_millibytes() -> Objects:
    said = (
        "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to start sandbox container for "
        'pod "node-0": Error response from daemon: OCI runtime create failed: container_linux.go:345: '
        "starting container process caused \"process_linux.go:303: getting the final child's pid from pipe "
        'caused \\"read init-p: connection reset by peer\\"": unknown'
    )
    given = pod_with_warning("FailedCreatePodSandBox", said)
    amounts = {"cpu": "1", "memory": "3500m"}
    given["Pod"][0]["spec"]["containers"][0]["resources"] = {"requests": amounts, "limits": amounts}
    return with_unready_set(given)


_NODE = "Pod/node-0 StatefulSet/node"
_PIVOT = (
    "Failed to create pod sandbox: rpc error: code = Unknown desc = failed to create containerd task: "
    "failed to create shim task: OCI runtime create failed: runc create failed: "
    "unable to start container process: error during container init: error jailing process inside rootfs: "
    "pivot_root .: invalid argument: unknown"
)

FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "container-name-reserved",
        f"{GITHUB}containerd/containerd/issues/4604",
        r"earlier attempt|reserved",
        r"disk|delete pod",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    state={
                        "waiting": {
                            "reason": "CreateContainerError",
                            "message": (
                                'failed to reserve container name "node_node-0_org_6cb-d04d_0": '
                                'name "node_node-0_org_6cb-d04d_0" is reserved for "6a37ff9b916561e2"'
                            ),
                        }
                    }
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "image-runs-as-root",
        f"{GITHUB}Unleash/unleash-edge/issues/483",
        r"image.*as root|runs as root",
        r"runAsUser|runAsNonRoot",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    state={
                        "waiting": {
                            "reason": "CreateContainerConfigError",
                            "message": 'container has runAsNonRoot and image will run as root (pod: "node-0_org(f03e42ed)", container: node)',
                        }
                    }
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "pod-over-its-own-storage-limit",
        f"{GITHUB}kubernetes/kubernetes/issues/122160",
        r"limit",
        r"raise.*limit",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    phase="Failed",
                    reason="Evicted",
                    message="Pod ephemeral local storage usage exceeds the total limit of containers 5Gi.",
                    containerStatuses=[],
                )
            ],
            Event=[],
        ),
        never=r"free what the node",
    ),
    ReportedFault(
        "too-many-open-files",
        f"{GITHUB}kubernetes/kubernetes/issues/104303",
        r"open files|inotify",
        r"fs\.inotify|ulimit|limits?",
        "Pod/node-0",
        crash(
            'I0607 17:39:39.216232       1 deleg.go:130] setup "msg"="wait webhook ready"',
            "panic: failed to new ca-cert watcher: too many open files",
            "",
            "goroutine 488 [running]:",
            code=2,
        ),
    ),
    ReportedFault(
        "node-disk-full-evicts",
        f"{GITHUB}kubernetes/kubernetes/issues/91600",
        r"worker-1.*(?:disk|storage)",
        r"free",
        "Node/worker-1",
        snapshot_of(
            Node=[node({"key": "node.kubernetes.io/disk-pressure", "effect": "NoSchedule"}, DiskPressure="True")],
            Pod=[
                pod(
                    phase="Failed",
                    reason="Evicted",
                    message="The node was low on resource: ephemeral-storage. Threshold quantity: "
                    "2146223340, available: 1883424Ki. Container node was using 34260Ki, request is 0, has "
                    "larger consumption of ephemeral-storage. ",
                    containerStatuses=[],
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "file-mounted-from-a-folder",
        f"{GITHUB}kubernetes/kubernetes/issues/98719",
        r"/etc/m/Actions\.json|subPath",
        r"delete pod|subPath",
        "Pod/node-0",
        _terminated_snapshot(
            "OCI runtime create failed: container_linux.go:370: starting container process caused: "
            "process_linux.go:459: container init caused: rootfs_linux.go:59: "
            'mounting "/var/lib/kubelet/pods/705062a4-16a6-419b-8fd1-523bdb7feee8/volume-subpaths/p-003-config-volume/actions/1" '
            "to rootfs at "
            '"/var/lib/docker/overlay2/698615ea75288dd5622f0bd3a5c45fa31eb8f0bced47dcd5c5d61c0f5b7831b9/merged/etc/m/Actions.json" '
            "caused: no such file or directory: unknown",
            128,
            "ContainerCannotRun",
        ),
    ),
    ReportedFault(
        "job-held-open-by-a-sidecar",
        f"{GITHUB}istio/istio/issues/11045",
        r"istio-proxy",
        r"sidecar\.istio\.io/inject|istio-injection|inject",
        "Job/genesis-job Pod/genesis-job-x7k2p",
        _held_open(),
    ),
    ReportedFault(
        "runtime-not-on-the-node",
        f"{GITHUB}kata-containers/kata-containers/issues/10914",
        r"runtime.*kata-qemu|kata-qemu.*runtime",
        r"RuntimeClass|containerd|install",
        "Pod/node-0 Node/worker-1",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedCreatePodSandBox",
                    'Failed to create pod sandbox: rpc error: code = Unknown desc = failed to get sandbox runtime: no runtime for "kata-qemu" is configured',
                )
            ],
        ),
    ),
    ReportedFault(
        "kernel-setting-forbidden",
        f"{GITHUB}kubernetes/kubernetes/issues/72593",
        r"net\.core\.somaxconn",
        r"allowed-?unsafe-?sysctls",
        "Pod/node-0 Node/worker-1",
        rejected_by_kubelet("SysctlForbidden", 'forbidden sysctl: "net.core.somaxconn" not allowlisted'),
    ),
    ReportedFault(
        "security-profile-not-on-the-node",
        f"{GITHUB}kubernetes-sigs/security-profiles-operator/issues/878",
        r"seccomp profile.*audit\.json",
        r"install|create|node",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    state={
                        "waiting": {
                            "reason": "CreateContainerError",
                            "message": (
                                'failed to generate security options for container "node": '
                                "failed to generate seccomp security options for container: "
                                "cannot load seccomp profile "
                                '"/var/lib/kubelet/seccomp/operator/profiles/audit.json": '
                                "open /var/lib/kubelet/seccomp/operator/profiles/audit.json: "
                                "no such file or directory"
                            ),
                        }
                    }
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "apparmor-profile-not-loaded",
        f"{GITHUB}kubearmor/KubeArmor/issues/283",
        r"AppArmor.*profile.*kubearmor-org-node|profile.*kubearmor-org-node.*AppArmor",
        r"load|install",
        "Pod/node-0",
        snapshot_of(
            Pod=[
                pod(
                    phase="Failed",
                    reason="AppArmor",
                    message='Cannot enforce AppArmor: profile "kubearmor-org-node" is not loaded',
                    containerStatuses=[],
                )
            ],
            Event=[],
        ),
    ),
    ReportedFault(
        "cluster-ca-not-in-the-namespace",
        f"{GITHUB}kubernetes/kubernetes/issues/111938",
        r"kube-root-ca\.crt",
        r"controller.manager|wait|create|delete pod",
        "Pod/node-0",
        snapshot_of(
            Pod=[pod()],
            Event=[
                event(
                    "FailedMount",
                    'MountVolume.SetUp failed for volume "kube-api-access-2qx96" : object "org"/"kube-root-ca.crt" not registered',
                )
            ],
        ),
    ),
    RecordedFault(
        "kubelet-certificates-not-approved",
        REAL_CONTROL_PLANE,
        r"certificate requests.*approval",
        r"approve",
        "Node/worker-1",
        merge(
            {
                "Node": [_SILENT_NODE],
                "CertificateSigningRequest": [
                    {
                        "metadata": make_metadata("csr-7x2qk", None, 500),
                        "spec": {
                            "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
                            "username": "system:node:worker-1",
                            "request": "LS0t",
                        },
                        "status": {},
                    }
                ],
            }
        ),
    ),
    RecordedFault(
        "clock-of-a-node-behind",
        REAL_CONTROL_PLANE,
        r"clock.*behind",
        r"NTP",
        "Pod/node-0",
        **crashing_pod(
            "2026-12-24 07:31:54.316 UTC 0003 ERRO [comm.tls] ClientHandshake -> Client TLS handshake failed "
            "after 1.570332ms with error: tls: failed to verify certificate: x509: "
            "certificate has expired or is not yet valid: current time 2026-12-24T07:31:54Z is before "
            "2026-12-24T07:52:45Z remoteaddress=10.1.0.9:7050",
            "Error: failed to create deliver client for orderer: orderer client failed to connect to "
            "orderer1.org:7050: failed to create new connection: context deadline exceeded",
        ),
        never=r"renew",
    ),
    RecordedFault(
        "cgroup-drivers-differ",
        f"{GITHUB}kubernetes-sigs/kubespray/issues/8122",
        r"cgroup",
        r"cgroup",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "RunContainerError",
                                "message": (
                                    "failed to create containerd task: failed to create shim: "
                                    "OCI runtime create failed: runc create failed: "
                                    'expected cgroupsPath to be of format "slice:prefix:name" for systemd '
                                    'cgroups, got "/kubepods/burstable/pod2f1a/0c1e" instead: unknown'
                                ),
                            }
                        }
                    )
                ]
            }
        ),
    ),
    RecordedFault(
        "only-node-unreachable",
        f"{GITHUB}hystax/optscale/issues/568",
        r"worker-1",
        r"machine|kubelet|node",
        "Node/worker-1",
        {
            **merge(
                {
                    "Pod": [
                        pod(
                            scheduled="0/1 nodes are available: 1 node(s) had untolerated taint "
                            "{node.kubernetes.io/unreachable: }. preemption: 0/1 nodes are available: "
                            "1 Preemption is not helpful for scheduling."
                        )
                    ]
                }
            ),
            "Node": [node(_UNREACHABLE, Ready="Unknown")],
        },
        never=r"tolerations",
    ),
    RecordedFault(
        "security-profile-not-applied",
        f"{GITHUB}docker-mailserver/docker-mailserver/issues/3396",
        r"apparmor",
        r"apparmor|node" + OR_NO_REMEDY,
        "Pod/node-0",
        _uncreated(
            'container create failed: time="2023-06-19T08:40:50+02:00" level=error msg="container_linux.go:380: '
            "starting container process caused: process_linux.go:545: container init caused: "
            "apply apparmor profile: apparmor failed to apply profile: write /proc/self/attr/exec: "
            'no such file or directory"'
        ),
        never=r"install or mount|secret or configmap",
    ),
    RecordedFault(
        "security-profiles-not-supported",
        f"{GITHUB}docker/containerd-packaging/pull/53",
        r"apparmor not supported",
        r"apparmor|runtime|node" + OR_NO_REMEDY,
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "RunContainerError",
                                "message": (
                                    "failed to create containerd task: OCI runtime create failed: "
                                    "container_linux.go:348: starting container process caused "
                                    '"process_linux.go:402: container init caused \\"apparmor: '
                                    'config provided but apparmor not supported\\"": unknown'
                                ),
                            }
                        }
                    )
                ]
            }
        ),
        never=r"chart's values",
    ),
    RecordedFault(
        "node-lacks-a-program",
        f"{GITHUB}rancher/elemental/issues/349",
        r"apparmor_parser",
        r"node|install",
        "Pod/node-0",
        _uncreated(
            'failed to create containerd container: get apparmor_parser version: exec: "apparmor_parser": executable file not found in $PATH'
        ),
        never=r"command or image",
    ),
    RecordedFault(
        "mounted-file-replaced",
        f"{GITHUB}jenkins-x/jx/issues/6591",
        r"service-account\.json",
        r"delete the pod|subPath",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "RunContainerError",
                                "message": (
                                    "OCI runtime create failed: container_linux.go:345: "
                                    'starting container process caused "process_linux.go:430: '
                                    'container init caused \\"rootfs_linux.go:58: '
                                    'mounting \\\\\\"/var/lib/kubelet/pods/33546a3f/volume-subpaths/gcp-sa/vault/0\\\\\\" '
                                    'to rootfs \\\\\\"/var/lib/docker/overlay2/15270ee5/merged\\\\\\" at '
                                    '\\\\\\"/var/lib/docker/overlay2/15270ee5/merged/etc/gcp/service-account.json\\\\\\" '
                                    'caused \\\\\\"no such file or directory\\\\\\"\\"": unknown'
                                ),
                            }
                        }
                    )
                ]
            }
        ),
    ),
    RecordedFault(
        "sandbox-of-the-pod-ended",
        f"{GITHUB}containerd/containerd/issues/9160",
        r"/proc/0/ns/ipc",
        r"delete (?:the )?pod|new pod|restart",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "RunContainerError",
                                "message": (
                                    "failed to create containerd task: failed to create shim task: "
                                    "OCI runtime create failed: runc create failed: "
                                    "unable to create new parent process: namespace path: lstat /proc/0/ns/ipc: "
                                    "no such file or directory: unknown"
                                ),
                            }
                        }
                    )
                ]
            }
        ),
    ),
    RecordedFault(
        "security-label-refused-by-the-kernel",
        f"{GITHUB}containerd/containerd/issues/5864",
        r"keycreate",
        r"SELinux",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "CreateContainerError",
                                "message": (
                                    "failed to create containerd task: OCI runtime create failed: "
                                    "container_linux.go:380: starting container process caused: "
                                    "process_linux.go:545: container init caused: "
                                    "failed to set /proc/self/attr/keycreate on procfs: "
                                    "write /proc/self/attr/keycreate: invalid argument: unknown"
                                ),
                            }
                        }
                    )
                ]
            }
        ),
    ),
    RecordedFault(
        "image-with-a-named-user",
        f"{GITHUB}external-secrets/kubernetes-external-secrets/issues/364",
        r"runAsNonRoot forbids",
        r"runAsUser",
        "Pod/node-0",
        waiting_container(
            "CreateContainerConfigError",
            "container has runAsNonRoot and image has non-numeric user (node), cannot verify user is non-root",
        ),
    ),
    RecordedFault(
        "node-without-the-socket-of-docker",
        f"{GITHUB}jupyterhub/binderhub/issues/1343",
        r"/var/run/docker\.sock",
        r"docker|containerd|runtime",
        "Pod/node-0",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedMount",
                        'MountVolume.SetUp failed for volume "docker-socket" : hostPath type check failed: /var/run/docker.sock is not a socket file',
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "program-needs-a-capability",
        f"{GITHUB}datalust/seq-tickets/issues/2387",
        r"/seqsvr/Seq: Operation not permitted",
        r"capabilit|securityContext|privilege|root|has no known fix",
        "Pod/node-0",
        **crashing_pod("/usr/bin/seqsvr: line 40: /seqsvr/Seq: Operation not permitted"),
    ),
    RecordedFault(
        "container-runtime-does-not-answer",
        f"{GITHUB}gesiscss/orc/issues/21",
        r"PLEG|container runtime",
        r"runtime|containerd|docker",
        "Node/worker-1 Pod/node-0",
        merge(
            unscheduled(
                "0/1 nodes are available: 1 node(s) had untolerated taint {node.kubernetes.io/not-ready: }. "
                "preemption: 0/1 nodes are available: 1 Preemption is not helpful for scheduling."
            ),
            {
                "Node": [
                    _unready_node(
                        "PLEG is not healthy: pleg was last seen active 10m18.040734348s ago; threshold is 3m0s"
                    )
                ]
            },
        ),
        never=r"placement\.tolerations|taint node",
    ),
    RecordedFault(
        "container-process-ends-before-it-starts",
        f"{GITHUB}kubernetes/kubernetes/issues/87735",
        r"final child|EOF",
        r"memory|kernel|max_user_namespaces|runc|container runtime",
        "Pod/node-0 Node/worker-1",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "RunContainerError",
                                "message": f'failed to start container "node": Error response from daemon: {_RUNC}',
                            }
                        },
                        restarts=4,
                    )
                ],
                "Node": [node()],
                "Event": [
                    event("Failed", f'Error: failed to start container "node": Error response from daemon: {_RUNC}')
                ],
            }
        ),
    ),
    RecordedFault(
        "memory-limit-with-the-wrong-unit",
        f"{GITHUB}hail-is/hail/issues/8165",
        r"3500m|memory",
        r"Mi\b|\bunit|memory limit",
        "Pod/node-0 StatefulSet/node",
        _limit_in_millibytes(),
    ),
    RecordedFault(
        "machine-runs-from-its-initramfs",
        f"{GITHUB}kairos-io/kairos/issues/2275",
        r"pivot_root|initramfs|ramdisk",
        r"no_?pivot|switch_root|initramfs|ramdisk|real root",
        f"{_NODE} Node/worker-1",
        with_unready_set(
            {"Pod": [pod()], "Event": [event("FailedCreatePodSandBox", _PIVOT, count=19)]},
            node_with_info(
                osImage="Fedora Linux 38 (Container Image)",
                kubeletVersion="v1.27.9+k3s1",
                containerRuntimeVersion="containerd://1.7.11-k3s2.27",
            ),
        ),
    ),
)
