"""Inject each of the sandbox's faults into a deployed network, run the fix that `status` gives, and end at Healthy.

If only a person or the outside world can repair a fault, `cases.toml` says why, and what the user does about it.
"""

from __future__ import annotations

import asyncio
import contextlib
import json
import re
from dataclasses import dataclass, field

import pytest

from bevel_tui.records.steps import ObjectRef
from bevel_tui.sandbox.faults.catalogue import BY_NAME
from bevel_tui.sandbox.faults.inject import activate_fault
from bevel_tui.sandbox.ledger_certificates import self_signed
from bevel_tui.views.board.fix_lines import Fix
from tests.deployed import mark_deployed_copy, with_deployed_copy
from tests.remedies.cases import CASES
from tests.remedies.user import User

#: for each preset, the cluster, namespace and pod that a fault strikes by default
PLACES = {
    "besu-one-cluster": ("bevel-east", "supplychain-bes", "besu-node-member-supplychain-1-0"),
    "besu-haproxy": ("bevel-west", "carrier-bes", "besu-node-member-carrier-1-0"),
    "corda-one-cluster": ("bevel-main", "carrier-ns", "corda-node-node-carrier-1-0"),
    "corda-enterprise-one-cluster": ("bevel-main", "supplychain-ent", "idman-cenm-0"),
    "substrate-one-cluster": ("bevel-east", "oem-subs", "oem-member-1-node-substrate-node-0"),
    "fabric-one-cluster": ("bevel-east", "carrier-net", "fabric-peernode-peer0-0"),
    "fabric-chaincode": ("bevel-east", "carrier-net", "fabric-peernode-peer0-0"),
    "fabric-two-clusters": ("bevel-west", "carrier-net", "fabric-peernode-peer0-0"),
}
#: the stages that only a starting pod goes through
STARTUP_STAGES = {"schedule", "mount", "pull", "configure", "run"}
#: Only `--all` runs the other cases. They repeat these kinds of steps for findings that `tests/diagnosis` has recorded.
ALWAYS = {
    # bevel-tui's own repair or command is the remedy
    "disk-full", "security-constraint", "service-selector", "dead-validator", "late-rounds",
    # the user changes an object
    "no-storage-class",
    # the cause is outside Kubernetes
    "gas-hog",
}  # fmt: skip
#: the faults that a command repairs, for which the dashboard may have an action of its own
DASHBOARD_REPAIRS = {name for name, case in CASES.items() if "says" not in case} | {"disk-full", "channel-unloaded"}
NEW_CERTIFICATE, _ = self_signed("node", ["node.supplychain-bes.example.com"], days=365)


@dataclass(frozen=True)
class RemedyCase:
    """An entry of `cases.toml`, which explains the fields."""

    network: str = "besu-one-cluster"
    target: str = ""
    mistake: dict[str, object] = field(default_factory=dict)
    also: list[str] = field(default_factory=list)
    setup: str = ""
    restart: bool = False
    seconds: float = 10
    code: str = ""
    says: str = ""
    shell: str = ""
    preset: dict[str, object] = field(default_factory=dict)
    deploys: bool = False
    repairs: bool = False
    deploy: bool = False
    records: bool = False
    until: dict[str, str] = field(default_factory=dict)
    outside: bool = False
    restore: bool = False
    first_run: list[object] = field(default_factory=list)
    marks: str = ""


def test_every_case_belongs_to_a_fault():
    assert (CASES.keys() | ALWAYS) - BY_NAME.keys() == set()


def mark_case(name, *, is_in_dashboard):
    marks = [mark_deployed_copy(RemedyCase(**CASES.get(name, {})).network)]
    if is_in_dashboard or name not in ALWAYS:
        marks.append(pytest.mark.repeated)
    return pytest.param(name, is_in_dashboard, id=f"{name}-in-dashboard" if is_in_dashboard else name, marks=marks)


@pytest.mark.sandbox
@pytest.mark.parametrize(
    ("name", "is_in_dashboard"),
    [
        *(mark_case(name, is_in_dashboard=False) for name in BY_NAME),
        *(mark_case(name, is_in_dashboard=True) for name in BY_NAME if name in DASHBOARD_REPAIRS),
    ],
)
def test_following_the_remedy_ends_at_healthy(name, is_in_dashboard, tmp_path, monkeypatch):
    assert name in CASES, f"Add the remedy for {name} to cases.toml."
    monkeypatch.chdir(tmp_path)
    (tmp_path / "tls.crt").write_bytes(NEW_CERTIFICATE)
    case = RemedyCase(**CASES[name])
    with_deployed_copy(case.network)(inject_and_repair)(fault=BY_NAME[name], case=case, is_in_dashboard=is_in_dashboard)


