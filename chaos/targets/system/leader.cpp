// See leader.h.
#include "chaos/targets/system/leader.h"

#include <algorithm>
#include <future>
#include <set>
#include <vector>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/system/readiness.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

Error no_leader(const std::string& why) {
  return Error{ErrorKind::Preflight, "the leader could not be found: " + why};
}

Result<std::string> ask_leader_command(const std::vector<std::string>& command) {
  const ProgramOutput output = program_output(command, kLeaderTimeout, Stderr::Discard);
  if (output.succeeded()) return output.text;
  return no_leader(quoted_command(command) + ": " +
                   (output.failure.empty() ? exit_in_words(output.wait_status) : output.failure));
}

Result<std::string> ask_leader_url(const RequestTemplate& request) {
  Result<FilledRequest> filled = render(request, {});
  if (!filled) return no_leader(filled.error().message);
  filled->request.timeout = kLeaderTimeout;
  filled->request.max_response_bytes = kMaxProgramAnswer;
  const Result<runtime::HttpResponse> response = curl_fetch(filled->request);
  if (!response) return no_leader(response.error().message);
  if (response->status / 100 == 2) return response->body;
  return no_leader("`leader.url` returned HTTP " + std::to_string(response->status));
}

Result<std::string> probe_as_leader(const std::string& part, experiment::ProbePlan probe) {
  probe.timeout_ms = static_cast<std::uint32_t>(kLeaderTimeout.us / 1000);
  const Status leads = probe_http(probe);
  if (leads) return part;
  return no_leader("no probe passes; that of " + part + ": " + leads.error().message);
}

Result<std::string> value_in(const std::string& text, const std::string& field) {
  if (field.empty()) {
    const std::size_t first = text.find_first_not_of(" \t\r\n");
    if (first == std::string::npos) return no_leader("the answer is empty");
    return text.substr(first, text.find_last_not_of(" \t\r\n") + 1 - first);
  }
  try {
    const json value = json::parse(text).at(json::json_pointer(field));
    if (value.is_string()) return value.get<std::string>();
    if (value.is_number_integer()) return value.dump();
    return no_leader("the value at `leader.field` is neither text nor a whole number");
  } catch (const json::exception&) {
    return no_leader("the answer is not JSON with a value at `leader.field`");
  }
}

Result<std::string> part_named_by(const Result<std::string>& text,
                                  const experiment::LeaderPlan& leader,
                                  const std::vector<experiment::PartPlan>& parts) {
  Result<std::string> said = text ? value_in(*text, leader.field) : text;
  if (!said) return said;
  if (const auto named = leader.names.find(*said); named != leader.names.end())
    return named->second;
  if (leader.names.empty() && std::ranges::count(parts, *said, &experiment::PartPlan::name) > 0)
    return said;
  return no_leader("the answer '" + quoted_output(*said, 1) +
                   "' names no part: map it to one under `leader.names`");
}

}  // namespace

// All are asked at once, because one that is paused takes the whole timeout.
Result<std::string> find_leader(const experiment::SystemPlan& plan) {
  ROULETTE_ASSERT(plan.leader.has_value());
  const experiment::LeaderPlan& leader = *plan.leader;
  if (!leader.command.empty())
    return part_named_by(ask_leader_command(leader.command), leader, plan.parts);
  std::vector<std::future<Result<std::string>>> answers;
  answers.reserve(leader.requests.size() + leader.probes.size());
  for (const RequestTemplate& request : leader.requests)
    answers.push_back(std::async(std::launch::async, ask_leader_url, request));
  for (const auto& [part, probe] : leader.probes)
    answers.push_back(std::async(std::launch::async, probe_as_leader, part, probe));
  std::set<std::string> named;
  Error failure = no_leader("nothing was asked");
  for (std::future<Result<std::string>>& answer : answers) {
    const Result<std::string> part = part_named_by(answer.get(), leader, plan.parts);
    if (part)
      named.insert(*part);
    else
      failure = part.error();
  }
  if (named.size() > 1) return no_leader("the answers name " + joined(named, " and "));
  if (named.empty()) return failure;
  return *named.begin();
}

}  // namespace roulette::chaos::targets
