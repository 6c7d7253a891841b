// See audit_log.h.
#include "chaos/evidence/govern/audit_log.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <ctime>
#include <fstream>
#include <map>
#include <thread>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "chaos/base/text/shallow_json.h"
#include "chaos/evidence/govern/acts.h"
#include "common/base/json_text.h"
#include "common/crypto/hash.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;

constexpr auto kLockTimeout = std::chrono::seconds(5);  // others hold it for a write and a sync
// The live page's server has one thread, which must stay free for its lever.
constexpr auto kServerLockTimeout = std::chrono::milliseconds(250);
constexpr auto kLockPause = std::chrono::milliseconds(20);

Error preflight_error(const std::string& why) {
  return Error{ErrorKind::Preflight, why};
}

Hash32 hash_of(std::string_view line) {
  return crypto::sha256(as_bytes(line));
}

std::string signed_text(const std::string& entry) {
  return std::string(kSigned) + entry;
}

std::string spelled(const std::string& entry, ByteSpan signature) {
  return R"({"entry":)" + entry + R"(,"signature":")" + to_hex(signature) + "\"}";
}

// A line taken apart. Whether it belongs there, LogReader says.
struct Line {
  AuditEntry entry;
  std::string previous;  // hex
  std::string text;      // of `entry`, which is signed
  Bytes signature;
};

std::optional<Line> parse_line(std::string_view text) {
  if (text.size() > kLongestEntry) return std::nullopt;
  const json read = parse_shallow<json>(text);
  try {
    const json& entry = read.at("entry");
    Line line;
    line.text = entry.dump();
    const auto signature = from_hex(read.at("signature").get<std::string>());
    if (!signature || spelled(line.text, *signature) != text || entry.size() != 6) return {};
    line.signature = *signature;
    if (!entry.at("number").is_number_unsigned() || !entry.at("at").is_number_integer() ||
        !entry.at("facts").is_object())
      return std::nullopt;
    line.entry = {entry.at("number").get<std::uint64_t>(),
                  entry.at("at").get<std::int64_t>(),
                  entry.at("who").get<std::string>(),
                  entry.at("act").get<std::string>(),
                  entry.at("facts"),
                  hash_of(text)};
    line.previous = entry.at("previous").get<std::string>();
    return line;
  } catch (const json::exception&) {
    return std::nullopt;
  }
}

class LogReader {
 public:
  Reading read(std::string_view text) {
    const std::size_t whole = text.rfind('\n') + 1;  // 0 where there is none
    out_.torn_bytes = text.size() - whole;
    text = text.substr(0, whole);
    while (!text.empty()) {
      const std::size_t end = text.find('\n');
      take(text.substr(0, end));
      text.remove_prefix(end + 1);
    }
    if (at_ == 0) find("it is empty");
    return std::move(out_);
  }

 private:
  void find(const std::string& what) {
    out_.findings.push_back(std::string(kLogFile) + ":" + std::to_string(at_ == 0 ? 1 : at_) +
                            ": " + what);
  }

  void take(std::string_view text) {
    ++at_;
    if (at_ == 1) {
      hashes_[0] = hash_of(text);
      if (text != kLogHeading) find("not the header of a roulette-audit log, version 1");
      return;
    }
    const std::optional<Line> line = parse_line(text);
    if (!line) {
      find("not a valid log entry");
      hashes_[due_++] = hash_of(text);
      return;
    }
    check_place(*line);
    check_signature(*line);
    // What a missing entry allowed is not reported as a finding of its own.
    if (out_.findings.empty())
      if (const Status allowed = out_.state.take(line->entry); !allowed)
        find(named(line->entry) + " is against the rules: " + allowed.error().message);
    out_.entries.push_back(line->entry);
  }

  static std::string named(const AuditEntry& entry) {
    return "entry " + std::to_string(entry.number);
  }

