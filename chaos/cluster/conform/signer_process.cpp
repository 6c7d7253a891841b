// See signer_process.h.
#include "chaos/cluster/conform/signer_process.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <condition_variable>
#include <csignal>
#include <cstdlib>
#include <mutex>
#include <optional>
#include <utility>

#include "chaos/cluster/conform/signer_talk.h"
#include "chaos/cluster/target/guest_signer.h"
#include "chaos/cluster/target/supervisor.h"
#include "common/runtime/event_log.h"

namespace roulette::chaos::cluster::conform {
namespace {

namespace fs = std::filesystem;

// The event log and roulette-signer's frame counters: no power loss or restore touches them.
constexpr std::array<const char*, 2> kSparedFiles{"events.ndjson", "traffic"};
constexpr Duration kGatePoll = milliseconds(5);
// In polls, not by the clock: on a busy machine the tool is delayed along with the signer.
constexpr int kLingerPolls = 20;
// A signer that ends while its sync is held is reaped only when that sync has returned.
constexpr std::chrono::seconds kLongestHold{5};

// Between the loop's thread and the watcher's, on which the signer's syncs arrive.
class SyncGate {
 public:
  enum class Mode : std::uint8_t { Open, Hold, Fail };

  int pass() {
    std::unique_lock lock(mutex_);
    const std::uint64_t ticket = ++arrived_;
    changed_.wait_for(lock, kLongestHold,
                      [&] { return mode_ != Mode::Hold || released_ >= ticket; });
    return mode_ == Mode::Fail ? -EIO : 0;
  }
  void set(Mode mode) {
    const std::lock_guard lock(mutex_);
    mode_ = mode;
    released_ = arrived_;
    changed_.notify_all();
  }
  // The newest sync that arrived since set() and was not released; 0: none.
  std::uint64_t waiting() {
    const std::lock_guard lock(mutex_);
    return arrived_ > released_ ? arrived_ : 0;
  }
  void release(std::uint64_t ticket) {
    const std::lock_guard lock(mutex_);
    released_ = ticket;
    changed_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  Mode mode_ = Mode::Open;
  std::uint64_t arrived_ = 0, released_ = 0;
};

bool is_spared(const fs::path& name) {
  return std::ranges::any_of(kSparedFiles, [&](const char* spared) { return name == spared; });
}

// Makes `to` hold the files, folders and links of `from`, and no others.
Status mirror(const fs::path& from, const fs::path& to) {
  try {
    fs::create_directory(to);
    for (const auto& entry : std::vector(fs::directory_iterator(to), fs::directory_iterator()))
      if (!is_spared(entry.path().filename())) fs::remove_all(entry.path());
    for (const auto& entry : fs::recursive_directory_iterator(from)) {
      const fs::path name = entry.path().lexically_relative(from);
      if (entry.is_symlink())
        fs::copy_symlink(entry.path(), to / name);
      else if (entry.is_directory())
        fs::create_directory(to / name, entry.path());
      else if (entry.is_regular_file() && !is_spared(name))
        fs::copy_file(entry.path(), to / name);
    }
  } catch (const fs::filesystem_error& error) {
    return Error{ErrorKind::Io, std::string("its folder could not be copied: ") + error.what()};
  }
  return {};
}

}  // namespace

struct SignerProcess::State {
  runtime::EventLoop& loop;
  std::unique_ptr<runtime::EventLog> log = runtime::EventLog::disabled();
  SyncGate gate;
  std::optional<Supervisor> supervisor;
  fs::path work, copies;
  std::string doubt;
  std::optional<int> code;
  bool power = false;

