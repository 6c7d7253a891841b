// The runs of one experiment over time: how each ended and why, and how its figures went.
//
// Invariant: every run that ended is there, whatever its end; a figure that it did not measure is a
// gap. Whoever chooses another experiment keeps his place on the page.
import {ask, badge, element, quiet, runAddress, table, wallTime} from "./dom.js";
import {lineChart} from "./lines.js";
import {AS_STORED, Polled} from "./lists.js";
import {number, percent, span} from "./moment.js";
import {outcomeOf, tally, whyOf} from "./outcomes.js";

const SIGNS_SHOWN = 40, REASONS_SHOWN = 5;
const CHARTS = [
  ["p99 with faults", "p99_ms_disturbed", span],
  ["Answered within 1 s", "availability", (share) => `${Math.round(share * 100)} %`],
  ["Completed", "settled", number]
];

class TrendsView extends Polled {
  constructor(main, [label]) {
    super(main, "Trends");
    this.label = label;
    this.select = element("select", {});
    this.select.addEventListener("change", () => this.choose(this.select.value));
    this.choice = element("label", {hidden: true}, "Experiment ", this.select);
    this.chosen = element("div", {});
    this.body.append(this.choice, this.chosen);
  }

  choose(label) {
    this.label = label;
    window.history.replaceState(null, "", `#/trends/${encodeURIComponent(label)}`);
    this.show();
  }

  async refresh() {
    const {runs} = await ask("/v1/runs");
    const ended = runs.filter((run) => run.state !== "live");
    if (!this.changed(ended)) return;
    const groups = new Map(ended.map((run) => [run.label, []]));
    for (const run of ended) groups.get(run.label).push(run);
    this.groups = [...groups].filter(([, those]) => those.length > 1);
    this.show();
  }

  // The newest experiment first, unless somebody chose.
  show() {
    const {groups} = this;
    this.choice.hidden = groups.length === 0;
    if (groups.length === 0) {
      this.chosen.replaceChildren(element("p", {}, "Run an experiment twice to see its trend."));
      return;
    }
    const [name, those] = groups.find(([label]) => label === this.label) ?? groups[0];
    this.select.replaceChildren(...groups.map(
        ([label, all]) => element(
            "option", {value: label, selected: label === name}, `${label} (${all.length} runs)`)));
    const runs = [...those].reverse().map((run, i) => ({...run, number: i + 1}));
    this.chosen.replaceChildren(
        signs(runs), ...reasons(runs), ...charts(runs), tableOf([...runs].reverse()),
        quiet(AS_STORED));
  }
}

// One sign a run, oldest first, each a way into its run.
function signs(runs) {
  const last = runs.slice(-SIGNS_SHOWN);
  const one = (run) => {
    const {level, sign, word} = outcomeOf(run), why = whyOf(run), href = runAddress(run.id);
    const words = `Run ${run.number}, ${wallTime(run.began)}: ${word}${why && `, ${why}`}`;
    return element(
        "li", {},
        element(
            "a", {class: `sign ${level}`, href, title: words, "aria-label": words}, sign));
  };
  return element(
      "section", {}, element("p", {}, `${tally(runs)}.`),
      element(
          "ol", {class: "signs", "aria-label": `The last ${last.length} runs, oldest first`},
          last.map(one)));
}

function reasons(runs) {
  const odd = runs.filter((run) => run.verdict !== "pass").reverse();
  if (odd.length === 0) return [];
  const rows =
      odd.slice(0, REASONS_SHOWN)
          .map(
              (run) => element(
                  "li", {}, badge(run), " ",
                  element("a", {href: runAddress(run.id)}, wallTime(run.began)), ` ${whyOf(run)}`));
  return [
    element("h2", {}, `${odd.length > REASONS_SHOWN ? "Latest runs" : "Runs"} that did not pass`),
    element("ul", {class: "reasons"}, rows)
  ];
}

function charts(runs) {
  const marks = runs.filter((run) => run.verdict !== "pass").map((run) => {
    const {sign, level} = outcomeOf(run);
    return [run.number, sign, level === "idle" ? "faint" : level];
  });
  return CHARTS.flatMap(
      ([words, field, yWords]) =>
          [element("h2", {}, words),
           lineChart(
               words, [{points: runs.map((run) => [run.number, run[field] ?? null])}],
               {yWords, marks, height: 160, xWords: (x) => `run ${Math.round(x)}`})]);
}

function tableOf(runs) {
  return table(
      "Newest first",
      ["Run", "Result", "Completed", "p99 with faults", "Answered within 1 s", "Reason"],
      runs.map(
          (run) =>
              [element("a", {href: runAddress(run.id)}, `${run.number}. ${wallTime(run.began)}`),
               badge(run), number(run.settled), span(run.p99_ms_disturbed),
               percent(run.availability), whyOf(run)]));
}

export {TrendsView};
