"""kubeconfig reading follows kubectl: first file wins, paths are relative to their file, nothing is written."""

from __future__ import annotations

import os
from pathlib import Path

import pytest
import yaml
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from bevel_tui.clusters.kube import contexts
from bevel_tui.clusters.kube.credentials import load_credentials
from bevel_tui.records.errors import BevelError, Code
from tests.sampling import count_examples


def config(*names: str, server: str = "https://127.0.0.1:1", **user: object) -> str:
    return yaml.safe_dump(
        {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": names[0] if names else "",
            "clusters": [{"name": n, "cluster": {"server": server, "certificate-authority": "ca.crt"}} for n in names],
            "users": [{"name": n, "user": dict(user)} for n in names],
            "contexts": [{"name": n, "context": {"cluster": n, "user": n}} for n in names],
        }
    )


def test_merge_takes_the_first_definition_and_skips_missing_files(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "a").mkdir()
    (tmp_path / "b").mkdir()
    (tmp_path / "a" / "config").write_text(config("east", "shared", server="https://a"))
    (tmp_path / "b" / "config").write_text(config("west", "shared", server="https://b"))
    listed = os.pathsep.join(["", str(tmp_path / "absent"), str(tmp_path / "a/config"), str(tmp_path / "b/config")])
    monkeypatch.setenv("KUBECONFIG", listed)

    merged = contexts.read()

    assert [c.name for c in merged.contexts] == ["east", "shared", "west"]
    assert merged.context("shared").server == "https://a"
    assert merged.context("west").file == tmp_path / "b/config"
    assert merged.current == "east"
    assert merged.entries["clusters", "west"]["certificate-authority"] == str(tmp_path / "b/ca.crt")


def test_an_explicit_file_turns_merging_off(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    (tmp_path / "one").write_text(config("one"))
    (tmp_path / "two").write_text(config("two"))
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "one"))
    assert [c.name for c in contexts.read(str(tmp_path / "two")).contexts] == ["two"]


def test_a_context_that_was_meant_is_named(tmp_path: Path) -> None:
    (tmp_path / "config").write_text(config("bevel-west", "bevel-east"))
    with pytest.raises(BevelError, match=r"did you mean 'bevel-west'\?"):
        contexts.read(str(tmp_path / "config")).context("bevel-wset")


@pytest.mark.parametrize(
    ("entry", "words"),
    [
        ({"cluster": "east", "user": "ghost"}, "refers to the user 'ghost', which is missing"),
        ({"cluster": "ghost", "user": "east"}, "refers to the cluster 'ghost', which is missing"),
        ({"cluster": "bare", "user": "east"}, "refers to a cluster without a server address"),
        ({"user": "east"}, "refers to no cluster"),
    ],
)
async def test_a_context_that_names_what_is_not_there(tmp_path: Path, entry: dict[str, str], words: str) -> None:
    document = yaml.safe_load(config("east"))
    document["clusters"].append({"name": "bare", "cluster": {}})
    document["contexts"] = [{"name": "torn", "context": entry}]
    (tmp_path / "config").write_text(yaml.safe_dump(document))
    with pytest.raises(BevelError, match=words) as caught:
        await load_credentials(contexts.read(str(tmp_path / "config")), "torn")
    assert caught.value.code is Code.KUBECONFIG


@pytest.mark.parametrize("provider", [{"name": None, "config": {"client-id": "x"}}, {"name": ""}, {}])
async def test_an_auth_provider_without_a_name_is_refused(tmp_path: Path, provider: dict[str, object]) -> None:
    (tmp_path / "config").write_text(config("east", **{"auth-provider": provider}))
    with pytest.raises(BevelError, match="auth-provider without a name") as caught:
        await load_credentials(contexts.read(str(tmp_path / "config")), "east")
    assert caught.value.code is Code.KUBECONFIG
    assert "'east'" in caught.value.message
    assert str(tmp_path / "config") in caught.value.message


