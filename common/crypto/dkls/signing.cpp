// A signer's three rounds: ePrint 2023/765, Protocol 3.6. See signing.h.

// The notation is in hashes.cpp.
//
// A request names t to n signers in ascending order, the digests, and a 32-byte context that the
// caller chooses.
//
//   request digest = H("request", group, context, number of signers, their ids,
//                      number of digests, the digests)
//   purpose = H("signing", request digest, the seed ids with all peers in ascending order of peer)
//
// Signer i performs each step once per digest, with independent random values. Sums over j are over
// its peers. Before each round it checks that it has seeds with every peer ([seeds]). It needs one
// message from each peer ([delivery]), and authenticates all of them ([seal]) before it uses any.
//
// Round 1:
//
// The signer draws a nonce r_i, a mask φ_i and a 32-byte salt. It starts an OT extension as
// receiver with each peer, which determines χ_j, and draws a mask seed. It sends each peer that
// extension's message and the commitment C_i.
//
//   R_i = r_i·G    C_i = H("commitment", request digest, i, digest index, R_i, salt)
//
// Round 2:
//
//   session id = H("session-id", request digest, all commitments,
//                  ordered by signer and then by digest)
//   z_j = H("zero-share", zero seed with j, session id, digest index)
//   p_i = λ_i·x_i + Σ (z_j if i < j, otherwise −z_j)    P_i = p_i·G
//
// λ_i is the signer's Lagrange coefficient at 0. The commitments put fresh bytes from every signer
// into the session id. The multiplication's pads depend on that id, so they differ even if a peer
// repeats its round 1 message.
//
// For each peer, the signer checks the extension and runs the multiplication as sender with
// (a_0, a_1) = (r_i, p_i), which gives c_j0 and c_j1. Its message opens the commitment and includes
// Γ_k = c_jk·G and ψ = φ_i − χ_j.
//
// Round 3:
//
// The signer checks that all messages have its own session id ([session-id]). It then checks each
// peer's message:
//
// 1. Its points and scalars are valid ([format]).
// 2. R_j and the salt open C_j ([commitment]).
// 3. The multiplication's check passes ([multiplication]), which gives d_j0 and d_j1.
// 4. χ_j·R_j = d_j0·G + Γ_0 ([nonce-product]).
// 5. χ_j·P_j = d_j1·G + Γ_1 ([key-product]).
//
// It then checks that P_i + Σ P_j = X ([key-sum]). R = R_i + Σ R_j must be a valid point, and r,
// its x coordinate modulo q, must not be zero ([nonce-sum]). With the digest m and the ψ_j that it
// received, it computes its share and erases the session:
//
//   f = φ_i + Σ ψ_j
//   u_i = r_i·f + Σ (c_j0 + d_j0)
//   w_i = m·φ_i + r·(p_i·f + Σ (c_j1 + d_j1))

#include "common/crypto/dkls/signing.h"

#include <algorithm>

#include "common/base/mutants.h"
#include "common/crypto/dkls/hashes.h"
#include "common/crypto/dkls/multiplication.h"
#include "common/crypto/dkls/seed_material.h"
#include "common/crypto/publish.h"

namespace roulette::crypto::dkls {
namespace {

// The state for one digest.
struct Instance {
  Residue nonce, mask, key;  // r_i, phi_i, p_i
  Point nonce_point, key_point;
  Hash32 salt, commitment;
  ProductShares products;  // the sums of all c and d so far
};

// The state for one digest and one peer.
struct Exchange {
  ReceiverOts ots;
  Residue factor;    // chi
  Hash32 mask_seed;  // for a_2
  Hash32 peer_commitment;
};

struct Peer {
  SignerId id;
  SeedsPtr seeds;
  std::vector<Erased<Exchange>> exchanges;  // by digest
};

// What a peer's round 2 message contributes, once it is verified.
struct Contribution {
  Point nonce_point, key_point;
  ProductShares products;
};

// factor * point == share * G + peer_share
bool product_matches(const Residue& factor, const Point& point, const Residue& share,
                     const Point& peer_share) {
  // The peer influences `share`, so zero must not reach the assertion in secret_point().
  const auto total =
      secrets_equal(share, Residue()) ? peer_share : secret_sum(secret_point(share), peer_share);
  return total && secrets_equal(secret_coordinates(*total), shared_point(factor, point));
}

Residue additive_share(const frost::SecretShare& share, const std::vector<SignerId>& signers) {
  std::vector<std::uint32_t> xs;
  for (const SignerId id : signers) xs.push_back(id.value() + 1U);
  const auto own = std::find(signers.begin(), signers.end(), share.id()) - signers.begin();
  return Residue(lagrange_at(0, xs, static_cast<std::size_t>(own))) *
         Residue(share.secret().span());
}

}  // namespace

bool Request::valid_for(const frost::Group& group) const {
  return group.t() >= 2 && signers.size() >= group.t() && signers.back().value() < group.n() &&
         std::adjacent_find(signers.begin(), signers.end(), std::greater_equal()) ==
             signers.end() &&
         !digests.empty() && digests.size() <= kMaxDigests;
}

class Session::State {
 public:
  State(const frost::Group& group, SignerId self, const Request& request, std::vector<Peer> peers)
      : self_(self),
        public_key_(group.threshold_key()),
        request_(request),
        request_digest_(hash<"request">(group.id(), request.context, request.signers.size(),
                                        request.signers, request.digests.size(), request.digests)),
        peers_(std::move(peers)),
        instances_(request.digests.size()) {}

