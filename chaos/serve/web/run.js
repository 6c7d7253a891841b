// One run: the three answers, where its payments are, its figures against their stop lines, and its
// time, which can be gone back in.
//
// Invariant: what is shown is of one moment, and says which; while the server is silent no answer
// stays green. A page that looks back keeps listening, and says that it looks back.
import {drawRun} from "./chart.js";
import {ask, badge, element, pathOf, post, say, slowly, sure, table} from "./dom.js";
import {answersAt, clock, endAnswers, momentAt, plural, span} from "./moment.js";
import {governed, may, maySee} from "./rules.js";
import {act} from "./signing.js";

const QUESTIONS = {
  money: "Is money moving?",
  down: "Who is down?",
  go: "May I go on?"
};
const SIGNS = {
  good: "✓",
  care: "!",
  bad: "✕",
  unknown: "?",
  idle: "–"
};
const FLOW = [
  ["asked", "asked for"], ["accepted", "accepted"], ["signed", "signed"], ["sent", "at the node"],
  ["confirmed", "in a block"]
];
const SPANS = [["2 min", 120_000], ["15 min", 900_000], ["All", null]];
const ABSENCES_SHOWN = 30;
const READ_EVERY_MS = 500;
const METRICS = {
  error_rate: ["requests without an answer", (value) => `${(value * 100).toFixed(0)} %`],
  p99_ms: ["answer, p99", (value) => span(value)],
  open: ["payments without an answer", String]
};

// Nothing for a verdict of the first releases, which has no coverage.
function coverageOf({coverage, rules}) {
  if (!coverage) return [];
  const {chain, watched_after_last_fault_ms: watched} = coverage;
  const lines = [
    `${Object.keys(coverage.points_tested).length} points tested, ${
        Object.keys(coverage.points_observed).length} observed`,
    ...(watched === null ? [] : [`watched for ${watched} ms after the last fault`]),
    ...(chain.block_interval_ms === null ? [] : [`a block every ${chain.block_interval_ms} ms`]),
    `blocks held ${chain.holds} times, for ${chain.held_ms} ms in total`,
    ...coverage.limits.map((limit) => `limit: ${limit.text}`),
  ];
  return [
    element("h2", {}, `Coverage (rules ${rules})`),
    element("ul", {}, lines.map((line) => element("li", {}, line)))
  ];
}

