"""Backups of a stopped network's volumes, typed as commands."""

import copy
from pathlib import Path

import pytest

from tests.sequences.operator import PRESET
from tests.sequences.sequence_runner import run_scenario

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]


async def back_up_with_a_lost_claim(operator):
    document = copy.deepcopy(operator.preset)
    document["organizations"][0]["besu"]["members"] = 1
    login = {"username": {"env": "EXPLORER_SECRET"}, "password": {"env": "EXPLORER_SECRET"}}
    document["registry"] = {"server": "registry.example.test", **login}
    operator.write_preset(document, "two nodes in one organization, and a private registry")
    assert (await operator.deploy()).code == 0
    assert (await operator.run(f"bevel-tui destroy --preset {PRESET} --yes")).code == 0
    claims = {claim["metadata"]["name"] for claim in operator.objects("east", "PersistentVolumeClaim")}
    lost = "data-besu-node-validator-1-0"
    await operator.run(f"kubectl --context east -n alpha-bes delete pvc {lost}")
    logins = []

    def note_login(resource, event):
        if resource == "secrets" and event.obj["type"] == "kubernetes.io/dockerconfigjson":
            logins.append(event.change)

    operator.servers["east"].store.listeners.append(note_login)
    result = await operator.back_up("--volumes copy --yes")

    assert result.code == 1 and f"PersistentVolumeClaim alpha-bes/{lost} is missing." in result.output, result
    assert {file.name.split(".")[3] for file in Path("backup-0").glob("*.tar.gz.age")} == claims - {lost}
    assert logins == ["ADDED", "ADDED", "DELETED", "DELETED"], "each namespace has the login only during the backup"
    assert not any(operator.objects("east", "StatefulSet"))


def test_missing_claim_fails_the_backup_and_the_other_volumes_are_saved():
    run_scenario("besu", 1, back_up_with_a_lost_claim)
