"""Fabric networks by the charts' README. [hyperledger-fabric/charts/README.md, values/noproxy-and-novault, proxy-and-vault]"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from bevel_tui.plan.observed.installed_values import merge_values
from bevel_tui.records.steps import ObjectRef
from tests.interop.adoption.manual_installation import HelmUser

NAMESPACES = {"supplychain": "supplychain-net", "carrier": "carrier-net"}
SUBJECTS = {
    "supplychain": "O=Orderer,L=51.50/-0.13/London,C=GB",
    "carrier": "O=Carrier,OU=Carrier,L=51.50/-0.13/London,C=GB",
}


def vault(organization: str) -> dict[str, Any]:
    """Where the charts keep an organization's keys."""
    return {
        "type": "hashicorp",
        "role": "vault-role",
        "address": "http://vault.url:8200",
        "authPath": organization,
        "secretEngine": "secretsv2",
        "secretPrefix": f"data/{organization}",
        "tls": False,
    }


@dataclass(frozen=True)
class ReadmeInstaller:
    """The README's commands, for one version of Fabric; `carrier` is the second organization's cluster.

    In two clusters with the values of proxy-and-vault.
    """

    person: HelmUser
    version: str = "2.5.4"
    carrier: str = "east"

    @property
    def exposed(self) -> bool:
        return self.carrier != "east"

    def cluster(self, organization: str) -> str:
        return "east" if organization == "supplychain" else self.carrier

    def suffix(self, organization: str) -> str:
        return f"{self.cluster(organization)}.example.test" if self.exposed else NAMESPACES[organization]

    def address(self, organization: str, node: str, port: int) -> str:
        where = f"{node}.{NAMESPACES[organization]}"
        return f"{where}.{self.suffix(organization)}:443" if self.exposed else f"{where}:{port}"

    def common(self, organization: str) -> dict[str, Any]:
        cluster = {"provider": "azure", "cloudNativeServices": False}
        return {
            "global": {
                "version": self.version,
                "serviceAccountName": "vault-auth",
                "vault": vault(organization) if self.exposed else {"type": "kubernetes"},
                "cluster": {**cluster, "kubernetesUrl": "https://yourkubernetes.com"} if self.exposed else cluster,
                "proxy": {
                    "provider": "haproxy" if self.exposed else "none",
                    "externalUrlSuffix": self.suffix(organization),
                },
            }
        }

    def node(self, organization: str, kind: str, *, first: bool) -> dict[str, Any]:
        ca = f"ca.{NAMESPACES[organization]}"
        return {
            **self.common(organization),
            "certs": {
                "generateCertificates": True,
                "orgData": {
                    # with a port, which clients since fabric-ca 1.5.17 need and the README lacks
                    "caAddress": f"{ca}.{self.suffix(organization)}:443" if self.exposed else f"{ca}:7054",
                    "caAdminUser": f"{organization}-admin",
                    "caAdminPassword": f"{organization}-adminpw",
                    "orgName": organization,
                    "type": kind,
                    "componentSubject": SUBJECTS[organization],
                },
                "settings": {
                    "createConfigMaps": first,
                    "refreshCertValue": False,
                    "addPeerValue": False,
                    "removeCertsOnDelete": True,
                    "removeOrdererTlsOnDelete": True,
                },
            },
        }

    def peer(self, organization: str, gossip: str | None, *, first: bool, cli: bool) -> dict[str, Any]:
        values = self.node(organization, "peer", first=first)
        attributes = [{"key": "hf.Revoker", "value": "true"}]
        values["certs"]["users"] = {"usersList": [{"user": None, "identity": "user1", "attributes": attributes}]}
        values["peer"] = {
            "gossipPeerAddress": gossip,
            "logLevel": "info",
            "localMspId": f"{organization}MSP",
            "tlsStatus": True,
            "cliEnabled": cli,
            "ordererAddress": self.address("supplychain", "orderer1", 7050),
            "builder": "hyperledger/fabric-ccenv",
            "couchdb": {"username": f"{organization}-user", "password": f"{organization}-userpw"},
            "upgrade": False,
        }
        return values

    async def ca(self, organization: str) -> None:
        values = {
            **self.common(organization),
            "storage": {"size": "512Mi"},
            "server": {
                "removeCertsOnDelete": True,
                "tlsStatus": True,
                "adminUsername": f"{organization}-admin",
                "adminPassword": f"{organization}-adminpw",
                "subject": "/C=GB/ST=London/L=London/O=Orderer",
            },
        }
        await self.install(organization, f"{organization}-ca", "fabric-ca-server", values)
        await self.person.ready(self.cluster(organization), NAMESPACES[organization])

    async def install(
        self, organization: str, release: str, chart: str, values: Mapping[str, Any], **files: str
    ) -> None:
        named = {f"files/{name.replace('__', '.').replace('_', '-')}": text for name, text in files.items()}
        await self.person.helm_install(
            self.cluster(organization), release, chart, NAMESPACES[organization], values, files=named
        )

    async def document(self, kind: str, name: str) -> str:
        """``kubectl --namespace carrier-net get KIND NAME -o json``"""
        found = await self.person.box.clients[self.carrier].get(ObjectRef("v1", kind, name, "carrier-net"))
        assert found is not None, name
        return json.dumps(found)

    async def deploy(self) -> None:
        """All of it, in the README's order."""
        user, old = self.person, self.version.startswith("2.2")
        if self.exposed:
            await user.gateway("east", "haproxy")
            await user.gateway(self.carrier, "haproxy")
            for organization, namespace in NAMESPACES.items():
                await user.root_token(self.cluster(organization), namespace)
        await self.ca("supplychain")
        for number in (1, 2, 3):
            values = self.node("supplychain", "orderer", first=number == 1)
            values["orderer"] = {"consensus": "raft", "logLevel": "info", "localMspId": "supplychainMSP"}
            await self.install("supplychain", f"orderer{number}", "fabric-orderernode", values)
            if number == 1:
                await user.object("east", "ConfigMap", "supplychain-net", "orderer-tls-cacert")
        gossip = self.address("supplychain", "peer1", 7051)
        await self.install(
            "supplychain", "peer0", "fabric-peernode", self.peer("supplychain", gossip, first=False, cli=False)
        )
        gossip = self.address("supplychain", "peer0", 7051)
        await self.install(
            "supplychain", "peer1", "fabric-peernode", self.peer("supplychain", gossip, first=False, cli=True)
        )
        await self.ca("carrier")
        orderer_ca = await user.text("east", "supplychain-net", "orderer-tls-cacert", "cacert")
        values = {**self.peer("carrier", None, first=True, cli=True), "storage": {"enabled": self.exposed}}
        await self.install("carrier", "peer0", "fabric-peernode", values, orderer__crt=orderer_ca)
        await user.ready(self.carrier, "carrier-net")
        await user.ready("east", "supplychain-net", jobs=True)
        await self.genesis()
        await user.ready("east", "supplychain-net")
        await (self.channel_22() if old else self.channel_25())
        await user.ready("east", "supplychain-net")

    async def genesis(self) -> None:
        def entry(organization: str, role: str, key: str, port: int, *nodes: str) -> list[dict[str, str]]:
            return [{"name": node, key: self.address(organization, node, port)} for node in nodes]

        values = {
            **self.common("supplychain"),
            "organizations": [
                {
                    "name": "supplychain",
                    "orderers": entry(
                        "supplychain", "orderers", "ordererAddress", 7050, "orderer1", "orderer2", "orderer3"
                    ),
                    "peers": entry("supplychain", "peers", "peerAddress", 7051, "peer0", "peer1"),
                },
                {"name": "carrier", "peers": entry("carrier", "peers", "peerAddress", 7051, "peer0")},
            ],
            "consensus": "raft",
            "channels": [
                {
                    "name": "allchannel",
                    "consortium": "SupplyChainConsortium",
                    "orderers": ["supplychain"],
                    "participants": ["supplychain", "carrier"],
                }
            ],
            "settings": {"removeConfigMapOnDelete": True},
        }
        await self.install(
            "supplychain",
            "genesis",
            "fabric-genesis",
            values,
            carrier__json=await self.document("Secret", "admin-msp"),
            carrier_config_file__json=await self.document("ConfigMap", "peer0-msp-config"),
        )

    async def join(self, organization: str, peer: str, kind: str = "anchor", **files: str) -> None:
        values = merge_values(
            self.common(organization),
            {
                "peer": {
                    "name": peer,
                    "type": kind,
                    "address": self.address(organization, peer, 7051),
                    "localMspId": f"{organization}MSP",
                    "channelName": "AllChannel",
                    "ordererAddress": self.address("supplychain", "orderer1", 7050),
                }
            },
        )
        await self.install(organization, f"{peer}-allchannel", "fabric-channel-join", values, **files)

    async def channel_25(self) -> None:
        values = self.common("supplychain") if self.exposed else {"global": {"vault": {"type": "kubernetes"}}}
        await self.install("supplychain", "allchannel", "fabric-osnadmin-channel-create", values)
        await self.person.ready("east", "supplychain-net")
        await self.join("supplychain", "peer0")
        await self.join("supplychain", "peer1")
        await self.join("carrier", "peer0")

    async def channel_22(self) -> None:
        async def made(what: str) -> str:
            name = f"allchannel-{what}"
            return await self.person.text("east", "supplychain-net", name, f"{name}_base64")

        values = merge_values(
            self.common("carrier"),
            {
                "peer": {
                    "name": "peer0",
                    "address": self.address("carrier", "peer0", 7051),
                    "localMspId": "carrierMSP",
                    "ordererAddress": self.address("supplychain", "orderer1", 7050),
                }
            },
        )
        await self.install(
            "carrier", "allchannel", "fabric-channel-create", values, channeltx__json=await made("channeltx")
        )
        await self.person.ready(self.carrier, "carrier-net")
        await self.join("supplychain", "peer0", anchortx__json=await made("supplychain-anchortx"))
        await self.join("supplychain", "peer1", "general")
        await self.join("carrier", "peer0", anchortx__json=await made("carrier-anchortx"))
