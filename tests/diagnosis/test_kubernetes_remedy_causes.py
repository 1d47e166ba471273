"""Messages of Kubernetes that have several causes, or whose words also occur in messages with another meaning.

The expected words are model-labelled. Each case begins with the address of its report below https://github.com/.
"""

from __future__ import annotations

import pytest

from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY
from bevel_tui.diagnosis.messages.kubernetes_messages import Subject, explain
from bevel_tui.records.objects import Pod
from tests.diagnosis.reported import builders, fault
from tests.diagnosis.root_causes import describe_cluster, describe_snapshot

_HUB = "Get https://registry-1.docker.io/v2/: "
_OTHER_NAME = _HUB + "x509: certificate is valid for *.downlynk.com, not registry-1.docker.io"
_BLOCKED = "unexpected status from HEAD request to https://registry.k8s.io/v2/pause/manifests/3.7: 403 Forbidden"
_NAMED_USER = "container has runAsNonRoot and image has non-numeric user (nonroot), cannot verify user is non-root"
_OWNED = (
    'CustomResourceDefinition "policybindings.sts.min.io" in namespace "" exists and cannot be imported into the '
    "current release: invalid ownership metadata; annotation validation error: "
    'key "meta.helm.sh/release-namespace" must equal "solo-setup": current value is "cluster-cmd-e2e"'
)
_STATEFUL_SET = (
    'cannot patch "mysql-master" with kind StatefulSet: StatefulSet.apps "mysql-master" is invalid: spec: '
    "Forbidden: updates to statefulset spec for fields other than"
)


