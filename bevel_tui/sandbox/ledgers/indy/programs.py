"""Simulates the containers of the Indy charts: key generation, genesis, stewards and identity registration."""

from __future__ import annotations

import hashlib
import json
import re
import time
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from bevel_tui.platforms.indy.transaction import ADMIN, POOL, READ, WRITE
from bevel_tui.records.objects import Object, Pod
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.indy.keys import derive_verkey, format_json, new_identity
from bevel_tui.sandbox.workloads.connections import are_separated
from bevel_tui.sandbox.workloads.fake_containers import PodContext, find_file
from bevel_tui.sandbox.workloads.jobs import is_ready
from bevel_tui.sandbox.workloads.pod_requirements import read_value
from bevel_tui.sandbox.workloads.shared_state import Component, Site, World

_CALL = re.compile(r"\$\(generate_identity (\S+) (trustees|endorsers|stewards)\)")
#: Mirrors prevent_injections in images/indy-key-mgmt/src/identity_crypto_generator.py.
_INJECTION = re.compile(r"\b(?:SELECT|INSERT|UPDATE|DELETE|DROP|UNION|CREATE|ALTER|EXEC|--)\b", re.IGNORECASE)
_PERSON = re.compile(r'echo "(?P<role>Trustee|Steward): (?P<name>[^"]+)"')
_ARGUMENT = re.compile(r'--arg (client_ip|client_port|node_ip|node_port) "?([^"\s\\]*)')
_MAPS = {"dtg": "domain_transactions_genesis", "ptg": "pool_transactions_genesis"}
#: Name suffixes of the Secrets that the node's init container turns into key files.
_KEY_FILES = ("private-private", "public-public", "private-sig", "public-verif")
_NODE_SECRETS = (
    "node-public-bls-keys",
    "node-private-bls-keys",
    *(f"{side}-{kind}-keys" for side in ("node", "client") for kind in _KEY_FILES),
)


# ---------------------------------------------------------------- keys


class PoolNode(NamedTuple):
    """The data of a NODE transaction, with the (IP, port) addresses that other nodes and clients connect to."""

    verkey: str
    node_address: tuple[str, int]
    client_address: tuple[str, int]


@dataclass(slots=True)
class Pools:
    """Everything written to each ledger since its genesis, keyed by `ledger_id`.

    - `identities` maps a DID to its verification key and role.
    - `joined_nodes` holds the NODE transactions by alias.
    - `known` maps a node name to the number of identities that the node has synced, and the Unix time of the latest
      signature that it received from the pool.
    """

    identities: dict[str, dict[str, tuple[str, str]]] = field(default_factory=dict)
    joined_nodes: dict[str, dict[str, PoolNode]] = field(default_factory=dict)
    known: dict[str, dict[str, tuple[int, int]]] = field(default_factory=dict)
    #: The Unix time at which each identity or node was written, by ledger and then by DID or alias.
    times: dict[str, dict[str, int]] = field(default_factory=dict)

    def write_identity(self, ledger: str, did: str, verkey: str, role: str) -> None:
        """Add a NYM transaction to the domain ledger."""
        self.identities.setdefault(ledger, {})[did] = (verkey, role)
        self.times.setdefault(ledger, {})[did] = int(time.time())

    def write_node(self, ledger: str, alias: str, node: PoolNode) -> None:
        """Add a NODE transaction to the pool ledger."""
        self.joined_nodes.setdefault(ledger, {})[alias] = node
        self.times.setdefault(ledger, {})[alias] = int(time.time())


async def generate_keys(context: PodContext) -> None:
    """Simulate generate-keys, which creates about twelve Secrets per identity without overwriting existing ones.

    Every run generates new keys, so the patched script saves them in a temporary Secret until all the other Secrets are
    written.
    """
    await vault_token(context)
    context.log("Generating the secrets for each identity")
    for name, _ in _CALL.findall(context.args):
        if _INJECTION.search(name):
            raise context.fail("ValueError: Invalid input. Detected potential SQL injection attempt.")
        secret_texts = {secret: format_json(value) for secret, value in new_identity(name).secrets.items()}
        patched = "keysToWrite" in context.args
        unfinished = f"{name}-unfinished"
        if patched:
            secret_texts = await _resume_or_save_keys(context, name, secret_texts, unfinished)
        for secret, text in secret_texts.items():
            await context.write_missing("Secret", secret, {"value": text})
        if patched:
            await context.remove("Secret", unfinished)


