// What a run was at one moment, and what that means for whoever must decide: is money moving, who
// is down, may I go on?
//
// Invariant: functions of what the server sent and of a time, without DOM, clock or network. What
// is missing, unread or stale is `unknown`, never good; an answer holds for its moment alone.

// The columns of a bucket, as the server writes them.
const ASKED = 0, ACCEPTED = 1, SIGNED = 2, SENT = 3, CONFIRMED = 4, REFUSED = 5, TURNED_AWAY = 6,
      NO_ANSWER = 7, P50 = 8, P99 = 9;
const STEPS =
    ["asked", "accepted", "signed", "sent", "confirmed", "refused", "turned_away", "no_answer"];

const SILENT_SERVER_MS = 3000;  // it is asked twice a second
const SILENT_TOOL_MS = 12000;   // the tool writes every 5 s
const SILENT_CLIENTS_MS = 6000;
const MOVING_MS = 3000;  // payments that come less often than this are counted over longer
const RECOVERY_MS = 8000;       // after a return nobody is alarmed that payments begin again
const LOAD = ["undisturbed", "disturbed"];

const role = (name) => name.replace(/-\d+$/, "");
// The step that shows that an operation goes through: the furthest one that is seen at once.
const progressStep = (run) => run.plan.steps.includes("sent") ? SENT : ACCEPTED;
const writes = (run, event) => run.plan.periodic_events.includes(event);

// ---- a moment ----

const phaseAt = (run, ms) => run.phases.filter((phase) => phase[1] <= ms).at(-1)?.[0] ?? "";

// What the coordinators saw: {state, why, threshold, signers}, or null without such a record.
const healthAt = (run, ms) => run.health.findLast((one) => one.since_ms <= ms) ?? null;

// [{name, standing, since_ms, why}] of every process that had been started by then.
function processesAt(run, ms) {
  const away = new Map();
  for (const [, name, standing, from, to, why] of run.absences)
    if (from <= ms && (to === null || to > ms)) away.set(name, {standing, since_ms: from, why});
  return run.processes.map(({name}) => ({name, standing: "up", ...away.get(name)}));
}

// How many reached each step from `from` to `to`, by the finest series that has them.
function countsBetween(run, from, to) {
  const fine = run.recent.buckets.length > 0 && from >= run.recent.first * 1000;
  const {first, width_ms, buckets} = fine ? run.recent : run.series;
  const counts = STEPS.map(() => 0);
  buckets.forEach((bucket, i) => {
    const middle = (first + i + 0.5) * width_ms;
    if (middle >= from && middle < to) STEPS.forEach((_, step) => counts[step] += bucket[step]);
  });
  return counts;
}

function totalsAt(run, ms) {
  if (ms >= run.last_ms) return run.totals;
  const counts = STEPS.map(() => 0);
  const {width_ms, buckets} = run.series;
  for (let i = 0; i < buckets.length && (i + 0.5) * width_ms <= ms; ++i)
    STEPS.forEach((_, step) => counts[step] += buckets[i][step]);
  return Object.fromEntries(
      STEPS.map((name, step) => [name, run.totals[name] === null ? null : counts[step]]));
}

// Groups that work only while enough of them are up, as docs/ARCHITECTURE.md has it.
function groupsAt(run, processes, health) {
  return run.plan.groups.flatMap(({name, label, members, needed}) => {
    const seen = processes.filter((one) => role(one.name) === name);
    if (seen.length === 0) return [];
    const renewed = name === "signer" ? health : null;
    const all = Math.max(seen.length, renewed?.signers ?? members ?? 0);
    const least = renewed?.threshold ?? needed ?? Math.floor(all / 2) + 1;
    const up = seen.filter((one) => one.standing === "up").length;
    return [{name, words: label, all, up, needed: least, spare: up - least}];
  });
}

function momentAt(run, ms) {
  const processes = processesAt(run, ms), health = healthAt(run, ms);
  const span =
      Math.max(MOVING_MS, 2 * (ms >= run.recent.first * 1000 ? 1000 : run.series.width_ms));
  const counts = countsBetween(run, ms - span, ms);
  const moved = counts[progressStep(run)];
  return {
    ms,
    phase: phaseAt(run, ms),
    processes,
    health,
    groups: groupsAt(run, processes, health),
    away: processes.filter((one) => one.standing === "away"),
    counts,
    span_ms: span,
    moved,
    totals: totalsAt(run, ms),
    usual: run.usual_per_s,
    back_since_ms: ms - lastReturn(run, ms),
  };
}

const lastReturn = (run, ms) => Math.max(...run.absences.map(
    ([, , standing, , to]) => standing === "away" && to !== null && to <= ms ? to : -Infinity));

// ---- words ----

const plural = (number, one, many) => `${number.toLocaleString("en")} ${number === 1 ? one : many}`;

function span(ms) {
  const seconds = Math.max(0, ms) / 1000;
  if (seconds < 1) return `${Math.round(ms)} ms`;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  return `${(seconds / 3600).toFixed(1)} h`;
}