  void check_place(const Line& line) {
    const std::uint64_t number = line.entry.number;
    if (number > due_) {
      find("entry " + std::to_string(due_) +
           (number == due_ + 1 ? " is missing"
                               : " to " + std::to_string(number - 1) + " are missing"));
    } else if (number < due_) {
      find(named(line.entry) + " comes after entry " + std::to_string(due_ - 1) +
           ": it was moved or added");
    }
    const auto before = hashes_.find(number - 1);
    if (before != hashes_.end() && line.previous != to_hex(before->second))
      find(named(line.entry) + " has the wrong hash of entry " + std::to_string(number - 1) +
           ": the chain is broken");
    hashes_.emplace(number, line.entry.hash);
    if (number >= due_) due_ = number + 1;
  }

  void check_signature(const Line& line) {
    if (line.entry.number == 1 && line.entry.facts.contains("people"))
      if (const auto people = read_people(line.entry.facts.at("people"))) people_ = *people;
    const crypto::Ed25519PublicKey* key = out_.state.key_for(line.entry.who, line.entry.facts);
    // Behind a finding nothing is taken any more: then the first entry's people count.
    if (key == nullptr && (line.entry.number == 1 || !out_.findings.empty()))
      if (const Person* who = people_.by_name(line.entry.who)) key = &who->key;
    if (key == nullptr ||
        !crypto::verify_ed25519(*key, as_bytes(signed_text(line.text)), line.signature))
      find(named(line.entry) + " has no valid signature by " + line.entry.who);
  }

  Reading out_;
  People people_;
  std::size_t at_ = 0;                      // line
  std::uint64_t due_ = 1;                   // the entry that belongs next
  std::map<std::uint64_t, Hash32> hashes_;  // of the lines by entry; 0: the heading
};

Result<runtime::FolderLock> lock(const fs::path& folder,
                                 std::chrono::milliseconds timeout = kLockTimeout) {
  const auto until = std::chrono::steady_clock::now() + timeout;
  for (;;) {
    auto held = runtime::FolderLock::take(folder);
    if (held || std::chrono::steady_clock::now() >= until) return held;
    std::this_thread::sleep_for(kLockPause);
  }
}

// At the end, whole and synced, or the file is as it was. `keep`: where its last whole line ends.
Status append_line(const fs::path& path, std::size_t keep, const std::string& line) {
  const int fd = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CLOEXEC);
  if (fd < 0) return preflight_error(path.string() + ": " + std::strerror(errno));
  const auto size = static_cast<off_t>(keep);
  // An append-only file (chattr +a) refuses even a truncation that changes nothing.
  bool good = ::lseek(fd, 0, SEEK_END) == size || ::ftruncate(fd, size) == 0;
  for (std::string_view left = line; good && !left.empty();) {
    const ssize_t n = ::write(fd, left.data(), left.size());
    if (n < 0 && errno == EINTR) continue;
    good = n > 0;
    if (good) left.remove_prefix(static_cast<std::size_t>(n));
  }
  good = good && ::fsync(fd) == 0;
  const int why = errno;
  // Nobody acts on an entry that may not be on the disk. What cannot be cut off is a torn one, or
  // one without its act.
  if (!good) static_cast<void>(::ftruncate(fd, size) == 0);
  ::close(fd);
  return good ? Status{}
              : preflight_error(path.string() + ": cannot be written: " + std::strerror(why));
}

// The next entry of a log that holds no finding.
Result<AuditEntry> compose(const Actor& actor, const crypto::Ed25519PublicKey& key,
                           const Reading& log, std::string_view act, const MakeFacts& facts) {
  const auto who = log.state.signer(key);
  if (!who)
    return preflight_error(actor.folder.string() +
                           ": your key is not registered here (`roulette govern status` lists the "
                           "people; --key selects another key)");
  const std::int64_t now = now_of(actor), last = log.state.last_at();
  if (now + kClockSlackS < last)
    return preflight_error("this machine's clock is " + std::to_string(last - now) +
                           " s behind the last entry of " + (actor.folder / kLogFile).string() +
                           ": correct the clock");
  AuditEntry entry;
  entry.number = log.entries.size() + 1;
  entry.at = std::max(now, last);
  entry.who = who->name;
  entry.act = act;
  Result<json> made = facts(log.state);
  if (!made) return preflight_error(made.error().message);
  entry.facts = std::move(made).value();
  if (who->order != 0) entry.facts[kOrder] = who->order;
  return entry;
}

