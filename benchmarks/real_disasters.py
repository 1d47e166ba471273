"""Lose clusters of a running network while clients write, recover as docs/recovery.md says, and compare all blocks.

    .venv/bin/python benchmarks/real_disasters.py lost-orderers my-network.yaml --folder drill \\
        --replace './replace-cluster.sh {cluster}' --call 'assets CreateAsset {key} blue 5 Tom 100'

The drills destroy data, so use a network that you can lose. It needs two clusters, and DNS records that bevel-tui manages.

    lost-orderers       Fabric loses the cluster with all orderers, and a peer survives
    surviving-orderer   Fabric loses the first orderer's cluster, and another orderer survives
    lost-clusters       Fabric loses every cluster; use --backup-with to test a backup from an earlier release
    lost-validator      Besu loses the cluster with its only validator, and a member survives

The `--replace` command destroys a cluster with its volumes, and provides an empty one under the same context. The drills need
kubectl, age and the clients' libraries: web3.py, or the Gateway SDK in a parent of `--folder`. Every organization must be a
member of every Fabric channel, and every channel needs the chaincode. The folder keeps the backups, their key and the clients'
keys and logs, so delete it afterwards.

A drill passes if all nodes agree on every block, each client commits again, and every confirmed transaction that the backup or
a surviving node held is in the ledger. Only lost-orderers may lose a survivor's blocks, which must then be reported and saved.
"""

from __future__ import annotations

import argparse
import json
import os
import shlex
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from typing import NamedTuple

import pyrage
import real_blocks
from real_blocks import Chain, find_missing_blocks, list_transactions
from real_faults import Target
from transactions import build_client_command

from bevel_tui.diagnosis.relations.ledger_nodes import NodeState
from bevel_tui.records.errors import ExitCode

BEVEL_TUI = (sys.executable, "-m", "bevel_tui")
#: seconds for the clients to commit, and for the nodes to catch up
PATIENCE = 300.0


class WriteOutcome(NamedTuple):
    """When a client's write ended, how long it took, and its confirmed transaction or its error."""

    time: float
    seconds: float
    transaction: str = ""
    error: str = ""


class Drill:
    """The network, its clients, and the operator's commands."""

    def __init__(self, options: argparse.Namespace) -> None:
        self.options = options
        self.target = Target(options)
        self.nodes = self.target.list_nodes("peer", "orderer", "member", "validator")
        self.folder: Path = options.folder
        self.folder.mkdir(mode=0o700)
        self.key = self.folder / "key.txt"
        identity = pyrage.x25519.Identity.generate()
        self.key.write_text(f"{identity}\n")
        self.recipient = str(identity.to_public())

    def run(self, *words: object, exit_code: int = 0, program: Iterable[str] = BEVEL_TUI) -> None:
        """Run bevel-tui. Any other exit code fails the drill."""
        arguments = [str(word) for word in words]
        print(f"\n[{time.strftime('%X')}] bevel-tui {shlex.join(arguments)}", flush=True)
        done = subprocess.run([*program, *arguments], stdin=subprocess.DEVNULL, check=False)
        if done.returncode != exit_code:
            sys.exit(f"FAILED: The exit code is {done.returncode} instead of {exit_code}.")

    def back_up(self, name: str, *selection: str, program: Iterable[str] = BEVEL_TUI) -> Path:
        folder = self.folder / name
        arguments = ("--to", self.recipient, "--folder", folder, "--volumes", "copy", "--yes")
        self.run("backup", *selection, *arguments, program=program)
        return folder

    def restore(self, backup: Path, nodes: Iterable[NodeState]) -> None:
        """Restore the organizations of these nodes."""
        clusters = {state.node.organization: state.cluster for state in nodes}
        for organization, cluster in clusters.items():
            (file,) = backup.glob(f"*.{organization}.*Z.age")
            self.run("restore", file, "--key", self.key, "--context", self.target.get_cluster(cluster).context, "--yes")

    def deploy(self, exit_code: int = 0) -> None:
        self.run("deploy", self.options.preset, "--yes", exit_code=exit_code)

    def replace_clusters(self, nodes: Iterable[NodeState]) -> None:
        for cluster in sorted({state.node.cluster for state in nodes}):
            print(f"\n[{time.strftime('%X')}] losing cluster {cluster}", flush=True)
            subprocess.run(["sh", "-c", self.options.replace.format(cluster=cluster)], check=True)

    def read_chains(self, nodes: Iterable[NodeState]) -> list[Chain]:
        chains = []
        for state in nodes:
            node = state.node
            kubectl = self.target.build_kubectl(state.cluster, node.namespace)
            if node.role in {"peer", "orderer"}:
                container = node.release if node.role == "peer" else "fabric-orderer"
                chains += real_blocks.read_fabric_node(str(node), kubectl, state.pod, container)
            else:
                chains += real_blocks.read_besu_node(str(node), kubectl, state.pod)
        return chains

    @contextmanager
    def keep_writing(self, channels: Iterable[str]) -> Iterator[None]:
        """Run one client for each organization and channel."""
        organizations = {state.node.organization for state in self.target.list_nodes("peer", "member")}
        with ExitStack() as stack:
            for organization in sorted(organizations):
                folder = self.folder / organization
                self.run("connect", self.options.preset, "--folder", folder, "--identity", organization)
                for channel in channels:
                    job = {"steady": True, "channel": channel, "call": shlex.split(self.options.call)}
                    client = subprocess.Popen(
                        build_client_command(folder),
                        cwd=folder,
                        env={**os.environ, "JOB": json.dumps(job)},
                        stdout=stack.enter_context((folder / f"{channel or 'chain'}.outcomes").open("w")),
                    )
                    stack.enter_context(client)
                    stack.callback(client.terminate)
            yield

    def read_outcomes(self) -> dict[Path, list[WriteOutcome]]:
        """Return the writes in each client's log, which is in a folder named after its organization."""
        outcomes = {}
        for path in sorted(self.folder.glob("*/*.outcomes")):
            *lines, _unfinished = path.read_text().split("\n")
            outcomes[path] = [WriteOutcome(**json.loads(line)) for line in lines]
        return outcomes

    def read_confirmed_by_client(self) -> dict[Path, set[str]]:
        confirmed = {}
        for path, outcomes in self.read_outcomes().items():
            confirmed[path] = {one.transaction for one in outcomes if one.transaction}
        return confirmed

    def read_confirmed(self) -> set[str]:
        return set().union(*self.read_confirmed_by_client().values())

    def wait_for_commits(self, count: int) -> None:
        """Wait until every client has committed this many more transactions."""
        earlier = self.read_confirmed()

        def find_idle_clients() -> Iterator[str]:
            for path, confirmed in self.read_confirmed_by_client().items():
                if len(confirmed - earlier) < count:
                    yield f"A client cannot commit. See {path}."

        wait_until_resolved(find_idle_clients)


