// The route table as an OpenAPI 3.1 document: see routes.h.
#include <map>
#include <utility>

#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/routes.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::view::serve {
namespace {

using Json = ordered_json;

// Status, name in `components`, meaning.
const std::map<int, std::pair<const char*, const char*>> kErrors{
    {400, {"BadRequest", "The request is invalid; `detail` says why"}},
    {401, {"NotSignedIn", "The token is missing or wrong"}},
    {403, {"WrongOrigin", "The request came from another origin, or your role does not allow it"}},
    {404, {"NoSuchThing", "It does not exist, or has not been created yet"}},
    {409, {"NotNow", "Not possible in the current state; `detail` says why"}},
    {421, {"WrongHost", "The Host header is not a name of this server"}},
    {422, {"BadRequest", "The request is invalid; `detail` says why"}},
    {424, {"NotMade", "The command failed; `detail` has its output"}},
    {503, {"Busy", "The server is at its limit: try again later"}},
};

// What run_json.cpp writes: name, meaning.
constexpr std::pair<const char*, const char*> kRunFields[] = {
    {"alarm", "The text of the run's first alarm"},
    {"state", "`live`, `finished`, or `broken` if the run ended without a verdict"},
    {"not_started", "Why the load never started"},
    {"first_screen",
     "`result`, `happened`, `strength` and `next` of a live or broken run. For a finished run, ask "
     "/v1/runs/{id}/first-screen"},
    {"plan",
     "`labels` (what an operation is called), the `steps` that are recorded, `periodic_events`, "
     "`groups` of targets with their `members` and how many are `needed` (null: a majority), the "
     "name of the group that is the `quorum`, and the chart's `lane_order` of groups"},
    {"schedule",
     "Of a live run: `faults` planned and `injected`, the text of the `last` one, the `next` one "
     "(`text`, `due_ms`), and `load_ends_ms`"},
    {"read",
     "How much of the records is read (`whole`, `share`), any `defect`, and what was left out"},
    {"now_ms", "The run's clock"},
    {"heard_ms", "When the tool, the clients and the daemons last wrote"},
    {"begin_t_us", "`t_us` of the first record"},
    {"load_t_us", "`t_us` at which the load began, or null before that"},
    {"processes", "The state of each process"},
    {"absences", "The newest 4096 outages, as `[id, name, standing, from, to, why]`"},
    {"planned_absences", "The ids of the planned outages"},
    {"health",
     "The newest 512 changes of health: `since_ms`, `state` (`ok`, `degraded`, `blocked` or "
     "`unknown`), `why`, `threshold` and `signers`"},
    {"totals",
     "The payments that reached each step, from `asked` to `confirmed`; also `refused`, "
     "`turned_away` (5xx) and `no_answer`"},
    {"unanswered", "The payments that wait for a response, and the oldest of them"},
    {"unsent", "The payments that wait for their broadcast, and the oldest of them"},
    {"latency", "The time from request to acceptance"},
    {"usual_per_s", "The throughput of the baseline phase"},
    {"stop", "The experiment's stop rules, with their current values"},
    {"series", "Counts per step, p50 and p99, in at most 1200 buckets for the whole run"},
    {"recent", "The same for the last 180 s, by the second"},
};

Json content(std::string_view media_type, const Json& schema) {
  return {{std::string(media_type), {{"schema", schema}}}};
}

Json path_parameter(std::string_view path) {
  const auto parameter = [](const char* name, const char* type, const char* description) {
    return Json{{"name", name},
                {"in", "path"},
                {"required", true},
                {"description", description},
                {"schema", {{"type", type}}}};
  };
  if (path.starts_with("/v1/jobs/")) return parameter("number", "integer", "The number of the job");
  if (path.starts_with("/v1/runs/"))
    return parameter("id", "string", "A run's id, as /v1/runs lists it");
  if (path.starts_with("/v1/explorations/"))
    return parameter("id", "string", "An exploration's id, as /v1/explorations lists it");
  return parameter("id", "string",
                   "An experiment's id, as /v1/experiments lists it, with %2F for its slashes");
}

Json preview_parameters() {
  const auto parameter = [](const char* name, const char* description, const Json& schema) {
    return Json{{"name", name}, {"in", "query"}, {"description", description}, {"schema", schema}};
  };
  return {parameter("seed", "Overrides the seed in the experiment file",
                    {{"type", "integer"}, {"minimum", 0}}),
          parameter("duration_s", "Overrides the duration of the load, in seconds",
                    {{"type", "integer"}, {"minimum", 1}, {"maximum", kMaxDurationS}})};
}

Json operation_json(const Route& route) {
  Json out{{"summary", route.summary}};
  if (!route.description.empty()) out["description"] = route.description;
  if (route.operation == ApiOperation::PreviewExperiment) out["parameters"] = preview_parameters();
  if (!route.body.empty())
    out["requestBody"] = {{"required", route.operation != ApiOperation::PullLever},
                          {"content", content("application/json", Json::parse(route.body))}};
  const auto& [status, description, media_type] = route.success;
  Json schema{{"type", media_type == "application/json" ? "object" : "string"}};
  if (route.operation == ApiOperation::GetRun)
    for (const auto& [name, meaning] : kRunFields)
      schema["properties"][name]["description"] = meaning;
  Json& responses = out["responses"];
  responses[std::to_string(status)] = {{"description", description},
                                       {"content", content(media_type, schema)}};
  const auto add_error = [&](int error) {
    responses[std::to_string(error)]["$ref"] =
        std::string("#/components/responses/") + kErrors.at(error).first;
  };
  for (const int error : route.errors)
    if (error != 0) add_error(error);
  if (route.operation != ApiOperation::AskChallenge) add_error(401);
  add_error(421);
  return out;
}

}  // namespace

std::string openapi_document() {
  Json out{
      {"openapi", "3.1.0"},
      {"info",
       {{"title", "Quorum Roulette: the live page"},
        {"version", "1"},
        {"description",
         "The HTTP API of `roulette serve`, on 127.0.0.1. Send the token in serve.token as "
         "`Authorization: Bearer TOKEN`. Times are milliseconds since a run's first record."}}}};
  out["security"][0]["token"] = Json::array();
  for (const Route& route : routes()) {
    Json& path = out["paths"][std::string(route.path)];
    if (route.path.find('{') != std::string_view::npos)
      path["parameters"][0] = path_parameter(route.path);
    path[lower_case(route.method)] = operation_json(route);
  }
  Json& components = out["components"];
  components["securitySchemes"]["token"] = {{"type", "http"}, {"scheme", "bearer"}};
  const Json problem{{"type", "object"}, {"required", {"title", "status", "detail"}}};
  for (const auto& [status, error] : kErrors)
    components["responses"][error.first] = {
        {"description", error.second}, {"content", content("application/problem+json", problem)}};
  return json_document(out);
}

}  // namespace roulette::chaos::view::serve
