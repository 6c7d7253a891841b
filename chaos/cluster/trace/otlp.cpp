// See otlp.h.
#include "chaos/cluster/trace/otlp.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <vector>

#include <arpa/inet.h>

#include "chaos/base/files/record_file.h"
#include "chaos/cluster/judge/broadcast_outcome.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/tolerant_reader.h"
#include "common/base/strings.h"
#include "common/json/json.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"
#include "common/runtime/http_url.h"

namespace roulette::chaos::cluster::otlp {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kTracesPerPost = 50;
constexpr Duration kPostLimit = seconds(10);
constexpr int kOk = 1, kError = 2;          // OTLP's status codes
constexpr int kInternal = 1, kServer = 2;  // and its kinds of spans

// An event, with the fields of the daemons' events that a trace shows. Each has only some of them.
struct Line {
  std::int64_t t_us = 0;
  std::string process, boot, event;
  std::uint64_t seq = 0, request = 0;
  std::int64_t status = 0;
  std::string kind, key, id, problem, withdrawal_id, session_digest, reason, txid, outcome;

  void fields(record::FieldVisitor& field) {
    field("request", &request, record::kUnchecked);
    field("status", &status, record::kUnchecked);
    field("kind", &kind, record::kUnchecked);
    field("key", &key, record::kUnchecked);
    field("id", &id, record::kUnchecked);
    field("problem", &problem, record::kUnchecked);
    field("withdrawal_id", &withdrawal_id, record::kUnchecked);
    field("session_digest", &session_digest, record::kUnchecked);
    field("reason", &reason, record::kUnchecked);
    field("txid", &txid, record::kUnchecked);
    field("outcome", &outcome, record::kUnchecked);
  }
};

struct Span {
  std::string id, parent, name, process;
  std::int64_t start_us = 0, end_us = 0;
  int kind = kInternal;
  bool ok = true;
  std::map<std::string, std::string> attributes;
};

// FNV-1a: the same records give the same ids.
std::string span_id(const std::string& text) {
  std::uint64_t hash = 14695981039346656037ULL;
  for (const char c : text) hash = (hash ^ static_cast<unsigned char>(c)) * 1099511628211ULL;
  return formatted("%016llx", static_cast<unsigned long long>(hash | 1));
}

class Records {
 public:
  // A finished run's merged log, or the processes' own of one that goes on.
  void read(const fs::path& run) {
    if (files::record_exists(run / "events.ndjson")) {
      take(run / "events.ndjson");
    } else {
      std::error_code error;
      for (const auto& folder : fs::directory_iterator(run / "work", error))
        take(folder.path() / "events.ndjson");
    }
    std::ranges::stable_sort(lines_, {}, &Line::t_us);
    for (std::size_t i = 0; i < lines_.size(); ++i) index(i);
  }

  [[nodiscard]] const std::map<std::string, std::vector<std::size_t>>& withdrawals() const {
    return by_withdrawal_;
  }
  [[nodiscard]] const Line& line(std::size_t i) const { return lines_[i]; }
  [[nodiscard]] std::vector<std::size_t> of_session(const std::string& digest) const {
    const auto found = by_session_.find(digest);
    return found == by_session_.end() ? std::vector<std::size_t>{} : found->second;
  }
  // The request that this answer is for.
  [[nodiscard]] const Line* request_of(const Line& answer) const {
    const auto found = requests_.find(request_key(answer));
    return found == requests_.end() ? nullptr : &lines_[found->second];
  }
  [[nodiscard]] std::int64_t unix_us(std::int64_t t_us) const { return t_us + offset_us_; }
  [[nodiscard]] const std::string& damaged_file() const { return damaged_; }

 private:
  static std::string request_key(const Line& line) {
    return line.process + line.boot + std::to_string(line.request);
  }

  void take(const fs::path& path) {
    const auto read = record::read_each_line(path, [&](record::FieldReader& fields) {
      record::EventPrefix prefix;
      fields.read_only(prefix, prefix.t_us, prefix.event);
      if (!fields.good()) return;  // the header, or a line that is still being written
      prefix.fields(fields);
      Line& line = lines_.emplace_back(fields.read<Line>());
      line.t_us = prefix.t_us;
      line.process = prefix.process;
      line.boot = prefix.boot;
      line.event = prefix.event;
      line.seq = prefix.seq;
      if (!offset_known_ && prefix.wall_us != 0) {
        offset_us_ = prefix.wall_us - prefix.t_us;
        offset_known_ = true;
      }
    });
    if (read == record::LinesRead::Damaged) damaged_ = files::stored_path(path).string();
  }

  void index(std::size_t i) {
    const Line& line = lines_[i];
    if (line.event == "request_received") requests_[request_key(line)] = i;
    const std::string& session = line.session_digest;
    if (!session.empty()) by_session_[session].push_back(i);
    std::string withdrawal = line.withdrawal_id;
    if (line.event == "answered") withdrawal = line.id;
    if (withdrawal.size() == 32) by_withdrawal_[withdrawal].push_back(i);
  }

