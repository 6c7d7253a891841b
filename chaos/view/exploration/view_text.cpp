// An exploration as text for a terminal. See views.h.
//
// The signs are on the left and the point on the right, so a long name never moves a column.
#include <algorithm>
#include <span>
#include <utility>

#include "chaos/base/text/duration_text.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "chaos/explore/record/grid.h"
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

  std::string text(const std::string& strength) && {
    if (!exploration_.cells.empty()) grid();
    open_cells();
    titled_list("Not covered", explore::not_covered(exploration_));
    for (std::size_t i = 0; i < exploration_.findings.size(); ++i) finding(i);
    for (const explore::RunEntry& run : explore::unexplained_failures(exploration_)) {
      paragraph("A run failed: ", explore::as_sentence(run.summary));
      command("Timeline:  roulette explain ", run.folder);
      out_ += "\n";
    }
    if (!strength.empty()) paragraph("strength: ", strength);
    verdict();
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
    const std::string whole = (folder_ / path).string();
    out_ += "  " + words + visible_line(shell_word(whole.starts_with('-') ? "./" + whole : whole)) +
            "\n";
  }

  void columns_of_grid(std::span<const std::string> columns,
                       const std::vector<explore::GridRow>& rows) {
    std::string lines;
    for (const std::string& column : columns) {
      out_ += lines + visible_line(column) + "\n";
      lines += "| ";
    }
    for (const explore::GridRow& row : rows) {
      std::string signs;
      for (const std::string& column : columns) {
        const explore::Square* square = row.at(column);
        signs += {square == nullptr ? '.' : status_row(square->status).sign, ' '};
      }
      if (!consists_of(signs, ". ")) out_ += signs + " " + visible_line(row.point) + "\n";
    }
    out_ += "\n";
  }

  void grid() {
    const explore::Grid all = explore::grid_of(exploration_);
    std::size_t longest = 0;
    for (const explore::GridRow& row : all.rows) longest = std::max(longest, row.point.size() + 1);
    const std::size_t fitting = std::max(kFewestColumns, (width_ - std::min(width_, longest)) / 2);
    std::span<const std::string> left = all.columns;
    while (!left.empty()) {
      const std::size_t parts = (left.size() + fitting - 1) / fitting;
      const std::size_t count = (left.size() + parts - 1) / parts;
      columns_of_grid(left.first(count), all.rows);
      left = left.subspan(count);
    }
    longest = 0;
    for (const explore::GridRow& row : all.without_point)
      longest = std::max(longest, row.point.size());
    for (const explore::GridRow& row : all.without_point) {
      std::vector<std::string> items;
      for (const explore::Square& square : row.squares)
        items.push_back(status_row(square.status).sign + (" " + visible_line(square.column)));
      fill(visible_line(row.point) + std::string(longest + 2 - row.point.size(), ' '), items,
           "   ");
    }
    if (!all.without_point.empty()) out_ += "\n";
    legend();
  }

  void legend() {
    const std::vector<record::CellResult> cells = explore::results_of(exploration_);
    std::vector<std::string> items;
    for (const record::CellStatusRow& row : record::cell_statuses())
      if (count_cells(cells, row.status) > 0)
        items.push_back(row.sign + (" " + std::string(row.word)));
    items.emplace_back(". no cell");
    fill("Legend: ", items, "   ");
    out_ += "\n";
  }

  // The cells that were tried without a result, with the reason.
  void open_cells() {
    for (const CellStatus status : {CellStatus::Unproven, CellStatus::Unreachable}) {
      std::vector<std::string> lines;
      for (const explore::Cell& cell : exploration_.cells)
        if (cell.result.status == status)
          lines.push_back(cell.result.id + ": " + explore::with_short_hashes(cell.result.reason));
      if (lines.empty()) continue;
      out_ += counted(lines.size(), "cell") + " " + std::string(status_row(status).word) + ":\n";
      bullets(lines);
      out_ += "\n";
    }
  }

  void bullets(const std::vector<std::string>& lines) {
    for (std::size_t i = 0; i < std::min(lines.size(), kMostCellsListed); ++i)
      paragraph("  - ", lines[i]);
    if (lines.size() > kMostCellsListed)
      out_ += formatted("  - and %zu more; see report.html\n", lines.size() - kMostCellsListed);
  }

  void finding(std::size_t index) {
    const explore::ExplorationFinding& found = exploration_.findings[index];
    out_ += formatted("Finding %zu: ", index + 1) + visible_line(explore::name_of(found)) +
            ", after " + duration_text(found.after_s) + "\n";
    paragraph("  ", explore::explanation_of(exploration_, found));
    paragraph("  ", explore::cause_of(exploration_, found));
    bullets(explore::sentences_of(exploration_, found.cells));
    if (!found.also_runs.empty()) paragraph("  ", explore::recurrence_of(found));
    bullets(explore::sentences_of(exploration_, found.also_cells));
    if (!found.remedy.empty()) paragraph("  To fix it: ", found.remedy);
    command("Reproduce: roulette run ", found.reproduction);
    command("Timeline:  roulette explain ", explore::run_of(found));
    out_ += "\n";
  }

  void verdict() {
    paragraph("", explore::effort_of(exploration_));
    paragraph(std::string(judge::verdict_name(explore::verdict_of(exploration_))) + ": ",
              explore::summary_of(exploration_) + ".");
  }

  const explore::Exploration& exploration_;
  std::filesystem::path folder_;
  std::size_t width_;
  std::string out_;
};

}  // namespace

std::string grid_text(const explore::Exploration& exploration, const std::filesystem::path& folder,
                      const std::string& strength, std::size_t width) {
  return TextPage(exploration, folder, width).text(strength);
}

}  // namespace roulette::chaos::view
