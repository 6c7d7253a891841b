// What one operation does, as a run without faults saw it: the messages at taps and the system
// calls of parts, in their order.
//
// Invariant: it follows from the run's records alone, and knows no method of any service by name.
// `verify` reads it again, so a change of the result needs a new version of explore.json.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"
#include "chaos/record/message_access.h"
#include "common/base/result.h"

namespace roulette::chaos::explore {

enum class StepKind : std::uint8_t { Request, Answer, BeforeCall, AfterCall };

// Why the sender is not killed at a step.
enum class KillSpared : std::uint8_t { No, SameState, Repeated, SameFiles, Server, Poll };

// The faults that a step needs no cell for (folding.h).
struct Spared {
  KillSpared kill = KillSpared::No;
  bool loss = false, pause = false, delay = false;
  bool receiver = false;  // its kill
  bool change = false;    // the faults of Site::Change

  bool operator==(const Spared&) const = default;
};

// One pass of a point.
struct Step {
  std::string point;  // as a trigger names it
  StepKind kind = StepKind::Request;
  std::string via;  // the tap, or the part that makes the call
  // The parts that `target: sender` and `target: receiver` found here in any operation. The sender
  // of an answer is the client that waits for it. Empty: no part, or not known.
  std::vector<std::string> senders, receivers;
  // How a trigger selects this pass where an operation has several: the `occurrence`-th after the
  // point `after`, or after the operation's start if that is empty.
  std::string after;
  std::uint32_t occurrence = 1;
  // Its call has an effect that cannot be taken back.
  bool irreversible = false;
  std::uint32_t at_ms = 0;  // typical time since the operation was requested
  // With which its tap could have answered it in most operations (chaos/record/tap_error.h).
  std::vector<std::string> errors = {};
  // The run's own client is at the other end: it uses the tap, or receives what the part sends.
  bool client = false;
  // In `background`: it belongs to operations, but not to each, as with replicas or a quorum.
  // `after`, `occurrence` and `irreversible` are then set as for a step.
  bool some_operations = false;

  record::Access access = record::Access::Unknown;
  bool carries = false;        // it was seen to belong to the operation (chaos/tap/link_calls.h)
  bool follows_write = false;  // its sender usually writes to a file just before it
  bool own = false;            // polls have its point too, so its trigger counts only such messages
  std::vector<std::string> other_senders = {};  // that have steps of their own at its point
  bool hand_over = false;                       // the operation changes hands (hand_overs.h)
  bool incidental = false;  // it may be a poll, or is a system call of a part that only answers
  Spared spared = {};

  bool operator==(const Step&) const = default;
};

struct Observation {
  std::uint32_t operations = 0;    // that were observed to their end
  std::uint32_t operation_ms = 0;  // the longest, from its request to its last step
  std::uint32_t accepted_ms = 0;   // typical time from a request to the response that accepts it
  std::vector<Step> steps;         // passed by every operation, in their usual order
  // Passed again and again without an operation, or only by some operations: polls, heartbeats.
  std::vector<Step> background;
  std::uint32_t longest_gap_ms = 0;      // between two passes of one of `background`
  std::vector<std::string> rare;         // points that were seen too seldom to wait for
  std::vector<std::string> of_status;    // points that only the tool's questions pass
  std::vector<std::string> blind_spots;  // sentences: what could not be observed, and why
  // Parts with a `command` whose system calls could not be intercepted.
  std::vector<std::string> not_intercepted;
  // Replicated parts, unless they were seen to have only the instances that one fault hits.
  std::vector<std::string> with_spare_instance;

  bool operator==(const Observation&) const = default;
};

// Pointers to its steps, and then to those of its background. It may be const.
template <class AnyObservation>
[[nodiscard]] auto all_steps(AnyObservation& observation) {
  std::vector<decltype(observation.steps.data())> out;
  for (auto& step : observation.steps) out.push_back(&step);
  for (auto& step : observation.background) out.push_back(&step);
  return out;
}

[[nodiscard]] inline bool is_message(const Step& step) {
  return step.kind == StepKind::Request || step.kind == StepKind::Answer;
}
// Whether the result of a call is due there.
[[nodiscard]] inline bool is_wait(const Step& step) {
  return step.kind == StepKind::Answer || step.kind == StepKind::AfterCall;
}
[[nodiscard]] bool is_sync(const Step& step);
// Raw TCP, TLS, or a send without a tap that is not a response to the client.
[[nodiscard]] bool is_unreadable(const Step& step);
// The point without its side: "db.commit", "api.fsync(journal)".
[[nodiscard]] std::string call_name(const Step& step);
// "a, b, c, d, e and 2 more"
[[nodiscard]] std::string first_points(const std::vector<std::string>& points);
[[nodiscard]] bool has_point(const std::vector<Step>& steps, const std::string& point);
// The typical time from a request until its operation takes effect.
[[nodiscard]] std::uint32_t effect_ms(const Observation& observation);
// Whether the part receives calls and makes none, as a database does.
[[nodiscard]] bool only_answers(const Observation& observation, const std::string& part);

// How an operation takes effect.
enum class Effect : std::uint8_t {
  Response,   // with its response; the last messages that lead to it race with each other
  LaterCall,  // the service accepts it, and carries it out with a call to another system
};

struct Recording;

// What the workload knows about its operations.
struct OperationShape {
  Effect effect = Effect::Response;
  // Sets Pass::irreversible. Unset: the last messages before each response are.
  std::function<void(Recording&)> mark_irreversible;
  // The run's own messages at these taps are not requests for an operation, and are left out.
  std::vector<std::string> taps_without_requests;
  // Names of calls whose protocol does not say what they do: those that change nothing, and those
  // that are irreversible wherever they occur.
  std::vector<std::string> reading_calls = {}, spending_calls = {};
};

// `access` as the tap reported it for a message with these names, or what the workload knows.
[[nodiscard]] record::Access known_access(const OperationShape& shape, record::Access access,
                                          const std::vector<std::string>& names);
[[nodiscard]] bool is_spending(const OperationShape& shape, record::Access access,
                               const std::vector<std::string>& names);

// Of a run of an experiment with `observe: true` that ObservingScript drove.
[[nodiscard]] Result<Observation> read_observation(const std::string& run_dir,
                                                   const experiment::Experiment& experiment,
                                                   const OperationShape& shape);

// Of any run: the messages at taps from the restart of a fault's victim until a new operation has
// succeeded after its return, each point once. `rule` is the fault's index in the file.
[[nodiscard]] Result<std::vector<Step>> read_recovery(const std::string& run_dir, std::size_t rule);

}  // namespace roulette::chaos::explore
