// Which members took part in which signature: the ids in messages, and how the run links them.
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/message_ids.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/round_points.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/tap/session_watch.h"
#include "chaos/targets/system/session_log.h"
#include "common/base/base64.h"
#include "common/base/strings.h"

namespace {

using namespace roulette;
using namespace roulette::chaos;

constexpr char kGroupFile[] = R"(
parts:
  a: {command: [a], ready: {tcp: "127.0.0.1:7001"}}
  b: {command: [b], ready: {tcp: "127.0.0.1:7002"}}
  c: {command: [c], ready: {tcp: "127.0.0.1:7003"}}
  gateway: {command: [g], ready: {tcp: "127.0.0.1:7000"}}
taps: {to: {to: members}}
signing:
  scheme: ecdsa-secp256k1
  test_key: "0279be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798"
  quorum: {parts: [a, b, c], threshold: 2, nonce_field: point}
  request: {url: "http://127.0.0.1:7000/sign", body: {digest: "{digest_hex}"}}
)";

constexpr char kBrokerTaps[] = R"({bus: {to: "127.0.0.1:4222", each_member: true}})";

Result<experiment::Experiment> read_group(const std::string& more, const std::string& taps) {
  const std::string usual = "{to: {to: members}}";
  std::string text = kGroupFile + more;
  if (!taps.empty()) text.replace(text.find(usual), usual.size(), taps);
  return experiment::parse_experiment_input(text, "group.yaml");
}

experiment::Experiment group_with(const std::string& more, const std::string& taps = "") {
  const auto read = read_group(more, taps);
  INFO((read ? "" : read.error().message));
  REQUIRE(read);
  return *read;
}

std::vector<MessageId> ids_found_in(const std::string& bytes) {
  std::vector<MessageId> out;
  add_ids_in(bytes, out);
  return out;
}

// A gateway that calls its members over HTTP. Only the second round has the digest.
struct TappedGroup {
  const experiment::Experiment file = group_with("");
  targets::SessionLog log{*file.system};
  tap::SessionWatch watch{"point"};
  tap::UnansweredCalls calls;
  std::int64_t now_us = 0;

  static std::string digest(char number) { return std::string(63, 'd') + number; }

  void pass(const std::string& member, const std::string& round, bool answer,
            const std::string& payload) {
    record::TapMessage message{"to-" + member, round, answer, "passed", 0, 0, now_us += 1000, ""};
    tap::MessageNames names{{round}, round};
    watch.describe(message, names, payload, calls, !answer);
    log.note_message(message);
  }
  void call(const std::string& member, const std::string& round, const std::string& request,
            const std::string& answer = "{}") {
    pass(member, round, false, request);
    pass(member, round, true, answer);
  }
  void commit(char number, const std::string& member, const std::string& point) {
    call(member, "commit", body(number, ""), R"({"point": ")" + point + "\"}");
  }
  static std::string body(char number, const std::string& more) {
    return R"({"key": "0123456789abcdef0000", "session": "session-0000-0000-000)" +
           std::string(1, number) + "\"" + more + "}";
  }
  void sign(char number, const std::vector<std::string>& members) {
    const std::string key(1, number);
    log.note_request(key, {digest(number)});
    for (const std::string& member : members) commit(number, member, member + key);
    for (const std::string& member : members)
      call(member, "share", body(number, R"(, "digest": ")" + digest(number) + "\""));
    log.note_outcome(key, {});
    call("c", "health", "");
  }
  [[nodiscard]] std::string table() const {
    return joined(log.lines(), "; ", [](const record::SessionLine& line) {
      return line.key + line.member + ":" + joined(line.rounds, ",") +
             (line.nonces.empty() ? "" : "+nonce") + (line.by_time ? "?" : "");
    });
  }
};

}  // namespace

