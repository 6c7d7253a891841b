// See stop_standby.h.
#include "chaos/targets/compose/stop_standby.h"

#include <cerrno>
#include <system_error>

#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"

namespace roulette::chaos::targets::compose {
namespace {

runtime::Descriptor standby_lock(const std::filesystem::path& folder) {
  runtime::Descriptor out(
      ::open((folder / "standby").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, S_IRUSR | S_IWUSR));
  while (out && ::flock(out.get(), LOCK_EX) != 0 && errno == EINTR) {
  }
  return out;
}

}  // namespace

Result<std::unique_ptr<Standby>> start_stop_standby(const std::filesystem::path& folder,
                                                    std::vector<std::string> command) {
  const Result<std::string> program = find_program(command.front());
  if (!program) return program.error();
  const runtime::Descriptor lock = standby_lock(folder);
  if (!lock)
    return Error{ErrorKind::Io, folder.string() + ": " + std::generic_category().message(errno)};
  command.front() = *program;
  return Standby::start({lock.get()}, [&] {
    const int nothing = ::open("/dev/null", O_RDWR);
    for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing, stream);
    ::fcntl(lock.get(), F_SETFD, 0);
    static_cast<void>(become_program(command));  // it allocates, which glibc allows after a fork
  });
}

void await_stop_standby(const std::filesystem::path& folder) {
  static_cast<void>(standby_lock(folder));
}

}  // namespace roulette::chaos::targets::compose
