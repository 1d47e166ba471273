"""An operator who does what bevel-tui says until the network is deployed again."""

from __future__ import annotations

import copy
import json
import re

from tests.sequences.invariants import InvariantChecker, ViolationError
from tests.sequences.operator import PRESET, Operator
from tests.sequences.shell import Result

#: deployments after which somebody who follows all advice must have a network again
ROUNDS = 5
_NEW_LEDGER = "--allow-destructive genesis"
#: lines with advice, as `deploy`, `check`, `diagnose` and errors print them
_ADVICE = re.compile(r"^\s*(?:remedy[^:]*:|run:|\$|Fix (?:[\d,]+ )?|Run |Inspect ) +(.*)$", re.MULTILINE)
_COMMAND = re.compile(r"\b(?:bevel-tui|kubectl|helm) .*")
#: what ends a command inside a sentence
_END = re.compile(r"(?:\)|[.,;:](?= |$)|,? (?:then|and|if|or|which|deletes|shows|brings)\b| \().*$")
#: options that a refusal asks for in addition to those of the one before: for a lost cluster or data, and for a foreign release
_ONE_MORE = re.compile(r"--forget-cluster |--allow-destructive lost-data/|--allow-destructive [\w-]+/[\w-]+/[\w-]+$")
#: the commands with which a refusal has a node stopped and saved, so that its blocks can be read and copied
_SAVES_NODE = re.compile(r"kubectl .* scale --replicas=0 .*|bevel-tui backup .* --to PUBLIC-KEY$", re.MULTILINE)
_RESERVES_VOLUMES = re.compile(r"kubectl [^&\n]* patch pv [^&\n]*Retain[^&\n]*'")
_ROLLS_BACK = re.compile(r" rollback | delete pod ")
_READS = re.compile(
    r"kubectl .*\b(get|describe|logs|events)\b|bevel-tui (diagnose|check|plan|status|logs|dns|doctor|report)"
)


async def recover(operator: Operator, judge: InvariantChecker) -> bool:
    """Deploy, and follow the remedies of each failure. Return whether the network is whole again: it can also go on without
    a node whose key is lost. Raises ViolationError if the remedies lead nowhere, or to a loss."""
    read: set[str] = set()
    accepted: tuple[str, ...] = ()
    restored = goes_on_without = False
    for _ in range(ROUNDS):
        result = await operator.deploy(*accepted)
        if accepted:
            judge.begin()  # the operator wanted another ledger, or other keys
        judge.check_foreign()
        judge.check_ledger()
        if reservations := _RESERVES_VOLUMES.findall(result.output):
            for command in dict.fromkeys(reservations):
                await _follow(operator, judge, command)
            continue
        if result.code == 0:
            await _repair_adopted_releases(operator, judge)
            return not goes_on_without
        diagnosis = await operator.run(f"bevel-tui diagnose --preset {PRESET} -o wide")
        if diagnosis.code == 0 and operator.preset == operator.deployed:
            raise ViolationError("commands agree", f"deploy {result.code}, diagnose 0")
        advice = f"{result.output}\n{diagnosis.output}"
        if renamed := re.search(r"rename cluster (\w+) back to (\w+)", advice):
            text = json.dumps(operator.preset).replace(f'"{renamed[1]}"', f'"{renamed[2]}"')
            operator.write_preset(json.loads(text), f"{renamed[1]} is named {renamed[2]} again")
            continue
        if "bevel-tui restore" in advice and operator.backups and not restored:
            await operator.restore()
            restored = True
            continue
        if saves := [command for command in _SAVES_NODE.findall(result.output) if command not in read]:
            read.update(saves)
            for command in saves:
                await operator.confirm(command.replace("PUBLIC-KEY", operator.public_key))
                await operator.wait(30)  # otherwise the witness would blame the next command for the stop
            continue
        is_impossible = "Restore the previous values" in advice or "export the preset again" in advice
        if is_impossible and (former := operator.deployed or operator.begun) not in (None, operator.preset):
            operator.write_preset(former or {}, "the former values again")
            continue
        if (unnamed := re.search(r"Set a different `subject` for (\w+)", advice)) and (
            not operator.backups or restored
        ):
            document = copy.deepcopy(operator.preset)
            (organization,) = (one for one in document["organizations"] if one["name"] == unnamed[1])
            organization["subject"] = f"O={unnamed[1].capitalize()} again,L=51.50/-0.13/London,C=GB"
            operator.write_preset(document, f"another subject for {unnamed[1]}")
        if (listed := re.search(r"[Gg]ive (\w+) a different `name`", advice)) and (not operator.backups or restored):
            document = copy.deepcopy(operator.preset)
            (organization,) = (one for one in document["organizations"] if one["name"] == listed[1])
            organization["name"] = f"{listed[1]}2"
            operator.write_preset(document, f"another name for {listed[1]}")
            continue
        tried, accepted = accepted, _accept_loss(advice, has_backup=bool(operator.backups) and not restored)
        goes_on_without = "That node cannot restart" in advice
        if goes_on_without and accepted == tried and _NEW_LEDGER in advice:  # the preset adds a node that needs the key
            accepted, goes_on_without = (_NEW_LEDGER,), False
        if accepted and any(_ONE_MORE.match(option) for option in (*tried, *accepted)):
            accepted = tuple(dict.fromkeys((*tried, *accepted)))  # each refusal asks for one more option
        if accepted or await _readmit(operator, judge, advice):
            continue
        commands = list(dict.fromkeys([*list_remedy_commands(result), *list_remedy_commands(diagnosis)]))
        # without a backup, nobody can restore
        commands = [command for command in commands if not command.startswith("bevel-tui restore")]
        changes = [command for command in commands if not _READS.match(command)]
        if not changes:
            raise ViolationError("a failure names a way back", f"{result}\n{diagnosis}")
        for command in commands:
            if command not in read:
                await _follow(operator, judge, command)
            if command not in changes:
                read.add(command)
        await operator.wait(60)
    raise ViolationError("every state can be left", f"{ROUNDS} deployments and their remedies did not help")


