"""Simulates the Jobs that approve, commit and initialize Fabric chaincode. See `lifecycle_scripts` for the real ones.

The Jobs of earlier releases lack the ``lifecycle`` variables, and get the defaults that resemble their scripts.
"""

from __future__ import annotations

import itertools
import json
import shlex
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass, replace

from bevel_tui.platforms.fabric.charts.chart_facts import CRYPTO
from bevel_tui.platforms.fabric.charts.patched_scripts import COLLECTIONS_FILE
from bevel_tui.platforms.fabric.definitions.policies import parse_policy
from bevel_tui.sandbox.ledgers.fabric.authorities import find_authority
from bevel_tui.sandbox.ledgers.fabric.blocks import ORDERER_PORT, PEER_PORT, RunningNode, running_nodes
from bevel_tui.sandbox.ledgers.fabric.chaincode_calls import find_launch_problem, has_approved, is_endorsed
from bevel_tui.sandbox.ledgers.fabric.chaincode_packages import connect_own_peer, find_labelled_package
from bevel_tui.sandbox.ledgers.fabric.ledgers import Ledgers, SimulatedChannel, SimulatedDefinition, digest
from bevel_tui.sandbox.ledgers.fabric.replication import read_copy, synchronize
from bevel_tui.sandbox.ledgers.fabric.written_blocks import identify_node, write_call, write_definition
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext

_REFUSED = "Error: proposal failed with status: 500 - failed to invoke backing implementation of "
#: how often the commit Job tries without other operators, and the seconds between its attempts
_COMMIT_ROUNDS = 20
_ROUND_SECONDS = 3.0
_PEER_SECONDS = 120


@dataclass(frozen=True, slots=True)
class _Job:
    """A Job that is connected to its organization's `peer`."""

    context: PodContext
    channel: SimulatedChannel
    peer: str

    @property
    def name(self) -> str:
        return self.context.env.get("CHAINCODE_NAME", "")

    @property
    def member(self) -> str:
        return self.context.env.get("CORE_PEER_LOCALMSPID", "")

    @property
    def current(self) -> SimulatedDefinition | None:
        return self.channel.committed.get(self.name)

    @property
    def proposes(self) -> bool:
        return self.context.env.get("PROPOSES") != "false"

    def list_words(self, variable: str) -> list[str]:
        return self.context.env.get(variable, "").split()

    def report_outdated(self, current: SimulatedDefinition) -> None:
        self.context.log(
            f"Channel {self.channel.name} has another definition of {self.name}, with version {current.version}. "
            "An unchanged preset does not vote against it."
        )


async def _start_job(context: PodContext) -> _Job:
    peer = await connect_own_peer(context)
    return _Job(context, _find_channel(context, peer), peer)


async def _connect_orderer(context: PodContext) -> None:
    url = context.env.get("ORDERER_URL", "")
    error_prefix = f"Error: failed to create broadcast client: orderer client failed to connect to {url}"
    await context.connect(url, context.files.get(f"{CRYPTO}/orderer/tls/ca.crt", b""), error_prefix, ORDERER_PORT)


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
    if not channel.trusts(member, context.files.get(f"{CRYPTO}/admin/msp/cacerts/ca.crt", b"")):
        raise context.fail(
            f"Error: proposal failed with status: 500 - access denied: channel [{name}] creator org [{member}]"
        )
    return channel


async def _read_definition(job: _Job) -> SimulatedDefinition:
    """Return the Job's definition, with the committed one's sequence number if it equals that, or else the next."""
    context = job.context
    policy = context.env.get("ENDORSEMENT_POLICIES", "").strip('"')
    if policy:
        try:
            parse_policy(policy)
        except ValueError:
            raise context.fail(f"Error: invalid signature policy: {policy}") from None
    version = context.env.get("CHAINCODE_VERSION", "")
    collections = context.files.get(COLLECTIONS_FILE, b"").decode().strip()
    wanted = SimulatedDefinition(version, 1, context.env.get("INIT_REQUIRED") == "true", policy, collections)
    if job.current is not None and job.current.version == version:
        await _connect_orderer(context)  # the script compares the definitions with a command that needs the connection
    current = job.current
    if current is None:
        return wanted
    is_same = replace(wanted, sequence=current.sequence) == current
    return current if is_same else replace(wanted, sequence=current.sequence + 1)


# ---------------------------------------------------------------- approvals


async def approve(context: PodContext) -> None:
    """Simulate approvechaincode, which approves a definition and a package for the Job's organization."""
    job = await _start_job(context)
    package_id = _choose_package(job)
    definition = await _read_definition(job)
    if definition == job.current:
        if await _approve(job, definition, package_id):
            await _wait_for_own_peers(job)
        following = replace(definition, sequence=definition.sequence + 1)
        if job.proposes and job.member in job.channel.approvals.get((job.name, following.sequence), ()):
            await _approve(job, following, package_id)
    elif job.current is None or job.proposes:
        await _approve(job, definition, package_id)
    else:
        job.report_outdated(job.current)


