"""Simulates a container's lifecycle: pulling its image, configuring it, and running it as a task or a server."""

from __future__ import annotations

import asyncio
import hashlib
import re
from collections.abc import Mapping
from functools import partial
from typing import Protocol

from bevel_tui.clusters.kube.client import ApiError
from bevel_tui.reachability.probe_pod.job import ROLE_PROBE
from bevel_tui.records.objects import ContainerSpec, ContainerStatus, KubeObject, MutableObject, Object, Pod
from bevel_tui.sandbox.apiserver.admission.mesh_injection import PROXIES
from bevel_tui.sandbox.clock import timestamp
from bevel_tui.sandbox.workloads.active_faults import FaultEffect
from bevel_tui.sandbox.workloads.behaviour_lookup import ContainerBehaviourMatch
from bevel_tui.sandbox.workloads.connections import ADDRESS, resolves
from bevel_tui.sandbox.workloads.fake_containers import ContainerFailed, PodContext
from bevel_tui.sandbox.workloads.fake_probe_pod import own_role, simulate
from bevel_tui.sandbox.workloads.pod_requirements import (
    claim_names,
    environment,
    files,
    find_environment_error,
    get_container_command,
)
from bevel_tui.sandbox.workloads.shared_state import Site, World
from bevel_tui.text.quantities import number

#: The task duration and server startup time for containers that have no known behaviour.
TASK_SECONDS = 0.5
SERVER_SECONDS = 0.3
#: How long the kubelet takes to notice that a container has exited.
SYNC_SECONDS = 1.0
#: The interval between syncs of a pod that is in an error state.
RESYNC_SECONDS = 12.0
#: The kubelet's back-off after the first restart. It doubles each time, up to five minutes.
BACKOFF_SECONDS = 10.0
BACKOFF_LIMIT = 300.0
#: The interval at which a faulty server repeats its log lines.
LOG_REPEAT_SECONDS = 10.0
#: The error that a container logs when network policies block DNS [Go: net/dnsclient].
_DNS_BLOCKED = FaultEffect(
    "run",
    "Error",
    lines=(
        f"Error: dial tcp: lookup kubernetes.default.svc on {ADDRESS}:53: read udp 10.1.0.9:40212->{ADDRESS}:53: i/o timeout",
    ),
    part="init",
)
#: The interval at which the charts' scripts poll for certificates.
POLL_SECONDS = 1.0


class RunningPod(Protocol):
    """The interface through which a container accesses its pod."""

    world: World
    site: Site
    pod: MutableObject
    namespace: str
    name: str
    init: list[ContainerRun]
    main: list[ContainerRun]

    @property
    def policy(self) -> str:
        """The pod's restart policy."""
        ...

    def event(self, kind: str, reason: str, message: str) -> None:
        """Record an Event about the pod."""
        ...

    async def publish(self) -> None:
        """Write the pod's current status."""
        ...


