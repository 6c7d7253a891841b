"""The user's files and volumes, before and after every way in which a command can end."""
import json
import os
import pathlib
import signal
import unittest

import stack
from run_tool import wait_for

TARGETS = ["/folder", "/file", "/missing", "/external", "/named", "/device", "/empty"]
WRITE = ("ls -lnR /folder /external >/tmp/found; stat -c '%u %a' /external >>/tmp/found; "
         "for t in " + " ".join(TARGETS) + "; do "
         "if [ -d $$t ]; then echo new >$$t/height; else echo new >$$t; fi; done; "
         "rm /folder/old; touch /tmp/done; " + stack.IDLE)
SERVICES = {
    "writer": {"image": stack.IMAGE, "restart": "always", "command": ["sh", "-c", WRITE],
               "volumes": ["./user/folder:/folder", "./user/file:/file", "./user/missing:/missing",
                           "external:/external", "named:/named", "device:/device", "empty:/empty"]},
    "reader": {"image": stack.IMAGE, "command": ["sh", "-c", stack.IDLE],
               "volumes": ["./user/link:/link:ro", "named:/named:ro", "./user/device:/device:ro"]}}
LOAD = {"compose": {"ignore": list(SERVICES)}, "taps": {}, "faults": [],
        "workload": {"rate_per_s": 4, "duration_s": 6, "undisturbed_s": 1}}


class UserData(stack.StackTest):
    STACK = "signers"

    def setUp(self):
        super().setUp()
        self.user = self.folder / "user"
        self.roots = [self.user]
        for name in ("orders", "keys", "unused"):
            stack.output("podman", "volume", "create", name)
            self.roots.append(pathlib.Path(stack.output(
                "podman", "volume", "inspect", "--format={{.Mountpoint}}", name).strip()))
        for folder in (self.user / "folder", self.user / "device", *self.roots[1:3]):
            folder.mkdir(parents=True, exist_ok=True)
            (folder / "height").write_text("100")
            os.link(folder / "height", folder / "old")
            (folder / "latest").symlink_to("height")
            for path, mode in ((folder / "height", 0o640), (folder, 0o750)):
                os.chown(path, 1000, 1001)
                path.chmod(mode)
        (self.user / "file").write_text("100")
        (self.user / "link").symlink_to("folder")
        self.write_override()
        self.before = self.snapshot()

    def write_override(self, **compose):
        bound = {"type": "none", "o": "bind", "device": str(self.user / "device")}
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": SERVICES,
            "volumes": {"external": {"name": "orders", "external": True}, "named": {"name": "keys"},
                        "empty": {"name": "unused"}, "device": {"driver_opts": bound}},
            "x-roulette": {**LOAD, "compose": {**LOAD["compose"], **compose}}}))

    def snapshot(self):
        paths = [path for root in self.roots for path in (root, *root.rglob("*"))]
        return {path: (facts.st_mode, facts.st_uid, facts.st_gid, facts.st_mtime_ns,
                       path.is_file() and path.read_bytes())
                for path in paths for facts in [path.lstat()]}

    def inside(self, service, script):
        names = [name for name in stack.running() if f"-{service}-" in name]
        return stack.output("podman", "exec", names[0], "sh", "-c", script) if names else ""

    def start_writing(self, *words):
        tool = self.start(*words, "compose.yaml")
        wait_for(lambda: self.inside("writer", "ls /tmp/done || true") or tool.poll(), 60,
                 "the stack has written")
        self.assertIsNone(tool.poll(), self.log())
        return tool

    def await_load(self):
        wait_for(lambda: list(self.folder.glob("runs/**/history.ndjson")), 60, "a run has begun")

    def check_unchanged_and_stopped(self):
        self.assertEqual(self.snapshot(), self.before)
        self.assertEqual(stack.running(), [])

    def check_only_the_users_is_left(self):
        self.assertEqual(self.snapshot(), self.before)
        self.check_nothing_is_left(volumes=["keys", "orders", "unused"])

    def test_a_run_writes_only_to_copies(self):
        tool = self.start_writing("run")
        wait_for(lambda: self.inside("reader", "echo up"), 30, "the reader runs")
        self.assertEqual(self.inside("reader", "cat /link/latest /named/old /device/height"),
                         "new\n" * 3)
        found = self.inside("writer", "cat /tmp/found")
        self.assertRegex(found, r"(?s)(-rw-r----- +2 1000 +1001 .*latest -> height.*){2}1000 750")
        tool.communicate()
        self.assertIn("removed Compose project", " ".join(self.log().split()))
        self.check_only_the_users_is_left()

    def test_an_unfinished_exploration_leaves_nothing(self):
        self.explore(2, "--observe")
        self.check_only_the_users_is_left()

    def test_ctrl_c_leaves_nothing_running(self):
        for command in ("run", "explore"):
            tool = self.start_writing(command)
            self.await_load()
            tool.send_signal(signal.SIGINT)
            tool.communicate()
            wait_for(lambda: not stack.running(), 30, "the project has stopped")
            self.call(0, "clean", "--yes")
            self.check_only_the_users_is_left()

    def test_after_kill_9_nothing_runs_and_nothing_starts_after_a_reboot(self):
        tool = self.start_writing("explore")
        self.await_load()
        tool.kill()
        wait_for(lambda: not stack.running(), 30, "the project has stopped")
        stack.output("podman", "start", "--all", "--filter", "restart-policy=always")
        self.check_unchanged_and_stopped()
        kept = set(stack.containers())

        # A reboot empties /dev/shm and removes the rules.
        (marker,) = pathlib.Path("/dev/shm").glob("roulette-*")
        marker.rmdir()
        stack.output("nft", "delete", "table", "inet", marker.name)
        for name in kept:
            with self.assertRaisesRegex(AssertionError, marker.name + ".*No such file"):
                stack.output("podman", "start", name)
        self.call(0, "clean", "--yes")
        self.check_only_the_users_is_left()

    def test_each_copy_of_the_stack_has_its_own_data_and_stops_at_kill_9(self):
        tool = self.start("explore", "compose.yaml", "--copies", "2")
        wait_for(lambda: sum("-writer-" in name for name in stack.running()) == 2 or tool.poll(),
                 120, "both copies are in use")
        sources = {mount["Source"] for one in stack.containers().values()
                   for mount in one["Mounts"] if mount["Destination"] == "/folder"}
        self.assertEqual(len(sources), 2, self.log())
        tool.kill()
        wait_for(lambda: not stack.running(), 30, "both projects have stopped")
        self.call(0, "clean", "--yes")
        self.check_only_the_users_is_left()

    def test_only_what_share_names_is_written(self):
        self.write_override(share=["./user/file", "keys"])
        self.start_writing("run").communicate()
        after = self.snapshot()
        self.assertEqual({path.parent if path.parent == self.roots[2] else path
                          for path in after if after[path] != self.before[path]},
                         {self.user / "file", self.roots[2]})

    def test_nothing_starts_on_data_that_is_in_use_or_too_large(self):
        stack.start_other_container(f"--volume={self.user}/link:/data", stack.IMAGE, "sleep", "600")
        self.call(2, "run", "compose.yaml")
        self.assertIn("container theirs also writes", " ".join(self.log().split()))
        stack.output("podman", "rm", "--force", "--time=0", "theirs")
        os.truncate(self.user / "file", 11 << 30)
        self.addCleanup((self.user / "file").unlink)
        self.call(2, "run", "compose.yaml")
        self.assertIn("larger than the 10 GiB", " ".join(self.log().split()))
        self.check_nothing_is_left(volumes=["keys", "orders", "unused"])


