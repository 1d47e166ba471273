"""Simulates the containers of the Substrate charts: key generation, genesis, nodes and IPFS nodes.

Like Bevel's genesis Job, the simulated Job succeeds even if a key is missing. The result is either a chain without
active validators or no chain at all.
"""

from __future__ import annotations

import base64
import hashlib
import json
import re
import secrets

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from bevel_tui.platforms.common import base58
from bevel_tui.platforms.substrate.expected_objects import GENESIS_FOLDER, KEYS_FOLDER, SUDO_KEY, SUDO_SECRET
from bevel_tui.platforms.substrate.explorer.ledger_script import ROLE
from bevel_tui.records.objects import JsonView
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledgers.common import jobs
from bevel_tui.sandbox.ledgers.common.jobs import vault_token
from bevel_tui.sandbox.ledgers.substrate.chain import GENESIS, KEYS_KEY
from bevel_tui.sandbox.ledgers.substrate.ledger_pod import print_ledger
from bevel_tui.sandbox.workloads.fake_containers import PodContext
from bevel_tui.sandbox.workloads.pod_requirements import identify_data
from bevel_tui.sandbox.workloads.service_backends import Unreachable, resolve_in_cluster

#: The storage key of the validator set: twox128("Aura") followed by twox128("Authorities").
_AUTHORITIES = "0x57f8dc2f5ab09467896f47300f0424385e0621c4869aa60c02be9adcc98a0d1d"
_GET = r'=\$\(kubectl get secret "([^"]+)-keys" --namespace "?([\w.-]+)"?'
_READ = re.compile(rf"(secret_data|account_addr|node_id){_GET}")
_BALANCE = re.compile(r"--arg balance (\S+)")
_CREATE = re.compile(rf'kubectl create configmap "{GENESIS}" --namespace ([\w.-]+)([^\n]*)')
_MULTIADDR = re.compile(r"/dns4/[\w.-]+/tcp/\d+/p2p/(\w+)")


async def generate_keys(context: PodContext) -> None:
    """Simulate generate-keys (substrate-key-gen), which creates a member's or validator's keys if they are missing."""
    await vault_token(context)
    name = f"{context.release}-keys"
    flags = re.findall(r"\[\[ (\w*) == true \]\]", context.args)
    key_fields: dict[str, object] | None = None
    for kind, flag in zip(("member", "validator"), flags, strict=False):
        if flag == "true":
            context.log(f"Generating nodekey for the {kind} node named {context.release}")
            key_fields = generate_node_keys(member=kind == "member")
    if key_fields is not None and await context.read("Secret", name) is None:
        context.log("creating secrets")
        await context.write("Secret", name, {KEYS_KEY: json.dumps({"data": key_fields}, indent=2)})
    if context.env.get("VAULT_TYPE") == "hashicorp":
        context.log(f"Writing secrets for {context.release} over the vault")


# ---------------------------------------------------------------- genesis


