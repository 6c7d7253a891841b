// See part_software.h.
#include "chaos/targets/system/part_software.h"

#include <utility>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/secret_text.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

Error bad_version(const std::string& why) {
  return {ErrorKind::Preflight, why};
}

Result<std::string> version_output(const experiment::ProbePlan& probe) {
  if (probe.url.empty()) return program_answer(probe.command, milliseconds(probe.timeout_ms));
  const Result<runtime::HttpResponse> response = fetch_probe(probe);
  if (!response) return response.error();
  if (response->status / 100 == 2) return response->body;
  return bad_version("HTTP status " + std::to_string(response->status));
}

Result<std::string> version_field(const std::string& text, const std::string& pointer) {
  try {
    const json document = json::parse(text);
    const json& value = document.at(json::json_pointer(pointer));
    return value.is_number() ? value.dump() : value.get<std::string>();
  } catch (const json::exception&) {
    return bad_version("the response is not JSON with a string or a number at " + pointer);
  }
}

Result<std::string> probed_version(const experiment::VersionPlan& plan) {
  Result<std::string> text = version_output(plan.probe);
  if (text && !plan.field.empty()) text = version_field(*text, plan.field);
  if (!text) return text;
  std::string line = text->substr(text->starts_with("\xEF\xBB\xBF") ? 3 : 0);
  line.erase(0, line.find_first_not_of(" \t\r\n"));
  line = line.substr(0, line.find_first_of("\r\n"));
  line.erase(line.find_last_not_of(" \t") + 1);
  if (line.empty()) return bad_version("the response is empty");
  // The first line of a document would be the same for every version.
  if (line.find_first_of("{[<") == 0)
    return bad_version("the response is a document: for JSON, name the version with `field`");
  if (line.size() > kMaxQuotedBytes)
    return bad_version("its first line is longer than " + std::to_string(kMaxQuotedBytes) +
                       " bytes");
  return quoted_line(line);
}

}  // namespace

Software version_of(const experiment::VersionPlan& plan) {
  if (!plan.stated.empty()) return {{"version", "the experiment file", plan.stated}};
  if (!plan.probe.declared) return {};
  const Result<std::string> version = probed_version(plan);
  if (version) return {{"version", "a probe", *version}};
  return {{"version", "a probe", "", version.error().message}};
}

Status check_version(const std::string& part, const Software& items) {
  for (const SoftwareItem& item : items) {
    if (item.kind == "version" && item.value.empty())
      return Error{ErrorKind::Preflight,
                   "part " + part + ": its version probe failed: " + item.problem +
                       "; correct `version`, which must work as soon as `ready` passes"};
  }
  return {};
}

PendingSoftware software_of(const Part& part) {
  auto* identifiable = part.control().as<Identifiable>();
  PendingSoftware out = identifiable == nullptr ? PendingSoftware{} : identifiable->software();
  if (!part.plan().target.runs_probes)
    out.push_back(std::async(std::launch::async, version_of, part.plan().version));
  return out;
}

std::future<Software> known_software(Software items) {
  std::promise<Software> promise;
  promise.set_value(std::move(items));
  return promise.get_future();
}

}  // namespace roulette::chaos::targets
