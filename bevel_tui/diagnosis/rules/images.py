"""Rules for images that cannot be pulled (POD-IMG-*).

A problem counts as permanent once the registry has rejected the pull twice.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.diagnosis.finding import Pending, cluster_rule, locate
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, compose_advice, load_advice
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.kubernetes_messages import explain, find_meaning, report_message
from bevel_tui.diagnosis.object_fields import (
    age,
    events_about,
    find_container,
    is_missing,
    list_waiting_containers,
    quote,
)
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.objects import ContainerStatus, KubeEvent, Pod
from bevel_tui.records.remedy import Explanation, Remedy
from bevel_tui.records.snapshot import ClusterSnapshot

#: a ledger node's version, such as 2.5.4 or v23.4
_NODE_VERSION = LazyRegex(r"v?\d+(?:\.\d+)+$")
#: supporting images, including gateways, which are versioned independently of the ledger nodes
_SUPPORTING_IMAGE = LazyRegex(
    r"[-/](?:\w+-)?(?:ca|hooks|alpine|tools|web|couchdb|mongodb?|vault|kubectl|postgres\w*|mysql|emissary|aes|\w*-?ingress|external-dns)$"
)
#: how long a registry can be unresponsive before the problem no longer counts as transient
_TRANSIENT_SECONDS = 300.0


@cluster_rule
def report_image_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report containers that are waiting because their image cannot be pulled or used.

    The waiting reasons are ErrImagePull, ImagePullBackOff, ImageInspectError, InvalidImageName and ErrImageNeverPull.
    """
    for pod, container in list_waiting_containers(snapshot):
        reason = container.waiting.reason
        if reason in {"ErrImagePull", "ImagePullBackOff"}:
            yield _report_failed_pull(snapshot, pod, container)
        elif reason == "ImageInspectError":  # the runtime cannot look up the image, and the kubelet keeps retrying
            message = container.waiting.message or reason
            yield report_message("inspect", snapshot, pod, message, f"Container {container.name} cannot start")
        elif reason in {"InvalidImageName", "ErrImageNeverPull"}:
            yield _report_unusable_image(snapshot, pod, container)


