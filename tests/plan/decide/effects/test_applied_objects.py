"""Which objects a deployment changes. An object that is missing from this list would change without being announced."""

from dataclasses import fields, replace

import pytest

from bevel_tui.charts.located_chart import LocatedChart
from bevel_tui.plan.decide.decision import Decision, OrderersWithLostBlocks, ReturningNodes
from bevel_tui.plan.decide.effects.applied_objects import list_applied_changes
from bevel_tui.plan.decide.effects.object_change import ObjectChange, order_by_cluster, replaces_pods
from bevel_tui.plan.decide.obsolete_releases import PREFIX, RemovalSteps
from bevel_tui.plan.decide.repair_table import RERUN_JOB, RESTORE, TAKE_OVER
from bevel_tui.plan.decide.steps.secret_variables import STAMP_VARIABLE, stamp_secret
from bevel_tui.platforms.common.pod_policy import extend_policy, read_policy
from bevel_tui.records.errors import BevelError, Code
from bevel_tui.records.labels import ENV_STAMP
from bevel_tui.records.network import IgnoredField
from bevel_tui.records.objects import KubeObject, Workload
from bevel_tui.records.steps import HandoffStep, ObjectRef, SecretStep
from tests.laws.cluster_model import plan_network
from tests.plan.decide.effects.plain_objects import (
    NAMESPACE,
    make_change,
    make_first_pod,
    make_object,
    make_policy,
    make_stateful_set,
)
from tests.plan.decide.effects.release_model import (
    ONE_VALIDATOR,
    ReleaseModel,
    find_step,
    make_preset,
    read_last_deployment,
)

NODE = "besu-node-validator-1"
OLD = make_stateful_set(NODE)
NEW = make_stateful_set(NODE, "node:2")
NODE_REF = KubeObject(OLD).ref
SETTINGS = make_object("ConfigMap", "settings", data={"level": "info"})
FLAGS = [field for field in fields(ObjectChange) if isinstance(field.default, bool | str)]


def outline(changes):
    """Return each object's name, its image before and after the change, and the flags that differ from their defaults."""

    def describe(obj):
        return None if obj is None else next((one.image for one in Workload(obj).pod_spec.containers), "exists")

    def list_flags(change):
        return {flag.name: getattr(change, flag.name) for flag in FLAGS if getattr(change, flag.name) != flag.default}

    return [
        (change.ref.name, describe(change.before), describe(change.after), list_flags(change)) for change in changes
    ]


@pytest.fixture
def step():
    return find_step(make_preset(), "east/alpha-bes/validator-1")


@pytest.fixture
def model(step):
    model = ReleaseModel()
    model.install(step, OLD)
    return model


def apply(model, step, decision=None, *others, decisions=None, **fields):
    decisions = {step.id: decision or model.choose(step), **(decisions or {})}
    return list_applied_changes(model.make_proposal(make_preset(), [step, *others], decisions=decisions, **fields))


def test_changes_follow_the_presets_order_of_clusters():
    changes = [make_change(OLD, NEW, cluster=cluster) for cluster in ("gone", "west", "east")]
    ordered = order_by_cluster(changes, make_preset(ONE_VALIDATOR, ONE_VALIDATOR))
    assert [change.cluster for change in ordered] == ["east", "west", "gone"]


# ---------------------------------------------------------------- upgrades


@pytest.mark.parametrize("action", ["none", "refuse"])
def test_a_release_that_stays_is_not_rendered(model, step, action):
    model.forbid("Pod")
    model.remove("StatefulSet")
    drift = model.choose(step).drift
    assert apply(model, step, model.choose(step, action, drift=drift)) == []
    assert model.rendered == []


def test_a_release_that_is_rebuilt_is_not_compared_with_its_old_objects(model, step):
    assert apply(model, step, removals=RemovalSteps(early=(replace(step, id=PREFIX + step.id),))) == []


