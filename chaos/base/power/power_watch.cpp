// Answering a watched process' calls: see power_watch.h.
//
// The calls themselves are carried out by the process. Only syncs are made here, on a copy of its
// descriptor, while its other threads keep writing.
#include "chaos/base/power/power_watch.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <map>
#include <mutex>
#include <optional>
#include <sstream>
#include <utility>

#include <fcntl.h>
#include <linux/falloc.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

#include "chaos/base/power/caller.h"
#include "chaos/base/power/durable_names.h"
#include "chaos/base/power/sync_gate.h"
#include "chaos/base/power/unsynced_file.h"
#include "common/base/assert.h"

namespace roulette::chaos::inline base::power {
namespace {

using power::Descriptor;

constexpr int kChildrenEndMs = 2000;        // what the process forked was killed with it
constexpr std::size_t kMostPieces = 1024;   // IOV_MAX
constexpr std::size_t kFirstPruning = 256;  // entries about deleted files and ended threads

struct Target {
  Descriptor fd;  // a copy of the caller's: its position and flags are the caller's, too
  struct stat facts {};
  [[nodiscard]] FileId id() const { return {facts.st_dev, facts.st_ino}; }
  [[nodiscard]] std::uint64_t size() const { return static_cast<std::uint64_t>(facts.st_size); }
};

// Where a call writes: from its arguments.
struct Change {
  std::uint64_t offset = 0, length = 0;
  bool sequential = false;  // from the descriptor's position, which it moves
  bool resizes = false;     // the file then ends at `offset`, or grows if that is UINT64_MAX
};

// MariaDB tries MAP_SYNC on its redo log to find out whether that is on persistent memory. On other
// storage the call fails and maps nothing (mmap(2)). The same call here shows which it is.
bool is_refused_sync_mapping(const Target& target, std::uint64_t flags) {
  constexpr int kSyncMapping = MAP_SHARED_VALIDATE | MAP_SYNC;
  if ((flags & (MAP_TYPE | MAP_SYNC)) != kSyncMapping) return false;
  void* memory = mmap(nullptr, 1, PROT_READ, kSyncMapping, target.fd.get(), 0);
  if (memory == MAP_FAILED) return errno == EOPNOTSUPP;
  munmap(memory, 1);
  return false;
}

}  // namespace

struct PowerWatch::State {
  struct Sequential {
    FileId file;
    std::uint64_t length = 0;
  };
  // A file that is not followed. It matters if it is moved into the folder, or `confined` is set.
  struct Other {
    Descriptor fd;  // open, so that it keeps its id
    bool unsynced = false;
    bool mapped = false;     // for writing: no sync ends that
    bool anonymous = false;  // made with O_TMPFILE: it may get a name later
  };

  DiskScope scope;
  Sync make_sync;
  Callers callers;
  SyncGate gate;

  std::mutex mutex;  // of everything below
  DiskTurn turn = 1;
  std::map<FileId, UnsyncedFile> files;  // with unsynced changes
  DurableNames names{[this](const std::string& path) { return in_scope(path); },
                     [this](const std::string& path) { return stays_deleted(path); }};
  std::map<FileId, Other> others;
  std::map<ino_t, Descriptor> read_only_mappings;  // shared ones, of files opened for writing
  std::map<pid_t, Sequential> under_way;  // the last write of a thread, until it calls again
  std::size_t next_pruning = kFirstPruning;
  PowerLoss seen;
  std::unique_ptr<CallListener> now;  // of begin(); null between lives

  // ---- the caller ----

  void doubt(const std::string& why) {
    if (seen.doubt.empty()) seen.doubt = why;
  }

  // By errno. Whoever was killed meanwhile writes nothing more, and a call with a wrong descriptor
  // or address fails.
  void could_not_follow(const char* what) {
    if (errno != ESRCH && errno != EBADF && errno != EFAULT)
      doubt(std::string(what) + " could not be followed: " + strerror(errno));
  }

  // Nothing when the call is none of a file: it then goes on as if nobody looked.
  std::optional<Target> target_of(pid_t thread, int fd) {
    Target target;
    target.fd = callers.copy_of(thread, fd);
    if (!target.fd) {
      could_not_follow("a write");
      return std::nullopt;
    }
    if (fstat(target.fd.get(), &target.facts) != 0 || !S_ISREG(target.facts.st_mode))
      return std::nullopt;
    return target;
  }