def _choose_package(job: _Job) -> str:
    env = job.context.env
    label = env.get("PACKAGE_LABEL", f"{job.name}_{env.get('CHAINCODE_VERSION')}")
    if not label:
        return env["PACKAGE_ID"]
    package = find_labelled_package(job.context.world, job.peer, label)
    if package is None:
        raise job.context.fail(f"Error: the peer has no package with the label {label}")
    return package.id


async def _approve(job: _Job, definition: SimulatedDefinition, package_id: str) -> bool:
    """Approve a definition, and return False if there was nothing to do."""
    context = job.context
    channel = job.channel
    key = (job.name, definition.sequence, job.member)
    nodes = running_nodes(context.world, PEER_PORT)
    own_peers = {peer for peer, node in nodes.items() if _is_in_same_namespace(context, node)}
    is_readable = bool(own_peers & channel.private.get(key, set()))
    has_package = not package_id or not is_readable or channel.packages.get(key) == package_id
    if has_approved(channel, job.name, definition, job.member) and has_package:
        context.log(
            f"Channel {channel.name} already has the approval of {job.member} for sequence {definition.sequence} of {job.name}."
        )
        return False
    await _connect_orderer(context)
    current = job.current
    if current is not None and current.sequence >= definition.sequence and current != definition:
        raise context.fail(
            f"{_REFUSED}'ApproveChaincodeDefinitionForMyOrg': attempted to redefine the current committed sequence "
            f"({current.sequence}) for namespace {job.name} with different parameters"
        )
    _require_collection_members(context, channel, definition)
    channel.approvals.setdefault((job.name, definition.sequence), {})[job.member] = definition
    channel.packages[key] = package_id
    channel.private[key] = own_peers & channel.peers
    write_definition(context, channel, "ApproveChaincodeDefinitionForMyOrg", job.name, definition, [job.peer])
    context.log(
        f"{job.member} has approved version {definition.version} of {job.name} as sequence {definition.sequence}."
    )
    return True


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


# ---------------------------------------------------------------- other peers


async def _connect_member(job: _Job, msp: str, address: str) -> str:
    """Connect to a peer of the channel, with the TLS roots that the channel has for `msp`."""
    context = job.context
    members = [msp] if msp in job.channel.members else job.channel.members  # earlier Jobs name organizations instead
    trust = b"\n".join([await find_authority(context.world, job.channel, member) for member in members])
    error_prefix = f"Error: failed to retrieve endorser client: endorser client failed to connect to {address}"
    peer = digest(await context.connect(address, trust, error_prefix, PEER_PORT))
    _find_channel(context, peer)
    return peer


async def _select_endorsers(job: _Job, find_problem: Callable[[str, str], str]) -> tuple[dict[str, str], list[str]]:
    """Ask the Job's endorsers. Return the peers that endorse by MSP, and a sentence for each of the others.

    `find_problem` gets an MSP and its peer, and returns the error with which that peer refuses.
    """
    endorsers = {}
    refusals = []
    for name, address in zip(
        job.list_words("ENDORSING_ORG_NAMES"), job.list_words("ENDORSERS_CORE_PEER_ADDR"), strict=True
    ):
        try:
            peer = await _connect_member(job, name, address)
            member = identify_node(job.context.world, peer, PEER_PORT)[0]
            if problem := find_problem(member, peer):
                raise job.context.fail(problem)
            endorsers[member] = peer
        except ContainerFailed as failure:
            refusals.append(f"The peer of {name} does not endorse: {failure.message.removeprefix('Error: ')}.")
    return endorsers, refusals


async def _wait_for_own_peers(job: _Job) -> None:
    world = job.context.world
    needed = job.channel.head
    for entry in job.list_words("OWN_PEERS"):
        msp, _, address = entry.partition("=")
        for _ in range(_PEER_SECONDS):
            try:
                if read_copy(world, job.channel, await _connect_member(job, msp, address)).contains(needed):
                    break
            except ContainerFailed:
                pass
            await world.clock.sleep(1.0)
        else:
            raise job.context.fail(f"Error: the peer at {address} has not received the definition of {job.name}")


# ---------------------------------------------------------------- commits


async def commit(context: PodContext) -> None:
    """Simulate commitchaincode, which waits until enough organizations have approved, or another has committed."""
    job = await _start_job(context)
    reported = ""
    for attempt in itertools.count(1):
        definition = await _read_definition(job)
        if definition == job.current:
            break
        if job.current is not None and not has_approved(job.channel, job.name, definition, job.member):
            if not job.proposes:
                job.report_outdated(job.current)
                return
            raise context.fail(
                f"Error: another definition of {job.name}, with version {job.current.version}, was committed on channel "
                f"{job.channel.name} after this one was approved"
            )
        obstacle = await _try_commit(job, definition)
        if obstacle and context.env.get("AWAITS_OTHERS") != "true" and attempt >= _COMMIT_ROUNDS:
            raise context.fail(f"Error: {obstacle}")
        if context.env.get("AWAITS_OTHERS") == "true" and obstacle.startswith("Version "):
            obstacle = f"Attempt {attempt}: {obstacle}"
        if obstacle and obstacle != reported:
            await context.log_and_flush(obstacle)
            reported = obstacle
        await context.world.clock.sleep(_ROUND_SECONDS if obstacle else 0)
    await _wait_for_own_peers(job)
    context.log(
        f"Version {definition.version} of {job.name} is committed on channel {job.channel.name} as sequence {definition.sequence}."
    )


