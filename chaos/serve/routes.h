// What the live page's server answers: methods and paths, as chaos/serve/web/openapi.json describes
// them (a test compares the two).
//
// Invariant: an argument is one segment of the path, decoded; nothing of a path is a file's name.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <variant>

namespace roulette::serve {

enum class Operation : std::uint8_t {
  ListRuns,
  GetRun,
  WatchRun,
  GetVerdict,
  GetExplanation,
  StopRun,
  MakeBundle,
  GetBundle,
  MakeReport,
  GetReport,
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

struct Route {
  Operation operation;
  std::string_view method;
  std::string_view path;  // with at most one {argument}
};
[[nodiscard]] std::span<const Route> routes();

struct Found {
  Operation operation;
  std::string argument;
};
struct NotFound {
  std::string allow;  // the methods of that path; empty: no such path
};
[[nodiscard]] std::variant<Found, NotFound> find_route(std::string_view method,
                                                       std::string_view path);

}  // namespace roulette::serve
