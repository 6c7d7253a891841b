// When clients lie, and what they must be told: see lying_clients.h.
#include "chaos/sim/lying_clients.h"

#include "chaos/sim/lying_client.h"
#include "chaos/sim/world_coordinators.h"
#include "chaos/sim/world_windows.h"
#include "coordinator/core/limits.h"

namespace roulette::sim {
namespace {

constexpr Range kBetweenLies{milliseconds(10), milliseconds(150)};
constexpr Duration kClientPatience = milliseconds(1500);

}  // namespace

void LyingClients::lie_during(std::uint64_t window) {
  agenda_.after(draw(kBetweenLies), [this, window] {
    const Window* lying = windows_.find(window);
    if (lying == nullptr) return;
    lie(lying->fault);
    lie_during(window);
  });
}

void LyingClients::lie(const Fault& fault) {
  auto as = static_cast<ClientLie>(fault.amount % kClientLies);
  if (as == ClientLie::Any) {
    as = static_cast<ClientLie>(
        prng_.between(static_cast<std::int64_t>(ClientLie::Any) + 1, kClientLies - 1));
  }
  const auto told = clients_lie(insider_, genesis_, as, counts_.client_lies);
  if (!told) return;
  const std::size_t times = as == ClientLie::Crowd ? limits::kMaxOpenRequests + 1 : 1;
  for (std::size_t i = 0; i < times; ++i) {
    ++counts_.client_lies;
    coordinators_.ask(
        fault.a.index, told->body, kClientPatience,
        [this, as, expected = told->answer](const std::optional<coordinator::ReplyBody>& reply) {
          if (!reply || as == ClientLie::Crowd) return;
          const auto* no = std::get_if<coordinator::Problem>(&*reply);
          // The first request under a key that is used twice is rejected for its account.
          const bool first =
              as == ClientLie::KeyTwice && no != nullptr && no->type == "withdrawal-rejected";
          if (no != nullptr && (no->type == expected || no->status == 503 || first)) return;
          incidents_.push_back(std::string("a client's lie was answered with ") +
                               (no == nullptr ? "what it asked for" : no->type) + ", not " +
                               expected);
        });
  }
}

}  // namespace roulette::sim
