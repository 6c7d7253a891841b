// The commands of `roulette`: parsed by main.cpp, each in a file of its own.
//
// Invariant: a command returns one of the exit codes below and has printed why; JSON goes to
// stdout, progress to stderr. Nothing here decides what a verdict is (chaos/judge does).
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "chaos/judge/verdict.h"
#include "chaos/run/run.h"
#include "chaos/strategy/one_run.h"
#include "chaos/target/cluster/cluster.h"
#include "chaos/text/exit_code.h"

namespace roulette::chaos {

struct UpOptions {
  ClusterPlan plan;  // signers and threshold: below, or what the scheme has
  std::optional<std::uint16_t> signers, threshold;
  std::string runs_dir = "runs";
  std::uint32_t coins = 400;
  bool json = false;
  bool keep = false;  // leaves its keys in an etcd that the user runs
  bool no_restart = false;  // a process that ends stays down
  std::string program;      // as it was called, for the first payment
  BinaryOptions binaries;
};
[[nodiscard]] int up_command(const UpOptions& options);

struct DeployOptions {
  ClusterPlan plan;  // signers and threshold: below, or what the scheme has
  std::optional<std::uint16_t> signers, threshold;
  std::vector<std::string> hosts;  // numeric IPv4 addresses
  std::string operator_address;    // may ask the nodes besides them; empty: nobody
  std::string out;                 // must not exist
  std::string state_dir = "/var/lib/roulette";
  std::uint16_t first_port = 7100;
  std::optional<int> passphrase_fd;
};
// Starts nothing.
[[nodiscard]] int deploy_command(const DeployOptions& options);

struct BenchOptions {
  std::vector<std::string> parts;  // "steps", "signing", "service"; empty: all
  unsigned repetitions = 9;        // of each step
  std::size_t signatures = 400;    // of each set-up of signers
  std::uint32_t seconds = 10;      // of each row of the service, its warm-up apart
  std::vector<std::uint32_t> clients{1, 8, 64, 256};  // with 3-of-5
  std::vector<std::uint16_t> signers{3, 5, 7, 15};    // with 8 clients
  std::string runs_dir = "runs";
  std::string out_file;  // the JSON, besides; empty: none
  bool json = false;
  BinaryOptions binaries;
};
[[nodiscard]] int bench_command(const BenchOptions& options);

struct ClientSignatureOptions {
  std::string key_file, cluster, client = "roulette";
  std::string idempotency_key, account, address;
  std::int64_t amount_sat = 0;
};
// Prints the value of Client-Signature (docs/API.md).
[[nodiscard]] int client_signature_command(const ClientSignatureOptions& options);

struct PayOptions {
  std::string run_dir;  // empty: the only cluster that runs below runs_dir
  std::string runs_dir = "runs";
  std::string to;  // an address or a bitcoin: URI; empty: an address that is made
  std::optional<std::int64_t> amount_sat;  // without: the URI's, else a small one
  std::string account;                     // empty: the first one
  std::string idempotency_key;             // empty: a new one, which is printed before it is used
  std::uint32_t seconds = 60;              // for an answer and a block
  bool json = false;
  std::string program;  // as it was called, for what to type when nobody answered
};
// 1: refused for good, nothing was paid. 2: not known to be paid; the same key may be tried again.
[[nodiscard]] int pay_command(const PayOptions& options);

struct ExplainOptions {
  std::string run_dir;
  bool json = false;
};
// Exit code 0 whatever the verdict is: it was explained.
[[nodiscard]] int explain_command(const ExplainOptions& options);

struct PostmortemOptions {
  std::string run_dir;
  std::string out_dir = ".";  // of the two drafts
};
// Drafts of a run that failed; 2 for any other.
[[nodiscard]] int postmortem_command(const PostmortemOptions& options);

struct InitOptions {
  std::string file = "experiment.yaml";
  bool system = false;  // on a system of the user's own
  std::string program;  // as it was called, for what to type next
};
[[nodiscard]] int init_command(const InitOptions& options);

struct DiscoverOptions {
  std::string file = "experiment.yaml";
  std::string proc = "/proc";
  std::string engine;   // a container engine's socket; empty: where one usually listens
  std::string program;  // as it was called, for what to type next
};
// Looks at this machine, and changes nothing but the file that it writes.
[[nodiscard]] int discover_command(const DiscoverOptions& options);

struct ImportOptions {
  std::string file;  // another tool's
  std::string out = "experiment.yaml";
  bool partly = false;  // go on without what cannot be done here
  std::string program;  // as it was called, for what to type next
};
[[nodiscard]] int import_command(const ImportOptions& options);

struct CleanOptions {
  std::string runs_dir = "runs";
  std::size_t keep = 10;  // the newest
  bool failed = false;    // those too that failed
  bool yes = false;       // delete
};
[[nodiscard]] int clean_command(const CleanOptions& options);

struct TraceOptions {
  std::string run_dir;
  std::string withdrawal;  // empty: all
  std::string out;         // empty: stdout, unless they go to a collector
  std::string otlp;        // http://127.0.0.1:4318/v1/traces
};
[[nodiscard]] int trace_command(const TraceOptions& options);

struct JudgeOptions {
  std::string run_dir;
  bool json = false;
  bool without_signature = false;  // of the cluster: for records that were changed on purpose
  std::string program;  // as it was called, for the words at the end
};
[[nodiscard]] int judge_command(const JudgeOptions& options);

struct KeyOptions {
  std::string path;  // empty: the configuration folder's
};
[[nodiscard]] int key_new_command(const KeyOptions& options);
[[nodiscard]] int key_show_command(const KeyOptions& options);

struct BundleOptions {
  std::string run_dir;
  std::string key;       // a key's file; empty: the configuration folder's
  std::string out_file;  // empty: beside the run folder
  std::string time_stamp;  // an RFC 3161 response's file
  std::string web_dir;     // as for a report, which is made where it is missing
};
[[nodiscard]] int bundle_command(const BundleOptions& options);

struct ReportOptions {
  std::string run_dir;
  std::string out_file;  // empty: report.html in the run folder
  std::string web_dir;   // of render.mjs and its packages; empty: what is shipped
  bool pdf = false;      // beside it, by Chromium
  std::string matrix, mutants, compare;  // files of other runs' results to attach; empty: none
};
[[nodiscard]] int report_command(const ReportOptions& options);
// The page alone, without a word. Preflight where this machine lacks something, with the remedy.
[[nodiscard]] Status make_report(const ReportOptions& options);
[[nodiscard]] std::string report_page(const ReportOptions& options);

struct VerifyOptions {
  std::string bundle;
  std::optional<std::string> trust;  // a fingerprint or a key's file; none: nobody in particular
  std::optional<std::string> authority;  // of time stamps: a certificate's file
  std::optional<std::string> governance;  // fingerprint of the audit log that allowed the run
  std::uint32_t min_rules = 1;  // the oldest version of the verdict rules that is accepted
  bool json = false;
};
// 1 when anything in the bundle is not as it must be; its verdict is printed, and does not count.
[[nodiscard]] int verify_command(const VerifyOptions& options);

struct ProgrammeOptions {
  std::string folder;  // of programme.yaml and bundles; the page is written there
  std::string as_of;   // a day; empty: today
};
// 1: something needs somebody. 2: something could not be shown.
[[nodiscard]] int programme_command(const ProgrammeOptions& options);

struct TapOptions {
  std::string listen, to;  // "127.0.0.1:18500"
};
// A proxy until it is told to end.
[[nodiscard]] int tap_serve_command(const TapOptions& options);
[[nodiscard]] int tap_list_command();
[[nodiscard]] int tap_stop_command(const TapOptions& options);

struct NodeOptions {
  std::string folder;
  std::uint16_t port = 18443;
  std::string bitcoind;  // --bitcoind
};
// Returns only when no node could be started.
[[nodiscard]] int node_command(const NodeOptions& options);

struct ServeOptions {
  std::string runs_dir = "runs";
  std::string experiments = ".";  // the folder of the user's own
  std::string token_file;         // empty: serve.token in runs_dir
  std::uint16_t port = 7180;
  std::vector<std::string> origins;  // of the user's proxies
};
// The live page, until SIGINT or SIGTERM; its one-time link is the one line on stdout.
[[nodiscard]] int serve_command(const ServeOptions& options);

struct DoctorOptions {
  bool json = false;
  std::string runs_dir = "runs";
  BinaryOptions binaries;
};
[[nodiscard]] int doctor_command(const DoctorOptions& options);
// Fetches etcd and bitcoind, unless this machine has them.
[[nodiscard]] int setup_command();

struct SimOptions {
  std::optional<std::uint64_t> schedules;  // without, and without `minutes`: 1000
  std::uint64_t seed = 1;                  // the first one
  unsigned jobs = 0;                       // 0: one a usable core
  std::optional<double> minutes;
  std::string scheme = "frost";
  bool check_determinism = false;  // each seed runs twice
  bool json = false;
  bool no_shrink = false;               // a failed schedule is not made smaller
  std::string out_dir = "sim-failures";  // where shrunk schedules go
  std::string from_run;  // a live run's folder: its fired faults as a schedule, which is run
  bool ceremonies = false;  // groups that make their key, instead of clusters that pay
};
[[nodiscard]] int sim_ceremonies(const SimOptions& options);
[[nodiscard]] int sim_command(const SimOptions& options);

struct ReplayOptions {
  std::string scheme = "frost";  // of --seed; a FILE names its own
  std::optional<std::uint64_t> seed;
  std::string file;
  bool all = false;  // heartbeats, pings and polls as well
  bool json = false;
  bool as_experiment = false;  // prints the YAML for `roulette run`, runs no cluster
  bool shrink = false;  // a failing schedule is made smaller and written
  std::string out_dir = "sim-failures";
};
[[nodiscard]] int replay_command(const ReplayOptions& options);

struct ReprovisionOptions {
  std::string run_dir;
  std::vector<std::uint16_t> signers;  // those that lost their journals
  std::optional<int> passphrase_fd;
  bool without_ledger = false;
  bool retire = false;                 // erase the shares of the epochs before, once it is proven
  bool json = false;
};
[[nodiscard]] int reprovision_command(const ReprovisionOptions& options);

struct ConformOptions {
  std::string address;  // of a signer that runs
  std::string folder;   // what it was given
  std::string command;  // or one that starts it
  bool sealed = false;  // its configuration is roulette-signer's
  std::string scheme = "frost";
  std::vector<std::string> rules;  // only these; empty: all
  bool json = false;
};
[[nodiscard]] int conform_command(const ConformOptions& options);

struct RenewOptions {
  std::string run_dir;
  std::vector<std::uint16_t> lost;  // signers whose share or journal is gone
  std::vector<std::uint16_t> replaced;
  std::optional<int> passphrase_fd;
  std::optional<std::uint16_t> signers, threshold;
  std::optional<int> control_fd;  // of the run whose processes it renews (restoration.h)
  bool json = false;
};
[[nodiscard]] int renew_command(const RenewOptions& options);

struct MutantOptions {
  std::vector<std::string> only;   // names; empty: all
  std::optional<std::uint64_t> schedules;  // each bug's cap; nothing: the scheme's own
  std::string scheme = "frost";
  std::uint64_t seed = 1;
  unsigned jobs = 0;  // 0: one a usable core
  bool list = false;
  bool live = false;  // real processes in place of the simulator
  bool json = false;
  std::string runs_dir = "runs/mutants";
  std::string cells_dir = "chaos/mutants";  // experiments of --live
  std::string program;
  BinaryOptions binaries;
};
[[nodiscard]] int mutants_command(const MutantOptions& options);
// The names of all planted bugs of this build; a release has none.
[[nodiscard]] std::vector<std::string> planted_bugs();

[[nodiscard]] int killpoints_command(bool json);
[[nodiscard]] int version_command(bool json);

}  // namespace roulette::chaos
