"""`history` and `rollback` from end to end, with nothing but a kubeconfig."""

import io
import json
import re

import pytest
import yaml

from bevel_tui import api
from bevel_tui.cli.output.history import print_list
from bevel_tui.cli.output.text_stream import TextStream
from bevel_tui.network.save import dump
from bevel_tui.records.revisions import Revision
from bevel_tui.sandbox.faults.inject import activate_fault
from tests.cli.virtual_commands import run_command
from tests.deployed import with_deployed_copy
from tests.operations.deploy.absence.outages import edit
from tests.virtual_clock import in_virtual_time

pytestmark = pytest.mark.timeout(600)


def rename_contexts(deployed, folder):
    """Return the option that selects another machine's kubeconfig, in which the contexts have other names."""
    document = yaml.safe_load(deployed.sandbox.kubeconfig.read_text())
    for context in document["contexts"]:
        context["name"] = f"other-{context['name']}"
    document["current-context"] = document["contexts"][0]["name"]
    file = folder / "other-kubeconfig"
    file.write_text(yaml.safe_dump(document))
    return f"--kubeconfig {file}"


async def list_outcomes(name, access):
    history = json.loads(await run_command(f"bevel-tui history {name} {access} -o json"))
    return [(revision["number"], revision["outcome"], revision["restores"]) for revision in history["revisions"]]


def list_images(deployed, kind, prefix):
    workloads = [obj for site in deployed.sandbox.runtime.world.sites.values() for obj in site.view.all(kind, None)]
    chosen = [obj for obj in workloads if obj["metadata"]["name"].startswith(prefix)]
    return {obj["spec"]["template"]["spec"]["containers"][0]["image"] for obj in chosen}


@with_deployed_copy("besu-two-clusters")
async def test_a_failed_upgrade_is_remembered_and_rolled_back_from_another_machine(deployed, tmp_path):
    name = deployed.network.name
    own_access = f"--kubeconfig {deployed.sandbox.kubeconfig}"
    access = rename_contexts(deployed, tmp_path)
    images = list_images(deployed, "StatefulSet", "besu-node")
    await activate_fault(deployed.sandbox.runtime.world, deployed.sandbox.clusters, "image-missing:*:26.11.99")
    file = tmp_path / "upgrade.yaml"
    file.write_text(dump(edit(deployed.network, ("platform.version", "26.11.99"), ("probe", {"pods": False}))))
    for _ in range(2):
        output = await run_command(f"bevel-tui deploy {file} {own_access} --yes", 1)
        assert re.search(r"To undo the change:\s+bevel-tui rollback ", output)
    assert await list_outcomes(name, access) == [(1, "succeeded", None), (2, "failed", None)]
    assert "Besu: version 26.11.2 -> 26.11.99" in await run_command(f"bevel-tui history {name} {access}")
    assert "+  version: 26.11.99" in (await run_command(f"bevel-tui history {name} 2 --diff {access}")).splitlines()

    status = await run_command(f"bevel-tui status {name} {access}", 7)
    assert "hyperledger/besu:26.11.99" in status
    diagnosis = json.loads(await run_command(f"bevel-tui diagnose {name} {access} -o json", 7))
    (root,) = (finding for finding in diagnosis["findings"] if not finding["caused_by"])
    assert (root["code"], root["name"]) == ("CHANGE-FAILED", "validator-1")
    assert "POD-IMG-NOTFOUND" in {finding["code"] for finding in diagnosis["findings"]}
    (fix,) = re.findall(r"bevel-tui rollback .*", status)

    await run_command(f"{fix} --dry-run")
    assert list_images(deployed, "StatefulSet", "besu-node") != images
    output = await run_command(f"{fix} --yes")
    assert list_images(deployed, "StatefulSet", "besu-node") == images
    await run_command(f"bevel-tui status {name} {access}")

    (show_preset,) = re.findall(r"bevel-tui history .*", output)
    file.write_text(await run_command(show_preset))
    await run_command(f"bevel-tui plan {file} {access} --exit-code")
    await run_command(f"bevel-tui deploy {name} {own_access} --yes")
    assert await list_outcomes(name, access) == [(1, "succeeded", None), (2, "failed", None), (3, "succeeded", 1)]
    assert all(
        revision.user and revision.time
        for revision in await api.read_history(deployed.network, kubeconfig=deployed.options.kubeconfig)
    )
    assert "[usage]" in await run_command(f"bevel-tui rollback {name} {access} --yes", 2)


@pytest.mark.parametrize("command", ["history", "rollback"])
@in_virtual_time
async def test_a_missing_kubeconfig_is_not_mistaken_for_a_missing_history(command, tmp_path):
    output = await run_command(f"bevel-tui {command} besu-two-clusters --kubeconfig {tmp_path / 'missing'}", 3)
    assert "[kubeconfig-unreadable]" in output


def test_a_long_user_name_leaves_the_changes_readable_in_80_columns():
    change = "Besu: version 26.11.2 -> 26.11.99"
    user = "system:serviceaccount:ci:deploy"
    stream = io.StringIO()
    revision = Revision(number=2, preset="", outcome="succeeded", time=0, user=user, changes=(change,))
    print_list(TextStream(stream, width=80), "pay", [revision])
    assert stream.getvalue().splitlines() == [
        "REVISION  DEPLOYED (UTC)    OUTCOME    USER",
        f"2         1970-01-01 00:00  succeeded  {user}",
        f"          {change}",
    ]
