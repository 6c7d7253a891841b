// See tap_network.h.
#include "chaos/tap/tap_network.h"

#include <algorithm>
#include <utility>

#include "common/json/json.h"

namespace roulette::chaos::tap {

using fault::NetworkAction;

bool TapNetwork::Fault::blocks(bool answer) const {
  return active && (action == NetworkAction::Partition || action == NetworkAction::BlackHole ||
                    action == (answer ? NetworkAction::Inbound : NetworkAction::Outbound));
}

std::string TapNetwork::begin(const json& order, std::int64_t now_us) {
  constexpr std::int64_t kLongestUs = 3'600'000'000;
  const auto action = order.at("action").get<int>();
  const auto id = order.at("fault").get<std::int64_t>();
  const auto length_us = order.at("length_us").get<std::int64_t>();
  const auto delay_us = order.at("delay_us").get<std::int64_t>();
  const auto jitter_us = order.at("jitter_us").get<std::int64_t>();
  if (action < 0 || action > static_cast<int>(NetworkAction::BlackHole))
    return "a tap has no such network fault";
  if (length_us <= 0 || jitter_us < 0 || jitter_us > delay_us ||
      std::max(length_us, delay_us) > kLongestUs)
    return "the times of the network fault are out of range";
  if (faults_.size() >= kMaxTapNetworkFaults) return "too many network faults are in effect";
  const Fault fault{static_cast<NetworkAction>(action), now_us + length_us, delay_us, jitter_us};
  if (!faults_.emplace(id, fault).second) return "this network fault has begun already";
  jitter_.seed(static_cast<std::minstd_rand::result_type>(id));
  return "";
}

void TapNetwork::end(std::int64_t id) {
  const auto found = faults_.find(id);
  if (found == faults_.end()) return;
  found->second.active = false;
  found->second.ended = true;
}

void TapNetwork::expire(std::int64_t now_us) {
  for (auto& [id, fault] : faults_) fault.active = fault.active && now_us < fault.until_us;
}

std::vector<json> TapNetwork::take_reports(std::int64_t now_us) {
  std::vector<json> reports;
  std::erase_if(faults_, [&](const auto& one) {
    const Fault& fault = one.second;
    if (!fault.ended || now_us < fault.last_due_us) return false;
    reports.push_back({{"told", "healed"},
                       {"fault", one.first},
                       {"affected", fault.affected},
                       {"least_delay_us", fault.least_delay_us}});
    return true;
  });
  return reports;
}

std::optional<std::int64_t> TapNetwork::deadline_us() const {
  std::optional<std::int64_t> first;
  for (const auto& [id, fault] : faults_) {
    const std::int64_t due = fault.active ? fault.until_us : fault.last_due_us;
    if (fault.active || fault.ended) first = std::min(first.value_or(due), due);
  }
  return first;
}

bool TapNetwork::does(NetworkAction action) const {
  return std::ranges::any_of(
      faults_, [&](const auto& one) { return one.second.active && one.second.action == action; });
}

bool TapNetwork::blocks(bool answer) const {
  return std::ranges::any_of(faults_, [&](const auto& one) { return one.second.blocks(answer); });
}

void TapNetwork::count_connection(NetworkAction action) {
  for (auto& [id, fault] : faults_) {
    if (fault.active && fault.action == action) ++fault.affected;
  }
}

TapNetwork::Piece TapNetwork::admit(std::size_t bytes, bool answer, std::int64_t now_us) {
  Piece piece{bytes, now_us, now_us};
  for (auto& [id, fault] : faults_) {
    if (fault.blocks(answer)) ++fault.affected;
    if (!fault.active || fault.action != NetworkAction::Delay) continue;
    const auto spread_us = static_cast<std::int64_t>(jitter_()) % (2 * fault.jitter_us + 1);
    piece.due_us += fault.delay_us - fault.jitter_us + spread_us;
    piece.delays.push_back(id);
  }
  for (const std::int64_t id : piece.delays)
    faults_.at(id).last_due_us = std::max(faults_.at(id).last_due_us, piece.due_us);
  return piece;
}

std::int64_t TapNetwork::due_us(const Piece& piece) const {
  const auto lasts = [this](std::int64_t id) { return faults_.contains(id); };
  return std::ranges::any_of(piece.delays, lasts) ? piece.due_us : 0;
}

void TapNetwork::count_delivery(const Piece& piece, std::int64_t now_us) {
  for (const std::int64_t id : piece.delays) {
    const auto found = faults_.find(id);
    if (found == faults_.end()) continue;
    Fault& fault = found->second;
    const std::int64_t held_us = now_us - piece.since_us;
    fault.least_delay_us =
        ++fault.affected == 1 ? held_us : std::min(fault.least_delay_us, held_us);
  }
}

std::size_t TapWire::writable(std::size_t unsent, std::int64_t now_us) {
  was_blocked_ = is_blocked();
  if (network_ == nullptr || (network_->is_idle() && pieces_.empty())) return due_ = unsent;
  if (const std::size_t fresh = unsent - due_ - waiting_; fresh > 0) {
    pieces_.push_back(network_->admit(fresh, answer_, now_us));
    waiting_ += fresh;
  }
  if (was_blocked_) return 0;
  for (; !pieces_.empty() && network_->due_us(pieces_.front()) <= now_us; pieces_.pop_front()) {
    network_->count_delivery(pieces_.front(), now_us);
    due_ += pieces_.front().bytes;
    waiting_ -= pieces_.front().bytes;
  }
  return due_;
}

void TapWire::clear() {
  pieces_.clear();
  due_ = waiting_ = 0;
}

bool TapWire::wants_to_write(std::size_t unsent) const {
  return unsent > due_ + waiting_ || (due_ > 0 && !is_blocked());
}

std::optional<std::int64_t> TapWire::deadline_us() const {
  if (!keeps_back() || is_blocked()) return std::nullopt;
  return was_blocked_ ? 0 : network_->due_us(pieces_.front());
}

}  // namespace roulette::chaos::tap