  std::vector<Envelope> round1(const frost::SecretShare& share, EntropySource& entropy) {
    Hash32 purpose = hash<"signing">(request_digest_, seed_ids());
    if (ROULETTE_MUTANT("sessions-restored") || ROULETTE_MUTANT("one-session-restored"))
      purpose = {};
    Randomness random(entropy, share.secret().span(), purpose);
    const Residue key = additive_share(share, request_.signers);
    for (std::size_t index = 0; index < instances_.size(); ++index) {
      instances_[index].key = key;
      commit(index, random);
    }
    std::vector<Envelope> out;
    Body<Round1Part> body(instances_.size());
    for (Peer& peer : peers_) {
      for (std::size_t index = 0; index < body.size(); ++index) {
        extend(peer, index, random, body[index]);
      }
      out.push_back(seal(peer, Kind::Round1, writable_bytes_of(body)));
    }
    return out;
  }

  Outcome<Round2Output> round2(std::span<const Envelope> messages) {
    std::vector<Body<Round1Part>> received;
    if (const auto abort = open_all(Kind::Round1, messages, received)) return *abort;
    expected_ = Kind::Round2;
    derive_session_id(received);
    Round2Output out{{}, session_id_, {}};
    for (std::size_t index = 0; index < instances_.size(); ++index) {
      add_zero_share(index);
      out.nonce_points.push_back(instances_[index].nonce_point.serialize());
    }
    Body<Round2Part> body(instances_.size());
    for (std::size_t j = 0; j < peers_.size(); ++j) {
      for (std::size_t index = 0; index < body.size(); ++index) {
        if (!answer(peers_[j], index, received[j][index], body[index]))
          return erase_seeds({Check::Extension, peers_[j].id});
      }
      out.messages.push_back(seal(peers_[j], Kind::Round2, writable_bytes_of(body)));
    }
    return out;
  }

  Outcome<Round3Output> round3(std::span<const Envelope> messages) {
    std::vector<Body<Round2Part>> received;
    if (const auto abort = open_all(Kind::Round2, messages, received)) return *abort;
    // A stale message can cause this, and no secret is involved, so the seeds remain usable.
    for (const auto& parts : received) {
      for (const Round2Part& part : parts) {
        if (part.session_id != session_id_) return Abort{Check::SessionId};
      }
    }
    Body<SharePart> body(instances_.size());
    Round3Output out;
    for (std::size_t index = 0; index < body.size(); ++index) {
      if (const auto abort = sign(index, received, body[index])) return erase_seeds(*abort);
      out.nonce_sums.push_back(body[index].nonce_sum);
    }
    append(out.share, writable_bytes_of(body));
    publish(out.share);
    return out;
  }

  [[nodiscard]] std::vector<Hash32> seed_ids() const {
    std::vector<Hash32> out;
    for (const Peer& peer : peers_) out.push_back(peer.seeds->id());
    return out;
  }

  [[nodiscard]] std::optional<SignerId> peer_without_seeds() const {
    for (const Peer& peer : peers_) {
      if (!peer.seeds->usable()) return peer.id;
    }
    return std::nullopt;
  }

 private:
  Abort erase_seeds(const Abort& abort) {
    if (ROULETTE_MUTANT("seeds-kept")) return abort;
    for (const Peer& peer : peers_) {
      if (!abort.peer || abort.peer == peer.id) peer.seeds->erase();
    }
    return abort;
  }

  Envelope seal(const Peer& peer, Kind kind, ByteSpan body) const {
    return {self_, peer.id, peer.seeds->material().channel.seal(kind, request_digest_, body)};
  }

