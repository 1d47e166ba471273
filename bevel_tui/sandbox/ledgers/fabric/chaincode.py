"""Simulates the Jobs that install, approve, commit and initialize Fabric chaincode (fabric-chaincode-*).

Installed packages and approved definitions are stored in the `World`. Source code is never fetched. Every repository is
assumed to exist, and to require a password if the Job specifies a user.
"""

from __future__ import annotations

import gzip
import hashlib
import io
import json
import re
import shlex
import tarfile
import zlib
from collections.abc import Callable, Sequence
from dataclasses import replace

from bevel_tui.platforms.fabric.charts.chart_facts import INIT_ONCE_LINE
from bevel_tui.platforms.fabric.charts.patched_scripts import (
    APPROVAL_EXISTS_LINE,
    APPROVAL_ONLY_LINE,
    COLLECTIONS_FILE,
    read_endorser_lines,
    read_sequence_lines,
)
from bevel_tui.platforms.fabric.definitions.policies import parse_policy
from bevel_tui.sandbox.ledgers.fabric.blocks import ORDERER_PORT, PEER_PORT, RunningNode, running_nodes
from bevel_tui.sandbox.ledgers.fabric.channels import connect_peer, require_msp
from bevel_tui.sandbox.ledgers.fabric.ledgers import InstalledPackage, Ledgers, SimulatedChannel, SimulatedDefinition
from bevel_tui.sandbox.ledgers.fabric.replication import synchronize
from bevel_tui.sandbox.ledgers.fabric.written_blocks import identify_node, write_call, write_definition
from bevel_tui.sandbox.workloads.connections import is_hung
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster
from bevel_tui.sandbox.workloads.shared_state import World

_FOLDER = "/opt/gopath/src/github.com/hyperledger/fabric/crypto"


def _get_package_label(context: PodContext) -> str:
    return f"{context.env.get('CHAINCODE_NAME', '')}_{context.env.get('CHAINCODE_VERSION', '')}"


async def _connect_own_peer(
    context: PodContext, variable: str = "CORE_PEER_ADDRESS", ca: str = "tlscacerts/tlsca.crt"
) -> str:
    """Connect to the peer whose address is in `variable`, trusting the CA certificate `ca` from the admin MSP."""
    require_msp(context, f"{_FOLDER}/admin/msp", "error getting endorser client")
    trust = context.files.get(f"{_FOLDER}/admin/msp/{ca}", b"")
    return await _connect_peer(context, context.env.get(variable, ""), trust)


async def _connect_peer(context: PodContext, url: str, trust: bytes) -> str:
    error_prefix = f"Error: failed to retrieve endorser client: endorser client failed to connect to {url}"
    return await connect_peer(context, url, trust, error_prefix)


async def _connect_orderer(context: PodContext) -> None:
    url = context.env.get("ORDERER_URL", "")
    error_prefix = f"Error: failed to create broadcast client: orderer client failed to connect to {url}"
    await context.connect(url, context.files.get(f"{_FOLDER}/orderer/tls/ca.crt", b""), error_prefix, ORDERER_PORT)


# ---------------------------------------------------------------- packages


async def install(context: PodContext) -> None:
    """Simulate installchaincode. The Job for peer0 builds the package, and the other Jobs fetch it from peer0."""
    label = _get_package_label(context)
    peer = await _connect_own_peer(context, "PEER_ADDRESS")
    installed = context.world.ledger(Ledgers).installed.setdefault(peer, {})
    source = _find_source(context)
    if label in installed:
        context.log(f"chaincode {label} is installed, skipping... ")
        return
    if context.env.get("PEER_NAME") == "peer0":
        context.log("Packaging chaincode for the first peer")
        checksum = hashlib.sha256(f"{context.namespace} {source} {label}".encode()).hexdigest()
        package = InstalledPackage(f"{label}:{checksum}")
    else:
        first = await _connect_own_peer(context, "PEER0_ADDRESS")
        fetched = context.world.ledger(Ledgers).installed.get(first, {}).get(label)
        context.log(f"Package Id Extracted {fetched.id if fetched else ''}")
        if fetched is None:
            raise context.fail(
                "Error: The required parameter 'package-id' is empty. Rerun the command with --package-id"
            )
        package = fetched
    installed[label] = package
    context.log(f"Chaincode code package identifier: {package.id}\nChaincode installed for Fabric v.2.X")


