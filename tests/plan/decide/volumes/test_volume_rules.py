"""Whether nodes can use their volumes after a change, and what the pod that fills a volume needs."""

from dataclasses import replace

import pytest

from bevel_tui.network.defaults import assume_running
from bevel_tui.plan.decide.decision import Decision
from bevel_tui.plan.decide.obsolete_releases import RemovalSteps
from bevel_tui.plan.decide.volumes.planned_pods import find_planned_pod
from bevel_tui.plan.decide.volumes.pull_secrets import list_missing_pull_secrets
from bevel_tui.plan.decide.volumes.root_owned_volumes import warn_about_root_owned_volumes
from bevel_tui.plan.decide.volumes.storage_formats import check_storage_formats, index_completed_releases
from bevel_tui.plan.observed import volume_formats
from bevel_tui.plan.step_queries import list_rendered_claims, select_releases
from tests.laws.cluster_model import plan_network
from tests.plan.decide.small_networks import (
    CLAIM,
    FORBIDDEN,
    PUBLIC,
    EditableModel,
    deploy,
    find_step,
    make_fabric,
    make_preset,
    with_record,
)

BESU = make_preset()
MEMBER = "west/beta-bes/member-beta-1"
UPGRADE = Decision("upgrade", "it differs")


def change_format(stored, planned):
    model = deploy(BESU)
    annotations = {"annotations": {volume_formats.ANNOTATION: stored}}
    model.put("west", CLAIM, "data-besu-node-member-beta-1-0", "beta-bes", metadata=annotations)
    proposal = model.propose(make_preset(("pods.roles.member.env.BESU_DATA_STORAGE_FORMAT", planned)), "read")
    return with_record(replace(proposal, decisions={MEMBER: UPGRADE}), is_complete=False)


def list_reasons(proposal):
    return [(effect.kind, effect.reason) for effect in check_storage_formats(proposal).effects]


DIFFERS = (
    "risk",
    "beta/member-beta-1 would not start: the data has the storage format BONSAI, but the preset selects FOREST",
)
KEPT = ("warning", "the data of beta/member-beta-1 keeps the storage format FOREST; only new volumes get BONSAI")


@pytest.mark.parametrize(
    ("stored", "planned", "effects"),
    [
        ("BONSAI", "FOREST", [DIFFERS]),
        ("FOREST", "BONSAI", [KEPT]),
        ("FOREST", "FOREST", []),
        ("", "FOREST", []),
        ("BONSAI", {"env": "SECRET"}, []),
    ],
    ids=["differs", "detected", "same", "unknown-volume", "unknown-plan"],
)
def test_a_node_is_refused_a_format_that_its_volume_is_known_not_to_have(stored, planned, effects):
    assert list_reasons(change_format(stored, planned)) == effects


def test_a_new_volume_and_an_adopted_release_that_keeps_its_settings_are_not_compared():
    proposal = change_format("BONSAI", "FOREST")
    step = find_step(proposal.plan.steps, MEMBER)
    adopted = {"plan": replace(proposal.plan, steps=(replace(step, decided=()),))}
    keeps_values = {"decisions": {MEMBER: replace(UPGRADE, form=step)}}
    rebuilt = {"removals": RemovalSteps(early=(replace(step, id=f"remove/{MEMBER}"),))}
    variants = [adopted, keeps_values, adopted | keeps_values, rebuilt]
    assert [list_reasons(replace(proposal, **variant)) for variant in variants] == [[DIFFERS], [DIFFERS], [], []]


def test_only_a_complete_deployment_tells_what_the_volumes_have():
    proposal = deploy(BESU).propose(BESU, "read")
    assert list(index_completed_releases(proposal).values()) == select_releases(proposal.former_steps)
    assert index_completed_releases(with_record(proposal, is_complete=False)) == {}
    assert index_completed_releases(EditableModel().propose(BESU, "read")) == {}


OLD = assume_running(make_preset(PUBLIC))
CURRENT = make_preset(PUBLIC, ("defaults", 2026))


def add_volumes(model):
    for name, namespace, kind in [
        ("node", "alpha-bes", "hostPath"),
        ("share", "alpha-bes", "nfs"),
        ("disk", "alpha-bes", "csi"),
        ("namesake", "beta-bes", "hostPath"),
    ]:
        model.put(
            "east", "PersistentVolume", name, spec={"claimRef": {"namespace": namespace}, kind: {"path": f"/{name}"}}
        )
    return model


def list_warnings(model, preset):
    return [(notice.cluster, notice.text) for notice in warn_about_root_owned_volumes(model.propose(preset, "read"))]


def test_nodes_that_stop_running_as_root_get_a_warning_about_volumes_that_keep_their_owner():
    assert list_warnings(add_volumes(deploy(OLD)), CURRENT) == [
        (
            "east",
            "The nodes in cluster east will stop running as root, but Kubernetes does not change the owner of the files in "
            "/node, /share. If a node fails with 'permission denied', run `chown -R 1000:1000` on its directory.",
        )
    ]


def test_there_is_no_warning_if_the_user_stays_the_same_or_the_volumes_cannot_be_read():
    forbidden = deploy(OLD)
    forbidden.failures["east", "PersistentVolume"] = FORBIDDEN
    cases = [(deploy(OLD), OLD), (deploy(CURRENT), CURRENT), (EditableModel(), CURRENT), (forbidden, CURRENT)]
    assert [list_warnings(add_volumes(model), preset) for model, preset in cases] == [[]] * 4


def test_a_claim_leads_to_the_pod_that_mounts_it():
    steps = plan_network(make_fabric(("organizations.0.fabric.console", True))).steps
    peer = find_step(steps, "east/alpha-net/peer0")
    (console,) = filter(list_rendered_claims, select_releases(steps))
    (claim,) = list_rendered_claims(console)

    mounted = [one.get("persistentVolumeClaim") for one in find_planned_pod(console, claim.name)["volumes"]]
    assert {"claimName": claim.name} in mounted
    assert find_planned_pod(peer, "data-fabric-peernode-peer0-0")["containers"]
    assert find_planned_pod(peer, claim.name) == find_planned_pod(console, "other") == {}


def test_only_a_missing_pull_secret_is_created():
    registry = {"server": "registry.example.test", "username": {"env": "USER"}, "password": {"env": "PASSWORD"}}
    preset = make_fabric(("registry", registry), ("organizations.1.fabric.ca_admin", {"env": "ADMIN"}))
    model = EditableModel()
    model.put("east", "Secret", preset.registry.pull_secret, "alpha-net")

    def list_missing(network, name):
        steps = model.evaluate(lambda running: list_missing_pull_secrets(running, network, name), network)
        return [step.name for step in steps]

    assert list_missing(preset, "beta") == [preset.registry.pull_secret]
    assert list_missing(preset, "alpha") == list_missing(make_fabric(), "beta") == []
