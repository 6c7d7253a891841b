// ChillDKG's official vectors, all of them, and whole sessions of our own.
#include <map>
#include <set>

#include "common/crypto/chilldkg.h"
#include "common/crypto/frost.h"
#include "tests/vectors/crypto_files.h"

namespace roulette::crypto::test {
namespace {

namespace dkg = chilldkg;
using dkg::Failure;
using Kind = Failure::Kind;

Kind kind_of(const std::string& type) {
  static const std::map<std::string, Kind> kinds = {
      {"ValueError", Kind::Form},
      {"HostSeckeyError", Kind::HostKey},
      {"ThresholdOrCountError", Kind::Shape},
      {"InvalidHostPubkeyError", Kind::PeerHostKey},
      {"DuplicateHostPubkeyError", Kind::DoubleHostKey},
      {"RandomnessError", Kind::Randomness},
      {"FaultyParticipantError", Kind::Participant},
      {"FaultyParticipantOrCoordinatorError", Kind::ParticipantOrCoordinator},
      {"FaultyCoordinatorError", Kind::Coordinator},
      {"UnknownFaultyParticipantOrCoordinatorError", Kind::Unknown},
      {"RecoveryDataError", Kind::RecoveryData}};
  return kinds.at(type);
}

// A case with something of another length than its type has: no call of ours can be made with it.
class WrongLength : public std::exception {};

template <std::size_t N>
ByteArray<N> sized(const json& value) {
  const auto out = to_array<N>(hex_bytes(value));
  if (!out) throw WrongLength();
  return *out;
}

Secret<32> secret(const json& value) {
  const auto bytes = sized<32>(value);
  return Secret<32>(std::span<const std::uint8_t, 32>(bytes));
}

dkg::Params params_of(const json& given) {
  dkg::Params out;
  out.t = given.at("t").get<std::uint16_t>();
  for (const json& key : given.at("hostpubkeys")) out.host_keys.push_back(sized<33>(key));
  return out;
}

std::vector<Bytes> chosen(const json& pool, const json& indices) {
  std::vector<Bytes> out;
  for (const json& index : indices) out.push_back(hex_bytes(pool.at(index.get<std::size_t>())));
  return out;
}

std::vector<Bytes> all_of(const json& list) {
  std::vector<Bytes> out;
  for (const json& one : list) out.push_back(hex_bytes(one));
  return out;
}

void check_failure(const Failure& failure, const json& expected) {
  CAPTURE(failure.what);
  CHECK(failure.kind == kind_of(expected.at("type")));
  if (expected.contains("participantId"))
    CHECK(failure.participant == expected.at("participantId").get<std::uint16_t>());
  if (expected.contains("participantId1")) {
    CHECK(failure.participant == expected.at("participantId1").get<std::uint16_t>());
    CHECK(failure.other == expected.at("participantId2").get<std::uint16_t>());
  }
}

void check_output(const dkg::Output& output, const json& expected) {
  CHECK(output.threshold_key == sized<33>(expected.at("threshPk")));
  REQUIRE(output.public_shares.size() == expected.at("pubshares").size());
  for (std::size_t i = 0; i < output.public_shares.size(); ++i)
    CHECK(output.public_shares[i] == sized<33>(expected.at("pubshares")[i]));
  REQUIRE(output.share.has_value() == !expected.at("secshare").is_null());
  if (output.share)
    CHECK(to_hex(output.share->span()) == to_hex(hex_bytes(expected.at("secshare"))));
  // The key is one that our signers take.
  CHECK(frost::Group::create(static_cast<std::uint16_t>(output.public_shares.size()), output.t,
                             output.threshold_key, output.public_shares)
            .ok());
}

// Every case of a file. `run` gives what failed, or nothing and has compared the result itself.
using Run = std::function<std::optional<Failure>(const json& group, const json& test)>;
void for_each_case(const std::string& file, const Run& run) {
  const auto vectors = json_vectors("chilldkg/" + file + "_vectors.json");
  if (!vectors) return;
  std::size_t count = 0;
  const json groups =
      vectors->contains("testGroups") ? vectors->at("testGroups") : json::array({*vectors});
  for (const json& group : groups) {
    for (const char* list : {"validTestCases", "errorTestCases"}) {
      for (const json& test : group.value(list, json::array())) {
        ++count;
        CAPTURE(file, test.at("tcId").get<int>(), test.value("comment", ""));
        std::optional<Failure> failure;
        try {
          failure = run(group, test);
        } catch (const WrongLength&) {
          failure = Failure{Kind::Form, "another length"};
        }
        REQUIRE(failure.has_value() == test.contains("expectedError"));
        if (failure) check_failure(*failure, test.at("expectedError"));
      }
    }
  }
  CHECK(count == vectors->at("totalTests").get<std::size_t>());
}

// What succeeded goes to `then`.
template <class T, class Then>
std::optional<Failure> unless(dkg::Outcome<T> outcome, const Then& then) {
  if (auto* failure = std::get_if<Failure>(&outcome)) return std::move(*failure);
  then(std::get<T>(outcome));
  return std::nullopt;
}

dkg::Participant begin(const json& group) {
  auto begun = dkg::Participant::begin(secret(group.at("hostseckey")),
                                       params_of(group.at("params")), secret(group.at("random")));
  auto* made = std::get_if<dkg::Participant::Begun>(&begun);
  REQUIRE(made != nullptr);
  REQUIRE(made->message == hex_bytes(group.at("pmsg1")));
  return std::move(made->participant);
}

TEST_CASE("chilldkg: host keys and parameters") {
  for_each_case("hostpubkey_gen", [](const json&, const json& test) -> std::optional<Failure> {
    const auto key = public_key(secret(test.at("hostseckey")));
    if (!key) return Failure{Kind::HostKey, key.error().message};
    CHECK(*key == sized<33>(test.at("expectedHostpubkey")));
    return std::nullopt;
  });
  for_each_case("params_hash", [](const json&, const json& test) {
    return unless(dkg::params_hash(params_of(test.at("params"))), [&test](const Hash32& hash) {
      CHECK(hash == sized<32>(test.at("expectedParamsHash")));
    });
  });
}

TEST_CASE("chilldkg: a member's steps") {
  for_each_case("participant_step1", [](const json&, const json& test) {
    return unless(dkg::Participant::begin(secret(test.at("hostseckey")),
                                          params_of(test.at("params")), secret(test.at("random"))),
                  [&test](const dkg::Participant::Begun& begun) {
                    CHECK(begun.message == hex_bytes(test.at("expectedPmsg1")));
                  });
  });
  for_each_case("participant_step2", [](const json& group, const json& test) {
    dkg::Participant member = begin(group);
    const json& key = test.contains("hostseckey") ? test.at("hostseckey") : group.at("hostseckey");
    const json& aux = test.contains("auxRand") ? test.at("auxRand") : group.at("auxRand");
    return unless(
        member.agree(secret(key), hex_bytes(test.at("cmsg1")), sized<32>(aux)),
        [&test](const Bytes& message) { CHECK(message == hex_bytes(test.at("expectedPmsg2"))); });
  });
  for_each_case("participant_finalize", [](const json& group, const json& test) {
    dkg::Participant member = begin(group);
    const auto agreed = member.agree(secret(group.at("hostseckey")), hex_bytes(group.at("cmsg1")),
                                     sized<32>(group.at("auxRand")));
    REQUIRE(std::holds_alternative<Bytes>(agreed));
    REQUIRE(std::get<Bytes>(agreed) == hex_bytes(group.at("pmsg2")));
    return unless(member.finish(hex_bytes(test.at("cmsg2"))),
                  [&test](const dkg::Finished& finished) {
                    const json& expected = test.at("expectedOutput");
                    check_output(finished.output, expected.at("dkgOutput"));
                    CHECK(finished.recovery == hex_bytes(expected.at("recoveryData")));
                  });
  });
  for_each_case("participant_investigate", [](const json& group, const json& test) {
    dkg::Participant member = begin(group);
    const Bytes wrong = hex_bytes(group.at("cmsg1Pool")[test.at("cmsg1Index").get<std::size_t>()]);
    const auto refused =
        member.agree(secret(group.at("hostseckey")), wrong, sized<32>(group.at("auxRand")));
    REQUIRE(std::holds_alternative<Failure>(refused));
    REQUIRE(std::get<Failure>(refused).kind == Kind::Unknown);
    return std::optional(member.investigate(hex_bytes(test.at("cinvMsg"))));
  });
}

TEST_CASE("chilldkg: the coordinator's steps") {
  for_each_case("coordinator_step1", [](const json& group, const json& test) {
    return unless(dkg::Coordinator::begin(chosen(group.at("pmsg1Pool"), test.at("pmsg1Indices")),
                                          params_of(test.at("params"))),
                  [&test](const dkg::Coordinator::Begun& begun) {
                    CHECK(begun.message == hex_bytes(test.at("expectedCmsg1")));
                  });
  });
  for_each_case("coordinator_finalize", [](const json& group, const json& test) {
    const auto begun =
        dkg::Coordinator::begin(all_of(group.at("pmsgs1")), params_of(group.at("params")));
    REQUIRE(std::holds_alternative<dkg::Coordinator::Begun>(begun));
    const auto& made = std::get<dkg::Coordinator::Begun>(begun);
    REQUIRE(made.message == hex_bytes(group.at("cmsg1")));
    return unless(made.coordinator.finish(chosen(group.at("pmsg2Pool"), test.at("pmsg2Indices"))),
                  [&test](const dkg::Coordinator::Closed& closed) {
                    const json& expected = test.at("expectedOutput");
                    check_output(closed.finished.output, expected.at("dkgOutput"));
                    CHECK(closed.finished.recovery == hex_bytes(expected.at("recoveryData")));
                    CHECK(closed.message == hex_bytes(expected.at("cmsg2")));
                  });
  });
  for_each_case("coordinator_investigate", [](const json& group, const json& test) {
    return unless(
        dkg::Coordinator::investigate(all_of(group.at("pmsgs1")), params_of(group.at("params"))),
        [&test](const std::vector<Bytes>& messages) {
          CHECK(messages == all_of(test.at("expectedCinvMsgs")));
        });
  });
}

TEST_CASE("chilldkg: recovery") {
  for_each_case("recover", [](const json&, const json& test) {
    const json& key = test.at("hostseckey");
    const Bytes data = hex_bytes(test.at("recoveryData"));
    std::optional<Secret<32>> own;
    if (!key.is_null()) own.emplace(secret(key));
    return unless(dkg::recover(own ? &*own : nullptr, data), [&test](const dkg::Recovered& found) {
      const json& expected = test.at("expectedOutput");
      check_output(found.output, expected.at("dkgOutput"));
      CHECK(found.params == params_of(expected.at("params")));
    });
  });
}

}  // namespace
}  // namespace roulette::crypto::test
