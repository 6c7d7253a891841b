// The page of a report, from report.json: sections in the order in which an auditor asks.
//
// Invariant: every text that comes from the run is escaped; a section without facts says so and
// names the command that makes them. Nothing is rounded into looking better than it is. All that is
// particular to the system under test comes from `data.labels`.
import {splitAtDots, TERMS} from "./terms.js";

const STATUS_SIGNS = {"pass": "✔", "fail": "✖", "inconclusive": "?", "not-exercised": "–"};

const escape = (value) => String(value ?? "").replaceAll("&", "&amp;").replaceAll("<", "&lt;")
    .replaceAll(">", "&gt;").replaceAll('"', "&quot;");
const code = (value) => value === "" || value == null ? "" : `<code>${escape(value)}</code>`;
const list = (items) => items.length === 0 ? "" :
    `<ul>${items.map((item) => `<li>${withCode(item)}</li>`).join("")}</ul>`;
const figures = (value, digits = 1) => value == null ? "–" : Number(value).toFixed(digits);
const whole = (value) => Number(value).toLocaleString("en-US");
const counted = (count, noun) => `${whole(count)} ${noun}${count === 1 ? "" : "s"}`;
const capital = (text) => text.charAt(0).toUpperCase() + text.slice(1);
const inSeconds = (ms) => ms == null ? "–" : (ms / 1000).toFixed(3);
const tone = (status) => status === "pass" ? "pass" : status === "fail" ? "fail" : "open";

// Cells are HTML already; columns whose heading begins with "#" are figures.
function table(caption, heads, rows, ids = []) {
  if (rows.length === 0) return `<p class="note">${escape(caption)}: none.</p>`;
  const numeric = heads.map((head) => head.startsWith("#"));
  const head = heads.map((text, i) => `<th scope="col"${numeric[i] ? ' class="number"' : ""}>${
      escape(text.replace(/^#/, ""))}</th>`).join("");
  const body = rows.map((cells, r) => `<tr${ids[r] ? ` id="${escape(ids[r])}"` : ""}>${
      cells.map((cell, i) => typeof cell === "object" ?
          `<td class="${cell.tone}">${cell.html}</td>` :
          `<td${numeric[i] ? ' class="number"' : ""}>${cell}</td>`).join("")}</tr>`).join("\n");
  return `<div class="wide" tabindex="0" role="region" aria-label="${escape(caption)}"><table>` +
      `<caption>${escape(caption)}</caption><thead><tr>${head}</tr></thead><tbody>\n${body}\n` +
      "</tbody></table></div>";
}

function chart(name, tools, label, caption) {
  return `<figure data-chart="${name}"><div class="chart" role="img" aria-label="${escape(label)}">` +
      `${tools.svg(name)}</div><figcaption>${escape(caption)}</figcaption></figure>`;
}

// ---- sections: [id, title, html] ----

function utc(seconds) {
  return new Date(seconds * 1000).toISOString().replace(".000Z", " UTC").replace("T", " ");
}

function byStatus(data, status) {
  return data.verdict.invariants.filter((one) => one.status === status);
}

// What the page of a long run leaves out.
function condensed(data) {
  const faults = data.all_faults === undefined ? "" :
      `The charts and the fault log show ${whole(data.faults.length)} of ${counted(data.all_faults, "fault")}: an even ` +
      "sample, the first faults without proof, and the last fault of each target. The verdict covers all of them, " +
      "and <code>faults.ndjson</code> lists them. Outages that are close together may be drawn as one. ";
  const rows = data.latency.row_s === undefined ? "" :
      `In the charts of rate and latency, one point covers ${whole(data.latency.row_s)} seconds.`;
  return faults + rows === "" ? "" : `<p><b>This page condenses a long run.</b> ${faults}${rows}</p>`;
}

// Without the invariant's own sentence, which would read as if it had been shown.
function notShown(one) {
  return `\`${one.id}\` was ${one.status.replace("-", " ")}${one.note ? `: ${one.note}` : ""}`;
}

