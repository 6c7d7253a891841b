// `roulette serve`: serves the live page in the foreground.
#include <cstdlib>
#include <filesystem>
#include <iostream>

#include "chaos/base/process/own_files.h"
#include "chaos/cli/command.h"
#include "chaos/engine/folder/run_folder.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/engine/strategy/planned.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/view/serve/console.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;

struct ServeOptions {
  std::string runs_dir = "runs", experiments = ".", token_file, govern;
  std::uint16_t port = 7180;
  std::vector<std::string> origins;
};

// As browsers write it in Origin: scheme and host, nothing behind them.
Status check_origin(const std::string& origin) {
  const std::size_t scheme = origin.starts_with("https://")  ? 8
                             : origin.starts_with("http://") ? 7
                                                             : std::string::npos;
  if (scheme != std::string::npos && origin.size() > scheme &&
      origin.find_first_of("/?# ", scheme) == std::string::npos)
    return {};
  return Error{ErrorKind::Usage, "--origin '" + origin +
                                     "' is not a valid origin: give only scheme and host, such as "
                                     "https://console.example.org"};
}

// By the same functions as `govern plan`, `govern approve` and `run`.
view::serve::Deeds deeds_under(const fs::path& rules) {
  return {[rules](const view::serve::RunOrder& order) -> Result<json> {
            engine::RunOptions options;
            options.seed = order.seed;
            options.duration_s = order.duration_s;
            const auto experiment = engine::complete_experiment(order.file.string(), options);
            if (!experiment) return experiment.error();
            return engine::planned(rules, *experiment, engine::PlanKind::Run);
          },
          [rules](const json& plan) { return engine::checked_plan(rules, plan); }};
}

Result<int> serve_command(const ServeOptions& options) {
  // The runs that it starts obey the same folder.
  if (!options.govern.empty())
    ::setenv(evidence::govern::kGovernVariable, options.govern.c_str(), 1);
  for (const std::string& origin : options.origins)
    if (const Status good = check_origin(origin); !good) return good.error();
  const Result<std::string> runs = engine::runs_folder(options.runs_dir);
  if (!runs) return runs.error();
  const auto web = shipped(Shipped::LivePage);
  if (!web)
    return Error{
        ErrorKind::Preflight,
        "cannot find the live page's files: run this program from its installation or checkout"};
  view::serve::ConsoleOptions console;
  console.runs_dir = *runs;
  console.web_dir = *web;
  console.tool = own_folder() / "roulette";
  console.shipped_experiments = shipped(Shipped::Experiments);
  console.own_experiments = fs::absolute(options.experiments).lexically_normal();
  console.token_file =
      options.token_file.empty() ? fs::path(*runs) / "serve.token" : fs::path(options.token_file);
  console.port = options.port;
  console.origins = options.origins;
  const auto folder = evidence::govern::folder_to_obey("");
  if (!folder) return folder.error();
  if (const std::optional<std::string>& rules = *folder) {
    evidence::govern::watch_lever(*rules);
    console.rules = fs::absolute(*rules).lexically_normal();
    console.deeds = deeds_under(console.rules);
  }

  runtime::EventLoop loop;
  auto opened = view::serve::Console::open(loop, std::move(console));
  if (!opened) return opened.error();
  view::serve::Console& live = **opened;
  runtime::TerminationSignals signals(loop, [&] {
    std::cerr << "stopping; a run that was started from the page is stopped first" << std::endl;
    live.finish([&loop] { loop.stop(); });
  });
  std::cerr << "the runs of " << *runs << " are at http://127.0.0.1:" << live.port()
            << "; stop with Ctrl-C\nopen this link, which works once: " << std::endl;
  std::cout << live.one_time_link() << std::endl;
  loop.run();
  return kExitPass;
}

const Registration kServeCommand(Task::Run, "serve", [](Command& c) {
  c.summary = "Serve a live page on 127.0.0.1 to watch, start, stop and compare runs";
  c.details =
      "Prints a one-time link and runs until SIGINT or SIGTERM. Under a governance folder, people "
      "sign in with their keys.";
  c.example = "roulette serve --port 7180";
  auto& o = c.runs(serve_command);
  c.number("--port PORT", o.port, "Listen on this port; 0 picks a free one");
  c.text("--experiments FOLDER", o.experiments, "Offer your experiment files from this folder");
  c.text("--origin URL", o.origins,
         "Allow your proxy's origin, such as https://console.example.org")
      .one_value_each();
  c.text("--token-file FILE", o.token_file, "Keep the access token here; created if it is missing")
      .by_default("serve.token in --runs");
  add_runs_folder(c, o.runs_dir);
  add_governance_folder(c, o.govern);
});

}  // namespace
}  // namespace roulette::chaos::cli
