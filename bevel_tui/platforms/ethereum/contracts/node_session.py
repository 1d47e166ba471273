"""Calls and transactions at one node of an organization, through its gateway or a forwarded port."""

from __future__ import annotations

import secrets
from collections.abc import AsyncIterator, Mapping
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any

from bevel_tui.platforms.common.access.contract_access import ContractAccess
from bevel_tui.platforms.common.access.ledger_access import LedgerUnreadable, NodeAccess
from bevel_tui.platforms.ethereum.besu_settings import FORKS, Besu
from bevel_tui.platforms.ethereum.ledger.abi import Abi
from bevel_tui.platforms.ethereum.ledger.ledger_requests import Request, allow_long_answers, send_batch
from bevel_tui.platforms.ethereum.rpc_interfaces import HTTP_PORT
from bevel_tui.platforms.ethereum.settings import read_settings
from bevel_tui.reachability.protocols.dialer import Dialer
from bevel_tui.reachability.protocols.streams import ProbeError, Target
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.network import Network, Organization
from bevel_tui.records.objects import JsonView

if TYPE_CHECKING:
    from eth_account.signers.local import LocalAccount

#: seconds between two requests for a receipt
_PAUSE = 0.5
#: how often a transaction gets a new nonce, because other transactions of its account were faster
_ATTEMPTS = 10
#: the most gas of one transaction since the fork Osaka (EIP-7825)
_MAX_GAS = 2**24


async def list_nodes(access: ContractAccess, organization: Organization) -> list[NodeAccess]:
    """The nodes of an organization. Members come first, because validators are not meant for applications."""
    nodes = [node for node in await access.nodes("json-rpc") if node.endpoint.organization == organization.name]
    return sorted(nodes, key=lambda node: not node.endpoint.release.startswith("member"))


@asynccontextmanager
async def open_session(
    network: Network, access: ContractAccess, organization: Organization
) -> AsyncIterator[NodeSession]:
    """A session with the first node of an organization that answers: by its public name, or else through the API server.

    Raises BevelError.
    """
    problems: list[str] = []
    nodes = await list_nodes(access, organization)
    for listed_node in [*(node for node in nodes if node.target), *(replace(node, target=None) for node in nodes)]:
        async with AsyncExitStack() as stack:
            try:
                node = listed_node if listed_node.target else await forward_node(network, access, listed_node, stack)
                chain_id, genesis = await send_batch(
                    node, [("eth_chainId", []), ("eth_getBlockByNumber", ["0x0", False])]
                )
                facts = int(chain_id["result"], 16), str(genesis["result"]["hash"])
            except (ProbeError, LedgerUnreadable) as error:
                reason = error.words if isinstance(error, ProbeError) else error.problem.cause
                problems.append(f"{listed_node.endpoint.release}: {reason}")
                continue
            except (KeyError, TypeError, ValueError):
                problems.append(f"{listed_node.endpoint.release}: the node did not report its chain")
                continue
            yield NodeSession(network, access, allow_long_answers(node), *facts)
            return
    raise BevelError(Code.LEDGER_UNREACHABLE, f"No node of {organization.name} responds.", details=tuple(problems))


async def forward_node(network: Network, access: ContractAccess, node: NodeAccess, stack: AsyncExitStack) -> NodeAccess:
    """A node at a port of this machine, past the check of tokens. Its pod is the only one of its StatefulSet."""
    service, _, namespace = node.endpoint.service.rpartition(":")[0].partition(".")
    forwarding = access.forward_port(node.endpoint.cluster, namespace, f"{service}-0", HTTP_PORT)
    target = Target(
        "localhost", await stack.enter_async_context(forwarding), "127.0.0.1", Dialer(), network.probe.timeout
    )
    return replace(node, endpoint=replace(node.endpoint, protocol="http"), target=target, trust=None)


