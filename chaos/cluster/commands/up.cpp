// `roulette up`: a cluster that stays until it is told to stop.
#include <filesystem>
#include <iostream>

#include "chaos/base/text/shell_word.h"
#include "chaos/cli/command.h"
#include "chaos/cluster/commands/shape_flags.h"
#include "chaos/cluster/operate/running_cluster.h"
#include "chaos/cluster/operate/up_status.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/cluster/target/binary_flags.h"
#include "chaos/cluster/target/remote_etcd.h"
#include "chaos/cluster/target/session.h"
#include "ledger/core/limits.h"

namespace roulette::chaos::cluster {
namespace {

struct UpOptions {
  ClusterPlan plan;
  std::optional<std::uint16_t> signers, threshold;
  std::string runs_dir = "runs";
  std::uint32_t coins = 400;
  bool json = false, keep = false, no_restart = false, no_client_signatures = false;
  engine::FlagValues subject_flags;
};

constexpr Duration kStartLimit = seconds(60);
constexpr Duration kLookForMembers = milliseconds(200);
constexpr Duration kRestartDelay = milliseconds(500);
constexpr Duration kOrderlyRestart = milliseconds(20);  // of one that ended as it was told to

// The bounds of the experiment file (docs/schemas/), for flags.
Status check_plan(const UpOptions& options, const ClusterPlan& plan) {
  const auto refuse = [](const std::string& what) { return Error{ErrorKind::Usage, what}; };
  if (plan.signers < 1 || plan.signers > 128) return refuse("--signers must be 1 to 128");
  if (plan.threshold < 1) return refuse("--threshold must be at least 1");
  if (const Status shape = check_shape(plan); !shape) return shape.error();
  if (const Status log = check_log(plan); !log) return log.error();
  if (plan.coordinators < 1 || plan.coordinators > 8)
    return refuse("--coordinators must be 1 to 8");
  if (plan.block_interval_ms < 50) return refuse("--block-interval-ms must be at least 50");
  if (plan.snapshot_interval % limits::kCheckpointInterval != 0)
    return refuse("--snapshot-interval must be a multiple of " +
                  std::to_string(limits::kCheckpointInterval));
  if (options.coins < 1 || options.coins > 20'000) return refuse("--coins must be 1 to 20000");
  return {};
}

// From wherever it is pasted.
std::string first_payment(const std::string& program, const std::string& run_dir) {
  const bool path = program.find('/') != std::string::npos;
  const std::string tool =
      path ? std::filesystem::absolute(program).lexically_normal().string() : program;
  return shell_word(tool) + " pay --run " + shell_word(run_dir);
}

Result<int> up_command(const UpOptions& options) {
  ClusterPlan plan = options.plan;
  plan.client_signatures = !options.no_client_signatures;
  const BinaryOptions programs = binary_options(options.subject_flags);
  if (names_members(programs)) {
    if (plan.log != "etcd")
      return Error{ErrorKind::Usage, "--log sqlite does not use etcd: remove --etcd"};
    plan.log = kRemoteEtcd;
  }
  set_shape(plan, options.signers, options.threshold);
  if (plan.log != "etcd" && plan.log != kRemoteEtcd && plan.log != "sqlite")
    return Error{ErrorKind::Usage, "--log must be etcd or sqlite"};
  set_log(plan);
  if (const Status sense = check_plan(options, plan); !sense) return sense.error();
  const Result<Binaries> binaries = ClusterSession::preflight(plan, programs);
  if (!binaries) return binaries.error();
  auto created = ClusterSession::create(options.runs_dir, "up");
  if (!created) return created.error();
  ClusterSession& s = **created;
  bool stopping = false;
  runtime::TerminationSignals signals(s.loop, [&] {
    stopping = true;
    if (s.cluster) s.cluster->cancel_start();
    s.loop.stop();
  });
  if (const Status status = s.prepare(plan, options.coins, *binaries); !status)
    return status.error();
  if (options.keep) s.cluster->keep_remote_keys();
  std::optional<UpStatus> status_line;
  const auto tell = [&status_line](const std::string& line) {
    status_line ? status_line->say(line) : static_cast<void>(std::cerr << line << std::endl);
  };
  // Killed from outside, a process comes back as under any supervisor; its number changes.
  std::map<ProcessName, std::unique_ptr<runtime::Timer>> restarts;
  s.on_exit = [&](ProcessName name, const ExitFacts& facts) {
    if (status_line && !stopping) status_line->died(name, facts);
    if (stopping || options.no_restart) return;
    auto timer = std::make_unique<runtime::Timer>(s.loop, [&s, &stopping, &tell, name] {
      if (stopping || s.supervisor->pid(name)) return;
      const Status status = s.cluster->restart(name, {});
      tell(status ? name.text() + " restarted, pid " + std::to_string(*s.supervisor->pid(name))
                  : "restart of " + name.text() + " failed: " + status.error().message);
    });
    timer->arm(s.loop.now() + (facts.code == 0 ? kOrderlyRestart : kRestartDelay));
    restarts[name] = std::move(timer);
  };
  const Status started = s.cluster->start(
      kStartLimit, [](const std::string& line) { std::cerr << line << std::endl; });
  if (!started) {
    stopping = true;
    s.cluster->stop_all();
    return Error{ErrorKind::Preflight, "the cluster did not start: " + started.error().message};
  }
  s.cluster->start_mining(options.plan.block_interval_ms);
  s.cluster->start_reconciling();
  runtime::Timer joining(s.loop, [&] {
    if (stopping) return;
    for (const ProcessName name : s.cluster->joined()) {
      const Status there = s.cluster->restart(name, {});
      tell(name.text() + (there ? " joins" : " cannot join: " + there.error().message));
    }
    joining.arm(s.loop.now() + kLookForMembers);
  });
  if (!options.no_restart) joining.arm(s.loop.now());
  std::optional<HealthWatch> health(std::in_place, s.loop, s.log, *s.supervisor, *s.cluster);
  const Status announced = announce(s.run_dir, s.cluster->up_json(), !options.no_restart);
  if (!announced) {
    stopping = true;
    s.cluster->stop_all();
    return announced.error();
  }
  if (options.json)
    std::cout << s.cluster->up_json() << std::endl;
  else
    std::cerr << "ready: " << s.cluster->up_json() << std::endl;
  std::cerr << "stop with Ctrl-C or SIGTERM; a first payment, from another terminal:\n  "
            << first_payment(cli::program_name(), s.run_dir) << std::endl;
  status_line.emplace(s.loop, *s.supervisor, *s.cluster, *health);
  if (!stopping) s.loop.run();
  status_line.reset();
  health.reset();
  s.cluster->stop_mining();
  s.cluster->stop_all();
  return kExitPass;
}

const cli::Registration kUpCommand(cli::Task::Operate, "up", [](cli::Command& c) {
  c.summary = "Start a funded cluster and keep it running until SIGINT or SIGTERM";
  c.example = "roulette up --signers 3 --threshold 2";
  c.reads_planted_bug = true;
  auto& o = c.runs(up_command);
  add_cluster_shape(c, o.plan, o.signers, o.threshold);
  c.text("--vault KIND", o.plan.vault, "Seal each share with a file, or with a SoftHSM token");
  c.text("--log KIND", o.plan.log, "Keep the ledger's log in etcd, or in sqlite with one replica");
  c.number("--coins N", o.coins, "Fund the wallet with this many coins");
  c.number("--block-interval-ms MS", o.plan.block_interval_ms, "Mine a block this often");
  c.number("--snapshot-interval N", o.plan.snapshot_interval,
           "Take a snapshot every N ledger entries, a multiple of 64; 0 takes none");
  c.toggle("--no-client-signatures", o.no_client_signatures, "Accept unsigned requests");
  c.toggle("--no-restart", o.no_restart, "Do not restart a process that exits");
  c.toggle("--keep", o.keep, "Leave the cluster's keys in your own etcd at the end");
  c.toggle("--json", o.json, "Print one line of JSON when the cluster is ready");
  cli::add_runs_folder(c, o.runs_dir);
  cli::add_subject_flags(c, o.subject_flags, engine::FlagLevel::Implementations);
});

}  // namespace
}  // namespace roulette::chaos::cluster
