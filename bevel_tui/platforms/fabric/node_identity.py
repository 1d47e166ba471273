"""Names the Secrets with which peers and orderers are verified.

A node's Secret cannot vouch for the node, because a replaced Secret brings its own CA. The channel's TLS roots come
from the administrator's MSP.
"""

from bevel_tui.platforms.fabric.charts.chart_facts import CA_CERTS

#: the (Secret, key) pairs that hold an organization's TLS roots
AUTHORITIES = (("admin-msp", "tlscacerts"), (CA_CERTS, "tls.crt"))