TEST_CASE("a digest is the same id in hex, in base64, in a path and in a binary field") {
  const std::string hex = "00fb9e7cfffe0f1a2b3c4d5e6f708192a3b4c5d6e7f8091a2b3c4d5e6f708190";
  const Bytes bytes = from_hex(hex).value();
  const std::string raw(bytes.begin(), bytes.end());
  const MessageId wanted = ids_found_in(hex).at(0);
  for (const std::string& message :
       {R"({"d":"0x)" + hex + "\"}", R"({"d":")" + encode_base64(bytes) + "\"}",
        "POST /v1/sign/" + hex + "/share", "sign." + hex + ".reply", "\x12\x20" + raw,
        "\xc4\x20" + raw, hex + hex}) {
    INFO(message);
    CHECK(std::ranges::count(ids_found_in(message), wanted) == 1);
  }
  CHECK(ids_found_in(R"({"error": "quorum_is_unavailable", "n": 123456})").empty());
}

TEST_CASE("a random id without a digit is told from a word of the protocol") {
  CHECK(ids_found_in(R"({"session":"abcdefghijklmnopqrstuw=="})").size() == 1);
  CHECK(ids_found_in("kQzXbTWmaRcYpLvNdEhsUw").size() == 1);
  CHECK(ids_found_in("kQzXbTWmaRcYpLvNdEhsUw==") == ids_found_in("kQzXbTWmaRcYpLvNdEhsUw"));
  CHECK(ids_found_in("SignRoundOneRequest QUORUM_IS_UNAVAILABLE ?transaction_reference=").empty());
}

TEST_CASE("a JSON member is found at any depth, whatever its type") {
  CHECK(json_member_text(R"({"a": {"r" : ["1", "2"], "s": 3}})", "r") == R"(["1", "2"])");
  CHECK(json_member_text(R"({"kind": "r", "r": "5"})", "r") == R"("5")");
  CHECK(json_member_text(R"({"r": null})", "r").empty());
  CHECK(json_member_text(R"({"r": "", "a": {"r": []}})", "r").empty());
  CHECK(json_member_text(R"({"r": "", "a": {"r": "5"}})", "r") == R"("5")");
  CHECK(json_member_text(R"({"r")", "r").empty());
}

TEST_CASE("a session has the rounds before its digest, and no health check") {
  TappedGroup group;
  group.sign('1', {"a", "b"});
  group.sign('2', {"b", "c"});
  CHECK(group.table() ==
        "1a:commit,share+nonce; 1b:commit,share+nonce; 2b:commit,share+nonce; "
        "2c:commit,share+nonce");
}

TEST_CASE("a session that ends before its digest is listed without an operation") {
  TappedGroup group;
  group.sign('1', {"a", "b"});
  group.sign('2', {"a", "b"});
  group.log.note_fault({group.now_us});
  group.commit('3', "c", "x");
  CHECK(group.table().ends_with("2b:commit,share+nonce; c:commit+nonce"));
}

TEST_CASE("a member that was not chosen has not used its nonce") {
  TappedGroup group;
  group.sign('1', {"a", "b"});
  group.commit('2', "c", "offered");
  group.sign('2', {"a", "b"});
  CHECK(group.table().ends_with("2c:commit"));
}

TEST_CASE("unreadable messages belong to the only request in flight") {
  TappedGroup group;
  group.log.note_request("1", {});
  group.call("a", "tls.data", "");
  group.log.note_request("2", {});
  group.call("b", "tls.data", "");
  CHECK(group.table() == "1a:tls.data?");
}

TEST_CASE("only the first message with an id is the start of a session") {
  tap::SessionWatch watch("");
  tap::UnansweredCalls calls;
  const auto starts_session = [&](const std::string& payload) {
    record::TapMessage message;
    tap::MessageNames names{{"round"}, "round"};
    watch.describe(message, names, payload, calls, false);
    return tap::any_name_matches(experiment::kSessionPoint, names.points);
  };
  CHECK_FALSE(starts_session("{}"));
  CHECK(starts_session(TappedGroup::body('1', "")));
  CHECK_FALSE(starts_session(TappedGroup::body('1', "")));
  CHECK(starts_session(TappedGroup::body('2', "")));
}