// On the run's own clock: 1:02:03.
function clock(ms) {
  const seconds = Math.floor(Math.max(0, ms) / 1000);
  const two = (number) => String(number).padStart(2, "0");
  const hours = Math.floor(seconds / 3600);
  return `${
      hours > 0 ? `${hours}:${two(Math.floor(seconds / 60) % 60)}` :
                  Math.floor(seconds / 60)}:${two(seconds % 60)}`;
}

const answer = (level, word, detail) => ({level, word, detail});

// ---- the three answers ----

// Why nothing can be said of now, or null. `silent_ms`: since the server's last word.
function blindness(run, silent_ms) {
  if (silent_ms > SILENT_SERVER_MS)
    return `unknown since ${span(silent_ms)}: no word from the server`;
  if (!run.read.whole)
    return `unknown yet: ${Math.floor(run.read.share * 100)} % of the records are read`;
  if (run.read.defect !== "") return `unknown: ${run.read.defect}`;
  const heard = Math.max(run.heard_ms.tool ?? 0, run.heard_ms.clients ?? 0);
  const quiet = !writes(run, "usage") && !LOAD.includes(phaseAt(run, run.now_ms));
  if (run.state === "live" && !quiet && run.now_ms - heard > SILENT_TOOL_MS)
    return `unknown since ${span(run.now_ms - heard)}: the run writes no records`;
  return null;
}

function moneyAnswer(run, at, live) {
  const rate = at.moved * 1000 / at.span_ms;
  const waiting = live ? run.unanswered.payments + run.unsent.payments : null;
  const silent = run.now_ms - (run.heard_ms.clients ?? 0);
  if (live && run.plan.clients && silent > SILENT_CLIENTS_MS)
    return answer("unknown", "Unknown", `no client wrote anything for ${span(silent)}`);
  const reach = progressStep(run) === SENT ? "reach the node" : "are accepted";
  // The second that has just begun is in no count yet.
  const fresh = live && run.last_sent_ms !== null && run.now_ms - run.last_sent_ms < 1500;
  if (at.moved === 0 && fresh)
    return answer("care", "Beginning", "the first payments reach the node again");
  if (at.moved === 0) {
    if (at.counts[ASKED] === 0 && !waiting)
      return answer("idle", "Nothing to pay", `no payment in the last ${span(at.span_ms)}`);
    const since = live && run.last_sent_ms !== null ? ` for ${span(run.now_ms - run.last_sent_ms)}` : "";
    const wait = waiting === null ? "" : `; ${plural(waiting, "payment waits", "payments wait")}`;
    return answer(
        "bad", "No",
        `no payment ${progressStep(run) === SENT ? "reached the node" : "was accepted"}${since}${
            wait}`);
  }
  const words = `${rate.toFixed(rate < 10 ? 1 : 0)} a second ${reach}`;
  if (at.usual !== null && rate < at.usual / 2)
    return answer("care", "Slowly", `${words}; before the faults ${at.usual.toFixed(0)}`);
  return answer("good", "Yes", words);
}

function downAnswer(at) {
  const short = at.groups.filter((group) => group.spare < 0);
  const signers = at.groups.find((group) => group.name === "signer");
  const state = at.health?.state;
  let quorum = "";
  if (state === "unknown")
    quorum = `signers unknown: ${at.health.why}`;
  else if (signers !== undefined)
    quorum = `${signers.up} of ${signers.all} signers up, ${signers.needed} needed`;
  if (at.processes.length === 0)
    return answer("unknown", "Unknown", "no process has been heard of");
  if (at.away.length === 0) {
    const starting = at.processes.filter((one) => one.standing === "starting").length;
    if (starting > 0) return answer("care", `${starting} starting`, quorum);
    if (state === "unknown") return answer("unknown", "Unknown", at.health.why);
    if (state === "blocked") return answer("bad", "Cut off", at.health.why);
    if (state === "degraded") return answer("care", "Partly cut off", at.health.why);
    return answer("good", "Nobody", quorum);
  }
  const names = at.away.map((one) => one.name);
  const word = names.length <= 3 ? names.join(", ") : `${names.length} processes`;
  const others = short.filter((group) => group.name !== "signer")
                     .map((group) => `${group.up} of ${group.all} ${group.words} up`);
  const more = names.length <= 3 ? [] : [names.join(", ")];
  const since = Math.min(...at.away.map((one) => one.since_ms));
  const whys = new Set(at.away.map((one) => one.why));
  const why = whys.size === 1 && at.away[0].why ? `, ${at.away[0].why}` : "";
  return answer(
      short.length > 0 || state === "blocked" ? "bad" : "care", word,
      [quorum, ...others, `down for ${span(at.ms - since)}${why}`, ...more].filter(Boolean).join("; "));
}