def test_an_upgrade_lists_changed_new_and_dropped_objects(model, step):
    claim = make_object("PersistentVolumeClaim", "data")
    kept = make_object("Secret", "kept", annotations={"helm.sh/resource-policy": "keep"})
    monitor = {**make_object("ServiceMonitor", "metrics"), "apiVersion": "monitoring.coreos.com/v1"}
    model.install(step, OLD, claim, kept, monitor)
    model.charts[step.id] = [NEW, SETTINGS, make_object("Job", "hook")]
    assert outline(apply(model, step)) == [
        (NODE, "node:1", "node:2", {}),
        ("settings", None, "exists", {}),
        ("data", "exists", None, {"is_data": True}),
        ("kept", "exists", "exists", {}),
    ]
    assert len(model.rendered) == 1


@pytest.mark.parametrize(
    ("status", "decided", "flags"),
    [
        pytest.param("deployed", {}, {"has_same_template": True}, id="applied"),
        pytest.param("failed", {}, {}, id="partly applied"),
        pytest.param("deployed", {"repair": TAKE_OVER}, {"has_same_template": True}, id="repaired in place"),
        pytest.param("failed", {"repair": RERUN_JOB}, {"deletes_pods": True}, id="reinstalled"),
        pytest.param("failed", {"stale_workloads": (NODE_REF,)}, {"deletes_pods": True}, id="stale"),
    ],
)
def test_an_unchanged_manifest_keeps_the_pods_unless_they_must_go(model, step, status, decided, flags):
    model.install(step, OLD, status=status)
    assert outline(apply(model, step, model.choose(step, **decided))) == [(NODE, "node:1", "node:1", flags)]


@pytest.mark.parametrize(
    ("size", "repair", "is_recreated"),
    [("1Gi", None, False), ("2Gi", None, True), ("1Gi", RERUN_JOB, True)],
    ids=["patched", "expanded", "reinstalled"],
)
def test_a_recreated_workload_loses_what_others_have_added(model, step, size, repair, is_recreated):
    annotations = {"kubectl.kubernetes.io/restartedAt": "then"}
    model.edit(step, make_stateful_set(NODE, pod_annotations=annotations))
    model.charts[step.id] = [make_stateful_set(NODE, size=size)]
    (change,) = apply(model, step, model.choose(step, repair=repair))
    assert Workload(change.after).template.annotations == ({} if is_recreated else annotations)
    assert replaces_pods(change) is is_recreated


@pytest.mark.parametrize(
    ("decided", "variables"),
    [
        pytest.param({}, {}, id="undone"),
        pytest.param({"drift": None}, {"PEERS": "40"}, id="not compared"),
    ],
)
def test_an_upgrade_removes_a_variable_that_was_added_by_hand(model, step, decided, variables):
    model.install(step, SETTINGS, OLD)
    added = {'k:{"name":"node"}': {"f:env": {'k:{"name":"PEERS"}': {".": {}, "f:value": {}}}}}
    owned = {"f:spec": {"f:template": {"f:spec": {"f:containers": added}}}}
    model.edit(step, make_stateful_set(NODE, env={"PEERS": "40"}), owned)
    _, change = apply(model, step, model.choose(step, **decided))
    (container,) = Workload(change.after).pod_spec.containers
    assert {variable["name"]: variable["value"] for variable in container.parts("env")} == variables
    assert [field.path[-1] for field in change.manual] == ["[PEERS]"]


@pytest.mark.parametrize(
    ("field", "image"), [("spec.template.spec.containers[*].image", "node:2"), ("spec.replicas", "node:1")]
)
def test_an_upgrade_keeps_only_the_ignored_manual_values(model, step, field, image):
    model.edit(step, NEW)
    decision = model.choose(step, ignored=[IgnoredField(kind="StatefulSet", field=field)])
    assert outline(apply(model, step, decision)) == [(NODE, "node:2", image, {"has_same_template": True})]


