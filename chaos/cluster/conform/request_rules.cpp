// See request_rules.h. Each refused request breaks one clause and keeps all others, so that no
// other check of the signer's can stand in for a missing one.
#include "chaos/cluster/conform/request_rules.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "common/bitcoin/spend.h"
#include "common/wire/client_list.h"
#include "common/wire/codec.h"
#include "common/wire/limits.h"

namespace roulette::chaos::cluster::conform::rules {
namespace {

using wire::RefusalReason;

constexpr std::int64_t kDustSat = 329;  // one below the limit of P2WSH and P2TR

// Requests of one shape that must all be refused for one reason.
struct Refusals {
  Examiner& exam;
  const Talk& talk;
  InputShape shape;
  RefusalReason reason;

  // The client signs the payment after the change.
  void payment(const std::string& what, const std::function<void(TestPayment&)>& change) const {
    TestPayment pays = exam.payment(shape);
    change(pays);
    exam.refuses(talk, pays, {reason}, what);
  }
  wire::SignRefusal request(const std::string& what,
                            const std::function<void(wire::SignRequest&)>& change) const {
    wire::SignRequest made = exam.request(talk, exam.payment(shape));
    change(made);
    return exam.refuses(talk, made, {reason}, what);
  }
};

// The fee stays as it is.
void pay(TestPayment& pays, std::int64_t amount_sat) {
  pays.change().amount_sat -= amount_sat - pays.paid().amount_sat;
  pays.paid().amount_sat = amount_sat;
}

std::int64_t fee_of(const TestPayment& pays) {
  return bitcoin::total_amount(pays.prevouts).value_or(0) -
         bitcoin::total_amount(pays.tx.outputs).value_or(0);
}

}  // namespace

void greeting(Examiner& exam) {
  const Talk talk = exam.connect();
  if (exam.stopped()) return;
  const wire::Hello& hello = talk->greeting();
  exam.expect(hello.name == ProcessName{Role::Signer, 0},
              "the name in its greeting differs from the name in its certificate");
  for (const wire::SignerStatus& status : {talk->status(), exam.ping(talk)}) {
    exam.expect(status.epoch == hello.boot,
                "the epoch in its status differs from the boot value in its greeting");
    exam.expect(status.group == exam.files().group->id(), "it reports a share of group " +
                                                              to_hex(status.group) + ", not of " +
                                                              to_hex(exam.files().group->id()));
    exam.expect(status.share_epoch == 1, "its share epoch is not 1");
    exam.expect(!status.draining, "it reports draining without having received SIGTERM");
  }
}

void journal_check_first(Examiner& exam) {
  const Talk first = exam.connect();
  exam.expect(exam.batch(first, 1).empty(), "it gives nonces before any journal check");
  const Talk checked = exam.checked();
  exam.expect(exam.batch(first, 1).empty() && exam.batch(exam.connect(), 1).empty(),
              "it gives nonces to one connection after the journal check of another");
}

void coordinators_only(Examiner& exam) {
  const auto closes = [&exam](const runtime::TlsIdentity& caller, const std::vector<Bytes>& frames,
                              const std::string& what) {
    if (exam.stopped()) return;
    const auto closed = closes_connection(exam.loop(), exam.files(), caller, frames);
    if (!closed) return exam.doubt(closed.error().message);
    exam.expect(*closed, "it does not close the connection of " + what);
  };
  const auto hello = [](ProcessName name, std::uint16_t major = wire::kProtocolMajor) {
    return wire::encode_message(wire::Hello{major, wire::kProtocolMinor, name, BootId()});
  };
  const runtime::TlsIdentity own = exam.files().coordinator();
  const runtime::TlsIdentity signer = exam.files().identity({Role::Signer, 0});
  closes(signer, {hello(signer.self)}, "a peer that is not a coordinator");
  closes(signer, {hello(own.self)}, "a peer that only claims to be a coordinator");
  const auto stranger = write_stranger(exam.files());
  if (!stranger) return exam.doubt(stranger.error().message);
  closes(*stranger, {hello(own.self)}, "a coordinator of another certificate authority");
  closes(own, {}, "a peer that sends no greeting");
  closes(own, {hello(own.self, wire::kProtocolMajor - 1)}, "a peer of another major version");
  closes(own, {hello({Role::Coordinator, 7})}, "a peer whose greeting has a different name");
  closes(own, {hello(own.self), hello(own.self)}, "a peer that sends two greetings");
  closes(own, {hello(own.self), Bytes(3, 0xff)}, "a peer whose frame does not parse");
}

void nonce_pool(Examiner& exam) {
  const Talk talk = exam.checked();
  const wire::SignRequest oldest = exam.request(talk, exam.payment(kOneInput));
  const auto newer = exam.nonces(talk, limits::kNoncePoolPerConnection);
  exam.refuses(talk, oldest, {RefusalReason::UnknownNonce},
               "with a nonce that " + std::to_string(newer.size()) + " newer ones have evicted");
  // Out of order: a signer must find a secret by its public bytes.
  wire::SignRequest request = exam.request(talk, exam.payment(kFirstOfThree));
  request.signers[0].nonces = {newer[40], newer[20], newer[60]};
  exam.signs(talk, request, "a payment with older nonces of its pool");
}

void journal_head(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const wire::SignerStatus before = exam.ping(talk);
  const wire::JournalCheck head = exam.sign(talk, exam.payment(shape)).head();
  exam.expect(head.share_epoch == 1, "its shares have a share epoch other than 1");
  exam.expect(head.length > before.journal_length && head.head != before.journal_head,
              "its shares report the journal head from before their record");
  const wire::SignerStatus after = exam.ping(talk);
  exam.expect(after.journal_length > head.length ||
                  (after.journal_length == head.length && after.journal_head == head.head),
              "its status and its shares disagree about its journal");
  for (const auto& kept : {head, wire::JournalCheck{1, before.journal_length, before.journal_head}})
    exam.expect(kept.length == 0 || exam.journal_state(talk, kept) == wire::JournalStanding::Holds,
                "it does not hold a journal head that it reported itself");
}

void signs_payments(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const SignedPayment first = exam.sign(talk, exam.payment(shape));
  exam.expect(first.response.next_nonces.size() <= shape.inputs,
              "its shares come with more new nonces than were used");
  exam.expect(exam.signs(talk, first.request, "an exact retry") == first.response,
              "an exact retry gets a different answer");
  wire::SignResponse elsewhere = first.response;
  elsewhere.next_nonces.clear();
  exam.expect(exam.signs(exam.checked(1), first.request, "an exact retry") == elsewhere,
              "an exact retry over another connection gets different shares, or new nonces");
  wire::SignRequest again = exam.request(talk, first.payment);
  std::ranges::copy(exam.stopped() ? elsewhere.next_nonces : first.response.next_nonces,
                    again.signers[0].nonces.begin());
  exam.signs(talk, again, "the same transaction in a new session");
  if (shape.at == 0) return;
  exam.sign(talk, exam.payment({limits::kMaxInputsPerTransaction, 0}), "the most inputs allowed");
}

void nonce_signs_once(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const Refusals unknown{exam, talk, shape, RefusalReason::UnknownNonce};
  const SignedPayment used = exam.sign(talk, exam.payment(shape));
  unknown.request("with a nonce that it used before", [&](wire::SignRequest& request) {
    request.signers[0].nonces[shape.at] = used.request.signers[0].nonces[shape.at];
  });
  // Two shares of one message under one nonce give the key away just as well.
  wire::SignRequest mixed = used.request;
  mixed.signers[1].nonces[shape.at] = exam.foreign_nonce();
  exam.refuses(talk, mixed, {RefusalReason::UnknownNonce},
               "the same transaction with a used nonce, after another signer changed its own");
  wire::SignRequest relabelled = used.request;
  relabelled.withdrawal_id = wire::withdrawal_id_of("another key");
  exam.refuses(talk, relabelled, {RefusalReason::UnknownNonce},
               "a finished session again under another withdrawal");
  relabelled = used.request;
  relabelled.payload_digest[0] ^= 1;
  exam.refuses(talk, relabelled, {RefusalReason::UnknownNonce},
               "a finished session again under another payload");
  if (shape.inputs > 1) {
    unknown.request("two inputs with one nonce", [&](wire::SignRequest& request) {
      request.signers[0].nonces[shape.at] = request.signers[0].nonces[1];
    });
  }
  const wire::SignRequest first = exam.request(talk, exam.payment(shape));
  wire::SignRequest second = exam.request(talk, exam.payment(shape));
  second.signers[0].nonces[shape.at] = first.signers[0].nonces[shape.at];
  exam.signs_only_one(talk, first, second, "two transactions with one nonce");
}

void nonce_of_connection(Examiner& exam, InputShape shape) {
  Talk first = exam.checked();
  const auto given = exam.nonces(first, 2);
  const Talk talk = exam.checked();
  const auto refused = [&](const wire::PubNonce& nonce, const std::string& what) {
    Refusals{exam, talk, shape, RefusalReason::UnknownNonce}.request(
        what, [&](wire::SignRequest& request) { request.signers[0].nonces[shape.at] = nonce; });
  };
  refused(given[0], "with a nonce that it gave to another connection");
  first.reset();
  refused(exam.foreign_nonce(), "with a nonce that it never gave");
  const Talk next = exam.checked();
  wire::SignRequest request = exam.request(next, exam.payment(shape));
  request.signers[0].nonces[shape.at] = given[1];
  exam.refuses(next, request, {RefusalReason::UnknownNonce}, "with a nonce of a closed connection");
}

void one_outpoint(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const TestPayment pays = exam.payment(shape);
  TestPayment steals = exam.payment(shape);
  exam.sign(talk, pays);
  exam.keeps_coins_of(talk, pays, shape.at);
  exam.keeps_coins_of(exam.checked(1), pays, shape.at);
  const wire::SignRequest second = exam.request(talk, steals);
  steals.key += "-2";
  --steals.change().amount_sat;
  exam.signs_only_one(talk, exam.request(talk, steals), second, "two transactions for one coin");
}

void one_withdrawal(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const TestPayment pays = exam.payment(shape);
  exam.sign(talk, pays);
  exam.keeps_withdrawal_of(talk, pays);
  exam.keeps_withdrawal_of(exam.checked(1), pays);
  const TestPayment once = exam.payment(shape);
  TestPayment twice = exam.payment(shape);
  twice.key = once.key;
  const wire::SignRequest first = exam.request(talk, once);
  exam.signs_only_one(talk, first, exam.request(talk, twice),
                      "two transactions for one withdrawal");
}

void own_group(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  wire::SignRequest request = exam.request(talk, exam.payment(shape));
  wire::SignRequest foreign = request;
  foreign.group[shape.at == 0 ? 0 : foreign.group.size() - 1] ^= 1;
  exam.refuses(talk, foreign, {RefusalReason::WrongGroup}, "a request of another group");
  exam.signs(talk, request, "a payment whose nonces a refused request had named");
  exam.refuses(talk, foreign, {RefusalReason::WrongGroup}, "a retry that names another group");
}

void well_formed(Examiner& exam, InputShape shape) {
  using wire::SignRequest;
  const Talk talk = exam.checked();
  const Refusals bad{exam, talk, shape, RefusalReason::BadRequest};
  const std::size_t at = shape.at;
  bad.payment("a transaction of version 1", [](TestPayment& p) { p.tx.version = 1; });
  bad.payment("a transaction of version 3", [](TestPayment& p) { p.tx.version = 3; });
  bad.payment("a transaction with a locktime", [](TestPayment& p) { p.tx.locktime = 1; });
  bad.payment("an input that can be replaced", [at](TestPayment& p) {
    p.tx.inputs[at].sequence = bitcoin::kSequenceNoReplacement - 1;
  });
  bad.payment("an input with a scriptSig",
              [at](TestPayment& p) { p.tx.inputs[at].script_sig = {1}; });
  bad.payment("an input with a witness",
              [at](TestPayment& p) { p.tx.inputs[at].witness = {Bytes(1, 0x50)}; });
  bad.request("a transaction with a trailing byte",
              [](SignRequest& r) { r.unsigned_tx.push_back(0); });
  bad.request("more prevouts than inputs",
              [](SignRequest& r) { r.prevouts.push_back(r.prevouts.back()); });
  bad.request("a session with more nonces than inputs",
              [&](SignRequest& r) { r.signers[1].nonces.push_back(exam.foreign_nonce()); });
  bad.request("a session of fewer than t signers", [](SignRequest& r) { r.signers.resize(1); });
  bad.request("a session whose signer ids are not in ascending order",
              [](SignRequest& r) { std::swap(r.signers[0], r.signers[1]); });
  bad.request("a session that lists a signer twice", [](SignRequest& r) {
    r.signers.resize(2);
    r.signers.push_back(r.signers[1]);
  });
  bad.request("a session with a signer outside the group",
              [](SignRequest& r) { r.signers.back().id = SignerId(3); });
  bad.request("a session that does not list it", [](SignRequest& r) {
    r.signers.resize(2);
    r.signers[0].id = SignerId(1);
    r.signers[1].id = SignerId(2);
  });
  SignerId culprit;
  const auto refusal = Refusals{exam, talk, shape, RefusalReason::BadNonce}.request(
      "a session with a nonce that is not two points", [&](SignRequest& r) {
        culprit = r.signers.back().id;
        r.signers.back().nonces[at][0] = 5;
      });
  exam.expect(refusal.blamed == culprit, "it does not blame the signer whose nonce is not valid");
}

void own_limits(Examiner& exam, InputShape shape) {
  const Talk talk = exam.checked();
  const auto refused = [&](RefusalReason reason) { return Refusals{exam, talk, shape, reason}; };
  // One input reaches the limit of the rate first, three that of the fee.
  refused(RefusalReason::PolicyFee)
      .payment("a fee or fee rate over its limit", [&](TestPayment& p) {
        const auto form = exam.files().group->scheme().facts().signatures;
        const auto by_rate = kMostFeeRate * bitcoin::signed_vsize(form, shape.inputs, p.tx.outputs);
        p.change().amount_sat -= std::min(kMostFeeSat, by_rate) + 1 - fee_of(p);
      });
  const Refusals change = refused(RefusalReason::PolicyChange);
  change.payment("change that goes to an unknown address",
                 [](TestPayment& p) { p.change().script = payee(200); });
  change.payment("change that goes to the payee",
                 [](TestPayment& p) { p.change().script = p.paid().script; });
  change.payment("three outputs", [](TestPayment& p) {
    p.change().amount_sat /= 2;
    p.tx.outputs.push_back(p.change());
  });
  refused(RefusalReason::PrevoutMismatch)
      .payment("a coin that is not the wallet's",
               [&](TestPayment& p) { p.prevouts[shape.at].script.back() ^= 1; });
  const Refusals amount = refused(RefusalReason::PolicyAmount);
  amount.payment("a payment over its limit", [](TestPayment& p) {
    p.prevouts[0].amount_sat += kMostAmountSat;
    p.change().amount_sat += kMostAmountSat;
    pay(p, kMostAmountSat + 1);
  });
  amount.payment("a payment of dust", [](TestPayment& p) { pay(p, kDustSat); });
  amount.payment("change of dust", [](TestPayment& p) {
    pay(p, p.paid().amount_sat + p.change().amount_sat - kDustSat);
  });
  amount.payment("outputs that exceed the inputs",
                 [](TestPayment& p) { p.change().amount_sat += fee_of(p) + 1; });
}

void asked_by_client(Examiner& exam, InputShape shape) {
  using wire::SignRequest;
  const Talk talk = exam.checked();
  const Refusals no{exam, talk, shape, RefusalReason::Unrequested};
  no.request("a payment that no client asked for", [](SignRequest& r) { r.client.reset(); });
  no.request("a payment with a wrong client signature",
             [](SignRequest& r) { r.client->by.signature[0] ^= 1; });
  no.request("a payment of a client that is not listed",
             [](SignRequest& r) { r.client->by.client = "unlisted"; });
  no.request("a client's request under another withdrawal id", [](SignRequest& r) {
    r.withdrawal_id = wire::withdrawal_id_of(r.client->key + "-2");
  });
  no.request("a payload digest that is not the payment's",
             [](SignRequest& r) { r.payload_digest[0] ^= 1; });
  // The client's signature of one payment, on a request that is consistent for another.
  const auto altered = [&](const std::string& what,
                           const std::function<void(TestPayment&)>& change) {
    TestPayment pays = exam.payment(shape);
    const auto asked = exam.request(talk, pays).client;
    change(pays);
    SignRequest request = exam.request(talk, pays);
    if (request.client && asked) request.client->by = asked->by;
    exam.refuses(talk, request, {RefusalReason::Unrequested}, what);
  };
  altered("a different payee than the client named",
          [](TestPayment& p) { p.paid().script = payee(202); });
  altered("more than the client asked for",
          [](TestPayment& p) { pay(p, p.paid().amount_sat + 1); });
  altered("a client's request under another key", [](TestPayment& p) { p.key += "-2"; });
  altered("a client's request for another account",
          [](TestPayment& p) { p.account = kRestrictedAccount; });
  TestPayment pays = exam.payment(shape);
  SignRequest swapped = exam.request(talk, pays);
  pays.paid().script = payee(202);
  swapped.unsigned_tx = bitcoin::serialize(pays.tx);
  exam.refuses(talk, swapped, {RefusalReason::Unrequested},
               "a transaction that pays a different address than its payload");
  no.payment("a payment from an account that is not the client's",
             [](TestPayment& p) { p.account = kForeignAccount; });
  no.payment("a payment over its account's limit", [](TestPayment& p) {
    p.account = kRestrictedAccount;
    pay(p, kRestrictedMostSat + 1);
  });
  no.payment("a payment to an address that its account does not allow", [](TestPayment& p) {
    p.account = kRestrictedAccount;
    p.paid().script = payee(203);
  });
}

}  // namespace roulette::chaos::cluster::conform::rules
