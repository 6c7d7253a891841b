// Writes state/observed.ndjson for a run with `observe: true`: every message at a tap and every
// intercepted system call, with the parts at both ends (docs/reference/records.md).
//
// Invariants: it injects no fault. It records no payload. The number of its records is bounded, and
// a record that reached a bound says so.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "chaos/record/observed_lines.h"
#include "chaos/targets/system/system_points.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {

inline constexpr std::size_t kMaxObservedPasses = 100'000;

class PointRecorder {
 public:
  // The parts and taps have started. Records from now on.
  PointRecorder(SystemState& system, PartVictims& parts, TapPoints& taps, SystemPoints& points);

  // A line at the present time. The script that drives the run writes each record::ObservedPeriod.
  void write_line(std::string_view kind, record::FieldList line);
  // When each kind of message or call was last seen. The keys mean nothing outside this run.
  [[nodiscard]] const std::map<std::string, Instant>& last_seen() const { return last_seen_; }
  void end();

 private:
  struct Owner {
    std::string part;
    pid_t thread = 0;
  };
  void watch_calls(const std::string& part, CallWatch& watch);
  void on_link(const std::string& tap, std::int64_t id, const tap::TapRoute& route);
  void on_message(const std::string& tap, const json& message);
  void take_calls();
  void on_call(const std::string& part, const power::NotedCall& noted);
  void describe_send(const power::NamedCall& call, record::ObservedCall& line);
  [[nodiscard]] std::string receiver_of(const std::string& part, const power::NamedCall& call,
                                        std::uint16_t port, bool serves);
  [[nodiscard]] bool is_stable(std::uint16_t port) const;
  void write_pass(std::string_view kind, const std::string& key, Instant at,
                  record::FieldList line);
  void note_limit();

  SystemState& system_;
  PartVictims& parts_;
  TapPoints& taps_;
  SystemPoints& points_;
  record::RecordWriter file_;
  runtime::Timer timer_;
  std::pair<unsigned, unsigned> ephemeral_ports_;
  std::set<std::uint16_t> named_ports_, client_ports_;  // in the file; those that clients call
  std::map<std::pair<std::string, std::int64_t>, TapPoints::Ends> links_;  // by tap and id
  std::map<std::string, std::string> servers_;  // by tap: the part behind it, if that is known
  std::map<std::string, Owner> owners_;         // by the local address of a send
  std::map<std::string, bool> tap_ends_;  // address of a tap's connection -> it is the client's
  std::map<std::pair<std::string, std::uint16_t>, std::string> receivers_;  // by part and port
  std::map<std::string, Instant> last_seen_;
  std::size_t passes_ = 0;
  bool limited_ = false, ended_ = false;
};

}  // namespace roulette::chaos::targets
