// The lines of state/observed.ndjson (docs/reference/records.md), from which an exploration plans.
// The judge only counts them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::record {

class FieldVisitor;

// `sender` and `receiver` are parts, or empty where they are not known.
struct ObservedMessage {
  static constexpr std::string_view kKind = "message";
  std::string tap = {};
  std::optional<std::string> location = {};  // of a tap that runs in several places
  std::int64_t link = 0;                     // its connection
  bool answer = false;
  std::vector<std::string> names = {}, aliases = {};
  std::string sender = {}, receiver = {};
  bool client = false;  // the connection is that of the run's own client
  std::string txid = {};
  bool broadcasts = false;
  std::string access = {};               // see message_access.h
  bool own = false;                      // it belongs to the newest operation
  std::vector<std::string> errors = {};  // with which its tap could have answered it (tap_error.h)
  void fields(FieldVisitor& field);
};

struct ObservedCall {
  static constexpr std::string_view kKind = "call";
  static constexpr std::string_view kSend = "send";
  std::string part = {}, call = {};
  std::int64_t thread = 0;
  std::vector<std::string> paths = {};  // not of a send

  // The rest is of a send.
  std::int64_t port = 0;                 // the server's; 0 if it changes from run to run
  std::vector<std::int64_t> ports = {};  // the local one and the peer's
  bool serves = false, client = false, tapped = false;
  std::string receiver = {};
  std::optional<std::uint64_t> received = {};  // bytes on this connection so far
  bool own = false;                            // it has a mark of the newest operation
  bool follows_write = false;  // its part has written to a file since its previous call
  void fields(FieldVisitor& field);
};

// A period of an exploration's first run. It ends at the time of its line.
struct ObservedPeriod {
  static constexpr std::string_view kWarmUp = "warm-up", kOperation = "operation", kIdle = "idle",
                                    kStatus = "status";
  std::int64_t from_us = 0;
  std::optional<std::int64_t> answered_us = {};
  std::optional<std::int64_t> absent_us = {}, seen_us = {};  // its transaction, in the mempool
  void fields(FieldVisitor& field);
};

// A part whose system calls could not be observed.
struct NotInterceptedLine {
  static constexpr std::string_view kKind = "not-intercepted";
  std::string_view part = {}, why = {};
  void fields(FieldVisitor& field);
};

// Of a part that may have several.
struct InstancesLine {
  static constexpr std::string_view kKind = "instances";
  std::string_view part = {};
  std::int64_t count = 0;  // 0: unknown
  void fields(FieldVisitor& field);
};

struct BlindSpotLine {
  static constexpr std::string_view kKind = "blind-spot";
  std::string_view text = {};
  void fields(FieldVisitor& field);
};

// No message or call is recorded after it.
struct ObservedLimitLine {
  static constexpr std::string_view kKind = "limit";
  void fields(FieldVisitor& /*field*/) {}
};

}  // namespace roulette::chaos::record
