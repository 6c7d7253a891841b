// The files below state/ that a run on a user's system has, whatever its workload
// (docs/reference/records.md).
//
// Invariant: no line has a header, a body or a secret.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/record/message_access.h"
#include "chaos/record/run_files.h"

namespace roulette::chaos::record {

class FieldVisitor;

inline constexpr RecordFile kTapsRecord{"state/taps.ndjson", "roulette-taps"};
// Only if it has a line.
inline constexpr RecordFile kPartsRecord{"state/parts.ndjson", "roulette-parts"};
// Only with `observe: true`. It is for chaos/explore/observe; no judge reads it.
inline constexpr RecordFile kObservedRecord{"state/observed.ndjson", "roulette-observed"};
// The service in the client record (history.ndjson), where a cluster has its coordinators.
inline constexpr const char* kServiceEndpoint = "service";

// The first part of each line of such a file.
struct StateLineHead {
  std::string_view kind = {};
  std::int64_t t_us = 0;
  void fields(FieldVisitor& field);
};

struct StateEndLine {
  static constexpr std::string_view kKind = "end";
  std::uint64_t records = 0;  // the lines between the header and this one
  void fields(FieldVisitor& field);
};

// One message that a tap passed, held back, lost, or replaced with an error.
struct TapMessage {
  static constexpr std::string_view kKind = "message";
  static constexpr const char* kReplaced = "replaced";
  std::string tap, method;  // method: its names, with commas between them
  bool answer = false;
  std::string fate;         // "passed", "held", "lost", kReplaced
  std::int64_t status = 0;  // of an answer over HTTP
  std::int64_t bytes = 0, at_us = 0;
  std::string txid;         // where the answer names one
  std::string sender = {};  // of a held message: the part that sent it, if that is known
  // Of a request: the transactions that it broadcasts, in lower-case hex. They may be malformed.
  std::vector<std::string> transactions = {};
  bool transactions_omitted = false;  // it broadcasts more than fit into a record
  bool failed = false;                // an answer that reports an error, and so is not a point
  // Both only while the run has its operations followed (chaos/tap/link_calls.h).
  Access access = Access::Unknown;
  std::int64_t operation_us = 0;  // when the operation that it belongs to was requested; 0: none
  std::string error = {};         // that replaced it: "HTTP 503"
  // Not recorded: the classes of error with which its tap can answer it (tap_error.h).
  std::vector<std::string> errors = {};
  // Not recorded either: see chaos/tap/session_watch.h.
  std::vector<std::uint64_t> ids = {};
  std::string nonce = {};

  // Such a message has an earlier line too, as held.
  [[nodiscard]] bool never_arrived() const { return fate == "lost" || fate == kReplaced; }
  void fields(FieldVisitor& field);  // `at_us` is the time of the line's head
};

// A line of kPartsRecord: a system call that was held, a change to a part's data, the first end of
// a part that no fault has caused, or in an exploration a sync or rename after a restart. Only
// stored runs have kRestartLimit and kNotIntercepted.
struct PartLine {
  static constexpr std::string_view kCall = "call", kCopied = "copied", kWiped = "wiped",
                                    kRolledBack = "rolled-back", kDied = "died",
                                    kRestartCall = "restart-call", kRestartLimit = "restart-limit",
                                    kNotIntercepted = "not-intercepted";
  std::string_view kind = {};  // of the line's head; it decides which fields there are
  std::string_view part = {};  // the only field of kDied and kNotIntercepted
  std::uint64_t fault_id = 0;  // not of kCopied
  std::string_view point = {}, subject = {};  // of kCall, like `sequence`
  std::int64_t sequence = 0;
  std::uint64_t files = 0, bytes = 0;  // not of kCall
  // Of kRestartCall and kRestartLimit, whose other fields are `point` ("fsync") and `subject`.
  std::int64_t at_us = 0;
  std::string_view from = {};  // the old name in a rename
  bool fails = false;          // no file has that name
  std::uint64_t repeats = 0;   // if set, it stands for so many calls like an earlier line's
  // The files of an earlier process that have lost content (docs/reference/records.md).
  std::vector<std::string> removed = {}, emptied = {}, shortened = {}, overwritten = {};
  // What this rename will do to such a file, as the name of one of those lists; usually empty.
  std::string_view leaves_subject = {};
  bool files_left_out = false;  // some of the part's files are not compared for those lists

  [[nodiscard]] bool is_for_explorations() const {
    return kind == kRestartCall || kind == kRestartLimit || kind == kNotIntercepted;
  }
  void fields(FieldVisitor& field);
};

}  // namespace roulette::chaos::record
