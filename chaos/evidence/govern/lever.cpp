// See lever.h.
#include "chaos/evidence/govern/lever.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <set>
#include <thread>

#include <fcntl.h>
#include <sys/inotify.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/evidence/govern/acts.h"
#include "common/base/utf8.h"
#include "common/runtime/durable_file.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

constexpr std::size_t kMostLeverBytes = 4096;
// Part of the stop files' format: engage_lever() stores it, and it means the same as an empty file.
constexpr char kNoReason[] = "no reason given";
constexpr mode_t kLeverMode = 0664;

bool exists(const fs::path& path, int& why) {
  struct stat facts {};
  if (::lstat(path.c_str(), &facts) == 0) return true;
  why = errno;
  return false;
}

bool has_stop_file(const fs::path& folder) {
  int why = 0;
  return exists(folder / kLeverFile, why) || exists(folder / kLatchFile, why);
}

// Never blocks, whatever kind of file it is. Empty if it cannot be read.
std::string head_of(const fs::path& path) {
  const int fd = ::open(path.c_str(), O_RDONLY | O_NONBLOCK | O_NOFOLLOW | O_CLOEXEC);
  if (fd < 0) return "";
  std::string text(kMostLeverBytes, '\0');
  const ssize_t got = ::read(fd, text.data(), text.size());
  ::close(fd);
  text.resize(got > 0 ? static_cast<std::size_t>(got) : 0);
  return text;
}

std::string stored_reason(const fs::path& folder) {
  const std::string reason = reason_line(head_of(folder / kLeverFile));
  return reason != kNoReason ? reason : reason_line(head_of(folder / kLatchFile));
}

// The file appears with its whole text, and before the wait for the disk.
bool create_with_text(const fs::path& file, const std::string& text) {
  std::string temporary = (file.parent_path() / ".stop-XXXXXX").string();
  const int fd = ::mkostemp(temporary.data(), O_CLOEXEC);
  if (fd < 0) return false;
  const bool created = ::fchmod(fd, kLeverMode) == 0 &&
                       ::write(fd, text.data(), text.size()) == static_cast<ssize_t>(text.size()) &&
                       ::rename(temporary.c_str(), file.c_str()) == 0;
  if (created)
    ::fsync(fd);
  else
    ::unlink(temporary.c_str());
  ::close(fd);
  return created;
}

// On a full disk the reason is given up, not the stop: an empty file needs no block, and a second
// name for the folder's empty lock file needs no inode.
Status put_stop_file(const fs::path& file, const std::string& reason) {
  int why = 0;
  if (exists(file, why)) return {};
  if (!create_with_text(file, reason + "\n") &&
      ::mknod(file.c_str(), S_IFREG | kLeverMode, 0) != 0) {
    why = errno;
    if (why != EEXIST && ::link((file.parent_path() / "lock").c_str(), file.c_str()) != 0)
      return Error{ErrorKind::Preflight,
                   "THE LEVER IS NOT ENGAGED: " + file.string() + " cannot be created (" +
                       std::strerror(why) +
                       "). Name a governance folder that you can write to, or stop the run with "
                       "Ctrl-C or SIGTERM"};
  }
  // Every process sees the file by now; a disk that cannot sync does not undo that.
  static_cast<void>(runtime::sync_folder(file.parent_path()));
  return {};
}

// Either file alone engages the lever.
Status put_stop_files(const fs::path& folder, const std::string& reason) {
  const Status lever = put_stop_file(folder / kLeverFile, reason);
  const Status latch = put_stop_file(folder / kLatchFile, reason);
  return latch ? latch : lever;
}

// C0, DEL and C1 controls, and the blank.
bool is_blank_or_control(std::string_view character) {
  const auto first = static_cast<unsigned char>(character[0]);
  if (character.size() == 1) return first <= ' ' || first == 0x7f;
  return first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0;
}

void latch_on_creation(int inotify, const fs::path& folder) {
  std::array<char, 4096> buffer{};
  for (ssize_t got = 0; got >= 0 || errno == EINTR;) {
    got = ::read(inotify, buffer.data(), buffer.size());
    for (ssize_t at = 0; at < got;) {
      inotify_event event{};
      std::memcpy(&event, buffer.data() + at, sizeof event);
      const char* name = buffer.data() + at + sizeof event;
      // Without a latch, `lever` itself is still polled.
      if (event.len > 0 && std::string_view(name) == kLeverFile)
        static_cast<void>(put_stop_file(folder / kLatchFile, stored_reason(folder)));
      at += static_cast<ssize_t>(sizeof event + event.len);
    }
  }
}

}  // namespace