  std::string damaged_;
  std::vector<Line> lines_;
  std::map<std::string, std::vector<std::size_t>> by_withdrawal_, by_session_;
  std::map<std::string, std::size_t> requests_;
  std::int64_t offset_us_ = 0;
  bool offset_known_ = false;
};

// The spans of one withdrawal; the first is the root.
class Trace {
 public:
  Trace(const Records& records, std::string withdrawal)
      : records_(records), withdrawal_(std::move(withdrawal)),
        lines_(records.withdrawals().at(withdrawal_)) {}

  std::vector<Span> spans() {
    spans_.push_back(
        {span_id(withdrawal_), "", "withdrawal", "client", 0, 0, kInternal, false, {}});
    for (const std::size_t i : lines_) {
      const Line& line = records_.line(i);
      if (line.event == "answered") request(line);
      if (line.event == "session_opened") session(line);
      if (line.event == "aggregated")
        until("ledger append Signed", line, "signed_applied", root().id);
      if (line.event == "broadcast") broadcast(line);
      if (line.event == "took_over") add("took over", line, line, line.process, root().id);
    }
    if (spans_.size() == 1) return {};
    root().start_us = spans_[1].start_us;
    for (const Span& span : spans_) {
      if (span.id == root().id) continue;
      root().start_us = std::min(root().start_us, span.start_us);
      root().end_us = std::max(root().end_us, span.end_us);
      root().ok = root().ok || (span.name == "broadcast" && span.ok);
    }
    return std::move(spans_);
  }

 private:
  Span& root() { return spans_.front(); }

  Span& add(const std::string& name, const Line& from, const Line& to, const std::string& process,
            const std::string& parent) {
    const std::string place =
        from.boot + std::to_string(from.seq) + to.boot + std::to_string(to.seq);
    spans_.push_back({span_id(withdrawal_ + name + process + place), parent, name, process,
                      from.t_us, std::max(from.t_us, to.t_us), kInternal, true, {}});
    return spans_.back();
  }

  // The first line of this kind behind `from`, by the same life of the same process.
  [[nodiscard]] const Line* next(const Line& from, const char* event) const {
    for (const std::size_t i : lines_) {
      const Line& line = records_.line(i);
      if (line.event == event && line.process == from.process && line.boot == from.boot &&
          line.t_us >= from.t_us)
        return &line;
    }
    return nullptr;
  }

  Span& until(const std::string& name, const Line& from, const char* event,
              const std::string& parent) {
    const Line* to = next(from, event);
    Span& span = add(name, from, to != nullptr ? *to : from, from.process, parent);
    span.ok = to != nullptr;
    return span;
  }

  void request(const Line& answer) {
    const Line* asked = records_.request_of(answer);
    if (asked == nullptr || asked->kind != "create") return;  // polls are no part of it
    Span& span = add("client request", *asked, answer, answer.process, root().id);
    const std::string id = span.id;
    span.kind = kServer;
    span.attributes["idempotency_key"] = asked->key;
    span.attributes["http.response.status_code"] = std::to_string(answer.status);
    span.ok = answer.problem.empty();
    // The answer follows from apply, so this much of the request is the ledger's append.
    if (span.ok) add("ledger append Withdraw", *asked, answer, answer.process, id);
  }

  void session(const Line& opened) {
    const std::string& digest = opened.session_digest;
    Span& span = add("session", opened, opened, opened.process, root().id);
    const std::size_t at = spans_.size() - 1;
    const std::string id = span.id;
    span.attributes["session_digest"] = digest;
    span.ok = false;
    const Line* last_share = nullptr;
    for (const std::size_t i : records_.of_session(digest)) {
      const Line& line = records_.line(i);
      const bool refusal = line.event == "refused";
      if (line.t_us < opened.t_us) continue;
      if (refusal || line.event == "share_released") {
        Span& share = add("share", opened, line, line.process, id);
        share.kind = kServer;
        share.ok = !refusal;
        if (refusal) share.attributes["reason"] = line.reason;
      }
      if (line.process != opened.process || line.boot != opened.boot) continue;
      if (line.event == "share_received") last_share = &line;
      if (line.event == "aggregated") {
        add("aggregate", last_share != nullptr ? *last_share : opened, line, line.process, id);
        spans_[at].ok = true;
      }
      spans_[at].end_us = std::max(spans_[at].end_us, line.t_us);
    }
    for (const Span& child : spans_)
      if (child.parent == id) spans_[at].end_us = std::max(spans_[at].end_us, child.end_us);
  }

