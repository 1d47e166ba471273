"""The releases that Argo CD applies, from its Application objects.

Argo CD renders a chart and applies the objects itself, so Helm has no record of the release.
[argo-cd: docs/user-guide/helm.md, docs/user-guide/resource_tracking.md]
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Mapping
from typing import Any

import yaml

from bevel_tui.plan.running.running_values import RevisionValues, merge_values, nest_value
from bevel_tui.records.argocd import MANAGER
from bevel_tui.records.objects import get_spec

API, KIND = "argoproj.io/v1alpha1", "Application"
#: how an Application calls the cluster that Argo CD itself runs in
IN_CLUSTER = frozenset({"https://kubernetes.default.svc", "in-cluster"})

_LOADER: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)


def application_release(application: Mapping[str, Any]) -> RevisionValues | None:
    """The release that an Application makes; None where it renders no chart. `defaults` are empty: the chart is in Git.

    The chart is called as its folder in the repository. With the path ``.``, as for a chart in an OCI registry, it is
    called as the repository. [argo-cd: docs/user-guide/oci.md]
    """
    spec = get_spec(application)
    source = next(
        (candidate for candidate in _list_sources(spec) if candidate.get("chart") or candidate.get("path")), None
    )
    if source is None:
        return None
    helm = source.get("helm") or {}
    url = str(source.get("repoURL") or "")
    is_packaged = source.get("chart") or (url.startswith("oci://") and posixpath.normpath(source["path"]) == ".")
    chart = str(
        source.get("chart") or posixpath.basename(posixpath.normpath(f"{url}/{source['path']}")).removesuffix(".git")
    )
    revision = str(source.get("targetRevision") or "")
    return RevisionValues(
        name=str(helm.get("releaseName") or application["metadata"]["name"]),
        namespace=str((spec.get("destination") or {}).get("namespace") or "default"),
        chart=chart,
        chart_version=revision if is_packaged and not revision.startswith("sha256:") else "",
        given=_application_values(helm),
        defaults={},
        manager=MANAGER,
    )


def values_files(application: Mapping[str, Any]) -> tuple[str, ...]:
    """Files in the Git repository that hold values of the release, which no cluster tells."""
    sources = _list_sources(get_spec(application))
    return tuple(str(file) for source in sources for file in (source.get("helm") or {}).get("valueFiles") or ())


def _list_sources(spec: Mapping[str, Any]) -> list[Mapping[str, Any]]:
    """With the source hydrator, the chart is in the "dry" source. [argo-cd: docs/user-guide/source-hydrator.md]"""
    dry_source = (spec.get("sourceHydrator") or {}).get("drySource")
    return [dry_source] if dry_source else spec.get("sources") or [spec.get("source") or {}]


def _application_values(helm: Mapping[str, Any]) -> dict[str, Any]:
    """Values in the Application: an object, or a YAML text where there is none, below single parameters."""
    values_document = helm.get("valuesObject")
    if not values_document:
        try:
            values_document = yaml.load(str(helm.get("values") or ""), _LOADER)  # noqa: S506 - a safe loader, in C
        except yaml.YAMLError:
            values_document = None
    values: dict[str, Any] = dict(values_document) if isinstance(values_document, Mapping) else {}
    for parameter in helm.get("parameters") or ():
        name, text = str(parameter.get("name") or ""), str(parameter.get("value") or "")
        if "[" not in name:  # no value that is read here is in a list
            values = merge_values(
                values, nest_value(name, text if parameter.get("forceString") else _parse_parameter(text))
            )
    return values


def _parse_parameter(text: str) -> Any:
    """A text as ``--set`` takes it."""
    if text in ("true", "false"):
        return text == "true"
    return int(text) if re.fullmatch(r"0|-?[1-9]\d*", text) else text
