"""The web3.py clients of transactions.py, which runs this text in a folder of `bevel-tui connect`.

With `steady`, one client writes until it is stopped, and prints each confirmed hash or error as JSON, with its time.
"""

import json
import os
import random
import secrets
import time
from concurrent.futures import ThreadPoolExecutor

import connection
from web3 import Web3
from web3.exceptions import Web3Exception

JOB = json.loads(os.environ["JOB"])
latencies: list[float] = []
errors: list[str] = []


def connect_new_account() -> Web3:
    """Each client has an account of its own, so that their nonces do not collide."""
    os.environ["PRIVATE_KEY"] = "0x" + secrets.token_hex(32)
    w3 = connection.connect()
    os.environ["RPC_URL"] = str(w3.provider.endpoint_uri)  # further clients share a forwarded port
    return w3


def write(w3: Web3, poll_seconds: float) -> str:
    """Send an empty transaction, and return its hash once it is in a block."""
    transaction = w3.eth.send_transaction({"to": w3.eth.default_account, "gas": 21000})
    w3.eth.wait_for_transaction_receipt(transaction, poll_latency=poll_seconds)
    return transaction.to_0x_hex()


def write_steadily() -> None:
    """Use a new account for each transaction, so that one that an outage drops leaves no gap in the nonces."""
    while True:
        sent = time.monotonic()
        try:
            outcome = {"transaction": write(connect_new_account(), 1.0)}
        except (Web3Exception, OSError) as error:
            outcome = {"error": str(error)}
        print(json.dumps({"time": time.time(), "seconds": time.monotonic() - sent, **outcome}), flush=True)
        time.sleep(1)


def keep_writing(w3: Web3) -> None:
    """Send one transaction after the other until the time is over."""
    while time.monotonic() - began < JOB["seconds"]:
        if JOB["clients"] == 1:
            time.sleep(random.uniform(0, 2))
        sent = time.monotonic()
        try:
            write(w3, 0.1 if JOB["clients"] == 1 else 0.5)
            latencies.append(time.monotonic() - sent)
        except (Web3Exception, OSError) as error:
            errors.append(str(error))


if JOB.get("steady"):
    write_steadily()

clients = [connect_new_account() for _ in range(JOB["clients"])]
began = time.monotonic()
with ThreadPoolExecutor(len(clients)) as pool:
    list(pool.map(keep_writing, clients))
print(json.dumps({"latencies": latencies, "errors": errors, "seconds": time.monotonic() - began}))