class RunView {
  constructor(main, id) {
    this.id = id;
    this.run = null;
    this.verdict = undefined;  // not asked for yet; null: it cannot be read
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
      await new Promise((resolve) => setTimeout(resolve, READ_EVERY_MS));
    }
  }

  async read() {
    const {notice} = this.parts;
    try {
      this.run = await ask(pathOf("runs", this.id));
      this.heard_at = performance.now();
      if (this.failed) notice.hidden = true;
      this.failed = false;
    } catch (problem) {
      this.failed = true;
      notice.hidden = false;
      say(notice, problem.message);
    }
    if (!this.closed) this.show();
  }

  async end() {
    this.span_ms = null;
    if (this.run.state !== "finished") return;
    this.verdict = await ask(`${pathOf("runs", this.id)}/verdict`).catch(() => null);
    if (!this.closed) this.show();
  }

  // ---- the page ----

  build(main) {
    const part = (tag, attributes, ...children) => element(tag, attributes, ...children);
    const tiles = Object.fromEntries(Object.entries(QUESTIONS).map(
        ([name, question]) => [name, {
          box: part("section", {class: "tile unknown", "data-answer": name}),
          question,
          sign: part("span", {class: "sign", "aria-hidden": "true"}, "?"),
          word: part("strong", {"aria-live": "polite"}, "Unknown"),
          detail: part("span", {class: "detail"}, "reading")
        }]));
    for (const tile of Object.values(tiles))
      tile.box.append(
          part("h2", {}, tile.question), part("p", {}, tile.sign, tile.word), tile.detail);
    const canvas = part("canvas", {
      role: "img",
      "aria-label": "Payments, waiting times and every process over time; the tables say the same"
    });
    const slider = part(
        "input", {type: "range", min: 0, max: 1000, value: 1000, "aria-label": "Moment shown"});
    const now = part("button", {type: "button"}, "Now");
    const spans = SPANS.map(
        ([words, ms]) => part(
            "button", {
              type: "button",
              "aria-pressed": "false",
              onclick: () => {
                this.span_ms = ms;
                this.show();
              }
            },
            words));
    this.parts = {
      title: part("h1", {}, this.id),
      state: part("span", {class: "state"}),
      stop: part("span", {}),
      notice: part("p", {class: "notice", role: "status", hidden: true}),
      tiles,
      canvas,
      slider,
      now,
      spans,
      moment: part("output", {}),
      flow: part("ol", {class: "flow"}),
      limits: part("ul", {class: "limits"}),
      absences: part("div", {}),
      downloads: part("div", {class: "row"}),
      verdict: part("div", {})
    };
    const {parts} = this;
    main.replaceChildren(
        part("div", {class: "head"}, parts.title, parts.state, parts.stop), parts.notice,
        part(
            "div", {class: "tiles"},
            Object.values(tiles).map((tile) => tile.box)),
        part(
            "div", {class: "row time"}, slider, parts.moment, now,
            part("span", {class: "spans"}, spans)),
        part("h2", {class: "quiet"}, "Payments, from asked for to confirmed"), parts.flow, canvas,
        parts.limits, parts.verdict, parts.downloads, parts.absences);
    slider.addEventListener(
        "input", () => this.go_to(Number(slider.value) / 1000 * this.run.now_ms));
    now.addEventListener("click", () => {
      this.cursor = null;
      this.show();
    });
    canvas.addEventListener("pointerdown", (event) => {
      canvas.setPointerCapture(event.pointerId);
      this.point(event);
    });
    canvas.addEventListener("pointermove", (event) => event.buttons > 0 && this.point(event));
    parts.stop.append(sure("Stop this run", "Press again to stop it", async (button) => {
      button.disabled = true;
      const stopped = governed() ? act({act: "stopped", run: this.id}) :
                                   post(`${pathOf("runs", this.id)}/stop`);
      await stopped.catch((problem) => {
        button.disabled = false;
        parts.notice.hidden = false;
        say(parts.notice, problem.message);
      });
    }));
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
    if (run === null) {
      if (silent_ms > 3000)
        for (const tile of Object.values(parts.tiles))
          say(tile.detail, `no word from the server since ${span(silent_ms)}`);
      return;
    }
    const live = run.state === "live", back = this.cursor !== null;
    const ms = this.cursor ?? (live ? run.now_ms : run.last_ms);
    const answers = !live && !back && run.read.whole ?
        endAnswers(run, this.verdict) :
        answersAt(run, ms, {live: live && !back, silent_ms: live ? silent_ms : 0});
    for (const [name, {level, word, detail}] of Object.entries(answers))
      this.answer(parts.tiles[name], level, word, detail);
    // A hidden tab is not kept up to date, so its title gives no answer.
    const sign = live && document.hidden ? "" : `${SIGNS[answers.money.level]} `;
    document.title = `${sign}${run.plan.title ?? run.id}`;
    this.show_head(live, silent_ms);
    this.show_time(ms, live, back);
    this.show_flow(momentAt(run, ms), live && !back);
    this.show_limits(live && !back);
    this.show_absences(ms);
    this.show_end();
    this.draw(ms);
  }

  answer(tile, level, word, detail) {
    tile.box.className = `tile ${level}`;
    say(tile.sign, SIGNS[level]);
    say(tile.word, word);
    say(tile.detail, detail);
  }

  show_head(live, silent_ms) {
    const {run, parts} = this;
    say(parts.title, run.plan.title || run.id);
    const lost = live && silent_ms > 3000;
    parts.state.replaceChildren(
        lost ? element("span", {class: "badge unknown"}, "connection lost") :
               badge({state: run.state, verdict: this.verdict?.verdict}));
    parts.stop.hidden = !live || !may("operator");
    const left = [];
    if (run.read.lines_skipped > 0)
      left.push(`${run.read.lines_skipped} records were too long to be read`);
    if (run.read.payments_not_followed > 0)
      left.push(`${run.read.payments_not_followed} payments were too many to be followed`);
    if (run.absences_left_out > 0)
      left.push(`the first ${run.absences_left_out} absences are not shown`);
    if (left.length > 0 && !this.failed) say(parts.notice, left.join("; "));
    if (left.length > 0) parts.notice.hidden = false;
  }

  show_time(ms, live, back) {
    const {run, parts} = this;
    if (document.activeElement !== parts.slider || !back)
      parts.slider.value = String(Math.round(ms / Math.max(1, run.now_ms) * 1000));
    const at = new Date(run.begin_unix_ms + ms).toLocaleTimeString();
    parts.slider.setAttribute("aria-valuetext", `${clock(ms)} into the run`);
    say(parts.moment,
        back ? `Looking back at ${clock(ms)} (${at})` :
            live ? `Now, ${clock(ms)} into the run` :
                   `The end, after ${clock(ms)}`);
    parts.moment.className = back ? "back" : "";
    parts.now.hidden = !back;
    say(parts.now, live ? "Back to now" : "To the end");
    parts.spans.forEach(
        (button, i) => button.setAttribute("aria-pressed", String(SPANS[i][1] === this.span_ms)));
  }

  // Between two steps stand the payments that wait there.
  show_flow(at, now) {
    const {run, parts} = this;
    const rows = FLOW.filter(([name]) => run.plan.steps.includes(name));
    let before = null;
    parts.flow.replaceChildren(...rows.map(([name, words]) => {
      const count = at.totals[name];
      const waits = before === null || count === null ?
          0 :
          Math.max(0, before - count - (name === "accepted" ? at.totals.refused : 0));
      before = count;
      const oldest = now && name === "accepted" ? run.unanswered.oldest_ms :
          now && name === "sent"                ? run.unsent.oldest_ms :
                                                  null;
      const since = waits > 0 && oldest !== null && run.now_ms - oldest > 1000 ?
          `, ${span(run.now_ms - oldest)}` :
          "";
      return element(
          "li", {},
          waits > 0 ?
              element("span", {class: "waits"}, `${waits.toLocaleString("en")} waiting${since}`) :
              null,
          element("b", {}, count === null ? "not recorded" : count.toLocaleString("en")), words);
    }));
  }

  show_limits(now) {
    const {run, parts} = this;
    const {latency} = run;
    const rows = now ? run.stop.map((rule) => {
      const [words, written] = METRICS[rule.metric] ?? [rule.metric, String];
      const over = rule.value > rule.above;
      return element(
          "li", {class: over ? "over" : ""}, element("span", {}, words), element("meter", {
            min: 0,
            max: rule.above * 1.25,
            high: rule.above,
            value: Math.min(rule.value, rule.above * 1.25),
            "aria-label": words
          }),
          element("b", {}, written(rule.value)),
          ` stops above ${written(rule.above)}${over ? ": over" : ""}`);
    }) :
                       [];
    const usual = latency.undisturbed_p99_ms;
    if (now && usual !== null && latency.newest_p99_ms !== null)
      rows.push(element(
          "li", {}, element("span", {}, "answer, p99"),
          element("b", {}, span(latency.newest_p99_ms)), ` undisturbed ${span(usual)}`));
    parts.limits.replaceChildren(...rows);
  }

  show_absences(ms) {
    const {run, parts} = this;
    const past = run.absences.filter((one) => one[2] === "away" && one[3] <= ms);
    const key =
        `${past.length} ${past.at(-1)?.[4]} ${past.filter((one) => one[4] === null).length}`;
    if (key === this.absences_key) return;
    this.absences_key = key;
    const rows =
        past.slice(-ABSENCES_SHOWN)
            .reverse()
            .map(([, name, , from, to,
                   why]) => [name, clock(from), to === null ? "still" : span(to - from), why]);
    parts.absences.replaceChildren(
        rows.length === 0 ?
            element("p", {class: "quiet"}, "Nobody has been away so far.") :
            table(
                `Who was away: ${plural(past.length, "time", "times")}${
                    past.length > ABSENCES_SHOWN ? `, the last ${ABSENCES_SHOWN}` : ""}`,
                ["process", "from", "for", "why"], rows));
  }

  show_end() {
    const {parts, verdict} = this;
    if (!verdict || parts.downloads.childElementCount > 0) return;
    const failed =
        verdict.invariants.filter((one) => !["pass", "not-exercised"].includes(one.status));
    parts.verdict.replaceChildren(
        ...(verdict.reasons.length === 0 ?
                [] :
                [
                  element("h2", {}, "Reasons of the verdict"),
                  element("ul", {}, verdict.reasons.map((reason) => element("li", {}, reason)))
                ]),
        ...(failed.length === 0 ? [] : [
          table(
              "Invariants that did not hold, or were not shown", ["invariant", "status", "why"],
              failed.map((one) => [one.id, one.status, one.note ?? one.violations[0] ?? ""]))
        ]),
        ...coverageOf(verdict));
    if (maySee())
      for (const what of ["report", "bundle"]) parts.downloads.append(this.download(what));
  }

  download(what) {
    const path = `${pathOf("runs", this.id)}/${what}`;
    const button = element("button", {type: "button"}, `Download the ${what}`);
    button.addEventListener("click", async () => {
      button.disabled = true;
      say(button, `The ${what} is being made`);
      try {
        await slowly(() => post(path));
        location.assign(path);
      } catch (problem) {
        this.parts.notice.hidden = false;
        say(this.parts.notice, problem.message);
      }
      button.disabled = false;
      say(button, `Download the ${what}`);
    });
    return button;
  }

  draw(ms) {
    const {run, parts} = this;
    if (run.processes.length === 0 || parts.canvas.clientWidth === 0) return;
    const end = Math.max(run.now_ms, 1000);
    const length = this.span_ms === null ? end : Math.min(this.span_ms, end);
    const to = this.cursor === null ? end : Math.min(end, Math.max(length, ms + length / 2));
    this.place = drawRun(parts.canvas, run, {from: to - length, to, cursor: this.cursor});
  }
}

export {RunView};