// The processes that were never ready again after their last fault.
function stayedAway(data) {
  const last = new Map();
  for (const fault of data.faults.filter((one) => one.fired && !one.of_message).sort((a, b) => a.sent_ms - b.sent_ms))
    last.set(fault.victim, fault);
  return [...last.values()].filter((fault) => fault.ready_ms === null)
      .map((fault) => `${fault.victim} (${fault.signal}, recovery: ${fault.recover})`);
}

// Escapes a text, sets `code` as code, and shortens hashes and addresses to a tooltip.
export function withCode(text) {
  const coded = (part) => part.startsWith("`") ? code(part.slice(1, -1)) :
      `<code title="${part}">${part.replace(/^(\w{12})\w+/, "$1…")}</code>`;
  return String(text ?? "").split(/(`[^`]+`|\bbcrt1[0-9a-z]{20,}|\b[0-9a-f]{32,}(?::\d+)?\b)/)
      .map((part, i) => i % 2 === 0 ? splitAtDots(part).map(escape).join("<wbr>") : coded(part))
      .join("");
}

// The timeline of each operation that went wrong. The first is unfolded, and its remedy is above.
function stories(data) {
  const [first, ...others] = data.stories.map((story, i) => {
    const rows = story.steps.map((step) => [step.ms === null ? "" : `${inSeconds(step.ms)} s`, escape(step.who),
                                            withCode(step.what), code(step.record)]);
    const remedy = story.remedy === "" || i === 0 ? "" : `<p class="remedy"><b>To fix it:</b> ${withCode(story.remedy)}</p>`;
    return `<section class="story" aria-labelledby="story-${i}"><h3 id="story-${i}">${
        withCode(capital(story.title))} (${withCode(story.subject)})</h3>${
        table(`Timeline ${i + 1}, in seconds since the load began`, ["#time", "actor", "event", "record"], rows)}${
        remedy}</section>`;
  });
  if (first === undefined) return "";
  return `<h2 id="stories">What went wrong, step by step</h2>${first}${others.length === 0 ? "" :
      `<details><summary>${counted(others.length, "more timeline")}</summary>${others.join("")}</details>`}`;
}

// Of a run that an earlier release judged, where today's rules give another result.
function otherRules(data) {
  const [both] = data.under_other_rules;
  if (both === undefined) return "";
  return `<div class="verdict ${tone("inconclusive")}"><p><b>The rules have changed: ${
      escape(both)}.</b></p></div>`;
}

// The same markup as chaos/base/html/page.cpp.
function firstScreen(data, tools) {
  const word = data.verdict.verdict, {happened, strength, next} = data.first_screen;
  const answers = [["What happened", happened], ["How strong the test was", strength], ["What to do next", next]];
  return `<div class="verdict ${tone(word)}"><strong>${STATUS_SIGNS[word]} ${escape(word)}</strong><dl>${
      answers.map(([question, text]) => `<dt>${question}</dt><dd>${withCode(text)}</dd>`).join("")}</dl></div>` +
      (data.verdict.strength === undefined ? "" : `<p class="note">${TERMS}</p>`) +
      otherRules(data) +
      (stayedAway(data).length === 0 ? "" : `<p><b>Never ready again after its last fault: ${
          escape(stayedAway(data).join(", "))}.</b> The verdict covers the run without it.</p>`) +
      stories(data) +
      chart("overview", tools, `${capital(data.labels.operations)} in each second of the run, and ${
                counted(data.faults.length, "fault")}; the fault log below lists each`,
            `${capital(data.labels.operations)} of the load, by the second in which they were ${
                data.labels.done}. A shaded band lasts from a fault until it was over.`) +
      condensed(data);
}

function result(data) {
  const {verdict} = data;
  const failed = byStatus(data, "fail"), open = [...byStatus(data, "inconclusive"),
                                                 ...byStatus(data, "not-exercised")];
  const held = byStatus(data, "pass");
  const unexercised = byStatus(data, "not-exercised");
  const word = verdict.verdict;
  return `<p>${withCode(data.summary)}. ${escape(data.headline)}.</p>` +
      (verdict.reasons.length === 0 ? "" : `<h3>Why the verdict is ${escape(word)}</h3>${list(verdict.reasons)}`) +
      `<ul class="facts"><li><b>${whole(verdict.load.settled)}</b>${escape(data.labels.completed)}</li>` +
      `<li><b>${verdict.faults.proven} / ${verdict.faults.requested}</b>faults proven / planned</li>` +
      `<li><b>${held.length} / ${verdict.invariants.length - unexercised.length}</b>invariants held / exercised</li>` +
      `<li><b>${figures(verdict.availability * 100, 2)} %</b>of new requests succeeded within 1 s, including retries</li>` +
      `<li><b>${whole(data.indeterminate.total)}</b>requests with an unknown outcome at first</li></ul>` +
      (data.objectives.length === 0 ? "" : `<h3>Objectives</h3>${list(data.objectives)}`) +
      `<h3>Coverage (rules ${escape(verdict.rules)})</h3>${list(data.coverage)}` +
      '<div class="columns"><section><h3>What held</h3>' +
      `${list(held.map((one) => data.labels.invariants[one.id] ?? one.id))}</section><section>` +
      `<h3>What did not hold</h3>${failed.length === 0 ? "<p>No invariant was violated.</p>" :
          `<ul>${failed.map((one) => `<li><a href="#invariant-${
              escape(one.id)}">${escape(one.id)}</a> was violated; ${data.stories.length > 0 ?
              `see <a href="#stories">what went wrong</a>` :
              `first finding: ${withCode(one.violations[0])}`}</li>`).join("")}</ul>`}` +
      (open.length === 0 ? "" : "<h3>What was not shown</h3>" +
          list(open.map(notShown))) +
      `</section><section><h3>What is not claimed</h3>${list(data.labels.not_claimed)}</section></div>`;
}

function loadSentences(workload) {
  const share = (value, what) => value > 0 ? ` ${figures(value * 100, 0)} % of the requests were ${what}.` : "";
  return `Load: ${counted(workload.clients, "client")} in a closed loop and ${
      counted(workload.rate_per_s, "request")} per second at a fixed rate, for ${workload.duration_s} s. ` +
      `The first ${workload.undisturbed_s} s had no faults.${share(workload.duplicate_share, "sent twice at once")}${
          share(workload.conflict_share, "followed by a conflicting request")}`;
}

function hypothesis(data) {
  const rows = data.plan.hypothesis.map((probe) => [
    escape(probe.name), code(probe.metric), figures(probe.least), figures(probe.most),
    figures(data.steady_state[probe.metric] ?? data.steady_state[probe.name], 2)]);
  const {workload, floor} = data.plan;
  return `<p>${escape(data.plan.description)}</p>` +
      (rows.length === 0 ? "" : table("Steady state: what had to hold, and what was measured",
                                      ["probe", "metric", "#minimum", "#maximum", "#measured"], rows)) +
      `<p>${loadSentences(workload)} The run is inconclusive below these minimums: ${escape(data.labels.completed)}, ${
          floor.settled}; proven faults, ${floor.kills}; different points, ${floor.points}.</p>`;
}

function tested(data) {
  const rows = data.tested.map((item) => [
    escape(item.part), escape(item.kind) + (item.at_end ? " <strong>(first seen at the end of the run)</strong>" : ""),
    item.kind === "version" ? escape(item.name) : code(item.name),
    item.value ? code(item.value) : {tone: "open", html: `not identified: ${escape(item.problem)}`}]);
  return table("What was tested", ["part", "kind", "source", "version or hash"], rows);
}

function system(data) {
  const {environment, labels} = data;
  const processes = Object.entries(environment?.parts ?? {}).map(([name, part]) =>
      [escape(name), code(part.executable ?? part.found), escape(part.pid)]);
  return `<p>${escape(labels.subject)}. ${escape(labels.description)}</p>` +
      (environment?.fdatasync_p50_us === undefined ? "" : `<p>${escape(environment.kernel)}, ${
          escape(environment.cores)} cores; a synchronous write to the disk took ${
          escape(environment.fdatasync_p50_us)} µs (median).</p>`) +
      (labels.tables ?? []).map(([caption, heads, rows]) =>
          table(caption, heads, rows.map((row) => row.map(escape)))).join("") +
      tested(data) +
      (processes.length === 0 ? "" : table("Processes at the start", ["part", "program", "#pid"], processes)) +
      `<h3>What this does not prove</h3>${list(labels.not_claimed)}`;
}

function preflight(data) {
  const {journal, labels} = data, exits = journal?.unasked_exits ?? [];
  return `<p>${escape(labels.preflight)} This run ` +
      (journal?.interrupted ? `was interrupted: ${escape(journal.interruption)}.` :
                              "started and ran to its end.") + "</p>" +
      `${(journal?.problems ?? []).length === 0 ? "<p>Every shutdown and export step succeeded.</p>" :
          `<p>Shutdown or export steps that failed:</p>${list(journal.problems)}`}` +
      (exits.length === 0 ? `<p>${escape(labels.no_exits)}</p>` :
                            `<p>Processes that exited unexpectedly:</p>${list(exits)}`);
}

function scenario(data) {
  const rows = Object.entries(data.verdict.faults.by_point)
      .map(([point, count]) => [code(point), escape(count)]);
  const {points_observed: observed, points_tested: tested} = data.verdict.coverage;
  const untested = Object.entries(observed).filter(([point]) => !Object.hasOwn(tested, point))
      .map(([point, count]) => [code(point), escape(count)]);
  return table("Where this run's faults were injected", ["point", "#faults"], rows) +
      (untested.length === 0 ? "" :
          table("Points that were observed and not tested", ["point", "#times"], untested));
}

// ---- what is attached: results of other runs ----

// Said before the first figure of each.
function provenance(attached, ofWhat) {
  return "<p class=\"note\"><b>Not of this run.</b> " + ofWhat + ` The file ${code(attached.file)} was ` +
      `given when this report was made (SHA-256 ${code(attached.sha256)}). The bundle's hashes and the ` +
      "operator's signature cover it, and <code>verify</code> checks that the figures in this page's data are " +
      "taken from it. Its results are <b>not derived again</b>: their own records are not in this bundle.</p>";
}

