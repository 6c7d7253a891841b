// See kpi_watch.h.
#include "chaos/engine/kpi_watch.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <cmath>
#include <condition_variable>
#include <mutex>
#include <thread>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/workload/client/response_error.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {

namespace {

constexpr auto kPause = std::chrono::milliseconds(500);
constexpr Duration kAnswerLimit = seconds(2);

Error no_value(const std::string& why) {
  return Error{ErrorKind::Preflight, why};
}

Result<double> number_of(std::string_view text) {
  double value = 0;
  const char* end = text.data() + text.size();
  const auto read = std::from_chars(text.data(), end, value);
  if (read.ec != std::errc() || read.ptr != end || !std::isfinite(value))
    return no_value("'" + quoted_output(std::string(text), 1) + "' is not a number");
  return value;
}

// `or vector(0)` in the query is no remedy for NaN, nor for series that have labels.
Result<double> value_without_data(const std::string& what, std::optional<double> no_data) {
  if (no_data) return *no_data;
  return no_value("the query returns " + what +
                  "; if that is normal without traffic, add `no_data: NUMBER` to the rule");
}

// The path and the query of the address stay: a proxy may need them.
std::string query_url(const std::string& address, const std::string& query) {
  const std::size_t mark = std::min(address.find('?'), address.size());
  std::string url = address.substr(0, mark);
  if (url.ends_with('/')) url.pop_back();
  if (!url.ends_with("/api/v1/query")) url += "/api/v1/query";
  url += "?query=" + percent_encoded(query);
  return mark == address.size() ? url : url + "&" + address.substr(mark + 1);
}

Result<double> ask_address(const experiment::KpiRule& kpi) {
  const bool query = !kpi.prometheus.empty();
  RequestTemplate request = kpi.request;
  request.method = "GET";
  request.url = query ? query_url(kpi.prometheus, kpi.query) : kpi.http;
  Result<FilledRequest> filled = render(request, {});
  if (!filled) return filled.error();
  filled->request.timeout = kAnswerLimit;
  filled->request.is_direct = true;
  const auto response = curl_fetch(filled->request);
  if (!response) return response.error();
  const bool success = response->status / 100 == 2;
  if (success && !query) return 0;
  if (success && json::parse(response->body, nullptr, false).contains("data"))
    return prometheus_value(response->body, kpi.no_data);
  return no_value("answered " + std::to_string(response->status) + ": " +
                  workload::error_text(*response, filled->secrets));
}

Result<double> ask(const experiment::KpiRule& kpi) {
  if (kpi.command.empty()) return ask_address(kpi);
  const auto said = program_answer(kpi.command, kAnswerLimit);
  if (!said) return said.error();
  return kpi.bound == experiment::Bound::None ? Result<double>(0) : printed_value(*said);
}

// What is wrong with a figure; empty: nothing.
std::string defect_of(const experiment::KpiRule& rule, const KpiReading& now) {
  if (!now.value) return rule.metric_text() + " has no value (" + now.why + ")";
  const bool below = rule.bound == experiment::Bound::Below;
  if (rule.bound == experiment::Bound::None ||
      (below ? *now.value >= rule.limit : *now.value <= rule.limit))
    return "";
  return rule.metric_text() + (below ? " below " : " above ") + std::to_string(rule.limit);
}

}  // namespace

struct KpiWatch::Asker {
  explicit Asker(const experiment::KpiRule& asked) : rule(asked), thread([this] { work(); }) {}
  ~Asker() {
    {
      const std::lock_guard held(mutex);
      over = true;
    }
    wake.notify_all();
    thread.join();
  }

  void work() {
    std::unique_lock held(mutex);
    while (!over) {
      held.unlock();
      const Result<double> got = ask(rule);
      held.lock();
      latest = got ? KpiReading{true, *got, ""} : KpiReading{true, {}, got.error().message};
      wake.wait_for(held, kPause, [this] { return over; });
    }
  }

  const experiment::KpiRule rule;
  std::mutex mutex;
  std::condition_variable wake;
  KpiReading latest;
  bool over = false;
  std::thread thread;  // last: it uses all of the above
};

KpiWatch::KpiWatch(const std::vector<experiment::KpiRule>& rules) : since_(rules.size()) {
  for (const experiment::KpiRule& rule : rules) askers_.push_back(std::make_unique<Asker>(rule));
}

KpiWatch::~KpiWatch() = default;

KpiReading KpiWatch::latest(std::size_t rule) const {
  Asker& asker = *askers_.at(rule);
  const std::lock_guard held(asker.mutex);
  return asker.latest;
}

Status KpiWatch::all_there() const {
  for (std::size_t i = 0; i < askers_.size(); ++i) {
    const KpiReading now = latest(i);
    if (!now.value)
      return no_value("a stop rule has no value to check: " + askers_[i]->rule.metric_text() +
                      ": " + (now.asked ? now.why : "no response"));
  }
  return {};
}

std::optional<std::string> KpiWatch::broken(Instant now) {
  std::optional<std::string> why;
  for (std::size_t i = 0; i < askers_.size(); ++i) {
    const experiment::KpiRule& rule = askers_[i]->rule;
    const std::string defect = defect_of(rule, latest(i));
    if (defect.empty()) {
      since_[i].reset();
    } else if (!since_[i]) {
      since_[i] = now;
    }
    if (!why && since_[i] && now - *since_[i] >= milliseconds(rule.for_ms))
      why = "stop condition: " + defect + " for " + std::to_string(rule.for_ms) + " ms";
  }
  return why;
}

Result<double> prometheus_value(const std::string& body, std::optional<double> no_data) {
  const json read = json::parse(body, nullptr, false);
  try {
    const json& data = read.at("data");
    const json& result = data.at("result");
    const bool scalar = data.at("resultType") == "scalar";
    if (!scalar && data.at("resultType") != "vector")
      return no_value(
          "the query returns a range or a string, not one number: try last_over_time(...)");
    if (result.empty()) return value_without_data("no series", no_data);
    if (!scalar && result.size() > 1)
      return no_value("the query returns " + std::to_string(result.size()) +
                      " series, not one number: combine them with sum(...) or max(...)");
    const auto text = (scalar ? result : result.at(0).at("value")).at(1).get<std::string>();
    return text == "NaN" ? value_without_data("NaN", no_data) : number_of(text);
  } catch (const json::exception&) {
    return no_value("the response is not a Prometheus query result with one number");
  }
}

Result<double> printed_value(const std::string& said) {
  const std::size_t end = said.find_last_not_of(" \t\r\n");
  if (end == std::string::npos) return no_value("the command prints nothing");
  const std::size_t begin = said.find_last_of(" \t\r\n", end);
  return number_of(std::string_view(said).substr(begin + 1, end - begin));
}

}  // namespace roulette::chaos::engine
