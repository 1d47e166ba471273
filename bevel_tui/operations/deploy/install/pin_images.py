"""Choose the digest by which a release runs the user's image. `plan.observed.image_pins` explains the design.

A tag without a pin is resolved by a test pod, because only the cluster may be able to reach the registry and log in. The
pod is part of the installation, so `probe.pods` does not disable it.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.clusters.connected_cluster import ConnectedCluster
from bevel_tui.network.model import Network
from bevel_tui.operations.deploy.install.image_pulls import ImagePull, pull_images
from bevel_tui.operations.deploy.run.run_context import RunContext
from bevel_tui.plan.decide.decision import Decision, NewImages
from bevel_tui.plan.decide.effects.new_images import select_pull_fields
from bevel_tui.plan.decide.steps.pinned_images import advise_on_preset, read_pins
from bevel_tui.plan.observed.image_pins import TaggedImage, find_tagged_image, parse_image_id
from bevel_tui.records.commands import bevel_tui_command
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.objects import Workload
from bevel_tui.records.remedy import advise
from bevel_tui.records.steps import ReleaseStep


async def choose_digest(ctx: RunContext, step: ReleaseStep, decision: Decision) -> bool:
    """Choose the digest of the release's image, if it needs one. Return False if the run is stopped meanwhile.

    Raises BevelError if the tag cannot be pulled.
    """
    image = find_tagged_image(ctx.proposal.network, step)
    if image is None or decision.form is not None:
        return True
    await ctx.cancel.unless_stopped(
        _refuse_moved_tag(ctx, image, decision) if decision.restores else _choose_once(ctx, image)
    )
    return not ctx.cancel.stopping.is_set()


async def _refuse_moved_tag(ctx: RunContext, image: TaggedImage, decision: Decision) -> None:
    """Keep a restoration from starting other code. It applies Helm's record, which may have only the tag."""
    drifted = decision.drift.drifted if decision.drift else ()
    restored = (Workload(obj.desired) for obj in drifted if obj.ref.kind == "Deployment")
    if not any(container.image == image.pulled for one in restored for container in one.pod_spec.containers):
        return
    pin = (await ctx.evaluate(read_pins)).get(image.key)
    current = (await resolve_tag(ctx.network, ctx.access(image.step), image))[0] if pin else ""
    if current and current != pin:
        raise BevelError(
            Code.STEP_FAILED,
            f"The server of {image.image.subject} was not restored, because the tag {image.pulled} has moved.",
            details=(f"it ran {pin}", f"the tag now has {current}"),
            remedy=advise(
                "Restore it with the digest that it ran: ", bevel_tui_command(ctx.network.name, "deploy --corrections")
            ),
        )


async def _choose_once(ctx: RunContext, image: TaggedImage) -> None:
    async with ctx.images.locks[image.key]:
        if image.key in ctx.images.chosen:
            return
        digest = ctx.images.built.get(image.image.reference) or (await ctx.evaluate(read_pins)).get(image.key)
        digest = digest or await _resolve_for_run(ctx, image)
        if digest:
            ctx.images.chosen[image.key] = digest


async def _resolve_for_run(ctx: RunContext, image: TaggedImage) -> str:
    step = image.step
    ctx.report_wait(step, f"the pull of {image.pulled}")
    digest, pull = await resolve_tag(ctx.network, ctx.access(step), image)
    pull.require_success(ctx, step.cluster)
    if not digest:
        text = (
            f"The server of {image.image.subject} in {step.namespace} runs {image.pulled} by its tag, because "
            f"{pull.obstacle}. Until it is pinned, a restart can change its code."
        )
        ctx.warn(step, text, code="image-unpinned")
    elif notice := advise_on_preset(ctx.proposal, image, digest):
        ctx.emit(notice)
    return digest


async def resolve_tag(network: Network, access: ConnectedCluster, image: TaggedImage) -> tuple[str, ImagePull]:
    """Return the digest that the tag has now, or "" if the pull has a failure or an obstacle."""
    step = image.step
    workload = replace(image.workload.ref, namespace=step.namespace)
    fields = select_pull_fields(image.workload.pod_spec)
    pull = await pull_images(
        network, access, NewImages(step.id, step.cluster, workload, {image.pulled: "Always"}, fields)
    )
    if pull.obstacle or pull.failure is not None:
        return "", pull
    digest = parse_image_id(image.pulled, pull.statuses[0].text("imageID"))
    return digest, pull if digest else ImagePull(obstacle="the container runtime did not report its digest")


def apply_digest(ctx: RunContext, step: ReleaseStep) -> ReleaseStep | None:
    """Return the release with the digest from `choose_digest`, or None if it needs one and none was found."""
    image = find_tagged_image(ctx.proposal.network, step)
    if image is None:
        return step
    return image.pin(step, ctx.images.chosen[image.key]) if image.key in ctx.images.chosen else None
