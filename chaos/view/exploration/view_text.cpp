// An exploration as text for a terminal. See views.h.
//
// The grid has its signs on the left and the point on the right, so a long name moves no column.
#include <algorithm>
#include <set>
#include <span>
#include <utility>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "chaos/view/exploration/grid.h"
#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "common/base/strings.h"

namespace roulette::chaos::view {
namespace {

using record::CellStatus;

constexpr std::size_t kFewestColumns = 8;  // of one part of a grid that is too wide
constexpr std::size_t kMostCellsListed = 8;

class TextPage {
 public:
  TextPage(const explore::Exploration& exploration, std::filesystem::path folder, std::size_t width)
      : exploration_(exploration), folder_(std::move(folder)), width_(width) {}

  std::string result() && {
    undecided();
    failures();
    command("Report:    ", "report.html");
    command("Grid:      roulette explain ", ".");
    command("Evidence:  roulette bundle ", ".");
    out_ += "\n";
    ending();
    return std::move(out_);
  }

  std::string details(const std::string& strength) && {
    if (!exploration_.cells.empty()) grid();
    titled_list("Not covered", not_covered(exploration_));
    if (!strength.empty()) paragraph("strength: ", strength);
    paragraph("", effort_of(exploration_));
    out_ += "\n";
    undecided();
    failures();
    ending();
    return std::move(out_);
  }

 private:
  // `items` after `first`, in as many lines as they need.
  void fill(const std::string& first, const std::vector<std::string>& items,
            const std::string& between) {
    std::string line = first;
    for (const std::string& item : items) {
      if (line.size() > first.size() && line.size() + between.size() + item.size() > width_)
        out_ += std::exchange(line, std::string(first.size(), ' ')) + "\n";
      line += (line.size() > first.size() ? between : "") + item;
    }
    out_ += line + "\n";
  }

  void paragraph(const std::string& first, const std::string& words) {
    fill(first, split_at(visible_line(words), ' '), " ");
  }

  void titled_list(const std::string& title, const std::vector<std::string>& lines) {
    if (lines.empty()) return;
    out_ += title + ":\n";
    for (const std::string& line : lines) paragraph("  - ", line);
    out_ += "\n";
  }

  void command(const std::string& words, const std::string& path) {
    if (path.empty()) return;
    const std::string whole = (path == "." ? folder_ : folder_ / path).string();
    out_ += words + visible_line(shell_word(whole.starts_with('-') ? "./" + whole : whole)) + "\n";
  }

  void columns_of_grid(std::span<const std::string> columns, const std::vector<GridRow>& rows) {
    std::string lines;
    for (const std::string& column : columns) {
      out_ += lines + visible_line(column) + "\n";
      lines += "| ";
    }
    for (const GridRow& row : rows) {
      std::string signs;
      for (const std::string& column : columns) {
        const Square* square = row.at(column);
        signs += {square == nullptr ? '.' : status_row(square->status).sign, ' '};
      }
      if (!consists_of(signs, ". ")) out_ += signs + " " + visible_line(row.name) + "\n";
    }
    out_ += "\n";
  }

  void grid() {
    const Grid all = grid_of(exploration_);
    std::size_t longest = 0;
    for (const GridRow& row : all.rows) longest = std::max(longest, row.name.size() + 1);
    const std::size_t fitting = std::max(kFewestColumns, (width_ - std::min(width_, longest)) / 2);
    std::span<const std::string> left = all.columns;
    while (!left.empty()) {
      const std::size_t parts = (left.size() + fitting - 1) / fitting;
      const std::size_t count = (left.size() + parts - 1) / parts;
      columns_of_grid(left.first(count), all.rows);
      left = left.subspan(count);
    }
    longest = 0;
    for (const GridRow& row : all.without_point) longest = std::max(longest, row.name.size());
    for (const GridRow& row : all.without_point) {
      std::vector<std::string> items;
      for (const Square& square : row.squares)
        items.push_back(status_row(square.status).sign + (" " + visible_line(square.column)));
      fill(visible_line(row.name) + std::string(longest + 2 - row.name.size(), ' '), items, "   ");
    }
    if (!all.without_point.empty()) out_ += "\n";
    legend(all, kGridNote);
  }

