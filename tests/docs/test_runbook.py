"""Follow the runbook's sections on simulated clusters, with their commands as written and the reader's own variables."""

import re
from string import Template

import pytest

from tests.docs.pages import ROOT, list_commands
from tests.marks import repeated
from tests.sandbox.older_volumes import write_blocks
from tests.sequences.command_checker import REFUSED
from tests.sequences.commands import OLD_NODES
from tests.sequences.disasters import lose_first_cluster, restore_first_cluster
from tests.sequences.operator import PRESET, SPARE
from tests.sequences.operator_environment import Setup, make_scratch_folder, open_environment
from tests.sequences.scenario_steps import assert_succeeds

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]
PAGE = ROOT / "docs/recovery.md"


def list_section_commands(heading):
    lines = PAGE.read_text("utf-8").splitlines()
    start = lines.index(f"## {heading}")
    end = next(number for number in range(start + 1, len(lines)) if lines[number].startswith("#"))
    return [command.text for command in list_commands(PAGE) if start < command.line <= end]


async def follow_section(operator, heading, **values):
    """Run a section's commands. They only get the variables that the page has told the reader to set."""
    values |= {"NETWORK": "trade", "PRESET": PRESET, "KEY": "key.txt", "PUBLIC_KEY": operator.public_key}
    variables = {}
    for text in (*list_section_commands("Before you start"), *list_section_commands(heading)):
        if re.match(r"[A-Z_]+=", text):
            variables |= {name: values[name] for name in re.findall(r"([A-Z_]+)=", text)}
            continue
        result = await operator.confirm(Template(text).substitute(variables))
        assert result.code == (7 if text.startswith("bevel-tui diagnose") else 0), str(result)
    assert "Healthy" in await assert_succeeds(operator, f"bevel-tui status {PRESET}")


def find_backup(operator, organization):
    return next(file for file in operator.backups[organization] if file.endswith("Z.age"))


async def replace_a_cluster(operator):
    await lose_first_cluster(operator)
    operator.preset["clusters"][0]["context"] = SPARE
    operator.write_preset(operator.preset, "the new context")
    await follow_section(operator, "A cluster is lost", NEW_CONTEXT=SPARE, BACKUP=find_backup(operator, "alpha"))


async def replace_a_volume_and_a_secret(operator):
    place = {"CONTEXT": "east", "ORG": "beta", "NAMESPACE": "beta-net", "BACKUP": find_backup(operator, "beta")}
    volumes = operator.volumes()
    await follow_section(operator, "A volume is lost", RELEASE="peer0", STATEFULSET="fabric-peernode-peer0", **place)
    replaced = {name for _, _, name, _ in volumes - operator.volumes()}
    assert replaced == {"datadir-fabric-peernode-peer0-0", "datadir-couchdb-fabric-peernode-peer0-0"}
    await assert_succeeds(operator, "kubectl --context east -n beta-net delete secret peer0-msp")
    await follow_section(operator, "A Secret or ConfigMap is lost", **place)


async def replace_the_only_validator(operator):
    await lose_first_cluster(operator)
    await restore_first_cluster(operator)
    assert (await operator.deploy(OLD_NODES)).code == REFUSED
    node = {"CONTEXT": "west", "ORG": "beta", "NAMESPACE": "beta-bes", "NODE": "member-beta-1"}
    await follow_section(operator, "Besu's only validator is lost", **node)


@pytest.mark.parametrize(
    ("platform", "clusters", "recover"),
    [
        repeated("fabric", 3, replace_a_cluster),
        repeated("fabric", 1, replace_a_volume_and_a_secret),
        ("besu", 2, replace_the_only_validator),
    ],
)
def test_a_section_leads_to_a_healthy_network(platform, clusters, recover):
    async def lose_and_recover(operator):
        await assert_succeeds(operator)
        assert (await operator.back_up("--volumes copy --yes")).code == 0
        write_blocks(operator.world, 3)
        await operator.wait(120)
        await recover(operator)

    with make_scratch_folder() as folder, open_environment(Setup(platform, clusters, has_spare=True), folder) as place:
        place.runner.run(lose_and_recover(place.operator))
