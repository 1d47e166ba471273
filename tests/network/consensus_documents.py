"""Besu and Fabric preset documents with a given number of validators or orderers."""

from __future__ import annotations

from tests.network.documents import BESU, FABRIC, with_values


def besu(validators, consensus="qbft"):
    return with_values(BESU, ("organizations.0.besu.validators", validators), ("platform.consensus", consensus))


def fabric(*peers, orderers=3, policy=None):
    organizations = [
        {"name": name, "cluster": "east", "fabric": {"orderers": 0 if position else orderers, "peers": count}}
        for position, (name, count) in enumerate(zip("abc", peers, strict=False))
    ]
    chaincode = {"name": "assets", "external": {"image": "assets:1"}, "endorsement": policy}
    return with_values(FABRIC, ("organizations", organizations), ("platform.chaincodes", [chaincode]))
