"""Follow the remedies for what people break with kubectl, and check that no remedy is one that bevel-tui refuses."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from bevel_tui import api
from bevel_tui.api.backup import restore_backup, take_backup
from bevel_tui.api.repairs import is_fix, list_repairs
from bevel_tui.diagnosis.snapshot_file import from_tree
from bevel_tui.records.advised_record import parse_command
from bevel_tui.records.events import CheckDone
from bevel_tui.records.objects import Pod
from bevel_tui.views.snapshots.objects import ScreenSubject
from tests.deployed import with_deployed_copy
from tests.diagnosis.fixture_files import FIXTURES, read_fixture
from tests.remedies.user import User

PEER = "fabric-peernode-peer0"


@with_deployed_copy("fabric-two-clusters")
async def test_no_deployment_is_suggested_until_a_lost_key_is_restored(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    kubeconfig = user.options.kubeconfig
    backups = await take_backup(user.network, kubeconfig=kubeconfig)
    (backup,) = [one for one in backups if one.organization == "carrier"]
    await user.run(
        "k delete secret/peer0-msp ingress/peer0; k scale statefulset fabric-ca-server-carrier-ca --replicas=0"
    )
    await user.look(65)
    by_code = {finding.code: finding for finding in user.diagnosis.findings}
    restore = "bevel-tui restore FILE --key KEY-FILE --context bevel-west"
    assert (by_code["WL-ZERO"].command, by_code["HELM-GONE"].command) == (restore, restore)
    async with api.watch([user.network], kubeconfig=kubeconfig, probe=60) as dashboard:
        await asyncio.sleep(5)
        for snapshot in (user.snapshot, dashboard.now()):
            findings = api.diagnose(snapshot).findings
            assert {"HELM-GONE", "JOB-RESULT-GONE", "LEDGER-BLOCKED"} <= {finding.code for finding in findings}
            for finding in findings:
                assert not finding.command or parse_command(finding.command).deployed_network is None
                fixes = {repair.kind for repair in list_repairs(snapshot, finding) if is_fix(repair, finding)}
                assert not fixes

    events = [event async for event in api.check(user.network, replace(user.options, vantage="here", retry=0))]
    results = [event.result for event in events if isinstance(event, CheckDone) and event.result.status == "failed"]
    (refusal,) = [result for result in results if result.id == "ledger-organizations"]
    (missing_route,) = [result for result in results if result.id == "route-object"]
    assert missing_route.remedy.startswith(f"{refusal.summary}, so restore the backup before any deployment. ")

    await restore_backup(backup, "bevel-west", kubeconfig=kubeconfig)
    finding = await user.look(15)
    assert finding.command == "bevel-tui deploy fabric-two-clusters --repair"
    await user.follow(finding)
    await user.expect_healthy()


@with_deployed_copy("fabric-two-clusters")
async def test_undoing_a_changed_config_map_restarts_the_pod_that_has_read_it(deployed):
    user = User(deployed, "bevel-west", "carrier-net")
    name = "peer0-config"
    await user.run(f"""k patch configmap {name} -p '{{"data":{{"ADDED":"by hand"}}}}'""")
    await asyncio.sleep(5)
    await user.run(f"k delete pod {PEER}-0 --wait=false")
    await user.look(60)
    pod = Pod(user.site.view.get("Pod", "carrier-net", f"{PEER}-0"))
    (repair,) = list_repairs(user.snapshot, ScreenSubject("west", "ConfigMap", "carrier-net", name))
    assert repair.kind == "repair"
    await user.paste(repair.command)
    await user.expect_healthy()
    assert user.site.view.read("Pod", "carrier-net", pod.name).uid != pod.uid


def test_a_node_that_exits_with_0_gets_the_same_remedy_without_its_log():
    snapshot = from_tree(read_fixture(FIXTURES / "pod-crash" / "must-ended-well.yaml")["snapshot"])
    (cluster,) = snapshot.clusters
    assert cluster.logs
    (unread,) = api.diagnose(replace(snapshot, clusters=(replace(cluster, logs={}),))).roots
    (empty,) = api.diagnose(replace(snapshot, clusters=(replace(cluster, logs=dict.fromkeys(cluster.logs, ())),))).roots
    assert unread.remedy == empty.remedy
    assert (unread.effect, empty.effect) == ("reads", "restarts")
