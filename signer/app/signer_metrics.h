// The signer's figures for /metrics, and the highest values that `limits` events report.
//
// Invariant: counters follow the machine's own counts, so /metrics and the records cannot disagree;
// a peak is the highest value seen at the end of any batch since start.
#pragma once

#include <cstddef>
#include <string>

#include "common/runtime/daemon_metrics.h"
#include "signer/core/signer.h"

namespace roulette::signer {

class SignerMetrics final : public runtime::DaemonMetrics {
 public:
  explicit SignerMetrics(runtime::Metrics& registry);

  void answered(Duration since_request);     // one sign request, refused or signed
  void setup_started(const std::string& peer);
  void check_failed(const std::string& check);
  void observe_peaks(const Gauges& gauges);  // at the end of a batch
  void key_lost();                           // the key went out of reach, as a look at it found
  // `asked`: sign requests without an answer; `key`: it is at hand.
  [[nodiscard]] std::string text(const Gauges& gauges, std::size_t asked, bool key, bool ready);
  [[nodiscard]] runtime::EventFields limits() const override;

 private:
  struct Peaks {
    std::size_t pool = 0, pending = 0, kept = 0, connections = 0, waiting = 0;
  };
  runtime::Histogram& request_seconds_;
  Peaks peaks_;
};

}  // namespace roulette::signer
