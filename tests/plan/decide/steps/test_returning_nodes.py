"""The order in which voters return without their data, and what a rewind or a surviving leader adds to that.

The network has five orderers: one of alpha, three of beta and one of gamma.
"""

from __future__ import annotations

from dataclasses import replace

from bevel_tui.plan.decide.decision import NOTHING, Decision, ReturningNodes
from bevel_tui.plan.decide.recovery.ledger_copies import CATCHING_UP, REWOUND_TO
from bevel_tui.plan.decide.repair_table import RESTORE
from bevel_tui.plan.decide.steps.returning_nodes import is_rewinding, plan_returns
from bevel_tui.plan.observed import fingerprints
from bevel_tui.plan.observed.step_questions import LastLogLines
from bevel_tui.plan.step_queries import list_rendered
from bevel_tui.records.labels import RESTORED
from tests.plan.decide.steps.step_scenes import (
    EARLIER,
    JOB,
    LATER,
    NOON,
    UPGRADE,
    WORKLOAD,
    Scene,
    cases,
    locate,
    locate_record,
    make_object,
    make_release,
)

ALPHA, GAMMA = "east/alpha-net/orderer1", "south/gamma-net/orderer-gamma-1"
BETA_1, BETA_2, BETA_3 = BETAS = tuple(f"west/beta-net/orderer-beta-{number}" for number in (1, 2, 3))
ORDERERS = (ALPHA, *BETAS, GAMMA)
PEER = "east/alpha-net/peer0"
LOST_BLOCKS = ("starting", "panic: tocommit(7) is out of range [lastIndex(0)]")


class OrdererScene(Scene):
    """All nodes are running on the volumes that a complete deployment has marked."""

    def __init__(self):
        super().__init__("five-orderers")
        self.model.height = 9
        self.model.figures = {"has_leader": True}
        self.replies[LastLogLines] = lambda _: ("starting",)
        marked = {"annotations": {fingerprints.ANNOTATION: fingerprints.format_mark("trade", {})}}
        for cluster, workload, claim in map(self.locate_node, (*ORDERERS, PEER)):
            self.put(make_object(workload), make_object(claim, marked), cluster=cluster)

    def locate_node(self, step_id):
        step = self.step(step_id)
        (workload,) = list_rendered(step, "StatefulSet")
        return step.cluster, workload, locate("PersistentVolumeClaim", f"data-{workload.name}-0", step.namespace)

    def stop(self, *step_ids):
        for step_id in step_ids:
            cluster, workload, _ = self.locate_node(step_id)
            self.delete(workload, locate_record(self.step(step_id)), cluster=cluster)

    def lose(self, *step_ids):
        self.stop(*step_ids)
        for cluster, _, claim in map(self.locate_node, step_ids):
            self.delete(claim, cluster=cluster)

    def restore(self, *step_ids):
        self.stop(*step_ids)
        for step_id in step_ids:
            self.mark(step_id, RESTORED)

    def crash(self, *step_ids):
        for cluster, workload, _ in map(self.locate_node, step_ids):
            self.change(workload, "status.readyReplicas", 0, cluster=cluster)

    def mark(self, step_id, annotation, time=NOON):
        cluster, _, claim = self.locate_node(step_id)
        self.annotate(claim, annotation, time, cluster=cluster)

    def plan(self, *steps, **options):
        return plan_returns(self.propose(*steps, **options)).returning


def list_ids(steps):
    return [step.id for step in steps]


def summarize_reset(returning):
    reset = returning.forgetful
    return reset and (list_ids(reset.returning), list_ids(reset.crashed))


def test_a_network_with_all_its_data_needs_nothing():
    assert OrdererScene().plan() == ReturningNodes()
    assert plan_returns(Scene().propose()).returning == ReturningNodes()


@cases(
    ("crashed", "stopped", "lines", "expected"),
    {
        "it has lost blocks": ([GAMMA], [], LOST_BLOCKS, ([GAMMA], [GAMMA])),
        "it is down for another reason": ([GAMMA], [], ("starting",), None),
        "an old log of a ready node": ([], [], LOST_BLOCKS, None),
        "it has no release": ([], [GAMMA], LOST_BLOCKS, ([GAMMA], [])),
        "one of each": ([ALPHA], [GAMMA], LOST_BLOCKS, ([ALPHA, GAMMA], [ALPHA])),
        "a majority resumes": ([ALPHA], [BETA_3, GAMMA], LOST_BLOCKS, ([ALPHA], [ALPHA])),
        "the leader has lost its majority": (BETAS, [], LOST_BLOCKS, None),
    },
)
def test_a_surviving_leader_is_reset_for_orderers_that_have_lost_blocks(crashed, stopped, lines, expected):
    scene = OrdererScene()
    scene.crash(*crashed, PEER)
    scene.stop(*stopped)
    scene.replies[LastLogLines] = lambda _: lines
    assert summarize_reset(scene.plan()) == expected


def test_half_of_the_orderers_keep_no_leader():
    scene = OrdererScene()
    scene.replies[LastLogLines] = lambda _: LOST_BLOCKS
    four = [scene.step(step_id) for step_id in ORDERERS[:4]]
    scene.crash(ALPHA, GAMMA)
    scene.stop(BETA_3)
    assert summarize_reset(scene.plan(former=four)) == ([ALPHA], [ALPHA])
    scene.crash(BETA_2)
    assert summarize_reset(scene.plan(former=four)) is None


