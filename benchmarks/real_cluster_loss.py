"""Cut off each cluster of a Fabric or Besu network in turn, and measure what the other organizations' clients notice.

    .venv/bin/python benchmarks/real_cluster_loss.py my-network.yaml --folder drill \\
        --cut dropped './firewall.sh close {cluster}' './firewall.sh open {cluster}' \\
        --cut stopped './nodes.sh stop {cluster}' './nodes.sh start {cluster}' \\
        --call 'assets CreateAsset {key} blue 5 Tom 100'

Each organization needs a peer or member. A Fabric client writes every second, and a Besu client a second after its last
write ended. A cut passes if the other clusters' clients never go 60 s without a commit, `status` says Degraded within 15 s
and names the cluster, `backup` saves the other organizations, and the network heals by itself afterwards. In the end, all
nodes must agree on every block, and hold every confirmed transaction.

With `--replace`, each cluster is then destroyed, and brought back from a backup of its keys. Use a network that you can lose.
The requirements and the warning about `--folder` in real_disasters.py apply here too.

Fabric's long pause starts when the connection to the lost orderer times out. The logs and the source suggest that an
orderer then blocks for the 20 s of its next connection attempt, which has no setting in 2.5.16.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import subprocess
import time
from collections.abc import Iterator
from itertools import pairwise
from pathlib import Path

from real_blocks import list_transactions
from real_disasters import BEVEL_TUI, Drill, exit_on_problems, wait_for_agreement, wait_until_resolved

#: the targets, in seconds
LONGEST_GAP = 60.0
SLOWEST_STATUS = 15.0


def run_hook(command: str, cluster: str, folder: Path) -> None:
    subprocess.run(["sh", "-c", command.format(cluster=cluster, folder=folder)], check=True)


def list_surviving_organizations(drill: Drill, cluster: str) -> set[str]:
    return {state.node.organization for state in drill.nodes if state.node.cluster != cluster}


def read_status(drill: Drill) -> tuple[str, str]:
    """Return the network's state and the sentence about its ledger."""
    command = [*BEVEL_TUI, "status", drill.options.preset, "-o", "json"]
    report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout)
    (state,) = report["network_states"].values()
    return state, "; ".join(ledger["summary"] for ledger in report["ledgers"])


def check_status(drill: Drill, cluster: str) -> Iterator[str]:
    """Run `status` as an operator would, and yield the targets that it misses."""
    started = time.monotonic()
    done = subprocess.run([*BEVEL_TUI, "status", drill.options.preset], stdout=subprocess.PIPE, text=True, check=False)
    seconds = time.monotonic() - started
    verdict, _, below = done.stdout.partition("\n\n")
    _board, _, causes = below.partition("\n\n")
    print(f"status took {seconds:.1f} s and exited with {done.returncode}:\n{done.stdout}")
    if "Degraded" not in verdict:
        yield "status does not say Degraded."
    if not re.search(rf"(?<![\w.-]){re.escape(cluster)}\b", causes):
        yield "status does not name the cluster."
    if seconds > SLOWEST_STATUS:
        yield f"status took {seconds:.1f} s."


def check_backup(drill: Drill, cluster: str, folder: Path) -> Iterator[str]:
    started = time.monotonic()
    command = [*BEVEL_TUI, "backup", drill.options.preset, "--to", drill.recipient, "--folder", str(folder)]
    with (folder / "backup.log").open("w") as log:
        done = subprocess.run(command, stdout=log, stderr=log, check=False)
    print(f"backup took {time.monotonic() - started:.1f} s and exited with {done.returncode}")
    for organization in sorted(list_surviving_organizations(drill, cluster)):
        if not any(folder.glob(f"*.{organization}.*Z.age")):
            yield f"backup did not save {organization}."


def check_clients(drill: Drill, cluster: str, start: float, end: float) -> Iterator[str]:
    """Print the surviving clients' figures for a period. Gaps count from the last commit before it, and up to its end."""
    survivors = list_surviving_organizations(drill, cluster)
    for path, outcomes in drill.read_outcomes().items():
        if path.parent.name not in survivors:
            continue
        previous = max(one.time for one in outcomes if one.transaction and one.time < start)
        writes = [one for one in outcomes if start <= one.time <= end]
        commits = [one.time for one in writes if one.transaction]
        gap = max(later - earlier for earlier, later in pairwise([previous, *commits, end]))
        client = f"{path.parent.name}/{path.stem}"
        slowest = max((one.seconds for one in writes if one.transaction), default=0.0)
        counts = f"{len(commits):4} confirmed, {len(writes) - len(commits):3} failed"
        print(f"  {client:26} {counts}, longest gap {gap:.1f} s, slowest commit {slowest:.1f} s")
        if gap >= LONGEST_GAP:
            yield f"{client} committed nothing for {gap:.0f} s."


