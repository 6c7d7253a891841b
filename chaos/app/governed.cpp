// See governed.h.
#include "chaos/app/governed.h"

#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "chaos/evidence/operator_key.h"
#include "chaos/govern/audit_log.h"
#include "common/runtime/environment.h"

namespace roulette::chaos {
namespace {

namespace fs = std::filesystem;
using nlohmann::json;

}  // namespace

std::optional<std::string> folder_in_force(const std::string& flag) {
  if (!flag.empty()) return flag;
  return runtime::environment_value(kGovernVariable);
}

Result<std::optional<govern::Seat>> seat_in_force(const std::string& folder,
                                                  const std::string& key) {
  const auto named = folder_in_force(folder);
  if (!named) return std::optional<govern::Seat>();
  const Result<fs::path> path = key.empty() ? evidence::default_key_path() : fs::path(key);
  if (!path) return path.error();
  auto own = evidence::read_operator_key(*path);
  if (!own) return own.error();
  return std::optional(
      govern::Seat{*named, std::make_shared<const crypto::Ed25519Key>(std::move(own).value())});
}

int run_logged(std::string_view act, const std::string& what, const std::string& folder,
               const std::function<int()>& command) {
  const auto seat = seat_in_force("", "");
  if (!seat) return report_error(seat.error());
  if (!*seat) return command();
  const auto begun = govern::write_entry(**seat, act, [&](const govern::Standing&) -> Result<json> {
    return json{{"command", what}, {"folder", fs::absolute(folder).string()}};
  });
  if (!begun) return report_error(begun.error());
  const int code = command();
  const auto ended = govern::write_entry(**seat, act, [&](const govern::Standing&) -> Result<json> {
    return json{{"command", what}, {"begun", begun->entry.number}, {"exit_code", code}};
  });
  if (!ended)
    std::cerr << "the audit log does not say how it ended: " << ended.error().message << "\n";
  return code;
}

Status refuse_under_rules(const std::string& command) {
  const auto folder = folder_in_force("");
  if (!folder) return {};
  return Error{ErrorKind::Preflight, "`roulette " + command +
                                         "` writes no audit log, so it does "
                                         "not run under " +
                                         *folder + " (" + kGovernVariable +
                                         "): `roulette run` does"};
}

}  // namespace roulette::chaos
