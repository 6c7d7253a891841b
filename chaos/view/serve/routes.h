// The live page's HTTP API: every route with its documentation. Requests are matched against this
// table, and /openapi.json is generated from it.
//
// Invariant: an argument is one segment of the path, decoded; nothing of a path is a file's name.
#pragma once

#include <array>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

namespace roulette::chaos::view::serve {

enum class ApiOperation : std::uint8_t {
  ListRuns,
  GetRun,
  WatchRun,
  GetVerdict,
  GetFirstScreen,
  GetExplanation,
  StopRun,
  MakeBundle,
  GetBundle,
  MakeReport,
  GetReport,
  ListExplorations,
  GetExploration,
  GetExplorationReport,
  ListExperiments,
  PreviewExperiment,
  ListJobs,
  QueueRun,
  StopJob,
  AskChallenge,
  SignIn,
  GetRules,
  GetLog,
  PullLever,
  DraftAct,
  SignAct,
};

struct Success {
  int status;
  std::string_view description;
  std::string_view media_type = "application/json";
};

struct Route {
  ApiOperation operation;
  std::string_view method;
  std::string_view path;  // with at most one {argument}
  std::string_view summary;
  Success success;
  std::array<int, 5> errors = {};  // statuses besides 401 and 421; 0: none
  std::string_view description = {};
  std::string_view body = {};  // its JSON schema
};
[[nodiscard]] std::span<const Route> routes();
[[nodiscard]] std::string openapi_document();

struct Found {
  ApiOperation operation;
  std::string argument;
};
struct NotFound {
  std::string allow;  // the methods of that path; empty: no such path
};
[[nodiscard]] std::variant<Found, NotFound> find_route(std::string_view method,
                                                       std::string_view path);

}  // namespace roulette::chaos::view::serve
