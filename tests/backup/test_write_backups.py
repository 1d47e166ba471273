"""What the `backup` command saves, asks, records and reports.

The keys come from clusters in memory. Copying volumes needs pods, so a stand-in takes the place of that one step.
"""

import asyncio
from dataclasses import replace

import pytest

from bevel_tui.backup import backup_folder
from bevel_tui.backup.backup_file import unseal
from bevel_tui.backup.backup_folder import BackupOptions, write_backups
from bevel_tui.backup.decide.needed_volumes import NeededVolumes
from bevel_tui.backup.read_needs import read_needed_volumes
from bevel_tui.backup.take_backups import take_backups
from bevel_tui.clusters.stop_pause_retry import Cancellation
from bevel_tui.network.ownership import seen_by
from bevel_tui.plan.observed.cluster_identities import Home
from bevel_tui.plan.observed.stored_records import read_backup_records
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import PEER_STATE
from tests.backup.backup_keys import PRIVATE_KEY, PUBLIC_KEY
from tests.backup.backup_model import CLAIM, INVENTORY, deploy, mark_as_retired
from tests.backup.memory_clusters import serve

ORDERER_ID, ORDERER_CLAIM = "east/mint-net/orderer1", "datadir-fabric-orderernode-orderer1-0"
NEEDED = "A recovery needs the volumes of mint/orderer1, which hold the blocks of channel main."
NOT_ENOUGH = "The keys are saved, but this backup is not enough to recover from the loss of a cluster."


class BackupRun:
    """One run of the command. Change `model` or `clusters` first, and read the other fields afterwards."""

    def __init__(self, model, folder, monkeypatch):
        self.model, self.network, self.folder = model, model.network, folder
        self.clusters = serve(model, monkeypatch)
        self.cancel = Cancellation()
        self.told, self.warned, self.asked, self.requests = [], [], [], []
        self.recorded = self.error = None
        #: called instead of copying, if it is set
        self.interruption = None
        monkeypatch.setattr(backup_folder, "save", self._save)

    async def start(self, answer=None, **options):
        """`answer` is the user's reply to a question about a pause. Without one, nobody is watching."""

        async def ask(sentences):
            self.asked += sentences
            return answer

        options = BackupOptions(recipients=[PUBLIC_KEY], folder=self.folder, **options)
        callbacks = {"tell": self.told.append, "warn": self.warned.append, "ask": None if answer is None else ask}
        try:
            self.recorded = await write_backups(self.network, options, self.cancel, **callbacks)
        except BevelError as error:
            self.error = error
        return self

    async def _save(self, _network, backups, _recipients, _folder, *, method, releases, may_stop, **_options):
        self.requests.append((method, releases, may_stop))
        if self.interruption:
            await self.interruption()
        names = {release.rpartition("/")[2] for release in releases}
        saved = []
        for backup in backups:
            volumes = self.model.back_up(backup.organization, volumes=True).volumes
            stored = [self._store(volume, method) for volume in volumes if volume.release in names or not names]
            saved.append(replace(backup, volumes=tuple(stored)))
        return tuple(saved)

    def _store(self, volume, method):
        if method == "snapshot":
            return replace(volume, snapshot={"handle": "snap-1"})
        name = f"{volume.namespace}.{volume.name}.tar"
        self.folder.mkdir(exist_ok=True)
        (self.folder / f".{name}.part").touch()
        return replace(volume, file=name, size=2000)

    def read_files(self):
        """Return the releases whose volumes each organization's file lists."""
        backups = [unseal(path.read_bytes(), [PRIVATE_KEY]) for path in self.folder.glob("*.age")]
        return {backup.organization: sorted({volume.release for volume in backup.volumes}) for backup in backups}

    def read_record(self, context="west"):
        return sorted(read_backup_records(self.clusters[context].find(INVENTORY.name)))


@pytest.fixture
def prepare(tmp_path, monkeypatch):
    return lambda model=None: BackupRun(model or deploy("fabric"), tmp_path / "backups", monkeypatch)


async def test_the_needed_volumes_are_saved_and_everything_is_reported(prepare):
    run = await prepare().start(volumes="needed")

    (bank_file,), (mint_file,) = (run.folder.glob(f"pay.{name}.*.age") for name in ("bank", "mint"))
    archive = run.folder / f"mint-net.{ORDERER_CLAIM}.tar"
    assert (run.error, run.warned, run.requests) == (None, [], [("copy", [ORDERER_ID], True)])
    assert run.told == [
        f"{mint_file}: {len(run.model.back_up('mint').objects)} objects from mint",
        f"{archive}: volume {ORDERER_CLAIM}, 2.0 kB",
        f"{bank_file}: {len(run.model.back_up('bank').objects)} objects from bank",
        f"To restore a backup: bevel-tui restore {run.folder / 'FILE'} --key KEY-FILE",
        "Backed up the keys and 1 volume of mint and bank.",
    ]
    assert archive.exists()
    assert run.read_files() == {"mint": ["orderer1"], "bank": []}
    assert run.recorded == ["mint", "bank"]
    assert run.read_record("east") == run.read_record("west") == ["bank", "mint"]


