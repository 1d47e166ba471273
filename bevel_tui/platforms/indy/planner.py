"""Plan the deployment steps of a Hyperledger Indy network.

Every organization creates the keys for its identities. The founder builds the genesis from all organizations' public
keys and gateway addresses, so those addresses must be known first. Handoffs copy the genesis to the other
organizations, and the stewards then form the pool. Finally, the trustees register the endorsers.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from dataclasses import replace
from functools import cached_property
from typing import Any

from bevel_tui.charts.patches import select_patches
from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.container_changes import BEVEL_ALPINE, WITH_TOOLS, ContainerChange, change_containers
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import founder, is_joining, place_handoff
from bevel_tui.platforms.common.pod_policy import apply_pod_policy
from bevel_tui.platforms.common.step_ids import address_step_id, handoff_id
from bevel_tui.platforms.indy import expected_objects
from bevel_tui.platforms.indy.expected_objects import GENESIS
from bevel_tui.platforms.indy.expected_pods import BEHAVIOURS
from bevel_tui.platforms.indy.names import CLIENTS, INNER_PORTS, indy_roles, releases, trustee_of
from bevel_tui.platforms.indy.patches import table
from bevel_tui.platforms.network_planner import NetworkPlanner
from bevel_tui.records.network import Organization
from bevel_tui.records.steps import ClusterFact, Endpoint, HandoffStep, Produced, Recorded, ReleaseStep, Step

behaviours = BEHAVIOURS
manifests = expected_objects.manifests

#: the key chart's Jobs would otherwise install curl from an end-of-life Ubuntu release, and download kubectl
_KEY_CONTAINERS = {
    "ghcr.io/hyperledger/bevel-indy-key-mgmt": ContainerChange(programs=("kubectl", "curl")),
    BEVEL_ALPINE: WITH_TOOLS,
}

IMAGES = "ghcr.io/hyperledger"

#: an identity's public keys: chart file -> (suffix of the Secret's name, field in its JSON value)
IDENTITY_FILES = {"did": ("identity-public", "did"), "verkey": ("node-public-verif-keys", "verification-key")}
STEWARD_FILES = {
    **IDENTITY_FILES,
    "blspop": ("node-public-bls-keys", "bls-key-pop"),
    "blspub": ("node-public-bls-keys", "bls-public-key"),
}

#: the name suffixes of an identity's Secrets, each of which has the single data key `value`
PUBLIC_SECRETS = (
    "identity-public",
    *(f"node-public-{what}-keys" for what in ("public", "verif", "bls")),
    *(f"client-public-{what}-keys" for what in ("public", "verif")),
)
PRIVATE_SECRETS = (
    "identity-private",
    *(f"node-private-{what}-keys" for what in ("private", "sig", "bls")),
    *(f"client-private-{what}-keys" for what in ("private", "sig")),
)


class _IndyPlanner(NetworkPlanner):
    """Plans an Indy network. Stewards of organizations that are not in the genesis join through transactions."""

    name = "indy"
    behaviours = BEHAVIOURS
    manifests = staticmethod(expected_objects.manifests)

    def plan_organization(self, organization: Organization) -> Iterator[Step]:
        network = self.network
        for release in self.named[organization.name]:
            match release.role:
                case "keys":
                    yield self.keys(organization, release)
                case "genesis":
                    hand_over = self.genesis_handoffs if is_joining(network, organization) else self.public_keys
                    handoffs = tuple(hand_over(organization, release))
                    yield from (*handoffs, self.genesis(organization, release, handoffs))
                case "steward":
                    yield self.steward(organization, release)
                case _:
                    pool = self.steward_ids(network.organizations)
                    name = f"{release.name.removesuffix('-endorser-id')}-endorser"
                    yield from self.registration(organization, release, name, "ENDORSER", pool)
        for joining in self.organizations_by_trustee.get(organization.name, ()):
            for steward in () if self.in_genesis(joining) else self.stewards(joining):
                release = NamedRelease(f"{steward}-id", "identity", "indy-register-identity")
                pool = self.steward_ids(filter(self.in_genesis, network.organizations))
                yield from self.registration(organization, release, steward, "STEWARD", pool)

    # ------------------------------------------------------------ names and responsibilities

    @cached_property
    def named(self) -> dict[str, tuple[NamedRelease, ...]]:
        """Each organization's releases, keyed by organization name."""
        return {o.name: releases(self.network, o) for o in self.network.organizations}

    def stewards(self, organization: Organization) -> tuple[str, ...]:
        """Return the identities of an organization's stewards, which are also their release names."""
        return tuple(r.name for r in self.named[organization.name] if r.role == "steward")

    @cached_property
    def organizations_by_trustee(self) -> dict[str, list[Organization]]:
        """The organizations that each trustee is responsible for, keyed by the name of the trustee's organization."""
        groups: dict[str, list[Organization]] = {}
        for organization in self.network.organizations:
            groups.setdefault(trustee_of(self.network, organization).name, []).append(organization)
        return groups

    def in_genesis(self, organization: Organization) -> bool:
        """Return whether the genesis contains an organization's identities."""
        return any(member.name == organization.name for member in self.founding.organizations)

    def steward_ids(self, organizations: Iterable[Organization]) -> tuple[str, ...]:
        """Return the step IDs of these organizations' stewards."""
        return tuple(self.id(owner, name) for owner in organizations for name in self.stewards(owner))

    def of_role(self, organization: Organization, role: str) -> str:
        """Return the step ID of an organization's only release with the given role."""
        return self.id(organization, next(r.name for r in self.named[organization.name] if r.role == role))

    def release(
        self, organization: Organization, release: NamedRelease, values: dict[str, object], **more: Any
    ) -> ReleaseStep:
        traits = {
            table.FOUNDER: organization.name == founder(self.network).name,
            table.CURRENT_DEFAULTS: self.network.has_current_defaults,
        }
        patches = select_patches(table.BY_CHART.get(release.chart, ()), traits)
        patches += release_steps.common_patches(self.network)
        sub_charts = ("bevel-vault-mgmt",) if release.role == "keys" else ()
        values = shared_chart_values.with_images(self.network, values, *sub_charts)
        step = self.start_step(organization, release, values=values, patches=patches, **more)
        if release.role == "keys" and self.network.has_current_defaults:
            step = change_containers(step, _KEY_CONTAINERS)
        return self.finish_step(step)

    # ------------------------------------------------------------ keys

    def keys(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        """Return the step that creates the keys for an organization's identities.

        It is the namespace's first release.
        """
        name = organization.name
        roles = indy_roles(organization)
        stewards = self.stewards(organization)
        trustee, endorser = (
            f"{name}-{role}" if has else "" for role, has in (("trustee", roles.trustee), ("endorser", roles.endorser))
        )
        identities = {
            # set even if empty, because the chart defaults to Bevel's sample trustee (values.yaml)
            "trustee": trustee,
            "endorser": endorser,
            "stewards": list(stewards),
        }
        all_identities = [identity for identity in (trustee, endorser, *stewards) if identity]
        return self.release(
            organization,
            release,
            {
                "global": self.global_values(organization, first=True),
                "image": {"keyUtils": f"{IMAGES}/bevel-indy-key-mgmt:{self.network.platform.read_version()}"},
                # keys and ledger belong together, so both are deleted only with --purge-data
                "settings": {"removeKeysOnDelete": False, "identities": identities},
            },
            needs=release_steps.first_needs(self.network, organization),
            produces=tuple(
                product for identity in all_identities for product in self.key_products(organization, identity)
            ),
        )

    def key_products(self, organization: Organization, identity: str) -> Iterator[Produced]:
        """Yield an identity's public and private Secrets, which are retained for as long as the ledger exists."""
        for suffix in (*PUBLIC_SECRETS, *PRIVATE_SECRETS):
            private = ("value",) if suffix in PRIVATE_SECRETS else ()
            yield Produced(self.locate(organization, "Secret", f"{identity}-{suffix}"), ("value",), private, keep=True)

    # ------------------------------------------------------------ genesis

    def public_keys(self, target: Organization, release: NamedRelease) -> Iterator[HandoffStep]:
        """Yield the handoffs that copy the public keys of every trustee and steward to the founder."""
        for source in filter(self.in_genesis, self.network.organizations):
            if indy_roles(source).trustee:
                yield from self.identity(source, f"{source.name}-trustee", IDENTITY_FILES, target, release.name)
            for steward in self.stewards(source):
                yield from self.identity(source, steward, STEWARD_FILES, target, release.name)

    def identity(
        self,
        source: Organization,
        identity: str,
        files: Mapping[str, tuple[str, str]],
        target: Organization,
        release: str,
    ) -> Iterator[HandoffStep]:
        """Yield one handoff per chart file, each copying one field from a Secret that only contains public keys."""
        for file, (secret, member) in files.items():
            yield HandoffStep(
                id=handoff_id(f"{identity}-{file}", source.name, release if release != "genesis" else target.name),
                **place_handoff(self.network, source, target),
                needs=(self.of_role(source, "keys"),),
                estimate=0.1,
                source=self.locate(source, "Secret", f"{identity}-{secret}"),
                key="value",
                member=member,
                target_step=self.id(target, release),
                target_file=f"files/{identity}-{file}.json",
                policy="frozen",
            )

    def genesis_handoffs(self, target: Organization, release: NamedRelease) -> tuple[HandoffStep, ...]:
        """Return the handoffs that copy the founder's genesis to `target`.

        The copies are frozen (never refreshed), because a genesis never changes.
        """
        source = founder(self.network)
        return tuple(
            HandoffStep(
                id=handoff_id(key.replace("_", "-"), source.name, target.name),
                **place_handoff(self.network, source, target),
                needs=(self.of_role(source, "genesis"),),
                estimate=0.1,
                source=self.locate(source, "ConfigMap", name),
                key=key,
                target_step=self.id(target, release.name),
                target_file=f"files/{key}.json",
                policy="frozen",
            )
            for name, key in GENESIS.items()
        )

    def genesis(
        self, organization: Organization, release: NamedRelease, handoffs: tuple[HandoffStep, ...]
    ) -> ReleaseStep:
        network = self.network
        primary = organization.name == founder(network).name
        settings: dict[str, object] = {
            # retained along with the keys; a later genesis Job accepts it (GENESIS_ONCE)
            "removeGenesisOnDelete": False,
            "secondaryGenesis": not primary,
        }
        needs = [self.of_role(organization, "keys")]
        products = []
        if primary:
            founders = [owner for owner in network.organizations if self.in_genesis(owner)]
            settings["trustees"] = [self.trustee(owner) for owner in founders if indy_roles(owner).trustee]
            needs += self.address_needs(founders)
            for name, key in GENESIS.items():
                products.append(Produced(self.locate(organization, "ConfigMap", name), (key,), keep=True))
        return self.release(
            organization,
            release,
            {"global": self.global_values(organization), "settings": settings},
            needs=(*needs, *(handoff.id for handoff in handoffs)),
            files=_list_files(handoffs),
            produces=tuple(products),
        )

    def trustee(self, organization: Organization) -> dict[str, object]:
        """Return the genesis values for a trustee and the stewards it is responsible for."""
        return {
            "name": f"{organization.name}-trustee",
            "stewards": [
                {
                    "name": name,
                    "publicIp": self.public_ip(steward),
                    "nodePort": self.find_port(steward, name),
                    "clientPort": self.find_port(steward, name) + 1,
                }
                for steward in self.organizations_by_trustee.get(organization.name, ())
                if self.in_genesis(steward)
                for name in self.stewards(steward)
            ],
        }

    # ------------------------------------------------------------ stewards

    def steward(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        network = self.network
        founder = self.in_genesis(organization)
        global_tree = self.global_values(organization, proxy={"provider": network.gateway.type})
        sides = {
            side: {"publicIp": self.public_ip(organization), "port": inner, "externalPort": outer}
            for side, inner, outer in self.list_ports(organization, release.name)
        }
        image = {"repository": f"{IMAGES}/bevel-indy-node", "tag": network.platform.read_version()}
        step = self.release(
            organization,
            release,
            {
                # the node reads its keys from Secrets in both vault modes
                "global": {key: value for key, value in global_tree.items() if key != "vault"},
                "storage": self.storage_values(organization, keys="512Mi", data="4Gi"),
                "image": {"indyNode": image},
                "settings": {
                    "serviceType": "ClusterIP" if self.exposed else "NodePort",
                    **({} if founder else {"addOrg": True}),
                    **sides,
                },
            },
            needs=(
                self.of_role(organization, "genesis"),
                *release_steps.gateway_needs(network, organization.cluster),
                *(() if founder else self.joining_needs(organization, release)),
            ),
            endpoints=tuple(self.endpoints(organization, release.name)),
        )
        return apply_pod_policy(step, token_for=("format-certs",)) if organization.is_closed else step

    def joining_needs(self, organization: Organization, release: NamedRelease) -> tuple[str, ...]:
        """Return the extra dependencies of a steward that is not in the genesis.

        It adds its own node to the pool, so it must already be registered and its address must be known.
        """
        registered = self.id(trustee_of(self.network, organization), f"{release.name}-id")
        return (registered, *self.address_needs([organization]))

    # ------------------------------------------------------------ addresses (IP only, two ports per steward)

    def public_ip(self, organization: Organization) -> str | ClusterFact:
        """Return the IP address of an organization's stewards.

        If the preset has no address, return a `ClusterFact`, so that the address is looked up in the cluster.
        """
        fact = ClusterFact("gateway-address" if self.exposed else "node-address", cluster=organization.cluster)
        cluster = self.network.cluster(organization.cluster)
        return cluster.public_ip or cluster.gateway_address or fact

    def address_needs(self, organizations: Iterable[Organization]) -> tuple[str, ...]:
        """Return the IDs of the steps that look up the gateway addresses for these organizations' stewards."""
        if not self.exposed:
            return ()
        clusters = (self.network.cluster(o.cluster) for o in organizations if indy_roles(o).stewards)
        return tuple(dict.fromkeys(address_step_id(c.name) for c in clusters if c.public_ip is None))

    def list_ports(self, organization: Organization, steward: str) -> Iterator[tuple[str, int, int]]:
        """Yield (side, Service port, external port) for a steward's node port and client port.

        The external port is on the gateway. Without a gateway, it is on the Kubernetes nodes and equals the Service
        port (README, values/noproxy-and-novault).
        """
        for outer, (side, inner) in enumerate(INNER_PORTS.items(), self.find_port(organization, steward)):
            yield side, inner if self.exposed else outer, outer

    def endpoints(self, organization: Organization, steward: str) -> Iterator[Endpoint]:
        """Yield a steward's two raw TCP endpoints.

        Its public key comes from the genesis, or from its own Secret if it joined later.
        """
        genesis = (self.locate(organization, "ConfigMap", "ptg"), GENESIS["ptg"])
        own_key = (self.locate(organization, "Secret", f"{steward}-node-public-verif-keys"), "value")
        is_recorded = self.in_genesis(organization)
        key = genesis if is_recorded else own_key
        ip = self.public_ip(organization)
        host = ip if isinstance(ip, str) else f"<{'gateway' if self.exposed else 'a node'} of {organization.cluster}>"
        for side, inner, outer in self.list_ports(organization, steward):
            recorded = Recorded(*genesis, steward, "txn.data.data.alias", f"txn.data.data.{side}_ip")
            yield replace(
                self.describe_endpoint(organization, steward, side, (steward, inner), (host, outer)),
                probe=CLIENTS if side == "client" else "zmq",
                trust=key if side == "client" else None,
                address=None if isinstance(ip, str) else ip,
                recorded=recorded if is_recorded else None,
                node_port=not self.exposed,
            )

    # ------------------------------------------------------------ endorsers and later stewards

    def registration(
        self, organization: Organization, release: NamedRelease, identity: str, role: str, pool: tuple[str, ...]
    ) -> Iterator[Step]:
        """Yield the steps that register an identity from the trustee's namespace, once the steps in `pool` are done.

        They include the handoffs that copy the identity's public keys to the trustee.
        """
        source = next(o for o in self.network.organizations if identity in (f"{o.name}-endorser", *self.stewards(o)))
        handoffs = tuple(self.identity(source, identity, IDENTITY_FILES, organization, release.name))
        yield from handoffs
        placed = shared_chart_values.placement_values(self.network)
        yield self.release(
            organization,
            release,
            {
                **({"global": {"placement": placed}} if placed else {}),
                "admin": f"{organization.name}-trustee",
                "newIdentity": {"name": identity, "role": role},
            },
            needs=(self.of_role(organization, "genesis"), *(h.id for h in handoffs), *pool),
            files=_list_files(handoffs),
        )


steps = _IndyPlanner.plan


def _list_files(handoffs: tuple[HandoffStep, ...]) -> tuple[str, ...]:
    return tuple(handoff.target_file for handoff in handoffs if handoff.target_file)
