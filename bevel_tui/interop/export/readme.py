"""Generate an export's README, which describes the files and lists the manual steps in order."""

from __future__ import annotations

from collections.abc import Iterator

from bevel_tui.interop.export import argocd, prerequisites
from bevel_tui.interop.export.handoffs import outgoing_file, slug
from bevel_tui.interop.export.manual_steps import find_holds, list_manual_handoffs
from bevel_tui.interop.export.releases import ExportPlan, ExportTarget, list_values_to_fill_in, release_folder
from bevel_tui.network.ledger.stop_rule import make_sentence
from bevel_tui.platforms.registry import node_keys, platform
from bevel_tui.records.commands import kubectl
from bevel_tui.records.gateways.node_ports import describe_forwarding
from bevel_tui.records.objects import JsonView
from bevel_tui.records.steps import AddressStep, DnsStep, HandoffStep, KeysStep

TITLES = {"flux": "Flux", "argocd": "Argo CD", "helmfile": "helmfile"}

_REQUIREMENTS = {
    "flux": "Follow these steps in order.\n",
    "argocd": "Follow these steps in order. Register every cluster in Argo CD under its context name.\n",
    "helmfile": "Follow these steps in order, in this folder. helmfile runs on one machine, whose kubeconfig must contain all the contexts. "
    "helmfile requires helm, kubectl and jq.\n",
}

_START = {
    "flux": """\
Commit this folder to the root of {repository} (branch {branch}). Each cluster runs its own Flux instance. Configure
each instance to read the folder for its cluster.
If you use External Secrets, install it first.

{bootstrap}
""",
    "argocd": """\
Commit this folder to the root of {repository} (branch {branch}). Enable health checks for Applications in Argo CD.
Otherwise, Argo CD does not wait between waves (argocd-cm: `resource.customizations.health.argoproj.io_Application`, see
Argo CD's documentation).

    kubectl apply -f root.yaml

Argo CD renders charts without querying the cluster, so Helm's `lookup` returns nothing. As a result, in Fabric, peers of an
organization that also runs orderers look for their orderers' certificate under a different name (<peer>-orderer-tls-cacert).
""",
    "helmfile": """\
In this folder, run:

    helmfile sync
""",
}
_INGRESS_HEALTH = """\
## Ingress health

The gateway does not write its address into Ingresses, so Argo CD would wait for them forever. Before you sync, add this health
check to the `data` of the ConfigMap argocd-cm. Ingresses of other classes still need an address.

    resource.customizations.health.networking.k8s.io_Ingress: |
      local balancer = obj.status and obj.status.loadBalancer
      local class = obj.spec.ingressClassName or (obj.metadata.annotations or {})["kubernetes.io/ingress.class"]
      if class == "haproxy" or (balancer and balancer.ingress) then
        return {status = "Healthy"}
      end
      return {status = "Progressing"}
"""


def render_readme(export_plan: ExportPlan, target: ExportTarget) -> str:
    """Return the text of README.md."""
    network = export_plan.network
    engine = target.engine
    commands = [
        kubectl(None, f"apply -f clusters/{c}/ -R").for_context(export_plan.context(c)) for c in export_plan.clusters()
    ]
    bootstrap = "\n".join(f"    {command.render()}   # or a Flux Kustomization for that folder" for command in commands)
    start = _START[engine].format(repository=target.repository, branch=target.branch, bootstrap=bootstrap)
    parts = [
        f"# {network.name} for {TITLES[engine]}\n",
        f"Written by bevel-tui from the plan for a {network.platform.type} network "
        f"(releases: {len(export_plan.releases)}, clusters: {len(export_plan.clusters())}). `charts/` contains a copy of each release's chart, with its "
        "dependencies and patches. Files from other releases are added during the deployment. "
        "The exported files contain no secrets.\n",
        _REQUIREMENTS[engine],
        *_explain_ingress_health(export_plan, target),
        *_explain_gateways(export_plan, target),
        *_explain_forwarding(export_plan),
        *_explain_records(export_plan),
        *_explain_gaps(export_plan),
        *_explain_secrets(export_plan, target),
        f"## {'Remaining releases' if export_plan.gateways else 'Start'}\n",
        start,
        *_explain_handoffs(export_plan, target),
        *_explain_holds(export_plan, target),
        *_explain_removals(export_plan),
        "## Check\n",
        f"{TITLES[engine]} does not test connections from outside the clusters. To test them, run bevel-tui with the same preset:\n",
        "    bevel-tui check FILE\n",
    ]
    return "\n".join(parts)


