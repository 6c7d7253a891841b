// The transactions that requests at the taps have broadcast, from the messages that a run records.
//
// Invariant: a request counts as forwarded unless its tap reports that it lost or replaced it.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "chaos/record/system_files.h"

namespace roulette::chaos::workload::payments {

class BroadcastLog {
 public:
  void note(const record::TapMessage& message);
  // How many requests with this transaction are held now, or may have reached a node.
  [[nodiscard]] std::int64_t requests_with(const std::string& txid) const;

 private:
  std::map<std::string, std::int64_t> requests_;  // by txid
};

}  // namespace roulette::chaos::workload::payments
