"""The actions for namespaces, Secrets, handoffs and DNS records, and the handoff files that a release follows."""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide.absence.stored_handoffs import is_sender_away, is_source_outdated
from bevel_tui.plan.decide.decision import NOTHING, Decision
from bevel_tui.plan.decide.steps.object_actions import (
    decide_after_releases,
    decide_object,
    defer_for_sources,
    find_wanted_data,
    is_deletion_blocked,
    list_terminating,
    read_followed_files,
)
from bevel_tui.plan.observed.step_questions import ImportedSource, ZoneChange
from bevel_tui.records.gateways.external_dns_annotations import ANNOTATIONS
from bevel_tui.records.labels import network_labels
from bevel_tui.records.problem import Problem
from bevel_tui.records.steps import (
    AddressStep,
    ContainerLog,
    DnsStep,
    DnsUpdate,
    KeysStep,
    NamespaceStep,
    Password,
    PasswordsStep,
    SecretStep,
)
from tests.plan.decide.steps.step_scenes import (
    CHART,
    NODE,
    NOON,
    REFUSE,
    SETTINGS,
    TOKEN,
    UPGRADE,
    Scene,
    cases,
    encode,
    locate,
    make_handoff,
    make_object,
    make_release,
)


def create(cause):
    return Decision("create", cause, ready=False)


def update(cause):
    return Decision("update", cause, ready=False)


def make_namespace(name, **fields):
    return NamespaceStep(**{"id": name, "cluster": "east", "namespace": name, **fields})


ABSENT = create("it does not exist")
DIFFERENT = update("its content differs from the preset")
PLACE = {"id": "secret", "cluster": "east", "namespace": "alpha-bes", "name": "token"}
SECRET = SecretStep(**PLACE, data=(("token", TOKEN),))
SECRET_REF = locate("Secret", "token")
COPY = locate("ConfigMap", "copy", "beta-bes")
HANDOFF = make_handoff(SETTINGS, target_object=COPY)
RECEIVER = make_release("receiver", cluster="west", needs=(HANDOFF.id,))
FILE = make_handoff(SETTINGS, id="file", target_step=RECEIVER.id, target_file="files/level")
GATEWAY = AddressStep(id="address", cluster="east", service=locate("Service", "gateway", "edge"))
DNS = DnsStep(id="dns", cluster="east", domain="east.test", address_step="address", mode="external-dns")
ZONE = replace(DNS, mode="rfc2136", update=DnsUpdate("127.0.0.1", "key", "hmac-sha256", TOKEN))


def test_a_namespace_is_created_unless_it_exists_and_stays():
    scene = Scene()
    scene.change(locate("Namespace", "ingress-controller", None), "metadata.deletionTimestamp", NOON)
    decisions = [
        decide_object(scene.propose(), make_namespace(name)) for name in ("alpha-bes", "new", "ingress-controller")
    ]
    assert decisions == [NOTHING, ABSENT, create("it is still being deleted")]
    assert decide_object(scene.propose(), DNS) is None


@cases(
    ("step", "value", "is_ours", "expected"),
    {
        "missing": (SECRET, None, True, ABSENT),
        "equal": (SECRET, "new", True, NOTHING),
        "different": (SECRET, "old", True, DIFFERENT),
        "the user's": (
            SECRET,
            "old",
            False,
            Decision("none", "it exists with different content, and bevel-tui did not create it"),
        ),
        "fixed": (
            replace(SECRET, fixed_reason="the CA has it"),
            "old",
            True,
            Decision("refuse", "its content differs from the preset, but the CA has it", ready=False),
        ),
        "keys": (KeysStep(**PLACE, keys="node"), "old", True, NOTHING),
        "all passwords": (PasswordsStep(**PLACE, passwords=(Password("token"),)), "old", True, NOTHING),
        "one password missing": (
            PasswordsStep(**PLACE, passwords=(Password("token"), Password("admin"))),
            "old",
            True,
            update("it is missing admin"),
        ),
    },
)
def test_a_secret_is_only_rewritten_if_it_is_ours_and_may_change(step, value, is_ours, expected):
    scene = Scene()
    if value:
        metadata = {"labels": network_labels("trade") if is_ours else {}}
        scene.put(make_object(SECRET_REF, metadata, data={"token": encode(value)}))
    assert decide_object(scene.propose(), step) == expected


