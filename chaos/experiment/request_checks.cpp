// See request_checks.h.
#include "chaos/experiment/request_checks.h"

#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

using Found = std::optional<PlanDefect>;

constexpr const char* kOurExtension = "/extensions/0";

// `object` has the request's `headers`, if there are any.
Found stop_rule_sending_defect(const std::string& url, const json& object, const std::string& at) {
  RequestTemplate request = read_request(object);
  request.url = url;
  return sending_defect(request, at);
}

Found system_sending_defect(const SystemPlan& plan) {
  const LeaderPlan leader = plan.leader.value_or(LeaderPlan{});
  for (const RequestTemplate& request : leader.requests) {
    if (Found defect = sending_defect(request, "/system/leader")) return defect;
  }
  if (Found defect = plan.workload->requests_defect())
    return PlanDefect{"/system" + defect->pointer, defect->what};
  return std::nullopt;
}

}  // namespace

Status check_requests(const Experiment& experiment) {
  json document;
  const Result<LineMap> lines = parse_yaml(experiment.text, experiment.path, document);
  if (!lines) return lines.error();
  Found defect = experiment.system ? system_sending_defect(*experiment.system) : Found{};
  const json stop = document.at(json::json_pointer(kOurExtension)).value("stop", json::array());
  for (std::size_t i = 0; i < stop.size() && !defect; ++i) {
    const std::string url = stop[i].value("http", stop[i].value("prometheus", ""));
    defect = stop_rule_sending_defect(url, stop[i], "/stop/" + std::to_string(i));
  }
  if (!defect) return {};
  return error_at(experiment.path,
                  line_of_pointer(experiment.lines, kOurExtension + defect->pointer), defect->what);
}

}  // namespace roulette::chaos::experiment
