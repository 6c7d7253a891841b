// An exploration as one HTML page, in the style of a run's report. See views.h.
#include <algorithm>
#include <map>

#include "chaos/base/html/markup.h"
#include "chaos/base/html/page.h"
#include "chaos/base/text/duration_text.h"
#include "chaos/view/exploration/diagram.h"
#include "chaos/view/exploration/grid.h"
#include "chaos/view/exploration/sentences.h"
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
    out += tag("h3", formatted("Finding %zu: ", ++number) + code(name_of(finding)));
    std::string seen = "Found after " + duration_text(finding.after_s) + ", in " +
                       run_link(exploration, finding.first_run);
    if (!finding.repeated_run.empty())
      seen += "; repeated in " + run_link(exploration, finding.repeated_run);
    out += tag("p", seen + ".", styled("note")) +
           tag("p", prose(explanation_of(exploration, finding))) +
           tag("p", escaped(cause_of(exploration, finding))) +
           bullet_list(sentences_of(exploration, finding.cells));
    if (!finding.also_runs.empty())
      out += tag("p", escaped(recurrence_of(finding))) +
             bullet_list(sentences_of(exploration, finding.also_cells));
    if (!finding.remedy.empty())
      out += tag("p", "<b>To fix it:</b> " + prose(finding.remedy), styled("remedy"));
    out += command_block("To reproduce it", "roulette run ", finding.reproduction) +
           command_block("For its timeline", "roulette explain ", run_of(finding));
  }
  for (const explore::RunEntry& run : unexplained_failures(exploration))
    out += tag("h3", "A failure in " + run_link(exploration, run.folder)) +
           tag("p", prose(as_sentence(run.summary))) +
           command_block("For its timeline", "roulette explain ", run.folder);
  return out;
}

