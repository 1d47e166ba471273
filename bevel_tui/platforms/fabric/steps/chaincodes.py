"""Steps for the chaincodes of a Fabric network: installation, approvals, commit, first call.

The charts have version 1.0.0 and read keys from Vault at paths that no chart of v1.3.0 writes. Patches mount Secrets
instead, with and without Vault.

For a chaincode that runs as a server, peers install a package with its address instead of source code (Fabric's
documentation, "Running Chaincode as an External Service"). This module builds the package, byte for byte equal on
every machine, because its hash is part of the chaincode's id, which the server and the approvals need.
"""

from __future__ import annotations

import base64
import functools
import hashlib
import json
import struct
import tarfile
import zlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Any

from bevel_tui.platforms.common import release_steps, shared_chart_values
from bevel_tui.platforms.common.computed_once import compute_once
from bevel_tui.platforms.common.naming import NamedRelease
from bevel_tui.platforms.common.organizations import find_organization
from bevel_tui.platforms.common.pod_policy import exempt_from_mirror
from bevel_tui.platforms.common.service_names import choose_service_suffix
from bevel_tui.platforms.fabric.chart_facts import TOOLS_IMAGE, invoke_arguments, list_admin_msp_items
from bevel_tui.platforms.fabric.definitions.collections import format_collections
from bevel_tui.platforms.fabric.exposure.password_steps import restrict_pods
from bevel_tui.platforms.fabric.images import chart_version
from bevel_tui.platforms.fabric.names import (
    abbreviate_channel,
    chaincodes,
    list_stated_ids,
    releases_by_role,
    split_by_channel,
)
from bevel_tui.platforms.fabric.patches import table
from bevel_tui.platforms.fabric.settings import INDEX_FOLDER, Chaincode
from bevel_tui.platforms.fabric.steps.release_builder import ACCOUNT, OLD_VERSION, FabricView, msp_id
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import Object
from bevel_tui.records.steps import Expected, HandoffStep, ObjectRef, ReleaseStep, SecretStep, Step


@dataclass(frozen=True, slots=True)
class Package:
    """A package. `id` is ``<label>:<hash>``, as peers compute it from `content`."""

    label: str
    content: bytes

    @property
    def id(self) -> str:
        """The id of the installed package at a peer."""
        return f"{self.label}:{hashlib.sha256(self.content).hexdigest()}"


@functools.lru_cache(maxsize=64)  # a server and its installations need the same one
def make_external_package(name: str, version: str, address: str, indexes: tuple[tuple[str, str], ...] = ()) -> Package:
    """The package for a chaincode server at `address` (host:port), without TLS. `indexes` are paths and texts."""
    label = f"{name}_{version}"
    connection = json.dumps({"address": address, "dial_timeout": "10s", "tls_required": False})
    index_files = {INDEX_FOLDER + path: text.encode() for path, text in sorted(indexes)}
    code = _pack_files({"connection.json": connection.encode(), **index_files})
    metadata = json.dumps({"label": label, "type": "ccaas"}).encode()
    return Package(label, _pack_files({"metadata.json": metadata, "code.tar.gz": code}))


@functools.cache
def _make_tar_header(name: str, size: int) -> bytes:
    entry = tarfile.TarInfo(name)
    entry.size = size
    entry.mode = 0o644
    return entry.tobuf(tarfile.USTAR_FORMAT)


def _pack_files(files: dict[str, bytes]) -> bytes:
    """A tar archive in gzip without compression, because compressors differ between machines."""
    data = b""
    for name, content in files.items():
        data += _make_tar_header(name, len(content)) + content + bytes(-len(content) % tarfile.BLOCKSIZE)
    data += bytes(2 * tarfile.BLOCKSIZE)
    blocks = [data[start : start + 0xFFFF] for start in range(0, len(data), 0xFFFF)]
    stored = b"".join(
        struct.pack("<BHH", block is blocks[-1], len(block), len(block) ^ 0xFFFF) + block for block in blocks
    )
    header = b"\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\xff"
    return header + stored + struct.pack("<II", zlib.crc32(data), len(data) & 0xFFFFFFFF)


def _describe_channel(chaincode: Chaincode, channel: str) -> dict[str, str]:
    """The value ``channel`` of a chaincode's Job. The Jobs for its first channel do not have that in their names."""
    abbreviation = abbreviate_channel(channel, chaincode.name)
    if channel in (abbreviation, chaincode.channels[0]):
        return {"name": channel}
    return {"name": channel, "abbreviation": abbreviation}


@compute_once
def releases_of(network: Network, organization: Organization) -> Mapping[str, Mapping[str, Sequence[NamedRelease]]]:
    """The releases of an organization's chaincodes: chaincode -> server, install, approve, commit or invoke -> releases."""
    releases: dict[str, dict[str, list[NamedRelease]]] = {}
    for release in releases_by_role(network, organization).get("chaincode", ()):
        role = "server" if release.chart == "fabric-external-chaincode" else release.chart.rsplit("-", 1)[1]
        releases.setdefault(release.chaincode or "", {}).setdefault(role, []).append(release)
    return releases


