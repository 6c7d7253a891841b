// See called_parts.h.
#include "chaos/explore/called_parts.h"

#include <algorithm>
#include <vector>

namespace roulette::chaos::explore {

bool leads_to(const experiment::SystemPlan& system, const std::string& url,
              const experiment::PartPlan& part) {
  std::string address = experiment::address_of_url(url);
  for (const experiment::TapPlan& tap : system.taps) {
    if (experiment::same_address(tap.listen, address)) address = tap.to;
  }
  return !part.ready.empty() && experiment::same_address(part.ready, address);
}

// Replicas may all be probed through their load balancer, so the address must have only one part.
// That of a part on another host or in pods may lead elsewhere from here, or to several pods.
void note_called_part(const experiment::SystemPlan& system, const experiment::ClientPlan& client,
                      WorkloadCells& out) {
  if (client.driver) return;
  std::vector<std::string> urls, parts;
  bool uses_socket = false;  // then the host in a URL is only a header
  for (std::size_t i = 0; i < client.steps(); ++i) {
    urls.insert(urls.end(), client.step(i).urls.begin(), client.step(i).urls.end());
    if (!client.step(i).unix_socket.empty()) uses_socket = true;
  }
  std::string service;
  for (const experiment::PartPlan& part : system.parts) {
    if (std::ranges::all_of(urls, [&](const auto& url) { return leads_to(system, url, part); }))
      parts.push_back(part.is_remote() ? "" : part.name);
    const auto names_it = [&part](const std::string& url) {
      const auto server = experiment::split_address(experiment::address_of_url(url));
      return server && server->host == part.target.service_name;
    };
    if (std::ranges::all_of(urls, names_it)) service = part.name;
  }
  if (service.empty() && parts.size() == 1) service = parts.front();
  if (!uses_socket) out.part_of_all_requests = service;
}

}  // namespace roulette::chaos::explore
