"""Removal of a network in a safe order. Data that the ledger needs is only deleted on request.

Releases are removed in the reverse order of their installation. The first release of a namespace is removed last,
because it owns the ServiceAccount and the scripts that the hooks of all other releases use. Gateways are removed when
no other release needs them. Releases that another program applies, such as Argo CD, stay: it would create them again.

Ledger data (volumes, key Secrets, genesis, namespaces) stays unless `purge_data` is set. To ensure this, releases are
removed without their pre-delete hooks: in Bevel's charts these delete keys, sometimes also those of other releases.
With `purge_data` the hooks run, because they also clean up Vault.

`loss_gate` decides what else stays: the data of another network, and shared parts that others still need. `Removal`
does only what the gate's permit allows.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from typing import Literal

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.clusters.helm.driver import HelmDriver, HelmOperation, HelmOutcome
from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.clusters.kube.guarded_client import may_identify_ledger
from bevel_tui.clusters.state import inventory, received_bundles, recorded_state
from bevel_tui.clusters.stop_pause_retry import GRACE, Cancellation
from bevel_tui.clusters.wait_until_gone import until_gone
from bevel_tui.operations.deploy.dns.dns_cleanup import withdraw_records
from bevel_tui.operations.deploy.install import aggregated_roles
from bevel_tui.operations.deploy.install.api_outage import check_response, explain_api_error, retry_after_outage
from bevel_tui.operations.deploy.install.terminating_objects import list_deleted_definitions, wait_for_definitions
from bevel_tui.operations.deploy.run.run_lifecycle import Run
from bevel_tui.operations.deploy.run.step_tools import describe_operation
from bevel_tui.operations.deploy.run.task_scheduler import Result, Task, TaskHold, execute
from bevel_tui.plan.decide.removals import (
    InstalledReleases,
    find_applying_program,
    is_removable,
    list_installed_releases,
    records_id,
)
from bevel_tui.plan.removal_order import cluster_of, step_object
from bevel_tui.plan.running.release_records import release_of
from bevel_tui.plan.running.running import Forbidden, NoAnswer
from bevel_tui.plan.step_queries import locate_release, put_needs_first
from bevel_tui.records.errors import Code
from bevel_tui.records.events import Notice, ReleaseApplied, StepWaiting
from bevel_tui.records.kubernetes.permit import Permit
from bevel_tui.records.labels import FOR_CONTRACTS, HOME, MANAGED_BY, NETWORK, US, is_ours
from bevel_tui.records.objects import KubeObject
from bevel_tui.records.release_revision import Record
from bevel_tui.records.steps import DnsStep, NamespaceStep, ObjectRef, ReleaseStep, Step
from bevel_tui.records.text.shell import kubectl
from bevel_tui.tasks import gather_all

_HOOK_TIMEOUT = 120
_RETRY = "Run the same command again. It skips objects that have already been removed."
#: timeout in seconds for the API server to delete the objects of a kind
DEFINITION_GONE = 120.0
#: timeout in seconds for a deleted claim; longer than the grace period of its pod
CLAIM_GONE = 120.0


async def read_installed_releases(run: Run, steps: Sequence[Step]) -> InstalledReleases:
    """Return `list_installed_releases` from a new observation. Raises BevelError."""
    return await run.evaluate(lambda running: list_installed_releases(running, steps))


async def delete_records(
    access: ConnectedCluster, network: str, permit: Permit, last_inventory: Mapping[str, str]
) -> None:
    """Delete the inventory. With a permit, also delete the other records, and bevel-tui's namespace if it has none left.

    Without a permit, the network is stopped, and its founding record keeps `last_inventory`. Raises ApiError.
    """
    client = access.client
    if not permit.allows("delete", records_id(access.name)):
        await recorded_state.keep_inventory(access, network, last_inventory)
        await inventory.remove(client, network)
        return
    await inventory.remove(client, network)
    with permit.use(records_id(access.name), access.context, HOME):
        await recorded_state.forget(client, network)
        await received_bundles.forget(client, network)
        home = await client.get(ObjectRef("v1", "Namespace", HOME))
        other_records = await client.list("v1", "ConfigMap", HOME, labels=f"{MANAGED_BY}={US}")
        if home is not None and is_ours(home) and not other_records:
            await client.delete(ObjectRef("v1", "Namespace", HOME))


@dataclass
class Removal:
    """Performs removals.

    `permit` says which steps are removed, and which of them lose their data. `kept` are objects that other steps need, by
    cluster. `cancel` stops the removal.
    """

    run: Run
    driver: HelmDriver
    found: InstalledReleases
    permit: Permit
    cancel: Cancellation
    kept: frozenset[tuple[str, ObjectRef]] = frozenset()
    #: False: no chart hook runs even when data is deleted, because hooks also change Vault and the ledger
    runs_hooks: bool = True
    #: (cluster, namespace) of releases that other programs apply
    _staying: set[tuple[str, str]] = field(default_factory=set)
    _deleted_claims: set[tuple[str, ObjectRef]] = field(default_factory=set)

    async def carry_out(self, order: tuple[Step, ...], needs: Mapping[str, tuple[str, ...]]) -> None:
        """Remove the steps of `order`, each after its `needs`. The run must know these steps."""
        needs = put_needs_first({step.id: needs[step.id] for step in order})
        self.run.progress.needs.update(needs)
        options = self.run.options
        tasks = []
        for step in (self.run.progress.steps[step_id] for step_id in needs):
            slots = ("helm", f"helm/{step.cluster}") if isinstance(step, ReleaseStep) else ()
            tasks.append(Task(step.id, needs[step.id], slots, options.budget(step.kind)))
        capacity = {"helm": options.helm_processes}
        capacity.update({f"helm/{name}": options.helm_per_cluster for name in self.run.clusters})
        await execute(tasks, self._remove_step, capacity=capacity, cancel=self.cancel, observe=self.run.report_step)
        # at the end, so that no release waits for the pods of another one
        await gather_all(self._wait_for_claim(cluster, claim) for cluster, claim in self._deleted_claims)

    async def _wait_for_claim(self, cluster: str, claim: ObjectRef) -> None:
        """Wait until a deleted claim is gone, or warn. Kubernetes keeps it until the last pod that uses it has ended."""
        access = self.run.clusters[cluster]
        with contextlib.suppress(ApiError):
            is_gone = await self.cancel.unless_stopped(until_gone(access.client, claim), CLAIM_GONE)
            if is_gone or self.cancel.stopping.is_set():
                return
        text = (
            f"Kubernetes has not confirmed the deletion of volume claim {claim.name}. To see which pod still uses it, run: "
            f"{kubectl(access.context, claim.namespace)} describe pvc {claim.name}"
        )
        self.run.emit(Notice(level="warning", cluster=cluster, text=text, code="claim-stays"))

    async def _remove_step(self, task: Task, hold: TaskHold) -> Result:
        step = self.run.progress.steps[task.id]
        if not self.permit.allows("uninstall", step.id):
            shares = (v for v in self.run.proposal.refusals if v.row.outcome == "share" and step.id in v.effect.steps)
            return Result("unchanged", f"stays: {next((refusal.reason for refusal in shares), 'it is still needed')}")
        access = self.run.clusters[cluster_of(step)]
        try:
            with self.permit.use(step.id, access.context, (step_object(step) or step).namespace):
                return await retry_after_outage(
                    self.run, step, self.cancel, lambda _: self._remove_by_kind(step, access)
                )
        except ApiError as error:
            if error.status == 401:
                self.run.progress.codes.add(Code.ACCESS_DENIED)
            return explain_api_error(access.context, error, _RETRY)
        except (Forbidden, NoAnswer) as error:
            return Result.failed(error.message, error.remedy, code=error.code)

    async def _remove_by_kind(self, step: Step, access: ConnectedCluster) -> Result:
        if isinstance(step, ReleaseStep):
            return await self._remove_release(step, access)
        if isinstance(step, NamespaceStep):
            return await self._delete_namespace(step, access)
        if isinstance(step, DnsStep):
            return await withdraw_records(self.run, step, access, self.cancel)
        return await self._delete_object(step, access)

    async def _remove_release(self, step: ReleaseStep, access: ConnectedCluster) -> Result:
        records = self.found.get(locate_release(step), ())
        staying = await self._find_reason_to_stay(step, records)
        if staying:
            self._staying.add((step.cluster, str(step.namespace)))
            return staying
        purge = self.permit.allows("delete", step.id)
        if records:
            await aggregated_roles.remove(access.client, step)
            failed = await self._uninstall_release(step, access, hooks=purge and self._needs_hooks(step, records))
            failed = failed or await self._definitions_gone(step, access)
            if failed is not None:
                return failed
            await _delete_replaced_config_maps(step, access)
        has_changed = await _delete_hooks(step, access) or bool(records)
        if purge:
            has_changed |= await self._delete_data(step, access)
        return Result("ok" if has_changed else "unchanged")

    async def _find_reason_to_stay(self, step: ReleaseStep, records: tuple[Record, ...]) -> Result | None:
        applied = await self.run.evaluate(lambda now: find_applying_program(now, step, records))
        if applied is not None:
            return Result("unchanged", f"stays: {applied.program} applies it", kept_by=applied.program)
        if records and not is_removable(self.run.proposal, step, records):
            return Result("unchanged", "stays: bevel-tui did not create it")
        return None

    def _needs_hooks(self, step: ReleaseStep, records: Iterable[Record]) -> bool:
        """Whether the removal hooks have work to do. Those of a release that never worked fail likewise, and Helm waits for them."""
        if not self.runs_hooks or not any(record.status in {"deployed", "superseded"} for record in records):
            return False
        if self.run.command.name != "deploy" or self.run.network.vault is not None:
            return True
        # an organization leaves: without Vault, its hooks only delete objects of a namespace that is deleted anyway
        place = (step.cluster, step.namespace)
        namespaces = (each for each in self.run.proposal.removed if isinstance(each, NamespaceStep))
        return all((namespace.cluster, namespace.namespace) != place for namespace in namespaces)

    async def _uninstall_release(self, step: ReleaseStep, access: ConnectedCluster, *, hooks: bool) -> Result | None:
        operation = replace(describe_operation("uninstall", step, access), hook_timeout=_HOOK_TIMEOUT, keep_hooks=hooks)
        outcome = check_response(await _run_helm(self.driver, operation))
        if not outcome.ok and hooks and outcome.reason not in {"cancelled", "killed"}:
            text = (
                f"The removal hooks for {step.namespace}/{step.release} failed ({outcome.error}). bevel-tui "
                f"is removing the release without running its hooks."
            )
            self.run.emit(Notice(level="warning", cluster=step.cluster, step=step.id, text=text))
            outcome = check_response(await _run_helm(self.driver, replace(operation, keep_hooks=False)))
        if not outcome.ok:
            if outcome.reason in {"cancelled", "killed"} and self.cancel.stopping.is_set():
                return Result("cancelled", "stopped while Helm was running")
            return Result.failed(f"Helm: {outcome.error}", _RETRY)
        self.run.emit(
            ReleaseApplied(
                step=step.id,
                cluster=step.cluster,
                namespace=str(step.namespace),
                release=step.release,
                action="uninstall",
                chart=step.chart,
                chart_version=step.chart_version,
                chart_source="",
                chart_digest="",
                driver=self.driver.name,
                revision=outcome.revision,
            )
        )
        return None

    async def _delete_data(self, step: ReleaseStep, access: ConnectedCluster) -> bool:
        """Delete the volumes of the release's StatefulSets and all objects that its pods created."""
        has_changed = False
        for claim in await self.run.evaluate(lambda now: now.claims_of(step)):
            has_changed = await access.client.delete(claim) or has_changed
            self._deleted_claims.add((step.cluster, claim))
        for product in step.produces:
            if (step.cluster, product.ref) not in self.kept:
                has_changed = await access.client.delete(product.ref) or has_changed
        return has_changed

    async def _delete_object(self, step: Step, access: ConnectedCluster) -> Result:
        ref = step_object(step)
        if ref is None or not self.permit.allows("delete", step.id):
            return Result("unchanged")  # the remaining ledger data needs these keys
        existing_object = await access.client.get(ref)
        if existing_object is None or not is_ours(existing_object, self.run.plan.network_name):
            return Result("unchanged")
        await access.client.delete(ref, uid=existing_object["metadata"].get("uid"))
        return Result("ok")

    async def _delete_namespace(self, step: NamespaceStep, access: ConnectedCluster) -> Result:
        """Delete the namespace and wait until it is gone, if the permit allows it and bevel-tui created it."""
        if (step.cluster, str(step.namespace)) in self._staying:
            return Result("unchanged", "stays: it contains releases installed by another program")
        ref = ObjectRef("v1", "Namespace", str(step.namespace))
        existing_namespace = await access.client.get(ref) if self.permit.allows("delete", step.id) else None
        if existing_namespace is None:
            return Result("unchanged")
        if not is_ours(existing_namespace, self.run.plan.network_name):
            return await self._delete_contract_objects(step, access)
        await access.client.delete(ref, uid=existing_namespace["metadata"].get("uid"))
        # the namespace outlives its claims, and the right to read them may end with it
        self._deleted_claims -= {(step.cluster, c) for _, c in self._deleted_claims if c.namespace == step.namespace}
        self._report_wait(step, ref)
        if not await self.cancel.unless_stopped(until_gone(access.client, ref)):
            return Result("cancelled", "stopped while the namespace was being deleted")
        return Result("ok")

    async def _delete_contract_objects(self, step: NamespaceStep, access: ConnectedCluster) -> Result:
        """Delete the signing account and the records of contracts from a namespace that stays."""
        labels = f"{FOR_CONTRACTS},{NETWORK}={self.run.plan.network_name}"
        outcome: Literal["ok", "unchanged"] = "unchanged"
        for kind in ("Secret", "ConfigMap"):
            for obj in await access.client.list("v1", kind, step.namespace, labels=labels):
                await access.client.delete(KubeObject(obj).ref)
                outcome = "ok"
        return Result(outcome)

    def _report_wait(self, step: Step, *refs: ObjectRef) -> None:
        waiting_for = tuple(f"{ref.kind} {ref.name} to be deleted" for ref in refs)
        self.run.emit(StepWaiting(step=step.id, cluster=step.cluster, waiting_for=waiting_for))

    async def _definitions_gone(self, step: ReleaseStep, access: ConnectedCluster) -> Result | None:
        """Wait until the release's CustomResourceDefinitions are deleted.

        The API server first deletes all their objects. A deployment during that time would create objects that are then
        deleted.
        """
        refs = await list_deleted_definitions(access.client, step)
        if not refs:
            return None
        self._report_wait(step, *refs)
        if await self.cancel.unless_stopped(wait_for_definitions(access.client, refs), DEFINITION_GONE):
            return None
        if self.cancel.stopping.is_set():
            return Result("cancelled", "stopped while definitions were being deleted")
        names = ", ".join(ref.name for ref in await list_deleted_definitions(access.client, step))
        return Result.failed(
            f"CustomResourceDefinition {names} is still being deleted after {DEFINITION_GONE:.0f} s.",
            "Check all namespaces for remaining objects of that kind (kubectl get), then run the same command again.",
        )


