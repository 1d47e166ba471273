"""What a shared folder and a Git repository do with unusual entries, rivals and failures. Git is the real one."""

import os
import shutil
import stat
import subprocess

import pytest

from bevel_tui.clusters.exchange.exchange_store import MAX_FILE_BYTES
from bevel_tui.clusters.exchange.git_repository import GitRepository
from bevel_tui.clusters.exchange.inbox import open_exchange
from bevel_tui.clusters.exchange.shared_folder import SharedFolder
from bevel_tui.records.consortium import Exchange
from bevel_tui.records.errors import BevelError, Code
from tests.clusters.exchange.memory_consortium import add_consortium, see

NAMES = frozenset({"a.yaml", "b.yaml", "c.yaml", "d.yaml"})
needs_git = pytest.mark.skipif(shutil.which("git") is None, reason="git is not installed")


async def test_only_the_regular_files_that_were_asked_for_are_opened_in_a_folder(tmp_path):
    for name in ("a.yaml", "stranger.yaml", "notes.txt"):
        (tmp_path / name).write_text("text")
    os.mkfifo(tmp_path / "b.yaml")
    for name, size in (("c.yaml", MAX_FILE_BYTES), ("d.yaml", MAX_FILE_BYTES + 1)):
        with (tmp_path / name).open("wb") as file:
            file.truncate(size)

    files = await SharedFolder(tmp_path).read_files(".yaml", NAMES)
    sizes = {name: content and len(content) for name, content in files.items()}
    assert sizes == {"a.yaml": 4, "b.yaml": None, "c.yaml": MAX_FILE_BYTES, "d.yaml": None, "stranger.yaml": None}


async def test_a_file_replaces_a_file_or_a_link_and_moves_a_folder_aside(tmp_path):
    (tmp_path / "a.yaml").write_text("old")
    (tmp_path / "b.yaml").mkdir()
    (tmp_path / "c.yaml").symlink_to(tmp_path)
    await SharedFolder(tmp_path).write_files(dict.fromkeys(NAMES, "new"), "a")

    assert {name: (tmp_path / name).read_text() for name in NAMES} == dict.fromkeys(NAMES, "new")
    assert [path.name[:7] for path in tmp_path.glob("*.yaml.*")] == ["b.yaml."]


async def test_other_users_can_read_a_file_whatever_the_umask(tmp_path):
    umask = os.umask(0o077)
    try:
        await SharedFolder(tmp_path).write_files({"a.yaml": "new"}, "a")
    finally:
        os.umask(umask)
    assert stat.S_IMODE((tmp_path / "a.yaml").stat().st_mode) == 0o644


async def test_a_missing_folder_is_reported_and_not_created(tmp_path):
    path = tmp_path / "share"
    with pytest.raises(BevelError) as failure:
        await SharedFolder(path).write_files({"a.yaml": "new"}, "a")
    assert failure.value.message == f"The exchange folder {path} cannot be written: No such file or directory."
    assert (failure.value.code, path.exists()) == (Code.EXCHANGE_UNAVAILABLE, False)


@pytest.fixture
def remote(tmp_path):
    path = tmp_path / "shared.git"
    subprocess.run(["git", "init", "--quiet", "--bare", str(path)], check=True)
    return path


def open_repository(remote, name):
    folder = remote.parent / name
    folder.mkdir()
    return GitRepository(str(remote), "bundles", folder)


def run_git(remote, *arguments):
    return subprocess.run(["git", "-C", str(remote), *arguments], check=True, capture_output=True, text=True).stdout


def add_hook(remote, script):
    hook = remote / "hooks" / "pre-receive"
    hook.parent.mkdir(exist_ok=True)
    hook.write_text(f"#!/bin/sh\n{script}\n")
    hook.chmod(0o755)


