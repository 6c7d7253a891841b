// See seed_setup.h.

// The notation is in hashes.cpp.
//
// The caller gives both signers the same new 32-byte attempt id. Both send a hello, and then they
// take turns with messages 1 to 4, beginning with the higher id. No secret is reused by a later
// attempt. In a list of two, the signer with the lower id comes first.
//
// Signer i draws the scalars d and b, and sends its peer j a hello:
//
//   purpose = H("setup", group, attempt id, both signer ids)
//   D = d·G    B = b·G    h = H("hello", purpose, i, j, D, B)
//   proof = Sig("base-ot-proof", b, h)
//   signature = Sig("hello-signature", x_i, h followed by proof)
//
// The peer verifies the signature under X_i ([seal]), parses both points ([format]), and verifies
// the proof under B ([base-ot-proof]). Both then derive the following:
//
//   seed id = H("seed-id", both hello bodies)
//   key from i to j = H("channel-key", seed id, xy(d_i·D_j), i)
//   zero seed = H("zero-seed", seed id, xy(d_i·D_j))
//
// Each signer needs 128 OTs as sender and 128 as receiver. Only one direction takes curve
// operations: the steps of base_ot.cpp, with the lower id as sender. The other's B is not used.
//
// The other direction is extended from those OTs: the hashed rows of an extension are random OTs.
// Once the responses have passed their check, the lower id runs ot_extension.cpp as receiver, with
// the context H("setup-extension", seed id). It sends that message with its openings. The higher id
// checks the openings ([base-ot-opening]), and then the extension ([extension]). Either check can
// reveal bits of its Δ, so a failure ends the set-up. For l from 0 to 127:
//
//   R(row) = the first 16 bytes of H("reverse-ot-key", OT digest, l, row)
//   the lower id keeps x_0 as its Δ, and k_l = R(T_l)
//   the higher id keeps k_l0 = R(Q_l) and k_l1 = R(Q_l ⊕ its Δ)
//
// A signer can use the seeds only after all its checks. Both signers also keep:
//
//   transcript = H("setup-transcript", both hello bodies, bodies 1 to 4)

#include "common/crypto/dkls/seed_setup.h"

#include <utility>

#include "common/crypto/dkls/hashes.h"
#include "common/crypto/dkls/ot_extension.h"
#include "common/crypto/dkls/seed_material.h"
#include "common/crypto/publish.h"
#include "common/crypto/tagged_schnorr.h"

namespace roulette::crypto::dkls {
namespace {

using Progress = SeedSetup::Progress;

constexpr Kind kEnd = Kind::Round1;  // follows the last message of a set-up
constexpr Hash32 kNoRequest{};

Kind after(Kind kind) {
  return static_cast<Kind>(static_cast<int>(kind) + 1);
}

const SchnorrTags& proof_tags() {
  static const SchnorrTags tags(tag_text("base-ot-proof"));
  return tags;
}

const SchnorrTags& signature_tags() {
  static const SchnorrTags tags(tag_text("hello-signature"));
  return tags;
}

// The proof covers `digest`, and the signature covers both fields.
struct Statement {
  Hash32 digest;
  Signature proof;
};

Statement statement_of(const Hash32& purpose, SignerId from, SignerId to, const HelloBody& hello) {
  return {hash<"hello">(purpose, from, to, hello.channel_point, hello.ot_point), hello.proof};
}

std::span<std::uint8_t> sealed_body_of(SetupBodies& bodies, Kind kind) {
  const std::array all{writable_bytes_of(bodies.choices), writable_bytes_of(bodies.challenges),
                       writable_bytes_of(bodies.responses), writable_bytes_of(bodies.last)};
  ROULETTE_ASSERT(kind > Kind::Hello && kind < kEnd);
  return all[static_cast<std::size_t>(kind) - 1];
}

Block reverse_key(const OtRows& ots, std::size_t index, Block offset = {}) {
  return first_block(hash<"reverse-ot-key">(ots.transcript, index, ots.row(index) ^ offset));
}

}  // namespace

Seeds::Seeds(const SeedValues& values)
    : id_(values.channel.seed_id()),
      peer_(values.peer),
      material_(std::make_unique<SeedMaterial>(values)) {}

Seeds::~Seeds() = default;

void Seeds::erase() {
  material_.reset();
}

SeedMaterial& Seeds::material() {
  ROULETTE_ASSERT(usable());
  return *material_;
}

struct SeedSetup::State {
  explicit State(const Randomness& source) : random(source) {}