def test_aliases_that_expand_are_refused(tmp_path: Path) -> None:
    levels = [f"l{i}: &l{i} [{', '.join([f'*l{i - 1}'] * 8)}]" for i in range(1, 15)]
    (tmp_path / "config").write_text("\n".join(["l0: &l0 []", *levels, "kind: *l14"]))
    with pytest.raises(BevelError) as caught:
        contexts.read(str(tmp_path / "config"))
    assert caught.value.code is Code.KUBECONFIG


async def test_a_context_needs_no_user(tmp_path: Path) -> None:
    document = yaml.safe_load(config("proxied", server="http://127.0.0.1:8001"))
    del document["contexts"][0]["context"]["user"], document["clusters"][0]["cluster"]["certificate-authority"]
    (tmp_path / "config").write_text(yaml.safe_dump(document))
    found = await load_credentials(contexts.read(str(tmp_path / "config")), "proxied")
    assert (found.server, list(found.list_headers(await found.get()))) == ("http://127.0.0.1:8001", [])


def test_unknown_context_lists_the_known_ones(tmp_path: Path) -> None:
    (tmp_path / "config").write_text(config("west", "east"))
    with pytest.raises(BevelError) as caught:
        contexts.read(str(tmp_path / "config")).context("nort")
    assert caught.value.code is Code.CONTEXT_UNKNOWN
    assert "known contexts: east, west" in caught.value.details


def test_missing_kubeconfig_is_the_reason_for_an_unknown_context(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("KUBECONFIG", "/does/not/exist")
    with pytest.raises(BevelError) as caught:
        contexts.read(None).context("east")
    assert caught.value.message.startswith("No kubeconfig was found at ")
    assert "--kubeconfig" in str(caught.value.remedy) and "--sandbox" in str(caught.value.remedy)


@pytest.mark.parametrize(
    ("content", "words"),
    [
        (None, "does not exist"),
        ("a: [1", "not valid YAML"),
        ("a:\n  b: 1\n\u00a0 c:\u00a02\n", "non-breaking or other Unicode space"),
        ("- 1", "does not contain a mapping"),
        ("contexts: 3", "contexts is not a list"),
        ("contexts: [{name: [a]}]", "without a name"),
        ("users: [{name: a, user: 3}]", "is not a mapping"),
        ("\x00\x01", "not valid YAML"),
    ],
)
def test_unusable_files_say_why(tmp_path: Path, content: str | None, words: str) -> None:
    path = tmp_path / "config"
    if content is not None:
        path.write_text(content)
    with pytest.raises(BevelError) as caught:
        contexts.read(str(path))
    assert caught.value.code is Code.KUBECONFIG
    assert words in caught.value.message


def test_no_kubeconfig_at_all_is_an_empty_list() -> None:
    assert contexts.read().contexts == ()


@settings(suppress_health_check=[HealthCheck.function_scoped_fixture], max_examples=count_examples(70, 200))
@given(
    st.recursive(
        st.none() | st.booleans() | st.integers() | st.text(max_size=8),
        lambda inner: (
            st.lists(inner, max_size=3)
            | st.dictionaries(
                st.sampled_from(
                    ["contexts", "clusters", "users", "name", "cluster", "user", "context", "exec", "server"]
                ),
                inner,
                max_size=4,
            )
        ),
        max_leaves=12,
    )
)
def test_any_document_is_read_or_refused(tmp_path: Path, document: object) -> None:
    path = tmp_path / "config"
    path.write_text(yaml.safe_dump(document))
    try:
        contexts.read(str(path))
    except BevelError as error:
        assert error.code is Code.KUBECONFIG


def test_unknown_user_without_home_gets_a_temporary_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("HOME")
    monkeypatch.setattr("os.getuid", lambda: 54321)
    assert contexts.read().contexts == ()
    assert Path.home().is_dir()


def test_an_oversized_kubeconfig_is_refused(tmp_path):
    with (tmp_path / "huge").open("wb") as file:
        file.truncate(30 << 20)
    with pytest.raises(BevelError) as raised:
        contexts.read(str(tmp_path / "huge"))
    assert raised.value.message == f"The kubeconfig {tmp_path / 'huge'} is larger than 24 MiB, which is the limit."
