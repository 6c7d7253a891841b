"""Harmless ways in which real systems differ. A disguise is one entry of DISGUISES.

Invariant: a correct system stays correct in each, and its file says what its operator would know.
"""
import json
import re
import sys
from functools import partial

from .pairs import NONE, Disguise, Json, Setup

PROXY = [sys.executable, "-B", "tools/false_pass_hunt/proxy.py"]
PORT = re.compile(r"\$\{\w+_port\}")
BROADCAST_MS = 700  # longer than a block takes
STARVED_CORES = 0.1


def replace_port(section: Json, old: str, new: str) -> None:
    section.update(json.loads(json.dumps(section).replace(old, new)))


def called_parts(setup: Setup) -> dict[str, str]:
    """The parts that the run's requests go to, with their ports."""
    called = PORT.findall(json.dumps(setup.client))
    return {name: port for name, part in setup.system["parts"].items()
            for port in PORT.findall(part["ready"].get("http", "")) if port in called}


def add_proxy(setup: Setup, name: str, port: str, *flags: str) -> None:
    setup.system["parts"][name] = {"command": [*PROXY, f"--listen={port}", *flags],
                                   "ready": {"http": f"http://127.0.0.1:{port}/health"}}


def gateway(flags: list[str], setup: Setup) -> None:
    """One URL for all instances, which it asks in turn."""
    ports, own = called_parts(setup).values(), "${gateway_port}"
    for port in ports:
        replace_port(setup.client, port, own)
    request = setup.client.get("request", {})
    if "urls" in request:
        request["url"] = request.pop("urls")[0]
    add_proxy(setup, "gateway", own, *(f"--to={port}" for port in ports), *flags)


def front_end(flags: list[str], setup: Setup) -> None:
    """Each instance gets a proxy that starts and dies with it, like a layer of its own code."""
    for number, (name, port) in enumerate(called_parts(setup).items()):
        part, own = setup.system["parts"][name], f"${{front_{number}_port}}"
        for build in (part, *([part["upgrade"]] if "upgrade" in part else [])):
            build["command"] = [*PROXY, f"--listen={own}", f"--to={port}", *flags, "--",
                                *build["command"]]
        replace_port(part["ready"], port, own)
        replace_port(setup.client, port, own)


def errors_under_200(setup: Setup) -> None:
    front_end(["--always-200"], setup)
    client = setup.client
    if "accepted" in client:
        client["accepted"] = [200]
    if "refused" in client:
        client["refused"] = [{"status": 200, "body": {"/code": entry}} if isinstance(entry, int)
                             else entry | {"status": 200} for entry in client["refused"]]


def slow_node(setup: Setup) -> None:
    """The load is lowered, because a service that waits for each broadcast would fall behind."""
    own = "${slow_node_port}"
    add_proxy(setup, "node-link", own, "--to=${node_port}", f"--broadcast-ms={BROADCAST_MS}")
    replace_port(setup.system["taps"], "${node_port}", own)
    workload = setup.experiment["workload"]
    workload.update(clients=1, think_ms=BROADCAST_MS + 300)
    if "sequence" in setup.experiment:  # each of its faults waits for such a slow payment
        workload["duration_s"] *= 3


def second_replica(setup: Setup) -> None:
    port, own, name = called_parts(setup)[setup.replicable], "${replica_port}", "replica"
    parts, request = setup.system["parts"], setup.client["request"]
    parts[name] = dict(parts[setup.replicable])
    replace_port(parts[name], port, own)
    url = request.pop("url") if "url" in request else request["urls"][0]
    request["urls"] = [url, url.replace(port, own)]
    if "quorum" in setup.client:
        setup.client["quorum"]["parts"].append(name)


def habit(name: str) -> Disguise:
    """One of HABITS in tests/live/accounts_service.py."""
    def apply(setup: Setup) -> None:
        command = setup.system["parts"][setup.has_habits]["command"]
        command[command.index("--habits=")] += name
    return Disguise(name, apply, lambda setup: bool(setup.has_habits))


def no_status(setup: Setup) -> None:
    del setup.client["status"]
    # An order now ends at its first confirmation, before the service releases its hold.
    setup.client.get("customers", {}).pop("settles_within_s", None)


def starved(setup: Setup) -> None:
    setup.cores = STARVED_CORES


DISGUISES = [
    Disguise(NONE, lambda _: None),
    Disguise("gateway-502", partial(gateway, ["--unreachable=502"])),
    Disguise("gateway-503", partial(gateway, ["--unreachable=503"])),
    Disguise("gateway-retries", partial(gateway, ["--unreachable=503", "--tries=3"])),
    Disguise("slow-first-request", partial(front_end, ["--first=slow"])),
    Disguise("failing-first-request", partial(front_end, ["--first=failing"])),
    Disguise("errors-under-200", errors_under_200, lambda setup: "request" in setup.client),
    Disguise("slow-node", slow_node, lambda setup: "chain" in setup.system),
    Disguise("second-replica", second_replica, lambda setup: bool(setup.replicable)),
    habit("batches"),
    habit("consolidates"),
    habit("bumps-fees"),
    habit("shares-node"),
    Disguise("no-status", no_status, lambda setup: "status" in setup.client),
    Disguise("starved", starved),
]
