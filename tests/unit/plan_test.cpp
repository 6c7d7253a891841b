// Tests of chaos/experiment: YAML by the core schema, experiment files refused with their line,
// schedules by seed.
#include <catch2/catch.hpp>

#include "chaos/cluster/faults/token_failure.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/experiment/experiment.h"
#include "chaos/experiment/prng.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/variables.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/json/json.h"

using namespace roulette;
using namespace roulette::chaos::experiment;

namespace {

constexpr char kGood[] = R"(title: A test
description: Kills a signer.
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 7
    cluster: {signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 8, rate_per_s: 20, duration_s: 60, undisturbed_s: 8}
    faults:
      - target: {role: signer, mode: one}
        trigger: {point: signer.persist.signing_record.after, occurrence: 5}
        signal: SIGKILL
        recover: {how: restart, after_ms: 200}
      - target: {role: coordinator, mode: one}
        trigger: {every_ms: 4000, jitter_ms: 1000}
        signal: SIGKILL
    floor: {settled: 300, kills: 5, points: 2}
)";

std::string replaced(const std::string& from, const std::string& to) {
  std::string text = kGood;
  const auto at = text.find(from);
  REQUIRE(at != std::string::npos);
  return text.replace(at, from.size(), to);
}

// The message of the refusal, which must be the user's (64).
std::string refusal(const std::string& text) {
  const auto result = parse_experiment(text, "file.yaml");
  REQUIRE_FALSE(result.ok());
  CHECK(exit_code(result.error().kind) == 64);
  return result.error().message;
}

void check_refusal(const std::string& text, const std::string& place, const std::string& word) {
  const std::string message = refusal(text);
  INFO(message);
  CHECK(message.starts_with("file.yaml:" + place + ": "));
  CHECK(message.find(word) != std::string::npos);
}

}  // namespace

TEST_CASE("the example of the design parses into values", "[plan]") {
  const auto e = parse_experiment(kGood, "file.yaml");
  REQUIRE(e.ok());
  CHECK(chaos::cluster::cluster_plan(*e).signers == 5);
  CHECK(chaos::cluster::cluster_plan(*e).threshold == 3);
  CHECK(e->faults.size() == 2);
  CHECK(e->faults[0].line == 12);
  CHECK(std::get<PointTrigger>(e->faults[0].trigger).occurrence == 5);
  CHECK(e->floor.settled == 300);
  CHECK(e->require.size() == 15);
  CHECK(e->blast_radius ==
        decltype(e->blast_radius){
            {"signer", 2}, {"coordinator", 1}, {"ledger", 1}, {"etcd", 1}, {"bitcoind", 1}});
}

TEST_CASE("plain scalars resolve by YAML 1.2's core schema", "[plan]") {
  json tree;
  REQUIRE(parse_yaml(
              "a: no\nb: 'true'\nc: true\nd: 0x1f\ne: 1e3\nf: ~\ng: -7\nh: 1.5\ni: 012\nj: '5'\n",
              "y", tree)
              .ok());
  CHECK(tree["a"] == "no");
  CHECK(tree["b"] == "true");
  CHECK(tree["c"] == true);
  CHECK(tree["d"] == 31);
  CHECK(tree["e"] == 1000.0);
  CHECK(tree["f"].is_null());
  CHECK(tree["g"] == -7);
  CHECK(tree["h"] == 1.5);
  CHECK(tree["i"] == 12);
  CHECK(tree["j"] == "5");
}