  // ---- which files ----

  static bool accompanies_database(const std::string& path, std::string_view suffix) {
    return path.ends_with(suffix) &&
           access(path.substr(0, path.size() - suffix.size()).c_str(), F_OK) == 0;
  }

  // SQLite makes a database's shared memory anew when nobody has it open, whatever it holds.
  static bool is_sqlite_shm(const std::string& path) { return accompanies_database(path, "-shm"); }

  // SQLite commits by deleting its rollback journal, and syncs the folder afterwards only with
  // `synchronous=EXTRA`. Its default settings count as durable here.
  bool stays_deleted(const std::string& path) const {
    return scope.journaled && accompanies_database(path, "-journal");
  }

  bool in_folder(const std::string& path) const { return path.starts_with(scope.folder + "/"); }

  bool in_scope(const std::string& path) const {
    if (!in_folder(path) || is_sqlite_shm(path)) return false;
    const std::string rest = path.substr(scope.folder.size() + 1);
    return std::find(scope.spared.begin(), scope.spared.end(), rest) == scope.spared.end();
  }

  static Descriptor open_again(const Descriptor& fd, int flags) {
    return Descriptor(open(fd.link().c_str(), flags | O_CLOEXEC | O_NOCTTY));
  }

  // Without a name, only a file made with O_TMPFILE can get one.
  static bool can_have_name(const Target& target) {
    return target.facts.st_nlink > 0 || (fcntl(target.fd.get(), F_GETFL) & O_TMPFILE) == O_TMPFILE;
  }

  Other& other(const Target& target) {
    Other& known = others[target.id()];
    if (!known.fd) known.fd = open_again(target.fd, O_PATH);
    known.anonymous = target.facts.st_nlink == 0;
    return known;
  }

  // Null for a file that no power loss touches.
  UnsyncedFile* followed(const Target& target) {
    if (const auto found = files.find(target.id()); found != files.end()) return &found->second;
    if (others.contains(target.id())) return nullptr;
    const std::string path = path_of(target.fd);
    if (!in_scope(path)) return nullptr;
    // A description of its own: a copy would keep the caller's locks beyond its end.
    Descriptor own = open_again(target.fd, O_RDWR);
    if (!own) {
      doubt(path + ": " + strerror(errno));
      return nullptr;
    }
    return &files.try_emplace(target.id(), own.release()).first->second;
  }

  // ---- what a call changes ----

  std::optional<std::uint64_t> length_of_pieces(pid_t thread, std::uint64_t address,
                                                std::uint64_t count) {
    if (count > kMostPieces) return 0;  // the call fails
    const auto pieces = read_array<iovec>(thread, address, count);
    if (!pieces) return std::nullopt;
    std::uint64_t sum = 0;
    for (const iovec& piece : *pieces) sum += piece.iov_len;
    return sum;
  }

  // The offset that a pointer of the caller's names, or its descriptor's position.
  std::optional<Change> at_pointer(pid_t thread, std::uint64_t address, std::uint64_t length) {
    if (address == 0) return Change{.length = length, .sequential = true};
    const auto offset = read_array<std::uint64_t>(thread, address, 1);
    if (!offset) return std::nullopt;
    return Change{.offset = offset->front(), .length = length};
  }

  std::optional<Change> change_by(pid_t thread, const seccomp_data& call) {
    const auto& a = call.args;
    switch (call.nr) {
      case SYS_write:
      case SYS_sendfile:
        return Change{.length = call.nr == SYS_write ? a[2] : a[3], .sequential = true};
      case SYS_pwrite64:
        return Change{.offset = a[3], .length = a[2]};
      case SYS_writev:
      case SYS_pwritev:
      case SYS_pwritev2: {
        const auto length = length_of_pieces(thread, a[1], a[2]);
        if (!length) return std::nullopt;
        const bool here = call.nr == SYS_writev ||
                          (call.nr == SYS_pwritev2 && a[3] == static_cast<std::uint64_t>(-1));
        return Change{.offset = here ? 0 : a[3], .length = *length, .sequential = here};
      }
      case SYS_copy_file_range:
      case SYS_splice:
        return at_pointer(thread, a[3], a[4]);
      case SYS_ftruncate:
        return Change{.offset = a[1], .resizes = true};
      case SYS_fallocate: {
        if ((a[1] & ~std::uint64_t{FALLOC_FL_KEEP_SIZE}) == 0)
          return Change{.offset = UINT64_MAX, .resizes = true};
        return Change{.offset = a[2], .length = UINT64_MAX};  // moves or clears what is behind
      }
      default:
        return std::nullopt;
    }
  }

