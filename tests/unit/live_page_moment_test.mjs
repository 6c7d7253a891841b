// What the live page answers an operator, by its own functions and without a browser.
//
// Invariant tested: an answer is good only when records of that moment say so; what is missing,
// stale or unread is unknown.
import assert from "node:assert/strict";
import {test} from "node:test";

import {answersAt, clock, momentAt, scheduleSentence, span}
  from "../../chaos/view/serve/web/moment.js";

const SIGNERS = [0, 1, 2, 3, 4].map((i) => `signer-${i}`);
const OTHERS = ["coordinator-0", "coordinator-1", "ledger-0", "ledger-1", "ledger-2", "bitcoind-0"];

const PLAN = {
  clients: true,
  duration_s: 100,
  labels: {operation: "payment", operations: "payments"},
  steps: ["asked", "accepted", "signed", "sent", "confirmed"],
  periodic_events: ["usage", "health"],
  quorum: "signer",
  groups: [
    {name: "signer", label: "signers", members: 5, needed: 3},
    {name: "ledger", label: "ledger replicas", members: 3, needed: null},
    {name: "coordinator", label: "coordinators", members: 2, needed: 1},
    {name: "bitcoind", label: "Bitcoin nodes", members: 1, needed: 1}
  ]
};

const seen = (since_ms, state, threshold = 3) =>
    ({since_ms, state, why: `it is ${state}`, threshold, signers: 5});

// A run of 20 payments a second for 60 s; `sent(second)` reach the node.
function run({absences = [], sent = () => 20, ...rest} = {}) {
  const buckets =
      Array.from({length: 60}, (_, s) => [20, sent(s), sent(s), sent(s), 0, 0, 0, 0, 10, 20]);
  return {
    state: "live",
    whole: true,
    now_ms: 60000,
    last_ms: 60000,
    begin_unix_ms: 0,
    usual_per_s: 20,
    read: {whole: true, share: 1, defect: ""},
    plan: PLAN,
    heard_ms: {tool: 59900, clients: 59900, daemons: 59900},
    last_sent_ms: buckets.findLastIndex((bucket) => bucket[3] > 0) * 1000 + 900,
    phases: [["setup", 0], ["undisturbed", 1000], ["disturbed", 10000]],
    processes: [...SIGNERS, ...OTHERS].map((name) => ({name, absences: 0})),
    absences,
    planned_absences: absences.map(([id]) => id),
    health: [seen(1000, "ok")],
    stop: [],
    totals: {asked: 1200, accepted: 1200, signed: 1200, sent: 1200, confirmed: 1000, refused: 0},
    unanswered: {payments: 0, oldest_ms: null},
    unsent: {payments: 0, oldest_ms: null},
    series: {width_ms: 1000, first: 0, buckets},
    recent: {width_ms: 1000, first: 0, buckets},
    ...rest
  };
}
const away = (names, from, to = null) =>
    names.map((name, i) => [i + 1, name, "away", from, to, "SIGKILL"]);
const levels = (answers) => [answers.money.level, answers.down.level, answers.go.level];
const now = (one, silent_ms = 100) => answersAt(one, one.now_ms, {live: true, silent_ms});

test("with all up and money moving the operator may go on", () => {
  const answers = now(run());
  assert.deepEqual(levels(answers), ["good", "good", "good"]);
  assert.match(answers.go.detail, /^the quorum can lose 2 signers/);
});

test("an alarm is shown although money moves", () => {
  const {go} = now(run({alarm: "slot 7 was signed for two digests"}));
  assert.equal(go.level, "bad");
  assert.match(go.detail, /slot 7/);
});

