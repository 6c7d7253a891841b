// See program.h.
#include "chaos/view/serve/program.h"

#include <algorithm>
#include <fstream>

#include <signal.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/base/utf8.h"

namespace roulette::chaos::view::serve {
namespace {

void send(int pidfd, int signal) {
  (void)::syscall(SYS_pidfd_send_signal, pidfd, signal, nullptr, 0);
}

}  // namespace

Result<std::unique_ptr<Program>> Program::start(runtime::EventLoop& loop, Spawner& spawner,
                                                const std::vector<std::string>& argv,
                                                const std::filesystem::path& output,
                                                std::function<void(int)> ended) {
  std::error_code error;
  std::filesystem::remove(output, error);  // of an earlier server
  const Result<Spawned> spawned = spawner.spawn(
      {.argv = argv, .environment = own_environment(), .output_path = output.string()});
  if (!spawned) return spawned.error();
  return std::unique_ptr<Program>(new Program(loop, spawned->pidfd, std::move(ended)));
}

Program::Program(runtime::EventLoop& loop, int pidfd, std::function<void(int)> ended)
    : loop_(loop),
      pidfd_(pidfd),
      ended_(std::move(ended)),
      watch_(std::make_unique<runtime::ReadWatch>(loop, pidfd, [this] { reap(); })),
      limit_(loop, [this] { send(pidfd_, SIGKILL); }) {}

Program::~Program() {
  watch_.reset();
  if (pidfd_ < 0) return;
  send(pidfd_, SIGKILL);
  siginfo_t info{};
  (void)::waitid(static_cast<idtype_t>(P_PIDFD), static_cast<id_t>(pidfd_), &info, WEXITED);
  ::close(pidfd_);
}

void Program::reap() {
  siginfo_t info{};
  if (::waitid(static_cast<idtype_t>(P_PIDFD), static_cast<id_t>(pidfd_), &info,
               WEXITED | WNOHANG) != 0 ||
      info.si_pid == 0)
    return;
  const int code = info.si_code == CLD_EXITED ? info.si_status : 128 + info.si_status;
  limit_.cancel();
  ::close(std::exchange(pidfd_, -1));
  // Not from inside the watch: the callback may destroy this.
  loop_.post([ended = std::move(ended_), code] { ended(code); });
  watch_.reset();
}

void Program::interrupt() const {
  if (pidfd_ >= 0) send(pidfd_, SIGINT);
}

void Program::end_within(Duration limit) {
  limit_.arm(loop_.now() + limit);
}

std::string last_words(const std::filesystem::path& output, std::size_t most) {
  std::ifstream file(output, std::ios::binary | std::ios::ate);
  if (!file) return "";
  const auto size = static_cast<std::size_t>(file.tellg());
  const std::size_t from = size > most ? size - most : 0;
  file.seekg(static_cast<std::streamoff>(from));
  std::string text(size - from, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<std::size_t>(file.gcount()));
  if (from > 0) text.erase(0, text.find('\n') + 1);
  std::erase_if(text, [](char c) { return c != '\n' && static_cast<unsigned char>(c) < ' '; });
  text.resize(first_not_utf8(text));
  return text;
}

}  // namespace roulette::chaos::view::serve
