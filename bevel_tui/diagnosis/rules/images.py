"""Rules POD-IMG-*: images that cannot be pulled. These problems are permanent after the registry has refused twice."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from functools import partial

from bevel_tui.diagnosis.finding import Pending, kubectl, locate
from bevel_tui.diagnosis.knowledge.advice import NO_REMEDY, compose_advice, has_advice, load_advice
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
from bevel_tui.records.findings import Facts, Finding
from bevel_tui.records.objects import ContainerStatus, KubeEvent, Pod
from bevel_tui.records.problem import Problem
from bevel_tui.records.snapshot import ClusterSnapshot

#: a version of a ledger's node, such as 2.5.4 or v23.4
_NODE_VERSION = LazyRegex(r"v?\d+(?:\.\d+)+$")
#: images beside the nodes, gateways included, which have versions of their own
_HELPER = LazyRegex(
    r"[-/](?:\w+-)?(?:ca|hooks|alpine|tools|web|couchdb|mongodb?|vault|kubectl|postgres\w*|mysql|emissary|aes|\w*-?ingress|external-dns)$"
)
#: seconds after which a registry that does not answer is no longer a temporary problem
_PATIENCE = 300.0


def report_image_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[Finding]:
    """Report containers in the states ErrImagePull, ImagePullBackOff, ImageInspectError, InvalidImageName or ErrImageNeverPull."""
    for pod, container in list_waiting_containers(snapshot):
        reason = container.waiting.reason
        if reason in {"ErrImagePull", "ImagePullBackOff"}:
            yield _pull_finding(snapshot, pod, container)
        elif reason == "ImageInspectError":  # the runtime cannot look the image up, and the kubelet retries
            message = container.waiting.message or reason
            yield report_message("inspect", snapshot, pod, message, f"Container {container.name} cannot start")
        elif reason in {"InvalidImageName", "ErrImageNeverPull"}:
            yield _report_unusable_image(snapshot, pod, container)


def _report_unusable_image(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> Finding:
    image = repr(quote(_image_of(pod, container)))
    reason = container.waiting.reason
    problem = f"the image {image} is not on its node, and its imagePullPolicy is Never"
    remedy = "Load the image onto the node, or change imagePullPolicy from Never to IfNotPresent."
    if reason == "InvalidImageName":
        problem = f"the container runtime rejects the image {image}"
        remedy = compose_advice(
            "Correct the image name in <<chart-values>>, and put a numeric tag in quotation marks. Then deploy again."
        )
    cause = f"Container {container.name} cannot start: {problem} ({reason})."
    evidence = (container.waiting.message,)
    return locate(snapshot, "Pod", pod).report("POD-IMG-NAME", cause, remedy, evidence=evidence, terminal=True)


#: containerd: remotes/docker, with `ns` if a mirror is asked in place of the registry
_ANSWER = LazyRegex(
    r"unexpected status\b[^:]{0,40}:? https?://(?P<host>[^/\s]+)/\S*?(?:[?&]ns=(?P<registry>[\w.-]+))?: (?P<status>\d{3} [A-Za-z ]*[a-z])"
)


def _describe_answer(answer: re.Match[str]) -> str:
    """What to do if a server was reached, but gave an error in place of the image."""
    if answer["registry"]:
        return (
            f"{answer['host']} is configured as a mirror for {answer['registry']} on the node, and returns {answer['status']}. Repair the mirror, or "
            "remove it from the container runtime's registry settings."
        )
    if answer["status"].startswith("4"):  # the same request would be rejected again
        return (
            f"{answer['host']} rejects the request with {answer['status']}. "
            "Pull the image on another machine to see the registry's reason, or read the registry's log."
        )
    return f"{answer['host']} returns {answer['status']}. Check the registry's status, and try again later."


def _pull_finding(snapshot: ClusterSnapshot, pod: Pod, container: ContainerStatus) -> Finding:
    image = _image_of(pod, container)
    events = _list_pull_errors(snapshot, pod, image)
    texts = [*(event.message for event in events), container.waiting.message]
    message = _choose_pull_message(texts, image)
    explanation, paraphrase = _explain_pull(message, pod, image)
    if explanation.code == "POD-IMG-NOTFOUND":
        explanation = replace(explanation, remedy=_missing_image_remedy(image))
    elif explanation.code == "POD-IMG-AUTH":
        explanation = _explain_login(snapshot, pod, explanation, message)
        paraphrase = "" if _find_missing_pull_secrets(snapshot, pod) else paraphrase  # only the whole cause names them
    waited = age(snapshot, pod.condition("PodScheduled").changed_at)
    # a back-off means that a retry has failed, too
    has_retried = container.waiting.reason == "ImagePullBackOff" or any(event.number("count") > 1 for event in events)
    return locate(snapshot, "Pod", pod).report(
        explanation.code,
        f"Container {container.name} cannot start: the image {quote(image)} cannot be pulled because {explanation.cause}.",
        explanation.remedy,
        severity="warning" if explanation.code == "POD-IMG-TIMEOUT" and waited < _PATIENCE else "error",
        evidence=tuple(dict.fromkeys(quote(text) for text in texts if text))[-3:],
        command=explanation.command or None,
        terminal=explanation.is_final and has_retried,
        facts=Facts(problem=f"The image {quote(image)} cannot be pulled because {paraphrase}." if paraphrase else ""),
    )


def _list_pull_errors(snapshot: ClusterSnapshot, pod: Pod, image: str) -> list[KubeEvent]:
    return [e for e in events_about(snapshot, pod, "Pod") if e.reason == "Failed" and image in e.message]


def _choose_pull_message(texts: Sequence[str], image: str) -> str:
    """The newest text that is known, or else names a cause. The image's name is left out: its words may match a pattern."""
    reasons = [text.replace(image, "IMAGE") if image else text for text in reversed(texts)]
    latest_error = next(filter(_names_cause, reasons), reasons[0])
    return next((text for text in reasons if find_meaning("pull", text)), latest_error)