async def generate_genesis(context: PodContext) -> None:
    """Simulate generate-genesis, which builds the chain specification from all the keys that it can read.

    The script writes the specification to a ConfigMap in each organization's namespace.
    """
    await vault_token(context)
    context.log("Generate genesis")
    sudo = generate_key_file("Sr25519")
    authorities: list[str] = []
    members: list[str] = []
    nodes: list[list[str]] = []
    is_complete = True
    for variable, key, namespace in _READ.findall(context.args):
        fields = await _read_key_fields(context, f"{key}-keys", namespace)
        if variable == "secret_data":
            context.log(f"  Validator: {key}")
            if fields is None:
                context.log("Error: Unable to retrieve aura_addr or grandpa_addr key for validator .")
                continue
            authorities.append(str(fields.get("aura_addr")))
            is_complete &= _is_address(fields.get("aura_addr")) and _is_address(fields.get("grandpa_addr"))
        elif variable == "account_addr":
            members.append(JsonView(fields).text("account_addr"))
            is_complete &= _is_address(members[-1])
        elif members:
            nodes.append([JsonView(fields).text("node_id"), members[-1]])
    context.log("Key insertion process completed.")
    chain = re.search(r'\.name \|= "([^"]+)"', context.args)
    text = ""
    # jq preserves exponent notation, but the node only accepts integers.
    inexact = next((balance for balance in _BALANCE.findall(context.args) if not balance.isdigit()), None)
    parse_error = f"invalid type: floating point `{inexact}`, expected u128" if inexact else "Invalid public address"
    if is_complete and inexact is None:
        # Simulated nodes cannot decode the chain state, so they read their data from the free-form `properties`.
        text = json.dumps(
            {
                "name": chain[1] if chain else "inteli",
                "id": (chain[1] if chain else "inteli").replace("-", "_"),
                "chainType": "Live",
                "bootNodes": [],
                "properties": {"simulated": {"authorities": authorities, "members": members, "nodes": nodes}},
                "genesis": {"raw": {"top": {_AUTHORITIES: _encode_keys(authorities)}, "childrenDefault": {}}},
            }
        )
    else:
        context.log(f'Error: Input("Error parsing spec file: {parse_error}")')
    for namespace, options in _CREATE.findall(context.args):
        if namespace != context.namespace:
            context.log(_format_forbidden(context, "configmaps", GENESIS, namespace))
        elif await context.read("ConfigMap", GENESIS) is None:
            data = {"genesis": base64.b64encode(text.encode()).decode()}
            if SUDO_KEY in options:
                data[SUDO_KEY] = json.dumps(sudo)
            elif SUDO_SECRET in context.args:
                await context.site.client.delete(ObjectRef("v1", "Secret", SUDO_SECRET, namespace))
                await context.write("Secret", SUDO_SECRET, {SUDO_KEY: json.dumps(sudo)})
            await context.write("ConfigMap", GENESIS, data)
    context.log("COMPLETED!")


def _encode_keys(authorities: list[str]) -> str:
    """SCALE-encode a list of fewer than 64 public keys.

    The encoding is one byte that holds the number of keys times four, followed by the keys.
    """
    return "0x" + bytes([len(authorities) << 2]).hex() + b"".join(map(decode_ss58, authorities)).hex()


def _is_address(text: object) -> bool:
    try:
        decode_ss58(str(text))
    except ValueError:
        return False
    return True


async def _read_key_fields(context: PodContext, name: str, namespace: str) -> dict[str, object] | None:
    """Return the fields of a node's key Secret, or None if it cannot be read.

    The pod's ServiceAccount can only read Secrets in its own namespace.
    """
    if namespace != context.namespace:
        context.log(_format_forbidden(context, "secrets", name, namespace))
        return None
    return _parse_key_fields(await context.read_value("Secret", name, KEYS_KEY))


def _parse_key_fields(text: bytes) -> dict[str, object] | None:
    try:
        fields = json.loads(text)["data"]
    except (ValueError, TypeError, KeyError):
        return None
    return fields if isinstance(fields, dict) else None


def _format_forbidden(context: PodContext, resource: str, name: str, namespace: str) -> str:
    account = f"system:serviceaccount:{context.namespace}:{context.account}"
    return (
        f'Error from server (Forbidden): {resource} "{name}" is forbidden: User "{account}" cannot get resource '
        f'"{resource}" in API group "" in the namespace "{namespace}"'
    )


# ---------------------------------------------------------------- nodes