def _find_source(context: PodContext) -> str:
    """Return the URL and branch of the repository that the script clones."""
    clone = r"git clone https://([^:\s]*):\$git_password@(\S+) -b (\S+)"
    user, url, branch = context.search(clone, "fatal: repository '' does not exist", 128).groups()
    if user not in {"", "user"} and not context.files.get(f"{_FOLDER}/user_cred", b"").strip():
        raise context.fail(f"Cloning into 'chaincode'...\nfatal: Authentication failed for 'https://{url}/'", 128)
    return f"{url} {branch}"


async def install_external(context: PodContext) -> None:
    """Simulate instextcc, which installs a package that points to an external chaincode server.

    The peer must have a matching external builder.
    """
    label = _get_package_label(context)
    peer = await _connect_own_peer(context, ca="cacerts/ca.crt")
    installed = context.world.ledger(Ledgers).installed.setdefault(peer, {})
    if label in installed:
        context.log(f"chaincode {label} is installed, skipping... ")
        return
    file = f"{context.env.get('CHAINCODE_MOUNT_PATH', '')}/{label}.tgz"
    content = context.files.get(file)
    if content is None:
        raise context.fail(
            f"Error: failed to read chaincode package at '{file}': open {file}: no such file or directory\n"
            "Error while installing chaincode, exiting.."
        )
    metadata, connection = _unpack_package(context, content)
    if metadata.get("label") != label:
        raise context.fail("Error while installing chaincode, exiting..")
    name = context.env.get("CORE_PEER_ID", "").partition(".")[0]
    core = await context.read("ConfigMap", f"{name}-builders-config") or {}
    if metadata.get("type") != "ccaas" or b"ccaas_builder" not in core.get("core.yaml", b""):
        raise context.fail(
            "Error: chaincode install failed with status: 500 - failed to invoke backing implementation of "
            "'InstallChaincode': could not build chaincode: docker build failed: platform builder failed: Failed to "
            f"generate a Dockerfile: Unknown chaincodeType: {str(metadata.get('type')).upper()}\n"
            "Error while installing chaincode, exiting.."
        )
    package = InstalledPackage(f"{label}:{hashlib.sha256(content).hexdigest()}", str(connection.get("address")))
    installed[label] = package
    context.log(f"Chaincode code package identifier: {package.id}\nChaincode installed for Fabric v.2.X")


def _unpack_package(context: PodContext, content: bytes) -> tuple[dict[str, object], dict[str, object]]:
    def read_member(data: bytes, name: str) -> bytes:
        with tarfile.open(fileobj=io.BytesIO(gzip.decompress(data))) as archive:
            member = archive.extractfile(name)
            return b"" if member is None else member.read()

    try:
        code = read_member(content, "code.tar.gz")
        return json.loads(read_member(content, "metadata.json")), json.loads(read_member(code, "connection.json"))
    except (OSError, EOFError, ValueError, KeyError, tarfile.TarError, zlib.error):
        raise context.fail(
            "Error: failed to get chaincode package: error reading as gzip stream\n"
            "Error while installing chaincode, exiting.."
        ) from None


# ---------------------------------------------------------------- definitions


def _find_channel(context: PodContext, *peers: str) -> SimulatedChannel:
    """Return the Job's channel.

    Fail if any of `peers` has not joined it, or if the channel does not trust the administrator's CA.
    """
    name = context.env.get("CHANNEL_NAME", "")
    channel = context.world.ledger(Ledgers).channels.get(name)
    if channel is None or any(peer not in channel.peers for peer in peers):
        raise context.fail(f"Error: proposal failed with status: 500 - channel '{name}' not found")
    member = context.env.get("CORE_PEER_LOCALMSPID", "")
    synchronize(context.world, channel, ends_election=True)
    if not channel.trusts(member, context.files.get(f"{_FOLDER}/admin/msp/cacerts/ca.crt", b"")):
        raise context.fail(
            f"Error: proposal failed with status: 500 - access denied: channel [{name}] creator org [{member}]"
        )
    return channel


