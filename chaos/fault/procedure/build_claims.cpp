// What a verdict says of a run's upgrades: which builds met, and whether they worked together.
// tools/verifier/procedures.py derives the same state.
//
// Invariant: the members of two builds are shown to work together only by an operation for which
// neither build had enough members. If they cannot, the workload's own invariants fail.
#include <algorithm>
#include <map>
#include <set>

#include "chaos/base/process/software.h"
#include "chaos/fault/procedure/entries.h"
#include "chaos/fault/procedure/procedure_plan.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/record_reader.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::fault::procedure {
namespace {

using Faults = std::vector<const judge::FaultRecord*>;

constexpr char kBuildsClaim[] = "builds-work-together";
constexpr std::size_t kBuildDigits = 12;

// Those after which the other build was started, in the order of time.
Faults switches_of(const judge::RunRecords& records) {
  Faults out;
  for (const judge::FaultRecord& fault : records.faults) {
    if ((fault.signal == kUpgrade || fault.signal == kDowngrade) && fault.counts() &&
        fault.restarted_us)
      out.push_back(&fault);
  }
  std::ranges::stable_sort(out, {}, [](const auto* fault) { return fault->restarted_us; });
  return out;
}

bool switches_image(const judge::FaultRecord* fault) {
  return !fault->seen.list(kSeenImagesBefore).empty();
}

bool is_upgraded(const Faults& switches, const std::string& part, std::int64_t t_us) {
  bool out = false;
  for (const judge::FaultRecord* fault : switches) {
    if (fault->victim == part && fault->restarted_us <= t_us) out = fault->signal == kUpgrade;
  }
  return out;
}

// A supervisor may restart a killed part at any time.
std::optional<judge::Interval> absence_of(const judge::RunRecords& records,
                                          const judge::FaultRecord& fault) {
  const experiment::PartPlan* part = judge::part_named(records, fault.victim);
  if (!fault.counts() || part == nullptr) return std::nullopt;
  const std::int64_t until_us = fault.restarted_us.value_or(judge::kForever);
  if (judge::pauses_victim(fault)) return judge::Interval{fault.sent_us, until_us};
  if (!fault.reaped_us || !part->is_started_by_run()) return std::nullopt;
  return judge::Interval{*fault.reaped_us, until_us};
}

// Whether an operation needed members of both builds.
bool needed_both(const judge::RunRecords& records, const experiment::QuorumPlan& quorum,
                 const Faults& switches, const judge::FirstSuccess& first_success) {
  std::multimap<std::string, judge::Interval> absences;
  std::set<std::int64_t> changes{judge::kForever};
  for (const judge::FaultRecord& fault : records.faults) {
    const std::optional<judge::Interval> time = absence_of(records, fault);
    if (!time) continue;
    absences.emplace(fault.victim, *time);
    changes.insert({time->from, time->to});
  }
  std::vector<judge::Interval> unclear;  // the run does not decide when a container starts
  for (const judge::FaultRecord* fault : switches) {
    if (!switches_image(fault)) continue;
    unclear.push_back({fault->sent_us, fault->ready_us.value_or(judge::kForever)});
    changes.insert({unclear.back().from, unclear.back().to});
  }
  for (auto to = std::next(changes.begin()); to != changes.end(); ++to) {
    const std::int64_t from_us = *std::prev(to);
    if (first_success(from_us).value_or(judge::kForever) >= *to ||
        std::ranges::any_of(unclear, [&](const auto& one) { return one.contains(from_us, *to); }))
      continue;
    std::map<bool, std::uint32_t> present;  // by build
    for (const std::string& member : quorum.parts) {
      const auto [first, last] = absences.equal_range(member);
      if (std::none_of(first, last,
                       [&](const auto& one) { return one.second.contains(from_us, *to); }))
        ++present[is_upgraded(switches, member, from_us)];
    }
    if (std::max(present[false], present[true]) < quorum.threshold &&
        present[false] + present[true] >= quorum.threshold)
      return true;
  }
  return false;
}

std::string image_names(const Words& digests) {
  return joined(digests, " and ", [](const std::string& digest) {
    return digest.substr(0, std::string_view("sha256:").size() + kBuildDigits);
  });
}

// Of lines "KIND VALUE". A version that the file states is that of the old build.
std::string build_name(const std::vector<std::string>& software) {
  std::set<std::string> lines(software.begin(), software.end());
  std::erase_if(lines, [](const std::string& line) {
    return line.starts_with("version ") || line.starts_with(kUpgradeImage);
  });
  if (lines.empty()) return "(not identified)";
  return to_hex(crypto::sha256(as_bytes(joined(lines, "\n") + "\n"))).substr(0, kBuildDigits);
}

// `by_image`: a part in containers is named by its image.
std::map<std::string, std::string> builds_at_start(const std::string& run_dir, bool by_image) {
  const json environment =
      judge::read_document(run_dir + "/environment.json", "roulette-environment");
  std::map<std::string, std::string> out;
  if (!environment.contains("software") || !environment.at("software").is_object()) return out;
  for (const auto& [part, items] : environment.at("software").items()) {
    Words lines, images;
    for (const json& item : items) {
      if (!item.contains("value") || item.contains("at_end")) continue;
      const std::string kind = string_member(item, "kind"), value = string_member(item, "value");
      lines.push_back(kind + " " + value);
      if (by_image && kind == "image") images.push_back(value);
    }
    out[part] = images.empty() ? build_name(lines) : image_names(images);
  }
  return out;
}

// One note for each pair of builds.
void note_builds(const judge::RunRecords& records, const Faults& switches, judge::Assessment& out) {
  struct Meeting {
    std::set<std::string> parts, beside;
  };
  std::map<std::string, std::string> old =
      builds_at_start(out.run_dir, std::ranges::any_of(switches, switches_image));
  std::map<std::pair<std::string, std::string>, Meeting> meetings;
  for (const experiment::PartPlan& part : records.experiment.system->parts)
    old.emplace(part.name, build_name({}));
  for (const judge::FaultRecord* fault : switches) {
    if (fault->signal != kUpgrade || !fault->ready_us) continue;
    const record::Seen& seen = fault->seen;
    Meeting& meeting = switches_image(fault)
                           ? meetings[{image_names(seen.list(kSeenImagesBefore)),
                                       image_names(seen.list(kSeenImagesAfter))}]
                           : meetings[{old[fault->victim], build_name(seen.list(kSeenSoftware))}];
    meeting.parts.insert(fault->victim);
    for (const auto& [part, build] : old) {
      if (!is_upgraded(switches, part, *fault->ready_us))
        meeting.beside.insert(part + " (" + build + ")");
    }
  }
  for (const auto& [builds, meeting] : meetings) {
    const Words parts(meeting.parts.begin(), meeting.parts.end());
    const Words beside(meeting.beside.begin(), meeting.beside.end());
    out.state(judge::Claim::noted(kBuildsClaim,
                                  judge::Finding("builds-met", {{"parts", parts},
                                                                {"old_build", builds.first},
                                                                {"new_build", builds.second},
                                                                {"beside", beside}})));
  }
}

}  // namespace

void state_build_claims(const judge::RunRecords& records, const judge::FirstSuccess& first_success,
                        judge::Assessment& out) {
  const Faults switches = switches_of(records);
  if (switches.empty()) return;
  const experiment::SystemPlan& system = *records.experiment.system;
  bool mixes_members = false;
  for (const judge::FaultRecord* fault : switches) {
    mixes_members = mixes_members || experiment::is_quorum_member(system, fault->victim);
    if (fault->ready_us && first_success(*fault->ready_us))
      out.state(judge::Claim::shown(kBuildsClaim, 1));
    else
      out.state(judge::Claim::open(
          kBuildsClaim, judge::Finding("nothing-after-upgrade",
                                       {{"parts", fault->victim}, {"fault", fault->fault_id}})));
  }
  note_builds(records, switches, out);
  const experiment::QuorumPlan* quorum = system.workload->quorum_plan();
  if (mixes_members && quorum->threshold > 1 &&
      !needed_both(records, *quorum, switches, first_success))
    out.state(judge::Claim::open(kBuildsClaim, judge::Finding("builds-not-mixed")));
}

}  // namespace roulette::chaos::fault::procedure
