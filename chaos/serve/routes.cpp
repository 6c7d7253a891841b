// See routes.h.
#include "chaos/serve/routes.h"

#include <optional>

#include "common/runtime/http_message.h"

namespace roulette::serve {
namespace {

constexpr Route kRoutes[] = {
    {Operation::ListRuns, "GET", "/v1/runs"},
    {Operation::GetRun, "GET", "/v1/runs/{id}"},
    {Operation::WatchRun, "GET", "/v1/runs/{id}/events"},
    {Operation::GetVerdict, "GET", "/v1/runs/{id}/verdict"},
    {Operation::GetExplanation, "GET", "/v1/runs/{id}/explanation"},
    {Operation::StopRun, "POST", "/v1/runs/{id}/stop"},
    {Operation::MakeBundle, "POST", "/v1/runs/{id}/bundle"},
    {Operation::GetBundle, "GET", "/v1/runs/{id}/bundle"},
    {Operation::MakeReport, "POST", "/v1/runs/{id}/report"},
    {Operation::GetReport, "GET", "/v1/runs/{id}/report"},
    {Operation::ListExperiments, "GET", "/v1/experiments"},
    {Operation::PreviewExperiment, "GET", "/v1/experiments/{id}/preview"},
    {Operation::ListJobs, "GET", "/v1/jobs"},
    {Operation::QueueRun, "POST", "/v1/jobs"},
    {Operation::StopJob, "DELETE", "/v1/jobs/{number}"},
    {Operation::AskChallenge, "GET", "/v1/sign-in"},
    {Operation::SignIn, "POST", "/v1/sign-in"},
    {Operation::GetRules, "GET", "/v1/rules"},
    {Operation::GetLog, "GET", "/v1/rules/log"},
    {Operation::PullLever, "POST", "/v1/rules/lever"},
    {Operation::DraftAct, "POST", "/v1/rules/drafts"},
    {Operation::SignAct, "POST", "/v1/rules/entries"},
};

// What stands for {argument}, "" for a path without one; nothing: another path.
std::optional<std::string> argument_of(std::string_view pattern, std::string_view path) {
  const std::size_t open = pattern.find('{');
  if (open == std::string_view::npos)
    return pattern == path ? std::optional<std::string>("") : std::nullopt;
  const std::string_view before = pattern.substr(0, open);
  const std::string_view after = pattern.substr(pattern.find('}') + 1);
  if (path.size() <= before.size() + after.size() || !path.starts_with(before) ||
      !path.ends_with(after))
    return std::nullopt;
  const std::string_view segment =
      path.substr(before.size(), path.size() - before.size() - after.size());
  if (segment.find('/') != std::string_view::npos) return std::nullopt;
  return runtime::decoded_segment(segment);
}

}  // namespace

std::span<const Route> routes() {
  return kRoutes;
}

std::variant<Found, NotFound> find_route(std::string_view method, std::string_view path) {
  NotFound none;
  for (const Route& route : kRoutes) {
    const auto argument = argument_of(route.path, path);
    if (!argument) continue;
    if (route.method == method) return Found{route.operation, *argument};
    if (!none.allow.empty()) none.allow += ", ";
    none.allow += route.method;
  }
  return none;
}

}  // namespace roulette::serve
