// What the live page says of runs that ended, by its own functions and without a browser.
//
// Invariant tested: a run that did not pass is never shown as one that did, and says why in a few
// words; what it did not measure is a gap in a line.
import assert from "node:assert/strict";
import {test} from "node:test";

import {Drawing, unbroken} from "../../chaos/view/serve/web/chart.js";
import {alignedPoints, differences} from "../../chaos/view/serve/web/compare.js";
import {stepTime} from "../../chaos/view/serve/web/moment.js";
import {explorationOutcome, openingOf, outcomeOf, resultOf, tally, whyOf} from
    "../../chaos/view/serve/web/outcomes.js";

const ended = (verdict, rest = {}) =>
    ({state: "finished", verdict, stopped: null, violated: [], reason: null, ...rest});
const wordsOf = (run) => [outcomeOf(run).word, whyOf(run)];

test("each end of a run has its word and its reason", () => {
  const stopped = {stopped: "the lever was engaged: customers call", reason: "interrupted: ..."};
  const twice = {violated: ["no-duplicate-payment"], reason: "no-duplicate-payment: a:1: b"};
  for (const [run, word, why] of [
           [ended("pass"), "pass (stored)", ""], [{state: "live"}, "running", ""],
           [ended("fail", twice), "fail", "no-duplicate-payment"],
           [ended("fail", {violated: ["a", "b", "c", "d"]}), "fail", "a, b and 2 more"],
           [ended("fail", {reason: "unasked exit: signer-1"}), "fail", "unasked exit: signer-1"],
           [ended("inconclusive", stopped), "stopped", "the lever was engaged: customers call"],
           [
             ended("inconclusive", {reason: "floor: 3 kills, at least 8 wanted"}), "inconclusive",
             "floor: 3 kills, at least 8 wanted"
           ],
           [{state: "broken", load_began: false}, "no verdict", "ended before the load started"],
           [
             {state: "broken", load_began: false, reason: "etcd was not found"}, "no verdict",
             "did not start: etcd was not found"
           ],
           [{state: "broken", load_began: true}, "no verdict", "ended early, under load"],
           [{state: "broken", load_began: null}, "no verdict", "no record says how it ended"],
           [ended(null), "finished", "its verdict cannot be read"]])
    assert.deepEqual(wordsOf(run), [word, why]);
});

test("what was violated before somebody stopped the run is a failure, not a stop", () => {
  const run = ended("fail", {stopped: "interrupted by a signal", violated: ["books-balance"]});
  assert.deepEqual(wordsOf(run), ["fail", "books-balance"]);
});

test("only a run that passed is good", () => {
  for (const verdict of ["fail", "inconclusive", null, "constructor", "live"])
    assert.notEqual(outcomeOf(ended(verdict)).level, "good", verdict);
  assert.notEqual(outcomeOf({state: "broken", verdict: "pass"}).level, "good");
});

test("a pass that was only stored has another word, sign and colour than a checked one", () => {
  const checked = outcomeOf(ended("pass", {checked: true}));
  assert.deepEqual(checked, {level: "good", sign: "✓", word: "pass"});
  for (const stored of [outcomeOf(ended("pass")), explorationOutcome(ended("pass"))]) {
    for (const key of Object.keys(checked)) assert.notEqual(stored[key], checked[key]);
  }
});

const FINISHED = {state: "finished", plan: {labels: {operations: "payments"}}};
const verdictOf = (verdict, rest = {}) => ({
  verdict,
  reasons: [],
  invariants: [],
  load: {requested: 57, settled: 57},
  faults: {proven: 1, requested: 1},
  ...rest
});

test("a finished run opens with its result in a sentence, without a whole hash", () => {
  assert.deepEqual(resultOf(FINISHED, verdictOf("inconclusive", {reasons: ["too few faults"]})), {
    level: "care",
    word: "Inconclusive",
    sentence: "too few faults",
    detail: "57 of 57 payments completed. 1 of 1 planned fault confirmed."
  });
  const failed = verdictOf("fail", {reasons: [`order ${"ab".repeat(32)} is wrong`]});
  assert.equal(resultOf(FINISHED, failed).sentence, "order abababababab… is wrong");
});

test("the server's first screen is shown, unless it is better than the stored verdict", () => {
  const words = {pass: "Passed", inconclusive: "Inconclusive", fail: "Failed"};
  const order = Object.keys(words);
  for (const [i, stored] of order.entries()) {
    for (const [k, result] of order.entries()) {
      const {word, screen} = resultOf(FINISHED, verdictOf(stored), {result});
      assert.deepEqual([word, screen !== undefined], [words[order[Math.max(i, k)]], k >= i]);
    }
    assert.equal(resultOf(FINISHED, verdictOf(stored), {result: "running"}).screen, undefined);
  }
  assert.equal(resultOf(FINISHED, null, {result: "pass"}).level, "unknown");
});

