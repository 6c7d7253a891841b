// `roulette conform signer`: whether somebody's signer keeps the rules.
#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iostream>

#include "chaos/base/process/own_files.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/cli/command.h"
#include "chaos/cluster/conform/signer_rules.h"
#include "chaos/cluster/conform/signer_talk.h"
#include "chaos/evidence/govern/governed.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"
#include "common/runtime/environment.h"
#include "common/runtime/ports.h"

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

struct ConformOptions {
  std::string address, folder, command, scheme = "frost";
  std::vector<std::string> rules;
  bool sealed = false, json = false;
};

const char* word(conform::RuleOutcome outcome) {
  switch (outcome) {
    case conform::RuleOutcome::Holds:
      return "holds";
    case conform::RuleOutcome::Broken:
      return "BROKEN";
    case conform::RuleOutcome::Inconclusive:
      return "inconclusive";
    case conform::RuleOutcome::NotTried:
      return "not tried";
  }
  return "";
}

struct Place {
  std::string host;
  std::uint16_t port = 0;
};
Result<Place> place_of(const std::string& address) {
  const auto colon = address.rfind(':');
  const auto port = read_whole_number<std::uint16_t>(
      colon == std::string::npos ? "" : address.substr(colon + 1), 1);
  if (!port) return Error{ErrorKind::Usage, "'" + address + "' is not a valid ADDRESS:PORT"};
  return Place{address.substr(0, colon), *port};
}

// A signer that runs already has its files; for a new one they are made, and somebody must start
// it.
Result<conform::Files> files_for(const ConformOptions& options, const fs::path& folder) {
  if (options.address.empty()) {
    if (fs::exists(folder / "signer.json"))
      return Error{ErrorKind::Usage, folder.string() +
                                         ": this folder holds the journal of a signer that was "
                                         "tested with a different key: name a new folder"};
    const auto ports = runtime::free_ports(1);
    if (!ports) return ports.error();
    return conform::write_files(folder, options.scheme, "127.0.0.1", ports->front());
  }
  const auto place = place_of(options.address);
  if (!place) return place.error();
  if (!fs::exists(folder / "signer.json")) {
    auto made = conform::write_files(folder, options.scheme, place->host, place->port);
    if (!made) return made.error();
    if (options.sealed)
      if (const Status own = conform::write_own_config(*made); !own) return own.error();
    return Error{ErrorKind::Preflight, "created " + made->config.string() +
                                           ": start your signer with it, then run this again"};
  }
  auto files = conform::read_files(folder);
  if (files) {
    files->host = place->host;
    files->port = place->port;
  }
  return files;
}

// One that cannot be called says nothing about any rule.
Status reached(runtime::EventLoop& loop, const conform::Files& files, const fs::path& folder,
               const conform::SignerProcess* process) {
  const auto talk = conform::SignerTalk::open(
      loop, files, files.coordinator(),
      process != nullptr ? conform::kStartTimeout : conform::kAnswerTimeout,
      [process] { return process != nullptr && !process->runs(); });
  if (talk || talk.error().cause != NetworkCause::Connect) return {};
  std::ifstream log(folder / "signer.log");
  std::string last;
  for (std::string line; std::getline(log, line);)
    if (!line.empty()) last = line;
  return Error{ErrorKind::Preflight,
               talk.error().message + (last.empty() ? "" : "; last line of its log: " + last)};
}

struct Scratch {
  fs::path path;
  bool ours = false;
  ~Scratch() {
    std::error_code ignored;
    if (ours) fs::remove_all(path, ignored);
  }
};

