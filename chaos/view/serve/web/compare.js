// Two finished runs side by side, with the differences between them.
//
// Invariant: both charts count time from the start of each run's load, however long its setup took.
// A metric that one run did not measure has no difference.
import {ask, element, failure, pathOf, quiet, sleep, table, wallTime} from "./dom.js";
import {lineChart} from "./lines.js";
import {clock, loadStart, number, P99, percent, progressStep, span} from "./moment.js";
import {nameOf, outcomeOf, whyOf} from "./outcomes.js";

const METRICS = [
  ["Result", (run) => outcomeOf(run).word, String],
  ["Reason", (run) => whyOf(run) || "–", String],
  ["Requested", (run) => run.requested, number],
  ["Completed", (run) => run.settled, number],
  ["Answered within 1 s", (run) => run.availability, percent],
  ["Baseline p50", (run) => run.p50_ms_undisturbed, span],
  ["Baseline p99", (run) => run.p99_ms_undisturbed, span],
  ["p50 with faults", (run) => run.p50_ms_disturbed, span],
  ["p99 with faults", (run) => run.p99_ms_disturbed, span],
  ["Faults planned", (run) => run.faults_requested, number],
  ["Faults confirmed", (run) => run.faults_proven, number],
  ["Duration", (run) => run.took_s === null ? null : run.took_s * 1000, span]
];

// [metric, A, B, change from A to B]; the change is empty if both read the same.
const differences = (...runs) => METRICS.map(([name, value, written]) => {
  const [a, b] = runs.map(value), row = [name, written(a), written(b)];
  if (row[1] === row[2] || a === null || b === null) return [...row, ""];
  if (typeof a !== "number") return [...row, "differs"];
  return [...row, `${b > a ? "+" : "−"}${written(Math.abs(b - a))}`];
});

function alignedPoints(run, value) {
  const {buckets, width_ms} = run.series, zero = loadStart(run);
  return buckets.map((bucket, i) => [(i + 0.5) * width_ms - zero, value(bucket, run)])
      .filter(([ms]) => ms >= 0);
}

async function wholePicture(id) {
  for (;; await sleep(300)) {
    const run = await ask(pathOf("runs", id));
    if (run.read.whole) return run;
  }
}

function chooser(words, runs, chosen, i) {
  const option = (run) => element(
      "option", {value: run.id, selected: run === chosen[i]},
      `${nameOf(run)}, ${wallTime(run.began)}`);
  const onchange = ({target}) => {
    const ids = chosen.map((run, at) => encodeURIComponent(at === i ? target.value : run.id));
    location.hash = `/compare/${ids.join("/")}`;
  };
  return element("label", {}, `${words} `, element("select", {onchange}, runs.map(option)));
}

function chart(words, pictures, value, options) {
  const lines =
      pictures.map((run, i) => ({dash: i === 0 ? [] : [6, 4], points: alignedPoints(run, value)}));
  return [element("h2", {}, words), lineChart(words, lines, {xWords: clock, ...options})];
}

class CompareView {
  constructor(main, wanted) {
    const body = element("div", {class: "compare"});
    main.replaceChildren(element("h1", {}, "Compare two runs"), body);
    this.load(body, wanted).catch((problem) => body.replaceChildren(failure(problem.message)));
  }

  close() {}

  async load(body, wanted) {
    const runs = (await ask("/v1/runs")).runs.filter((run) => run.state === "finished");
    if (runs.length < 2) return body.append(quiet("A comparison needs two finished runs."));
    // Unless somebody chose: the newest one, and the one before it of the same experiment.
    const later = runs.find((run) => run.id === wanted[1]) ?? runs[0];
    const others = runs.filter((run) => run !== later);
    const earlier = others.find((run) => run.id === wanted[0]) ??
        others.find((run) => run.label === later.label) ?? others[0];
    const chosen = [earlier, later], charts = element("div", {}, quiet("Reading their records."));
    body.append(
        element(
            "div", {class: "row"}, chooser("A (solid line)", runs, chosen, 0),
            chooser("B (dashed line)", runs, chosen, 1)),
        table("Differences", ["Metric", "A", "B", "Change"], differences(...chosen)), charts);
    const pictures = await Promise.all(chosen.map((run) => wholePicture(run.id)));
    const rate = (bucket, run) => bucket[progressStep(run)] * 1000 / run.series.width_ms;
    charts.replaceChildren(
        ...chart("Throughput per second", pictures, rate),
        ...chart("Time to acceptance (p99)", pictures, (bucket) => bucket[P99], {yWords: span}),
        quiet("Both runs are aligned at the start of their load."));
  }
}

export {CompareView, alignedPoints, differences};
