// The runbook: what to do when what the run showed happens for real. See postmortem.h.
#include <algorithm>
#include <array>
#include <set>
#include <string_view>

#include "chaos/judge/wording.h"
#include "chaos/programme/markdown.h"
#include "chaos/programme/postmortem.h"

namespace roulette::programme {
namespace {

constexpr std::size_t kMostPayments = 20;

struct Steps {
  std::string_view wrong;  // a violation's code, or an invariant's name
  const char* heading;
  const char* steps;
};
constexpr std::array<Steps, 8> kSteps{{
    {"paid-twice", "Somebody was paid twice",
     "1. Stop accepting payments and retries: each retry may pay once more.\n"
     "2. List every payment of the time around the failure with its transactions.\n"
     "3. Check each one against the chain, not against the service's database.\n"
     "4. Ask for the excess to be returned, and record who was asked.\n"},
    {"lost", "Somebody was promised a payment and not paid",
     "1. Do not pay by hand yet: the service may still do so.\n"
     "2. Look for the address on the chain and in the node's memory pool.\n"
     "3. Only when neither has it, and the service has closed the order, pay once.\n"},
    {"refused-and-paid", "Somebody was refused but paid",
     "1. Tell the customer that the payment was made, before it is asked for elsewhere.\n"
     "2. Check all refusals of that time against the chain.\n"},
    {"paid-but-told-failed", "A payment was reported as failed, but was made",
     "1. Stop every job that pays failed orders again.\n"
     "2. Check all payments reported as failed against the chain.\n"},
    {"other-amount", "Somebody was paid another amount",
     "1. Take no new payments.\n2. List the payments of that time with asked and paid amounts.\n"},
    {"not-back-in-time", "A part did not come back in time",
     "1. Start it by hand (below).\n2. Read its log for what its start waits for.\n"},
    {"no-duplicate-payment", "Somebody was paid twice",
     "1. Stop the coordinators: nothing new is signed.\n"
     "2. Export the ledger and check its withdrawals against the chain.\n"},
    {"no-lost-withdrawal", "An accepted withdrawal was not paid",
     "1. Do not pay by hand: the ledger may still send its one transaction.\n"
     "2. Ask for the withdrawal by its idempotency key at another coordinator.\n"},
}};

// Of everything that went wrong, each kind once.
std::string what_to_do(const check::Verdict& verdict) {
  std::string out;
  std::set<std::string_view> told;
  for (const check::InvariantResult& result : verdict.invariants) {
    if (result.status != check::InvariantStatus::Fail) continue;
    const auto of_violation = [&](const Steps& steps) {
      return std::ranges::count(result.findings, steps.wrong, &check::Finding::code) > 0;
    };
    // The steps for a violation's own code are more exact than those for its invariant.
    const bool exact = std::ranges::any_of(kSteps, of_violation);
    bool known = false;
    for (const Steps& steps : kSteps) {
      if (exact ? !of_violation(steps) : result.id != steps.wrong) continue;
      known = true;
      if (told.insert(steps.heading).second)
        out += "### " + std::string(steps.heading) + "\n" + steps.steps + "\n";
    }
    if (!known)
      out += "### `" + result.id +
             "` does not hold\nFill in: how to keep it from spreading, and "
             "whom to call.\n\n";
  }
  return out.empty() ? "Fill in: how to keep it from spreading, and whom to call.\n\n" : out;
}

std::string bring_back(const check::Verdict& verdict) {
  const auto cell = [](const std::string& text) {
    return text.empty() ? "Fill in" : markdown_text(text);
  };
  std::string out = "| part | how | serves when | took at most |\n|---|---|---|---|\n";
  for (const check::Component& part : verdict.labels.components) {
    const auto back = verdict.recovery_ms.find(part.name);
    out += "| " + cell(part.name) + " | " + cell(part.restart) + " | " + cell(part.ready) + " | " +
           (back == verdict.recovery_ms.end() ? "not measured"
                                              : check::seconds_text(back->second.max)) +
           " |\n";
  }
  return out;
}

std::string payments(const check::Verdict& verdict) {
  std::string out;
  for (std::size_t i = 0; i < verdict.stories.size() && i < kMostPayments; ++i)
    out += "- " + markdown_text(verdict.stories[i].subject) + ": " +
           markdown_text(verdict.stories[i].title) + "\n";
  if (verdict.stories.size() > kMostPayments)
    out += "- and " + std::to_string(verdict.stories.size() - kMostPayments) + " more\n";
  return out.empty() ? "" : "In the run it was these:\n" + out + "\n";
}

}  // namespace

std::string runbook_markdown(const Incident& incident) {
  std::string out = "# Runbook: " + markdown_text(incident.experiment.title) + "\n\n";
  out += "Draft, from the records of `" + incident.run +
         "`: what to do when the same happens for real.\n\n";
  out += "## How it shows\n" + markdown_text(incident.verdict.summary) +
         ".\n\nFill in: which alarm or which customer tells you, and where to look.\n\n";
  out += "## First\n" + what_to_do(incident.verdict) + payments(incident.verdict);
  out += "## Bring it back\n" + bring_back(incident.verdict);
  out +=
      "\n## Before you take payments again\n"
      "1. Every payment of that time has been checked against the chain.\n"
      "2. The fixed system passes the experiment that showed the failure: `roulette run "
      "experiment.yaml "
      "--seed " +
      std::to_string(incident.verdict.seed) +
      "`\n"
      "3. Fill in: who decides.\n\n## Whom to call\nFill in: names change; write where the "
      "current list is.\n";
  return out;
}

}  // namespace roulette::programme
