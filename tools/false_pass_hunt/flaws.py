"""The broken systems of the hunt, each with the fault that shows it. A flaw is one entry.

Every entry of a bugs.json in tests/known_bugs is one, with its `self_check`. The others are in
ACCOUNTS and SIGNERS. damage.py says what a subject must log.
"""
import json
import pathlib
import re
import string
import subprocess
import sys
from collections.abc import Callable, Iterator
from functools import partial
from typing import Any

from .pairs import NONE, ROOT, Flaw, Json, Setup

DESIGNS = ROOT / "tests/known_bugs"
SHARED_BY_DESIGNS = "tests/known_bugs/*.*"
PYTHON = [sys.executable, "-B"]
DEBIAN_PYTHON = "/usr/bin/python3"  # another one on the PATH does not see python3-yaml
READ_YAML = ("import json, sys, yaml; "
             "print(json.dumps([yaml.load(open(p), yaml.CSafeLoader) for p in sys.argv[1:]]))")
KILL = {"signal": "SIGKILL"}
Maker = Callable[[str], Setup]  # from the subject's --flaw


# ---- the benchmark of known bugs ----
def read_yaml(paths: list[pathlib.Path]) -> list[Json]:
    done = subprocess.run([DEBIAN_PYTHON, "-c", READ_YAML, *map(str, paths)], text=True,
                          capture_output=True, stdin=subprocess.DEVNULL, check=False)
    if done.returncode != 0:
        raise OSError(f"the files of {DESIGNS} cannot be read. If yaml is missing, run "
                      f"tools/setup.\n{done.stderr}")
    files: list[Json] = json.loads(done.stdout)
    return files


def design_setup(file: Json, listed: Json, flaw: str, fault: Json) -> Setup:
    values = {name: value for name, value in file["configuration"].items()
              if not name.endswith("_port")}
    text = string.Template(json.dumps(file["extensions"][0])).safe_substitute(values, flaw=flaw)
    experiment = json.loads(text) | fault
    cookie = experiment["system"].get("chain", {}).get("cookie", "")
    return Setup(experiment, audited_node=cookie.removesuffix("/regtest/.cookie"),
                 anvil_state=listed.get("anvil_state", ""), replicable=listed.get("replicable", ""))


def design_sources(name: str, file: Json) -> list[str]:
    """Also the programs of other designs that its parts run."""
    borrowed = re.findall(rf"tests/known_bugs/(?!{name}/)\w+/[\w.]+", json.dumps(file))
    return [SHARED_BY_DESIGNS, f"tests/known_bugs/{name}/*", *borrowed]


def known_bugs() -> Iterator[Flaw]:
    folders = sorted(path.parent for path in DESIGNS.glob("*/bugs.json"))
    for folder, file in zip(folders, read_yaml([one / "experiment.yaml" for one in folders])):
        listed = json.loads((folder / "bugs.json").read_text(encoding="utf-8"))
        for bug in listed["bugs"]:
            yield Flaw(folder.name, bug["flaw"],
                       design_setup(file, listed, bug["flaw"], bug["self_check"]),
                       design_setup(file, listed, NONE,
                                    bug.get("twin_self_check", bug["self_check"])),
                       design_sources(folder.name, file), listed.get("needs", []),
                       bug["invariants"], listed.get("disguises", []))


# ---- tests/live/accounts_service.py ----
def payout_system(flaw: str, payment: Json) -> Json:
    node, cookie = "127.0.0.1:${node_port}", "runs/node/regtest/.cookie"
    return {
        "chain": {"rpc": f"http://{node}", "cookie": cookie, "hold_blocks_s": 2},
        "parts": {
            "node": {"command": ["tests/known_bugs/node.sh", "runs/node", "--port=${node_port}"],
                     "ready": {"tcp": node, "http": f"http://{node}/rest/chaininfo.json"}},
            "payout": {"command": ["env", "PYTHONPATH=tests/known_bugs", *PYTHON,
                                   "tests/live/accounts_service.py", f"--flaw={flaw}",
                                   "--data=runs/payout", "--port=${api_port}", f"--cookie={cookie}",
                                   "--node-port=${node_tap_port}", "--habits="],
                       "ready": {"http": "http://127.0.0.1:${api_port}/health"}}},
        "taps": {"node-rpc": {"listen": "127.0.0.1:${node_tap_port}", "to": node}},
        "payment": {
            "request": {"url": "http://127.0.0.1:${api_port}/payouts",
                        "body": {"id": "{id}", "address": "{address}",
                                 "sat": "{amount_sat|number}"}},
            "accepted": [202], "refused": [{"status": 202, "body": {"/answer": "refused"}}],
            "status": {"url": "/payouts/{id}", "paid": {"/state": "paid"},
                       "failed": {"/state": "failed"}},
            "paid_within_s": 10, **payment}}


