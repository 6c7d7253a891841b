// What all checkers share: see checker.h.
#include <algorithm>

#include "chaos/judge/checker.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge {

bool Findings::need(std::uint16_t index) {
  const Source& source = records_.source(index);
  if (source.complete()) return true;
  const std::uint64_t defects = source.defects.size() + source.more_defects;
  if (defects <= 1)
    inconclusive(source.first_defect());
  else
    inconclusive(
        Finding("several-defects", {{"more", defects - 1}}).because(source.first_defect()));
  return false;
}

void Findings::inconclusive(const Finding& why) {
  if (std::find(why_.begin(), why_.end(), why) == why_.end()) why_.push_back(why);
}

void Findings::not_exercised(const Finding& why, std::string key) {
  not_exercised_ = why;
  result_.waived_by = std::move(key);
}

void Findings::violation(const At& at, Finding what) {
  what.records.insert_or_assign("at", records_.ref(at));
  violation(std::move(what));
}

void Findings::violation(Finding what) {
  what.invariant = result_.id;
  if (const RecordRef* at = what.deciding_record()) {
    const RecordRef* known = result_.earliest ? result_.earliest->deciding_record() : nullptr;
    if (known == nullptr || (known->file == at->file && known->line > at->line))
      result_.earliest = what;
  }
  if (++result_.violation_count <= kMaxViolationsKept) result_.findings.push_back(std::move(what));
}

void Findings::note(const Finding& what) {
  result_.notes.push_back(what);
}

InvariantResult Findings::result() {
  for (const Finding& why : why_) note(why);
  if (failed()) {
    result_.status = InvariantStatus::Fail;
  } else if (!why_.empty()) {
    result_.status = InvariantStatus::Inconclusive;
  } else if (not_exercised_) {
    result_.status = InvariantStatus::NotExercised;
    note(*not_exercised_);
  } else if (result_.checked == 0) {
    result_.status = InvariantStatus::Inconclusive;
    note({"nothing-checked"});
  } else {
    result_.status = InvariantStatus::Pass;
  }
  for (const Finding& found : result_.findings) result_.violations.push_back(text_of(found));
  if (const std::uint64_t more = result_.violation_count - result_.findings.size(); more > 0)
    result_.violations.push_back("and " + std::to_string(more) + " more");
  for (const Finding& one : result_.notes)
    result_.note += (result_.note.empty() ? "" : "; ") + text_of(one);
  return result_;
}

void state_result(const RunRecords& records, const RuleResult& result, Assessment& out) {
  const Claim& claim = result.claim;
  if (!result.is_invariant) {
    Claim kept{claim.id};
    kept.add(claim);  // this limits its violations
    return out.state(std::move(kept));
  }
  Findings findings(records, claim.id);
  findings.checked(claim.checked);
  for (const Finding& violation : claim.violations) findings.violation(violation);
  for (const Finding& doubt : claim.doubts) {
    if (!findings.failed()) findings.inconclusive(doubt);
  }
  for (const Finding& waiver : claim.waivers) findings.not_exercised(waiver, claim.waived_by);
  for (const Finding& note : claim.notes) out.state(Claim::noted(claim.id, note));
  out.verdict.invariants.push_back(findings.result());
}

Finding about(const FaultRecord& fault, const char* code) {
  return {code,
          {{"fault", fault.fault_id},
           {"signal", fault.signal},
           {"victim", fault.victim},
           {"point", fault.point}}};
}

}  // namespace roulette::chaos::judge
