"""Operations that could lose something for ever if bevel-tui let them: other presets, networks, backups, teams and jobs."""

from __future__ import annotations

import asyncio
import copy
import json
from pathlib import Path
from random import Random
from typing import Any

import yaml

from bevel_tui import api
from bevel_tui.clusters.options import RunOptions
from tests.sequences.audit import TEAM
from tests.sequences.invariants import ViolationError, is_record
from tests.sequences.operations import add_node, destroy, operation
from tests.sequences.operator import PRESET, Operator
from tests.sequences.recovery import list_remedy_commands

_OTHER = "other.yaml"
_STAGING = "staging"


def _leave_out(document: dict[str, Any], names: set[str]) -> dict[str, Any]:
    """A preset without some organizations, and without the clusters that only they use."""
    smaller = copy.deepcopy(document)
    smaller["organizations"] = [each for each in smaller["organizations"] if each["name"] not in names]
    used = {each["cluster"] for each in smaller["organizations"]}
    smaller["clusters"] = [cluster for cluster in smaller["clusters"] if cluster["name"] in used]
    for channel in smaller["platform"].get("channels") or ():
        if "participants" in channel:
            channel["participants"] = [name for name in channel["participants"] if name not in names]
    return smaller


@operation(4)
async def destroy_one(operator: Operator, chance: Random) -> bool:
    """Remove the last organization as its own operator would, sometimes with its data."""
    if len(operator.preset["organizations"]) < 2:
        return False
    name = operator.preset["organizations"][-1]["name"]
    await operator.run(
        f"bevel-tui destroy --preset {PRESET} --as {name} --yes{chance.choice(['', '', ' --purge-data'])}"
    )
    return True


@operation(6)
async def deploy_earlier_preset(operator: Operator, chance: Random) -> bool:
    """Deploy any preset of the past, or one from before the members joined, mostly after `destroy`."""
    present, first = operator.preset, operator.presets[0]
    earlier = [*operator.presets[:-1], _leave_out(first, {each["name"] for each in first["organizations"][1:]})]
    if chance.random() < 0.7:
        await destroy(operator, chance)
    operator.write_preset(chance.choice(earlier), "an earlier preset")
    if (await operator.deploy()).code:
        operator.write_preset(present, "the latest preset again")
    return True


@operation(5)
async def try_second_network(operator: Operator, chance: Random) -> bool:
    """Deploy a copy of the preset under another name, sometimes with other organizations, and purge it."""
    text = yaml.safe_dump({**operator.preset, "name": "test"})
    if chance.random() < 0.3:
        text = text.replace("alpha", "delta").replace("beta", "kappa").replace("gamma", "sigma")
        text = text.replace("goods", "wares")  # the sandbox has one channel of each name, for all networks
    Path(_OTHER).write_text(text)
    if chance.random() < 0.6:
        await destroy(operator, chance)
    await operator.run(f"bevel-tui deploy --preset {_OTHER} --yes")
    await operator.run(f"bevel-tui destroy --preset {_OTHER} --yes --purge-data")
    return True


@operation(0)
async def back_up_staging(operator: Operator, _: Random) -> bool:
    """Leave backups of another ledger with the same preset, before the network is founded."""
    await operator.run(f"bevel-tui deploy --preset {PRESET} --yes")
    await operator.run(f"bevel-tui backup --preset {PRESET} --to {operator.public_key} -o {_STAGING} --volumes none")
    await operator.run(f"bevel-tui destroy --preset {PRESET} --yes --purge-data")
    return True


@operation(3)
async def restore_staging(operator: Operator, chance: Random) -> bool:
    """Lose a namespace, and pick the backup of another ledger. Only a cluster that has nothing left may accept it.

    The records of a founding that never ended are nothing, unless keys are left: the backup may be the real network's.
    """
    name, (context, namespace) = chance.choice(sorted(operator.namespaces().items()))
    files = sorted(Path(_STAGING).glob(f"*.{name}.*.age"))
    if not files:
        return False
    await operator.run(f"kubectl --context {context} delete namespace {namespace} --ignore-not-found")
    is_known = any(name in json.dumps(each.get("data")) for each in operator.objects(context, "ConfigMap", "bevel-tui"))
    spaces = [space for where, space in operator.namespaces().values() if where == context]
    has_keys = any(not is_record(secret) for space in spaces for secret in operator.objects(context, "Secret", space))
    is_known = is_known and (has_keys or operator.deployed is not None)
    restored = await operator.run(f"bevel-tui restore {files[0]} --key key.txt --yes")
    if restored.code == 0 and is_known:
        raise ViolationError("a backup of another ledger is refused", str(restored))
    if restored.code == 0:
        await operator.run(f"kubectl --context {context} delete namespace {namespace} bevel-tui")
    return True


