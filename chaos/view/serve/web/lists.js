// The list of all runs, and the page that starts one.
//
// Invariant: a list that could not be read again says since when it is old; it never looks fresh.
import {ask, badge, button, confirmed, element, failure, notify, pathOf, post, quiet, runAddress,
        slowly, stopConfirmed, table, wallTime} from "./dom.js";
import {number, span} from "./moment.js";
import {explorationOutcome, nameOf, whyOf} from "./outcomes.js";
import {governed, may} from "./rules.js";
import {act} from "./signing.js";

const AGAIN_MS = 2000;
const AS_STORED = "Results are listed as they were stored. Open a run to check its records again.";

// A page that asks again and again, and says when it could not.
class Polled {
  constructor(main, heading, subject = null) {
    this.subject = subject;  // for refresh(), which runs before a subclass's constructor does
    this.heading = element("h1", {}, heading);
    this.notice = element("p", {class: "notice bad", role: "status", hidden: true});
    this.body = element("div", {});
    main.replaceChildren(this.heading, this.notice, this.body);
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
      notify(this.notice, "");
    } catch (problem) {
      notify(this.notice, `${problem.message}. This list is ${span(Date.now() - this.heard)} old.`);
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

const linkTo = (run) => element("a", {href: runAddress(run.id)}, nameOf(run));

function explorationTable({explorations, left_out}) {
  if (explorations.length === 0) return [];
  const rows = explorations.map((one) => [
    element("a", {href: `#/exploration/${encodeURIComponent(one.id)}`}, one.title || one.id),
    badge(one, explorationOutcome), wallTime(one.changed_s * 1000), one.summary
  ]);
  return [
    table("Explorations", ["Exploration", "Result", "Updated", "Summary"], rows, {stacked: true}),
    left_out > 0 ? element("p", {}, `${left_out} older explorations are not shown.`) : ""
  ];
}

class RunsView extends Polled {
  constructor(main) { super(main, "Runs"); }

  async refresh() {
    const {runs, left_out} = await ask("/v1/runs");
    const explored = await ask("/v1/explorations");
    if (!this.changed([runs, explored])) return;
    this.body.replaceChildren(...explorationTable(explored));
    if (runs.length === 0) {
      if (explored.explorations.length > 0) return;
      this.body.append(element(
          "p", {}, "There are no runs yet. ", element("a", {href: "#/work"}, "Start one"), "."));
      return;
    }
    const rows = runs.map(
        (run) =>
            [linkTo(run), badge(run), wallTime(run.began), number(run.settled),
             run.verdict ? `${run.faults_proven} of ${run.faults_requested}` : "–",
             span(run.p99_ms_disturbed), whyOf(run)]);
    this.body.append(
        table(
            "Newest first",
            ["Run", "Result", "Started", "Completed", "Faults confirmed", "p99 with faults",
             "Reason"], rows, {stacked: true}),
        left_out > 0 ? element("p", {}, `${left_out} older runs are not shown.`) : "",
        quiet(AS_STORED));
  }
}

class WorkView extends Polled {
  constructor(main) {
    super(main, "Start a run");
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

  async stop(job) {
    const sure = job.state === "running" ? stopConfirmed(job.title) :
        confirmed(`Remove "${job.title}" from the queue?`, "It has not started yet.", "Remove it");
    if (!await sure) return;
    await (governed() ? act({act: "stopped", job: job.number}) :
                        ask(pathOf("jobs", job.number), {method: "DELETE"}))
        .catch((problem) => this.jobs.append(failure(problem.message)));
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
        element("h2", {}, "Your experiments"),
        own.length > 0 ? element("div", {class: "cards"}, own) :
                         quiet(`None in ${own_folder}. Create one: roulette init mine.yaml`),
        element("h2", {}, "Built-in experiments"), element("div", {class: "cards"}, group(true)));
  }

  card(one) {
    const seed = element("input", {inputmode: "numeric", size: 8, placeholder: "default"});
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
        said.replaceChildren(failure(problem.message));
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
      this.started = {job, said};
      this.known = null;  // the queue may have shown it already
      return element("p", {}, `Queued as number ${job}. The run opens when it starts.`);
    });
    const plan = () => attempt(async () => {
      const {entry} = await act({act: "planned", ...order()});
      return element(
          "p", {}, `Plan ${entry} needs approval: `,
          element("a", {href: "#/rules"}, "see Governance"));
    });
    const request = governed() ? button("Request approval", plan) : null;
    const starting = may("operator") ?
        [button("Start", start, {class: "main"}), request] :
        [element("span", {class: "quiet"}, "Only operators can start runs.")];
    const controls = element(
        "div", {class: "row"}, element("label", {}, "Seed ", seed),
        element("label", {}, "Seconds ", duration), button("Preview faults", preview), starting);
    return element(
        "section", {class: "card"}, element("h3", {}, one.title), quiet(one.file),
        element("p", {}, one.description),
        one.defect === "" ? controls : failure(one.defect), said);
  }

  async refresh() {
    const {jobs} = await ask("/v1/jobs");
    if (this.closed || !this.changed(jobs)) return;
    const mine = jobs.find((job) => job.number === this.started?.job);
    if (mine?.run) return location.assign(runAddress(mine.run));
    if (mine?.state === "ended")
      this.started.said.replaceChildren(failure(`The run did not start. ${mine.said}`));
    const rows = jobs.map((job) => [
      `${job.number}. ${job.title}`,
      job.state === "ended" ? `ended, exit code ${job.code}` : job.state,
      job.run === null ? "–" : element("a", {href: runAddress(job.run)}, "Open"), this.action(job)
    ]);
    this.jobs.replaceChildren(
        rows.length === 0 ? quiet("The queue is empty. Runs start one at a time.") :
                            table("Queue", ["Run", "State", "Page", "More"], rows));
  }

  action(job) {
    const words = {waiting: "Remove", running: "Stop"}[job.state];
    if (words && may("operator")) return button(words, () => this.stop(job), {class: "grave"});
    const output = element("pre", {tabindex: "0"}, job.said);
    return job.said === "" ? "" : element("details", {}, element("summary", {}, "Output"), output);
  }
}

export {AS_STORED, Polled, RunsView, WorkView};