test("a lost quorum is no, with who is down and how many must return", () => {
  const answers = now(run({
    absences: away(["signer-1", "signer-2", "signer-4"], 55000),
    sent: (s) => s < 55 ? 20 : 0,
    unanswered: {payments: 12, oldest_ms: 55000},
    last_sent_ms: 55000
  }));
  assert.deepEqual(levels(answers), ["bad", "bad", "bad"]);
  assert.match(answers.money.detail, /no payment was broadcast for 5.0 s; 12 waiting/);
  assert.equal(answers.down.word, "signer-1, signer-2, signer-4");
  assert.equal(
      answers.down.detail, "planned outage; 2 of 5 signers up, 3 needed; down for 5.0 s, SIGKILL");
  assert.match(answers.go.detail, /1 more of the signers must recover/);
});

test("in the first moment of a loss the payments before it give no green light", () => {
  const answers = now(run({absences: away(["signer-1", "signer-2", "signer-4"], 59900)}));
  assert.deepEqual(levels(answers), ["care", "bad", "bad"]);
});

test("one more death away from a standstill is wait, though money moves", () => {
  const answers = now(run({absences: away(["signer-1", "signer-2"], 50000)}));
  assert.deepEqual(levels(answers), ["good", "care", "care"]);
  assert.equal(answers.go.word, "Wait");
});

test("a majority of replicas that is gone is as bad as a lost quorum", () => {
  assert.equal(now(run({absences: away(["ledger-0", "ledger-2"], 50000)})).go.level, "bad");
  assert.equal(now(run({absences: away(["bitcoind-0"], 50000)})).go.level, "bad");
  const all = [...SIGNERS.slice(2), "ledger-0", "ledger-2"];
  assert.match(
      now(run({absences: away(all, 50000)})).go.detail,
      /^1 more of the signers and 1 more of the ledger replicas must recover first/);
});

test(
    "nothing is good while the server, the run or its clients are silent, or records unread",
    () => {
      const heard = (tool, clients) => ({heard_ms: {tool, clients, daemons: 59900}});
      for (const [answers, words] of [
               [now(run(), 4000), /the server has not responded for 4.0 s/],
               [now(run(heard(40000, 41000))), /the run has written no records for 19 s/],
               [now(run({read: {whole: false, share: 0.4, defect: ""}})), /40 % of the records/], [
                 now(run({read: {whole: true, share: 1, defect: "history.ndjson: denied"}})),
                 /denied/
               ]]) {
        assert.deepEqual(levels(answers), ["unknown", "unknown", "unknown"]);
        assert.match(answers.money.detail, words);
      }
      const deaf = now(run(heard(59900, 50000)));
      assert.deepEqual(levels(deaf), ["unknown", "good", "unknown"]);
    });

test("payments that stand still though all are up are no reason to go on", () => {
  assert.deepEqual(levels(now(run({sent: (s) => s < 50 ? 20 : 0}))), ["bad", "good", "bad"]);
  assert.deepEqual(levels(now(run({sent: (s) => s < 50 ? 20 : 5}))), ["care", "good", "care"]);
});

test("just after the last one's return payments are waited for, and not for ever", () => {
  const lost = (to) => run({
    absences: away(["signer-1", "signer-2", "signer-4"], 40000, to),
    sent: (s) => s < 40 ? 20 : 0
  });
  assert.deepEqual(levels(now(lost(58000))), ["bad", "good", "care"]);
  assert.deepEqual(levels(now(lost(50000))), ["bad", "good", "bad"]);
});

test("the first payment after a standstill is told as a beginning", () => {
  const one = run({sent: () => 0, last_sent_ms: 59900});
  assert.equal(now(one).money.word, "Starting");
});

test("a stop line that is passed says no", () => {
  const answers = now(run({stop: [{metric: "error_rate", value: 0.9, above: 0.5, for_ms: 1000}]}));
  assert.match(answers.go.detail, /error_rate is above its stop threshold/);
});

test("while no load runs there is no light", () => {
  const settling = run();
  settling.phases.push(["settle", 59000]);
  assert.deepEqual(levels(now(settling)), ["idle", "idle", "idle"]);
  assert.deepEqual(levels(now(run({phases: [["setup", 0]]}))), ["idle", "idle", "idle"]);
});

