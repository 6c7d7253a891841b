// Derives the list of kill points from the rows of kill_point_table.h and prints it as JSON.
//
// Invariant: the names are built here only; kill_points.cpp matches against the same pieces.
#include "common/runtime/kill_point_table.h"

#include <algorithm>
#include <utility>

#include "common/base/assert.h"
#include "common/runtime/ceremony_points.h"

namespace roulette::runtime {
namespace {

constexpr PointWhen kAround[] = {PointWhen::Before, PointWhen::After};
constexpr PointWhen kThrough[] = {PointWhen::Before, PointWhen::During, PointWhen::After};
constexpr PointWhen kTimed[] = {PointWhen::AtTime};

constexpr auto kCeremonyRows = std::to_array<KillPointRow>({
    {Role::Signer, PointEffect::Send, "ceremony_holding"},
    {Role::Signer, PointEffect::Send, "ceremony_first"},
    {Role::Signer, PointEffect::Send, "ceremony_word"},
    {Role::Signer, PointEffect::Persist, "ceremony_recovery_data"},
    {Role::Signer, PointEffect::Send, "ceremony_keeping"},
    {Role::Signer, PointEffect::Send, "ceremony_trial_share"},
    {Role::Signer, PointEffect::Persist, "ceremony_share"},
    {Role::Signer, PointEffect::Persist, "ceremony_group"},
    {Role::Signer, PointEffect::Send, "ceremony_established"},

    {Role::Coordinator, PointEffect::Send, "ceremony_report"},
    {Role::Coordinator, PointEffect::Send, "ceremony_begin"},
    {Role::Coordinator, PointEffect::Send, "ceremony_sums"},
    {Role::Coordinator, PointEffect::Send, "ceremony_certificate"},
    {Role::Coordinator, PointEffect::Send, "ceremony_adopt"},
    {Role::Coordinator, PointEffect::Send, "ceremony_confirm"},
    {Role::Coordinator, PointEffect::Send, "ceremony_trial"},
    {Role::Coordinator, PointEffect::Send, "ceremony_establish"},
    {Role::Coordinator, PointEffect::Persist, "ceremony_group"},
    {Role::Coordinator, PointEffect::Send, "ceremony_over"},
});

std::string point_name(const KillPointRow& row, PointWhen when) {
  std::string name = role_name(row.role);
  for (const std::string_view part : {effect_name(row.effect), row.subject, when_name(when)}) {
    if (!part.empty()) name.append(".").append(part);
  }
  return name;
}

template <class Rows>
std::vector<KillPoint> points_of(const Rows& rows) {
  std::vector<KillPoint> points;
  for (const KillPointRow& row : rows) {
    for (const PointWhen when : whens_of(row.effect)) {
      points.push_back({point_name(row, when), row.role, row.effect, row.subject, when});
    }
  }
  return points;
}

}  // namespace

std::string_view effect_name(PointEffect effect) {
  switch (effect) {
    case PointEffect::Persist: return "persist";
    case PointEffect::Send: return "send";
    case PointEffect::Propose: return "propose";
    case PointEffect::Broadcast: return "broadcast";
    case PointEffect::Reply: return "reply";
    case PointEffect::Append: return "append";
    case PointEffect::Apply: return "apply";
    case PointEffect::Watch: return "watch";
    case PointEffect::Restore: return "restore";
    case PointEffect::Process: return "process";
  }
  ROULETTE_ASSERT(false);
}

std::string_view when_name(PointWhen when) {
  switch (when) {
    case PointWhen::Before: return "before";
    case PointWhen::During: return "during";
    case PointWhen::After: return "after";
    case PointWhen::AtTime: return "at_time";
  }
  ROULETTE_ASSERT(false);
}

std::span<const PointWhen> whens_of(PointEffect effect) {
  if (effect == PointEffect::Process) return kTimed;
  if (effect == PointEffect::Send) return kThrough;
  return kAround;
}

std::vector<KillPoint> list_kill_points(bool interactive) {
  if (!interactive) return points_of(kKillPointRows);
  std::vector<KillPointRow> rows;
  for (const KillPointRow& row : kKillPointRows)
    if (std::ranges::count(kNonceSubjects, row.subject) == 0) rows.push_back(row);
  rows.insert(rows.end(), kInteractiveRows.begin(), kInteractiveRows.end());
  return points_of(rows);
}

std::vector<KillPoint> list_ceremony_points() { return points_of(kCeremonyRows); }

std::string kill_points_json(bool interactive) {
  std::string out = "[\n";
  const char* separator = "";
  for (const KillPoint& point : list_kill_points(interactive)) {
    const std::pair<std::string_view, std::string_view> fields[] = {
        {"{\"point\": \"", point.point},
        {"\", \"role\": \"", role_name(point.role)},
        {"\", \"effect\": \"", effect_name(point.effect)},
        {"\", \"subject\": \"", point.subject},
        {"\", \"when\": \"", when_name(point.when)}};
    out.append(separator).append("  ");
    for (const auto& [key, value] : fields) out.append(key).append(value);
    out.append("\"}");
    separator = ",\n";
  }
  out.append("\n]\n");
  return out;
}

}  // namespace roulette::runtime
