// See run_story.h. Reads the records as lines and judges nothing: what it shows stands in them,
// with the place. The story follows names: the ids, keys and txids of the violation, and what the
// ledger's rows and the sessions say belongs to them.
#include "chaos/evidence/programme/run_story.h"

#include <algorithm>
#include <filesystem>
#include <set>

#include <nlohmann/json.hpp>

#include "chaos/base/files/record_file.h"
#include "common/base/json_text.h"

namespace roulette::chaos::evidence::programme {
namespace {

using nlohmann::json;
namespace fs = std::filesystem;

constexpr std::int64_t kAroundUs = 1'500'000;  // faults so near belong to the story
// 0: no time, or none of this century.
std::int64_t time_of(const json& fields) {
  constexpr std::uint64_t kLatestUs = std::uint64_t{1} << 60;
  const auto found = fields.find("t_us");
  if (found == fields.end() || !found->is_number_unsigned()) return 0;
  const auto t_us = found->get<std::uint64_t>();
  return t_us < kLatestUs ? static_cast<std::int64_t>(t_us) : 0;
}

class Story {
 public:
  Story(std::string run_dir, const judge::Finding& violation) : run_dir_(std::move(run_dir)) {
    take_names(violation);
  }

  std::vector<Moment> tell() {
    const std::vector<std::string> files = ledgers();
    if (names_.empty() || files.empty()) return {};
    for (const auto& file : files) widen_by_rows(file);
    widen_by_sessions();
    each_line("history.ndjson", [&](std::size_t line, const json& fields) {
      const auto op = fields.find("op");
      const bool ours = concerns(fields);
      if (ours && op != fields.end()) ops_.insert(*op);
      if (ours || (op != fields.end() && ops_.contains(*op)))
        add(fields, line, "history.ndjson", "client", string_member(fields, "type"));
    });
    each_line("events.ndjson", [&](std::size_t line, const json& fields) {
      if (concerns(fields))
        add(fields, line, "events.ndjson", string_member(fields, "process"),
            string_member(fields, "event"));
    });
    add_faults();
    std::ranges::stable_sort(told_, {}, &Moment::t_us);
    return std::move(told_);
  }

 private:
  // Only ids, keys, txids and session digests ever match a record. An outpoint names its txid.
  void take_names(const judge::Finding& finding) {
    for (const auto& argument : finding.arguments) {
      const std::string name = finding.text_argument(argument.first);
      if (!name.empty()) names_.insert(name.substr(0, name.find(':')));
      if (const auto* list = std::get_if<std::vector<std::string>>(&argument.second))
        names_.insert(list->begin(), list->end());
    }
    for (const judge::Finding& cause : finding.causes) take_names(cause);
  }

  std::vector<std::string> ledgers() const {
    std::vector<std::string> out;
    std::error_code error;
    for (const auto& entry : fs::directory_iterator(fs::path(run_dir_) / "state", error)) {
      const std::string name = entry.path().filename().string();
      if (name.starts_with("ledger-")) out.push_back("state/" + name);
    }
    std::sort(out.begin(), out.end());
    return out;
  }

  template <class Take>
  void each_line(const std::string& file, Take take) const {
    files::RecordStream in(fs::path(run_dir_) / file);
    std::string text;
    for (std::size_t line = 1; std::getline(in, text); ++line) {
      const json fields = json::parse(text, nullptr, false);
      if (fields.is_object()) take(line, fields);
    }
  }

  [[nodiscard]] bool named(const json& fields, const char* field) const {
    return names_.contains(string_member(fields, field));
  }
  [[nodiscard]] bool concerns(const json& fields) const {
    for (const char* field : {"withdrawal_id", "id", "key", "txid", "session_digest"})
      if (named(fields, field)) return true;
    return false;
  }
  void learn(const json& fields, std::initializer_list<const char*> wanted) {
    for (const char* field : wanted) {
      const std::string name = string_member(fields, field);
      if (!name.empty()) names_.insert(name);
    }
  }

  void widen_by_rows(const std::string& file) {
    each_line(file, [&](std::size_t, const json& fields) {
      if (string_member(fields, "type") == "withdrawal" && concerns(fields))
        learn(fields, {"withdrawal_id", "key", "txid"});
    });
  }
  // Sessions of the withdrawals that are known by now.
  void widen_by_sessions() {
    each_line("events.ndjson", [&](std::size_t, const json& fields) {
      if (string_member(fields, "event") == "session_opened" && concerns(fields))
        learn(fields, {"session_digest"});
    });
  }

  // A line's own words, without those that every line has or nobody reads.
  static std::string words_of(const json& fields, const std::string& what) {
    static const std::set<std::string> kLeftOut{
        "boot",   "seq",    "t_us", "wall_us",    "event",       "process", "type",
        "nonces", "shares", "hex",  "signatures", "intended_us", "attempt"};
    std::string out = what;
    for (const auto& [name, value] : fields.items()) {
      if (kLeftOut.contains(name)) continue;
      std::string text = value.is_string() ? value.get<std::string>() : json_line(value);
      if (text.size() > 20 && value.is_string()) text = text.substr(0, 12) + "...";
      if (!text.empty() && text != "null") out += "  " + name + " " + text;
    }
    return out;
  }

  void add(const json& fields, std::size_t line, const std::string& file,
           const std::string& process, const std::string& what) {
    if (time_of(fields) == 0) return;
    told_.push_back(
        {time_of(fields), process, words_of(fields, what), file + ":" + std::to_string(line)});
  }

  // What the tool did to processes while the story went on.
  void add_faults() {
    if (told_.empty()) return;
    const auto [first, last] = std::ranges::minmax_element(told_, {}, &Moment::t_us);
    const std::int64_t from = first->t_us - kAroundUs, to = last->t_us + kAroundUs;
    each_line("events.ndjson", [&](std::size_t line, const json& fields) {
      const std::string event = string_member(fields, "event");
      const std::int64_t t_us = time_of(fields);
      if (t_us < from || t_us > to || (event != "fault" && event != "down" && event != "up"))
        return;
      told_.push_back(
          {t_us, "tool", words_of(fields, event), "events.ndjson:" + std::to_string(line)});
    });
  }

  std::string run_dir_;
  std::set<std::string> names_;
  std::set<json> ops_;  // of the client's requests that the story is about
  std::vector<Moment> told_;
};

// Where a checker has already written it.
std::vector<Moment> moments_of(const judge::Verdict& verdict) {
  std::vector<Moment> out;
  for (const judge::StoryStep& step : verdict.stories.front().steps)
    out.push_back({step.t_us.value_or(0), step.who, step.what, step.record});
  return out;
}

}  // namespace

std::string first_violation(const judge::Verdict& verdict) {
  for (const judge::InvariantResult& result : verdict.invariants)
    if (!result.violations.empty()) return result.violations.front();
  return "";
}

std::vector<Moment> records_of(const std::string& run_dir, const judge::Verdict& verdict) {
  for (const judge::InvariantResult& result : verdict.invariants)
    if (!result.findings.empty()) return Story(run_dir, result.findings.front()).tell();
  return {};
}

std::vector<Moment> story_of(const std::string& run_dir, const judge::Verdict& verdict) {
  return verdict.stories.empty() ? records_of(run_dir, verdict) : moments_of(verdict);
}

}  // namespace roulette::chaos::evidence::programme
