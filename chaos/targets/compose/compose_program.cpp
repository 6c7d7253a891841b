// See compose_program.h.
#include "chaos/targets/compose/compose_program.h"

#include <cerrno>
#include <csignal>
#include <system_error>

#include <fcntl.h>
#include <poll.h>
#include <sys/mman.h>

#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/compose/limits.h"
#include "common/runtime/clock.h"
#include "common/runtime/descriptor.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr int kComposeExitLookMs = 20;
constexpr Duration kMeanwhileInterval = seconds(1);

// The error does not quote its output.
Status run_compose(SpawnRequest request, Duration limit, const std::function<void()>& meanwhile) {
  request.environment = own_environment();
  request.lookup = Lookup::Path;
  const Result<Spawned> child = spawn(request);
  if (!child) return Error{ErrorKind::Preflight, "Compose cannot start: " + child.error().message};
  const std::int64_t began_us = runtime::monotonic_us();
  std::int64_t called_us = began_us;
  int status = -1;
  while (still_runs(child->pid, &status)) {
    if (runtime::monotonic_us() - began_us > limit.us) {
      ::kill(-child->pid, SIGKILL);  // not reaped, so the group is still its own
      wait_for_exit(child->pid);
      return Error{ErrorKind::Preflight, "Compose has not finished within " +
                                             std::to_string(limit.us / seconds(1).us) + " s"};
    }
    ::poll(nullptr, 0, kComposeExitLookMs);
    if (runtime::monotonic_us() - called_us < kMeanwhileInterval.us) continue;
    meanwhile();
    called_us = runtime::monotonic_us();
  }
  return status == 0 ? Status{} : Error{ErrorKind::Preflight, "Compose " + exit_in_words(status)};
}

}  // namespace

// Version 1 and podman-compose cannot print their model as JSON.
Result<ComposeProgram> ComposeProgram::find(const std::string& engine) {
  const std::vector<std::vector<std::string>> known{
      {"docker", "compose"}, {"docker-compose"}, {"podman", "compose"}};
  for (const std::vector<std::string>& program : known) {
    if (!program_on_path(program.front())) continue;
    ComposeProgram out;
    out.words_ = {"env", "-u", "DOCKER_CONTEXT", "DOCKER_HOST=unix://" + engine};
    out.words_.insert(out.words_.end(), program.begin(), program.end());
    std::vector<std::string> help = out.words_;
    help.insert(help.end(), {"config", "--help"});
    const ProgramOutput said = program_output(help, kComposeConfigLimit, Stderr::Discard);
    if (said.succeeded() && said.text.find("--format") != std::string::npos) return out;
  }
  return Error{ErrorKind::Preflight,
               "Docker Compose 2 or later was not found as `docker compose`, `docker-compose` or "
               "`podman compose`: install it, also for Podman. Or start the stack yourself, and "
               "name it with `compose: {project: NAME}` in an experiment file"};
}

std::vector<std::string> ComposeProgram::words(const std::string& project,
                                               const std::vector<std::string>& arguments) const {
  std::vector<std::string> out = words_;
  out.insert(out.end(), {"--project-name", project});
  out.insert(out.end(), arguments.begin(), arguments.end());
  return out;
}

Status ComposeProgram::run(const std::string& project, const std::vector<std::string>& arguments,
                           const std::filesystem::path& log, Duration limit,
                           const std::function<void()>& meanwhile) const {
  const Status ran =
      run_compose({.argv = words(project, arguments), .output_path = log}, limit, meanwhile);
  return ran ? ran : ran.error().with_remark(": " + quoted_log(log, 0));
}

Result<json> ComposeProgram::model(const std::string& project,
                                   const std::vector<std::string>& files,
                                   const std::vector<std::string>& profiles) const {
  std::vector<std::string> arguments;
  for (const std::string& file : files) {
    // An approval has the hash of no larger file.
    std::error_code unreadable;  // Compose reports that
    if (std::filesystem::file_size(file, unreadable) > kMostModelBytes && !unreadable)
      return Error{ErrorKind::Usage, file + ": larger than " +
                                         std::to_string(kMostModelBytes >> 20) +
                                         " MiB; split it into several files"};
    arguments.push_back("--file=" + file);
  }
  for (const std::string& profile : profiles) arguments.push_back("--profile=" + profile);
  arguments.insert(arguments.end(), {"config", "--format", "json"});
  const runtime::Descriptor output(::memfd_create("compose-model", MFD_CLOEXEC));
  const runtime::Descriptor errors(::memfd_create("compose-errors", MFD_CLOEXEC));
  if (!output || !errors)
    return Error{ErrorKind::Io, "memfd_create: " + std::generic_category().message(errno)};
  const Status ran = run_compose(
      {.argv = words(project, arguments), .stdout_fd = output.get(), .stderr_fd = errors.get()},
      kComposeConfigLimit, [] {});
  if (!ran)
    return Error{ErrorKind::Usage,
                 files.front() + ": " + ran.error().message + ": " + quoted_log(errors.link(), 0)};
  const Result<Bytes> text = runtime::read_whole_file(output.link(), kMostModelBytes);
  if (!text) return Error{ErrorKind::Usage, files.front() + ": " + text.error().message};
  json out = json::parse(ByteSpan(*text), nullptr, false);
  if (out.is_object() && out.value("services", json()).is_object()) return out;
  return Error{ErrorKind::Usage, files.front() + ": Compose finds no service in it"};
}

}  // namespace roulette::chaos::targets::compose
