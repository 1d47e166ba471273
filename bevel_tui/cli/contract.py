"""`bevel-tui contract`: deploys and calls the user's contracts. Results go to stdout, so that they can be piped."""

from __future__ import annotations

import asyncio
import re
import sys
from collections.abc import AsyncIterator
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from bevel_tui import api
from bevel_tui.api import contracts
from bevel_tui.cli.common import help_format, options
from bevel_tui.cli.common.confirmation import describe_contexts
from bevel_tui.cli.common.effects_prompt import confirm_effects
from bevel_tui.cli.common.preset_edit import PendingEdit
from bevel_tui.cli.common.run_output import show_run, write_summary
from bevel_tui.cli.common.signals import cancel_on_signals
from bevel_tui.cli.common.transient_data import read_transient_data
from bevel_tui.cli.output.text_stream import TextStream, print_text
from bevel_tui.records.contracts import ContractCall, ContractSource
from bevel_tui.records.errors import BevelError, Code, ExitCode

if TYPE_CHECKING:
    from bevel_tui.network.model import Network
    from bevel_tui.records.contracts import ContractResult
    from bevel_tui.records.events import AnyEvent


@click.group(cls=help_format.ClickGroup)
def command() -> None:
    """Deploy your contract or chaincode to a running network, and call its functions.

    Without a preset, the commands use the network in your contexts. Put -- before arguments that start with a hyphen.

    \b
    Examples:
      bevel-tui contract deploy ./assets --preset my-network.yaml
      bevel-tui contract invoke assets CreateAsset a1 blue 5
      bevel-tui contract query assets ReadAsset a1
    """


_request = options.options(
    click.argument("arguments", metavar="[ARGUMENT]...", nargs=-1),
    options.preset,
    click.option(
        "--organization", default="", metavar="ORG", help="The organization to act as. Default: your first one."
    ),
    click.option("--channel", default="", metavar="NAME", help="The channel (for ledgers that use channels)."),
    click.option(
        "--key-env",
        metavar="NAME",
        help="Environment variable with the private key of an account. Default: the organization's account.",
    ),
    click.option("--key-file", metavar="FILE", help="File with the private key of an account."),
    click.option(
        "--value",
        type=click.IntRange(0),
        default=0,
        metavar="AMOUNT",
        help="Currency to send, in its smallest unit (wei).",
    ),
    options.output("text", "json"),
    options.kubeconfig,
    options.color,
)
_call = options.options(
    click.argument("contract"),
    click.argument("function"),
    _request,
    click.option("--user", default="", metavar="NAME", help="A user of the organization. Default: its administrator."),
    click.option(
        "--transient",
        multiple=True,
        metavar="KEY=VALUE",
        help="Transient data, which is not stored on the ledger. KEY=@FILE reads the value from a file. Also accepts "
        "the JSON object that `peer` takes, with base64 values, or @FILE with such an object. Repeatable.",
    ),
    click.option(
        "--endorser",
        "endorsers",
        multiple=True,
        metavar="ORG",
        help="An endorsing organization. Repeatable. Default: those that the policy requires.",
    ),
)


