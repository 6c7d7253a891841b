// `roulette programme FOLDER`: a year's bundles as one page and one file.
#include <algorithm>
#include <ctime>
#include <filesystem>
#include <iostream>

#include "chaos/base/attestation/time_token.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/cli/command.h"
#include "chaos/evidence/bundle.h"
#include "chaos/evidence/programme/audit_logs.h"
#include "chaos/evidence/programme/programme.h"
#include "chaos/experiment/desktop_files.h"
#include "common/base/saved_text.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::cli {
namespace {

namespace fs = std::filesystem;
using evidence::programme::Gravity;

struct ProgrammeOptions {
  std::string folder, as_of;
};

constexpr char kProgrammeFile[] = "programme.yaml";
constexpr char kPage[] = "programme.html";
constexpr char kReport[] = "programme.json";
constexpr std::size_t kMaxProgrammeBytes = 1 << 20;
constexpr std::size_t kMostBundles = 1000;

Result<evidence::programme::ProgrammeFile> read_file(const fs::path& folder) {
  const std::string path = (folder / kProgrammeFile).string();
  const auto text = runtime::read_whole_file(path, kMaxProgrammeBytes);
  if (!text)
    return Error{ErrorKind::Usage, text.error().message +
                                       "; this file names the operator and the testers: see "
                                       "docs/audit/programme.md for a template"};
  return evidence::programme::parse_programme(text_of_file(*text), path);
}

Result<std::vector<std::string>> bundles_in(const fs::path& folder) {
  std::vector<std::string> out;
  std::error_code error;
  for (fs::directory_iterator i(folder, error), end; !error && i != end; i.increment(error))
    if (evidence::has_bundle_suffix(i->path()) &&
        !experiment::is_desktop_file(i->path().filename().string()))
      out.push_back(i->path().filename().string());
  if (error) return Error{ErrorKind::Usage, folder.string() + ": " + error.message()};
  if (out.size() > kMostBundles)
    return Error{ErrorKind::Usage, folder.string() + " holds more than " +
                                       std::to_string(kMostBundles) +
                                       " bundles: use one folder per year"};
  std::sort(out.begin(), out.end());
  return out;
}

Result<evidence::programme::Programme> read_year(const fs::path& folder,
                                                 const evidence::programme::ProgrammeFile& file,
                                                 evidence::programme::Day as_of) {
  const auto authority =
      file.tsa.empty() ? std::string() : read_authority_certificates((folder / file.tsa).string());
  if (!authority) return authority.error().with_context("`tsa` of programme.yaml");
  const auto names = bundles_in(folder);
  if (!names) return names.error();
  evidence::programme::AuditLogs logs;
  for (const auto& entry : file.governance) logs.add_folder(folder, entry, *authority);
  std::vector<evidence::programme::FoundBundle> bundles;
  for (const std::string& name : *names) {
    std::cerr << "verifying " << name << std::endl;
    const auto keep_log = [&](std::string text) { logs.add_copy(name, std::move(text)); };
    bundles.push_back(
        {name, evidence::programme::read_test((folder / name).string(), *authority, keep_log)});
  }
  return make_programme(file, bundles, logs, as_of,
                        evidence::programme::day_of(std::time(nullptr)));
}

Status write(const fs::path& folder, const evidence::programme::Programme& made) {
  const std::string page = programme_page(made), report = programme_json(made);
  const Status written =
      runtime::write_file_durably(folder / kPage, as_bytes(std::string_view(page)), 0644);
  if (!written) return written;
  return runtime::write_file_durably(folder / kReport, as_bytes(std::string_view(report)), 0644);
}

// It avoids the word "finding", which programme.yaml also uses for what has been closed.
std::string concern_counts(const evidence::programme::Programme& made) {
  const std::size_t acts = made.count(Gravity::Finding), missing = made.count(Gravity::Missing);
  if (acts == 0 && missing == 0) return "nothing needs action";
  const std::string action = counted(acts, "item") + (acts == 1 ? " needs" : " need") + " action";
  const std::string evidence = "evidence is missing for " + counted(missing, "item");
  if (missing == 0) return action;
  return acts == 0 ? evidence : action + ", and " + evidence;
}

void print_concerns(const evidence::programme::Programme& made) {
  for (const evidence::programme::Concern& concern : made.concerns)
    std::cerr << (concern.gravity == Gravity::Finding ? "finding    " : "not shown  ")
              << visible_line((concern.service.empty() ? "" : concern.service + ": ") +
                              concern.what)
              << "\n";
  for (const std::string& limit : made.limits)
    std::cerr << "limit      " << visible_line(limit) << "\n";
  std::cerr << counted(made.tests.size(), "verified test") << " of "
            << counted(made.services.size(), "service") << ": " << concern_counts(made)
            << std::endl;
}

Result<int> programme_command(const ProgrammeOptions& options) {
  const fs::path folder = options.folder;
  const auto file = read_file(folder);
  if (!file) return file.error();
  evidence::programme::Day as_of = evidence::programme::day_of(std::time(nullptr));
  if (!options.as_of.empty()) {
    const auto day = evidence::programme::read_day(options.as_of);
    if (!day)
      return Error{ErrorKind::Usage,
                   "--as-of " + options.as_of + ": not a valid date; write it like 2026-12-31"};
    as_of = *day;
  }
  const auto read = read_year(folder, *file, as_of);
  if (!read) return read.error();
  const evidence::programme::Programme& made = *read;
  if (const Status written = write(folder, made); !written) return written.error();
  print_concerns(made);
  std::cout << (folder / kPage).string() << "\n" << (folder / kReport).string() << "\n";
  if (made.count(Gravity::Finding) > 0) return kExitFail;
  return made.count(Gravity::Missing) > 0 ? kExitInconclusive : kExitPass;
}

const Registration kProgrammeCommand(Task::Evidence, "programme", [](Command& c) {
  c.summary = "Summarise a year's bundles: services, objectives, findings and retests";
  c.details =
      "Compares the bundles with the audit log. Writes programme.html and programme.json into the "
      "folder.";
  c.example = "roulette programme evidence/2026 --as-of 2026-12-31";
  c.exit_codes = "1: a finding needs action.";
  auto& o = c.runs(programme_command);
  c.text("FOLDER", o.folder, "Folder with the bundles and programme.yaml").required();
  c.text("--as-of DATE", o.as_of, "Check deadlines as of this day, YYYY-MM-DD").by_default("today");
});

}  // namespace
}  // namespace roulette::chaos::cli