def _explain_removals(export_plan: ExportPlan) -> list[str]:
    network = export_plan.network
    effects = platform(network.platform.type).list_partner_effects(network, "export")
    commands = [line for effect in effects for line in effect.words.get("commands", "").splitlines()]
    return [
        "## If this replaces an earlier export\n",
        "These files describe the preset as it is now, and remove nothing that you have deleted from it.\n",
        "- Uninstall the releases that are no longer listed. Before you uninstall a node that votes, remove it from the ledger.",
        *(f"- {make_sentence(effect.reason)}" for effect in effects),
        "",
        *(["```sh", *commands, "```\n"] if commands else []),
    ]


def _explain_ingress_health(export_plan: ExportPlan, target: ExportTarget) -> list[str]:
    """Return the README section that keeps Argo CD from waiting for an address that the gateway never publishes."""
    gateways = [JsonView(step.values) for step in export_plan.gateways]
    has_no_status = any(values.text("controller", "extraArgs", "update-status") == "false" for values in gateways)
    return [_INGRESS_HEALTH] if has_no_status and target.engine == "argocd" else []


def _explain_gateways(export_plan: ExportPlan, target: ExportTarget) -> list[str]:
    """Return the README section on installing the gateways before all other releases."""
    if not export_plan.gateways:
        return []
    if target.engine == "helmfile":
        lines = ["    helmfile sync --selector part=gateway"]
    else:
        lines = [f"Commit this folder to {target.repository} (branch {target.branch}), then:\n"]
        for cluster in dict.fromkeys(step.cluster for step in export_plan.gateways):
            files = " -f ".join(_list_gateway_files(export_plan, target.engine, cluster))
            context = export_plan.context(cluster) if target.engine == "flux" else None
            command = kubectl(None, f"apply -f {files}").for_context(context)
            lines.append(f"    {command.render()}")
    return ["## Gateways\n", *lines, ""]


def _list_gateway_files(export_plan: ExportPlan, engine: str, cluster: str) -> list[str]:
    steps = [step for step in export_plan.gateways if step.cluster == cluster]
    if engine == "argocd":
        return [f"apps/{name}.yaml" for name in (f"{cluster}-groundwork", *map(argocd.name_application, steps))]
    folder = f"clusters/{cluster}"
    releases = [f"{folder}/releases/{step.namespace}-{step.release}.yaml" for step in steps]
    return [f"{folder}/00-namespaces.yaml", f"{folder}/01-source.yaml", *releases]


def _explain_forwarding(export_plan: ExportPlan) -> list[str]:
    gateways = [step for step in export_plan.plan.steps if isinstance(step, AddressStep) and step.public_address]
    if not gateways:
        return []
    return ["## Ports to forward\n", *(f"- {describe_forwarding(step)}." for step in gateways), ""]


def _explain_records(export_plan: ExportPlan) -> list[str]:
    """Return the README section on DNS records, which must exist before nodes enrol or connect."""
    if not any(isinstance(step, DnsStep) for step in export_plan.plan.steps):
        return []
    return [
        "## DNS records\n",
        "The ledger's components use their DNS names when they start. Create the records, and wait until the names resolve to the gateways:\n",
        "    bevel-tui dns FILE       # shows the records and the name servers' responses\n",
    ]


