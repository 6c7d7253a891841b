// See run_list.h.
#include "chaos/view/serve/run_list.h"

#include <algorithm>
#include <set>
#include <utility>
#include <vector>

#include "chaos/base/text/shallow_json.h"
#include "chaos/explore/record/exploration.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/growing_file.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/view/serve/file_stamps.h"
#include "chaos/view/serve/limits.h"
#include "common/base/json_text.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;
using Json = ordered_json;

constexpr std::size_t kMaxWords = 300;                  // bytes of a title or a reason
constexpr std::size_t kMaxBeginningBytes = 1 << 20;     // of a log, where its load begins
constexpr std::size_t kStampChars = 16, kTagChars = 4;  // "20261127T012821Z", "83ab"

Json read_object(const fs::path& path) {
  const auto text = runtime::read_whole_file(path, kMaxRecordFileBytes);
  if (!text) return Json::object();
  Json value = parse_shallow<Json>(std::string(text->begin(), text->end()));
  return value.is_object() ? value : Json::object();
}

// At a path of names in records that anybody may have written; null where it is something else.
Json number_at(const Json& from, std::initializer_list<const char*> names) {
  const Json* at = &from;
  for (const char* name : names) {
    if (!at->is_object() || !at->contains(name)) return nullptr;
    at = &at->at(name);
  }
  return at->is_number() ? *at : Json(nullptr);
}

// A reason may quote a whole record; null where it is no text.
Json words_of(const Json& value) {
  if (!value.is_string()) return nullptr;
  return value.text().substr(0, kMaxWords);
}

Json text_at(const Json& from, const char* name) {
  return from.contains(name) ? words_of(from.at(name)) : Json(nullptr);
}

const Json& list_at(const Json& from, const char* name) {
  static const Json kNone = Json::array();
  const auto found = from.find(name);
  return found != from.end() && found->is_array() ? *found : kNone;
}

std::string label_of(const std::string& id) {
  return id.substr(kStampChars + 1, id.size() - kStampChars - kTagChars - 2);
}

// "20261127T012821Z" as ISO 8601.
std::string began(const std::string& id) {
  return id.substr(0, 4) + "-" + id.substr(4, 2) + "-" + id.substr(6, 5) + ":" + id.substr(11, 2) +
         ":" + id.substr(13, 3);
}

// Why a run ended as it did: what stopped it, which invariants were violated, the first reason.
void add_reasons(const Json& verdict, const Json& journal, Json& facts) {
  facts["stopped"] =
      journal.value("interrupted", Json()) == true ? text_at(journal, "interruption") : nullptr;
  Json violated = Json::array();
  for (const Json& one : list_at(verdict, "invariants"))
    if (one.is_object() && text_at(one, "status") == "fail") violated.push_back(text_at(one, "id"));
  facts["violated"] = std::move(violated);
  const Json& reasons = list_at(verdict, "reasons");
  facts["reason"] = reasons.empty() ? nullptr : words_of(reasons.front());
}

// Of a run without a verdict: whether it came as far as its load, and if not, what its tool says.
void add_beginning(const fs::path& folder, Json& facts) {
  record::GrowingFile log(folder / "work" / "tool-0.events.ndjson");
  Json began = false, why;
  record::LineParser parser;
  const auto read = log.read_more(kMaxBeginningBytes, [&](std::string_view text) {
    record::FieldReader line = parser.parse(text);
    const std::string_view event = line.read<record::EventPrefix>().event;
    if (event == record::PhaseEvent::kEvent &&
        line.read<record::PhaseEvent>().name == "undisturbed")
      began = true;
    if (event == record::NotStartedEvent::kEvent)
      why = std::string(line.read<record::NotStartedEvent>().why.substr(0, kMaxWords));
  });
  facts["load_began"] = read && *read > 0 ? began : nullptr;
  facts["reason"] = why;
}

