// See ceremony_world.h.
#include "chaos/cluster/sim/ceremony_world.h"

#include <algorithm>

#include "common/base/assert.h"
#include "common/crypto/dealer.h"
#include "common/crypto/schnorr.h"
#include "common/crypto/trial.h"

namespace roulette::chaos::cluster::sim {
namespace {

namespace dkg = crypto::chilldkg;
namespace wc = wire::ceremony;
using Lie = CeremonyPlan::Lie;
using coordinator::Ceremony;
using signer::CeremonyMember;

constexpr int kMostSteps = 50'000;

SignerId id_of(std::size_t member) {
  return SignerId(static_cast<std::uint16_t>(member));
}
std::string name_of(std::size_t member) {
  return "signer-" + std::to_string(member);
}

// Enough of its members stay and have their shares.
CeremonyPlan::Old draw_old(experiment::Prng& draws, std::uint16_t members) {
  CeremonyPlan::Old old;
  old.members = static_cast<std::uint16_t>(draws.between(2, 5));
  const std::uint16_t stay = std::min(old.members, members);
  old.threshold = static_cast<std::uint16_t>(draws.between(1, stay));
  while (stay - old.lost.size() > old.threshold && draws.below(2) == 0)
    old.lost.insert(static_cast<std::uint16_t>(draws.below(stay)));
  return old;
}

}  // namespace

CeremonyPlan draw_ceremony(std::uint64_t seed) {
  experiment::Prng draws(seed);
  CeremonyPlan plan;
  plan.seed = seed;
  plan.members = static_cast<std::uint16_t>(draws.between(2, draws.below(4) == 0 ? 5 : 3));
  plan.threshold = static_cast<std::uint16_t>(draws.between(1, plan.members));
  plan.kills = static_cast<unsigned>(draws.below(12));
  if (draws.below(2) == 0) plan.slow_disk = static_cast<std::uint16_t>(draws.below(plan.members));
  if (draws.below(2) == 0) {
    plan.lie = static_cast<Lie>(draws.between(1, static_cast<int>(CeremonyPlan::kLastLie)));
    plan.byzantine = static_cast<std::uint16_t>(draws.below(plan.members));
  }
  const bool of_renewals = plan.lie == Lie::Part || plan.lie == Lie::OtherKey;
  if (of_renewals || draws.below(2) == 0) plan.renews = draw_old(draws, plan.members);
  return plan;
}

CeremonyWorld::CeremonyWorld(const CeremonyPlan& plan)
    : plan_(plan), entropy_(plan.seed), draws_(plan.seed), members_(plan.members) {
  keys_.params.t = plan.threshold;
  for (Member& member : members_) {  // first of all: the seed's members, whatever else is drawn
    auto key = crypto::draw_scalar(entropy_);
    ROULETTE_ASSERT(key.ok());
    member.host_key = std::move(key).value();
    const auto host = crypto::public_key(member.host_key);
    ROULETTE_ASSERT(host.ok());
    keys_.params.host_keys.push_back(*host);
  }
  if (plan.renews) deal_old_key();
  if (plan.lie != Lie::ForeignKey) return;
  CeremonyPlan other{plan.seed, plan.members, plan.threshold, 0, Lie::None, 0, {}, plan.renews};
  other.threshold = plan.threshold == 1 ? plan.members : 1;
  CeremonyWorld world(other);
  world.run();
  foreign_ = world.disk(0).recovery;
}

void CeremonyWorld::deal_old_key() {
  const CeremonyPlan::Old& old = *plan_.renews;
  auto dealt =
      crypto::deal(old.members, old.threshold, entropy_, crypto::QuorumShape::AnyForVectors);
  ROULETTE_ASSERT(dealt.ok());
  for (std::uint16_t i = 0; i < std::min(old.members, plan_.members); ++i)
    if (!old.lost.contains(i)) members_[i].share = dealt->shares[i].secret().clone();
  keys_.renews = crypto::Renewed{dealt->group.threshold_key(), 2};
  old_.emplace(std::move(dealt->group));
}

void CeremonyWorld::run() {
  unsigned left = plan_.kills;
  for (int steps = 0; !blamed_ && step(); ++steps) {
    judge_disks();
    if (steps == kMostSteps)
      return object("ceremony-ends", "the key generation does not terminate");
    if (left == 0 || draws_.below(12) != 0) continue;
    --left;
    ++kills;
    const std::size_t victim = draws_.below(members_.size() + 1);
    if (victim < members_.size())
      kill(victim);
    else
      kill_coordinator();
  }
  judge_end();
}

bool CeremonyWorld::all_left() const {
  return std::all_of(members_.begin(), members_.end(), [](const Member& m) { return m.left; });
}

// One thing that can happen; false: nothing can.
bool CeremonyWorld::step() {
  using Act = void (CeremonyWorld::*)(std::size_t);
  std::vector<std::pair<Act, std::size_t>> can;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const Member& m = members_[i];
    if (!m.machine) {
      can.emplace_back(&CeremonyWorld::start, i);
      continue;
    }
    if (coordinator_ && !m.connected) can.emplace_back(&CeremonyWorld::connect, i);
    if (!m.writing.empty() && (i != plan_.slow_disk || draws_.below(32) == 0))
      can.emplace_back(&CeremonyWorld::finish_write, i);
    if (!m.to_it.empty()) can.emplace_back(&CeremonyWorld::member_hears, i);
    if (!m.from_it.empty()) can.emplace_back(&CeremonyWorld::coordinator_hears, i);
  }
  if (!coordinator_) can.emplace_back(nullptr, 0);
  if (can.empty() && plan_.slow_disk && !members_[*plan_.slow_disk].writing.empty())
    can.emplace_back(&CeremonyWorld::finish_write, *plan_.slow_disk);
  if (can.empty()) return false;
  const auto [act, member] = can[draws_.below(can.size())];
  if (act != nullptr) {
    (this->*act)(member);
  } else {
    say("the coordinator starts");
    coordinator_.emplace(keys_, std::nullopt, old_);
  }
  return true;
}