@command.command("deploy")
@click.argument("path", type=click.Path(exists=True, path_type=Path))
@_request
@click.option(
    "--name", default="", metavar="NAME", help="The name to use in later calls. Default: the folder or contract name."
)
@click.option(
    "--registry",
    default="",
    metavar="HOST/PATH",
    help="Where to push a chaincode's image. Default: the preset's registry.",
)
@click.option(
    "--collections",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    metavar="FILE",
    help="A chaincode's private data collections, in JSON.",
)
@click.option(
    "--policy", default="", metavar="POLICY", help="A chaincode's endorsement policy. Default: the channel's policy."
)
@click.option(
    "--address",
    default="",
    metavar="ADDRESS",
    help="Record the name and ABI of the existing contract at this address instead of deploying. An interface's ABI is enough.",
)
@click.option(
    "--no-init", is_flag=True, help="Remove a chaincode's `init` from the preset, to upgrade without that call."
)
@options.allow
@options.charts
@options.timeout
@options.wait
@options.yes
def contract_deploy(**given: Any) -> None:
    """Deploy chaincode from a source folder, or a contract compiled with solc, Foundry or Hardhat.

    The arguments are passed to the contract's constructor, or to the chaincode's first call. For chaincode, bevel-tui
    adds it to the preset and then deploys the preset. If that would change anything else, it asks for confirmation. If
    the contract is unchanged, the command does nothing.

    \b
    Examples:
      bevel-tui contract deploy ./assets --preset my-network.yaml
    """
    from bevel_tui.clusters.local_networks import find_local_network

    fields = {name: given[name] for name in ("path", "name", "address", "registry", "collections", "policy", "no_init")}
    source = ContractSource(**fields, **_read_request(given))
    preset = options.require_preset(given["preset"])
    network = options.load_network(preset, decide=False)
    local = find_local_network(network)
    if local:
        source = replace(source, default_registry=local.registry)
    preset_text = None
    run_fields = {
        name: given[name]
        for name in ("kubeconfig", "charts", "gateway_charts", "timeout", "allow_destructive", "waits_for_others")
    }
    run_options = api.RunOptions(**run_fields, left_alone=options.get_left_alone())
    # `deploy --local NAME` deploys the stored preset, so a local network retains the contract without a file.
    is_transaction = contracts.add_contract(network, source) is None
    if is_transaction or (local and options.is_name(preset, network)):
        network = options.load_deployed(preset, decide=False, is_required=is_transaction)
    else:
        preset_text = _edit_preset(preset, source)
        source = replace(source, preset_folder=Path(preset).absolute().parent)
    if not given["yes"]:
        run_options = _confirm_run(network, source, run_options)
    edit = PendingEdit(Path(preset), preset_text)
    result = asyncio.run(_deploy_contract(network, source, given, run_options, edit))
    edit.write()
    if not result.changed:
        print_text(f"Contract {result.contract} is already deployed. Nothing was changed.", err=True)
    _print_result(result, given)


@command.command("invoke")
@_call
def contract_invoke(**given: Any) -> None:
    """Call a function in a transaction, wait for the commit, and print the block and the result.

    \b
    Examples:
      bevel-tui contract invoke assets CreateAsset a1 blue 5
    """
    call = _read_call(given)
    network = options.load_deployed(given["preset"], is_required=True)
    _print_result(asyncio.run(contracts.invoke_contract(network, call, kubeconfig=given["kubeconfig"])), given)


@command.command("query")
@_call
def contract_query(**given: Any) -> None:
    """Call a function without sending a transaction, and print only its result. The ledger is not changed.

    \b
    Examples:
      bevel-tui contract query assets ReadAsset a1
    """
    call = _read_call(given)
    network = options.load_deployed(given["preset"], is_required=True)
    result = asyncio.run(contracts.query_contract(network, call, kubeconfig=given["kubeconfig"]))
    _print_result(result, given, only_value=True)


def _read_request(given: dict[str, Any]) -> dict[str, Any]:
    """Build the fields of `ContractRequest` from the command's options."""
    from pydantic import ValidationError

    from bevel_tui.records.fields import SecretRef

    key = None
    if given["key_env"] is not None or given["key_file"] is not None:
        if re.fullmatch(r"(0x)?[0-9a-fA-F]{64}", given["key_env"] or given["key_file"] or ""):
            raise click.UsageError(
                "Do not put the key itself on a command line. Specify the variable or file that contains it."
            )
        try:
            key = SecretRef(env=given["key_env"], file=given["key_file"])
        except ValidationError:  # its message would reveal a key passed in place of a name
            raise click.UsageError("Specify either a variable name with --key-env or a file with --key-file.") from None
    return {"key": key, **{name: given[name] for name in ("arguments", "organization", "channel", "value")}}