@pytest.mark.parametrize(
    ("has_pod", "wanted", "expected"),
    [
        pytest.param(False, OLD, ("node:1", {}), id="without pods"),
        pytest.param(True, NEW, ("node:2", {"adopts_pods": True}), id="pods with another template"),
        pytest.param(True, OLD, ("node:1", {"adopts_pods": True, "is_certain": False}), id="pods that may match"),
    ],
)
def test_an_upgrade_recreates_a_deleted_workload(model, step, has_pod, wanted, expected):
    model.remove("StatefulSet")
    model.add(make_first_pod(NODE if has_pod else "other"))
    model.charts[step.id] = [wanted]
    changes = apply(model, step)
    assert outline(changes) == [(NODE, None, *expected)]
    assert changes[0].is_deleted_manually


def test_an_object_that_helm_never_created_was_not_deleted_by_hand(model, step):
    model.install(step, OLD, SETTINGS, status="failed")
    model.remove("ConfigMap")
    assert [change.installed for change in apply(model, step)] == [OLD, None]


@pytest.mark.parametrize("decided", [{}, {"repair": RESTORE}], ids=["upgrade", "restoration"])
def test_only_a_missing_workload_needs_the_permission_to_list_pods(model, step, decided):
    model.install(step, SETTINGS)
    model.remove("ConfigMap")
    model.forbid("Pod")
    assert outline(apply(model, step, model.choose(step, **decided))) == [("settings", None, "exists", {})]


def test_the_manifest_stands_in_for_an_object_that_may_not_be_read(model, step):
    model.forbid("StatefulSet")
    model.charts[step.id] = [NEW]
    assert outline(apply(model, step)) == [(NODE, "node:1", "node:2", {"gap": "unreadable"})]


@pytest.mark.parametrize(
    "chart", [None, BevelError(Code.CHART_RENDER, "It is broken.")], ids=["value unknown", "broken"]
)
def test_the_pods_of_a_chart_that_cannot_be_rendered_may_restart(model, step, chart):
    model.charts[step.id] = chart
    flags = {"has_same_template": True, "deletes_pods": True, "is_certain": False, "gap": "unrendered"}
    assert outline(apply(model, step)) == [(NODE, "node:1", "node:1", flags)]


@pytest.mark.parametrize(
    ("policies", "is_readable", "is_first"),
    [([], True, True), ([make_policy(80, name="other")], True, False), ([], False, False)],
    ids=["none", "another", "unknown"],
)
def test_a_new_policy_is_the_first_only_if_the_namespace_is_known_to_have_none(
    model, step, policies, is_readable, is_first
):
    model.add(*policies)
    if not is_readable:
        model.forbid("NetworkPolicy")
    model.charts[step.id] = [make_policy(8545), SETTINGS, OLD]
    assert [change.is_first_policy for change in apply(model, step)] == [is_first, False, False]


# ---------------------------------------------------------------- restorations


def test_a_restoration_changes_only_what_has_drifted_is_stale_or_was_added(model, step):
    stale, extra = make_stateful_set("stale"), make_object("ConfigMap", "extra")
    model.install(step, OLD, SETTINGS, stale)
    model.edit(step, NEW)
    model.add(extra)
    refs = {"stale_workloads": (KubeObject(stale).ref,), "extra_objects": (KubeObject(extra).ref,)}
    assert outline(apply(model, step, model.choose(step, "repair", repair=RESTORE, **refs))) == [
        (NODE, "node:2", "node:1", {}),
        ("stale", "node:1", "node:1", {"deletes_pods": True}),
        ("extra", "exists", None, {}),
    ]
    assert model.rendered == []


@pytest.mark.parametrize(("owner", "flags"), [(NODE, {"adopts_pods": True, "is_certain": False}), ("other", {})])
def test_a_restored_workload_may_replace_the_pods_that_outlived_it(model, step, owner, flags):
    model.remove("StatefulSet")
    model.add(make_first_pod(owner))
    assert outline(apply(model, step, model.choose(step, "repair", repair=RESTORE))) == [(NODE, None, "node:1", flags)]