async def test_snapshots_of_all_nodes_are_taken_without_a_question(prepare):
    run = await prepare().start(answer=False, volumes="snapshot")

    assert (run.error, run.asked, run.requests) == (None, [], [("snapshot", [], True)])
    assert run.told[1] == f"snapshot snap-1: volume {ORDERER_CLAIM}"
    assert run.told[-1] == "Backed up the keys and 7 volumes of mint and bank."


async def test_a_backup_without_volumes_only_warns_about_them(prepare):
    run = await prepare().start(volumes="none")

    assert (run.error, run.requests, run.warned) == (None, [], [f"{NEEDED} They are not in this backup."])
    assert run.told[-1] == "Backed up the keys of mint and bank."
    assert run.recorded == ["bank"]


async def test_no_node_is_stopped_while_nobody_is_watching(prepare):
    run = await prepare().start()

    assert (run.requests, run.error.message, run.error.details) == ([], NOT_ENOUGH, (NEEDED,))
    assert f"bevel-tui backup --to {PUBLIC_KEY} --folder {run.folder} --volumes needed --yes\n" in run.error.remedy
    assert (run.read_files(), run.read_record()) == ({"mint": [], "bank": []}, ["bank"])
    assert run.told[-1].startswith("To restore a backup: ")


async def test_the_suggested_command_repeats_the_options(prepare):
    run = await prepare().start(volumes="copy", releases=["peer0"], vault="none")

    assert run.requests == [("copy", ["peer0"], True)]
    assert f"--to {PUBLIC_KEY} --vault none --release peer0 --folder " in run.error.remedy


async def test_a_stopped_node_is_saved_even_while_nobody_is_watching(prepare):
    model = deploy("fabric")
    model.scale_down("east")

    run = await prepare(model).start()

    assert (run.error, run.requests) == (None, [("copy", [ORDERER_ID], False)])


@pytest.mark.parametrize(("answer", "requests"), [(True, [("copy", [ORDERER_ID], True)]), (False, [])])
async def test_a_pause_of_writes_needs_a_yes(prepare, answer, requests):
    run = await prepare().start(answer)

    pause = ["Writes will pause during this backup:", "  channel main pauses while mint/orderer1 restarts"]
    assert (run.asked, run.requests) == ([NEEDED, *pause], requests)


async def test_a_node_that_no_client_needs_is_stopped_without_a_question(prepare):
    run = prepare()
    run.network = seen_by(run.network, ["bank"])

    await run.start(answer=False, releases=["bank-ca"])

    assert (run.error, run.asked, run.requests) == (None, [], [("copy", ["bank-ca"], True)])
    assert run.warned == ["This backup does not include mint. To back up an organization you operate, add: --as ORG"]
    assert run.read_files() == {"bank": ["bank-ca"]}


def raise_error(code):
    async def fail():
        raise BevelError(code, "The copy failed.", details=("the reason",))

    return fail


async def test_the_keys_are_written_although_the_volumes_fail(prepare):
    run = prepare()
    run.interruption = raise_error(Code.TIMEOUT)

    await run.start(volumes="needed")

    assert (run.error.code, run.error.details) == (Code.TIMEOUT, ("the reason", NOT_ENOUGH, NEEDED))
    assert run.read_files() == {"mint": [], "bank": []}


@pytest.mark.parametrize("code", [Code.USAGE, Code.INTERRUPTED])
async def test_nothing_is_written_after_a_mistake_or_an_interruption(prepare, code):
    run = prepare()
    run.interruption = raise_error(code)

    await run.start(volumes="needed")

    assert (run.error.code, run.read_files()) == (code, {})


async def test_a_stop_during_the_copy_writes_nothing(prepare):
    run = prepare()

    async def stop():
        run.cancel.request()
        await asyncio.Event().wait()

    run.interruption = stop
    await run.start(volumes="needed")

    assert (run.error.code, run.read_files()) == (Code.INTERRUPTED, {})


@pytest.mark.parametrize("step", ["take_backups", "read_needed_volumes"])
async def test_a_stop_while_reading_writes_nothing(prepare, monkeypatch, step):
    run = prepare()

    async def stop(*_arguments, **_options):
        run.cancel.request()
        await asyncio.Event().wait()

    monkeypatch.setattr(backup_folder, step, stop)
    await run.start()

    assert (run.error.message, run.read_files()) == ("Stopped. Nothing was saved.", {})


