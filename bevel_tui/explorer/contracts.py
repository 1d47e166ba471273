"""Deploy and call the user's contracts through the platform's `contracts` module.

Some platforms declare contracts in the preset. Those contracts are installed by a normal deployment, so that the preset
remains the single source of truth for the network. Other platforms deploy a contract by sending a transaction.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Awaitable, Callable, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, aclosing
from dataclasses import replace
from pathlib import Path

from bevel_tui.clusters.nodes.cluster_ledger import ClusterLedger
from bevel_tui.clusters.options import RunOptions
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.explorer.read_ledger import open_ledger
from bevel_tui.network import load, rules
from bevel_tui.network.model import Network
from bevel_tui.network.save import dump
from bevel_tui.operations.deploy.entry_points import deploy
from bevel_tui.operations.watch.run_diagnosis import BACKENDS
from bevel_tui.plan.decide.gate import loss_gate
from bevel_tui.platforms.common.explorer.module_protocols import Contracts, load_contracts, load_tool_files
from bevel_tui.platforms.registry import platform
from bevel_tui.records.commands import next_command
from bevel_tui.records.contracts import (
    ClientIdentity,
    Contract,
    ContractCall,
    ContractRequest,
    ContractResult,
    ContractSource,
)
from bevel_tui.records.effects import Effect
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.events import AnyEvent, ReleaseApplied, RunFinished
from bevel_tui.records.remedy import advise
from bevel_tui.text.printable import printable
from bevel_tui.text.yaml_paths import format_path

#: request fields that only some platforms support, mapped to their command-line options
_OPTIONS = {
    "channel": "--channel",
    "key": "--key-env or --key-file",
    "value": "--value",
    "user": "--user",
    "transient": "--transient",
    "endorsers": "--endorser",
    "address": "--address",
    "registry": "--registry",
    "collections": "--collections",
    "policy": "--policy",
    "no_init": "--no-init",
}
_OUTCOME_CODES = {"timed-out": Code.TIMEOUT, "interrupted": Code.INTERRUPTED, "unusable": Code.CLUSTER_UNREACHABLE}

ShowRun = Callable[[AsyncIterator[AnyEvent]], Awaitable[object]]


def add_to_preset(network: Network, source: ContractSource, preset_folder: Path | None) -> Network | None:
    """Return the network with the contract added, or None if the platform does not declare contracts in presets.

    Raises BevelError if the contract is invalid.
    """
    changed = _find_module(network, source).add_to_preset(network, source, preset_folder)
    if changed is not None:
        _refuse_new_errors(network, changed)
        load.parse(dump(changed), source="the preset with this contract")
    return changed


def name_preset_entry(network: Network, source: ContractSource) -> str:
    """Return the name of the contract's entry in the preset, or "" if the platform's presets have none."""
    return _find_module(network, source).name_preset_entry(network, source)


def _refuse_new_errors(network: Network, changed: Network) -> None:
    """Raise BevelError(USAGE) if adding the contract introduced errors in the preset.

    The error lists fields without line numbers, because the user did not write those lines.
    """
    existing_problems = rules.problems(network)
    errors = [
        problem
        for problem in rules.problems(changed)
        if problem.severity == "error" and problem not in existing_problems
    ]
    if errors:
        raise BevelError(
            Code.USAGE,
            f"The contract is not valid for network {network.name}.",
            details=tuple(f"{format_path(error.path)}: {printable(error.message, 2000)}" for error in errors),
            remedy="Fix the options or the file they refer to. The preset and the clusters are unchanged.",
        )


async def deploy_contract(
    network: Network, source: ContractSource, options: RunOptions, cancel: Cancellation | None, show: ShowRun | None
) -> ContractResult:
    """Deploy a contract. If this requires a deployment run, `show` receives its events. Raises BevelError."""

    def guard(effects: Sequence[Effect]) -> None:
        loss_gate.enforce(loss_gate.evaluate(effects, options.allow_destructive))

    module = _find_module(network, source)
    wanted = add_to_preset(network, source, source.preset_folder)
    has_changed = None if wanted is None else await _deploy_network(wanted, options, cancel, show)
    async with _open_contracts(wanted or network, options.kubeconfig, changes=True) as access:
        result = await module.deploy(access.network, access, source, guard)
    return result if has_changed is None else replace(result, changed=has_changed)


async def _deploy_network(
    network: Network, options: RunOptions, cancel: Cancellation | None, show: ShowRun | None
) -> bool:
    """Run a deployment, and return whether it changed any release. Raises BevelError if it fails."""
    seen: list[AnyEvent] = []

    async def record_events() -> AsyncIterator[AnyEvent]:
        async with aclosing(deploy(network, None, options, cancel=cancel, parts=BACKENDS)) as events:
            async for event in events:
                seen.append(event)
                yield event

    if show is not None:
        await show(record_events())
    else:
        async for _ in record_events():
            pass
    finished = next(event for event in reversed(seen) if isinstance(event, RunFinished))
    if finished.outcome == "waiting":
        details = tuple(f"waiting for {wait}" for wait in finished.waits)
        message = "Your part is done, but the deployment needs other operators."
        raise BevelError(Code.OPERATOR_AWAITED, message, details=details)
    if finished.outcome not in ("ok", "unreachable"):  # the contract is deployed even if a check failed
        code = Code(finished.code) if finished.code else _OUTCOME_CODES.get(finished.outcome, Code.STEP_FAILED)
        details = tuple((finished.error or "").splitlines())
        raise BevelError(code, "The contract was not deployed.", remedy=finished.remedy, details=details)
    return any(isinstance(event, ReleaseApplied) for event in seen)


async def invoke_contract(network: Network, call: ContractCall, kubeconfig: str | None) -> ContractResult:
    """Send a transaction and wait until it is committed. Raises BevelError."""
    module = _find_module(network, call)
    async with _open_contracts(network, kubeconfig, changes=True) as access:
        return await module.invoke(access.network, access, call)


async def query_contract(network: Network, call: ContractCall, kubeconfig: str | None) -> ContractResult:
    """Call a contract function without sending a transaction. Raises BevelError."""
    module = _find_module(network, call)
    if not (call.contract and call.function):
        raise BevelError(Code.USAGE, "A query requires a contract name and a function name.")
    async with _open_contracts(network, kubeconfig) as access:
        return replace(await module.query(access.network, access, call), changed=False)


async def list_contracts(network: Network, kubeconfig: str | None) -> Sequence[Contract]:
    """Return the contracts that this operator can call. Raises BevelError."""
    module = _find_module(network, ContractRequest())
    async with _open_contracts(network, kubeconfig) as access:
        return await module.list_contracts(access.network, access)


async def read_client_files(
    network: Network, identity: ClientIdentity | None, kubeconfig: str | None
) -> Mapping[str, str]:
    """Read the files that a client application needs from the clusters. Raises BevelError."""
    if identity is None:
        request = ContractCall()
    else:
        _require_own_organization(network, identity.organization)
        request = ContractCall(user=identity.user)
    module = _find_module(network, request)
    async with _open_contracts(network, kubeconfig) as access:
        return await module.read_client_files(access.network, access, identity)


async def read_identity_files(network: Network, identity: ClientIdentity, kubeconfig: str | None) -> Mapping[str, str]:
    """Read the files with which the ledger's own tools act as `identity`, including its key. Raises BevelError."""
    kind = platform(network.platform.type)
    module = load_tool_files(kind)
    files: Mapping[str, str] = {}
    if module is not None:
        _require_own_organization(network, identity.organization)
        async with _open_contracts(network, kubeconfig) as access:
            files = await module.read_identity_files(access.network, access, identity)
    if not files:
        raise BevelError(Code.USAGE, f"{kind.title} does not support --msp.", remedy="Omit the option.")
    return files