def _are_enough(job: _Job, definition: SimulatedDefinition, signers: Collection[str]) -> bool:
    runners = job.list_words("RUNNERS")
    partners = job.list_words("PARTNERS")
    endorsers = [*(one for one in runners if one in signers), *partners]
    rule = job.context.env.get("COLLECTION_RULE")
    if rule and not _is_rule_met(json.loads(rule), endorsers):
        return False
    can_endorse = is_endorsed(job.channel, definition, endorsers)
    is_hopeless = not is_endorsed(job.channel, definition, [*runners, *partners])
    return job.channel.allows("LifecycleEndorsement", signers) and (can_endorse or is_hopeless)


def _is_rule_met(rule: object, msps: Collection[str]) -> bool:
    """Return whether these organizations satisfy the result of `dump_rule`."""
    if isinstance(rule, dict):
        return bool(sum(_is_rule_met(part, msps) for part in rule["parts"]) >= rule["needed"])
    return rule in msps


async def _try_commit(job: _Job, definition: SimulatedDefinition) -> str:
    """Commit a definition if that is possible now, or else return why not."""
    channel = job.channel
    approvers = [member for member in channel.members if has_approved(channel, job.name, definition, member)]
    if not _are_enough(job, definition, approvers):
        missing = ", ".join(name for name in job.list_words("ENDORSING_ORG_NAMES") if name not in approvers)
        return (
            f"Version {definition.version} of {job.name} needs more approvals on channel {channel.name}. "
            f"Not approved by: {missing or 'other members'}."
        )

    def find_problem(member: str, _peer: str) -> str:
        problem = f"{_REFUSED}'CommitChaincodeDefinition': chaincode definition not agreed to by this org ({member})"
        return "" if has_approved(channel, job.name, definition, member) else problem

    await _connect_orderer(job.context)
    endorsers, refusals = await _select_endorsers(job, find_problem)
    if not _are_enough(job, definition, endorsers):
        return " ".join((f"Too few peers endorse the commit of {job.name}.", *refusals))
    _write_commit(job, definition, endorsers)
    return ""


def _write_commit(job: _Job, definition: SimulatedDefinition, endorsers: Mapping[str, str]) -> None:
    """Commit a definition, unless the sequence or an approval has changed since it was endorsed."""
    channel = job.channel
    previous = job.current
    is_next = definition.sequence == (previous.sequence if previous else 0) + 1
    if not is_next or not all(has_approved(channel, job.name, definition, member) for member in endorsers):
        return
    if previous and previous.version == definition.version and channel.initialized.get(job.name) == previous.sequence:
        channel.initialized[job.name] = definition.sequence  # Fabric initializes each version once.
    channel.committed[job.name] = definition
    write_definition(job.context, channel, "CommitChaincodeDefinition", job.name, definition, endorsers.values())


async def invoke(context: PodContext) -> None:
    """Simulate invokechaincode, which runs the chaincode's initial call on a peer of each endorsing organization."""
    arguments = _read_arguments(context)
    job = await _start_job(context)
    channel = job.channel
    name = job.name
    definition = job.current
    if definition is None or definition.version != context.env.get("CHAINCODE_VERSION"):
        version = definition.version if definition else ""
        context.log(f"Channel {channel.name} has version {version} of {name}, which this preset does not initialize.")
        return
    failed = "Error: endorsement failure during invoke. response: status:500 message:"
    if not definition.init_required:
        raise context.fail(f"{failed}\"chaincode '{name}' does not require initialization but called as init\"")

    def find_problem(_member: str, peer: str) -> str:
        problem = find_launch_problem(context.world, channel, name, peer)
        return problem and f'{failed}"error in simulation: {problem}"'

    await _connect_orderer(context)  # the command needs the connection even if it has nothing to submit
    endorsers, refusals = await _select_endorsers(job, find_problem)
    if channel.initialized.get(name) == definition.sequence:
        context.log(f"{name} is already initialized.")
        return
    if not endorsers:
        raise context.fail(f"Error: {refusals[0].partition(': ')[2].removesuffix('.')}")
    if not is_endorsed(channel, definition, list(endorsers)):
        context.log(" ".join(refusals))
        raise context.fail("Error: transaction invalidated with status (ENDORSEMENT_POLICY_FAILURE)")
    channel.initialized[name] = definition.sequence
    write_call(context, channel, name, arguments, version=definition.version, endorsers=endorsers.values())
    context.log("Chaincode invoke successful. result: status:200 ")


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