def test_a_restoration_without_drift_changes_nothing(model, step):
    assert apply(model, step, model.choose(step, "repair", repair=RESTORE, drift=None)) == []


# ---------------------------------------------------------------- handoff files

WAITING = {"ready": False, "located": LocatedChart("sha256:1", "memory", "1"), "files": None}


def make_handoff(step, path="ca.crt", **fields):
    source = ObjectRef("v1", "ConfigMap", "besu-genesis", NAMESPACE)
    handoff = HandoffStep(
        id=f"handoff/{path}",
        cluster="east",
        source=source,
        target_cluster="east",
        target_step=step.id,
        target_file=path,
    )
    return replace(handoff, **fields)


def render_with_checksum(files, image="node:1"):
    return [
        SETTINGS,
        make_stateful_set(NODE, image, pod_annotations={"checksum": f"of {files.get('ca.crt', b'').hex()}"}),
    ]


def list_rendered_files(model):
    return [dict(question.files) for question in model.rendered]


@pytest.mark.parametrize(
    ("action", "image", "expected"),
    [
        pytest.param("none", "node:1", [False, False], id="only the file may change"),
        pytest.param("upgrade", "node:1", [True, False], id="the upgrade keeps the pods"),
        pytest.param("upgrade", "node:2", [True, True], id="the upgrade replaces the pods anyway"),
    ],
)
def test_pods_that_depend_on_an_unknown_file_may_restart(model, step, action, image, expected):
    model.install(step, *render_with_checksum({}))
    model.charts[step.id] = lambda files: render_with_checksum(files, image)
    changes = apply(model, step, model.choose(step, action, **WAITING), make_handoff(step))
    assert [replaces_pods(change) for change in changes] == [False, True]
    assert [change.is_certain for change in changes] == expected


def test_a_release_that_waits_is_compared_without_being_restored(model, step):
    model.edit(step, make_stateful_set(NODE, replicas=2))
    decision = model.choose(step, "none", drift=model.choose(step).drift, **WAITING)
    flags = {"has_same_template": True, "is_certain": False}
    assert outline(apply(model, step, decision)) == [(NODE, "node:1", "node:1", flags)]


def test_only_the_releases_own_following_files_count_as_unknown(model, step):
    handoffs = [
        make_handoff(step),
        make_handoff(step, "other.crt", target_step="other"),
        make_handoff(step, "genesis.json", policy="frozen"),
        make_handoff(step, None),
    ]
    apply(model, step, model.choose(step, files=None), *handoffs)
    assert list_rendered_files(model) == [{}, {"ca.crt": b"\n"}]


@pytest.mark.parametrize(("source_action", "is_pending"), [("none", False), ("install", True)])
def test_a_known_file_is_pending_if_the_run_changes_its_source(model, step, source_action, is_pending):
    source = find_step(make_preset(), "east/alpha-bes/genesis")
    decision = model.choose(step, files={"ca.crt": b"ca", "known": b"a"})
    apply(model, step, decision, source, make_handoff(step), decisions={source.id: Decision(source_action, "")})
    altered = [{"ca.crt": b"ca\n", "known": b"a"}] * is_pending
    assert list_rendered_files(model) == [{"ca.crt": b"ca", "known": b"a"}, *altered]


@pytest.mark.parametrize(("is_damaged", "kept"), [(False, {"genesis.json": b"first"}), (True, {})])
def test_an_upgrade_keeps_the_frozen_files_of_the_installed_release(model, step, is_damaged, kept):
    step = replace(step, files=("genesis.json", "ca.crt", "new.json"))
    model.install(step, OLD, files={"genesis.json": b"first", "ca.crt": b"old", "README.md": b"text"})
    if is_damaged:
        model.damage_record(step)
    apply(model, step, model.choose(step, files={"ca.crt": b"new"}))
    assert list_rendered_files(model) == [{"ca.crt": b"new", **kept}]


# ---------------------------------------------------------------- values

