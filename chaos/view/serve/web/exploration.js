// One exploration: its result, the table of its parts, its findings, its grid and its runs.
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

const UNCHECKED = "This page shows the results that the exploration stored. To check them again, " +
    "run roulette bundle on its folder, and then roulette verify.";

const runLink = (id, words) => id ? element("a", {href: runAddress(id)}, words) : null;

function progressOf({state, cells = []}) {
  const planned = cells.filter(({tier}) => tier !== "search");
  if (state !== "live" || planned.length === 0) return null;
  const value = planned.filter(({status_id}) => status_id !== "not-run").length;
  return element("progress", {value, max: planned.length, "aria-label": "Faults tried"});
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

function squareButton({cells}, row, square, hasCount = false) {
  if (square === undefined) return null;
  const {level, sign} = LOOKS[square.status_id], place = `${row}, ${square.column}`;
  const label = `${place}: ${square.count} ${square.status}`;
  return button(hasCount ? `${sign} ${square.count}` : sign,
                () => showCells(place, square.cells.map((i) => cells[i])),
                {class: `square ${level}`, title: label, "aria-label": label});
}

function squaresOf(exploration, columns, name, squares, hasCount = false) {
  const inColumn = (column) => squareButton(
      exploration, name, squares.find((one) => one.column === column), hasCount);
  return [breakable(name), ...columns.map(inColumn)];
}

const squareList = (items) =>
    element("ul", {class: "squares"}, items.map((item) => element("li", {}, item)));

function partElements(exploration) {
  const {columns, rows, note} = exploration.parts;
  if (columns.length === 0) return [];
  const parts = table(
      "Parts and kinds of failure", ["Target", ...columns],
      rows.map(({name, squares}) => squaresOf(exploration, columns, name, squares, true)));
  parts.classList.add("grid", "parts");
  const legend = exploration.legend.filter(({cells}) => cells > 0).map(
      ({status, status_id, meaning}) => [
        element("span", {class: `square ${LOOKS[status_id].level}`}, LOOKS[status_id].sign),
        element("span", {}, element("b", {}, status), `: ${meaning}`)
      ]);
  const help = "An empty square has no cell. Select another to see its cells.";
  return [parts, quiet(`${note} ${help}`), squareList(legend)];
}

function gridElements(exploration) {
  const {cells, columns, rows, without_point, grid_note} = exploration;
  if (cells.length === 0) return [];
  const grid = table(
      "Points and faults", ["Point", ...columns.map((column) => element("span", {}, column))],
      rows.map(({point, squares}) => squaresOf(exploration, columns, point, squares)));
  grid.classList.add("grid");
  return [
    element("h2", {}, "Each point and fault"), quiet(grid_note), rows.length === 0 ? "" : grid,
    ...without_point.flatMap(({point, squares}) => [
      element("h3", {}, point),
      squareList(squares.map((one) => [squareButton(exploration, point, one), one.column]))
    ])
  ];
}

function runRow({cells}, {id, state, purpose, cell_indexes, verdict, summary, took_s}, index) {
  const name = `Run ${index + 1}`, count = String(cell_indexes.length);
  const showOwn = () => showCells(name, cell_indexes.map((i) => cells[i]));
  return [
    runLink(id, name) ?? name, badge({state, verdict}), purpose,
    count === "0" ? count : button(count, showOwn, {"aria-label": `${name}: ${count} cells`}),
    state === "live" ? "" : span(took_s * 1000), prose(summary)
  ];
}

function runsTable(exploration) {
  const rows = exploration.runs.map((run, i) => runRow(exploration, run, i));
  const heads = ["Run", "Result", "Purpose", "Cells", "Duration", "Summary"];
  return rows.length === 0 ? [] : [table("Runs, in order", heads, rows, {stacked: true})];
}

const titledList = (title, items) =>
    items.length === 0 ? [] : [element("h2", {}, title), list(items.map(prose))];

function detailsOf(exploration) {
  const {id, findings, undecided, not_covered, strength} = exploration;
  const report = element("a", {href: pathOf("explorations", id, "report")}, "Download the report");
  return [
    ...partElements(exploration), ...findings.map(findingCard),
    ...titledList("Undecided cells", undecided), ...titledList("What was not covered", not_covered),
    ...gridElements(exploration), ...runsTable(exploration),
    strength ? quiet(prose(`All runs together: ${strength}`)) : "", quiet(UNCHECKED),
    maySee() ? element("p", {}, report) : ""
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
        ...(exploration.state === "unreadable" ? [] : detailsOf(exploration)));
  }
}

export {ExplorationView};