function elsewhere(what, commands) {
  return `<p>${escape(what)} None is attached to this report: ${
      commands.map(code).join(", then ")} makes it and shows it here.</p>`;
}

const CELL_SIGNS = {"exercised": "✔", "unreachable": "–", "unproven": "?", "failed": "✖",
                    "not-run": "–"};

// Of each place and blow: how many cells, by status, the worst first.
function matrixTable(matrix) {
  const counts = matrix.rows.map(() => matrix.blows.map(() => ({})));
  for (const [row, blow, , status] of matrix.cells) {
    const word = matrix.statuses[status];
    counts[row][blow][word] = (counts[row][blow][word] ?? 0) + 1;
  }
  const worst = ["failed", "unproven", "not-run", "unreachable", "exercised"];
  const cell = (of) => {
    const found = worst.filter((word) => of[word] > 0);
    if (found.length === 0) return "";
    return {tone: found[0] === "failed" ? "fail" : found[0] === "exercised" ? "pass" : "open",
            html: found.map((word) => `${CELL_SIGNS[word]} ${of[word]}${
                word === "exercised" ? "" : ` ${escape(word)}`}`).join("<br>")};
  };
  return table("Cells of the matrix by point and fault (✔: injected, and every invariant held)",
               ["point", ...matrix.blows],
               matrix.rows.map((row, r) => [code(row), ...counts[r].map(cell)]));
}