async def _resume_or_save_keys(
    context: PodContext, name: str, secret_texts: dict[str, str], unfinished: str
) -> dict[str, str]:
    """Return the keys saved by an interrupted run, or else save and return the new keys."""
    unfinished_data = await context.read("Secret", unfinished)
    if unfinished_data is not None:
        return dict(json.loads(unfinished_data["value"]))
    secrets_exist = [await context.read("Secret", secret) is not None for secret in secret_texts]
    if any(secrets_exist) and not all(secrets_exist) and context.env.get("VAULT_TYPE") != "hashicorp":
        raise context.fail(f"Error: some Secrets of identity {name} are missing. Restore them.")
    await context.write("Secret", unfinished, {"value": json.dumps(secret_texts)})
    return secret_texts


async def clean_up_keys(context: PodContext) -> None:
    """Simulate cleanup-keys, which deletes the Secrets of the script's identities if settings.removeKeysOnDelete is
    set.
    """
    for name, _ in _CALL.findall(context.args):
        for secret in new_identity(name).secrets:
            if await context.read("Secret", secret) is not None:
                await context.remove("Secret", secret)


# ---------------------------------------------------------------- genesis


async def generate_genesis(context: PodContext) -> None:
    """Simulate the genesis Job, which writes both genesis files from the public keys and the addresses in its script.

    The script does not use ``set -e``, so a missing ConfigMap just produces empty values, and only the last command
    determines the exit code.
    """
    if "Secondary Genesis" in context.args:
        context.log("Secondary Genesis, config maps are created from local files.")
        return
    domain: list[str] = []
    pool: list[str] = []
    first = trustee = ""
    people = list(_PERSON.finditer(context.args))
    for number, person in enumerate(people):
        name = person["name"]
        context.log(person[0].removeprefix('echo "').removesuffix('"'))
        key_data = await context.read("ConfigMap", f"{name}-keys") or {}
        public = {key: value.decode().strip().strip('"') for key, value in key_data.items()}
        did = public.get("did", "")
        verkey = public.get("verkey", "")
        if person["role"] == "Trustee":
            metadata = {"from": first} if first else {}
            first = first or did
            trustee = did
            domain.append(_format_nym(name, did, verkey, "0", metadata, len(domain) + 1))
            continue
        domain.append(_format_nym(name, did, verkey, "2", {"from": trustee}, len(domain) + 1))
        end = people[number + 1].start() if number + 1 < len(people) else len(context.args)
        node_arguments = dict(_ARGUMENT.findall(context.args[person.end() : end]))
        pool.append(_format_node(context, name, public, node_arguments, len(pool) + 1))
    code = 0
    for (name, key), lines in zip(_MAPS.items(), (domain, pool), strict=True):
        code = await _create_configmap(context, name, key, "\n".join(lines))
    if code:
        raise context.fail("", code)


async def _create_configmap(context: PodContext, name: str, key: str, text: str) -> int:
    """Simulate ``kubectl create configmap`` and return its exit code.

    The patched script accepts an existing ConfigMap with the same content.
    """
    context.log(text)
    if re.search(rf"kubectl get configmap --namespace \S+ {name}\b", context.args):
        configmap_data = await context.read("ConfigMap", name)
        if configmap_data is not None and configmap_data.get(key, b"").decode() == text:
            return 0
    if await context.write("ConfigMap", name, {key: text}):
        return 0
    context.log(f'error: failed to create configmap: configmaps "{name}" already exists')
    return 1


def _format_nym(name: str, did: str, verkey: str, role: str, metadata: dict[str, str], number: int) -> str:
    data = {"alias": name, "dest": did, "role": role, "verkey": verkey}
    return format_json(build_transaction("1", data, metadata, seqNo=number))


def build_transaction(kind: str, data: Object, metadata: Object, **txn_metadata: object) -> dict[str, object]:
    """Build a ledger or genesis transaction. `txn_metadata` holds the fields that the ledger adds, such as `seqNo`."""
    txn = {"data": data, "metadata": metadata, "type": kind}
    return {"reqSignature": {}, "txn": txn, "txnMetadata": txn_metadata, "ver": "1"}


