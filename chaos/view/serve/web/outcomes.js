// How a run ended and why: a word and a sign for lists, and a sentence for its own page.
//
// Invariant: functions of what the server lists of a run, without DOM, clock or network. A run
// whose verdict is missing or cannot be read is never shown as one that passed, and a pass that was
// only stored never as one that was checked again.
import {capital, number, plural, shortHashes} from "./moment.js";

const OUTCOMES = {
  live: {level: "good", sign: "…", word: "running"},
  pass: {level: "good", sign: "✓", word: "pass"},
  stored: {level: "idle", sign: "○", word: "pass (stored)"},
  fail: {level: "bad", sign: "✕", word: "fail"},
  stopped: {level: "care", sign: "■", word: "stopped"},
  inconclusive: {level: "care", sign: "?", word: "inconclusive"},
  broken: {level: "bad", sign: "!", word: "no verdict"},
  finished: {level: "idle", sign: "–", word: "finished"},
};
const VERDICTS = ["pass", "inconclusive", "fail"];  // the worst last
const MOST_WORDS = 110, MOST_NAMES = 2;

// The name of its outcome. What was violated before somebody stopped it counts.
function kindOf(run) {
  if (run.state !== "finished") return run.state;
  if (run.verdict === "inconclusive" && typeof run.stopped === "string") return "stopped";
  return VERDICTS.includes(run.verdict) ? run.verdict : "finished";
}

const nameOf = (run) => run.title || run.label;

// Only a run's own page sets `checked`.
function outcomeOf(run) {
  const kind = kindOf(run);
  return OUTCOMES[kind === "pass" && !run.checked ? "stored" : kind];
}

// Of an exploration. A violation counts at once; a pass counts only when the exploration has ended.
function explorationOutcome({state, verdict}) {
  if (state === "unreadable") return OUTCOMES.broken;
  if (verdict === "fail") return OUTCOMES.fail;
  if (state === "live") return {...OUTCOMES.live, level: "idle"};
  return state === "finished" ? outcomeOf({state, verdict}) : OUTCOMES.stopped;
}

function shortened(text) {
  const words = shortHashes(text);
  if (words.length <= MOST_WORDS) return words;
  const end = words.lastIndexOf(" ", MOST_WORDS);
  return `${words.slice(0, end > 0 ? end : MOST_WORDS)} …`;
}

function endedEarly(run) {
  if (run.reason) return shortened(`did not start: ${run.reason}`);
  if (run.load_began === false) return "ended before the load started";
  return run.load_began ? "ended early, under load" : "no record says how it ended";
}

// Empty for a run that passed or still runs.
function whyOf(run) {
  const violated = run.violated ?? [];
  switch (kindOf(run)) {
    case "live":
    case "pass":
      return "";
    case "broken":
      return endedEarly(run);
    case "finished":
      return "its verdict cannot be read";
    case "stopped":
      return shortened(run.stopped || "no reason was given");
    default: {
      if (violated.length === 0) return shortened(run.reason ?? "no reason was given");
      const more = violated.length - MOST_NAMES;
      return violated.slice(0, MOST_NAMES).join(", ") + (more > 0 ? ` and ${more} more` : "");
    }
  }
}

// "9 runs: 6 pass, 2 fail, 1 stopped", most of them first.
function tally(runs) {
  const counts = new Map();
  for (const run of runs) {
    const {word} = outcomeOf(run);
    counts.set(word, (counts.get(word) ?? 0) + 1);
  }
  const parts = [...counts].sort((a, b) => b[1] - a[1]).map(([word, count]) => `${count} ${word}`);
  return `${plural(runs.length, "run")}: ${parts.join(", ")}`;
}

const OPENINGS = {pass: "Passed", fail: "Failed", inconclusive: "Inconclusive"};
// The heading of an outcome's page, in the same word for a run and for an exploration.
const openingOf = ({word}) => OPENINGS[word] ?? capital(word);
const CHECKING = {
  level: "unknown",
  word: "Checking",
  sentence: "The stored verdict is pass, and the records are being checked again",
  detail: "That can take minutes for a long run."
};
const NOT_CONFIRMED = {
  level: "unknown",
  word: "Not confirmed",
  sentence: "The records could not be checked again, so the stored verdict does not count",
  detail: "Reload the page to try again, or run roulette explain on the run's folder."
};

// The opening of an ended run's page: {level, word}, with the server's first `screen`, or without
// one a `sentence`; either may have a `detail`. `verdict` is undefined while it is being read, and
// null if it cannot be read. `screen` comes from checking the records again, which may give another
// result than the stored one: the worse counts. It too is undefined until then, and null if that
// check gave an error. A stored pass counts only once the check has confirmed it.
function resultOf(run, verdict, screen) {
  if (run.state === "broken") return {level: "bad", word: "No verdict", screen: run.first_screen};
  if (!Object.hasOwn(OPENINGS, verdict?.verdict)) {
    const sentence = verdict === undefined ? "Reading the verdict" : "The verdict cannot be read";
    return {level: "unknown", word: "Unknown", sentence, detail: ""};
  }
  if (VERDICTS.indexOf(screen?.result) >= VERDICTS.indexOf(verdict.verdict)) {
    const detail = screen.result === verdict.verdict ?
        "" :
        "Checking the records again gave a worse result than verdict.json has. The worse counts.";
    return {level: OUTCOMES[screen.result].level, word: OPENINGS[screen.result], screen, detail};
  }
  if (verdict.verdict === "pass") return screen === undefined ? CHECKING : NOT_CONFIRMED;
  const {load, faults, invariants, reasons} = verdict;
  const {operations} = run.plan.labels;
  const done = `${number(load.settled)} of ${number(load.requested)} ${operations} completed`;
  const violated = invariants.filter((one) => one.status === "fail").map((one) => one.id);
  const failed = violated.length > 0 ? `The run violated ${violated.join(", ")}` : reasons[0];
  const injected = `${faults.proven} of ${plural(faults.requested, "planned fault")} confirmed.`;
  return {
    level: OUTCOMES[verdict.verdict].level,
    word: OPENINGS[verdict.verdict],
    sentence: shortened(failed ?? done),
    detail: `${done}. ${injected}`
  };
}

export {explorationOutcome, nameOf, openingOf, outcomeOf, resultOf, tally, whyOf};