  void broadcast(const Line& sent) {
    Span& span = until("broadcast", sent, "broadcast_result", root().id);
    const Line* result = next(sent, "broadcast_result");
    const std::string outcome = result != nullptr ? result->outcome : "no-answer";
    span.attributes["outcome"] = outcome;
    span.attributes["txid"] = sent.txid;
    span.ok = node_has_transaction(outcome);
  }

  const Records& records_;
  std::string withdrawal_;
  const std::vector<std::size_t>& lines_;
  std::vector<Span> spans_;
};

json attribute(const std::string& key, const std::string& value) {
  return {{"key", key}, {"value", {{"stringValue", value}}}};
}

json span_json(const Records& records, const std::string& trace, const Span& span) {
  json attributes = json::array({attribute("roulette.withdrawal_id", trace)});
  for (const auto& [key, value] : span.attributes) attributes.push_back(attribute(key, value));
  json out{{"traceId", trace},
           {"spanId", span.id},
           {"name", span.name},
           {"kind", span.kind},
           {"startTimeUnixNano", std::to_string(records.unix_us(span.start_us)) + "000"},
           {"endTimeUnixNano", std::to_string(records.unix_us(span.end_us)) + "000"},
           {"attributes", attributes},
           {"status", {{"code", span.ok ? kOk : kError}}}};
  if (!span.parent.empty()) out["parentSpanId"] = span.parent;
  return out;
}

// One ExportTraceServiceRequest; a process is a service.
json export_request(const Records& records,
                    const std::map<std::string, std::vector<Span>>& traces) {
  std::map<std::string, json> by_process;
  for (const auto& [trace, spans] : traces)
    for (const Span& span : spans) {
      json& list = by_process.try_emplace(span.process, json::array()).first->second;
      list.push_back(span_json(records, trace, span));
    }
  json resources = json::array();
  for (const auto& [process, spans] : by_process)
    resources.push_back(
        {{"resource", {{"attributes", json::array({attribute("service.name", process)})}}},
         {"scopeSpans",
          json::array({{{"scope", {{"name", "quorum-roulette"}}}, {"spans", spans}}})}});
  return {{"resourceSpans", resources}};
}

}  // namespace

Result<Collector> parse_collector(const std::string& url) {
  const Error wrong{ErrorKind::Usage,
                    "--otlp must be http://127.0.0.1:PORT/PATH (a collector on this machine)"};
  const std::size_t path = url.find('/', std::string_view("http://").size());
  const auto server = runtime::parse_http_url(url.substr(0, path));
  if (!url.starts_with("http://127.") || path == std::string::npos || !server) return wrong;
  if (in_addr numeric{}; ::inet_pton(AF_INET, server->host.c_str(), &numeric) != 1) return wrong;
  return Collector{server->host, url.substr(path), server->port};
}

Status send_traces(const Collector& collector, const Traces& traces) {
  runtime::EventLoop loop;
  runtime::HttpClient http(loop, {.address = collector.host, .port = collector.port});
  for (const std::string& request : traces.requests) {
    std::optional<Result<runtime::HttpResponse>> answer;
    runtime::HttpCall call;
    call.method = "POST";
    call.target = collector.path;
    call.body = request;
    call.deadline = kPostLimit;
    http.call(std::move(call), [&](Result<runtime::HttpResponse> r) { answer = std::move(r); });
    if (!loop.run_until([&] { return answer.has_value(); }, kPostLimit + seconds(1)))
      return Error{ErrorKind::Network, "the collector did not answer in time"};
    if (!*answer) return answer->error().with_context("the collector");
    if ((*answer)->status / 100 != 2)
      return Error{ErrorKind::Refused,
                   "the collector answered HTTP " + std::to_string((*answer)->status)};
  }
  return {};
}

Result<Traces> read_traces(const std::string& run_dir, const std::string& only) {
  Records records;
  records.read(run_dir);
  if (!records.damaged_file().empty())
    return Error{ErrorKind::Preflight, records.damaged_file() + " cannot be read to its end"};
  if (records.withdrawals().empty())
    return Error{ErrorKind::Usage,
                 run_dir + " has no event log with withdrawals. Only the built-in cluster's "
                           "processes write one; `roulette explain` works for every finished run"};
  Traces out;
  std::map<std::string, std::vector<Span>> some;
  for (const auto& [withdrawal, lines] : records.withdrawals()) {
    if (!only.empty() && withdrawal != only) continue;
    std::vector<Span> told = Trace(records, withdrawal).spans();
    if (told.empty()) continue;
    ++out.traces;
    out.spans += told.size();
    some.emplace(withdrawal, std::move(told));
    if (some.size() < kTracesPerPost) continue;
    out.requests.push_back(export_request(records, some).dump());
    some.clear();
  }
  if (!some.empty()) out.requests.push_back(export_request(records, some).dump());
  if (out.traces == 0)
    return Error{ErrorKind::Usage, "no such withdrawal in the event logs of " + run_dir};
  return out;
}

}  // namespace roulette::chaos::cluster::otlp