def wait_until_healed(drill: Drill) -> None:
    def find_problems() -> Iterator[str]:
        state, summary = read_status(drill)
        if state != "running":
            yield f"The network is {state}: {summary}"

    drill.wait_for_commits(2)
    wait_until_resolved(find_problems)


def cut_off(drill: Drill, cluster: str, name: str, cut: str, undo: str) -> list[str]:
    """Take a cluster away and give it back. Return the missed targets."""
    options = drill.options
    folder = drill.folder / f"{cluster}.{name}"
    folder.mkdir()
    print(f"\n[{time.strftime('%X')}] {cluster} {name}")
    try:
        start = time.time()
        run_hook(cut, cluster, folder)
        end = time.time() + options.seconds
        problems = list(check_status(drill, cluster))
        problems += check_backup(drill, cluster, folder)
        if options.meanwhile:
            run_hook(options.meanwhile, cluster, folder)
        time.sleep(max(0, end - time.time()))
        end = time.time()
        print(f"{end - start:.0f} s without {cluster}, at a load of {os.getloadavg()[0]:.1f} on this machine:")
        problems += check_clients(drill, cluster, start, end)
    finally:
        run_hook(undo, cluster, folder)
    wait_until_healed(drill)
    print(f"healed within {time.time() - end:.0f} s:")
    problems += check_clients(drill, cluster, end, time.time())
    return [f"{cluster} {name}: {problem}" for problem in problems]


def lose_for_good(drill: Drill, cluster: str) -> list[str]:
    """Destroy a cluster, and bring it back from a backup without volumes. Return the missed targets."""
    backup = drill.folder / f"{cluster}.keys"
    drill.run("backup", drill.options.preset, "--to", drill.recipient, "--folder", backup)
    lost = [state for state in drill.nodes if state.node.cluster == cluster]
    start = time.time()
    drill.replace_clusters(lost)
    drill.restore(backup, lost)
    drill.deploy()
    wait_until_healed(drill)
    print(f"healed within {time.time() - start:.0f} s of the loss:")
    return [f"{cluster} replaced: {problem}" for problem in check_clients(drill, cluster, start, time.time())]


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("preset")
    parser.add_argument("--folder", type=Path, required=True, help="a new folder for backups and clients")
    parser.add_argument("--cut", nargs=3, action="append", default=[], metavar=("NAME", "COMMAND", "UNDO"))
    parser.add_argument("--replace", metavar="COMMAND", help="replaces {cluster} with an empty one")
    parser.add_argument("--clusters", nargs="+", metavar="NAME", help="default: all")
    parser.add_argument("--seconds", type=float, default=180.0, help="of each cut")
    parser.add_argument("--meanwhile", metavar="COMMAND", help="runs during each cut, with {cluster} and {folder}")
    parser.add_argument("--call", default="", help="Fabric: chaincode, function and arguments; {key} becomes a new key")
    parser.set_defaults(kubeconfig=None)  # all programs read KUBECONFIG
    options = parser.parse_args()
    if options.folder.exists():
        parser.error(f"{options.folder} already exists")
    if not options.cut and not options.replace:
        parser.error("specify --cut or --replace")
    return options


def main() -> None:
    options = parse_options()
    drill = Drill(options)
    known = list(dict.fromkeys(state.node.cluster for state in drill.nodes))
    clusters = options.clusters or known
    exit_on_problems(f"The network has no nodes in {cluster}." for cluster in clusters if cluster not in known)
    original = drill.read_chains(drill.nodes)
    problems = []
    with drill.keep_writing({chain.channel for chain in original}):
        wait_until_healed(drill)
        for name, cut, undo in options.cut:
            for cluster in clusters:
                problems += cut_off(drill, cluster, name, cut, undo)
        if options.replace:
            for cluster in clusters:
                problems += lose_for_good(drill, cluster)
    print(f"\n[{time.strftime('%X')}] comparing all blocks")
    confirmed = drill.read_confirmed()
    missing = confirmed - list_transactions(wait_for_agreement(drill, original))
    print(f"All {len(drill.nodes)} nodes agree. Of {len(confirmed)} confirmed transactions, {len(missing)} are lost.")
    exit_on_problems([*problems, *(f"Transaction {one} is lost." for one in sorted(missing))])
    print("PASSED")


if __name__ == "__main__":
    main()