  bool is_counted(const Descriptor& file) const {
    return !scope.counts_folder || in_folder(path_of(file) + "/");
  }

  // A long run may use many temporary files and short-lived threads.
  void prune() {
    if (others.size() + under_way.size() < next_pruning) return;
    std::erase_if(others, [](const auto& one) {
      struct stat facts {};
      return !one.second.anonymous && fstat(one.second.fd.get(), &facts) == 0 &&
             facts.st_nlink == 0;
    });
    std::erase_if(under_way, [](const auto& one) {
      return access(("/proc/" + std::to_string(one.first)).c_str(), F_OK) != 0;
    });
    next_pruning = kFirstPruning + 2 * (others.size() + under_way.size());
  }

  void follow_rename(pid_t thread, const seccomp_data& call) {
    auto renaming = read_renaming(thread, call);
    if (!renaming) return could_not_follow("a rename");
    const std::string from = renaming->from.path(), to = renaming->to.path();
    std::error_code missing;
    if (in_folder(from) && in_folder(to))
      names.tie(std::move(renaming->from.folder), std::move(renaming->to.folder));
    else if (in_folder(to + "/") && std::filesystem::is_directory(from, missing))
      doubt("the folder " + from + " was moved to " + to + ", and its syncs were not followed");
  }

  void follow_truncation(pid_t thread, const seccomp_data& call) {
    std::optional<Truncation> cut = read_truncation(thread, call);
    if (!cut) return could_not_follow("a truncation");
    Target target;
    target.fd = std::move(cut->file);
    if (fstat(target.fd.get(), &target.facts) != 0 || !S_ISREG(target.facts.st_mode) ||
        target.size() == cut->length)
      return;
    UnsyncedFile* file = followed(target);
    if (file == nullptr) return;
    ++seen.writes_seen;
    const Change change{.offset = cut->length, .resizes = true};
    if (const Status kept = keep(*file, target, change, thread, false); !kept)
      doubt(path_of(target.fd) + ": " + kept.error().message);
  }

  // A file that was moved or linked out of the folder is not ours to change.
  void spare_files_named_outside() {
    std::map<FileId, nlink_t> inside;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator i(scope.folder, error), last;
         !error && i != last; i.increment(error)) {
      struct stat facts {};
      if (lstat(i->path().c_str(), &facts) == 0) ++inside[{facts.st_dev, facts.st_ino}];
    }
    std::erase_if(files, [&](const auto& one) {
      struct stat facts {};
      const Descriptor& fd = one.second.descriptor();
      if (fstat(fd.get(), &facts) == 0 && facts.st_nlink <= inside[one.first]) return false;
      doubt(path_of(fd) + " has unsynced data and a name outside " + scope.folder);
      return true;
    });
  }

  // Returns the file of a write that is durable when it returns (O_SYNC); nothing is kept of it.
  std::optional<Target> follow(pid_t thread, const seccomp_data& call) {
    const std::lock_guard lock(mutex);
    under_way.erase(thread);
    prune();
    if (call.nr == SYS_sendto || call.nr == SYS_sendmsg || call.nr == SYS_sendmmsg)
      return std::nullopt;
    if (is_rename(call.nr)) {
      follow_rename(thread, call);
    } else if (cuts_by_path(call.nr)) {
      follow_truncation(thread, call);
    } else if (call.nr == SYS_mprotect || call.nr == SYS_pkey_mprotect) {
      follow_protection(thread, call.args[0], call.args[1]);
    } else if (call.nr == SYS_mmap) {
      const auto target = target_of(thread, static_cast<int>(call.args[4]));
      if (target && !is_refused_sync_mapping(*target, call.args[3]))
        follow_mapping(*target, (call.args[2] & PROT_WRITE) != 0);
    } else if (auto target = target_of(thread, written_descriptor(call))) {
      seen.writes_seen += is_counted(target->fd) ? 1 : 0;
      if (can_have_name(*target) && follow_write(thread, call, *target)) return target;
    }
    return std::nullopt;
  }

