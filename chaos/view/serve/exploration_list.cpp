// See exploration_list.h.
#include "chaos/view/serve/exploration_list.h"

#include <algorithm>
#include <ctime>
#include <functional>

#include <sys/stat.h>

#include "chaos/base/text/shell_word.h"
#include "chaos/explore/record/stored_strength.h"
#include "chaos/view/exploration/grid.h"
#include "chaos/view/exploration/sentences.h"
#include "chaos/view/exploration/views.h"
#include "chaos/view/serve/first_screens.h"
#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/run_list.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;
using Json = ordered_json;
using explore::Exploration;

constexpr std::int64_t kNanosecondsPerSecond = 1'000'000'000;

std::vector<fs::path> subfolders(const fs::path& folder, std::error_code& failed) {
  std::vector<fs::path> out;
  for (fs::directory_iterator at(folder, failed), end; !failed && at != end; at.increment(failed)) {
    std::error_code unused;
    if (!at->is_symlink(unused) && at->is_directory(unused)) out.push_back(at->path());
  }
  return out;
}

std::vector<fs::path> run_folders(const fs::path& exploration) {
  std::error_code unused;  // there is no such folder before the first run
  if (fs::is_symlink(exploration / "runs", unused)) return {};
  std::vector<fs::path> out = subfolders(exploration / "runs", unused);
  std::erase_if(out, [](const fs::path& run) { return !is_run_name(run.filename().string()); });
  return out;
}

// The id of a run with this folder in explore.json; null for none.
Json run_id(const std::string& folder) {
  return folder.empty() ? Json() : Json(fs::path(folder).filename().string());
}

// explore.json has the folder of a run only when it has ended. Of several, any one is returned.
Json current_run(const ListedExploration& listed) {
  for (const fs::path& run : run_folders(listed.folder))
    if (state_of(run) == RunState::Live) return run.filename().string();
  return nullptr;
}

Json rows_json(const std::vector<GridRow>& rows, const char* name_key) {
  Json out = Json::array();
  for (const GridRow& row : rows) {
    Json squares = Json::array();
    for (const Square& square : row.squares)
      squares.push_back({{"column", square.column},
                         {"status", status_row(square.status).word},
                         {"status_id", status_row(square.status).name},
                         {"count", square.count_text()},
                         {"cells", square.cells}});
    out.push_back({{name_key, row.name}, {"squares", std::move(squares)}});
  }
  return out;
}

Json findings_json(const Exploration& exploration, const fs::path& folder) {
  Json out = Json::array();
  for (const explore::ExplorationFinding& finding : exploration.findings) {
    const std::string command =
        "roulette run " + shell_word((folder / finding.reproduction).string());
    out.push_back({{"name", name_of(finding)},
                   {"text", explanation_of(exploration, finding)},
                   {"cause", cause_of(exploration, finding)},
                   {"faults", sentences_of(exploration, finding.cells)},
                   {"remedy", finding.remedy},
                   {"command", finding.reproduction.empty() ? Json() : Json(command)},
                   {"run", run_id(run_of(finding))}});
  }
  return out;
}

Json legend_json(const Exploration& exploration) {
  const std::vector<record::CellResult> cells = results_of(exploration);
  Json out = Json::array();
  for (const record::CellStatusRow& row : record::cell_statuses())
    out.push_back({{"status", row.word},
                   {"status_id", row.name},
                   {"meaning", meaning_of(row.status)},
                   {"cells", count_cells(cells, row.status)}});
  return out;
}

Json explored_runs_json(const Exploration& exploration, bool is_live) {
  Json out = Json::array();
  for (std::size_t i = 0; i < exploration.runs.size(); ++i) {
    const explore::RunEntry& run = exploration.runs[i];
    RunState state = run.verdict == "error" ? RunState::Broken : RunState::Finished;
    if (is_live && is_under_way(exploration, i)) state = RunState::Live;
    out.push_back({{"id", run_id(run.folder)},
                   {"state", run_state_name(state)},
                   {"purpose", purpose_name(run.purpose)},
                   {"cells", run.cells.size()},
                   {"cell_indexes", cells_named(exploration, run.cells)},
                   {"verdict", run.verdict},
                   {"summary", run.summary},
                   {"took_s", run.took_s}});
  }
  return out;
}

Result<Exploration> read_listed(const ListedExploration& listed) {
  if (listed.bytes <= kMaxRecordFileBytes) return explore::read_exploration(listed.folder);
  return Error{ErrorKind::Preflight, "explore.json is larger than " +
                                         counted(kMaxRecordFileBytes, "byte") +
                                         "; use `roulette report` on its folder"};
}

}  // namespace

