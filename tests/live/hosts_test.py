"""Parts on other hosts, over a real sshd: signals, host keys, and what a crash leaves behind.

Invariant: the state of a process is read from /proc, not taken from the tool.
"""
import json
import os
import pathlib
import re
import signal
import sys

import ssh_hosts
from host_runs import EXAMPLES, PYTHON, HostRuns, command_line
from run_tool import TOOL, run_folder
from ssh_hosts import wait_for
from tested_software_test import SIGNER, digest, recorded

sys.path.append(str(EXAMPLES / "signing"))
from toy_signer import PEER_TIMEOUT_S  # noqa: E402

LONG_LOAD = {"rate_per_s": 3, "duration_s": 120, "undisturbed_s": 1}


def fault(part, name, at_ms=None, **recover):
    return {"target": {"part": part}, "signal": name,
            **({"trigger": {"at_ms": at_ms}} if at_ms else {}),
            **({"recover": recover} if recover else {})}


def state_of(pid):
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0]
    except OSError:
        return "Z"


class Signers(HostRuns):
    def start_by_pid_file(self, part):
        """Turns a `command` into a part that runs before the run; returns a reader of its pid."""
        host = self.hosts[part["host"]]
        file = host.folder / f"{len(host.processes)}.pid"
        start = ["sh", "-c", 'echo $$ >"$0.new"; mv "$0.new" "$0"; exec "$@"', str(file),
                 *part.pop("command")]
        part.update(pid_file=str(file), executable=PYTHON, start=start)
        host.start(start)
        wait_for(lambda: file.exists() and command_line(int(file.read_text())).startswith(PYTHON),
                 "the signer")
        return lambda: int(file.read_text())

    def program(self, name, script):
        (self.hosts.programs / name).write_text("#!/bin/sh\n" + script)
        (self.hosts.programs / name).chmod(0o755)

    def dry_run(self, system):
        path = self.experiment(system=system, workload=LONG_LOAD,
                               faults=[fault(min(system["parts"]), "SIGKILL", 1500)])
        done = self.call(TOOL, "run", path, "--runs", self.runs, "--dry-run")
        return done.returncode, done.stdout + done.stderr


class Faults(Signers):
    def test_kill_and_pause_with_a_copied_agent(self):
        self.start_hosts(["a"], installed=False)
        system = self.signer_group("aaa")
        first = system["parts"]["signer-1"]
        first["command"][:0] = ["sh", "-c", 'echo "pid $$ on $(hostname)"; exec "$@"', "sh"]
        first["version"] = {"command": ["hostname"], "timeout_ms": 60000}
        second = self.start_by_pid_file(system["parts"]["signer-2"])
        before = second()
        # A member waits that long for a paused peer, so a shorter pause may show no failover.
        pause_ms = PEER_TIMEOUT_S * 1000 + 1500
        faults = [fault("signer-1", "SIGKILL"),
                  fault("signer-2", "SIGSTOP", how="continue", after_ms=pause_ms)]
        path = self.experiment(system=system, faults=faults, workload=LONG_LOAD, sequence={})
        self.assertEqual(self.run_to("pass", path)["faults"]["proven"], 2)
        # The kernel reports this to the parent only of a process that had stopped.
        self.assertIsNotNone(os.waitid(os.P_PID, before, os.WCONTINUED | os.WNOHANG))
        log = (run_folder(self.runs) / "work/signer-1.log").read_text().splitlines()
        self.assertEqual([line.split()[-1] for line in log if line.startswith("pid ")],
                         ["host-a"] * 2)
        self.assertIn(f'"pid": "{log[0].split()[1]}"', json.dumps(self.fault_records()))
        self.assertEqual(recorded(run_folder(self.runs), "signer-1", "version"), ["host-a"])
        self.assertEqual(recorded(run_folder(self.runs), "signer-2", "script"), [digest(SIGNER)])
        self.assertEqual(second(), before)
        self.check_nothing_is_left()


