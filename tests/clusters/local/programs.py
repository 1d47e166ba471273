"""Stands in for kind, docker and podman, by the name under which it is started. `$MACHINE` is a JSON file with their state.

It is as strict as the real programs where the product depends on it: a started container gets the first free address unless
it was connected with one, and docker accepts a fixed address only in a stated subnet.
"""

# ruff: noqa: PTH119, PTH123 - pathlib would double the time of each start

import fcntl
import json
import os
import sys


def option(name):
    return sys.argv[sys.argv.index(name) + 1]


def start(machine, name):
    container = machine["containers"][name]
    others = [other for key, other in machine["containers"].items() if key != name]
    used = {other["address"] for other in others if other["network"] == container["network"]}
    if container["fixed"] in used - {""}:
        sys.exit("Address already in use")
    free = next(address for number in range(2, 250) if (address := f"172.30.0.{number}") not in used)
    container["address"] = container["address"] or container["fixed"] or free


def connect(machine, container, network, fixed):
    if fixed and PROGRAM == "docker" and "--subnet" not in machine["networks"][network]:
        sys.exit("user specified IP address is supported only when connecting to networks with user configured subnets")
    container.update(network=network, fixed=fixed)


def run_kind(machine):
    node = f"{option('--name')}-control-plane"
    engine = os.environ["KIND_EXPERIMENTAL_PROVIDER"]
    if sys.argv[1] == "get":
        return json.dumps(machine["kubeconfig"])
    with open(os.environ["KUBECONFIG"], "a") as kubeconfig:
        kubeconfig.write("# kind was here\n")
    if sys.argv[1] == "delete":
        machine["containers"].pop(node, None)
        return ""
    if node in machine["containers"]:
        sys.exit("ERROR: node(s) already exist for a cluster with the name")
    with open(option("--config")) as config:
        ports = json.load(config)["nodes"][0]["extraPortMappings"]
    network = os.environ[f"KIND_EXPERIMENTAL_{engine.upper()}_NETWORK"]
    machine["containers"][node] = {"network": network, "fixed": "", "address": "", "ports": ports}
    start(machine, node)
    if machine.get("failing") and machine["failing"] in node:
        sys.exit("ERROR: failed to init node with kubeadm")
    return ""


def run_network(machine, verb, name):
    if verb == "ls":
        return "\n".join(machine["networks"])
    if verb == "inspect":
        subnet = "172.30.0.0/24"
        options = {"com.docker.network.driver.mtu": "1400"} if name == "bridge" else {}
        facts = {"IPAM": {"Config": [{"Subnet": subnet}]}, "Options": options}
        return json.dumps([facts if PROGRAM == "docker" else {"subnets": [{"subnet": subnet}]}])
    if verb == "create":
        machine["networks"][name] = sys.argv[3:-1]
    elif verb == "rm":
        if any(container["network"] == name for container in machine["containers"].values()):
            sys.exit("network has active endpoints")
        del machine["networks"][name]
    elif verb == "disconnect":
        machine["containers"][name].update(network="", fixed="")
    elif machine["containers"][name]["network"]:
        sys.exit("endpoint already exists in network")
    else:
        connect(machine, machine["containers"][name], sys.argv[-2], option("--ip"))
    return ""


def run_engine(machine, verb, name):
    containers = machine["containers"]
    if verb == "info":
        return json.dumps(machine["info"][PROGRAM])
    if verb == "network":
        return run_network(machine, sys.argv[2], name)
    if verb in ("ps", "images"):
        return "\n".join(containers if verb == "ps" else machine["images"])
    if verb == "container":
        network, address = containers[name]["network"], containers[name]["address"]
        state = {"Running": bool(address), "StartedAt": "2026-01-01T00:00:00.123456789Z"}
        return json.dumps([{"State": state, "NetworkSettings": {"Networks": {network: {"IPAddress": address}}}}])
    if verb == "run":
        name = option("--name")
        containers[name] = {"address": "", "published": option("--publish")}
        connect(machine, containers[name], option("--network"), option("--ip"))
    if verb in ("run", "start"):
        start(machine, name)
    elif verb == "stop":
        containers[name]["address"] = ""
    elif verb == "rm":
        del containers[name]
    elif verb == "rmi":
        machine["images"].remove(name)
    elif verb == "exec":
        containers[sys.argv[2]]["registry"] = sys.argv[-2:]
    return ""


PROGRAM = os.path.basename(sys.argv[0])
if __name__ == "__main__":
    with open(os.environ["MACHINE"], "r+") as file:
        fcntl.flock(file, fcntl.LOCK_EX)
        state = json.load(file)
        try:
            print(run_kind(state) if PROGRAM == "kind" else run_engine(state, sys.argv[1], sys.argv[-1]))
        finally:
            file.seek(0)
            file.truncate()
            json.dump(state, file)