Json exploration_row(const ListedExploration& listed) {
  const std::int64_t changed_s = listed.changed_ns / kNanosecondsPerSecond;
  Json out{{"id", listed.folder.filename().string()}, {"changed_s", changed_s}};
  if (!listed.record) {
    out.update({{"state", "unreadable"}, {"summary", listed.record.error().message}});
    return out;
  }
  const Exploration& exploration = *listed.record;
  const bool ended = !exploration.ending.empty();
  const Json current = ended ? Json() : current_run(listed);
  const bool live = !current.is_null() || std::time(nullptr) - changed_s < kBetweenRunsS;
  out.update({{"state", ended ? "finished" : (live ? "live" : "broken")},
              {"title", exploration.title},
              {"verdict", judge::verdict_name(verdict_of(exploration))},
              {"summary", summary_of(exploration)},
              {"effort", effort_of(exploration)},
              {"current_run", current}});
  return out;
}

Json exploration_page(const ListedExploration& listed) {
  Json out = exploration_row(listed);
  if (!listed.record) return out;
  const Exploration& exploration = *listed.record;
  const Grid grid = grid_of(exploration);
  const bool is_live = string_member(out, "state") == "live";
  out["first_screen"] =
      first_screen_json(exploration.ending.empty() ? open_exploration_screen(exploration, is_live)
                                                   : exploration_first_screen(exploration));
  out["findings"] = findings_json(exploration, listed.folder);
  out["columns"] = grid.columns;
  out["rows"] = rows_json(grid.rows, "point");
  out["without_point"] = rows_json(grid.without_point, "point");
  out["grid_note"] = kGridNote;
  const Grid table = part_table_of(exploration);
  out["parts"] = {{"columns", table.columns},
                  {"rows", rows_json(table.rows, "name")},
                  {"note", kPartTableNote}};
  out["undecided"] = undecided_cells(exploration);
  out["strength"] = explore::stored_strength(listed.folder);
  out["legend"] = legend_json(exploration);
  out["not_covered"] = not_covered(exploration);
  out["cells"] = Json::array();
  for (const explore::Cell& cell : exploration.cells)
    out["cells"].push_back({{"id", cell.result.id},
                            {"sentence", cell.sentence},
                            {"tier", tier_name(cell.tier)},
                            {"status", status_row(cell.result.status).word},
                            {"status_id", status_row(cell.result.status).name},
                            {"reason", cell.result.reason},
                            {"run", run_id(cell.result.run_folder)}});
  out["runs"] = explored_runs_json(exploration, is_live);
  return out;
}

Status ExplorationList::refresh() {
  std::error_code failed;
  std::vector<ListedExploration> found;
  for (const fs::path& folder : subfolders(dir_, failed)) {
    struct stat file {};
    if (::lstat((folder / explore::kExplorationFile).c_str(), &file) != 0 || !S_ISREG(file.st_mode))
      continue;
    found.push_back({folder, file.st_mtim.tv_sec * kNanosecondsPerSecond + file.st_mtim.tv_nsec,
                     file.st_ino, static_cast<std::uint64_t>(file.st_size)});
  }
  if (failed) return Error{ErrorKind::Io, dir_.string() + ": " + failed.message()};
  std::ranges::stable_sort(found, std::greater<>(), &ListedExploration::changed_ns);
  std::vector<ListedExploration> before = std::exchange(listed_, {});
  std::uint64_t bytes_read = 0;
  for (ListedExploration& one : found) {
    if (listed_.size() == kMaxExplorationsListed) break;
    const auto known = std::ranges::find(before, one.folder, &ListedExploration::folder);
    if (known != before.end() && known->changed_ns == one.changed_ns && known->inode == one.inode &&
        known->bytes == one.bytes) {
      one.record = std::move(known->record);
    } else if (bytes_read < kMaxBytesPerLook) {
      bytes_read += one.bytes;
      one.record = read_listed(one);
    } else {
      continue;
    }
    listed_.push_back(std::move(one));
  }
  left_out_ = found.size() - listed_.size();
  return {};
}

Json ExplorationList::as_json() const {
  Json rows = Json::array();
  for (const ListedExploration& one : listed_) rows.push_back(exploration_row(one));
  return {{"explorations", std::move(rows)}, {"left_out", left_out_}};
}

const ListedExploration* ExplorationList::find(const std::string& id) const {
  for (const ListedExploration& one : listed_)
    if (one.folder.filename().string() == id) return &one;
  return nullptr;
}

std::optional<fs::path> ExplorationList::find_run(const std::string& id) const {
  for (const ListedExploration& one : listed_)
    for (const fs::path& run : run_folders(one.folder))
      if (run.filename().string() == id) return run;
  return std::nullopt;
}

}  // namespace roulette::chaos::view::serve
