"""Deploy and call contracts on a running network. The requests and results are in `bevel_tui.records.contracts`."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.clusters.stop_pause_retry import Cancellation
    from bevel_tui.explorer.contracts import ShowRun
    from bevel_tui.network.model import Network
    from bevel_tui.records.contracts import Contract, ContractCall, ContractResult, ContractSource


async def deploy_contract(
    network: Network,
    source: ContractSource,
    options: RunOptions | None = None,
    *,
    cancel: Cancellation | None = None,
    show: ShowRun | None = None,
) -> ContractResult:
    """Deploy a contract, unless the same contract is already deployed. Raises BevelError.

    On some platforms, such as Fabric, contracts are part of the preset. For those, this function adds the contract with
    `add_contract` and deploys the resulting network. `show` receives the events of that deployment, and must consume
    all of them. Moving a contract's name to another address needs ``address/NAME`` in `options.allow_destructive`.
    """
    from bevel_tui.clusters.options import RunOptions
    from bevel_tui.explorer import contracts

    return await contracts.deploy_contract(network, source, options or RunOptions(), cancel, show)


def add_contract(network: Network, source: ContractSource, preset_folder: Path | None = None) -> Network | None:
    """Return the network with the contract added, or None if the platform's presets do not list contracts.

    Use the result for later calls and deployments. Its paths are relative to `preset_folder` if that is given, and
    absolute otherwise. Raises BevelError.
    """
    from bevel_tui.explorer import contracts

    return contracts.add_to_preset(network, source, preset_folder)


def name_preset_entry(network: Network, source: ContractSource) -> str:
    """Return the entry that `add_contract` has given the contract, such as ``platform.chaincodes.assets``."""
    from bevel_tui.explorer import contracts

    return contracts.name_preset_entry(network, source)


async def invoke_contract(network: Network, call: ContractCall, *, kubeconfig: str | None = None) -> ContractResult:
    """Send a transaction and wait until it is committed.

    Raises BevelError on failure. A contract-refused error explains who rejected the transaction and why.
    """
    from bevel_tui.explorer import contracts

    return await contracts.invoke_contract(network, call, kubeconfig)


async def query_contract(network: Network, call: ContractCall, *, kubeconfig: str | None = None) -> ContractResult:
    """Call a contract function without sending a transaction. Raises BevelError."""
    from bevel_tui.explorer import contracts

    return await contracts.query_contract(network, call, kubeconfig)


async def list_contracts(network: Network, *, kubeconfig: str | None = None) -> Sequence[Contract]:
    """Return the contracts that this operator can call. Raises BevelError."""
    from bevel_tui.explorer import contracts

    return await contracts.list_contracts(network, kubeconfig)


def has_contracts(network: Network) -> bool:
    """Return whether bevel-tui supports contracts on the network's platform."""
    from bevel_tui.platforms.registry import platform

    return "contracts" in platform(network.platform.type).explorer_modules


def find_client_command(network: Network) -> str:
    """Return the shell command that runs the client from `bevel-tui connect`, or "" if the platform has no contracts."""
    from bevel_tui.platforms.common.explorer.module_protocols import load_contracts
    from bevel_tui.platforms.registry import platform

    module = load_contracts(platform(network.platform.type))
    return "" if module is None else module.RUN_CLIENT
