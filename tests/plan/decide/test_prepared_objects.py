"""Objects that exist before the first deployment are checked and announced, and no purge deletes them."""

from __future__ import annotations

import base64
import time
from dataclasses import replace
from types import SimpleNamespace

import pytest
import trustme

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.clusters.observe import observe
from bevel_tui.clusters.options import RunOptions
from bevel_tui.network import load
from bevel_tui.plan.decide.command import Command
from bevel_tui.plan.decide.decide import decide
from bevel_tui.plan.decide.keys.prepared_certificates import list_faults
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.data_origins import RESTORED_FOR
from bevel_tui.records.effects import OBJECT_PREPARED
from bevel_tui.records.labels import PREPARED
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledger_certificates import create_authority, make_subject, self_signed
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import SPEED
from tests.operations.deploy.conftest import MemoryCluster

PRESET = """\
apiVersion: bevel-tui/v1
kind: Network
name: trade
gateway: {type: haproxy}
pods: {size: small}
clusters: [{name: east, context: east, domain: east.example.test}]
"""
FABRIC = (
    PRESET + "platform: {type: fabric}\norganizations: [{name: maker, cluster: east, fabric: {orderers: 1, peers: 1}}]"
)
BESU = PRESET + "platform: {type: besu}\nexposure: {rpc: token}\n"
BESU += "organizations: [{name: maker, cluster: east, besu: {validators: 1, members: 1}}]"
HOST = "ca.maker-net.east.example.test"
CA_SECRET = ObjectRef("v1", "Secret", "fabric-ca-server-certs", "maker-net")


def encode(certificate, key):
    return {"tls.crt": base64.b64encode(certificate).decode(), "tls.key": base64.b64encode(key).decode()}


def encode_ca(authority):
    return encode(authority.cert_pem.bytes(), authority.private_key_pem.bytes())


ROOT_PEM, ROOT_KEY = create_authority(make_subject("O=Maker", "root"), [HOST])
ROOT = encode(ROOT_PEM, ROOT_KEY)
SERVER = encode(*self_signed("server", [HOST]))
PARAMETERS = b"-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n"


@pytest.mark.parametrize(
    ("data", "fault"),
    [
        (SERVER, "the certificate is not a CA certificate"),
        (encode_ca(trustme.CA().create_child_ca()), "the certificate is not self-signed, as a root must be"),
        (encode_ca(trustme.CA(key_type=trustme.KeyType.RSA)), "the key is not an ECDSA key on P-256, P-384 or P-521"),
        ({**ROOT, "tls.key": SERVER["tls.key"]}, "the key does not match the certificate"),
        (encode(ROOT_PEM, PARAMETERS + ROOT_KEY), "tls.key has an EC PARAMETERS block"),
        (encode(ROOT_PEM, b""), "tls.crt and tls.key are not a certificate and an unencrypted key in PEM format"),
    ],
    ids=["server", "intermediate", "rsa", "other key", "parameters", "no key"],
)
def test_a_root_that_fabric_rejects(data, fault):
    assert list_faults(data, (), time.time(), is_ca=True) == [fault]


def test_a_root_needs_its_hostname_and_dates():
    assert list_faults(ROOT, [HOST], time.time(), is_ca=True) == []
    assert list_faults(ROOT, ["ca.other"], time.time(), is_ca=True) == ["the certificate is not valid for ca.other"]
    assert len(list_faults(ROOT, [HOST], time.time() + 2000 * 86400, is_ca=True)) == 1


def make(ref, data=None, **metadata):
    metadata |= {"name": ref.name, "namespace": ref.namespace}
    return {"apiVersion": "v1", "kind": ref.kind, "metadata": metadata, "data": data or {}}


def make_namespace(name):
    return {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name}}


async def propose(preset, *objects, command=None):
    network = load.parse(preset)
    cluster = MemoryCluster("east")
    for obj in (make_namespace(objects[0]["metadata"]["namespace"]), *objects):
        cluster.put(obj)
    access = {"east": SimpleNamespace(client=cluster, context="east", kubeconfig=None, simulation=None)}
    command = command or Command("deploy")
    return decide(network, await observe(network, access, command), command)