def _explain_gaps(export_plan: ExportPlan) -> list[str]:
    places_by_gap: dict[tuple[str, str], list[str]] = {}
    for step, path, command in list_values_to_fill_in(export_plan):
        places_by_gap.setdefault((path, command), []).append(release_folder(step))
    if not places_by_gap:
        return []
    return [
        "## Values to fill in\n",
        "Replace the FILL-IN markers with these values, which are available only from the clusters. "
        "(No storage values are needed if the preset has `clusters[].storage` or a provider that Bevel's charts "
        "support.)\n",
        *(f"- `{path}` in {', '.join(places)}: `{command}`" for (path, command), places in places_by_gap.items()),
        "",
    ]


def _explain_secrets(export_plan: ExportPlan, target: ExportTarget) -> list[str]:
    lines = [
        *_explain_commands(export_plan, target),
        *(_explain_argocd_values(export_plan) if target.engine == "argocd" else ()),
        *_explain_passwords(export_plan, target.store),
    ]
    keys_steps = prerequisites.list_keys(export_plan)
    if keys_steps:
        lines += [*_explain_node_keys(export_plan, keys_steps, target.store), ""]
    return ["## Secrets\n", *lines, ""] if lines else []


def _explain_commands(export_plan: ExportPlan, target: ExportTarget) -> list[str]:
    commands = [f"    {command}" for command in prerequisites.list_commands(export_plan)]
    if not commands:
        return []
    if target.store is not None:
        return [
            f"ExternalSecrets read the secret values from the ClusterSecretStore `{target.store}`, using the variable names as keys.\n"
        ]
    if target.engine != "helmfile":
        return ["Make sure that the namespaces exist, then set the variables and run:\n", *commands, ""]
    lines = ["helmfile reads secret values from the environment when it runs. First, set the variables and run:\n"]
    for cluster in export_plan.clusters():
        for space in prerequisites.build_namespaces(export_plan, cluster):
            create = kubectl(None, f"create namespace {space['metadata']['name']}")
            lines.append(f"    {create.for_context(export_plan.context(cluster)).render()}")
    return [*lines, *(command for command in commands if "bevel-tui-values-" not in command), ""]


def _explain_argocd_values(export_plan: ExportPlan) -> list[str]:
    gaps = [(step, gap) for step in export_plan.releases for gap in prerequisites.list_secret_gaps(step)]
    if not gaps:
        return []
    head = "Argo CD cannot insert data from a Secret into Helm values. Use a plugin such as argocd-vault-plugin for these values:\n"
    return [head, *(f"- {release_folder(step)}: `{gap.dotted}`: {gap.value}" for step, gap in gaps), ""]


def _explain_passwords(export_plan: ExportPlan, store: str | None) -> Iterator[str]:
    steps = prerequisites.list_passwords(export_plan)
    if not steps:
        return
    if store is not None:
        yield "Add a random password of letters and digits to the store for each of these properties:\n"
        for step in steps:
            yield f"- `{prerequisites.get_remote_key_name(step)}`: {', '.join(password.key for password in step.passwords)}"
        yield ""
    yield (
        "These releases use random passwords, and the gateways do not expose admin endpoints. If the running network was "
        "exported by bevel-tui 0.2.0 or earlier, applying them restarts each node and changes its passwords. "
        "For details, see docs/exposure.md in bevel-tui.\n"
    )


