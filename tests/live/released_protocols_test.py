"""Today's programs speak the protocols of earlier releases, as recorded conversations show them.

Invariant: a message may gain members. It keeps every recorded one, with its type.
"""
import json
import pathlib
import subprocess
import unittest

import run_tool
from released_samples import call, move_to_free_ports, reads, unpack
from run_tool import PATIENCE, ROOT, TOOL

RECODE = pathlib.Path(TOOL).parents[1] / "tests/recode_frames"
ANVIL = next(ROOT.glob("tests/npm/node_modules/@foundry-rs/anvil-linux-*/bin/anvil"), "anvil")


def lines_of(file):
    return [json.loads(line) for line in file.read_text().splitlines()]


def members(value, path=""):
    """{(path, type)} of a JSON value and of the members of its objects."""
    inner = value.items() if isinstance(value, dict) else ()
    if isinstance(value, list):
        inner = [("[]", one) for one in value if isinstance(one, dict)]
    return {(path, type(value))}.union(*(members(one, f"{path}/{name}") for name, one in inner))


def requests_in(conversation):
    requests = (line["tool"] for line in lines_of(conversation) if "tool" in line)
    return set().union(*(members(request, request["op"]) for request in requests))


def condition(message):
    """Of the part, if this message of an agent has its state."""
    state = message.get("event") or message.get("result")
    state = state.get("state", state) if isinstance(state, dict) else {}
    if "running" in state:
        return bool(state["running"]["pid"]), state["paused"], bool(state["survivors"])
    return None


class Agent:
    """`roulette agent` on pipes. It answers every renewal, so no wait for it blocks."""

    def __init__(self, test):
        self.process = test.enterContext(subprocess.Popen(
            [TOOL, "agent"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        test.assertEqual(self.process.stdout.readline(), "@roulette started\n")
        self.heard, self.condition = [], None

    def send(self, message):
        print(json.dumps(message), file=self.process.stdin, flush=True)

    def wait_for(self, found, what):
        def poll():
            self.send({"renew": 0})
            for message in map(json.loads, self.process.stdout):
                self.heard.append(message)
                self.condition = condition(message) or self.condition
                if "renewed" in message:
                    return found()
            raise AssertionError(f"the agent ended before: {what}")
        return found() or run_tool.wait_for(poll, 10, what)


class ReleasedProtocols(unittest.TestCase):
    def drive(self, archive, folder, name, *more_conversations):
        unpack(archive, folder)
        folder /= archive.name.split(".")[0]
        files = [folder / f"{one}.ndjson" for one in (name, *more_conversations)]
        recorded = {file: requests_in(file) for file in files}
        for file in files:
            file.unlink()
        experiment = folder / f"{name}.yaml"
        move_to_free_ports(experiment)
        experiment.write_text(experiment.read_text().replace('"anvil"', json.dumps(str(ANVIL))))
        done = call(folder, TOOL, "run", experiment.name, "--runs", "runs")
        self.assertEqual(done.returncode, 0, done.said)
        for file, requests in recorded.items():
            self.assertGreater(len(requests), 0)
            self.assertEqual(requests - requests_in(file), set())

    @reads("driver.tar.xz")
    def test_signing_driver(self, *stored):
        self.drive(*stored, "sign")

    @reads("driver.tar.xz")
    def test_payment_driver(self, *stored):
        self.drive(*stored, "pay")

    @reads("drivers.tar.xz")
    def test_message_driver(self, *stored):
        self.drive(*stored, "messages")

    @reads("drivers.tar.xz")
    def test_chain_and_customer_drivers(self, *stored):
        self.drive(*stored, "chain", "customers")

    @reads("agent.tar.xz")
    def test_agent(self, archive, folder):
        """Each request is sent when the part is as it was then, and gets a reply as then."""
        unpack(archive, folder)
        hello, *lines = lines_of(folder / "agent/conversation.ndjson")
        agent, recorded = Agent(self), None
        (folder / "roulette-agent.test").mkdir()
        agent.send({**hello["run"], "folder": str(folder / "roulette-agent.test")})
        for line in lines:
            if "id" in line.get("run", {}):
                agent.wait_for(lambda: agent.condition == recorded, f"the part is {recorded}")
                agent.send(line["run"])
            elif "agent" in line:
                old = line["agent"]
                recorded = condition(old) or recorded
                agent.wait_for(lambda: any(
                    (new.get("id"), new.get("topic")) == (old.get("id"), old.get("topic"))
                    and members(old) <= members(new) for new in agent.heard), f"one like {old}")
        agent.process.stdin.close()
        self.assertEqual(agent.process.wait(20 * PATIENCE), 0)

    @reads("frames.tar.xz")
    def test_daemons(self, archive, folder):
        unpack(archive, folder)
        files = sorted(folder.glob("frames/*"))
        self.assertGreater(len(files), 0)
        frames = [file.read_bytes().hex() for file in files]
        done = subprocess.run([RECODE], input="\n".join(frames), text=True, capture_output=True,
                              timeout=20 * PATIENCE, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual([file.name for file, old, new in zip(
            files, frames, done.stdout.split(), strict=True) if old != new], [])


if __name__ == "__main__":
    run_tool.main()
