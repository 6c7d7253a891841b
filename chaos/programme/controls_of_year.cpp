// For which requirements a year's tests are evidence: controls.json, with CCSS by aspects of its
// version 9. See programme.h.
//
// Invariant: no row says that a requirement is met; a row without a test in this time says so by
// naming no service.
#include <array>

#include <nlohmann/json.hpp>

#include "chaos/evidence/controls.h"
#include "chaos/programme/programme.h"
#include "common/base/strings.h"

namespace roulette::programme {
namespace {

using nlohmann::json;

struct Aspect {
  const char* reference;
  const char* evidence;
  const char* limits;
  bool of_keys;
};
// Source: the CryptoCurrency Certification Consortium's table of version 9. Its controls below an
// aspect were numbered anew, and those numbers were not compared: an aspect is what is named here.
constexpr char kCcssVersion[] = "CryptoCurrency Security Standard, 9.x, by aspect";
constexpr std::array<Aspect, 5> kCcss{{
    {"1.02", "cluster shape: threshold of signers", "all processes ran on one machine", true},
    {"1.04", "signing policy respected by each signer; consumption recorded before a share leaves",
     "BROKEN HERE, disclosed: all key shares of a run were held on one host", true},
    {"1.05", "lost or rolled-back journals are quarantined (where a test takes one)",
     "no key was compromised, and no manual procedure was tested", true},
    {"2.01", "tests of a year with their records; findings with owner, deadline and retest",
     "no audit by outsiders, no penetration test", false},
    {"2.04", "hash-chained event logs, Merkle root, signed statement", "chained after each run",
     false},
}};

// Services with a test that came to a verdict; where keys are asked about, those that show them.
std::vector<std::string> tested(const std::vector<ServiceRow>& services,
                                const std::vector<TestRow>& tests, bool of_keys) {
  std::vector<std::string> out;
  for (const ServiceRow& service : services) {
    bool shown = false;
    for (const TestRow& test : tests)
      shown = shown ||
              (test.entry.service == service.name &&
               test.verdict != check::VerdictKind::Inconclusive && (!of_keys || test.shows_keys));
    if (shown) out.push_back(service.name);
  }
  return out;
}

}  // namespace

std::vector<ControlRow> controls_of(const std::vector<ServiceRow>& services,
                                    const std::vector<TestRow>& tests) {
  std::vector<ControlRow> out;
  const json controls = json::parse(evidence::controls_text());
  for (const json& entry : controls.at("entries")) {
    const std::string framework = entry.at("framework"), reference = entry.at("reference");
    if (framework == "CCSS") continue;  // of version 8 there
    out.push_back({framework, reference, entry.at("subject"),
                   entry.at("source").get<std::string>() + ", " +
                       entry.at("source_version").get<std::string>(),
                   entry.at("certainty"),
                   joined(entry.at("evidence").get<std::vector<std::string>>(), "; "),
                   entry.at("limits"), tested(services, tests, evidence::asks_of_keys(reference))});
  }
  for (const Aspect& aspect : kCcss)
    out.push_back({"CCSS", aspect.reference, "see the standard", kCcssVersion, "number",
                   aspect.evidence, aspect.limits, tested(services, tests, aspect.of_keys)});
  return out;
}

}  // namespace roulette::programme
