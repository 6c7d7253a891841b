// The outputs of a matrix: see matrix_report.h.
#include "chaos/cluster/matrix/matrix_report.h"

#include <algorithm>
#include <map>
#include <set>

#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

using Json = ordered_json;

constexpr std::size_t kUnreachablePerMille = 50;  // at most: under 5 %

Json reasons_of(const MatrixReport& report, record::CellStatus status) {
  Json out = Json::array();
  for (const record::CellResult& cell : report.cells) {
    if (cell.status == status) out.push_back({{"cell", cell.id}, {"reason", cell.reason}});
  }
  return out;
}

// Rows that share their columns: the points of one role.
struct Block {
  std::vector<std::string> blows, points;                   // in the order of the cells
  std::map<std::string, std::vector<std::string>> victims;  // blow -> its columns
  std::map<std::string, std::map<std::string, record::CellStatus>>
      at;  // point -> blow/victims -> status
};
constexpr std::size_t kNarrow = 8;  // columns; a blow with more (pairs) is drawn by itself

std::string padded(std::string text, std::size_t size) {
  text.resize(std::max(text.size(), size), ' ');
  return text;
}

std::string glyphs(const Block& block, const std::string& point, const std::string& blow) {
  std::string out;
  for (const std::string& victims : block.victims.at(blow)) {
    const auto& row = block.at.at(point);
    const auto found = row.find(blow + "/" + victims);
    out += found == row.end() ? ' ' : record::status_row(found->second).sign;
  }
  return out;
}

// Tens and fives above numbered columns: "    .    1    .    2".
std::string ruler(std::size_t columns) {
  std::string out;
  for (std::size_t i = 1; i <= columns; ++i)
    out += i % 10 == 0 ? static_cast<char>('0' + i / 10 % 10) : i % 5 == 0 ? '.' : ' ';
  return out;
}

void draw(const std::string& role, const Block& block, std::string& out) {
  std::size_t width = role.size();
  for (const std::string& point : block.points) width = std::max(width, point.size());
  const auto narrow = [&](const std::string& blow) {
    return block.victims.at(blow).size() <= kNarrow;
  };
  std::string head = padded(role, width), names;
  for (const std::string& blow : block.blows) {
    if (!narrow(blow)) continue;
    head += "  " + padded(blow, block.victims.at(blow).size());
    if (names.empty()) {
      for (const std::string& victims : block.victims.at(blow)) names += " " + victims;
    }
  }
  out += head + "\n";
  for (const std::string& point : block.points) {
    out += padded(point, width);
    for (const std::string& blow : block.blows) {
      if (narrow(blow)) out += "  " + padded(glyphs(block, point, blow), blow.size());
    }
    out += "\n";
  }
  out += "columns within a fault:" + names + "\n\n";
  for (const std::string& blow : block.blows) {
    if (narrow(blow)) continue;
    out += role + ", " + blow + "\n" + padded("", width) + "  " +
           ruler(block.victims.at(blow).size()) + "\n";
    for (const std::string& point : block.points)
      out += padded(point, width) + "  " + glyphs(block, point, blow) + "\n";
    out += "\n";
  }
}

// The numbered columns, once.
std::string legend(const std::vector<std::string>& columns) {
  std::string out;
  for (std::size_t i = 0; i < columns.size(); ++i)
    out += formatted("%3zu %s\n", i + 1, columns[i].c_str());
  return out.empty() ? out : "numbered columns:\n" + out + "\n";
}

}  // namespace

record::CellResult result_of(const Cell& cell) {
  record::CellResult out;
  out.id = cell.id();
  out.point = cell.point.point;
  out.fault = blow_name(cell.blow);
  out.victims = victims_name(cell.victims);
  out.occurrence = occurrence_name(cell.occurrence);
  out.expected = expectation_name(cell.expected);
  out.reason = "the matrix ended before this cell ran";
  return out;
}

std::size_t MatrixReport::count(record::CellStatus status) const {
  return record::count_cells(cells, status);
}

