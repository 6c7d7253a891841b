// See software_record.h.
#include "chaos/targets/system/software_record.h"

#include <algorithm>
#include <chrono>
#include <fstream>

#include "chaos/targets/system/part_software.h"
#include "common/base/json_text.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kSurveyLimit = seconds(120);
constexpr Duration kSurveyPoll = milliseconds(5);

}  // namespace

SoftwareRecord::ByPart SoftwareRecord::survey() const {
  std::map<std::string, PendingSoftware> pending;
  for (const auto& [name, member] : parts_.members()) {
    // The record of its upgrade has that build.
    const auto* upgradable = member.part.control().as<Upgradable>();
    if ((upgradable != nullptr && upgradable->is_upgraded()) || member.part.lacks_image(""))
      continue;
    if (member.up && !cancelled_) pending[name] = software_of(member.part);
  }
  const Instant until = system_.loop.now() + kSurveyLimit;
  ByPart out;
  for (auto& [name, answers] : pending) {
    for (std::future<Software>& answer : answers) {
      const auto done = [&answer] {
        return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
      };
      while (!done() && !cancelled_ && system_.loop.now() < until)
        static_cast<void>(system_.loop.run_until(done, kSurveyPoll));
      const Software items =
          done() ? answer.get() : Software{{"executable", "", "", "it was not read in time"}};
      out[name].insert(items.begin(), items.end());
    }
  }
  return out;
}

Status SoftwareRecord::survey_start() {
  at_start_ = survey();
  if (cancelled_) return Error{ErrorKind::Preflight, "interrupted"};
  for (const auto& [name, items] : at_start_) {
    if (Status known = check_version(name, Software(items.begin(), items.end())); !known)
      return known;
  }
  return {};
}

Status SoftwareRecord::survey_end(const Say& say) {
  std::vector<std::pair<std::string, json>> added;
  for (const auto& [name, items] : survey()) {
    for (const SoftwareItem& item : items) {
      const auto is_same = [&item](const SoftwareItem& old) {
        return old.kind == item.kind && old.value == item.value;
      };
      if (std::ranges::any_of(at_start_[name], is_same)) continue;
      added.emplace_back(name, item).second["at_end"] = true;
      if (!item.value.empty())
        say("warning: part " + name + " ends the run with another " + item.kind + ": " +
            (item.kind == "version" ? item.value : item.name));
    }
  }
  if (added.empty()) return {};
  const std::string path = system_.run_dir + "/environment.json";
  json environment = json::parse(std::ifstream(path), nullptr, false);
  if (!environment.is_object()) return Error{ErrorKind::Corrupt, path + " cannot be read"};
  environment["software"] = at_start_;
  for (const auto& [name, item] : added) environment["software"][name].push_back(item);
  return runtime::write_file_durably(path, as_bytes(json_document(environment)), 0644);
}

}  // namespace roulette::chaos::targets
