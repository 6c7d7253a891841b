// Failures of a signer's PKCS#11 token (token/faulty_token.cpp). The signer's process goes on, and
// the fault lasts until it is healed.
#include "chaos/cluster/faults/token_failure.h"

#include <algorithm>
#include <cerrno>
#include <utility>

#include "chaos/cluster/target/fails_tokens.h"
#include "chaos/fault/kinds/registration.h"

namespace roulette::chaos::cluster {
namespace {

using fault::FaultEffect;
using fault::Injection;
using fault::ProofDefect;

constexpr TokenFault kTokenFaults[] = {
    {"token-removed", "all removed", "removed",
     "Fail every call that uses a key or session with CKR_DEVICE_REMOVED."},
    {"token-session-lost", "sign session-lost", "session-lost",
     "Fail signing with CKR_SESSION_HANDLE_INVALID, also in new sessions."},
    {"token-refusing", "sign refuse", "refuse", "Fail signing with CKR_FUNCTION_FAILED."},
    {"token-slow", "sign slow 150", "slow", "Make signing take 150 ms longer.", FaultEffect::Slows},
    {"token-hangs", "all hang", "hang", "Let no call return until the fault is over.",
     FaultEffect::Disables, true}};

class TokenFailure final : public fault::FaultKind {
 public:
  explicit TokenFailure(const TokenFault& failure)
      : FaultKind(
            {.name = failure.name,
             .summary = failure.summary,
             .proof = "The token's own record has at least one call that met the fault.",
             .verb = "Fail the token of",
             .noun = "token fault",
             .in_timeline = failure.effect == FaultEffect::Slows ? "is slowed" : "is disabled",
             .rule_key = fault::RuleKey::Signal,
             .effect = failure.effect,
             .targets = {fault::FaultTarget::Token},
             .recoveries = {targets::RecoverHow::Continue}}),
        failure_(failure) {}

  void inject(Injection& run) const override {
    // Recorded first: calls may meet the fault while the tool still logs that the victim is down.
    run.sent(0);
    auto* tokens = run.victims.as<FailsTokens>();
    if (tokens == nullptr) return run.failed(-EOPNOTSUPP);
    if (const int result = tokens->fail_token(run.victim, name, failure_.control); result != 0)
      return run.failed(result);
    run.when_recovery_is_due([this, &run, tokens] { heal(run, *tokens); });
  }

  // By contract (docs/cluster/configuration.md), a signer exits so when its module exceeds
  // `token_patience_ms`.
  [[nodiscard]] bool explains(const Injection& run, const targets::End& end) const override {
    return failure_.times_out && end.code == exit_code(ErrorKind::Preflight) &&
           calls_met(run, run.now()) > 0;
  }

  bool ended(Injection& run, const targets::End& end) const override {
    if (!explains(run, end)) return false;
    run.record_end(end);
    run.facts.ready_us.reset();
    if (run.facts.token_back_us) run.restart();  // else heal() does
    return true;
  }

  void serves(Injection& run) const override {
    if (!run.facts.token_back_us || run.facts.restarted_us) return FaultKind::serves(run);
    run.facts.ready_us = run.now().us;
    run.over = !failure_.times_out;
    // Its timeout may have passed just before. Then its exit is seen within the slack.
    if (failure_.times_out)
      run.after(kTokenHangSlack, [&run] { run.over = run.over || !run.facts.reaped_us; });
  }

  [[nodiscard]] std::optional<ProofDefect> defect(
      const fault::FaultFacts& facts, const fault::ProofTerms& /*terms*/) const override {
    if (!facts.token_back_us) return ProofDefect{"token-not-returned"};
    if (facts.token_calls.value_or(0) <= 0) return ProofDefect{"token-not-called"};
    return std::nullopt;
  }

 private:
  [[nodiscard]] std::int64_t calls_met(const Injection& run, Instant until) const {
    const auto* tokens = run.victims.as<FailsTokens>();
    if (tokens == nullptr) return 0;
    return tokens->token_calls(run.victim, failure_.answer, {run.facts.sent_us}, until);
  }

  // The token returns between `token_back_us` and the event `token_back`, however long the tool is
  // held up here. The judge takes the fault as unproven if the two are far apart.
  void heal(Injection& run, FailsTokens& tokens) const {
    const Instant still_away = run.now();
    run.facts.token_back_us = still_away.us;
    run.report("token_return_failed", tokens.restore_token(run.victim));
    run.log("token_back");
    run.facts.token_calls = calls_met(run, still_away);
    if (run.facts.token_calls == 0) run.doubt("no call of the token met the fault");
    if (run.facts.reaped_us) return run.restart();
    if (run.victims.serving(run.victim)) serves(run);  // else it has yet to notice
  }

  TokenFault failure_;
};

constexpr judge::Wording kTokenWording[] = {
    {"token-not-returned", "its token was not restored"},
    {"token-not-called", "the fault affected no call to its token"}};

}  // namespace

const TokenFault* token_fault(const std::string& name) {
  const auto* found = std::ranges::find(kTokenFaults, name, &TokenFault::name);
  return found == std::ranges::end(kTokenFaults) ? nullptr : found;
}

void register_token_faults(experiment::Registry& registry) {
  std::span<const judge::Wording> wording = kTokenWording;
  for (const TokenFault& failure : kTokenFaults)
    fault::add_fault(registry, std::make_shared<TokenFailure>(failure), std::exchange(wording, {}));
}

}  // namespace roulette::chaos::cluster
