// An exploration as one HTML page, in the style of a run's report. See views.h.
#include <algorithm>
#include <map>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/xml_text.h"
#include "chaos/explore/observe/diagram.h"
#include "chaos/explore/record/grid.h"
#include "chaos/view/exploration/report_style.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"

namespace roulette::chaos::view {
namespace {

using record::CellStatus;

std::string escaped(std::string_view text) {
  return xml_text(visible_line(text));
}

// `html` is escaped already.
std::string tag(const std::string& name, const std::string& html,
                const std::string& attributes = "") {
  return "<" + name + (attributes.empty() ? "" : " " + attributes) + ">" + html + "</" + name + ">";
}

std::string attribute(const std::string& name, std::string_view value) {
  return name + "=\"" + escaped(value) + "\"";
}

std::string styled(std::string_view classes) {
  return attribute("class", classes);
}

std::string code(std::string_view text) {
  return tag("code", escaped(text));
}

// Escapes a text, and sets `this` as code.
std::string prose(std::string_view text) {
  std::string out;
  for (;;) {
    const std::size_t open = text.find('`');
    const std::size_t close = open == std::string_view::npos ? open : text.find('`', open + 1);
    if (close == std::string_view::npos) return out + escaped(text);
    out += escaped(text.substr(0, open)) + code(text.substr(open + 1, close - open - 1));
    text.remove_prefix(close + 1);
  }
}

std::string bullet_list(const std::vector<std::string>& texts) {
  if (texts.empty()) return "";
  return tag("ul",
             joined(texts, "\n", [](const std::string& one) { return tag("li", prose(one)); }));
}

std::string scrolling(const std::string& label, const std::string& html) {
  return tag("div", html,
             R"(class="wide" tabindex="0" role="region" )" + attribute("aria-label", label));
}

std::string table_of(const std::string& caption, const std::vector<std::string>& heads,
                     const std::string& rows, const std::string& style = "rows") {
  const std::string head =
      joined(heads, "", [](const std::string& one) { return tag("th", one, "scope=\"col\""); });
  return scrolling(caption, tag("table",
                                tag("caption", escaped(caption)) + tag("thead", tag("tr", head)) +
                                    tag("tbody", "\n" + rows),
                                styled(style)));
}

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

std::string verdict_section(const explore::Exploration& exploration) {
  const std::string word = judge::verdict_name(explore::verdict_of(exploration));
  const Look look = look_of(word);
  const std::vector<record::CellResult> cells = explore::results_of(exploration);
  std::string facts;
  for (const record::CellStatusRow& row : record::cell_statuses()) {
    if (const std::size_t count = count_cells(cells, row.status); count > 0)
      facts += tag("li", tag("b", std::to_string(count)) + escaped(row.word),
                   styled(look_of(row.status).tone));
  }
  const std::string text = tag("b", escaped(explore::summary_of(exploration)) + ".") + "<br>" +
                           prose(explore::effort_of(exploration)) +
                           (word == "inconclusive" ? " This is not a pass." : "");
  return tag("div", tag("strong", look.sign + " " + word) + tag("p", text),
             styled("verdict " + look.tone)) +
         tag("ul", facts, styled("facts"));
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

std::string operation_section(const explore::Observation& observation) {
  std::string out;
  if (const std::string diagram = explore::diagram_svg(observation); !diagram.empty())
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

std::string section(const std::string& id, const std::string& title, const std::string& html) {
  if (html.empty()) return "";
  return tag("section", tag("h2", title, attribute("id", id)) + "\n" + html,
             attribute("aria-labelledby", id)) +
         "\n";
}

}  // namespace

std::string exploration_html(const explore::Exploration& exploration) {
  const std::string head =
      "<meta charset=\"utf-8\">" +
      tag("title", std::string(judge::verdict_name(explore::verdict_of(exploration))) + ": " +
                       escaped(exploration.title)) +
      "\n<meta name=\"viewport\" content=\"width=device-width, initial-scale=1\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" "
      "content=\"default-src 'none'; style-src 'unsafe-inline'\">\n" +
      tag("style", kReportStyle);
  const std::string header =
      tag("h1", escaped(exploration.title)) +
      tag("p",
          "Exploration " + code(exploration.id) + ", seed " + std::to_string(exploration.seed) +
              ", of the experiment with SHA-256 " + code(exploration.experiment_sha256) + ".",
          styled("note"));
  const std::string content =
      verdict_section(exploration) + "\n" +
      section("findings", "Findings", findings_section(exploration)) +
      section("operation", "One operation", operation_section(exploration.observation)) +
      section("grid", "What was tried", grid_section(exploration, explore::grid_of(exploration))) +
      section("not-covered", "What was not covered", gaps_section(exploration)) +
      section("time", "Where the time went", bullet_list(explore::time_uses_of(exploration))) +
      section("runs", "Runs", runs_section(exploration)) +
      section("cells", "Cells", cells_section(exploration));
  const std::string footer = tag(
      "p",
      "Generated by Quorum Roulette from explore.json. This page loads nothing from the network.",
      styled("note"));
  return "<!doctype html>\n" +
         tag("html",
             tag("head", head) + tag("body", tag("header", header) + "\n" + tag("main", content) +
                                                 tag("footer", footer)),
             "lang=\"en\"") +
         "\n";
}

}  // namespace roulette::chaos::view