@cases(
    ("path", "manager", "expected"),
    {
        "written by us": ("data.token", "bevel-tui", NOTHING),
        "data changed by hand": ("data.token", "kubectl", DIFFERENT),
        "annotated by hand": ("metadata.annotations.note", "kubectl", NOTHING),
    },
)
def test_a_repair_only_rewrites_a_secret_whose_data_was_changed_by_hand(path, manager, expected):
    scene = Scene()
    assert decide_object(scene.propose(only_repairs=True), SECRET) == ABSENT
    scene.put(make_object(SECRET_REF, {"labels": network_labels("trade")}, data={"token": encode("old")}))
    scene.change(SECRET_REF, "metadata.labels.team", "ledger", by="a-script")
    scene.change(SECRET_REF, path, encode("other"), by=manager)
    assert decide_object(scene.propose(only_repairs=True), SECRET) == expected


def test_a_repair_adds_a_missing_password():
    scene = Scene()
    scene.put(make_object(SECRET_REF))
    step = PasswordsStep(**PLACE, passwords=(Password("admin"),))
    assert decide_object(scene.propose(only_repairs=True), step) == update("it is missing admin")


def place_copies(source, target):
    scene = Scene()
    if source:
        scene.put(make_object(SETTINGS, data={"level": source}))
    if target:
        scene.put(make_object(COPY, data={"level": target}), cluster="west")
    scene.replies[ImportedSource] = lambda _: None
    return scene


@cases(
    ("fields", "source", "target", "expected"),
    {
        "current": ({}, "info", "info", NOTHING),
        "missing": ({}, "info", None, create("it does not exist there yet")),
        "outdated": ({}, "info", "debug", update("it differs from its source")),
        "no source": ({}, None, "info", update("its source does not exist yet")),
        "frozen": ({"policy": "frozen"}, "info", "debug", NOTHING),
        "from a log": ({"log": ContainerLog("main", "(.*)")}, "info", "debug", NOTHING),
        "no newer bundle": ({"crossing": "import"}, "info", "debug", NOTHING),
        "export": ({"crossing": "export"}, "info", None, None),
        "chart file": ({"target_object": None}, "info", None, None),
        "target not connected": ({"target_cluster": "north"}, "info", None, NOTHING),
    },
)
def test_a_handoffs_object_follows_its_source(fields, source, target, expected):
    step = replace(HANDOFF, **fields)
    assert decide_after_releases(place_copies(source, target).propose(step), {}, step) == expected


def test_a_handoff_is_repeated_if_its_source_will_change():
    proposal = place_copies("info", "info").propose(NODE, HANDOFF)
    assert decide_after_releases(proposal, {NODE.id: UPGRADE}, HANDOFF) == update("its source will change")


@cases(
    ("target", "has_other_copy", "expected"),
    {
        "it has a copy": ("debug", True, NOTHING),
        "nobody has one": (None, False, NOTHING),
        "another receiver has one": (None, True, create("it does not exist there yet")),
    },
)
def test_without_its_sender_a_handoff_only_fills_a_gap(target, has_other_copy, expected):
    scene = place_copies("info", target)
    step = replace(HANDOFF, id="handoff/level/alpha->beta")
    other = replace(HANDOFF, id="handoff/level/alpha->gamma", target_cluster="south")
    if has_other_copy:
        scene.put(make_object(COPY), cluster="south")
    assert decide_after_releases(scene.propose(step, other, silent=["east"]), {}, step) == expected


ADOPTED = replace(RECEIVER, decided=())
SECOND = replace(ADOPTED, id="second")


@cases(
    ("dependants", "decisions", "action"),
    {
        "unchanged adopted release": ([ADOPTED, NODE], {ADOPTED.id: NOTHING}, "none"),
        "it changes": ([ADOPTED], {ADOPTED.id: UPGRADE}, "create"),
        "it is not decided": ([ADOPTED], {}, "create"),
        "not adopted": ([RECEIVER], {RECEIVER.id: NOTHING}, "create"),
        "one of two changes": ([ADOPTED, SECOND], {ADOPTED.id: NOTHING, SECOND.id: UPGRADE}, "create"),
        "not a release": ([replace(SECRET, needs=(HANDOFF.id,))], {SECRET.id: NOTHING}, "create"),
    },
)
def test_unchanged_adopted_releases_need_no_handoff(dependants, decisions, action):
    assert decide_after_releases(Scene().propose(HANDOFF, *dependants), decisions, HANDOFF).action == action


