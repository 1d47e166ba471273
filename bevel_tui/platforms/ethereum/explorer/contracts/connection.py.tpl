"""Connects web3.py to the network. `bevel-tui connect` wrote this file; use it in your own programs."""

import atexit
import json
import os
import re
import socket
import subprocess
from pathlib import Path
from urllib.parse import urlsplit

from web3 import Web3
from web3.middleware import ExtraDataToPOAMiddleware, SignAndSendRawMiddlewareBuilder

FOLDER = Path(__file__).parent
NETWORK = json.loads((FOLDER / "ethereum.json").read_text())
CLIENT = json.loads((FOLDER / "client.json").read_text()) if (FOLDER / "client.json").exists() else {}


def connect():
    """A Web3 object that signs with your account. RPC_URL and PRIVATE_KEY override the files in this folder."""
    wanted = (CLIENT.get("organization"), CLIENT.get("node"))
    node = next((n for n in NETWORK["nodes"] if (n["organization"], n["node"]) == wanted), NETWORK["nodes"][0])
    options = {"headers": {"Content-Type": "application/json"}}
    if "tokenFile" in node:
        options["headers"]["Authorization"] = "Bearer " + (FOLDER / node["tokenFile"]).read_text().strip()
    if "caFile" in node:
        options["verify"] = str(FOLDER / node["caFile"])
    w3 = Web3(Web3.HTTPProvider(os.environ.get("RPC_URL") or find_url(node), request_kwargs=options))
    # The validators' signatures make a block's extraData longer than web3.py accepts by default.
    w3.middleware_onion.inject(ExtraDataToPOAMiddleware, layer=0)

    key = os.environ.get("PRIVATE_KEY") or ("keyFile" in CLIENT and (FOLDER / CLIENT["keyFile"]).read_text().strip())
    account = w3.eth.account.from_key(key) if key else w3.eth.account.create()
    w3.middleware_onion.inject(SignAndSendRawMiddlewareBuilder.build(account), layer=0)
    w3.eth.default_account = account.address
    # Gas is free in this network, so an account needs no balance.
    w3.eth.set_gas_price_strategy(lambda w3, transaction: 0)
    return w3


def get_contract(w3, name):
    """A contract that `bevel-tui contract deploy` has deployed."""
    record = CLIENT["contracts"][name]
    return w3.eth.contract(address=Web3.to_checksum_address(record["address"]), abi=record["abi"])


def find_url(node):
    if "connectTo" in CLIENT:  # simulated and local clusters have no DNS: they listen on a port of this machine
        resolve, host = socket.getaddrinfo, urlsplit(node["rpc"]).hostname
        socket.getaddrinfo = lambda name, port, *more, **named: resolve(
            *(CLIENT["connectTo"] if name == host else (name, port)), *more, **named
        )
        os.environ["no_proxy"] = host + "," + os.environ.get("no_proxy", "")
    if node["exposed"] or "KUBERNETES_SERVICE_HOST" in os.environ:
        return node["rpc"]
    # No gateway publishes this node, so kubectl forwards a port to it.
    kubectl = subprocess.Popen(node["portForward"], stdout=subprocess.PIPE, text=True)
    atexit.register(kubectl.terminate)
    address = re.search(r"127\.0\.0\.1:\d+", kubectl.stdout.readline())
    if address is None:
        raise SystemExit("kubectl cannot forward a port to the node. Check KUBECONFIG, or set RPC_URL.")
    return "http://" + address[0]
