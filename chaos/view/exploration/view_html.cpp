// An exploration as one HTML page, in the style of a run's report. See views.h.
#include <algorithm>
#include <map>

#include "chaos/base/html/markup.h"
#include "chaos/base/html/page.h"
#include "chaos/base/text/duration_text.h"
#include "chaos/explore/observe/diagram.h"
#include "chaos/explore/record/grid.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"

namespace roulette::chaos::view {
namespace {

using html::attribute;
using html::bullet_list;
using html::code;
using html::escaped;
using html::prose;
using html::scrolling;
using html::styled;
using html::table_of;
using html::tag;
using record::CellStatus;

struct Look {
  std::string tone, sign;  // a class of the style sheet, and what the colour only repeats
};

Look look_of(CellStatus status) {
  switch (status) {
    case CellStatus::Exercised:
      return {"pass", "✔"};
    case CellStatus::NotRun:
      return {"idle", "–"};
    case CellStatus::Unreachable:
      return {"open", "○"};
    case CellStatus::Unproven:
      return {"open", "?"};
    case CellStatus::Suspected:
      return {"fail", "!"};
    case CellStatus::Failed:
      break;
  }
  return {"fail", "✖"};
}

Look look_of(const std::string& verdict) {
  if (verdict == "pass") return look_of(CellStatus::Exercised);
  return look_of(verdict == "fail" ? CellStatus::Failed : CellStatus::Unproven);
}

std::string result_column(const Look& look, std::string_view word) {
  return tag("td", look.sign + " " + escaped(word), styled(look.tone));
}

// A link to a run's row in the table of runs.
std::string run_link(const explore::Exploration& exploration, const std::string& folder) {
  const auto run = std::ranges::find(exploration.runs, folder, &explore::RunEntry::folder);
  if (folder.empty() || run == exploration.runs.end()) return "";
  const std::string number = std::to_string(run - exploration.runs.begin() + 1);
  return tag("a", "run&nbsp;" + number, attribute("href", "#run-" + number));
}

// ---- sections ----

std::string next_step(const explore::Exploration& exploration) {
  switch (explore::verdict_of(exploration)) {
    case judge::VerdictKind::Pass:
      return "Read what was not covered, below. To keep this result as evidence, sign it with "
             "`roulette bundle`.";
    case judge::VerdictKind::Inconclusive:
      return "This is not a pass. Call `roulette explore` again for the cells that are left. A "
             "doubt that lasts needs the change that is named below.";
    case judge::VerdictKind::Fail:
      break;
  }
  const bool has_remedy = !exploration.findings.empty() && !exploration.findings[0].remedy.empty();
  return (has_remedy ? explore::as_sentence(exploration.findings[0].remedy)
                     : "Read the failure below, and fix its cause.") +
         " Then explore again.";
}

// A finding is described by the plain summary of the run that showed it, and by its first cause.
std::string what_happened(const explore::Exploration& exploration) {
  std::string tally = explore::summary_of(exploration) + ".";
  if (exploration.findings.empty()) return tally;
  const explore::ExplorationFinding& finding = exploration.findings.front();
  const auto run =
      std::ranges::find(exploration.runs, explore::run_of(finding), &explore::RunEntry::folder);
  if (run == exploration.runs.end() || run->summary.empty()) return tally;
  std::string out = explore::as_sentence(explore::with_short_hashes(run->summary));
  if (!finding.repeated_run.empty() && finding.cells.size() == 1) {
    for (const std::string& cell : explore::sentences_of(exploration, finding.cells))
      out += " The fault: " + explore::as_sentence(cell);
  }
  return out + " " + tally;
}

std::string command_block(const std::string& words, const std::string& command,
                          const std::string& path) {
  if (path.empty()) return "";
  return tag("p", words + " (FOLDER is the exploration's folder):") +
         tag("pre", code(command + "FOLDER/" + path));
}

std::string findings_section(const explore::Exploration& exploration) {
  std::string out;
  std::size_t number = 0;
  for (const explore::ExplorationFinding& finding : exploration.findings) {
    out += tag("h3", formatted("Finding %zu: ", ++number) + code(explore::name_of(finding)));
    std::string seen = "Found after " + duration_text(finding.after_s) + ", in " +
                       run_link(exploration, finding.first_run);
    if (!finding.repeated_run.empty())
      seen += "; repeated in " + run_link(exploration, finding.repeated_run);
    out += tag("p", seen + ".", styled("note")) +
           tag("p", prose(explore::explanation_of(exploration, finding))) +
           tag("p", escaped(explore::cause_of(exploration, finding))) +
           bullet_list(explore::sentences_of(exploration, finding.cells));
    if (!finding.also_runs.empty())
      out += tag("p", escaped(explore::recurrence_of(finding))) +
             bullet_list(explore::sentences_of(exploration, finding.also_cells));
    if (!finding.remedy.empty())
      out += tag("p", "<b>To fix it:</b> " + prose(finding.remedy), styled("remedy"));
    out += command_block("To reproduce it", "roulette run ", finding.reproduction) +
           command_block("For its timeline", "roulette explain ", explore::run_of(finding));
  }
  for (const explore::RunEntry& run : explore::unexplained_failures(exploration))
    out += tag("h3", "A failure in " + run_link(exploration, run.folder)) +
           tag("p", prose(explore::as_sentence(run.summary))) +
           command_block("For its timeline", "roulette explain ", run.folder);
  return out;
}

// The points at which the cells of a finding injected their faults.
explore::DiagramMarks finding_marks(const explore::Exploration& exploration) {
  explore::DiagramMarks marks;
  for (std::size_t i = 0; i < exploration.findings.size(); ++i) {
    for (const explore::Cell& cell : exploration.cells) {
      if (std::ranges::count(exploration.findings[i].cells, cell.result.id) > 0)
        marks.try_emplace(cell.result.point, formatted("finding %zu", i + 1));
    }
  }
  return marks;
}

std::string operation_section(const explore::Exploration& exploration) {
  const explore::Observation& observation = exploration.observation;
  const std::string diagram = explore::diagram_svg(observation, finding_marks(exploration));
  std::string out;
  if (!diagram.empty())
    out = tag("p", "The points that an operation passes, from " +
                       counted(observation.operations, "operation") +
                       " without faults. A process can crash between any two of them.") +
          scrolling("Sequence diagram", tag("div", diagram, styled("diagram")));
  const auto points = [&](const std::string& words, const std::string& html) {
    if (!html.empty()) out += tag("p", words + html + ".");
  };
  points("Passed in the background, or only by some operations: ",
         joined(observation.background, ", ",
                [](const explore::Step& step) { return code(step.point); }));
  points("Seen too seldom to wait for: ", joined(observation.rare, ", ", code));
  return out;
}

std::string square_link(const explore::Exploration& exploration, const explore::Square& square) {
  const Look look = look_of(square.status);
  const std::string title = joined(square.cells, "; ", [&](std::size_t i) {
    const explore::Cell& cell = exploration.cells[i];
    return std::string(status_row(cell.result.status).word) + ": " + cell.sentence;
  });
  return tag("a", look.sign,
             styled("square " + look.tone) + " " + attribute("title", title) + " " +
                 attribute("aria-label", title) + " " +
                 attribute("href", formatted("#cell-%zu", square.cells.front() + 1)));
}

// Lets a narrow screen break a point's name at its dots.
std::string point_name(const std::string& point) {
  std::string out;
  for (const char c : escaped(point)) out += c == '.' ? std::string(".<wbr>") : std::string(1, c);
  return tag("code", out);
}

std::string grid_section(const explore::Exploration& exploration, const explore::Grid& grid) {
  if (exploration.cells.empty()) return "";
  std::vector<std::string> heads{"point"};
  for (const std::string& column : grid.columns) heads.push_back(tag("span", escaped(column)));
  std::string rows;
  for (const explore::GridRow& row : grid.rows) {
    std::string line = tag("th", point_name(row.point), "scope=\"row\"");
    for (const std::string& column : grid.columns) {
      const explore::Square* square = row.at(column);
      line += tag("td", square == nullptr ? "" : square_link(exploration, *square));
    }
    rows += tag("tr", line) + "\n";
  }
  std::string out = tag("p",
                        "A cell is one fault at one point. Select a square to see its cell. A "
                        "square with several cells shows the worst result.");
  if (!rows.empty()) out += table_of("Points and faults", heads, rows, "grid");
  for (const explore::GridRow& row : grid.without_point) {
    const std::string items = joined(row.squares, "", [&](const explore::Square& square) {
      return tag("li", square_link(exploration, square) + " " + escaped(square.column));
    });
    out += tag("h3", escaped(row.point)) + tag("ul", items, styled("squares"));
  }
  const std::string legend = joined(record::cell_statuses(), "", [](const auto& row) {
    const Look look = look_of(row.status);
    return tag("li", tag("span", look.sign, styled("square " + look.tone)) + " " +
                         tag("b", escaped(row.word)) + ": " + explore::meaning_of(row.status));
  });
  return out + tag("h3", "Legend") + tag("ul", legend, styled("squares legend"));
}

std::string cell_row(const explore::Exploration& exploration, std::size_t index) {
  const explore::Cell& cell = exploration.cells[index];
  const record::CellResult& result = cell.result;
  const std::string detail = code(result.id) + (result.reason.empty() ? "" : "<br>");
  return tag("tr",
             result_column(look_of(result.status), status_row(result.status).word) +
                 tag("td", prose(cell.sentence) + "<br>" + tag("span", detail, styled("note")) +
                               tag("b", prose(explore::with_short_hashes(result.reason)))) +
                 tag("td", run_link(exploration, result.run_folder)),
             attribute("id", formatted("cell-%zu", index + 1))) +
         "\n";
}

std::string cells_section(const explore::Exploration& exploration) {
  std::map<CellStatus, std::string> by_status;
  for (std::size_t i = 0; i < exploration.cells.size(); ++i)
    by_status[exploration.cells[i].result.status] += cell_row(exploration, i);
  std::string rows;
  for (const auto& [status, lines] : by_status) rows.insert(0, lines);
  if (rows.empty()) return "";
  return table_of("Every cell, the worst result first", {"result", "fault", "decided in"}, rows);
}

std::string runs_section(const explore::Exploration& exploration) {
  std::string rows;
  std::size_t number = 0;
  for (const explore::RunEntry& run : exploration.runs) {
    const std::string name = std::to_string(++number);
    rows +=
        tag("tr",
            tag("td", name) +
                tag("td",
                    prose(run.summary) + "<br>" + tag("span", code(run.folder), styled("note"))) +
                result_column(look_of(run.verdict), run.verdict) +
                tag("td", explore::purpose_name(run.purpose)) +
                tag("td", std::to_string(run.cells.size())) + tag("td", duration_text(run.took_s)),
            attribute("id", "run-" + name)) +
        "\n";
  }
  if (rows.empty()) return "";
  return table_of("Every run, in order",
                  {"run", "result and folder", "verdict", "purpose", "cells", "duration"}, rows) +
         tag("p", prose("Each folder is an ordinary run: `roulette report RUN` writes its own "
                        "report, with timelines and the proof of each fault."));
}

std::string gaps_section(const explore::Exploration& exploration) {
  return bullet_list(explore::not_covered(exploration)) +
         tag("p",
             "The verdict covers only the cells on this page. It says nothing about other points, "
             "other faults, other combinations of faults, or a heavier load.");
}

}  // namespace

html::FirstScreen exploration_first_screen(const explore::Exploration& exploration,
                                           const std::string& strength) {
  const std::string word = judge::verdict_name(explore::verdict_of(exploration));
  const std::vector<record::CellResult> cells = explore::results_of(exploration);
  std::vector<std::string> counts;
  for (const record::CellStatusRow& row : record::cell_statuses()) {
    if (const std::size_t count = count_cells(cells, row.status); count > 0)
      counts.push_back(std::to_string(count) + " " + std::string(row.word));
  }
  const std::string planned =
      "The plan has " + counted(cells.size(), "cell") +
      ", each one fault at one step of an operation: " + joined(counts, ", ") + ". ";
  const std::string tested =
      strength.empty() ? "" : "All runs together: " + explore::as_sentence(strength) + " ";
  return {.tone = html::tone_of(word),
          .result = word,
          .happened = html::with_amounts_in_btc(what_happened(exploration)),
          .strength = (cells.empty() ? "" : planned) + tested + explore::effort_of(exploration),
          .next = next_step(exploration)};
}

std::string exploration_html(const explore::Exploration& exploration, const std::string& strength) {
  const bool has_finding = !exploration.findings.empty();
  return html::page_text(
      {.kind = "exploration",
       .title = exploration.title,
       .note_html = "Exploration " + code(exploration.id) + ", seed " +
                    std::to_string(exploration.seed) + ", of the experiment with SHA-256 " +
                    code(exploration.experiment_sha256) + ".",
       .first = exploration_first_screen(exploration, strength),
       .sections = {{"findings", "Findings", findings_section(exploration), false},
                    {"operation", "One operation", operation_section(exploration), !has_finding},
                    {"grid", "What was tried",
                     grid_section(exploration, explore::grid_of(exploration)), has_finding},
                    {"not-covered", "What was not covered", gaps_section(exploration), has_finding},
                    {"runs", "Runs", runs_section(exploration)},
                    {"cells", "Cells", cells_section(exploration)}},
       .source = "explore.json"});
}

}  // namespace roulette::chaos::view