void CeremonyWorld::start(std::size_t i) {
  Member& m = members_[i];
  say(name_of(i) + " starts");
  CeremonyMember::Config config{id_of(i),        m.host_key.clone(), keys_,
                                m.disk.recovery, m.disk.established, {}};
  if (m.share) {
    auto share = crypto::frost::SecretShare::create(id_of(i), m.share->clone());
    ROULETTE_ASSERT(share.ok());
    config.share.emplace(std::move(share).value());
  }
  m.machine.emplace(std::move(config));
}

void CeremonyWorld::connect(std::size_t i) {
  members_[i].connected = true;
  Ceremony::Effects out;
  coordinator_->connected(id_of(i), out);
  perform(out);
}

void CeremonyWorld::disconnect(std::size_t i) {
  Member& m = members_[i];
  m.to_it.clear();
  m.from_it.clear();
  if (std::exchange(m.connected, false) && coordinator_) coordinator_->lost(id_of(i));
  if (m.machine) m.machine->lost();
}

// What it was writing is there whole, or not at all.
void CeremonyWorld::kill(std::size_t i) {
  Member& m = members_[i];
  while (!m.writing.empty() && draws_.below(2) == 0) finish_write(i);
  say(name_of(i) + " is killed" + (m.writing.empty() ? "" : " while it writes"));
  m.writing.clear();
  m.machine.reset();
  disconnect(i);
}

void CeremonyWorld::kill_coordinator() {
  say("the coordinator is killed");
  coordinator_.reset();
  for (std::size_t i = 0; i < members_.size(); ++i) disconnect(i);
}

void CeremonyWorld::finish_write(std::size_t i) {
  Member& m = members_[i];
  const std::optional<Bytes> key = std::move(m.writing.front());
  m.writing.pop_front();
  CeremonyMember::Effects out;
  if (key) {
    say(name_of(i) + " has stored the key");
    m.disk.recovery = *key;
    m.machine->kept(out);
  } else {
    say(name_of(i) + " has established the key");
    m.disk.established = true;
    m.machine->established(out);
  }
  perform(i, out);
}

void CeremonyWorld::member_hears(std::size_t i) {
  Member& m = members_[i];
  auto [round, message] = std::move(m.to_it.front());
  m.to_it.pop_front();
  const bool again = spoil(i, message);
  if (const auto* proof = std::get_if<wc::Establish>(&message)) m.proof = *proof;
  say(name_of(i) + " receives " + std::string(wc::name_of(message)) + " of round " +
      std::to_string(round));
  ++heard;
  CeremonyMember::Effects out;
  m.machine->hear(round, message, entropy_, out);
  if (again) m.machine->hear(round, message, entropy_, out);
  perform(i, out);
}

void CeremonyWorld::coordinator_hears(std::size_t i) {
  Member& m = members_[i];
  auto [round, message] = std::move(m.from_it.front());
  m.from_it.pop_front();
  if (i == plan_.byzantine) spoil(message);
  say("the coordinator receives from " + name_of(i) + ": " + std::string(wc::name_of(message)) +
      " of round " + std::to_string(round));
  ++heard;
  Ceremony::Effects out;
  coordinator_->hear(id_of(i), round, std::move(message), out);
  perform(out);
}

