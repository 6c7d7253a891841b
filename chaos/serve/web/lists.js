// The pages beside a run's own: all runs, starting one, and comparing two.
//
// Invariant: a list that could not be read again says since when it is old; it never looks fresh.
import {ask, badge, element, pathOf, post, say, slowly, sure, table, wallTime} from "./dom.js";
import {lineChart} from "./lines.js";
import {clock, P99, progressStep, span} from "./moment.js";
import {outcomeOf, whyOf} from "./outcomes.js";
import {governed, may} from "./rules.js";
import {act} from "./signing.js";

const AGAIN_MS = 2000;
const nameOf = (run) => run.title || run.label;
const milliseconds = (value) => typeof value === "number" ? span(value) : "–";
const number = (value) => value?.toLocaleString("en") ?? "–";

// A page that asks again and again, and says when it could not.
class Polled {
  constructor(main, heading) {
    this.notice = element("p", {class: "notice bad", role: "status", hidden: true});
    this.body = element("div", {});
    main.replaceChildren(element("h1", {}, heading), this.notice, this.body);
    this.heard = Date.now();
    this.again();
  }

  close() {
    clearTimeout(this.timer);
    this.closed = true;
  }

  async again() {
    try {
      await this.refresh();
      this.heard = Date.now();
      this.notice.hidden = true;
    } catch (problem) {
      this.notice.hidden = false;
      say(this.notice, `${problem.message}. This list is ${span(Date.now() - this.heard)} old.`);
    }
    if (!this.closed) this.timer = setTimeout(() => this.again(), AGAIN_MS);
  }

  // Redrawn only when something changed: a click must not miss its button.
  changed(value) {
    const text = JSON.stringify(value);
    if (text === this.known) return false;
    this.known = text;
    return true;
  }
}

const linkTo = (run) => element("a", {href: `#/run/${encodeURIComponent(run.id)}`}, nameOf(run));

class RunsView extends Polled {
  constructor(main) { super(main, "Runs"); }

  async refresh() {
    const {runs, left_out} = await ask("/v1/runs");
    if (!this.changed(runs)) return;
    if (runs.length === 0) {
      this.body.replaceChildren(element(
          "p", {}, "There is no run here yet. ", element("a", {href: "#/work"}, "Start one"), "."));
      return;
    }
    const rows = runs.map(
        (run) =>
            [linkTo(run), badge(run), wallTime(run.began), number(run.settled),
             run.verdict ? `${run.faults_proven} of ${run.faults_requested}` : "–",
             milliseconds(run.p99_ms_disturbed), whyOf(run)]);
    this.body.replaceChildren(
        table(
            "Newest first",
            ["run", "state", "began", "paid", "faults proven", "p99 under faults", "why"], rows),
        left_out > 0 ? element("p", {}, `${left_out} older ones are not shown.`) : "");
  }
}

class WorkView extends Polled {
  constructor(main) {
    super(main, "Start a run");
    this.said = element("div", {});
    this.jobs = element("div", {});
    this.list = element("div", {});
    this.body.append(this.jobs, this.list);
    this.load_experiments();
    this.signed = () => this.could !== may("operator") && this.load_experiments();
    window.addEventListener("rules", this.signed);
  }

  close() {
    super.close();
    window.removeEventListener("rules", this.signed);
  }

  async stop(number) {
    if (governed())
      await act({act: "stopped", job: number});
    else
      await ask(pathOf("jobs", number), {method: "DELETE"});
    await this.refresh();
  }

  async load_experiments() {
    this.could = may("operator");
    const {experiments, own_folder} =
        await ask("/v1/experiments")
            .catch((problem) => ({experiments: [], own_folder: problem.message}));
    const group = (shipped) =>
        experiments.filter((one) => one.shipped === shipped).map((one) => this.card(one));
    const own = group(false);
    this.list.replaceChildren(
        element("h2", {}, "Your own"),
        own.length > 0 ? element("div", {class: "cards"}, own) :
                         element(
                             "p", {class: "quiet"},
                             `None in ${own_folder}. roulette init mine.yaml writes one.`),
        element("h2", {}, "Shipped"), element("div", {class: "cards"}, group(true)));
  }

  card(one) {
    const seed = element("input", {inputmode: "numeric", size: 8, placeholder: "the file's"});
    const duration =
        element("input", {inputmode: "numeric", size: 6, placeholder: `${one.duration_s}`});
    const said = element("div", {role: "status"});
    const wanted = () => Object.fromEntries([
      ["seed", seed.value.trim()], ["duration_s", duration.value.trim()]
    ].filter(([, value]) => value !== ""));
    const attempt = async (act) => {
      try {
        said.replaceChildren(await act());
      } catch (problem) {
        said.replaceChildren(element("p", {class: "notice bad"}, problem.message));
      }
    };
    const preview = () => attempt(async () => {
      const query = new URLSearchParams(wanted());
      const {code, said: words} =
          await slowly(() => ask(`${pathOf("experiments", one.id, "preview")}?${query}`));
      return element("pre", {tabindex: "0", class: code === 0 ? "" : "bad"}, words || "No faults.");
    });
    const order = () => ({experiment: one.id, ...wanted()});
    const start = () => attempt(async () => {
      const {number: job} =
          governed() ? await act({act: "ordered", ...order()}) : await post("/v1/jobs", order());
      await this.refresh();
      return element("p", {}, `Number ${job} in the queue above.`);
    });
    const plan = () => attempt(async () => {
      const {entry} = await act({act: "planned", ...order()});
      return element(
          "p", {}, `Plan ${entry} waits for its approvals: `,
          element("a", {href: "#/rules"}, "see the rules"));
    });
    const ask_first = element("button", {type: "button", onclick: plan}, "Ask for approval");
    const starting = may("operator") ?
        [
          element("button", {type: "button", class: "main", onclick: start}, "Start"),
          governed() ? ask_first : null
        ] :
        [element("span", {class: "quiet"}, "Operators start runs.")];
    const buttons = one.defect !== "" ?
        [element("p", {class: "notice bad"}, one.defect)] :
        [element(
            "div", {class: "row"}, element("label", {}, "Seed ", seed),
            element("label", {}, "Seconds ", duration),
            element("button", {type: "button", onclick: preview}, "Preview targets"), starting)];
    return element(
        "section", {class: "card"}, element("h3", {}, one.title),
        element("p", {class: "quiet"}, one.file), element("p", {}, one.description), buttons, said);
  }

