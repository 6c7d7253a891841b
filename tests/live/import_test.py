"""`roulette import` maps each field of another tool's file exactly, or refuses it by its line.

The expected times and targets follow the sources of Pumba, Chaos Mesh, litmus-go and chaoslib.
Nothing is run: the written file is only read.
"""
import json
import re
import subprocess
import unittest

from begin_test import CHAOS_ENGINE, POD_CHAOS, SCHEDULE
from run_tool import PATIENCE, TOOL, fresh_runs, main

FAULT = re.compile(r"- \{target: \{part: (\S+)\}, trigger: \{at_ms: (\d+)\}, signal: SIG(\w+)")
SECRET = "Sesame99"


def litmus(*experiments, label="app=payout"):
    """A ChaosEngine whose first experiment is in line 5, with one line for each variable."""
    text = f"kind: ChaosEngine\nspec:\n  appinfo: {{applabel: '{label}'}}\n  experiments:\n"
    for name, variables in experiments:
        text += f"  - name: {name}\n    spec:\n      components:\n        env:\n"
        text += "".join(f"        - {{name: {key}, value: '{value}'}}\n"
                        for key, value in variables.items())
    return text


def mesh(**spec):
    """A PodChaos with one line for each field, from line 3 on."""
    return "kind: PodChaos\nspec:\n" + "".join(f"  {key}: {json.dumps(value)}\n"
                                               for key, value in spec.items())


def action(path, arguments, provider=(), **more):
    return dict({"type": "action", "provider": dict(
        provider, type="process", path=path, arguments=arguments)}, **more)


def toolkit(*method, **more):
    """An experiment with one line for each activity, from line 2 on."""
    return (json.dumps(dict(more, title="t"))[:-1] + ', "method": [\n' +
            ",\n".join(map(json.dumps, method)) + "]}")


ONCE = {"TOTAL_CHAOS_DURATION": 10, "FORCE": "True"}
PAYOUT = {"labelSelectors": {"app": "payout"}}


