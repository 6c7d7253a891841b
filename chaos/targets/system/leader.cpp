// See leader.h.
#include "chaos/targets/system/leader.h"

#include <algorithm>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/text/quoted_output.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

Error no_leader(const std::string& why) {
  return Error{ErrorKind::Preflight, "the leader could not be found: " + why};
}

Result<std::string> ask(const experiment::LeaderPlan& plan) {
  if (!plan.command.empty()) {
    const ProgramOutput output = program_output(plan.command, kLeaderTimeout, Stderr::Discard);
    if (output.succeeded()) return output.text;
    return no_leader(quoted_command(plan.command) + ": " +
                     (output.failure.empty() ? exit_in_words(output.wait_status) : output.failure));
  }
  Result<FilledRequest> filled = render(plan.request, {});
  if (!filled) return no_leader(filled.error().message);
  filled->request.timeout = kLeaderTimeout;
  filled->request.max_response_bytes = kMaxProgramAnswer;
  const Result<runtime::HttpResponse> response = curl_fetch(filled->request);
  if (!response) return no_leader(response.error().message);
  if (response->status / 100 == 2) return response->body;
  return no_leader("`leader.url` returned HTTP " + std::to_string(response->status));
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

}  // namespace

Result<std::string> find_leader(const experiment::SystemPlan& plan) {
  ROULETTE_ASSERT(plan.leader.has_value());
  const experiment::LeaderPlan& leader = *plan.leader;
  const Result<std::string> text = ask(leader);
  Result<std::string> said = text ? value_in(*text, leader.field) : text;
  if (!said) return said;
  if (const auto named = leader.names.find(*said); named != leader.names.end())
    return named->second;
  if (leader.names.empty() &&
      std::ranges::count(plan.parts, *said, &experiment::PartPlan::name) > 0)
    return said;
  return no_leader("the answer '" + quoted_output(*said, 1, leader.command) +
                   "' names no part: map it to one under `leader.names`");
}

}  // namespace roulette::chaos::targets
