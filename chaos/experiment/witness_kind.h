// How a workload's witness is recognised among the containers of a stack (stack_kind.h) and among
// the processes of parts. The witness is the service from which the workload reads what really
// happened.
//
// A workload that has one registers this under its own key. An agent is not told the workload, so
// it tries every registered kind on a process.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::experiment {

// What a stack's definition says of a container.
struct DeclaredContainer {
  std::string image;
  std::string words;  // its command and its arguments, in one text
  std::vector<std::uint64_t> ports;
};

// What the settings of a running witness say.
struct WitnessAccess {
  bool is_on_test_network = false;  // if not, there is no port and no credentials
  std::uint16_t port = 0;
  std::string credentials;  // "user:password"; may be empty
  std::string problem;      // why its settings cannot be read
};

struct WitnessKind {
  std::string key;      // of `system`, with the `rpc` and `cookie` that a stack can supply
  std::string noun;     // to which messages add "a": "Bitcoin node"
  std::string program;  // as ProgramIdentity::name has it: "bitcoind"
  std::uint16_t usual_port = 0;
  // The port on which the container would serve as the witness; 0 if nothing shows that it is one.
  std::uint64_t (*port_in)(const DeclaredContainer& container) = nullptr;
  // A JSON object with further keys under `key`, for a stack that the tool starts.
  std::string_view keys_in_own_stack = "{}";
  // Called in an agent, on any thread. Nothing unless that process runs `program`.
  std::optional<WitnessAccess> (*access_of)(int pid) = nullptr;
  std::string test_network = {};        // the only one that a run may use: "regtest"
  std::string why_no_credentials = {};  // for one on that network whose settings have none
};

struct RunningWitness {
  const WitnessKind* kind = nullptr;
  WitnessAccess access;
};
// By the first registered kind that recognises this process.
[[nodiscard]] std::optional<RunningWitness> witness_in_process(int pid);

}  // namespace roulette::chaos::experiment