test("a stored pass counts only once the records were checked again", () => {
  const opening = (stored, screen) => {
    const {level, word} = resultOf(FINISHED, verdictOf(stored), screen);
    return [level, word];
  };
  assert.deepEqual(opening("pass", undefined), ["unknown", "Checking"]);
  for (const screen of [null, {}, {result: "running"}]) {
    assert.deepEqual(opening("pass", screen), ["unknown", "Not confirmed"]);
    assert.deepEqual(opening("fail", screen), ["bad", "Failed"]);
  }
});

test("the result is that of the stored verdict, and never good without one", () => {
  const failed = verdictOf("fail", {invariants: [{id: "exact-amounts", status: "fail"}]});
  const {level, sentence} = resultOf(FINISHED, failed, {result: "pass", happened: "All is well."});
  assert.deepEqual([level, sentence], ["bad", "The run violated exact-amounts"]);
  for (const verdict of [undefined, null, {}, verdictOf("live")])
    assert.equal(resultOf(FINISHED, verdict).level, "unknown");
  const first_screen = {result: "no verdict"};
  const broken = resultOf({state: "broken", first_screen}, verdictOf("pass"), {result: "pass"});
  assert.deepEqual([broken.level, broken.screen], ["bad", first_screen]);
});

test("a comparison shows what changed, and aligns runs at the start of their load", () => {
  const a = ended("pass", {requested: 10, settled: 10, p99_ms_disturbed: 40, took_s: null});
  const b = {...a, verdict: "fail", reason: "lost", settled: 7, p99_ms_disturbed: 90, took_s: 5};
  assert.deepEqual(differences(a, b).filter((row) => row[3] !== ""), [
    ["Result", "pass (stored)", "fail", "differs"], ["Reason", "–", "lost", "differs"],
    ["Completed", "10", "7", "−3"], ["p99 with faults", "40 ms", "90 ms", "+50 ms"]
  ]);
  const points = (setup_s) => alignedPoints(
      {
        phases: [["setup", 0], ["undisturbed", setup_s * 1000]],
        series: {width_ms: 1000, buckets: [...Array(setup_s).fill(0), 5, 6]}
      },
      (bucket) => bucket);
  for (const setup_s of [1, 4]) assert.deepEqual(points(setup_s), [[500, 5], [1500, 6]]);
});

test("a long reason is cut between two words", () => {
  const why = whyOf(ended("inconclusive", {reason: "a word ".repeat(60)}));
  assert.ok(why.length < 120 && /^(a word )+(a )?…$/.test(why), why);
});

test("runs are counted by how they ended, most first", () => {
  assert.equal(
      tally([ended("fail"), ended("pass"), ended("pass")]), "3 runs: 2 pass (stored), 1 fail");
});

test("a value that was not measured parts a line", () => {
  assert.deepEqual(
      unbroken([[1, null], [2, 5], [3, 0], [4, null], [5, null], [6, 7]]),
      [[[2, 5], [3, 0]], [[6, 7]]]);
  assert.deepEqual(unbroken([[1, null]]), []);
});

test("an exploration shows a violation at once, and a pass only when it has ended", () => {
  for (const [state, verdict, word] of [
           ["live", "fail", "fail"], ["live", "pass", "running"], ["broken", "pass", "stopped"],
           ["finished", "pass", "pass (stored)"], ["finished", "inconclusive", "inconclusive"],
           ["unreadable", undefined, "no verdict"]])
    assert.equal(explorationOutcome({state, verdict}).word, word);
});

test("the page of an exploration opens like that of a run, except for a stored pass", () => {
  const opening = (state, verdict) => openingOf(explorationOutcome({state, verdict}));
  assert.deepEqual(
      [opening("finished", "fail"), opening("finished", "pass"), opening("live", "pass")],
      ["Failed", "Pass (stored)", "Running"]);
});

test("a step's time counts from the microsecond at which the load began, as in the report", () => {
  const run = {begin_t_us: 1_000_000, load_t_us: 3_000_900, phases: [["undisturbed", 2000]]};
  assert.deepEqual([stepTime(run, 7_444_349), stepTime(run, null)], ["4.443 s", ""]);
});

test("the chart of a run that has ended has its last bucket, however short", () => {
  const series = {first: 0, width_ms: 1000, buckets: [[4], [3]]};
  const rows = (state) => Drawing.prototype.rows.call(
      {from: 0, to: 1255, run: {state, now_ms: 1255, recent: series, series}});
  assert.deepEqual([rows("finished").length, rows("live").length], [2, 1]);
});
