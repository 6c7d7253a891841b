// One run: its state now or its result, the progress of its operations, its metrics against their
// stop thresholds, and a slider to look back in time.
//
// Invariant: what is shown is of one moment, and says which; while the server is silent no answer
// stays green. A page that looks back keeps listening, and says that it looks back.
import {drawRun} from "./chart.js";
import {ask, badge, button, element, firstScreen, notify, pathOf, post, say, sleep, slowly,
        stopConfirmed, table, visible} from "./dom.js";
import {absencesOf, answersAt, capital, clock, loadStart, momentAt, number, scheduleSentence,
        span} from "./moment.js";
import {outcomeOf, resultOf} from "./outcomes.js";
import {detailElements, resultElements} from "./result.js";
import {governed, may, maySee} from "./rules.js";
import {act} from "./signing.js";

const QUESTIONS = {
  money: ({operations}) => `Are ${operations} going through?`,
  down: () => "What is down?",
  go: () => "Is it safe to continue?"
};
const SIGNS = {good: "✓", care: "!", bad: "✕", unknown: "?", idle: "–"};
const STEP_LABELS = {asked: "requested", sent: "broadcast"};  // other steps go by their names
const SPANS = [["2 min", 120_000], ["15 min", 900_000], ["All", null]];
const ABSENCES_SHOWN = 30;
const READ_EVERY_MS = 500;
const METRICS = {
  error_rate: ["Error rate", (value) => `${(value * 100).toFixed(0)} %`],
  p99_ms: ["p99 latency", span],
  open: ["Unanswered requests", String]
};

// What the server's limits have left out of a run.
function leftOut(run) {
  if (run === null) return "";
  const {lines_skipped, payments_not_followed} = run.read;
  return [
    [lines_skipped, "Records too long to read"],
    [payments_not_followed, `${capital(run.plan.labels.operations)} too many to track`],
    [run.absences_left_out, "Early outages not shown"]
  ].filter(([count]) => count > 0).map(([count, words]) => `${words}: ${count}`).join("; ");
}

function tileOf(name) {
  const question = element("h2"), detail = element("span", {class: "detail"}, "loading");
  const sign = element("span", {class: "sign", "aria-hidden": "true"}, "?");
  const word = element("strong", {"aria-live": "polite"}, "Unknown");
  const box = element(
      "section", {class: "tile unknown", "data-answer": name}, question,
      element("p", {}, sign, word), detail);
  return {name, box, question, sign, word, detail};
}

function meterOf({metric, value, above}) {
  const [words, written] = METRICS[metric] ?? [metric, String];
  const max = above * 1.25, shown = Math.min(value, max), over = value > above;
  return element(
      "li", {class: over ? "over" : ""}, element("span", {}, words),
      element("meter", {min: 0, max, high: above, value: shown, "aria-label": words}),
      element("b", {}, written(value)),
      ` the run stops above ${written(above)}${over ? ": exceeded" : ""}`);
}

class RunView {
  constructor(main, id) {
    this.id = id;
    this.run = null;
    this.problem = "";  // of the last request for the run
    this.refusal = "";  // of the last thing that the user asked for
    this.result = undefined;  // "pass", "fail" or "inconclusive", once it is known
    this.cursor = null;  // null: now, or the end
    this.span_ms = SPANS[0][1];
    this.heard_at = performance.now();
    this.build(main);
    this.listen();
    this.timer = setInterval(() => this.show(), 500);
    this.redraw = () => this.show();
    window.addEventListener("resize", this.redraw);
    document.addEventListener("visibilitychange", this.redraw);
  }

  close() {
    clearInterval(this.timer);
    window.removeEventListener("resize", this.redraw);
    document.removeEventListener("visibilitychange", this.redraw);
    this.closed = true;
  }

  // ---- listening ----

  // Short requests instead of the event stream: a browser has six connections to a server for all
  // its tabs, and six open streams would leave none for the lever.
  async listen() {
    while (!this.closed) {
      if (!document.hidden) await this.read();
      if (this.run !== null && this.run.state !== "live" && this.run.read.whole) return this.end();
      await sleep(READ_EVERY_MS);
    }
  }

  async read() {
    try {
      this.run = await ask(pathOf("runs", this.id));
      this.heard_at = performance.now();
      this.problem = "";
    } catch (problem) {
      this.problem = problem.message;
    }
    if (!this.closed) this.show();
  }

  async end() {
    const {run, parts} = this, path = pathOf("runs", this.id);
    this.span_ms = null;
    parts.time.after(parts.answers);  // they appear when the slider moves, and must not shift it
    parts.result.replaceChildren(...resultElements(run));
    if (run.state !== "finished") return;
    const verdict = await ask(`${path}/verdict`).catch(() => null);
    this.show_result(verdict);
    if (verdict === null) return;
    parts.details.replaceChildren(element(
        "details", {}, element("summary", {}, "Strength, coverage and findings"),
        detailElements(verdict)));
    if (maySee()) parts.downloads.append(this.download("report"), this.download("bundle"));
    const what = maySee() && verdict.verdict !== "pass" ? "explanation" : "first-screen";
    let explained = {};
    await this.attempt(async () => explained = await slowly(() => ask(`${path}/${what}`)));
    this.show_result(verdict, {first_screen: null, ...explained});
  }