def test_the_wanted_data_comes_from_the_preset_a_source_or_a_bundle():
    scene = place_copies("info", None)
    scene.replies[ImportedSource] = lambda _: make_object(SETTINGS, data={"level": "imported"})
    steps = (SECRET, HANDOFF, replace(HANDOFF, crossing="import"), FILE, NODE)
    wanted = [find_wanted_data(scene.propose(), step) for step in steps]
    assert wanted == [{"token": encode("new")}, {"level": "info"}, {"level": "imported"}, None, None]


def test_a_release_only_follows_its_own_files_with_that_policy():
    others = (
        replace(FILE, id="frozen", policy="frozen", target_file="files/frozen"),
        replace(FILE, id="no file", target_file=None),
        replace(FILE, id="elsewhere", target_step="other", target_file="files/other"),
    )
    proposal = place_copies("info", None).propose(NODE, FILE, *others)
    assert read_followed_files(proposal, RECEIVER) == {"files/level": b"info"}


@cases(("source", "key"), {"no source": (None, "level"), "no such key": ("info", "other")})
def test_the_followed_files_are_unknown_while_one_is_missing(source, key):
    assert read_followed_files(place_copies(source, None).propose(replace(FILE, key=key)), RECEIVER) is None


def test_a_release_keeps_its_installed_file_while_the_sender_is_away():
    scene = place_copies("info", None)
    scene.install(RECEIVER, files={"files/level": b"installed"})
    assert read_followed_files(scene.propose(FILE, RECEIVER, silent=["east"]), RECEIVER) == {
        "files/level": b"installed"
    }


INSTALLED = replace(NOTHING, located=CHART, digest="1")


@cases(
    ("step", "decision", "policy", "source", "is_deferred"),
    {
        "its source changes": (RECEIVER, INSTALLED, "follow", UPGRADE, True),
        "its source stays": (RECEIVER, INSTALLED, "follow", NOTHING, False),
        "frozen": (RECEIVER, INSTALLED, "frozen", UPGRADE, False),
        "upgraded anyway": (RECEIVER, replace(INSTALLED, action="upgrade"), "follow", UPGRADE, False),
        "refused": (RECEIVER, replace(REFUSE, located=CHART), "follow", UPGRADE, False),
        "permanent": (replace(RECEIVER, once=True), INSTALLED, "follow", UPGRADE, False),
        "adopted": (RECEIVER, replace(INSTALLED, form=RECEIVER), "follow", UPGRADE, False),
        "no chart": (RECEIVER, NOTHING, "follow", UPGRADE, False),
    },
)
def test_a_release_is_decided_again_if_a_followed_file_may_change(step, decision, policy, source, is_deferred):
    proposal = Scene().propose(NODE, replace(FILE, policy=policy), step)
    expected = replace(decision, ready=False, digest=None) if is_deferred else decision
    assert defer_for_sources(proposal, step, decision, {NODE.id: source}) == expected


UNNAMED = update("Service edge/gateway is missing the names *.east.test for external-dns")


@cases(
    ("step", "names", "upgraded", "expected"),
    {
        "announced": (DNS, "*.east.test", None, NOTHING),
        "other names": (DNS, "*.west.test", None, UNNAMED),
        "Helm upgrades the gateway": (DNS, "*.west.test", "edge", NOTHING),
        "Helm upgrades something else": (DNS, "*.west.test", "alpha-bes", UNNAMED),
        "Helm will create the Service": (DNS, None, None, NOTHING),
        "the user's Service is missing": (replace(DNS, annotate=True), None, None, UNNAMED),
        "manual records": (replace(DNS, mode="manual"), "*.west.test", None, None),
    },
)
def test_the_gateways_service_must_name_the_domain_for_external_dns(step, names, upgraded, expected):
    scene = Scene()
    if names:
        scene.put(make_object(GATEWAY.service, {"annotations": dict.fromkeys(ANNOTATIONS, names)}))
    releases = [make_release("release", namespace=namespace) for namespace in ("edge", "alpha-bes")]
    decisions = {release.id: UPGRADE for release in releases if release.namespace == upgraded}
    assert decide_after_releases(scene.propose(*releases, GATEWAY, step), decisions, step) == expected