VARIABLES = make_object("Secret", "variables", data={"WORD": "a"})


def add_secret_variable(step):
    variable = {"name": "WORD", "valueFrom": {"secretKeyRef": {"name": "variables", "key": "WORD"}}}
    values = extend_policy(step.values, variables={"node": [variable]})
    return replace(step, values=values, env_secret=KubeObject(VARIABLES).ref)


@pytest.mark.parametrize(
    ("installed", "rendered"),
    [(stamp_secret(VARIABLES), stamp_secret(VARIABLES)), ("older", "new")],
    ids=["same", "changed"],
)
def test_an_upgrade_has_another_stamp_only_if_the_secret_variables_change(model, step, installed, rendered):
    model.install(step, OLD, labels={ENV_STAMP: installed})
    model.add(VARIABLES)
    apply(model, add_secret_variable(step))
    (upgrade,) = model.rendered
    assert read_policy(upgrade.step.values)["variables"]["node"][1:] == [{"name": STAMP_VARIABLE, "value": rendered}]


def test_a_release_with_retained_values_is_rendered_as_it_is(model, step):
    step = add_secret_variable(step)
    form = replace(step, values={**step.values, "retained": True})
    apply(model, step, model.choose(step, form=form))
    assert [upgrade.step for upgrade in model.rendered] == [form]


# ---------------------------------------------------------------- Secrets that steps write

LOGIN = make_object("Secret", "login", data={"word": "old"})
FIRST_POD = ObjectRef("v1", "Pod", f"{NODE}-0", NAMESPACE)
RESTART = (NODE, "node:1", "node:1", {"deletes_pods": True})


def write(model, step, writer, action="update"):
    return apply(model, step, model.choose(step, "none"), writer, decisions={writer.id: Decision(action, "")})


def make_secret_step(**fields):
    return SecretStep(id="login", cluster="east", namespace=NAMESPACE, name="login", data=(("word", "new"),), **fields)


@pytest.mark.parametrize(
    ("reader", "restarts"),
    [(None, []), (FIRST_POD, [RESTART]), (replace(FIRST_POD, name="other-0"), [])],
    ids=["no reader", "the node", "another pod"],
)
def test_an_overwritten_secret_restarts_the_pod_that_reads_it(model, step, reader, restarts):
    model.add(LOGIN)
    secret, *others = write(model, step, make_secret_step(applied_by=reader))
    assert secret == replace(make_change(LOGIN, LOGIN, step_id="login"), after={"data": {"word": "new"}})
    assert outline(others) == restarts


@pytest.mark.parametrize(("existing", "action"), [([], "create"), ([LOGIN], "none")], ids=["new", "unchanged"])
def test_a_secret_that_is_not_overwritten_changes_nothing(model, step, existing, action):
    model.add(*existing)
    assert write(model, step, make_secret_step(applied_by=FIRST_POD), action) == []


@pytest.mark.parametrize(("existing", "expected"), [([], [RESTART]), ([LOGIN], [])], ids=["lost", "extended"])
def test_only_passwords_that_are_generated_anew_restart_their_pod(model, step, existing, expected):
    model.add(*existing)
    passwords = find_step(make_preset(), "east/alpha-bes/secret/bevel-rpc-token")
    assert outline(write(model, step, replace(passwords, name="login", applied_by=FIRST_POD))) == expected


@pytest.mark.parametrize(
    ("target", "exists", "expected"),
    [
        pytest.param(LOGIN, True, [("login", "exists", "exists", {"is_certain": False})], id="existing Secret"),
        pytest.param(LOGIN, False, [], id="new Secret"),
        pytest.param(SETTINGS, True, [], id="ConfigMap"),
    ],
)
def test_a_handoff_may_overwrite_a_secret(model, step, target, exists, expected):
    model.add(*[target] * exists)
    assert outline(write(model, step, make_handoff(step, None, target_object=KubeObject(target).ref))) == expected