async def start_node(context: PodContext) -> None:
    """Simulate the substrate-node startup script, which starts the node with the boot node's address.

    The script reads the genesis and the keys either from volumes or through the Kubernetes API.
    """
    is_mounted = f"cat {GENESIS_FOLDER}/" in context.args
    context.log("Step 3: Extract chain specification (genesis) from Kubernetes ConfigMap and store it")
    if is_mounted:
        spec = _parse_specification(context.files.get(f"{GENESIS_FOLDER}/genesis", b""))
    else:
        spec = _parse_specification(await context.read_value("ConfigMap", GENESIS, "genesis"))
    context.log("Step 4: Retrieve secret keys from Kubernetes Secrets if available")
    match = re.search(r'secretName="([^"]*)"', context.args)
    if is_mounted:
        fields = _parse_key_fields(context.files.get(f"{KEYS_FOLDER}/{KEYS_KEY}", b"")) or {}
    else:
        fields = await _read_key_fields(context, match[1] if match else "", context.namespace) or {}
    context.log("Step 5: Insert keys into Keystore using dscp-node command-line tool")
    for field, kind in (("aura_file_b64", "aura"), ("grandpa_file_b64", "gran")):
        is_inserted = spec is not None and "secretPhrase" in _decode_text(fields.get(field, ""))
        context.log(
            f"Inserted key {kind} into Keystore" if is_inserted else f"Failed to insert key {kind} into Keystore."
        )
    if spec is None:
        raise context.fail('Error: Input("Error parsing spec file: EOF while parsing a value at line 1 column 0")')
    private = str(fields.get("node_key", ""))
    if not re.fullmatch(r"[0-9a-f]{64}", private):
        raise context.fail('Error: Input("Invalid node key: Invalid input length")')
    if "--bootnodes" in context.args:
        boot = re.search(r'BOOTNODE_ID="([^"]*)"', context.args)
        if boot is None or not is_peer_id(boot[1]):
            raise context.fail("error: Invalid value for '--bootnodes <ADDR>...': Parsing of multiaddress failed", 2)
    own_id = peer_id(bytes.fromhex(private))
    chain_data = JsonView(spec).part("properties", "simulated")
    validates = "--validator" in context.args and fields.get("aura_addr") in chain_data.get("authorities", ())
    context.log(f"Chain specification: {spec.get('name')}")
    context.log(f"Role: {'AUTHORITY' if '--validator' in context.args else 'FULL'}")
    context.log(f"Local node identity is: {own_id}")
    if "--validator" in context.args and not validates:
        context.log("none of the authorities of the chain is a key of this node")
    if own_id not in {entry[0] for entry in chain_data.get("nodes", ())}:
        context.log("this node is not authorised by the chain: no other node will talk to it")


def _parse_specification(encoded: bytes) -> dict[str, object] | None:
    try:
        document = json.loads(base64.b64decode(encoded))
    except ValueError:
        return None
    return document if isinstance(document, dict) else None


def _decode_text(text: object) -> str:
    try:
        return base64.b64decode(str(text)).decode(errors="replace")
    except ValueError:
        return ""


# ---------------------------------------------------------------- IPFS


async def configure_ipfs(context: PodContext) -> None:
    """Simulate ``...-ipfs-config``, which creates the IPFS node's identity and configures its bootstrap peer."""
    context.log(f"initializing IPFS node at {context.env.get('IPFS_PATH', '')}")
    context.log("generating ED25519 keypair...done")
    address = context.env.get("ipfsBootNodeAddress", "")
    if address:
        match = _MULTIADDR.fullmatch(address)
        if match is None or not is_peer_id(match[1]):
            raise context.fail(f'Error: invalid peer address: failed to parse multiaddr "{address}"')
        context.log(f"added {address}")


async def ipfs_init(context: PodContext) -> None:
    """Simulate ipfs-init, which prints the peer ID. This log is the only place where the ID is available."""
    context.log(f"peer_id: {ipfs_peer_id(context)}")


def ipfs_peer_id(context: PodContext) -> str:
    """Return the peer ID of the identity stored on the node's volume, which is unique to that volume."""
    claim = f"ipfs-data-{context.pod['metadata']['name']}"
    claim_object = context.site.view.read("PersistentVolumeClaim", context.namespace, claim)
    return peer_id(hashlib.sha256(identify_data(claim_object).encode()).digest())