  // True for a write that is durable when it returns.
  bool follow_write(pid_t thread, const seccomp_data& call, const Target& target) {
    const int flags = fcntl(target.fd.get(), F_GETFL);
    const bool writes = call.nr != SYS_ftruncate && call.nr != SYS_fallocate;
    const bool asked = call.nr == SYS_pwritev2 && (call.args[5] & (RWF_DSYNC | RWF_SYNC)) != 0;
    const bool synchronous = writes && ((flags & O_DSYNC) != 0 || asked);
    UnsyncedFile* file = followed(target);
    if (file == nullptr) {
      other(target).unsynced |= !synchronous;
      return false;
    }
    if (synchronous) {
      // It makes its own range durable, and the watcher cannot keep one range and drop another.
      if (file->has_unsynced_writes())
        doubt(path_of(target.fd) + " is written both with O_SYNC and without a sync");
      return true;
    }
    const auto change = change_by(thread, call);
    if (!change)
      could_not_follow("a write's arguments");
    else if (Status kept = keep(*file, target, *change, thread, (flags & O_APPEND) != 0); !kept)
      doubt(path_of(target.fd) + ": " + kept.error().message);
    return false;
  }

  Status keep(UnsyncedFile& file, const Target& target, const Change& change, pid_t thread,
              bool appends) {
    Status kept = change.resizes ? file.before_resize(turn, change.offset)
                                 : keep_overwritten(file, target, change, thread, appends);
    if (!kept) return kept;
    std::uint64_t sum = 0;
    for (const auto& [id, each] : files) sum += each.kept_bytes();
    return sum <= kMostKeptBytes ? Status{} : Error{ErrorKind::Refused, kTooMuchToKeep};
  }

  Status keep_overwritten(UnsyncedFile& file, const Target& target, const Change& change,
                          pid_t thread, bool appends) {
    std::uint64_t offset = appends ? target.size() : change.offset;
    std::uint64_t length = change.length;
    if (change.sequential && !appends) {
      const off_t position = lseek(target.fd.get(), 0, SEEK_CUR);
      offset = position < 0 ? 0 : static_cast<std::uint64_t>(position);
      // Writes that other threads were let go on with may move the position first.
      for (const auto& [other, write] : under_way)
        if (write.file == target.id()) length += write.length;
      under_way[thread] = {target.id(), change.length};
    }
    Status kept = file.before_write(turn, offset, length);
    file.count(change.length);
    return kept;
  }

  // The process' own memory is the file: nobody sees what it writes there.
  void follow_mapping(const Target& target, bool writable) {
    if (!can_have_name(target)) return;
    if (!writable) {
      if ((fcntl(target.fd.get(), F_GETFL) & O_ACCMODE) == O_RDWR)
        read_only_mappings[target.facts.st_ino] = open_again(target.fd, O_PATH);
      return;
    }
    const std::string path = path_of(target.fd);
    if (in_scope(path))
      doubt(path + " is mapped for writing");
    else
      other(target).mapped = true;
  }

  // The range becomes writable. A line of the maps file is "from-to rw-s offset device inode path".
  void follow_protection(pid_t thread, std::uint64_t address, std::uint64_t length) {
    if (read_only_mappings.empty()) return;
    std::ifstream maps("/proc/" + std::to_string(thread) + "/maps");
    if (!maps && errno != ENOENT) could_not_follow("a change of a mapping");
    for (std::string line; std::getline(maps, line);) {
      std::istringstream fields(line);
      std::uint64_t from = 0, to = 0;
      ino_t inode = 0;
      std::string mode, unused;
      (fields >> std::hex >> from).ignore() >> to >> mode >> unused >> unused >> std::dec >> inode;
      const auto mapped = read_only_mappings.find(inode);
      if (to <= address || from >= address + length || !mode.ends_with('s')) continue;
      if (mapped == read_only_mappings.end()) continue;
      Target target;
      target.fd = open_again(mapped->second, O_PATH);
      if (fstat(target.fd.get(), &target.facts) == 0)
        follow_mapping(target, true);
      else
        doubt(std::string("a change of a mapping could not be followed: ") + strerror(errno));
    }
  }