def _explain_pull(message: str, pod: Pod, image: str) -> tuple[Problem, str]:
    """The problem, and for a known message its cause without the registry's words, which are in the evidence."""
    explain_pull = partial(explain, "pull", message, pod, registry=_registry_of(image))
    explanation = explain_pull()
    is_known = find_meaning("pull", message) is not None
    cause = explanation.cause
    if not is_known:
        cause = f"the node reports an error ({cause})" if _names_cause(message) else "the registry did not send it"
    if explanation.code == "POD-IMG-TIMEOUT" and (answer := _ANSWER.search(message)):
        explanation = replace(explanation, remedy=_describe_answer(answer))
    cause = re.sub(r'(?:Failed to pull|Back-off pulling) image "IMAGE": (?:ErrImagePull: )?', "", cause)
    return replace(explanation, cause=cause), explain_pull(quotes=False).cause if is_known else ""


def _explain_login(snapshot: ClusterSnapshot, pod: Pod, denial: Problem, message: str) -> Problem:
    """Add to a denied image what the pod's pull Secrets tell."""
    advice = denial.remedy  # it knows the names of its shared remedies
    if has_advice(advice, load_advice("unblock-node"), NO_REMEDY):
        return denial
    secrets = ", ".join(_find_missing_pull_secrets(snapshot, pod))
    if secrets:
        return replace(
            denial,
            cause=f"{denial.cause}, and the pod's pull Secret {secrets} does not exist",
            remedy=f"Set `registry` in the preset and deploy again to create the Secret, or create {secrets} yourself.",
            command=kubectl(pod.namespace, "get secrets --field-selector type=kubernetes.io/dockerconfigjson"),
        )
    pull_secrets = pod.spec.parts("imagePullSecrets")
    if pull_secrets:
        return replace(denial, remedy=_rejected_login_remedy(pull_secrets[0].text("name"), message))
    return denial


#: containerd and Docker, if none of the pod's Secrets has an entry for the registry
_ANONYMOUS = LazyRegex(r"anonymous token|no basic auth credentials")


def _rejected_login_remedy(secret: str, message: str) -> str:
    if _ANONYMOUS.search(message):
        return (
            "Check the image's name, because registries also deny access to repositories that do not exist. The node sent no credentials. "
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


def _missing_image_remedy(image: str) -> str:
    """The remedy for an image that the registry does not have. The preset only sets the versions of ledger nodes."""
    repository, _, tag = image.rpartition(":")
    if _NODE_VERSION.match(tag) and not _HELPER.search(repository):
        return "Correct platform.version in the preset, or push the image to the registry. Then deploy again."
    return (
        "Compare the image with the names and tags in the registry. If you manage the registry, push the image to it. "
        "Otherwise, use a registry mirror that has a copy, or a version of the chart with a different image. Then deploy again."
    )


def _names_cause(message: str) -> bool:
    """Whether a message contains more than the kubelet's delay before the next attempt."""
    return bool(message) and ("Back-off" not in message or "ErrImagePull: " in message)


def _registry_of(image: str) -> str:
    """The host in an image's name. Names without one refer to Docker Hub."""
    host, slash, _ = image.partition("/")
    return host if slash and ("." in host or ":" in host or host == "localhost") else "docker.io"


def _image_of(pod: Pod, container: ContainerStatus) -> str:
    return container.image or find_container(pod, container.name).image
