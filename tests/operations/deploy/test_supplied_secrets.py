"""No edit or purge deletes a key that the user has supplied, and only such a key keeps a namespace."""

from __future__ import annotations

import base64
from dataclasses import replace

import pytest

from bevel_tui import api
from bevel_tui.clusters.kube.client import KubeClient
from bevel_tui.network import load
from bevel_tui.records.effects import OBJECT_KEPT
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.sandbox.process import ClusterSpec, serve
from tests.deployed import HELM_PROCESSES, SPEED

pytestmark = pytest.mark.sandbox

PRESET = """\
apiVersion: bevel-tui/v1
kind: Network
name: trade
platform: {type: besu}
gateway: {type: haproxy}
exposure: {rpc: token}
probe: {pods: false}
clusters: [{name: east, context: east, domain: east.example.test}]
organizations:
  - {name: maker, cluster: east, besu: {validators: 1}}
  - {name: bank, cluster: east, besu: {members: 1}}
  - {name: shop, cluster: east, besu: {members: 1}}
"""
OWN = dict(zip(("tls.crt", "tls.key"), (base64.b64encode(pem).decode() for pem in self_signed("own")), strict=True))


async def run(events):
    events = [event async for event in events]
    assert events[-1].outcome == "ok", events[-1]
    return events


async def test_supplied_secrets_outlive_an_edit_a_departure_and_a_purge(tmp_path):
    async with serve([ClusterSpec("east")], speed=SPEED, state_dir=tmp_path, domains=["east.example.test"]) as sandbox:
        kubeconfig = str(sandbox.kubeconfig)
        options = api.RunOptions(kubeconfig=kubeconfig, journal=False, check=False, helm_processes=HELM_PROCESSES)
        await run(api.deploy(load.parse(PRESET), options))
        async with await KubeClient.connect("east", kubeconfig) as client:
            await client.patch(ObjectRef("v1", "Secret", "bevel-rpc-tls", "maker-bes"), {"data": OWN})
            metadata = {"name": "wallet-keys", "namespace": "shop-bes"}
            await client.create({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"key": "eA=="}})
            metadata = {"name": "wildcard", "namespace": "ingress-controller"}
            await client.create({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": OWN})

            edited = load.parse(PRESET.replace("rpc: token", "rpc: none").rpartition("  - {name: shop")[0])
            events = await run(api.deploy(edited, replace(options, allow_destructive=("shop",))))
            assert sum(getattr(event, "code", "") == OBJECT_KEPT for event in events) == 2
            await run(api.destroy(edited, replace(options, purge_data=True)))

            secrets = map(KubeObject, await client.list("v1", "Secret", None))
            assert {(secret.namespace, secret.name): secret.data for secret in secrets} == {
                ("ingress-controller", "wildcard"): OWN,
                ("maker-bes", "bevel-rpc-tls"): OWN,
                ("shop-bes", "wallet-keys"): {"key": "eA=="},
            }
            assert await client.get(ObjectRef("v1", "Namespace", "bank-bes")) is None
