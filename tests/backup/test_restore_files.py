"""What the `restore` command writes to clusters in memory, which cluster it chooses, and what it reports."""

import asyncio
from dataclasses import replace

import pytest

from bevel_tui.backup import choose_target, restore, vault_secrets
from bevel_tui.backup.backup_folder import RestoreOptions, choose_kubeconfig, restore_files
from bevel_tui.plan.decide.moves.old_nodes import describe_silent_cluster
from bevel_tui.plan.observed.cluster_identities import Home, format_homes
from bevel_tui.plan.observed.data_origins import RESTORED_FOR, DataOrigin, format_origins
from bevel_tui.plan.observed.site_search import SiteSearch
from bevel_tui.plan.observed.stored_records import BACKED_UP, NETWORK_KEY
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import RESTORED, RESTORED_FROM
from bevel_tui.records.objects import KubeObject
from tests.backup.backup_keys import PRIVATE_KEY, write_archive
from tests.backup.backup_model import (
    EARLIER,
    FOUNDING,
    INVENTORY,
    TAKEN,
    deploy,
    deploy_network,
    drop_objects,
    edit_data,
    encode,
    list_names,
    make_network,
)
from tests.backup.memory_clusters import serve

KEYS, TOKEN = "besu-node-member-bank-1-keys", "bevel-rpc-token"
SILENT = describe_silent_cluster("west")


@pytest.fixture
def searches(monkeypatch):
    """The searches of the kubeconfig that a restore has made. None of them finds a cluster."""
    questions = []

    async def search_sites(_kubeconfig, question):
        questions.append(question)
        return ()

    monkeypatch.setattr(restore, "search_sites", search_sites)
    return questions


@pytest.fixture
def run(tmp_path, searches):
    async def run(backup, context):
        """Return the results and the warnings."""
        told, warned = [], []
        options = RestoreOptions(context=context, folder=tmp_path, identities=[PRIVATE_KEY])
        await restore_files(backup, options, tell=told.append, warn=warned.append)
        return told, warned

    return run


async def catch(work):
    with pytest.raises(BevelError) as caught:
        await work
    return caught.value


async def test_an_empty_cluster_gets_all_objects_after_a_single_search(run, searches, monkeypatch):
    model = deploy("apart")
    backup, clusters = model.back_up(), serve(model, monkeypatch)

    assert await run(backup, "spare") == ([f"All {len(backup.objects)} objects were created."], [SILENT])
    assert clusters["spare"].list_changes() == [("create", name) for name in list_names(backup.objects)]
    assert searches == [SiteSearch("pay")]


async def test_an_intact_cluster_is_not_even_locked(run, monkeypatch):
    model = deploy("apart")
    backup, clusters = model.back_up(), serve(model, monkeypatch)

    assert await run(backup, "west") == (
        [f"0 of {len(backup.objects)} objects were created; the others already exist."],
        [],
    )
    assert clusters["west"].writes == []


async def test_the_records_of_an_earlier_drill_are_replaced(run, monkeypatch):
    model = deploy("apart")
    model.restore_objects(model.back_up(time=EARLIER), "spare")
    clusters = serve(model, monkeypatch)

    await run(model.back_up(), "spare")

    assert clusters["spare"].list_changes() == [("replace", INVENTORY.name), ("replace", FOUNDING.name)]
    assert clusters["spare"].find(FOUNDING.name).annotations[RESTORED] == TAKEN


async def test_secrets_in_vault_are_restored_although_the_cluster_is_intact(run, monkeypatch):
    model = deploy("vault")
    backup = replace(model.back_up(), vault={"node": {"key": "secret"}})
    serve(model, monkeypatch)

    async def write(_network, organization, secrets, _address):
        return len(secrets) if organization.name == "bank" else 0

    monkeypatch.setattr(vault_secrets, "write", write)
    told, _ = await run(backup, "west")

    assert told == [f"1 of {len(backup.objects) + 1} objects were created; the others already exist."]


async def test_a_different_key_that_appears_during_the_restore_is_reported(run, monkeypatch):
    model = deploy("apart")
    backup, cluster = model.back_up(), serve(model, monkeypatch)["spare"]
    create = cluster.create

    async def create_after_a_controller(obj):
        if KubeObject(obj).name == KEYS:
            cluster.put(edit_data(model.find("west", KEYS), {"nodekey": encode("another key")}))
        return await create(obj)

    cluster.create = create_after_a_controller

    assert (await catch(run(backup, "spare"))).details == (f"Secret bank-bes/{KEYS}",)