  Erased<Randomness> random;
  Erased<SeedValues> values;
  Secret<32> channel_secret;        // d
  Erased<BaseOtSender> sender;      // of the lower id
  Erased<BaseOtReceiver> receiver;  // of the higher id
  Erased<SetupBodies> bodies;
  Hash32 purpose{};
  Point peer_share;
  bool hello_sent = false;
  Kind next = Kind::Hello;         // at first, the peer's
  std::optional<Check> bad_hello;  // reported by the next step

  [[nodiscard]] bool lower() const { return values.self < values.peer; }
  [[nodiscard]] HelloBody& own_hello() { return bodies.hellos[lower() ? 0 : 1]; }
  [[nodiscard]] HelloBody& peer_hello() { return bodies.hellos[lower() ? 1 : 0]; }
  [[nodiscard]] bool awaits_peer() const {
    if (bad_hello || next == kEnd) return false;
    return next == Kind::Hello || lower() == (next == Kind::Choices || next == Kind::Responses);
  }

  void write_hello(const frost::SecretShare& share) {
    channel_secret = Secret<32>(random.next());
    sender.secret = Residue(random.next());
    const Hash32 aux = random.next();
    HelloBody& hello = own_hello();
    hello.channel_point = public_point(Residue(channel_secret.span())).serialize();
    hello.ot_point = public_point(sender.secret).serialize();
    Statement statement = statement_of(purpose, values.self, values.peer, hello);
    statement.proof =
        sign_tagged(proof_tags(), Secret<32>(sender.secret.bytes()), statement.digest, aux).value();
    hello.proof = statement.proof;
    hello.signature =
        sign_tagged(signature_tags(), share.secret(), bytes_of(statement), aux).value();
    publish(writable_bytes_of(hello));
  }

  bool receive_hello(ByteSpan message) {
    if (message.size() != 1 + sizeof(HelloBody) || Kind{message[0]} != Kind::Hello) return false;
    HelloBody& hello = peer_hello();
    memcpy(&hello, &message[1], sizeof hello);
    const Statement statement = statement_of(purpose, values.peer, values.self, hello);
    if (!verify_tagged(signature_tags(), peer_share, bytes_of(statement), hello.signature))
      return false;
    bad_hello = derive_keys(statement);
    return true;
  }

  std::optional<Check> derive_keys(const Statement& statement) {
    const auto channel_point = Point::parse(peer_hello().channel_point);
    const auto ot_point = Point::parse(peer_hello().ot_point);
    if (!channel_point || !ot_point) return Check::Format;
    if (!verify_tagged(proof_tags(), *ot_point, statement.digest, statement.proof))
      return Check::BaseOtProof;
    const Hash32 id = hash<"seed-id">(bodies.hellos);
    const Coordinates shared = shared_point(Residue(channel_secret.span()), *channel_point);
    values.channel = Channel(id, shared, values.self, values.peer);
    values.zero_seed = hash<"zero-seed">(id, shared);
    sender.context = receiver.context = hash<"base-ot">(id);
    receiver.sender_point = *ot_point;
    return std::nullopt;
  }

  bool receive(ByteSpan message) {
    if (!awaits_peer()) return false;
    const bool accepted = next == Kind::Hello ? receive_hello(message)
                                              : !values.channel.open(next, kNoRequest, message,
                                                                     sealed_body_of(bodies, next));
    if (accepted) next = after(next);
    return accepted;
  }

  [[nodiscard]] Hash32 extension_context() const {
    return hash<"setup-extension">(values.channel.seed_id());
  }

  // The lower id's seeds.
  std::optional<Check> open_and_extend() {
    const auto openings = sender.open(bodies.responses);
    if (!openings) return Check::BaseOtResponse;
    bodies.last.openings = *openings;
    ReceiverOts ots;
    extend_as_receiver(sender.keys, extension_context(), random, ots, bodies.last.extension);
    values.both = sender.keys;
    values.chosen.choices = ots.choices[0];
    for (std::size_t l = 0; l < kBaseOts; ++l) values.chosen.keys[l] = reverse_key(ots, l);
    return std::nullopt;
  }

