// Each record gives the bytes that releases wrote, and both the judge's reader and the tailer get
// every field back from them.
#include <fstream>
#include <functional>

#include "chaos/engine/load/history_writer.h"
#include "chaos/judge/record_reader.h"
#include "chaos/record/event_lines.h"
#include "chaos/record/fault_line.h"
#include "chaos/record/field_writer.h"
#include "chaos/record/flat_fields.h"
#include "chaos/record/growing_file.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/observed_lines.h"
#include "chaos/record/payment_lines.h"
#include "chaos/record/record_writer.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/workload/payments/judge/payment_files.h"
#include "chaos/workload/signing/signing_lines.h"
#include "common/runtime/event_log.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::record {
namespace {

using runtime::test::TemporaryFolder;
using Lines = std::vector<std::string>;
using Write = std::string (*)(FieldList);

const std::string kHash(64, 'a');

std::string sorted(FieldList line) {
  return sorted_json({line});
}

std::string logged(FieldList line) {
  return event_fields(line).object();
}

struct BareRun : judge::RunRecords {
  judge::Events events;
  [[nodiscard]] const judge::Events& log() const override { return events; }
};

Lines tailed(const std::filesystem::path& path) {
  Lines lines;
  const auto take = [&](std::string_view line) { lines.emplace_back(line); };
  REQUIRE(GrowingFile(path).read_more(SIZE_MAX, take).ok());
  return lines;
}

// `strict` and `tolerant` are empty records. Each is read from `literal` and written again.
void check_lists(FieldList line, FieldList strict, FieldList tolerant, const std::string& literal,
                 Write write) {
  CHECK(write(line) == literal);
  const TemporaryFolder folder;
  std::ofstream(folder / "a.ndjson") << header_line({"", "test"}) << "\n" << literal << "\n";
  BareRun run;
  std::string again;
  judge::read_records(folder.path(), "a.ndjson", "test", run, [&](FieldReader& fields) {
    strict(fields);
    again = write(strict);
  });
  CHECK(run.source(0).complete());
  CHECK(again == literal);
  LineParser parser;
  FieldReader fields = parser.parse(tailed(folder / "a.ndjson").at(1));
  tolerant(fields);
  CHECK(write(tolerant) == literal);
}

template <class Record>
void round_trips(Record line, const std::string& literal, Write write = sorted) {
  check_lists(line, Record{}, Record{}, literal, write);
}

template <class Record>
std::string defect_in(std::string_view text) {
  LineParser parser;
  FieldReader fields = parser.parse(text);
  static_cast<void>(fields.read<Record>());
  return fields.defect();
}

TEST_CASE("each line of the history round-trips") {
  round_trips(KeyLine{1, "k", -1, "j"}, R"({"client":-1,"key":"k","replaces":"j","t_us":1})");
  round_trips(InvokeLine{1, 2, 3, "k", "service", "retry", 4},
              R"({"attempt":4,"coordinator":"service","intended_us":3,"intent":"retry",)"
              R"("key":"k","op":1,"t_us":2})");
  round_trips(RequestEnd{1, 2}, R"({"op":1,"t_us":2})");
  round_trips(AnswerLine{409, "i", "s", "p", "refused"},
              R"({"id":"i","problem":"p","state":"s","status":409,"told":"refused"})");
  round_trips(NoAnswerLine{"e", true}, R"({"error":"e","not_sent":true})");
  round_trips(LateTurnsLine{1, 2, 3, "c"}, R"({"cause":"c","longest_us":2,"t_us":1,"turns":3})");
  round_trips(SkippedLine{1, 2, 3, 4},
              R"({"first_intended_us":3,"last_intended_us":4,"t_us":1,"turns":2})");
  round_trips(HistoryEndLine{1, 2, 3}, R"({"keys":2,"ops":3,"t_us":1})");
}

TEST_CASE("each payload and result of a workload round-trips") {
  using workload::signing::SigningPayload;
  using workload::signing::SigningResult;
  round_trips(PaymentClient{"n", "c", kHash},
              R"({"cluster_id":"c","name":"n","public_key":")" + kHash + R"("})");
  round_trips(PaymentPayload{"a", "b", 3}, R"({"account":"a","address":"b","amount_sat":3})");
  round_trips(PaymentResult{"t"}, R"({"txid":"t"})");
  round_trips(SigningPayload{kHash, "first", 3, "p"},
              R"({"digest":")" + kHash + R"(","preimage":"p","purpose":"first","slot":3})");
  round_trips(
      SigningResult{kHash + kHash, "u", "ab,cd"},
      R"({"commitments":"ab,cd","signature":")" + kHash + kHash + R"(","undecodable":"u"})");

  const FlatFields payload = flatten(SigningPayload{"d", "", 3, "p"});
  CHECK(payload == FlatFields{{"digest", "d"}, {"preimage", "p"}, {"slot", 3}});
  CHECK(flatten(unflatten<SigningPayload>(payload)) == payload);
  const FlatFields result = flatten(SigningResult{.signature = "s", .undecodable = ""});
  CHECK(result == FlatFields{{"signature", "s"}, {"undecodable", ""}});
  CHECK(flatten(unflatten<SigningResult>(result)) == result);
}

TEST_CASE("the load's history has these lines, byte for byte") {
  const TemporaryFolder folder;
  engine::HistoryWriter history;
  REQUIRE(history.create(folder / "h", {{"name", "n"}}).ok());
  const workload::Operation operation{"k", {{"address", "b"}, {"slot", 7}}};
  history.key(Instant{1}, operation, 0, "");
  for (int i = 0; i < 3; ++i)
    static_cast<void>(history.invoke(Instant{3}, {"k", "s", "new", 1, Instant{2}}, {{"a", 7}}));
  history.outcome(
      Instant{4}, 1,
      workload::Answer{workload::ReplyOutcome::Accepted, 202, "i", "", "", {{"txid", ""}}});
  history.outcome(Instant{5}, 2, not_sent_error("refused"));
  history.late(Instant{6}, {2, Duration{9}, true});
  history.end(Instant{7});
  const auto invoke = [](const std::string& op) {
    return R"({"a":7,"attempt":1,"coordinator":"s","intended_us":2,"intent":"new","key":"k",)"
           R"("op":)" +
           op + R"(,"t_us":3,"type":"invoke"})";
  };
  const std::string answer = R"({"id":"i","op":1,"problem":"","state":"","status":202,"t_us":4,)"
                             R"("told":"accepted","txid":"","type":"answer"})";
  const std::string open = R"({"error":"the run ended before an answer came","not_sent":false,)"
                           R"("op":3,"t_us":7,"type":"no_answer"})";
  CHECK(tailed(folder / "h") ==
        Lines{R"({"format":"roulette-history","version":2})", R"({"name":"n","type":"client"})",
              R"({"address":"b","client":0,"key":"k","slot":7,"t_us":1,"type":"key"})", invoke("1"),
              invoke("2"), invoke("3"), answer,
              R"({"error":"not sent: refused","not_sent":true,"op":2,"t_us":5,"type":"no_answer"})",
              R"({"cause":"in-flight","longest_us":9,"t_us":6,"turns":2,"type":"behind"})", open,
              R"({"keys":1,"ops":3,"t_us":7,"type":"end"})"});
}

TEST_CASE("an error's text says that nothing was sent only in a record without the field") {
  CHECK(NoAnswerLine{"not sent: refused"}.nothing_was_sent());
  CHECK_FALSE(NoAnswerLine{"step 2: not sent: refused"}.nothing_was_sent());
  CHECK_FALSE(NoAnswerLine{"not sent: refused", false}.nothing_was_sent());
  CHECK(NoAnswerLine{"refused", true}.nothing_was_sent());
}

TEST_CASE("a process is halted if its stored `why` is a signal, an exit or a hold at a point") {
  for (const char* why : {"SIGKILL", "SIGTERM", "SIGSTOP", "exited", "stands still at a.point"})
    CHECK(UpDownEvent{"n", why}.halted());
  for (const char* why : {"", "its peer exited", "its peer stands still", "no SIGHUP yet"})
    CHECK_FALSE(UpDownEvent{"n", why}.halted());
}

FaultLine fault_that_did_not_fire() {
  FaultLine line;
  line.fault_id = 1;
  line.rule = 2;
  line.occurrence = 3;
  line.role = "r";
  line.point = "p";
  line.victim = "v";
  line.signal = "s";
  line.recover = "none";
  line.trigger = "t";
  line.why_not = "w";
  return line;
}

TEST_CASE("the line of a fault that did not fire has nulls") {
  FaultLine line = fault_that_did_not_fire();
  round_trips(line, R"({"fault_id":1,"fired":false,"hit":null,"occurrence":3,"over_budget":false,)"
                    R"("pid":null,"point":"p","proof":null,"proven":false,"ready_us":null,)"
                    R"("recover":"none","restarted_us":null,"role":"r","rule":2,"signal":"s",)"
                    R"("trigger":"t","trigger_process":null,"victim":"v","why_not":"w"})");
  line.had_turn = false;
  line.sender_relation = "unknown";
  line.has_proof = true;
  line.token_back_us = 5;
  for (const char* part : {R"("due_us":null)", R"("had_turn":false)", R"("passed_us":null)",
                           R"("sender":"")", R"("token_calls":null)", R"("wtermsig":null)"})
    CHECK_THAT(sorted(line), Catch::Contains(part));
}

FaultLine fault_with_every_field() {
  FaultLine line = fault_that_did_not_fire();
  static_cast<FaultFacts&>(line) = {.parameters = {{"for_ms", 4}},
                                    .send_result = 5,
                                    .sent_us = 6,
                                    .wtermsig = 7,
                                    .exit_code = 8,
                                    .reaped_us = 9,
                                    .restarted_us = 10,
                                    .ready_us = 11,
                                    .stopped = true,
                                    .continued = true,
                                    .shutdown_started = true,
                                    .escalated = true,
                                    .token_calls = 12,
                                    .token_back_us = 13,
                                    .dropped = power::PowerLoss{14, 15, 16, 17, 18, "d"},
                                    .seen = {{{"c", -19}}, {{"b", "x"}}, {{"a", {"y"}}}}};
  line.trigger_process = "tp";
  line.stays_away = "sa";
  line.sender = "se";
  line.sender_relation = "victim";
  line.probe = "pr";
  line.fired = line.proven = line.has_hit = line.has_proof = line.over_budget = true;
  line.had_turn = true;
  line.hit_sequence = 20;
  line.hit_us = 21;
  line.hit_occurrence = 22;
  line.pid = 23;
  line.anchor_us = 24;
  line.due_us = 25;
  line.passed_us = 26;
  return line;
}

TEST_CASE("the line of a fault with every field round-trips") {
  round_trips(
      fault_with_every_field(),
      R"({"anchor_us":24,"due_us":25,"fault_id":1,"fired":true,"had_turn":true,)"
      R"("hit":{"occurrence":22,"sequence":20,"t_us":21},"occurrence":3,"over_budget":true,)"
      R"("parameters":{"for_ms":4},"passed_us":26,"pid":23,"point":"p","probe":"pr",)"
      R"("proof":{"continued":true,"doubt":"d","dropped":{"bytes":16,"files":14,"writes":15},)"
      R"("escalated":true,"exit_code":8,"reaped_us":9,"seen":{"a":["y"],"b":"x","c":-19},)"
      R"("send_result":5,"sent_us":6,"shutdown_started":true,"stopped":true,"syncs_seen":18,)"
      R"("token_back_us":13,"token_calls":12,"writes_seen":17,"wtermsig":7},"proven":true,)"
      R"("ready_us":11,"recover":"none","restarted_us":10,"role":"r","rule":2,"sender":"se",)"
      R"("sender_relation":"victim","signal":"s","stays_away":"sa","trigger":"t",)"
      R"("trigger_process":"tp","victim":"v","why_not":"w"})");
}

TEST_CASE("each line of the taps and the parts round-trips") {
  round_trips(StateLineHead{"k", 1}, R"({"record":"k","t_us":1})");
  round_trips(StateEndLine{1}, R"({"records":1})");
  round_trips(TapMessage{"t", "m", true, "held", 200, 2, 0, kHash, "s", {"00"}, true, true},
              R"({"answer":true,"bytes":2,"failed":true,"fate":"held","method":"m","sender":"s",)"
              R"("status":200,"tap":"t","transactions":["00"],"transactions_omitted":true,)"
              R"("txid":")" +
                  kHash + R"("})");
  TapMessage replaced{"t", "m", false, "replaced", 0, 2, 0, ""};
  replaced.error = "e";
  round_trips(replaced, R"({"answer":false,"bytes":2,"error":"e","fate":"replaced","method":"m",)"
                        R"("status":0,"tap":"t"})");
  const auto part_line_is = [](std::string_view kind, const std::string& literal) {
    check_lists(PartLine{kind, "p", 1, "at", "s", 2, 3, 4}, PartLine{kind}, PartLine{kind}, literal,
                sorted);
  };
  part_line_is("call", R"({"fault_id":1,"part":"p","point":"at","sequence":2,"subject":"s"})");
  part_line_is("copied", R"({"bytes":4,"files":3,"part":"p"})");
  part_line_is("wiped", R"({"bytes":4,"fault_id":1,"files":3,"part":"p"})");
}

