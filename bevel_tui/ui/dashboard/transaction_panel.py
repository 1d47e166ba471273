"""A panel for sending a transaction from the ledger screen and watching it reach each cluster.

The input has the same syntax as the arguments of `bevel-tui contract invoke`, so users learn the command as they go.
"""

from __future__ import annotations

import shlex
from collections.abc import Iterable, Sequence

from bevel_tui.api import contracts
from bevel_tui.explorer import explorer_rows
from bevel_tui.network.model import Network
from bevel_tui.records.commands import next_command
from bevel_tui.records.contracts import Contract, ContractCall, ContractResult
from bevel_tui.records.errors import BevelError
from bevel_tui.records.ledger import NodeHeight
from bevel_tui.text.display import text_width
from bevel_tui.text.display.state_labels import Line, clean, glyph, style
from bevel_tui.text.display.text_width import Canvas, wrap
from bevel_tui.text.shell import quoted
from bevel_tui.ui.activity import activity
from bevel_tui.ui.widgets.dialog import DialogQuestion, QuestionDialog, show_dialog, show_error
from bevel_tui.ui.widgets.lines import Lines


class TransactionPanel(Lines):
    """Prompts for a contract call, sends it and shows the outcome. The panel is hidden until the first call."""

    DEFAULT_CSS = "TransactionPanel { display: none; }"

    def __init__(self, network: Network, kubeconfig: str | None, channel: str, options: str) -> None:
        """`options` are the command-line options that identify the network, with a leading space."""
        super().__init__(id="ledger-sent", title="Your transaction", can_focus=False)
        self.border_subtitle = "y Copy command   esc Close"
        self._network = network
        self._kubeconfig = kubeconfig
        self._channel = channel
        self._options = options
        #: The CLI command equivalent to the last call, or an empty string before the first call
        self.command = ""
        self._typed = ""
        self._outcome: ContractResult | BevelError | None = None

    @activity("Reading the contracts", group="send")
    async def ask_for_call(self) -> None:
        """Prompt for a contract call and send it, unless another one is still in progress."""
        try:
            known = await contracts.list_contracts(self._network, kubeconfig=self._kubeconfig)
        except BevelError as error:
            show_error(self.app, error)
            return
        placeholder = "leave empty for a test that changes no data"
        text = _describe_contracts(known)
        question = DialogQuestion("Contract, function and arguments", self._typed, placeholder)
        dialog = QuestionDialog("Send a transaction", text, [question], verb="Send", find_input_error=_validate_call)
        show_dialog(self.app, dialog, lambda answers: self._send_call(answers, known))

    @activity("Sending the transaction", group="send")
    async def _send_call(self, answers: Sequence[str], known: Sequence[Contract]) -> None:
        self._typed = answers[0]
        words = shlex.split(self._typed) or ["", ""]
        call = ContractCall(contract=words[0], function=words[1], arguments=tuple(words[2:]), channel=self._channel)
        is_query = _is_query(call, known)
        self.command = self._build_command(words, is_query=is_query)
        self._outcome = None
        self.display = True
        self.screen.refresh_bindings()
        send = contracts.query_contract if is_query else contracts.invoke_contract
        try:
            self._outcome = await send(self._network, call, kubeconfig=self._kubeconfig)
        except BevelError as error:
            self._outcome = error
            show_error(self.app, error)

    def _build_command(self, words: Sequence[str], *, is_query: bool) -> str:
        if not words[0]:
            return next_command(f"check --transaction{self._options}").spell()
        options = self._options + (f" --channel {quoted(self._channel)}" if self._channel else "")
        command = f"contract {'query' if is_query else 'invoke'}"
        call = " ".join(map(quoted, words))
        has_dash = any(word.startswith("-") for word in words)
        if has_dash:
            return f"{next_command(command + options).spell()} -- {call}"
        return next_command(f"{command} {call}{options}").spell()

    def draw(self, heights: Iterable[NodeHeight]) -> None:
        """Show the status of the last call. `heights` is used to show which clusters have received its block."""
        if self.command:
            canvas = Canvas(self.room)
            command = text_width.command(canvas, self.command)
            lines = self._draw_outcome(canvas, heights)
            fits = len(command) <= 2 and all(sum(len(text) for text, _ in line) <= canvas.width for line in command)
            lines += command if fits else [canvas.fit((f"  {self.command}", "cyan"))]
            self.styles.height = len(lines) + 2
            self.show(lines)

    def _draw_outcome(self, canvas: Canvas, heights: Iterable[NodeHeight]) -> list[Line]:
        outcome = self._outcome
        if outcome is None:
            return [(("Sending and waiting for the next block...", "dim"),)]
        if isinstance(outcome, BevelError):
            return [canvas.fit(canvas.sign("failed"), outcome.message)]
        lines: list[Line] = []
        if outcome.block is not None:
            spans = [(clean(f"Sent via {outcome.cluster}. Block {outcome.block} is in"), "")]
            order = [cluster.name for cluster in self._network.clusters]
            arrivals = explorer_rows.count_arrivals(heights, outcome.channel, outcome.block, order)
            for cluster, (arrived, nodes) in arrivals.items():
                state = "ok" if arrived else "running"
                spans += [(f"  {glyph(state)} {cluster}", style(state)), (f" {arrived}/{nodes} nodes", "dim")]
            lines += wrap(canvas, *spans)
        facts = [f"result: {explorer_rows.format_json_value(outcome.result)}"] if outcome.result is not None else []
        facts += [f"event: {event.name}" for event in outcome.events]
        lines += [canvas.fit(clean("  ".join(facts)))] if facts else []
        return lines + (wrap(canvas, (clean(outcome.note), "yellow")) if outcome.note else [])


def _is_query(call: ContractCall, known: Sequence[Contract]) -> bool:
    functions = (function for each in known if each.name == call.contract.lower() for function in each.functions)
    return any(function.name == call.function and function.is_read_only for function in functions)


def _describe_contracts(known: Sequence[Contract]) -> str:
    if not known:
        return "This network has no contracts yet. To deploy one, run:\n  bevel-tui contract deploy PATH"
    lines = ["You can call:"]
    for contract in known:
        calls = [" ".join([each.name, *(f"<{text}>" for text in each.parameters)]) for each in contract.functions]
        lines += [clean(f"  {contract.name} {call}") for call in calls or ["<function> <argument>..."]]
    return "\n".join(lines)


def _validate_call(answers: list[str]) -> str | None:
    try:
        words = shlex.split(answers[0])
    except ValueError:
        return "A closing quote is missing."
    return "Enter a contract and a function." if words and not (len(words) > 1 and words[0] and words[1]) else None