void CeremonyWorld::perform(std::size_t i, CeremonyMember::Effects& effects) {
  Member& m = members_[i];
  for (auto& effect : effects) {
    if (auto* send = std::get_if<CeremonyMember::Send>(&effect)) {
      judge_said(i, send->message);
      if (m.connected) m.from_it.emplace_back(send->round, std::move(send->message));
    } else if (auto* keep = std::get_if<CeremonyMember::Keep>(&effect)) {
      m.writing.emplace_back(std::move(keep->recovery));
    } else if (std::holds_alternative<CeremonyMember::Establish>(effect)) {
      judge_proof(i);
      m.writing.emplace_back(std::nullopt);
    } else {
      m.left = true;
    }
  }
}

void CeremonyWorld::perform(Ceremony::Effects& effects) {
  for (auto& effect : effects) {
    if (auto* send = std::get_if<Ceremony::Send>(&effect)) {
      Member& m = members_[send->to.value()];
      if (m.connected) m.to_it.emplace_back(send->round, std::move(send->message));
    } else if (auto* end = std::get_if<Ceremony::Finished>(&effect)) {
      for (std::size_t i = 0; i < members_.size(); ++i)
        if (!members_[i].disk.established)
          object("finished-when-established", name_of(i) + " has not established the key");
      const auto proven = crypto::proven_group(keys_, end->proof);
      if (!proven || proven->id() != end->group.id())
        object("key-proven", "the coordinator's key proof is not valid");
      finished_.emplace(std::move(end->group));
    } else {
      blamed_ = std::get<Ceremony::Blamed>(effect);
      say("blamed: " + blamed_->why);
    }
  }
}

// ---- lies ----

void CeremonyWorld::spoil(wc::ToCoordinator& message) const {
  if (auto* first = std::get_if<wc::First>(&message); first != nullptr && plan_.lie == Lie::Share) {
    // Shares stand last, by member; its own would hurt nobody else.
    const std::size_t behind = plan_.byzantine + 1U == members_.size() ? 32 : 0;
    first->message[first->message.size() - 1 - behind] ^= 1;
  } else if (first != nullptr && plan_.lie == Lie::Part) {
    (*first->shift)[31] ^= 1;
  } else if (auto* word = std::get_if<wc::Word>(&message);
             word != nullptr && plan_.lie == Lie::Word) {
    word->message[40] ^= 1;
  } else if (auto* share = std::get_if<wc::TrialShare>(&message);
             share != nullptr && plan_.lie == Lie::TrialShare) {
    share->share[31] ^= 1;
  } else if (auto* keeping = std::get_if<wc::Keeping>(&message);
             keeping != nullptr && plan_.lie == Lie::Keeping) {
    keeping->word[40] ^= 1;
  }
}

bool CeremonyWorld::spoil(std::size_t i, wc::ToMember& message) {
  if (i != plan_.byzantine) return false;
  if (auto* establish = std::get_if<wc::Establish>(&message)) {
    if (plan_.lie == Lie::OthersKeeping) establish->kept.back()[40] ^= 1;
    if (plan_.lie == Lie::TrialProof) establish->trials.back()[40] ^= 1;
  }
  if (auto* certificate = std::get_if<wc::Certificate>(&message);
      certificate != nullptr && plan_.lie == Lie::OtherKey)
    (*certificate->shift)[31] ^= 1;
  if (std::holds_alternative<wc::Begin>(message) && plan_.lie == Lie::ForeignKey)
    message.emplace<wc::Adopt>(foreign_);
  return std::holds_alternative<wc::Trial>(message) && plan_.lie == Lie::RepeatedTrial;
}

// ---- what must hold ----

void CeremonyWorld::judge_said(std::size_t i, const wc::ToCoordinator& message) {
  Member& m = members_[i];
  if (const auto* first = std::get_if<wc::First>(&message); first != nullptr && first->shift)
    judge_shift(i, *first->shift);
  if (const auto* keeping = std::get_if<wc::Keeping>(&message)) {
    m.answered.clear();
    for (const auto& nonce : keeping->nonces)
      if (!m.nonces.insert(nonce).second)
        object("trial-nonce-once", name_of(i) + " offers a nonce a second time");
  }
  if (const auto* share = std::get_if<wc::TrialShare>(&message))
    if (!m.answered.insert(share->set).second)
      object("trial-nonce-once", name_of(i) + " signs a test a second time with one nonce");
}