function matrixReasons(matrix) {
  const rows = new Map();
  for (const [row, blow, column, status, reason] of matrix.cells) {
    if (reason < 0) continue;
    const word = matrix.statuses[status], key = `${word} ${reason}`;
    if (!rows.has(key)) rows.set(key, {word, why: matrix.reasons[reason], cells: []});
    rows.get(key).cells.push(`${matrix.rows[row]}/${matrix.blows[blow]}/${matrix.columns[column]}`);
  }
  return table("Cells that were not exercised, each with its reason", ["status", "reason", "#cells", "which"],
               [...rows.values()].map(({word, why, cells}) =>
                   [escape(word), escape(why), String(cells.length), escape(cells.join(", "))]));
}

function matrixSection(data, tools) {
  const {matrix} = data.attached;
  if (matrix === null)
    return elsewhere("Every point at which a fault can be injected, with every kind of fault.",
                     ["roulette matrix --live --out M", "roulette report RUN --matrix M/matrix.json"]);
  const {counts} = matrix;
  const where = matrix.kind === "simulated" ? "the simulator, in virtual time (the same source and seed " +
      "reproduce it)" : "real processes";
  return provenance(matrix, `A matrix of ${escape(where)}, seed ${escape(matrix.seed)}.`) +
      `<p>${matrix.cells.length} cells: ${counts.exercised} exercised, ${counts.failed} failed, ${
          counts.unproven} unproven, ${counts.unreachable} unreachable, ${counts["not-run"]} not run.</p>` +
      chart("matrix", tools, `Heat map of ${matrix.cells.length} cells: ${matrix.rows.length} points by ${
                matrix.blows.length} faults; the table below has the same`,
            "A box is one cell: this fault at this point, on these targets, at this occurrence. Green: " +
            "injected, and every invariant held. Red: one was violated. Hatched: unreachable (grey) or " +
            "unproven (yellow); the reasons are below.") +
      matrixTable(matrix) + matrixReasons(matrix);
}

