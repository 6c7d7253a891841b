// The state of a run at one moment, as three answers for the operator: are payments going through,
// what is down, and is it safe to continue?
//
// Invariant: functions of what the server sent and of a time, without DOM, clock or network. What
// is missing, unread or stale is `unknown`, never good; an answer holds for its moment alone.

// The columns of a bucket, as the server writes them.
const ASKED = 0, ACCEPTED = 1, SENT = 3, P99 = 9;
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

// What the health probes saw: {state, why, threshold, signers}, or null without such a record.
const healthAt = (run, ms) => run.health.findLast((one) => one.since_ms <= ms) ?? null;

// Where the time axis has its 0, as in the report: at the start of the load.
const loadStart = (run) => run.phases.find(([name]) => name === "undisturbed")?.[1] ?? 0;

// A record's time since the load began. Divided in two steps as in the report, to round alike.
function stepTime(run, t_us) {
  if (t_us === null) return "";
  const ms = (t_us - (run.load_t_us ?? run.begin_t_us)) / 1000;
  return `${(ms / 1000).toFixed(3)} s`;
}

// Every period in which a process was not up. `planned`: a fault of the schedule caused it.
// `why` is the stored text, reworded for display. Nothing is decided by it.
function absencesOf(run) {
  const planned = new Set(run.planned_absences);
  return run.absences.map(([id, name, standing, from, to, why]) => ({
    name, standing, from, to, planned: planned.has(id), why: why.replace("stands still", "halted")
  }));
}

