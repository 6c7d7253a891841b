// The steps of a fault that the tap carries out on the message that it holds. Nothing goes down, so
// the fault is over as soon as the tap reports what became of the message.
#pragma once

#include <cerrno>

#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::fault {

class HeldMessageFault : public FaultKind {
 public:
  using FaultKind::FaultKind;

  void inject(Injection& run) const final {
    run.sent(0);
    const Status done = apply_to_message(run);
    if (done) return;
    run.failed(-EOPNOTSUPP);
    run.doubt(done.error().message);
    run.points.release(run.victim, *run.hit);
  }

  bool ended(Injection& run, const targets::End& end) const final {
    run.record_end(end);
    run.facts.ready_us = end.at.us;
    run.over = true;
    return true;
  }

 private:
  [[nodiscard]] virtual Status apply_to_message(Injection& run) const = 0;
};

}  // namespace roulette::chaos::fault