async def _read_definition(context: PodContext, channel: SimulatedChannel) -> SimulatedDefinition:
    policy = context.env.get("ENDORSEMENT_POLICIES", "")
    if policy and not re.fullmatch(r'"[^"]*"', policy):
        # The script passes its command to eval, so the policy must carry its own quotes.
        raise context.fail("sh: syntax error near unexpected token `('", 2)
    policy = policy.strip('"')
    if policy:
        try:
            parse_policy(policy)
        except ValueError:
            raise context.fail(f"Error: invalid signature policy: {policy}") from None
    version = context.env.get("CHAINCODE_VERSION", "")
    collections = context.files.get(COLLECTIONS_FILE, b"").decode().strip()
    wanted = SimulatedDefinition(version, 1, context.env.get("INIT_REQUIRED") == "true", policy, collections)
    if not _asks_for_sequence(context):
        return replace(wanted, sequence=int(context.env.get("CHAINCODE_SEQUENCE", "1")))
    current = channel.committed.get(context.env.get("CHAINCODE_NAME", ""))
    if current is None:
        return wanted
    if current.version == wanted.version:
        await _connect_orderer(context)  # the script compares the definitions with a command that needs the connection
    return (
        current
        if replace(wanted, sequence=current.sequence) == current
        else replace(wanted, sequence=current.sequence + 1)
    )


def _asks_for_sequence(context: PodContext) -> bool:
    return read_sequence_lines()[0] in context.args


async def approve(context: PodContext) -> None:
    """Simulate approvechaincode, which approves a definition for the package installed on the organization's peer."""
    name = context.env.get("CHAINCODE_NAME", "")
    label = _get_package_label(context)
    peer = await _connect_own_peer(context)
    channel = _find_channel(context, peer)
    definition = await _read_definition(context, channel)
    approvals = channel.approvals.setdefault((name, definition.sequence), {})
    member = context.env.get("CORE_PEER_LOCALMSPID", "")
    old_approval = approvals.get(member)
    holders = channel.private.setdefault((name, definition.sequence, member), set())
    own_peers = {
        candidate
        for candidate, node in running_nodes(context.world, PEER_PORT).items()
        if _is_in_same_namespace(context, node)
    }
    # The chart's own check only compares the version.
    is_same_version = old_approval is not None and old_approval.version == definition.version
    if old_approval == definition or (is_same_version and not _asks_for_sequence(context)):
        if holders & own_peers:
            context.log(
                f"chaincode {name} with version {definition.version} and sequence {definition.sequence} is approved in "
                f"channel {context.env.get('CHANNEL_NAME')}, skipping... "
            )
            return
        if APPROVAL_EXISTS_LINE in context.args:
            context.log(f"Channel {context.env.get('CHANNEL_NAME')} already has the approval of {member}, skipping...")
            return
        raise context.fail(
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            "'ApproveChaincodeDefinitionForMyOrg': could not serialize chaincode parameters to state: could not query "
            "metadata for namespace: private data matching public hash version is not available\nChaincode approve failed."
        )
    # The script uses grep, so it also matches longer labels that contain this one.
    package_ids = [
        p.id for known_label, p in context.world.ledger(Ledgers).installed.get(peer, {}).items() if label in known_label
    ]
    context.log(f"Package Id Extracted {' '.join(package_ids)}")
    if len(package_ids) != 1 and APPROVAL_ONLY_LINE not in context.args:
        raise context.fail("Error: trailing args detected\nChaincode approve failed.")
    await _connect_orderer(context)
    current = channel.committed.get(name)
    expected = current.sequence + 1 if current else 1
    if definition.sequence not in {expected, expected - 1 or 1}:
        raise context.fail(
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            f"'ApproveChaincodeDefinitionForMyOrg': requested sequence is {definition.sequence}, but new definition must "
            f"be sequence {expected}\nChaincode approve failed."
        )
    if current is not None and current.sequence == definition.sequence and current != definition:
        raise context.fail(
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            f"'ApproveChaincodeDefinitionForMyOrg': attempted to redefine the current committed sequence ({current.sequence}) "
            f"for namespace {name} with different parameters\nChaincode approve failed."
        )
    _require_collection_members(context, channel, definition)
    approvals[member] = definition
    write_definition(context, channel, "ApproveChaincodeDefinitionForMyOrg", name, definition, [peer])
    holders |= own_peers & channel.peers
    context.log("Chaincode approve was successful.")


