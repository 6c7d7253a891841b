// What a run ran on: see environment.h.
#include "chaos/cluster/target/environment.h"

#include <filesystem>
#include <thread>

#include <sys/utsname.h>

#include "chaos/base/files/sync_time.h"
#include "chaos/base/process/outside_program.h"
#include "chaos/base/text/masks.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/planted_bug.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::size_t kMaxProgramBytes = 256u << 20;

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
  if (!binaries.guest_signer.empty()) out["guest_signer"] = masked(binaries.guest_signer);
  out.update(machine(folder));
  return out.dump(2) + "\n";
}

}  // namespace roulette::chaos::cluster
