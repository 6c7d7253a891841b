// See withdrawal_records.h. It follows names: the ids, keys and txids of the violation, and those
// that the ledger's rows and the sessions link to them.
#include "chaos/cluster/withdrawal_records.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <set>
#include <utility>
#include <variant>

#include "chaos/cluster/plan/process_role.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/run_files.h"
#include "chaos/record/tolerant_reader.h"

namespace roulette::chaos::cluster {
namespace {

using record::FieldReader;
using TracedRecord = evidence::programme::Moment;
namespace fs = std::filesystem;

constexpr std::int64_t kNearFaultUs = 1'500'000;  // faults so near belong to the timeline
constexpr const char* kTracedHistory = record::kHistoryRecord.path;
constexpr const char* kTracedEvents = record::kEventsRecord.path;

// 0: no time, or none of this century.
std::int64_t plausible_us(std::int64_t t_us) {
  constexpr std::int64_t kLatestUs = std::int64_t{1} << 60;
  return t_us > 0 && t_us < kLatestUs ? t_us : 0;
}

class WithdrawalTracer {
 public:
  WithdrawalTracer(std::string run_dir, const judge::Finding& violation)
      : run_dir_(std::move(run_dir)) {
    take_names(violation);
  }

  std::vector<TracedRecord> build() {
    const std::vector<std::string> files = ledgers();
    if (names_.empty() || files.empty()) return {};
    for (const auto& file : files) widen_by_rows(file);
    widen_by_sessions();
    each_line(kTracedHistory, [&](FieldReader& line) {
      const auto request = line.read<record::RequestEnd>();  // an invoke has these fields too
      const bool ours = concerns(line);
      if (ours && request.op != 0) ops_.insert(request.op);
      if (ours || ops_.contains(request.op))
        add(line, kTracedHistory, request.t_us, "client", record::history_type(line));
    });
    each_line(kTracedEvents, [&](FieldReader& line) {
      const auto prefix = line.read<record::EventPrefix>();
      if (concerns(line)) add(line, kTracedEvents, prefix.t_us, prefix.process, prefix.event);
    });
    add_faults();
    std::ranges::stable_sort(moments_, {}, &TracedRecord::t_us);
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
      if (has_role(name, Role::Ledger)) out.push_back("state/" + name);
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
    each_line(kTracedEvents, [&](FieldReader& line) {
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

  // What the tool did to processes while those records were written.
  void add_faults() {
    if (moments_.empty()) return;
    const auto [first, last] = std::ranges::minmax_element(moments_, {}, &TracedRecord::t_us);
    const std::int64_t from = first->t_us - kNearFaultUs, to = last->t_us + kNearFaultUs;
    each_line(kTracedEvents, [&](FieldReader& line) {
      const auto prefix = line.read<record::EventPrefix>();
      const bool by_tool = prefix.event == record::FaultEvent::kEvent ||
                           prefix.event == record::UpDownEvent::kDown ||
                           prefix.event == record::UpDownEvent::kUp;
      if (by_tool && prefix.t_us >= from && prefix.t_us <= to)
        add(line, kTracedEvents, prefix.t_us, "tool", prefix.event);
    });
  }

  std::string run_dir_;
  std::set<std::string> names_;
  std::set<std::uint64_t> ops_;  // of the client's requests that the timeline is about
  std::vector<TracedRecord> moments_;
};

}  // namespace

std::vector<evidence::programme::Moment> trace_withdrawal(const std::string& run_dir,
                                                          const judge::Finding& violation) {
  return WithdrawalTracer(run_dir, violation).build();
}

}  // namespace roulette::chaos::cluster