function goAnswer(run, at, money, down, live) {
  const missing = at.groups.filter((group) => group.spare < 0)
                      .map((group) => `${group.needed - group.up} more of the ${group.words}`);
  if (missing.length > 0)
    return answer(
        "bad", "No", `${missing.join(" and ")} must return first; what was accepted is kept`);
  if (at.health?.state === "blocked") return answer("bad", "No", at.health.why);
  if (money.level === "unknown" || down.level === "unknown" || at.health?.state === "unknown")
    return answer("unknown", "Unknown", "not before it is known what happens");
  const over = live ? run.stop.find((rule) => rule.value > rule.above) : undefined;
  if (over !== undefined) return answer("bad", "No", `${over.metric} is over its stop line`);
  if (money.level === "bad" && at.back_since_ms < RECOVERY_MS)
    return answer(
        "care", "Wait", `all are back since ${span(at.back_since_ms)}, payments not yet`);
  if (money.level === "bad")
    return answer("bad", "No", "payments stand still though enough processes are up");
  const tight = at.groups.find((group) => group.spare === 0 && group.all > group.needed);
  if (tight !== undefined)
    return answer("care", "Wait", `one more of the ${tight.words} down, and payments stop`);
  if (down.level !== "good") return answer("care", "Wait", "until all are back");
  if (money.level === "care")
    return answer("care", "Wait", "payments are slower than before the faults");
  const signers = at.groups.find((group) => group.name === "signer");
  if (signers === undefined || signers.spare === 0) return answer("good", "Yes", "all are up");
  return answer("good", "Yes", `${plural(signers.spare, "signer", "signers")} may still fail`);
}

const PHASE_WORDS = {
  "": "it begins",
  setup: "the cluster starts",
  drain: "the load is over, the last payments are answered",
  settle: "the load is over, the records are being collected",
  export: "the records are being judged",
};

// While no load runs there is no flow to judge, and no light to give.
function betweenLoads(at) {
  const words = PHASE_WORDS[at.phase] ?? at.phase;
  return {
    money: answer("idle", "Not now", words),
    down: at.phase === "drain" ? downAnswer(at) : answer("idle", "Not now", words),
    go: answer("idle", "Wait", words)
  };
}

const VERDICT_WORDS = {
  pass: ["good", "Yes: pass"],
  fail: ["bad", "No: fail"],
  inconclusive: ["care", "Not shown"]
};

function paidAnswer({verdict, load, reasons}) {
  if (verdict === "fail") return answer("bad", "Not as it must", reasons[0] ?? "");
  const open = load.requested - load.settled - load.rejected;
  const paid = `${load.settled.toLocaleString("en")} paid`;
  if (open > 0)
    return answer("care", `${open.toLocaleString("en")} open`, `${paid} of ${load.requested}`);
  return verdict === "pass" ? answer("good", paid, "each once, none lost") :
                              answer("care", paid, "but not all was shown");
}

// Of a run that is over, as a whole. `verdict` is undefined before it was asked for, and null where
// it cannot be read.
function endAnswers(run, verdict) {
  const ended = answer("idle", "All ended", "no process of it is left");
  if (run.state === "broken") {
    const why = run.not_started ? `it did not start: ${run.not_started}` :
                                  "the run ended without a verdict";
    return {money: answer("unknown", "Unknown", why), down: ended,
            go: answer("bad", "No", `${why}: run it again`)};
  }
  if (!verdict) {
    const why = verdict === null ? "its verdict cannot be read" : "its verdict is being read";
    return {money: answer("unknown", "Unknown", why), down: ended,
            go: answer("unknown", "Unknown", why)};
  }
  const {faults, reasons} = verdict;
  const [level, word] = VERDICT_WORDS[verdict.verdict] ?? ["unknown", "Unknown"];
  const died = run.processes.reduce((sum, one) => sum + one.absences, 0);
  const shown = `${faults.proven} of ${faults.requested} faults proven`;
  return {
    money: paidAnswer(verdict),
    down: answer("idle", "All ended", `away ${plural(died, "time", "times")}; ${shown}`),
    go: answer(level, word, reasons[0] ?? "every invariant held")
  };
}

// `live`: the moment is now. Each answer is {level, word, detail}; levels are good, care, bad,
// unknown and idle.
function answersAt(run, ms, {live, silent_ms = 0}) {
  const blind = live ? blindness(run, silent_ms) : null;
  if (blind !== null) {
    const dark = answer("unknown", "Unknown", blind);
    return {money: dark, down: dark, go: dark};
  }
  const at = momentAt(run, ms);
  if (!LOAD.includes(at.phase) && run.phases.length > 0) return betweenLoads(at);
  let down = downAnswer(at);
  // A process that runs may be stopped or cut off: only the coordinators can tell.
  if (live && down.level === "good" && at.health === null && writes(run, "health"))
    down = answer("unknown", "Unknown", "the run has not recorded what its coordinators see");
  if (down.level === "good" && !writes(run, "health"))
    down.detail = "by a fault of this run; other outages are not seen here";
  let money = moneyAnswer(run, at, live);
  // The last payments before a loss are no sign that money moves now.
  if (down.level === "bad" && money.level === "good")
    money = answer("care", "Stopping", `${money.detail} until a moment ago`);
  return {money, down, go: goAnswer(run, at, money, down, live)};
}

export {ACCEPTED, ASKED, CONFIRMED, NO_ANSWER, P50, P99, REFUSED, SENT, SIGNED, STEPS, TURNED_AWAY,
        answersAt, clock, endAnswers, healthAt, momentAt, plural, progressStep, role, span};