@pytest.mark.parametrize(
    ("report", "subject", "message", "expected"),
    [
        (
            "elastic/cloud-on-k8s/issues/1108",
            "schedule",
            "1 node(s) had volume node affinity conflict, 2 Insufficient cpu",
            "free up capacity",
        ),
        (
            "pingcap/tidb-operator/issues/4509",
            "schedule",
            "1 node(s) didn't find available persistent volumes to bind",
            "create one",
        ),
        ("kubernetes/autoscaler/issues/1184", "schedule", "2 Insufficient pods", "instance type"),
        (
            "newrelic/nri-kubernetes/issues/356",
            "schedule",
            "1 node(s) didn't have free ports for the requested pod ports",
            "previous pod",
        ),
        ("elastic/cloud-on-k8s/issues/4943", "pull", "x509: certificate has expired or is not yet valid", "date -u"),
        ("moby/moby/issues/32960", "pull", _OTHER_NAME, "name servers"),
        (
            "moby/moby/issues/36820",
            "pull",
            "Get https://dseasb33srnrn.cloudfront.net/registry-v2/docker: x509: certificate signed by unknown authority",
            "proxy",
        ),
        (
            "kubernetes/registry.k8s.io/issues/273",
            "pull",
            'Head "https://europe-west3-docker.pkg.dev/v2/k8s-artifacts-prod/images/sig-storage/csi-provisioner/manifests/v4.0.0": Forbidden',
            "blocks the node's address",
        ),
        ("kubernetes/registry.k8s.io/issues/138", "pull", _BLOCKED, "mirror"),
        (
            "grantbevis/borg-server/issues/10",
            "pull",
            'Head "https://ghcr.io/v2/b3vis/borg-server/manifests/latest": denied',
            "Check the image's name",
        ),
        (
            "distribution/distribution/issues/2972",
            "pull",
            _HUB + "unexpected EOF",
            "registry-1.docker.io is responding",
        ),
        (
            "docker/for-mac/issues/1317",
            "pull",
            _HUB + "dial tcp: lookup registry-1.docker.io on 192.168.65.1:53: server misbehaving",
            "name server 192.168.65.1",
        ),
        (
            "TryGhost/docker-library-ghost/issues/131",
            "pull",
            "failed to register layer: no space left on device",
            "inodes",
        ),
        (
            "kube-rbac-proxy/kube-rbac-proxy/issues/79",
            "pull",
            "no matching manifest for linux/arm64/v8 in the manifest list entries",
            "version of the image",
        ),
        ("goharbor/harbor-operator/issues/82", "create", _NAMED_USER, "this user's UID"),
        (
            "kubernetes-csi/csi-driver-smb/issues/419",
            "create",
            "failed to apply OCI options: failed to stat: stale NFS file handle",
            "reboot",
        ),
        (
            "trueforge-org/truecharts/issues/2419",
            "start",
            'mounting "/etc/localtime" to rootfs at "/etc/localtime" caused: mount through procfd: not a directory',
            "hostPath",
        ),
        (
            "moby/moby/issues/31702",
            "start",
            'exec: "/etc/service/emby/run/emby.sh": stat /etc/service/emby/run/emby.sh: not a directory: Are you trying to mount a directory onto a file',
            "Correct the command",
        ),
        (
            "kubernetes/kubernetes/issues/72612",
            "start",
            'exec: "/opt/mqtt-kube-operator": permission denied',
            "runAsUser",
        ),
        (
            "kubernetes-sigs/kind/issues/1002",
            "mount",
            "hostPath type check failed: /var/run/docker.sock is not a socket file",
            "no Docker socket",
        ),
        (
            "k3s-io/k3s/issues/2368",
            "mount",
            "hostPath type check failed: /run/k3s/containerd/containerd.sock is not a file",
            "type to Socket",
        ),
        (
            "kubernetes-sigs/nfs-subdir-external-provisioner/issues/262",
            "mount",
            "mount.nfs: access denied by server while mounting x.x.x.x:/mnt/nfs_clientshare",
            "volume's path",
        ),
        ("kubernetes-csi/csi-driver-smb/issues/250", "mount", "mount error(13): Permission denied", "password"),
        (
            "minishift/minishift/issues/3412",
            "mount",
            "Get https://localhost:8443/api/v1/namespaces/openshift-web-console/configmaps/webconsole-config: "
            "dial tcp 127.0.0.1:8443: connect: connection refused",
            "API server",
        ),
        ("aws-solutions/efs-backup/issues/15", "mount", "mount.nfs: Connection timed out", "2049"),
        (
            "kubernetes/cloud-provider-openstack/issues/501",
            "mount",
            "failed to get any path for iscsi disk, last err seen: Could not attach disk: Timeout after 10s",
            "iscsiadm",
        ),
        (
            "kubernetes/utils/issues/174",
            "mount",
            "failed to get disk format of disk /dev/disk/by-id/virtio-c14a81a4: blkid returns invalid output",
            NO_REMEDY.text,
        ),
        (
            "huaweicloud/huaweicloud-csi-driver/issues/78",
            "attach",
            "Error, ECS instance 0219e192-df26-491b-afe3-8ba2ef99f87a does not exist",
            "region",
        ),
        (
            "openebs/mayastor/issues/1712",
            "attach",
            "CSINode gl-dpce-r0-host-onprem3 does not contain driver io.openebs.csi-mayastor",
            "registrar",
        ),
        (
            "k3s-io/k3s/issues/5885",
            "network",
            "failed to allocate for range 0: no IP addresses available in range set",
            "/var/lib/cni/networks",
        ),
        (
            "awslabs/amazon-eks-ami/issues/1597",
            "network",
            'failed to get sandbox image "602401143452.dkr.ecr.eu-west-2.amazonaws.com/eks/pause:3.5": failed to pull image: 401 Unauthorized',
            "garbage collection",
        ),
        (
            "rancher/local-path-provisioner/issues/192",
            "provision",
            "failed to create volume pvc-b3ce46c6: create process timeout after 120 seconds",
            "helper pod",
        ),
        (
            "kubernetes-sigs/aws-ebs-csi-driver/issues/763",
            "provision",
            "NoCredentialProviders: no valid providers in chain caused by: context deadline exceeded",
            "IAM role",
        ),
        (
            "kubernetes-csi/external-provisioner/issues/678",
            "provision",
            "rpc error: code = DeadlineExceeded desc = context deadline exceeded",
            "proxy",
        ),
        (
            "piraeusdatastore/linstor-csi/issues/51",
            "provision",
            'Get /v1/resource-definitions: unsupported protocol scheme ""',
            "https://",
        ),
        (
            "kubernetes-sigs/aws-load-balancer-controller/issues/3051",
            "balancer",
            "couldn't auto-discover subnets: unable to discover at least one subnet",
            "cluster name",
        ),
        ("concourse/hush-house/issues/8", "evict", "The node was low on resource: ephemeral-storage.", "larger nodes"),
        ("helm/helm/issues/7998", "release", _STATEFUL_SET, "storage size or class"),
        ("hiero-ledger/solo/issues/2349", "release", _OWNED, "other release is still installed"),
        (
            "cetic/helm-swagger-ui/issues/6",
            "release",
            'cannot patch "myswagger-swaggerui" with kind Service: Service "myswagger-swaggerui" is invalid: '
            'spec.clusterIP: Invalid value: "": field is immutable',
            "omits clusterIP",
        ),
        (
            "sentry-kubernetes/charts/issues/379",
            "release",
            'Upgrade "sentry" failed: post-upgrade hooks failed: timed out waiting for the condition',
            "hook's Job",
        ),
        (
            "utkuozdemir/pv-migrate/issues/301",
            "release",
            "failed: client rate limiter Wait returned an error: rate: Wait(n=1) would exceed context deadline",
            "pods are waiting",
        ),
    ],
)
def test_the_remedy_covers_the_causes_of_a_message(report: str, subject: Subject, message: str, expected: str) -> None:
    explanation = explain(subject, message, Pod(builders.pod()), remedy=NO_REMEDY)
    assert expected in explanation.remedy.text, fault.GITHUB + report


