// A stack describes itself: the file names a Compose file, a project or a namespace, and a plug-in
// finds the parts, the node and the servers to which taps lead.
//
// A kind of stack is registered (registry.h) under the key of its PlaceKind. The description takes
// place once for a command (chaos/engine/strategy/described_stack.h). Its result is an ordinary
// experiment, which is what runs record and approvals bind. A file asks for a description if it has
// no `parts`, or a part without a kind. It then gets `taps` too, unless it has that key.
// Invariants: the user's keys replace those that were found. A description has no address, id or
// secret that differs between two starts of one stack. It marks nothing as `disposable`.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/base/text/cleanup.h"
#include "chaos/experiment/witness_kind.h"
#include "chaos/experiment/yaml_input.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// A server of the stack, as a tap names it.
struct StackServer {
  std::string name;  // valid as a part's name: "db"
  std::string to;    // "db:5432"
};

// Why a command uses the stack.
enum class StackUse : std::uint8_t {
  Check,  // a dry run or a plan: only a private stack gets an operation
  Run,
};

// It is made without any effect, and lasts for the command. If it has started anything, its
// destructor removes that.
class Stack {
 public:
  virtual ~Stack() = default;

  // Starts the stack or attaches to it, and blocks. Returns keys of `system`: `parts`, and the key
  // of `witness`, which is null for a workload without one. `written` is the file's own `system`.
  [[nodiscard]] virtual Result<json> describe(const json& written, const WitnessKind* witness) = 0;
  // After describe(): `written`, with the stack's own names in place of addresses that lead to it.
  [[nodiscard]] virtual json with_inner_addresses(const json& written) { return written; }
  // After describe(): what a part reaches at this numeric address, "10.89.0.4:5432". Nothing for a
  // server outside the stack.
  [[nodiscard]] virtual std::optional<StackServer> server_at(const std::string& address) = 0;

  // The rest is for a stack that the tool starts.
  [[nodiscard]] virtual bool is_started_by_tool() const { return false; }
  // After describe(): all that it writes ends with it.
  [[nodiscard]] virtual bool is_private() const { return false; }
  // Usage, with the reason, if it cannot be copied. Starts nothing.
  [[nodiscard]] virtual Status check_copies() {
    return Error{ErrorKind::Usage, "the tool does not start this stack, so it cannot copy it"};
  }
  // The stack of this process is the first copy. Starts it, unless it runs.
  [[nodiscard]] virtual Status start_first_copy() { return check_copies(); }

  // After that, each of these is for a fork of this process, because the first two block.
  [[nodiscard]] virtual Status stop_first_copy() { return {}; }
  // Starts another copy from the images of the first, calls `use` with its name, and removes it.
  [[nodiscard]] virtual Status with_copy(const std::function<void(const std::string&)>& /*use*/,
                                         Cleanup& /*cleanup*/) {
    return check_copies();
  }
  // The runs of this process use the copy of this name. Empty: the first.
  virtual void use_copy(const std::string& /*name*/) {}
};

// A stack that the tool has started and not removed.
struct LeftStack {
  std::string name;  // "Compose project roulette-shop-1a2b3c4d"
  bool in_use = false;
  std::function<Status()> remove = {};
};

struct StackKind {
  // Of the key's value, as the schema accepted it. Null if that names only a place.
  std::shared_ptr<Stack> (*make)(const json& value) = nullptr;
  // Optional, for a file in the stack's own format. The experiment that it holds, in the short
  // form, or nothing if it has another format.
  Result<std::optional<YamlDocument>> (*experiment_in)(const std::string& path,
                                                       const std::string& text) = nullptr;
  // Optional, for `roulette clean`.
  std::vector<LeftStack> (*left)() = nullptr;
};

}  // namespace roulette::chaos::experiment