TEST_CASE("a file in state/ has these lines, byte for byte") {
  const TemporaryFolder folder;
  RecordWriter taps;
  REQUIRE(taps.create(folder.path(), kTapsRecord).ok());
  write_tap_message(taps, {"t", "m", false, "passed", 0, 2, 3, "", "s"});
  REQUIRE(taps.end(4).ok());
  const std::string message = R"({"answer":false,"bytes":2,"fate":"passed","method":"m",)"
                              R"("record":"message","status":0,"t_us":3,"tap":"t"})";
  CHECK(tailed(folder / "state/taps.ndjson") == Lines{R"({"format":"roulette-taps","version":1})",
                                                      message,
                                                      R"({"record":"end","records":1,"t_us":4})"});
}

TEST_CASE("each line of the payment workload's own files round-trips") {
  namespace payments = workload::payments;
  round_trips(payments::ChainPointLine{kHash, 1}, R"({"hash":")" + kHash + R"(","height":1})");
  round_trips(payments::BlockLine{"00ff"}, R"({"hex":"00ff"})");
  round_trips(payments::UnminedLine{kHash}, R"({"txid":")" + kHash + R"("})");
  round_trips(payments::HoldLine{1, 2, 3, 4},
              R"({"from_height":3,"from_us":1,"until_height":4,"until_us":2})");
  round_trips(payments::PaymentStatusLine{"k", "paid"}, R"({"key":"k","told":"paid"})");
}

