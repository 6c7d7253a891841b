// Power losses: see power_losses.h.
#include "chaos/judge/cluster/power_losses.h"

#include <algorithm>

namespace roulette::check {

std::optional<Dropped> read_dropped(Fields& fields) {
  auto dropped = fields.object("dropped");
  if (!dropped) return std::nullopt;
  return Dropped{dropped->count("files"),     dropped->count("writes"),   dropped->count("bytes"),
                 fields.count("writes_seen"), fields.count("syncs_seen"), fields.text("doubt")};
}

std::optional<Finding> power_loss_defect(const FaultRecord& fault) {
  if (fault.wtermsig != 9) return Finding("not-killed");
  if (!fault.dropped) return Finding("power-loss-undescribed");
  if (!fault.dropped->doubt.empty())
    return Finding("power-loss-in-doubt", {{"doubt", fault.dropped->doubt}});
  if (fault.dropped->writes_seen + fault.dropped->syncs_seen > 0) return std::nullopt;
  return Finding("power-loss-unwatched");
}

std::optional<Finding> untold_loss(const History& history, const FaultRecord& fault) {
  if (!fault.dropped) return std::nullopt;
  const auto& exits = history.events.exited;
  const bool told = std::any_of(exits.begin(), exits.end(), [&](const Exited& e) {
    return e.name == fault.victim && e.t_us >= fault.sent_us && e.dropped == fault.dropped;
  });
  if (told) return std::nullopt;
  return Finding("power-loss-not-logged");
}

}  // namespace roulette::check
