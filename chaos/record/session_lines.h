// The lines of state/sessions.ndjson (docs/reference/records.md): which members of a quorum took
// part in which signing session. A run has this file if it has a tap at a member.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/record/fields.h"
#include "chaos/record/run_files.h"

namespace roulette::chaos::record {

inline constexpr RecordFile kSessionsRecord{"state/sessions.ndjson", "roulette-sessions"};

// One member in one session. The lines of a session follow each other.
struct SessionLine {
  static constexpr std::string_view kKind = "member";
  std::uint64_t session = 0;
  std::string key = {};  // of its operation; empty if the session ended before it showed that
  std::string member = {};
  std::vector<std::string> rounds = {};  // the names of its messages, each once
  std::int64_t first_us = 0, last_us = 0;
  bool sent = false;     // a message; otherwise it was only addressed
  bool held = false;     // a message for it was held for a fault
  bool by_time = false;  // no id was readable, and the operation was the only one in flight
  std::vector<std::string> nonces = {};  // hashes of those that it went on to use

  void fields(FieldVisitor& field) {
    field("session", &session);
    field("key", &key, kIfSet);
    field("member", &member);
    field("rounds", &rounds);
    field("first_us", &first_us);
    field("last_us", &last_us);
    field("sent", &sent, kIfSet);
    field("held", &held, kIfSet);
    field("by_time", &by_time, kIfSet);
    field("nonces", &nonces, kIfSet);
  }
};

// From the time of this line on, messages are missing from the sessions.
struct SessionLimitLine {
  static constexpr std::string_view kKind = "limit";
  void fields(FieldVisitor& /*field*/) {}
};

}  // namespace roulette::chaos::record