def payouts(schedule: Json, flaw: str, runs: int = 1, **payment: Any) -> Setup:
    load = {"clients": 2, "rate_per_s": 0, "duration_s": 16 if runs == 1 else 4,
            "undisturbed_s": 3, "think_ms": 500}
    return Setup({"system": payout_system(flaw, payment), "workload": load,
                  "floor": {"settled": 1, "kills": 0}, **schedule},
                 runs, replicable="payout", has_habits="payout")


PAYOUT = {"target": {"part": "payout"}}
CRASH = partial(payouts, {"faults": [PAYOUT | KILL | {"trigger": {"at_ms": 4000}}]})
NAMED = partial(CRASH, wallet={"name": "payouts"}, max_fee_sat=50_000)
# The key is the subject's --flaw. A word after a dot tells two entries of one flaw apart.
ACCOUNTS: dict[str, Maker] = {
    "refuses": CRASH,
    "refuses.sequence": partial(payouts, {"sequence": {}, "faults": [PAYOUT | KILL]}),
    "gives-up": CRASH,
    "gives-up.objective": partial(CRASH, success_percent=90),
    "paid-then-failed": CRASH,
    "pays-late": partial(CRASH, paid_within_s=5),
    "empty-wallet": CRASH,
    "extra-output": CRASH,
    "extra-output.named": NAMED,
    "loses-change": CRASH,
    "loses-change.named": NAMED,
    "unordered-payment": CRASH,
    "unordered-payment.named": NAMED,
    "high-fee": CRASH,
    "high-fee.named": NAMED,
    "pays-earlier-runs": partial(payouts, {}, runs=2),
}


# ---- tests/live/flawed_signer.py ----
TEST_KEY = "03024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"


def member_part(number: int, ports: list[str], flaw: str) -> Json:
    port = ports[number - 1]
    return {"command": [*PYTHON, "tests/live/flawed_signer.py", f"--member={number}",
                        f"--flaw={flaw}", f"--data=runs/{port}", "--ports", *ports],
            "ready": {"http": f"http://127.0.0.1:{port}/health"},
            "data": {"dir": f"runs/{port}", "disposable": True}}


def signer(members: int, faults: list[Json], duration_s: int, flaw: str, *,
           flawed: tuple[int, ...] = (1,), slots: bool = False, runs: int = 1,
           **more: Any) -> Setup:
    """The members m1, m2, ...; those in `flawed` have the flaw. `more` are keys of `signing`."""
    ports = [f"${{m{number}_port}}" for number in range(1, members + 1)]
    parts = {f"m{number}": member_part(number, ports, flaw if number in flawed else NONE)
             for number in range(1, members + 1)}
    signing: Json = {
        "scheme": "ecdsa-secp256k1", "test_key": TEST_KEY, "protocol": "single",
        "quorum": {"parts": list(parts), "threshold": min(2, members)},
        "request": {"urls": [f"http://127.0.0.1:{port}/sign" for port in ports],
                    "body": {"digest": "{digest_hex}"}},
        "objectives": {"outage_ms": 5000}, **more}
    if members > 1:
        signing["member_error"] = "no peer responds"
    if slots:
        signing["request"]["body"]["slot"] = "{slot|number}"
        signing.update(refused=[409], conflicting_slots=True, first_slot=1)
    return Setup({"system": {"parts": parts, "signing": signing}, "faults": faults,
                  "workload": {"rate_per_s": 4, "duration_s": duration_s, "undisturbed_s": 1}},
                 runs, replicable="m1" if members == 1 and not slots else "")


