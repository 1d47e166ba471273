"""What the tests of the membership scripts put in place of a cluster."""

from __future__ import annotations

#: a fake kubectl that stores ConfigMaps as files in its working directory
KUBECTL = """#!/bin/sh
case $1 in
  get) [ ! -e "$3" ] || cat "./$3" ;;
  create) jq -n --arg name "$3" --arg nodes "${4#*=*=}" '{metadata: {name: $name}, data: {"nodes.json": $nodes}}' ;;
  *) cat > new && mv new "$(jq -r .metadata.name new)" ;;
esac
"""


def describe_node(name: str, byte: str) -> dict[str, str]:
    return {"name": name, "address": f"0x{byte * 20}", "enode": f"enode://{byte * 64}@{name}.test:15010?discport=0"}
