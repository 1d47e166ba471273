"""Every command of a finding that changes something. It may change only what belongs to the network, or add to the rest."""

import re
import shlex

from tests.diagnosis.known_findings import list_known_findings, shares_findings

#: the network's own objects, in its namespaces or bound to its claims
OWN = {
    *("delete pod", "delete job", "delete statefulset", "scale statefulset", "scale deployment", "set resources"),
    *(
        "patch job",
        "annotate pvc",
        "patch pvc",
        "patch pv",
        "patch persistentvolume",
        "label namespace",
        "rollout restart",
        "rollout resume",
    ),
    *("replace", "apply", "patch resourcequota", "exec", "edit configmap"),
}
#: they keep what an owner's object has
ADDITIONS = {"create", "patch networkpolicy"}
_KUBECTL = re.compile(r"kubectl(?: (?:--context|--kubeconfig|-n) \S+)* ([a-z]+)(?: ([a-z]+))?")
_READS = {"get", "describe", "logs", "auth", "wait", "diff"}


@shares_findings
def test_findings_change_nothing_of_other_owners():
    commands = (finding.command for finding in list_known_findings() if finding.command and finding.effect != "reads")
    actions = {
        (verb, f"{verb} {kind}")
        for command in commands
        for verb, kind in _KUBECTL.findall(command)
        if verb not in _READS
    }
    assert len(actions) > 5
    assert {action for verb, action in actions if (OWN | ADDITIONS).isdisjoint({verb, action})} == set()


@shares_findings
def test_a_patch_of_an_owners_policy_only_adds():
    patches = [
        shlex.split(each.command)[-1]
        for each in list_known_findings()
        if each.command and "patch networkpolicy" in each.command
    ]
    assert patches and all(set(re.findall(r'"op":"(\w+)"', patch)) == {"add"} for patch in patches)
