"""Rewrites a preset so that it uses the longest names allowed."""

from __future__ import annotations

from tests.platforms.networks import fabric

#: they differ only where a name without a hash would be cut
CHANNELS = [f"letters-of-credit-for-the-northern-sea-{suffix}" for suffix in "abc"]


def make_longest(version, channels=CHANNELS):
    code = {"repository": {"url": "git.example.test/a/b.git"}}
    chaincodes = [
        {"name": "secured-agreement-on-freight", **code},
        {"name": "bills-of-lading-and-invoices", **(code if version == "2.2.2" else {"external": {"image": "a/b:1"}})},
    ]
    common = {"version": "2031-12-31", "sequence": 9999, "channels": channels, "init": ["Begin"]}
    common["collections"] = [{"name": "prices", "organizations": ["harbourauthorityofnorth"]}]
    return fabric(
        "none",
        platform={
            "version": version,
            "channels": [{"name": name, "batch": {"timeout": "1s"}} for name in channels],
            "chaincodes": [{**chaincode, **common} for chaincode in chaincodes],
        },
        organizations=[
            {"name": "shippingandforwardingcompanies", "cluster": "east", "fabric": {"orderers": 2, "peers": 11}},
            {"name": "harbourauthorityofnorth", "cluster": "east", "fabric": {"orderers": 1, "console": True}},
        ],
    )