  // Fills `bodies` in the order of peers_.
  template <class Part>
  std::optional<Abort> open_all(Kind kind, std::span<const Envelope> messages,
                                std::vector<Body<Part>>& bodies) const {
    if (kind != expected_) return Abort{Check::Order};
    if (const auto peer = peer_without_seeds()) return Abort{Check::Seeds, peer};
    if (messages.size() > peers_.size()) return Abort{Check::Delivery};
    for (const Peer& peer : peers_) {
      const auto found = std::find_if(
          messages.begin(), messages.end(),
          [&](const Envelope& message) { return message.from == peer.id && message.to == self_; });
      if (found == messages.end()) return Abort{Check::Delivery, peer.id};
      const auto body = writable_bytes_of(bodies.emplace_back(instances_.size()));
      const Channel& channel = peer.seeds->material().channel;
      if (const auto failed = channel.open(kind, request_digest_, found->sealed, body))
        return Abort{*failed, peer.id};
    }
    return std::nullopt;
  }

  Hash32 commitment_to(SignerId signer, std::size_t index, const PubKey33& nonce_point,
                       const Hash32& salt) const {
    return hash<"commitment">(request_digest_, signer, index, nonce_point, salt);
  }

  Hash32 extension_context(const SeedValues& seeds, SignerId receiver, std::size_t index,
                           const Hash32& commitment) const {
    return hash<"extension">(seeds.transcript, request_digest_, receiver, index, commitment);
  }

  void commit(std::size_t index, Randomness& random) {
    Instance& own = instances_[index];
    own.nonce = Residue(random.next());
    own.mask = Residue(random.next());
    own.nonce_point = public_point(own.nonce);
    own.salt = random.next();
    own.commitment = commitment_to(self_, index, own.nonce_point.serialize(), own.salt);
    publish(own.commitment);
  }

  void extend(Peer& peer, std::size_t index, Randomness& random, Round1Part& out) const {
    const SeedValues& seeds = peer.seeds->material();
    Exchange& exchange = peer.exchanges[index];
    out.commitment = instances_[index].commitment;
    extend_as_receiver(seeds.both, extension_context(seeds, self_, index, out.commitment), random,
                       exchange.ots, out.extension);
    exchange.factor = receiver_factor(exchange.ots);
    exchange.mask_seed = random.next();
    // Live runs have no cheating signer, so this planted bug brings its own.
    if (ROULETTE_MUTANT("seeds-kept") && self_ == SignerId(0) && request_digest_[0] < 32)
      out.extension.folded_choices.low ^= 1;
  }

  void derive_session_id(const std::vector<Body<Round1Part>>& received) {
    std::vector<Hash32> commitments;
    auto next = received.begin();
    for (const SignerId signer : request_.signers) {
      if (signer == self_) {
        for (const Instance& own : instances_) commitments.push_back(own.commitment);
      } else {
        for (const Round1Part& part : *next++) commitments.push_back(part.commitment);
      }
    }
    session_id_ = hash<"session-id">(request_digest_, commitments);
    if (ROULETTE_MUTANT("session-id-repeats")) session_id_ = hash<"session-id">(request_.signers);
  }

  void add_zero_share(std::size_t index) {
    Instance& own = instances_[index];
    for (const Peer& peer : peers_) {
      const Residue term(hash<"zero-share">(peer.seeds->material().zero_seed, session_id_, index));
      own.key = self_ < peer.id ? own.key + term : own.key - term;
    }
    own.key_point = public_point(own.key);
  }

  // False if the peer's extension is inconsistent.
  bool answer(Peer& peer, std::size_t index, const Round1Part& in, Round2Part& out) {
    const SeedValues& seeds = peer.seeds->material();
    const Hash32 context = extension_context(seeds, peer.id, index, in.commitment);
    SenderOts ots;
    if (!extend_as_sender(seeds.chosen, context, in.extension, ots)) return false;

    Instance& own = instances_[index];
    Exchange& exchange = peer.exchanges[index];
    exchange.peer_commitment = in.commitment;
    // One mask under several challenges would reveal the inputs, if a session were ever restored.
    const Residue input_mask(hash<"input-mask">(exchange.mask_seed, session_id_, ots.transcript));
    const ProductShares shares =
        multiply_as_sender(ots, session_id_, {own.nonce, own.key, input_mask}, out.multiplication);
    for (std::size_t k = 0; k < shares.size(); ++k) {
      own.products[k] += shares[k];
      out.product_points[k] = public_point(shares[k]).serialize();
    }
    out.session_id = session_id_;
    out.nonce_point = own.nonce_point.serialize();
    out.salt = own.salt;
    out.key_point = own.key_point.serialize();
    out.mask_offset = (own.mask - exchange.factor).bytes();
    return true;
  }