function comparisonSection(data) {
  const {compare} = data.attached;
  if (compare === null)
    return elsewhere("The same load and faults for a single key, an HSM, MuSig2 and FROST.",
                     ["roulette compare chaos/experiments/compare-signer-kill.yaml --out C",
                      "roulette report RUN --compare C/compare.json"]);
  const rows = compare.schemes.map((one) => [
    `${escape(one.name)}<br>${escape(one.shape)}`, figures(one.settled, 0), figures(one.failed, 0),
    figures(one.late, 0), one.availability === null ? "–" : `${figures(one.availability * 100)} %`,
    figures(one.longest_stall_ms, 0), figures(one.p50_ms.disturbed), figures(one.p99_ms.disturbed),
    figures(one.cpu_us_per_signature, 0), escape(one.verdicts.join(", "))]);
  return provenance(compare, `A comparison: ${escape(compare.title)} (${code(compare.experiment)}, seed ${
      escape(compare.seed)}), ${escape(compare.verdict)}.`) +
      table(`The same load and faults for each way of signing; late: signed more than ${
                compare.late_ms} ms after its scheduled start`,
            ["signing", "#settled", "#failed", "#late", "#answered within 1 s", "#longest outage ms",
             "#p50 ms under faults", "#p99 ms under faults", "#CPU µs per signature", "verdicts"], rows) +
      list(compare.schemes.map((one) => one.sentence).filter((text) => text !== "")) +
      (compare.not_run.length === 0 ? "" :
          `<p>Not run:</p>${list(compare.not_run.map((one) => `${one.name}: ${one.why}`))}`);
}

function mutantsSection(data) {
  const {mutants} = data.attached;
  if (mutants === null)
    return elsewhere("Bugs are planted on purpose, and each must be found by the invariant that it " +
        "breaks.", ["tools/mutants --json > mutants.json", "roulette report RUN --mutants mutants.json"]);
  const rows = mutants.rows.map((one) => [
    `${code(one.name)}${one.control ? " (control: no bug, nothing may be found)" : ""}<br>${
        escape(one.wrong)}`,
    escape(one.scheme), escape(one.must_fail || "nothing"), escape(one.found_by.join(", ") || "nothing"),
    escape(one.schedules ?? "–"), escape(one.judged)]);
  const bugs = mutants.rows.filter((one) => !one.control).length;
  return provenance(mutants, `A hunt for ${bugs} planted bugs with ${
      mutants.rows.length - bugs} controls: ${mutants.pass ? "every one had the expected result" :
                                                            "NOT every one had the expected result"}.`) +
      table("Planted bugs: which invariant had to find each, and which did",
            ["planted bug", "in", "must be found by", "found by", "#schedules tried", "judged"], rows);
}

// Where a reader should look first.
function firstTrouble(data) {
  const failed = byStatus(data, "fail")[0];
  if (failed) return `<p><a href="#invariant-${escape(failed.id)}">To the first violation</a></p>`;
  const fault = data.faults.find((one) => !one.proven);
  return fault ? `<p><a href="#fault-${fault.id}">To the first fault without proof</a></p>` : "";
}