class Import(unittest.TestCase):
    def setUp(self):
        self.folder = fresh_runs("import-" + self.id().rsplit(".", 1)[-1])
        self.ours = self.folder / "ours.yaml"

    def call(self, text, *flags):
        (self.folder / "theirs").write_text(text)
        self.ours.unlink(missing_ok=True)
        return subprocess.run([TOOL, "import", "theirs", "--out", self.ours, *flags], text=True,
                              cwd=self.folder, capture_output=True, timeout=30 * PATIENCE)

    def faults(self):
        """As "part@seconds", counted from the start of the original, with any other signal."""
        found = FAULT.findall(self.ours.read_text()) if self.ours.exists() else []
        return " ".join(f"{part}@{int(at) / 1000 - 5:g}" + ("" if name == "KILL" else ":" + name)
                        for part, at, name in found)

    def check_mapped(self, *cases):
        for text, faults, *said in cases:
            with self.subTest(text):
                done = self.call(text)
                self.assertEqual(done.returncode, 0, done.stderr)
                self.assertEqual(self.faults(), faults)
                for words in said:
                    self.assertIn(words, self.ours.read_text())

    def check_refused(self, *cases):
        """With --partly, only the faults that are listed after line and words may remain."""
        for text, line, words, *kept in cases:
            with self.subTest(text):
                done = self.call(text)
                self.assertEqual((done.returncode, self.ours.exists()), (64, False), done.stderr)
                self.assertRegex(done.stderr, f"refused +theirs:{line}: .*{re.escape(words)}")
                self.call(text, "--partly")
                self.assertEqual(self.faults(), "".join(kept))

    def test_commands(self):
        self.check_mapped(
            ("pumba pause -d 20s node\npumba kill payout", "node@0:STOP payout@20"),
            ("pumba pause -d 20s node &\npumba kill a\nwait\npumba kill b", "node@0:STOP a@0 b@20"),
            ("pumba pause -d 90s node", "node@0:STOP", "duration_s: 120,"),
            ("set -eu\nsleep 1m 0.5\ndocker kill -- a /a b", "a@60.5 b@60.5"),
            ("# a comment \\\npumba kill pay\\\nout # another \\\npumba kill b", "payout@0 b@0"),
            ("pumba -i 5s kill a", "a@0 a@5 a@10", "DIFFERS: theirs:1: this repeats without end"),
            ('pumba --random=0 kill --limit 5 "re2:^a\\.b$"'.replace('"', "'"), "a-b@0"),
            ('pumba kill "re2:^a$"', "a@0"),
            ("docker run -d --name pumba gaiaadm/pumba pumba pause -d 9s a\ndocker kill b",
             "a@0:STOP b@0"),
            ("docker run -v /run/e.sock:/var/run/docker.sock gaiaadm/pumba kill a", "a@0",
             'engine: "/run/e.sock"'),
            ("pumba --runtime podman --podman-socket unix:///run/p.sock kill a", "a@0",
             'engine: "/run/p.sock"'),
            ("systemctl -s KILL kill pay.v2", "pay-v2@0", 'systemd: "pay.v2.service"'),
            ("docker kill a_b a.b", "a-b@0 a-b-2@0"))
        self.check_refused(
            ("pumba -i 1m kill a\npumba kill b", 2, "never runs", "a@0 a@60 a@120"),
            ("pumba -i 30 kill a", 1, "--interval"),
            ("pumba -i 5s pause -d 5s a", 1, "shorter"),
            ("pumba --dry-run kill a", 1, "--dry-run"),
            ("pumba --label app=b kill a", 1, "--label"),
            ("pumba --random=maybe kill a", 1, "true or false"),
            ("pumba -H tcp://far:2375 kill a", 1, "this machine"),
            ("pumba kill 're2:^a$' b", 1, "not a valid name"),
            ("docker kill 're2:^a$'", 1, "not a valid name"),
            ("docker run -e DOCKER_HOST=tcp://far gaiaadm/pumba kill a", 1, "DOCKER_HOST"),
            ("docker run --restart always gaiaadm/pumba kill a", 1, "--restart"),
            ("kubectl run pumba kill a", 1, "kubectl"),
            ("docker kill a\nif false; then\ndocker kill b\nfi", 2, "shell", "a@0"),
            ("docker kill a\nsleep 500ms", 2, "sleep", "a@0"),
            ("docker kill a\nsleep 1h\ndocker kill b", 3, "too late", "a@0"),
            ("pumba pause -d 9s a &\nsleep 1\ndocker kill a", 3, "still down", "a@0:STOP"))

    def test_chaos_toolkit(self):
        kill_a, kill_b = action("docker", "kill a"), action("docker", ["kill", "b"])
        self.check_mapped(
            (toolkit(action("sleep", [7]), kill_a), "a@7"),
            (toolkit(dict(kill_a, background=True, pauses={"before": 9, "after": 9}), kill_b),
             "b@0 a@9"),
            (toolkit(action("docker", {"kill": None, "--signal": "TERM", "a": ""})), "a@0:TERM"),
            (toolkit(kill_a).replace('"t"', json.dumps("\U0001f3b2 ${x}")), "a@0",
             'title: "\U0001f3b2 \\u0024{x}"'))
        self.check_refused(
            (toolkit(kill_a, {"type": "probe", "pauses": {"before": 20, "after": 1}}, kill_b),
             3, "probes", "a@0 b@21"),
            (toolkit(kill_a, dry="actions"), 1, "dry"),
            (toolkit(dict(kill_a, dry="actions"), kill_b), 2, "dry", "b@0"),
            (toolkit(dict(kill_a, background="false")), 2, "background"),
            (toolkit(dict(kill_a, pauses={"before": "1m"})), 2, "seconds"),
            (toolkit(dict(kill_a, pauses=5)), 2, "pauses"),
            (toolkit({"ref": "other"}), 2, "ref"),
            (toolkit(action("docker", "kill '${name}'")), 2, "variables"),
            (toolkit(action("pumba", "-i 1s kill a", {"timeout": 2}), kill_b), 2, "timeout", "b@2"))

    def test_chaos_mesh(self):
        two = {"pods": {"shop": ["a", "b"]}}
        self.check_mapped(
            (mesh(mode="all", selector=two), "a@0 b@0"),
            (POD_CHAOS + "---\n" + POD_CHAOS, "payout@0", "at the same time"),
            (mesh(selector=dict(PAYOUT, pods={"shop": ["a"]})), "a@0"),
            (mesh(action="container-kill", gracePeriod=30, containerNames=["a", "b"],
                  selector=PAYOUT), "a@0 b@0"),
            (SCHEDULE.replace("@every 20s", "*/15 * * * * *"),
             "payout-db@0 payout-db@15 payout-db@30", "repeats without end"),
            ("--- # one\n" + POD_CHAOS + "...\n--- # two\n" + SCHEDULE + "---\n",
             "payout@0 payout-db@20 payout-db@40 payout-db@60"))
        excluded = [{"key": "app", "operator": "NotIn", "values": ["payout"]}]
        paused = 'annotations: {experiment.chaos-mesh.org/pause: "true"}'
        self.check_refused(
            (mesh(selector=dict(PAYOUT, expressionSelectors=excluded)), 3, "expressionSelectors"),
            (mesh(selector=dict(PAYOUT, namespaces=["a", "b"])), 3, "namespaces"),
            (mesh(selector=dict(PAYOUT, podPhaseSelectors=["Pending"])), 3, "podPhaseSelectors"),
            (mesh(selector={"labelSelectors": {"chaos": "true"}}), 3, "names no container"),
            (mesh(mode="one", selector=two), 3, "mode"),
            (mesh(containerNames=["sidecar"], selector=PAYOUT), 3, "whole pod"),
            (mesh(action="container-kill", containerNames=["c"], mode="all", selector=two), 4,
             "several pods"),
            (mesh(action="pod-failure", selector=PAYOUT), 3, "pod-failure"),
            (mesh(gracePeriod="soon", selector=PAYOUT), 3, "gracePeriod"),
            (mesh(remoteCluster="far", selector=PAYOUT), 3, "remoteCluster"),
            (POD_CHAOS.replace("namespace: chaos", paused), 3, "paused"),
            (SCHEDULE.replace("@every 20s", "*/7 * * * *"), 4, "@every"),
            (POD_CHAOS + "---\nkind: NetworkChaos\n", 12, "PodChaos", "payout@0"),
            (POD_CHAOS + "---\n" + POD_CHAOS.replace("[default]", "[other]"), 19, "namespace",
             "payout@0"))

    def test_litmus(self):
        self.check_mapped(
            (litmus(("pod-delete", dict(ONCE, TARGET_PODS="a", RAMP_TIME=2)),
                    ("container-kill", {"TARGET_CONTAINER": "b", "SIGNAL": "SIGTERM"})),
             "a@2 b@14:TERM b@24:TERM", "TOTAL_CHAOS_DURATION is not given: 20"),
            (litmus(("pod-delete", dict(ONCE, TARGET_PODS="a, b"))), "a@0 b@0"),
            (litmus(("pod-delete", dict(ONCE, TARGET_PODS="a,b", SEQUENCE="serial"))), "a@0 b@10"),
            (litmus(("pod-delete", dict(ONCE, NODE_LABEL="")), label="app == payout"), "payout@0"))
        once = ("pod-delete", ONCE)
        self.check_refused(
            *((litmus(once, label=label), 3, "applabel")
              for label in ("app!=database", "app notin (a)", "!app", "app=a,tier!=db")),
            (litmus(once, label="app=a,tier=db"), 5, "names no container"),
            (litmus(("pod-delete", {"FORCE": "yes"})), 9, "FORCE"),
            (litmus(("pod-delete", {"CHAOS_INTERVAL": "1m"})), 9, "CHAOS_INTERVAL"),
            (litmus(("pod-delete", {"SEQUENCE": "random"})), 9, "SEQUENCE"),
            (litmus(("pod-delete", {"TARGET_CONTAINER": "sidecar"})), 9, "whole pod"),
            (litmus(once) + "        - {name: FORCE, value: 'false'}\n", 11, "twice"),
            (litmus(once) + "        - {name: TARGET_PODS, valueFrom: {a: b}}\n", 11, "valueFrom"),
            (litmus(once) + "      rank: 2\n", 11, "rank"),
            (litmus(once) + "      probe: [{name: p}]\n", 11, "probe", "payout@0"),
            (CHAOS_ENGINE.replace("active", "stop"), 5, "engineState"),
            (CHAOS_ENGINE.replace("appkind", "applabels"), 6, "applabels"))

    def test_secrets(self):
        for text in (f"pumba --token={SECRET} kill b", f"pumba --token {SECRET} kill b",
                     f"pumba -p{SECRET} kill b", f"TOKEN={SECRET} pumba kill b", SECRET,
                     f"pumba --slackhook https://hooks.example/{SECRET} kill b",
                     f"pumba -H tcp://me:{SECRET}@far kill b", f"docker login -p {SECRET}",
                     f"docker run -e KEY={SECRET} gaiaadm/pumba kill b"):
            self.check_secret_kept("docker kill a\n" + text)
        self.check_secret_kept(toolkit(action("docker", "kill a"), secrets={"a": {"b": SECRET}}))
        self.check_secret_kept(litmus(("pod-delete", ONCE), ("pod-delete", {"KEY": SECRET})))

    def check_secret_kept(self, text):
        with self.subTest(text):
            done = self.call(text, "--partly")
            self.assertEqual(done.returncode, 0, done.stderr)
            self.assertNotIn(SECRET.lower(),
                             (done.stdout + done.stderr + self.ours.read_text()).lower())


if __name__ == "__main__":
    main()