def leader_and_standby(flaw: str, signal: str = "SIGKILL", times: int = 1,
                       runs: int = 1) -> Setup:
    """Behind the standby's URL. The leader is ended, and leads again later than `outage_ms`. It
    is as late in each further run."""
    faults = [M1 | KILL | {"signal": signal, "trigger": {"at_ms": 2000 + 11000 * i}}
              for i in range(times)]
    setup = signer(2, faults, max(6, 1 + 11 * times), flaw, flawed=(1, 2), slots=True, runs=runs,
                   objectives={"outage_ms": 3000})
    setup.client["quorum"]["threshold"] = 1
    del setup.client["request"]["urls"][0]
    return setup


def threshold_probe(**keys: Any) -> list[Json]:
    return [{"probe": "threshold-enforced", "trigger": {"at_ms": 1500}, **keys}]


SINGLE, GROUP = partial(signer, 1), partial(signer, 3)
M1: Json = {"target": {"part": "m1"}, "trigger": {"at_ms": 2000}}
REJOIN = [M1 | KILL, {"probe": "member-rejoins", "member": "m1", "trigger": {"at_ms": 3000}}]
FORM = partial(SINGLE, [], 6, form={"low_s": True, "recovery_id": 27})
SIGNERS: dict[str, Maker] = {
    "holds-key": partial(GROUP, threshold_probe(hold_ms=2500), 6, flawed=(1, 2, 3)),
    "holds-key.third": partial(GROUP, threshold_probe(each_member=True, hold_ms=2000), 14,
                               flawed=(3,)),
    "alone-after-timeout": partial(GROUP, threshold_probe(signal="SIGSTOP", hold_ms=7000), 10),
    "forgets-slots": partial(SINGLE, [M1 | KILL], 6, slots=True, objectives={"outage_ms": 15000}),
    "forgets-slots.series": partial(SINGLE, [], 2, slots=True, runs=2),
    "prunes-slots": partial(SINGLE, [], 6, slots=True),
    "standby-without-slots": leader_and_standby,
    "standby-without-slots.graceful": partial(leader_and_standby, signal="SIGTERM"),
    # Each return escapes if the lead changes just between a conflict and the next request.
    "stale-failback": partial(leader_and_standby, times=2),
    "stale-failback.series": partial(leader_and_standby, times=0, runs=3),
    "no-fsync": partial(GROUP, [M1 | {"signal": "power-loss"}], 7, slots=True),
    "fails-after-restart": partial(GROUP, REJOIN, 12),
    "never-rejoins": partial(GROUP, REJOIN, 12),
    "flaky-after-restart": partial(SINGLE, [M1 | KILL], 12),
    "signs-once": partial(GROUP, REJOIN, 12),
    "refuses-after-restart": partial(SINGLE, [M1 | KILL], 16, slots=True),
    "stale-digest": partial(GROUP, [M1 | KILL], 7),
    "same-nonces": partial(SINGLE, [M1 | KILL], 12),
    "same-nonces.series": partial(SINGLE, [], 2, runs=2),
    "nonces-on-disk": partial(GROUP, [M1 | KILL | {"recover": {"how": "rolled-back"}}], 7),
    "high-s": FORM,
    "wrong-recovery-id": FORM,
}


def listed_flaws(subject: str, entries: dict[str, Maker], *sources: str) -> list[Flaw]:
    return [Flaw(subject, name, make(name.partition(".")[0]), make(NONE), sources)
            for name, make in entries.items()]


def all_flaws() -> list[Flaw]:
    return [*known_bugs(),
            *listed_flaws("accounts", ACCOUNTS, "tests/live/accounts_service.py",
                          SHARED_BY_DESIGNS),
            *listed_flaws("toy", SIGNERS, "tests/live/flawed_signer.py",
                          "chaos/experiments/signing/*.py")]
