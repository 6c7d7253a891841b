// See ceremony.h.
//
//   Report -> Holding;  Begin -> First;  Sums -> Word;  Certificate -> Keep
//   Adopt -> Keep;  Confirm -> Keeping;  Trial -> TrialShare;  Establish -> Establish, Established
// A message that does not fit what went before it in its round is passed over: the coordinator
// begins another round when it misses an answer.
#include "signer/core/ceremony.h"

#include <algorithm>
#include <map>
#include <utility>

#include "common/base/assert.h"
#include "common/base/mutants.h"
#include "common/crypto/trial.h"

namespace roulette::signer {
namespace {

namespace dkg = crypto::chilldkg;
namespace frost = crypto::frost;
namespace say = wire::ceremony;

}  // namespace

struct CeremonyMember::State {
  explicit State(Config given)
      : config(std::move(given)), members(std::get<Hash32>(crypto::plan_hash(config.plan))) {
    if (!config.recovery.empty()) take(config.recovery);
  }

  Config config;
  Hash32 members;
  std::uint32_t round = 0;
  // Of the round that is under way.
  std::optional<dkg::Participant> participant;
  bool agreed = false;  // once a session: its secrets must not answer two sums
  std::map<std::uint16_t, frost::SecNonce> nonces;  // by set
  Bytes keeping;                                    // handed to the host, not durable yet
  bool establishing = false;                        // the same
  bool asked_to_establish = false;                  // in this round
  // Of the key that is held.
  std::optional<frost::Group> group;
  std::optional<frost::SecretShare> share;
  std::optional<crypto::TrialPlan> trials;

  Effects* out = nullptr;
  EntropySource* entropy = nullptr;

  // Never inlined: see ceremony_codec.cpp.
  [[gnu::noinline]] void send(say::ToCoordinator message) {
    out->emplace_back(Send{round, std::move(message)});
  }
  void refuse(dkg::Failure failure) { send(say::Refusal{std::move(failure)}); }
  [[nodiscard]] bool holds() const { return !config.recovery.empty(); }

  void end_round() {
    participant.reset();
    agreed = false;
    asked_to_establish = false;
    nonces.clear();
  }
  ByteArray<32> aux() const {
    ByteArray<32> bytes{};
    entropy->fill(bytes);
    return bytes;
  }

  // What a key's recovery data holds for us; it was checked before it was kept.
  void take(const Bytes& recovery) {
    auto found = crypto::open_kept(&config.host_key, recovery, config.plan.renews);
    ROULETTE_ASSERT(std::holds_alternative<dkg::Recovered>(found));
    dkg::Output& output = std::get<dkg::Recovered>(found).output;
    auto made = frost::Group::create(static_cast<std::uint16_t>(output.public_shares.size()),
                                     output.t, output.threshold_key, output.public_shares);
    auto own = frost::SecretShare::create(config.id, std::move(*output.share));
    ROULETTE_ASSERT(made.ok() && own.ok());
    auto plan = crypto::TrialPlan::create(*made);
    ROULETTE_ASSERT(plan.ok());
    group.emplace(std::move(made).value());
    share.emplace(std::move(own).value());
    trials.emplace(std::move(plan).value());
  }

  void keep(Bytes recovery) {
    end_round();
    keeping = recovery;
    out->emplace_back(Keep{std::move(recovery)});
    if (ROULETTE_MUTANT("key-held-early")) hold();
  }
  // What is on the disk now.
  void hold() {
    config.recovery = std::exchange(keeping, {});
    take(config.recovery);
    tell_holding();
  }
  void tell_holding() { send(say::Holding{members, config.recovery, config.share.has_value()}); }

  void on(const say::Report&) {
    end_round();
    if (keeping.empty()) tell_holding();  // else kept() will
  }

