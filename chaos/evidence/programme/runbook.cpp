// The runbook: what to do when what the run showed happens for real. See postmortem.h.
#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "chaos/evidence/programme/markdown.h"
#include "chaos/evidence/programme/postmortem.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr std::size_t kMostOperations = 20;

struct Steps {
  std::string_view wrong;  // a violation's code, or an invariant's name
  const char* heading;
  const char* steps;
};
constexpr std::array<Steps, 15> kSteps{{
    {"paid-twice", "A payment was made twice",
     "1. Stop accepting payments and retries: each retry may pay once more.\n"
     "2. List every payment of the time around the failure with its transactions.\n"
     "3. Check each one against the chain, not against the service's database.\n"
     "4. Ask for the excess to be returned, and record who was asked.\n"},
    {"lost", "An accepted payment was not made",
     "1. Do not pay by hand yet: the service may still do so.\n"
     "2. Look for the address on the chain and in the node's memory pool.\n"
     "3. Only when neither has it, and the service has closed the order, pay once.\n"},
    {"refused-and-paid", "A refused payment was made",
     "1. Tell the customer that the payment was made, before they request it again.\n2. Check all "
     "refusals of that time against the chain.\n"},
    {"paid-but-told-failed", "A payment was reported as failed, but was made",
     "1. Stop every job that pays failed orders again.\n"
     "2. Check all payments reported as failed against the chain.\n"},
    {"other-amount", "A payment had the wrong amount",
     "1. Stop accepting payments.\n2. List the payments of that time with requested and paid "
     "amounts.\n"},
    {"other-asset", "A payment was made in the wrong asset",
     "1. Stop accepting payments.\n2. List the payments of that time with their assets.\n"},
    {"not-back-in-time", "A part did not recover in time",
     "1. Start it by hand (below).\n2. Read its log to see what delays its start.\n"},
    {"no-duplicate-payment", "A payment was made twice",
     "1. Stop the coordinators: nothing new is signed.\n"
     "2. Export the ledger and check its withdrawals against the chain.\n"},
    {"no-lost-withdrawal", "An accepted withdrawal was not paid",
     "1. Do not pay by hand: the ledger may still send its one transaction.\n"
     "2. Ask for the withdrawal by its idempotency key at another coordinator.\n"},
    {"nonce-unique", "A nonce was used twice",
     "1. Stop signing with this key: the two signatures may reveal it.\n"
     "2. Treat the key as compromised, and replace it wherever it is trusted.\n"
     "3. Find out whether a signer was restored from a backup or lost data.\n"},
    {"signature-valid", "A success contained no valid signature",
     "1. Make every client verify a signature before it uses it.\n"
     "2. List the requests of that time, and send the failed ones again.\n"},
    {"threshold-enforced", "A signature was made without a quorum",
     "1. Stop signing: fewer members than the threshold can use the key.\n"
     "2. Check the configured threshold, and which processes hold key material.\n"},
    {"member-rejoins", "A restarted member does not sign",
     "1. Take no other member down: the group has less redundancy than it appears to have.\n"
     "2. Read the member's log, and check its key share and its connections to the others.\n"},
    {"one-signature-per-slot", "Two conflicting requests were both signed",
     "1. Stop signing.\n"
     "2. Check that each member's record of signed slots is complete before it restarts.\n"},
    {"quorum-continuity", "Signing stalled although a quorum was up",
     "1. Check which members are up and can reach each other.\n"
     "2. Restart the failed member (below), and look for a session that still waits for it.\n"},
}};

// Of everything that went wrong, each kind once.
std::string what_to_do(const judge::Verdict& verdict) {
  std::string out;
  std::set<std::string_view> listed;
  for (const judge::InvariantResult& result : verdict.invariants) {
    if (result.status != judge::InvariantStatus::Fail) continue;
    const auto of_violation = [&](const Steps& steps) {
      return std::ranges::count(result.findings, steps.wrong, &judge::Finding::code) > 0;
    };
    // The steps for a violation's own code are more exact than those for its invariant.
    const bool exact = std::ranges::any_of(kSteps, of_violation);
    bool known = false;
    for (const Steps& steps : kSteps) {
      if (exact ? !of_violation(steps) : result.id != steps.wrong) continue;
      known = true;
      if (listed.insert(steps.heading).second)
        out += "### " + std::string(steps.heading) + "\n" + steps.steps + "\n";
    }
    if (!known)
      out += "### `" + result.id +
             "` does not hold\nFill in: how to contain it, and whom to call.\n\n";
  }
  return out.empty() ? "Fill in: how to contain it, and whom to call.\n\n" : out;
}

std::string bring_back(const judge::Verdict& verdict) {
  const auto cell = [](const std::string& text) {
    return text.empty() ? "Fill in" : markdown_text(text);
  };
  std::string out =
      "| part | how to restart it | ready when | longest recovery in the run "
      "|\n|---|---|---|---|\n";
  const auto recoveries = judge::process_recoveries(verdict);
  for (const judge::Component& part : verdict.labels.components) {
    const auto back = recoveries.find(part.name);
    out += "| " + cell(part.name) + " | " + cell(part.restart) + " | " + cell(part.ready) + " | " +
           (back == recoveries.end() ? "not measured" : judge::seconds_text(back->second.max)) +
           " |\n";
  }
  return out;
}

std::string affected(const judge::Verdict& verdict) {
  std::string out;
  for (std::size_t i = 0; i < verdict.stories.size() && i < kMostOperations; ++i)
    out += "- " + markdown_text(verdict.stories[i].subject) + ": " +
           markdown_text(verdict.stories[i].title) + "\n";
  if (verdict.stories.size() > kMostOperations)
    out += "- and " + std::to_string(verdict.stories.size() - kMostOperations) + " more\n";
  return out.empty() ? "" : "Affected in the run:\n" + out + "\n";
}

}  // namespace

std::string runbook_markdown(const Incident& incident) {
  std::string out = "# Runbook: " + markdown_text(incident.experiment.title) + "\n\n";
  out += "Draft, from the records of `" + incident.run +
         "`: what to do when the same happens for real.\n\n";
  out += "## Symptoms\n" + markdown_text(incident.verdict.summary) +
         ".\n\nFill in: which alert or customer report reveals it, and where to look.\n\n";
  out += "## First steps\n" + what_to_do(incident.verdict) + affected(incident.verdict);
  out += "## Restart the parts\n" + bring_back(incident.verdict);
  out += "\n## Before you resume service\n1. Every " + incident.verdict.labels.operation +
         " of that time has been checked against independent records.\n"
         "2. The fixed system passes the experiment that showed the failure: `roulette run "
         "experiment.yaml --seed " +
         std::to_string(incident.verdict.seed) +
         "`\n3. Fill in: who decides.\n\n## Whom to call\nFill in: where the current on-call list "
         "is.\n";
  return out;
}

}  // namespace roulette::chaos::evidence::programme