  Outcome<Contribution> verify(const Peer& peer, std::size_t index, const Round2Part& in) const {
    const auto nonce_point = Point::parse(in.nonce_point), key_point = Point::parse(in.key_point);
    const auto nonce_product = Point::parse(in.product_points[0]);
    const auto key_product = Point::parse(in.product_points[1]);
    if (!nonce_point || !key_point || !nonce_product || !key_product || !in_range(in.mask_offset) ||
        !well_formed(in.multiplication))
      return Abort{Check::Format, peer.id};

    const Exchange& exchange = peer.exchanges[index];
    if (commitment_to(peer.id, index, in.nonce_point, in.salt) != exchange.peer_commitment)
      return Abort{Check::Commitment, peer.id};
    const auto shares = multiply_as_receiver(exchange.ots, session_id_, in.multiplication);
    if (!shares) return Abort{Check::Multiplication, peer.id};
    if (!product_matches(exchange.factor, *nonce_point, (*shares)[0], *nonce_product))
      return Abort{Check::NonceProduct, peer.id};
    if (!product_matches(exchange.factor, *key_point, (*shares)[1], *key_product))
      return Abort{Check::KeyProduct, peer.id};
    return Contribution{*nonce_point, *key_point, *shares};
  }

  std::optional<Abort> sign(std::size_t index, const std::vector<Body<Round2Part>>& received,
                            SharePart& out) {
    Instance& own = instances_[index];
    std::vector<Point> nonce_points{own.nonce_point}, key_points{own.key_point};
    Residue adjusted_mask = own.mask;  // f
    for (std::size_t j = 0; j < peers_.size(); ++j) {
      const auto verified = verify(peers_[j], index, received[j][index]);
      if (const auto* abort = std::get_if<Abort>(&verified)) return *abort;
      const auto& theirs = std::get<Contribution>(verified);
      nonce_points.push_back(theirs.nonce_point);
      key_points.push_back(theirs.key_point);
      for (std::size_t k = 0; k < own.products.size(); ++k) own.products[k] += theirs.products[k];
      adjusted_mask += Residue(received[j][index].mask_offset);
    }
    const auto key_sum = sum(key_points), nonce_sum = sum(nonce_points);
    if (!key_sum || key_sum->serialize() != public_key_) return Abort{Check::KeySum};
    const Residue r = nonce_sum ? Residue(nonce_sum->x()) : Residue();
    if (is_zero(r.bytes())) return Abort{Check::NonceSum};

    const Residue digest(request_.digests[index]);
    out.session_id = session_id_;
    out.nonce_sum = nonce_sum->serialize();
    out.denominator = (own.nonce * adjusted_mask + own.products[0]).bytes();
    out.numerator = (digest * own.mask + r * (own.key * adjusted_mask + own.products[1])).bytes();
    return std::nullopt;
  }

  SignerId self_;
  PubKey33 public_key_;
  Request request_;
  Hash32 request_digest_;
  std::vector<Peer> peers_;                  // ascending
  std::vector<Erased<Instance>> instances_;  // by digest
  Kind expected_ = Kind::Round1;
  Hash32 session_id_{};
};

Session::Session(std::unique_ptr<State> state) : state_(std::move(state)) {}
Session::Session(Session&&) noexcept = default;
Session& Session::operator=(Session&&) noexcept = default;
Session::~Session() = default;

bool Session::open() const {
  return state_ && !state_->peer_without_seeds();
}

Outcome<Round1Output> Session::round1(const frost::Group& group, const frost::SecretShare& share,
                                      const Request& request, std::span<const SeedsPtr> seeds,
                                      EntropySource& entropy) {
  const SignerId self = share.id();
  if (!request.valid_for(group) ||
      !std::binary_search(request.signers.begin(), request.signers.end(), self) ||
      group.public_shares()[self.value()] != share.public_share())
    return Abort{Check::Request};
  std::vector<Peer> peers;
  for (const SignerId id : request.signers) {
    if (id == self) continue;
    const auto found = std::find_if(seeds.begin(), seeds.end(), [&](const SeedsPtr& pair) {
      return pair && pair->peer() == id && pair->usable() && pair->material().self == self &&
             pair->material().group == group.id();
    });
    if (found == seeds.end()) return Abort{Check::Seeds, id};
    peers.push_back({id, *found, std::vector<Erased<Exchange>>(request.digests.size())});
  }
  auto state = std::make_unique<State>(group, self, request, std::move(peers));
  auto messages = erasing_stack([&] { return state->round1(share, entropy); });
  auto seed_ids = state->seed_ids();
  return Round1Output{Session(std::move(state)), std::move(messages), std::move(seed_ids)};
}

Outcome<Round2Output> Session::round2(std::span<const Envelope> messages) {
  std::unique_ptr<State> state = std::move(state_);  // only success puts it back
  if (!state) return Abort{Check::Order};
  auto outcome = erasing_stack([&] { return state->round2(messages); });
  if (std::holds_alternative<Round2Output>(outcome)) state_ = std::move(state);
  return outcome;
}

Outcome<Round3Output> Session::round3(std::span<const Envelope> messages) {
  const std::unique_ptr<State> state = std::move(state_);
  if (!state) return Abort{Check::Order};
  return erasing_stack([&] { return state->round3(messages); });
}

}  // namespace roulette::crypto::dkls
