"""How soon orderers and peers do without a node that has gone, and use one that has returned.

Fabric's own timers let a client wait for much longer than ten seconds. These are settings of each node, so they need no
channel update, and they work beside nodes that lack them. The preset's `env` overrides them.
"""

from __future__ import annotations

#: names of patches
ORDERER_TIMERS = "fabric-orderer-timers"
PEER_TIMERS = "fabric-peer-timers"

#: A leader that stops names no successor, and an election begins after 10 to 20 ticks. A channel's own tick is 500ms.
#: [fabric: orderer/consensus/etcdraft/consenter.go]
RAFT_TICK = "200ms"

#: [fabric: sampleconfig/core.yaml]
PEER_VARIABLES = {
    # instead of 120 attempts, one every 25s
    "CORE_PEER_GOSSIP_RECONNECTINTERVAL": "3s",
    "CORE_PEER_GOSSIP_MAXCONNECTIONATTEMPTS": "1000",
    # otherwise the pause between two attempts to get blocks grows to an hour
    "CORE_PEER_DELIVERYCLIENT_RECONNECTBACKOFFTHRESHOLD": "2s",
    # Instead of 3s. A peer draws an orderer at random, and a gateway accepts the connection for one that is down.
    "CORE_PEER_DELIVERYCLIENT_CONNTIMEOUT": "1500ms",
    # Instead of 60s. An orderer refuses frequent pings, but gets none while it sends its own every 10s
    # [fabric-orderernode/values.yaml].
    "CORE_PEER_KEEPALIVE_DELIVERYCLIENT_INTERVAL": "15s",
}

#: Seconds for which a node serves its open connections after Kubernetes has asked it to stop. A budget lets the next
#: node go as soon as the last one is ready, but the others reach that one only later: gRPC pauses between its attempts
#: for up to 0.6 of the time without a connection, and gossip needs some rounds. The grace period is 30 s.
ORDERER_STOP_DELAY = 20
PEER_STOP_DELAY = 15