def list_partner_folders(network: Network) -> list[str]:
    """Return the folders that `read_partner_files` can provide."""
    module = load_tool_files(platform(network.platform.type))
    return [] if module is None else list(module.list_partner_folders(network))


async def read_partner_files(network: Network, folder: str, kubeconfig: str | None) -> Mapping[str, str]:
    """Read the public files that a partner needs in order to join. Raises BevelError."""
    module = load_tool_files(platform(network.platform.type))
    if module is None:
        return {}
    async with _open_contracts(network, kubeconfig) as access:
        return await module.read_partner_files(access.network, access, folder)


async def read_trusted_roots(network: Network, kubeconfig: str | None) -> Mapping[str, str]:
    """Read the organizations' TLS roots from the ledger, if it lists them. Raises BevelError."""
    module = load_tool_files(platform(network.platform.type))
    if module is None:
        return {}
    async with _open_contracts(network, kubeconfig) as access:
        return await module.read_trusted_roots(access.network, access)


def _find_module(network: Network, request: ContractRequest) -> Contracts:
    """Return the platform's contracts module. Raises BevelError if there is none or it does not support the request."""
    kind = platform(network.platform.type)
    module = load_contracts(kind)
    if module is None:
        remedy = advise(
            "Use the ledger's own tools. `", next_command("connect"), "` writes the addresses that they need."
        )
        raise BevelError(Code.USAGE, f"bevel-tui cannot deploy or call contracts on {kind.title}.", remedy=remedy)
    for name, option in _OPTIONS.items():
        if getattr(request, name, None) and name not in module.OPTIONS:
            raise BevelError(Code.USAGE, f"{kind.title} does not support {option}.", remedy="Omit the option.")
    if request.organization:
        _require_own_organization(network, request.organization)
    return module


def _require_own_organization(network: Network, name: str) -> None:
    names = [organization.name for organization in network.organizations if organization.managed]
    if name not in names:
        message = f"You do not operate an organization named {name} in network {network.name}."
        raise BevelError(Code.USAGE, message, remedy=f"Use one of: {', '.join(names)}.")


def _open_contracts(
    network: Network, kubeconfig: str | None, *, changes: bool = False
) -> AbstractAsyncContextManager[ClusterLedger]:
    return open_ledger(network, kubeconfig, lambda cause: f"The ledger cannot be reached: {cause}.", changes=changes)
