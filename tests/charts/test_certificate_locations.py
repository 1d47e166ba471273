"""Where Bevel's charts v1.3.0 keep the certificates that `bevel-tui renew` replaces, in Secrets and in Vault."""

from __future__ import annotations

import os
from pathlib import Path

import pytest

from bevel_tui import api
from bevel_tui.platforms.common.renewal.self_signed import load_self_signing
from bevel_tui.platforms.registry import platform

pytestmark = [
    pytest.mark.bevel_charts,
    pytest.mark.skipif("BEVEL_CHARTS" not in os.environ, reason="BEVEL_CHARTS names no unpacked Bevel v1.3.0"),
]


def text(path: str) -> str:
    found = Path(os.environ["BEVEL_CHARTS"]) / "platforms" / path
    return found.read_text()


@pytest.mark.parametrize(("ledger", "folder"), [("besu", "hyperledger-besu"), ("quorum", "quorum")])
def test_tessera_reads_its_certificate_from_the_renewed_entry(ledger: str, folder: str) -> None:
    network, known = api.load(f"{ledger}-one-cluster"), load_self_signing(platform(ledger))
    own = known.self_signed(network, network.organizations[0], "tls-tls-certs") if known else None
    assert own is not None
    pod = text(f"{folder}/charts/{ledger}-tessera-node/templates/statefulset.yaml")
    assert f"${{VAULT_SECRET_PREFIX}}/{own.vault}" in pod
    assert f"app.kubernetes.io/name: {own.vault_readers}" in pod


def test_corda_keeps_its_certificates_in_the_renewed_entries() -> None:
    network = api.load("corda-two-clusters")
    release, known = network.organizations[0].name, load_self_signing(platform("corda"))
    assert known is not None
    tls = text("r3-corda/charts/corda-certs-gen/templates/job.yaml").replace("{{ .Release.Name }}", release)
    for secret in (f"{release}-tls-certs", "doorman-tls-certs", "nms-tls-certs"):
        own = known.self_signed(network, network.organizations[0], secret)
        assert own is not None and f"${{VAULT_SECRET_PREFIX}}/{own.vault}" in tls and f" {secret} " in tls
    own = known.self_signed(network, network.organizations[0], f"{release}-certs")
    hook = text("r3-corda/charts/corda-network-service/templates/hooks-pre-install.yaml")
    assert own is not None and own.trusted is not None
    assert f"${{VAULT_SECRET_PREFIX}}/{own.vault}" in hook.replace("{{ .Release.Name }}", release)
    assert f"={own.certificate}=" in hook.replace("--from-file", "") and f"={own.trusted}=" in hook.replace(
        "--from-file", ""
    )
