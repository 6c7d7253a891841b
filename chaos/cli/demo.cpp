// `roulette demo`: the example payout service pays twice, and its corrected version pays once.
//
// Invariant: both are ordinary runs of one shipped file, and only their run folders stay. The exit
// code is 0 only if the first run showed the double payment and the second one passed.
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <iostream>

#include <unistd.h>

#include "chaos/base/files/temporary_path.h"
#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/regtest/bitcoind.h"
#include "chaos/cli/command.h"
#include "chaos/cli/report.h"
#include "chaos/cli/setup.h"
#include "chaos/engine/folder/run_folder.h"
#include "chaos/engine/strategy/strategy.h"
#include "chaos/engine/strategy/verdict_text.h"
#include "common/runtime/environment.h"
#include "common/runtime/ports.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct DemoStep {
  const char* variant;
  const char* heading;
};
constexpr std::array kDemoSteps{
    DemoStep{"careless", "1 of 2: a payout service is killed after its node took a payment"},
    DemoStep{"careful",
             "2 of 2: the same kill, but the service stores a payment before it sends it"}};

// The archive and the image bring a Python, which only the demo puts on its PATH. It is linked into
// `scratch`, because PATH cannot name a folder that has a colon.
Status provide_python(const fs::path& scratch) {
  const fs::path own = own_folder() / "python/bin/python3";
  if (std::error_code error; fs::exists(own, error)) {
    fs::create_symlink(own, scratch / own.filename(), error);
    if (error) return Error{ErrorKind::Io, scratch.string() + ": " + error.message()};
    const std::string path = runtime::environment_value("PATH").value_or("/usr/bin:/bin");
    ::setenv("PATH", (scratch.string() + ":" + path).c_str(), 1);
  }
  if (program_on_path("python3")) return {};
  return Error{ErrorKind::Preflight, "the example service needs python3 (3.9 or later) on PATH"};
}

Status provide_node() {
  if (regtest::check_node_version("")) return {};
  std::cerr << "The demo needs bitcoind, and fetches it as `roulette setup` does." << std::endl;
  const Result<std::vector<std::string>> fetch = announce_fetch();
  if (!fetch) return fetch.error();
  const Result<Spawned> child = spawn(like_us(*fetch));
  if (!child) return child.error().with_context("cannot start " + fetch->front());
  if (wait_for_exit(child->pid) != 0)
    return Error{ErrorKind::Preflight, "bitcoind could not be fetched: see the reason above"};
  return regtest::check_node_version("");
}

// Absolute. The default is in the working folder, which need not be the user's.
Result<std::string> demo_runs_folder(const std::string& given) {
  const bool is_default = given == engine::RunSettings{}.runs_dir;
  if (!is_default || ::access(given.c_str(), W_OK) == 0 ||
      (errno == ENOENT && ::access(".", W_OK) == 0))
    return engine::runs_folder(given);
  return private_folder("roulette-demo");
}

// The page needs Node.js. Without it, the report is the text of `roulette explain`.
Result<fs::path> write_demo_report(const fs::path& run_dir) {
  const fs::path page = run_dir / "report.html", text = run_dir / "report.txt";
  const Status made = make_report(run_dir.string(), page.string(), "");
  if (made) return page;
  std::cerr << "note: the report is plain text: " << made.error().message << std::endl;
  const Status written = run_into({"/proc/self/exe", "explain", run_dir.string()}, text);
  return written ? Result<fs::path>(text) : written.error();
}

class Demo final : public engine::Strategy {
 public:
  Demo(std::string file, engine::RunOptions options)
      : file_(std::move(file)), options_(std::move(options)) {}

  Result<std::optional<engine::PlannedRun>> next() override {
    if (ends_.size() < started_ || started_ == kDemoSteps.size())
      return std::optional<engine::PlannedRun>();
    const DemoStep& step = kDemoSteps.at(started_++);
    const Result<std::vector<std::uint16_t>> ports = runtime::free_ports(3);
    if (!ports) return ports.error();
    options_.variables = {
        std::string("variant=") + step.variant, "service_port=" + std::to_string(ports->at(0)),
        "rpc_port=" + std::to_string(ports->at(1)), "node_port=" + std::to_string(ports->at(2))};
    const Result<experiment::Experiment> experiment = engine::experiment_of(file_, options_);
    if (!experiment) return experiment.error();
    return std::optional(engine::PlannedRun{*experiment, step.heading});
  }

  Status record(const engine::RunResult& run) override {
    if (!run.end) return {};  // run_series() has printed the error, and next() ends the demo
    engine::print_verdict(run.end->verdict, run.end->run_dir, options_.program);
    ends_.push_back(*run.end);
    return {};
  }

  Result<int> conclude() override {
    std::string summary;
    for (std::size_t i = 0; i < ends_.size(); ++i) {
      const Result<fs::path> report = write_demo_report(ends_[i].run_dir);
      if (!report) return report.error();
      summary += std::string(kDemoSteps.at(i).variant) +
                 " service: " + judge::verdict_name(ends_[i].verdict.verdict) + ". " +
                 ends_[i].verdict.summary + ".\n  report: " + report->string() + "\n";
    }
    std::cout << "\n" << summary << std::flush;
    if (!showed_both())
      return Error{ErrorKind::Preflight,
                   "the demo did not show both the double payment and its fix: see above"};
    std::cout << "next: to test your own service, read docs/start/payout-service.md\n";
    return kExitPass;
  }

 private:
  [[nodiscard]] bool showed_both() const {
    if (ends_.size() != kDemoSteps.size()) return false;
    const judge::Verdict& careless = ends_.front().verdict;
    return careless.verdict == judge::VerdictKind::Fail && !careless.stories.empty() &&
           careless.stories.front().rule == "paid-twice" &&
           ends_.back().verdict.verdict == judge::VerdictKind::Pass;
  }

  std::string file_;
  engine::RunOptions options_;
  std::size_t started_ = 0;
  std::vector<engine::RunEnd> ends_;
};

Result<int> demo_command(const engine::RunOptions& given) {
  const auto experiments = shipped(Shipped::Experiments);
  if (!experiments)
    return Error{ErrorKind::Preflight,
                 "cannot find the example service, because this program was copied out of its "
                 "installation or checkout: run the original"};
  const Result<std::string> runs = demo_runs_folder(given.runs_dir);
  if (!runs) return runs.error();
  // The file's paths are relative, so the chain and the service's database go there.
  const auto scratch = files::make_temporary_folder("roulette-demo");
  if (!scratch) return scratch.error();
  const fs::path& folder = (*scratch)->path();
  if (const Status python = provide_python(folder); !python) return python.error();
  if (const Status node = provide_node(); !node) return node.error();
  if (::chdir(folder.c_str()) != 0)
    return Error{ErrorKind::Io, folder.string() + ": " + std::strerror(errno)};
  engine::RunOptions options = given;
  options.runs_dir = *runs;
  Demo demo((*experiments / "payout/demo.yaml").string(), options);
  return engine::run_series(demo, options);
}

const Registration kDemoCommand(Task::Run, "demo", [](Command& c) {
  c.summary = "Show a payout service that pays twice after a crash, and its fix";
  c.details =
      "It takes about a minute, and fetches bitcoind if this machine has none. Only two run "
      "folders stay, each with a report. If the working folder is not writable, they go to a "
      "temporary folder.";
  c.example = "roulette demo";
  c.exit_codes = "0: the first service paid twice, and the second passed.";
  auto& o = c.runs(demo_command);
  o.program = program_name();
  add_runs_folder(c, o.runs_dir);
});

}  // namespace
}  // namespace roulette::chaos::cli