// The verdict writes 0 for what it did not measure; here that is null.
void add_metrics(const Json& verdict, Json& facts) {
  const Json requested = number_at(verdict, {"load", "requested"});
  const bool asked = requested != 0;
  facts["requested"] = requested;
  facts["settled"] = asked ? number_at(verdict, {"load", "settled"}) : Json(nullptr);
  facts["faults_proven"] = number_at(verdict, {"faults", "proven"});
  facts["faults_requested"] = number_at(verdict, {"faults", "requested"});
  facts["availability"] = asked ? number_at(verdict, {"availability"}) : Json(nullptr);
  for (const char* phase : {"undisturbed", "disturbed"}) {
    const bool measured = number_at(verdict, {"latency_ms", "withdrawal", phase, "n"}) != 0;
    for (const char* name : {"p50", "p99"})
      facts[std::string(name) + "_ms_" + phase] =
          measured ? number_at(verdict, {"latency_ms", "withdrawal", phase, name}) : Json(nullptr);
  }
}

Json facts_of(const fs::path& folder, const std::string& id, RunState state) {
  Json facts{
      {"id", id}, {"label", label_of(id)}, {"began", began(id)}, {"state", run_state_name(state)}};
  if (state == RunState::Broken) add_beginning(folder, facts);
  if (state != RunState::Finished) return facts;
  const Json verdict = read_object(folder / "verdict.json");
  const Json journal = read_object(folder / "journal.json");
  facts["title"] = text_at(journal, "title");
  facts["verdict"] = text_at(verdict, "verdict");
  const Json start = number_at(journal, {"start"}), end = number_at(journal, {"end"});
  facts["took_s"] = start.is_number_integer() && end.is_number_integer()
                        ? Json(end.get<std::int64_t>() - start.get<std::int64_t>())
                        : Json(nullptr);
  add_reasons(verdict, journal, facts);
  add_metrics(verdict, facts);
  return facts;
}

}  // namespace

bool is_run_name(const std::string& name) {
  if (name.size() < kStampChars + kTagChars + 3 || name[kStampChars] != '-' ||
      name[name.size() - kTagChars - 1] != '-')
    return false;
  const auto digit = [](char c) { return c >= '0' && c <= '9'; };
  for (std::size_t i = 0; i < kStampChars; ++i) {
    const bool fits = i == 8 ? name[i] == 'T' : i == 15 ? name[i] == 'Z' : digit(name[i]);
    if (!fits) return false;
  }
  return std::all_of(name.end() - kTagChars, name.end(),
                     [&](char c) { return digit(c) || (c >= 'a' && c <= 'f'); });
}

Status RunList::refresh() {
  std::error_code failed;
  std::vector<std::string> names;
  for (fs::directory_iterator at(dir_, failed), end; !failed && at != end; at.increment(failed)) {
    std::error_code unused;
    const std::string name = at->path().filename().string();
    if (fs::exists(at->path() / explore::kExplorationFile, unused)) continue;  // listed apart
    // One that is still empty was made a moment ago.
    if (is_run_name(name) && !at->is_symlink(unused) && at->is_directory(unused) &&
        (runs_.contains(name) || !fs::is_empty(at->path(), unused)))
      names.push_back(name);
  }
  if (failed) return Error{ErrorKind::Io, dir_.string() + ": " + failed.message()};
  std::sort(names.begin(), names.end(), std::greater<>());
  const std::size_t left_out = names.size() - std::min(names.size(), kMaxRunsListed);
  names.resize(names.size() - left_out);
  if (left_out != std::exchange(left_out_, left_out)) text_.clear();
  const std::set<std::string> there(names.begin(), names.end());
  if (std::erase_if(runs_, [&](const auto& run) { return !there.contains(run.first); }) > 0)
    text_.clear();
  for (const std::string& name : names) {
    const auto known = runs_.find(name);
    const std::string stamp = stamp_of_file(dir_ / name / "verdict.json");
    const bool is_unchanged = known != runs_.end() && known->second.verdict_stamp == stamp;
    if (is_unchanged && known->second.state != RunState::Live) continue;
    const RunState state = state_of(dir_ / name);
    if (is_unchanged && state == RunState::Live) continue;
    runs_[name] = {state, facts_of(dir_ / name, name, state), stamp};
    text_.clear();
  }
  return {};
}

Json RunList::as_json() const {
  Json rows = Json::array();
  for (const auto& [id, run] : runs_) rows.push_back(run.facts);
  return {{"runs", std::move(rows)}, {"left_out", left_out_}};
}

const std::string& RunList::as_text() {
  if (text_.empty()) text_ = json_line(as_json());
  return text_;
}

std::optional<fs::path> RunList::find(const std::string& id) const {
  if (!runs_.contains(id)) return std::nullopt;
  return dir_ / id;
}

}  // namespace roulette::chaos::view::serve