def _require_collection_members(
    context: PodContext, channel: SimulatedChannel, definition: SimulatedDefinition
) -> None:
    for collection in json.loads(definition.collections or "[]"):
        for principal in parse_policy(collection["policy"]).list_principals():
            if principal.msp not in channel.members:
                raise context.fail(
                    f"Error: proposal failed with status: 500 - collection-name: {collection['name']} -- "
                    f"collection member '{principal.msp}' is not part of the channel"
                )


def _is_in_same_namespace(context: PodContext, node: RunningNode) -> bool:
    """Return whether a node runs in the Job's namespace and therefore belongs to the same organization."""
    return node.site is context.site and node.pod["metadata"]["namespace"] == context.namespace


async def _collect_endorsements(context: PodContext, find_problem: Callable[[str, str], str]) -> list[tuple[str, str]]:
    """Ask the Job's endorsers, and return the (MSP, peer) pairs of those that endorse.

    `find_problem` returns the error with which a peer refuses. Unless the script selects its endorsers, all must agree.
    """
    names = context.env.get("ENDORSING_ORG_NAMES", "").split()
    addresses = context.env.get("ENDORSERS_CORE_PEER_ADDR", "").split()
    if not names or len(names) != len(addresses):
        raise context.fail("Error: number of peer addresses does not match the number of TLS root cert files")
    endorsers = []
    failures = []
    for name, address in zip(names, addresses, strict=True):
        try:
            endorsers.append(await _ask_endorser(context, name, address, find_problem))
        except ContainerFailed as failure:
            if read_endorser_lines()[0] not in context.args:
                raise
            context.log(f"The peer of {name} does not endorse: {failure.message.removeprefix('Error: ')}")
            failures.append(failure)
    if not endorsers:
        raise failures[0]
    return endorsers


async def _ask_endorser(
    context: PodContext, name: str, address: str, find_problem: Callable[[str, str], str]
) -> tuple[str, str]:
    file = f"{_FOLDER}/endorsers/{name}/msp/cacerts/ca.crt"
    if file not in context.files:
        raise context.fail(f"Error: failed to read TLS root cert file: open {file}: no such file or directory")
    peer = await _connect_peer(context, address, context.files[file])
    _find_channel(context, peer)
    member = identify_node(context.world, peer, PEER_PORT)[0]
    if problem := find_problem(member, peer):
        raise context.fail(problem)
    return member, peer


async def commit(context: PodContext) -> None:
    """Simulate commitchaincode, which requires the approvals of the channel's LifecycleEndorsement policy."""
    name = context.env.get("CHAINCODE_NAME", "")
    peer = await _connect_own_peer(context)
    channel = _find_channel(context, peer)
    definition = await _read_definition(context, channel)
    if channel.committed.get(name) == definition:
        context.log(
            f"chaincode {name} with version {definition.version} and sequence {definition.sequence} is committed in "
            f"channel {context.env.get('CHANNEL_NAME')}, skipping... "
        )
        return

    def find_problem(member: str, _peer: str) -> str:
        if channel.approvals.get((name, definition.sequence), {}).get(member) == definition:
            return ""
        return (
            "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
            f"'CommitChaincodeDefinition': chaincode definition not agreed to by this org ({member})"
        )

    endorsers = await _collect_endorsements(context, find_problem)
    await _connect_orderer(context)
    if not channel.allows("LifecycleEndorsement", [member for member, _ in endorsers]):
        raise context.fail("Error: transaction invalidated with status (ENDORSEMENT_POLICY_FAILURE)")
    previous = channel.committed.get(name)
    if previous and previous.version == definition.version and channel.initialized.get(name) == previous.sequence:
        channel.initialized[name] = definition.sequence  # Fabric initializes each version once.
    channel.committed[name] = definition
    write_definition(context, channel, "CommitChaincodeDefinition", name, definition, [peer for _, peer in endorsers])
    context.log("committed with status (VALID)")


