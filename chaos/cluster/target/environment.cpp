// What a run ran on: see environment.h.
#include "chaos/cluster/target/environment.h"

#include <array>
#include <filesystem>
#include <thread>

#include <fcntl.h>
#include <sys/utsname.h>
#include <time.h>
#include <unistd.h>
#include <nlohmann/json.hpp>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/stats/quantile.h"
#include "chaos/cluster/target/node_version.h"
#include "common/crypto/hash.h"
#include "common/runtime/clock.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/planted_bug.h"

namespace roulette::chaos::cluster {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxProgramBytes = 256u << 20;
constexpr int kCommits = 50;
constexpr Duration kVersionLimit = seconds(60);

json program(const std::vector<std::string>& argv) {
  if (argv.empty()) return nullptr;
  const std::string& path = argv.back();
  const Result<Bytes> bytes = runtime::read_whole_file(path, kMaxProgramBytes);
  json out{{"path", path}, {"version", version_line(argv)}, {"sha256", nullptr}};
  if (bytes) out["sha256"] = to_hex(crypto::sha256(*bytes));
  return out;
}

// One that the user runs is named, not hashed.
json etcd_program(const Binaries& binaries) {
  if (binaries.remote_etcd.members.empty()) return program({binaries.etcd});
  std::string members;
  for (const runtime::HttpUrl& url : binaries.remote_etcd.members)
    members += (members.empty() ? "" : ",") + url.text();
  return {{"path", members}, {"version", "run by the user"}, {"sha256", nullptr}};
}

json machine(const std::string& folder) {
  utsname kernel{};
  uname(&kernel);
  const auto commit = fdatasync_p50_us(folder);
  return {{"kernel", std::string(kernel.sysname) + " " + kernel.release},
          {"machine", kernel.machine},
          {"cores", std::thread::hardware_concurrency()},
          {"fdatasync_p50_us", commit ? json(*commit) : json(nullptr)}};
}

}  // namespace

std::string version_line(std::vector<std::string> argv) {
  argv.emplace_back("--version");
  const auto said = program_output(argv, kVersionLimit, Stderr::Discard);
  return said.succeeded() ? said.first_line() : "";
}

Status check_node_version(const std::string& configured) {
  const auto bitcoind = find_bitcoind(configured);
  if (!bitcoind) return bitcoind.error();
  const auto version = read_node_version(version_line(*bitcoind));
  if (version && *version >= kOldestNode) return {};
  return Error{ErrorKind::Preflight, bitcoind->back() + " is not bitcoind " +
                                         node_version_text(kOldestNode) +
                                         " or later: `roulette setup` fetches one"};
}

std::optional<std::int64_t> fdatasync_p50_us(const std::string& folder) {
  const std::string path = folder + "/.fdatasync-probe";
  const int fd = open(path.c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return std::nullopt;
  std::vector<std::int64_t> times;
  const std::array<char, 512> block{};
  for (int i = 0; i < kCommits; ++i) {
    const std::int64_t begin = runtime::monotonic_us();
    if (pwrite(fd, block.data(), block.size(), 0) != static_cast<ssize_t>(block.size()) ||
        fdatasync(fd) != 0)
      break;
    times.push_back(runtime::monotonic_us() - begin);
  }
  close(fd);
  unlink(path.c_str());
  if (times.size() != kCommits) return std::nullopt;
  return stats::quantile(times, 0.5, stats::Tie::Upper);
}

std::string machine_json(const std::string& folder) {
  return machine(folder).dump();
}

std::string describe_environment(const Binaries& binaries, const std::string& folder,
                                 const std::string& scheme) {
  std::error_code error;
  const std::string self = std::filesystem::read_symlink("/proc/self/exe", error).string();
  json out{{"format", "roulette-environment"},
           {"version", 1},
           {"scheme", scheme},
           {"planted_bug", runtime::planted_bug_wanted()},
           {"programs",
            {{"roulette", program({self})},
             {"roulette-signer", program({binaries.signer})},
             {"roulette-coordinator", program({binaries.coordinator})},
             {"roulette-ledger", program({binaries.ledger})},
             {"etcd", etcd_program(binaries)},
             {"bitcoind", program(binaries.bitcoind)}}}};
  if (!binaries.guest_signer.empty()) out["guest_signer"] = binaries.guest_signer;
  out.update(machine(folder));
  return out.dump(2) + "\n";
}

}  // namespace roulette::chaos::cluster
