"""Charts of the gateways: names, pinned versions, public sources and licences.

The planner, `clusters.helm.chart_sources` and `plan` all use this table. Sources of the entries:

* haproxy-ingress 0.14.6 is the archive that Bevel v1.3.0 bundles (``platforms/shared/charts/haproxy-ingress``). Its
  Chart.yaml names the project of the public repository.
* haproxy-ingress 0.16.1: tag 0.16.1 of github.com/haproxy-ingress/charts. Its HAProxy 2.8 is maintained until 2028.
* Emissary-ingress 4.1.0: tag v4.1.0 of github.com/emissary-ingress/emissary (``charts/``, ``build-aux/charts.mk``;
  CHANGELOG 4.0: charts only in GitHub's registry, chart and app share one version). The former owner's site published
  the 3.x charts. 4.x serves the same ``getambassador.io/v3alpha1`` objects that Bevel's charts render, without a
  conversion webhook, for amd64 and arm64.
* Edge Stack 8.7.2 (app 3.7.2) is the version in Bevel's role ``setup/edge-stack``; source: branch rel/v3.7.2 of
  github.com/datawire/edge-stack. No chart has its CRDs: Bevel applies a file.
"""

from __future__ import annotations

from dataclasses import dataclass, replace


@dataclass(frozen=True, slots=True)
class GatewayChart:
    """One chart. `name` is the bare name in Chart.yaml. Exactly one of `repository`, `oci` and `manifest` is set.

    `oci` is the parent of the chart (``<oci>/<name>:<version>``). `manifest` is the path of a file with plain manifests
    in a Bevel checkout. They are installed as one release, because no chart of them is published.
    """

    name: str
    version: str
    licence: str
    repository: str | None = None
    oci: str | None = None
    manifest: str | None = None


HAPROXY = GatewayChart("haproxy-ingress", "0.14.6", "Apache-2.0", repository="https://haproxy-ingress.github.io/charts")
#: for networks with the current defaults
CURRENT_HAPROXY = replace(HAPROXY, version="0.16.1")
EMISSARY_CRDS = GatewayChart("emissary-crds-chart", "4.1.0", "Apache-2.0", oci="oci://ghcr.io/emissary-ingress")
EMISSARY = GatewayChart("emissary-ingress", "4.1.0", "Apache-2.0", oci="oci://ghcr.io/emissary-ingress")
EDGE_STACK_CRDS = GatewayChart(
    "edge-stack-crds",
    "3.7.2",
    "proprietary",
    manifest="platforms/shared/configuration/roles/setup/edge-stack/templates/aes-crds.yaml",
)
EDGE_STACK = GatewayChart("edge-stack", "8.7.2", "proprietary", repository="https://app.getambassador.io")

#: tag external-dns-helm-chart-1.21.1 of github.com/kubernetes-sigs/external-dns; the app is 0.21.0
EXTERNAL_DNS_CHART = GatewayChart(
    "external-dns", "1.21.1", "Apache-2.0", repository="https://kubernetes-sigs.github.io/external-dns/"
)

#: by bare chart name; charts of origin ``own`` are missing here and come from `gateways.registry.manifests`
CHARTS: dict[str, GatewayChart] = {
    chart.name: chart for chart in (HAPROXY, EMISSARY_CRDS, EMISSARY, EDGE_STACK_CRDS, EDGE_STACK, EXTERNAL_DNS_CHART)
}