async def invoke(context: PodContext) -> None:
    """Simulate invokechaincode, which runs the chaincode's initial call on a peer of each endorsing organization."""
    name = context.env.get("CHAINCODE_NAME", "")
    arguments = _read_arguments(context)
    channel = _find_channel(context)
    failed = "Error: endorsement failure during invoke. response: status:500 message:"
    definition = channel.committed.get(name)
    if definition is None:
        raise context.fail(
            f'{failed}"make sure the chaincode {name} has been successfully defined on channel '
            f'{context.env.get("CHANNEL_NAME")} and try again: chaincode {name} not found"'
        )
    if not definition.init_required:
        raise context.fail(f"{failed}\"chaincode '{name}' does not require initialization but called as init\"")

    def find_problem(_member: str, peer: str) -> str:
        problem = find_launch_problem(context.world, name, definition, peer)
        return problem and f'{failed}"error in simulation: {problem}"'

    endorsers = await _collect_endorsements(context, find_problem)
    await _connect_orderer(context)  # the command needs the connection even if it has nothing to submit
    if channel.initialized.get(name) == definition.sequence:
        already_initialized = f"{failed}\"chaincode '{name}' is already initialized but called as init\""
        if INIT_ONCE_LINE not in context.args:
            raise context.fail(already_initialized)
        context.log(already_initialized)
        return
    if not is_endorsed(channel, definition, [member for member, _ in endorsers]):
        raise context.fail("Error: transaction invalidated with status (ENDORSEMENT_POLICY_FAILURE)")
    channel.initialized[name] = definition.sequence
    peers = [peer for _, peer in endorsers]
    write_call(context, channel, name, arguments, version=definition.version, endorsers=peers)
    context.log("Chaincode invoke successful. result: status:200 ")


def is_endorsed(channel: SimulatedChannel, definition: SimulatedDefinition, members: Sequence[str]) -> bool:
    """Return whether endorsements from the MSPs in `members` satisfy a chaincode's policy.

    A chaincode without its own policy uses the channel's Endorsement policy.
    """
    if definition.policy:
        return parse_policy(definition.policy).is_satisfied_by(members)
    return channel.allows("Endorsement", members)


def _read_arguments(context: PodContext) -> list[str]:
    """Return the chaincode arguments as the peer command receives them after shell evaluation."""
    text = context.env.get("INVOKE_ARGUMENTS", "")
    try:
        shell_words = shlex.split(f"""'{{"Args":'[{text}]'}}'""")
        if len(shell_words) > 1:
            raise context.fail(f'Error: unknown command "{shell_words[1]}" for "peer chaincode invoke"')
        arguments = json.loads(shell_words[0])["Args"]
    except ValueError:
        raise context.fail(
            f"Error: chaincode argument error: invalid character {text[:1]!r} looking for beginning of value"
        ) from None
    return [str(argument) for argument in arguments]


def find_launch_problem(world: World, name: str, definition: SimulatedDefinition, peer: str) -> str:
    """Return the error that prevents a peer from launching a chaincode, or an empty string if there is none."""
    package = world.ledger(Ledgers).installed.get(peer, {}).get(f"{name}_{definition.version}")
    if package is None:
        return f"chaincode {name} not found"
    problem = "" if package.address is None else _find_server_problem(world, package)
    return problem and f"failed to execute transaction: could not launch chaincode {package.id}: {problem}"


def _find_server_problem(world: World, package: InstalledPackage) -> str:
    """Return an error if the chaincode server is unreachable or serves a different package, else an empty string."""
    host, _, port = str(package.address).partition(":")
    if "svc" not in host.split("."):
        return ""  # Servers outside the cluster are not simulated.
    namespace = host.split(".")[1]
    # The hostname is resolved in the cluster that runs the organization's peer.
    for site in world.sites.values():
        if site.view.get("Namespace", None, namespace) is None:
            continue
        try:
            component = resolve_in_cluster(world, site, host, int(port))
        except Unreachable as error:
            return f"error creating grpc connection to {package.address}: {error}"
        if component is not None and is_hung(world, component):
            return "timeout expired while executing transaction"
        variables = component.pod["spec"]["containers"][0].get("env") or () if component else ()
        package_id = next((e.get("value") for e in variables if e["name"] == "CHAINCODE_ID"), None)
        if package_id != package.id:
            return f"chaincode registration failed: chaincode id is {package_id}"
    return ""