// The points at which the cells of a finding injected their faults.
DiagramMarks finding_marks(const explore::Exploration& exploration) {
  DiagramMarks marks;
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
  const std::string diagram = diagram_svg(observation, finding_marks(exploration));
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

std::string cell_address(std::size_t index) {
  return attribute("href", formatted("#cell-%zu", index + 1));
}

std::string square_link(const explore::Exploration& exploration, const Square& square,
                        bool has_count = false) {
  const Look look = look_of(square.status);
  const std::string title = joined(square.cells, "; ", [&](std::size_t i) {
    const explore::Cell& cell = exploration.cells[i];
    return std::string(status_row(cell.result.status).word) + ": " + cell.sentence;
  });
  return tag("a", look.sign + (has_count ? " " + square.count_text() : ""),
             styled("square " + look.tone) + " " + attribute("title", title) + " " +
                 attribute("aria-label", title) + " " + cell_address(square.cells.front()));
}

// Lets a narrow screen break a point's name at its dots.
std::string point_name(const std::string& point) {
  std::string out;
  for (const char c : escaped(point)) out += c == '.' ? std::string(".<wbr>") : std::string(1, c);
  return tag("code", out);
}

std::string grid_rows(const explore::Exploration& exploration, const Grid& grid, bool has_counts) {
  return joined(grid.rows, "\n", [&](const GridRow& row) {
    std::string line = tag("th", point_name(row.name), "scope=\"row\"");
    for (const std::string& column : grid.columns) {
      const Square* square = row.at(column);
      line += tag("td", square == nullptr ? "" : square_link(exploration, *square, has_counts));
    }
    return tag("tr", line);
  });
}

std::string legend_list(const explore::Exploration& exploration) {
  const std::vector<record::CellResult> cells = results_of(exploration);
  std::string items;
  for (const record::CellStatusRow& row : record::cell_statuses()) {
    if (count_cells(cells, row.status) == 0) continue;
    const Look look = look_of(row.status);
    items += tag("li", tag("span", look.sign, styled("square " + look.tone)) + " " +
                           tag("b", escaped(row.word)) + ": " + meaning_of(row.status));
  }
  return tag("ul", items, styled("squares legend"));
}

std::string parts_section(const explore::Exploration& exploration) {
  const Grid table = part_table_of(exploration);
  if (table.columns.empty()) return "";
  std::vector<std::string> heads = table.columns;
  heads.insert(heads.begin(), "target");
  return table_of("Parts and kinds of failure", heads, grid_rows(exploration, table, true),
                  "grid parts") +
         tag("p", std::string(kPartTableNote) + " An empty square has no cell.", styled("note")) +
         legend_list(exploration);
}

std::string grid_section(const explore::Exploration& exploration) {
  if (exploration.cells.empty()) return "";
  const Grid grid = grid_of(exploration);
  std::vector<std::string> heads{"point"};
  for (const std::string& column : grid.columns) heads.push_back(tag("span", escaped(column)));
  std::string out = tag("p", std::string("Select a square to see its cell. ") + kGridNote);
  if (!grid.rows.empty())
    out += table_of("Points and faults", heads, grid_rows(exploration, grid, false), "grid");
  for (const GridRow& row : grid.without_point) {
    const std::string items = joined(row.squares, "", [&](const Square& square) {
      return tag("li", square_link(exploration, square) + " " + escaped(square.column));
    });
    out += tag("h3", escaped(row.name)) + tag("ul", items, styled("squares"));
  }
  return out;
}

std::string cell_row(const explore::Exploration& exploration, std::size_t index) {
  const explore::Cell& cell = exploration.cells[index];
  const record::CellResult& result = cell.result;
  const std::string detail =
      formatted("cell %zu (%s): ", index + 1, tier_name(cell.tier)) + code(result.id) + "<br>";
  return tag("tr",
             result_column(look_of(result.status), status_row(result.status).word) +
                 tag("td", prose(cell.sentence) + "<br>" + tag("span", detail, styled("note")) +
                               tag("b", prose(with_short_hashes(result.reason)))) +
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

std::string run_row(const explore::Exploration& exploration, std::size_t index) {
  const explore::RunEntry& run = exploration.runs[index];
  const std::string name = std::to_string(index + 1);
  const std::string folder =
      run.folder.empty() ? "" : tag("a", code(run.folder), attribute("href", run.folder + "/"));
  const std::string cells = joined(cells_named(exploration, run.cells), " ", [](std::size_t i) {
    return tag("a", std::to_string(i + 1), cell_address(i));
  });
  const bool is_running = is_under_way(exploration, index);
  return tag("tr",
             tag("td", name) +
                 tag("td", prose(run.summary) + "<br>" + tag("span", folder, styled("note"))) +
                 result_column(look_of(run.verdict), is_running ? "running" : run.verdict) +
                 tag("td", explore::purpose_name(run.purpose)) + tag("td", cells) +
                 tag("td", is_running ? "" : duration_text(run.took_s)),
             attribute("id", "run-" + name)) +
         "\n";
}

std::string runs_section(const explore::Exploration& exploration, const std::string& strength) {
  std::string rows;
  for (std::size_t i = 0; i < exploration.runs.size(); ++i) rows += run_row(exploration, i);
  if (rows.empty()) return "";
  const std::string together =
      strength.empty() ? "" : " All runs together: " + as_sentence(strength);
  return tag("p", prose(effort_of(exploration) + together)) +
         table_of("Every run, in order",
                  {"run", "result and folder", "verdict", "purpose", "cells", "duration"}, rows) +
         tag("p", prose("Each folder is an ordinary run: `roulette report RUN` writes its own "
                        "report, with timelines and the proof of each fault."));
}

std::string gaps_section(const explore::Exploration& exploration) {
  return bullet_list(not_covered(exploration)) +
         tag("p",
             "The verdict covers only the cells on this page. It says nothing about other points, "
             "other faults, other combinations of faults, or a heavier load.");
}

}  // namespace

html::FirstScreen exploration_first_screen(const explore::Exploration& exploration) {
  const std::string word = judge::verdict_name(explore::verdict_of(exploration));
  const ResultLines lines = result_lines_of(exploration);
  return {.tone = html::tone_of(word),
          .result = word,
          .happened = html::with_amounts_in_btc(lines.happened),
          .strength = lines.tested + limits_of(exploration) + ".",
          .next = lines.next};
}

std::string exploration_html(const explore::Exploration& exploration, const std::string& strength) {
  const bool has_finding = !exploration.findings.empty();
  return html::page_text(
      {.kind = "exploration",
       .title = exploration.title,
       .note_html = "Exploration " + code(exploration.id) + ", seed " +
                    std::to_string(exploration.seed) + ", of the experiment with SHA-256 " +
                    code(exploration.experiment_sha256) + ".",
       .first = exploration_first_screen(exploration),
       .sections = {{"parts", "What was tried", parts_section(exploration), false},
                    {"findings", "Findings", findings_section(exploration), false},
                    {"undecided", "Undecided cells", bullet_list(undecided_cells(exploration)),
                     false},
                    {"not-covered", "What was not covered", gaps_section(exploration), has_finding},
                    {"operation", "One operation", operation_section(exploration), !has_finding},
                    {"grid", "Each point and fault", grid_section(exploration)},
                    {"runs", "Runs", runs_section(exploration, strength)},
                    {"cells", "Cells", cells_section(exploration)}},
       .source = "explore.json"});
}

}  // namespace roulette::chaos::view
