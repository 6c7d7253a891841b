// The targets that the workload of a run controls, as a kind of fault reaches them.
//
// A fault of such a target takes no process down. Its inject() may return before the fault has
// begun. It must later call either Injection::give_up(), or take_effect() and then finish().
#pragma once

namespace roulette::chaos::fault {

class ChainControl;    // chain_control.h
class ClientControl;   // client_control.h
class NetworkControl;  // network_control.h

// Null where the run has no such target.
struct WorkloadTargets {
  ChainControl* chain = nullptr;
  ClientControl* client = nullptr;
  NetworkControl* network = nullptr;  // the subject's
};

}  // namespace roulette::chaos::fault
