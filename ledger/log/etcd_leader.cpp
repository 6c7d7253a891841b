// See etcd_leader.h. Status is answered by a member from what it knows, without consensus.
#include "ledger/log/etcd_leader.h"

namespace roulette::ledger {
namespace {

constexpr Duration kSearchRest = seconds(5);

}  // namespace

void LeaderSearch::written(Instant now, std::span<const std::unique_ptr<etcd_api::Client>> members,
                           std::uint64_t cluster_id, Duration deadline, const Found& found) {
  if (members.size() < 2 || now < not_before_) return;
  not_before_ = now + kSearchRest;
  for (std::size_t member = 0; member < members.size(); ++member) {
    const auto heard = [member, cluster_id, found](const Result<etcd_api::StatusResponse>& status) {
      if (!status || status->header().cluster_id() != cluster_id) return;
      if (status->leader() != 0 && status->leader() == status->header().member_id()) found(member);
    };
    members[member]->ask(etcd_api::StatusRequest(), deadline, heard);
  }
}

}  // namespace roulette::ledger
