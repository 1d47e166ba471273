"""Whatever is changed, added or removed by hand, one deployment restores it, and a second one changes no object."""

import asyncio
import random
from collections.abc import Iterator

import pytest

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.kubernetes_objects.comparison import select_fields
from bevel_tui.records.objects import KubeObject
from tests.deployed import with_deployed_copy
from tests.operations.deploy.repair.manual_edits import operate, require_success

EDITS = 12
SEEDS = [0, *(pytest.param(seed, marks=pytest.mark.repeated) for seed in range(1, 5))]
#: what can be added to the values that are ours as a whole
ADDITIONS = {
    "env": {"name": "BY_HAND", "value": "1"},
    "args": "--by-hand",
    "command": "--by-hand",
    "ingress": {},
    "rules": {"apiGroups": [""], "resources": ["secrets"], "verbs": ["list"]},
}
#: what the cluster chooses, and the trace of a restart for a restored ConfigMap
NOT_OURS = ("nodePort", "healthCheckNodePort", "deployment.kubernetes.io/revision", "kubectl.kubernetes.io/restartedAt")


def list_edits(value: object, pointer: str) -> Iterator[tuple[str, str, object]]:
    """Yield every JSON patch operation that changes, removes or adds to a part of a manifest."""
    key = pointer.rpartition("/")[2]
    if key == "kind":  # Kubernetes accepts only a few values, which the sandbox does not check
        return
    if pointer.count("/") > 1 and value:
        yield "remove", pointer, None
    if isinstance(value, dict):
        if pointer == "/spec/selector":
            yield "add", f"{pointer}/by-hand", "yes"
        for name, inner in value.items():
            yield from list_edits(inner, f"{pointer}/{str(name).replace('/', '~1')}")
    elif isinstance(value, list):
        if key in ADDITIONS:
            yield "add", f"{pointer}/-", ADDITIONS[key]
        for position, inner in enumerate(value):
            yield from list_edits(inner, f"{pointer}/{position}")
    elif isinstance(value, bool):
        yield "replace", pointer, not value
    elif isinstance(value, int):
        yield "replace", pointer, value + 1
    elif value and not is_identity(pointer):
        yield "replace", pointer, f"{value}x"


def is_identity(pointer: str) -> bool:
    """Return whether a field names a list item. Under another name, the item is someone else's, and stays."""
    return pointer.endswith(("/name", "/mountPath", "/topologyKey")) and "/env/" not in pointer


async def check_convergence(deployed, seed: int) -> None:
    chance = random.Random(seed)
    async with operate(deployed) as operator:
        before = await operator.read_contents()
        # A claim cannot shrink, and another genesis is another ledger. Both have rules of their own.
        places = [one for one in before if one[1].kind != "PersistentVolumeClaim" and "genesis" not in one[1].name]
        made = []
        while len(made) < EDITS:
            kind = chance.choice(sorted({ref.kind for _, ref in places}))
            place = chance.choice([one for one in places if one[1].kind == kind])
            edits = list(list_edits(select_fields(KubeObject(operator.manifests[place])), ""))
            operation = chance.choice(["add", "remove", "replace"])
            edits = [edit for edit in edits if edit[0] == operation]
            try:
                edit = chance.choice(edits)
                await operator.edit(place, *edit)
            except (ApiError, IndexError):  # the API server rejects it, or the object offers no such edit
                continue
            made.append((place, edit))
        await asyncio.sleep(10)
        assert await operator.read_contents() != before

        require_success(await operator.deploy(repair=bool(seed % 2), allow_destructive=("access", "version")))
        after = await operator.read_contents()
        for place in before:
            assert drop_empty(after[place]) == drop_empty(before[place]), [edit for one, edit in made if one == place]

        generations = await operator.read_generations()
        pods = await operator.read_pods()
        require_success(await operator.deploy(check=False))
        assert (await operator.read_generations(), await operator.read_pods()) == (generations, pods)


def drop_empty(value):
    """Remove empty maps, and the fields in `NOT_OURS`."""
    if isinstance(value, list):
        return list(map(drop_empty, value))
    if not isinstance(value, dict):
        return value
    inner = {key: drop_empty(one) for key, one in value.items() if key not in NOT_OURS}
    return {key: one for key, one in inner.items() if one not in ({}, None)}


@pytest.mark.parametrize("seed", SEEDS)
@with_deployed_copy("besu-two-clusters")
async def test_besu_converges(deployed, seed):
    await check_convergence(deployed, seed)


@pytest.mark.parametrize("seed", SEEDS)
@with_deployed_copy("fabric-two-clusters")
async def test_fabric_converges(deployed, seed):
    await check_convergence(deployed, seed)