function timeline(data, tools) {
  return chart("timeline", tools,
               `Timeline of the processes over ${figures(data.duration_ms / 1000)} ` +
               `seconds with ${counted(data.faults.length, "fault")}; the fault log below lists each`,
               "One lane for each process, in seconds since the load began. Colour: the latest step in each " +
               "slice. Cross, triangle, bars: SIGKILL, SIGTERM, pause, at the moment of the signal. " +
               "Hatched red: the process was down; hatched orange: a client did not know the outcome. " +
               `Below: ${data.labels.members.what}. Scroll to zoom, click a fault.`) +
      firstTrouble(data) +
      table("Phases", ["phase", "#begins at s"],
            data.phases.map((phase) => [escape(phase.name), inSeconds(phase.ms)]));
}

function faultLog(data) {
  const rows = data.faults.map((fault) => [
    String(fault.id), `${escape(fault.victim)}<br>${escape(fault.signal)}`,
    `${code(fault.point)}${fault.occurrence > 1 ? ` (occurrence ${fault.occurrence})` : ""}`,
    inSeconds(fault.sent_ms), inSeconds(fault.ready_ms),
    {tone: fault.proven ? "pass" : fault.fired ? "fail" : "open",
     html: fault.proven ? "✔ proven" : `${fault.fired ? "✖ not proven" : "– not fired"}: ${
         escape(fault.why_not)}`},
    `${code(fault.record)}${fault.moments.map((moment) => `<br>${escape(moment.moment)} ${
        code(moment.record)} ${code(moment.hash.slice(0, 16))}`).join("")}`]);
  return `<p>${escape(data.labels.fault_proof)}</p>` + condensed(data) +
      "<p>Hashes are leaves of the Merkle root in <code>chains.json</code>.</p>" +
      table("Faults, each with its records", ["#fault", "target, fault", "point", "#injected at s",
                                               "#over at s", "proof", "records"], rows,
            data.faults.map((fault) => `fault-${fault.id}`));
}

function invariants(data) {
  const rows = data.verdict.invariants.map((one) => [
    `${code(one.id)}<br>${escape(data.labels.invariants[one.id] ?? "")}`,
    {tone: tone(one.status), html: `${STATUS_SIGNS[one.status]} ${escape(one.status)}`},
    escape(one.checked), `${list(one.violations)}${withCode(one.note)}`]);
  return table("Invariants, with the number of checks and the findings of each",
               ["invariant", "status", "#checks", "findings"], rows,
               data.verdict.invariants.map((one) => `invariant-${one.id}`));
}

// Without faults of a message, in which nothing was down.
function recoveries(data) {
  return data.recovered.map((role) => [role, data.verdict.recovery_ms[role]]);
}

function latency(data, tools) {
  const names = {withdrawal: data.operation, undisturbed: "before faults", disturbed: "under faults"};
  const row = (what, when, q) => [escape(names[what] ?? what), escape(names[when] ?? when), escape(q.n),
                                  escape(data.verdict.unanswered[what][when]), figures(q.p50),
                                  figures(q.p95), figures(q.p99), figures(q.max)];
  const rows = Object.entries(data.verdict.latency_ms).flatMap(([what, phases]) =>
      Object.entries(phases).filter(([, q]) => q.n > 0).map(([when, q]) => row(what, when, q)));
  const recovery = recoveries(data).map(([role, q]) =>
      [escape(role), escape(q.n), figures(q.p50), figures(q.p99), figures(q.max)]);
  const words = {before: "before the first fault", during: "under faults",
                 after: "after the last fault was over"};
  const phases = Object.keys(words).map((phase) => {
    const q = data.latency.phases[phase];
    return q ? [words[phase], escape(q.n), figures(q.p50), figures(q.p99), figures(q.max),
                figures(q.signed_within_1_s * 100, 1)] :
               [words[phase], "0", "–", "–", "–", "–"];
  });
  const {operations, done, done_noun: until} = data.labels;
  return chart("distribution", tools, `Latency distribution of the ${operations} ${done}, by phase`,
               `From a request's scheduled start to the ${until}, so an outage counts for every ` +
               "request that had to wait.") +
      chart("pace", tools, `Latency quantiles and ${operations} for each second of the run`,
            "Latency by the second of the scheduled start, and the rate by that of the answer. Bands are faults.") +
      table(`Request to ${until} in ms, before, during and after the faults. A process that never recovered ` +
            `is still down afterwards. With fewer than 100 ${operations}, p99 is the slowest one.`,
            ["phase", `#${operations}`, "#p50", "#p99", "#max", "#% within 1 s"], phases) +
      table("Latency, ms. From rules 2 on, a request that was never answered counts until the run ended.",
            ["what", "phase", "#n", "#unanswered", "#p50", "#p95", "#p99", "#max"], rows) +
      table("Recovery, ms: from the fault until ready again, including the restart delay",
            ["role", "#n", "#p50", "#p99", "#max"], recovery) + outages(data);
}