  show_result(verdict, explained) {
    const {level, screen} = resultOf(this.run, verdict, explained?.first_screen);
    this.result = level === "unknown" ? undefined : screen?.result ?? verdict.verdict;
    this.parts.result.replaceChildren(...resultElements(this.run, verdict, explained));
    if (!this.closed) this.show();
  }

  async attempt(request) {
    this.refusal = "";
    await request().catch((problem) => this.refusal = problem.message);
  }

  async stop() {
    if (!await stopConfirmed(this.parts.title.textContent)) return;
    const path = `${pathOf("runs", this.id)}/stop`;
    await this.attempt(() => governed() ? act({act: "stopped", run: this.id}) : post(path));
    this.parts.stop.disabled = this.refusal === "";
  }

  // ---- the page ----

  build(main) {
    const tiles = Object.keys(QUESTIONS).map(tileOf);
    const canvas = element("canvas", {
      role: "img",
      "aria-label": "Throughput, latency and every process over time; the tables have the same data"
    });
    const slider = element(
        "input", {type: "range", min: 0, max: 1000, value: 1000, "aria-label": "Moment shown"});
    const moment = element("output"), now = button("Now", () => this.go_to(Infinity));
    const spans = SPANS.map(([words, ms]) => button(words, () => {
      this.span_ms = ms;
      this.show();
    }));
    const parts = this.parts = {
      tiles, canvas, slider, moment, now, spans,
      title: element("h1", {}, this.id),
      state: element("span", {class: "state"}),
      stop: button("Stop this run", () => this.stop(), {class: "grave", hidden: true}),
      notice: element("p", {class: "notice", role: "status", hidden: true}),
      result: element("div"),
      answers: element("div", {class: "tiles"}, tiles.map((tile) => tile.box)),
      schedule: element("p", {class: "schedule", hidden: true}),
      so_far: element("section", {class: "tile so-far idle", hidden: true}),
      time: element(
          "div", {class: "row time"}, slider, moment, now,
          element("span", {class: "spans"}, spans)),
      flow_title: element("h2"),
      flow: element("ol", {class: "flow"}),
      limits: element("ul", {class: "limits"}),
      absences: element("div"),
      downloads: element("p", {class: "row"}),
      details: element("div")
    };
    main.replaceChildren(
        element("div", {class: "head"}, parts.title, parts.state, parts.stop), parts.notice,
        parts.result, parts.answers, parts.schedule, parts.so_far, parts.time, parts.flow_title,
        parts.flow, canvas, parts.limits, parts.absences, parts.downloads, parts.details);
    slider.addEventListener(
        "input", () => this.go_to(Number(slider.value) / 1000 * this.run.now_ms));
    canvas.addEventListener("pointerdown", (event) => {
      canvas.setPointerCapture(event.pointerId);
      this.point(event);
    });
    canvas.addEventListener("pointermove", (event) => event.buttons > 0 && this.point(event));
  }

  point(event) {
    if (this.place === undefined) return;
    this.go_to(this.place(event.clientX - this.parts.canvas.getBoundingClientRect().left));
  }

  go_to(ms) {
    this.cursor = ms >= this.run.now_ms - 500 ? null : ms;
    this.show();
  }

  // ---- what is shown ----

  show() {
    const {run, parts} = this;
    const silent_ms = performance.now() - this.heard_at;
    notify(parts.notice, [this.problem, this.refusal, leftOut(run)].filter(Boolean).join("; "));
    if (run === null) return;
    const live = run.state === "live", back = this.cursor !== null;
    const ms = this.cursor ?? (live ? run.now_ms : run.last_ms);
    const ended = !live && run.read.whole;
    const answers = answersAt(run, ms, {live: !back && !ended, silent_ms: live ? silent_ms : 0});
    parts.answers.hidden = ended && !back;
    for (const tile of parts.tiles) this.answer(tile, answers[tile.name]);
    notify(parts.schedule, silent_ms > 3000 ? "" : scheduleSentence(run));
    const outcome = {state: run.state, verdict: this.result, checked: true};
    const sign = live ? SIGNS[answers.money.level] : outcomeOf(outcome).sign;
    // A hidden tab is not kept up to date, so its title gives no answer.
    document.title =
        visible(`${live && document.hidden ? "" : `${sign} `}${run.plan.title ?? run.id}`);
    this.show_head(outcome, live, silent_ms);
    this.show_so_far(live && silent_ms <= 3000 ? run.first_screen : null);
    this.show_time(ms, live, back);
    this.show_flow(momentAt(run, ms), live && !back);
    this.show_limits(live && !back);
    this.show_absences(ms);
    this.draw(ms);
  }