  // The higher id's seeds.
  std::optional<Check> verify_and_extend() {
    if (!receiver.verify(bodies.challenges, bodies.last.openings)) return Check::BaseOtOpening;
    SenderOts ots;
    if (!extend_as_sender(receiver.chosen, extension_context(), bodies.last.extension, ots))
      return Check::Extension;
    values.chosen = receiver.chosen;
    for (std::size_t l = 0; l < kBaseOts; ++l)
      values.both[l] = {reverse_key(ots, l), reverse_key(ots, l, ots.delta)};
    return std::nullopt;
  }

  std::optional<Check> compute_next() {
    if (next == Kind::Choices) bodies.choices = receiver.choose(random);
    if (next == Kind::Challenges) {
      const auto challenges = sender.challenge(bodies.choices);
      if (!challenges) return Check::Format;
      bodies.challenges = *challenges;
    }
    if (next == Kind::Responses) bodies.responses = receiver.respond(bodies.challenges);
    if (next == Kind::Openings) return open_and_extend();
    return next == kEnd && !lower() ? verify_and_extend() : std::nullopt;
  }

  Outcome<Progress> step() {
    if (bad_hello) return Abort{*bad_hello, values.peer};
    Progress out;
    if (!std::exchange(hello_sent, true)) {
      out.message.assign(1 + sizeof(HelloBody), static_cast<std::uint8_t>(Kind::Hello));
      memcpy(&out.message[1], &own_hello(), sizeof(HelloBody));
      return out;
    }
    if (const auto failed = compute_next()) return Abort{*failed, values.peer};
    if (next == kEnd) {
      values.transcript = hash<"setup-transcript">(bodies.hellos, bodies.choices, bodies.challenges,
                                                   bodies.responses, bodies.last);
      out.seeds = std::make_shared<Seeds>(values);
      return out;
    }
    const auto body = sealed_body_of(bodies, next);
    publish(body);
    out.message = values.channel.seal(next, kNoRequest, body);
    next = after(next);
    return out;
  }
};

SeedSetup::SeedSetup(std::unique_ptr<State> state) : state_(std::move(state)) {}
SeedSetup::SeedSetup(SeedSetup&&) noexcept = default;
SeedSetup& SeedSetup::operator=(SeedSetup&&) noexcept = default;
SeedSetup::~SeedSetup() = default;

Outcome<SeedSetup> SeedSetup::start(const frost::Group& group, const frost::SecretShare& share,
                                    SignerId peer, const Hash32& attempt, EntropySource& entropy) {
  const SignerId self = share.id();
  // With a threshold of 1 all shares are equal, so they would not authenticate a signer.
  if (group.t() < 2 || self == peer || self.value() >= group.n() || peer.value() >= group.n() ||
      group.public_shares()[self.value()] != share.public_share())
    return Abort{Check::Request};
  return erasing_stack([&]() -> Outcome<SeedSetup> {
    const Hash32 purpose =
        hash<"setup">(group.id(), attempt, std::min(self, peer), std::max(self, peer));
    auto state = std::make_unique<State>(Randomness(entropy, share.secret().span(), purpose));
    state->values.group = group.id();
    state->values.self = self;
    state->values.peer = peer;
    state->peer_share = Point::parse(group.public_shares()[peer.value()]).value();
    state->purpose = purpose;
    state->write_hello(share);
    return SeedSetup(std::move(state));
  });
}

bool SeedSetup::receive(ByteSpan message) {
  return state_ && erasing_stack([&] { return state_->receive(message); });
}

bool SeedSetup::has_work() const {
  return state_ && (!state_->hello_sent || !state_->awaits_peer());
}

Outcome<Progress> SeedSetup::step() {
  auto outcome = has_work() ? erasing_stack([&] { return state_->step(); }) : Abort{Check::Order};
  const auto* progress = std::get_if<Progress>(&outcome);
  if (progress == nullptr || progress->seeds) state_.reset();
  return outcome;
}

}  // namespace roulette::crypto::dkls
