// See own_command.h.
#include "chaos/cluster/target/own_command.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

#include <poll.h>
#include <sys/socket.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/program_answer.h"

namespace roulette::chaos::cluster {

Result<std::unique_ptr<OwnCommand>> OwnCommand::start(Spawner& spawner, SpawnRequest request,
                                                      bool controlled) {
  std::array<int, 2> ends{-1, -1};
  if (controlled) {
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
      return Error{ErrorKind::Io, std::string("socketpair: ") + std::strerror(errno)};
    request.argv.insert(request.argv.end(), {"--control-fd", "3"});
    request.control_fd = ends[1];
  }
  auto command = std::make_unique<OwnCommand>();
  command->control_ = runtime::Descriptor(ends[0]);
  const runtime::Descriptor its_end(ends[1]);
  request.environment = {"PATH=/usr/bin:/bin", "LANG=C.UTF-8"};
  const Result<Spawned> child = spawner.spawn(request);
  if (!child) return child.error();
  command->pid_ = child->pid;
  command->pidfd_ = runtime::Descriptor(child->pidfd);
  command->output_ = request.output_path;
  return command;
}

// A child that has not been reaped keeps its pid.
OwnCommand::~OwnCommand() {
  if (pid_ > 0) ::kill(pid_, SIGKILL);
  static_cast<void>(exited_with_zero());
}

bool OwnCommand::has_exited() const {
  pollfd exited{pidfd(), POLLIN, 0};
  return ::poll(&exited, 1, 0) == 1;
}

bool OwnCommand::exited_with_zero() {
  return pid_ > 0 && wait_for_exit(std::exchange(pid_, -1)) == 0;
}

std::string OwnCommand::last_output_line() const {
  return last_error_line(output_);
}

}  // namespace roulette::chaos::cluster
