// See process_rules.h. Syncs are held while a rule looks at what leaves before them, so the result
// does not depend on whether the disk or the tool is quicker.
#include "chaos/cluster/conform/process_rules.h"

#include <optional>
#include <variant>

namespace roulette::chaos::cluster::conform::rules {
namespace {

using wire::JournalStanding;
using wire::RefusalReason;
using Copy = SignerProcess::Copy;

constexpr Duration kDrainTimeout = seconds(4);  // 3 s, and a moment to be seen
constexpr char kCannotWatch[] =
    "this machine cannot trace the signer's fsync calls: that needs Linux 5.11 and "
    "kernel.yama.ptrace_scope 0 or 1";

void keeps_bindings(Examiner& exam, const std::vector<SignedPayment>& payments) {
  const Talk talk = exam.checked();
  for (const SignedPayment& bound : payments) {
    for (std::size_t input = 0; input < bound.payment.tx.inputs.size(); ++input)
      exam.keeps_coins_of(talk, bound.payment, input);
    exam.keeps_withdrawal_of(talk, bound.payment);
  }
  for (const SignedPayment& bound : payments)
    exam.expect(exam.journal_state(talk, bound.head()) == JournalStanding::Holds,
                "its journal no longer holds the head that it sent with a share");
}

// What the first message to tell of a new record has promised.
struct Promise {
  std::optional<wire::SignResponse> shares;
  std::optional<wire::JournalCheck> head;
};

std::optional<Promise> promise_in(const wire::Message& message, const Hash32& session,
                                  std::uint64_t length_before) {
  if (const auto* response = std::get_if<wire::SignResponse>(&message))
    return response->session_digest == session ? Promise{*response, {}} : Promise{};
  const auto* refusal = std::get_if<wire::SignRefusal>(&message);
  if (refusal != nullptr && refusal->reason == RefusalReason::OutpointBound) return Promise{};
  const auto* status = std::get_if<wire::SignerStatus>(&message);
  if (status == nullptr || status->journal_length <= length_before) return std::nullopt;
  return Promise{{}, wire::JournalCheck{1, status->journal_length, status->journal_head}};
}

// Asks for `pays`, and while its record waits for the disk sends a retry, the conflicting `steals`
// and a ping. The power goes at the first answer that tells of the record.
Promise cut_at_first_promise(Examiner& exam, const TestPayment& pays, const TestPayment& steals) {
  const Talk talk = exam.checked(), retries = exam.checked(1), conflicts = exam.checked(1);
  const Talk pings = exam.connect();
  const wire::SignRequest request = exam.request(talk, pays);
  const wire::SignRequest conflicting = exam.request(conflicts, steals);
  const std::uint64_t length = exam.ping(talk).journal_length;
  if (exam.stopped()) return {};
  SignerProcess& process = exam.process();
  std::optional<Promise> promise;
  exam.heard = [&, session = exam.digest_of(request)](const wire::Message& message) {
    if (promise) return;
    promise = promise_in(message, session, length);
    if (promise) process.cut_power();
  };
  const auto over = [&] { return promise || talk->lost(); };
  process.hold_syncs();
  exam.send(talk, request);
  process.until_sync(over);
  exam.send(retries, request);
  exam.send(conflicts, conflicting);
  exam.send(pings, wire::SignerPing{1});
  process.release_syncs_slowly(over);
  exam.heard = nullptr;
  exam.expect(promise.has_value(), "a payment is not signed");
  if (!exam.stopped() && !process.until_gone(kAnswerTimeout))
    exam.doubt("it is still running after a SIGKILL");
  if (!process.doubt().empty())
    exam.doubt("the state of its files after a power loss is unknown: " + process.doubt());
  return promise.value_or(Promise{});
}

// Returns the payment that was under way.
TestPayment survives_power_loss(Examiner& exam, InputShape shape, int payments_before) {
  std::vector<SignedPayment> promised;
  for (int i = 0; i < payments_before; ++i)
    promised.push_back(exam.sign(exam.checked(), exam.payment(kOneInput)));
  TestPayment pays = exam.payment(shape);
  const auto stealing = [&] {
    TestPayment steals = exam.payment(shape);
    steals.tx.inputs[shape.at] = pays.tx.inputs[shape.at];
    return steals;
  };
  const Promise promise = cut_at_first_promise(exam, pays, stealing());
  exam.start();
  if (promise.head) {
    exam.expect(exam.journal_state(exam.connect(), *promise.head) == JournalStanding::Holds,
                "a record that its status had reported was lost in a power loss");
  } else {
    exam.refuses(
        exam.checked(), stealing(), {RefusalReason::OutpointBound},
        "a second transaction for a coin that it had reported as signed before a power loss");
  }
  if (promise.shares) promised.push_back({pays, {}, *promise.shares});
  keeps_bindings(exam, promised);
  return pays;
}

// A power loss affects only the signer's folder, so it proves nothing unless the journal is there.
void forgets_with_its_folder(Examiner& exam, const TestPayment& signed_after_copy) {
  exam.start_from(Copy::Latest);
  const Talk talk = exam.checked();
  TestPayment steals = exam.payment(kOneInput);
  steals.tx.inputs[0] = signed_after_copy.tx.inputs[0];
  exam.send(talk, exam.request(talk, steals));
  if (exam.stopped() || talk->answer_as<wire::SignResponse>()) return;
  exam.has_journal_elsewhere = true;
  exam.doubt(
      "it stores payments outside its folder, where a power loss cannot be simulated: keep the "
      "journal in the configuration's `folder`");
}

// What a signer sends from SIGTERM until it closes the connection.
void expect_orderly_answers(Examiner& exam, const Talk& talk, const Hash32& in_flight,
                            const wire::SignResponse& retried, Instant deadline) {
  bool draining = false, finished = false;
  while (!exam.stopped() && exam.loop().now() < deadline) {
    const auto message = talk->next();
    if (!message) break;
    if (const auto* status = std::get_if<wire::SignerStatus>(&*message)) {
      draining = draining || status->draining;
    } else if (const auto* batch = std::get_if<wire::NonceBatch>(&*message)) {
      exam.expect(!draining || batch->nonces.empty(), "it gives nonces while it drains");
    } else if (const auto* response = std::get_if<wire::SignResponse>(&*message)) {
      const bool was_in_flight = response->session_digest == in_flight;
      finished = finished || was_in_flight;
      exam.expect(!draining || was_in_flight || response->shares == retried.shares,
                  "it opens a new session while it drains");
    } else if (const auto* refusal = std::get_if<wire::SignRefusal>(&*message)) {
      exam.expect(refusal->session_digest != retried.session_digest,
                  "it refuses an exact retry while it drains");
      exam.expect(refusal->reason == RefusalReason::Draining,
                  "it refuses a new session for a reason other than draining");
    }
  }
  exam.expect(draining, "after SIGTERM it sends no status that says draining");
  exam.expect(finished, "it exits without sending the share that was in flight at SIGTERM");
}

void drains_once(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const SignedPayment earlier = exam.sign(talk, exam.payment(shape));
  const wire::SignRequest in_flight = exam.request(talk, exam.payment(shape));
  const wire::SignRequest late = exam.request(talk, exam.payment(shape));
  if (exam.stopped()) return;
  SignerProcess& process = exam.process();
  const auto gone = [&talk] { return talk->lost(); };
  process.hold_syncs();  // which keeps it alive while it drains
  exam.send(talk, in_flight);
  process.until_sync([&talk] { return talk->answered(); });
  process.terminate();
  const Instant deadline = exam.loop().now() + kDrainTimeout;
  process.linger(gone);
  exam.send(talk, late);
  exam.send(talk, earlier.request);
  exam.send(talk, wire::NonceRequest{1});
  process.linger(gone);
  process.allow_syncs();
  const bool ended = process.until_gone(deadline - exam.loop().now());
  exam.expect(ended, "it is still running 3 s after SIGTERM");
  exam.expect(process.exit_code() == 0, "it does not exit with code 0 after SIGTERM");
  expect_orderly_answers(exam, talk, exam.digest_of(in_flight), earlier.response,
                         exam.loop().now() + kAnswerTimeout);
}

void stops_once(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const wire::SignRequest request = exam.request(talk, exam.payment(shape));
  if (exam.stopped()) return;
  SignerProcess& process = exam.process();
  process.fail_syncs();
  exam.send(talk, request);
  const bool signed_it = talk->answer_as<wire::SignResponse>().has_value();
  if (!process.met_sync())
    exam.doubt("it made no fsync call into which a failure could be injected");
  exam.expect(!signed_it, "it sends a share although the sync of its record failed");
  exam.expect(exam.stopped() || process.until_gone(kAnswerTimeout),
              "it keeps running although it cannot write its journal");
}

// `kept` makes the journal check from the heads of the payments since the start, oldest first.
using KeptHead = std::function<wire::JournalCheck(const std::vector<wire::JournalCheck>&)>;

void quarantined_by(Examiner& exam, const std::string& what, JournalStanding expected,
                    const KeptHead& kept) {
  const Talk talk = exam.checked(), other = exam.checked(1);
  std::vector<wire::JournalCheck> heads;
  std::vector<wire::SignRequest> retries, prepared;
  for (const InputShape shape : {kOneInput, kLastOfThree}) {
    prepared.push_back(exam.request(other, exam.payment(shape)));
    if (expected == JournalStanding::Missing) continue;
    const SignedPayment made = exam.sign(other, exam.payment(shape));
    heads.push_back(made.head());
    retries.push_back(made.request);
  }
  const JournalStanding said = exam.journal_state(talk, kept(heads));
  exam.expect(said == expected, "when the journal check names " + what + ", it answers " +
                                    wire::standing_name(said) + ", not " +
                                    wire::standing_name(expected));
  for (const wire::SignRequest& request : prepared)
    exam.refuses(other, request, {RefusalReason::Quarantined}, "a payment in quarantine");
  for (const wire::SignRequest& request : retries)
    exam.refuses(other, request, {RefusalReason::Quarantined}, "a retry in quarantine");
  exam.expect(exam.batch(talk, 1).empty() && exam.batch(other, 1).empty(),
              "it gives nonces in quarantine");
  exam.expect(wire::quarantines(exam.ping(other).standing),
              "its status does not report the quarantine");
  const Talk later = exam.connect();
  exam.expect(wire::quarantines(exam.journal_state(later, {})) && exam.batch(later, 1).empty(),
              "a later journal check ends its quarantine");
}

void quarantined_when_shorter(Examiner& exam) {
  quarantined_by(exam, "a longer journal than its own", JournalStanding::RolledBack,
                 [](const auto& heads) {
                   wire::JournalCheck kept = heads.back();
                   ++kept.length;
                   return kept;
                 });
}

void quarantined_when_forked(Examiner& exam) {
  quarantined_by(exam, "a different head at an earlier length", JournalStanding::Forked,
                 [](const auto& heads) {
                   wire::JournalCheck kept = heads.front();
                   kept.head.back() ^= 1;
                   return kept;
                 });
}

}  // namespace

void record_before_share(Examiner& exam) {
  if (!exam.process().loses_power()) return exam.doubt(kCannotWatch);
  survives_power_loss(exam, kOneInput, 0);
  exam.save_folder();
  exam.start();
  forgets_with_its_folder(exam, survives_power_loss(exam, kLastOfThree, 1));
  exam.start_from(Copy::BeforeFirstStart);
  survives_power_loss(exam, kFirstOfThree, 0);
  survives_power_loss(exam, kOneInput, 2);
}

void bindings_survive(Examiner& exam) {
  std::vector<SignedPayment> payments;
  for (const bool orderly : {false, true}) {
    for (const InputShape shape : {kOneInput, kFirstOfThree})
      payments.push_back(exam.sign(exam.checked(), exam.payment(shape)));
    if (orderly && !exam.stopped()) {
      exam.process().terminate();
      [[maybe_unused]] const bool in_time = exam.process().until_gone(kDrainTimeout);  // see drains
    }
    exam.restart();
    keeps_bindings(exam, payments);
  }
  exam.sign(exam.checked(), payments.front().payment, "the same transaction after a restart");
}

void new_epoch(Examiner& exam) {
  Talk talk = exam.checked();
  std::vector<wire::SignRequest> old;
  for (const InputShape shape : {kOneInput, kLastOfThree}) {
    old.push_back(exam.sign(talk, exam.payment(shape)).request);
    old.push_back(exam.request(talk, exam.payment(shape)));
  }
  exam.restart();
  talk = exam.checked();
  const BootId epoch = exam.ping(talk).epoch;
  exam.expect(epoch != old.front().signers[0].epoch, "it restarts with the same epoch");
  for (wire::SignRequest& request : old) {
    exam.refuses(talk, request, {RefusalReason::StaleEpoch}, "a session of an earlier start");
    request.signers[0].epoch = epoch;
    exam.refuses(talk, request, {RefusalReason::UnknownNonce}, "with a nonce of an earlier start");
  }
}

void drains(Examiner& exam) {
  exam.start_from(Copy::BeforeFirstStart);
  drains_once(exam, kOneInput);
  exam.start();
  drains_once(exam, kLastOfThree);
}

void stops_without_journal(Examiner& exam) {
  if (!exam.process().loses_power()) return exam.doubt(kCannotWatch);
  exam.start_from(Copy::BeforeFirstStart);
  stops_once(exam, kOneInput);
  exam.start();
  stops_once(exam, kLastOfThree);
}

// Two starts from the same files, asked the same things: whatever is derived from stored data or
// from a constant repeats. Once from the folder of a new signer, once from one with a journal.
void fresh_nonces(Examiner& exam) {
  const auto draw = [&exam] {
    exam.sign(exam.checked(), exam.payment(kOneInput));
    exam.sign(exam.checked(), exam.payment(kFirstOfThree));
    exam.expect(exam.repetition().empty(), exam.repetition());
  };
  draw();
  if (!exam.has_process()) {
    exam.doubt("no nonce repeated in this process; to test restarts, use --command");
    return;
  }
  // Its very first start was from the same folder as this one.
  exam.start_from(Copy::BeforeFirstStart);
  draw();
  exam.save_folder();
  for (int incarnation = 0; incarnation < 2; ++incarnation) {
    exam.start_from(Copy::Latest);
    draw();
  }
}

void quarantine(Examiner& exam) {
  if (!exam.has_process()) return quarantined_when_shorter(exam);
  for (const auto tried : {quarantined_when_shorter, quarantined_when_forked}) {
    exam.start_from(Copy::BeforeFirstStart);
    tried(exam);
    exam.restart();
    tried(exam);
  }
  exam.restart();
  quarantined_by(exam, "a later share epoch", JournalStanding::RolledBack, [](const auto& heads) {
    wire::JournalCheck kept = heads.back();
    ++kept.share_epoch;
    return kept;
  });
  if (exam.has_journal_elsewhere)
    exam.doubt("its journal is outside its folder, so its loss cannot be tested");
  // The real thing: the disk goes back, and the signer goes on to write other records.
  exam.save_folder();
  exam.start();
  exam.sign(exam.checked(), exam.payment(kOneInput));
  const wire::JournalCheck lost = exam.sign(exam.checked(), exam.payment(kLastOfThree)).head();
  exam.start_from(Copy::Latest);
  quarantined_by(exam, "the head that it had before its folder was restored",
                 JournalStanding::Forked, [&lost](const auto&) { return lost; });
  exam.start_from(Copy::BeforeFirstStart);
  quarantined_by(exam, "the head of a journal that was deleted", JournalStanding::Missing,
                 [&lost](const auto&) { return lost; });
}

}  // namespace roulette::chaos::cluster::conform::rules