// Whoever hears a shift could use a part of the key that stands there by itself.
void CeremonyWorld::judge_shift(std::size_t i, const crypto::Shift& shift) {
  if (!members_[i].share) return;
  const auto shown = crypto::public_key(Secret<32>(shift));
  const auto bare = crypto::Point::parse(old_->public_shares()[i]);
  std::vector<SignerId> dealers;  // any set: the coordinator could have named it
  for (std::uint16_t d = 0; d < members_.size() && dealers.size() < old_->t(); ++d)
    if (members_[d].share) dealers.push_back(id_of(d));
  const auto own = crypto::frost::SecretShare::create(id_of(i), members_[i].share->clone());
  const auto part = own ? crypto::part_of(*own, dealers) : Result<Secret<32>>(Error{});
  const auto hidden = part ? crypto::public_key(*part) : Result<crypto::PubKey33>(Error{});
  if (shown && ((bare && bare->serialize() == *shown) || (hidden && *hidden == *shown)))
    object("part-hidden", name_of(i) + " reveals its part of the key");
}

void CeremonyWorld::judge_proof(std::size_t i) {
  const Member& m = members_[i];
  const auto found = crypto::open_kept(nullptr, m.disk.recovery, keys_.renews);
  const auto* key = std::get_if<dkg::Recovered>(&found);
  if (key == nullptr)
    return object("key-proven", name_of(i) + " establishes a key that it does not hold");
  const auto group = crypto::frost::Group::create(
      static_cast<std::uint16_t>(key->output.public_shares.size()), key->output.t,
      key->output.threshold_key, key->output.public_shares);
  ROULETTE_ASSERT(group.ok());
  const auto trials = crypto::TrialPlan::create(*group);
  ROULETTE_ASSERT(trials.ok());
  for (std::size_t other = 0; other < members_.size(); ++other)
    if (trials->sets_of(id_of(other)).empty())
      object("key-proven", name_of(other) + " took part in no test signature");
  if (!trials->proven(m.proof.trials))
    object("key-proven", name_of(i) + " establishes a key without its test signatures");
  if (dkg::check_acknowledgements(crypto::session_of(m.disk.recovery, keys_.renews), keys_.params,
                                  m.proof.kept))
    object("key-proven", name_of(i) + " establishes a key that not all members have confirmed");
}

void CeremonyWorld::judge_disks() {
  const Bytes* key = nullptr;
  bool established = false;
  bool held = true;
  for (const Member& m : members_) {
    established = established || m.disk.established;
    held = held && !m.disk.recovery.empty();
    if (m.disk.recovery.empty()) continue;
    if (key != nullptr && *key != m.disk.recovery)
      object("one-key", "members hold two different keys");
    key = &m.disk.recovery;
  }
  if (established && !held)
    object("established-when-held", "a key is established that not all members have stored");
}

void CeremonyWorld::judge_end() {
  judge_disks();
  judge_shares();
  if (plan_.coordinator_lies()) return;  // it may stop everything, and no more
  if (plan_.member_lies()) {
    if (!blamed_ || blamed_->member != SignerId(plan_.byzantine))
      object("liar-named", name_of(plan_.byzantine) + " was Byzantine; blamed: " +
                               (blamed_ ? blamed_->why : std::string("nobody")));
    return;
  }
  if (blamed_) return object("liar-named", "an honest member was blamed: " + blamed_->why);
  const bool all = std::all_of(members_.begin(), members_.end(),
                               [](const Member& m) { return m.disk.established; });
  if (!all || !finished_) object("ceremony-ends", "deadlock before the key was generated");
}

// Of what lies on a disk: it is this group's, and with the host key it gives the member's share.
void CeremonyWorld::judge_shares() {
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const Member& m = members_[i];
    if (m.disk.recovery.empty()) continue;
    const auto found = crypto::open_kept(&m.host_key, m.disk.recovery, keys_.renews);
    const auto* key = std::get_if<dkg::Recovered>(&found);
    if (key == nullptr || key->params != keys_.params) {
      object("key-of-this-group", name_of(i) + " holds a key that is not its group's");
      continue;
    }
    if (old_ && key->output.threshold_key != old_->threshold_key())
      object("key-stays", name_of(i) + " has a share of another key");
    const auto share = crypto::public_key(*key->output.share);
    if (!share || *share != key->output.public_shares[i])
      object("share-restored", name_of(i) + " did not recover its share");
  }
}

void CeremonyWorld::object(const char* id, const std::string& text) {
  say(std::string("VIOLATION ") + id + ": " + text);
  const bool known = std::any_of(violations_.begin(), violations_.end(),
                                 [&](const Violation& v) { return v.id == id; });
  if (!known) violations_.push_back({id, text});
}

void CeremonyWorld::say(const std::string& line) const {
  if (log_line) log_line(line);
}

}  // namespace roulette::chaos::cluster::sim
