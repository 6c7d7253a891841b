// `roulette`: flags, commands and exit codes. What the commands do stands in their own files
// (commands.h).
//
// CLI11 is expensive to compile and stays here.
#include <charconv>
#include <cmath>
#include <cstdint>
#include <iostream>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include <CLI/CLI.hpp>

#include "chaos/cli/commands.h"
#include "chaos/cli/deploy_key.h"
#include "chaos/cli/governed.h"
#include "chaos/cli/manual.h"
#include "chaos/govern/acts.h"
#include "chaos/sim/schedule.h"
#include "chaos/strategy/compare_strategy.h"
#include "chaos/strategy/escalate_strategy.h"
#include "chaos/strategy/matrix_strategy.h"
#include "chaos/strategy/repeat_strategy.h"
#include "chaos/text/nearest.h"
#include "chaos/text/terminal_text.h"
#include "common/base/whole_number.h"
#include "common/bitcoin/transaction.h"
#include "common/crypto/schemes.h"
#include "common/runtime/ceremony_points.h"
#include "common/runtime/kill_point_table.h"
#include "common/runtime/planted_bug.h"

namespace roulette::chaos {

int killpoints_command(bool json) {
  if (json) {
    std::cout << runtime::kill_points_json() << std::endl;
    return kExitPass;
  }
  for (const runtime::KillPoint& point : runtime::list_kill_points())
    std::cout << point.point << "\n";
  return kExitPass;
}

namespace {

int print_ceremony_points() {
  for (const runtime::KillPoint& point : runtime::list_ceremony_points())
    std::cout << point.point << "\n";
  return kExitPass;
}

template <class Slot>
struct NumberIn {
  using Type = Slot;
};
template <class Number>
struct NumberIn<std::optional<Number>> {
  using Type = Number;
};
template <class Number>
struct NumberIn<std::vector<Number>> {
  using Type = Number;
};
template <class Slot>
using NumberOf = typename NumberIn<Slot>::Type;

// The one way in for whole numbers, one or a list of them. CLI11's own reader takes 010 for 8, 0x10
// for 16 and 2^64 for 2^64 - 1: another amount would be paid than the one typed. What it gets from
// here is plain decimal. `ctest -R 'every number'` tries each flag.
template <class Slot>
CLI::Option* add_number(CLI::App& command, const std::string& name, Slot& slot,
                        const std::string& what, NumberOf<Slot> least = 0,
                        NumberOf<Slot> most = std::numeric_limits<NumberOf<Slot>>::max()) {
  const auto read = [least, most](std::string& text) -> std::string {
    const auto number = read_whole_number<NumberOf<Slot>>(text, least, most);
    if (!number) return number.error().message;
    text = std::to_string(*number);
    return "";
  };
  return command.add_option(name, slot, what)->transform(CLI::Validator(read, ""));
}

// The same for a number with decimals, above 0.
CLI::Option* add_decimal(CLI::App& command, const std::string& name, std::optional<double>& slot,
                         const std::string& what,
                         double most = std::numeric_limits<double>::max()) {
  const auto check = [most](std::string& text) -> std::string {
    double number = 0;
    const char* end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, number);
    const bool good = read.ec == std::errc() && read.ptr == end && std::isfinite(number) &&
                      number > 0 && number <= most;
    return good ? "" : "'" + text + "' is no number above 0" +
                           (most <= 100 ? " up to " + std::to_string(std::lround(most)) : "");
  };
  return command.add_option(name, slot, what)->check(CLI::Validator(check, ""));
}

// An unset variable in a script: the default would pay somebody else, or once more.
const CLI::Validator kNotEmpty(
    [](std::string& text) {
      return text.empty() ? "it is empty: is a variable not set?" : std::string();
    },
    "");

void add_binaries(CLI::App& command, BinaryOptions& binaries) {
  command.add_option("--etcd", binaries.etcd, "Path of etcd (3.5)");
  command.add_option("--bitcoind", binaries.bitcoind, "Path of bitcoind");
  command.add_option("--pkcs11", binaries.pkcs11, "A PKCS#11 module instead of SoftHSM's");
}

// Of the commands that can use an etcd which they did not start.
void add_remote_etcd(CLI::App& command, BinaryOptions& binaries) {
  add_binaries(command, binaries);
  command.get_option("--etcd")->description(
      "Path of etcd (3.5); or members that you run: https://HOST:PORT,...");
  command.add_option("--etcd-ca", binaries.etcd_ca,
                     "With URLs: file of the authority that signed the members' certificates");
  command.add_option("--etcd-cert", binaries.etcd_cert, "With URLs: file of a client certificate");
  command.add_option("--etcd-key", binaries.etcd_key, "With URLs: file of its key");
}

// Of the commands whose cluster may have a signer that is not ours.
void add_guest_signer(CLI::App& command, BinaryOptions& binaries) {
  command
      .add_option("--signer", binaries.guest_signer,
                  "A command line that runs as the last signer: one of your own (docs/PROTOCOL.md)")
      ->check(kNotEmpty);
}

// Whose rules are obeyed, and who acts.
void add_seat(CLI::App& command, std::string& folder, std::string& key) {
  command
      .add_option("--govern", folder,
                  "Obey this governance folder (ROULETTE_GOVERN, or the one the machine requires)")
      ->check(kNotEmpty);
  command.add_option("--key", key, "Who acts (operator.pem in the configuration folder)")
      ->check(kNotEmpty);
}

void add_run(CLI::App& app, RunOptions& o) {
  CLI::App* run = app.add_subcommand(
      "run", "Run experiments: start a cluster, load it, kill inside it, judge the records");
  run->add_option("PATH", o.paths, "Experiment files, or folders of them")->required();
  add_number(*run, "--seed", o.seed, "Instead of the file's seed");
  add_number(*run, "--duration", o.duration_s, "Seconds of load, instead of the file's duration_s");
  run->add_option("--var", o.variables,
                  "NAME=VALUE: instead of what the file's configuration gives this variable")
      ->allow_extra_args(false);
  run->add_option("--runs", o.runs_dir, "Where run folders are made")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  run->add_flag("--keep", o.keep, "Keep work/ (process folders and logs) after the export");
  run->add_flag("--json", o.json, "Print verdict.json on stdout");
  run->add_flag("--dry-run", o.dry_run, "Print the drawn schedule and its hash, start nothing");
  add_seat(*run, o.govern, o.key);
  add_number(*run, "--repeat", o.repeat, "How often each experiment runs", 1, 100)
      ->capture_default_str();
  run->add_option("--baseline", o.baselines,
                  "Fail a build that is slower or weaker than this bundle, run, or folder of them; "
                  "again for more")
      ->allow_extra_args(false)
      ->check(kNotEmpty);
  run->add_option("--trust", o.trust,
                  "Whose bundles may be a baseline: a fingerprint, or a key's file")
      ->check(kNotEmpty);
  add_remote_etcd(*run, o.binaries);
  add_guest_signer(*run, o.binaries);
}

void add_compare(CLI::App& app, CompareOptions& o) {
  CLI::App* compare = app.add_subcommand(
      "compare", "Run an experiment once a scheme, with the same load and faults, and compare");
  compare->add_option("FILE", o.path, "An experiment file")->required();
  add_number(*compare, "--repeat", o.repeat, "How often each scheme runs, in turns", 1, 100)
      ->capture_default_str();
  compare
      ->add_option("--schemes", o.schemes,
                   "These only, the first being what others are held against: " +
                       crypto::scheme_names() + ", or variants that the file names")
      ->delimiter(',');
  add_number(*compare, "--seed", o.seed, "Instead of the file's seed");
  add_number(*compare, "--duration", o.duration_s,
             "Seconds of load, instead of the file's duration_s");
  compare->add_option("--runs", o.runs_dir, "Where run folders are made")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  compare->add_option("--out", o.out_dir,
                      "Folder of compare.json, compare.csv and compare.txt (a new one in --runs)");
  compare->add_flag("--keep", o.keep, "Keep work/ of every run");
  CLI::Option* json = compare->add_flag("--json", o.json, "Print compare.json on stdout");
  compare->add_flag("--csv", o.csv, "Print compare.csv on stdout")->excludes(json);
  compare->add_flag("--dry-run", o.dry_run,
                    "Print the variants and their schedules, start nothing");
  add_binaries(*compare, o.binaries);
}

void add_escalate(CLI::App& app, EscalateOptions& o) {
  CLI::App* escalate = app.add_subcommand(
      "escalate", "Find the hardest disturbance at which a service still does what it promises");
  escalate
      ->add_option("FILE", o.path, "An experiment file: what it does is the most that is ever done")
      ->required();
  add_decimal(*escalate, "--availability", o.availability_percent,
              "Objective: percent of payments that are promised within a second", 100);
  add_decimal(*escalate, "--p99-ms", o.objectives.p99_ms,
              "Objective: p99 of payments under faults");
  add_decimal(*escalate, "--recovery-ms", o.objectives.recovery_ms,
              "Objective: whoever was struck serves again");
  escalate->add_option("--from", o.from, "Begin at this level: SIGTERM, SIGKILL or loss")
      ->check(kNotEmpty);
  escalate->add_option("--below", o.below, "The bundle of a run that held one level below it")
      ->check(kNotEmpty);
  escalate->add_option("--key", o.key, "Who signs (operator.pem in the configuration folder)")
      ->check(kNotEmpty);
  add_number(*escalate, "--seed", o.seed, "Instead of the file's seed");
  escalate->add_option("--runs", o.runs_dir, "Where run folders are made")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  escalate->add_flag("--json", o.json, "Steps, trials and result as JSON on stdout");
  escalate->add_flag("--dry-run", o.dry_run, "Print the steps, start nothing");
  add_binaries(*escalate, o.binaries);
}

void add_judge(CLI::App& app, JudgeOptions& o) {
  CLI::App* judge =
      app.add_subcommand("judge", "Judge a finished run again, from the records in its folder");
  judge->add_option("RUN", o.run_dir, "A run folder")->required();
  judge->add_flag("--json", o.json, "Print the verdict as JSON on stdout");
  judge->add_flag("--without-signature", o.without_signature,
                  "Records that were changed on purpose, without identity.dsse.json, can pass: "
                  "nothing else changes");
}

void add_init(CLI::App& app, InitOptions& o) {
  CLI::App* init = app.add_subcommand("init", "Write an experiment file to begin with");
  init->add_option("FILE", o.file, "Where; it must not exist")->capture_default_str();
  init->add_flag("--system", o.system, "On a payout service of your own (docs/YOUR_SYSTEM.md)");
}

void add_discover(CLI::App& app, DiscoverOptions& o) {
  CLI::App* discover = app.add_subcommand(
      "discover", "Write an experiment file on what runs on this machine; only looks at it");
  discover->add_option("FILE", o.file, "Where; it must not exist")->capture_default_str();
  discover->add_option("--proc", o.proc, "Where the machine's /proc is mounted")
      ->check(kNotEmpty)
      ->capture_default_str();
  discover->add_option("--engine", o.engine,
                       "The socket of Docker or Podman, to be asked for names (the usual ones)");
}

void add_import(CLI::App& app, ImportOptions& o) {
  CLI::App* import = app.add_subcommand(
      "import", "Turn the kills of Chaos Toolkit, Pumba, Chaos Mesh or Litmus into an experiment");
  import->add_option("FILE", o.file, "An experiment, a manifest, or Pumba's command lines")
      ->required();
  import->add_option("--out", o.out, "What to write; it must not exist")->capture_default_str();
  import->add_flag("--partly", o.partly, "Go on without what cannot be done here");
}

void add_clean(CLI::App& app, CleanOptions& o) {
  CLI::App* clean =
      app.add_subcommand("clean", "Delete old run folders; without --yes only say which");
  clean->add_option("--runs", o.runs_dir, "Where they stand")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  add_number(*clean, "--keep", o.keep, "So many of the newest stay")->capture_default_str();
  clean->add_flag("--failed", o.failed, "Those that failed may go as well");
  clean->add_flag("--yes", o.yes, "Delete them");
}

void add_explain(CLI::App& app, ExplainOptions& o) {
  CLI::App* explain = app.add_subcommand(
      "explain", "Why a run has its verdict, and its first violation as a story");
  explain->add_option("RUN", o.run_dir, "A run folder")->required();
  explain->add_flag("--json", o.json, "Reasons, remedies and story as JSON on stdout");
}

void add_trace(CLI::App& app, TraceOptions& o) {
  CLI::App* trace = app.add_subcommand(
      "trace", "OpenTelemetry spans of a run's withdrawals, from its event logs (OTLP JSON)");
  trace->add_option("RUN", o.run_dir, "A run folder, finished or of `up`")->required();
  trace->add_option("--withdrawal", o.withdrawal, "Only this one (32 hex digits)");
  trace->add_option("--out", o.out, "The file to write; stdout when nothing else is asked for");
  trace->add_option("--otlp", o.otlp, "Send to this collector, http://127.0.0.1:4318/v1/traces");
}

void add_client_signature(CLI::App& app, ClientSignatureOptions& o) {
  CLI::App* sign = app.add_subcommand(
      "client-signature", "Print the Client-Signature header of one request for a payment");
  sign->add_option("--key-file", o.key_file, "The client's Ed25519 key (PEM; up: client.key_file)")
      ->required();
  sign->add_option("--cluster", o.cluster, "The cluster's id (up: client.cluster_id)")->required();
  sign->add_option("--client", o.client, "The client's name")->capture_default_str();
  sign->add_option("--idempotency-key", o.idempotency_key, "The request's key")->required();
  sign->add_option("--account", o.account, "The account that pays")->required();
  sign->add_option("--address", o.address, "Who is paid")->required();
  add_number(*sign, "--amount-sat", o.amount_sat, "How much", 1, bitcoin::kMaxMoneySat)->required();
}

void add_pay(CLI::App& app, PayOptions& o) {
  CLI::App* pay = app.add_subcommand(
      "pay", "Make one payment at a cluster of `roulette up`, and follow it into a block");
  add_number(*pay, "--amount-sat", o.amount_sat, "How much (50000, or what a URI asks for)", 1,
             bitcoin::kMaxMoneySat);
  pay->add_option("--to", o.to, "Who is paid: an address or a bitcoin: URI (one that is made)")
      ->check(kNotEmpty);
  pay->add_option("--account", o.account, "Who pays (the cluster's first account)")
      ->check(kNotEmpty);
  pay->add_option("--idempotency-key", o.idempotency_key,
                  "The request's key: repeated with it, a payment is made once (a new one)")
      ->check(kNotEmpty);
  pay->add_option("--run", o.run_dir, "The cluster's run folder (the only one that runs)")
      ->check(kNotEmpty);
  pay->add_option("--runs", o.runs_dir, "Where to look for it")
      ->check(kNotEmpty)
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  add_number(*pay, "--seconds", o.seconds, "How long to wait for an answer and a block", 1, 86400)
      ->capture_default_str();
  pay->add_flag("--json", o.json, "The payment as one JSON object on stdout");
}

void add_up(CLI::App& app, UpOptions& o) {
  CLI::App* up =
      app.add_subcommand("up", "Start a funded cluster and keep it until Ctrl-C or SIGTERM");
  up->add_option("--scheme", o.plan.scheme, "What signs: " + crypto::scheme_names())
      ->capture_default_str();
  up->add_option("--keys", o.plan.keys,
                 "dealt (by this tool), or dkg: the signers make the key, and nobody knows it")
      ->capture_default_str();
  up->add_option("--vault", o.plan.vault,
                 "What seals each signer's share: file, or token (a SoftHSM token of its own)")
      ->capture_default_str();
  up->add_flag("!--no-client-signatures", o.plan.client_signatures,
               "Take requests that no client signed");
  add_number(*up, "--signers", o.signers, "How many signers (5; musig2: 3; single and hsm: 1)");
  add_number(*up, "--threshold", o.threshold,
             "How many of them sign: more than half (3; musig2, single, hsm: all)");
  add_number(*up, "--coordinators", o.plan.coordinators, "How many coordinators")
      ->capture_default_str();
  add_number(*up, "--nodes", o.plan.nodes, "Bitcoin nodes: 1, or 2 for a fallback", 1, 2)
      ->capture_default_str();
  up->add_option("--log", o.plan.log,
                 "etcd, or sqlite: one ledger replica with its log in a file")
      ->capture_default_str();
  add_number(*up, "--coins", o.coins, "Coins of the wallet at the start")->capture_default_str();
  add_number(*up, "--block-interval-ms", o.plan.block_interval_ms, "A block is mined this often")
      ->capture_default_str();
  add_number(*up, "--snapshot-interval", o.plan.snapshot_interval,
             "Ledger entries between two snapshots, a multiple of 64; 0: none")
      ->capture_default_str();
  up->add_option("--runs", o.runs_dir, "Where run folders are made")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  up->add_flag("--json", o.json, "One line on stdout when ready");
  up->add_flag("--no-restart", o.no_restart, "A process that ends stays down");
  up->add_flag("--keep", o.keep, "Leave the cluster's keys in an etcd that you run");
  add_remote_etcd(*up, o.binaries);
  add_guest_signer(*up, o.binaries);
}

void add_deploy(CLI::App& app, DeployOptions& o, DeployKeyOptions& key) {
  CLI::App* deploy = app.add_subcommand(
      "deploy", "Write the files of a cluster on several machines (docs/DEPLOY.md)");
  deploy->add_option("OUT", o.out, "A new folder")->required();
  CLI::Option* hosts =
      deploy->add_option("--hosts", o.hosts, "The machines' IPv4 addresses, separated by commas")
          ->delimiter(',');
  deploy->add_option("--scheme", o.plan.scheme, "What signs: " + crypto::scheme_names())
      ->capture_default_str();
  deploy->add_option("--keys", o.plan.keys, "Who makes the key: dealt (this command) or dkg: the "
                     "signers, where they run, and nobody knows it")
      ->capture_default_str();
  CLI::Option* host_keys = deploy->add_option(
      "--host-keys", key.host_keys, "dkg, then: what each signer's make-host-key printed");
  host_keys->excludes(hosts);
  deploy->add_option("--key-proof", key.key_proof, "dkg, last: the coordinator's key-proof.json")
      ->excludes(hosts)
      ->excludes(host_keys);
  add_number(*deploy, "--passphrase-fd", o.passphrase_fd,
             "Seal the shares with passphrases from this descriptor: one line, or one per signer")
      ->needs(hosts);
  add_number(*deploy, "--signers", o.signers, "How many signers (5)");
  add_number(*deploy, "--threshold", o.threshold, "How many of them sign: more than half (3)");
  o.plan.coordinators = 3;
  o.plan.nodes = 2;
  add_number(*deploy, "--coordinators", o.plan.coordinators, "How many coordinators")
      ->capture_default_str();
  add_number(*deploy, "--nodes", o.plan.nodes, "Bitcoin nodes: 1, or 2 for a fallback", 1, 2)
      ->capture_default_str();
  deploy->add_option("--operator", o.operator_address,
                     "One more address that may ask the nodes: where you work");
  deploy->add_option("--state-dir", o.state_dir, "Where the processes keep what they write")
      ->capture_default_str();
  add_number(*deploy, "--first-port", o.first_port, "Ports are counted from this one")
      ->capture_default_str();
}

void add_sim(CLI::App& app, SimOptions& o) {
  CLI::App* sim = app.add_subcommand(
      "sim", "Run schedules of faults through the simulated cluster, in virtual time");
  add_number(*sim, "--schedules", o.schedules, "How many (1000, or what --minutes allows)", 1);
  add_number(*sim, "--seed", o.seed, "The first seed; the others follow it")->capture_default_str();
  add_number(*sim, "--jobs", o.jobs, "Processes; one a core when not given", 1, 1024);
  add_decimal(*sim, "--minutes", o.minutes, "Begin no further schedule after that");
  CLI::Option* scheme =
      sim->add_option("--scheme", o.scheme, sim::scheme_list() + "; stand-in is for breadth")
          ->capture_default_str();
  CLI::Option* twice =
      sim->add_flag("--check-determinism", o.check_determinism, "Run each seed twice and compare");
  sim->add_flag("--no-shrink", o.no_shrink, "Leave failed schedules as they were drawn");
  CLI::Option* from_run =
      sim->add_option("--from-run", o.from_run,
                      "A run's folder: write what fired there as a schedule, and run that");
  sim->add_flag("--ceremonies", o.ceremonies, "Groups that make their key, instead of payments")
      ->excludes(scheme)
      ->excludes(twice)
      ->excludes(from_run);
  sim->add_option("--out", o.out_dir, "Where shrunk schedules are written")
      ->capture_default_str();
  sim->add_flag("--json", o.json, "The result as one JSON object on stdout");
}

void add_replay(CLI::App& app, ReplayOptions& o) {
  CLI::App* replay = app.add_subcommand(
      "replay", "Run one schedule of the simulator again and tell what happens");
  replay->add_option("FILE", o.file, "A schedule file, as a sweep writes it");
  add_number(*replay, "--seed", o.seed, "The schedule of this seed");
  replay->add_option("--scheme", o.scheme, "With --seed: " + sim::scheme_list())
      ->capture_default_str();
  replay->add_flag("--all", o.all, "Also heartbeats, pings and polls");
  replay->add_flag("--json", o.json, "The result as one JSON object on stdout, no trace");
  replay->add_flag("--as-experiment", o.as_experiment,
                   "Print the faults that exist in a live run as a file for `roulette run`");
  replay->add_flag("--shrink", o.shrink, "Write the smallest schedule that fails likewise");
  replay->add_option("--out", o.out_dir, "Where --shrink writes")->capture_default_str();
}

void add_matrix(CLI::App& app, MatrixOptions& o) {
  CLI::App* matrix = app.add_subcommand(
      "matrix", "Kill at every point, in every way, every set of victims; count what was shown");
  CLI::Option* live = matrix->add_flag("--live", o.live, "Real processes");
  matrix->add_option("--scheme", o.selection.scheme, "What signs: " + crypto::scheme_names())
      ->capture_default_str();
  matrix->add_option("--points", o.selection.points, "Only points that fit this glob")
      ->capture_default_str();
  CLI::Option* fault = matrix->add_option(
      "--fault", o.selection.blow,
      "Only this one: SIGTERM, SIGKILL, pause, kill-without-restart or power-loss");
  matrix->add_flag("--full", o.selection.full, "All middle and last passes, not a drawn tenth");
  matrix->add_flag("--slice", o.selection.slice,
                   "One cell a point: SIGKILL of the process that passes it, first pass");
  matrix->add_option("--out", o.out_dir, "Folder of the report and of the clusters' records");
  add_number(*matrix, "--seed", o.selection.seed, "Draws cells, victims and loads")
      ->capture_default_str();
  matrix->add_option("--runs", o.runs_dir, "Where a folder is made without --out")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  matrix->add_flag("--keep", o.keep, "Keep work/ of every cluster");
  matrix->add_flag("--json", o.json, "Print matrix.json on stdout");
  CLI::Option* simulated =
      matrix->add_flag("--sim", o.simulated, "Short stories in the simulator, in virtual time");
  live->excludes(simulated);
  simulated->excludes(fault);
  matrix->add_flag("--pairs", o.pairs, "Also every ordered pair of points, SIGKILL then SIGKILL")
      ->needs(simulated);
  add_number(*matrix, "--jobs", o.jobs, "Processes of --sim; one a core when not given", 1, 1024)
      ->needs(simulated);
  matrix->callback([&o] {
    if (!o.live && !o.simulated) throw CLI::RequiredError("--live or --sim");
  });
  add_binaries(*matrix, o.binaries);
}

void add_reprovision(CLI::App& app, ReprovisionOptions& o) {
  CLI::App* again = app.add_subcommand(
      "reprovision", "Provision signers that lost their journals, under a new share epoch");
  again->add_option("RUN_DIR", o.run_dir, "Folder of the stopped cluster")->required();
  add_number(*again, "--signer", o.signers, "Number of a signer that lost its journal");
  add_number(*again, "--passphrase-fd", o.passphrase_fd,
             "Read the shares' passphrases from this descriptor: one line, or one per signer");
  again->add_flag("--without-ledger", o.without_ledger,
                  "Go on though no replica's tables can be read: a journal that went back and is "
                  "not named is trusted");
  again->add_flag("--retire", o.retire,
                  "Erase the shares of earlier epochs, once a signature of the new one is proven");
  again->add_flag("--json", o.json, "The report as one JSON object on stdout");
}

void add_conform(CLI::App& app, ConformOptions& o) {
  CLI::App* conform =
      app.add_subcommand("conform", "Whether somebody's program keeps the rules of its role");
  conform->require_subcommand(1);
  CLI::App* signer = conform->add_subcommand("signer", "A signer (docs/PROTOCOL.md), rule by rule");
  signer->add_option("ADDRESS", o.address, "ADDRESS:PORT of one that runs on the files of --files");
  signer->add_option("--files", o.folder, "Where its files are; made when it is not there")
      ->check(kNotEmpty);
  signer->add_option("--command", o.command,
                     "A command line that starts it; without both, our own signer is examined")
      ->check(kNotEmpty);
  signer->add_flag("--sealed", o.sealed,
                   "It takes roulette-signer's configuration, with a sealed share");
  signer->add_option("--scheme", o.scheme, "What it signs by")->capture_default_str();
  signer->add_option("--rule", o.rules, "Try only this rule (repeatable); never exits with 0")
      ->allow_extra_args(false);
  signer->add_flag("--json", o.json, "The findings as one JSON object on stdout");
}

void add_renew(CLI::App& app, RenewOptions& o) {
  CLI::App* renew = app.add_subcommand(
      "renew", "New shares of the same key, made by the signers of a cluster while it pays");
  renew->add_option("RUN_DIR", o.run_dir, "Folder of the cluster")->required();
  add_number(*renew, "--lost", o.lost, "Number of a signer whose share or journal is gone");
  add_number(*renew, "--replace", o.replaced, "Number of a signer that goes, for another one");
  add_number(*renew, "--signers", o.signers, "So many from now on: new ones join", 1, 128);
  add_number(*renew, "--threshold", o.threshold, "So many sign from now on", 1, 128);
  add_number(*renew, "--passphrase-fd", o.passphrase_fd,
             "Read the shares' passphrases from this descriptor: one line, or one per signer");
  add_number(*renew, "--control-fd", o.control_fd, "")->group("");  // `roulette run` has it
  renew->add_flag("--json", o.json, "The report as one JSON object on stdout");
}

void add_mutants(CLI::App& app, MutantOptions& o) {
  CLI::App* mutants = app.add_subcommand(
      "mutants", "Hunt each planted bug with the simulator (a build of tools/mutants only)");
  mutants->add_option("NAME", o.only, "These bugs only");
  add_number(*mutants, "--schedules", o.schedules,
             "At most, for each bug; 5000 when not given, 20000 with the stand-in", 1);
  mutants->add_option("--scheme", o.scheme, sim::scheme_list() + "; stand-in is for breadth")
      ->capture_default_str();
  add_number(*mutants, "--seed", o.seed, "The first seed")->capture_default_str();
  add_number(*mutants, "--jobs", o.jobs, "Processes; one a core when not given", 1, 1024);
  mutants->add_option("--runs", o.runs_dir, "Where the smallest schedule of each find is kept")
      ->capture_default_str();
  add_binaries(*mutants, o.binaries);
  mutants->add_flag("--live", o.live, "On real processes: each bug's cell");
  mutants->add_option("--cells", o.cells_dir, "With --live: the folder of the cells' experiments")
      ->capture_default_str();
  mutants->add_flag("--list", o.list, "Name the bugs and what must find them, and stop");
  mutants->add_flag("--json", o.json, "The table as one JSON object on stdout");
}

void add_bench(CLI::App& app, BenchOptions& o) {
  CLI::App* bench = app.add_subcommand(
      "bench", "Measure what signing costs on this machine, peers beside each other in one run");
  bench->add_option("PART", o.parts, "steps (of a signing, in process), signing (real signers) or "
                                     "service (whole clusters); all when none is named")
      ->check(CLI::IsMember({"steps", "signing", "service"}));
  add_number(*bench, "--repetitions", o.repetitions, "Of each step; figures are their medians", 1,
             1000)
      ->capture_default_str();
  add_number(*bench, "--signatures", o.signatures, "Of each set-up of signers", 8, 1000000)
      ->capture_default_str();
  add_number(*bench, "--seconds", o.seconds, "Of each row of the service, behind 3 s of warm-up", 1,
             600)
      ->capture_default_str();
  add_number(*bench, "--clients", o.clients, "Numbers of clients of the service, with 3-of-5", 1,
             1000)
      ->delimiter(',')
      ->capture_default_str();
  add_number(*bench, "--signers", o.signers, "Numbers of signers of the service, with 8 clients", 1,
             128)
      ->delimiter(',')
      ->capture_default_str();
  bench->add_option("--runs", o.runs_dir, "Where the signers' folders are while they run")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  bench->add_option("--out", o.out_file, "Write the JSON to this file as well");
  bench->add_flag("--json", o.json, "Print the figures as JSON on stdout, tables on stderr");
  add_binaries(*bench, o.binaries);
}

void add_report(CLI::App& app, ReportOptions& o) {
  CLI::App* report = app.add_subcommand("report", "A finished run as one HTML page for people");
  report->add_option("RUN", o.run_dir, "A run folder")->required();
  report->add_option("--out", o.out_file, "The page (RUN/report.html)");
  report->add_option("--web", o.web_dir, "Folder of render.mjs (what is shipped)")
      ->envname("ROULETTE_WEB");
  report->add_flag("--pdf", o.pdf, "Print it to A4 as well, by Chromium");
  const std::string attached = "; copied to RUN/attached/, shown and bundled";
  report->add_option("--matrix", o.matrix, "A matrix.json to cite" + attached);
  report->add_option("--mutants", o.mutants, "Output of mutants --json to cite" + attached);
  report->add_option("--compare", o.compare, "A compare.json to cite" + attached);
}

void add_evidence(CLI::App& app, KeyOptions& k, BundleOptions& b, VerifyOptions& v) {
  CLI::App* key = app.add_subcommand("key", "The operator's key, which signs bundles");
  key->require_subcommand(1);
  for (CLI::App* one : {key->add_subcommand("new", "Make one; it is never written over"),
                        key->add_subcommand("show", "Its fingerprint and public part")})
    one->add_option("--key", k.path, "Its file (operator.pem in the user's configuration folder)");
  CLI::App* bundle = app.add_subcommand(
      "bundle", "A finished run as one signed file that an auditor can check");
  bundle->add_option("RUN", b.run_dir, "A run folder")->required();
  bundle->add_option("--key", b.key, "Who signs (operator.pem in the configuration folder)");
  bundle->add_option("--out", b.out_file, "The bundle's file (RUN.tar)");
  bundle->add_option("--time-stamp", b.time_stamp,
                     "An RFC 3161 response for this bundle's statement.dsse.json");
  bundle->add_option("--web", b.web_dir, "For a report.html that is missing: as for `report`")
      ->envname("ROULETTE_WEB");
  CLI::App* verify = app.add_subcommand(
      "verify", "Check a bundle: every byte, signatures, and the verdict from the raw records");
  verify->add_option("BUNDLE", v.bundle, "A bundle's file")->required();
  verify->add_option("--trust", v.trust,
                     "Whose bundle it must be: a fingerprint, or a key's file; without it only "
                     "consistency is shown");
  verify->add_option("--tsa", v.authority,
                     "The certificate of the authority that must have stamped it, in PEM");
  verify->add_option("--governance", v.governance,
                     "The audit log that must have allowed the run: its fingerprint, as `govern "
                     "init` printed it");
  add_number(*verify, "--min-rules", v.min_rules,
             "Refuse a verdict that was judged under an older version of the rules (default 1)", 1,
             1'000'000);
  verify->add_flag("--json", v.json, "The findings as JSON on stdout");
}

void add_plan(CLI::App& govern, GovernOptions& o) {
  CLI::App* plan = govern.add_subcommand("plan", "Ask for approval of one run of an experiment");
  plan->add_option("FILE", o.run.paths, "The experiment")->required()->expected(1);
  add_number(*plan, "--seed", o.run.seed, "As `run` will be told");
  add_number(*plan, "--duration", o.run.duration_s, "As `run` will be told");
  plan->add_option("--var", o.run.variables, "As `run` will be told")->allow_extra_args(false);
  plan->add_flag("--search", o.search, "For a whole `escalate` of this file, up to what it does");
  plan->add_option("--from", o.from, "It may run from then on: 2026-12-24T08:00:00Z (now)");
  plan->add_option("--until", o.until, "And strikes until then (a day later)");
  add_seat(*plan, o.folder, o.key);
}

void add_people_change(CLI::App& govern, GovernOptions& o) {
  CLI::App* change =
      govern.add_subcommand("change", "Propose other people: the others have to sign it");
  change->add_option("--person", o.people, "NAME:ROLE:KEY: a new one, or another key or role")
      ->allow_extra_args(false);
  change->add_option("--remove", o.remove, "A name")->allow_extra_args(false);
  add_number(*change, "--approvals", o.new_approvals, "Of different approvers, for one run");
  change->add_option("--reason", o.reason, "For those who sign it");
  add_seat(*change, o.folder, o.key);
  CLI::App* agree = govern.add_subcommand("agree", "Sign a proposal of other people");
  add_number(*agree, "PROPOSAL", o.plan, "Its number")->required();
  add_seat(*agree, o.folder, o.key);
}

void add_govern(CLI::App& app, GovernOptions& o) {
  CLI::App* govern = app.add_subcommand(
      "govern", "Who may run what: people, plans and their approvals, the signed log of all acts");
  govern->require_subcommand(1);
  CLI::App* init = govern->add_subcommand("init", "Found a governance folder");
  init->add_option("FOLDER", o.folder, "It is made when it is missing")
      ->required()
      ->check(kNotEmpty);
  init->add_option("--person", o.people,
                   "NAME:ROLE:KEY, once for each: viewer, operator, approver or auditor; the key "
                   "as 64 hex digits or a file in PEM")
      ->required()
      ->allow_extra_args(false);
  add_number(*init, "--approvals", o.approvals, "Of different approvers, for one run", 1, 100)
      ->capture_default_str();
  init->add_flag("--clusters-too", o.clusters_too,
                 "Runs on a cluster of the tool's own need approval as well");
  init->add_option("--key", o.key, "Who founds it (operator.pem in the configuration folder)");
  for (CLI::App* one : {govern->add_subcommand("status", "Its people, its lever, open plans"),
                        govern->add_subcommand("log", "Every act, and what is wrong with the log")})
    one->add_option("--govern", o.folder, "The governance folder (ROULETTE_GOVERN)")
        ->check(kNotEmpty);
  add_plan(*govern, o);
  CLI::App* approve = govern->add_subcommand("approve", "Sign a plan, which is shown, as approver");
  add_number(*approve, "PLAN", o.plan, "Its number")->required();
  add_seat(*approve, o.folder, o.key);
  add_people_change(*govern, o);
  CLI::App* note = govern->add_subcommand("note", "Log an act that was done by hand");
  note->add_option("ACT", o.act, "provisioned or tokens-changed")
      ->required()
      ->check(CLI::IsMember({"provisioned", "tokens-changed"}));
  note->add_option("FILE", o.file, "What came of it: its SHA-256 is logged")->required();
  note->add_option("--reason", o.reason, "Why");
  add_seat(*note, o.folder, o.key);
}

void add_lever(CLI::App& app, LeverOptions& o) {
  CLI::App* lever = app.add_subcommand(
      "lever", "Stops the running experiment, and holds all others back until it is released");
  lever->require_subcommand(1);
  for (CLI::App* one :
       {lever->add_subcommand("engage", "Stop now; every role may, with or without a key"),
        lever->add_subcommand("release", "As another person than who engaged it"),
        lever->add_subcommand("status", "Whether it is engaged (1), and by whom")}) {
    add_seat(*one, o.folder, o.key);
    if (one->get_name() == "status") continue;
    one->add_option("--reason", o.reason, "Record why; any text, also an empty one");
    one->add_option("WORDS", o.words, "More words of the reason");
  }
}

void add_programme(CLI::App& app, ProgrammeOptions& o) {
  CLI::App* programme = app.add_subcommand(
      "programme", "A year's bundles as one page: services, objectives, findings and retests");
  programme->add_option("FOLDER", o.folder, "Where the bundles and their programme.yaml lie")
      ->required()
      ->check(kNotEmpty);
  programme->add_option("--as-of", o.as_of, "The day on which deadlines are judged (today)")
      ->check(kNotEmpty);
}

void add_postmortem(CLI::App& app, PostmortemOptions& o) {
  CLI::App* postmortem = app.add_subcommand(
      "postmortem", "A failed run as drafts in Markdown: a blameless post-mortem and a runbook");
  postmortem->add_option("RUN", o.run_dir, "A run folder")->required()->check(kNotEmpty);
  postmortem->add_option("--out", o.out_dir, "The folder to write them to")
      ->check(kNotEmpty)
      ->capture_default_str();
}

void add_tap(CLI::App& app, TapOptions& o) {
  CLI::App* tap = app.add_subcommand(
      "tap", "Proxies in front of your own programs, at whose messages a run can strike");
  tap->require_subcommand(1);
  CLI::App* serve = tap->add_subcommand("serve", "Be one, until it is told to end");
  serve->add_option("LISTEN", o.listen, "Where your program connects to: 127.0.0.1:PORT")
      ->required();
  serve->add_option("TO", o.to, "What it means to talk to: 127.0.0.1:PORT")->required();
  tap->add_subcommand("list", "Those that stand on this machine");
  tap->add_subcommand("stop", "End one; whoever talks through it is cut off")
      ->add_option("LISTEN", o.listen, "Where it listens")
      ->required();
}

void add_node(CLI::App& app, NodeOptions& o) {
  CLI::App* node = app.add_subcommand(
      "node", "A Bitcoin node on regtest with a funded wallet, for a service of your own");
  node->add_option("FOLDER", o.folder, "Where it keeps its data; made when it is missing")
      ->required()
      ->check(kNotEmpty);
  add_number(*node, "--port", o.port, "Its RPC port on 127.0.0.1", 1, 65535)
      ->capture_default_str();
  node->add_option("--bitcoind", o.bitcoind, "Path of bitcoind");
}

void add_serve(CLI::App& app, ServeOptions& o) {
  CLI::App* serve = app.add_subcommand(
      "serve", "A live page of the runs here, on 127.0.0.1: watch, start, stop, compare");
  serve->add_option("--runs", o.runs_dir, "The folder of runs")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  serve->add_option("--experiments", o.experiments, "The folder of your own experiment files")
      ->check(kNotEmpty)
      ->capture_default_str();
  add_number(*serve, "--port", o.port, "Where it listens on 127.0.0.1; 0: any free port")
      ->capture_default_str();
  serve->add_option("--origin", o.origins,
                    "Where a proxy of yours shows it: https://console.example.org")
      ->allow_extra_args(false);
  // What it starts obeys the same folder.
  serve
      ->add_option_function<std::string>(
          "--govern",
          [](const std::string& folder) { ::setenv("ROULETTE_GOVERN", folder.c_str(), 1); },
          "A governance folder: its people sign in with their keys, its rules are obeyed")
      ->check(kNotEmpty);
  serve->add_option("--token-file", o.token_file,
                    "Its token; made when missing (serve.token among the runs)")
      ->check(kNotEmpty);
}

void add_doctor(CLI::App& app, DoctorOptions& o) {
  CLI::App* doctor =
      app.add_subcommand("doctor", "Check what a run needs: each line ok, or the remedy");
  doctor->add_flag("--json", o.json, "Findings as JSON on stdout");
  doctor->add_option("--runs", o.runs_dir, "Where run folders would be made")
      ->capture_default_str()
      ->envname("ROULETTE_RUNS");
  add_remote_etcd(*doctor, o.binaries);
}

ManualOption as_data(const CLI::Option& option) {
  ManualOption out{{}, option.get_description(), option.get_default_str(), false, false};
  for (const std::string& name : option.get_snames()) out.names.push_back("-" + name);
  for (const std::string& name : option.get_lnames()) out.names.push_back("--" + name);
  out.positional = out.names.empty();
  if (out.positional) out.names.push_back(option.get_name());
  out.takes_value = option.get_items_expected_max() > 0;
  return out;
}

// The program and its commands, in the order of --help.
void collect(const CLI::App& app, const std::string& name, std::vector<ManualCommand>& out) {
  ManualCommand command{name, app.get_description(), {}};
  for (const CLI::Option* option : app.get_options())
    if (!option->get_group().empty()) command.options.push_back(as_data(*option));
  out.push_back(std::move(command));
  for (const CLI::App* inner : app.get_subcommands([](const CLI::App*) { return true; }))
    collect(*inner, (name.empty() ? "" : name + " ") + inner->get_name(), out);
}

std::string full_name(const CLI::App& command) {
  const CLI::App* parent = command.get_parent();
  return parent == nullptr ? "roulette" : full_name(*parent) + " " + command.get_name();
}

// What was typed and is none of the words that can stand there, with the nearest that can.
std::optional<std::string> unknown_word(const CLI::App& command) {
  for (const std::string& word : command.remaining()) {
    if (word == "--") continue;
    const std::string name = full_name(command);
    const bool flag = word.starts_with("-");
    std::vector<std::string> known;
    if (flag) {
      for (const CLI::Option* option : command.get_options())
        for (const std::string& one : as_data(*option).names)
          if (one.starts_with("-")) known.push_back(one);
    } else {
      for (const CLI::App* inner : command.get_subcommands([](const CLI::App*) { return true; }))
        known.push_back(inner->get_name());
    }
    const std::string typed = word.substr(0, word.find('='));
    const auto meant = nearest_word(typed, known);
    const std::string hint = meant ? "; did you mean " + *meant + "?" : "";
    const std::string list = " (`" + name + " --help` lists them)";
    if (flag) return "`" + name + "` has no flag '" + typed + "'" + hint + list;
    if (!known.empty()) return "'" + word + "' is no command of `" + name + "`" + hint + list;
    return "`" + name + "` does not know what to do with '" + word + "'" + list;
  }
  for (const CLI::App* inner : command.get_subcommands())
    if (const auto found = unknown_word(*inner)) return found;
  return std::nullopt;
}

int refuse_words(const CLI::App& app, const CLI::ParseError& error) {
  // A word that nobody knows is why something else is missing.
  if (const auto unknown = unknown_word(app))
    return report_error(Error{ErrorKind::Usage, *unknown});
  app.exit(error);
  return kExitUsage;
}

// An unset shell variable must not select a default (`--trust ""`), nor make the next flag the
// value (`--runs --keep`). A --reason is free text: the emergency stop takes any.
void refuse_missing_values(CLI::App& command) {
  const auto check = [&command](std::string& text) -> std::string {
    if (text.starts_with("--") && command.get_option_no_throw(text.substr(0, text.find('='))))
      return "its value is missing: is a variable not set?";
    return kNotEmpty(text);
  };
  for (CLI::Option* option : command.get_options())
    if (option->get_items_expected_max() > 0 && !option->check_lname("reason"))
      option->check(CLI::Validator(check, ""));
  for (CLI::App* inner : command.get_subcommands([](CLI::App*) { return true; }))
    refuse_missing_values(*inner);
}

// CLI11 reads `--out= FILE` as `--out FILE`, and `--yes=` as `--yes`.
Status refuse_empty_assignments(int argc, char** argv) {
  for (int i = 1; i < argc && std::string(argv[i]) != "--"; ++i) {
    const std::string word = argv[i];
    if (word.starts_with("--") && word.find('=') == word.size() - 1 && word != "--reason=")
      return Error{ErrorKind::Usage, word + ": it is empty: is a variable not set?"};
  }
  return {};
}

int print_manual(const CLI::App& app, bool completion) {
  std::vector<ManualCommand> commands;
  collect(app, "", commands);
  std::cout << (completion ? bash_completion(commands) : man_page(commands, app.get_footer()));
  return kExitPass;
}

int govern_command(const CLI::App& which, const GovernOptions& options) {
  if (which.got_subcommand("init")) return govern_init_command(options);
  if (which.got_subcommand("plan")) return govern_plan_command(options);
  if (which.got_subcommand("approve")) return govern_approve_command(options);
  if (which.got_subcommand("change")) return govern_change_command(options);
  if (which.got_subcommand("agree")) return govern_agree_command(options);
  if (which.got_subcommand("note")) return govern_note_command(options);
  return which.got_subcommand("log") ? govern_log_command(options)
                                     : govern_status_command(options);
}

int dispatch(int argc, char** argv) {
  CLI::App app{
      "Quorum Roulette: kills a threshold-signing cluster inside its rounds and proves that money "
      "moved exactly once"};
  app.require_subcommand(1);
  app.set_version_flag("--version", "roulette " ROULETTE_VERSION);
  app.footer(
      "Exit codes: 0 pass, 1 fail, 2 inconclusive or something missing, 64 wrong file or flags, 70 "
      "internal error.");
  RunOptions run;
  CompareOptions compare;
  ClientSignatureOptions client_signature;
  ExplainOptions explain;
  CleanOptions clean;
  InitOptions init;
  DiscoverOptions discover;
  ImportOptions import;
  JudgeOptions judge;
  EscalateOptions escalate;
  UpOptions up;
  PayOptions pay;
  DeployOptions deploy;
  DeployKeyOptions deploy_key;
  SimOptions sim;
  ReplayOptions replay;
  ReprovisionOptions reprovision;
  RenewOptions renew;
  ConformOptions conform;
  MutantOptions mutants;
  TraceOptions trace;
  DoctorOptions doctor;
  TapOptions tap;
  NodeOptions node;
  BenchOptions bench;
  MatrixOptions matrix;
  KeyOptions key;
  BundleOptions bundle;
  VerifyOptions verify;
  ReportOptions report;
  GovernOptions govern;
  LeverOptions lever;
  ProgrammeOptions programme;
  PostmortemOptions postmortem;
  ServeOptions serve;
  bool json = false;
  add_run(app, run);
  add_compare(app, compare);
  add_client_signature(app, client_signature);
  add_explain(app, explain);
  add_clean(app, clean);
  add_init(app, init);
  add_discover(app, discover);
  add_import(app, import);
  add_trace(app, trace);
  add_escalate(app, escalate);
  add_judge(app, judge);
  add_up(app, up);
  add_pay(app, pay);
  add_deploy(app, deploy, deploy_key);
  add_sim(app, sim);
  add_replay(app, replay);
  add_reprovision(app, reprovision);
  add_renew(app, renew);
  add_conform(app, conform);
  add_mutants(app, mutants);
  add_serve(app, serve);
  add_doctor(app, doctor);
  add_tap(app, tap);
  add_node(app, node);
  app.add_subcommand("setup",
                     "Fetch etcd and bitcoind for a machine that has none (root: for everybody)");
  add_bench(app, bench);
  add_matrix(app, matrix);
  add_evidence(app, key, bundle, verify);
  add_report(app, report);
  add_govern(app, govern);
  add_lever(app, lever);
  add_programme(app, programme);
  add_postmortem(app, postmortem);
  bool of_ceremony = false;
  CLI::App* killpoints =
      app.add_subcommand("killpoints", "List the points where a process can be stopped");
  killpoints->add_flag("--ceremony", of_ceremony, "Those of a key's making and renewal instead");
  killpoints
      ->add_flag("--json", json, "JSON on stdout");
  app.add_subcommand(
         "version",
         "The version of the tool and of its scheme; doctor shows those of etcd and bitcoind")
      ->add_flag("--json", json, "JSON on stdout");
  app.add_subcommand("completion", "Print a shell completion made of these commands")
      ->require_subcommand(1)
      ->add_subcommand("bash", "eval \"$(roulette completion bash)\"");
  app.add_subcommand("man", "Print the man page (| man -l -)");
  refuse_missing_values(app);
  if (const Status given = refuse_empty_assignments(argc, argv); !given)
    return report_error(given.error());
  try {
    app.parse(argc, argv);
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& error) {
    return refuse_words(app, error);
  }
  run.program = judge.program = mutants.program = pay.program = up.program = argv[0];
  init.program = discover.program = import.program = argv[0];
  if (app.got_subcommand("man")) return print_manual(app, false);
  if (app.got_subcommand("completion")) return print_manual(app, true);
  if (app.got_subcommand("explain")) return explain_command(explain);
  if (app.got_subcommand("clean")) return clean_command(clean);
  if (app.got_subcommand("tap")) {
    const CLI::App* which = app.get_subcommand("tap");
    if (which->got_subcommand("serve")) return tap_serve_command(tap);
    return which->got_subcommand("list") ? tap_list_command() : tap_stop_command(tap);
  }
  if (app.got_subcommand("init")) return init_command(init);
  if (app.got_subcommand("discover")) return discover_command(discover);
  if (app.got_subcommand("import")) return import_command(import);
  if (app.got_subcommand("node")) return node_command(node);
  if (app.got_subcommand("serve")) return serve_command(serve);
  if (app.got_subcommand("trace")) return trace_command(trace);
  if (app.got_subcommand("client-signature"))
    return client_signature_command(client_signature);
  if (app.got_subcommand("judge")) return judge_command(judge);
  if (app.got_subcommand("pay")) return pay_command(pay);
  if (app.got_subcommand("deploy"))
    return run_logged(govern::acts::kProvisioned, "deploy", deploy.out, [&] {
      return deploy_key.asked() ? deploy_key_command(deploy.out, deploy_key)
                                : deploy_command(deploy);
    });
  if (app.got_subcommand("bundle")) return bundle_command(bundle);
  if (app.got_subcommand("verify")) return verify_command(verify);
  if (app.got_subcommand("report")) return report_command(report);
  if (app.got_subcommand("programme")) return programme_command(programme);
  if (app.got_subcommand("postmortem")) return postmortem_command(postmortem);
  if (app.got_subcommand("key"))
    return app.get_subcommand("key")->got_subcommand("new") ? key_new_command(key)
                                                            : key_show_command(key);
  if (app.got_subcommand("govern")) return govern_command(*app.get_subcommand("govern"), govern);
  if (app.got_subcommand("lever")) {
    const CLI::App* which = app.get_subcommand("lever");
    if (which->got_subcommand("engage")) return lever_engage_command(lever);
    return which->got_subcommand("release") ? lever_release_command(lever)
                                            : lever_status_command(lever);
  }
  if (const Status bug = runtime::choose_planted_bug(); !bug) return report_error(bug.error());
  if (app.got_subcommand("run")) return run_command(run);
  if (app.got_subcommand("compare")) return compare_command(compare);
  if (app.got_subcommand("escalate")) return escalate_command(escalate);
  if (app.got_subcommand("up")) return up_command(up);
  if (app.got_subcommand("sim")) return sim_command(sim);
  if (app.got_subcommand("replay")) return replay_command(replay);
  if (app.got_subcommand("matrix")) {
    const Status allowed = matrix.live ? refuse_under_rules("matrix --live") : Status{};
    return allowed ? matrix_command(matrix) : report_error(allowed.error());
  }
  if (app.got_subcommand("reprovision"))
    return run_logged(govern::acts::kProvisioned, "reprovision", reprovision.run_dir,
                      [&] { return reprovision_command(reprovision); });
  if (app.got_subcommand("conform")) {
    const Status allowed = refuse_if_required_or_stopped("conform");
    return allowed ? conform_command(conform) : report_error(allowed.error());
  }
  // A run starts this one as a step of its own, and has its own entries in the audit log.
  if (app.got_subcommand("renew") && renew.control_fd) return renew_command(renew);
  if (app.got_subcommand("renew"))
    return run_logged(govern::acts::kProvisioned, "renew", renew.run_dir,
                      [&] { return renew_command(renew); });
  if (app.got_subcommand("mutants")) return mutants_command(mutants);
  if (app.got_subcommand("setup")) return setup_command();
  if (app.got_subcommand("doctor")) return doctor_command(doctor);
  if (app.got_subcommand("bench")) return bench_command(bench);
  if (app.got_subcommand("killpoints") && of_ceremony) return print_ceremony_points();
  if (app.got_subcommand("killpoints")) return killpoints_command(json);
  return version_command(json);
}

}  // namespace
}  // namespace roulette::chaos

int main(int argc, char** argv) {
  roulette::chaos::filter_terminal_output();
  try {
    return roulette::chaos::told(roulette::chaos::dispatch(argc, argv));
  } catch (const std::exception& error) {
    std::cerr << "internal error: " << error.what() << std::endl;
    return roulette::chaos::kExitInternal;
  }
}
