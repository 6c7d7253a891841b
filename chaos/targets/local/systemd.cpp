// A part that is the main process of a `systemd` service, which systemd restarts.
#include <algorithm>
#include <array>
#include <string_view>

#include "chaos/base/text/shell_word.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/targets/local/plug_in.h"
#include "chaos/targets/local/systemd.schema.json.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::local {
namespace {

// systemd.unit(5)
constexpr std::array<std::string_view, 10> kOtherUnitTypes = {
    ".socket", ".device", ".mount", ".automount", ".swap",
    ".target", ".path",   ".timer", ".slice",     ".scope"};

bool is_other_unit_type(const std::string& unit) {
  return std::any_of(kOtherUnitTypes.begin(), kOtherUnitTypes.end(),
                     [&](std::string_view type) { return unit.ends_with(type); });
}

// As systemctl completes a name. Empty for a part of another kind.
std::string unit_name(const json& part) {
  const std::string written = part.value("systemd", "");
  const bool complete =
      written.empty() || written.ends_with(".service") || is_other_unit_type(written);
  return complete ? written : written + ".service";
}

std::optional<PlanDefect> unit_keys_defect(const json& part) {
  const std::string unit = unit_name(part);
  if (is_other_unit_type(unit))
    return PlanDefect{"/systemd", unit + " has no main process to kill: name the .service unit"};
  if (unit.ends_with("@.service"))
    return PlanDefect{"/systemd",
                      unit + " is a template: name an instance, such as payout@1.service"};
  return std::nullopt;
}

experiment::PartTarget read_unit(const json& part, const experiment::PlacePlans& /*places*/) {
  const std::string unit = unit_name(part);
  experiment::PartTarget out;
  out.own = unit;
  out.pausable = true;
  out.location = "unit " + unit;
  out.restart_command = "systemctl restart " + shell_word(unit);
  out.finding_keys = {{"systemd", unit}};
  out.agent_keys = json_line(json(out.finding_keys));
  return out;
}

std::unique_ptr<PartControl> unit_control(const PartContext& context) {
  return restarted_control(context,
                           systemd_unit(std::any_cast<std::string>(context.plan.target.own)));
}

}  // namespace

void register_systemd(experiment::Registry& registry) {
  registry.add("systemd", experiment::PartKind{.schema = embedded::kSystemdSchema,
                                               .read = read_unit,
                                               .keys_defect = unit_keys_defect,
                                               .on_hosts = true,
                                               .named_in_terms = false});
  registry.add("systemd", PartRunner{unit_control});
  const experiment::KeysOfRule address{experiment::KeyRule::Target, "parts.*.systemd"};
  registry.add("systemd", experiment::RetestKeys{.rules = {address}});
}

}  // namespace roulette::chaos::targets::local