@pytest.mark.looptime
@pytest.mark.parametrize("seconds", [30, 600])
async def test_a_restore_waits_a_while_for_the_deletion_of_its_namespace(monkeypatch, searches, seconds):
    model = deploy("apart")
    backup = model.back_up()
    model.put("spare", model.find("west", "bank-bes"), deletionTimestamp=TAKEN)
    cluster = serve(model, monkeypatch)["spare"]
    asyncio.get_running_loop().call_later(seconds, cluster.remove, "v1", "Namespace", None, "bank-bes")

    if seconds < 90:
        assert await restore.restore(backup, "spare") == len(backup.objects)
    else:
        error = await catch(restore.restore(backup, "spare"))
        assert error.message == "Namespace bank-bes is still being deleted after 90 s. Nothing was changed."


@pytest.mark.parametrize(
    ("name", "labels", "annotations"),
    [
        ("bank-bes", {}, {}),
        (KEYS, {RESTORED_FOR: "pay"}, {RESTORED_FROM: format_origins([DataOrigin(TAKEN, "west", "west")])}),
        (FOUNDING.name, {}, {RESTORED: TAKEN}),
        (INVENTORY.name, {}, {RESTORED: TAKEN, f"{BACKED_UP}bank": TAKEN}),
    ],
)
def test_each_kind_of_object_is_marked_as_restored_in_its_own_way(name, labels, annotations):
    backup = deploy("apart").back_up()
    (saved,) = (obj for obj in map(KubeObject, backup.objects) if obj.name == name)

    marked = KubeObject(restore.mark_restored(saved, backup))

    assert (marked.labels, marked.annotations) == ({**saved.labels, **labels}, {**saved.annotations, **annotations})


async def test_what_the_backup_lacks_is_a_warning(run, monkeypatch):
    model = deploy("fabric")
    serve(model, monkeypatch)

    _, warned = await run(drop_objects(model.back_up("mint"), "admin-msp"), "east")

    assert warned == [
        "Unless the cluster or another backup has the volumes of mint/orderer1, the blocks of channel main cannot be "
        "recovered.",
        "Secret mint-net/admin-msp is missing in this backup. If an earlier backup contains it, restore that backup too.",
    ]


async def test_a_backup_without_a_preset_cannot_tell_what_it_lacks(run, monkeypatch):
    model = deploy("fabric")
    serve(model, monkeypatch)

    _, warned = await run(drop_objects(model.back_up("mint"), INVENTORY.name), "east")

    assert warned == []


async def test_no_key_is_restored_into_a_cluster_that_cannot_take_the_volumes(run, monkeypatch, tmp_path):
    model = deploy("apart")
    backup = model.back_up(volumes=True)
    model.restore_volumes(model.back_up(time=EARLIER, volumes=True), "spare")
    clusters = serve(model, monkeypatch)
    volume = await write_archive(backup.volumes[0], tmp_path)

    assert (await catch(run(replace(backup, volumes=(volume,)), "spare"))).code == Code.DESTRUCTIVE
    assert clusters["spare"].writes == []


async def test_no_key_is_restored_without_the_password_for_the_image_of_the_copy_pod(run, monkeypatch):
    model = deploy("registry")
    serve(model, monkeypatch)
    monkeypatch.delenv("PASSWORD", raising=False)

    assert (await catch(run(model.back_up(volumes=True), "spare"))).code == Code.SECRET_UNSET


async def test_existing_volumes_are_left_alone_and_counted(run, monkeypatch, tmp_path):
    model = deploy("apart")
    backup, clusters = model.back_up(volumes=True), serve(model, monkeypatch)
    volume = await write_archive(backup.volumes[0], tmp_path)

    told, warned = await run(replace(backup, volumes=(volume,)), "west")

    assert told[1:] == ["0 of 1 volumes were created and populated."]
    assert [sentence.partition(",")[0] for sentence in warned] == [
        f"{volume.name} already exists and is left unchanged"
    ]
    assert clusters["west"].list_changes() == []


async def test_a_damaged_archive_gets_no_claim_and_fails_the_restore_at_its_end(run, monkeypatch, tmp_path):
    model = deploy("apart")
    backup, clusters = model.back_up(volumes=True), serve(model, monkeypatch)
    volume = replace(await write_archive(backup.volumes[0], tmp_path), digest="of another file")

    error = await catch(run(replace(backup, volumes=(volume,)), "spare"))

    assert error.details[0] == f"Volume {volume.name} was not restored."
    assert clusters["spare"].list_changes() == [("create", name) for name in list_names(backup.objects)]


