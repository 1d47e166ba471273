"""Validation rules for the annotations on gateway Services, which cloud providers use to configure load balancers."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping

from bevel_tui.network.model import Network
from bevel_tui.records.preset_problem import PresetProblem, warning
from bevel_tui.text.enumerations import join_names

#: Annotations used by the cloud controllers of Alibaba, AWS, DigitalOcean, Hetzner, Linode, Naver, Oracle, OpenStack,
#: Scaleway and Vultr. Their names are similar enough for the same patterns to cover all of them.
_CERTIFICATE = re.compile(
    r"[-/](ssl(-cert)?|auto-ssl|cert(ificate)?-(ids?|name|type)|(http-)?certificates|managed-certificate-\w+"
    r"|tls-secret|tls-container-ref)$"
)
_PROTOCOL = re.compile(r"(?<!check)[-/]protocol(-http|-port)?$")
_PROXY_HEADER = re.compile(r"proxy-?protocol")
_PASSED_THROUGH = re.compile(r"(tls|ssl)-pass-?through$")
_OFF = ("", "false", "none", "0", "no")

#: The AWS Load Balancer Controller and Auto Mode read AWS_SCHEME, but the built-in EKS controller reads only
#: AWS_INTERNAL
AWS_SCHEME = "service.beta.kubernetes.io/aws-load-balancer-scheme"
AWS_INTERNAL = "service.beta.kubernetes.io/aws-load-balancer-internal"
_AWS_TYPE = "service.beta.kubernetes.io/aws-load-balancer-type"
AWS_TARGETS = "service.beta.kubernetes.io/aws-load-balancer-target-group-attributes"
_AWS_TARGET_TYPE = "service.beta.kubernetes.io/aws-load-balancer-nlb-target-type"
#: the `AWS_TARGETS` value that disables client IP preservation
NO_CLIENT_IP_PRESERVATION = "preserve_client_ip.enabled=false"


def drops_hairpin_traffic(annotations: Mapping[str, str], *, has_controller: bool) -> bool:
    """Return whether the annotations create an internal network load balancer that preserves client IPs.

    Such a load balancer drops connections that it routes back to the node they came from. `has_controller` indicates
    that the cluster runs the AWS Load Balancer Controller, which creates network load balancers.
    [kubernetes/cloud-provider-aws: issue 1160]
    """
    if annotations.get(AWS_SCHEME) != "internal" and annotations.get(AWS_INTERNAL, "false") == "false":
        return False
    attributes = annotations.get(AWS_TARGETS, "")
    if "preserve_client_ip" in attributes:
        return NO_CLIENT_IP_PRESERVATION not in attributes
    if annotations.get(_AWS_TARGET_TYPE) == "ip" or annotations.get(_AWS_TYPE) == "nlb-ip":
        return False
    return has_controller or annotations.get(_AWS_TYPE) in ("nlb", "external")


def has_aws_scheme(annotations: Mapping[str, str]) -> bool:
    """Return whether the annotations explicitly select a public or an internal load balancer."""
    return AWS_SCHEME in annotations or AWS_INTERNAL in annotations


def is_missing_aws_internal(annotations: Mapping[str, str]) -> bool:
    """Return whether the annotations request an internal load balancer but the built-in EKS controller would create a
    public one.
    """
    is_for_other_controller = annotations.get(_AWS_TYPE) in ("external", "nlb-ip")
    return annotations.get(AWS_SCHEME) == "internal" and AWS_INTERNAL not in annotations and not is_for_other_controller


def check_annotations(network: Network) -> Iterator[PresetProblem]:
    """Warn about annotations that have no effect, or that stop the load balancer from forwarding connections unchanged."""
    for i, cluster in enumerate(network.clusters):
        path = ("clusters", i, "gateway_annotations")
        if not cluster.gateway_annotations:
            continue
        if network.gateway.type == "none" or cluster.existing_gateway is not None:
            yield warning(
                "annotations-unused",
                path,
                "bevel-tui does not install a gateway in this cluster, so the annotations have no effect",
            )
            continue
        text = describe_tls_termination(cluster.gateway_annotations)
        if text:
            yield warning("balancer-ends-tls", path, text)
        if is_missing_aws_internal(cluster.gateway_annotations):
            yield warning(
                "balancer-may-be-public",
                path,
                f"if bevel-tui 0.3 or earlier installed the gateway of {cluster.name}, its load balancer may be public, because "
                f'the built-in controller of EKS only reads {AWS_INTERNAL}: "true"; see docs/clusters.md#load-balancers-on-eks',
            )
        keys = _find_proxy_headers(cluster.gateway_annotations)
        if keys:
            yield warning(
                "balancer-proxy-protocol",
                path,
                f"with {join_names(keys)}, the load balancer sends a PROXY protocol header, which the gateway does not "
                "accept, so every connection fails; remove these annotations",
            )


def describe_tls_termination(annotations: Mapping[str, str]) -> str | None:
    """Return a warning about the annotations that make the load balancer terminate TLS or parse HTTP, or None."""
    enabled = {key: value.lower() for key, value in annotations.items() if value.lower() not in _OFF}
    if any(map(_PASSED_THROUGH.search, enabled)):
        return None
    keys = [
        key
        for key, value in enabled.items()
        if _CERTIFICATE.search(key)
        or "tls-secret-name" in value
        or (_PROTOCOL.search(key) and (key.endswith("-http") or re.search(r"http|ssl|tls", value)))
    ]
    if not keys:
        return None
    return (
        f"with {join_names(keys)}, the load balancer terminates the connections, but nodes need TCP passthrough, "
        "because they use their own certificates; remove these annotations"
    )


def _find_proxy_headers(annotations: Mapping[str, str]) -> list[str]:
    return [
        key
        for key, value in annotations.items()
        if (_PROXY_HEADER.search(key) and value.lower() not in _OFF) or "proxy_protocol_v2.enabled=true" in value
    ]


RULES = (check_annotations,)
