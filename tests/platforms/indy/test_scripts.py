"""The scripts of the patched Indy charts, run by real shells: `kubectl` and `indy-cli` are small programs here."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
from pathlib import Path

import pytest
import yaml

from bevel_tui.clusters.helm.private_copy import apply_patches
from bevel_tui.platforms.indy.expected_objects import REGISTERED_ONCE, RESUMABLE_KEYS

pytestmark = pytest.mark.skipif(shutil.which("jq") is None, reason="jq is not installed")

ABOUT = b"apiVersion: v1\nname: indy\nversion: 1.1.0\n"
#: the lines of Bevel's keys Job that matter: each run makes new keys and writes the Secrets that are missing
KEYS = r"""
function writeAllSecret {
  for part in identity-private identity-public; do
    kubectl get secret --namespace {{ $.Release.Namespace }} "$1-$part" && continue
    value=$(jq -c ".identity.${part#identity-}" <<< "$2")
    kubectl create secret --namespace {{ $.Release.Namespace }} generic "$1-$part" --from-literal="value=$value"
  done
}
echo "Generating the secrets for each identity"
"""
IDENTITY = r"""
json=$(generate_identity)
writeAllSecret "{{ .Values.trustee }}" "$json" "trustees"
"""
KUBECTL = r"""#!/bin/bash
# Secrets are folders, their data keys are files. After $ALIVE writes the pod is killed.
names=() output="" ignore="" literal="" verb=$1; shift 2
while [ $# -gt 0 ]; do
  case "$1" in
    --namespace) shift ;;
    generic) ;;
    -o) output=$2; shift ;;
    --ignore-not-found) ignore=yes ;;
    --from-literal=*) literal=${1#--from-literal=} ;;
    *) names+=("$1") ;;
  esac
  shift
done
cd "$CLUSTER" || exit 1
code=0
for name in "${names[@]}"; do
  case "$verb" in
    create)
      if [ "$(ls | wc -l)" -ge "${ALIVE:-99}" ]; then kill -9 "$PPID"; exit 1; fi
      mkdir "$name" || exit 1; printf %s "${literal#*=}" > "$name/${literal%%=*}" ;;
    delete) rm -r "$name" ;;
    get)
      if [ ! -d "$name" ]; then [ -n "$ignore" ] || { echo "\"$name\" not found" >&2; code=1; }; continue; fi
      case "$output" in name) echo "secret/$name" ;; jsonpath*) base64 -w0 "$name/value" ;; esac ;;
  esac
done
exit $code
"""
GENERATE = """#!/bin/bash
printf '{"identity": {"private": {"seed": "%s"}, "public": {"did": "%s"}}}' "$RUN" "$RUN"
"""


def tool(folder: Path, name: str, text: str) -> None:
    (folder / name).write_text(text)
    (folder / name).chmod(0o755)


class KeysJob:
    """Runs of the keys Job against one cluster."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.cluster = folder, folder / "cluster"
        self.cluster.mkdir()
        tool(folder, "kubectl", KUBECTL)
        tool(folder, "generate_identity", GENERATE)
        lines = "".join(f"            {line}\n" for line in (KEYS + IDENTITY * 3).splitlines() if line)
        tree = {"Chart.yaml": ABOUT, "templates/job.yaml": f"args:\n          - |\n{lines}".encode()}
        text = apply_patches(tree, [RESUMABLE_KEYS])["templates/job.yaml"].decode()
        text = text.replace("{{ .Values.trustee }}", "authority-trustee")
        self.script = yaml.safe_load(re.sub(r"\{\{ \$?\.Release\.Namespace \}\}", "authority-ns", text))["args"][0]

    def run(self, number: str, alive: int = 99) -> subprocess.CompletedProcess[str]:
        """One run, which makes keys called `number`; it is killed when `alive` Secrets are there."""
        environment = {
            "PATH": f"{self.folder}:{os.environ['PATH']}",
            "CLUSTER": str(self.cluster),
            "RUN": number,
            "ALIVE": str(alive),
        }
        return subprocess.run(
            ["bash", "-c", self.script], env=environment, capture_output=True, text=True, check=False, timeout=60
        )

    def secrets(self) -> dict[str, object]:
        return {path.name: json.loads((path / "value").read_text()) for path in sorted(self.cluster.iterdir())}


@pytest.mark.parametrize("alive", [1, 2])
def test_interrupted_keys_job_goes_on_with_its_keys(tmp_path: Path, alive: int) -> None:
    job = KeysJob(tmp_path)
    assert job.run("first", alive).returncode != 0
    assert len(job.secrets()) == alive
    done = job.run("second")
    assert done.returncode == 0, done.stderr
    assert job.secrets() == {
        "authority-trustee-identity-private": {"seed": "first"},
        "authority-trustee-identity-public": {"did": "first"},
    }


def test_keys_job_never_completes_an_identity_with_other_keys(tmp_path: Path) -> None:
    job = KeysJob(tmp_path)
    assert job.run("first").returncode == 0
    shutil.rmtree(job.cluster / "authority-trustee-identity-public")
    done = job.run("second")
    assert done.returncode == 1
    assert any(line.startswith("Error:") and "authority-trustee" in line for line in done.stderr.splitlines())
    assert job.secrets() == {"authority-trustee-identity-private": {"seed": "first"}}


#: the ledger is a file of rows as indy-cli prints them; it answers the last command of its batch
INDY_CLI = """#!/bin/sh
if grep -q get-nym "$1"; then cat "$LEDGER"; fi
"""
REGISTER = """spec:
  args:
    - |
          IDENTITY_DID=did-1; IDENTITY_VERKEY=key-1; ADMIN_DID=trustee
          ./home/indy-ledger.sh $ADMIN_DID $IDENTITY_DID;
"""


@pytest.mark.parametrize(
    ("ledger", "code"),
    [
        ("| trustee | did-1 | key-1 | ENDORSER |", 0),
        ("| trustee | did-1 | another | ENDORSER |", 1),
        ("| trustee | did-1 | key-1 | STEWARD |", 1),
        ("NYM not found", 1),
    ],
)
def test_a_refused_registration_succeeds_if_the_ledger_has_it(tmp_path: Path, ledger: str, code: int) -> None:
    place = tmp_path / "container"
    (place / "home").mkdir(parents=True)
    tool(place / "home", "indy-ledger.sh", "#!/bin/sh\necho Transaction Failed | tee txn_result.txt\nexit 1\n")
    tool(tmp_path, "indy-cli", INDY_CLI)
    (tmp_path / "ledger").write_text(f"{ledger}\n")
    tree = apply_patches({"Chart.yaml": ABOUT, "templates/job.yaml": REGISTER.encode()}, [REGISTERED_ONCE])
    script = yaml.safe_load(tree["templates/job.yaml"])["spec"]["args"][0]
    environment = {
        "PATH": f"{tmp_path}:{os.environ['PATH']}",
        "LEDGER": str(tmp_path / "ledger"),
        "IDENTITY_ROLE": "ENDORSER",
    }
    done = subprocess.run(["sh", "-c", script], cwd=place, env=environment, check=False, timeout=60)
    assert done.returncode == code
