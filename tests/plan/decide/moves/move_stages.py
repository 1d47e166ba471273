"""The stages of a move of cluster west from context old to context new, for each layout of `move_model`.

In the default layout, the mint's validator stays in cluster east, and the bank's member moves.
"""

from __future__ import annotations

from bevel_tui.network.ownership import seen_by
from tests.plan.decide.move_model import deploy_layout
from tests.plan.decide.moves.editable_model import EditableModel, shared_state

MEMBER = "besu-node-member-bank-1"
MEMBER_CLAIM = f"data-{MEMBER}-0"
MEMBER_KEYS = f"{MEMBER}-keys"
VALIDATOR = "besu-node-validator-1"
VALIDATOR_CLAIM = f"data-{VALIDATOR}-0"
BACKUP_COMMAND = "bevel-tui backup pay --context old --as bank --to PUBLIC-KEY --volumes copy"


def before_move(layout="member"):
    model = EditableModel()
    vars(model).update(vars(deploy_layout(layout)))
    return model


@shared_state
def after_drill(layout="member"):
    """A backup is restored in new, while the nodes in old keep running."""
    model = before_move(layout)
    model.run_restore_drill(model.back_up())
    return model


@shared_state
def after_restore(layout="member", **backup_options):
    """The nodes in old are stopped, and their backup is restored in new."""
    model = before_move(layout)
    model.scale("old", 0)
    model.restore_backups(model.back_up(**backup_options))
    return model


@shared_state
def after_move(layout="member", **backup_options):
    """The nodes run in new, and old is marked as retired."""
    model = after_restore(layout, **backup_options)
    model.deploy_to(allowed=("older-volume",))
    return model


@shared_state
def after_recovery(layout="member"):
    """The nodes were started in new while old did not respond. It is back now, and its nodes are still running."""
    model = after_drill(layout)
    responding, model.responding = model.responding, ("east", "new")
    model.deploy_to(allowed=("old-nodes",))
    model.responding = responding
    return model


@shared_state
def after_second_restore(layout="member"):
    """After the move, the nodes in new are stopped too, and their backup is restored in context third."""
    model = after_move(layout)
    model.scale("new", 0)
    model.restore_backups(model.back_up("new"), "third")
    return model


def plan_in(model, context="new", name="deploy", selected=(), **options):
    """Plan a command with cluster west in the given context."""
    return model.plan(seen_by(model.preset(context), selected), name, **options)
