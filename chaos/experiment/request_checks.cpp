// See request_checks.h.
#include "chaos/experiment/request_checks.h"

#include <algorithm>

#include "chaos/base/text/secret_text.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/strings.h"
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

bool is_secret_header(const std::string& name, const json& value) {
  if (!value.is_string())  // a file's name has no colon, but "user:password" has
    return value.value("basic", "").find(':') != std::string::npos;
  const std::string text = value.get<std::string>();
  if (text.find('{') != std::string::npos) return false;
  constexpr std::string_view kParts[] = {"auth",   "cookie", "key",     "token",
                                         "secret", "passw",  "macaroon"};
  return has_written_secret(text) || std::ranges::any_of(kParts, [&](std::string_view part) {
           return lower_case(name).find(part) != std::string::npos;
         });
}

std::string joined_words(const json& words) {
  std::string out;
  for (const json& word : words) out += word.is_string() ? word.get<std::string>() + " " : "";
  return out;
}

Found secret_under(const std::string& key, const json& value, const std::string& at) {
  const std::size_t request = at.find("/request/");  // its body, or that of a later step
  const bool in_body =
      (request != std::string::npos && at.find("/body", request) != std::string::npos) ||
      at.find("/status/body") != std::string::npos;
  if (!in_body && key == "save" && request != std::string::npos) return std::nullopt;  // pointers
  if (!in_body && key == "headers" && value.is_object() && !at.ends_with("/parts/headers") &&
      !at.ends_with("/taps/headers")) {
    for (const auto& [name, inner] : value.items()) {
      if (is_secret_header(name, inner))
        return PlanDefect{at + "/" + name, "the value of the header " + name +
                                               " is written in the file: write {env: NAME} or "
                                               "{file: PATH} there"};
    }
    return std::nullopt;
  }
  if (!in_body && value.is_array() && has_written_secret(joined_words(value)))
    return PlanDefect{at, "`" + key +
                              "` has a password or token among its words: pass it in a file, or in "
                              "a variable, as in [sh, -c, 'exec program --password \"$NAME\"']"};
  const bool is_query = !in_body && key == "query";  // its label values are not secrets
  if (value.is_string() && !is_query) {
    const std::string text = value.get<std::string>();
    if (has_written_secret(text) || (in_body && is_written_secret(key, text)))
      return PlanDefect{at, "`" + key +
                                "` contains a password or token: write {env:NAME} or {file:PATH} "
                                "in its place, inside the quotes"};
  }
  if (!value.is_structured()) return std::nullopt;
  for (const auto& [name, inner] : value.items()) {
    if (Found found = secret_under(name, inner, at + "/" + name)) return found;
  }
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

std::string secret_in_file(const Experiment& experiment) {
  json document;
  const Result<LineMap> lines = parse_yaml(experiment.text, experiment.path, document);
  const json::json_pointer extension(kOurExtension);
  if (!lines || !document.contains(extension)) return "";
  const Found found = secret_under("", document.at(extension), kOurExtension);
  if (!found) return "";
  return "line " + std::to_string(line_of_pointer(experiment.lines, found->pointer)) + ": " +
         found->what;
}

}  // namespace roulette::chaos::experiment