function outages(data) {
  return data.outages.length === 0 ? "" : `<h3>Outage of each fault</h3>${list(data.outages)}` +
      '<p class="note">From rules 5 on, an outage lasts from a request until that request or a later one succeeds.</p>';
}

function indeterminate(data) {
  const {rows, total} = data.indeterminate;
  const shown = rows.map((row) => [
    withCode(row.key), inSeconds(row.ms), escape(row.status ?? "no answer"), inSeconds(row.resolved_ms),
    escape(row.resolved_by), `${escape(row.state)} ${withCode(row.txid)}`,
    `${code(row.record)} ${code(row.resolved_record)}`]);
  return `<p>${counted(total, "request")} ended with an unknown outcome: no connection, no response, or an error ` +
      "such as a 5xx status. The client retries such requests, and the invariants cover the retries too." +
      `${total > rows.length ? ` The first ${rows.length} are listed; <code>operations.csv</code> has every request.` : ""}</p>` +
      table("Operations of unknown outcome, and how each was resolved",
            ["key", "#asked at s", "answer", "#resolved at s", "by", "as", "records"], shown);
}

function findings(data) {
  const rows = [
    ...byStatus(data, "fail").map((one) => ["critical", one.id, one.violations[0] ?? ""]),
    ...data.run_reasons.map((reason) => ["high", "run", reason]),
    ...byStatus(data, "inconclusive").map((one) => ["medium", one.id, one.note]),
    ...byStatus(data, "not-exercised").map((one) => ["low", one.id, `not exercised: ${one.note}`]),
  ];
  return "<p>These findings come from the verdict. Owner, deadline and retest are for the organisation to fill in; " +
      "the tool knows none of them.</p>" +
      table("Findings", ["severity", "subject", "finding", "owner", "deadline", "retest"],
            rows.map((row) => [...row.map(withCode), "not assigned", "not set", "not done"]));
}

function remediation(data) {
  if (byStatus(data, "fail").length === 0)
    return "<p>There is no violation to fix. What was not exercised needs a run that exercises it.</p>";
  const steps = new Set([...data.stories.map((story) => story.remedy), data.labels.remediation]);
  return `${list([...steps].filter(Boolean))}<p>After the fix, run this experiment again with the same seed.</p>`;
}

function lessons(data) {
  const [slow] = recoveries(data).sort((a, b) => b[1].max - a[1].max);
  const {undisturbed, disturbed} = data.verdict.latency_ms.withdrawal ?? {};
  const said = [];
  if (slow) said.push(`The longest recovery was that of ${slow[0]}: ${figures(slow[1].max, 0)} ms, including ` +
                      "any restart delay that the experiment sets.");
  if (undisturbed?.n > 0 && disturbed?.n > 0)
    said.push(`The p99 latency of a ${data.operation} was ${figures(undisturbed.p99)} ms before the faults and ${
        figures(disturbed.p99)} ms under them.`);
  if (data.indeterminate.total > 0)
    said.push(`${counted(data.indeterminate.total, "request")} had an unknown outcome at first, so clients ` +
        "must be able to retry safely.");
  return list(said);
}

function controls(data) {
  const mapping = data.controls;
  const tones = {supported: "pass", contradicted: "fail"};
  const group = (title, sentences) => sentences.length === 0 ? "" : `<strong>${title}</strong>${list(sentences)}`;
  const rows = mapping.entries.map((entry) => [
    `<strong>${escape(`${entry.framework} ${entry.reference}`)}</strong><br>${escape(entry.subject)}<br>` +
        `<span class="note">${escape(`${entry.source}, ${entry.source_version}; certainty: ${entry.certainty}`)}</span>`,
    {tone: tone(tones[entry.status]), html: escape(entry.status.replace("-", " "))},
    group("Against", entry.against) + group("Evidence", entry.evidence) + group("Not shown", entry.not_shown),
    escape(entry.limits)]);
  const certainty = Object.entries(mapping.certainty).map(([word, means]) => `${word}: ${means}`);
  return `<p>${escape(mapping.meaning)} ${escape(mapping.out_of_scope)} Version ${
      escape(mapping.version)} of ${escape(mapping.date)}.</p>` +
      table("What this run showed", ["requirement", "status", "statements", "limits"], rows) + list(certainty);
}

