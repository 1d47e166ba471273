"""How Jobs learn the CAs of ordering organizations that a channel's block 0 does not contain.

A handoff copies each CA certificate to a ConfigMap in the other ordering organizations' namespaces. The volumes are
optional, because an organization that has left is no longer handed over.
"""

from __future__ import annotations

from bevel_tui.records.objects import MutableObject

#: the folder with one subfolder per organization, and the file in each
ROOTS = "/roots"
ROOT_KEY = "tls.crt"
#: the start of each ConfigMap's name; the organization follows
ROOT_PREFIX = "orderer-root-"
#: the text in join_orderers.sh that lists the trusted roots, and its replacement
GENESIS_ROOTS = "$(read_genesis '.groups[].values.MSP.value.config.tls_root_certs[]')"
ALL_ROOTS = (
    f"""{GENESIS_ROOTS} $(for file in {ROOTS}/*/{ROOT_KEY}; do [ ! -f "$file" ] || base64 -w 0 "$file"; echo; done)"""
)


def build_root_volume(organization: str) -> MutableObject:
    """Return the volume with another organization's CA certificate."""
    return {"name": f"root-{organization}", "configMap": {"name": ROOT_PREFIX + organization, "optional": True}}