  void on(const say::Begin& order) {
    if ((holds() && !ROULETTE_MUTANT("second-key-made")) || !keeping.empty() || participant) return;
    if (order.dealers.empty() == config.plan.renews.has_value())
      return refuse({dkg::Failure::Kind::Coordinator, "it treats a renewal as a new key"});
    Secret<32> random;
    entropy->fill(std::span<std::uint8_t>(random.data(), random.size()));
    auto begun = dkg::Participant::begin(config.host_key, config.plan.params, random);
    if (auto* failure = std::get_if<dkg::Failure>(&begun)) return refuse(std::move(*failure));
    auto& made = std::get<dkg::Participant::Begun>(begun);
    say::First first{std::move(made.message), {}};
    if (config.plan.renews) {
      first.shift = shift_of(made.participant, order.dealers);
      if (!first.shift)
        return refuse(
            {dkg::Failure::Kind::Coordinator, "its list of dealers is not valid for this signer"});
    }
    participant.emplace(std::move(made.participant));
    send(std::move(first));
  }

  // To our part of the key that stays, if we are to deal; else to nothing.
  std::optional<ByteArray<32>> shift_of(dkg::Participant& session,
                                        const std::vector<SignerId>& dealers) {
    if (std::find(dealers.begin(), dealers.end(), config.id) == dealers.end())
      return session.shift_to(nullptr);
    if (!config.share) return std::nullopt;
    const auto part = crypto::part_of(*config.share, dealers);
    if (!part) return std::nullopt;
    if (ROULETTE_MUTANT("part-dealt-bare")) return to_array<32>(part->span());
    return session.shift_to(&*part);
  }

  void on(const say::Sums& sums) {
    if (!participant || std::exchange(agreed, true)) return;
    auto word = participant->agree(config.host_key, sums.message, aux());
    if (auto* failure = std::get_if<dkg::Failure>(&word)) return refuse(std::move(*failure));
    send(say::Word{std::move(std::get<Bytes>(word))});
  }

  void on(const say::Investigation& investigation) {
    if (!participant) return;
    refuse(participant->doubts()
               ? participant->investigate(investigation.message)
               : dkg::Failure{dkg::Failure::Kind::Unknown, "there is no failure to investigate"});
  }

  void on(const say::Certificate& certificate) {
    if (!participant) return;
    auto finished = participant->finish(certificate.message);
    if (auto* failure = std::get_if<dkg::Failure>(&finished)) return refuse(std::move(*failure));
    if (certificate.shift.has_value() != config.plan.renews.has_value())
      return refuse({dkg::Failure::Kind::Coordinator, "it treats a renewal as a new key"});
    Bytes kept =
        crypto::to_keep(std::move(std::get<dkg::Finished>(finished).recovery), certificate.shift);
    if (auto failure = foreign(kept)) return refuse(std::move(*failure));
    keep(std::move(kept));
  }

  void on(const say::Adopt& offered) {
    if (!keeping.empty()) return;
    if (holds()) {
      if (config.recovery != offered.recovery)
        refuse({dkg::Failure::Kind::RecoveryData, "this signer holds a different key"});
      return;
    }
    if (auto failure = foreign(offered.recovery)) return refuse(std::move(*failure));
    keep(offered.recovery);
  }

  // Why it is no key of our group, or holds no share of ours.
  std::optional<dkg::Failure> foreign(const Bytes& kept) {
    auto found = crypto::open_kept(&config.host_key, kept, config.plan.renews);
    if (auto* failure = std::get_if<dkg::Failure>(&found)) return std::move(*failure);
    if (std::get<dkg::Recovered>(found).params == config.plan.params ||
        ROULETTE_MUTANT("foreign-key-adopted"))
      return std::nullopt;
    return dkg::Failure{dkg::Failure::Kind::RecoveryData, "the key belongs to a different group"};
  }

