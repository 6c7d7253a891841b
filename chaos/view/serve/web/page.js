// Which page is shown: the part of the address behind #, so that each has a link of its own.
//
// Invariant: one view at a time; the one that goes stops its timers and its connection.
import {CompareView} from "./compare.js";
import {ExplorationView} from "./exploration.js";
import {RunsView, WorkView} from "./lists.js";
import {KeyView, known as rulesKnown, RulesView} from "./rules.js";
import {RunView} from "./run.js";
import {TrendsView} from "./trends.js";

const VIEWS = {
  runs: (main) => new RunsView(main),
  run: (main, [id]) => new RunView(main, id),
  exploration: (main, [id]) => new ExplorationView(main, id),
  work: (main) => new WorkView(main),
  compare: (main, ids) => new CompareView(main, ids),
  trends: (main, words) => new TrendsView(main, words),
  rules: (main) => new RulesView(main),
  key: (main) => new KeyView(main),
};

let shown = null;

async function show() {
  const [name, ...words] = location.hash.replace(/^#\//, "").split("/").map(decodeURIComponent);
  const known = Object.hasOwn(VIEWS, name) ? name : "runs";
  if (known !== "key") await rulesKnown();
  const main = document.getElementById("main");
  shown?.close();
  for (const link of document.querySelectorAll("nav a")) {
    if (link.getAttribute("href") === `#/${known}`)
      link.setAttribute("aria-current", "page");
    else
      link.removeAttribute("aria-current");
  }
  shown = VIEWS[known](main, words);
  document.title = `${main.querySelector("h1").textContent}: Quorum Roulette`;
}

window.addEventListener("hashchange", show);
show();