def _format_node(
    context: PodContext, name: str, public: Mapping[str, str], node_arguments: Mapping[str, str], number: int
) -> str:
    try:
        ports = {key: int(node_arguments.get(key, "")) for key in ("client_port", "node_port")}
    except ValueError:
        raise context.fail(f"jq: error: cannot parse '{node_arguments.get('node_port', '')}' as number", 5) from None
    data = {
        "alias": name,
        "blskey": public.get("blspub", ""),
        "blskey_pop": public.get("blspop", ""),
        "client_ip": node_arguments.get("client_ip", ""),
        "client_port": ports["client_port"],
        "node_ip": node_arguments.get("node_ip", ""),
        "node_port": ports["node_port"],
        "services": ["VALIDATOR"],
    }
    node = {"data": data, "dest": public.get("verkey", "")}
    author = {"from": public.get("did", "")}
    # The script pipes the name through echo, so the hash includes a trailing newline.
    identity = hashlib.sha256(f"{name}\n".encode()).hexdigest()
    return format_json(build_transaction("0", node, author, seqNo=number, txnId=identity))


def parse_transactions(text: str) -> list[dict[str, Any]]:
    """Parse the transactions in a genesis file, skipping invalid lines."""
    transactions = []
    for line in text.splitlines():
        try:
            document = json.loads(line)
        except ValueError:
            continue
        if isinstance(document, dict):
            transactions.append(document)
    return transactions


# ---------------------------------------------------------------- stewards


async def format_certs(context: PodContext) -> None:
    """Simulate the init container that writes key files from Secrets. A missing Secret is logged but is not fatal."""
    for suffix in _NODE_SECRETS:
        await context.read("Secret", f"{context.env.get('NODE_ID', context.release)}-{suffix}")


async def _read_key_file(context: PodContext, secret_name: str) -> bytes:
    """Return the key file that format-certs writes from a Secret, or empty bytes if the Secret is missing."""
    secret = await context.site.client.get(ObjectRef("v1", "Secret", secret_name, context.namespace))
    return b"" if secret is None else read_value(secret, "value") or b""


async def add_org(context: PodContext) -> None:
    """Simulate add-org, in which a steward that is not in the genesis adds its node to the pool.

    The container succeeds regardless of the pool's response.
    """
    name = context.env["INDY_NODE_NAME"]
    did = _read_json_field((await _read_key_file(context, f"{name}-identity-public") or b"{}").decode(), "did")
    text = context.text(context.env["POOL_GENESIS_PATH"])
    if not find_working_pool(context.world, text):
        context.log('Pool "mysandboxpool" has not been connected.')
        return
    verkey, role = context.world.ledger(Pools).identities.get(ledger_id(text), {}).get(did, ("", ""))
    if role != "STEWARD":
        context.log(f"Transaction has been rejected: could not authenticate, verkey for {did} cannot be found")
        return
    pools = context.world.ledger(Pools)
    joined_nodes = pools.joined_nodes.get(ledger_id(text), {})
    node, client = (
        (context.env[f"INDY_{side}_IP"], int(context.env[f"INDY_{side}_PORT"])) for side in ("NODE", "CLIENT")
    )
    new_node = PoolNode(verkey, node, client)
    conflict = find_conflict(name, new_node, {**_list_genesis_nodes(text), **joined_nodes})
    if conflict:
        context.log(f"Transaction has been rejected: existing data has conflicts with request data. Error: {conflict}")
        return
    pools.write_node(ledger_id(text), name, new_node)
    context.log("NodeConfig request has been sent to Ledger.")


def find_conflict(alias: str, new_node: PoolNode, listed_nodes: Mapping[str, PoolNode]) -> str:
    """Return the reason why the pool rejects a NODE transaction, or an empty string if it is accepted.

    The node is compared with every node that the pool has ever listed, including those that are no longer running.
    [indy-plenum: server/request_handlers/node_handler.py, _is_node_data_conflicting]
    """
    for listed_alias, listed_node in listed_nodes.items():
        if listed_node.verkey == new_node.verkey:
            continue  # The steward is updating its own node.
        if listed_alias == alias:
            return "Node's alias must be unique"
        if listed_node.node_address == new_node.node_address:
            return "Node's nodestack addresses must be unique"
        if listed_node.client_address == new_node.client_address:
            return "Node's clientstack addresses must be unique"
    return ""


