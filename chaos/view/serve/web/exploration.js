// One exploration: its result, its findings, the grid of points and faults, and its runs.
//
// Invariant: the sentences and the grid are the server's, which the terminal and the report share.
// The page follows explore.json, which changes after each run.
import {ask, badge, breakable, button, element, firstScreen, list, pathOf, prose, quiet, runAddress,
        say, table} from "./dom.js";
import {Polled} from "./lists.js";
import {span} from "./moment.js";
import {explorationOutcome, openingOf} from "./outcomes.js";
import {maySee} from "./rules.js";

// By `status_id`. A `status` is the text that the page shows.
const LOOKS = {
  "exercised": {level: "good", sign: "✓"},
  "not-run": {level: "idle", sign: "–"},
  "unreachable": {level: "care", sign: "○"},
  "unproven": {level: "care", sign: "?"},
  "suspected": {level: "bad", sign: "!"},
  "failed": {level: "bad", sign: "✕"}
};

// A first screen with a verdict says itself what a cell is.
const hasVerdict = ({state, verdict}) => state === "finished" || verdict === "fail";
const CELL = "A cell is one fault at one point. ";
const TERMS = "A cell has held if the system survived its fault.";
const UNCHECKED = "This page shows the results that the exploration stored. To check them again, " +
    "run roulette bundle on its folder, and then roulette verify.";

const runLink = (id, words) => id ? element("a", {href: runAddress(id)}, words) : null;

function progressOf({state, cells = []}) {
  if (state !== "live" || cells.length === 0) return null;
  const value = cells.filter(({status_id}) => status_id !== "not-run").length;
  return element("progress", {value, max: cells.length, "aria-label": "Faults tried"});
}

// One that cannot be read has no first screen. `latest` is the element for its latest fault.
function resultTile(exploration, latest) {
  const outcome = explorationOutcome(exploration);
  const {first_screen, summary, current_run} = exploration;
  return element(
      "section", {class: `tile result ${outcome.level}`}, element("h2", {}, openingOf(outcome)),
      first_screen ? firstScreen(first_screen) : element("p", {}, element("strong", {}, summary)),
      progressOf(exploration),
      element("span", {class: "detail"}, latest, runLink(current_run, "Watch the current run")));
}

// A run tries many cells, and only its own records say which one it has reached.
async function latestFault({current_run}) {
  const run = current_run ? await ask(pathOf("runs", current_run)).catch(() => null) : null;
  return run?.read.whole && run.schedule?.last ? `Latest fault: ${run.schedule.last}. ` : "";
}

function findingCard({name, text, cause, faults, remedy, command, run}, index) {
  return element(
      "section", {class: "card finding"}, element("h3", {}, `Finding ${index + 1}: ${name}`),
      element("p", {}, prose(text)), element("p", {}, cause), list(faults.map(prose)),
      remedy ? element("p", {}, element("b", {}, "To fix it: "), prose(remedy)) : null,
      command ? element("pre", {tabindex: "0"}, command) : null,
      element("p", {}, runLink(run, "Open its run and timeline")));
}

function showCells(heading, cells) {
  const lines = cells.map(({sentence, status, status_id, reason, run}) => element(
      "p", {}, element("span", {class: `badge ${LOOKS[status_id].level}`}, status), " ",
      prose(sentence), element("br"), element("span", {class: "quiet"}, prose(reason)), " ",
      runLink(run, "Open its run")));
  const dialog = element(
      "dialog", {"aria-label": heading}, element("h2", {}, heading), lines,
      element("form", {method: "dialog"}, element("button", {autofocus: true}, "Close")));
  const remove = () => dialog.remove();
  dialog.addEventListener("close", remove);
  window.addEventListener("hashchange", remove, {once: true});
  document.body.append(dialog);
  dialog.showModal();
}

function squareButton({cells}, point, square) {
  if (square === undefined) return null;
  const {level, sign} = LOOKS[square.status_id], place = `${point}, ${square.column}`;
  const label = `${place}: ${square.status}`;
  return button(sign, () => showCells(place, square.cells.map((i) => cells[i])),
                {class: `square ${level}`, title: label, "aria-label": label});
}

function gridTable(exploration) {
  const {columns, rows} = exploration;
  if (rows.length === 0) return [];
  const heads = columns.map((column) => element("span", {}, column));
  const line = ({point, squares}) => [
    breakable(point),
    ...columns.map(
        (column) => squareButton(exploration, point, squares.find((one) => one.column === column)))
  ];
  const grid = table("Points and faults", ["Point", ...heads], rows.map(line));
  grid.classList.add("grid");
  return [grid];
}

function gridElements(exploration) {
  if (exploration.cells.length === 0) return [];
  const squares = (items) =>
      element("ul", {class: "squares"}, items.map((item) => element("li", {}, item)));
  const legend = exploration.legend.filter(({cells}) => cells > 0).map(
      ({status, status_id, meaning, cells}) => [
        element("span", {class: `square ${LOOKS[status_id].level}`}, LOOKS[status_id].sign),
        element("span", {}, element("b", {}, `${cells} ${status}`), `: ${meaning}`)
      ]);
  return [
    element("h2", {}, "What was tried"),
    quiet(`${hasVerdict(exploration) ? "" : CELL}Select a square to see its cells and their runs.`),
    squares(legend), ...gridTable(exploration),
    ...exploration.without_point.flatMap((row) => [
      element("h3", {}, row.point),
      squares(row.squares.map((one) => [squareButton(exploration, row.point, one), one.column]))
    ])
  ];
}

function runsTable(exploration) {
  const rows = exploration.runs.map(({id, state, purpose, cells, verdict, summary, took_s}, i) => [
    runLink(id, `Run ${i + 1}`) ?? `Run ${i + 1}`, badge({state, verdict}), purpose, String(cells),
    span(took_s * 1000), prose(summary)
  ]);
  const heads = ["Run", "Result", "Purpose", "Cells", "Duration", "Summary"];
  return rows.length === 0 ? [] : [table("Runs, in order", heads, rows, {stacked: true})];
}

function detailsOf(exploration) {
  const {id, findings, not_covered} = exploration;
  const report = element("a", {href: pathOf("explorations", id, "report")}, "Download the report");
  return [
    ...findings.map(findingCard), ...gridElements(exploration),
    ...(not_covered.length === 0 ?
            [] :
            [element("h2", {}, "What was not covered"), list(not_covered.map(prose))]),
    ...runsTable(exploration), quiet(UNCHECKED), maySee() ? element("p", {}, report) : ""
  ];
}

class ExplorationView extends Polled {
  constructor(main, id) {
    super(main, id, id);
  }

  async refresh() {
    const exploration = await ask(pathOf("explorations", this.subject));
    this.latest ??= element("span");
    say(this.latest, await latestFault(exploration));
    if (!this.changed(exploration)) return;
    say(this.heading, exploration.title || exploration.id);
    this.body.replaceChildren(
        resultTile(exploration, this.latest),
        hasVerdict(exploration) ? quiet(TERMS) : "",
        ...(exploration.state === "unreadable" ? [] : detailsOf(exploration)));
  }
}

export {ExplorationView};
