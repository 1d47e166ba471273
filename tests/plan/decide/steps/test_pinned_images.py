"""A chaincode server runs its image by the digest that first worked, and only a digest that never did is replaced."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide.steps import pinned_images
from bevel_tui.plan.decide.steps.step_actions import choose_actions
from tests.laws.cluster_model import plan_network
from tests.plan.decide.steps.step_scenes import NODE, Scene, cases, change_organization, edit, locate, make_object

SERVER = "east/alpha-net/cc-assets"
IMAGE = "registry.test/assets:1"
KEY = f"assets_1 {IMAGE}"
DIGEST = "sha256:" + "1" * 64
PINNED = f"{IMAGE}@{DIGEST}"


def propose(scene, pins, *steps):
    steps = steps or [scene.step(step_id) for step_id in (SERVER, "west/beta-net/cc-assets")]
    return scene.propose(*steps, new_record=None if pins is None else replace(scene.record, images=pins))


def run_server(scene, name, image=PINNED, *, waiting=("ErrImagePull",), cluster="east"):
    """Add a pod, which is ready unless it has waiting containers."""
    (tagged,) = (one for one in pinned_images.list_images(propose(scene, {})) if one.step.cluster == cluster)
    owner = {"kind": "ReplicaSet", "name": f"{tagged.workload.name}-1"}
    status = {
        "conditions": [{"type": "Ready", "status": str(not waiting)}],
        "containerStatuses": [{"state": {"waiting": {"reason": reason}}} for reason in waiting],
    }
    spec = {"containers": [{"name": tagged.workload.pod_spec.containers[0].name, "image": image}]}
    ref = locate("Pod", name, tagged.step.namespace)
    scene.put(make_object(ref, {"ownerReferences": [owner]}, spec=spec, status=status), cluster=cluster)


def test_a_pin_comes_from_the_record_or_from_a_ready_pod():
    scene = Scene("fabric")
    before = propose(scene, None)
    assert pinned_images.read_pins(before) == {}
    assert pinned_images.read_pins(propose(scene, {KEY: "recorded"})) == {KEY: "recorded"}
    run_server(scene, "ready", waiting=())
    assert pinned_images.read_pins(before, scene.observe()) == {KEY: DIGEST}


def test_helm_only_gets_a_digest_that_is_known():
    scene = Scene("fabric")
    step = scene.step(SERVER)
    pinned = pinned_images.apply_known_pin(propose(scene, {KEY: DIGEST}), step)
    assert pinned.values["metadata"]["images"]["external_chaincode"] == PINNED
    assert pinned_images.apply_known_pin(propose(scene, {}), step) is step
    assert pinned_images.apply_known_pin(propose(scene, {KEY: DIGEST}), NODE) is NODE


def test_only_a_rebuilt_image_loses_its_pin():
    scene = Scene("fabric")
    proposal = propose(scene, {KEY: DIGEST, "older": DIGEST})
    assert pinned_images.forget_pins(proposal, {IMAGE}).new_record.images == {"older": DIGEST}
    assert pinned_images.forget_pins(proposal, {"other"}) is proposal
    assert pinned_images.forget_pins(propose(scene, None), {IMAGE}).new_record is None


@cases(
    ("pods", "pins", "expected"),
    {
        "it has never started": ([{}], {}, True),
        "one of its pods has tried": (
            [{"waiting": ("ContainerCreating",)}, {"waiting": ("PodInitializing", "Error")}],
            {},
            True,
        ),
        "it is still starting": ([{"waiting": ("ContainerCreating",)}], {}, False),
        "it runs by its tag": ([{"image": IMAGE}], {}, False),
        "it has worked before": ([{}], {KEY: DIGEST}, False),
        "it works elsewhere": ([{}, {"image": IMAGE, "waiting": (), "cluster": "west"}], {}, False),
    },
)
def test_a_digest_is_only_replaced_if_it_has_never_worked(pods, pins, expected):
    scene = Scene("fabric")
    for number, pod in enumerate(pods):
        run_server(scene, f"pod-{number}", **pod)
    assert pinned_images.has_failed_digest(propose(scene, pins), scene.step(SERVER)) is expected


def test_a_server_that_is_down_with_a_failed_digest_is_upgraded():
    scene = Scene("fabric")
    step = scene.step(SERVER)
    scene.install(step)
    run_server(scene, "failing")
    assert choose_actions(propose(scene, {}, step), {})[0][SERVER].action == "none"
    scene.change(locate("Deployment", "cc-assets", "alpha-net"), "status", {})
    decision = choose_actions(propose(scene, {}, step), {})[0][SERVER]
    assert (decision.action, decision.cause) == ("upgrade", "its image does not start, and its tag may have a new one")


def test_separate_operators_are_asked_to_share_a_known_digest():
    scene = Scene("fabric")
    image = pinned_images.list_images(propose(scene, {}))[0]
    assert pinned_images.advise_on_preset(propose(scene, {}), image, DIGEST) is None

    scene.network = change_organization(scene.network, "gamma", managed=False)
    assert pinned_images.report_unshared_pins(propose(scene, {})) == []
    (notice,) = pinned_images.report_unshared_pins(propose(scene, {KEY: DIGEST}))
    assert (notice.code, notice.text.rpartition("digest: ")[2]) == (pinned_images.DIGEST_UNSHARED, f"image: {PINNED}")

    built = replace(image, image=replace(image.image, is_in_preset=False))
    assert pinned_images.advise_on_preset(propose(scene, {}), built, DIGEST) is None


def test_a_ready_server_of_another_image_proves_nothing():
    scene = Scene("fabric")
    mirrored = edit(scene.network, ("clusters.1.pods", {"mirror": "mirror.test"}))
    steps = [plan_network(mirrored).step(step_id) for step_id in (SERVER, "west/beta-net/cc-assets")]
    _, other = pinned_images.list_images(propose(scene, {}, *steps))
    run_server(scene, "failing")
    run_server(scene, "ready", other.pulled, waiting=(), cluster="west")
    assert pinned_images.has_failed_digest(propose(scene, {}, *steps), steps[0])
