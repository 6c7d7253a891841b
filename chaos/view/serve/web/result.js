// What the page shows of a run that has ended: its first screen, the timeline of the
// operation that failed, and the verdict's details.
//
// Invariant: the result is never better than that of verdict.json. Hashes and addresses are
// shortened; the report and the records have them in full.
import {TERMS} from "../../../evidence/web/terms.js";

import {breakable, element, firstScreen, list, quiet, table} from "./dom.js";
import {plural, shortHashes, span, stepTime} from "./moment.js";
import {resultOf} from "./outcomes.js";

const STEPS_SHOWN = 40;

const section = (heading, lines) =>
    lines.length === 0 ? [] : [element("h2", {}, heading), list(lines.map(shortHashes))];

function timeline(run, steps) {
  if (steps.length === 0) return [];
  const rows = steps.slice(0, STEPS_SHOWN).map(({t_us, process, text}) => element(
      "li", {}, element("time", {}, stepTime(run, t_us)),
      element("span", {}, element("b", {}, process), breakable(` ${shortHashes(text)}`))));
  const more = steps.length > STEPS_SHOWN ? `, first ${STEPS_SHOWN} of ${steps.length} steps` : "";
  return [
    element("h2", {}, `Timeline of the first failure${more}`),
    element("ol", {class: "timeline"}, rows)
  ];
}

// `explained` has `first_screen`, and for those who may see a timeline also `story` and `reasons`.
function resultElements(run, verdict, explained) {
  const {level, word, screen, sentence, detail} = resultOf(run, verdict, explained?.first_screen);
  const remedies = new Set(explained?.reasons?.map((reason) => reason.remedy)
                               .filter((remedy) => remedy && !screen?.next.includes(remedy)));
  return [
    element(
        "section", {class: `tile result ${level}`}, element("h2", {}, word),
        screen ? firstScreen(screen) : element("p", {}, element("strong", {}, sentence)),
        element("span", {class: "detail"}, detail)),
    screen && verdict?.strength ? quiet(TERMS) : "",
    ...timeline(run, explained?.story ?? []), ...section("Further remedies", [...remedies])
  ];
}

// Verdicts of older rules have no claims.
function limitLine({text, claim, waived_by}) {
  return `${waived_by ? `Waived by ${waived_by}` : claim ?? "Limitation"}: ${text}`;
}

function coverageLines({chain, limits, ...coverage}) {
  const watched = coverage.watched_after_last_fault_ms;
  return [
    watched !== null && `Watched for ${span(watched)} after the last fault`,
    // A signing run has no chain.
    chain?.block_interval_ms > 0 && `One block every ${span(chain.block_interval_ms)}`,
    chain?.holds > 0 && `Mining paused ${plural(chain.holds, "time")}, for ${span(chain.held_ms)}`,
    ...limits.map(limitLine)
  ].filter(Boolean);
}

// A verdict of the first releases has no coverage, and one before rules 4 no strength.
function detailElements({invariants, reasons, coverage, rules, strength}) {
  const rows = invariants.filter((one) => !["pass", "not-exercised"].includes(one.status))
                   .map((one) => [one.id, one.status, shortHashes(one.note ?? "")]);
  return [
    ...section("Strength", strength ? [`The run ${strength.text}`] : []),
    ...section(`Coverage (rules version ${rules})`, coverage ? coverageLines(coverage) : []),
    rows.length > 0 ? table("Invariants not passed", ["Invariant", "Status", "Note"], rows) : "",
    ...section("Findings", reasons)
  ];
}

export {detailElements, resultElements};