int MatrixReport::exit_code() const {
  if (count(record::CellStatus::Failed) > 0) return 1;
  if (cells.empty() || count(record::CellStatus::NotRun) > 0 ||
      count(record::CellStatus::Unproven) > 0)
    return 2;
  return count(record::CellStatus::Unreachable) * 1000 >= cells.size() * kUnreachablePerMille &&
                 count(record::CellStatus::Unreachable) > 0
             ? 2
             : 0;
}

std::string matrix_json(const MatrixReport& report) {
  Json out;
  out["format"] = "roulette-matrix";
  out["version"] = 1;
  out["kind"] = report.kind;
  out["scheme"] = report.scheme;
  out["seed"] = report.seed;
  out["points"] = report.points;
  out["cells"] = report.cells.size();
  out["exercised"] = report.count(record::CellStatus::Exercised);
  out["unreachable"] = reasons_of(report, record::CellStatus::Unreachable);
  out["failed"] = report.count(record::CellStatus::Failed);
  out["failures"] = reasons_of(report, record::CellStatus::Failed);
  out["unproven"] = reasons_of(report, record::CellStatus::Unproven);
  out["not_run"] = report.count(record::CellStatus::NotRun);
  out["lives"] = report.lives;
  out["took_s"] = report.took_s;
  out["list"] = Json::array();
  for (const record::CellResult& cell : report.cells) {
    Json line{{"cell", cell.id},         {"point", cell.point},
              {"blow", cell.fault},       {"victims", cell.victims},
              {"occurrence", cell.occurrence}, {"expected", cell.expected},
              {"status", record::status_name(cell.status)}};
    if (cell.status != record::CellStatus::Exercised) line["reason"] = cell.reason;
    line["scheme"] = cell.scheme;
    line["struck"] = cell.victim_names;
    line["life"] = cell.run_folder;
    line["fault_id"] = cell.fault_id;
    line["took_ms"] = cell.took_ms;
    out["list"].push_back(std::move(line));
  }
  return out.dump(1, ' ', false, Json::error_handler_t::replace) + "\n";
}

std::string matrix_junit(const MatrixReport& report) {
  return record::cells_junit("roulette matrix " + report.kind, report.cells,
                             [](const record::CellResult& cell) {
                               return cell.fault + "/" + cell.victims + "/" + cell.occurrence;
                             });
}

std::string matrix_heat_map(const MatrixReport& report) {
  std::vector<std::string> roles, numbered;
  std::map<std::string, std::vector<std::string>> columns;  // blow -> victims, of all roles
  std::set<std::string> wide;                               // blows that some role has many of
  std::map<std::string, Block> blocks;
  for (const record::CellResult& cell : report.cells) {
    const std::string role = cell.point.substr(0, cell.point.find('.'));
    record::note_once(roles, role);
    Block& block = blocks[role];
    record::note_once(block.blows, cell.fault);
    record::note_once(block.victims[cell.fault], cell.victims);
    record::note_once(columns[cell.fault], cell.victims);
    record::note_once(block.points, cell.point);
    const auto [slot, first] =
        block.at[cell.point].emplace(cell.fault + "/" + cell.victims, cell.status);
    if (!first) slot->second = std::max(slot->second, cell.status);
  }
  for (const auto& [role, block] : blocks) {
    for (const auto& [blow, victims] : block.victims) {
      if (victims.size() > kNarrow) wide.insert(blow);
    }
  }
  for (const std::string& blow : wide) {
    for (const std::string& name : columns.at(blow)) record::note_once(numbered, name);
  }
  std::string out;
  for (const std::string& role : roles) {
    Block& block = blocks.at(role);
    for (auto& [blow, victims] : block.victims) {
      if (wide.contains(blow)) victims = numbered;  // one number means one point
    }
    draw(role, block, out);
  }
  return out + legend(numbered) +
         "# exercised   F failed   u unreachable   ? unproven   - not run   (blank: no cell)\n";
}

}  // namespace roulette::chaos::cluster
