// What a NetworkChaos of Chaos Mesh does to the traffic: see foreign_cluster.h.
//
// Its `direction` is seen from the selected pods: `to`, the default, is what they send to `target`.
#include <string>

#include "chaos/cli/import/foreign_cluster.h"

namespace roulette::chaos::cli {
namespace {

constexpr std::int64_t kLongestImportedCutMs = 600'000;   // as the schema has `for_ms`
constexpr std::int64_t kLongestImportedDelayMs = 10'000;  // as `network-delay` has it

void read_mesh_delay(ForeignFields& fields, const std::string& at, bool both_ways,
                     ForeignKill& kill) {
  const auto latency = read_duration_ms(fields.text(at + "/latency"));
  const auto jitter = read_duration_ms(fields.text(at + "/jitter", "0"));
  if (fields.text(at + "/correlation", "0") != "0")
    fields.differs(at + "/correlation", "correlation: here each delay is drawn independently");
  if (!latency || *latency < 2 || *latency > kLongestImportedDelayMs)
    return fields.refuse(at + "/latency", "latency: write whole milliseconds from 2ms to 10s");
  if (!jitter || *jitter > *latency)
    return fields.refuse(at + "/jitter", "jitter: write whole milliseconds, up to the latency");
  kill.action = "network-delay";
  kill.delay_ms = both_ways ? *latency : *latency / 2;
  kill.jitter_ms = both_ways ? *jitter : *jitter / 2;
  if (!both_ways)
    fields.differs(at, "Chaos Mesh delays one direction; here each direction gets half of it, " +
                           std::to_string(kill.delay_ms) + " ms");
  if (*jitter > 0) fields.differs(at + "/jitter", "jitter: here it never reorders the traffic");
}

void read_mesh_loss(ForeignFields& fields, const std::string& at) {
  fields.aside(at + "/correlation", "every packet is lost");
  const std::string share = fields.text(at + "/loss");
  if (share != "100" && share != "100.0")
    fields.refuse(at + "/loss", "loss: only 100 can be imported, as a partition");
}

}  // namespace

void read_network_action(ForeignFields& fields, const std::string& spec, ForeignKill& kill) {
  const std::string direction = fields.text(spec + "/direction", "to");
  if (direction != "to" && direction != "from" && direction != "both")
    fields.refuse(spec + "/direction", "direction: write to, from or both");
  kill.action = direction == "both" ? "partition"
                : direction == "to" ? "outbound-partition"
                                    : "inbound-partition";
  const std::string action = fields.text(spec + "/action");
  if (action == "delay")
    read_mesh_delay(fields, spec + "/delay", direction == "both", kill);
  else if (action == "loss")
    read_mesh_loss(fields, spec + "/loss");
  else if (action != "partition")
    fields.refuse(spec + "/action", "action: only partition, delay and loss can be imported");
  if (action != "partition" && direction != "to" && fields.find(spec + "/target") == nullptr)
    fields.refuse(spec + "/direction", "direction: with this action it needs a `target`");
  kill.pause_ms = read_duration_ms(fields.text(spec + "/duration")).value_or(0);
  if (kill.pause_ms == 0 || kill.pause_ms > kLongestImportedCutMs)
    fields.refuse(spec + "/duration", "duration: write a time with its unit, up to 10m");
  fields.refuse_if_given(
      spec + "/externalTargets",
      "put a tap on that connection, and give it the fault (docs/guides/taps.md)");
}

}  // namespace roulette::chaos::cli
