"""The FLUX-NOTREADY rule, for HelmReleases, chart sources and Kustomizations that are not ready."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence

from bevel_tui.diagnosis.finding import Pending, cluster_rule, has_no_remedy, locate
from bevel_tui.diagnosis.lazy_regex import LazyRegex
from bevel_tui.diagnosis.messages.kubernetes_messages import Subject, explain, extract_core_message, find_meaning
from bevel_tui.diagnosis.object_fields import identify_object, quote
from bevel_tui.kubernetes_objects.kinds import KUSTOMIZE_API
from bevel_tui.records.commands import kubectl
from bevel_tui.records.findings import Facts, FindingDraft
from bevel_tui.records.objects import KubeObject, ObjectReference
from bevel_tui.records.snapshot import ClusterSnapshot
from bevel_tui.records.steps import ObjectRef

_SOURCE_API = "source.toolkit.fluxcd.io/v1"
_KUSTOMIZE = KUSTOMIZE_API.partition("/")[0]
#: reasons that mean a Kustomization is only waiting for other objects
_WAITING = frozenset({"DependencyNotReady", "HealthCheckFailed"})
#: reasons that mean a HelmRelease's chart is unavailable [helm-controller: internal/controller]
_NO_CHART = frozenset({"ArtifactFailed", "HelmChartNotReady", "SourceNotReady"})
_PROGRESS = frozenset({"Progressing", "ProgressingWithRetry", ""})
_EXHAUSTED = "retries exhausted"
_DEPENDENCY = LazyRegex(r"dependency '(?P<release>[^']+)' is not ready")


def identify_helm_release(release: KubeObject) -> tuple[str | None, str]:
    """Return the namespace and name under which Flux installs a HelmRelease [helm-controller: api/v2, GetReleaseName]."""
    target = release.spec.text("targetNamespace")
    default_name = f"{target}-{release.name}" if target else release.name
    return target or release.namespace, release.spec.text("releaseName") or default_name


def list_suspect_sources(release: KubeObject) -> list[ObjectRef]:
    """Return references to the sources that a HelmRelease or Kustomization is waiting for.

    The repository comes first, then the HelmChart. The list is empty if the object is not waiting for a source.
    """
    if release.condition("Ready").reason not in _NO_CHART:
        return []
    spec = release.spec
    sources = []
    source = ObjectReference(spec.part("sourceRef") or spec.part("chartRef") or spec.part("chart", "spec", "sourceRef"))
    if source:
        sources.append(ObjectRef(_SOURCE_API, source.kind, source.name, source.namespace or release.namespace))
    chart_namespace, _, chart_name = release.status.text("helmChart").partition("/")
    if chart_name:
        sources.append(ObjectRef(_SOURCE_API, "HelmChart", chart_name, chart_namespace))
    return sources


def list_kustomizations(snapshot: ClusterSnapshot) -> list[ObjectRef]:
    """Return references to the Kustomizations that apply the networks' HelmReleases."""
    refs = []
    for release in snapshot.of("HelmRelease"):
        owner_name, owner_namespace = (release.labels.get(f"{_KUSTOMIZE}/{key}") for key in ("name", "namespace"))
        if owner_name and snapshot.covers(release.namespace):
            refs.append(ObjectRef(KUSTOMIZE_API, "Kustomization", owner_name, owner_namespace))
    return list(dict.fromkeys(refs))


@cluster_rule
def report_flux_problems(snapshot: ClusterSnapshot, pending: Pending) -> Iterator[FindingDraft]:
    """Report FLUX-NOTREADY for objects with Ready=False, unless they are still progressing.

    If an object's source has failed, the source is reported as the cause.
    """
    for kind in ("Kustomization", "HelmRelease"):
        for obj in filter(has_failed, snapshot.of(kind)):
            ready = obj.condition("Ready")
            if kind == "Kustomization" and (ready.reason in _WAITING or not is_network_kustomization(snapshot, obj)):
                continue
            blames = []
            for source_kind, source in _list_failed_sources(snapshot, obj)[:1]:
                yield _report_failure(snapshot, source_kind, source, ())
                blames.append(identify_object(source_kind, source))
            dependency = _DEPENDENCY.search(ready.message)
            if dependency:
                blames.append(f"{kind}/{dependency['release']}")
            yield _report_failure(snapshot, kind, obj, blames)


def _list_failed_sources(snapshot: ClusterSnapshot, obj: KubeObject) -> list[tuple[str, KubeObject]]:
    sources = ((ref.kind, snapshot.find(ref.kind, ref.namespace, ref.name)) for ref in list_suspect_sources(obj))
    return [(kind, source) for kind, source in sources if source and has_failed(source)]


def is_network_kustomization(snapshot: ClusterSnapshot, kustomization: KubeObject) -> bool:
    """Return whether a Kustomization applies objects that belong to a network.

    If the Kustomization has not applied anything yet, look for a network's namespace in its name or error message.
    """
    identity = (kustomization.namespace, kustomization.name)
    if any((ref.namespace, ref.name) == identity for ref in list_kustomizations(snapshot)):
        return True
    if snapshot.covers(find_target_namespace(kustomization)):
        return True
    if kustomization.spec.flag("targetNamespace"):
        return False
    message = kustomization.condition("Ready").message
    for namespace_name in snapshot.namespaces:
        if f"-{namespace_name}-" in f"-{kustomization.name}-" or re.search(
            rf"\b[A-Z]\w+/{re.escape(namespace_name)}[/ ]", message
        ):
            return True
    return False


def find_target_namespace(kustomization: KubeObject) -> str | None:
    """Return the namespace in which a Kustomization most likely creates its objects."""
    return kustomization.spec.text("targetNamespace") or kustomization.namespace


def has_failed(obj: KubeObject) -> bool:
    """Return whether a Flux object is not ready for any reason other than still being in progress."""
    ready = obj.condition("Ready")
    return ready.is_false and ready.reason not in _PROGRESS


def is_missing_underlying_error(finding: FindingDraft) -> bool:
    """Return whether a HelmRelease finding only shows which step failed, without the underlying error.

    In that case, the error is in the controller's log.
    """
    is_release = (finding.code, finding.kind) == ("FLUX-NOTREADY", "HelmRelease")
    return is_release and has_no_remedy(finding) and ": " not in finding.facts.quotation


def _report_failure(snapshot: ClusterSnapshot, kind: str, obj: KubeObject, blames: Sequence[str]) -> FindingDraft:
    ready = obj.condition("Ready")
    message = ready.message or ready.reason
    # the Ready condition may only show that Flux has stopped retrying
    released = obj.condition("Released")
    if _EXHAUSTED in message and released.is_false:
        message = f"{message}: {released.message}"
    subject: Subject = "release" if kind == "HelmRelease" and not find_meaning("flux", message) else "flux"
    remedy = explain(subject, message, obj, retry="reconcile the HelmRelease").remedy
    if _EXHAUSTED in message:
        remedy += " To make Flux retry, suspend and resume the HelmRelease."
    return locate(snapshot, kind, obj).report(
        "FLUX-NOTREADY",
        f"{kind} {obj.name} is not ready: {quote(extract_core_message(message))}.",
        remedy,
        command=kubectl(obj.namespace, f"describe {kind.lower()} {obj.name}"),
        evidence=(f"{ready.reason}: {message}",),
        blames=blames,
        facts=Facts(quotation=quote(extract_core_message(message))),
    )
