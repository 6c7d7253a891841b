// How a workload's witness is recognised among the containers of a stack (stack_kind.h) and among
// the processes of parts. The witness is the service from which the workload reads what really
// happened.
//
// A workload that has one registers this under its own key. It does not find credentials: the
// agents do that, and know only the settings of Bitcoin Core.
#pragma once

#include <cstdint>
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

struct WitnessKind {
  std::string key;      // of `system`, with the `rpc` and `cookie` that a stack can supply
  std::string noun;     // to which messages add "a": "Bitcoin node"
  std::string program;  // as ProgramIdentity::name has it: "bitcoind"
  std::uint16_t usual_port = 0;
  // The port on which the container would serve as the witness; 0 if nothing shows that it is one.
  std::uint64_t (*port_in)(const DeclaredContainer& container) = nullptr;
  // A JSON object with further keys under `key`, for a stack that the tool starts.
  std::string_view keys_in_own_stack = "{}";
};

}  // namespace roulette::chaos::experiment
