"""The steps of a Hyperledger Indy network.

Every organization creates the keys of its identities. The founder creates the genesis from the public keys of all
organizations and the addresses of their gateways, so these addresses must be known first. Handoffs copy the genesis
to the other organizations, and all stewards form the pool. Finally, trustees register the endorsers.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.container_changes import (
    BEVEL_ALPINE,
    WITH_TOOLS,
    ContainerChange,
    upgrade_containers,
)
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import (
    Ports,
    founder,
    identify_release,
    is_joining,
    name_account,
    namespace_of,
    place_handoff,
    place_release,
)
from bevel_tui.platforms.common.pod_policy import apply_pod_policy
from bevel_tui.platforms.common.step_ids import handoff_id
from bevel_tui.platforms.indy import expected_objects
from bevel_tui.platforms.indy.expected_objects import GENESIS, KEYS_OF_ONE_RUN, REGISTERED_ONCE
from bevel_tui.platforms.indy.expected_pods import BEHAVIOURS, VERSION
from bevel_tui.platforms.indy.names import indy_roles, releases, trustee_of
from bevel_tui.platforms.indy.node_addresses import StewardAddresses
from bevel_tui.platforms.indy.patches import table
from bevel_tui.platforms.names_and_ports import p2p_ports
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.patches import select_patches
from bevel_tui.records.steps import (
    EarlierForm,
    HandoffStep,
    ObjectRef,
    Produced,
    ReleaseStep,
    Step,
)

behaviours, manifests = BEHAVIOURS, expected_objects.manifests

#: patches that releases of version 0.1.0 do not have
_LATER_PATCHES = frozenset({KEYS_OF_ONE_RUN, REGISTERED_ONCE})
#: its Jobs would install curl from an Ubuntu that has ended, and download kubectl
_KEY_CONTAINERS = {
    "ghcr.io/hyperledger/bevel-indy-key-mgmt": ContainerChange(programs=("kubectl", "curl")),
    BEVEL_ALPINE: WITH_TOOLS,
}

IMAGES = "ghcr.io/hyperledger"

#: public keys of an identity: chart file -> (suffix of the Secret's name, member of its JSON value)
IDENTITY_FILES = {"did": ("identity-public", "did"), "verkey": ("node-public-verif-keys", "verification-key")}
STEWARD_FILES = {
    **IDENTITY_FILES,
    "blspop": ("node-public-bls-keys", "bls-key-pop"),
    "blspub": ("node-public-bls-keys", "bls-public-key"),
}

#: suffixes of all Secrets of an identity, each with the single key `value`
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


def steps(network: Network, ports: Ports | None = None) -> tuple[Step, ...]:
    """All steps of an Indy network except the gateways'. `ports`: first p2p port by (cluster, namespace, release)."""
    return grown_steps(network, network, ports)


def grown_steps(network: Network, founding: Network, ports: Ports | None = None) -> tuple[Step, ...]:
    """All steps for a pool whose genesis was created for `founding`. Stewards of later organizations join with
    transactions."""
    founders = frozenset(organization.name for organization in founding.organizations)
    planner = _IndyPlanner(network, p2p_ports(network) if ports is None else ports, founders)
    return tuple(step for organization in network.organizations for step in planner.organization(organization))