class ImagesAndMemory(stack.StackTest):
    STACK = "signers"

    def test_a_built_image_has_its_name_in_the_evidence_and_moves_no_tag(self):
        image = "localhost/custody-app:1"
        stack.output("podman", "tag", stack.IMAGE, image)
        before = stack.output("podman", "images", "--format={{.Repository}} {{.Id}}")
        (self.folder / "Dockerfile").write_text(f"FROM {stack.IMAGE}\nENV BUILT=1\n")
        (self.folder / "compose.override.yaml").write_text(json.dumps({
            "services": {"signer-1": {"image": image, "build": "."}},
            "x-roulette": {**LOAD, "compose": {}}}))
        self.start("run", "compose.yaml").communicate()
        self.assertIn(f'"{image}"', next(self.folder.glob("runs/*/environment.json")).read_text())
        self.assertEqual(stack.output("podman", "images", "--format={{.Repository}} {{.Id}}"),
                         before)

    def test_a_running_project_has_its_image_named_and_its_tmpfs_volume_spared(self):
        image = "localhost/group-app:1"
        stack.output("podman", "tag", stack.IMAGE, image)
        keys = {**LOAD, "compose": {"project": "group"}}
        override = {"services": {"signer-1": {"image": image, "volumes": ["memory:/data"]}},
                    "volumes": {"memory": {"driver_opts": {"type": "tmpfs", "device": "tmpfs"}}},
                    "x-roulette": keys}
        (self.folder / "compose.override.yaml").write_text(json.dumps(override))
        stack.output("docker-compose", "--project-name=group", "up", "--detach", cwd=self.folder,
                     env=self.variables)
        self.start("run", "compose.yaml").communicate()
        self.assertIn(f'"{image}"', next(self.folder.glob("runs/*/environment.json")).read_text())
        keys["faults"] = [{"target": {"part": "signer-1"}, "trigger": {"at_ms": 3000},
                           "signal": "SIGKILL"}]
        (self.folder / "compose.override.yaml").write_text(json.dumps(override))
        self.call(2, "run", "compose.yaml")
        self.assertIn("has its data in a tmpfs at /data", " ".join(self.log().split()))


if __name__ == "__main__":
    unittest.main(verbosity=2)
