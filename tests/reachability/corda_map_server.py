"""A fake Corda network map server on loopback."""

from __future__ import annotations

import hashlib

from aiohttp import web

FIRST, SECOND, NOTARY = "O=Carrier,L=Oslo,C=NO", "O=Carrier,OU=Node 2,L=Oslo,C=NO", "O=Supply,OU=Notary,L=Rome,C=IT"


class NetworkMapServer:
    """A network map on loopback: `documents` are what it says of nodes, `parameters` of the network."""

    def __init__(self) -> None:
        self.documents = [self.serialized(name) for name in (FIRST, SECOND, NOTARY)]
        self.parameters = self.serialized(NOTARY)

    @staticmethod
    def serialized(name: str) -> bytes:
        return b"corda\1\0\0" + b"\xa1\5".join(part.partition("=")[2].encode() for part in name.split(","))

    def hash(self, document: bytes) -> bytes:
        return hashlib.sha256(document).digest()

    async def answer(self, request: web.BaseRequest) -> web.Response:
        parts = request.path.strip("/").split("/")
        if parts == ["network-map"]:
            hashes = [self.hash(each) for each in (*self.documents, self.parameters + b"!")]
            return web.Response(body=b"corda\1\0\0" + b"".join(b"\xa0\x20" + each + b"\x45" for each in hashes))
        known = {"node-info": self.documents, "network-parameters": [self.parameters + b"!"]}[parts[1]]
        found = next((each for each in known if self.hash(each).hex().upper() == parts[2]), None)
        return web.Response(status=404) if found is None else web.Response(body=found)
