"""Images that cannot be pulled or unpacked."""

from __future__ import annotations

from bevel_tui.records.snapshot import Snapshot
from tests.diagnosis.reported.builders import (
    event,
    failing_job,
    merge,
    node_with_info,
    normal_event,
    pod,
    snapshot_of,
    waiting_container,
    with_unready_set,
)
from tests.diagnosis.reported.fault import GITHUB, OR_NO_REMEDY, Objects, RecordedFault, ReportedFault

_UNRESOLVED_IMAGE = (
    'failed to pull and unpack image "registry.example.com/node:1": '
    'failed to resolve reference "registry.example.com/node:1": failed to do request: '
    'Head "https://registry.example.com/v2/node/manifests/1": '
)
_NO_BUILD = "rpc error: code = Unknown desc = no matching manifest for unknown in the manifest list entries"
_PAUSE_IMAGE = "registry.cn-hangzhou.aliyuncs.com/google-containers/pause-amd64:3.0"


def _unpulled_snapshot(message: str) -> Snapshot:
    """An image that the kubelet cannot pull."""
    waits = {
        "waiting": {
            "reason": "ImagePullBackOff",
            "message": f'Back-off pulling image "registry.example.com/node:1": ErrImagePull: {message}',
        }
    }
    return snapshot_of(
        Pod=[pod(state=waits)],
        Event=[event("Failed", f'Failed to pull image "registry.example.com/node:1": {message}')],
    )


def _unpulled(message: str) -> Objects:
    """A pod whose image cannot be pulled."""
    text = f'Back-off pulling image "registry.example.com/node:1": ErrImagePull: {message}'
    return merge({"Pod": [pod(state={"waiting": {"reason": "ImagePullBackOff", "message": text}})]})


def _not_unpacked(message: str) -> Objects:
    """A pod whose image containerd cannot pull and unpack."""
    return _unpulled(f'failed to pull and unpack image "registry.example.com/node:1": {message}')


def _job_without_image() -> Objects:
    image = "docker.io/bitnami/kubectl:latest"
    said = f'rpc error: code = NotFound desc = failed to pull and unpack image "{image}": failed to resolve reference "{image}": {image}: not found'
    waiting = {"reason": "ImagePullBackOff", "message": f'Back-off pulling image "{image}": ErrImagePull: {said}'}
    given = failing_job()["objects"]
    (one,) = given["Pod"]
    one["status"] = pod(state={"waiting": waiting})["status"]
    one["spec"]["containers"][0]["image"] = one["status"]["containerStatuses"][0]["image"] = image
    return merge(given, {"Event": [event("Failed", f'Failed to pull image "{image}": {said}')]})


_NO_KEY = (
    "copying system image from manifest list: Source image rejected: "
    "None of the signatures were accepted, reasons: open /etc/pki/rpm-gpg/RPM-GPG-KEY-redhat-beta: "
    "no such file or directory"
)

_SCHEMA_1 = (
    'failed to pull and unpack image "registry.example.com/node:1": '
    'failed to get converter for "registry.example.com/node:1": Pulling Schema 1 images have been deprecated and '
    "disabled by default since containerd v2.0. As a workaround you may set an environment variable "
    "`CONTAINERD_ENABLE_DEPRECATED_PULL_SCHEMA_1_IMAGE=1`, but this will be completely removed in containerd "
    "v2.1."
)

_NODE = "Pod/node-0 StatefulSet/node"
_LAYER = '"layer-sha256:391dba5ec43113396bb1a701c2b3c8a160c560076e13a1c51759d35b4a6a64ae"'
_WRONG_SIZE = (
    'rpc error: code = FailedPrecondition desc = failed to pull and unpack image "registry.example.com/node:1": '
    f"failed commit on ref {_LAYER}: {_LAYER} failed size validation: 146 != 147: failed precondition"
)
_CORRUPTED = (
    'failed to pull and unpack image "registry.example.com/node:1": '
    "failed to extract layer sha256:00d2c36d84f963d50ac6a568b0be71eea96f3579770ef47c2ac3f94d4d3c346a: "
    "exit status 1: unpigz: skipping: <stdin>: corrupted -- crc32 mismatch"
)

