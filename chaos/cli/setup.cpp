// `roulette setup`: etcd and bitcoind for a machine that has none.
//
// What is fetched, from where and how it is checked stands in tools/fetch-deps, which this becomes.
#include "chaos/cli/setup.h"

#include <iostream>

#include <unistd.h>

#include "chaos/base/process/own_files.h"
#include "chaos/base/process/spawner.h"
#include "chaos/cli/command.h"
#include "chaos/cli/installation.h"
#include "chaos/experiment/registry.h"

namespace roulette::chaos::cli {
namespace {

// Empty where a plug-in has anything to fetch or to check.
std::string programs_of_the_machine(const std::filesystem::path& fetched) {
  std::string all;
  for (const auto& [name, plug_in] : experiment::registry().all<Installation>()) {
    const std::string lines = plug_in->programs_of_the_machine(fetched);
    if (lines.empty()) return "";
    all += lines;
  }
  return all;
}

Result<int> setup_command() {
  const auto folder = fetched_folder();
  if (const std::string words = folder ? programs_of_the_machine(*folder) : ""; !words.empty()) {
    std::cout << "nothing to fetch, this machine has what a run needs:\n" << words;
    return kExitPass;
  }
  const Result<std::vector<std::string>> fetch = announce_fetch();
  return fetch ? become_program(*fetch) : fetch.error();
}

const Registration kSetupCommand(Task::Install, "setup", [](Command& c) {
  c.summary = "Download etcd and bitcoind if this machine has none";
  c.details = "Run as root, it installs them for all users.";
  c.example = "roulette setup";
  c.reads_planted_bug = true;
  c.action = setup_command;
});

}  // namespace

Result<std::vector<std::string>> announce_fetch() {
  const auto folder = fetched_folder();
  if (!folder)
    return Error{ErrorKind::Preflight, "no folder to download into: set HOME or XDG_DATA_HOME"};
  const auto fetch = shipped(Shipped::FetchDeps);
  if (!fetch)
    return Error{
        ErrorKind::Preflight,
        "cannot find the download script, because this program was copied out of its installation "
        "or checkout: put etcd and bitcoind on PATH, or name them with --etcd and --bitcoind"};
  std::cerr << "setup: " << folder->string()
            << (geteuid() == 0 ? ", for all users" : ", for this user") << std::endl;
  return std::vector<std::string>{fetch->string(), folder->string()};
}

}  // namespace roulette::chaos::cli
