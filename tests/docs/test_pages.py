"""Check the documentation's links, and that every page is reachable from the README."""

from __future__ import annotations

import re
from pathlib import Path
from textwrap import dedent

import pytest
import yaml

from bevel_tui import api
from bevel_tui.network.ledger.fatal_losses import find_critical_clusters
from bevel_tui.network.load import parse
from bevel_tui.network.model import Network
from bevel_tui.platforms.registry import PLATFORMS
from tests.docs.pages import PAGES, ROOT, Command, is_existing_target, list_commands, list_shell_blocks


@pytest.mark.parametrize("page", PAGES, ids=lambda page: str(page.relative_to(ROOT)))
def test_links_resolve(page: Path) -> None:
    text = re.sub(r"```.*?```", "", page.read_text(encoding="utf-8"), flags=re.DOTALL)
    targets = re.findall(r"\]\((?![a-z]+:)([^)\s]+)\)", text)
    assert [target for target in targets if not is_existing_target(page, target)] == []


def test_a_block_inside_a_list_is_found_once_with_its_mark(tmp_path: Path) -> None:
    page = tmp_path / "page.md"
    page.write_text("10. Look:\n\n    <!-- run -->\n    ```sh\n    bevel-tui status\n    ```\n")
    assert [(block.mark, block.body) for block in list_shell_blocks(page)] == [("run", "bevel-tui status\n")]
    assert list_commands(page) == [Command(page, 5, "bevel-tui status", "run")]


def test_every_page_is_reachable_from_the_readme() -> None:
    """Links through other pages count too."""
    seen: set[Path] = set()
    todo = [ROOT / "README.md"]
    while todo:
        page = todo.pop()
        if page in seen or page.suffix != ".md":
            continue
        seen.add(page)
        for target in re.findall(r"\]\(([^)\s#]+)", page.read_text(encoding="utf-8")):
            if not re.match(r"[a-z]+:", target) and (page.parent / target).exists():
                todo.append((page.parent / target).resolve())
    assert [str(page.relative_to(ROOT)) for page in PAGES if page not in seen] == []


def list_readme_yaml_blocks() -> list[str]:
    return re.findall(r"```yaml\n(.*?)```", (ROOT / "README.md").read_text(encoding="utf-8"), flags=re.DOTALL)


def parse_readme_preset() -> Network:
    return parse(list_readme_yaml_blocks()[0])


def test_the_consortium_in_the_readme_has_the_lines_that_the_manual_deploys() -> None:
    _, consortium = list_readme_yaml_blocks()
    blocks = re.findall(r"```yaml\n(.*?) *```", (ROOT / "docs/partners.md").read_text(encoding="utf-8"), re.DOTALL)
    assert yaml.safe_load(consortium) in [yaml.safe_load(dedent(block)) for block in blocks]


def test_the_preset_in_the_readme_can_be_planned() -> None:
    assert {step.cluster for step in api.plan(parse_readme_preset()).steps} == {"east", "west", "north"}


def test_the_network_in_the_readme_survives_the_loss_of_any_cluster() -> None:
    assert find_critical_clusters(parse_readme_preset()) == {}


def test_ledger_table_matches_the_platform_registry() -> None:
    limits = (ROOT / "docs/limits.md").read_text(encoding="utf-8")
    rows = [f"| {record.title} | {record.tried_on} | {record.maintenance} |" for record in PLATFORMS.values()]
    assert [row for row in rows if row not in limits] == []