TEST_CASE("each observed line round-trips") {
  round_trips(ObservedMessage{"t", "l", 1, true, {"n"}, {"a"}, "s", "r", true, "x", true},
              R"({"aliases":["a"],"answer":true,"broadcasts":true,"client":true,"link":1,)"
              R"("location":"l","names":["n"],"receiver":"r","sender":"s","tap":"t","txid":"x"})");
  round_trips(ObservedCall{"p", "fsync", 1, {"f"}},
              R"({"call":"fsync","part":"p","paths":["f"],"thread":1})");
  round_trips(ObservedCall{"p", "send", 1, {}, 2, {3, 2}, true, true, true, "r", 4},
              R"({"call":"send","client":true,"part":"p","port":2,"ports":[3,2],"received":4,)"
              R"("receiver":"r","serves":true,"tapped":true,"thread":1})");
  round_trips(ObservedPeriod{1, 2, 3, 4},
              R"({"absent_us":3,"answered_us":2,"from_us":1,"seen_us":4})");
  round_trips(NotInterceptedLine{"p", "w"}, R"({"part":"p","why":"w"})");
  round_trips(BlindSpotLine{"t"}, R"({"text":"t"})");
}

TEST_CASE("each event of the tool round-trips, in the order of its fields") {
  round_trips(SpawnedEvent{"n", 1}, R"({"name":"n","pid":1})", logged);
  round_trips(UpDownEvent{"n", "w"}, R"({"name":"n","why":"w"})", logged);
  round_trips(ExitedEvent{"n", 1, -1, 9, false, 2, power::PowerLoss{3, 4, 5, 6, 7, "d"}},
              R"({"name":"n","pid":1,"code":-1,"signal":9,"asked":false,"cpu_us":2,)"
              R"("dropped":{"files":3,"writes":4,"bytes":5},"writes_seen":6,"syncs_seen":7,)"
              R"("doubt":"d"})",
              logged);
  round_trips(TrafficEvent{"n", "p", 1, 2}, R"({"name":"n","peer":"p","messages":1,"bytes":2})",
              logged);
  round_trips(PhaseEvent{.name = "drain"}, R"({"name":"drain"})", logged);
  round_trips(PhaseEvent{UINT64_MAX, 1, "setup", {{2, 3}, {4, 5}}},
              R"({"seed":18446744073709551615,"duration_s":1,"name":"setup",)"
              R"("machine_paused":[{"from_us":2,"to_us":3},{"from_us":4,"to_us":5}]})",
              logged);
  round_trips(FaultEvent{1, "n", "p", "m"}, R"({"fault_id":1,"name":"n","point":"p","moment":"m"})",
              logged);
  round_trips(HealthEvent{"s", "w", 2, 3, {{"a", "b"}}},
              R"({"state":"s","why":"w","threshold":2,"signers":3,"unusable":{"a":"b"}})", logged);
  round_trips(NotStartedEvent{"w"}, R"({"why":"w"})", logged);
  round_trips(AlarmEvent{"k", "w"}, R"({"kind":"k","why":"w"})", logged);
}

