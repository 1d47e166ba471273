"""A first program for this network.

    python client.py                                   sends a test transaction and lists the contracts
    python client.py CONTRACT FUNCTION [ARGUMENT]...   calls a function; numbers, arrays and structs are JSON
"""

import json
import sys

from connection import CLIENT, connect, get_contract
from web3 import Web3
from web3.exceptions import Web3Exception
from web3.logs import DISCARD


def wait_for(w3, transaction):
    receipt = w3.eth.wait_for_transaction_receipt(transaction)
    print(f"transaction {transaction.to_0x_hex()} is in block {receipt.blockNumber}")
    if not receipt.status:
        sys.exit("the transaction failed")
    return receipt


def parse_argument(kind, text):
    if kind == "address":
        return Web3.to_checksum_address(text)
    return text if kind == "string" or (kind.startswith("bytes") and "[" not in kind) else json.loads(text)


def call_function(w3, name, function_name, *texts):
    contract = get_contract(w3, name)
    for function in contract.find_functions_by_name(function_name):
        if len(function.abi["inputs"]) == len(texts):
            break
    else:
        sys.exit(f"{name} has no function {function_name} with {len(texts)} arguments")
    arguments = [parse_argument(parameter["type"], text) for parameter, text in zip(function.abi["inputs"], texts)]
    if function.abi["stateMutability"] in ("view", "pure"):
        print(function(*arguments).call())
        return
    receipt = wait_for(w3, function(*arguments).transact())
    for event in contract.events:
        for log in event.process_receipt(receipt, errors=DISCARD):
            print(log.event, dict(log.args))


def main():
    w3 = connect()
    names = list(CLIENT.get("contracts", {}))
    if len(sys.argv) > 2 and sys.argv[1] in names:
        call_function(w3, *sys.argv[1:])
    elif len(sys.argv) > 1:
        sys.exit(f"{__doc__}\ncontracts: {', '.join(names) or 'none'}")
    else:
        print(f"chain {w3.eth.chain_id}, block {w3.eth.get_block('latest').number}, account {w3.eth.default_account}")
        wait_for(w3, w3.eth.send_transaction({"to": w3.eth.default_account}))
        print("contracts:", ", ".join(names) or "none")


if __name__ == "__main__":
    try:
        main()
    except (Web3Exception, OSError, ValueError) as error:
        sys.exit(f"error: {error}")