TEST_CASE("a number is the decimal one that a person reads in it, in a file and in a variable",
          "[plan]") {
  json tree;
  REQUIRE(parse_yaml("a: 010\nb: 0050000\nc: -007\nd: +09\ne: 0o17\nf: 1_000\ng: 0\nh: 00\n"
                     "i: 99999999999999999999\n",
                     "y", tree)
              .ok());
  CHECK(tree["a"] == 10);
  CHECK(tree["b"] == 50'000);
  CHECK(tree["c"] == -7);
  CHECK(tree["d"] == 9);
  CHECK(tree["e"] == 15);
  CHECK(tree["f"] == "1_000");
  CHECK(tree["g"] == 0);
  CHECK(tree["h"] == 0);
  CHECK(tree["i"] == "99999999999999999999");
  const std::string uses =
      "configuration: {seconds: 060}\n" + replaced("duration_s: 60", "duration_s: \"${seconds}\"");
  CHECK(parse_experiment(uses, "f.yaml").value().workload.duration_s == 60);
  CHECK(parse_experiment(uses, "f.yaml", {{"seconds", "0100"}}).value().workload.duration_s == 100);
}

TEST_CASE("a file means the same however its lines end, or is refused with the line", "[plan]") {
  const auto with_ends = [](const std::string& end) {
    std::string text;
    for (const char c : std::string(kGood)) text += c == '\n' ? end : std::string(1, c);
    return text;
  };
  const auto hash = [](const std::string& text) {
    const auto read = parse_experiment(text, "f.yaml");
    INFO((read ? "" : read.error().message));
    REQUIRE(read.ok());
    return draw_schedule(*read).hash;
  };
  CHECK(hash(with_ends("\r\n")) == hash(kGood));
  CHECK(hash("\xef\xbb\xbf" + std::string(kGood)) == hash(kGood));
  CHECK(hash(with_ends("\n").substr(0, std::string(kGood).size() - 1)) == hash(kGood));
  check_refusal(with_ends("\r"), "1", "a carriage return without a line feed");
  // The key behind it once vanished into the comment, or out of it.
  check_refusal(replaced("    seed: 7\n", "    # chosen\r    seed: 7\n"), "8", "carriage return");
  for (const std::string separator : {"\xc2\x85", "\xe2\x80\xa8", "\xe2\x80\xa9"})
    check_refusal(replaced("    seed: 7\n", "    # chosen" + separator + "    seed: 7\n"), "8",
                  "a Unicode line separator");
  std::string utf16;
  for (const char c : std::string(kGood)) utf16 += std::string(1, c) + '\0';
  check_refusal(utf16, "1", "UTF-16");
}

TEST_CASE("a character that looks like another one is named where it changes the meaning",
          "[plan]") {
  check_refusal("\xc2\xa0seed: 7\n" + std::string(kGood), "1", "non-breaking space");
  check_refusal(replaced("seed: 7", "seed:\xc2\xa0" "7"), "8", "non-breaking space");
  check_refusal(replaced("seed: 7", "seed: \xc2\xa0" "7"), "8", "non-breaking space");
  check_refusal(replaced("    seed: 7\n", "\tseed: 7\n"), "8", "tab");
  check_refusal(replaced("SIGKILL", "\xe2\x80\x9cSIGKILL\xe2\x80\x9d"), "14",
                "typographic quote");
  check_refusal("```yaml\n" + std::string(kGood) + "```\n", "1", "Markdown code fence: remove it");
  // In free text it is what it is.
  const std::string title = "\xe2\x80\x9eTest\xe2\x80\x9c \xe2\x80\x93 10\xc2\xa0s";
  CHECK(parse_experiment(replaced("A test", title), "f.yaml").ok());
}

TEST_CASE("a slip of a newcomer is answered with what was likely meant", "[plan]") {
  check_refusal(replaced("occurrence: 5}", "occurrence: 5, after_ms: 200}"), "13",
                "unknown key 'after_ms' here: it belongs in `recover`");
  check_refusal(replaced("    seed: 7\n", "    seed: 7\n    duration_s: 60\n"), "9",
                "it belongs in `workload`");
  check_refusal("seed: 7\n" + std::string(kGood), "1", "it belongs in `extensions`");
  check_refusal(replaced("duration_s: 60", "duration: 60"), "10", "did you mean 'duration_s'?");
  check_refusal(replaced("clients: 8", "cleints: 8"), "10", "did you mean 'clients'?");
  check_refusal(replaced("clients: 8", "colour: 8"), "10", "valid keys here: clients");
  check_refusal(replaced("signal: SIGKILL", "signal: kill"), "14", "did you mean 'SIGKILL'?");
  check_refusal(replaced("duration_s: 60", "duration_s: 1_000"), "10", "write 1000, without");
  check_refusal(replaced("duration_s: 60", "duration_s: '60'"), "10", "write 60, without quotes");
  check_refusal(replaced("duration_s: 60", "duration_s: 60s"), "10", "use digits only");
  check_refusal(replaced("rate_per_s: 20", "rate_per_s: 1,000"), "10", "a comma ends a value");
  check_refusal(replaced("signers: 5", "client_signatures: yes, signers: 5"), "9",
                "write true or false");
  const std::string from_environment = "configuration:\n  seconds: {type: env, key: SECONDS}\n";
  const std::string remedy = "{type: env} is not supported: write the value itself";
  check_refusal(from_environment + kGood, "2", remedy);
  check_refusal(from_environment + replaced("duration_s: 60", "duration_s: \"${seconds}\""), "2",
                remedy);
}

TEST_CASE("a variable of the configuration has its value wherever the file uses it", "[plan]") {
  const std::string file =
      "configuration: {seconds: 60,  every: 4000}  # of the load\n" +
      replaced("every_ms: 4000", "every_ms: \"${every}\"");
  const std::string with_both = [&] {
    std::string text = file;
    const auto at = text.find("duration_s: 60");
    REQUIRE(at != std::string::npos);
    return text.replace(at, 14, "duration_s: \"${seconds}\"");
  }();
  const auto plain = parse_experiment(with_both, "f.yaml");
  REQUIRE(plain.ok());
  CHECK(plain->workload.duration_s == 60);
  CHECK(std::get<EveryTrigger>(plain->faults[1].trigger).every_ms == 4000);

  const auto longer = parse_experiment(with_both, "f.yaml", {{"seconds", "600"}});
  REQUIRE(longer.ok());
  CHECK(longer->workload.duration_s == 600);
  CHECK(std::get<EveryTrigger>(longer->faults[1].trigger).every_ms == 4000);
  // What a run folder keeps says what ran, without the command line.
  CHECK(longer->text.find("${") == std::string::npos);
  CHECK(longer->text.starts_with(
      "configuration: {seconds: 600,  every: 4000}  # of the load\n"));
  const auto again = parse_experiment(longer->text, "f.yaml");
  REQUIRE(again.ok());
  CHECK(again->workload.duration_s == 600);
  CHECK(again->text == longer->text);
}

TEST_CASE("an override changes its variable, and no other key of that name on its line", "[plan]") {
  const auto filled = write_out_variables(
      R"({"a":{"n":1,"m":2},"b":"n: 3","configuration":{"n":4,"m":5},"c":["${n}","${m}"]})", "f",
      {{"n", "600"}, {"m", "x"}});
  CHECK(filled.value() ==
        R"({"a":{"n":1,"m":2},"b":"n: 3","configuration":{"n":600,"m":x},"c":[600,x]})");
  const auto named_earlier = write_out_variables(
      R"({"t":"configuration","a":{"n":1},"configuration":{"n" : 4},"c":"${n}"})", "f",
      {{"n", "6"}});
  CHECK(named_earlier.value() ==
        R"({"t":"configuration","a":{"n":1},"configuration":{"n" : 6},"c":6})");
  CHECK_FALSE(
      write_out_variables("configuration:\n  n:\n    1\nc: \"${n}\"", "f", {{"n", "2"}}).ok());
}

TEST_CASE("a variable that is unknown, unused or no word is refused by name", "[plan]") {
  const std::string uses = replaced("every_ms: 4000", "every_ms: \"${every}\"");
  check_refusal(uses, "17", "'every' is not a variable");
  check_refusal("configuration: {every: [1]}\n" + uses, "1", "configuration/every");
  check_refusal("configuration: 7\n" + uses, "1", "{name: value, ...}");
  const std::string file = "configuration: {every: 4000, idle: 1}\n" + uses;
  const auto told = [&](const Variables& variables) {
    const auto result = parse_experiment(file, "f.yaml", variables);
    REQUIRE_FALSE(result.ok());
    CHECK(exit_code(result.error().kind) == 64);
    return result.error().message;
  };
  CHECK(told({{"evry", "1"}}) ==
        "f.yaml: no variable 'evry' in its configuration; it defines every, idle");
  CHECK(told({{"idle", "2"}}) == "f.yaml: nothing in the file uses the variable 'idle'");
  CHECK(told({{"every", "soon"}}).find("every_ms") != std::string::npos);
  for (const char* wrong : {"duration_s", "=1", "a b=1", "a=", "a=1}", "a=1\nb: 2", "a=${a}"}) {
    INFO(wrong);
    CHECK_FALSE(parse_variables({wrong}).ok());
  }
  CHECK_FALSE(parse_variables({"a=1", "a=2"}).ok());
  CHECK(parse_variables({"a=1", "b=x-2.5"}).value() == Variables{{"a", "1"}, {"b", "x-2.5"}});
}

TEST_CASE("a duplicate key is refused with its line", "[plan]") {
  check_refusal(replaced("    seed: 7\n", "    seed: 7\n    seed: 8\n"), "9", "occurs twice");
}

TEST_CASE("a control character is refused with its line", "[plan]") {
  check_refusal(replaced("    seed: 7\n", "    seed: \x1b[0m\n"), "8", "control character");
  // Found by fuzzing: without a byte order mark the parser takes this for UTF-32.
  check_refusal(std::string("\x01\0\0\0\0\0\0ee", 9), "1", "control character");
}

TEST_CASE("a byte that is no UTF-8 is refused with its line", "[plan]") {
  check_refusal(replaced("    seed: 7\n", "    seed: \xe9\n"), "8", "not valid UTF-8");
  check_refusal(replaced("    seed: 7\n", "    s\xc3\x28: 7\n"), "8", "not valid UTF-8");
}

TEST_CASE("an unknown key is refused with its line", "[plan]") {
  check_refusal(replaced("    seed: 7\n", "    sead: 7\n"), "8", "sead");
  check_refusal(
      replaced("mode: one}\n        trigger: {point", "mood: one}\n        trigger: {point"), "12",
      "mood");
}

TEST_CASE("a threshold above the number of signers is refused with its line", "[plan]") {
  check_refusal(replaced("threshold: 3", "threshold: 6"), "9", "more than the 5 signers");
}

TEST_CASE("quorums that need not meet are refused: 2t > n is required", "[plan]") {
  check_refusal(replaced("threshold: 3", "threshold: 2"), "9", "2t > n");
}

TEST_CASE("an unknown kill point is refused with its line", "[plan]") {
  check_refusal(replaced("signer.persist.signing_record.after", "signer.persist.nothing.after"),
                "13", "unknown point");
}

TEST_CASE("more victims than instances are refused with the line", "[plan]") {
  check_refusal(
      replaced("{role: coordinator, mode: one}", "{role: coordinator, mode: fixed, value: 3}"),
      "16", "3 victims");
  check_refusal(replaced("{role: signer, mode: one}", "{role: signer, index: [5]}"), "12",
                "no signer-5");
}

TEST_CASE("going over the blast radius must be declared", "[plan]") {
  check_refusal(replaced("{role: signer, mode: one}", "{role: signer, mode: fixed, value: 3}"),
                "12", "over_budget");
  const std::string declared =
      replaced("        signal: SIGKILL\n        recover: {how: restart, after_ms: 200}",
               "        signal: SIGKILL\n        over_budget: true");
  CHECK(parse_experiment(declared, "file.yaml").ok());
}

TEST_CASE("a wrong type, a missing key and two triggers at once name the place", "[plan]") {
  check_refusal(replaced("duration_s: 60", "duration_s: '60'"), "10", "60");
  check_refusal(replaced("duration_s: 60, ", ""), "10", "duration_s");
  check_refusal(replaced("every_ms: 4000", "at_ms: 1, every_ms: 4000"), "17", "exactly one");
}

TEST_CASE("a value that is not allowed is named with what is wanted instead", "[plan]") {
  check_refusal(replaced("duration_s: 60", "duration_s: 12.5"), "10",
                "'duration_s' cannot be 12.5: expected integer from 1 to 86400");
  check_refusal(replaced("signal: SIGKILL", "signal: SIGHUP"), "14", "SIGTERM");
  check_refusal(replaced("clients: 8", "clients: [8]"), "10", "'clients' has the wrong type");
  check_refusal("[1, 2]", "1", "the file has the wrong type: expected object");
}

TEST_CASE("only a signer that is ended may come back without its journal", "[plan]") {
  for (const std::string how : {"wiped", "rolled-back"}) {
    const std::string recover = "recover: {how: " + how + "}";
    const auto read =
        parse_experiment(replaced("recover: {how: restart, after_ms: 200}", recover), "f.yaml");
    REQUIRE(read.ok());
    CHECK(chaos::targets::takes_records(read->faults[0].recover.how));
    const std::string trigger = "        trigger: {every_ms: 4000, jitter_ms: 1000}\n";
    check_refusal(replaced(trigger, trigger + "        " + recover + "\n"), "16",
                  "only to a signer");
  }
}

TEST_CASE("one signer per run comes back renewed, by others that all come back", "[plan]") {
  const std::string renewed = "{how: renewed, after_ms: 200}";
  const auto with = [&](const std::string& from, const std::string& to) {
    std::string text = replaced("{how: restart, after_ms: 200}", renewed);
    const auto at = text.find(from);
    REQUIRE(at != std::string::npos);
    return text.replace(at, from.size(), to);
  };
  const auto read = parse_experiment(with(renewed, renewed), "f.yaml");
  REQUIRE(read.ok());
  CHECK(read->faults[0].recover.how == chaos::targets::RecoverHow::Renewed);
  const std::string last = "jitter_ms: 1000}\n        signal: SIGKILL\n";
  const auto refused = [&](const std::string& from, const std::string& to, const char* why) {
    const std::string message = refusal(with(from, to));
    INFO(message);
    CHECK(message.find(why) != std::string::npos);
  };
  refused("{point: signer.persist.signing_record.after, occurrence: 5}", "{every_ms: 4000}",
          "one signer per run");
  refused(last, last + "        recover: {how: none}\n", "does not restart");
  refused("signers: 5,", "scheme: frost-tr, signers: 5,", "requires scheme frost");
}

TEST_CASE("shares come back from backups where signers made their key, of any number", "[plan]") {
  const std::string restored = "{how: restored, after_ms: 200}";
  const auto with = [&](const std::string& keys, const std::string& last) {
    std::string text = replaced("{how: restart, after_ms: 200}", restored);
    text.replace(text.find("signers: 5,"), 11, keys + "signers: 5,");
    text.replace(text.find("role: coordinator"), 17, "role: signer");
    const std::string trigger = "jitter_ms: 1000}\n";
    return text.replace(text.find(trigger), trigger.size(),
                        trigger + "        recover: {how: " + last + "}\n");
  };
  const auto read = parse_experiment(with("keys: dkg, ", "restored"), "f.yaml");
  REQUIRE(read.ok());
  CHECK(read->faults[0].recover.how == chaos::targets::RecoverHow::Restored);
  check_refusal(with("", "restart"), "15", "set `cluster: {keys: dkg}`");
  for (const std::string other : {"wiped", "rolled-back", "renewed"}) {
    const std::string message = refusal(with("keys: dkg, ", other));
    INFO(message);
    CHECK(message.find("no signer in the same run can recover as `" + other + "`") !=
          std::string::npos);
  }
}

TEST_CASE("a wheel turns all through the load but its last eighth, 5 to 15 seconds", "[plan]") {
  for (const auto& [seconds, rest_ms] :
       {std::pair{"20", 5'000U}, {"80", 10'000U}, {"400", 15'000U}}) {
    std::string text = replaced("{every_ms: 4000, jitter_ms: 1000}",
                                "{roulette: {points: [\"coordinator.reply.*\"], every_ms: 200, "
                                "jitter_ms: 100}}");
    text.replace(text.find("duration_s: 60"), 14, std::string("duration_s: ") + seconds);
    const auto read = parse_experiment(text, "f.yaml");
    REQUIRE(read.ok());
    std::uint32_t last = 0;
    for (const FaultInstance& instance : draw_schedule(*read).instances) {
      if (instance.rule == 1) last = std::max(last, instance.at_ms.value_or(0));
    }
    const std::uint32_t end = read->workload.duration_s * 1000 - rest_ms;
    CHECK(last < end);
    CHECK(last + 400 >= end);
  }
}

TEST_CASE("a pause is continued and a kill is restarted, never the reverse", "[plan]") {
  check_refusal(replaced("recover: {how: restart, after_ms: 200}", "recover: {how: continue}"),
                "15", "is not recovered by `continue`");
}

TEST_CASE("a token fails only where a signer has one, and its signer goes on", "[plan]") {
  const std::string restart = "recover: {how: restart, after_ms: 200}";
  for (const auto& kind : chaos::fault::fault_table()) {
    if (!kind->applies_to(chaos::fault::FaultTarget::Token)) continue;
    const std::string name = kind->name;
    INFO(name);
    const auto with = [&](const std::string& cluster, const std::string& recover) {
      std::string text = replaced("signers: 5, threshold: 3", cluster);
      text.replace(text.find("SIGKILL"), 7, name);
      return text.replace(text.find(restart), restart.size(), recover);
    };
    const auto read = parse_experiment(
        with("scheme: hsm", "recover: {how: continue, after_ms: 200}"), "f.yaml");
    CHECK_FALSE(read.ok());  // one signer, and a blast radius of none
    const std::string sealed = "vault: token, signers: 5, threshold: 3";
    const auto fits = parse_experiment(with(sealed, "recover: {how: continue}"), "f.yaml");
    REQUIRE(fits.ok());
    CHECK(fits->faults[0].fault->name == name);
    CHECK(fits->faults[0].recover.how == chaos::targets::RecoverHow::Continue);
    CHECK(chaos::cluster::cluster_plan(*fits).faulty_tokens);
    CHECK(chaos::cluster::cluster_plan(*fits).token_timeout_ms == 5000);
    const auto patient = parse_experiment(
        with(sealed + ", token_patience_ms: 700", "recover: {how: continue}"), "f.yaml");
    REQUIRE(patient.ok());
    CHECK(chaos::cluster::cluster_plan(*patient).token_timeout_ms == 700);
    REQUIRE(chaos::cluster::token_fault(name) != nullptr);
    CHECK_FALSE(std::string(chaos::cluster::token_fault(name)->answer).empty());
    check_refusal(with("signers: 5, threshold: 3", "recover: {how: continue}"), "14",
                  "a signer with a token");
    check_refusal(with(sealed, restart), "15", "write `how: continue`");
  }
  const auto plain = parse_experiment(kGood, "f.yaml");
  REQUIRE(plain.ok());
  CHECK_FALSE(chaos::cluster::cluster_plan(*plain).faulty_tokens);
  check_refusal(replaced("threshold: 3,", "threshold: 3, token_patience_ms: 700,"), "9",
                "no signer of this cluster has a token");
}

TEST_CASE("whoever a power loss can strike is watched, and nobody else", "[plan]") {
  const auto read = [](const std::string& target) {
    std::string text = replaced("SIGKILL", "power-loss");
    const auto at = text.find("target: {role: signer");
    REQUIRE(at != std::string::npos);
    text.replace(at, text.find('}', at) + 1 - at, "target: {" + target + "}");
    const auto parsed = parse_experiment(text, "f.yaml");
    INFO((parsed.ok() ? "" : parsed.error().message));
    REQUIRE(parsed.ok());
    CHECK(parsed->faults[0].fault.text() == "power-loss");
    return chaos::cluster::cluster_plan(*parsed).lose_power;
  };
  CHECK(read("role: signer, index: [2]") == std::set<ProcessName>{{Role::Signer, 2}});
  CHECK(read("role: signer").size() == 5);  // the seed draws one of them
  const auto plain = parse_experiment(kGood, "f.yaml");
  REQUIRE(plain.ok());
  CHECK(chaos::cluster::cluster_plan(*plain).lose_power.empty());
  std::string paused = replaced("SIGKILL", "power-loss");
  check_refusal(paused.replace(paused.find("how: restart"), 12, "how: continue"), "15",
                "is not recovered by `continue`");
}

TEST_CASE("broken YAML is refused with its line", "[plan]") {
  check_refusal("title: [1, 2\ndescription: x\n", "2", "");
  check_refusal("", "1", "empty");
  CHECK(refusal("a: &x 1\nb: *x\n").find("aliases") != std::string::npos);
  // What YAML admits as a key but is no text; each once ended the tool with a segmentation fault.
  check_refusal("title: x\n? [a, b]\n: c\n", "2", "a key must be plain text");
  check_refusal("title: x\n? {a: b}\n: c\n", "2", "a key must be plain text");
  CHECK(refusal("? \n: c\n").find("a key must be plain text") != std::string::npos);
  CHECK(refusal(std::string(5000, '[') + "\n").starts_with("file.yaml:1: "));
}

TEST_CASE("a missing file is the user's error and named", "[plan]") {
  const auto result = load_experiment("no/such/file.yaml");
  REQUIRE_FALSE(result.ok());
  CHECK(result.error().kind == ErrorKind::Usage);
  CHECK(result.error().message.find("no/such/file.yaml") != std::string::npos);
}

TEST_CASE("the same seed draws the same schedule and another seed another", "[plan]") {
  auto e = parse_experiment(kGood, "file.yaml");
  REQUIRE(e.ok());
  const Schedule a = draw_schedule(*e);
  const Schedule b = draw_schedule(*e);
  CHECK(a.hash == b.hash);
  e->seed = 8;
  CHECK(draw_schedule(*e).hash != a.hash);
}

TEST_CASE("timed faults stay inside the disturbed phase and points are armed in it", "[plan]") {
  const auto e = parse_experiment(kGood, "file.yaml");
  REQUIRE(e.ok());
  const Schedule schedule = draw_schedule(*e);
  REQUIRE(schedule.instances.size() > 10);
  for (const FaultInstance& instance : schedule.instances) {
    REQUIRE(instance.at_ms.has_value());
    CHECK(*instance.at_ms >= 8000);
    CHECK(*instance.at_ms < 60000);
    CHECK_FALSE(instance.victims.empty());
  }
}

TEST_CASE("a bounded draw covers its range and nothing else", "[plan]") {
  Prng prng(1);
  bool seen[5] = {};
  for (int i = 0; i < 1000; ++i) {
    const std::uint64_t draw = prng.below(5);
    REQUIRE(draw < 5);
    seen[draw] = true;
  }
  for (const bool s : seen) CHECK(s);
  CHECK(prng.below(0) == 0);
  for (int i = 0; i < 1000; ++i) {
    const std::int64_t draw = prng.between(-2, 2);
    REQUIRE((draw >= -2 && draw <= 2));
  }
}

TEST_CASE("shares are sealed in files or in tokens, and a key in a token has no share") {
  chaos::cluster::ClusterPlan plan;
  CHECK(check_shape(plan).ok());
  plan.vault = "token";
  CHECK(check_shape(plan).ok());
  plan.vault = "cloud";
  CHECK_FALSE(check_shape(plan).ok());
  plan.scheme = "hsm";
  set_shape(plan, {}, {});
  CHECK((plan.signers == 1 && plan.threshold == 1));
  plan.vault = "file";
  CHECK(check_shape(plan).ok());
  plan.vault = "token";
  CHECK_FALSE(check_shape(plan).ok());
}
