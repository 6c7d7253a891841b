"""Somebody's payout service in a container of a real Podman, killed and terminated by experiments:
a script for the systemd of systemd_root.py, started by system_test.py.

Invariant: the container is Podman's; the tool strikes its process from outside, sees who brings it
back, and asks for a start where no policy does.
"""
import pathlib
import subprocess

from run_tool import PATIENCE, stat_of, wait_for
from system_units import Kept, RealSupervisor, run_tests

NAME = "payout"
SOCKET = pathlib.Path("/run/podman.sock")
MACHINE = pathlib.Path("/srv/machine")
LAYERS = pathlib.Path("/var/lib/containers")
# No D-Bus runs here; and a group of its own wants limits raised, which not every root may do.
SETTINGS = '[engine]\ncgroup_manager = "cgroupfs"\n[containers]\ncgroups = "disabled"\n'
# What many images begin with. The kernel spares number 1 of a container a SIGTERM that it does not
# handle, so the service alone would go on.
ENDS_WELL = ["sh", "-c", 'trap "exit 0" TERM; "$@" & wait', "sh"]


def podman(*words):
    done = subprocess.run(["podman", *map(str, words)], text=True, capture_output=True,
                          timeout=30 * PATIENCE, check=False)
    assert done.returncode == 0, f"podman {words}: {done.stderr}"
    return done.stdout


def serve():
    """Podman with its Docker API. Its containers hold this machine's files: no image is needed."""
    MACHINE.mkdir()
    LAYERS.mkdir(exist_ok=True)
    subprocess.run(["mount", "--bind", "/", MACHINE], check=True)
    # Its layers cannot lie on this root, which is made of layers itself.
    subprocess.run(["mount", "-t", "tmpfs", "tmpfs", LAYERS], check=True)
    pathlib.Path("/etc/containers/containers.conf").write_text(SETTINGS)
    engine = subprocess.Popen(["podman", "system", "service", "--time=0", f"unix://{SOCKET}"])
    wait_for(SOCKET.exists, 20, "Podman serves")
    return engine


class Container(Kept):
    policy, entry = "always", []
    supervisor = f"container: {NAME}\n          engine: {SOCKET}"

    def launch(self, words):
        podman("create", "--name", NAME, "--restart", self.policy, "--network=host",
               "--volume", f"{self.folder}:{self.folder}", "--workdir", self.folder,
               "--rootfs", MACHINE, *self.entry, *words)
        podman("start", NAME)

    def service(self):
        """By its engine: the pid file holds the number that it has in there."""
        pid = podman("ps", "--filter", f"name={NAME}", "--format", "{{.Pid}}").strip()
        stat = stat_of(int(pid)) if pid else None
        return {int(pid): stat[2]} if stat else {}

    def end_service(self):
        podman("rm", "--force", "--ignore", "--time=0", NAME)

    def experiment(self, order, faults=None):
        """Shorter: an engine starts a container again at once, or not at all."""
        path = super().experiment(order, faults)
        shorter = {"duration_s: 20": "duration_s: 10", "undisturbed_s: 5": "undisturbed_s: 2",
                   "paid_within_s: 20": "paid_within_s: 10"}
        text = path.read_text()
        for long, short in shorter.items():
            self.assertIn(long, text)
            text = text.replace(long, short)
        path.write_text(text)
        return path

    def check_back(self, restarts):
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (0, "pass"), done.stderr)
        self.assertIn(f"; container {NAME}, restart policy {self.policy}\n", done.stderr)
        # Podman counts its own only.
        self.assertEqual(podman("inspect", "--format", "{{.RestartCount}}", NAME), f"{restarts}\n")

    def test_back_by_its_policy(self):
        self.check_back(restarts=1)

    def test_back_by_the_run(self):
        self.policy = "no"
        self.check_back(restarts=0)

    def test_sigterm(self):
        """An end with status 0 is no failure to Podman."""
        self.signal, self.policy, self.entry = "SIGTERM", "on-failure", ENDS_WELL
        done, verdict = self.run_it("careful")
        self.assertEqual((done.returncode, verdict["verdict"]), (1, "fail"), done.stderr)
        self.assertRegex(self.why_it_stays_down(verdict), "(^|; )the engine leaves payout down: "
                         "it is exited [(]0[)], with restart policy on-failure$")


class UnsafeContainer(RealSupervisor):
    WORDS = ["--network=host", "--volume", "/books", "--rootfs", str(MACHINE), "sleep", "1000"]

    def pid_of(self, name):
        return podman("ps", "--filter", f"name={name}", "--format", "{{.Pid}}").strip()

    def test_refused(self):
        """By its name, by a pid file and by the unit that wraps it; its volume stays."""
        for name, flags, status in (("kept", [], 0), ("removed", ["--rm"], 2)):
            podman("run", "--detach", "--name", name, *flags, *self.WORDS)
            self.addCleanup(podman, "rm", "--force", "--volumes", "--time=0", name)
            (self.folder / "pid").write_text(self.pid_of(name))
            # The container's root is a mount of this one, so its program has the same path.
            parts = [{"container": name, "engine": f"unix://{SOCKET}"},
                     dict(self.by_pid, engine=str(SOCKET))]
            for part in parts:
                if status == 0:
                    self.dry(part, 0)
                else:
                    self.refused(part, "--rm", "anonymous volumes")
        self.start_unit("wraps", service="KillSignal=SIGKILL\nExecStart=/usr/bin/podman run --rm "
                        "--name wrapped " + " ".join(self.WORDS))
        self.addCleanup(podman, "rm", "--force", "--ignore", "--volumes", "--time=0", "wrapped")
        wait_for(lambda: self.pid_of("wrapped"), 60, "the unit's container runs")
        self.refused({"systemd": "wraps"}, "wraps.service has `podman run --rm`")
        self.assertEqual(len(podman("volume", "ls", "--quiet").split()), 3)


if __name__ == "__main__":
    served = serve()
    run_tests(UnsafeContainer, Container)
    served.terminate()
