// Every rule by which a machine refuses has a party that breaks it, and is what refuses that party.
//
// Invariant: the rules are read from the machines' source (source_rules.h), so one without a row
// here fails by name: whoever adds a rule adds its lie (chaos/cluster/sim/schedule.h,
// CoordinatorLie, ClientLie or SignerLie), or says in kUnreachable why nobody can tell it. A story
// counts only if the machine said no in the rule's own words and, for signers, in no other rule's.
#include "coordinator/core/limits.h"
#include "tests/sim/sim_check.h"
#include "tests/sim/source_rules.h"

namespace roulette::chaos::cluster::sim {
namespace {

using As = CoordinatorLie;

// The rule as source_rules.h spells it; what is said where that is not in it; how it is broken.
struct Row {
  std::string_view rule;
  std::string_view reason;
  StoryOptions scenario;
  std::string_view said = {};
  // Nothing else is refused meanwhile. Not so of the oldest lies, which now and then name a nonce
  // that the liar's honest half has spent.
  bool alone = true;
};

std::string_view words_of(const Row& row) {
  return row.said.empty() ? row.rule : row.said;
}

Fault fault_of(FaultKind kind, ProcessName who, std::uint32_t amount) {
  Fault fault;
  fault.kind = kind;
  fault.at = milliseconds(50);
  fault.down = seconds(4);
  fault.a = who;
  fault.amount = amount;
  return fault;
}

StoryOptions calm() {
  StoryOptions options;
  options.world.hop = {microseconds(100), milliseconds(3)};
  options.world.disk = {microseconds(200), milliseconds(3)};
  options.payments = 8;
  options.think = {milliseconds(20), milliseconds(200)};
  return options;
}
StoryOptions client_lies(As as) {
  StoryOptions options = calm();
  options.faults = {
      fault_of(FaultKind::BadCoordinator, {Role::Coordinator, 0}, static_cast<std::uint32_t>(as))};
  return options;
}
// Three payments, of which the last one has two coins.
StoryOptions of_two_coins(StoryOptions options, SimScheme scheme = SimScheme::Frost) {
  options.payments = 3;
  options.world.scheme = scheme;
  if (scheme == SimScheme::Hsm) options.world.shape.signers = options.world.shape.threshold = 1;
  return options;
}
StoryOptions where_clients_sign(StoryOptions options) {
  options.world.clients_sign = true;
  return options;
}
// Records wait long for the disk, and what is planned for its signatures.
StoryOptions slowly(StoryOptions options) {
  options.world.disk = {milliseconds(30), milliseconds(60)};
  return options;
}
StoryOptions asked(ClientLie as) {
  StoryOptions options = calm();
  options.faults = {
      fault_of(FaultKind::BadClient, {Role::Coordinator, 0}, static_cast<std::uint32_t>(as))};
  return options;
}
StoryOptions answered(SignerLie as, std::uint16_t byzantine = 1) {
  StoryOptions options = calm();
  options.world.over_budget = byzantine > 1;
  for (std::uint16_t i = 0; i < byzantine; ++i) {
    options.faults.push_back(
        fault_of(FaultKind::BadSigner, {Role::Signer, i}, static_cast<std::uint32_t>(as)));
    options.faults.back().at = {};
    options.faults.back().down = seconds(2);
  }
  return options;
}
StoryOptions with(StoryOptions options, Fault fault) {
  options.faults.push_back(std::move(fault));
  return options;
}

StoryOptions with_dkls(StoryOptions options) {
  options.world.scheme = SimScheme::Dkls;
  options.payments = 3;
  return options;
}

// ---- signers ----

Fault stopped_in_signing(std::uint16_t signer) {
  Fault stop = strike_at_place({Role::Signer, signer}, 1, true, milliseconds(50), Blow::Stop);
  stop.point = "order.signing_record";
  return stop;
}
StoryOptions signers_that_stop() {
  StoryOptions options = client_lies(As::AnotherEpoch);
  options.world.disk = {milliseconds(400), milliseconds(500)};
  options.world.over_budget = true;
  for (std::uint16_t i = 0; i < options.world.shape.signers; ++i)
    options = with(std::move(options), stopped_in_signing(i));
  return options;
}
StoryOptions a_journal_lost() {
  Fault wipe = fault_of(FaultKind::Wipe, {Role::Signer, 1}, 0);
  wipe.at = seconds(1);
  wipe.down = milliseconds(20);
  return with(client_lies(As::AnotherEpoch), wipe);
}
StoryOptions token(std::uint32_t wrong) {
  StoryOptions options = calm();
  options.faults = {fault_of(FaultKind::TokenAway, {Role::Signer, 0}, wrong)};
  options.faults.front().at = milliseconds(30);
  return options;
}

std::vector<Row> signer_rows() {
  const auto clients = [](As as) { return where_clients_sign(client_lies(as)); };
  return {
      {"the transaction is longer than any template", "bad-request",
       client_lies(As::LongTransaction)},
      {" prevouts", "bad-request", client_lies(As::NoPrevouts)},
      {" prevouts", "codec", client_lies(As::ManyInputs), "bad field prevouts"},
      {" signers", "bad-request", client_lies(As::TooFewSigners)},
      {"not one nonce per input and signer", "bad-request", client_lies(As::NonceMissing)},
      {"a public nonce of * bytes", "bad-nonce", client_lies(As::ShortNonce)},
      {"a signer outside the group", "bad-request", client_lies(As::SignerOutside)},
      {"signer ids do not ascend", "bad-request", client_lies(As::SignerTwice)},
      {"signer ids do not ascend", "bad-request", client_lies(As::Disordered)},
      {"this signer is not among the signers", "bad-request", client_lies(As::NotAmongSigners)},
      {"parsed.error().message", "bad-request", client_lies(As::TrailingByte), "transaction: "},
      {"the transaction carries a witness", "bad-request", client_lies(As::Witnessed)},
      {"another version or locktime than a template's", "bad-request",
       client_lies(As::AnotherVersion)},
      {"another version or locktime than a template's", "bad-request", client_lies(As::Locked)},
      {"an input carries a script", "bad-request", client_lies(As::Annexed)},
      {"an input that may be replaced or waits for its coin's age", "bad-request",
       client_lies(As::Replaceable)},
      {"not one prevout per input", "bad-request", client_lies(As::MorePrevouts)},
      {"sighashes.error().message", "bad-request", client_lies(As::AmountOutOfRange),
       "sighash: a prevout's amount is out of range"},
      {"more outputs than a payment and its change", "policy-change", client_lies(As::ChangeTwice)},
      {"an output of ", "policy-amount", client_lies(As::DustPaid)},
      {"an output of ", "policy-amount", client_lies(As::DustChange)},
      {"change does not return to the wallet",
       "policy-change",
       client_lies(As::WrongChange),
       {},
       false},
      {"a payment of ", "policy-amount", client_lies(As::AboveMost)},
      {"the outputs exceed the inputs", "policy-amount", client_lies(As::OutputsAboveInputs)},
      {"a fee of ", "policy-fee", client_lies(As::FeeAboveMost)},
      {"a fee of ", "policy-fee", client_lies(As::FeeAboveMostNoChange)},
      {"a fee of * for * vbytes", "policy-fee", client_lies(As::FeeAboveRate)},
      {"a fee of * for * vbytes", "policy-fee", client_lies(As::FeeAboveRateNoChange)},
      {"a prevout is not the wallet's",
       "prevout-mismatch",
       client_lies(As::PrevoutsLie),
       {},
       false},
      {"no client signed this request", "unrequested", clients(As::NoClient)},
      {"the withdrawal is of another key", "unrequested", clients(As::AnotherKey)},
      {"the transaction pays nobody", "unrequested", clients(As::PaysNobody)},
      {"the payload is not what the transaction pays", "unrequested", clients(As::AnotherPayload)},
      {"no->detail", "unrequested", clients(As::UnlistedClient), "client '*' is not listed"},
      {"no->detail", "unrequested", clients(As::ForgedClient),
       "client '*' did not sign this request"},
      {"no->detail", "unrequested", clients(As::ForeignAccount),
       "client '*' may not pay from account '*'"},
      {"no->detail", "unrequested", clients(As::AboveLimit), " sat; account '*' pays at most "},
      {"no->detail", "unrequested", clients(As::ForeignPayee),
       "account '*' may not pay to this address"},
      {"the signer is stopping", "draining", signers_that_stop(), {}, false},
      {"std::move(why)", "key-unavailable", token(0), "the token is away", false},
      {"share.error().message", "key-unavailable", token(0), "the token is away", false},
      {"the share failed its own check", "bad-request", token(1)},
      {"too many requests wait for the journal", "too-many", slowly(client_lies(As::Flood))},
      {"too many answers wait for the journal",
       "closed",
       slowly(client_lies(As::Drown)),
       {},
       false},
      {"the nonces are of another start of this signer", "stale-epoch",
       client_lies(As::AnotherEpoch)},
      {"a nonce is used, unknown or named twice", "unknown-nonce", client_lies(As::NonceTwice)},
      {"a nonce is used, unknown or named twice", "unknown-nonce", client_lies(As::SpentNonces)},
      {"a nonce is used, unknown or named twice", "unknown-nonce", client_lies(As::NoncesOfOthers)},
      {"a public nonce is not two points", "bad-nonce", client_lies(As::NoPoint)},
      {"the withdrawal is bound to transaction ",
       "withdrawal-bound",
       client_lies(As::OtherCoins),
       {},
       false},
      {"the withdrawal is bound to another payload",
       "withdrawal-bound",
       client_lies(As::PayloadLie),
       {},
       false},
      {" is bound to transaction ", "outpoint-bound", client_lies(As::CoinsOfAnother)},
      {" is bound to another withdrawal", "outpoint-bound", client_lies(As::PaidTwice)},
      {" was signed with another amount or script",
       "prevout-mismatch",
       client_lies(As::AmountsLie),
       {},
       false},
      {" was signed with another amount or script", "prevout-mismatch",
       of_two_coins(client_lies(As::AmountsMoved))},
      {" was signed with another amount or script", "prevout-mismatch",
       of_two_coins(client_lies(As::AmountsMoved), SimScheme::Hsm)},
      {"wire::standing_name(standing)", "quarantined", a_journal_lost(), "journal-", false},
      {"the request is of group *, the share of ", "wrong-group", client_lies(As::AnotherGroup)},
      {"a check failed: ",
       "check-failed",
       with_dkls(answered(SignerLie::WrongExtension)),
       {},
       false},
      {"there are no current seeds with a peer",
       "seeds-missing",
       with_dkls(answered(SignerLie::OtherSeeds)),
       {},
       false},
      {"the coordinator cancelled it", "session-ended",
       with_dkls(answered(SignerLie::StalledRound))},
  };
}

// ---- the ledger ----

StoryOptions closed_ledger() {
  StoryOptions options = asked(ClientLie::UnknownAccount);
  options.plants.ledger_closes = seconds(3);
  return options;
}

std::vector<Row> ledger_rows() {
  const auto clients = [](As as) { return where_clients_sign(client_lies(as)); };
  return {
      {"the key belongs to another payload", "key-conflict", client_lies(As::KeyConflict)},
      {"behind the end of the run", "closed", closed_ledger()},
      {"closed already", "ignored", closed_ledger()},
      {"key empty or too long", "invalid", client_lies(As::NoKey)},
      {"the withdrawal id is taken", "invalid", client_lies(As::IdTaken)},
      {"the digest is not this payload's", "invalid", client_lies(As::AnotherDigest)},
      {"the withdrawal id is another key's", "invalid", clients(As::IdTaken)},
      {"no->detail", "invalid", clients(As::NoClientAsked), "no client signed this request"},
      {"unknown withdrawal", "invalid", client_lies(As::SignedUnknown)},
      {"unknown withdrawal", "invalid", client_lies(As::BroadcastUnknown)},
      {"it has no template", "invalid", client_lies(As::SignedUnplanned)},
      {"another txid", "invalid", slowly(client_lies(As::SignedOtherTx))},
      {"another txid", "invalid", client_lies(As::BroadcastOtherTx)},
      {"not one signature per input", "invalid", slowly(client_lies(As::SignedTooFew))},
      {"the signature of input * does not verify", "invalid",
       slowly(client_lies(As::ForgedSignature))},
      {"the signature of input * does not verify", "invalid",
       slowly(client_lies(As::SignedOfAnother))},
      {"the first valid bytes stand", "ignored", client_lies(As::SignedAgain)},
      {"not in state signed", "ignored", client_lies(As::BroadcastAgain)},
      {"does not fit the tip", "ignored", client_lies(As::BlockElsewhere)},
      {"does not fit the tip", "ignored", client_lies(As::BlockTooHigh)},
      {"not the tip", "ignored", client_lies(As::BlockNotTheTip)},
      {"{OutcomeKind::Rejected,wire::reject_name(reject),withdraw.id}", "rejected",
       asked(ClientLie::UnknownAccount), "unknown-account"},
      {"{OutcomeKind::Rejected,wire::reject_name(reject),withdraw.id}", "rejected",
       asked(ClientLie::BadScript), "bad-script"},
      {"{OutcomeKind::Rejected,wire::reject_name(reject),withdraw.id}", "rejected",
       asked(ClientLie::TooSmall), "amount-too-small"},
      {"{OutcomeKind::Rejected,wire::reject_name(reject),withdraw.id}", "rejected",
       asked(ClientLie::TooLarge), "amount-too-large"},
      {"{OutcomeKind::Rejected,wire::reject_name(reject),withdraw.id}", "rejected",
       asked(ClientLie::TooPoor), "insufficient-funds"},
      {"changes nothing", "ignored", calm()},
      {"exceeds its size limit", "codec", client_lies(As::BlockTooLong), "bad field command"},
      {"dropped", "dropped", client_lies(As::GenesisAgain), "*"},
      {"dropped", "dropped", client_lies(As::CheckpointOfAnother), "*"},
      {"dropped", "dropped", client_lies(As::CheckpointForwarded), "*"},
      {"dropped", "dropped", client_lies(As::EndOfRunAsked), "*"},
  };
}

// ---- coordinators ----

StoryOptions a_coordinator_that_stops() {
  StoryOptions options = asked(ClientLie::UnknownId);
  options.world.engine = {milliseconds(40), milliseconds(80)};
  for (int i = 1; i < 10; ++i) {
    Fault stop = fault_of(FaultKind::Strike, {Role::Coordinator, 0}, 0);
    stop.blow = Blow::Stop;
    stop.at = milliseconds(300 * i);
    stop.down = milliseconds(20);
    options = with(std::move(options), stop);
  }
  return options;
}
StoryOptions no_replica() {
  StoryOptions options = asked(ClientLie::UnknownId);
  options.world.over_budget = true;
  Fault kill = fault_of(FaultKind::KillAll, {}, 0);
  kill.at = seconds(1);
  kill.down = limits::kClientPatience + seconds(2);  // a shorter one is waited for
  for (std::uint16_t i = 0; i < 3; ++i) kill.group.insert({Role::Ledger, i});
  return with(std::move(options), kill);
}
StoryOptions no_quorum() {
  StoryOptions options = asked(ClientLie::UnknownAccount);
  options.world.over_budget = true;
  for (std::uint16_t i = 0; i < 3; ++i) {
    Fault away = fault_of(FaultKind::TokenAway, {Role::Signer, i}, 0);
    away.down = seconds(2);
    options = with(std::move(options), away);
  }
  return options;
}

std::vector<Row> coordinator_rows() {
  const auto clients = [](ClientLie as) { return where_clients_sign(asked(as)); };
  return {
      {"a wrong number of shares", "blamed", answered(SignerLie::OneShareMore)},
      {"a public nonce that is no point", "blamed", answered(SignerLie::NoPoints)},
      {"a share that does not verify", "blamed", answered(SignerLie::WrongShare)},
      {"a share that does not verify", "blamed", answered(SignerLie::NoScalar)},
      {"a share before its rounds", "blamed", with_dkls(answered(SignerLie::EarlyShare))},
      {"a malformed share", "blamed", with_dkls(answered(SignerLie::NoScalar))},
      {" signers refuse or are blamed, the last one for: ", "given-up",
       answered(SignerLie::RefusesAll, 3)},
      {"refuses nonces that are points", "given-up", answered(SignerLie::RefusesNonces, 3)},
      {"wire::refusal_name(refusal.reason)", "given-up", answered(SignerLie::RefusesAll, 3),
       "bad-request"},
      {"why", "given-up", answered(SignerLie::WrongShare, 3), "a share that does not verify"},
      {"client-signature-missing", "client-signature-missing", clients(ClientLie::Unsigned), "*"},
      {"client-signature-invalid", "client-signature-invalid", clients(ClientLie::Unlisted), "*"},
      {"client-signature-invalid", "client-signature-invalid", clients(ClientLie::Forged), "*"},
      {"client-not-allowed", "client-not-allowed", clients(ClientLie::ForeignAccount), "*"},
      {"client-not-allowed", "client-not-allowed", clients(ClientLie::AboveLimit), "*"},
      {"client-not-allowed", "client-not-allowed", clients(ClientLie::ForeignPayee), "*"},
      {"idempotency-key-reused", "idempotency-key-reused", asked(ClientLie::KeyTwice), "*"},
      {"withdrawal-rejected", "withdrawal-rejected", asked(ClientLie::UnknownAccount), "*"},
      {"not-found", "not-found", asked(ClientLie::UnknownId), "*"},
      {"overloaded", "overloaded", asked(ClientLie::Crowd), "*"},
      {"closed", "closed", closed_ledger(), "*"},
      {"draining", "draining", a_coordinator_that_stops(), "*"},
      {"ledger-unavailable", "ledger-unavailable", no_replica(), "*"},
      {"quorum-lost", "quorum-lost", no_quorum(), "*"},
  };
}

std::string spoken(const Refusals& refusals) {
  std::string text;
  for (const auto& [refusal, count] : refusals) {
    text += std::to_string(count) + " " + role_name(refusal.by) + " " + refusal.reason + ": " +
            refusal.detail + "\n";
  }
  return text;
}

void each_is_refused(Role by, const std::vector<Row>& rows) {
  REQUIRE_FALSE(rows.empty());
  for (const Row& row : rows) {
    const Outcome outcome = require_green(row.scenario);
    INFO(row.rule << "\n" << to_text(row.scenario) << spoken(outcome.refusals));
    std::size_t right = 0;
    std::size_t others = 0;
    for (const auto& [refusal, count] : outcome.refusals) {
      if (refusal.by != by) continue;
      const bool meant = refusal.reason == row.reason && says(words_of(row), refusal.detail);
      (meant ? right : others) += count;
    }
    CHECK(right > 0);
    if (row.alone && by == Role::Signer) CHECK(others == 0);
  }
}

// ---- no rule without a row ----

struct Unreachable {
  std::string_view rule;
  std::string_view why;
};
constexpr Unreachable kUnreachable[] = {
    {"std::move(detail)", "passes on what bad_request() was given"},
    {"std::move(reason)", "passes on what close() was given"},
    {"quorum.error().message", "t to n ascending ids of the group make a signer set"},
    {"opened.error().message", "by then each signer has a nonce, and a message has 32 bytes"},
    {"the request was repeated", "these four: tests/unit/signer_rounds_test.cpp"},
    {"only an interactive scheme has an attempt, and it always has", "see above"},
    {"no room for a session", "see above"},
    {"no message came in time", "see above"},
    {"too many connections", "a host closes the ninth connection of one certificate"},
    {"id", "passes on what assemble() refused"},
    {"fault", "replicas propose the genesis of their configuration, which their host has checked"},
    {"the first genesis stands", "replicas propose one where they see none, and compare heads"},
    {"no genesis yet", "until there is one, replicas propose nothing else"},
    {"it stands so already", "replicas propose the archive of their configuration, once a life"},
    {"a page of too few or too many", "their host has checked it"},
    {"not deeper than the settle depth", "their host has checked it"},
    {"it is in the archive", "no lie: a coordinator that was slow has no other way to learn of it"},
    {"{wire::OutcomeKind::Ignored,wire::kRecallFirst,{}}", "no lie: a node forgot its blocks"},
    {"why", "passes on what bring_back() refused, which only replicas ask for"},
    {"std::move(why)", "passes on what give_up() was given"},
    {"job.error().message", "a template that does not parse: replicas made it, and none lies here"},
    {"the ledger did not take the signatures: ",
     "what was aggregated verifies under the template that was applied"},
};

void each_has_its_row(const std::vector<std::string>& rules, const std::vector<Row>& rows) {
  REQUIRE_FALSE(rules.empty());
  for (const std::string& rule : rules) {
    const bool broken = std::any_of(rows.begin(), rows.end(), [&](const Row& row) {
      return row.rule == rule || row.said == rule;
    });
    const bool beyond =
        std::any_of(std::begin(kUnreachable), std::end(kUnreachable),
                    [&](const Unreachable& unreachable) { return unreachable.rule == rule; });
    INFO("no lie breaks the rule: " << rule);
    CHECK((broken || beyond));
  }
}

}  // namespace

TEST_CASE("no rule of a signer, the ledger or a coordinator is without a party that breaks it") {
  each_has_its_row(rules_in({"signer/core/request_check.cpp", "signer/core/signing.cpp",
                             "signer/core/signer.cpp", "signer/core/durable_state.cpp",
                             "signer/core/founding.cpp", "signer/core/rounds.cpp"},
                            {"denied(", "bad_request(", "close(", "CloseConnection{"}),
                   signer_rows());
  each_has_its_row(rules_in({"common/wire/client_list.cpp"}, {"no("}), signer_rows());
  each_has_its_row(rules_in({"ledger/core/state.cpp", "ledger/core/chain.cpp"},
                            {"nothing(", "refuse(", "finish("}),
                   ledger_rows());
  each_has_its_row(words_after("ledger/core/proposals.cpp", {"return "}), ledger_rows());
  each_has_its_row(rules_in({"coordinator/core/signing.cpp", "coordinator/core/events.cpp",
                             "coordinator/core/signing_rounds.cpp"},
                            {"blame(", "exclude(", "give_up(", "SigningGivenUp{"}),
                   coordinator_rows());
  each_has_its_row(
      words_after("coordinator/core/clients.cpp",
                  {"{401, ", "{403, ", "{404, ", "{422, ", "{503, ", "problem.type = "}),
      coordinator_rows());
}

TEST_CASE("each reason for which a signer refuses is given to a liar") {
  const std::vector<Row> rows = signer_rows();
  std::size_t reasons = 0;
  for (std::uint8_t i = 1;
       std::string_view("unknown") != wire::refusal_name(static_cast<wire::RefusalReason>(i));
       ++i) {
    const std::string_view reason = wire::refusal_name(static_cast<wire::RefusalReason>(i));
    INFO("no lie is refused as " << reason);
    CHECK(std::any_of(rows.begin(), rows.end(),
                      [&](const Row& row) { return row.reason == reason; }));
    ++reasons;
  }
  CHECK(reasons >= 16);
}

// All else is right in what a liar asks for: without a lie it is signed, and that is reported.
TEST_CASE("a payment of a liar's own in which nothing is wrong is signed, and the judge says so") {
  for (const bool clients_sign : {false, true}) {
    StoryOptions options = client_lies(As::OwnPayment);
    options.world.clients_sign = clients_sign;
    const Outcome outcome = run_story(options);
    INFO(spoken(outcome.refusals));
    CHECK(reports(outcome, "signing-policy-respected"));
    CHECK(std::none_of(outcome.refusals.begin(), outcome.refusals.end(),
                       [](const auto& refusal) { return refusal.first.by == Role::Signer; }));
  }
}

// What the ledger keeps of a journal is a coordinator's word for it (docs/cluster/threat-model.md),
// and the books keep a false one: a restart does not bring the signers back. No rule forbids it.
TEST_CASE("signers whose journals a coordinator lies about are out, and the judge says so") {
  StoryOptions options = client_lies(As::FalseHeads);
  options.world.over_budget = true;
  Fault restart = fault_of(FaultKind::KillAll, {}, 0);
  restart.at = seconds(6);
  for (std::uint16_t i = 0; i < options.world.shape.signers; ++i)
    restart.group.insert({Role::Signer, i});
  const Outcome outcome = run_story(with(std::move(options), restart));
  CHECK(outcome.counts.kills >= 5);
  CHECK(reports(outcome, "incident"));
  CHECK(reports(outcome, "no-lost-withdrawal"));
  CHECK(std::count_if(outcome.records.journals.begin(), outcome.records.journals.end(),
                      [](const JournalRecord& journal) { return journal.quarantined; }) >= 3);
}

TEST_CASE("every rule of a signer refuses the coordinator that breaks it, and no other rule does") {
  each_is_refused(Role::Signer, signer_rows());
}

TEST_CASE("every rule of the ledger refuses the coordinator that breaks it") {
  each_is_refused(Role::Ledger, ledger_rows());
}

TEST_CASE("every rule of a coordinator refuses or blames who breaks it") {
  each_is_refused(Role::Coordinator, coordinator_rows());
}

}  // namespace roulette::chaos::cluster::sim