@cases(
    ("change", "expected"),
    {
        "unchanged": (("unchanged", ""), NOTHING),
        "created": (("created", "it gets records"), create("it gets records")),
        "changed": (("changed", "it gets an address"), update("it gets an address")),
        "no response": (Problem("no response"), update("the zone's records could not be checked: no response")),
        "taken": (
            Problem("it is taken", code="dns-taken", is_final=True),
            Decision("refuse", "it is taken [dns-taken]", ready=False),
        ),
    },
)
def test_a_zones_records_are_compared_once_the_gateway_has_an_address(change, expected):
    scene = Scene()
    scene.replies[ZoneChange] = lambda _: change
    waiting = create("Service edge/gateway does not have an address for the DNS records yet")
    assert decide_after_releases(scene.propose(GATEWAY, ZONE), {}, ZONE) == waiting
    scene.put(make_object(GATEWAY.service, status={"loadBalancer": {"ingress": [{"ip": "192.0.2.1"}]}}))
    assert decide_after_releases(scene.propose(GATEWAY, ZONE), {}, ZONE) == expected


def make_finalizers(*names, status="True"):
    message = "Some content has finalizers remaining: " + ", ".join(f"{name} in 1 resource instances" for name in names)
    return {"type": "NamespaceFinalizersRemaining", "status": status, "message": message}


FAILURE = {"type": "NamespaceDeletionDiscoveryFailure", "status": "True"}


@cases(
    ("condition", "expected"),
    {
        "discovery fails": (FAILURE, True),
        "Kubernetes' finalizer": (make_finalizers("kubernetes.io/pvc-protection"), False),
        "a controller's too": (make_finalizers("kubernetes.io/pvc-protection", "example.test/hold"), True),
        "no longer": (make_finalizers("example.test/hold", status="False"), False),
    },
)
def test_a_deletion_is_blocked_if_it_depends_on_another_controller(condition, expected):
    assert is_deletion_blocked({"status": {"conditions": [condition]}}) is expected


def test_a_run_waits_for_its_own_namespaces_that_will_disappear():
    scene = Scene()
    for name, conditions in {"leaving": [], "blocked": [FAILURE], "foreign": []}.items():
        scene.put(
            make_object(locate("Namespace", name, None), {"deletionTimestamp": NOON}, status={"conditions": conditions})
        )
    leaving = make_namespace("leaving")
    others = (make_namespace("blocked"), make_namespace("foreign", managed=False), make_namespace("alpha-bes"))
    assert list_terminating(scene.propose(leaving, *others, make_release("node", namespace="leaving"))) == [leaving]


@cases(
    ("step", "expected"),
    {
        "own handoff": (HANDOFF, True),
        "another operator's": (replace(HANDOFF, managed=False), False),
        "export": (replace(HANDOFF, crossing="export"), False),
        "from a cluster that responds": (replace(HANDOFF, cluster="south"), False),
        "not a handoff": (NODE, False),
    },
)
def test_only_a_handoff_between_own_clusters_is_delivered_without_its_sender(step, expected):
    assert is_sender_away(Scene().propose(silent=["east"]), step) is expected


@cases(
    ("name", "fields", "expected"),
    {
        "missed changes": ("besu-peers", {}, True),
        "up to date": ("besu-peers", {"organization": "gamma"}, False),
        "from a bundle": ("besu-peers", {"crossing": "import"}, False),
        "not a list of peers": ("besu-genesis", {}, False),
    },
)
def test_the_peer_list_of_a_sender_with_pending_changes_is_outdated(name, fields, expected):
    scene = Scene()
    step = make_handoff(locate("ConfigMap", name), **fields)
    scene.record = replace(scene.record, pending={"alpha": (NODE.id,)})
    assert is_source_outdated(scene.propose(), step) is expected
    scene.record = None
    assert not is_source_outdated(scene.propose(), step)
