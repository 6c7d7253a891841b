// See routes.h.
#include "chaos/view/serve/routes.h"

#include <optional>

#include "common/runtime/http_message.h"

namespace roulette::chaos::view::serve {
namespace {

// JSON schemas of request bodies.
constexpr char kRunBody[] = R"({"type": "object", "required": ["experiment"], "properties": {
    "experiment": {"type": "string"}, "seed": {"type": "integer", "minimum": 0},
    "duration_s": {"type": "integer", "minimum": 1, "maximum": 604800}},
    "additionalProperties": false})";
constexpr char kSignInBody[] = R"({"type": "object", "properties": {
    "challenge": {"type": "string"}, "public_key": {"type": "string"},
    "signature": {"type": "string"}}})";
constexpr char kLeverBody[] = R"({"type": "object", "properties": {"reason": {"type": "string"}}})";
constexpr char kDraftBody[] = R"({"type": "object", "properties": {
    "act": {"type": "string"}, "experiment": {"type": "string"},
    "seed": {"type": "integer", "minimum": 0}, "duration_s": {"type": "integer", "minimum": 0},
    "run": {"type": "string"}, "job": {"type": "integer", "minimum": 0},
    "plan": {"type": "integer", "minimum": 0}, "proposal": {"type": "integer", "minimum": 0},
    "reason": {"type": "string"}}})";
constexpr char kEntryBody[] = R"({"type": "object", "properties": {
    "text": {"type": "string"}, "signature": {"type": "string"}}})";