def in_besu(kind, name, data):
    return make(ObjectRef("v1", kind, name, "maker-bes"), data)


NODE_KEYS = dict.fromkeys(
    ("nodekey", "nodekey.pub", "enode", "accountPrivate.key", "accountPassword", "accountKeystore"), "eA=="
)


@pytest.mark.parametrize(
    ("preset", "obj", "is_refused"),
    [
        (FABRIC, make(CA_SECRET, ROOT), False),
        (FABRIC, make(CA_SECRET, SERVER), True),
        (FABRIC, make(replace(CA_SECRET, name="peer0-tls"), SERVER), True),
        (BESU, in_besu("ConfigMap", "besu-genesis", {"genesis.json": "{}"}), True),
        (BESU, in_besu("Secret", "besu-node-validator-1-keys", NODE_KEYS), True),
        (BESU, in_besu("Secret", "besu-node-member-maker-1-keys", NODE_KEYS), False),
        (BESU, in_besu("Secret", "besu-node-member-maker-1-keys", {"nodekey": "eA=="}), True),
        (BESU, in_besu("Secret", "bevel-rpc-token", {"token": "eA=="}), False),
    ],
)
async def test_a_prepared_object_is_refused_or_announced(preset, obj, is_refused):
    proposal = await propose(preset, obj)
    (effect,) = (effect for effect in proposal.effects if effect.code == OBJECT_PREPARED)
    assert proposal.prepared == {("east", KubeObject(obj).ref)}
    assert [refusal.effect for refusal in proposal.refusals] == ([effect] if is_refused else [])


@pytest.mark.parametrize(
    "objects",
    [
        [make(CA_SECRET, SERVER, labels={RESTORED_FOR: "trade"})],
        [make(CA_SECRET, SERVER, annotations={fingerprints.ANNOTATION: fingerprints.format_mark("trade", {})})],
        [
            make(CA_SECRET, SERVER),
            make(ObjectRef("v1", "PersistentVolumeClaim", "ca-server-db-pvc-fabric-ca-server-maker-ca-0", "maker-net")),
        ],
    ],
    ids=["restored", "marked", "with a volume"],
)
async def test_the_keys_of_an_organization_that_has_started_are_its_own(objects):
    for command in (Command("deploy"), Command("destroy", purge=True)):
        assert (await propose(FABRIC, *objects, command=command)).prepared == frozenset()


async def test_a_json_rpc_certificate_for_another_domain_is_a_warning():
    proposal = await propose(BESU, in_besu("Secret", "bevel-rpc-tls", encode(*self_signed("rpc", ["*.other.test"]))))
    hosts = (f"{node}{port}.east.example.test" for node in ("member-maker-1", "validator-1") for port in ("rpc", "ws"))
    assert not proposal.refusals
    assert (
        "clients cannot connect until you replace the certificate in Secret maker-bes/bevel-rpc-tls: "
        f"the certificate is not valid for {', '.join(hosts)}"
    ) in map(str, proposal.effects)


@pytest.mark.sandbox
async def test_a_purge_leaves_only_the_prepared_root(tmp_path):
    network = load.parse(FABRIC)
    async with serve([ClusterSpec("east")], speed=SPEED, state_dir=tmp_path, domains=["east.example.test"]) as sandbox:
        options = RunOptions(kubeconfig=str(sandbox.kubeconfig), journal=False)
        async with await KubeClient.connect("east", options.kubeconfig) as client:
            await client.create(make_namespace("maker-net"))
            await client.create(make(CA_SECRET, ROOT))
            events = [event async for event in api.deploy(network, options)]
            assert events[-1].outcome == "ok", events[-1]
            assert OBJECT_PREPARED in {getattr(event, "code", "") for event in events}
            events = [event async for event in api.destroy(network, replace(options, purge_data=True))]
            assert events[-1].outcome == "ok", events[-1]
            (secret,) = map(KubeObject, await client.list("v1", "Secret", "maker-net"))
    # with its fingerprint, the Secret would count as the remains of a ledger in the next deployment
    assert (secret.ref, secret.data, set(secret.annotations)) == (CA_SECRET, ROOT, {PREPARED})