async def inject_and_repair(deployed, fault, case, is_in_dashboard):
    cluster, namespace, pod = PLACES[case.network]
    user = User(deployed, cluster, namespace)
    if case.restore:
        await user.back_up()
    if case.mistake:
        user.edit_preset(case.mistake)
        await user.deploy()
    stage = fault.effect.at if fault.effect else ""
    target = case.target or (f"{cluster}/{namespace}/{pod}" if stage else "*")
    # These faults halt a running chain, and a fast deployment ends before block 1.
    if stage == "vote" or fault.name == "future-block":
        await user.world.clock.sleep(60)
    remove_fault = await activate_fault(user.world, deployed.sandbox.clusters, f"{fault.name}:{target}")
    await asyncio.sleep(1)
    if case.setup:
        await user.run(case.setup)
        await asyncio.sleep(2)
    if case.restart or stage in STARTUP_STAGES:
        await user.site.client.delete(ObjectRef("v1", "Pod", pod, namespace))
    if stage in {"type", "announce"}:
        replace_records(user, fault.effect.address)
    for kind, pattern in case.until.items():
        user.site.background_tasks.start(end_fault_with_its_cause(user, kind, pattern, remove_fault))

    finding = await user.look(case.seconds)
    causes = str([(root.code, root.cause, root.remedy, root.command) for root in user.diagnosis.roots])
    assert {root.code for root in user.diagnosis.roots} == {case.code or fault.code, *case.also}, causes
    assert finding.code == (case.code or fault.code), causes
    assert not case.until or f"{fault.name}:{target}" in user.world.active_faults.active, "the fault ended by itself"
    fix = user.list_fixes()[0]
    assert case.says in fix.advice, causes
    assert (fix.command == f"bevel-tui deploy {user.network.name}") == case.deploys, fix
    assert (fix.command == f"bevel-tui deploy {user.network.name} --repair") == case.repairs, fix

    if fix.command and fix.effect != "reads":
        assert not (case.shell or case.preset), f"{fix.command} must work on its own"
        if case.outside:
            await remove_fault()
        await (user.follow(finding) if is_in_dashboard else user.paste(fix.command))
    else:
        assert case.says, f"the case must quote the advice that it follows: {causes}"
        await follow_advice(user, fix, case, remove_fault)
    await user.expect_healthy()


async def follow_advice(user: User, fix: Fix, case: RemedyCase, remove_fault) -> None:
    """Run the command that shows the details, then do what the remedy says in words."""
    is_reachable = all(cluster.access.state == "ok" for cluster in user.snapshot.clusters)
    # curl, dig and openssl would use this machine's DNS server instead of the sandbox's
    if is_reachable and fix.command.startswith(("kubectl ", "helm ", "bevel-tui ")):
        await user.paste(fix.command)
    if case.outside:
        await remove_fault()
    if case.restore:
        await user.restore()
    if case.shell:
        await user.run(case.shell)
        await asyncio.sleep(5)
    if case.records:
        remedies = " ".join(one.remedy for one in user.diagnosis.findings)
        for name, address in re.findall(r"(\S+)\.\s+\d+\s+IN\s+A\s+([\d.]*\d)", remedies):
            user.world.names.set(name, "A", (address,))
    if case.preset or case.deploy:
        user.edit_preset(case.preset)
        await user.deploy()


def replace_records(user: User, address: str) -> None:
    """Apply a DNS fault to the records that the deployment already has."""
    domain = user.network.clusters[-1].domain
    for name in (domain, f"*.{domain}"):
        user.world.names.remove(name, "A")
        if address:
            user.world.names.set(name, "A", (address,))


async def end_fault_with_its_cause(user: User, kind: str, pattern: str, remove_fault) -> None:
    """Remove the fault once the cluster has an object of this kind whose JSON matches the pattern."""
    api_version = "rbac.authorization.k8s.io/v1" if kind == "RoleBinding" else "v1"
    async with contextlib.aclosing(user.site.client.watch(api_version, kind)) as changes:
        async for change, obj in changes:
            if re.search(pattern, f"{change} {json.dumps(obj)}"):
                break
    await remove_fault()
