"""No command that we suggest prints a private key: not in a remedy, a TOML catalogue or the manual."""

import ast
import re
import tomllib
from pathlib import Path
from types import SimpleNamespace

import pytest

from bevel_tui.interop.export.releases import _build_value_lookup
from bevel_tui.operations.deploy.install.mounted_objects import _unreadable_error
from bevel_tui.plan.observed.mounted_objects import MountedObject
from bevel_tui.reachability.remedies import Remedies
from bevel_tui.records.steps import Endpoint, ObjectRef, ObjectValue
from bevel_tui.text.json_trees import map_leaves

ROOT = Path(__file__).parents[2]
_WHOLE = r"(?:-o|--output)[ =]?(?:yaml|json\b|jsonpath=\S*\{\.data\})"
_PRINTS_KEY = re.compile(
    rf"get (?:[\w,]+,)?secrets?\b[^|\n]*{_WHOLE}"
    r"|get secrets?\b[^|\n]*(?:jsonpath|go-template)=[^|\n]*(?:key|seed|mnemonic)[^|\n]*(?:\| *base64 [-\w]+)?"
    rf"|get configmaps {_WHOLE}"  # a genesis may have the keys of accounts
    r"|helm\b[^\n]* get (?:values|all|manifest)|config view --raw|exec [^\n]* -- (?:cat|env|printenv)\b",
    re.IGNORECASE,
)
_ANY_KIND = re.compile(rf"get \{{[^}}]*kind[^}}]*\}} [^|\n]*{_WHOLE}")
#: modules whose commands have a variable kind, with the reason why it is never printed from a Secret
_NEVER_SECRETS = {
    "broken_routes.py": "a Host",
    "services_and_gateways.py": "routes",
    "quoted_message.py": "a workload",
    "restarting_tools.py": "a workload",
    "handoffs.py": "jq selects the public keys",
}
#: their scripts capture a Secret in a shell variable
_CAPTURING = {"prerequisites.py", "expected_objects.py"}
#: commands that get their pipe or redirection after they are rendered; each has a test of the finished text
_COMPLETED_LATER = {
    ("releases.py", "f'get {value.ref.kind.lower()} {value.ref.name} -o json'"),
    ("mounted_objects.py", "f'exec {copy.pod} -c {copy.container} -- cat {path}'"),
}


def prints_key(text, pattern=_PRINTS_KEY):
    """Whether a command in the text sends the output to the terminal, and not into a file or another program."""
    ends = (text[match.end() :].partition("\n")[0] for match in pattern.finditer(text))
    return any(not re.search(r"[|>]", end) for end in ends)


def list_texts(path):
    source = path.read_text()
    if path.suffix == ".toml":
        texts = []
        map_leaves(tomllib.loads(source), texts.append)
        return list(map(str, texts))
    if path.suffix == ".md":
        return [source]
    if not re.search(r"get (?:secret|config|values|all|manifest|\{|\w+,)|view --raw|-- (?:cat|env|printenv)", source):
        return []
    nodes = list(ast.walk(ast.parse(source)))
    parts = {part for node in nodes if isinstance(node, ast.JoinedStr) for part in node.values}
    literals = [str(node.value) for node in nodes if isinstance(node, ast.Constant) and node not in parts]
    return literals + [ast.unparse(node) for node in nodes if isinstance(node, ast.JoinedStr)]


@pytest.mark.parametrize(
    ("command", "expected"),
    [
        ("kubectl -n org get secret node-keys -o yaml", True),
        ("kubectl get configmap,secrets --output=json", True),
        ("kubectl get secret tls -o jsonpath='{.data.tls\\.key}' | base64 -d", True),
        ("helm -n org get values node", True),
        ("kubectl exec node-0 -- cat /keys/nodekey", True),
        ("kubectl exec node-0 -- cat /keys/nodekey > nodekey", False),
        ("kubectl get secret tls -o jsonpath='{.data.tls\\.crt}'", False),
        ("kubectl describe secret node-keys", False),
    ],
)
def test_the_rule_recognizes_commands(command, expected):
    assert prints_key(command) is expected


def test_no_text_suggests_a_command_that_prints_a_key():
    package = ROOT / "bevel_tui"
    paths = [*package.rglob("*.py"), *package.rglob("*.toml"), *(ROOT / "docs").rglob("*.md"), ROOT / "README.md"]
    offenders = [
        (path.name, text[:200])
        for path in paths
        if "sandbox" not in path.parts and path.name not in _CAPTURING
        for text in list_texts(path)
        if prints_key(text) or (path.name not in _NEVER_SECRETS and prints_key(text, _ANY_KIND))
    ]
    assert set(offenders) == _COMPLETED_LATER


def test_the_lookup_of_an_exported_value_prints_only_that_value():
    value = ObjectValue(ObjectRef("v1", "Secret", "node-keys", "org"), "address", ".*")
    command = _build_value_lookup("east", value)
    assert command.endswith("""get secret node-keys -o json | jq -r '.data["address"] | @base64d'  # as {}""")


def test_the_remedy_for_an_unreadable_mounted_secret_saves_the_key_to_a_private_file():
    ref = ObjectRef("v1", "Secret", "node-keys", "org")
    mounted = MountedObject("east", ref, "node-0", "besu", {"nodekey": "/keys/nodekey"}, ("nodekey",))
    error = _unreadable_error(SimpleNamespace(context="east"), mounted, "forbidden")
    assert error.remedy == (
        "Save each file before you restart the pod: "
        "(umask 077; kubectl --context east -n org exec node-0 -c besu -- cat /keys/nodekey > nodekey)"
    )


def test_the_remedy_for_an_untrusted_certificate_prints_only_the_certificate():
    trust = (ObjectRef("v1", "Secret", "node-tls"), "ca.crt")
    endpoint = Endpoint("node", "east", "org", "node", "node.test", 443, "tls", "tls", "node.org:7051", trust)
    command = Remedies("test", addresses=(), ttl=60, service="edge/gateway", context="east").command(
        "other-ca", endpoint
    )
    assert command.render().endswith("""get secret node-tls -o go-template='{{base64decode (index .data "ca.crt")}}'""")