std::string reason_line(std::string_view text) {
  constexpr std::string_view kReplacement = "\xef\xbf\xbd", kCut = "...";
  std::string line;
  while (!text.empty() && line.size() <= kLongestReason + 1) {
    const bool ascii = static_cast<unsigned char>(text[0]) < 0x80;
    const std::size_t length = ascii ? 1 : utf8_sequence_length(text);
    const std::string_view character = length == 0 ? kReplacement : text.substr(0, length);
    text.remove_prefix(length == 0 ? 1 : length);
    if (!is_blank_or_control(character))
      line += character;
    else if (!line.empty() && line.back() != ' ')
      line += ' ';
  }
  if (line.ends_with(' ')) line.pop_back();
  if (line.size() <= kLongestReason) return line.empty() ? kNoReason : line;
  line.resize(kLongestReason - kCut.size());
  line.resize(first_not_utf8(line));
  return line += kCut;
}

std::optional<std::string> lever_says(const fs::path& folder) {
  int why = 0;
  for (const char* file : {kLeverFile, kLatchFile}) {
    if (exists(folder / file, why)) return stored_reason(folder);
    if (why != ENOENT)
      return "the lever file cannot be checked: " + std::string(std::strerror(why));
  }
  // Moving the folder away does not release the lever.
  if (!exists(folder / kLogFile, why)) return "the governance folder is gone or holds no log";
  return std::nullopt;
}

std::optional<std::string> describe_lever(const fs::path& folder, const GovernanceState& state) {
  if (const auto& logged = state.lever())
    return "engaged" + (logged->who.empty() ? "" : " by " + logged->who) + ": " +
           reason_line(logged->reason);
  const auto says = lever_says(folder);
  return says ? std::optional("engaged: " + *says) : std::nullopt;
}

Result<EngagedNow> engage_lever(const Actor& actor, const std::string& reason) {
  const std::string line = reason_line(reason);
  EngagedNow out;
  out.was_engaged = has_stop_file(actor.folder);
  if (const Status put = put_stop_files(actor.folder, line); !put) return put.error();
  if (actor.key == nullptr) {
    out.logged = Error{ErrorKind::Preflight, "you have no key"};
    return out;
  }
  // Again under the log's lock: a release that was under way may have removed the files.
  const auto entry =
      write_entry(actor, acts::kLeverEngaged, [&](const GovernanceState&) -> Result<json> {
        if (const Status put = put_stop_files(actor.folder, line); !put) return put.error();
        return json{{"reason", line}};
      });
  if (!entry) {
    out.logged = entry.error();
    if (const Status put = put_stop_files(actor.folder, line); !put) return put.error();
  }
  return out;
}

Status note_found_lever(const Actor& actor) {
  if (!has_stop_file(actor.folder)) return {};
  const std::string reason = stored_reason(actor.folder);
  bool needed = true;
  const auto entry =
      write_entry(actor, acts::kLeverFound, [&](const GovernanceState& state) -> Result<json> {
        needed = !state.lever();
        if (!needed) return Error{ErrorKind::Refused, "the audit log already records it"};
        return json{{"reason", reason}};
      });
  if (entry || !needed) return {};
  // The latch keeps the stop until the log can be written.
  const Status latched = put_stop_file(actor.folder / kLatchFile, reason);
  return latched ? entry.error() : latched.error();
}

Status release_lever(const Actor& actor, const std::string& reason) {
  if (const Status noted = note_found_lever(actor); !noted) return noted;
  const MakeFacts facts = fixed_facts({{"reason", reason_line(reason)}});
  // Under the log's lock, so that it cannot remove the files of the next stop.
  const auto entry =
      write_entry(actor, acts::kLeverReleased, facts, [&] { return remove_lever(actor.folder); });
  return entry ? Status{} : entry.error();
}

Status remove_lever(const fs::path& folder) {
  for (const char* name : {kLeverFile, kLatchFile}) {
    std::error_code error;
    fs::remove(folder / name, error);
    if (error)
      return Error{ErrorKind::Preflight,
                   (folder / name).string() +
                       " cannot be removed, so the lever stays engaged: " + error.message()};
  }
  return runtime::sync_folder(folder);
}

Status latch_lever_from_now_on(const fs::path& folder) {
  static std::set<fs::path> watched;
  if (watched.contains(folder)) return {};
  const int inotify = ::inotify_init1(IN_CLOEXEC);
  if (inotify < 0 || ::inotify_add_watch(inotify, folder.c_str(), IN_CREATE | IN_MOVED_TO) < 0) {
    const std::string why = std::strerror(errno);
    if (inotify >= 0) ::close(inotify);
    return Error{ErrorKind::Io, folder.string() + " cannot be watched with inotify: " + why};
  }
  // The thread inherits a full mask, so that signals go to the threads that handle them.
  sigset_t all, before;
  ::sigfillset(&all);
  ::pthread_sigmask(SIG_SETMASK, &all, &before);
  std::thread(latch_on_creation, inotify, folder).detach();
  ::pthread_sigmask(SIG_SETMASK, &before, nullptr);
  watched.insert(folder);
  return {};
}

}  // namespace roulette::chaos::evidence::govern