def test_another_operators_orderer_is_not_examined():
    scene = OrdererScene()
    scene.stop(GAMMA)
    assert (
        scene.plan(*(replace(scene.step(step_id), managed=step_id != GAMMA) for step_id in ORDERERS)).forgetful is None
    )


def test_a_newcomers_orderer_has_only_lost_blocks_if_it_has_a_volume():
    scene = OrdererScene()
    scene.record = None
    scene.stop(ALPHA)
    scene.lose(GAMMA)
    assert summarize_reset(scene.plan()) == ([ALPHA, GAMMA], [])
    for cluster in ("east", "west", "south"):
        scene.model.delete_records(cluster)
    assert summarize_reset(scene.plan()) == ([ALPHA], [])


def test_an_interrupted_recovery_continues_from_the_oldest_backup_of_the_present_voters():
    scene = OrdererScene()
    scene.mark(ALPHA, REWOUND_TO, EARLIER)
    scene.mark(BETA_1, REWOUND_TO, LATER)
    scene.mark(BETA_2, REWOUND_TO, NOON)
    scene.mark(GAMMA, CATCHING_UP)
    scene.mark(PEER, CATCHING_UP)
    scene.put(
        make_object(locate("PersistentVolumeClaim", "log-fabric-orderernode-orderer-gamma-1-0", "gamma-net")),
        cluster="south",
    )
    returning = scene.plan(left_alone=("alpha",))
    assert (returning.rewound_to, list_ids(returning.catching_up)) == (NOON, [GAMMA, BETA_1, BETA_2])
    assert is_rewinding(scene.propose())


APPROVAL = make_release("approve", JOB, locate("Job", "older"), chart="fabric-chaincode-approve")


@cases(
    ("step", "decision", "backup", "options", "is_undone"),
    {
        "it ran at the time of the backup": (APPROVAL, NOTHING, NOON, {}, True),
        "it is only restored": (APPROVAL, Decision("repair", "", repair=RESTORE), NOON, {}, True),
        "the backup has its result": (APPROVAL, NOTHING, LATER, {}, False),
        "no rewind": (APPROVAL, NOTHING, "", {}, False),
        "it runs anyway": (APPROVAL, UPGRADE, NOON, {}, False),
        "it wrote nothing to the ledger": (replace(APPROVAL, chart="other"), NOTHING, NOON, {}, False),
        "left out": (APPROVAL, NOTHING, NOON, {"left_alone": ("alpha",)}, False),
        "its volume is lost": (replace(APPROVAL, stores_in=(WORKLOAD,)), NOTHING, "", {}, True),
    },
)
def test_a_job_whose_result_is_gone_runs_again(step, decision, backup, options, is_undone):
    scene = OrdererScene()
    scene.mark(GAMMA, REWOUND_TO, backup)
    scene.install(step)
    scene.change(locate("Job", "older"), "status.completionTime", EARLIER)
    additions = plan_returns(scene.propose(scene.step(GAMMA), step, decisions={step.id: decision}, **options))
    assert additions.returning.lost.jobs == ({step.id: ("job", "older")} if is_undone else {})
    assert additions.decisions == {step.id: replace(decision, ready=False) if is_undone else decision}


BETAS_JOIN, GAMMAS_JOIN = "west/beta-net/allchannel", "south/gamma-net/allchannel"


@cases(
    ("lost", "restored", "stopped", "expected"),
    {
        "one Job joins them all": (BETAS, [], [], {BETAS_JOIN: (("orderer-beta-1",), [])}),
        "another Job joins one first": (
            [BETA_2, BETA_3, GAMMA],
            [],
            [BETA_1],
            {BETAS_JOIN: ((), [BETA_1, GAMMAS_JOIN])},
        ),
        "restored orderers start with their releases": (
            [],
            BETAS,
            [ALPHA],
            {BETA_2: ((), [ALPHA, BETA_1]), BETA_3: ((), [ALPHA, BETA_1])},
        ),
    },
)
def test_returning_voters_that_would_be_a_majority_wait_for_the_steps_that_start_the_others(
    lost, restored, stopped, expected
):
    scene = OrdererScene()
    scene.lose(*lost)
    scene.restore(*restored)
    scene.stop(*stopped)
    returning = scene.plan()
    waits = {key: (wait.joins_first, list_ids(returning.after[key])) for key, (wait,) in returning.waits.items()}
    assert (waits, set(list_ids(returning.catching_up))) == (expected, {*lost, *restored})


def test_a_single_returning_voter_starts_at_once():
    scene = OrdererScene()
    scene.restore(GAMMA)
    returning = scene.plan()
    assert (returning.has_returning_voters, returning.waits, returning.catching_up) == (True, {}, ())
    assert summarize_reset(returning) == ([GAMMA], [])


def test_restoring_all_orderers_rewinds_the_channel():
    scene = OrdererScene()
    scene.restore(*ORDERERS)
    scene.stop(PEER)
    returning = scene.plan()
    assert (returning.rewound_to, set(list_ids(returning.catching_up))) == (NOON, set(ORDERERS))
