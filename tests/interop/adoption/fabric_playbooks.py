"""The releases of a Fabric network that Bevel's playbooks installed, with names chosen by the user."""

from __future__ import annotations

from typing import Any

from bevel_tui.platforms.common.interop.adoption_records import AdoptedNamespace, InstalledRelease


def node(name: str, kind: str, organization: str, **more: Any) -> InstalledRelease:
    values = {
        "global": {"version": "2.5.3"},
        "certs": {"orgData": {"orgName": organization}},
        kind: {"localMspId": f"{organization}MSP"},
    }
    return InstalledRelease(name=name, chart=f"fabric-{kind}node", values={**values, **more})


def playbooks() -> list[AdoptedNamespace]:
    """Names that users chose in a network.yaml."""
    channels = [{"name": "Trade", "participants": ["manufacturer", "store"]}]
    join = {"peer": {"name": "store-peer", "channelName": "Trade"}}
    return [
        AdoptedNamespace(
            cluster="west",
            namespace="retail",
            releases=[
                InstalledRelease(name="ca-store", chart="fabric-ca-server"),
                node("store-peer", "peer", "store"),
                InstalledRelease(name="trade-store-peer", chart="fabric-channel-join", values=join),
                InstalledRelease(name="install-coffee", chart="fabric-chaincode-install"),
            ],
            config_maps={"store-peer-orderer-tls-cacert": {"cacert": "  A\n  B\n"}},
        ),
        AdoptedNamespace(
            cluster="east",
            namespace="manufacturer-net",
            releases=[
                InstalledRelease(name="genesis", chart="fabric-genesis", values={"channels": channels}),
                node("first", "orderer", "manufacturer"),
            ],
            config_maps={"orderer-tls-cacert": {"cacert": "A\nB"}},
        ),
    ]