async def start_ipfs_node(context: PodContext) -> None:
    """Simulate the IPFS service, which requests the swarm key from a ledger node and keeps running if that fails."""
    host = context.env.get("NODE_HOST", "")
    port = context.env.get("NODE_PORT", "")
    try:
        resolve_in_cluster(context.world, context.site, host, int(port or 0), context.namespace)
    except Unreachable as error:
        context.log(f"API-WS: disconnected from ws://{host}:{port}: 1006:: {error}")
        return
    context.log(f"connected to ws://{host}:{port}")


# ---------------------------------------------------------------- keys (Ed25519 is real, Sr25519 is faked)


#: The SS58 prefix of the generic Substrate network. An address is this byte, the key and a two-byte checksum.
_NETWORK = b"\x2a"
#: The prefix of a libp2p peer ID: an identity multihash of a protobuf message with a 32-byte Ed25519 key.
_PEER = b"\x00\x24\x08\x01\x12\x20"
#: The first few words of the BIP 39 word list.
_WORDS = ("abandon", "ability", "able", "about", "above", "absent", "absorb", "abstract", "absurd", "abuse", "access")


def ss58(public: bytes) -> str:
    """Return the SS58 address of a public key (see the Substrate documentation)."""
    body = _NETWORK + public
    return base58.encode(body + hashlib.blake2b(b"SS58PRE" + body, digest_size=64).digest()[:2])


def decode_ss58(address: str) -> bytes:
    """Extract the public key from an SS58 address. Raise ValueError if the checksum is wrong."""
    data = base58.decode(address)
    if len(data) != 35 or ss58(data[1:-2]) != address:
        raise ValueError(address)
    return data[1:-2]


def peer_id(seed: bytes) -> str:
    """Return the libp2p peer ID for an Ed25519 seed (see the libp2p peer ID specification)."""
    return base58.encode(_PEER + ed25519_public(seed))


def is_peer_id(text: str) -> bool:
    """Return whether `text` is the peer ID of an Ed25519 key."""
    try:
        data = base58.decode(text)
    except ValueError:
        return False
    return len(data) == 38 and data.startswith(_PEER)


def ed25519_public(seed: bytes) -> bytes:
    """Derive the public key from an Ed25519 seed."""
    return Ed25519PrivateKey.from_private_bytes(seed).public_key().public_bytes_raw()


def generate_key_file(scheme: str) -> dict[str, object]:
    """Generate a key in the format of ``key generate --output-type json``."""
    seed = secrets.token_bytes(32)
    public = ed25519_public(seed) if scheme == "Ed25519" else hashlib.blake2b(seed, digest_size=32).digest()
    return {
        "accountId": f"0x{public.hex()}",
        "publicKey": f"0x{public.hex()}",
        "secretPhrase": " ".join(secrets.choice(_WORDS) for _ in range(12)),
        "secretSeed": f"0x{seed.hex()}",
        "ss58Address": ss58(public),
        "ss58PublicKey": ss58(public),
    }


def generate_node_keys(*, member: bool) -> dict[str, object]:
    """Generate a node's keys and return their private and public fields."""
    node = secrets.token_bytes(32)
    schemes = {"aura": "Sr25519", "grandpa": "Ed25519", **({"account": "Sr25519"} if member else {})}
    fields: dict[str, object] = {"node_id": peer_id(node), "node_key": node.hex()}
    for name, scheme in schemes.items():
        key_data = generate_key_file(scheme)
        fields[f"{name}_seed"] = key_data["secretSeed"]
        fields[f"{name}_addr"] = key_data["ss58Address"]
        fields[f"{name}_file_b64"] = base64.b64encode(json.dumps(key_data).encode()).decode()
    return fields


#: Simulated containers, keyed by the names used in the charts' pod tables.
CONTAINERS = {
    f"role {ROLE}": print_ledger,
    "substrate-cleanup": jobs.delete_named_objects,
    "substrate-keys": generate_keys,
    "substrate-genesis": generate_genesis,
    "substrate-node": start_node,
    "ipfs-config": configure_ipfs,
    "ipfs-init": ipfs_init,
    "ipfs-node": start_ipfs_node,
}