class ContainerRun:
    """Runs one simulated container and tracks the state that appears in the pod's status."""

    def __init__(self, pod: RunningPod, spec: Object, *, init: bool) -> None:
        self.pod = pod
        self.world = pod.world
        self.site = pod.site
        self.spec = spec
        self.init = init
        self.name: str = spec["name"]
        self.started = False
        self.finished = False
        self.ready = False
        self.restarts = 0
        is_initializing = pod.pod["spec"].get("initContainers") and not init
        self._state: MutableObject = {
            "waiting": {"reason": "PodInitializing" if is_initializing else "ContainerCreating"}
        }
        self._last_state: dict[str, object] = {}
        self._image_id = ""
        self._lines: list[str] = []
        #: True if nothing has been logged since the container last started.
        self._fresh = True
        self._restored = False
        #: Resolves to the exit code when the container is terminated externally.
        self._exit_code: asyncio.Future[int] = asyncio.get_running_loop().create_future()

    def end(self, code: int, *lines: str) -> None:
        """Log `lines` and terminate the container with exit code `code`, as a signal or an exec command would."""
        if not self._exit_code.done():
            self._lines += lines
            self._exit_code.set_result(code)

    # ------------------------------------------------------------ status

    def status(self) -> dict[str, object]:
        """Return the container's entry for the pod status."""
        image = self.spec.get("image", "")
        status: dict[str, object] = {
            "name": self.name,
            "image": image,
            "imageID": self._image_id if self.started else "",
            "ready": self.ready or (self.init and self.finished),
            "started": "running" in self._state and (self.ready or self.init),
            "restartCount": self.restarts,
            "state": self._state,
            "lastState": self._last_state,
        }
        if self.started:
            identity = f"{self.pod.pod['metadata']['uid']}{self.name}{self.restarts}"
            status["containerID"] = f"sandbox://{hashlib.sha256(identity.encode()).hexdigest()}"
        return status

    def restore(self, status: ContainerStatus | None) -> bool:
        """Restore the state that a previous simulator wrote. Return False if the container has to be started again."""
        if status is None:
            return False
        self.restarts = status.restarts
        self._image_id = status.text("imageID")
        self._last_state = dict(status.part("lastState"))
        self._state = dict(status.part("state"))
        if "terminated" in self._state:
            self.finished = self.started = True
            self._restored = self._state["terminated"].get("exitCode") == 0
            return self._restored
        part = self._find_behaviour()
        is_running_server = "running" in self._state and part is not None and not self._is_task(part)
        self.started = self.ready = self._restored = is_running_server
        return self._restored

    async def _set_waiting(self, reason: str, message: str = "") -> None:
        self._state = {"waiting": {"reason": reason, **({"message": message} if message else {})}}
        self.ready = False
        await self.pod.publish()

    # ------------------------------------------------------------ lifecycle

    def _find_behaviour(self) -> ContainerBehaviourMatch | None:
        workload = Pod(self.pod.pod).workload
        return self.world.catalogue.find(workload.kind, workload.name, self.name)

    def _is_task(self, part: ContainerBehaviourMatch | None) -> bool:
        """Return whether the container runs to completion, as opposed to running as a server."""
        if self.init or (part and part.behaviour.kind == "Job"):
            return True
        kind = Pod(self.pod.pod).workload.kind
        return kind == "Job" or (not kind and self.pod.policy != "Always")

    async def run(self) -> bool:
        """Run the container, restarting it as its policy requires, and return whether it ultimately succeeded."""
        if self._restored:
            if self.finished:
                return True
            self._snapshot_mounts(self._find_behaviour())
            await self._exit_code
        await self._pull_image()
        self._image_id = self.world.identify_image(self.spec.get("image", ""))
        while True:
            await self._configure()
            code = await self._run_once()
            if self.pod.policy == "Never" or (code == 0 and (self.init or self.pod.policy != "Always")):
                self.finished = True
                await self.pod.publish()
                return code == 0
            await self._back_off(code)

    async def _pull_image(self) -> None:
        image = self.spec.get("image", "")
        world = self.world
        await self._wait_for_pull(image)
        if world.pullable(image):
            self.pod.event("Normal", "Pulled", f'Container image "{image}" already present on machine')
            return
        cause = f'failed to pull and unpack image "{image}": failed to resolve reference "{image}": not found'
        message = f'Failed to pull image "{image}": rpc error: code = NotFound desc = {cause}'
        delay = BACKOFF_SECONDS
        while not world.pullable(image):
            self.pod.event("Normal", "Pulling", f'Pulling image "{image}"')
            await world.clock.sleep(0.5)
            self.pod.event("Warning", "Failed", message)
            self.pod.event("Warning", "Failed", "Error: ErrImagePull")
            await self._fail_pull(image, f"rpc error: code = NotFound desc = {cause}", cause, delay)
            delay = min(delay * 2, BACKOFF_LIMIT)

    async def _fail_pull(self, image: str, error: str, cause: str, seconds: float) -> None:
        """Report a failed image pull and back off for `seconds`.

        Every pod sync during the back-off records the same two Events, even though no pull is attempted [kubernetes:
        pkg/kubelet/images/image_manager.go, kuberuntime_container.go].
        """
        await self._set_waiting("ErrImagePull", error)
        await self.world.clock.sleep(2.0)
        await self._set_waiting("ImagePullBackOff", f'Back-off pulling image "{image}": ErrImagePull: {cause}')
        while seconds > 0:
            self.pod.event("Normal", "BackOff", f'Back-off pulling image "{image}"')
            self.pod.event("Warning", "Failed", "Error: ImagePullBackOff")
            await self.world.clock.sleep(min(seconds, RESYNC_SECONDS))
            seconds -= RESYNC_SECONDS

    async def _wait_for_pull(self, image: str) -> None:
        """Wait while a fault blocks the image pull, reproducing the kubelet's retries, errors and back-off."""
        world = self.world
        pod = self.pod
        while (effect := world.active_faults.at("pull", pod.site.name, pod.pod, image)) is not None:
            message = effect.format_message(pod.pod, image)
            if effect.reason == "InvalidImageName":
                pod.event("Warning", "InspectFailed", message)
                await self._set_waiting(effect.reason, message)
                await world.clock.sleep(BACKOFF_SECONDS)
            else:
                pod.event("Warning", "Failed", f'Failed to pull image "{image}": {message}')
                await self._fail_pull(image, message, message, BACKOFF_SECONDS)

    async def _configure(self) -> None:
        world = self.world
        pod = self.pod
        while (effect := world.active_faults.at("configure", pod.site.name, pod.pod)) is not None:
            pod.event("Warning", "Failed", f"Error: {effect.format_message(pod.pod)}")
            await self._set_waiting(effect.reason, effect.format_message(pod.pod))
            await world.clock.sleep(BACKOFF_SECONDS)
        find_problem = partial(find_environment_error, self.site.view, pod.pod, self.spec)
        async for problem in self.site.view.follow_problem(["ConfigMap", "Secret"], find_problem):
            pod.event("Warning", "Failed", f"Error: {problem}")
            await self._set_waiting("CreateContainerConfigError", problem)

    async def _run_once(self) -> int:
        """Run the container once and return its exit code."""
        self.pod.event("Normal", "Created", f"Created container: {self.name}")
        self.pod.event("Normal", "Started", f"Started container {self.name}")
        started_at = timestamp()
        self.started = self._fresh = True
        self._state = {"running": {"startedAt": started_at}}
        await self._flush()  # From here on, the last run's output is the previous log.
        await self.pod.publish()
        part = self._find_behaviour()
        self._snapshot_mounts(part)
        if part is not None and part.behaviour.serves:
            self.world.server_started(self.site, self.pod.pod)
        effect = self._find_fault_effect()
        if effect is not None:
            await self.world.clock.sleep(TASK_SECONDS)
            self._lines += effect.lines
        code = await self._do_work(part) if effect is None else effect.exit_code
        if code is None and part is not None and part.behaviour.consensus is not None:
            logs_blocks = part.behaviour.program in self.world.block_logging_programs
            if not logs_blocks or self.world.is_replaying_log(self.site, self.pod.pod):
                self._log(part.behaviour.consensus.line)
        if code is None and part is not None and part.behaviour.endorser_line:
            self._log(part.behaviour.endorser_line)
        await self._flush(end=code is not None)
        if code is None:
            self.ready = True
            self.world.ready_since[self.pod.pod["metadata"]["uid"]] = self.world.clock.now()
            await self.pod.publish()
            code = await self._run_server()
            await self._flush()  # A crash belongs in the log of the run that it ends.
        self.ready = False
        self._state = {
            "terminated": {
                "exitCode": code,
                "reason": effect.reason if effect is not None else "Completed" if code == 0 else "Error",
                **({"message": effect.message} if effect is not None and effect.message else {}),
                "startedAt": started_at,
                "finishedAt": timestamp(),
            }
        }
        return code

    async def _run_server(self) -> int:
        """Run a server until it is terminated, and return its exit code.

        If a "serve" fault was active when the server started, the server logs that fault's lines repeatedly.
        """
        world = self.world
        count = 0
        effect = world.active_faults.at("serve", self.site.name, self.pod.pod)
        while effect is not None and not self._exit_code.done():
            for line in effect.lines:
                self._log(line.replace("{count}", str(count)))
            await self._flush()
            count += 10
            await asyncio.wait([self._exit_code], timeout=LOG_REPEAT_SECONDS / world.clock.speed)
        code = await self._exit_code
        self._exit_code = asyncio.get_running_loop().create_future()
        return code

    def _is_volume_full(self, effect: FaultEffect) -> bool:
        """Return whether the pod's volumes are still full, because they have not been expanded since the fault began.

        If `effect` does not simulate a full volume, return True, because expanding a volume would not end it.
        """
        view = self.site.view
        key = (self.pod.namespace, self.pod.name)
        claims = [view.read("PersistentVolumeClaim", self.pod.namespace, name) for name in claim_names(self.pod.pod)]
        sizes = [claim.status.text("capacity", "storage") for claim in claims]
        return not effect.fills or self.world.active_faults.full.setdefault(key, sizes) == sizes

    def _has_more_memory(self, effect: FaultEffect) -> bool:
        """Return whether the container's memory limit has been raised since this fault first OOM-killed it."""
        if effect.reason != "OOMKilled":
            return False
        limit = number(ContainerSpec(self.spec).limits.get("memory", "")) or 0
        return limit > self.world.active_faults.exceeded_limits.setdefault((self.pod.namespace, self.name), limit)

    def _find_fault_effect(self) -> FaultEffect | None:
        """Return the fault effect that makes this container fail, if any.

        An effect applies either to init containers or to regular containers. If a pod has no init containers, an effect
        for them applies to its first container instead. The first container of a known chart also fails if network
        policies block DNS.
        """
        effect = self.world.active_faults.at("run", self.site.name, self.pod.pod, self.spec.get("image", ""))
        is_shortage = effect is not None and (effect.fills or effect.reason == "OOMKilled")
        if is_shortage and self is not self.pod.main[0]:  # sidecars have their own limits, and store no data
            return None
        if effect is not None and (not self._is_volume_full(effect) or self._has_more_memory(effect)):
            return None
        if effect is None and self._find_behaviour() is not None and not resolves(self.site.view, self.pod.pod):
            effect = _DNS_BLOCKED
        if effect is None or (effect.part == "init") == self.init:
            return effect
        is_fallback_target = effect.part == "init" and not self.pod.init and self.pod.main[0] is self
        return effect if is_fallback_target else None

    def _snapshot_mounts(self, part: ContainerBehaviourMatch | None) -> None:
        """Snapshot a server's mounted files.

        A server reads them only at startup, so later changes must not affect it.
        """
        if part is not None and part.behaviour.serves:
            mounted = self.world.mounted.setdefault(self.pod.pod["metadata"]["uid"], {})
            mounted |= files(self.site.view, self.pod.pod, self.spec)
            tls_secrets = self.world.startup_tls_secrets.setdefault(self.pod.pod["metadata"]["uid"], {})
            for name in {part.fill(serves.tls[0]) for serves in part.behaviour.serves if serves.tls}:
                secret = self.site.view.get("Secret", self.pod.namespace, name)
                if secret is not None:
                    tls_secrets[name] = dict(KubeObject(secret).data)

    async def _do_work(self, part: ContainerBehaviourMatch | None) -> int | None:
        """Run the container's simulated work and return its exit code, or None for a server that is now ready."""
        clock = self.world.clock
        task = self._is_task(part)
        if self.name in PROXIES:
            return None
        if part is None and own_role(self.pod.pod) == ROLE_PROBE:
            await clock.sleep(TASK_SECONDS)
            return await simulate(self.world, self.site, self.spec, self._log)
        if part is None:
            program = self.world.programs.get(f"role {own_role(self.pod.pod)}")
            if program is not None:
                await clock.sleep(TASK_SECONDS)
                await program(self._build_context({}))
                return 0
            await clock.sleep(TASK_SECONDS if task and not self.init else SERVER_SECONDS)
            self._log("simulated: nothing runs here")
            return _guess_exit_code(" ".join(get_container_command(self.spec)).strip(), task)
        if part.behaviour.waits_for and not await self._await_secrets(part):
            return 1
        await clock.sleep(part.behaviour.seconds)
        if part.behaviour.program:
            try:
                await self.world.programs[part.behaviour.program](self._build_context(part.groups))
            except ContainerFailed as error:
                self._lines += error.message.splitlines()
                return error.exit_code
            except ApiError as error:
                self._log(f"Error from server ({error.reason}): {error.message}")
                return 1
        return 0 if task else None

    def _build_context(self, groups: Mapping[str, str]) -> PodContext:
        view = self.site.view
        return PodContext(
            world=self.world,
            site=self.site,
            pod=self.pod.pod,
            container=self.name,
            groups=groups,
            env=environment(view, self.pod.pod, self.spec),
            args="\n".join(get_container_command(self.spec)),
            files=files(view, self.pod.pod, self.spec),
            log=self._log,
            flush=self._flush,
        )

    async def _await_secrets(self, part: ContainerBehaviourMatch) -> bool:
        """Poll once per second for the Secrets that the container needs, and return False on timeout.

        This simulates the certificates-init container, configured with bevel-tui's `healthCheck` values.
        """
        secret_names = [part.fill(name) for name in part.behaviour.waits_for]
        view = self.site.view
        namespace = self.pod.namespace
        kind = "Orderer" if "orderer" in Pod(self.pod.pod).workload.name else "Peer"

        def has_secrets() -> bool:
            return all(view.get("Secret", namespace, name) for name in secret_names)

        tries = max(int(part.behaviour.wait_timeout // POLL_SECONDS), 1)
        for _ in range(tries):
            if has_secrets():
                self._log(f"{kind} certificates have been obtained correctly")
                return True
            self._log(f"{kind} certificates have not been obtained, sleeping for {POLL_SECONDS:.0f}")
            await self._flush()
            try:
                await asyncio.wait_for(view.until(["Secret"], has_secrets), POLL_SECONDS / self.world.clock.speed)
            except TimeoutError:
                continue
        subject = "Orderer" if kind == "Orderer" else "The peer"
        self._log(f"Retry attempted {tries} times, {subject} certificates have not been obtained.")
        return False

    async def _back_off(self, code: int) -> None:
        """Wait in CrashLoopBackOff before restarting, which the kubelet does even after a successful exit.

        The first restart has no back-off, because the kubelet only creates the back-off entry at that point
        [kubernetes: pkg/kubelet/kuberuntime/kuberuntime_manager.go, doBackOff].
        """
        self.started = False
        if self.restarts == 0:
            await self.pod.publish()
            self._last_state = self._state
            self.restarts = 1
            await self.world.clock.sleep(SYNC_SECONDS)
            return
        self._last_state = self._state
        delay = min(BACKOFF_SECONDS * 2 ** (self.restarts - 1), BACKOFF_LIMIT)
        pod_label = f"{self.pod.name}_{self.pod.namespace}({self.pod.pod['metadata']['uid']})"
        self.pod.event("Warning", "BackOff", f"Back-off restarting failed container {self.name} in pod {pod_label}")
        message = f"back-off {delay:.0f}s restarting failed container={self.name} pod={pod_label}"
        await self._set_waiting("CrashLoopBackOff", message)
        await self.world.clock.sleep(delay)
        self.restarts += 1

    # ------------------------------------------------------------ logs

    def _log(self, line: str) -> None:
        self._lines.append(line)

    async def _flush(self, *, end: bool = False) -> None:
        lines = self._lines
        self._lines = []
        restart = self._fresh and self.restarts > 0
        self._fresh = False
        if lines or end or restart:
            await self.site.logs(self.pod.namespace, self.pod.name, self.name, lines, restart=restart, end=end)


def _guess_exit_code(command_line: str, is_task: bool) -> int | None:
    """Guess the exit code of an unknown container from its command, or return None if it keeps running.

    Manual tests can use ``exit 3`` or ``false`` to make a container fail.
    """
    match = re.search(r"\bexit (\d+)$", command_line)
    if match:
        return int(match.group(1))
    if command_line in {"false", "/bin/false"}:
        return 1
    return 0 if is_task and not re.search(r"\bsleep infinity\b|\btail -f\b", command_line) else None