def _read_call(given: dict[str, Any]) -> ContractCall:
    if not (given["contract"] and given["function"]):
        raise click.UsageError("CONTRACT and FUNCTION must not be empty.")
    return ContractCall(
        contract=given["contract"],
        function=given["function"],
        user=given["user"],
        endorsers=given["endorsers"],
        transient=read_transient_data(given["transient"]),
        **_read_request(given),
    )


def _edit_preset(preset: str, source: ContractSource) -> str | None:
    """Return the preset's text with the contract added, or None if it is already there. Raises BevelError."""
    from ruamel.yaml.error import YAMLError

    from bevel_tui.cli.common.deployed_network import format_show_command
    from bevel_tui.network import load
    from bevel_tui.network.update_preset import update_text

    deployed = options.get_found_network()
    if deployed is not None or not Path(preset).is_file():
        show_command = (
            format_show_command(deployed.found)
            if deployed
            else f"bevel-tui presets show {preset.removesuffix('.yaml')}"
        )
        raise BevelError(
            Code.USAGE,
            "This ledger's contracts are part of the preset, so the command needs your preset file.",
            remedy=f"Save the preset, and specify that file with --preset: {show_command} > my-network.yaml",
        )
    text = load.read_text(Path(preset))
    folder = Path(preset).absolute().parent
    before = load.parse(text, source=preset, folder=folder)
    after = contracts.add_contract(before, source, folder) or before
    try:
        new_text = update_text(text, before, after, folder)
    except YAMLError as error:
        raise BevelError(Code.USAGE, f"{preset} cannot be updated.", details=(str(error),)) from None
    load.parse(new_text, source=f"{preset} with this contract", folder=folder)
    return None if new_text == text else new_text


def _confirm_run(network: Network, source: ContractSource, run_options: api.RunOptions) -> api.RunOptions:
    """Ask for confirmation, as `deploy` does, if deploying the contract would change anything else in the network.

    Returns options that limit the run to the changes that the user has requested or seen. Raises BevelError.
    """
    wanted = contracts.add_contract(network, source, source.preset_folder)
    if wanted is None:
        return run_options
    confirmation = confirm_effects(
        f"This changes more than the contract. Deploy network {network.name} to {describe_contexts(network)}?",
        wanted,
        run_options,
        requested_entry=contracts.name_preset_entry(wanted, source),
        remedy="The run would change more than the contract. Use the current preset of a running network, or add --yes to apply all these changes.",
    )
    return asyncio.run(confirmation)


async def _deploy_contract(
    network: Network, source: ContractSource, given: dict[str, Any], run_options: api.RunOptions, edit: PendingEdit
) -> ContractResult:
    from bevel_tui.network.ownership import managed_organizations, seen_by

    async def show(events: AsyncIterator[AnyEvent]) -> None:
        code, view = await show_run(edit.write_at_start(events), "text", given["color"])
        if code not in (ExitCode.OK, ExitCode.WAITING) and given["output"] == "text":
            write_summary(view, given["color"], is_wide=True)

    # There is no run to handle a cancellation here, so Ctrl+C must exit the command.
    if contracts.add_contract(network, source) is None:
        # Only runs honor `left_alone`. A transaction would be sent by the first managed organization.
        senders = set(managed_organizations(network)).difference(run_options.left_alone)
        return await contracts.deploy_contract(seen_by(network, senders), source, run_options)
    with cancel_on_signals() as cancel:
        return await contracts.deploy_contract(network, source, run_options, cancel=cancel, show=show)


def _print_result(result: ContractResult, given: dict[str, Any], *, only_value: bool = False) -> None:
    from bevel_tui.cli.output import ledger
    from bevel_tui.cli.output.choose_renderer import results
    from bevel_tui.explorer.explorer_rows import format_json_value

    printer = results(colour=given["color"])
    if given["output"] == "json":
        printer.raw(ledger.to_result_document(result))
        return
    if only_value:
        for line in format_json_value(result.result).splitlines():
            printer.write_unwrapped(line)
    else:
        ledger.write_contract_result(printer, result)
    if result.note:
        TextStream(sys.stderr).line(f"note: {result.note}")