TEST_CASE("an event log writes exactly the header and the prefix that are defined for it") {
  const TemporaryFolder folder;
  const auto log = runtime::EventLog::open(folder / "log", {Role::Tool, 0}, {});
  REQUIRE(log.ok());
  (*log)->write("ready");
  const Lines lines = tailed(folder / "log");
  CHECK(lines.at(0) == header_line(kEventsRecord));
  LineParser parser;
  round_trips(parser.parse(lines.at(1)).read<EventPrefix>(), lines.at(1), logged);
}

TEST_CASE("a text is escaped as earlier releases escaped it") {
  const std::string_view text = "\"\\\n\x01\x7f\xc3\xa4\xe2\x82!";
  CHECK(sorted(BlindSpotLine{text}) ==
        "{\"text\":\"\\\"\\\\\\n\\u0001\x7f\xc3\xa4\xef\xbf\xbd!\"}");
  CHECK(logged(BlindSpotLine{text}) ==
        "{\"text\":\"\\\"\\\\\\u000a\\u0001\\u007f\xc3\xa4\\ufffd\\ufffd!\"}");
  CHECK(sorted(BlindSpotLine{R"("\)"}) == R"({"text":"\"\\"})");
}

TEST_CASE("the first field of a list that breaks its rule is the line's defect") {
  CHECK(defect_in<RequestEnd>("[1,2]") == "field 'op' is missing");
  CHECK(defect_in<RequestEnd>(R"({"t_us":"","op":null})") == "field 'op' is missing");
  CHECK(defect_in<RequestEnd>(R"({"op":9223372036854775808})") == "field 'op' is negative");
  CHECK(defect_in<RequestEnd>(R"({"op":1,"t_us":1.0})") == "field 't_us' is not an integer");
  CHECK(defect_in<SkippedLine>(R"({"turns":1,"first_intended_us":-1})") ==
        "field 'first_intended_us' is negative");
  CHECK(defect_in<PaymentResult>(R"({"txid":1})") == "field 'txid' is not a text");
  using workload::payments::UnminedLine;
  CHECK(defect_in<UnminedLine>(R"({"txid":"AA"})") == "field 'txid' is not lower-case hex");
  CHECK(defect_in<UnminedLine>(R"({"txid":""})") == "field 'txid' is not 32 bytes of hex");
  CHECK(defect_in<workload::signing::SigningResult>(R"({"signature":""})").empty());
  CHECK(defect_in<PhaseEvent>(R"({"name":"","seed":"x"})").empty());
  CHECK(defect_in<PhaseEvent>(R"({"name":"","machine_paused":[1]})") ==
        "field 'machine_paused' holds something else than objects");
}

using Refuses = std::function<bool(const std::string& object)>;

// Adds the path of each field that may be null to `lenient`: to its first text if the field's type
// is checked, and otherwise to its second.
void add_lenient_fields(const scratch::JsonValue& object, const std::string& prefix,
                        const Refuses& refuses, Lines& lenient) {
  for (const scratch::JsonValue* member : object.members()) {
    const std::string name(member->name);
    const Refuses refuses_value = [&](const std::string& value) {
      std::string text = object.canonical();
      text.pop_back();  // of two members with one name, the last counts
      return refuses(text.append(",\"").append(name).append("\":").append(value).append("}"));
    };
    if (!refuses_value("null")) {
      std::string& list = lenient.at(refuses_value("1.5") ? 0 : 1);
      list.append(list.empty() ? "" : " ").append(prefix).append(name);
    } else {
      CHECK(refuses_value("1.5"));
    }
    if (member->kind == scratch::JsonValue::Kind::Object)
      add_lenient_fields(*member, prefix + name + ".", refuses_value, lenient);
  }
}

// The optional fields of `line`, and its unchecked ones. All others are required.
template <class Record>
Lines lenient_fields(Record line, const Record& empty = {}) {
  const Refuses refuses = [&](const std::string& text) {
    LineParser parser;
    FieldReader fields = parser.parse(text);
    Record(empty).fields(fields);
    return !fields.good();
  };
  const std::string intact = sorted(line);
  REQUIRE_FALSE(refuses(intact));
  LineParser parser;
  Lines lenient(2);
  add_lenient_fields(parser.parse(intact).raw(), "", refuses, lenient);
  return lenient;
}

const Lines kAllRequired(2);

TEST_CASE("the judge requires every field of the history but these") {
  using workload::signing::SigningPayload;
  using workload::signing::SigningResult;
  CHECK(lenient_fields(KeyLine{.replaces = "j"}) == Lines{"replaces", "client"});
  CHECK(lenient_fields(InvokeLine{}) == Lines{"", "attempt"});
  CHECK(lenient_fields(RequestEnd{}) == kAllRequired);
  CHECK(lenient_fields(AnswerLine{}) == Lines{"id problem state told", ""});
  CHECK(lenient_fields(NoAnswerLine{"e", true}) == Lines{"error not_sent", ""});
  CHECK(lenient_fields(LateTurnsLine{}) == kAllRequired);
  CHECK(lenient_fields(SkippedLine{}) == Lines{"", "t_us"});
  CHECK(lenient_fields(HistoryEndLine{}) == Lines{"", "t_us"});
  CHECK(lenient_fields(PaymentClient{"n", "c", kHash}) == kAllRequired);
  CHECK(lenient_fields(PaymentPayload{"a", "b", 3}) == kAllRequired);
  CHECK(lenient_fields(PaymentResult{}) == Lines{"txid", ""});
  CHECK(lenient_fields(SigningPayload{kHash, "first", 3, "p"}) == Lines{"purpose slot", ""});
  CHECK(lenient_fields(SigningResult{kHash + kHash, "u", "ab"}) ==
        Lines{"commitments signature undecodable", ""});
}

TEST_CASE("the judge requires every field of a fault but these") {
  const Lines lenient = lenient_fields(fault_with_every_field());
  CHECK(lenient.at(0) ==
        "hit hit.sequence over_budget parameters probe proof proof.continued proof.dropped "
        "proof.escalated proof.exit_code proof.reaped_us proof.seen proof.shutdown_started "
        "proof.stopped proof.token_back_us proof.token_calls proof.wtermsig ready_us restarted_us "
        "sender sender_relation stays_away trigger_process why_not");
  CHECK(lenient.at(1) == "anchor_us due_us had_turn hit.occurrence hit.t_us passed_us pid trigger");
}

TEST_CASE("the judge requires every field of the tool's events but these") {
  CHECK(lenient_fields(EventPrefix{}) == Lines{"wall_us", ""});
  CHECK(lenient_fields(SpawnedEvent{}) == Lines{"", "pid"});
  CHECK(lenient_fields(UpDownEvent{}) == kAllRequired);
  CHECK(lenient_fields(ExitedEvent{.cpu_us = 1, .dropped = power::PowerLoss{}}) ==
        Lines{"cpu_us dropped", "pid"});
  CHECK(lenient_fields(TrafficEvent{}) == kAllRequired);
  CHECK(lenient_fields(MachinePause{}) == kAllRequired);
  CHECK(lenient_fields(PhaseEvent{1, 2, "setup", {{3, 4}}}) ==
        Lines{"machine_paused", "duration_s seed"});
  CHECK(lenient_fields(FaultEvent{}) == Lines{"", "point"});
}

TEST_CASE("the judge requires every field of the files in state/ but these") {
  namespace payments = workload::payments;
  CHECK(lenient_fields(StateLineHead{}) == kAllRequired);
  CHECK(lenient_fields(StateEndLine{}) == kAllRequired);
  const TapMessage held{"t", "m", true, "held", 200, 2, 0, kHash, "s", {"00"}, true, true};
  CHECK(lenient_fields(held) == Lines{"transactions transactions_omitted txid", "failed sender"});
  CHECK(lenient_fields(PartLine{"call"}, PartLine{"call"}) == Lines{"", "subject"});
  CHECK(lenient_fields(PartLine{"wiped"}, PartLine{"wiped"}) == Lines{"", "bytes"});
  CHECK(lenient_fields(payments::ChainPointLine{kHash}) == kAllRequired);
  CHECK(lenient_fields(payments::BlockLine{}) == kAllRequired);
  CHECK(lenient_fields(payments::UnminedLine{kHash}) == kAllRequired);
  CHECK(lenient_fields(payments::HoldLine{}) == kAllRequired);
  CHECK(lenient_fields(payments::PaymentStatusLine{}) == kAllRequired);
}

TEST_CASE("a tolerant reader gets the intact fields of a defective line") {
  LineParser parser;
  FieldReader fields = parser.parse(
      R"({"seed":-1,"name":"a\"b","machine_paused":[{"from_us":1,"to_us":2},{"from_us":3}]})");
  CHECK(logged(fields.read<PhaseEvent>()) ==
        R"({"name":"a\"b","machine_paused":[{"from_us":1,"to_us":2}]})");
  CHECK_FALSE(fields.good());
  for (const char* torn : {"", R"({"name":"a")"})
    CHECK(parser.parse(torn).read<PhaseEvent>().name.empty());
}

TEST_CASE("a reader that asks for some members checks no others") {
  LineParser parser;
  FieldReader fields = parser.parse(R"({"key":"k","replaces":1})");
  KeyLine line;
  fields.read_only(line, line.key);
  CHECK(line.key == "k");
  CHECK(fields.good());
  fields.read_only(line, line.replaces, line.t_us);
  CHECK(fields.defect() == "field 'replaces' is not a text");
}

}  // namespace
}  // namespace roulette::chaos::record