async def _delete_hooks(step: ReleaseStep, access: ConnectedCluster) -> bool:
    """Completed hooks are not removed with the release. A later installation must not find their old results."""
    hooks = [item.ref for item in step.expects if item.hook and item.ref.kind in {"Job", "Pod"}]
    deletions = [await access.client.delete(hook) for hook in (*hooks, *step.earlier_hooks)]
    return any(deletions)


async def _delete_replaced_config_maps(step: ReleaseStep, access: ConnectedCluster) -> None:
    """Delete the ConfigMaps of an uninstalled release that Helm has left, because they would block its next installation.

    Hooks of nodes rewrite them with `kubectl replace`, which drops Helm's marks [besu-node/templates/node-hooks-pre-delete.yaml].
    """
    if step.origin != "ledger" or step.decided is not None:
        return
    for item in step.expects:
        if item.ref.kind == "ConfigMap" and not item.hook and not may_identify_ledger(item.ref):
            config_map = await access.client.get(item.ref)
            if config_map is not None and release_of(config_map) is None:
                await access.client.delete(item.ref, uid=config_map["metadata"].get("uid"))


async def _run_helm(driver: HelmDriver, operation: HelmOperation) -> HelmOutcome:
    """Run one Helm operation, and end it cleanly if this task is cancelled."""
    stop = asyncio.Event()
    task = asyncio.create_task(driver.run(operation, cancel=stop))
    try:
        return await asyncio.shield(task)
    except asyncio.CancelledError:
        stop.set()
        await asyncio.wait({task}, timeout=GRACE * 0.8)
        task.cancel()
        raise