  async refresh() {
    const {jobs} = await ask("/v1/jobs");
    if (!this.changed(jobs)) return;
    const rows = jobs.map(
        (job) =>
            [`${job.number}. ${job.title}`,
             job.state === "ended" ? `ended, exit code ${job.code}` : job.state,
             job.run === null ?
                 "–" :
                 element("a", {href: `#/run/${encodeURIComponent(job.run)}`}, "watch"),
             ["waiting", "running"].includes(job.state) && may("operator") ?
                 sure(
                     job.state === "waiting" ? "Take out" : "Stop", "Press again",
                     () => this.stop(job.number)) :
                 job.said === "" ? "" :
                                   element(
                                       "details", {}, element("summary", {}, "what it said"),
                                       element("pre", {tabindex: "0"}, job.said))]);
    this.jobs.replaceChildren(
        rows.length === 0 ?
            element("p", {class: "quiet"}, "Nothing waits. Runs go one after the other.") :
            table("Queue", ["run", "state", "records", "more"], rows));
  }
}

// ---- two runs side by side ----

const percent = (share) => typeof share === "number" ? `${(share * 100).toFixed(1)} %` : "–";
const FIGURES = [
  ["result", (run) => outcomeOf(run).word], ["asked for", (run) => number(run.requested)],
  ["paid", (run) => number(run.settled)],
  ["answered within a second", (run) => percent(run.availability)],
  ["p50 before the faults", (run) => milliseconds(run.p50_ms_undisturbed)],
  ["p99 before the faults", (run) => milliseconds(run.p99_ms_undisturbed)],
  ["p50 under faults", (run) => milliseconds(run.p50_ms_disturbed)],
  ["p99 under faults", (run) => milliseconds(run.p99_ms_disturbed)],
  ["faults proven", (run) => `${number(run.faults_proven)} of ${number(run.faults_requested)}`],
  ["took", (run) => run.took_s === null ? "–" : span(run.took_s * 1000)]
];

async function wholePicture(id) {
  for (;;) {
    const run = await ask(pathOf("runs", id));
    if (run.read.whole) return run;
    await new Promise((resolve) => setTimeout(resolve, 300));
  }
}

class CompareView {
  constructor(main, wanted) {
    this.body = element("div", {});
    this.wanted = wanted;
    main.replaceChildren(element("h1", {}, "Compare two runs"), this.body);
    this.load().catch(
        (problem) =>
            this.body.replaceChildren(element("p", {class: "notice bad"}, problem.message)));
  }

  close() { this.closed = true; }

  async load() {
    const runs = (await ask("/v1/runs")).runs.filter((run) => run.state === "finished");
    if (runs.length < 2) {
      this.body.replaceChildren(element("p", {}, "Two finished runs are needed."));
      return;
    }
    // Unless somebody chose: the newest one, and the one before it of the same experiment.
    const later = runs.find((run) => run.id === this.wanted[1]) ?? runs[0];
    const others = runs.filter((run) => run !== later);
    const earlier = others.find((run) => run.id === this.wanted[0]) ??
        others.find((run) => run.label === later.label) ?? others[0];
    const chosen = [earlier, later];
    const pick = (i, words) => {
      const select = element(
          "select", {},
          runs.map(
              (run) => element(
                  "option", {value: run.id, selected: run.id === chosen[i].id},
                  `${nameOf(run)}, ${wallTime(run.began)}`)));
      select.addEventListener("change", () => {
        const ids = chosen.map((run, at) => encodeURIComponent(at === i ? select.value : run.id));
        location.hash = `/compare/${ids.join("/")}`;
      });
      return element("label", {}, `${words} `, select);
    };
    const charts = element("div", {}, element("p", {class: "quiet"}, "Reading their records."));
    this.body.replaceChildren(
        element("div", {class: "row"}, pick(0, "A, blue line"), pick(1, "B, dashed")),
        table(
            "Figures", ["figure", "A", "B"], FIGURES.map((one) => [one[0], ...chosen.map(one[1])])),
        charts);
    const pictures = await Promise.all(chosen.map((run) => wholePicture(run.id)));
    if (this.closed) return;
    const chart = (words, value, options) =>
        [element("h2", {}, words),
         lineChart(
             words,
             pictures.map(
                 (picture, i) => ({dash: i === 0 ? [] : [6, 4], points: valuesOf(picture, value)})),
             {xWords: clock, ...options})];
    charts.replaceChildren(
        ...chart(
            "Payments at the node, a second",
            (bucket, run) => bucket[progressStep(run)] * 1000 / run.series.width_ms),
        ...chart("Answer, p99", (bucket) => bucket[P99], {yWords: span}));
  }
}

const valuesOf = (picture, value) => picture.series.buckets.map(
    (bucket, i) => [i * picture.series.width_ms, value(bucket, picture)]);

export {CompareView, milliseconds, number, percent, Polled, RunsView, WorkView};
