"""Check that the example presets in the production guides work as described."""

from __future__ import annotations

import re
from pathlib import Path

import pytest
import yaml

from bevel_tui.network.load import parse_document
from tests.plan.planned_pods import find_pods, is_restricted, list_containers, list_releases, make_document

DOCS = Path(__file__).parents[2] / "docs"
EXAMPLES = [
    example
    for page in ("production.md", "deploy.md", "clusters.md")
    for example in re.findall(r"```yaml\n(.*?)```", (DOCS / page).read_text(encoding="utf-8"), re.DOTALL)
]
PRESETS = [text for text in EXAMPLES if text.startswith("apiVersion")]


@pytest.mark.parametrize("number", [0, 1], ids=["fabric", "besu"])
def test_preset_gives_restricted_pods_from_the_private_registry(number: int) -> None:
    document = parse_document(PRESETS[number])
    assert document.warnings == ()
    for pod in find_pods(document.network).values():
        assert is_restricted(pod)
        assert pod["spec"]["imagePullSecrets"] == [{"name": "company-registry"}]
        assert all(container["image"].startswith("registry.example.com/") for container in list_containers(pod))


def test_every_fragment_changes_the_plan() -> None:
    plain_releases = list_releases(parse_document(yaml.safe_dump(make_document())).network)
    for text in EXAMPLES:
        if text.startswith("pods:"):
            assert (
                list_releases(parse_document(yaml.safe_dump(make_document(**yaml.safe_load(text)))).network)
                != plain_releases
            )