def _explain_node_keys(export_plan: ExportPlan, keys_steps: list[KeysStep], store: str | None) -> list[str]:
    """Return instructions for creating node keys manually, using the same tool as Bevel's charts."""
    lines = [
        "Each of these Secrets must contain a node's keys before you install the node's release, because Bevel's "
        "chart creates incomplete keys. Create a set of keys for each Secret, then delete the files. "
        "To choose the account password, add `--accountPassword`. Otherwise, the tool generates one.\n"
    ]
    for step in keys_steps:
        files = " ".join(f"--from-file={name}" for name in node_keys(step.keys).NAMES)
        folder = f"keys/{step.cluster}-{step.name}"
        lines.append(f"    {node_keys(step.keys).TOOL} --outputPath {folder}")
        if store is None:
            create = kubectl(step.namespace, f"create secret generic {step.name} {files}")
            command = create.for_context(export_plan.context(step.cluster))
            lines.append(f"    (cd {folder}/*/member0 && {command.render()})")
    if store is not None:
        lines += [
            f"\nAdd the file contents to the store behind `{store}`, as properties with these names "
            f"({', '.join(node_keys(keys_steps[0].keys).NAMES)}):\n",
            *(f"- `{prerequisites.get_remote_key_name(step)}`" for step in keys_steps),
        ]
    return lines


def _explain_handoffs(export_plan: ExportPlan, target: ExportTarget) -> list[str]:
    if not export_plan.handoffs:
        return []
    engine = target.engine
    lines = ["## Handoffs\n"]
    manual = list_manual_handoffs(export_plan, target)
    if engine == "helmfile":
        lines += ["helmfile copies data between releases automatically, using the scripts in `handoffs/`.\n"]
    elif automatic := [handoff.id for handoff in export_plan.handoffs if handoff not in manual]:
        lines += [f"External Secrets copies {', '.join(automatic)} through `{target.store}`.\n"]
    if not manual:
        return lines
    if engine == "helmfile":
        lines += ["Operators exchange these files:\n"]
    else:
        lines += [
            f"{TITLES[engine]} cannot copy these items. When an item's source is ready, run its script. "
            "If the script writes a chart file, commit and push the file.\n"
        ]
    return [*lines, *(_explain_manual_handoff(handoff) for handoff in manual), ""]


_RESUME_INSTRUCTIONS = {
    "flux": "These releases are suspended, because Flux's dependsOn only works within a cluster and Flux cannot wait for manual steps. Resume a release with\n"
    "`flux resume helmrelease RELEASE -n NAMESPACE`, or set `suspend: false` in its file.\n",
    "argocd": "These releases are not synced automatically, and later waves wait for them. Resume a release with `argocd app sync APPLICATION`. For\n"
    "an automated sync, add `automated: {}` to `syncPolicy` in its file in `apps/` and push the change; the parent Application\n"
    "reverts changes made in the cluster.\n",
}


def _explain_holds(export_plan: ExportPlan, target: ExportTarget) -> list[str]:
    """Return the README section on when to resume each held release, in dependency order."""
    held_releases = find_holds(export_plan, target)
    if not held_releases:
        return []
    rows = []
    for hold in held_releases.values():
        needed = [
            *(f"`handoffs/{slug(handoff)}.sh` has been run" for handoff in hold.handoffs),
            *(f"Secret `{keys.name}` exists" for keys in hold.keys),
            *(f"{release_folder(release)} is ready" for release in hold.releases),
        ]
        rows.append(f"1. **{release_folder(hold.step)}**, when {', '.join(needed)}")
    return ["## Releases on hold\n", _RESUME_INSTRUCTIONS[target.engine], *rows, ""]


def _explain_manual_handoff(handoff: HandoffStep) -> str:
    """Return the README list item for one manual handoff."""
    source = handoff.source
    target_object = handoff.target_object
    into = handoff.target_step or (
        f"{target_object.kind} {target_object.name}" if target_object else handoff.target_cluster
    )
    name = f"sh handoffs/{slug(handoff)}.sh"
    transfer = f"{source.kind} {source.name} in {handoff.cluster}/{source.namespace} -> {into}"
    if handoff.crossing == "import":
        return f"1. `{name} FILE`: {transfer}; FILE is the file from the operator of {handoff.organization}"
    if handoff.crossing == "export":
        return f"1. `{name}`: {transfer}; give `{outgoing_file(handoff)}` to the operator of {', '.join(handoff.receivers)}"
    return f"1. `{name}`: {transfer}"