@dataclass(frozen=True, slots=True)
class NodeSession:
    """A node that answers. `genesis` is the hash of its block 0.

    All methods raise BevelError. A `message` has the fields ``from``, ``to``, ``data`` and ``value`` of JSON-RPC.
    """

    network: Network
    access: ContractAccess
    node: NodeAccess
    chain_id: int
    genesis: str

    async def request(self, *requests: Request, abi: Abi | None = None) -> list[Any]:
        """The results of the requests. `abi` explains a revert."""
        try:
            answers = await send_batch(self.node, requests)
        except ProbeError as error:
            raise BevelError(Code.LEDGER_UNREACHABLE, f"Node {self._name} does not respond: {error.words}.") from None
        for answer in answers:
            if "result" not in answer:
                raise self._describe_refusal(answer.part("error"), abi)
        return [answer["result"] for answer in answers]

    @property
    def _name(self) -> str:
        return f"{self.node.endpoint.release} of {self.node.endpoint.organization}"

    def _describe_refusal(self, error: JsonView, abi: Abi | None) -> BevelError:
        message = error.text("message")[:500] or "no answer"
        data = error.text("data")
        if abi is not None and data.startswith("0x") and len(data) > 2:
            return BevelError(Code.CONTRACT_REFUSED, f"The contract refused the call: {abi.describe_revert(data)}")
        if abi is not None and "revert" in message.lower():
            return BevelError(Code.CONTRACT_REFUSED, "The contract refused the call without a reason.")
        remedy = self._choose_remedy(message, is_contract=abi is not None)
        return BevelError(Code.CONTRACT_REFUSED, f"Node {self._name} refused the request: {message}", remedy=remedy)

    def _choose_remedy(self, message: str, *, is_contract: bool) -> str:
        if any(word in message.lower() for word in ("balance", "funds", "gas price")):
            return "Use an account with enough funds: --key-env NAME or --key-file FILE."
        if not is_contract:
            return "To test the nodes, run `bevel-tui check`."
        version = self.network.platform.evm_version if isinstance(self.network.platform, Besu) else "istanbul"
        remedy = f"Nothing was sent. If the contract uses instructions that this chain lacks, compile it with `--evm-version {version}`."
        if version in FORKS[:-1]:
            remedy += f" Or set `platform.evm_version: {FORKS[-1]}`, and deploy; the ledger stays."
        return remedy

    async def transact(self, account: LocalAccount, message: Mapping[str, str], abi: Abi) -> JsonView:
        """Send a transaction, and return its receipt. Nothing is sent if the node predicts a failure."""
        estimate, price, balance, block = await self.request(
            ("eth_estimateGas", [message]),
            ("eth_gasPrice", []),
            ("eth_getBalance", [account.address, "latest"]),
            ("eth_getBlockByNumber", ["latest", False]),
            abi=abi,
        )
        gas = int(estimate, 16)
        # the random part makes equal calls at the same moment different transactions
        gas_with_reserve = gas * 5 // 4 + secrets.randbelow(10_000)
        fields = {
            **{name: value for name, value in message.items() if name != "from"},
            "chainId": self.chain_id,
            "gas": max(gas, min(gas_with_reserve, _MAX_GAS, int(block["gasLimit"], 16))),
            "gasPrice": int(price, 16) if int(balance, 16) else 0,  # nodes can propose a price although gas is free
        }
        for _ in range(_ATTEMPTS):
            receipt = await self._send_once(account, fields)
            if receipt is None:
                continue
            if receipt.get("status") == "0x0":
                reason = abi.describe_revert(receipt.text("revertReason") or "the node does not store the reason")
                place = f"{receipt['transactionHash']} failed in block {int(receipt['blockNumber'], 16)}"
                raise BevelError(Code.CONTRACT_REFUSED, f"Transaction {place}: {reason}")
            return receipt
        problem = f"Other transactions of account {account.address.lower()} were faster {_ATTEMPTS} times."
        raise BevelError(Code.CONTRACT_REFUSED, problem, remedy="Run the command again, or use another account.")

    async def _count_transactions(self, account: LocalAccount) -> int:
        return int((await self.request(("eth_getTransactionCount", [account.address, "pending"])))[0], 16)

    async def _send_once(self, account: LocalAccount, fields: Mapping[str, Any]) -> JsonView | None:
        """The receipt. None if another transaction has taken the nonce, so that this one can never be executed."""
        nonce = await self._count_transactions(account)
        signed = account.sign_transaction({**fields, "nonce": nonce})
        transaction = f"0x{bytes(signed.hash).hex()}"
        try:
            await self.request(("eth_sendRawTransaction", [f"0x{bytes(signed.raw_transaction).hex()}"]))
        except BevelError as error:
            if error.code is Code.CONTRACT_REFUSED:
                if await self._count_transactions(account) > nonce:
                    return None
                raise
            # without an answer, the node may have received the transaction all the same
        times_replaced = 0
        patience = max(60, 6 * read_settings(self.network).block_period)
        for _ in range(int(patience / _PAUSE)):
            try:
                count, receipt = await self.request(
                    ("eth_getTransactionCount", [account.address, "latest"]),
                    ("eth_getTransactionReceipt", [transaction]),
                )
            except BevelError:
                count = "0x0"
                receipt = None
            if isinstance(receipt, Mapping) and receipt.get("blockNumber"):
                return JsonView(receipt)
            times_replaced = times_replaced + 1 if int(count, 16) > nonce else 0
            if times_replaced > 3:  # a node may count a transaction a moment before it has the receipt
                return None
            await self.access.pause(_PAUSE)
        raise BevelError(
            Code.TIMEOUT,
            f"Transaction {transaction} was sent, but node {self._name} has not reported it in a block.",
            remedy=f"It can still be executed. Before you send it again, look for it: bevel-tui ledger {transaction}",
        )
