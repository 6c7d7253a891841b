// See claim.h.
#include "chaos/judge/claim.h"

#include <algorithm>
#include <array>
#include <iterator>
#include <utility>

#include "common/base/assert.h"

namespace roulette::chaos::judge {

const char* claim_state_name(ClaimState state) {
  constexpr std::array kNames{"violated", "open", "waived", "shown"};
  return kNames.at(static_cast<std::size_t>(state));
}

Claim Claim::violated(std::string id, Finding what) {
  return {.id = std::move(id), .violation_count = 1, .violations = {std::move(what)}};
}

Claim Claim::open(std::string id, Finding why) {
  return {.id = std::move(id), .doubts = {std::move(why)}};
}

Claim Claim::waived(std::string id, std::string key, Finding untested) {
  ROULETTE_ASSERT(!key.empty());
  return {.id = std::move(id), .waivers = {std::move(untested)}, .waived_by = std::move(key)};
}

Claim Claim::shown(std::string id, std::uint64_t checked) {
  return {.id = std::move(id), .checked = checked};
}

Claim Claim::noted(std::string id, Finding figure) {
  return {.id = std::move(id), .notes = {std::move(figure)}};
}

ClaimState Claim::state() const {
  if (!violations.empty()) return ClaimState::Violated;
  if (!doubts.empty()) return ClaimState::Open;
  if (!waivers.empty()) return ClaimState::Waived;
  return checked > 0 ? ClaimState::Shown : ClaimState::Open;
}

void Claim::add(Claim more) {
  checked += more.checked;
  violation_count += more.violation_count;
  for (Finding& violation : more.violations) {
    if (violations.size() < kMaxViolationsKept) violations.push_back(std::move(violation));
  }
  std::ranges::move(more.doubts, std::back_inserter(doubts));
  std::ranges::move(more.waivers, std::back_inserter(waivers));
  std::ranges::move(more.notes, std::back_inserter(notes));
  if (waived_by.empty()) waived_by = std::move(more.waived_by);
}

void add_claim(std::vector<Claim>& claims, Claim claim) {
  const auto known = std::ranges::find(claims, claim.id, &Claim::id);
  if (known == claims.end())
    claims.push_back(std::move(claim));
  else
    known->add(std::move(claim));
}

const Claim* find_claim(const std::vector<Claim>& claims, std::string_view id) {
  const auto found = std::ranges::find(claims, id, &Claim::id);
  return found == claims.end() ? nullptr : &*found;
}

}  // namespace roulette::chaos::judge
