// See tap_outages.h.
#include "chaos/targets/system/tap_outages.h"

#include <algorithm>
#include <optional>

#include <netinet/tcp.h>

#include "chaos/experiment/part_plan.h"

namespace roulette::chaos::targets {
namespace {

bool listens_at(const TcpSocket& socket, const std::string& address) {
  const std::optional<experiment::HostPort> place = experiment::split_address(address);
  const bool everywhere = socket.local.host == "0.0.0.0" || socket.local.host == "[::]";
  return socket.state == TCP_LISTEN && place && place->port == socket.local.port &&
         (everywhere || experiment::same_address(socket.local.text(), address));
}

}  // namespace

void TapOutages::begin(const std::string& part, const std::vector<TcpSocket>& sockets) {
  end(part);
  Outage& outage = outages_[part] = {++last_id_};
  for (const experiment::TapPlan& tap : plans_) {
    if (!tap.beside.empty() || !taps_.contains(tap.name)) continue;
    bool serves = false;
    std::vector<std::string> clients;
    for (const TcpSocket& socket : sockets) {
      serves = serves || listens_at(socket, tap.to);
      if (experiment::same_address(socket.remote.text(), tap.listen))
        clients.push_back(socket.local.text());
    }
    if (!serves && clients.empty()) continue;
    taps_.at(tap.name)->begin_outage(outage.id, serves, clients);
    outage.taps.push_back(tap.name);
  }
}

std::vector<std::string> TapOutages::confirmed(const std::string& part) const {
  const auto outage = outages_.find(part);
  if (outage == outages_.end()) return {};
  std::vector<std::string> out = outage->second.taps;
  std::erase_if(out, [&](const std::string& tap) {
    return !taps_.contains(tap) || !taps_.at(tap)->has_confirmed_outage(outage->second.id);
  });
  return out;
}

void TapOutages::end(const std::string& part) {
  const auto outage = outages_.extract(part);
  if (!outage) return;
  for (const std::string& tap : outage.mapped().taps) {
    if (taps_.contains(tap)) taps_.at(tap)->end_outage(outage.mapped().id);
  }
}

}  // namespace roulette::chaos::targets