// [{name, standing, from, why, planned}] of every process that had been started by then.
function processesAt(run, ms) {
  const open = absencesOf(run).filter(({from, to}) => from <= ms && (to === null || to > ms));
  const away = new Map(open.map((one) => [one.name, one]));
  return run.processes.map(({name}) => away.get(name) ?? {name, standing: "up"});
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

// Whether the process belongs to this group of the plan.
const isMember = (group, name) => group.targets?.includes(name) ?? role(name) === group.name;

// Of `groups`, the one with a threshold; undefined if there is none.
const quorumOf = (run, groups) => groups.find((group) => group.name === run.plan.quorum);

// Groups that work only while enough of them are up, as docs/cluster/design.md has it.
function groupsAt(run, processes, health) {
  return run.plan.groups.flatMap(({name, label, members, needed, targets}) => {
    // A part appears in the records only once a fault has hit it.
    const named = (target) => processes.find((one) => one.name === target) ?? {standing: "up"};
    const seen = targets?.map(named) ?? processes.filter((one) => role(one.name) === name);
    if (seen.length === 0) return [];
    const renewed = name === run.plan.quorum ? health : null;
    const all = Math.max(seen.length, renewed?.signers ?? members ?? 0);
    const least = renewed?.threshold ?? needed ?? Math.floor(all / 2) + 1;
    const up = seen.filter((one) => one.standing === "up").length;
    return [{name, label, all, up, needed: least, spare: up - least}];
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

const number = (value) => value?.toLocaleString("en") ?? "–";
const plural = (count, one, many = `${one}s`) => `${number(count)} ${count === 1 ? one : many}`;
const percent = (share) => typeof share === "number" ? `${(share * 100).toFixed(1)} %` : "–";
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
// Hashes, ids and addresses. The records have them in full.
const LONG_ID = /\b(?:[0-9a-f]{24,}|(?:bcrt|bc|tb)1[0-9a-z]{20,})\b/g;
const shortHashes = (text) => text.replace(LONG_ID, (id) => `${id.slice(0, 12)}…`);

function span(ms) {
  if (typeof ms !== "number") return "–";
  const seconds = Math.max(0, ms) / 1000;
  if (seconds < 1) return `${Math.round(ms)} ms`;
  if (seconds < 10) return `${seconds.toFixed(1)} s`;
  if (seconds < 100) return `${Math.round(seconds)} s`;
  if (seconds < 5400) return `${Math.round(seconds / 60)} min`;
  return `${(seconds / 3600).toFixed(1)} h`;
}

// 1:02:03, or −0:04 before the load.
function clock(ms) {
  const seconds = Math.floor(Math.abs(ms) / 1000), minutes = Math.floor(seconds / 60);
  const two = (value) => String(value % 60).padStart(2, "0");
  const start = minutes < 60 ? minutes : `${Math.floor(minutes / 60)}:${two(minutes)}`;
  return `${ms <= -1000 ? "−" : ""}${start}:${two(seconds)}`;
}

// The next fault and the time left; empty unless the load is running.
function scheduleSentence(run) {
  const {schedule, now_ms} = run;
  if (!schedule || !LOAD.includes(phaseAt(run, now_ms))) return "";
  const {next, injected, faults, load_ends_ms} = schedule;
  const time = load_ends_ms > now_ms ? `${clock(load_ends_ms - now_ms)} of planned load left` :
                                       "The planned time is up; the load is being extended";
  const progress = `${time}. ${injected} of ${plural(faults, "fault")} injected.`;
  if (next === null) return progress;
  const when = next.due_ms > now_ms ? `in ${span(next.due_ms - now_ms)}` : "due now";
  return `${progress} Next fault, ${when}: ${next.text}`;
}

const answer = (level, word, detail) => ({level, word, detail});

// ---- the three answers ----

// Why nothing can be said of now, or null. `silent_ms`: since the server's last word.
function blindness(run, silent_ms) {
  if (silent_ms > SILENT_SERVER_MS) return `the server has not responded for ${span(silent_ms)}`;
  if (!run.read.whole) return `only ${Math.floor(run.read.share * 100)} % of the records are read`;
  if (run.read.defect !== "") return run.read.defect;
  const heard = Math.max(run.heard_ms.tool ?? 0, run.heard_ms.clients ?? 0);
  const quiet = !writes(run, "usage") && !LOAD.includes(phaseAt(run, run.now_ms));
  if (run.state === "live" && !quiet && run.now_ms - heard > SILENT_TOOL_MS)
    return `the run has written no records for ${span(run.now_ms - heard)}`;
  return null;
}

function moneyAnswer(run, at, live) {
  const rate = at.moved * 1000 / at.span_ms;
  const waiting = live ? run.unanswered.payments + run.unsent.payments : null;
  const silent = run.now_ms - (run.heard_ms.clients ?? 0);
  if (live && run.plan.clients && silent > SILENT_CLIENTS_MS)
    return answer("unknown", "Unknown", `the clients have recorded nothing for ${span(silent)}`);
  const {operation, operations} = run.plan.labels;
  const done = progressStep(run) === SENT ? "broadcast" : "accepted";
  const quiet_ms = live && run.last_sent_ms !== null ? run.now_ms - run.last_sent_ms : at.span_ms;
  if (at.moved === 0) {
    // The second that has just begun is in no count yet.
    if (quiet_ms < 1500) return answer("care", "Starting", `${operations} are being ${done}`);
    if (at.counts[ASKED] === 0 && !waiting)
      return answer("idle", "Idle", `no ${operation} was requested for ${span(at.span_ms)}`);
    const wait = waiting === null ? "" : `; ${number(waiting)} waiting`;
    return answer("bad", "No", `no ${operation} was ${done} for ${span(quiet_ms)}${wait}`);
  }
  const words = `${rate.toFixed(rate < 10 ? 1 : 0)} ${done} per second`;
  if (at.usual !== null && rate < at.usual / 2)
    return answer("care", "Slowly", `${words}; the baseline was ${at.usual.toFixed(0)}`);
  return answer("good", "Yes", words);
}

function downAnswer(run, at) {
  const watched = writes(run, "health");
  const short = at.groups.filter((group) => group.spare < 0);
  const members = quorumOf(run, at.groups);
  const state = at.health?.state;
  let quorum = "";
  if (state === "unknown")
    quorum = `${quorumOf(run, run.plan.groups)?.label ?? "state"} unknown: ${at.health.why}`;
  else if (members !== undefined)
    quorum = `${members.up} of ${members.all} ${members.label} up, ${members.needed} needed`;
  if (at.processes.length === 0 && watched)
    return answer("unknown", "Unknown", "no process has been recorded yet");
  if (at.away.length === 0) {
    const starting = at.processes.filter((one) => one.standing === "starting").length;
    if (starting > 0) return answer("care", `${starting} starting`, quorum);
    if (state === "unknown") return answer("unknown", "Unknown", at.health.why);
    if (state === "blocked") return answer("bad", "Unreachable", at.health.why);
    if (state === "degraded") return answer("care", "Partly unreachable", at.health.why);
    if (!watched) return answer("good", "None seen", "only outages that this run causes are seen");
    return answer("good", "Nothing", quorum);
  }
  const names = at.away.map((one) => one.name);
  const word = names.length <= 3 ? names.join(", ") : `${names.length} processes`;
  const others = short.filter((group) => group !== members)
                     .map((group) => `${group.up} of ${group.all} ${group.label} up`);
  const more = names.length <= 3 ? [] : [names.join(", ")];
  const since = Math.min(...at.away.map((one) => one.from));
  const unplanned = at.away.filter((one) => !one.planned).map((one) => one.name);
  const cause = unplanned.length === 0 ? "planned outage" : `not planned: ${unplanned.join(", ")}`;
  const whys = new Set(at.away.map((one) => one.why));
  const why = whys.size === 1 && at.away[0].why ? `, ${at.away[0].why}` : "";
  const details = [cause, quorum, ...others, `down for ${span(at.ms - since)}${why}`, ...more];
  const level = short.length > 0 || state === "blocked" ? "bad" : "care";
  return answer(level, word, details.filter(Boolean).join("; "));
}

function goAnswer(run, at, money, down, live) {
  const {operations} = run.plan.labels;
  const missing = at.groups.filter((group) => group.spare < 0)
                      .map((group) => `${group.needed - group.up} more of the ${group.label}`);
  if (missing.length > 0)
    return answer("bad", "No", `${missing.join(" and ")} must recover first`);
  if (at.health?.state === "blocked") return answer("bad", "No", at.health.why);
  if (money.level === "unknown" || down.level === "unknown" || at.health?.state === "unknown")
    return answer("unknown", "Unknown", "wait until the state of the run is known");
  const over = live ? run.stop.find((rule) => rule.value > rule.above) : undefined;
  if (over !== undefined) return answer("bad", "No", `${over.metric} is above its stop threshold`);
  if (money.level === "bad" && at.back_since_ms < RECOVERY_MS)
    return answer("care", "Wait", `${operations} have not resumed since the last recovery`);
  if (money.level === "bad")
    return answer("bad", "No", `${operations} have stopped although enough processes are up`);
  const tight = at.groups.find((group) => group.spare === 0 && group.all > group.needed);
  if (tight !== undefined)
    return answer("care", "Wait", `${operations} stop if one more of the ${tight.label} fails`);
  if (down.level !== "good") return answer("care", "Wait", "until every process has recovered");
  if (money.level === "care")
    return answer("care", "Wait", "throughput is less than half of the baseline");
  const members = quorumOf(run, at.groups);
  if (!members?.spare) return answer("good", "Yes", "no process is known to be down");
  return answer("good", "Yes", `the quorum can lose ${plural(members.spare, members.name)}`);
}

const PHASE_WORDS = {
  setup: "the system under test is starting",
  drain: "the load has ended; the last requests are being answered",
  settle: "the load has ended; the records are being collected",
  export: "the records are being checked",
};

// While no load runs there is no flow to judge, and no light to give.
function betweenLoads(run, at) {
  const idle = answer("idle", "No load", PHASE_WORDS[at.phase || "setup"] ?? at.phase);
  const down = at.phase === "drain" ? downAnswer(run, at) : idle;
  return {money: idle, down, go: {...idle, word: "Wait"}};
}

// `live`: the moment is now. Each answer is {level, word, detail}; levels are good, care, bad,
// unknown and idle.
function answersAt(run, ms, {live, silent_ms = 0}) {
  const answers = progressAt(run, ms, live, silent_ms);
  if (!live || !run.alarm) return answers;
  return {...answers, go: answer("bad", "Alarm", shortHashes(run.alarm))};
}

function progressAt(run, ms, live, silent_ms) {
  const blind = live ? blindness(run, silent_ms) : null;
  if (blind !== null) {
    const dark = answer("unknown", "Unknown", blind);
    return {money: dark, down: dark, go: dark};
  }
  const at = momentAt(run, ms);
  if (!LOAD.includes(at.phase) && run.phases.length > 0) return betweenLoads(run, at);
  let down = downAnswer(run, at);
  // A process that runs may be stopped or cut off: only the health probes can tell.
  if (live && down.level === "good" && at.health === null && writes(run, "health"))
    down = answer("unknown", "Unknown", "no health check has been recorded yet");
  let money = moneyAnswer(run, at, live);
  // The last payments before a loss are no sign that money moves now.
  if (down.level === "bad" && money.level === "good")
    money = answer("care", "Stopping", `${money.detail} until a moment ago`);
  return {money, down, go: goAnswer(run, at, money, down, live)};
}

export {ASKED, P99, SENT, absencesOf, answersAt, capital, clock, healthAt, isMember, loadStart,
        momentAt, number, percent, plural, progressStep, quorumOf, role, scheduleSentence,
        shortHashes, span, stepTime};