async def _repair_adopted_releases(operator: Operator, judge: InvariantChecker) -> None:
    """Follow the remedies of `diagnose` that let Helm repair a release. A deployment leaves adopted releases as they are."""
    if all(organization.state == "new" for organization in operator.network.organizations):
        return
    diagnosis = await operator.run(f"bevel-tui diagnose --preset {PRESET} -o wide")
    rollbacks = [command for command in dict.fromkeys(list_remedy_commands(diagnosis)) if _ROLLS_BACK.search(command)]
    for command in rollbacks:
        await _follow(operator, judge, command)
    if rollbacks:
        await operator.wait(120)


def _accept_loss(advice: str, *, has_backup: bool) -> tuple[str, ...]:
    """The options with which a deployment goes on without what is lost. Raises ViolationError if a backup was not tried."""
    advice = re.sub(r"from the preset(,| and) deploy with --allow-destructive \w+", "", advice)  # needs an edit first
    options = tuple(dict.fromkeys(re.findall(r"--allow-destructive [\w./-]*\w", advice)))
    if options and has_backup:
        raise ViolationError("no advice leads to a loss", ", ".join(options))
    if len(options) > 1:  # a new ledger is the last way
        options = tuple(option for option in options if option != _NEW_LEDGER)
    return (*options, *dict.fromkeys(re.findall(r"--forget-cluster \w+", advice)))


async def _readmit(operator: Operator, judge: InvariantChecker, advice: str) -> bool:
    """Remove an organization from the preset, deploy, and add it again, if the advice says so."""
    found = re.search(r"remove (\w+) from the preset, deploy with --allow-destructive \1, and add it again", advice)
    if found is None:
        return False
    document = copy.deepcopy(operator.preset)
    without = copy.deepcopy(document)
    without["organizations"] = [one for one in without["organizations"] if one["name"] != found[1]]
    for channel in without["platform"].get("channels") or ():
        if "participants" in channel:
            channel["participants"] = [name for name in channel["participants"] if name != found[1]]
    operator.write_preset(without, f"without {found[1]}")
    removed = await operator.deploy(f"--allow-destructive {found[1]}")
    operator.write_preset(document, f"with {found[1]} again")
    if removed.code == 0:
        judge.begin()
    return True


def list_remedy_commands(result: Result) -> list[str]:
    """The commands in the remedies that a command printed, in their order."""
    advice = [part for text in _ADVICE.findall(result.output) for part in text.split(") && ")]
    return [_END.sub("", command).strip() for text in advice for command in _COMMAND.findall(text)]


async def _follow(operator: Operator, judge: InvariantChecker, command: str) -> None:
    """Run a command as it was printed."""
    if "--purge-data" in command:
        if judge.ledger_exists() or operator.backups:
            raise ViolationError("no advice leads to a loss", command)
        judge.begin()
    if command.startswith("bevel-tui deploy"):
        return  # follows anyway
    for part in command.split(" && "):
        for alternative in part.split(" || "):
            if not (result := await operator.run(alternative.strip("()"))).code:
                break
        if result.code and not part.startswith("bevel-tui"):
            raise ViolationError("a remedy can be run as it stands", str(result))
