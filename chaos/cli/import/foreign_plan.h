// What another chaos tool's file asks for, as far as it can be done here
// (docs/guides/importing.md).
//
// Invariant: every field of such a file is mapped, or reported by its line; none is dropped in
// silence. A command's words count as fields. A step with a refused field yields no fault. Remarks
// name fields and flags, and quote a value only if it selects a target, a signal or a time.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/cli/import/imported_draft.h"
#include "chaos/experiment/yaml_input.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::cli {

inline constexpr std::int64_t kForeignHourMs = 3'600'000;  // the latest time of a fault
inline constexpr std::size_t kMostForeignKills = 1000;     // as the schema has it

struct ForeignKill {
  bool unit = false;          // of systemd; else a container
  bool asks = false;          // SIGTERM; else SIGKILL
  std::int64_t pause_ms = 0;  // instead: SIGSTOP, for so long
  std::string name;
  std::string engine;         // the container engine's socket; empty: the usual one
  std::string space;          // the Kubernetes namespace, if it is known
  std::int64_t at_ms = 0;     // from the start of the file
  std::int64_t every_ms = 0;  // repeats without end; 0: once
  bool scheduled = false;     // by a cron schedule, whose start is arbitrary
  int line = 0;
  // The rest is for pods of a cluster. `name` is then a pod, a selector or a workload.
  bool in_pods = false;
  std::string container;
  std::uint32_t victims = 1;
  std::uint32_t replicas = 0;  // that `victims` relies on; 0: any number
  std::string action;          // `do`, instead of a signal; a network fault lasts `pause_ms`
  std::int64_t delay_ms = 0, jitter_ms = 0;
  std::string peer_space;
  std::vector<std::string> peers;  // like `name`; none: all traffic
};

struct Remark {
  int line = 0;
  std::string what;
};

struct ForeignPlan {
  ImportCluster cluster;
  std::string title;
  std::vector<ForeignKill> kills;
  std::vector<Remark> refused;  // would change the target, the time or the signal
  std::vector<Remark> differs;  // is imported, with a difference that the user must know
  std::vector<Remark> aside;    // configures the other tool, and has no effect here
};

// The file's text, of whichever kind it is. Usage where it is neither commands nor YAML.
[[nodiscard]] Result<ForeignPlan> read_foreign_plan(const std::string& text,
                                                    const std::string& name,
                                                    const ImportCluster& cluster = {});

// ---- the kinds ----

// One document's fields: a reader takes those that it understands, and the rest is refused.
class ForeignFields {
 public:
  ForeignFields(const experiment::YamlDocument& document, ForeignPlan& out)
      : document_(document), out_(out) {}
  // With all below it; null when it is absent or empty.
  const json* take(const std::string& pointer);
  // Text, numbers and booleans alike: "1" and 1 mean the same to all of these tools.
  std::string text(const std::string& pointer, const std::string& otherwise = "");
  std::vector<std::string> texts(const std::string& pointer);  // a list of them
  // The pointers of a list's or a map's members, in the order of the file. Takes none of them.
  std::vector<std::string> members(const std::string& pointer, json::value_t kind);
  void refuse(const std::string& pointer, const std::string& why);  // also when it is absent
  void refuse_if_given(const std::string& pointer, const std::string& why);
  void aside(const std::string& pointer, const std::string& why);  // when it is given
  void differs(const std::string& pointer, const std::string& what);
  // Runs `read` and refuses what it left below `pointer`. If anything was refused, the kills that
  // it added are removed and the result is false.
  bool read_step(const std::string& pointer, const std::function<void()>& read);
  void refuse_rest(const std::string& pointer);
  [[nodiscard]] int line(std::string pointer) const;  // or of the nearest field above it
  [[nodiscard]] const json* find(const std::string& pointer) const;
  ForeignPlan& plan() { return out_; }

 private:
  const experiment::YamlDocument& document_;
  ForeignPlan& out_;
  std::set<std::string> taken_;
};

[[nodiscard]] std::string text_of(const json& value);
[[nodiscard]] std::string last_key(const std::string& pointer);
// As the schema has the names of containers and of units.
[[nodiscard]] bool can_be_name(const std::string& name, bool unit);

void read_toolkit(ForeignFields& fields);       // Chaos Toolkit
void read_pod_chaos(ForeignFields& fields);     // Chaos Mesh: PodChaos, NetworkChaos, or a Schedule
void read_chaos_engine(ForeignFields& fields);  // Litmus

// Where a sequence of commands has got to.
struct CommandClock {
  std::int64_t now_ms = 0;
  int endless_line = 0;  // a command that never returns: nothing after it runs
};

// One command (pumba, docker kill, podman kill, systemctl kill, kubectl, sleep). Moves the clock on
// by the time that the command takes.
void read_command(std::vector<std::string> words, int line, CommandClock& clock, ForeignPlan& out);
// A shell script of such commands.
void read_script(const std::string& text, ForeignPlan& out);
// As a shell would split it; nothing where the result depends on the shell's state.
[[nodiscard]] std::optional<std::vector<std::string>> plain_words(std::string_view text);

// Each of these reads at most an hour, in whole milliseconds.
[[nodiscard]] std::optional<std::int64_t> read_seconds_ms(std::string_view text);   // "1.5"
[[nodiscard]] std::optional<std::int64_t> read_duration_ms(std::string_view text);  // Go: "1m30s"
[[nodiscard]] std::optional<bool> read_go_boolean(std::string_view text);  // strconv.ParseBool

}  // namespace roulette::chaos::cli