def exit_on_problems(problems: Iterable[str]) -> None:
    text = "\n".join(problems)
    if text:
        sys.exit(f"FAILED:\n{text}")


def wait_until_resolved(find_problems: Callable[[], Iterable[str]]) -> None:
    deadline = time.monotonic() + PATIENCE
    while True:
        problems = list(find_problems())
        if not problems:
            return
        if time.monotonic() > deadline:
            exit_on_problems(problems)
        time.sleep(3)


def stop_and_save(drill: Drill, state: NodeState) -> Path:
    """Scale a surviving node to 0, and return the folder with the copy of its volumes."""
    node = state.node
    place = (state.cluster, node.namespace)
    drill.target.kubectl(*place, "scale", "statefulset", state.pod.removesuffix("-0"), "--replicas=0")
    drill.target.kubectl(*place, "wait", "--for=delete", f"pod/{state.pod}", "--timeout=5m")
    context = drill.target.get_cluster(state.cluster).context
    selection = (drill.target.network.name, "--context", context, "--as", node.organization, "--release", node.release)
    return drill.back_up(f"saved-{node.organization}-{node.release}", *selection)


def list_reported_transactions(drill: Drill, organization: str, channel: str, last: int) -> set[str]:
    """Return the valid transactions that `bevel-tui ledger` shows after the block `last`."""
    selection = ("--preset", drill.options.preset, "--as", organization, "--channel", channel)
    report = json.loads(subprocess.check_output([*BEVEL_TUI, "ledger", *selection, "--since", "2h", "-o", "json"]))
    blocks = [block for block in report["blocks"] if block["number"] > last]
    return {transaction["id"] for block in blocks for transaction in block["transactions"] if transaction["valid"]}


def reset_peers(drill: Drill, backup: Path, peers: list[NodeState]) -> set[str]:
    """Follow "Fabric peers that are ahead". Return the transactions that were both reported as lost and saved."""
    drill.deploy(ExitCode.USAGE)
    copies = real_blocks.read_fabric_backup(backup, drill.key)
    reported = set()
    for channel in {chain.channel for chain in copies}:
        last = max(chain.blocks[-1].number for chain in copies if chain.channel == channel)
        for organization in {state.node.organization for state in peers}:
            reported |= list_reported_transactions(drill, organization, channel, last)
    saved = set()
    for state in peers:
        saved |= list_transactions(real_blocks.read_fabric_backup(stop_and_save(drill, state), drill.key))
        claims = (f"datadir-{state.pod}", f"datadir-couchdb-{state.pod}")
        drill.target.kubectl(state.cluster, state.node.namespace, "delete", "pvc", "--ignore-not-found", *claims)
    drill.restore(backup, peers)
    return reported & saved