function verifying(data) {
  return "<p>You can check the bundle of this run without trusting its author:</p><ul>" +
      `<li>${code(`roulette verify ${data.run}.tar --trust FINGERPRINT`)} checks every byte and ` +
      "derives the verdict again from the raw records;</li>" +
      `<li>${code(`python3 verify_bundle.py ${data.run}.tar --trust FINGERPRINT`)} checks bytes, chains, signatures ` +
      "and the main invariants with independent code, in one readable file;</li>" +
      `<li>${code("roulette run experiment.yaml")} with the seed ${code(data.verdict.seed)} draws the ` +
      `same faults (schedule ${code(data.verdict.schedule_hash)}).</li></ul>` +
      "<p>Get the fingerprint from the operator, separately from the bundle. Without it, anyone could " +
      "have signed.</p><p>Every figure on this page is in <code>report.json</code>, which <code>verify</code> derives " +
      "again from the records. The page's presentation is covered only by the bundle's hashes and signature.</p>";
}

// Results of other runs: those that the labels name.
function attachments(data, tools) {
  return [["matrix", "Fault matrix", matrixSection],
          ["comparison", "Single signer against threshold", comparisonSection],
          ["mutants", "Planted bugs", mutantsSection]]
      .filter(([id]) => data.labels.attachments?.includes(id))
      .map(([id, title, section]) => [id, title, section(data, tools)]);
}

export function page(data, tools) {
  const sections = [
    ["result", "Reasons, coverage and limits", result(data)],
    ["hypothesis", "Hypothesis and steady state", hypothesis(data)],
    ["system", "System under test", system(data)],
    ["preflight", "Pre-flight and shutdown", preflight(data)],
    ["scenarios", "Scenarios", scenario(data)],
    ["timeline", "Timeline", timeline(data, tools)],
    ["faults", "Fault log", faultLog(data)],
    ["invariants", "Invariants", invariants(data)],
    ["latency", "Latency and availability", latency(data, tools)],
    ["indeterminate", "Operations of unknown outcome", indeterminate(data)],
    ...attachments(data, tools),
    ["findings", "Findings", findings(data)],
    ["remediation", "Remediation", remediation(data)],
    ["lessons", "Lessons", lessons(data)],
    ["controls", "Control mapping", controls(data)],
    ["verify", "How to reproduce and verify", verifying(data)],
  ];
  const body = sections.map(([id, title, html]) =>
      `<section aria-labelledby="${id}"><details><summary><h2 id="${id}">${escape(title)}</h2></summary>\n${
        html}</details></section>`);
  const version = data.environment?.programs?.roulette?.version;
  const title = `${data.verdict.verdict}: ${data.plan.title}`;
  return `<!doctype html>
<html lang="en"><head><meta charset="utf-8"><title>${escape(title)}</title>
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; script-src 'unsafe-inline'; img-src data:">
<style>${tools.css}</style></head><body>
<a class="skip" href="#verdict-page">To the verdict</a>
<header><h1>${escape(data.plan.title)}</h1>
<p class="note">Run ${code(data.run)}, ${escape(utc(data.journal.start))} to ${
  escape(utc(data.journal.end))}, seed ${escape(data.verdict.seed)}${
  version ? `, ${escape(version)}` : ""}.</p></header>
<main><div id="verdict-page">${firstScreen(data, tools)}</div>
${body.join("\n")}</main>
<footer><p class="note">Generated by Quorum Roulette from the run's records. This page loads nothing from the network.</p></footer>
<script type="application/json" id="report-data">${tools.embedded}</script>
${tools.scripts.map((text) => `<script>${text}</script>`).join("\n")}
</body></html>
`;
}