def _list_genesis_nodes(text: str) -> dict[str, PoolNode]:
    """Return the nodes in a genesis file, keyed by alias."""
    genesis_nodes = {}
    for entry in parse_transactions(text):
        alias = _read_alias(entry)
        if alias:
            data = entry["txn"]["data"]
            node, client = (
                (str(data["data"][f"{side}_ip"]), int(data["data"][f"{side}_port"])) for side in ("node", "client")
            )
            genesis_nodes[alias] = PoolNode(str(data["dest"]), node, client)
    return genesis_nodes


async def start_node(context: PodContext) -> None:
    """Simulate indy-node, which starts only if all key files contain keys and the genesis contains transactions.

    Bevel's scripts do not check these files, so the error messages imitate those of Python and ZeroMQ's key loader.
    """
    name = context.env.get("INDY_NODE_NAME", context.release)
    network = context.env.get("INDY_NETWORK_NAME", "")
    for suffix in _NODE_SECRETS:
        try:
            values = json.loads(await _read_key_file(context, f"{name}-{suffix}"))
        except ValueError:
            values = {}
        if not values:
            path = f"/var/lib/indy/keys/{network}/keys/{name}"
            raise context.fail(f"ValueError: No public key found in {path} ({name}-{suffix})")
    for key in _MAPS.values():
        path = f"/var/lib/indy/genesis/{network}/{key}"
        if not parse_transactions(context.text(path)):
            raise context.fail(f"ValueError: {path} holds no transaction")
    context.log(f"{name} started")


# ---------------------------------------------------------------- the pool


def find_steward(world: World, alias: str, verkey: str, address: str, port: int) -> Component | None:
    """Return the running steward at an address, provided that its name and key match the genesis entry."""
    component = world.tcp_route(address, port) if world.tcp_route is not None else None
    if component is None or not is_ready(component.pod):
        return None
    pool = find_file(world.read_mounts(component.pod), _MAPS["ptg"])
    entry = next((e for e in parse_transactions(pool.decode()) if _read_alias(e) == alias), None)
    labels = Pod(component.pod).labels
    same = entry is not None and entry["txn"]["data"].get("dest") == verkey
    return component if same and labels.get("app") == alias else None


def _read_alias(entry: dict[str, Any]) -> str:
    try:
        return str(entry["txn"]["data"]["data"]["alias"])
    except (KeyError, TypeError):
        return ""


def find_working_pool(world: World, text: str) -> list[Component]:
    """Return the stewards that a client can reach, or an empty list if they do not form a quorum."""
    stewards, is_working = find_reachable_stewards(world, text, "client")
    return stewards if is_working else []


def find_reachable_stewards(
    world: World, text: str, side: str, origin: Site | None = None
) -> tuple[list[Component], bool]:
    """Return the reachable stewards of a pool genesis and whether they form a quorum.

    `side` selects the "client" or "node" port. With an `origin`, the stewards behind a firewall are left out.
    """
    entries = [entry for entry in parse_transactions(text) if _read_alias(entry)]
    reachable_stewards = []
    for entry in entries:
        data = entry["txn"]["data"]
        address = str(data["data"].get(f"{side}_ip"))
        port = int(data["data"].get(f"{side}_port") or 0)
        component = find_steward(world, _read_alias(entry), str(data.get("dest")), address, port)
        if component and not (origin and are_separated(origin, component.site)):
            reachable_stewards.append(component)
    return reachable_stewards, len(reachable_stewards) >= len(entries) - (len(entries) - 1) // 3


