"""The names and descriptions of all commands, so that `help all` can list them without importing them."""

from __future__ import annotations

#: Commands and their descriptions, by heading. Each command is defined in `bevel_tui.cli.<command>`.
SECTIONS = {
    "Start": {
        "demo": "Deploy, break and repair a simulated network. Needs no cluster.",
        "setup": "Open the wizard to create a preset and deploy a network.",
        "adopt": "Write a preset for a network deployed with Bevel, Flux or Helm.",
        "presets": "List the shipped presets, or print one.",
        "schema": "Print the JSON Schema for presets.",
        "sandbox": "Run simulated clusters on this machine.",
        "images": "List the images and charts to copy into your own registry.",
        "doctor": "Before you deploy, check this machine and your clusters.",
    },
    "Change": {
        "deploy": "Create, change or repair a network.",
        "plan": "Show what a deployment would do, or what it would change now.",
        "rollback": "Deploy an earlier revision of a network.",
        "close": "Replace default passwords, and hide administration APIs.",
        "renew": "Renew a network's certificates, one node at a time.",
        "backup": "Create an encrypted backup of keys, genesis and certificates.",
        "restore": "Restore a backup to a cluster that has lost its keys.",
        "destroy": "Stop a network, or delete it with --purge-data.",
        "cleanup": "Empty a retired cluster or one used for a restore drill.",
    },
    "Inspect": {
        "status": "Show whether the ledger works and, if not, the cause and fix.",
        "check": "Test every connection, also from pods inside the clusters.",
        "ledger": "Watch blocks, transactions and each node's block height.",
        "dns": "Show the DNS records to create, in your provider's format.",
        "diagnose": "Explain each cause in full, with its evidence.",
        "history": "List a network's revisions, and what each one changed.",
        "certificates": "List certificates by expiry date.",
        "dashboard": "Watch and repair a network in a full-screen dashboard.",
        "mcp": "Give your AI assistant read-only access to diagnostics (MCP).",
        "bundle": "Write a support archive with secrets masked.",
        "report": "Show a run report as Markdown, HTML or JSON.",
    },
    "Develop": {
        "contract": "Deploy your contract or chaincode, and call its functions.",
        "connect": "Write addresses and a client program for applications.",
    },
    "Share": {
        "handoff": "Exchange a genesis or certificates with other operators.",
        "import": "Convert a Bevel network.yaml to a preset.",
        "export": "Convert a preset to network.yaml, Flux, Argo CD or helmfile.",
    },
    "About bevel-tui": {
        "completion": "Print the completion script for a shell.",
        "paths": "Show the folders for settings, runs and caches.",
    },
}
COMMANDS = tuple(name for commands in SECTIONS.values() for name in commands)

#: Key in a click context's `meta` that makes the help list all commands.
SHOWS_ALL = "bevel_tui.shows_all"

#: Commands whose module name differs from the command name.
MODULES = {"import": "import_network"}

#: commands that `help all` does not list
HIDDEN = ("help", "version", "logs")
