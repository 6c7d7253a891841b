// The run's side of inside.h.
#include "chaos/targets/system/carry/inside.h"

#include "chaos/targets/system/carry/limits.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

template <class Reply>
Result<Reply> ask_inside(const Location& where, const char* operation, json arguments) {
  if (where.agent == nullptr) return Error{ErrorKind::Preflight, where.name + " has no agent yet"};
  arguments["pod_uid"] = where.pod_uid;
  const Result<json> reply = where.agent->ask(kCarryService, operation, arguments, kInsideLimit);
  if (!reply) return reply.error().with_context(where.name);
  try {
    return reply->get<Reply>();
  } catch (const json::exception&) {
    return Error{ErrorKind::Corrupt, "the agent at " + where.name + " sent a malformed reply"};
  }
}

}  // namespace

Result<ResolvedName> resolve_at(const Location& where, const std::string& host,
                                const std::string& full_name) {
  if (where.names && where.names->contains(host)) return ResolvedName{where.names->at(host), ""};
  // A search domain could make a service's name mean a machine of the company.
  if (where.names && host.find('.') == std::string::npos) return ResolvedName{{}, ""};
  return ask_inside<ResolvedName>(where, "resolve", {{"host", host}, {"full_name", full_name}});
}

Status watch_connections(const Location& where) {
  const Result<json> begun = ask_inside<json>(where, "watch", json::object());
  return begun ? Status{} : begun.error();
}

Result<SeenConnections> seen_connections(const Location& where) {
  return ask_inside<SeenConnections>(where, "seen", json::object());
}

}  // namespace roulette::chaos::targets