def save_newest_member(drill: Drill, members: list[NodeState]) -> None:
    """Follow "Besu's only validator"."""
    drill.deploy(ExitCode.USAGE)
    stop_and_save(drill, max(members, key=lambda state: len(drill.read_chains([state])[0].blocks)))


def select_lost_nodes(drill: Drill) -> list[NodeState]:
    """Return the nodes in the clusters to lose. Exits if the network does not suit the drill."""
    name = drill.options.drill
    role = "validator" if name == "lost-validator" else "orderer"
    voters = [state for state in drill.nodes if state.node.role == role]
    if not voters:
        sys.exit(f"The network has no {role}.")
    if name == "lost-clusters":
        return drill.nodes
    lost = [state for state in drill.nodes if state.cluster == voters[0].cluster]
    surviving_voters = [state for state in voters if state not in lost]
    has_other_validators = role == "validator" and len(voters) > 1
    if lost == drill.nodes or has_other_validators or bool(surviving_voters) != (name == "surviving-orderer"):
        sys.exit(f"The network does not have the layout that --help describes for {name}.")
    return lost


def wait_for_agreement(drill: Drill, original: list[Chain]) -> list[Chain]:
    """Wait until every node has its original channels, with every block that any node has now. Return these blocks."""
    chains = drill.read_chains(drill.nodes)
    wait_until_resolved(lambda: find_missing_blocks(chains, drill.read_chains(drill.nodes)))
    exit_on_problems(real_blocks.find_missing_channels(original, chains))
    return drill.read_chains(drill.nodes)


def run_drill(drill: Drill, lost: list[NodeState], original: list[Chain]) -> None:
    """Back up, lose the nodes, recover and judge the result. The clients must be writing."""
    options = drill.options
    survivors = [state for state in drill.nodes if state not in lost]
    drill.wait_for_commits(5)
    before_backup = drill.read_confirmed()
    backup = drill.back_up("backup", options.preset, program=options.backup_with)
    drill.wait_for_commits(15)

    drill.replace_clusters(lost)
    started = time.monotonic()
    before_loss = drill.read_confirmed()
    copied = real_blocks.read_fabric_backup(backup, drill.key)
    survived = drill.read_chains(survivors)
    kept = copied + survived
    excused: set[str] = set()
    drill.restore(backup, lost)
    if options.drill == "lost-orderers":
        excused = reset_peers(drill, backup, survivors)
        kept = copied
    elif options.drill == "lost-validator":
        save_newest_member(drill, survivors)
    drill.deploy()
    seconds = time.monotonic() - started

    drill.wait_for_commits(20)
    confirmed = drill.read_confirmed()
    chains = wait_for_agreement(drill, original)
    for chain in (*copied, *survived, *chains):
        print(f"{len(chain.blocks):6} blocks: {chain.holder} {chain.channel}")
    exit_on_problems(find_missing_blocks(kept, chains))
    missing = confirmed - list_transactions(chains)
    destroyed = before_loss - before_backup - list_transactions(copied + survived)
    exit_on_problems(f"Transaction {one} is not accounted for." for one in missing - excused - destroyed)
    drill.run("status", options.preset)
    print(f"\nPASSED: The recovery took {seconds:.0f} s, and all {len(drill.nodes)} nodes agree on every block.")
    print(f"{len(confirmed):6} transactions were confirmed")
    print(f"{len(confirmed - missing):6} are in the ledger")
    print(f"{len(missing & excused):6} were reported as lost, and saved")
    print(f"{len(missing & destroyed):6} were neither in the backup nor on a surviving node")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("drill", choices=("lost-orderers", "surviving-orderer", "lost-clusters", "lost-validator"))
    parser.add_argument("preset")
    parser.add_argument("--folder", type=Path, required=True, help="a new folder for backups and clients")
    parser.add_argument("--replace", required=True, metavar="COMMAND", help="with {cluster}")
    parser.add_argument("--call", default="", help="Fabric: chaincode, function and arguments; {key} becomes a new key")
    parser.add_argument("--backup-with", type=shlex.split, default=BEVEL_TUI, metavar="PROGRAM")
    parser.set_defaults(kubeconfig=None)  # all programs read KUBECONFIG
    options = parser.parse_args()
    if options.folder.exists():
        parser.error(f"{options.folder} already exists")
    if options.drill != "lost-validator" and not options.call:
        parser.error("Fabric needs --call")
    drill = Drill(options)
    lost = select_lost_nodes(drill)
    original = drill.read_chains(drill.nodes)
    with drill.keep_writing({chain.channel for chain in original}):
        run_drill(drill, lost, original)


if __name__ == "__main__":
    main()
