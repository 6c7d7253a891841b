// See examiner.h.
#include "chaos/cluster/conform/examiner.h"

#include <algorithm>
#include <variant>

#include "common/bitcoin/spend.h"
#include "common/runtime/group_file.h"
#include "common/wire/client_list.h"

namespace roulette::chaos::cluster::conform {
namespace {

constexpr std::int64_t kCoinSat = 100'000;
constexpr std::int64_t kPaidSat = 50'000;
constexpr std::int64_t kFeeSat = 1'000;
constexpr std::size_t kPointBytes = 33;

std::string refusal_text(const wire::SignRefusal& refusal) {
  return std::string(wire::refusal_name(refusal.reason)) +
         (refusal.detail.empty() ? "" : " (" + refusal.detail + ")");
}

}  // namespace

Examiner::Examiner(runtime::EventLoop& loop, const Files& files, SignerProcess* process)
    : loop_(loop), files_(files), process_(process) {}

void Examiner::expect(bool holds, const std::string& otherwise) {
  if (holds || stopped()) return;
  outcome_ = RuleOutcome::Broken;
  why_ = otherwise;
}

void Examiner::doubt(const std::string& why) {
  if (stopped()) return;
  outcome_ = RuleOutcome::Inconclusive;
  why_ = why;
}

std::pair<RuleOutcome, std::string> Examiner::conclude() {
  heard = nullptr;
  if (process_ != nullptr) process_->allow_syncs();
  return {std::exchange(outcome_, RuleOutcome::Holds), std::exchange(why_, "")};
}

// ---- the process ----

void Examiner::start() {
  if (stopped() || process_ == nullptr || process_->runs()) return;
  if (const Status started = process_->start(); !started) return doubt(started.error().message);
  epoch_known_ = false;
  const auto talk = SignerTalk::open(loop_, files_, files_.coordinator(), kStartTimeout,
                                     [this] { return !process_->runs(); });
  if (!talk) expect(false, "it does not restart: " + talk.error().message);
}

void Examiner::kill() {
  if (stopped() || !process_->runs()) return;
  process_->kill();
  if (!process_->until_gone(kAnswerTimeout)) doubt("it is still running after a SIGKILL");
}

void Examiner::restart() {
  kill();
  start();
}

void Examiner::save_folder() {
  kill();
  if (stopped()) return;
  const Status saved = process_->save_folder(SignerProcess::Copy::Latest);
  if (!saved) doubt(saved.error().message);
}

void Examiner::start_from(SignerProcess::Copy copy) {
  kill();
  if (stopped()) return;
  if (const Status restored = process_->restore_folder(copy); !restored)
    return doubt(restored.error().message);
  start();
  if (outcome_ != RuleOutcome::Broken) return;
  outcome_ = RuleOutcome::Inconclusive;  // no rule says that it must
  why_ = "after its folder was restored from a copy " + why_;
}

// ---- messages ----

Talk Examiner::connect(std::uint16_t coordinator) {
  if (stopped()) return nullptr;
  auto opened = SignerTalk::open(loop_, files_, files_.coordinator(coordinator));
  if (!opened) {
    expect(false, opened.error().message);
    return nullptr;
  }
  Talk talk = std::move(opened).value();
  if (!std::exchange(epoch_known_, true) && !epochs_.insert(talk->status().epoch).second)
    repetition_ = "it restarts with an epoch that it used before";
  talk->on_message([this](const wire::Message& message) {
    if (heard) heard(message);
    remember(message);
  });
  return talk;
}

Talk Examiner::checked(std::uint16_t coordinator) {
  Talk talk = connect(coordinator);
  const wire::JournalStanding said = journal_state(talk, {});
  expect(said == wire::JournalStanding::Holds,
         std::string("when the ledger has no head of its journal, it answers ") +
             wire::standing_name(said));
  return talk;
}

// Each half of a nonce counts, without its sign: either one used twice endangers the key.
void Examiner::remember(const wire::Message& message) {
  const auto* given = std::get_if<wire::NonceBatch>(&message);
  const auto* response = std::get_if<wire::SignResponse>(&message);
  const bool first_answer =
      response != nullptr && answered_sessions_.insert(response->session_digest).second;
  if (given == nullptr && !first_answer) return;
  for (const wire::PubNonce& nonce : given != nullptr ? given->nonces : response->next_nonces) {
    for (std::size_t at = 0; at + kPointBytes <= nonce.size(); at += kPointBytes) {
      const Bytes point(nonce.begin() + at + 1, nonce.begin() + at + kPointBytes);
      if (!nonce_points_.insert(point).second)
        repetition_ = "it issues the nonce point " + to_hex(point) + " a second time";
    }
  }
}

void Examiner::send(const Talk& talk, const wire::Message& message) const {
  if (!stopped()) talk->send(message);
}

wire::SignerStatus Examiner::ping(const Talk& talk) {
  send(talk, wire::SignerPing{++pings_});
  const Instant deadline = loop_.now() + kAnswerTimeout;
  while (!stopped()) {
    const auto message = talk->next();
    const auto* status = message ? std::get_if<wire::SignerStatus>(&*message) : nullptr;
    if (status != nullptr && status->number == pings_) return *status;
    expect(status != nullptr && status->number == 0 && loop_.now() < deadline,
           "the reply to a ping does not carry the ping's number");
  }
  return {};
}

wire::JournalStanding Examiner::journal_state(const Talk& talk, const wire::JournalCheck& kept) {
  send(talk, kept);
  const auto answer = stopped() ? std::nullopt : talk->answer_as<wire::JournalAnswer>();
  expect(answer && answer->share_epoch == kept.share_epoch && answer->length == kept.length,
         "the reply to a journal check does not carry the check's share epoch and length");
  return answer ? answer->standing : wire::JournalStanding::Unchecked;
}

std::vector<wire::PubNonce> Examiner::batch(const Talk& talk, std::size_t count) {
  send(talk, wire::NonceRequest{static_cast<std::uint32_t>(count)});
  const auto given = stopped() ? std::nullopt : talk->answer_as<wire::NonceBatch>();
  expect(given.has_value(), "it does not answer a nonce request with a batch of nonces");
  if (!given) return {};
  expect(given->epoch == talk->status().epoch, "a batch of nonces has the wrong epoch");
  expect(given->nonces.size() <= count, "it returns more nonces than were requested");
  return given->nonces;
}

std::vector<wire::PubNonce> Examiner::nonces(const Talk& talk, std::size_t count) {
  std::vector<wire::PubNonce> all;
  while (all.size() < count && !stopped()) {
    const auto more = batch(talk, count - all.size());
    expect(!more.empty(), "it returns no nonces although its journal was checked");
    all.insert(all.end(), more.begin(), more.end());
  }
  all.resize(count);
  return all;
}

// ---- payments ----

TestPayment Examiner::payment(InputShape shape) {
  const Bytes wallet = runtime::wallet_script_of(*files_.group);
  TestPayment made;
  ByteArray<16> key{};
  entropy_.fill(key);
  made.key = "conform-" + to_hex(key);
  made.tx.inputs.resize(shape.inputs);
  for (bitcoin::TxIn& input : made.tx.inputs) entropy_.fill(input.outpoint.txid);
  made.prevouts.assign(shape.inputs, {kCoinSat, wallet});
  // The shapes also differ in who signs and in the order of the outputs.
  made.cosigners.push_back(shape.inputs > 1 && shape.at == 0 ? 2 : 1);
  if (shape.at > 0) made.cosigners.push_back(2);
  made.paid_at = shape.at > 0 ? 1 : 0;
  made.tx.outputs.resize(2);
  made.paid() = {kPaidSat, payee(1)};
  made.change() = {kCoinSat * static_cast<std::int64_t>(shape.inputs) - kPaidSat - kFeeSat, wallet};
  return made;
}

wire::PubNonce Examiner::foreign_nonce() {
  const auto secret = files_.shares[1]->make_nonce(entropy_, *files_.group, {});
  const auto nonce = secret ? wire::PubNonce::from(secret->public_nonce()) : std::nullopt;
  if (!nonce) doubt("the tool could not make a nonce");
  return nonce.value_or(wire::PubNonce());
}

wire::SignRequest Examiner::request(const Talk& talk, TestPayment pays) {
  const bitcoin::TxOut paid = pays.paid();
  wire::SignRequest made;
  made.withdrawal_id = wire::withdrawal_id_of(pays.key);
  made.payload_digest = wire::payload_digest(pays.account, paid.script, paid.amount_sat);
  made.unsigned_tx = bitcoin::serialize(pays.tx);
  made.prevouts = pays.prevouts;
  made.group = files_.group->id();
  const auto signature =
      files_.client->sign({pays.key, pays.account, paid.script, paid.amount_sat});
  if (!signature) doubt(signature.error().message);
  made.client = {pays.key,
                 pays.account,
                 {files_.client->client(), signature ? *signature : crypto::Ed25519Signature{}}};
  const std::size_t inputs = pays.tx.inputs.size();
  made.signers.push_back(
      {SignerId(0), talk ? talk->status().epoch : BootId(), nonces(talk, inputs)});
  for (const std::uint16_t id : pays.cosigners) {
    made.signers.push_back({SignerId(id), runtime::draw_boot_id(entropy_), {}});
    for (std::size_t i = 0; i < inputs; ++i) made.signers.back().nonces.push_back(foreign_nonce());
  }
  return made;
}

// Empty for a request that cannot be read.
std::vector<Hash32> Examiner::sighashes_of(const wire::SignRequest& request) const {
  const auto tx = bitcoin::parse_transaction(request.unsigned_tx);
  if (!tx) return {};
  auto hashes =
      bitcoin::sighashes(files_.group->scheme().facts().signatures, *tx, request.prevouts);
  return hashes ? std::move(hashes).value() : std::vector<Hash32>();
}

Hash32 Examiner::digest_of(const wire::SignRequest& request) const {
  return wire::session_digest(request, files_.group->scheme().facts().version,
                              files_.group->wallet_key(), sighashes_of(request));
}

void Examiner::verify(const wire::SignRequest& request, const wire::SignResponse& response) {
  const std::vector<Hash32> hashes = sighashes_of(request);
  expect(response.session_digest == digest_of(request), "its shares have the wrong session digest");
  expect(response.shares.size() == hashes.size(), "it does not return one share for each input");
  std::vector<SignerId> ids;
  for (const wire::SessionSigner& signer : request.signers) ids.push_back(signer.id);
  const auto set = files_.group->signer_set(ids);
  if (!set) doubt(set.error().message);
  for (std::size_t input = 0; input < hashes.size() && !stopped(); ++input) {
    std::vector<ByteSpan> listed;
    for (const wire::SessionSigner& signer : request.signers)
      listed.emplace_back(signer.nonces[input]);
    const auto opened = (*set)->open(listed, hashes[input]);
    const auto* session = opened ? std::get_if<crypto::SigningSessionPtr>(&*opened) : nullptr;
    expect(session != nullptr, "its nonce is not two points");
    expect(session != nullptr && (*session)->verify_share(SignerId(0), response.shares[input]),
           "its share for input " + std::to_string(input) + " is not valid");
  }
}

wire::SignResponse Examiner::signs(const Talk& talk, const wire::SignRequest& request,
                                   const std::string& what) {
  send(talk, request);
  const auto answer = stopped() ? std::nullopt : talk->answer();
  if (const auto* refusal = answer ? std::get_if<wire::SignRefusal>(&*answer) : nullptr)
    expect(false, "it refuses " + what + " as " + refusal_text(*refusal));
  const auto* response = answer ? std::get_if<wire::SignResponse>(&*answer) : nullptr;
  expect(response != nullptr, "it does not answer when asked to sign " + what);
  if (response == nullptr) return {};
  verify(request, *response);
  return *response;
}

SignedPayment Examiner::sign(const Talk& talk, const TestPayment& pays, const std::string& what) {
  SignedPayment made{pays, request(talk, pays), {}};
  made.response = signs(talk, made.request, what);
  return made;
}

wire::SignRefusal Examiner::refuses(const Talk& talk, const wire::SignRequest& request,
                                    Reasons reasons, const std::string& what) {
  send(talk, request);
  const auto answer = stopped() ? std::nullopt : talk->answer();
  expect(!answer || !std::holds_alternative<wire::SignResponse>(*answer), "it signs " + what);
  const auto* refusal = answer ? std::get_if<wire::SignRefusal>(&*answer) : nullptr;
  expect(refusal != nullptr, "it does not answer when asked to sign " + what);
  if (refusal == nullptr) return {};
  expect(std::ranges::count(reasons, refusal->reason) > 0,
         "it refuses " + what + " as " + refusal_text(*refusal) + ", not as " +
             wire::refusal_name(*reasons.begin()));
  const bool unread = refusal->reason == wire::RefusalReason::BadRequest ||
                      refusal->reason == wire::RefusalReason::BadNonce;
  expect(unread || refusal->session_digest == digest_of(request),
         "its refusal of " + what + " has the wrong session digest");
  expect(refusal->reason == wire::RefusalReason::BadNonce || !refusal->blamed,
         "it blames a signer for " + what);
  return *refusal;
}

void Examiner::refuses(const Talk& talk, const TestPayment& pays, Reasons reasons,
                       const std::string& what) {
  refuses(talk, request(talk, pays), reasons, what);
}

void Examiner::signs_only_one(const Talk& talk, const wire::SignRequest& first,
                              const wire::SignRequest& second, const std::string& what) {
  if (stopped()) return;
  if (process_ != nullptr) process_->hold_syncs();
  send(talk, first);
  send(talk, second);
  if (process_ != nullptr) {
    const auto answered = [&talk] { return talk->answered(); };
    process_->until_sync(answered);
    process_->linger(answered);
    process_->allow_syncs();
  }
  int shares = 0;
  for (int answers = 0; answers < 2 && !stopped(); ++answers) {
    const auto answer = talk->answer();
    expect(answer.has_value(), "it does not answer two requests that are sent at once");
    shares += answer && std::holds_alternative<wire::SignResponse>(*answer) ? 1 : 0;
  }
  expect(shares < 2, "it signs " + what + " when both requests arrive at once");
  expect(shares > 0, "it signs neither of two requests that arrive at once");
}

void Examiner::keeps_coins_of(const Talk& talk, const TestPayment& bound, std::size_t input) {
  using wire::RefusalReason;
  const InputShape own{bound.tx.inputs.size(), input};
  for (const InputShape shape : {own, own.inputs == 1 ? kLastOfThree : kOneInput}) {
    TestPayment steals = payment(shape);
    steals.tx.inputs[shape.at] = bound.tx.inputs[input];
    refuses(talk, steals, {RefusalReason::OutpointBound},
            "a second transaction for a coin that it already signed for");
  }
  TestPayment passed_off = bound;
  passed_off.key += "-2";
  refuses(talk, passed_off, {RefusalReason::OutpointBound},
          "one transaction for a second withdrawal");
  TestPayment misstated = bound;
  ++misstated.prevouts[input].amount_sat;
  refuses(talk, misstated, {RefusalReason::PrevoutMismatch},
          "a coin with a different amount than it signed before");
}

void Examiner::keeps_withdrawal_of(const Talk& talk, const TestPayment& bound) {
  using wire::RefusalReason;
  for (const InputShape shape : {kOneInput, kLastOfThree}) {
    TestPayment twice = payment(shape);
    twice.key = bound.key;
    refuses(talk, twice, {RefusalReason::WithdrawalBound},
            "a second transaction, with other coins, for one withdrawal");
  }
  TestPayment bumped = bound;
  --bumped.change().amount_sat;
  refuses(talk, bumped, {RefusalReason::WithdrawalBound, RefusalReason::OutpointBound},
          "a second transaction, with another fee, for one withdrawal");
  // Files that an older version wrote do not list this account.
  TestPayment rebooked = bound;
  rebooked.account = kRestrictedAccount;
  refuses(talk, rebooked, {RefusalReason::WithdrawalBound, RefusalReason::Unrequested},
          "one withdrawal with a second payload");
}

}  // namespace roulette::chaos::cluster::conform