  // Unsynced data that was never followed, and so cannot be taken back.
  void doubt_others() {
    std::erase_if(others,
                  [](const auto& one) { return !one.second.unsynced && !one.second.mapped; });
    if (others.empty()) return;
    std::error_code error;
    for (std::filesystem::recursive_directory_iterator i(scope.folder, error), last;
         !error && i != last; i.increment(error)) {
      struct stat facts {};
      if (lstat(i->path().c_str(), &facts) == 0 && in_scope(i->path().string()) &&
          others.contains({facts.st_dev, facts.st_ino}))
        doubt(i->path().string() + " was written without a sync before it was moved there");
    }
    if (error && error != std::errc::no_such_file_or_directory)
      doubt(scope.folder + ": " + error.message());
    for (const auto& [id, file] : others) {
      const std::string path = path_of(file.fd);
      if (scope.confined && !in_folder(path) && access(path.c_str(), F_OK) == 0)
        doubt(path + " was written without a sync and is outside " + scope.folder);
    }
  }

  // ---- names ----

  DurableNames::Listings list_names(const std::string& path, bool recursive) {
    if (!scope.loses_names || !in_folder(path + "/")) return {};
    auto listed = scope.journaled && !recursive ? names.list_as_journaled(scope.folder, path, turn)
                                                : names.list(path, recursive, turn);
    if (listed) return std::move(listed).value();
    doubt("a folder could not be listed: " + listed.error().message);
    return {};
  }

  // What the folder holds now is what the disk holds.
  void start_over() {
    gate.reopen();
    files.clear();
    others.clear();
    names.forget();
    names.synced(list_names(scope.folder, true));
  }

  // ---- syncs ----

  bool passes_gate(const SystemCall& call) {
    return gate.pass([&call] { return call.is_waiting(); });
  }

  void expect(const SystemCall& call) {
    const seccomp_data& data = call.data();
    if (data.nr != SYS_fsync && data.nr != SYS_fdatasync) return;
    const std::lock_guard lock(mutex);
    const std::optional<Target> target = target_of(call.thread(), static_cast<int>(data.args[0]));
    if (const auto file = target ? files.find(target->id()) : files.end(); file != files.end())
      file->second.sync_is_asked();
  }

  // Its result, as the process shall see it: 0 or -errno. Nothing: let it try itself.
  std::optional<int> sync(const SystemCall& waiting) {
    const pid_t thread = waiting.thread();
    const seccomp_data& data = waiting.data();
    const int call = data.nr;
    Descriptor fd;
    FileId id{};
    const auto covers = [&](const FileId& file) {
      return call == SYS_sync || (call == SYS_syncfs ? file.first == id.first : file == id);
    };
    DiskTurn began = 0;
    bool covers_changes = false;
    DurableNames::Listings listings;
    {
      const std::lock_guard lock(mutex);
      under_way.erase(thread);
      struct stat facts {};
      if (call != SYS_sync) {
        fd = callers.copy_of(thread, static_cast<int>(data.args[0]));
        if (!fd && errno == EBADF) return -EBADF;
        if (!fd || fstat(fd.get(), &facts) != 0) {
          could_not_follow("a sync");
          return std::nullopt;
        }
        id = {facts.st_dev, facts.st_ino};
      }
      began = ++turn;
      for (auto& [each, file] : files) {
        if (covers(each)) file.sync_begins();
        covers_changes = covers_changes || covers(each);
      }
      if (call == SYS_sync || call == SYS_syncfs)
        listings = list_names(scope.folder, true);
      else if (S_ISDIR(facts.st_mode) || scope.journaled)
        listings = list_names(path_of(fd), false);
    }
    int result = scope.before_sync ? scope.before_sync() : 0;
    if (result == 0) result = make_sync(call, fd.get());
    // A program that responds without waiting for its sync may lose the data, though we finished
    // it.
    waiting.await_holds();
    if (result == 0 && (covers_changes || !listings.empty()) && !passes_gate(waiting))
      return result;
    if (scope.journaled && !waiting.is_waiting()) return result;
    const std::lock_guard lock(mutex);
    seen.syncs_seen += is_counted(fd) ? 1 : 0;
    if (result != 0) return result;
    for (auto& [each, file] : files)
      if (covers(each)) file.synced(began);
    std::erase_if(files, [](const auto& entry) { return entry.second.clean(); });
    std::erase_if(others, [&](const auto& one) { return covers(one.first) && !one.second.mapped; });
    if (call == SYS_syncfs)
      std::erase_if(listings, [&](const auto& listing) { return !covers(listing.first); });
    names.synced(std::move(listings));
    return 0;
  }

