// See run_rules.h.
#include "chaos/experiment/run_rules.h"

#include "chaos/base/text/masks.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

KpiRule read_kpi(const json& object) {
  const auto text = [&](const char* key) { return object.value(key, std::string()); };
  KpiRule rule;
  rule.prometheus = text("prometheus");
  rule.query = text("query");
  rule.http = text("http");
  rule.command = object.value("command", std::vector<std::string>());
  rule.for_ms = object.at("for_ms").get<std::uint32_t>();
  const bool above = object.contains("above"), below = object.contains("below");
  rule.bound = above ? (below ? Bound::Both : Bound::Above) : below ? Bound::Below : Bound::None;
  rule.limit = above ? object.at("above").get<double>() : object.value("below", 0.0);
  rule.request = read_request(object);
  if (object.contains("no_data")) rule.no_data = object.at("no_data").get<double>();
  return rule;
}

PreflightCheck read_check(const json& object) {
  PreflightCheck check;
  check.name = object.at("check").get<std::string>();
  check.command = object.value("command", check.command);
  check.within_s = object.value("within_s", check.within_s);
  check.least_mb = object.value("least_mb", check.least_mb);
  return check;
}

RunRules read_rules(const json& extension) {
  RunRules out;
  for (const json& rule : extension.value("stop", json::array()))
    if (!rule.contains("metric")) out.kpis.push_back(read_kpi(rule));
  for (const json& check : extension.value("preflight", json::array()))
    out.preflight.push_back(read_check(check));
  return out;
}

// With what to write instead; empty: none.
std::string stop_defect(const json& object) {
  int metrics = 0;
  for (const char* key : {"metric", "prometheus", "http", "command"})
    metrics += object.contains(key) ? 1 : 0;
  if (metrics != 1)
    return "a rule needs exactly one of: metric, prometheus (with query), http or command";
  if (object.contains("prometheus") != object.contains("query"))
    return "`prometheus` (the server's URL) and `query` must be given together";
  const KpiRule rule = read_kpi(object);
  if (object.contains("metric") && rule.bound != Bound::Above)
    return "a metric needs `above: NUMBER` and takes no other bound";
  if (!rule.http.empty() && rule.bound != Bound::None)
    return "`http` takes no bound: any response other than 2xx, or no response, counts as a "
           "violation";
  if (rule.bound == Bound::Both || (rule.bound == Bound::None && !rule.prometheus.empty()))
    return "the rule needs exactly one bound: `above: NUMBER` or `below: NUMBER`";
  if (rule.no_data && rule.prometheus.empty())
    return "`no_data` applies only to a `prometheus` rule";
  const std::string url = rule.prometheus + rule.http;
  if (!url.empty()) return address_defect(url, rule.request.tls);
  const bool for_address = object.contains("headers") || object.contains("tls");
  return for_address ? "`headers` and `tls` apply only to a `prometheus` or `http` rule" : "";
}

std::string check_defect(const PreflightCheck& check) {
  const bool own = check.name == "targets" || check.name == "disk" || check.name == "clock";
  if (own == check.command.empty()) return "";
  const std::string name = "'" + check.name + "'";
  return own ? name + " is a built-in check: give the command another name"
             : name + " needs a `command`; the built-in checks are targets, disk and clock";
}

}  // namespace

std::string KpiRule::metric_text() const {
  if (!prometheus.empty()) return query + " at " + masked_url(prometheus);
  return http.empty() ? command.front() : masked_url(http);
}

std::optional<PlanDefect> run_rules_defect(const json& extension) {
  const json stop = extension.value("stop", json::array());
  for (std::size_t i = 0; i < stop.size(); ++i)
    if (const std::string defect = stop_defect(stop[i]); !defect.empty())
      return PlanDefect{"/stop/" + std::to_string(i), defect};
  const RunRules rules = read_rules(extension);
  if (rules.kpis.size() > kMostKpis)
    return PlanDefect{"/stop", "more than " + std::to_string(kMostKpis) +
                                   " prometheus, http and command rules: remove some"};
  for (std::size_t i = 0; i < rules.preflight.size(); ++i)
    if (const std::string defect = check_defect(rules.preflight[i]); !defect.empty())
      return PlanDefect{"/preflight/" + std::to_string(i), defect};
  return std::nullopt;
}

Result<RunRules> run_rules(const Experiment& experiment) {
  json document;
  const Result<LineMap> lines = parse_yaml(experiment.text, experiment.path, document);
  if (!lines) return lines.error();
  return read_rules(document.at("extensions").at(0));
}

}  // namespace roulette::chaos::experiment
