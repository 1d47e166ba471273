"""Run every command in the documentation, except those that another test runs or that have a reason in `why_not`."""

from __future__ import annotations

import re
import shutil
from pathlib import Path

import pytest

from tests.deployed import DeployedNetwork, with_deployed_copy
from tests.docs.command_environment import PRESET, CommandEnvironment
from tests.docs.pages import PAGES, ROOT, Command, list_commands
from tests.marks import repeated

pytestmark = [pytest.mark.sandbox, pytest.mark.timeout(600)]

#: command pattern -> why it is not run here
NOT_HERE = {
    r"bevel-tui deploy corda-two-clusters --source-ranges ": "needs empty clusters, because its gateway ports are taken",
    r"curl -s localhost:8548 ": "it needs kubectl port-forward, which simulated clusters refuse",
    r"bevel-tui deploy .*--local": "clusters in containers: .ci/published-images runs it",
    r"bevel-tui (contract .* \./assets$|destroy fabric-two-clusters --purge-data)": "needs the network that --local creates",
    r"bevel-tui deploy \w+-laptop ": "a small cluster: tests/docs/test_laptop_commands.py",
    r"bevel-tui export .*network-yaml": "needs `access: public`: tests/cli/test_network_yaml.py exports one",
    r"bevel-tui export .*alert-rules": "needs monitoring: tests/interop/export/test_alert_rules.py exports one",
    r"bevel-tui (deploy .*--domain |presets .* eks\.yaml)": "needs the clusters of a cloud provider",
    r"kubectl .*(corda-passwords|fabric-passwords|substrate-genesis|substrate-sudo)": "needs a ledger other than Besu",
    r"kubectl .*dns-credentials --from-file": "a file with the reader's credentials",
    r"\.venv/bin/python client\.py": "the environment is not installed: tests/explorer/test_sandbox.py runs both commands",
    r"bevel-tui images ": "it downloads the real charts: tests/operations/deploy/test_needed_images.py",
    r"solc ": "a compiler: the stage has its output",
    r"bevel-tui contract .*--registry": "needs a Fabric network and a registry",
    r"bevel-tui adopt ": "a network that others deployed: tests/interop/adoption deploys some",
    r'set -a; |echo "url = |cast ': "a name in the reader's own DNS",
    r"kubectl .* port-forward |kubectl .* exec besu-node": "needs a running container",
    r"age-keygen |bevel-tui backup .*age1\.\.\.|bevel-tui restore ": (
        "needs the reader's key: tests/backup/test_backup_encryption.py and test_restore.py generate one"
    ),
    r"bevel-tui cleanup |.*(--context (spare|old-west)|west=new-west)": (
        "needs another cluster: tests/backup/test_drill_and_move.py runs the drill and the move"
    ),
    r"kubectl .* delete namespace |bevel-tui rollback ": "a rollback, which needs a backup and the reader's key",
    r"bevel-tui renew ": "a Fabric network, and Besu's is deployed here: tests/renewal/test_renewal.py renews one",
    r"pip install \./bevel-tui$": "the wheel, which tests/package installs in empty environments",
    r'echo "\$KUBECONFIG_TEXT"': "would overwrite the kubeconfig that the other commands use",
    r"python3 -m venv": "installs: .ci/run takes these lines from the page itself, and tests/package installs the wheel",
    r"\.venv/bin/pip install": "part of the installation",
    r"bevel-tui demo$": ".ci/run takes it from the README, and tests/ui/test_demo.py walks its screens",
    r"(BEVEL_TUI_RECORD=1 )?\.venv/bin/pytest": "the tests themselves",
    r"python -m tests\..*small_worlds 6": "two minutes of CPU: test_small_worlds.py checks up to four voters",
    r"\(code=0; for file in backups/": "needs age, and the reader's key and backups",
    r"python -m tests\.diagnosis\.record ": "needs the fault that the reader has added, and writes to the clone",
    r"(\.venv/bin/)?python tools/regenerate\.py": "for contributors; writes to the clone",
    r"kubectl .* configmap outage |bevel-tui status fabric-three": "needs three clusters",
    r"git (diff|pull)": "needs a Git clone",
    r"bevel-tui .*trade\.yaml --as ": "separate operators: tests/consortium follows the page, and carries bundles by hand",
    r"export KUBECONFIG=PATH": "tests/docs/test_tutorial.py",
    r"bevel-tui deploy \S+ --sandbox$": (
        "minutes for all platforms: tests/test_smoke.py tests `--sandbox`, "
        "and tests/sandbox/test_shipped_presets.py deploys every preset"
    ),
}
#: markers of blocks that other tests run verbatim
RUN_ELSEWHERE = {"run", "background", "test"}
#: accepted exit codes, if not just 0. Whether `diagnose` currently finds a problem is irrelevant to the page
CODES = {"bevel-tui setup --plain": {130}, "bevel-tui diagnose": {0, 7}}


def why_not(command: Command) -> str | None:
    if command.mark.partition(",")[0] in RUN_ELSEWHERE:
        return f"block marked {command.mark}"
    if command.mark.startswith("not run: "):
        return command.mark
    if command.page.name == "recovery.md":
        return "needs a loss: tests/docs/test_runbook.py follows the main sections"
    if command.mark == "fabric":
        return "needs Fabric's own programs and real nodes"
    return next((reason for pattern, reason in NOT_HERE.items() if re.match(pattern, command.text)), None)


def to_run() -> dict[Path, list[Command]]:
    """Return the commands to run for each page, in order and without duplicates. `destroy` commands come last."""
    found: dict[str, Command] = {}
    for page in PAGES:
        for command in list_commands(page):
            if why_not(command) is None:
                found.setdefault(command.text, command)
    pages: dict[Path, list[Command]] = {}
    for command in sorted(found.values(), key=lambda command: command.text.startswith("bevel-tui destroy")):
        pages.setdefault(command.page, []).append(command)
    return pages


RUN = to_run()
#: the default run tests what these pages' commands do elsewhere, and test_command_syntax.py checks how they are written
REPEATED_PAGES = {"SECURITY.md", "besu.md", "day-two.md", "troubleshooting.md", "upgrade.md"}
CASES = [repeated(page) if page.name in REPEATED_PAGES else page for page in RUN]


@pytest.mark.skipif(shutil.which("tmux") is None, reason="tmux is required to inspect the screens")
@pytest.mark.parametrize("page", CASES, ids=lambda page: str(page.relative_to(ROOT)))
@with_deployed_copy(PRESET)
async def test_the_commands_of_a_page(deployed: DeployedNetwork, page: Path, tmp_path: Path) -> None:
    environment = CommandEnvironment(tmp_path, deployed.sandbox.kubeconfig)
    for command in RUN[page]:
        wanted = next((codes for part, codes in CODES.items() if part in command.text), {0})
        code = await environment.run(command)
        assert code in wanted, f"{command.name}\nended with {code}\n{environment.printed}"


def test_every_skip_pattern_matches_a_command() -> None:
    texts = [command.text for page in PAGES for command in list_commands(page)]
    assert [pattern for pattern in NOT_HERE if not any(re.match(pattern, text) for text in texts)] == []


def test_most_commands_are_run() -> None:
    assert sum(map(len, RUN.values())) > 50
