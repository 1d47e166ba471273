"""Common data for planning a Substrate network: releases, handoffs, values, endpoints."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Any

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.container_changes import (
    BEVEL_ALPINE,
    TOOLS_IMAGE,
    WITH_TOOLS,
    ContainerChange,
    upgrade_containers,
)
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import Ports, domain_of, namespace_of, place_handoff, place_release
from bevel_tui.platforms.common.pod_policy import apply_pod_policy
from bevel_tui.platforms.common.step_ids import handoff_id, namespace_id, release_id
from bevel_tui.platforms.substrate import names
from bevel_tui.platforms.substrate.expected_objects import IMAGE, INIT, MOUNTED_KEYS, manifests
from bevel_tui.platforms.substrate.expected_pods import BEHAVIOURS, VERSION
from bevel_tui.platforms.substrate.patches import table
from bevel_tui.platforms.substrate.settings import Substrate
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.patches import select_patches
from bevel_tui.records.steps import Endpoint, HandoffStep, ReleaseStep

#: one ServiceAccount for all releases of a namespace, as in Bevel's sample files
ACCOUNT = "vault-auth"
#: a libp2p peer id (base58 of a multihash) for an Ed25519 key, or for an RSA key of an older IPFS
PEER_ID = r"(?:12D3KooW[1-9A-HJ-NP-Za-km-z]{44}|Qm[1-9A-HJ-NP-Za-km-z]{44})"


@dataclass(frozen=True, slots=True)
class ReleaseBuilder:
    """Creates the steps of one network. `ports`: p2p port by (cluster, namespace, release)."""

    network: Network
    ports: Ports

    @property
    def platform(self) -> Substrate:
        if not isinstance(self.network.platform, Substrate):
            raise TypeError(f"not a Substrate network: {self.network.platform.type}")
        return self.network.platform

    def release(
        self,
        organization: Organization,
        release: NamedRelease,
        needs: tuple[str, ...],
        values: dict[str, object],
        **more: Any,
    ) -> ReleaseStep:
        traits = {table.CLOSED: organization.is_closed, table.PLACED: bool(release_steps.common_patches(self.network))}
        step = ReleaseStep(
            **place_release(self.network, organization, release.name),
            needs=tuple(dict.fromkeys(needs)),
            chart=release.chart,
            chart_version=VERSION,
            values=values,
            patches=select_patches(table.BY_CHART[release.chart], traits),
            **more,
        )
        if organization.is_closed and step.endpoints:
            # only an IPFS node logs in to Vault
            step = apply_pod_policy(
                step, token_for=(INIT,) if release.role == "ipfs" and self.network.vault is not None else ()
            )
        step = release_steps.finish_step(step, manifests(step), BEHAVIOURS[step.chart])
        return _supply_programs(self.network, step) if self.network.has_current_defaults else step

    def handoff(self, what: str, giver: Organization, taker: Organization, **more: Any) -> HandoffStep:
        return HandoffStep(
            id=handoff_id(what, more.pop("source_name", giver.name), taker.name),
            **place_handoff(self.network, giver, taker),
            needs=(*more.pop("needs"), namespace_id(taker.cluster, namespace_of(self.network, taker))),
            estimate=0.2,
            **more,
        )

    def globals(self, organization: Organization, *without: str) -> dict[str, object]:
        """The `global` tree of a chart that does not set up access to Vault. `without` are keys that the chart does
        not read."""
        tree = shared_chart_values.global_values(self.network, organization, platform="substrate", account=ACCOUNT)
        return {key: value for key, value in tree.items() if key not in without}

    def proxy(self, organization: Organization, release: NamedRelease, port: str) -> dict[str, object]:
        """The `proxy` tree, which is outside `global` in these charts."""
        if self.network.gateway.type != "ambassador":
            return {"provider": "none"}
        return {"provider": "ambassador", port: self.port(organization, release)}

    def port(self, organization: Organization, release: NamedRelease) -> int:
        return self.ports[organization.cluster, namespace_of(self.network, organization), release.name]

    def domain(self, organization: Organization) -> str:
        return domain_of(self.network, organization) or ""

    def endpoint(
        self, organization: Organization, release: NamedRelease, service: str, backend: int, rpc: str | None = None
    ) -> Endpoint:
        """The p2p endpoint of a node. Its other ports are not exposed, because its RPC methods are unsafe.

        `rpc` is the Service for JSON-RPC inside the cluster, if there is one.
        """
        namespace = namespace_of(self.network, organization)
        exposed = self.network.gateway.type == "ambassador"
        local = f"{service}.{namespace}"
        return Endpoint(
            id=f"{release_id(organization.cluster, namespace, release.name)}/p2p",
            cluster=organization.cluster,
            organization=organization.name,
            release=release.name,
            host=f"{names.host_label(release)}.{self.domain(organization)}"
            if exposed
            else f"{local}.svc.cluster.local",
            port=self.port(organization, release) if exposed else backend,
            protocol="tcp",
            probe="tcp",
            service=f"{local}:{backend}",
            exposed=exposed,
            health=None if rpc is None else f"{rpc}.{namespace}:{names.RPC_PORT}",
        )


def _supply_programs(network: Network, step: ReleaseStep) -> ReleaseStep:
    """Return a finished step whose containers get their programs from `TOOLS_IMAGE`.

    Bevel's scripts install them at every start, from a Debian release that is no longer supported. Only Vault's own
    program is still downloaded.
    """
    patches = table.WITH_CONTAINERS[step.chart]
    if step.chart == "dscp-ipfs-node":
        return upgrade_containers(step, {INIT: ContainerChange(image=TOOLS_IMAGE)}, patches)
    programs = ["jq", "curl"]
    if MOUNTED_KEYS not in step.patches:
        programs.append("kubectl")
    if step.chart == "substrate-genesis" and network.vault is not None:
        programs.append("unzip")
    changes = {IMAGE: ContainerChange(programs=tuple(programs)), BEVEL_ALPINE: WITH_TOOLS}
    return upgrade_containers(step, changes, patches)