  // Nothing: the process makes the write itself.
  std::optional<int> write_synchronously(const SystemCall& call, const Target& file) {
    if (const int refused = scope.before_sync ? scope.before_sync() : 0; refused != 0)
      return refused;
    if (!passes_gate(call)) return -EIO;  // to a caller that has been killed
    const std::lock_guard lock(mutex);
    files.erase(file.id());
    if (scope.journaled) names.synced(list_names(path_of(file.fd), false));
    return std::nullopt;
  }

  // ---- answering ----

  CallAnswer answer(SystemCall& call) {
    if (is_sync(call.data().nr)) {
      call.may_block();
      return sync(call);
    }
    const std::optional<Target> synchronous = follow(call.thread(), call.data());
    if (!synchronous) return std::nullopt;
    call.may_block();
    return write_synchronously(call, *synchronous);
  }

  void begin(int listener) {
    ROULETTE_ASSERT(!now);
    seen.writes_seen = seen.syncs_seen = 0;  // a doubt lasts until a power loss reports it
    now =
        std::make_unique<CallListener>(listener, [this](SystemCall& call) { return answer(call); });
  }

  void end() {
    // What it forked was killed as well; until that is gone its files change.
    const bool deserted = !now || now->is_deserted(kChildrenEndMs);
    now.reset();
    const std::lock_guard lock(mutex);
    if (!deserted) doubt("something that the process started is still running");
    under_way.clear();
    read_only_mappings.clear();
  }

  PowerLoss lose() {
    end();
    const std::lock_guard lock(mutex);
    doubt_others();
    if (scope.journaled) spare_files_named_outside();
    PowerLoss out = std::exchange(seen, {});
    for (auto& [id, file] : files) {
      const auto lost = file.take_back();
      if (!lost && out.doubt.empty()) out.doubt = lost.error().message;
      if (!lost || lost->writes == 0) continue;
      ++out.files;
      out.writes += lost->writes;
      out.bytes += lost->bytes;
    }
    if (scope.loses_names) {
      const auto changed = names.take_back(scope.folder);
      if (changed) out.files += *changed;
      if (!changed && out.doubt.empty()) out.doubt = changed.error().message;
      // An empty file is a record too, and no write shows it.
      if (changed && scope.counts_folder) out.writes_seen += *changed;
    }
    if (scope.counts_folder) {
      seen.writes_seen = out.writes_seen;
      seen.syncs_seen = out.syncs_seen;
    }
    start_over();
    return out;
  }
};

PowerWatch::PowerWatch(DiskScope scope, Sync sync) : state_(std::make_unique<State>()) {
  // As the kernel names a descriptor's file: without symbolic links.
  std::error_code missing;
  const auto folder = std::filesystem::weakly_canonical(scope.folder, missing);
  if (!missing) scope.folder = folder.string();
  state_->scope = std::move(scope);
  state_->make_sync = std::move(sync);
  state_->start_over();
}
PowerWatch::~PowerWatch() {
  state_->end();
}
void PowerWatch::begin(int listener) {
  state_->begin(listener);
}
CallAnswer PowerWatch::answer(SystemCall& call) {
  return state_->answer(call);
}
void PowerWatch::expect(const SystemCall& call) {
  state_->expect(call);
}
SyncGate& PowerWatch::gate() {
  return state_->gate;
}
void PowerWatch::end() {
  state_->end();
}
PowerLoss PowerWatch::lose() {
  return state_->lose();
}
void PowerWatch::settle() {
  ROULETTE_ASSERT(!state_->now);
  const std::lock_guard lock(state_->mutex);
  state_->start_over();
}

}  // namespace roulette::chaos::inline base::power
