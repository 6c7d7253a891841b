// See restoration.h. One line each way: "restart NAME EPOCH", then "started NAME".
#include "chaos/cluster/target/restoration.h"

#include <filesystem>
#include <sstream>

#include <sys/socket.h>

namespace roulette::chaos::cluster {
namespace {

namespace fs = std::filesystem;

constexpr Duration kLook = milliseconds(20);
constexpr int kMostTries = 3;  // it may meet a fault of the run at any step

}  // namespace

Status Restoration::begin(const std::string& run_dir, ProcessName lost) {
  run_dir_ = fs::absolute(run_dir).string();
  lost_ = lost;
  tries_ = 0;
  return start_child();
}

Status Restoration::start_child() {
  ++tries_;
  std::error_code unknown;
  SpawnRequest request;
  request.argv = {fs::read_symlink("/proc/self/exe", unknown).string(), "renew", run_dir_, "--lost",
                  std::to_string(lost_.index)};
  request.work_dir = run_dir_;
  request.output_path = run_dir_ + "/work/renewal.log";
  auto child = OwnCommand::start(spawner_, std::move(request), true);
  if (!child) return child.error();
  child_ = std::move(child).value();
  note("began", lost_, std::nullopt);
  exit_watch_ = std::make_unique<runtime::ReadWatch>(loop_, child_->pidfd(), [this] { reap(); });
  control_watch_ =
      std::make_unique<runtime::ReadWatch>(loop_, child_->control(), [this] { hear(); });
  return {};
}

void Restoration::note(const char* moment, ProcessName name,
                       std::optional<std::uint64_t> epoch) const {
  runtime::EventFields fields;
  fields.add("moment", moment).add("name", name.text());
  if (epoch) fields.add("share_epoch", *epoch);
  log_.write("renewal", fields);
}

void Restoration::hear() {
  char buffer[256];
  const ssize_t got = ::recv(child_->control(), buffer, sizeof buffer, MSG_DONTWAIT);
  if (got == 0) return control_watch_.reset();  // its end follows
  if (got < 0) return;
  heard_.append(buffer, static_cast<std::size_t>(got));
  const auto end = heard_.find('\n');
  if (end == std::string::npos) return;
  std::istringstream line(heard_.substr(0, end));
  heard_.erase(0, end + 1);
  std::string word, name;
  std::uint64_t epoch = 0;
  line >> word >> name >> epoch;
  for (const ProcessName& process : supervisor_.all()) {
    if (word != "restart" || process.text() != name) continue;
    order_ = Order{process};
    note("goes_over", process, epoch);
    return carry_out();
  }
  failed(Error{ErrorKind::Internal, "a renewal asked for '" + word + " " + name + "'"});
}

// Who is down by a fault comes back by it; who is stopped is ended when it goes on.
void Restoration::carry_out() {
  if (!order_) return;
  const ProcessName name = order_->name;
  const bool down = !supervisor_.pid(name);
  if (down && (order_->ended || name == lost_)) {
    if (const Status started = hooks_.start(name); !started) return failed(started);
    const std::string line = "started " + name.text() + "\n";
    order_.reset();
    // One that is gone has no use for it, and its exit is reported.
    (void)::send(child_->control(), line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    return;
  }
  if (!down && !order_->ended && !hooks_.faulted(name))
    order_->ended = supervisor_.send_signal(name, SIGTERM) == 0;
  look_.arm(loop_.now() + kLook);
}

void Restoration::reap() {
  if (!child_->has_exited()) return;
  if (!child_->exited_with_zero())
    return failed(Error{ErrorKind::Preflight, child_->last_output_line()});
  stop();
  note("ended", lost_, std::nullopt);
  hooks_.ended({});
}

void Restoration::failed(const Status& why) {
  stop();
  runtime::EventFields fields;
  fields.add("moment", "failed").add("name", lost_.text()).add("why", why.error().message);
  log_.write("renewal", fields);
  if (tries_ >= kMostTries) return hooks_.ended(why);
  if (const Status again = start_child(); !again) hooks_.ended(again);
}

void Restoration::on_exit(ProcessName name) {
  if (order_ && order_->name == name) carry_out();
}

void Restoration::stop() {
  exit_watch_.reset();
  control_watch_.reset();
  look_.cancel();
  order_.reset();
  heard_.clear();
  child_.reset();
}

}  // namespace roulette::chaos::cluster