def test_this_operators_other_voters_restart_before_one_without_blocks_rejoins(model, step):
    others = (step, replace(step, id="foreign", managed=False))
    returning = ReturningNodes(forgetful=OrderersWithLostBlocks((), others, ()))
    assert outline(apply(model, step, model.choose(step, "none"), returning=returning)) == [RESTART]


# ---------------------------------------------------------------- releases that are not installed

ROUTES = "east/alpha-bes/validator-1-haproxy"


def install(model, step_id, network=None, *, former=None, last=None, **fields):
    """Return the changes of a run that installs one release of a network that has been deployed before."""
    network = network or make_preset()
    steps = plan_network(network).steps
    decisions = {step.id: Decision("none", "") for step in steps}
    for step in steps:
        if step.id.endswith("/validator-1") or step.id in (step_id, "east/alpha-bes/genesis"):
            decisions[step.id] = model.choose(step, "install" if step.id == step_id else "none")
    last = last or read_last_deployment(former or network)
    return list_applied_changes(model.make_proposal(network, decisions=decisions, last=last, **fields))


def list_states(changes):
    return {(change.before is not None, change.is_deleted_manually) for change in changes}


def test_the_first_deployment_announces_no_access(step):
    assert apply(ReleaseModel(), step, Decision("install", "")) == []


def test_a_resumed_release_is_compared_with_its_last_plan():
    (change,) = install(ReleaseModel(), "east/alpha-bes/validator-1")
    assert change.place == f"east/alpha-bes/Service/{NODE}"
    assert (change.before, change.installed) == (change.after, None)


def test_routes_that_are_missing_beside_a_node_were_deleted_by_hand(model):
    changes = install(model, ROUTES)
    assert [change.ref.name for change in changes] == ["validator-1-rpc", "validator-1-ws", "validator-1-p2p"]
    assert list_states(changes) == {(False, True)}


def test_routes_that_an_unfinished_deployment_left_out_were_not_deleted_by_hand(model):
    last = read_last_deployment(make_preset(), is_complete=False)
    assert list_states(install(model, ROUTES, last=last)) == {(True, False)}


def test_a_release_without_nodes_does_not_make_an_organization_run():
    model = ReleaseModel()
    model.install(find_step(make_preset(), "east/alpha-bes/genesis"))
    assert list_states(install(model, ROUTES)) == {(True, False)}


def test_rebuilt_routes_were_not_deleted_by_hand(model):
    routes = find_step(make_preset(), ROUTES)
    model.install(routes)
    removals = RemovalSteps(early=(replace(routes, id=PREFIX + ROUTES),))
    assert list_states(install(model, ROUTES, removals=removals)) == {(True, False)}


def test_a_missing_gateway_is_compared_with_its_last_plan(model):
    former = make_preset(exposure={"source_ranges": ["10.0.0.0/8"]})
    (change,) = install(model, "east/gateway", former=former)
    ranges = [KubeObject(obj).spec.texts("loadBalancerSourceRanges") for obj in (change.before, change.after)]
    assert ranges == [("10.0.0.0/8",), ()]


@pytest.mark.parametrize(("gateway", "service"), [("ambassador", "emissary-ingress"), ("none", "")])
def test_a_new_gateway_is_compared_with_the_one_that_it_replaces(model, gateway, service):
    (change,) = install(model, "east/gateway", former=make_preset(gateway=gateway))
    assert (KubeObject(change.before).name, change.ref.name) == (service, "haproxy-ingress")


def test_a_network_that_drops_its_gateway_compares_each_service_with_itself():
    (change,) = install(ReleaseModel(), "east/alpha-bes/validator-1", make_preset(gateway="none"), former=make_preset())
    assert KubeObject(change.before).name == NODE


def test_a_chart_that_this_version_does_not_know_is_not_compared(step):
    unknown = replace(step, chart="unknown")
    assert apply(ReleaseModel(), unknown, Decision("install", ""), last=read_last_deployment(make_preset())) == []
