// See run_timeline.h. Reads the records as lines and judges nothing: what it shows stands in them,
// with the place. The story follows names: the ids, keys and txids of the violation, and what the
// ledger's rows and the sessions say belongs to them.
#include "chaos/evidence/programme/run_timeline.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <set>

#include "chaos/judge/wording.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/run_files.h"
#include "chaos/record/tolerant_reader.h"

namespace roulette::chaos::evidence::programme {
namespace {

using record::FieldReader;
namespace fs = std::filesystem;

constexpr std::int64_t kAroundUs = 1'500'000;  // faults so near belong to the story
constexpr const char* kHistory = record::kHistoryRecord.path;
constexpr const char* kEvents = record::kEventsRecord.path;

// 0: no time, or none of this century.
std::int64_t plausible_us(std::int64_t t_us) {
  constexpr std::int64_t kLatestUs = std::int64_t{1} << 60;
  return t_us > 0 && t_us < kLatestUs ? t_us : 0;
}

class TimelineBuilder {
 public:
  TimelineBuilder(std::string run_dir, const judge::Finding& violation)
      : run_dir_(std::move(run_dir)) {
    take_names(violation);
  }

  std::vector<Moment> build() {
    const std::vector<std::string> files = ledgers();
    if (names_.empty() || files.empty()) return {};
    for (const auto& file : files) widen_by_rows(file);
    widen_by_sessions();
    each_line(kHistory, [&](FieldReader& line) {
      const auto request = line.read<record::RequestEnd>();  // an invoke has these fields too
      const bool ours = concerns(line);
      if (ours && request.op != 0) ops_.insert(request.op);
      if (ours || ops_.contains(request.op))
        add(line, kHistory, request.t_us, "client", record::history_type(line));
    });
    each_line(kEvents, [&](FieldReader& line) {
      const auto prefix = line.read<record::EventPrefix>();
      if (concerns(line)) add(line, kEvents, prefix.t_us, prefix.process, prefix.event);
    });
    add_faults();
    std::ranges::stable_sort(moments_, {}, &Moment::t_us);
    return std::move(moments_);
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

  // The verdict reports a record that cannot be read.
  void each_line(const std::string& file, const std::function<void(FieldReader&)>& take) const {
    static_cast<void>(record::read_each_line(fs::path(run_dir_) / file, take));
  }

  [[nodiscard]] bool concerns(FieldReader& line) const {
    for (const char* field : {"withdrawal_id", "id", "key", "txid", "session_digest"})
      if (names_.contains(line.text_or_empty(field))) return true;
    return false;
  }
  void learn(FieldReader& line, std::initializer_list<const char*> wanted) {
    for (const char* field : wanted) {
      const std::string name = line.text_or_empty(field);
      if (!name.empty()) names_.insert(name);
    }
  }

  void widen_by_rows(const std::string& file) {
    each_line(file, [&](FieldReader& line) {
      if (line.text_or_empty("type") == "withdrawal" && concerns(line))
        learn(line, {"withdrawal_id", "key", "txid"});
    });
  }
  // Sessions of the withdrawals that are known by now.
  void widen_by_sessions() {
    each_line(kEvents, [&](FieldReader& line) {
      if (line.read<record::EventPrefix>().event == "session_opened" && concerns(line))
        learn(line, {"session_digest"});
    });
  }

  // A line's own words, without those that every line has or nobody reads.
  static std::string words_of(const FieldReader& line, std::string_view what) {
    static const std::set<std::string> kLeftOut{
        "boot",   "seq",    "t_us", "wall_us",    "event",       "process", "type",
        "nonces", "shares", "hex",  "signatures", "intended_us", "attempt", "not_sent"};
    std::string out(what);
    for (const scratch::JsonValue* value : line.stored_members()) {
      const std::string name(value->name);
      if (kLeftOut.contains(name)) continue;
      const bool is_text = value->kind == scratch::JsonValue::Kind::String;
      std::string text = is_text ? std::string(value->text) : value->canonical();
      if (text.size() > 20 && is_text) text = text.substr(0, 12) + "...";
      if (!text.empty() && text != "null") out += "  " + name + " " + text;
    }
    return out;
  }

  void add(const FieldReader& line, const char* file, std::int64_t t_us, std::string_view process,
           std::string_view what) {
    if (plausible_us(t_us) == 0) return;
    moments_.push_back({t_us, std::string(process), words_of(line, what),
                        file + (":" + std::to_string(line.at().line))});
  }

  // What the tool did to processes while the story went on.
  void add_faults() {
    if (moments_.empty()) return;
    const auto [first, last] = std::ranges::minmax_element(moments_, {}, &Moment::t_us);
    const std::int64_t from = first->t_us - kAroundUs, to = last->t_us + kAroundUs;
    each_line(kEvents, [&](FieldReader& line) {
      const auto prefix = line.read<record::EventPrefix>();
      const bool by_tool = prefix.event == record::FaultEvent::kEvent ||
                           prefix.event == record::UpDownEvent::kDown ||
                           prefix.event == record::UpDownEvent::kUp;
      if (by_tool && prefix.t_us >= from && prefix.t_us <= to)
        add(line, kEvents, prefix.t_us, "tool", prefix.event);
    });
  }

  std::string run_dir_;
  std::set<std::string> names_;
  std::set<std::uint64_t> ops_;  // of the client's requests that the story is about
  std::vector<Moment> moments_;
};

// Where a checker has already written it.
std::vector<Moment> moments_of(const judge::Verdict& verdict) {
  std::vector<Moment> out;
  for (const judge::TimelineStep& step : verdict.stories.front().steps)
    out.push_back({step.t_us.value_or(0), step.who, step.what + step.aside, step.record});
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
    if (!result.findings.empty()) return TimelineBuilder(run_dir, result.findings.front()).build();
  return {};
}

std::vector<Moment> timeline_of(const std::string& run_dir, const judge::Verdict& verdict) {
  return verdict.stories.empty() ? records_of(run_dir, verdict) : moments_of(verdict);
}

std::string remedy_in(const judge::Verdict& verdict, const judge::Finding& finding) {
  const std::vector<judge::ViolationTimeline>& all = verdict.stories;
  const auto first = std::ranges::find(all, finding.code, &judge::ViolationTimeline::rule);
  if (first == all.end()) return judge::remedy_of(finding);
  for (const judge::ViolationTimeline& timeline : all) {
    const auto names_subject = [&](const auto& argument) {
      return finding.text_argument(argument.first) == timeline.subject;
    };
    if (timeline.rule == finding.code && !timeline.subject.empty() &&
        std::ranges::any_of(finding.arguments, names_subject))
      return timeline.remedy;
  }
  // A finding need not name its timeline's subject, and only the first few have a timeline.
  const std::vector<judge::Finding>& fail = verdict.findings.fail;
  const auto first_found = std::ranges::find(fail, finding.code, &judge::Finding::code);
  return first_found != fail.end() && *first_found == finding ? first->remedy : "";
}

}  // namespace roulette::chaos::evidence::programme
