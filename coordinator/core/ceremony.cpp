// See ceremony.h. One question at a time to all members (or those of a test's set), then the next
// step with all answers.
#include "coordinator/core/ceremony.h"

#include <utility>

#include "common/base/assert.h"
#include "common/base/mutants.h"

namespace roulette::coordinator {
namespace {

namespace dkg = crypto::chilldkg;
namespace frost = crypto::frost;
namespace say = wire::ceremony;

}  // namespace

Ceremony::Ceremony(crypto::KeyPlan plan, std::optional<crypto::PubKey33> only,
                   std::optional<frost::Group> old)
    : plan_(std::move(plan)),
      members_(std::get<Hash32>(crypto::plan_hash(plan_))),
      only_(only),
      old_(std::move(old)) {
  ROULETTE_ASSERT(old_.has_value() == plan_.renews.has_value());
}

void Ceremony::connected(SignerId member, Effects& out) {
  there_[member] = true;
  if (over_) return;
  if (there_.size() == plan_.params.host_keys.size()) return begin_round(out);
  send(member, say::Report{}, out);  // a caller who says nothing is dropped
}

std::vector<SignerId> Ceremony::waits_for() const {
  std::vector<SignerId> out;
  // NOLINTNEXTLINE(bugprone-too-small-loop-variable): a member's number has 16 bits
  for (std::uint16_t i = 0; i < plan_.params.host_keys.size(); ++i)
    if (!there_.contains(SignerId(i)) || waiting_.contains(SignerId(i))) out.emplace_back(i);
  return out;
}

// What was under way is over: another round begins when all are there again.
void Ceremony::lost(SignerId member) {
  there_.erase(member);
  next_ = nullptr;
  waiting_.clear();
}

void Ceremony::begin_round(Effects& out) {
  ++round_;
  investigating_.clear();
  sums_.reset();
  trial_.reset();
  nonces_.clear();
  proof_ = {};
  ask(say::Report{}, &Ceremony::reported, out);
}

void Ceremony::ask(const say::ToMember& question, Next next, Effects& out) {
  next_ = next;
  waiting_.clear();
  answers_.clear();
  for (const auto& [member, here] : there_) ask(member, question, out);
}

// Never inlined: see ceremony_codec.cpp.
[[gnu::noinline]] void Ceremony::send(SignerId member, const say::ToMember& message,
                                      Effects& out) const {
  out.emplace_back(Send{member, round_, message});
}

void Ceremony::ask(SignerId member, const say::ToMember& question, Effects& out) {
  waiting_[member] = true;
  send(member, question, out);
}

void Ceremony::hear(SignerId member, std::uint32_t round, say::ToCoordinator message,
                    Effects& out) {
  if (round != round_ || next_ == nullptr || over_) return;
  if (const auto* refusal = std::get_if<say::Refusal>(&message))
    return refused(member, refusal->failure, out);
  if (waiting_.erase(member) == 0) return;
  answers_[member] = std::move(message);
  if (!waiting_.empty()) return;
  const Next next = std::exchange(next_, nullptr);
  (this->*next)(std::exchange(answers_, {}), out);
}

void Ceremony::blame(std::optional<SignerId> member, const std::string& why, Effects& out) {
  over_ = true;
  next_ = nullptr;
  out.emplace_back(Blamed{member, why});
}

void Ceremony::blame(const dkg::Failure& failure, std::optional<SignerId> by, Effects& out) {
  if (!failure.participant) return blame(by, failure.what, out);
  const SignerId named(*failure.participant);
  std::string why = failure.what;
  if (by && *by != named)
    why += " (reported by signer-" + std::to_string(by->value()) + ", which may itself be faulty)";
  blame(named, why, out);
}

// A member's share does not fit: the first words say whose fault it was, and the member finds it.
void Ceremony::refused(SignerId member, const dkg::Failure& failure, Effects& out) {
  if (failure.kind != dkg::Failure::Kind::Unknown || !sums_ ||
      !investigating_.insert(member).second)
    return blame(failure, member, out);
  auto proofs = dkg::Coordinator::investigate(first_, plan_.params);
  if (const auto* none = std::get_if<dkg::Failure>(&proofs)) return blame(*none, std::nullopt, out);
  ask(member, say::Investigation{std::get<std::vector<Bytes>>(proofs)[member.value()]}, out);
}

// ---- a key ----

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of every step
void Ceremony::reported(Answers answers, Effects& out) {
  Bytes found;
  for (const auto& [member, answer] : answers) {
    const auto* holding = std::get_if<say::Holding>(&answer);
    if (holding == nullptr) return blame(member, "it did not report its state", out);
    if (holding->members != members_)
      return blame(member,
                   "its members file differs from the coordinator's: hash " +
                       to_hex(holding->members) + ", here " + to_hex(members_) +
                       ". Compare the files of all members",
                   out);
    if (holding->recovery.empty()) continue;
    if (found == holding->recovery) continue;
    if (!found.empty())
      return blame(member,
                   "it holds a different key than another member, so a coordinator misbehaved. On "
                   "members that have no share yet, remove recovery.bin and start again",
                   out);
    const auto key = crypto::open_kept(nullptr, holding->recovery, plan_.renews);
    const auto* recovered = std::get_if<dkg::Recovered>(&key);
    if (recovered == nullptr || recovered->params != plan_.params)
      return blame(member, "its key does not belong to these members", out);
    found = holding->recovery;
  }
  if (found.empty() && only_)
    return blame(std::nullopt,
                 "the coordinator's group file has a key that no member holds, and a ceremony "
                 "never replaces a key: remove the file if that key never received funds",
                 out);
  if (found.empty() || ROULETTE_MUTANT("second-key-made")) {
    std::vector<SignerId> able;
    for (const auto& [member, answer] : answers)
      if (std::get<say::Holding>(answer).deals) able.push_back(member);
    return begin(able, out);
  }
  next_ = &Ceremony::held;
  for (const auto& [member, answer] : answers) {
    if (std::get<say::Holding>(answer).recovery.empty())
      ask(member, say::Adopt{found}, out);
    else
      answers_[member] = answer;
  }
  if (waiting_.empty()) held(std::exchange(answers_, {}), out);
}

void Ceremony::begin(const std::vector<SignerId>& able, Effects& out) {
  dealers_.clear();
  if (old_ && able.size() < old_->t())
    return blame(std::nullopt,
                 "too few members have a share of the key: " + std::to_string(able.size()) +
                     ", and the threshold is " + std::to_string(old_->t()),
                 out);
  if (old_) dealers_.assign(able.begin(), able.begin() + old_->t());
  ask(say::Begin{dealers_}, &Ceremony::collected, out);
}

void Ceremony::collected(Answers answers, Effects& out) {
  first_.clear();
  std::vector<crypto::Shift> shifts;
  for (auto& [member, answer] : answers) {
    auto* first = std::get_if<say::First>(&answer);
    if (first == nullptr || first->shift.has_value() != old_.has_value())
      return blame(member, "it did not send its first message", out);
    first_.push_back(std::move(first->message));
    if (first->shift) shifts.push_back(*first->shift);
  }
  if (old_) {
    const auto sum = crypto::sum_of_shifts(*old_, dealers_, first_, shifts);
    if (const auto* failure = std::get_if<dkg::Failure>(&sum))
      return blame(*failure, std::nullopt, out);
    shift_ = std::get<crypto::Shift>(sum);
  }
  auto begun = dkg::Coordinator::begin(first_, plan_.params);
  if (const auto* failure = std::get_if<dkg::Failure>(&begun))
    return blame(*failure, std::nullopt, out);
  auto& made = std::get<dkg::Coordinator::Begun>(begun);
  sums_.emplace(std::move(made.coordinator));
  ask(say::Sums{std::move(made.message)}, &Ceremony::agreed, out);
}

void Ceremony::agreed(Answers answers, Effects& out) {
  std::vector<Bytes> words;
  for (auto& [member, answer] : answers) {
    auto* word = std::get_if<say::Word>(&answer);
    if (word == nullptr) return blame(member, "it did not confirm the session", out);
    words.push_back(std::move(word->message));
  }
  auto closed = sums_->finish(words);
  if (const auto* failure = std::get_if<dkg::Failure>(&closed))
    return blame(*failure, std::nullopt, out);
  auto& made = std::get<dkg::Coordinator::Closed>(closed);
  say::Certificate certificate{std::move(made.message), {}};
  if (old_) certificate.shift = crypto::from_session(shift_, made.finished.output);
  ask(certificate, &Ceremony::held, out);
}

// Every member has it on its disk.
// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of every step
void Ceremony::held(Answers answers, Effects& out) {
  const Bytes* recovery = nullptr;
  for (const auto& [member, answer] : answers) {
    const auto* holding = std::get_if<say::Holding>(&answer);
    if (holding == nullptr || holding->recovery.empty() ||
        (recovery != nullptr && *recovery != holding->recovery))
      return blame(member, "it does not hold the key", out);
    recovery = &holding->recovery;
  }
  const auto found = crypto::open_kept(nullptr, *recovery, plan_.renews);
  if (const auto* failure = std::get_if<dkg::Failure>(&found))
    return blame(*failure, std::nullopt, out);
  const auto& [output, params] = std::get<dkg::Recovered>(found);
  if (params != plan_.params || (only_ && *only_ != output.threshold_key))
    return blame(std::nullopt, "the members hold another group's key", out);
  auto group = frost::Group::create(static_cast<std::uint16_t>(output.public_shares.size()),
                                    output.t, output.threshold_key, output.public_shares);
  auto trials =
      group ? crypto::TrialPlan::create(*group) : Result<crypto::TrialPlan>(group.error());
  if (!trials) return blame(std::nullopt, trials.error().message, out);
  proof_.kept = *recovery;
  group_ = std::move(group).value();
  trials_ = std::move(trials).value();
  ask(say::Confirm{}, &Ceremony::confirmed, out);
}

// ---- its proof ----

void Ceremony::confirmed(Answers answers, Effects& out) {
  proof_.words.clear();
  for (auto& [member, answer] : answers) {
    auto* keeping = std::get_if<say::Keeping>(&answer);
    if (keeping == nullptr || keeping->nonces.size() != trials_->sets_of(member).size())
      return blame(member, "it did not confirm that it stored the key", out);
    proof_.words.push_back(keeping->word);
    nonces_[member] = std::move(keeping->nonces);
  }
  try_next_set(out);
}

void Ceremony::try_next_set(Effects& out) {
  const std::size_t set = proof_.trials.size();
  if (set == trials_->sets()) {
    if (ROULETTE_MUTANT("key-finished-early")) out.emplace_back(Finished{*group_, proof_});
    return ask(say::Establish{proof_.trials, proof_.words}, &Ceremony::established, out);
  }
  const frost::Quorum& quorum = trials_->quorum(set);
  say::Trial trial{static_cast<std::uint16_t>(set), {}};
  for (const SignerId member : quorum.ids()) {
    trial.nonces.push_back(nonces_[member].front());
    nonces_[member].erase(nonces_[member].begin());
  }
  auto session = frost::Session::open(quorum, trial.nonces, trials_->message(set));
  if (!session) return blame(std::nullopt, session.error().message, out);
  if (const auto* bad = std::get_if<frost::InvalidPubNonce>(&*session))
    return blame(quorum.ids()[bad->index], "its nonce is not a valid curve point", out);
  trial_ = std::get<frost::Session>(std::move(*session));
  next_ = &Ceremony::tried;
  for (const SignerId member : quorum.ids()) ask(member, trial, out);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of every step
void Ceremony::tried(Answers answers, Effects& out) {
  std::vector<frost::PartialSig> shares;
  for (const auto& [member, answer] : answers) {
    const auto* share = std::get_if<say::TrialShare>(&answer);
    if (share == nullptr || share->set != proof_.trials.size())
      return blame(member, "it did not sign the test message", out);
    shares.push_back(share->share);
  }
  const auto made = frost::aggregate(*trial_, shares);
  if (!made) return blame(std::nullopt, made.error().message, out);
  if (const auto* bad = std::get_if<frost::BadShares>(&*made)) {
    ROULETTE_ASSERT(!bad->blamed.empty());
    const SignerId liar = ROULETTE_MUTANT("wrong-member-blamed")
                              ? trials_->quorum(proof_.trials.size()).ids().front()
                              : bad->blamed.front().signer;
    return blame(liar, "its share of the test signature is wrong", out);
  }
  proof_.trials.push_back(std::get<crypto::Signature>(*made));
  try_next_set(out);
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): the signature of every step
void Ceremony::established(Answers answers, Effects& out) {
  for (const auto& [member, answer] : answers)
    if (!std::holds_alternative<say::Established>(answer))
      return blame(member, "it did not establish the key", out);
  over_ = true;
  out.emplace_back(Finished{*group_, proof_});
  for (const auto& [member, answer] : answers) send(member, say::Over{}, out);
}

}  // namespace roulette::coordinator