  void on(const say::Confirm&) {
    if (!holds()) return;
    auto word =
        dkg::acknowledge(config.host_key, crypto::session_of(config.recovery, config.plan.renews),
                         config.plan.params, aux());
    if (auto* failure = std::get_if<dkg::Failure>(&word)) return refuse(std::move(*failure));
    say::Keeping answer;
    answer.word = std::get<crypto::Signature>(word);
    nonces.clear();
    for (const std::uint16_t set : trials->sets_of(config.id)) {
      frost::NonceInput input;
      input.share = &*share;
      input.signer = config.id;
      auto nonce = ROULETTE_MUTANT("trial-nonce-repeats") ? frost::nonce_gen(Secret<32>(), input)
                                                          : frost::nonce_gen(*entropy, input);
      if (!nonce) return refuse({dkg::Failure::Kind::Randomness, nonce.error().message});
      answer.nonces.push_back(nonce->public_nonce());
      nonces.emplace(set, std::move(nonce).value());
    }
    send(std::move(answer));
  }

  // A nonce signs once: it leaves the map whatever comes of it.
  void on(const say::Trial& trial) {
    auto mine = nonces.extract(trial.set);
    if (!holds() || mine.empty()) return;
    const Hash32 message = trials->message(trial.set);
    const auto session = frost::Session::open(trials->quorum(trial.set), trial.nonces, message);
    const auto* open = session ? std::get_if<frost::Session>(&*session) : nullptr;
    if (open == nullptr)
      return refuse(
          {dkg::Failure::Kind::Form, "the nonces of the test signature do not match its signers"});
    const auto signed_share = frost::sign(std::move(mine.mapped()), *share, *open);
    if (!signed_share)
      return refuse({dkg::Failure::Kind::Coordinator, signed_share.error().message});
    send(say::TrialShare{trial.set, *signed_share});
  }

  void on(const say::Establish& proof) {
    if (!holds()) return;
    asked_to_establish = true;
    if (establishing) return;
    if (config.established) return send(say::Established{});
    auto failure = dkg::check_acknowledgements(
        crypto::session_of(config.recovery, config.plan.renews), config.plan.params, proof.kept);
    if (failure && !ROULETTE_MUTANT("keepers-unchecked")) return refuse(std::move(*failure));
    if (!trials->proven(proof.trials) && !ROULETTE_MUTANT("trials-unchecked"))
      return refuse({dkg::Failure::Kind::Coordinator, "a test signature does not verify"});
    establishing = true;
    out->emplace_back(Establish{});
    if (ROULETTE_MUTANT("key-established-early")) send(say::Established{});
  }

  void on(const say::Over&) {
    if (config.established) out->emplace_back(Leave{});
  }
};

CeremonyMember::CeremonyMember(Config config)
    : state_(std::make_unique<State>(std::move(config))) {}
CeremonyMember::~CeremonyMember() = default;
CeremonyMember::CeremonyMember(CeremonyMember&&) noexcept = default;

void CeremonyMember::hear(std::uint32_t round, const wire::ceremony::ToMember& message,
                          EntropySource& entropy, Effects& out) {
  State& s = *state_;
  if (std::holds_alternative<say::Report>(message)) s.round = round;
  if (round != s.round) return;
  s.out = &out;
  s.entropy = &entropy;
  std::visit([&s](const auto& body) { s.on(body); }, message);
  s.out = nullptr;
  s.entropy = nullptr;
}

void CeremonyMember::kept(Effects& out) {
  State& s = *state_;
  if (ROULETTE_MUTANT("key-held-early")) return;
  s.out = &out;
  s.hold();
  s.out = nullptr;
}

void CeremonyMember::established(Effects& out) {
  State& s = *state_;
  s.establishing = false;
  s.config.established = true;
  if (!s.asked_to_establish || ROULETTE_MUTANT("key-established-early")) return;
  s.out = &out;
  s.send(say::Established{});
  s.out = nullptr;
}

void CeremonyMember::lost() {
  state_->end_round();
  state_->round = 0;
}

}  // namespace roulette::signer
