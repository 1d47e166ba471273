"""The repair that `status` prints reaches the clusters that `status` has looked at."""

from bevel_tui.records.invocation import Invocation, set_invocation
from tests.deployed import with_deployed_copy
from tests.remedies.user import User

FABRIC = "fabric-two-clusters"


@with_deployed_copy(FABRIC)
async def test_the_fix_selects_the_same_clusters(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    await user.run("k scale statefulset fabric-peernode-peer0 --replicas=0")
    await user.look(30)
    by_file = Invocation("status", preset="a.yaml", network=FABRIC)
    for invocation, command in (
        (by_file._replace(options=(("--kubeconfig", "other"),)), f"{FABRIC} --kubeconfig other"),
        (by_file._replace(file_contexts=("one", "two")), f"{FABRIC} --context one --context two"),
        (by_file._replace(cluster_kubeconfigs=(("bevel-east", "east.conf"),)), "a.yaml"),
    ):
        set_invocation(invocation)
        assert [fix.command for fix in user.list_fixes()] == [f"bevel-tui deploy {command} --repair"]
