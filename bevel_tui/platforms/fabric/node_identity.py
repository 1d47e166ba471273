"""Names the Secrets with which peers and orderers are queried and verified.

A node's Secret cannot vouch for the node, because a replaced Secret brings its own CA. The channel's TLS roots come
from the administrator's MSP.
"""

from bevel_tui.platforms.common.node_identity import NodeIdentity
from bevel_tui.platforms.fabric.charts.chart_facts import CA_CERTS

NODE_IDENTITY = NodeIdentity("{release}-msp", "tlscacerts", (("admin-msp", "tlscacerts"), (CA_CERTS, "tls.crt")))
