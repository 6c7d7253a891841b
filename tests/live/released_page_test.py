"""The live page shows the stored runs of earlier releases as their own records have them."""
import json
import unittest

import run_tool
from released_samples import reads, unpack
from serve_test import Server

# Kinds that affect one message. The victim of a fault of the workload is in parentheses.
NOTHING_DOWN = {"lose-request", "lose-answer", "delay", "overtake", "error-answer",
                "reject-broadcast"}


def outages_in(run):
    """[victim, from, to] in ms, by faults.ndjson. A kill during a recovery extends the outage."""
    faults = map(json.loads, (run / "faults.ndjson").read_text().splitlines()[1:])
    out = []
    for victim, sent, ready in sorted(
            (one["victim"], one["proof"]["sent_us"] // 1000, one["ready_us"] // 1000)
            for one in faults if one["fired"] and one["signal"] not in NOTHING_DOWN and
            not one["victim"].startswith("(")):
        if out and out[-1][0] == victim and sent < out[-1][2]:
            out[-1][2] = max(out[-1][2], ready)
        else:
            out.append([victim, sent, ready])
    return out


class ReleasedPages(unittest.TestCase):
    def shows_its_records(self, server, run):
        list(server.watch(run.name))  # until it is read to its end
        shown = server.json("GET", f"/v1/runs/{run.name}")
        begin = shown["begin_t_us"] // 1000
        absences = sorted((name, begin + start, begin + end)
                          for _, name, _, start, end, _ in shown["absences"])
        due = outages_in(run)
        self.assertEqual(len(absences), len(due), run.name)
        for (name, *times), (victim, *recorded) in zip(absences, due):
            self.assertEqual(name, victim)
            for time, other in zip(times, recorded):  # an event is written after its moment
                self.assertAlmostEqual(time, other, delta=100)
        stated = json.loads((run / "verdict.json").read_text())["latency_ms"]["withdrawal"]
        if stated["undisturbed"]["n"] > 0:
            self.assertEqual(shown["latency"]["undisturbed_p99_ms"], stated["undisturbed"]["p99"])
        return len(due)

    @reads("exploration-copies.tar.xz")
    def test_outages_and_baseline(self, packed, folder):
        unpack(packed, folder / "exploration")
        runs = folder / "runs"
        for bundle in (folder / "exploration").rglob("*.tar"):
            unpack(bundle, runs)
        stored = sorted(runs.iterdir())
        with Server(runs) as server:
            self.assertGreater(sum(self.shows_its_records(server, run) for run in stored), 5)


if __name__ == "__main__":
    run_tool.main()