test("a moment that is gone back to shows what was then, not what is now", () => {
  const one = run({
    absences: away(["signer-1", "signer-2", "signer-4"], 20000, 30000),
    sent: (s) => s >= 20 && s < 30 ? 0 : 20
  });
  const then = answersAt(one, 26000, {live: false});
  assert.deepEqual(levels(then), ["bad", "bad", "bad"]);
  assert.deepEqual(levels(answersAt(one, 15000, {live: false})), ["good", "good", "good"]);
  assert.equal(momentAt(one, 26000).totals.asked, 520);
});

test("an outage is called planned only if a fault caused every part of it", () => {
  const absences = away(["signer-1", "ledger-0"], 50000);
  assert.match(now(run({absences})).down.detail, /^planned outage;/);
  assert.match(now(run({absences, planned_absences: [1]})).down.detail, /^not planned: ledger-0;/);
});

test("the next fault and the time left are shown while the load runs", () => {
  const schedule =
      {faults: 3, injected: 1, load_ends_ms: 131000, next: {text: "Kill a", due_ms: 64000}};
  assert.equal(
      scheduleSentence(run({schedule})),
      "1:11 of planned load left. 1 of 3 faults injected. Next fault, in 4.0 s: Kill a");
  assert.match(scheduleSentence(run({schedule, now_ms: 140000})), /time is up.*due now: Kill a$/);
  assert.doesNotMatch(scheduleSentence(run({schedule: {...schedule, next: null}})), /Next/);
  assert.equal(scheduleSentence(run({schedule, phases: [["settle", 0]]})), "");
  assert.deepEqual([-4200, 0, 3723000].map(clock), ["−0:04", "0:00", "1:02:03"]);
});

test("running processes are not green unless the coordinators say that they can pay", () => {
  const go = (...health) => levels(now(run({health}))).slice(1);
  assert.deepEqual(go(seen(0, "ok"), seen(59000, "blocked")), ["bad", "bad"]);
  assert.deepEqual(go(seen(0, "ok"), seen(59000, "degraded")), ["care", "care"]);
  assert.deepEqual(go(seen(0, "ok"), seen(59000, "unknown")), ["unknown", "unknown"]);
  assert.deepEqual(go(), ["unknown", "unknown"]);
});

test("the threshold is the one that held at the moment shown", () => {
  const renewed =
      run({health: [seen(0, "ok"), seen(40000, "ok", 4)], absences: away(SIGNERS.slice(3), 20000)});
  assert.match(answersAt(renewed, 30000, {live: false}).down.detail, /3 of 5 signers up, 3 need/);
  assert.match(now(renewed).down.detail, /3 of 5 signers up, 4 needed/);
  assert.equal(now(renewed).go.level, "bad");
});

test("the steps, groups and probes of a run are those that its plan lists", () => {
  const groups = [{name: "api", label: "API servers", members: 2, needed: 2}];
  const plan = {...PLAN, steps: ["asked", "accepted"], periodic_events: [], groups};
  const processes = [{name: "api-0"}, {name: "api-1"}];
  const one = run({plan, processes, health: [], last_sent_ms: null});
  for (const bucket of one.recent.buckets) bucket[3] = 0;
  assert.deepEqual(levels(now(one)), ["good", "good", "good"]);
  assert.match(now({...one, absences: away(["api-1"], 50000)}).go.detail, /of the API servers/);
});

test("the quorum is the group that the plan names", () => {
  const groups = [{name: "voter", label: "voters", members: 3, needed: 2}];
  const plan = {...PLAN, periodic_events: [], groups, quorum: "voter"};
  const processes = [0, 1, 2].map((i) => ({name: `voter-${i}`}));
  const one = run({plan, processes, health: []});
  assert.equal(now(one).go.detail, "the quorum can lose 1 voter");
  assert.match(now({...one, absences: away(["voter-1"], 50000)}).down.detail, /2 of 3 voters up/);
});

test("spans are words that can be read at a glance", () => {
  assert.deepEqual(
      [0, 900, 12300, 130000, 7200000].map(span), ["0 ms", "900 ms", "12 s", "2 min", "2.0 h"]);
});