Result<int> conform_command(const ConformOptions& options) {
  if (const Status allowed = evidence::govern::refuse_if_required_or_stopped("conform"); !allowed)
    return allowed.error();
  if (!options.command.empty() && !options.address.empty())
    return Error{ErrorKind::Usage,
                 "give either the ADDRESS of a running signer or --command, not both"};
  if (!options.address.empty() && options.folder.empty())
    return Error{ErrorKind::Usage,
                 "ADDRESS needs --files FOLDER, the folder with the signer's files"};
  if (const Status known = conform::check_rule_names(options.rules); !known) return known.error();
  Scratch scratch{options.folder.empty() ? fs::path() : fs::absolute(options.folder), false};
  if (options.folder.empty()) {
    std::string name = (runtime::temporary_folder() / "roulette-conform-XXXXXX").string();
    if (::mkdtemp(name.data()) == nullptr)
      return Error{ErrorKind::Io, name + ": cannot create this folder"};
    scratch.path = name;
    scratch.ours = true;
  }
  auto files = files_for(options, scratch.path);
  if (!files) return files.error();
  std::string command = options.command;
  const bool ours = command.empty() && options.address.empty();
  if (ours) command = shell_word((own_folder() / "roulette-signer").string());
  if (ours || (options.sealed && !command.empty()))
    if (const Status own = conform::write_own_config(*files); !own) return own.error();
  runtime::EventLoop loop;
  std::unique_ptr<conform::SignerProcess> process;
  if (!command.empty()) {
    auto made = conform::SignerProcess::create(loop, *files, command);
    if (!made) return made.error();
    process = std::move(made).value();
    if (const Status started = process->start(); !started) return started.error();
  }
  if (const Status there = reached(loop, *files, scratch.path, process.get()); !there)
    return there.error();
  const auto findings = conform::examine(
      loop, *files, process.get(), options.rules, [&](const conform::RuleResult& finding) {
        if (finding.outcome == conform::RuleOutcome::NotTried && !options.rules.empty() &&
            std::ranges::count(options.rules, finding.rule) == 0)
          return;
        std::cerr << word(finding.outcome) << "\t" << finding.rule << ": " << finding.text
                  << (finding.why.empty() ? "" : "\n\t" + finding.why) << std::endl;
      });
  const auto count = [&findings](conform::RuleOutcome outcome) {
    return std::ranges::count(findings, outcome, &conform::RuleResult::outcome);
  };
  const auto broken = count(conform::RuleOutcome::Broken);
  const auto doubted = count(conform::RuleOutcome::Inconclusive);
  const auto untried = count(conform::RuleOutcome::NotTried);
  const int code = broken > 0 ? kExitFail : doubted + untried == 0 ? kExitPass : kExitInconclusive;
  const std::string verdict =
      broken > 0    ? counted(static_cast<std::uint64_t>(broken), "rule") + " broken"
      : doubted > 0 ? "inconclusive: not every rule could be judged"
      : untried > 0 ? "it follows the rules that were tested, but some were not tested"
                    : "it follows every rule";
  if (options.json) {
    json rows = json::array();
    for (const conform::RuleResult& finding : findings)
      rows.push_back({{"rule", finding.rule},
                      {"text", finding.text},
                      {"outcome", word(finding.outcome)},
                      {"why", finding.why}});
    const json out{
        {"rules", rows}, {"broken", broken}, {"inconclusive", doubted}, {"not_tried", untried}};
    // A reason may quote a file name of the signer's, which need not be UTF-8.
    std::cout << json_line(out) << std::endl;
  }
  std::cerr << verdict << std::endl;
  return code;
}

const cli::Registration kConformCommand(cli::Task::Test, "conform", [](cli::Command& c) {
  c.summary = "Test whether another implementation follows the protocol";
  c.example = "roulette conform signer";
});

const cli::Registration kConformSignerCommand(
    cli::Task::Test, "conform signer", [](cli::Command& c) {
      c.summary = "Test a signer against each rule of the protocol";
      c.details =
          "Without ADDRESS or --command, it tests roulette-signer. See docs/cluster/protocol.md.";
      c.example = "roulette conform signer --command ./my-signer";
      c.exit_codes =
          "1: a rule is broken. 2 also means that a rule was inconclusive or not tested.";
      c.reads_planted_bug = true;
      auto& o = c.runs(conform_command);
      c.text("ADDRESS", o.address,
             "ADDRESS:PORT of a running signer that uses the files in --files");
      c.text("--files FOLDER", o.folder, "Keep the signer's files here; created if it is missing")
          .by_default("a temporary folder");
      c.text("--command COMMAND", o.command, "Start the signer with this command line");
      c.toggle("--sealed", o.sealed,
               "Give it roulette-signer's configuration, with a sealed share");
      c.text("--scheme NAME", o.scheme, "Test this signing scheme");
      c.text("--rule NAME", o.rules, "Test only this rule; the exit code is then never 0")
          .one_value_each()
          .by_default("all");
      c.toggle("--json", o.json, "Print the result as JSON");
    });

}  // namespace
}  // namespace roulette::chaos::cluster
