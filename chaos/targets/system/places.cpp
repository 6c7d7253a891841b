// See places.h.
#include "chaos/targets/system/places.h"

#include "chaos/experiment/registry.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {

Status Places::open(const Line& say, bool dry_run) {
  dry_run_ = dry_run;
  for (const auto& planned : plan_.places) {
    places_.push_back(experiment::registry().at<PlaceRunner>(planned->key).make(*this));
    if (Status opened = places_.back()->open(say); !opened) return opened;
  }
  return {};
}

void Places::close() {
  for (std::size_t i = places_.size(); i-- > 0;) places_[i]->close();
}

json Places::environment() const {
  json out;
  for (const std::unique_ptr<PlaceConnection>& place : places_) place->describe(out);
  return out;
}

}  // namespace roulette::chaos::targets
