"""How the volumes of stopped nodes are saved as snapshots, which needs no pods, and what a failure leaves behind."""

import pytest

from bevel_tui.backup.save_volumes import save
from bevel_tui.plan.observed.data_origins import IDLE_SINCE
from bevel_tui.records.errors import BevelError, Code
from tests.backup.backup_keys import PUBLIC_KEY
from tests.backup.backup_model import CLAIM, deploy, make_object
from tests.backup.memory_clusters import SNAPSHOT_VERSION, serve

# the controller's errors have to persist for a minute
pytestmark = pytest.mark.looptime

MINT_CLAIM, BANK_CLAIM = "data-besu-node-validator-1-0", "data-besu-node-member-bank-1-0"
SUFFIX = "-20260302000000"


class SnapshotRun:
    """Change `clusters` first, and read the other fields afterwards."""

    def __init__(self, layout, folder, monkeypatch):
        model = deploy(layout)
        self.network, self.folder = model.network, folder
        self.backups = [model.back_up(organization.name) for organization in model.network.organizations]
        for context in list(model.objects):
            model.scale_down(context)
            model.put(
                context, make_object("VolumeSnapshotClass", "disk", apiVersion=SNAPSHOT_VERSION, driver="disk.test")
            )
            for ref in [ref for ref in model.objects_in(context) if ref.kind == CLAIM]:
                model.put(
                    context, make_object("PersistentVolume", f"pv-{ref.name}", spec={"csi": {"driver": "disk.test"}})
                )
        self.clusters = serve(model, monkeypatch)
        self.told, self.failures = [], {}

    async def start(self, *, has_callback=True):
        """Return the snapshots of each organization."""
        options = {"tell": self.told.append, "on_failure": self.failures.__setitem__ if has_callback else None}
        saved = await save(self.network, self.backups, [PUBLIC_KEY], self.folder, method="snapshot", **options)
        return {backup.organization: [volume.snapshot for volume in backup.volumes] for backup in saved}

    def list_snapshots(self, context):
        return [snapshot.name for snapshot in self.clusters[context].list_kind("VolumeSnapshot")]

    def list_policies(self, context):
        return [one.spec.text("deletionPolicy") for one in self.clusters[context].list_kind("VolumeSnapshotContent")]


@pytest.fixture
def prepare(tmp_path, monkeypatch):
    return lambda layout="apart": SnapshotRun(layout, tmp_path, monkeypatch)


def describe_snapshot(claim):
    return {"name": claim + SUFFIX, "driver": "disk.test", "handle": f"handle-{claim}{SUFFIX}", "size": "2Gi"}


async def test_each_snapshot_is_retained_and_identified_by_its_handle(prepare):
    run = prepare()

    assert await run.start() == {"mint": [describe_snapshot(MINT_CLAIM)], "bank": [describe_snapshot(BANK_CLAIM)]}
    assert (run.list_policies("east"), run.list_policies("west"), run.failures) == (["Retain"], ["Retain"], {})
    assert [sentence.partition(":")[0] for sentence in run.told] == [
        "validator-1",
        "member-bank-1",
        *["waiting for the provider to store the snapshots (1)"] * 2,
    ]


async def test_an_unused_claim_is_mentioned_and_an_uninstalled_node_gets_a_stop_token(prepare):
    run = prepare("alone")
    run.clusters["west"].put(make_object(CLAIM, "shop", "bank-bes"))
    run.clusters["west"].remove("apps/v1", "StatefulSet", "bank-bes", "besu-node-validator-1")

    await run.start()

    assert run.told[0] == "PersistentVolumeClaim bank-bes/shop is not used by any node, so it is skipped."
    assert run.told[1].startswith("Losing cluster west would cost ")
    assert IDLE_SINCE in run.clusters["west"].find(MINT_CLAIM).annotations


def break_bank(run, fault):
    west = run.clusters["west"]
    match fault:
        case "snapshot-fails":
            west.failing_snapshots = [BANK_CLAIM]
        case "cannot-be-retained":
            west.is_read_only = True
        case "claim-is-missing":
            west.remove("v1", CLAIM, "bank-bes", BANK_CLAIM)
        case "no-permission":
            west.denied = {("create", "volumesnapshots")}
        case "unreachable":
            del run.clusters["west"]


@pytest.mark.parametrize(
    ("fault", "code"),
    [
        ("snapshot-fails", Code.STEP_FAILED),
        ("cannot-be-retained", Code.ACCESS_DENIED),
        ("claim-is-missing", Code.STEP_FAILED),
        ("no-permission", Code.ACCESS_DENIED),
        ("unreachable", Code.CLUSTER_UNREACHABLE),
    ],
)
async def test_the_failure_of_one_organization_leaves_the_other_its_snapshots(prepare, fault, code):
    run = prepare()
    break_bank(run, fault)

    assert await run.start() == {"mint": [describe_snapshot(MINT_CLAIM)], "bank": []}
    assert {name: error.code for name, error in run.failures.items()} == {"bank": code}
    assert run.list_snapshots("east") == [MINT_CLAIM + SUFFIX]


async def test_an_error_that_nobody_takes_deletes_all_snapshots_even_if_they_are_retained(prepare):
    run = prepare()
    break_bank(run, "snapshot-fails")

    with pytest.raises(BevelError, match=f"{BANK_CLAIM}{SUFFIX} in cluster west failed: the driver refuses"):
        await run.start(has_callback=False)

    assert (run.list_snapshots("east"), run.list_snapshots("west"), run.list_policies("east")) == ([], [], ["Delete"])


@pytest.mark.parametrize("fault", ["claim-is-missing", "no-permission"])
async def test_nothing_is_begun_that_a_known_error_would_discard(prepare, fault):
    run = prepare()
    break_bank(run, fault)

    with pytest.raises(BevelError):
        await run.start(has_callback=False)

    assert run.clusters["east"].list_changes() == []