  explicit State(runtime::EventLoop& l) : loop(l) {}
  ~State() {
    gate.set(SyncGate::Mode::Fail);
    supervisor.reset();
    std::error_code ignored;
    if (!copies.empty()) fs::remove_all(copies, ignored);
  }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  [[nodiscard]] fs::path path_of(Copy copy) const {
    return copies / (copy == Copy::Latest ? "latest" : "first");
  }
};

SignerProcess::SignerProcess(std::unique_ptr<State> state) : state_(std::move(state)) {}
SignerProcess::~SignerProcess() = default;

Result<std::unique_ptr<SignerProcess>> SignerProcess::create(runtime::EventLoop& loop,
                                                             const Files& files,
                                                             const std::string& command) {
  if (const Status kernel = Supervisor::check_kernel(); !kernel) return kernel.error();
  auto state = std::make_unique<State>(loop);
  State* s = state.get();
  Supervisor::Hooks hooks;
  hooks.may_end = [](ProcessName, const ExitFacts&) { return true; };
  hooks.on_exit = [s](ProcessName, const ExitFacts& facts) {
    s->code = facts.code;
    if (facts.lost) s->doubt = facts.lost->doubt;
  };
  hooks.on_hit = [](ProcessName, const targets::Hit&) {};
  hooks.on_seen = [](ProcessName, std::uint32_t) {};
  hooks.on_ready = [](ProcessName, bool, const std::string&) {};
  hooks.on_event = [](ProcessName, const std::string&, const std::string&) {};
  hooks.on_stop_continue = [](ProcessName, bool) {};
  s->supervisor.emplace(loop, *s->log, std::move(hooks));
  s->power = Supervisor::check_power_loss().ok();
  ProcessSpec spec;
  spec.name = kExamined;
  spec.argv = guest_command(command, "", files.config);
  const std::string work = (files.folder / "work").string();
  spec.environment = {guest_path(), "LANG=C.UTF-8", "HOME=" + work};
  spec.work_dir = work;
  spec.stderr_path = (files.folder / "signer.log").string();
  spec.control = true;
  if (s->power) {
    // Not `confined`: the rules find out whether a file elsewhere matters.
    spec.disk = power::DiskScope{.folder = work,
                                 .spared = {kSparedFiles.begin(), kSparedFiles.end()},
                                 .loses_names = true,
                                 .before_sync = [s] { return s->gate.pass(); }};
  }
  s->supervisor->define(std::move(spec));
  std::string copies = (files.folder / "copies-XXXXXX").string();
  if (::mkdtemp(copies.data()) == nullptr)
    return Error{ErrorKind::Io, copies + ": cannot create a folder there"};
  s->work = work;
  s->copies = copies;
  std::unique_ptr<SignerProcess> process(new SignerProcess(std::move(state)));
  if (const Status saved = process->save_folder(Copy::BeforeFirstStart); !saved)
    return saved.error();
  return process;
}

Status SignerProcess::start() {
  allow_syncs();
  return state_->supervisor->start(kExamined, {});
}

bool SignerProcess::runs() const {
  return state_->supervisor->pid(kExamined).has_value();
}

void SignerProcess::cut_power() {
  if (!state_->power) return kill();
  state_->doubt = "it was not running when the power loss was due";  // until its end is seen
  state_->supervisor->cut_power(kExamined);
  fail_syncs();  // one that is held never reached the disk
}

void SignerProcess::kill() {
  const auto pid = state_->supervisor->pid(kExamined);
  // It leads a group of its own, whose number is taken as long as it was not reaped.
  if (pid && state_->supervisor->send_signal(kExamined, SIGKILL) == 0) ::kill(-*pid, SIGKILL);
  allow_syncs();
}

void SignerProcess::terminate() {
  state_->supervisor->send_signal(kExamined, SIGTERM);
}

bool SignerProcess::until_gone(Duration limit) {
  return state_->loop.run_until([this] { return !runs(); }, limit);
}

std::optional<int> SignerProcess::exit_code() const {
  return state_->code;
}
bool SignerProcess::loses_power() const {
  return state_->power;
}
const std::string& SignerProcess::doubt() const {
  return state_->doubt;
}

void SignerProcess::hold_syncs() {
  state_->gate.set(SyncGate::Mode::Hold);
}
void SignerProcess::fail_syncs() {
  state_->gate.set(SyncGate::Mode::Fail);
}
void SignerProcess::allow_syncs() {
  state_->gate.set(SyncGate::Mode::Open);
}
bool SignerProcess::met_sync() const {
  return state_->gate.waiting() != 0;
}

void SignerProcess::until_sync(const Done& done) {
  const Instant deadline = state_->loop.now() + kAnswerTimeout;
  while (!met_sync() && state_->loop.now() < deadline)
    if (state_->loop.run_until(done, kGatePoll)) return;
}

void SignerProcess::linger(const Done& done) {
  for (int poll = 0; poll < kLingerPolls; ++poll)
    if (state_->loop.run_until(done, kGatePoll)) return;
}

void SignerProcess::release_syncs_slowly(const Done& done) {
  const Instant deadline = state_->loop.now() + kAnswerTimeout;
  while (!done() && state_->loop.now() < deadline) {
    until_sync(done);
    const std::uint64_t ticket = state_->gate.waiting();
    linger(done);
    if (ticket != 0 && !done()) state_->gate.release(ticket);
  }
}

Status SignerProcess::save_folder(Copy copy) {
  return mirror(state_->work, state_->path_of(copy));
}

Status SignerProcess::restore_folder(Copy copy) {
  Status restored = mirror(state_->path_of(copy), state_->work);
  state_->supervisor->settle_disk(kExamined);
  return restored;
}

}  // namespace roulette::chaos::cluster::conform