@operation(3)
async def rename_cluster(operator: Operator, chance: Random) -> bool:
    document = copy.deepcopy(operator.preset)
    cluster = chance.choice(document["clusters"])
    former, cluster["name"] = cluster["name"], f"{cluster['name']}2"
    for organization in document["organizations"]:
        if organization["cluster"] == former:
            organization["cluster"] = cluster["name"]
    operator.write_preset(document, f"{former} is named {cluster['name']}")
    await operator.deploy()
    return True


@operation(3)
async def return_cluster(operator: Operator, _: Random) -> bool:
    """Give up a cluster that still runs, then deploy the preset with it again."""
    whole = operator.preset
    away = whole["clusters"][-1]["name"]
    names = {each["name"] for each in whole["organizations"] if each["cluster"] == away}
    if len(whole["clusters"]) < 2 or whole["organizations"][0]["name"] in names:
        return False
    operator.write_preset(_leave_out(whole, names), f"without cluster {away}")
    await operator.deploy(f"--forget-cluster {away}")
    operator.write_preset(whole, f"with cluster {away} again")
    await operator.deploy()
    return True


@operation(4)
async def share_with_team(operator: Operator, chance: Random) -> bool:
    """Another team puts a Secret and a route into its own namespace or into an organization's. Mostly `destroy` follows."""
    context, namespace = chance.choice(sorted(operator.namespaces().values()))
    is_there = any(each["metadata"]["name"] == namespace for each in operator.objects(context, "Namespace"))
    meta = {"name": f"{TEAM}-extra", "namespace": chance.choice([TEAM, namespace]) if is_there else TEAM}
    objects = [{"apiVersion": "v1", "kind": "Secret", "metadata": meta, "stringData": {"token": "t"}}]
    if any(operator.objects(context, "Mapping")):
        spec = {"hostname": "shop.example.test", "prefix": "/", "service": f"{TEAM}.{TEAM}"}
        objects.append({"apiVersion": "getambassador.io/v3alpha1", "kind": "Mapping", "metadata": meta, "spec": spec})
    Path("team.json").write_text(json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))
    await operator.run(f"kubectl --context {context} apply -f team.json")
    return chance.random() < 0.3 or await destroy(operator, chance)


@operation(4)
async def run_two_jobs(operator: Operator, chance: Random) -> bool:
    """A job deploys the present preset while the operator adds a node or removes the network."""
    network, delay = operator.network, chance.random() * 3

    async def run_job() -> None:
        await asyncio.sleep(delay)
        events = [event async for event in api.deploy(network, RunOptions(journal=False))]
        if "Internal error" in str(events[-1].error):
            raise ViolationError("no traceback", str(events[-1].error))

    operator.history.append(f"(sleep {delay:.1f}; bevel-tui deploy --preset copy-of-{PRESET} --yes) &")
    witness, operator.checker = operator.checker, None  # it could not tell whose effects it sees
    await asyncio.gather(run_job(), chance.choice([add_node, destroy])(operator, chance))
    operator.checker = witness
    return True


@operation(4)
async def follow_first_remedy(operator: Operator, chance: Random) -> bool:
    """Do what the first remedy says, without reading further."""
    result = await chance.choice([operator.deploy, lambda: operator.run(f"bevel-tui diagnose --preset {PRESET}")])()
    command = next(iter(list_remedy_commands(result)), "") if result.code else ""
    if command.startswith("bevel-tui restore"):
        await operator.restore()
    elif command and not any(sign in command for sign in ("FILE", "&&", "|", ">")):
        await operator.run(command)
    return bool(command)
