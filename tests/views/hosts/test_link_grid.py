"""The grid of links: a tick stands for a test that passed, every cluster keeps its row, and blocked links stay visible."""

import pytest

from bevel_tui.records.checks import CheckResult
from bevel_tui.text.display.state_labels import strip_styles
from bevel_tui.text.display.text_width import Canvas, measure
from bevel_tui.views.hosts.link_details import explain_link, preview_hostnames, summarize_grid
from bevel_tui.views.hosts.link_grid import build_link_grid, draw_link_grid, render_link_grid
from tests.views.hosts.sample_links import early_link, early_links

THREE = ["east", "west", "north"]


def host(status, name="a", cluster="west", id="protocol", **fields):
    target = f"{name}.{cluster}.test"
    return CheckResult(id=id, cluster=cluster, target=target, status=status, summary="", **fields)


def path(status, **fields):
    return early_link("east", "west", status).model_copy(update={"id": "cluster-path", "facts": {}, **fields})


def draw(grid, canvas):
    return [strip_styles(line) for line in draw_link_grid(grid, canvas)]


def test_a_blocked_row_ends_with_its_reason():
    grid = build_link_grid(early_links(THREE, blocked={("north", "east"), ("north", "west")}), THREE)
    assert draw(grid, Canvas(78, 0)) == [
        "  From          to east   to west   to north",
        "  this machine     ✓         ✓         ✓",
        "  east             ✓         ✓         ✓",
        "  west             ✓         ✓         ✓",
        "  north            ✗         ✗         ✓       no response",
    ]
    assert draw(grid, Canvas(48, unicode=False))[-1] == "  north            x         x         +"
    assert summarize_grid(grid) == ("failed", "Pods in north cannot reach east and west: no response")


@pytest.mark.parametrize(
    ("early", "final", "state"),
    [
        ("failed", path("ok"), "ok"),
        ("failed", path("warning", code="path-other-address"), "ok"),
        ("ok", path("failed"), "failed"),
        ("failed", path("skipped"), "failed"),
        ("ok", path("skipped"), "ok"),
        ("skipped", path("skipped"), "unknown"),
    ],
)
def test_the_final_test_replaces_the_early_one_unless_it_was_skipped(early, final, state):
    assert build_link_grid([final, early_link("east", "west", early)], THREE).links["east", "west"].state == state


@pytest.mark.parametrize(
    ("early", "hosts", "state"),
    [
        ("failed", [host("ok")], "ok"),
        ("ok", [host("ok"), host("failed", "b")], "failed"),
        ("ok", [host("warning", code="protocol-timeout")], "failed"),
        ("failed", [host("ok", id="dns-resolves"), host("skipped", id="tcp-connect")], "failed"),
        ("skipped", [host("ok"), host("ok", "b", id="dns-resolves")], "unknown"),
    ],
)
def test_this_machine_needs_every_hostname_to_replace_the_early_test(early, hosts, state):
    assert build_link_grid([early_link("here", "west", early), *hosts], THREE).links["here", "west"].state == state


def test_a_link_without_a_result_is_pending_only_while_one_can_arrive():
    skipped = [early_link("east", "west", "skipped")]
    running = build_link_grid(skipped, THREE, is_running=True, away=["north"])
    assert [link.state for link in running.list_row("east")] == ["planned", "unknown", "unknown"]
    assert {link.state for link in build_link_grid(skipped, THREE).links.values()} == {"unknown"}


def test_a_cluster_that_is_away_keeps_its_row_and_the_summary_does_not_say_all():
    results = [host("ok"), host("ok", cluster="east")]
    grid = build_link_grid(results, THREE, away=["north"])
    assert draw(grid, Canvas(78))[-1].split() == ["north", "?", "?", "?", "north", "is", "away"]
    assert summarize_grid(grid) == (
        "unknown",
        "2 hostnames can be reached from this machine; north is away and untested",
    )
    assert summarize_grid(build_link_grid(results, THREE[:2]))[0] == "ok"


