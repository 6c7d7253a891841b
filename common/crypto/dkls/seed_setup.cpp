// See seed_setup.h. A signer can compute its message k once it has the peer's message k-1.

// The notation is in hashes.cpp.
//
// The caller gives both signers the same new 32-byte attempt id. They perform the same steps, and
// each sends messages 0 to 4 in order. No secret is reused by a later attempt. In a list of two,
// the signer with the lower id comes first.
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
// The seeds can be used only after step 5 of base_ot.cpp, which follows the hellos. Both signers
// also keep:
//
//   transcript = H("setup-transcript", bodies 0 to 4 of the lower id,
//                  bodies 0 to 4 of the higher id)

#include "common/crypto/dkls/seed_setup.h"

#include "common/crypto/dkls/hashes.h"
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

std::span<std::uint8_t> body_of(SetupBodies& bodies, Kind kind) {
  const std::array all{writable_bytes_of(bodies.hello), writable_bytes_of(bodies.choices),
                       writable_bytes_of(bodies.challenges), writable_bytes_of(bodies.responses),
                       writable_bytes_of(bodies.openings)};
  ROULETTE_ASSERT(kind < kEnd);
  return all[static_cast<std::size_t>(kind)];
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
  Erased<SeedValues> values;
  Secret<32> channel_secret;  // d
  Erased<BaseOtSender> sender;
  Erased<BaseOtReceiver> receiver;
  Erased<SetupBodies> own, theirs;
  Hash32 purpose{};
  Point peer_share;
  Kind sending = Kind::Hello, expected = Kind::Hello;
  std::size_t next_ot = 0;         // within the message that is being computed
  std::optional<Check> bad_hello;  // reported by the next step

  [[nodiscard]] const SetupBodies& lower() const {
    return values.self < values.peer ? own : theirs;
  }
  [[nodiscard]] const SetupBodies& higher() const {
    return values.self < values.peer ? theirs : own;
  }

  void draw_secrets(Randomness& random) {
    channel_secret = Secret<32>(random.next());
    sender.secret = Residue(random.next());
    receiver.chosen.choices = first_block(random.next());
    for (Residue& secret : receiver.secrets) secret = Residue(random.next());
  }

  void write_hello(const frost::SecretShare& share, const Hash32& aux) {
    sender.point = public_point(sender.secret);
    own.hello.channel_point = public_point(Residue(channel_secret.span())).serialize();
    own.hello.ot_point = sender.point.serialize();
    Statement statement = statement_of(purpose, values.self, values.peer, own.hello);
    statement.proof =
        sign_tagged(proof_tags(), Secret<32>(sender.secret.bytes()), statement.digest, aux).value();
    own.hello.proof = statement.proof;
    own.hello.signature =
        sign_tagged(signature_tags(), share.secret(), bytes_of(statement), aux).value();
    publish(writable_bytes_of(own.hello));
  }

  bool receive_hello(ByteSpan message) {
    if (message.size() != 1 + sizeof(HelloBody) || Kind{message[0]} != Kind::Hello) return false;
    memcpy(&theirs.hello, &message[1], sizeof(HelloBody));
    const Statement statement = statement_of(purpose, values.peer, values.self, theirs.hello);
    if (!verify_tagged(signature_tags(), peer_share, bytes_of(statement), theirs.hello.signature))
      return false;
    bad_hello = derive_keys(statement);
    return true;
  }

  std::optional<Check> derive_keys(const Statement& statement) {
    const auto channel_point = Point::parse(theirs.hello.channel_point);
    const auto ot_point = Point::parse(theirs.hello.ot_point);
    if (!channel_point || !ot_point) return Check::Format;
    if (!verify_tagged(proof_tags(), *ot_point, statement.digest, statement.proof))
      return Check::BaseOtProof;
    const Hash32 id = hash<"seed-id">(lower().hello, higher().hello);
    const Coordinates shared = shared_point(Residue(channel_secret.span()), *channel_point);
    values.channel = Channel(id, shared, values.self, values.peer);
    values.zero_seed = hash<"zero-seed">(id, shared);
    sender.context = hash<"base-ot">(id, values.self);
    receiver.context = hash<"base-ot">(id, values.peer);
    receiver.sender_point = *ot_point;
    return std::nullopt;
  }

  bool receive(ByteSpan message) {
    if (bad_hello || expected == kEnd) return false;
    const bool accepted =
        expected == Kind::Hello
            ? receive_hello(message)
            : !values.channel.open(expected, kNoRequest, message, body_of(theirs, expected));
    if (accepted) expected = after(expected);
    return accepted;
  }

  Progress send() {
    const auto body = body_of(own, sending);
    publish(body);
    Progress out;
    if (sending == Kind::Hello) {
      out.message.assign(1 + body.size(), static_cast<std::uint8_t>(Kind::Hello));
      memcpy(&out.message[1], body.data(), body.size());
    } else {
      out.message = values.channel.seal(sending, kNoRequest, body);
    }
    sending = after(sending);
    next_ot = 0;
    return out;
  }

  Outcome<Progress> advance_ots() {
    for (const std::size_t end = next_ot + kBaseOtsPerStep; next_ot < end; ++next_ot) {
      if (sending == Kind::Choices) {
        own.choices[next_ot] = receiver.choose(next_ot);
      } else {
        const auto challenge = sender.challenge(next_ot, theirs.choices[next_ot]);
        if (!challenge) return Abort{Check::Format, values.peer};
        own.challenges[next_ot] = *challenge;
      }
    }
    return next_ot == kBaseOts ? send() : Progress{};
  }

  Outcome<Progress> finish() {
    if (!receiver.verify(theirs.challenges, theirs.openings))
      return Abort{Check::BaseOtOpening, values.peer};
    values.transcript = hash<"setup-transcript">(lower(), higher());
    values.both = sender.keys;
    values.chosen = receiver.chosen;
    return Progress{{}, std::make_shared<Seeds>(values)};
  }

  Outcome<Progress> step() {
    if (bad_hello) return Abort{*bad_hello, values.peer};
    if (sending == Kind::Choices || sending == Kind::Challenges) return advance_ots();
    if (sending == kEnd) return finish();
    if (sending == Kind::Responses) own.responses = receiver.respond(theirs.challenges);
    if (sending == Kind::Openings) {
      const auto openings = sender.open(theirs.responses);
      if (!openings) return Abort{Check::BaseOtResponse, values.peer};
      own.openings = *openings;
    }
    return send();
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
    auto state = std::make_unique<State>();
    state->values.group = group.id();
    state->values.self = self;
    state->values.peer = peer;
    state->peer_share = Point::parse(group.public_shares()[peer.value()]).value();
    state->purpose = hash<"setup">(group.id(), attempt, std::min(self, peer), std::max(self, peer));
    Randomness random(entropy, share.secret().span(), state->purpose);
    state->draw_secrets(random);
    state->write_hello(share, random.next());
    return SeedSetup(std::move(state));
  });
}

bool SeedSetup::receive(ByteSpan message) {
  return state_ && erasing_stack([&] { return state_->receive(message); });
}

bool SeedSetup::has_work() const {
  return state_ && state_->sending <= state_->expected;
}

Outcome<Progress> SeedSetup::step() {
  auto outcome = has_work() ? erasing_stack([&] { return state_->step(); }) : Abort{Check::Order};
  const auto* progress = std::get_if<Progress>(&outcome);
  if (progress == nullptr || progress->seeds) state_.reset();
  return outcome;
}

}  // namespace roulette::crypto::dkls