class Refusals(Signers):
    def test_unknown_and_changed_host_keys(self):
        self.start_hosts(["a"])
        system = self.signer_group("aaa")
        lax = self.folder / "ssh_config"
        lax.write_text("StrictHostKeyChecking no\n")
        system["hosts"]["a"]["config"] = str(lax)
        other = ssh_hosts.new_key(self.folder / "other")
        for known in ("", f"{self.hosts['a'].address} {other}"):
            self.hosts.known_hosts.write_text(known)
            code, said = self.dry_run(system)
            self.assertEqual(code, 2, said)
            self.assertIn("Host key verification failed", said)
            self.assertEqual(self.hosts.known_hosts.read_text(), known)
        self.assertNotIn("Accepted", (self.hosts["a"].folder / "sshd.log").read_text())

    def test_a_shared_connection_does_not_replace_the_check_of_the_key(self):
        self.start_hosts(["a"])
        system, config = self.signer_group("aaa"), self.folder / "ssh_config"
        control = self.hosts.folder / "master"
        config.write_text(f"ControlMaster auto\nControlPath {control}\n"
                          f"IdentityFile {self.hosts.identity}\n"
                          f"UserKnownHostsFile {self.hosts.known_hosts}\n")
        system["hosts"]["a"]["config"] = str(config)
        self.hosts["a"].start(["ssh", "-nNF", config, system["hosts"]["a"]["ssh"]])
        wait_for(control.exists, "the shared connection")
        self.hosts.known_hosts.write_text("")
        code, said = self.dry_run(system)
        self.assertEqual(code, 2, said)
        self.assertIn("Host key verification failed", said)

    def test_the_output_of_a_part_is_shown_but_not_recorded(self):
        self.start_hosts(["a"])
        system = self.signer_group("aaa")
        system["parts"]["signer-1"]["command"] = ["sh", "-c", "echo share $((6 * 7)) lost; exit 3"]
        path = self.experiment(system=system, workload=LONG_LOAD)
        self.assertIn("share 42 lost", self.call(TOOL, "run", path, "--runs", self.runs).stderr)
        events = "".join(file.read_text() for file in self.runs.rglob("*events.ndjson"))
        self.assertRegex(events, r"its log ends: \*\*\*[0-9a-f]{12}")
        self.assertNotIn("share 42 lost", events)

    def test_another_architecture(self):
        self.start_hosts(["a"], installed=False)
        self.program("uname", "echo Linux s390x")
        code, said = self.dry_run(self.signer_group("aaa"))
        self.assertEqual(code, 2, said)
        self.assertIn("host a: it is Linux s390x", said)
        self.check_nothing_is_left()

    def test_a_destination_or_path_that_ssh_would_interpret(self):
        self.start_hosts(["a"])
        for key, value in (("ssh", "-v"), ("known_hosts", "/keys/%h")):
            system = self.signer_group("aaa")
            system["hosts"]["a"][key] = value
            code, said = self.dry_run(system)
            self.assertEqual(code, 64, said)
            self.assertIn(key, said)

    def test_a_dry_run_with_banner_sudo_and_noexec_starts_no_part(self):
        self.start_hosts(["a"], installed=False)
        host, called = self.hosts["a"], self.folder / "called"
        host.run(["mount", "-t", "tmpfs", "-o", "noexec", "tmpfs", host.temporary])
        self.program("sh", 'printf "Welcome {"; exec /bin/sh "$@"')
        self.program("sudo", f'echo "$1 $2 $3" >{called}; shift; exec "$@"')
        url = f"http://{host.address}:8080"
        system = {"hosts": {"a": self.hosts.plan()["a"] | {"sudo": True}},
                  "parts": {"payout": {"host": "a", "ready": {"tcp": f"{host.address}:8080"},
                                       "command": ["touch", str(self.folder / "started")]}},
                  "chain": {"rpc": url, "cookie": "cookie"},
                  "payment": {"request": {"url": url, "body": {
                      "id": "{id}", "to": "{address}", "btc": "{amount_btc}"}}, "accepted": [200]}}
        code, said = self.dry_run(system)
        self.assertIn("part payout: would be started", said)
        self.assertEqual(code, 0, said)
        self.assertIn(f"-n env SSH_CONNECTION={ssh_hosts.GATEWAY}", called.read_text())
        self.assertFalse((self.folder / "started").exists())

    def test_a_dry_run_refuses_a_partition_without_the_right_to_use_nftables(self):
        self.start_hosts(["a", "b", "c"])
        self.program("nft", "echo 'Operation not permitted' >&2; exit 1")
        cut = {"target": {"host": "a"}, "trigger": {"at_ms": 1500}, "do": "partition",
               "for_ms": 500}
        path = self.experiment(system=self.signer_group("abc"), workload=LONG_LOAD, faults=[cut])
        done = self.call(TOOL, "run", path, "--runs", self.runs, "--dry-run")
        self.assertEqual(done.returncode, 2, done.stdout + done.stderr)
        self.assertIn("cannot add network rules on host a", done.stdout)