struct IntactLog {
  std::string lines;  // without what a crash cut off
  Reading read;
};

Result<IntactLog> intact_log(const fs::path& folder) {
  Result<std::string> text = log_text(folder);
  if (!text) return text.error();
  Reading log = read_log(*text);
  if (!log.findings.empty())
    return preflight_error(
        (folder / log.findings.front()).string() +
        " (nothing runs on a damaged log: find out who changed it, and restore it)");
  text->resize(text->size() - log.torn_bytes);
  return IntactLog{std::move(text).value(), std::move(log)};
}

// An entry that the rules allow, and the log that it would end.
struct Draft {
  AuditEntry entry;            // its hash is known once it is signed
  json object;                 // what is signed
  std::string complete_lines;  // of the log before it
  GovernanceState state;       // before it
};

// Whoever goes on to write it holds the lock since before.
Result<Draft> draw_up(const Actor& actor, const crypto::Ed25519PublicKey& key, std::string_view act,
                      const MakeFacts& facts) {
  Result<IntactLog> log = intact_log(actor.folder);
  if (!log) return log.error();
  Result<AuditEntry> entry = compose(actor, key, log->read, act, facts);
  if (!entry) return entry.error();
  if (log->read.torn_bytes > 0) entry->facts["torn_bytes_before"] = log->read.torn_bytes;
  const std::string_view lines = std::string_view(log->lines).substr(0, log->lines.size() - 1);
  json object = {{"number", entry->number},
                 {"at", entry->at},
                 {"who", entry->who},
                 {"act", entry->act},
                 {"facts", entry->facts},
                 {"previous", to_hex(hash_of(lines.substr(lines.rfind('\n') + 1)))}};
  if (const Status allowed = GovernanceState(log->read.state).take(*entry); !allowed)
    return preflight_error(allowed.error().message);
  return Draft{std::move(entry).value(), std::move(object), std::move(log->lines),
               std::move(log->read.state)};
}

Status check_room(const std::string& log, const std::string& line) {
  if (line.size() <= kLongestEntry && log.size() + line.size() < kMostLogBytes) return {};
  return preflight_error("the entry or the log would be too long: create a new governance folder");
}

}  // namespace

std::int64_t now_of(const Actor& actor) {
  return actor.now ? actor.now() : static_cast<std::int64_t>(std::time(nullptr));
}

std::string utc_text(std::int64_t unix_s) {
  const std::time_t at = unix_s;
  std::tm parts{};
  char text[48] = "";
  if (::gmtime_r(&at, &parts) != nullptr) std::strftime(text, sizeof text, "%F %T UTC", &parts);
  return text;
}

std::string file_digest(const fs::path& path) {
  std::ifstream in(path, std::ios::binary);
  if (!in) return "";
  crypto::Sha256 hash;
  std::array<char, 1 << 16> piece{};
  while (in) {
    in.read(piece.data(), piece.size());
    hash.update(as_bytes({piece.data(), static_cast<std::size_t>(in.gcount())}));
  }
  return to_hex(hash.finish());
}

std::string Reading::fingerprint() const {
  return entries.empty() ? "" : "SHA256:" + to_hex(entries.front().hash);
}

MakeFacts fixed_facts(json facts) {
  return [facts = std::move(facts)](const GovernanceState&) -> Result<json> { return facts; };
}

Reading read_log(std::string_view text) {
  return LogReader().read(text);
}

Result<std::string> entry_line(const json& entry, const crypto::Ed25519Key& key) {
  const std::string text = json_line(entry);
  const auto signature = key.sign(as_bytes(signed_text(text)));
  if (!signature) return signature.error();
  return spelled(text, *signature);
}

Result<std::string> log_text(const fs::path& folder) {
  const auto content = runtime::read_whole_file(folder / kLogFile, kMostLogBytes);
  if (!content)
    return preflight_error(folder.string() +
                           " is not a governance folder (`roulette govern init` creates one): " +
                           content.error().message);
  return std::string(content->begin(), content->end());
}

