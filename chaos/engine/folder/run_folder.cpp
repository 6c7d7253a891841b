// Making a run's folder: see run_folder.h.
#include "chaos/engine/folder/run_folder.h"

#include <filesystem>
#include <utility>

#include "chaos/engine/folder/machine_pressure.h"
#include "common/base/bytes.h"
#include "common/base/utf8.h"
#include "common/runtime/clock.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/process.h"

namespace roulette::chaos::engine {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostLabelBytes = 200;
constexpr std::uint64_t kDiskNeededMiB = 1024;  // three etcd members alone take 190 MB

}  // namespace

Result<std::string> runs_folder(const std::string& runs_dir) {
  if (runs_dir.empty()) return Error{ErrorKind::Usage, "--runs: expected a folder name"};
  std::error_code error;
  const fs::path folder = fs::absolute(runs_dir, error);
  if (error) return Error{ErrorKind::Preflight, runs_dir + ": " + error.message()};
  const std::string name = folder.string();
  if (first_not_utf8(name) != name.size())  // configurations and records are JSON
    return Error{ErrorKind::Usage, "--runs: " + name + ": the name must be valid UTF-8"};
  if (const Status made = runtime::create_folder_durably(folder); !made)
    return Error{ErrorKind::Preflight, "cannot create the run folder: " + made.error().message};
  const fs::space_info space = fs::space(folder, error);
  if (error) return Error{ErrorKind::Preflight, folder.string() + ": " + error.message()};
  const std::uint64_t free_mib = space.available >> 20;
  if (free_mib < kDiskNeededMiB) {
    return Error{ErrorKind::Preflight, folder.string() + ": " + std::to_string(free_mib) +
                                           " MiB free, a run needs " +
                                           std::to_string(kDiskNeededMiB) +
                                           ": free some space, or name another folder with --runs"};
  }
  return folder.string();
}

Result<std::unique_ptr<RunFolder>> RunFolder::create(const std::string& runs_dir,
                                                     const std::string& label) {
  runtime::KernelEntropy entropy;
  ByteArray<2> tag{};
  entropy.fill(tag);
  const Result<std::string> runs = runs_folder(runs_dir);
  if (!runs) return runs.error();
  std::string words = label.substr(0, kMostLabelBytes);  // a file's name holds 255 bytes
  words.resize(first_not_utf8(words));
  const fs::path path = fs::path(*runs) / (runtime::utc_stamp() + "-" + words + "-" + to_hex(tag));
  if (fs::exists(path)) return Error{ErrorKind::Preflight, path.string() + " already exists"};
  if (const Status made = runtime::create_folder_durably(path / "work"); !made)
    return Error{ErrorKind::Preflight, "cannot create the run folder: " + made.error().message};
  std::unique_ptr<RunFolder> folder(new RunFolder());
  auto lock = runtime::FolderLock::take(path / "work");
  if (!lock) return lock.error();
  folder->lock_.emplace(std::move(lock).value());
  folder->path_ = path.string();
  auto log = runtime::EventLog::open(path / "work" / "tool-0.events.ndjson",
                                     ProcessName{Role::Tool, 0}, runtime::draw_boot_id(entropy));
  if (!log) return log.error();
  folder->log_ = std::move(log).value();
  return folder;
}

void RunFolder::phase(const std::string& name, record::PhaseEvent event) {
  if (std::exchange(phase_, name) == name) return;
  event.name = name;
  event.machine_paused = machine_.take();
  event.own_cores = claims_own_cores();
  for (record::OwnDelay& stall : machine_.take_stalls()) event.stalls.push_back(std::move(stall));
  for (record::OwnDelay& stall : loop_watch_.take()) event.stalls.push_back(std::move(stall));
  record::write_event(*log_, record::PhaseEvent::kEvent, event);
}

bool RunFolder::run_until(const std::function<bool()>& done, Duration limit) {
  while (limit.us > 0) {
    const Duration before = paused();
    if (loop_.run_until(done, limit)) return true;
    limit = paused() - before;
  }
  return false;
}

Status RunFolder::write(const std::string& name, const std::string& text) const {
  return runtime::write_file_durably(fs::path(path_) / name, as_bytes(text), 0644);
}

void RunFolder::drop_work() const {
  std::error_code ignored;  // what cannot be removed is litter, not a wrong verdict
  fs::remove_all(fs::path(path_) / "work", ignored);
}

}  // namespace roulette::chaos::engine
