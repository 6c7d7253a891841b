// See dkls_parties.h.
#include "tests/unit/dkls_parties.h"

#include <openssl/evp.h>
#include <openssl/x509.h>

#include "common/base/freed_by.h"
#include "common/crypto/dkls/hashes.h"
#include "common/crypto/ecdsa.h"
#include "common/crypto/tagged_schnorr.h"

namespace roulette::crypto::dkls::testing {
namespace {

void reseal(Bytes& sealed, Channel& sender, const Channel& receiver, const Hash32& request,
            const Edit& edit) {
  const Kind kind{sealed[0]};
  Bytes body(sealed.size() - Channel::kHeaderBytes - Channel::kTagBytes);
  ROULETTE_ASSERT(!receiver.open(kind, request, sealed, body));
  edit(body);
  sealed = sender.seal(kind, request, body);
}

HelloBody hello_in(const Bytes& message) {
  return std::bit_cast<HelloBody>(
      to_array<sizeof(HelloBody)>(ByteSpan(message).subspan(1)).value());
}

void forge_hello(Bytes& message, const Hash32& purpose, const frost::SecretShare& share,
                 SignerId to, const Edit& edit) {
  Bytes body(message.begin() + 1, message.end());
  edit(body);
  message.resize(1);
  append(message, body);
  if (body.size() != sizeof(HelloBody)) return;
  const HelloBody hello = hello_in(message);
  Bytes statement;
  append(statement, hash<"hello">(purpose, share.id(), to, hello.channel_point, hello.ot_point));
  append(statement, hello.proof);
  message.resize(message.size() - sizeof(Signature));
  append(message,
         sign_tagged(SchnorrTags(tag_text("hello-signature")), share.secret(), statement, Hash32{})
             .value());
}

}  // namespace

std::string describe(const Abort* abort) {
  if (abort == nullptr) return "passed";
  std::string out(check_name(abort->check));
  if (abort->peer)
    out.append(abort->culprit() ? " by " : " with ").append(std::to_string(abort->peer->value()));
  return out;
}

bool openssl_verifies(const PubKey33& key, const Hash32& digest, ByteSpan der) {
  // The SubjectPublicKeyInfo of a compressed secp256k1 key (RFC 5480).
  Bytes info = from_hex("3036301006072a8648ce3d020106052b8104000a032200").value();
  append(info, key);
  const std::uint8_t* next = info.data();
  const std::unique_ptr<EVP_PKEY, FreedBy<EVP_PKEY_free>> parsed(
      d2i_PUBKEY(nullptr, &next, static_cast<long>(info.size())));
  const std::unique_ptr<EVP_PKEY_CTX, FreedBy<EVP_PKEY_CTX_free>> verifier(
      EVP_PKEY_CTX_new(parsed.get(), nullptr));
  ROULETTE_ASSERT(verifier && EVP_PKEY_verify_init(verifier.get()) == 1);
  return EVP_PKEY_verify(verifier.get(), der.data(), der.size(), digest.data(), digest.size()) == 1;
}

Parties::Parties(std::uint16_t t, std::uint16_t n, std::uint8_t seed)
    : entropy_seed(seed),
      entropy(seed),
      dealt(deal(n, t, entropy, QuorumShape::AnyForVectors).value()),
      seeds(n, std::vector<SeedsPtr>(n)) {}

Parties Parties::clone() const {
  Parties out(dealt.group.t(), dealt.group.n(), entropy_seed);
  out.entropy = entropy;
  out.seeds = seeds;
  for (auto& owned : out.seeds) {
    for (SeedsPtr& pair : owned) {
      if (pair) pair = std::make_shared<Seeds>(pair->material());
    }
  }
  return out;
}

SeedSetup Parties::start_setup(SignerId self, SignerId peer, const Hash32& attempt) {
  return passed(SeedSetup::start(dealt.group, dealt.shares[self.value()], peer, attempt, entropy));
}

void Parties::connect(const std::vector<SignerId>& signers) {
  for (const SignerId a : signers) {
    for (const SignerId b : signers) {
      SeedsPtr& of_a = seeds[a.value()][b.value()];
      SeedsPtr& of_b = seeds[b.value()][a.value()];
      if (a == b || (of_a && of_a->usable())) continue;
      SeedSetup sides[] = {start_setup(a, b), start_setup(b, a)};
      while (sides[0].has_work() || sides[1].has_work()) {
        const std::size_t i = sides[0].has_work() ? 0 : 1;
        const auto progress = passed(sides[i].step());
        ROULETTE_ASSERT(progress.message.empty() || sides[1 - i].receive(progress.message));
        (i == 0 ? of_a : of_b) = progress.seeds;
      }
    }
  }
}

Request Parties::request(std::size_t signers, std::size_t digests) {
  Request out{{}, {}, std::vector<Hash32>(digests)};
  entropy.fill(out.context);
  for (Hash32& digest : out.digests) entropy.fill(digest);
  for (std::uint16_t id = 0; id < dealt.group.n(); ++id) out.signers.emplace_back(id);
  while (out.signers.size() > signers)
    out.signers.erase(out.signers.begin() + entropy.secret().data()[0] % std::ssize(out.signers));
  connect(out.signers);
  return out;
}

std::vector<Bytes> Parties::sign_and_verify(const Request& request) {
  Attempt attempt(*this, request);
  attempt.round2();
  auto signatures = passed(aggregate(dealt.group, request, attempt.round3()));
  const PubKey33& key = dealt.group.threshold_key();
  for (std::size_t i = 0; i < request.digests.size(); ++i) {
    ROULETTE_ASSERT(ecdsa_verify(key, request.digests[i], signatures.at(i)));
    ROULETTE_ASSERT(openssl_verifies(key, request.digests[i], signatures.at(i)));
  }
  return signatures;
}

Attempt::Attempt(Parties& all, Request asked)
    : parties(all), request(std::move(asked)), inbox(all.seeds.size()) {
  for (const SignerId id : request.signers) {
    auto out = passed(Session::round1(all.dealt.group, all.dealt.shares[id.value()], request,
                                      all.seeds[id.value()], all.entropy));
    sessions.push_back(std::move(out.session));
    for (Envelope& message : out.messages) inbox[message.to.value()].push_back(std::move(message));
  }
}

void Attempt::round2() {
  const auto received = std::exchange(inbox, decltype(inbox)(inbox.size()));
  for (std::size_t i = 0; i < sessions.size(); ++i) {
    auto out = passed(sessions[i].round2(received[request.signers[i].value()]));
    for (Envelope& message : out.messages) inbox[message.to.value()].push_back(std::move(message));
  }
}

std::vector<Bytes> Attempt::round3() {
  std::vector<Bytes> shares;
  for (std::size_t i = 0; i < sessions.size(); ++i)
    shares.push_back(passed(sessions[i].round3(inbox[request.signers[i].value()])).share);
  return shares;
}

Hash32 Attempt::request_digest() const {
  return hash<"request">(parties.dealt.group.id(), request.context, request.signers.size(),
                         request.signers, request.digests.size(), request.digests);
}

void Attempt::forge(Envelope& message, const Edit& edit) {
  const std::size_t from = message.from.value(), to = message.to.value();
  reseal(message.sealed, parties.seeds[from][to]->material().channel,
         parties.seeds[to][from]->material().channel, request_digest(), edit);
}

std::string forged_setup(Parties& parties, Kind kind, const Edit& edit) {
  const bool by_lower = kind == Kind::Challenges || kind == Kind::Openings;
  const SignerId from(by_lower ? std::uint16_t{0} : std::uint16_t{1});
  const SignerId to(by_lower ? std::uint16_t{1} : std::uint16_t{0});
  const frost::SecretShare& share = parties.dealt.shares[from.value()];
  const Hash32 purpose =
      hash<"setup">(parties.dealt.group.id(), Hash32{}, SignerId(0), SignerId(1));
  auto same_entropy = parties.entropy;
  const Residue channel_secret(Randomness(same_entropy, share.secret().span(), purpose).next());
  SeedSetup cheater = parties.start_setup(from, to), honest = parties.start_setup(to, from);

  const Bytes honest_hello = passed(honest.step()).message;
  Bytes hello = passed(cheater.step()).message;
  const Hash32 id = by_lower ? hash<"seed-id">(hello_in(hello), hello_in(honest_hello))
                             : hash<"seed-id">(hello_in(honest_hello), hello_in(hello));
  const auto shared =
      shared_point(channel_secret, Point::parse(hello_in(honest_hello).channel_point).value());
  Channel sender(id, shared, from, to);
  if (kind == Kind::Hello) forge_hello(hello, purpose, share, to, edit);
  bool delivered = honest.receive(hello) && cheater.receive(honest_hello);

  while (delivered && (honest.has_work() || cheater.has_work())) {
    const bool honest_turn = honest.has_work();
    auto outcome = (honest_turn ? honest : cheater).step();
    auto* progress = std::get_if<SeedSetup::Progress>(&outcome);
    if (honest_turn && (progress == nullptr || progress->seeds)) {
      ROULETTE_ASSERT(!honest.has_work() && describe(honest.step()) == "order");
      return describe(outcome);
    }
    if (progress == nullptr || progress->message.empty()) continue;
    if (!honest_turn && Kind{progress->message[0]} == kind)
      reseal(progress->message, sender, Channel(id, shared, to, from), {}, edit);
    delivered = (honest_turn ? cheater : honest).receive(progress->message);
  }
  return "waiting";
}

}  // namespace roulette::crypto::dkls::testing