  // Of the statuses that its squares show.
  void legend(const Grid& grid, const char* note) {
    std::set<CellStatus> shown;
    for (const std::vector<GridRow>* rows : {&grid.rows, &grid.without_point}) {
      for (const GridRow& row : *rows)
        for (const Square& square : row.squares) shown.insert(square.status);
    }
    std::vector<std::string> items;
    for (const CellStatus status : shown)
      items.push_back(status_row(status).sign + (" " + std::string(status_row(status).word)));
    items.emplace_back(". no cell");
    fill("Legend: ", items, "   ");
    paragraph("", note);
    out_ += "\n";
  }

  void part_table() {
    const Grid table = part_table_of(exploration_);
    if (table.columns.empty()) return;
    std::vector<std::string> lines{""};
    for (const GridRow& row : table.rows) lines.push_back(visible_line(row.name));
    for (const std::string& column : table.columns) {
      const std::size_t start = std::ranges::max(lines, {}, &std::string::size).size() + 2;
      for (std::string& line : lines) line.resize(start, ' ');
      lines.front() += column;
      for (std::size_t i = 0; i < table.rows.size(); ++i) {
        const Square* square = table.rows[i].at(column);
        lines[i + 1] += square == nullptr
                            ? "."
                            : status_row(square->status).sign + (" " + square->count_text());
      }
    }
    out_ += joined(lines, "\n") + "\n\n";
    legend(table, kPartTableNote);
  }

  void undecided() {
    const std::vector<std::string> lines = undecided_cells(exploration_);
    if (lines.empty()) return;
    out_ += counted(lines.size(), "undecided cell") + ":\n";
    bullets(lines);
    out_ += "\n";
  }

  void bullets(const std::vector<std::string>& lines) {
    for (std::size_t i = 0; i < std::min(lines.size(), kMostCellsListed); ++i)
      paragraph("  - ", lines[i]);
    if (lines.size() > kMostCellsListed)
      out_ += formatted("  - and %zu more; see report.html\n", lines.size() - kMostCellsListed);
  }

  void finding(std::size_t index) {
    const explore::ExplorationFinding& found = exploration_.findings[index];
    out_ += formatted("Finding %zu: ", index + 1) + visible_line(name_of(found)) + ", after " +
            duration_text(found.after_s) + "\n";
    paragraph("  ", explanation_of(exploration_, found));
    paragraph("  ", cause_of(exploration_, found));
    bullets(sentences_of(exploration_, found.cells));
    if (!found.also_runs.empty()) paragraph("  ", recurrence_of(found));
    bullets(sentences_of(exploration_, found.also_cells));
    if (!found.remedy.empty()) paragraph("  To fix it: ", found.remedy);
    command("  Reproduce: roulette run ", found.reproduction);
    command("  Timeline:  roulette explain ", run_of(found));
    out_ += "\n";
  }

  void failures() {
    for (std::size_t i = 0; i < exploration_.findings.size(); ++i) finding(i);
    for (const explore::RunEntry& run : unexplained_failures(exploration_)) {
      paragraph("A run failed: ", as_sentence(run.summary));
      command("  Timeline:  roulette explain ", run.folder);
      out_ += "\n";
    }
  }

  // A terminal shows the end of the output, and a script reads its last line.
  void ending() {
    part_table();
    const ResultLines lines = result_lines_of(exploration_);
    paragraph("What happened:   ", lines.happened);
    paragraph("What was tested: ", lines.tested + ".");
    paragraph("What to do next: ", lines.next);
    out_ += judge::verdict_name(verdict_of(exploration_)) +
            (": " + visible_line(summary_of(exploration_))) + ".\n";
  }

  const explore::Exploration& exploration_;
  std::filesystem::path folder_;
  std::size_t width_;
  std::string out_;
};

}  // namespace

std::string result_text(const explore::Exploration& exploration,
                        const std::filesystem::path& folder, std::size_t width) {
  return TextPage(exploration, folder, width).result();
}

std::string grid_text(const explore::Exploration& exploration, const std::filesystem::path& folder,
                      const std::string& strength, std::size_t width) {
  return TextPage(exploration, folder, width).details(strength);
}

}  // namespace roulette::chaos::view