@pytest.fixture
def with_kubeconfigs(tmp_path):
    """A network whose preset names the files east.yaml and west.yaml."""
    clusters = [
        {"name": name, "context": name, "domain": f"{name}.pay.test", "kubeconfig": str(tmp_path / f"{name}.yaml")}
        for name in ("east", "west")
    ]
    for name in ("east", "west"):
        (tmp_path / f"{name}.yaml").touch()
    organizations = {"mint": ("east", {"validators": 1, "members": 0}), "bank": ("west", {"members": 1})}
    return deploy_network(make_network({"platform": {"type": "besu"}, "clusters": clusters}, organizations))


def test_the_kubeconfig_in_the_preset_is_only_the_default_for_the_own_context(with_kubeconfigs, tmp_path):
    backup = with_kubeconfigs.back_up()
    assert choose_kubeconfig(backup, "west", None) == str(tmp_path / "west.yaml")
    assert choose_kubeconfig(backup, "west", "given.yaml") == "given.yaml"
    assert choose_kubeconfig(backup, "spare", None) is None

    (tmp_path / "west.yaml").unlink()
    assert choose_kubeconfig(backup, "west", None) is None


@pytest.fixture
def choose(monkeypatch):
    async def choose(model, backup, kubeconfig=None, *, silent=(), searches=None):
        async def search_sites(_kubeconfig, question):
            if searches is not None:
                searches.append(question)
            return [model.search("pay", context) for context in model.responding if context not in silent]

        clusters = serve(model, monkeypatch)
        for context in silent:
            del clusters[context]
        monkeypatch.setattr(choose_target, "search_sites", search_sites)
        return await choose_target.choose_target(backup, kubeconfig, "restore FILE")

    return choose


@pytest.mark.parametrize("given", [None, "given.yaml"])
async def test_the_kubeconfig_in_the_preset_is_searched_unless_another_is_given(
    choose, with_kubeconfigs, tmp_path, given
):
    saved, searches = str(tmp_path / "west.yaml"), []

    assert await choose(with_kubeconfigs, with_kubeconfigs.back_up(), given, searches=searches) == (
        "west",
        given or saved,
    )
    assert searches == [SiteSearch("pay", () if given else (saved,))]


async def test_the_error_of_the_own_context_is_raised_if_the_network_has_not_moved(choose):
    model, searches = deploy("apart"), []

    error = await catch(choose(model, model.back_up(), silent=["west"], searches=searches))

    assert (error.message, searches) == ("Context west does not respond.", [SiteSearch("pay")])


def move_to_spare(*, is_confirmed=True):
    model = deploy("apart")
    backup = model.back_up()
    homes = format_homes({"east": Home("east"), "west": Home("spare", 1)})
    model.adopt("spare", Home("spare", 1))
    model.edit_records("spare", homes)
    if is_confirmed:
        model.edit_records("east", homes)
    return model, backup


async def test_the_replacement_is_chosen_although_the_own_context_is_gone(choose):
    assert await choose(*move_to_spare(), silent=["west"]) == ("spare", None)


async def test_an_unreachable_replacement_leaves_the_way_back(choose):
    error = await catch(choose(*move_to_spare(), "given.yaml", silent=["spare"]))

    assert error.message == (
        "Cluster west of network pay has been replaced, but no context reaches its replacement. Nothing was changed."
    )
    assert error.remedy.endswith("name the former cluster: restore FILE --context west --kubeconfig given.yaml")


@pytest.mark.parametrize(("silent", "contexts"), [([], ["west", "spare"]), (["west"], ["spare", "west"])])
async def test_each_cluster_that_may_be_live_gets_a_command_and_so_does_the_own_context(choose, silent, contexts):
    error = await catch(choose(*move_to_spare(is_confirmed=False), silent=silent))

    assert error.remedy.splitlines()[1:] == [f"restore FILE --context {context}" for context in contexts]


async def test_a_dropped_cluster_has_to_be_named(choose):
    model = deploy("apart")
    backup = model.back_up()
    preset = deploy("only-mint").find("east", INVENTORY.name)["data"][NETWORK_KEY]
    model.edit_records("east", {NETWORK_KEY: preset} | format_homes({"east": Home("east")}))

    assert (await catch(choose(model, backup))).message == (
        "Network pay has continued without cluster west since this backup was taken. Nothing was changed."
    )
