// Notes about parts: see left_parts.h.
#include "chaos/targets/system/left_parts.h"

#include <cerrno>
#include <charconv>
#include <csignal>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>

#include <unistd.h>

#include "chaos/base/process/own_files.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/system/part_control.h"
#include "chaos/targets/system/process/kill_hazard.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

namespace fs = std::filesystem;

constexpr const char* kFolder = "roulette-parts";

Result<fs::path> note_of(const experiment::PartPlan& part) {
  const Result<std::string> folder = private_folder(kFolder);
  if (!folder) return folder.error();
  return fs::path(*folder) / (std::to_string(::getpid()) + "-" + part.name);
}

// Its number may be another one's by now.
std::optional<HeldProcess> living(const json& process) {
  Result<HeldProcess> held = HeldProcess::hold(process.at("pid").get<pid_t>());
  if (held && held->facts().start_ticks == process.at("start_ticks").get<std::uint64_t>())
    return std::move(held).value();
  return std::nullopt;
}

// A note's name starts with its writer's pid. While that process lives, a note that does not parse
// may be an unfinished draft.
bool writer_may_live(const fs::path& note) {
  const std::string name = note.filename().string();
  pid_t pid = 0;
  std::from_chars(name.data(), name.data() + name.size(), pid);
  return pid > 0 && ::kill(pid, 0) == 0;
}

// Every note has these keys, because released versions read them all.
json blank_note() {
  return {{"pid_file", ""},
          {"executable", ""},
          {"systemd", ""},
          {"container", ""},
          {"engine", kDefaultEngine}};
}

// Nothing if this program does not have the part's kind.
std::optional<bool> is_back(const json& note) {
  json keys = json::object();
  for (const auto& [key, value] : note.items()) {
    if (value.is_string() && !value.text().empty() && key != "part" && key != "start")
      keys[key] = value;
  }
  std::optional<experiment::PartTarget> target = experiment::read_target(keys, {});
  if (!target) return std::nullopt;
  experiment::PartPlan part;
  part.target = std::move(*target);
  return control_of({part, ""})->find().ok();
}

// Empty: nothing is left of it.
std::string describe_left_part(const json& note) {
  const std::string pid = std::to_string(note.at("pid").get<pid_t>());
  const std::string part = "part " + note.at("part").get<std::string>();
  const std::optional<HeldProcess> alive = living(note);
  if (alive && alive->stopped()) return part + " is still paused; resume it: kill -CONT " + pid;
  if (note.at("started").get<bool>()) {
    std::string pids = alive ? " " + pid : "";
    for (const HeldProcess& root : roots_of(Lineage{note.value("lineage", std::uint64_t{0})})) {
      const std::string other = std::to_string(root.facts().pid);
      if (other != pid && !is_engine_helper(root.facts().pid)) pids += " " + other;
    }
    return pids.empty() ? "" : part + " was started by a run and still runs; stop it: kill" + pids;
  }
  if (alive) return "";
  const std::optional<bool> back = is_back(note);
  if (back.value_or(false)) return "";
  return part + " was killed by a run and " +
         (back ? "is still down; start it: "
               : "is of a kind that this program cannot look for; if it is down, start it: ") +
         note.at("start").get<std::string>();
}

}  // namespace

Status note_part(const experiment::PartPlan& part, const ProcessFacts& process,
                 const std::string& start, Lineage lineage) {
  if (part.in_agent) return {};  // an agent restores its parts, and leaves no file behind
  const Result<fs::path> path = note_of(part);
  if (!path) return path.error();
  const Result<ProcessFacts> self = own_facts();
  if (!self) return self.error();
  const experiment::PartTarget& target = part.target;
  const bool has_start = !target.started_by_run && !target.start_words.empty();
  json note = blank_note();
  for (const auto& [key, value] : target.finding_keys) note[key] = value;
  note.update({{"tool", {{"pid", self->pid}, {"start_ticks", self->start_ticks}}},
               {"part", part.name},
               {"started", target.started_by_run},
               {"pid", process.pid},
               {"start_ticks", process.start_ticks},
               {"lineage", static_cast<std::uint64_t>(lineage)},
               {"start", unmasked(!start.empty() ? start
                                  : has_start    ? quoted_command(target.start_words)
                                                 : "as you do")}});
  const std::string fresh = path->string() + ".new";
  {
    std::ofstream out(fresh, std::ios::trunc);
    out << json_line(note) << std::flush;
    if (!out) return Error{ErrorKind::Preflight, fresh + ": " + std::strerror(errno)};
  }
  if (::rename(fresh.c_str(), path->c_str()) == 0) return {};
  return Error{ErrorKind::Preflight, path->string() + ": " + std::strerror(errno)};
}

void forget_part(const experiment::PartPlan& part) {
  if (part.in_agent) return;
  if (const Result<fs::path> path = note_of(part)) ::unlink(path->c_str());
}

std::vector<std::string> left_parts() {
  std::vector<std::string> out;
  const Result<std::string> folder = private_folder(kFolder);
  if (!folder) return out;
  std::error_code error;
  for (fs::directory_iterator i(*folder, error), end; !error && i != end; i.increment(error)) {
    std::ifstream in(i->path());
    const json note = json::parse(in, nullptr, false);
    std::string line;
    try {
      if (note.at("tool").at("pid") == ::getpid() || living(note.at("tool"))) continue;
      line = describe_left_part(note);
    } catch (const json::exception&) {  // cut off while it was written: nothing was done yet
      if (writer_may_live(i->path())) continue;
    }
    if (line.empty())
      ::unlink(i->path().c_str());
    else
      out.push_back(line);
  }
  return out;
}

}  // namespace roulette::chaos::targets
