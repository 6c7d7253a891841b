// See log_stamps.h.
#include "chaos/evidence/govern/log_stamps.h"

#include <algorithm>

#include "chaos/evidence/govern/time_authority.h"
#include "chaos/experiment/desktop_files.h"
#include "common/base/whole_number.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

constexpr char kStampsFolder[] = "stamps";

std::string stamp_name(const AuditEntry& entry) {
  return std::to_string(entry.number) + "-" + to_hex(entry.hash) + ".tsr";
}

Result<LogStamp> read_stamp(const fs::path& file, const Reading& log,
                            const std::string& certificates) {
  const std::string name = file.filename().string();
  const auto place =
      read_whole_number<std::uint64_t>(name.substr(0, name.find('-')), 1, log.entries.size());
  if (!place || stamp_name(log.entries.at(*place - 1)) != name)
    return Error{ErrorKind::Corrupt,
                 "the stamped entry is not in the log: the log was cut short or rewritten"};
  const Hash32& hash = log.entries.at(*place - 1).hash;
  const auto token = runtime::read_whole_file(file, kMostTokenBytes);
  if (!token) return token.error();
  const auto stamp =
      check_time_token(std::string(token->begin(), token->end()), hash, certificates, "this entry");
  if (!stamp) return stamp.error();
  return LogStamp{*place, hash, stamp->unix_s};
}

}  // namespace

Result<std::optional<LogStamp>> stamp_entry(const fs::path& folder, const AuditEntry& entry) {
  const auto configured = read_time_authority(folder);
  if (!configured) return configured.error();
  const std::optional<TimeAuthority>& authority = *configured;
  if (!authority) return std::optional<LogStamp>();
  const auto issued = request_stamp(*authority, entry.hash);
  if (!issued) return issued.error();
  const fs::path stamps = folder / kStampsFolder;
  std::error_code error;
  if (fs::create_directory(stamps, error))  // the folder may be shared by a group
    fs::permissions(stamps, fs::status(folder, error).permissions(), error);
  if (error) return Error{ErrorKind::Preflight, stamps.string() + ": " + error.message()};
  Status kept =
      runtime::write_file_durably(stamps / stamp_name(entry), as_bytes(issued->token), 0644);
  if (kept) kept = runtime::sync_folder(folder);
  if (!kept) return Error{ErrorKind::Preflight, kept.error().message};
  return std::optional(LogStamp{entry.number, entry.hash, issued->stamp.unix_s});
}

LogStamps read_log_stamps(const fs::path& folder, const Reading& log,
                          const std::string& certificates) {
  LogStamps out;
  std::error_code error;
  for (fs::directory_iterator i(folder / kStampsFolder, error), end; !error && i != end;
       i.increment(error)) {
    const std::string name = i->path().filename().string();
    if (!name.ends_with(".tsr") || experiment::is_desktop_file(name)) continue;
    if (const auto stamp = read_stamp(i->path(), log, certificates))
      out.valid.push_back(*stamp);
    else
      out.findings.push_back(kStampsFolder + ("/" + name) + ": " + stamp.error().message);
  }
  if (error && error != std::errc::no_such_file_or_directory)
    out.findings.push_back(kStampsFolder + (": " + error.message()));
  std::ranges::sort(out.valid, {}, &LogStamp::entry);
  std::ranges::sort(out.findings);
  return out;
}

std::string clock_defect(const AuditEntry& entry, const LogStamp& stamp) {
  if (entry.at >= stamp.at - kClockSlackS && entry.at <= stamp.at + kClockSlackS) return "";
  return "the clock disagrees with its time stamp: entry " + std::to_string(entry.number) +
         " is dated " + utc_text(entry.at) + ", but was stamped at " + utc_text(stamp.at);
}

}  // namespace roulette::chaos::evidence::govern