  answer(tile, {level, word, detail}) {
    say(tile.question, QUESTIONS[tile.name](this.run.plan.labels));
    tile.box.className = `tile ${level}`;
    say(tile.sign, SIGNS[level]);
    say(tile.word, word);
    say(tile.detail, detail);
  }

  show_head(outcome, live, silent_ms) {
    const {run, parts} = this;
    say(parts.title, run.plan.title || run.id);
    const lost = live && silent_ms > 3000;
    parts.state.replaceChildren(
        lost ? element("span", {class: "badge unknown"}, "connection lost") : badge(outcome));
    parts.stop.hidden = !live || !may("operator");
  }

  show_so_far(screen) {
    const {so_far} = this.parts, key = JSON.stringify(screen);
    if (key === this.so_far_key) return;
    this.so_far_key = key;
    so_far.hidden = !screen;
    if (screen) so_far.replaceChildren(element("h2", {}, "No verdict yet"), firstScreen(screen));
  }

  show_time(ms, live, back) {
    const {run, parts} = this;
    if (document.activeElement !== parts.slider || !back)
      parts.slider.value = String(Math.round(ms / Math.max(1, run.now_ms) * 1000));
    const at = new Date(run.begin_unix_ms + ms).toLocaleTimeString();
    const time = clock(ms - loadStart(run)), latest = live ? "Now" : "End";
    parts.slider.setAttribute("aria-valuetext", `${time} after the start of the load`);
    say(parts.moment, back ? `Looking back at ${time} (${at})` : `${latest}: ${time}`);
    parts.moment.className = back ? "back" : "";
    parts.now.hidden = !back;
    say(parts.now, live ? "Back to now" : "Back to the end");
    parts.spans.forEach(
        (one, i) => one.setAttribute("aria-pressed", String(SPANS[i][1] === this.span_ms)));
  }

  // Between two steps stand the payments that wait there.
  show_flow(at, now) {
    const {run, parts} = this;
    const oldest = {accepted: run.unanswered.oldest_ms, sent: run.unsent.oldest_ms};
    say(parts.flow_title, capital(run.plan.labels.operations));
    parts.flow.replaceChildren(...run.plan.steps.map((name, i) => {
      const count = at.totals[name], before = at.totals[run.plan.steps[i - 1]] ?? 0;
      const refused = name === "accepted" ? at.totals.refused : 0;
      const waits = count === null ? 0 : before - count - refused;
      const waited_ms = now ? run.now_ms - (oldest[name] ?? run.now_ms) : 0;
      const since = waited_ms > 1000 ? `, up to ${span(waited_ms)}` : "";
      return element(
          "li", {},
          waits > 0 ? element("span", {class: "waits"}, `${number(waits)} waiting${since}`) : null,
          element("b", {}, count === null ? "not recorded" : number(count)),
          STEP_LABELS[name] ?? name);
    }));
  }

  show_limits(now) {
    const {run, parts} = this;
    const {latency} = run;
    const rows = now ? run.stop.map(meterOf) : [];
    const usual = latency.undisturbed_p99_ms;
    if (now && usual !== null && latency.newest_p99_ms !== null)
      rows.push(element(
          "li", {}, element("span", {}, "p99 latency"),
          element("b", {}, span(latency.newest_p99_ms)), ` baseline ${span(usual)}`));
    parts.limits.replaceChildren(...rows);
  }

  show_absences(ms) {
    const {run, parts} = this;
    const past = absencesOf(run).filter((one) => one.standing === "away" && one.from <= ms);
    const rows = past.slice(-ABSENCES_SHOWN).reverse().map(({name, from, to, planned, why}) => [
      name, clock(from - loadStart(run)), to === null ? "ongoing" : span(to - from),
      `${planned ? "Planned" : "Not planned"}: ${why}`
    ]);
    const part = past.length > rows.length ? `the last ${rows.length} of ` : "";
    const caption = `Outages: ${part}${past.length}`;
    const key = JSON.stringify([caption, rows]);
    if (key === this.absences_key) return;
    this.absences_key = key;
    parts.absences.replaceChildren(
        rows.length === 0 ? "" : table(caption, ["Process", "Start", "Duration", "Cause"], rows));
  }

  download(what) {
    const path = `${pathOf("runs", this.id)}/${what}`;
    return button(`Download the ${what}`, async ({target}) => {
      target.disabled = true;
      say(target, `Creating the ${what}`);
      await this.attempt(() => slowly(() => post(path)).then(() => location.assign(path)));
      target.disabled = false;
      say(target, `Download the ${what}`);
    });
  }

  draw(ms) {
    const {run, parts} = this;
    if (parts.canvas.clientWidth === 0) return;
    const end = Math.max(run.now_ms, 1000);
    const length = this.span_ms === null ? end : Math.min(this.span_ms, end);
    const to = this.cursor === null ? end : Math.min(end, Math.max(length, ms + length / 2));
    this.place = drawRun(parts.canvas, run, {from: to - length, to, cursor: this.cursor});
  }
}

export {RunView};
