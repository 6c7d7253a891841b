// How the experiment file of a retest differs from that of the run that failed.
//
// Invariant: only a key that says how a part runs is a change of the system. Any other key is
// not. Each plug-in states its own keys (retest_keys.h). The software is compared in tested.h.
#pragma once

#include <string>
#include <vector>

#include "chaos/evidence/programme/evidence_run.h"
#include "chaos/experiment/retest_keys.h"

namespace roulette::chaos::evidence::programme {

// The first key with which the retest may be a lighter test: "workload.clients". Else empty.
[[nodiscard]] std::string lightened_key(const EvidenceRun& found, const EvidenceRun& retest);
// Of a key such as {"parts", "api", "ready"}. One that nobody has stated is Unclear, so a new key
// cannot close a finding unnoticed.
[[nodiscard]] experiment::KeyRule rule_of_key(const std::vector<std::string>& path);
// The keys outside the load and the faults that differ, named as in a short file. A key that only
// says how to reach the system, or that has become stricter, is in neither list.
struct SettingEdits {
  std::vector<std::string> milder;   // it may demand less: "payment.wallet.destinations"
  std::vector<std::string> unclear;  // a fix may need it, or it may hide the failure
  bool has_other_target = false;     // one of `unclear` can choose another process
};
[[nodiscard]] SettingEdits setting_edits(const EvidenceRun& found, const EvidenceRun& retest);
// The names of the parts and taps that the retest lacks. Then the keys of what is under test that
// it has lowered or replaced, such as "threshold" or "scheme".
[[nodiscard]] std::vector<std::string> not_kept(const EvidenceRun& found,
                                                const EvidenceRun& retest);
// The keys that make the cluster, or a part of both runs, run differently: "parts.api.command".
[[nodiscard]] std::vector<std::string> reconfigured_keys(const EvidenceRun& found,
                                                         const EvidenceRun& retest);
// The parts of both runs whose `version` probe asks something else, or asks it elsewhere.
[[nodiscard]] std::vector<std::string> parts_with_edited_probe(const EvidenceRun& found,
                                                               const EvidenceRun& retest);

}  // namespace roulette::chaos::evidence::programme