@pytest.mark.parametrize(
    ("report", "subject", "message", "expected"),
    [
        ("moby/moby/issues/32960", "pull", _OTHER_NAME, "*.downlynk.com"),
        ("goharbor/harbor-operator/issues/82", "create", _NAMED_USER, "non-numeric user (nonroot)"),
        ("hiero-ledger/solo/issues/2349", "release", _OWNED, "cluster-cmd-e2e"),
    ],
)
def test_the_cause_keeps_the_deciding_fact(report: str, subject: Subject, message: str, expected: str) -> None:
    explanation = explain(subject, message, Pod(builders.pod()), remedy=NO_REMEDY)
    assert expected in explanation.cause, fault.GITHUB + report


@pytest.mark.parametrize(
    ("report", "message", "expected"),
    [
        ("kubernetes/kubernetes/issues/66162", "failed to fetch anonymous token: unexpected status: 403 Forbidden", "sent no credentials"),
        ("rancher-archives/rke/issues/167", "unauthorized: authentication required", "correct the credentials"),
        ("kubernetes/registry.k8s.io/issues/138", _BLOCKED, "credentials do not help"),
        ("hyperledger-bevel/bevel/pull/2138", "manifest unknown", "names and tags"),
    ],
)  # fmt: skip
def test_only_rejected_credentials_blame_the_pull_secret(report: str, message: str, expected: str) -> None:
    pod = builders.pod(state={"waiting": {"reason": "ErrImagePull", "message": message}})
    pod["spec"]["imagePullSecrets"] = [{"name": "regcred"}]
    objects = builders.merge({"Pod": [pod], "Secret": [{"metadata": builders.make_metadata("regcred")}]})
    assert expected in describe_cluster(objects), fault.GITHUB + report


def test_the_image_names_a_registry_that_the_message_omits() -> None:
    objects = builders.waiting_container("ErrImagePull", "x509: certificate signed by unknown authority")
    assert "certs.d/registry.example.com/" in describe_cluster(objects)


@pytest.mark.parametrize(
    ("report", "line", "expected"),
    [
        (
            "ibuildthecloud/wtfk8s/issues/1",
            'no matches for kind "CustomResourceDefinition" in version "apiextensions.k8s.io/v1beta1"',
            "supports the cluster's version",
        ),
        (
            "galexrt/container-node_exporter-textfiles/issues/16",
            'no matches for kind "PodSecurityPolicy" in version "extensions/v1beta1"',
            "disable the option",
        ),
        ("helm/helm/issues/11382", 'no matches for kind "Deployment" in version "app/v1"', "not a valid apiVersion"),
        (
            "kubernetes/kubernetes/issues/75117",
            'error looking up service account default/default: serviceaccount "default" not found',
            "kube-controller-manager",
        ),
        (
            "morphy2k/k8s-mongo-sidecar/issues/59",
            'pods is forbidden: User "system:serviceaccount:default:default" cannot list resource "pods" in API group "" at the cluster scope',
            "serviceAccountName",
        ),
    ],
)
def test_a_missing_api_object_names_its_real_provider(report: str, line: str, expected: str) -> None:
    assert expected in describe_snapshot(builders.crash(f"Error: {line}")), fault.GITHUB + report
