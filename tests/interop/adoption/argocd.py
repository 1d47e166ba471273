"""Argo CD's part: an Application for each release, its chart rendered and applied without Helm's records.

[argo-cd: docs/user-guide/helm.md, docs/user-guide/resource_tracking.md, manifests/crds/application-crd.yaml]
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.plan.chart_manifests import manifests
from bevel_tui.plan.observed.installed_values import merge_values
from bevel_tui.records.steps import ReleaseStep
from tests.interop.adoption.manual_installation import DEFAULTS, HelmUser

API = "argoproj.io/v1alpha1"
_SCHEMA = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
DEFINITION = {
    "apiVersion": "apiextensions.k8s.io/v1",
    "kind": "CustomResourceDefinition",
    "metadata": {"name": "applications.argoproj.io"},
    "spec": {
        "group": "argoproj.io",
        "scope": "Namespaced",
        "names": {
            "plural": "applications",
            "singular": "application",
            "kind": "Application",
            "listKind": "ApplicationList",
        },
        "versions": [{"name": "v1alpha1", "served": True, "storage": True, "schema": _SCHEMA}],
    },
}


class ArgoCdUser(HelmUser):
    """Somebody whose releases are Applications. Argo CD runs in cluster `home`."""

    home = "east"

    async def argocd(self) -> None:
        """``kubectl create namespace argocd``, ``kubectl apply -n argocd -f install.yaml``"""
        await self.namespace(self.home, "argocd")
        await self.box.clients[self.home].create(DEFINITION)

    async def install(self, step: ReleaseStep, files: Mapping[str, bytes] | None = None) -> None:
        """The Application, then what a sync of it does: hooks before all else, pre-delete hooks never."""
        if step.origin != "ledger":
            return await super().install(step, files)
        await self.namespace(step.cluster, str(step.namespace))
        name = f"{step.namespace}-{step.release}"
        await self.box.clients[self.home].create(self._application(name, step))
        client = self.box.clients[step.cluster]
        made = manifests(replace(step, values=merge_values(DEFAULTS.get(step.chart, {}), step.values)))
        hooks = {id(one): one["metadata"].get("annotations", {}).get("helm.sh/hook", "") for one in made}
        for one in sorted(made, key=lambda one: not hooks[id(one)]):
            if "pre-delete" in hooks[id(one)]:
                continue
            meta = one["metadata"]
            kind = f"{one['apiVersion'].rpartition('/')[0]}/{one['kind']}"
            tracking = f"{name}:{kind}:{meta.get('namespace', step.namespace)}/{meta['name']}"
            notes = {**meta.get("annotations", {}), "argocd.argoproj.io/tracking-id": tracking}
            try:
                await client.create({**one, "metadata": {**meta, "annotations": notes}})
            except ApiError as error:
                assert error.status == 409, error
            if hooks[id(one)]:
                await self.ready(step.cluster, str(step.namespace), jobs=True)

    def _application(self, name: str, step: ReleaseStep) -> dict[str, Any]:
        here = step.cluster == self.home
        server = "https://kubernetes.default.svc" if here else self.box.clients[step.cluster].server
        return {
            "apiVersion": API,
            "kind": "Application",
            "metadata": {"name": name, "namespace": "argocd"},
            "spec": {
                "project": "default",
                "source": {
                    "repoURL": "https://git.example.com/us/bevel.git",
                    "targetRevision": "main",
                    "path": f"platforms/hyperledger-besu/charts/{step.chart}",
                    "helm": {"releaseName": step.release, "valuesObject": dict(step.values)},
                },
                "destination": {"server": server, "namespace": step.namespace},
            },
        }