constexpr Route kRoutes[] = {
    {ApiOperation::ListRuns,
     "GET",
     "/v1/runs",
     "List all runs, newest first",
     {200, "`runs`, each with its result; `left_out`, the number of older runs"}},
    {ApiOperation::GetRun,
     "GET",
     "/v1/runs/{id}",
     "Get the current state of one run",
     {200, "The state of the run; a value that is not known is null"},
     {404, 503},
     "`read.whole` is false while older records are still being read: request it again."},
    {ApiOperation::WatchRun,
     "GET",
     "/v1/runs/{id}/events",
     "Stream the state of one run (server-sent events)",
     {200, "JSON messages, at least one per second while the run is live", "text/event-stream"},
     {404, 503},
     "The first message has the whole state (`whole` is true). Later messages have the current "
     "values, the newest buckets and the outages that changed. The stream ends with the run."},
    {ApiOperation::GetVerdict,
     "GET",
     "/v1/runs/{id}/verdict",
     "Get the verdict of a run",
     {200, "Its verdict.json (docs/reference/records.md)"},
     {404}},
    {ApiOperation::GetFirstScreen,
     "GET",
     "/v1/runs/{id}/first-screen",
     "Get what the report of a finished run says first",
     {200, "`first_screen`, with `result`, `happened`, `strength` and `next`"},
     {404, 409, 424, 503},
     "The first request checks the records again, and so does the first after they have changed. "
     "That can take minutes for a long run. A run without a verdict has `first_screen` in its "
     "state."},
    {ApiOperation::GetExplanation,
     "GET",
     "/v1/runs/{id}/explanation",
     "Explain the result of a finished run",
     {200,
      "The output of `roulette explain --json`: headline, remedies and the timeline of the first "
      "failure"},
     {403, 404, 409, 424, 503},
     "Checks the records again, which can take minutes for a long run. With governance, viewers "
     "may not use it."},
    {ApiOperation::StopRun,
     "POST",
     "/v1/runs/{id}/stop",
     "Stop a run that was started here; it still writes its verdict",
     {200, "`jobs`: the queue"},
     {403, 404, 409}},
    {ApiOperation::MakeBundle,
     "POST",
     "/v1/runs/{id}/bundle",
     "Create the evidence bundle of a finished run",
     {201, "Created: download it with GET"},
     {403, 404, 409, 424, 503}},
    {ApiOperation::GetBundle,
     "GET",
     "/v1/runs/{id}/bundle",
     "Download the bundle",
     {200, "The signed bundle (docs/audit/evidence.md)", "application/x-tar"},
     {404}},
    {ApiOperation::MakeReport,
     "POST",
     "/v1/runs/{id}/report",
     "Create the report of a finished run",
     {201, "Created: download it with GET"},
     {403, 404, 409, 424, 503}},
    {ApiOperation::GetReport,
     "GET",
     "/v1/runs/{id}/report",
     "Download the report",
     {200, "The report as one HTML file", "text/html"},
     {404}},
    {ApiOperation::ListExplorations,
     "GET",
     "/v1/explorations",
     "List the explorations, the most recently changed first",
     {200, "`explorations`, each with its `state`, `verdict` and `summary`; `left_out`"},
     {},
     "`state` is `live`, `finished`, `broken` (it stopped without recording why) or `unreadable`."},
    {ApiOperation::GetExploration,
     "GET",
     "/v1/explorations/{id}",
     "Get the findings, the grid and the runs of one exploration",
     {200, "Its row, with `first_screen`, `findings`, `columns`, `rows`, `cells` and `runs`"},
     {404},
     "The id of each of its runs is valid under /v1/runs/{id}, but /v1/runs does not list them. "
     "Each run has a `state`: `live`, `finished` or `broken`."},
    {ApiOperation::GetExplorationReport,
     "GET",
     "/v1/explorations/{id}/report",
     "Download the report of an exploration",
     {200, "The report as one HTML file", "text/html"},
     {403, 404, 409}},
    {ApiOperation::ListExperiments,
     "GET",
     "/v1/experiments",
     "List the experiments that can be started: built-in ones and your own",
     {200, "`experiments` and `own_folder`"}},
    {ApiOperation::PreviewExperiment,
     "GET",
     "/v1/experiments/{id}/preview",
     "Show the faults that a run would inject, without starting it",
     {200, "`said` and `code`: the output and exit code of `roulette run --dry-run`"},
     {400, 404, 503}},
    {ApiOperation::ListJobs,
     "GET",
     "/v1/jobs",
     "List queued, running and ended jobs, newest first",
     {200, "`jobs`: the queue"}},
    {ApiOperation::QueueRun,
     "POST",
     "/v1/jobs",
     "Queue a run; runs start one at a time",
     {202, "The `number` of the job"},
     {400, 403, 404, 409, 422},
     "",
     kRunBody},
    {ApiOperation::StopJob,
     "DELETE",
     "/v1/jobs/{number}",
     "Remove a job from the queue, or stop it if it is running",
     {200, "`jobs`: the queue"},
     {403, 404}},
    {ApiOperation::AskChallenge,
     "GET",
     "/v1/sign-in",
     "Get a challenge to sign with your key (governance only)",
     {200, "`challenge`, valid once and for one minute"},
     {404}},
    {ApiOperation::SignIn,
     "POST",
     "/v1/sign-in",
     "Sign in as a person registered in the governance folder",
     {200, "Your `name` and `role`, and the session cookie"},
     {404},
     "Sign this text with Ed25519: `quorum-roulette/console`, a line feed, the page's origin, a "
     "line feed, and the challenge.",
     kSignInBody},
    {ApiOperation::GetRules,
     "GET",
     "/v1/rules",
     "Get the people, the lever (emergency stop), the plans and your role",
     {200, "The governance state"},
     {409},
     "`governed` is false without a governance folder. Each plan has a `sentence` and a `state`: "
     "`needs-approval`, `not-yet-valid`, `usable`, `used` or `expired`."},
    {ApiOperation::GetLog,
     "GET",
     "/v1/rules/log",
     "Get the newest 500 entries of the audit log (not for viewers)",
     {200, "`entries`, newest first; `left_out`, the number of older entries"},
     {403, 404, 409}},
    {ApiOperation::PullLever,
     "POST",
     "/v1/rules/lever",
     "Engage the lever (emergency stop): running experiments stop and no new one starts",
     {200, "`engaged` and `was_engaged`"},
     {400, 403, 404},
     "Any signed-in user may do this, with or without a role. The reason is optional. To record "
     "who did it, sign a `lever-engaged` entry afterwards.",
     kLeverBody},
    {ApiOperation::DraftAct,
     "POST",
     "/v1/rules/drafts",
     "Draft the audit log entry for an action, for you to sign",
     {201,
      "`text`: sign it after `quorum-roulette/audit` and a line feed. `shown`: what an approver "
      "should read. `then_again`: this entry must be written first; then request the action again"},
     {400, 403, 404, 409},
     "`act` is `ordered` or `planned` (with `experiment`, `seed`, `duration_s`), `stopped` (with "
     "`run` or `job`), `approved` (with `plan`), `lever-engaged` or `lever-released` (with "
     "`reason`), or `people-agreed` (with `proposal`).",
     kDraftBody},
    {ApiOperation::SignAct,
     "POST",
     "/v1/rules/entries",
     "Submit a signed draft: the server logs it, then performs the action",
     {201, "`entry`, the number of the new entry, and the result of the action"},
     {400, 403, 404, 409},
     "",
     kEntryBody},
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

}  // namespace roulette::chaos::view::serve