@dataclass(frozen=True, slots=True)
class Chaincodes(FabricView):
    """Plans the chaincodes' steps after those of the channels."""

    #: the first step of each release; other organizations have the same release in their namespaces
    _first_steps: dict[NamedRelease, ReleaseStep] = field(default_factory=dict, init=False, repr=False, compare=False)
    #: values that an organization's chaincodes have in common, by its name and its peer's
    _common_values: dict[tuple[str, str], dict[str, object]] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )
    #: handoffs of TLS CA certificates, which all chaincodes share, by the names of source and target
    _authorities: dict[tuple[str, str], HandoffStep] = field(
        default_factory=dict, init=False, repr=False, compare=False
    )

    def steps(self) -> list[Step]:
        planned: dict[str, Step] = {}
        for chaincode in chaincodes(self.network):
            for step in self.lifecycle(chaincode):
                planned.setdefault(step.id, step)  # handed-over CAs may serve several chaincodes
        return list(planned.values())

    def lifecycle(self, chaincode: Chaincode) -> list[Step]:
        """Each organization runs and installs a chaincode once, and approves it on each of its channels."""
        planned: list[Step] = []
        approvals: dict[str | None, list[str]] = {}
        servers: dict[str, str] = {}
        for organization in self.members(chaincode):
            secret = self.credentials(organization, chaincode)
            planned += [secret] if secret else []
            releases = releases_of(self.network, organization)[chaincode.name]
            installs: list[ReleaseStep] = []
            for release in releases["install"]:
                installs.append(self.install(organization, chaincode, release, installs, secret))
            own_approvals = {r.channel: self.approve(organization, chaincode, r, installs) for r in releases["approve"]}
            for channel, approval in own_approvals.items():
                approvals.setdefault(channel, []).append(approval.id)
            for release in releases.get("server", ()):
                server = self.server(organization, chaincode, release)
                # calls fail from its replacement until the commit, so it is replaced when Fabric has taken the approval
                server = replace(server, needs=(*server.needs, *(step.id for step in own_approvals.values())))
                servers[organization.name] = server.id
                planned.append(server)
            planned += [*installs, *own_approvals.values()]
        for definition in split_by_channel(self.network, chaincode):
            planned += self.commit(definition, approvals[definition.channel], servers)
        return planned

    def members(self, chaincode: Chaincode) -> list[Organization]:
        """The organizations that run a chaincode, in the order of the preset."""
        return [o for o in self.network.organizations if o.name in chaincode.organizations]

    def commit(self, definition: Chaincode, approvals: Sequence[str], servers: Mapping[str, str]) -> list[Step]:
        """The commit and the first call on one channel. `servers` are steps by organization."""
        members = self.members(definition)
        committer = find_organization(self.network, definition.organizations[0])
        releases = releases_of(self.network, committer)[definition.name]
        authorities = [self.authority(o, committer) for o in members if o.name != committer.name]
        running = tuple(servers[member.name] for member in members if member.name in servers)
        # an image may not start, and must then not become the channel's definition
        needs = (*approvals, *(authority.id for authority in authorities), *running)
        planned: list[Step] = [*authorities]
        for release in (*releases["commit"], *releases.get("invoke", ())):
            if release.channel == definition.channel:
                planned.append(self.endorsed(committer, definition, release, members, needs))
                needs = (planned[-1].id, *running)
        return planned

    # ------------------------------------------------------------ inputs of Jobs

    def credentials(self, organization: Organization, chaincode: Chaincode) -> SecretStep | None:
        """The password for the source repository, in each namespace with Jobs that read it."""
        repository = chaincode.repository
        if repository is None or repository.password is None:
            return None
        data = (("git_password", release_steps.secret_reference(repository.password, url=True)),)
        return release_steps.secret_step(self.network, organization, f"chaincode-{chaincode.name}-git", data)

    def material(self, organization: Organization, peer: str, *more: Object) -> list[Object]:
        """Sources of the Jobs' volume: the administrator's MSP and the orderers' CA certificate, at the paths in
        their environment."""
        orderers = self.orderer_ca_map(organization, peer)
        return [
            {"secret": {"name": "admin-msp", "items": list_admin_msp_items("admin/msp/")}},
            {"configMap": {"name": orderers, "items": [{"key": "cacert", "path": "orderer/tls/ca.crt"}]}},
            *more,
        ]

    def common_values(self, organization: Organization, peer: str) -> dict[str, object]:
        """The values that all Jobs at a peer have in common. Their steps share these trees, so nobody may change them."""
        if (organization.name, peer) not in self._common_values:
            namespace = self.namespace(organization)
            version = chart_version(self.network)
            placed = shared_chart_values.placement_values(self.network)
            self._common_values[organization.name, peer] = {
                "global": {"material": self.material(organization, peer), **({"placement": placed} if placed else {})},
                "metadata": {
                    "namespace": namespace,
                    "network": {"version": version},
                    "images": {"fabrictools": f"{TOOLS_IMAGE}:{version}"},
                },
                "peer": {
                    "name": peer,
                    "address": f"{peer}.{namespace}:7051",
                    "localmspid": msp_id(organization),
                    "loglevel": "info",
                    "tlsstatus": True,
                },
                "orderer": {"address": self.orderer_address(organization)},
                "vault": self.account(),
            }
        return self._common_values[organization.name, peer]

    def values(
        self, organization: Organization, chaincode: Chaincode, peer: str, about: Mapping[str, object]
    ) -> dict[str, Any]:
        """The values of a Job. `about` describes the chaincode."""
        described = {"name": chaincode.name, "version": chaincode.version, **about}
        return {**self.common_values(organization, peer), "chaincode": described}

    def account(self) -> dict[str, str]:
        """These charts have the ServiceAccount's settings below `vault`."""
        registry = self.network.registry
        return {"serviceaccountname": ACCOUNT, "imagesecretname": "" if registry is None else registry.pull_secret}

    def plan_release(
        self,
        organization: Organization,
        chaincode: Chaincode,
        release: NamedRelease,
        values: dict[str, Any],
        needs: Sequence[str],
        **more: Any,
    ) -> ReleaseStep:
        """The step of a release.

        The charts name their objects after the chaincode and the peer, so all organizations have the same objects, each in
        its namespace.
        """
        traits = {
            table.FROM_FOLDER: chaincode.source is not None,
            table.COLLECTIONS: bool(chaincode.collections),
            table.LATER_CHANNEL: release.channel != chaincode.channels[0],
            table.LONG_CHANNEL: "abbreviation" in values.get("channel", ()),
        }
        first_step = self._first_steps.get(release)
        if first_step is not None:
            namespace = self.namespace(organization)
            more["estimate"] = first_step.estimate
            more["expects"] = tuple(
                Expected(ObjectRef(item.ref.api_version, item.ref.kind, item.ref.name, namespace), item.hook)
                for item in first_step.expects
            )
        step = self.release(organization, release, values, tuple(needs), version=OLD_VERSION, traits=traits, **more)
        if first_step is None:
            self._first_steps[release] = step
        return step

    # ------------------------------------------------------------ releases

    def package(self, organization: Organization, chaincode: Chaincode) -> Package:
        """The package with the server's address, for the peers of an organization."""
        cluster_address = (
            f"cc-{chaincode.name}.{self.namespace(organization)}.{choose_service_suffix(self.network)}:7052"
        )
        address = (chaincode.external and chaincode.external.address) or cluster_address
        return make_external_package(chaincode.name, chaincode.version, address, tuple(chaincode.indexes.items()))

    def install(
        self,
        organization: Organization,
        chaincode: Chaincode,
        release: NamedRelease,
        before: list[ReleaseStep],
        secret: SecretStep | None,
    ) -> ReleaseStep:
        """Install the package on one peer. If it is built from source, the first peer's Job builds it, and those of
        other peers fetch it from there."""
        peer = release.peer or "peer0"
        needs = [self.step_id(organization, peer)]
        more: list[Object] = []
        repository = chaincode.repository
        if repository is None:
            package = base64.b64encode(self.package(organization, chaincode).content).decode()
            values = self.values(organization, chaincode, peer, {})
            values["global"] = {**values["global"], "package": package}
            del values["orderer"]  # the one chart of the five that does not read it
        else:
            if secret is not None:
                needs.append(secret.id)
                items = [{"key": "git_password", "path": "user_cred"}]
                more.append({"secret": {"name": secret.name, "items": items}})
            needs += [step.id for step in before[:1]]
            build_settings = {
                "builder": f"hyperledger/fabric-ccenv:{chart_version(self.network)}",
                "lang": chaincode.lang,
                "maindirectory": chaincode.main_directory,
                "repository": {
                    "hostname": repository.url.partition("/")[0].partition(":")[0],
                    "url": repository.url,
                    "branch": repository.branch,
                    "path": repository.path,
                    "git_username": repository.username or "user",
                },
            }
            values = self.values(organization, chaincode, peer, build_settings)
            values["global"] = {**values["global"], "material": self.material(organization, peer, *more)}
        stores = (self.node_set(organization, "fabric-peernode", peer),)
        return self.plan_release(organization, chaincode, release, values, needs, stores_in=stores)

    def server(self, organization: Organization, chaincode: Chaincode, release: NamedRelease) -> ReleaseStep:
        """The chaincode server. It gets the id of its package."""
        version = chart_version(self.network)
        image = chaincode.server_image
        placed = shared_chart_values.placement_values(self.network)
        values = {
            **({"global": {"placement": placed}} if placed else {}),
            "metadata": {
                "namespace": self.namespace(organization),
                "network": {"version": version},
                "images": {"external_chaincode": image},
            },
            "chaincode": {
                "name": chaincode.name,
                "version": chaincode.version,
                "ccid": self.package(organization, chaincode).id,
                "tls": False,
            },
            "vault": self.account(),
            "service": {"servicetype": "ClusterIP"},
        }
        needs = (self.step_id(organization, self.of_role(organization, "ca")[0].name),)
        step = restrict_pods(self.plan_release(organization, chaincode, release, values, needs), organization)
        return exempt_from_mirror(step, image) if image and chaincode.source else step

    def definition(self, chaincode: Chaincode) -> dict[str, object]:
        """The definition that all organizations must approve."""
        policy = chaincode.endorsement
        private_data: dict[str, object] = {"enabled": bool(chaincode.collections)}
        if chaincode.collections:
            text = format_collections(chaincode.collections, list_stated_ids(self.network))
            private_data["collectionsconfig"] = base64.b64encode(text.encode()).decode()
        return {
            "sequence": chaincode.sequence,
            "initrequired": chaincode.init is not None,
            # the script evaluates it, so the parentheses need quotes
            "endorsementpolicies": f'\\"{policy}\\"' if policy else "",
            "pdc": private_data,
        }

    def approve(
        self, organization: Organization, chaincode: Chaincode, release: NamedRelease, installs: list[ReleaseStep]
    ) -> ReleaseStep:
        """The approval of an organization, after its first peer has joined the channel and installed the package."""
        peer = release.peer or "peer0"
        channel = release.channel or ""
        values = self.values(organization, chaincode, peer, self.definition(chaincode))
        values["channel"] = _describe_channel(chaincode, channel)
        # the one chart of the five that does not read `metadata.network`
        values["metadata"] = {key: item for key, item in values["metadata"].items() if key != "network"}
        joins = self.of_role(organization, "join")
        join = next(join for join in joins if (join.peer, join.channel) == (peer, channel))
        needs = (*(step.id for step in installs), self.step_id(organization, join.name))
        return self.plan_release(organization, chaincode, release, values, needs)

    def authority(self, source: Organization, target: Organization) -> HandoffStep:
        """The TLS CA certificate of another organization, for the connection to its peer."""
        key = (source.name, target.name)
        if key not in self._authorities:
            name = f"{source.name}-endorser-ca"
            enrolment = self.step_id(source, self.list_nodes(source)[0].name)
            self._authorities[key] = self.copy_to_namespace(
                "endorser-ca", source, ("Secret", "admin-msp"), target, name, enrolment, "tlscacerts"
            )
        return self._authorities[key]

    def endorser(self, member: Organization) -> str:
        """The address of an organization's endorsing peer."""
        return self.address(member, self.of_role(member, "peer")[0].name, 7051)

    def endorser_authorities(self, committer: Organization, members: Iterable[Organization]) -> Sequence[Object]:
        """Sources of a volume with the members' TLS CA certificates, as far as the committer's namespace has them
        (`authority`)."""
        sources = []
        for member in members:
            items = [{"key": "tlscacerts", "path": f"endorsers/{member.name}/msp/cacerts/ca.crt"}]
            if member.name == committer.name:
                sources.append({"secret": {"name": "admin-msp", "items": items}})
            else:
                sources.append({"configMap": {"name": f"{member.name}-endorser-ca", "items": items}})
        return sources

    def endorsed(
        self,
        organization: Organization,
        chaincode: Chaincode,
        release: NamedRelease,
        members: list[Organization],
        needs: tuple[str, ...],
    ) -> ReleaseStep:
        """The commit and the first call, which are sent to a peer of every participating organization."""
        peer = release.peer or "peer0"
        channel = release.channel or ""
        if release.chart == "fabric-chaincode-invoke":
            # without endorsementpolicies, because the script would build an invalid command from them
            chaincode_settings: dict[str, object] = {"invokearguments": invoke_arguments(chaincode.init)}
        else:
            chaincode_settings = self.definition(chaincode)
        values = self.values(organization, chaincode, peer, chaincode_settings)
        values["channel"] = _describe_channel(chaincode, channel)
        values["endorsers"] = {
            "creator": self.namespace(organization),
            "name": " ".join(member.name for member in members),
            "corepeeraddress": " ".join(map(self.endorser, members)),
        }
        authorities = self.endorser_authorities(organization, members)
        values["global"] = {**values["global"], "material": self.material(organization, peer, *authorities)}
        return self.plan_release(organization, chaincode, release, values, needs)