@dataclass(frozen=True)
class _IndyPlanner:
    """Plans one network. `founders` are the organizations in the genesis."""

    network: Network
    ports: Ports
    founders: frozenset[str]

    def organization(self, organization: Organization) -> Iterator[Step]:
        network = self.network
        yield release_steps.namespace_step(network, organization)
        yield from release_steps.secret_steps(network, organization)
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
                    name = f"{release.name.removesuffix('-endorser-id')}-endorser"
                    yield from self.registration(organization, release, name, "ENDORSER", self.every_steward)
        for joining in self.vouched.get(organization.name, ()):
            for steward in () if self.in_genesis(joining) else self.stewards(joining):
                release = NamedRelease(f"{steward}-id", "identity", "indy-register-identity")
                yield from self.registration(organization, release, steward, "STEWARD", self.first_stewards)

    # ------------------------------------------------------------ names and responsibilities

    @cached_property
    def named(self) -> dict[str, tuple[NamedRelease, ...]]:
        """The releases of every organization, by its name."""
        return {o.name: releases(self.network, o) for o in self.network.organizations}

    @cached_property
    def places(self) -> StewardAddresses:
        return StewardAddresses(self.network, self.ports)

    def stewards(self, organization: Organization) -> tuple[str, ...]:
        """The identities of an organization's stewards, which are also the names of their releases."""
        return tuple(r.name for r in self.named[organization.name] if r.role == "steward")

    @cached_property
    def vouched(self) -> dict[str, list[Organization]]:
        """The organizations for whose stewards and endorser a trustee is responsible, by the trustee's organization."""
        organizations_by_trustee: dict[str, list[Organization]] = {}
        for organization in self.network.organizations:
            organizations_by_trustee.setdefault(trustee_of(self.network, organization).name, []).append(organization)
        return organizations_by_trustee

    def in_genesis(self, organization: Organization) -> bool:
        """Whether the genesis contains an organization's identities."""
        return organization.name in self.founders

    @cached_property
    def first_stewards(self) -> tuple[str, ...]:
        """The steps of the stewards in the genesis."""
        return tuple(self.id(o, n) for o in self.network.organizations if self.in_genesis(o) for n in self.stewards(o))

    @cached_property
    def every_steward(self) -> tuple[str, ...]:
        """The steps of all stewards."""
        return tuple(self.id(o, name) for o in self.network.organizations for name in self.stewards(o))

    def id(self, organization: Organization, release: str) -> str:
        return identify_release(self.network, organization, release)

    def of_role(self, organization: Organization, role: str) -> str:
        """The step of an organization's only release of a role."""
        return self.id(organization, next(r.name for r in self.named[organization.name] if r.role == role))

    def release(
        self, organization: Organization, release: NamedRelease, values: dict[str, object], **more: Any
    ) -> ReleaseStep:
        traits = {table.FOUNDER: organization.name == founder(self.network).name}
        patches = select_patches(table.BY_CHART.get(release.chart, ()), traits)
        step = ReleaseStep(
            **place_release(self.network, organization, release.name),
            chart=release.chart,
            chart_version=VERSION,
            values=shared_chart_values.with_images(
                self.network, values, *(("bevel-vault-mgmt",) if release.role == "keys" else ())
            ),
            patches=(*patches, *release_steps.common_patches(self.network)),
            **more,
        )
        finished = release_steps.finish_step(step, manifests(step), BEHAVIOURS[step.chart])
        if _LATER_PATCHES.intersection(finished.patches):
            # a Job that has run already needs no upgrade for a patch of its script
            earlier_patches = tuple(patch for patch in finished.patches if patch not in _LATER_PATCHES)
            finished = replace(finished, earlier=(EarlierForm(finished.values, earlier_patches),))
        if release.role == "keys" and self.network.has_current_defaults:
            return upgrade_containers(finished, _KEY_CONTAINERS, table.WITH_CONTAINERS[release.chart])
        return finished

    def global_values(
        self, organization: Organization, proxy: Mapping[str, object] | None = None, *, first: bool = False
    ) -> dict[str, object]:
        return shared_chart_values.global_values(
            self.network, organization, platform="indy", account=name_account(self.network), proxy=proxy, first=first
        )

    # ------------------------------------------------------------ keys

    def keys(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        """The keys of all identities of an organization. It is the namespace's first release."""
        name, roles = organization.name, indy_roles(organization)
        stewards = self.stewards(organization)
        trustee, endorser = (
            f"{name}-{role}" if has else "" for role, has in (("trustee", roles.trustee), ("endorser", roles.endorser))
        )
        identities = {
            # set even if empty, because the chart's default is a trustee of Bevel's sample (values.yaml)
            "trustee": trustee,
            "endorser": endorser,
            "stewards": list(stewards),
        }
        everyone = [identity for identity in (trustee, endorser, *stewards) if identity]
        namespace = namespace_of(self.network, organization)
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
            produces=tuple(product for identity in everyone for product in _key_products(namespace, identity)),
        )

    # ------------------------------------------------------------ genesis

    def public_keys(self, target: Organization, release: NamedRelease) -> Iterator[HandoffStep]:
        """Copy the public keys of every trustee and steward to the founder."""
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
        """One handoff for each chart file. It copies one member of a Secret that contains only public keys."""
        namespace = namespace_of(self.network, source)
        for file, (secret, member) in files.items():
            yield HandoffStep(
                id=handoff_id(f"{identity}-{file}", source.name, release if release != "genesis" else target.name),
                **place_handoff(self.network, source, target),
                needs=(self.of_role(source, "keys"),),
                estimate=0.1,
                source=ObjectRef("v1", "Secret", f"{identity}-{secret}", namespace),
                key="value",
                member=member,
                target_step=self.id(target, release),
                target_file=f"files/{identity}-{file}.json",
                policy="frozen",
            )

    def genesis_handoffs(self, target: Organization, release: NamedRelease) -> tuple[HandoffStep, ...]:
        """Copy the founder's genesis to another organization. They are frozen, because a genesis never changes."""
        source = founder(self.network)
        namespace = namespace_of(self.network, source)
        return tuple(
            HandoffStep(
                id=handoff_id(key.replace("_", "-"), source.name, target.name),
                **place_handoff(self.network, source, target),
                needs=(self.of_role(source, "genesis"),),
                estimate=0.1,
                source=ObjectRef("v1", "ConfigMap", name, namespace),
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
        namespace = namespace_of(network, organization)
        settings: dict[str, object] = {
            # kept with the keys; a later genesis Job accepts it (GENESIS_ONCE)
            "removeGenesisOnDelete": False,
            "secondaryGenesis": not primary,
        }
        needs, products = [self.of_role(organization, "keys")], []
        if primary:
            founders = [owner for owner in network.organizations if self.in_genesis(owner)]
            settings["trustees"] = [self.trustee(owner) for owner in founders if indy_roles(owner).trustee]
            needs += self.places.address_needs(founders)
            for name, key in GENESIS.items():
                products.append(Produced(ObjectRef("v1", "ConfigMap", name, namespace), (key,), keep=True))
        return self.release(
            organization,
            release,
            {"global": self.global_values(organization), "settings": settings},
            needs=(*needs, *(handoff.id for handoff in handoffs)),
            files=_list_files(handoffs),
            produces=tuple(products),
        )

    def trustee(self, organization: Organization) -> dict[str, object]:
        """A trustee in the genesis, with the stewards for which it is responsible."""
        return {
            "name": f"{organization.name}-trustee",
            "stewards": [
                {
                    "name": name,
                    "publicIp": self.places.public_ip(steward),
                    "nodePort": self.places.outer_ports(steward, name)[0],
                    "clientPort": self.places.outer_ports(steward, name)[1],
                }
                for steward in self.vouched.get(organization.name, ())
                if self.in_genesis(steward)
                for name in self.stewards(steward)
            ],
        }

    # ------------------------------------------------------------ stewards

    def steward(self, organization: Organization, release: NamedRelease) -> ReleaseStep:
        network, founder = self.network, self.in_genesis(organization)
        cluster = network.cluster(organization.cluster)
        everything = self.global_values(organization, proxy={"provider": network.gateway.type})
        inner = self.places.inner_ports(organization, release.name)
        outer = self.places.outer_ports(organization, release.name)
        sides = {
            side: {"publicIp": self.places.public_ip(organization), "port": port, "externalPort": external}
            for side, port, external in zip(("node", "client"), inner, outer, strict=True)
        }
        step = self.release(
            organization,
            release,
            {
                # the node reads its keys from Secrets in both vault modes
                "global": {key: value for key, value in everything.items() if key != "vault"},
                "storage": {"keys": "512Mi", "data": "4Gi", **shared_chart_values.storage_values(cluster)},
                "image": {
                    "indyNode": {
                        "repository": f"{IMAGES}/bevel-indy-node",
                        "tag": self.network.platform.read_version(),
                    },
                },
                "settings": {
                    "serviceType": "NodePort" if network.gateway.type == "none" else "ClusterIP",
                    **({} if founder else {"addOrg": True}),
                    **sides,
                },
            },
            needs=(
                self.of_role(organization, "genesis"),
                *release_steps.gateway_needs(network, organization.cluster),
                *(() if founder else self.joining_needs(organization, release)),
            ),
            endpoints=self.places.endpoints(organization, release, recorded=founder),
        )
        return apply_pod_policy(step, token_for=("format-certs",)) if organization.is_closed else step

    def joining_needs(self, organization: Organization, release: NamedRelease) -> tuple[str, ...]:
        """A steward outside the genesis adds its node itself, so it must be registered, and its address must be
        known."""
        registered = self.id(trustee_of(self.network, organization), f"{release.name}-id")
        return (registered, *self.places.address_needs([organization]))

    # ------------------------------------------------------------ endorsers and later stewards

    def registration(
        self, organization: Organization, release: NamedRelease, identity: str, role: str, pool: tuple[str, ...]
    ) -> Iterator[Step]:
        """Register an identity on the ledger, in the trustee's namespace, after the steps in `pool`.

        Handoffs copy the identity's public keys to the trustee.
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


def _key_products(namespace: str, identity: str) -> Iterator[Produced]:
    """The Secrets of an identity, each either public or private. They are kept as long as the ledger."""
    for suffix in PUBLIC_SECRETS:
        yield Produced(ObjectRef("v1", "Secret", f"{identity}-{suffix}", namespace), ("value",), keep=True)
    for suffix in PRIVATE_SECRETS:
        yield Produced(ObjectRef("v1", "Secret", f"{identity}-{suffix}", namespace), ("value",), ("value",), keep=True)


def _list_files(handoffs: tuple[HandoffStep, ...]) -> tuple[str, ...]:
    return tuple(handoff.target_file for handoff in handoffs if handoff.target_file)