class Crashes(Signers):
    def test_a_killed_tool_leaves_nothing(self):
        """Host a sees the end of its input. Host b is cut off, and has only its lease."""
        self.start_hosts(["a", "b"])
        system = self.signer_group("abb")
        killed, paused = (self.start_by_pid_file(system["parts"][f"signer-{i}"]) for i in (1, 2))
        before = killed()
        faults = [fault("signer-1", "SIGKILL", 1500, how="restart", after_ms=60000),
                  fault("signer-2", "SIGSTOP", 2000, how="continue", after_ms=60000)]
        with self.start_run(self.experiment(system=system, workload=LONG_LOAD, faults=faults,
                                            blast_radius={"signers": 2})) as tool:
            wait_for(lambda: tool.ended() or (state_of(before), state_of(paused())) == ("Z", "T"),
                     "both faults")
            self.assertFalse(tool.ended(), tool.errors())
            ssh_hosts.ip(f"link set {self.hosts['b'].port} down")
        wait_for(lambda: state_of(paused()) in "RS", "the paused part to continue")
        wait_for(lambda: killed() != before and state_of(killed()) in "RS", "the killed part")
        self.check_nothing_is_left(killed())

    def test_a_killed_agent_resumes_its_part_and_cannot_pass(self):
        self.start_hosts(["a", "b"])
        system = self.signer_group("aab")
        paused = self.start_by_pid_file(system["parts"]["signer-1"])
        faults = [fault("signer-1", "SIGSTOP", 1500, how="continue", after_ms=60000)]
        load = {"rate_per_s": 3, "duration_s": 3000, "undisturbed_s": 1}  # the run stops at once
        with self.start_run(self.experiment(system=system, workload=load, faults=faults)) as tool:
            wait_for(lambda: tool.ended() or state_of(paused()) == "T", "the pause")
            self.assertFalse(tool.ended(), tool.errors())
            agent = min(pid for pid in self.hosts["a"].pids()  # the later ones are its children
                        if command_line(pid) == "roulette agent")
            os.kill(agent, signal.SIGKILL)
            wait_for(lambda: state_of(paused()) in "RS", "the paused part to continue")
            self.assertNotEqual(tool.wait(), 0, tool.errors())
        self.assertIn("the agent on host a was lost", tool.out_path.read_text() + tool.errors())
        left = re.search("^cleanup: .*; left: (.*)", tool.errors(), re.MULTILINE)[1]
        self.assertEqual(re.findall(r"the state of (\S+) is unknown", left),
                         ["signer-1", "signer-2"], left)
        self.assertNotIn("by hand", tool.errors())
        self.check_nothing_is_left()


if __name__ == "__main__":
    ssh_hosts.main()