async def register(context: PodContext) -> None:
    """Simulate indy-ledger.sh, in which a trustee registers an identity on the ledger."""
    path = context.env.get("POOL_GENESIS_PATH", "")
    inputs = {
        "Admin DID": _read_json_field(context.text("/data/admin/public/value"), "did"),
        "Admin seed": _read_json_field(context.text("/data/admin/private/value"), "seed"),
        "Identity DID": context.text("/data/identity/did").strip().strip('"'),
        "Identity Role": context.env.get("IDENTITY_ROLE", ""),
        "Identity Verkey": context.text("/data/identity/verkey").strip().strip('"'),
    }
    context.log("Running ledger Transaction Script...")
    for input_name, value in inputs.items():
        if not value:
            raise context.fail(f"Script Failed: {input_name} Missing")
        context.log(f"{input_name} Received")
    context.log("Indy Wallet has been successfully opened.")
    try:
        admin_key = derive_verkey(inputs["Admin seed"])
    except ValueError:
        raise context.fail("Cannot Import DID...") from None
    context.log("DID imported successfully.")
    context.log("DID set active.")
    text = context.text(path)
    stewards = find_working_pool(context.world, text)
    if not stewards:
        raise context.fail("Pool Connection failed...")
    context.log("Pool successfully Connected")
    if not _is_trustee(context.world, stewards, inputs["Admin DID"], admin_key):
        raise context.fail("Transaction Failed")
    pools = context.world.ledger(Pools)
    ledger = pools.identities.get(ledger_id(text), {})
    key_and_role = (inputs["Identity Verkey"], inputs["Identity Role"])
    if inputs["Identity DID"] in ledger:
        # The ledger's error is "can not touch role field since only the owner can modify it", but Bevel's script does
        # not print it.
        if "get-nym" not in context.args or ledger[inputs["Identity DID"]] != key_and_role:
            raise context.fail("Transaction Failed")
        context.log("Transaction Failed\nThe ledger has this identity already.")
        return
    context.log("Transaction Successful, NYM has been received")
    pools.write_identity(ledger_id(text), inputs["Identity DID"], *key_and_role)
    context.log(f"Role [{inputs['Identity Role']}] successfuly created.")


async def write_identity(context: PodContext) -> None:
    """Simulate the test transaction pod that uses the trustee's key to write an identity without a role."""
    did, verkey = context.args.splitlines()[-2:]
    admin, seed = (
        _read_json_field(context.text(f"{ADMIN}/{side}/value"), field_name)
        for side, field_name in (("public", "did"), ("private", "seed"))
    )
    text = context.text(f"{POOL}/{_MAPS['ptg']}")
    stewards = _connect_to_pool(context, text)
    if not stewards:
        return
    if not _is_trustee(context.world, stewards, admin, derive_verkey(seed)):
        context.log(f"Transaction has been rejected: could not authenticate, verkey for {admin} cannot be found")
        return
    context.world.ledger(Pools).write_identity(ledger_id(text), did, verkey, "")
    context.log("Nym request has been sent to Ledger.")


async def read_identity(context: PodContext) -> None:
    """Simulate the test transaction pod that reads the identity back from another cluster."""
    did = context.args.splitlines()[-2]
    text = context.text(f"{POOL}/{_MAPS['ptg']}")
    if not _connect_to_pool(context, text):
        return
    verkey, role = context.world.ledger(Pools).identities.get(ledger_id(text), {}).get(did, ("", ""))
    context.log(
        f"Following NYM has been received.\n| {did} | {verkey} | {role or '-'} |" if verkey else "NYM not found"
    )


def _connect_to_pool(context: PodContext, text: str) -> list[Component]:
    stewards = find_working_pool(context.world, text)
    context.log('Pool "proof" has been connected' if stewards else 'Pool "proof" has not been connected.')
    return stewards


def ledger_id(pool: str) -> str:
    """Return the sandbox's ID for a ledger, which is a hash of its pool genesis that ignores whitespace."""
    return hashlib.sha256("\n".join(format_json(entry) for entry in parse_transactions(pool)).encode()).hexdigest()


def _is_trustee(world: World, stewards: list[Component], did: str, verkey: str) -> bool:
    """Return whether the stewards' genesis lists `did` as a trustee with the key `verkey`."""
    domain = find_file(world.read_mounts(stewards[0].pod), _MAPS["dtg"])
    for entry in parse_transactions(domain.decode()):
        data = entry.get("txn", {}).get("data", {})
        if (data.get("dest"), data.get("verkey"), data.get("role")) == (did, verkey, "0"):
            return True
    return False


def _read_json_field(text: str, field_name: str) -> str:
    """Return a field of a JSON object as a string, or an empty string if it is missing."""
    try:
        return str(json.loads(text)[field_name])
    except (ValueError, KeyError, TypeError):
        return ""


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    "indy-genesis-cleanup": jobs.delete_named_objects,
    "indy-keys": generate_keys,
    "indy-keys-cleanup": clean_up_keys,
    "indy-genesis": generate_genesis,
    "indy-format-certs": format_certs,
    "indy-add-org": add_org,
    "indy-node": start_node,
    "indy-register": register,
    f"role {WRITE}": write_identity,
    f"role {READ}": read_identity,
}