_TAR = (
    'failed to pull and unpack image "registry.example.com/node:1": '
    "failed to extract layer sha256:5c1e0b7a94d3f2688e41b0c7d95a3e6f12b84c0d7e9a56f3b21c8d40e7f6a913: "
    "mount callback failed on /var/lib/containerd/tmpmounts/containerd-mount670304630: archive/tar: "
    "invalid tar header: unknown"
)

FAULTS: tuple[ReportedFault | RecordedFault, ...] = (
    ReportedFault(
        "registry-certificate-expired",
        f"{GITHUB}konstpic/SharX/issues/107",
        r"registry.*certificate.*expired",
        r"renew",
        "Pod/node-0",
        _unpulled_snapshot(
            f"{_UNRESOLVED_IMAGE}tls: failed to verify certificate: x509: "
            "certificate has expired or is not yet valid: current time 2026-08-13T05:50:29Z is after "
            "2026-08-13T04:59:29Z"
        ),
    ),
    ReportedFault(
        "image-finds-no-space",
        f"{GITHUB}dandi/dandi-hub/issues/89",
        r"(?:node|worker-1).*(?:disk|space)",
        r"free|larger disk",
        "Pod/node-0",
        _unpulled_snapshot(
            'failed to pull and unpack image "registry.example.com/node:1": '
            "failed to extract layer sha256:dc6b5af8281a: write "
            "/var/lib/containerd/io.containerd.snapshotter.v1.overlayfs/snapshots/105/fs/usr/lib/libgo.so: "
            "no space left on device: unknown"
        ),
    ),
    ReportedFault(
        "layer-arrives-broken",
        f"{GITHUB}containerd/containerd/issues/3974",
        r"(?:broken|corrupted|incomplete|digest)",
        r"proxy|registry|network",
        "Pod/node-0",
        _unpulled_snapshot(
            "rpc error: code = FailedPrecondition desc = failed to pull and unpack image "
            '"registry.example.com/node:1": failed commit on ref "layer-sha256:ab5ef0e58194": '
            "unexpected commit digest sha256:2a1b3c, expected sha256:ab5ef0e58194: failed precondition"
        ),
    ),
    ReportedFault(
        "image-of-an-old-format",
        f"{GITHUB}ovh/cds/issues/7735",
        r"(?:format|manifest).*(?:old|no longer|not support)|(?:old|no longer supported).*(?:format|manifest)",
        r"newer|push|rebuild",
        "Pod/node-0",
        _unpulled_snapshot(
            'not implemented: media type "application/vnd.docker.distribution.manifest.v1+prettyjws" is no '
            "longer supported since containerd v2.1, please rebuild the image as "
            '"application/vnd.docker.distribution.manifest.v2+json" or '
            '"application/vnd.oci.image.manifest.v1+json"'
        ),
    ),
    ReportedFault(
        "registry-without-tls",
        f"{GITHUB}enix/kube-image-keeper/issues/60",
        r"registry.*(?:HTTP\b|without TLS|plain)",
        r"insecure|hosts\.toml|certs\.d|allow HTTP",
        "Pod/node-0",
        _unpulled_snapshot(
            'failed to pull and unpack image "registry.example.com/node:1": '
            'failed to resolve reference "registry.example.com/node:1": failed to do request: '
            'Head "https://registry.example.com/v2/node/manifests/1": http: '
            "server gave HTTP response to HTTPS client"
        ),
    ),
    RecordedFault(
        "pull-secret-missing",
        f"{GITHUB}confluentinc/confluent-kubernetes-examples/issues/276",
        r"regcred",
        r"regcred|secret",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "ImagePullBackOff",
                                "message": (
                                    'Back-off pulling image "registry.example.com/node:1": ErrImagePull: '
                                    'failed to pull and unpack image "registry.example.com/node:1": '
                                    'failed to resolve reference "registry.example.com/node:1": '
                                    "pull access denied, repository does not exist or may require authorization: "
                                    "authorization failed: no basic auth credentials"
                                ),
                            }
                        }
                    )
                ],
                "Event": [
                    event(
                        "FailedToRetrieveImagePullSecret",
                        "Unable to retrieve some image pull secrets (regcred); attempting to pull the image may not succeed.",
                    ),
                    event(
                        "Failed",
                        'Failed to pull image "registry.example.com/node:1": '
                        'failed to pull and unpack image "registry.example.com/node:1": '
                        'failed to resolve reference "registry.example.com/node:1": '
                        "pull access denied, repository does not exist or may require authorization: "
                        "authorization failed: no basic auth credentials",
                    ),
                ],
                "Secret": [],
            }
        ),
    ),
    RecordedFault(
        "layer-not-extractable",
        f"{GITHUB}ansible/creator-ee/issues/84",
        r"failed to extract layer",
        r"node|image|runtime" + OR_NO_REMEDY,
        "Pod/node-0",
        _not_unpacked("failed to extract layer sha256:140b571c235813a8: operation not permitted: unknown"),
        never=r"emptyDir|registry` with a user",
    ),
    RecordedFault(
        "layer-lost-on-the-node",
        f"{GITHUB}confidential-containers/cloud-api-adaptor/issues/2254",
        r"content store",
        r"node|containerd|runtime" + OR_NO_REMEDY,
        "Pod/node-0",
        _not_unpacked(
            "failed to extract layer sha256:8ebfef20cea7: failed to get reader from content store: content digest sha256:4d21770ba05e: not found"
        ),
        never=r"correct the image or its tag",
    ),
    RecordedFault(
        "download-cancelled",
        f"{GITHUB}spegel-org/spegel/issues/413",
        r"context canceled",
        r"registry|network|again|node" + OR_NO_REMEDY,
        "Pod/node-0",
        _not_unpacked("context canceled"),
    ),
    RecordedFault(
        "proxy-of-the-registry-refuses-a-layer",
        f"{GITHUB}ciiiii/cloudflare-docker-proxy/issues/98",
        r"docker\.example\.com.*400 Bad Request",
        r"docker\.example\.com|mirror|proxy",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "ImagePullBackOff",
                                "message": (
                                    'Back-off pulling image "nginx:1": ErrImagePull: '
                                    'failed to pull and unpack image "docker.io/library/nginx:1": '
                                    "failed to copy: httpReadSeeker: failed open: "
                                    "unexpected status code "
                                    "https://docker.example.com/v2/library/nginx/blobs/sha256:566e42bc?ns=docker.io: "
                                    "400 Bad Request"
                                ),
                            }
                        }
                    )
                ]
            }
        ),
    ),
    RecordedFault(
        "registry-gives-no-token",
        f"{GITHUB}godarch/darch/issues/24",
        r"503 Service Unavailable",
        r"registry|later|again",
        "Pod/node-0",
        _unpulled(
            'failed to resolve reference "registry.example.com/node:1": failed to fetch anonymous token: unexpected status: 503 Service Unavailable'
        ),
        never=r"nodes reach|password|account",
    ),
    RecordedFault(
        "layer-of-the-wrong-size",
        f"{GITHUB}containerd/containerd/issues/1893",
        r"unexpected commit size",
        r"again|remove|proxy|mirror|has no known fix",
        "Pod/node-0",
        _unpulled(
            "failed commit on ref "
            '"layer-sha256:3690ec4760f95690944da86dc4496148a63d85c9e3100669a318110092f6862f": '
            "unexpected commit size 5674492, expected 2312958: unknown"
        ),
        never=r"nodes reach|password|account",
    ),
    RecordedFault(
        "registry-cuts-the-connection",
        f"{GITHUB}router-for-me/CLIProxyAPI/issues/2668",
        r"auth\.docker\.io/token.*EOF",
        r"auth\.docker\.io|registry|proxy|firewall",
        "Pod/node-0",
        waiting_container(
            "ImagePullBackOff",
            'Back-off pulling image "eceasy/api:1": ErrImagePull: failed to pull and unpack image '
            '"docker.io/eceasy/api:1": failed to resolve reference "docker.io/eceasy/api:1": '
            "failed to authorize: failed to fetch anonymous token: Get "
            '"https://auth.docker.io/token?scope=repository%3Aeceasy%2Fapi%3Apull&service=registry.docker.io": '
            "EOF",
        ),
        never=r"ServiceAccount|password",
    ),
    RecordedFault(
        "image-without-a-build-for-the-node",
        f"{GITHUB}jonashackt/kubernetes-the-ansible-way/issues/8",
        r"no matching manifest|no (?:build|version|image).*(?:platform|architecture)",
        r"image|platform|architecture|runtime",
        "Pod/node-0",
        merge(
            {
                "Pod": [
                    pod(
                        state={
                            "waiting": {
                                "reason": "ImagePullBackOff",
                                "message": f'Back-off pulling image "registry.example.com/node:1": ErrImagePull: {_NO_BUILD}',
                            }
                        }
                    )
                ],
                "Event": [event("Failed", f'Failed to pull image "registry.example.com/node:1": {_NO_BUILD}')],
            }
        ),
        never=r"password|account|imagePullSecret",
    ),
    RecordedFault(
        "layer-with-forbidden-files",
        f"{GITHUB}containerd/containerd/issues/7093",
        r"failed to extract layer.*operation not permitted",
        r"image|containerd|runtime",
        "Pod/node-0",
        _not_unpacked(
            "failed to extract layer sha256:140b571c235813a8eb5ba7f5f474f8852eef0218d4e5efe99801351d4c76aa6b: operation not permitted: unknown"
        ),
        never=r"nodes reach|password|account|emptyDir",
    ),
    RecordedFault(
        "disk-of-the-node-full-or-broken",
        f"{GITHUB}containerd/containerd/issues/5022",
        r"input/output error",
        r"disk",
        "Pod/node-0",
        _not_unpacked(
            "failed to extract layer sha256:be4eae0b2583281e2cd171c52a0b283a5e6f84e6b86066a18e205a10cb507fcd: "
            "failed to mount /var/lib/containerd/tmpmounts/containerd-mount788433525: input/output error: unknown"
        ),
        never=r"nodes reach|password|account",
    ),
    RecordedFault(
        "image-of-the-sandbox-with-a-quotation-mark",
        f"{GITHUB}kubernetes/kubernetes/issues/72180",
        r"sandbox image|pause-amd64",
        r"pod-infra-container-image|sandbox_image|kubelet|quot",
        "Pod/node-0 Node/worker-1",
        merge(
            {
                "Pod": [pod()],
                "Event": [
                    event(
                        "FailedCreatePodSandBox",
                        "Failed create pod sandbox: rpc error: code = Unknown desc = failed to inspect sandbox "
                        f'image "{_PAUSE_IMAGE}\\"": Error response from daemon: no such image: {_PAUSE_IMAGE}": '
                        "invalid reference format",
                    )
                ],
            }
        ),
    ),
    RecordedFault(
        "image-withdrawn-by-its-publisher",
        f"{GITHUB}reportportal/kubernetes/issues/505",
        r"not found|not exist|has no|not have",
        r"bitnamilegacy|\btag\b|repository|(?:another|a different) image|mirror",
        "Pod/node-0 Job/node",
        _job_without_image(),
    ),
    RecordedFault(
        "short-image-name-ambiguous",
        f"{GITHUB}FusionAuth/charts/issues/118",
        r"short name|ambiguous",
        r"docker\.io|qualified|with its registry",
        "Pod/node-0",
        waiting_container(
            "ImageInspectError",
            'Failed to inspect image "": rpc error: code = Unknown desc = short name mode is enforcing, but '
            "image name hyperledger/besu:24.1 returns ambiguous list",
        ),
    ),
    RecordedFault(
        "kubelet-limits-its-pulls",
        f"{GITHUB}Azure/AKS/issues/3138",
        r"QPS",
        r"registryPullQPS|wait|tries again",
        "Pod/node-0",
        waiting_container("ImagePullBackOff", 'Back-off pulling image "registry.example.com/node:1"')
        | {"Event": [event("Failed", 'Failed to pull image "registry.example.com/node:1": pull QPS exceeded')]},
    ),
    RecordedFault(
        "node-lacks-the-key-for-signatures",
        f"{GITHUB}virt-s1/rhel-edge/issues/416",
        r"GPG-KEY|key.*missing",
        r"\bkey\b|policy",
        "Pod/node-0 StatefulSet/node",
        with_unready_set(
            waiting_container("ErrImagePull", _NO_KEY),
            {"Event": [event("Failed", f'Failed to pull image "registry.example.com/node:1": {_NO_KEY}')]},
        ),
    ),
    RecordedFault(
        "image-in-the-first-manifest-format",
        f"{GITHUB}world-federation-of-advertisers/cross-media-measurement/issues/3067",
        r"Schema 1",
        r"schema 2|\bOCI\b|rebuild|(?:build|push).* again|(?:newer|another|other) (?:tag|image)|ENABLE_DEPRECATED",
        "Pod/node-0 StatefulSet/node",
        with_unready_set(
            waiting_container(
                "ImagePullBackOff", f'Back-off pulling image "registry.example.com/node:1": ErrImagePull: {_SCHEMA_1}'
            ),
            {"Event": [event("Failed", f'Failed to pull image "registry.example.com/node:1": {_SCHEMA_1}')]},
        ),
    ),
    RecordedFault(
        "manifest-states-a-wrong-layer-size",
        f"{GITHUB}datastax/cass-operator/issues/268",
        r"size validation|layer.*size|size.*layer",
        r"(?:push|build|publish|copy).*(?:again|anew)|rebuil|re-?push|(?:another|other|different) (?:tag|image|version)",
        _NODE,
        with_unready_set(
            waiting_container("ErrImagePull", _WRONG_SIZE),
            {"Event": [event("Failed", f'Failed to pull image "registry.example.com/node:1": {_WRONG_SIZE}')]},
        ),
    ),
    RecordedFault(
        "node-unpacks-a-sound-layer-wrongly",
        f"{GITHUB}ollama/ollama/issues/5979",
        r"crc32|pigz",
        r"pigz|zlib",
        "Pod/node-0 StatefulSet/node",
        with_unready_set(
            waiting_container("ErrImagePull", _CORRUPTED),
            {"Event": [event("Failed", f'Failed to pull image "registry.example.com/node:1": {_CORRUPTED}')]},
        ),
    ),
    RecordedFault(
        "builder-writes-a-layer-that-is-no-tar",
        f"{GITHUB}containerd/containerd/issues/5482",
        r"invalid tar header|layer.*(?:malformed|media type)",
        r"rebuild|build.*(?:again|anew)|push.*(?:again|anew)",
        _NODE,
        with_unready_set(
            waiting_container("ImagePullBackOff", 'Back-off pulling image "registry.example.com/node:1"'),
            {
                "Event": [
                    normal_event("Pulling", 'Pulling image "registry.example.com/node:1"'),
                    event(
                        "Failed",
                        f'Failed to pull image "registry.example.com/node:1": rpc error: code = Unknown desc = {_TAR}',
                    ),
                    normal_event("BackOff", 'Back-off pulling image "registry.example.com/node:1"'),
                ]
            },
            node_with_info(containerRuntimeVersion="containerd://1.4.4", kubeletVersion="v1.19.10"),
        ),
    ),
)