Status may_write(const Actor& actor, std::string_view act, const MakeFacts& facts) {
  const auto held = lock(actor.folder);
  if (!held) return held.error();
  const auto draft = draw_up(actor, actor.key->public_key(), act, facts);
  return draft ? Status{} : draft.error();
}

Result<std::string> draft_entry(const Actor& actor, const crypto::Ed25519PublicKey& key,
                                std::string_view act, const MakeFacts& facts) {
  const auto held = lock(actor.folder, kServerLockTimeout);
  if (!held) return held.error();
  const auto draft = draw_up(actor, key, act, facts);
  if (!draft) return draft.error();
  return json_line(draft->object);
}

Result<Written> add_signed_entry(const Actor& actor, const std::string& text, ByteSpan signature,
                                 const std::function<Status()>& then) {
  const auto held = lock(actor.folder, kServerLockTimeout);
  if (!held) return held.error();
  const Result<IntactLog> before = intact_log(actor.folder);
  if (!before) return before.error();
  const std::string line = spelled(text, signature);
  if (const Status room = check_room(before->lines, line); !room) return room.error();
  // Who reads it next finds what is read here.
  std::string log = before->lines + line + "\n";
  Reading read = read_log(log);
  if (!read.findings.empty()) return preflight_error("not written: " + read.findings.front());
  AuditEntry& entry = read.entries.back();
  if (const std::int64_t now = now_of(actor); std::abs(now - entry.at) > kClockSlackS)
    return preflight_error(
        "the draft is too old, or its time is in the future: request a new draft");
  if (const Status written =
          append_line(actor.folder / kLogFile, before->lines.size(), line + "\n");
      !written)
    return written.error();
  if (then)
    if (const Status done = then(); !done) return done.error();
  return Written{std::move(entry), std::move(log), std::move(read.state)};
}

Result<Written> write_entry(const Actor& actor, std::string_view act, const MakeFacts& facts,
                            const std::function<Status()>& then) {
  const auto held = lock(actor.folder);
  if (!held) return held.error();
  Result<Draft> draft = draw_up(actor, actor.key->public_key(), act, facts);
  if (!draft) return draft.error();
  std::string& log = draft->complete_lines;
  const Result<std::string> line = entry_line(draft->object, *actor.key);
  if (!line) return line.error();
  if (const Status room = check_room(log, *line); !room) return room.error();
  draft->entry.hash = hash_of(*line);
  if (const Status taken = draft->state.take(draft->entry); !taken) return taken.error();
  const Status written = append_line(actor.folder / kLogFile, log.size(), *line + "\n");
  if (!written) return written.error();
  if (then)
    if (const Status done = then(); !done) return done.error();
  return Written{std::move(draft->entry), log + *line + "\n", std::move(draft->state)};
}

Result<std::string> intact_log_text(const std::filesystem::path& folder) {
  Result<std::string> text = log_text(folder);
  if (!text) return text;
  const Reading log = read_log(*text);
  if (log.findings.empty()) return text;
  return Error{ErrorKind::Preflight, folder.string() + "/" + log.findings.front()};
}

Status create_log(const Actor& actor, const People& people) {
  const fs::path path = actor.folder / kLogFile;
  std::error_code error;
  if (fs::exists(path, error))
    return Error{ErrorKind::Usage, path.string() + " already exists: choose a new folder"};
  const Person* who = people.by_key(actor.key->public_key());
  if (who == nullptr)
    return Error{ErrorKind::Usage,
                 "your own key must belong to one of the people: it signs the first entry"};
  const Result<std::string> line = entry_line({{"number", 1},
                                               {"at", now_of(actor)},
                                               {"who", who->name},
                                               {"act", acts::kCreated},
                                               {"facts", {{"people", people_json(people)}}},
                                               {"previous", to_hex(hash_of(kLogHeading))}},
                                              *actor.key);
  if (!line) return line.error();
  const std::string text = std::string(kLogHeading) + "\n" + *line + "\n";
  return runtime::write_file_durably(path, as_bytes(text), 0660);
}

}  // namespace roulette::chaos::evidence::govern