TEST_CASE("a threshold probe tries each member with dead and with silent peers by default") {
  const auto turns = [](const experiment::Experiment& file) {
    return joined(experiment::draw_schedule(file).instances, "; ", [](const auto& one) {
      return one.fault->name + " " + joined(one.victims, ",", &targets::Victim::name);
    });
  };
  const std::string probe = "faults: [{probe: threshold-enforced, trigger: {at_ms: 3000}";
  const experiment::Experiment strong = group_with(probe + "}]");
  CHECK(turns(strong) ==
        "SIGKILL b,c; SIGKILL c,a; SIGKILL a,b; SIGSTOP b,c; SIGSTOP c,a; SIGSTOP a,b");
  CHECK(experiment::parse_experiment_input(strong.text, "again.yaml")->text == strong.text);
  CHECK(turns(group_with(probe + ", each_member: false, signal: SIGSTOP}]")) == "SIGSTOP b,c");
}

TEST_CASE("a fault at a round of any member waits at the tap of each") {
  const auto kill = [](const std::string& trigger) {
    return "faults: [{target: member, signal: SIGKILL, trigger: {" + trigger + "}}]";
  };
  const auto points = [](const experiment::Experiment& file) {
    return joined(experiment::member_points(file, 0), ", ",
                  [](const auto& one) { return one.member + " at " + one.point; });
  };
  const experiment::Experiment called = group_with(kill("round: commit, occurrence: 3"));
  CHECK(points(called) ==
        "a at to-a.commit.request.before, b at to-b.commit.request.before, "
        "c at to-c.commit.request.before");
  const experiment::FaultInstance drawn = experiment::draw_schedule(called).instances.at(0);
  CHECK(experiment::is_found_late(drawn.victims.at(0).name));
  CHECK(drawn.occurrence == 3);
  CHECK(points(group_with(kill("round: sign.commit"), kBrokerTaps))
            .ends_with("c at bus-c.sign.commit.answer.before"));

  const auto untapped = read_group(kill("round: commit"), R"({first: {to: "127.0.0.1:7001"}})");
  REQUIRE_FALSE(untapped);
  CHECK_THAT(untapped.error().message, Catch::Contains("b has no tap of its own"));
}

TEST_CASE("the cut of a tap that each_member made counts against that member") {
  const auto members = [](const std::string& taps) {
    experiment::SystemPlan system = *group_with("", taps).system;
    system.cuts_taps = true;
    return json::parse(experiment::terms_json(system)).at("tap_members").dump();
  };
  CHECK(members(kBrokerTaps) == R"({"bus-a":"a","bus-b":"b","bus-c":"c"})");
  // Stored runs have these terms.
  CHECK(members(R"({bus-a: {to: "127.0.0.1:4222", from: [a]}})") == "{}");
}

TEST_CASE("a member's own id does not join the sessions in which it replies") {
  TappedGroup group;
  const std::string own_id = R"(, "boot": "boot-0000-0000-0001")";
  for (const char number : {'1', '2', '3'}) {
    const std::string digest = R"(, "digest": ")" + TappedGroup::digest(number) + "\"";
    group.log.note_request({number}, {TappedGroup::digest(number)});
    group.call("a", "start", TappedGroup::body(number, digest + (number == '2' ? own_id : "")));
    group.pass("b", "reply", true, TappedGroup::body(number, own_id + R"(, "point": "p")"));
    group.pass("b", "reply", true, TappedGroup::body(number, own_id));
    group.log.note_outcome({number}, {});
  }
  CHECK(group.table() ==
        "1a:start; 1b:reply+nonce; 2a:start; 2b:reply+nonce; 3a:start; 3b:reply+nonce");
}
