// See ceremony_codec.h.
#include "common/wire/ceremony_codec.h"

#include <algorithm>
#include <string>

#include "ceremony.pb.h"

namespace roulette::wire::ceremony {
namespace {

namespace pb = roulette::ceremony::v1;
using Kind = crypto::chilldkg::Failure::Kind;

constexpr std::uint32_t kVersion = 1;
constexpr std::size_t kMostWhatBytes = 200;

template <class Given>
std::string octets(const Given& bytes) {
  return {bytes.begin(), bytes.end()};
}
Bytes bytes_of(const std::string& octets) {
  return {octets.begin(), octets.end()};
}

template <class List>
void put_all(const List& list, google::protobuf::RepeatedPtrField<std::string>& out) {
  for (const auto& one : list) *out.Add() = octets(one);
}

// Reads fixed sizes; remembers whether one was another.
struct Reader {
  bool fits = true;

  template <std::size_t N>
  void take(const std::string& from, ByteArray<N>& out) {
    fits = fits && from.size() == N;
    if (from.size() == N) std::copy(from.begin(), from.end(), out.begin());
  }
  template <std::size_t N>
  void take(const google::protobuf::RepeatedPtrField<std::string>& from,
            std::vector<ByteArray<N>>& out) {
    fits = fits && from.size() <= crypto::frost::kMaxParticipants;
    for (const std::string& one : from) take(one, out.emplace_back());
  }
  void take(std::uint32_t from, std::uint16_t& out) {
    fits = fits && from <= 0xffff;
    out = static_cast<std::uint16_t>(from);
  }
  void take(const std::string& from, std::optional<ByteArray<32>>& out) {
    if (!from.empty()) take(from, out.emplace());
  }
};

struct PutToMember {
  pb::ToMember& out;
  void operator()(const Report&) const { out.mutable_report(); }
  void operator()(const Begin& m) const {
    pb::Begin& begin = *out.mutable_begin();
    for (const SignerId dealer : m.dealers) begin.add_dealers(dealer.value());
  }
  void operator()(const Sums& m) const { out.set_sums(octets(m.message)); }
  void operator()(const Certificate& m) const {
    out.set_certificate(octets(m.message));
    if (m.shift) out.set_shift(octets(*m.shift));
  }
  void operator()(const Investigation& m) const { out.set_investigation(octets(m.message)); }
  void operator()(const Adopt& m) const { out.set_adopt(octets(m.recovery)); }
  void operator()(const Confirm&) const { out.mutable_confirm(); }
  void operator()(const Trial& m) const {
    out.mutable_trial()->set_set(m.set);
    put_all(m.nonces, *out.mutable_trial()->mutable_nonces());
  }
  void operator()(const Establish& m) const {
    put_all(m.trials, *out.mutable_establish()->mutable_trials());
    put_all(m.kept, *out.mutable_establish()->mutable_kept());
  }
  void operator()(const Over&) const { out.mutable_over(); }
};

struct PutToCoordinator {
  pb::ToCoordinator& out;
  void operator()(const Holding& m) const {
    out.mutable_holding()->set_members(octets(m.members));
    out.mutable_holding()->set_recovery(octets(m.recovery));
    out.mutable_holding()->set_deals(m.deals);
  }
  void operator()(const First& m) const {
    out.set_first(octets(m.message));
    if (m.shift) out.set_shift(octets(*m.shift));
  }
  void operator()(const Word& m) const { out.set_word(octets(m.message)); }
  void operator()(const Refusal& m) const {
    pb::Refusal& refusal = *out.mutable_refusal();
    refusal.set_kind(static_cast<std::uint32_t>(m.failure.kind) + 1);
    refusal.set_what(m.failure.what.substr(0, kMostWhatBytes));
    if (m.failure.participant) refusal.set_participant(*m.failure.participant + 1U);
  }
  void operator()(const Keeping& m) const {
    out.mutable_keeping()->set_word(octets(m.word));
    put_all(m.nonces, *out.mutable_keeping()->mutable_nonces());
  }
  void operator()(const TrialShare& m) const {
    out.mutable_trial_share()->set_set(m.set);
    out.mutable_trial_share()->set_share(octets(m.share));
  }
  void operator()(const Established&) const { out.mutable_established(); }
};

template <class Frame, class Put, class Message>
Bytes encoded(std::uint32_t round, const Message& message) {
  Frame frame;
  frame.set_version(kVersion);
  frame.set_round(round);
  std::visit(Put{frame}, message);
  return bytes_of(frame.SerializeAsString());
}

template <class Frame>
Status parse(ByteSpan bytes, Frame& frame) {
  const auto broken = [](const std::string& what) {
    return Error{ErrorKind::Corrupt, "key generation message: " + what};
  };
  if (!frame.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return broken("it does not parse");
  if (frame.version() != kVersion)
    return broken("version " + std::to_string(frame.version()) + ", this process speaks " +
                  std::to_string(kVersion));
  return {};
}

Refusal refusal_of(const pb::Refusal& given, Reader& reader) {
  Refusal out;
  const auto last = static_cast<std::uint32_t>(Kind::RecoveryData) + 1;
  reader.fits = reader.fits && given.kind() >= 1 && given.kind() <= last &&
                given.what().size() <= kMostWhatBytes &&
                given.participant() <= crypto::frost::kMaxParticipants;
  if (!reader.fits) return out;
  out.failure.kind = static_cast<Kind>(given.kind() - 1);
  for (const char c : given.what()) out.failure.what += c >= 0x20 && c <= 0x7e ? c : '?';
  if (given.participant() > 0)
    out.failure.participant = static_cast<std::uint16_t>(given.participant() - 1);
  return out;
}

// Never inlined: where GCC 12 knows which message a variant holds, it takes the others for
// uninitialized.
[[gnu::noinline]] void read(const pb::ToMember& frame, Reader& reader, ToMember& out) {
  switch (frame.message_case()) {
    case pb::ToMember::kReport:
      out.emplace<Report>();
      break;
    case pb::ToMember::kBegin: {
      Begin& begin = out.emplace<Begin>();
      reader.fits = frame.begin().dealers_size() <= crypto::frost::kMaxParticipants;
      for (const std::uint32_t dealer : frame.begin().dealers()) {
        std::uint16_t id = 0;
        reader.take(dealer, id);
        begin.dealers.emplace_back(id);
      }
      break;
    }
    case pb::ToMember::kSums:
      out.emplace<Sums>(bytes_of(frame.sums()));
      break;
    case pb::ToMember::kCertificate: {
      Certificate& certificate = out.emplace<Certificate>();
      certificate.message = bytes_of(frame.certificate());
      reader.take(frame.shift(), certificate.shift);
      break;
    }
    case pb::ToMember::kInvestigation:
      out.emplace<Investigation>(bytes_of(frame.investigation()));
      break;
    case pb::ToMember::kAdopt:
      out.emplace<Adopt>(bytes_of(frame.adopt()));
      break;
    case pb::ToMember::kConfirm:
      out.emplace<Confirm>();
      break;
    case pb::ToMember::kTrial: {
      Trial& trial = out.emplace<Trial>();
      reader.take(frame.trial().set(), trial.set);
      reader.take(frame.trial().nonces(), trial.nonces);
      break;
    }
    case pb::ToMember::kEstablish: {
      Establish& establish = out.emplace<Establish>();
      reader.take(frame.establish().trials(), establish.trials);
      reader.take(frame.establish().kept(), establish.kept);
      break;
    }
    case pb::ToMember::kOver:
      out.emplace<Over>();
      break;
    case pb::ToMember::MESSAGE_NOT_SET:
      reader.fits = false;
      break;
  }
}

[[gnu::noinline]] void read(const pb::ToCoordinator& frame, Reader& reader, ToCoordinator& out) {
  switch (frame.message_case()) {
    case pb::ToCoordinator::kHolding: {
      Holding& holding = out.emplace<Holding>();
      reader.take(frame.holding().members(), holding.members);
      holding.recovery = bytes_of(frame.holding().recovery());
      holding.deals = frame.holding().deals();
      break;
    }
    case pb::ToCoordinator::kFirst: {
      First& first = out.emplace<First>();
      first.message = bytes_of(frame.first());
      reader.take(frame.shift(), first.shift);
      break;
    }
    case pb::ToCoordinator::kWord:
      out.emplace<Word>(bytes_of(frame.word()));
      break;
    case pb::ToCoordinator::kRefusal:
      out.emplace<Refusal>(refusal_of(frame.refusal(), reader));
      break;
    case pb::ToCoordinator::kKeeping: {
      Keeping& keeping = out.emplace<Keeping>();
      reader.take(frame.keeping().word(), keeping.word);
      reader.take(frame.keeping().nonces(), keeping.nonces);
      break;
    }
    case pb::ToCoordinator::kTrialShare: {
      TrialShare& share = out.emplace<TrialShare>();
      reader.take(frame.trial_share().set(), share.set);
      reader.take(frame.trial_share().share(), share.share);
      break;
    }
    case pb::ToCoordinator::kEstablished:
      out.emplace<Established>();
      break;
    case pb::ToCoordinator::MESSAGE_NOT_SET:
      reader.fits = false;
      break;
  }
}

template <class Frame, class Message>
Result<Framed<Message>> decoded(ByteSpan bytes) {
  Frame frame;
  if (const Status parsed = parse(bytes, frame); !parsed) return parsed.error();
  Result<Framed<Message>> framed{Framed<Message>{}};
  framed->round = frame.round();
  Reader reader;
  read(frame, reader, framed->message);
  if (!reader.fits) return Error{ErrorKind::Corrupt, "key generation message: wrong size"};
  return framed;
}

}  // namespace

std::string_view name_of(const ToMember& message) {
  constexpr std::string_view kNames[] = {"report",        "begin", "sums",    "certificate",
                                         "investigation", "adopt", "confirm", "trial",
                                         "establish",     "over"};
  static_assert(std::size(kNames) == std::variant_size_v<ToMember>);
  return kNames[message.index()];
}

std::string_view name_of(const ToCoordinator& message) {
  constexpr std::string_view kNames[] = {"holding", "first",       "word",       "refusal",
                                         "keeping", "trial_share", "established"};
  static_assert(std::size(kNames) == std::variant_size_v<ToCoordinator>);
  return kNames[message.index()];
}

Bytes encode(std::uint32_t round, const ToMember& message) {
  return encoded<pb::ToMember, PutToMember>(round, message);
}

Bytes encode(std::uint32_t round, const ToCoordinator& message) {
  return encoded<pb::ToCoordinator, PutToCoordinator>(round, message);
}

Result<Framed<ToMember>> decode_to_member(ByteSpan bytes) {
  return decoded<pb::ToMember, ToMember>(bytes);
}

Result<Framed<ToCoordinator>> decode_to_coordinator(ByteSpan bytes) {
  return decoded<pb::ToCoordinator, ToCoordinator>(bytes);
}

}  // namespace roulette::wire::ceremony
