// The taps beside one remote part, one in each of its locations, as one tap for a TapHolder.
//
// Invariants: a point counts the messages of all locations, and holds one of them. Times are those
// of this machine. A network fault that missed a location reports that as its problem.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "chaos/tap/tap_channel.h"
#include "chaos/targets/system/places.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {

// Whether the tap takes connections by their port, instead of those to the addresses of its `to`.
// Taps that share a port do so only once the run states their servers, and then take only these.
[[nodiscard]] bool redirects_by_port(const experiment::TapPlan& tap, const Location& location,
                                     bool has_stated_servers = false);

class TapGroup final : public tap::TapChannel {
 public:
  using Locations = std::function<std::vector<Location>()>;
  TapGroup(runtime::EventLoop& loop, experiment::TapPlan plan, Locations locations);
  ~TapGroup() override;
  TapGroup(const TapGroup&) = delete;
  TapGroup& operator=(const TapGroup&) = delete;

  // Runs the loop until every location has its tap. Later locations get theirs when they appear.
  [[nodiscard]] Status start();

  void listen(Listener listener) override { listener_ = std::move(listener); }
  [[nodiscard]] bool send(const json& order) override;
  [[nodiscard]] Status begin_fault(const json& order) override;

 private:
  using Id = std::int64_t;
  struct Member {
    Location location;
    std::string topic;
    bool open = false, opening = false;
    Instant since = {}, listed = {};  // when it was first and last among the locations
    std::string problem = "its node has no agent";  // while it is not open
    json servers = {};  // what its agent was last told of stated_servers()
  };
  // A member's own number for a held message or a connection.
  struct Numbered {
    Id member = 0, number = 0;
  };
  struct Armed {
    json order;
    std::int64_t passes_left = 0;
  };
  struct Fault {
    std::set<Id> members;  // that have not reported its end
    bool ended = false;
    std::int64_t affected = 0, least_delay_us = 0;
    std::string problem = {};
  };

  void follow_locations();
  // For a tap that shares its port: `own` has the addresses of its server, and `others` those of
  // the stack's other containers. Null for any other tap.
  [[nodiscard]] json stated_servers(const Member& member) const;
  void follow_servers(Member& member);
  void open(Id id, Member& member);
  void on_opened(Id id, const Result<json>& outcome);
  void remove(Id id);
  [[nodiscard]] std::string missing_tap(Duration for_at_least) const;
  void send_to(Id member, const json& order);
  void send_to_all(const json& order);
  void settle(json order);
  void hear(Id member, json line);
  void on_hit(Id member, json line);
  void on_healed(Id member, const json& line);
  void report_healed();

  runtime::EventLoop& loop_;
  experiment::TapPlan plan_;
  Locations locations_;
  Listener listener_;
  runtime::Timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // for the agents' answers
  std::map<Id, Member> members_;
  Id last_member_ = 0;
  std::vector<json> setup_;  // the orders that every new member gets
  std::map<Id, Armed> armed_;
  std::map<Id, Numbered> held_, losing_;  // by point
  std::map<Id, Fault> faults_;
};

}  // namespace roulette::chaos::targets