def _report_unusable_image(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> FindingDraft:
    image = repr(quote(_get_image(pod, container)))
    reason = container.waiting.reason
    problem = f"the image {image} is not on its Kubernetes node, and its imagePullPolicy is Never"
    remedy: str | Remedy = (
        "Load the image onto the Kubernetes node, or change imagePullPolicy from Never to IfNotPresent."
    )
    if reason == "InvalidImageName":
        problem = f"the container runtime rejects the image {image}"
        remedy = compose_advice(
            "Correct the image name in <<chart-values>>, and put a numeric tag in quotation marks. Then deploy again."
        )
    cause = f"Container {container.name} cannot start: {problem} ({reason})."
    evidence = (container.waiting.message,)
    return locate(snapshot, "Pod", pod).report("POD-IMG-NAME", cause, remedy, evidence=evidence, terminal=True)


#: containerd: remotes/docker. The URL includes `ns` if the request went to a mirror instead of the registry
_ERROR_RESPONSE = LazyRegex(
    r"unexpected status\b[^:]{0,40}:? https?://(?P<host>[^/\s]+)/\S*?(?:[?&]ns=(?P<registry>[\w.-]+))?: (?P<status>\d{3} [A-Za-z ]*[a-z])"
)


def _advise_on_response(response: re.Match[str]) -> str:
    """Return the remedy for a registry or mirror that responded with an HTTP error instead of the image."""
    if response["registry"]:
        return (
            f"{response['host']} is configured as a mirror for {response['registry']} on the Kubernetes node, "
            f"and returns {response['status']}. Fix the mirror, or "
            "remove it from the container runtime's registry settings."
        )
    if response["status"].startswith("4"):  # retrying does not help, because the same request would be rejected again
        return (
            f"{response['host']} rejects the request with {response['status']}. "
            "Pull the image on another machine to see the registry's reason, or read the registry's log."
        )
    return f"{response['host']} returns {response['status']}. Check the registry's status, and try again later."


def _report_failed_pull(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> FindingDraft:
    image = _get_image(pod, container)
    events = _list_pull_errors(snapshot, pod, image)
    texts = [*(event.message for event in events), container.waiting.message]
    message = _choose_pull_message(texts, image)
    explanation, paraphrase = _explain_pull(message, pod, image)
    if explanation.code == "POD-IMG-NOTFOUND":
        explanation = explanation.advise(_advise_on_missing_image(image))
    elif explanation.code == "POD-IMG-AUTH":
        explanation = _explain_login(snapshot, pod, explanation, message)
        paraphrase = (
            "" if _find_missing_pull_secrets(snapshot, pod) else paraphrase
        )  # only the full cause lists the missing Secrets
    waited = age(snapshot, pod.condition("PodScheduled").changed_at)
    # a back-off means that a retry has also failed
    has_retried = container.waiting.reason == "ImagePullBackOff" or any(event.number("count") > 1 for event in events)
    return locate(snapshot, "Pod", pod).report(
        explanation.code,
        f"Container {container.name} cannot start: the image {quote(image)} cannot be pulled because {explanation.cause}.",
        explanation.remedy,
        severity="warning" if explanation.code == "POD-IMG-TIMEOUT" and waited < _TRANSIENT_SECONDS else "error",
        evidence=tuple(dict.fromkeys(quote(text) for text in texts if text))[-3:],
        terminal=explanation.is_final and has_retried,
        facts=Facts(problem=f"The image {quote(image)} cannot be pulled because {paraphrase}." if paraphrase else ""),
    )


def paraphrase_pull_error(message: str, image: str) -> str:
    """Return a clause that says why a pull has failed, or "" if the kubelet's message is not recognized."""
    return _explain_pull(_choose_pull_message([message], image), Pod({}), image)[1]


def _list_pull_errors(snapshot: ClusterSnapshot, pod: Pod, image: str) -> list[KubeEvent]:
    return [e for e in events_about(snapshot, pod, "Pod") if e.reason == "Failed" and image in e.message]


def _choose_pull_message(texts: Sequence[str], image: str) -> str:
    """Return the most recent message that matches a known pattern, or else the most recent one that gives a reason.

    The image name is replaced with a placeholder, because parts of it could match a pattern.
    """
    reasons = [text.replace(image, "IMAGE") if image else text for text in reversed(texts)]
    latest_error = next(filter(_has_reason, reasons), reasons[0])
    return next((text for text in reasons if find_meaning("pull", text)), latest_error)


def _explain_pull(message: str, pod: Pod, image: str) -> tuple[Explanation, str]:
    """Return the problem behind a failed pull, and a short version of its cause.

    The short version omits the registry's message, which is already in the evidence. It is empty if the message is not
    recognized.
    """
    explain_pull = partial(explain, "pull", message, pod, registry=_parse_registry(image))
    explanation = explain_pull()
    is_known = find_meaning("pull", message) is not None
    cause = explanation.cause
    if not is_known:
        cause = (
            f"the Kubernetes node reports an error ({cause})"
            if _has_reason(message)
            else "the registry did not send it"
        )
    response = _ERROR_RESPONSE.search(message) if explanation.code == "POD-IMG-TIMEOUT" else None
    if response:
        explanation = explanation.advise(_advise_on_response(response))
    cause = re.sub(r'(?:Failed to pull|Back-off pulling) image "IMAGE": (?:ErrImagePull: )?', "", cause)
    return replace(explanation, cause=cause), explain_pull(quotes=False).cause if is_known else ""


def _explain_login(snapshot: ClusterSnapshot, pod: Pod, denial: Explanation, message: str) -> Explanation:
    """Refine an access denied problem based on the pod's image pull Secrets."""
    advice = denial.remedy
    if advice.includes(load_advice("unblock-node"), NO_REMEDY):
        return denial
    secrets = ", ".join(_find_missing_pull_secrets(snapshot, pod))
    if secrets:
        return replace(
            denial,
            cause=f"{denial.cause}, and the pod's pull Secret {secrets} does not exist",
            remedy=Remedy(
                f"Set `registry` in the preset and deploy again to create the Secret, or create {secrets} yourself.",
                kubectl(pod.namespace, "get secrets --field-selector type=kubernetes.io/dockerconfigjson"),
            ),
        )
    pull_secrets = pod.spec.parts("imagePullSecrets")
    if pull_secrets:
        return denial.advise(_advise_on_rejected_login(pull_secrets[0].text("name"), message))
    return denial


#: what containerd and Docker report if none of the pod's Secrets has an entry for the registry
_ANONYMOUS = LazyRegex(r"anonymous token|no basic auth credentials")


def _advise_on_rejected_login(secret: str, message: str) -> str:
    if _ANONYMOUS.search(message):
        return (
            "Check the image's name, because registries also deny access to repositories that do not exist. The Kubernetes node sent no credentials. "
            f"If the image is private, Secret {secret} needs an entry for exactly this registry (`registry` in the preset)."
        )
    return (
        f"Renew or correct the credentials in Secret {secret} (`registry` in the preset). Check the image's "
        "name too: registries also deny access to repositories that do not exist."
    )


#: kubelet: "Unable to retrieve some image pull secrets (a, b); attempting to pull the image may not succeed."
_PULL_SECRETS = LazyRegex(r"image pull secrets \((?P<names>[^)]+)\)")


def _find_missing_pull_secrets(snapshot: ClusterSnapshot, pod: Pod) -> tuple[str, ...]:
    match = _PULL_SECRETS.search_lines(event.message for event in events_about(snapshot, pod, "Pod"))
    if match:
        return tuple(match["names"].split(", "))
    names = [entry.text("name") for entry in pod.spec.parts("imagePullSecrets")]
    return tuple(secret for secret in names if is_missing(snapshot, "Secret", pod.namespace, secret))


def _advise_on_missing_image(image: str) -> str:
    """Return the remedy for an image that is missing from the registry.

    For a ledger node's image, the remedy suggests setting `platform.version`, because a network keeps its version if
    the field is only deleted. That field does not affect other images, so they get a different remedy.
    """
    repository, _, tag = image.rpartition(":")
    if _NODE_VERSION.match(tag) and not _SUPPORTING_IMAGE.search(repository):
        return "Set platform.version to an existing version, or push the image to the registry. Then deploy again."
    return (
        "Compare the image with the names and tags in the registry. If you manage the registry, push the image to it. "
        "Otherwise, use a registry mirror that has a copy, or a version of the chart with a different image. Then deploy again."
    )


def _has_reason(message: str) -> bool:
    """Return whether a message gives a reason for a failed pull, rather than just reporting the kubelet's back-off."""
    return bool(message) and ("Back-off" not in message or "ErrImagePull: " in message)


def _parse_registry(image: str) -> str:
    """Return the registry host in an image name, or ``docker.io`` if the name has none."""
    host, slash, _ = image.partition("/")
    return host if slash and ("." in host or ":" in host or host == "localhost") else "docker.io"


def _get_image(pod: Pod, container: ContainerStatus) -> str:
    return container.image or find_container(pod, container.name).image