async def test_the_other_organizations_are_saved_while_a_cluster_is_unreachable(prepare):
    run = prepare()
    del run.clusters["west"]

    await run.start(volumes="none")

    assert run.error.message == "bank was not backed up. Context west does not respond."
    assert run.read_files() == {"mint": []}


async def test_the_keys_of_another_operator_in_the_same_cluster_are_not_saved(prepare):
    network = seen_by(prepare(deploy("together")).network, ["bank"])
    assert [backup.organization for backup in await take_backups(network)] == ["bank"]


@pytest.mark.parametrize(("lost", "has_callback"), [(["bank"], False), (["mint", "bank"], True)])
async def test_a_failure_is_raised_if_nobody_takes_it_or_nothing_was_saved(prepare, lost, has_callback):
    model = deploy("together")
    for name in lost:
        model.delete_namespace("west", f"{name}-bes")
    prepare(model)

    with pytest.raises(BevelError, match=f"The keys of {lost[0]} are missing"):
        await take_backups(model.network, on_failure=(lambda *_: None) if has_callback else None)


async def test_a_backup_with_a_missing_key_is_written_but_not_recorded(prepare):
    model = deploy("fabric")
    model.delete("west", "peer1-msp")

    run = await prepare(model).start(volumes="needed")

    assert run.error.details == ("Secret bank-net/peer1-msp is missing",)
    assert (sorted(run.read_files()), run.read_record("east"), run.read_record()) == (["bank", "mint"], ["mint"], [])


async def test_a_backup_of_a_wrong_state_is_written_but_not_recorded(prepare):
    model = deploy("fabric")
    model.annotate("west", "datadir-fabric-peernode-peer0-0", {PEER_STATE: "wrong"})

    run = await prepare(model).start(volumes="copy")

    assert run.error.code == Code.DATA_DAMAGED
    assert (sorted(run.read_files()), run.read_record("east"), run.read_record()) == (["bank", "mint"], ["mint"], [])


async def test_data_that_is_lost_already_is_reported_instead_of_the_unsaved_volumes(prepare):
    model = deploy("fabric")
    model.delete_objects("east", lambda ref: ref.kind == CLAIM)

    run = await prepare(model).start()

    assert run.error.details == ("mint/orderer1 would run without the blocks of channel main",)


@pytest.mark.parametrize(
    ("options", "reads_blocks", "code"),
    [
        ({}, True, Code.TIMEOUT),
        ({"volumes": "copy"}, False, Code.TIMEOUT),
        ({"volumes": "copy", "releases": ["peer0"]}, True, Code.TIMEOUT),
        ({"volumes": "none"}, False, None),
    ],
)
async def test_nothing_is_recorded_if_the_needs_are_unknown(prepare, monkeypatch, options, reads_blocks, code):
    readings = []

    async def fail(network, *_arguments, reads_blocks):
        readings.append(reads_blocks)
        return NeededVolumes(network, (), {}, BevelError(Code.TIMEOUT, "The nodes did not answer."))

    monkeypatch.setattr(backup_folder, "read_needed_volumes", fail)
    run = await prepare().start(**options)

    assert (readings, run.error and run.error.code) == ([reads_blocks], code)
    assert (sorted(run.read_files()), run.read_record(), run.warned) == (["bank", "mint"], [], [])


@pytest.mark.parametrize(("read_only", "recorded"), [(["east"], ["mint", "bank"]), (["east", "west"], [])])
async def test_one_cluster_is_enough_to_record_the_backups(prepare, read_only, recorded):
    run = prepare()
    for context in read_only:
        run.clusters[context].is_read_only = True

    await run.start(volumes="needed")

    warning = "The backup was saved, but could not be recorded in the clusters, so the dashboard won't know about it."
    assert (run.recorded, run.warned) == (recorded, [] if recorded else [warning])


async def test_the_backup_of_a_retired_cluster_needs_no_volumes_and_says_what_it_lacks(prepare):
    model = deploy("alone")
    model.retire("west", Home("spare", 1))

    run = await prepare(model).start(retired_contexts=["west"])

    assert (run.error, run.recorded, len(run.warned)) == (None, [], 1)
    assert run.warned[0].startswith("The backup of bank is from a retired cluster")


async def test_an_unreachable_cluster_leaves_the_needs_unknown_unless_it_is_retired(prepare):
    run = prepare(deploy("alone"))
    backup = run.model.back_up()
    run.clusters.clear()

    live = await read_needed_volumes(run.network, [backup], None, reads_blocks=False)
    retired = await read_needed_volumes(
        run.network, [mark_as_retired(backup, Home("spare", 1))], None, reads_blocks=False
    )

    assert (live.failure.code, retired.failure) == (Code.CLUSTER_UNREACHABLE, None)
