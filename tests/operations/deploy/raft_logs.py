"""Log lines of a real Fabric 2.5 orderer, for simulated ones."""

ELECTED = (
    "\x1b[34m2026-03-01 18:00:01.514 UTC 0080 INFO\x1b[0m [orderer.consensus.etcdraft] \x1b[34;1mrun\x1b[0m -> "
    "Start accepting requests as Raft leader at block [0] channel=allchannel node=1"
)


def log_leadership(running, context, orderer):
    """Let an orderer of supplychain report that it leads a channel."""
    pod = f"fabric-orderernode-{orderer}-0"
    running.clusters[context].logs.append("supplychain-net", pod, "fabric-orderer", f"{ELECTED}\n")
