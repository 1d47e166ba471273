"""Names of patches of the charts for Besu and GoQuorum. Releases store them, so they never change."""

DROP_WS_MAPPING = "drop-ws-mapping"
VOTE_METHOD = "vote-method"
VOTE_ADDRESS = "vote-address"
STOP_SIGNAL = "ethereum-stop-signal"
CERTIFICATE_NAMES = "tessera-certificate-names"
KEYS_ONCE = "besu-keys-once"
SETTINGS_CHECKSUM = "besu-settings-checksum"
PEER_RETRY = "besu-peer-retry"
#: the patch, and the variable that its script sets
DIRECT_PEERS, PEERS_VARIABLE = "besu-direct-peers", "BESU_STATIC_NODES_FILE"
