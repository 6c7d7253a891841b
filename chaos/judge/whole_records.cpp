// See whole_records.h.
#include "chaos/judge/whole_records.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <fstream>
#include <sstream>

#include <nlohmann/json.hpp>

#include "chaos/experiment/desktop_files.h"

namespace roulette::check {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

constexpr std::array kEnvironment{"cores",       "fdatasync_p50_us", "format", "kernel", "machine",
                                  "planted_bug", "programs",         "scheme", "version"};

constexpr std::array kPrograms{
    "bitcoind", "etcd", "roulette", "roulette-coordinator", "roulette-ledger", "roulette-signer"};

// A replica that was lost for good may have exported nothing.
bool may_be_missing(const History& history, const Source& source) {
  const std::set<std::string> lost = history.lost();
  return !source.present && std::any_of(lost.begin(), lost.end(), [&](const std::string& name) {
    return source.file == "state/" + name + ".ndjson";
  });
}

bool read(const History& history, const std::string& file) {
  return std::any_of(history.sources.begin(), history.sources.end(),
                     [&](const Source& source) { return source.file == file; });
}

}  // namespace

void weigh_wholeness(const std::string& run_dir, const History& history, const RunFacts& facts,
                     Reasons& reasons) {
  const auto say = [&](const Finding& what) { reasons.inconclusive.push_back(what); };
  for (const Source& source : history.sources) {
    if (source.whole() || may_be_missing(history, source)) continue;
    say(source.first_defect());
  }
  for (const Replica& replica : history.replicas) {
    if (replica.tables.size() > 1)
      say({"second-tables-digest", {{"at", history.ref(replica.tables[1].at)}}});
  }
  // A matrix's cluster measures none.
  for (const Spawned& e : history.events.spawned) {
    const std::string role = e.name.substr(0, e.name.rfind('-'));
    if (!facts.memory_mb.empty() && !facts.memory_mb.contains(role))
      return say({"memory-not-recorded", {{"role", role}}});
  }
  std::error_code error;
  for (fs::directory_iterator i(fs::path(run_dir) / "state", error), end; !error && i != end;
       i.increment(error)) {
    const std::string name = i->path().filename().string();
    // What a fault took from a signer that never came back is read by nobody.
    if (chaos::is_desktop_file(name) || name.find(".before-") != std::string::npos) continue;
    if (!read(history, "state/" + name)) say({"record-of-no-process", {{"file", "state/" + name}}});
  }
}

std::optional<Finding> environment_defect(const std::string& run_dir) {
  const std::string name = "environment.json";
  std::ifstream in(fs::path(run_dir) / name, std::ios::binary);
  if (!in) return Finding("file-missing", {{"file", name}});
  std::ostringstream text;
  text << in.rdbuf();
  const json read = json::parse(text.str(), nullptr, false);
  if (!read.is_object() || read.value("format", json()) != "roulette-environment" ||
      read.dump(2, ' ', false, json::error_handler_t::replace) + "\n" != text.str())
    return Finding("file-reformatted", {{"file", name}});
  for (const char* field : kEnvironment) {
    if (!read.contains(field))
      return Finding("file-field-missing", {{"file", name}, {"field", field}});
  }
  for (const char* program : kPrograms) {
    const json known = read.at("programs").value(program, json("missing"));
    const bool told = known.is_object() && known.contains("path") && known.contains("sha256") &&
                      known.contains("version");
    if (!known.is_null() && !told)
      return Finding("program-not-recorded", {{"file", name}, {"program", program}});
  }
  return std::nullopt;
}

}  // namespace roulette::check
