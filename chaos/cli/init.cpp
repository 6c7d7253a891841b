// `roulette init`: an experiment file to begin with.
//
// Invariant: what it writes is valid, except that a signer's file lacks `test_key` (tests/live).
// An existing file is never overwritten.
#include <cerrno>
#include <cstring>
#include <iostream>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/base/text/shell_word.h"
#include "chaos/cli/command.h"
#include "chaos/cli/discover/system_draft.h"
#include "chaos/cli/init.h"
#include "chaos/experiment/subject_plan.h"

namespace roulette::chaos::cli {
namespace {

struct InitOptions {
  std::string file = "experiment.yaml";
  bool system = false, signing = false, brief = false;
};

int init_command(const InitOptions& options) {
  if (options.system && options.signing)
    return report_error({ErrorKind::Usage,
                         "--system and --signing cannot be combined: use --system for a payout "
                         "service, or --signing for a signer"});
  if (options.brief && !options.system && !options.signing)
    return report_error(
        {ErrorKind::Usage, "the built-in cluster has no short form: add --system or --signing"});
  const DraftForm form = options.brief ? DraftForm::Short : DraftForm::Long;
  if (options.signing)
    return write_draft(options.file, signing_file({}, form),
                       "a starter experiment; " + std::string(kSigningEdits));
  const std::string_view built_in = experiment::built_in_kind().starter_file;
  return write_draft(options.file, options.system ? system_file({}, form) : std::string(built_in),
                     "a starter experiment; its comments explain every key",
                     options.system ? NextStep::Explore : NextStep::DryRun);
}

const Registration kInitCommand(Task::Write, "init", [](Command& c) {
  c.summary = "Write a starter experiment file";
  c.example = "roulette init --system payout.yaml";
  auto& o = c.runs(init_command);
  c.text("FILE", o.file, "Experiment file to create; it must not exist");
  c.toggle("--system", o.system, "Target your own payout service, not the built-in cluster");
  c.toggle("--signing", o.signing, "Target your own signer, not the built-in cluster");
  c.toggle("--short", o.brief, "With --system or --signing: write the short form");
});

}  // namespace

int write_draft(const std::string& file, std::string_view text, const std::string& summary,
                NextStep next) {
  const auto failed = [&](ErrorKind kind, const std::string& why) {
    return report_error({kind, "cannot create " + file + ": " + why});
  };
  const int fd = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (fd < 0 && errno == EEXIST)
    return failed(ErrorKind::Usage, "it already exists; choose another name");
  if (fd < 0) return failed(ErrorKind::Preflight, ::strerror(errno));
  const ssize_t written = ::write(fd, text.data(), text.size());
  const bool whole = written == static_cast<ssize_t>(text.size()) && ::fsync(fd) == 0;
  const int why = errno;
  if (::close(fd) != 0 || !whole) {
    ::unlink(file.c_str());  // a file that is cut short may be valid, with fewer faults
    return failed(ErrorKind::Io, ::strerror(why));
  }
  const std::string program = shell_word(program_name());
  const std::string dry_run = program + " run " + shell_word(file) + " --dry-run\n";
  std::cout << file << ": " << summary << "\n";
  if (next == NextStep::Explore)
    std::cout << "edit it, and check it with: " << dry_run << "next: " << program << " explore "
              << shell_word(file) << "\n";
  else
    std::cout << "next: " << dry_run;
  return kExitPass;
}

}  // namespace roulette::chaos::cli