@needs_git
async def test_each_write_is_a_commit_on_top_of_the_others_files(remote, monkeypatch):
    # as in a hook, whose variables must not lead git to the hook's own repository
    with monkeypatch.context() as hook:
        hook.setenv("GIT_INDEX_FILE", str(remote / "missing" / "index"))
        first, second = open_repository(remote, "first"), open_repository(remote, "second")
        assert await first.read_files(".yaml", NAMES) == {}
        await first.write_files({"a.yaml": "one", "stranger.yaml": "text", "notes.txt": "text"}, "alpha")
        await second.write_files({"b.yaml": "two"}, "beta")
        assert await first.read_files(".yaml", NAMES) == {"a.yaml": b"one", "b.yaml": b"two", "stranger.yaml": None}
    subjects = run_git(remote, "log", "--format=%s", "bundles").splitlines()
    assert subjects == ["Publish the bundle of beta", "Publish the bundle of alpha"]


@needs_git
async def test_links_and_files_above_the_limit_are_not_opened_in_a_repository(remote):
    work = remote.parent / "work"
    work.mkdir()
    (work / "a.yaml").symlink_to("b.yaml")
    (work / "b.yaml").write_bytes(b"x" * MAX_FILE_BYTES)
    (work / "c.yaml").write_bytes(b"x" * (MAX_FILE_BYTES + 1))
    run_git(remote, f"--work-tree={work}", "add", ".")
    identity = ("-c", "user.name=test", "-c", "user.email=test@example.test")
    commit = run_git(remote, *identity, "commit-tree", "-m", "Add files", run_git(remote, "write-tree").strip())
    run_git(remote, "update-ref", "refs/heads/bundles", commit.strip())

    files = await open_repository(remote, "own").read_files(".yaml", NAMES)
    assert {name: text and len(text) for name, text in files.items()} == {
        "a.yaml": None,
        "b.yaml": MAX_FILE_BYTES,
        "c.yaml": None,
    }


@needs_git
async def test_a_branch_whose_name_only_ends_like_ours_is_not_read(remote):
    (remote.parent / "other").mkdir()
    await GitRepository(str(remote), "old/refs/heads/bundles", remote.parent / "other").write_files(
        {"a.yaml": "x"}, "a"
    )
    assert await open_repository(remote, "own").read_files(".yaml", NAMES) == {}


@needs_git
async def test_a_push_that_a_rival_has_overtaken_is_repeated_on_top_of_theirs(remote):
    await open_repository(remote, "rival").write_files({"b.yaml": "theirs"}, "beta")
    run_git(remote, "branch", "--move", "bundles", "overtaking")
    add_hook(remote, 'rm "$0"; env -u GIT_QUARANTINE_PATH git branch bundles overtaking; exit 1')

    own = open_repository(remote, "own")
    await own.write_files({"a.yaml": "ours"}, "alpha")
    assert await own.read_files(".yaml", NAMES) == {"a.yaml": b"ours", "b.yaml": b"theirs"}


@needs_git
async def test_a_push_that_the_server_refuses_is_not_repeated(remote):
    add_hook(remote, "echo attempt >> attempts; echo 'The branch is protected.' >&2; exit 1")
    with pytest.raises(BevelError) as failure:
        await open_repository(remote, "own").write_files({"a.yaml": "ours"}, "alpha")
    assert failure.value.message == f"The exchange {remote} cannot be used: git push failed."
    assert (failure.value.details[0], (remote / "attempts").read_text()) == (
        "remote: The branch is protected.",
        "attempt\n",
    )


@needs_git
@pytest.mark.parametrize("location", ["~/missing.git", "file://HOME/missing.git"])
async def test_a_repository_is_opened_at_its_url_or_in_the_home_folder(tmp_path, monkeypatch, location):
    monkeypatch.setenv("HOME", str(tmp_path))
    location = location.replace("HOME", str(tmp_path))
    folder = tmp_path / "own"
    folder.mkdir()
    place = open_exchange(add_consortium(see("corda"), Exchange(git=location)), lambda: folder)

    with pytest.raises(BevelError) as failure:
        await place.read_files(".yaml", NAMES)
    url = location.replace("~", str(tmp_path))
    assert failure.value.message == f"The exchange {url} cannot be used: git ls-remote failed."
    assert all(failure.value.details), "git's empty lines are left out"
