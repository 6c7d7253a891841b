// See phase_figures.h.
#include "chaos/view/serve/phase_figures.h"

#include "chaos/view/serve/limits.h"

namespace roulette::chaos::view::serve {
namespace {

constexpr std::int64_t kWarmUpUs = 1'000'000;  // the first payments are still under way

}  // namespace

void PhaseFigures::enter(std::string_view phase, std::int64_t at_us) {
  if (baseline_us_ && !baseline_end_us_) baseline_end_us_ = at_us;
  if (phase == "undisturbed") baseline_us_ = at_us;
  if (phase == "disturbed") disturbed_us_ = at_us;
}

void PhaseFigures::count(PaymentStep step, std::int64_t at_us, std::uint32_t number) {
  keep({at_us, std::nullopt, step, number});
}

void PhaseFigures::add_wait(std::int64_t start_us, std::int64_t end_us) {
  keep({end_us, start_us});
}

void PhaseFigures::keep(const Entry& entry) {
  newest_.push_back(entry);
  if (newest_.size() <= kMaxRecordsAhead) return;
  add(newest_.front(), older_);
  newest_.pop_front();
}

void PhaseFigures::add(const Entry& entry, Sums& sums) const {
  if (!baseline_us_ || entry.start_us.value_or(entry.at_us) < *baseline_us_) return;
  if (entry.start_us) {
    const bool is_disturbed = disturbed_us_ && entry.at_us >= *disturbed_us_;
    (is_disturbed ? sums.disturbed : sums.baseline).add(entry.at_us - *entry.start_us);
  } else if (entry.at_us >= *baseline_us_ + kWarmUpUs &&
             (!baseline_end_us_ || entry.at_us < *baseline_end_us_)) {
    sums.baseline_steps.at(static_cast<std::size_t>(entry.step)) += entry.number;
  }
}

PhaseFigures::Sums PhaseFigures::sums() const {
  Sums out = older_;
  for (const Entry& entry : newest_) add(entry, out);
  return out;
}

std::optional<double> PhaseFigures::baseline_per_s(PaymentStep step, std::int64_t last_us) const {
  if (!baseline_us_) return std::nullopt;
  const std::int64_t span_us = baseline_end_us_.value_or(last_us) - *baseline_us_ - kWarmUpUs;
  if (span_us < kWarmUpUs) return std::nullopt;
  return static_cast<double>(sums().baseline_steps.at(static_cast<std::size_t>(step))) * 1e6 /
         static_cast<double>(span_us);
}

}  // namespace roulette::chaos::view::serve