def test_a_cluster_without_a_gateway_has_nothing_to_test():
    grid = build_link_grid([host("skipped"), path("skipped")], ["west"])
    assert (grid.links["here", "west"].state, grid.has_evidence) == ("skipped", False)


def test_a_warning_behind_a_link_that_passed_is_shown_and_selected():
    expiring = host("warning", id="tls-handshake", code="tls-expires-soon", remedy="Renew it.")
    grid = build_link_grid([host("ok", cluster="east"), host("ok"), expiring], THREE[:2])
    link = grid.find_most_urgent()
    assert (link.ends, link.state) == (("here", "west"), "ok")
    assert draw(grid, Canvas(78))[1].endswith("! west: certificate expires soon")
    assert "Renew it." in strip_styles(explain_link(link, Canvas(78))[-1])


def test_a_link_that_failed_the_early_test_is_selected_before_a_failed_hostname():
    grid = build_link_grid([host("failed"), early_link("north", "east", "failed")], THREE)
    assert grid.find_most_urgent().ends == ("north", "east")


def test_passed_links_alone_do_not_show_that_the_network_is_reachable():
    grid = build_link_grid(early_links(THREE), THREE)
    assert summarize_grid(grid) == ("unknown", "12 of 12 links passed, but no hostnames were checked")


@pytest.mark.parametrize("height", [2, 5, 30])
@pytest.mark.parametrize("prefix", ["c", "production-europe-west-"])
@pytest.mark.parametrize("count", [1, 3, 20, 40])
def test_the_grid_fits_and_keeps_the_blocked_link(count, prefix, height):
    names = [f"{prefix}{number}" for number in range(count)]
    grid = build_link_grid(early_links(names, blocked={(names[-1], names[-1])}), names)
    rendered = render_link_grid(grid, Canvas(76, height))
    assert len(rendered.lines) <= height
    assert max(map(measure, rendered.lines)) <= 76
    [(y, line)] = [(y, line) for y, line in enumerate(map(strip_styles, rendered.lines)) if "✗" in line]
    assert rendered.origins[y] == names[-1]
    assert line.index("✗") in rendered.targets[names[-1]]


def test_equal_rows_are_folded_around_the_selected_one():
    names = [f"c{number}" for number in range(20)]
    grid = build_link_grid(early_links(names, blocked={("c7", "c0")}), names)
    lines = [strip_styles(line) for line in render_link_grid(grid, Canvas(76, 6), ("c3", "c5")).lines]
    assert [line[:14].strip() for line in lines] == ["From", "this machine", "18 clusters", ">  4 c3", "8 c7"]
    assert "[✓]" in lines[3]


def test_the_selected_link_s_hostnames_come_first_and_the_others_are_counted():
    results = [host("ok", name, cluster) for cluster in THREE for name in ("peer", "orderer")]
    grid = build_link_grid(results, THREE)

    def preview(height):
        lines = preview_hostnames(grid, grid.links["here", "north"], Canvas(78, height))
        return [strip_styles(line).split() for line in lines]

    assert [words[1] for words in preview(20) if words[0] == "to"] == ["north", "east", "west"]
    _, _, *rows, hint = preview(6)
    assert [words[1].split(".")[:2] for words in rows] == [["orderer", "north"], ["peer", "north"]]
    assert " ".join(hint) == "and 4 more. Select another cluster to see them."
    assert " ".join(preview(4)[-1]) == "and 5 more. Press Enter to scroll through those in north."
    assert preview(3) == []


def test_failed_hostnames_are_counted_if_their_table_has_no_room():
    grid = build_link_grid([host("failed", "a"), host("failed", "b"), host("ok", "c")], THREE)
    names, hint = map(strip_styles, preview_hostnames(grid, grid.links["here", "west"], Canvas(78, 2)))
    assert ("a.west" in names, "c.west" in names, hint) == (True, False, " Press Enter to list them.")
