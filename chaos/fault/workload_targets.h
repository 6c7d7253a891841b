// The targets that the workload of a run controls, as a kind of fault reaches them.
//
// A fault of such a target takes no process down. Its inject() may return before the fault has
// begun. It must later call either Injection::give_up(), or take_effect() and then finish().
#pragma once

namespace roulette::chaos::fault {

class ClientControl;     // client_control.h
class NetworkControl;    // network_control.h
class OperationControl;  // operation_control.h

// What a workload gives its own kinds of fault (FaultTarget::Workload). They cast it to the class
// that they share with it.
class WorkloadControl {
 public:
  virtual ~WorkloadControl() = default;
};

// Null where the run has no such target.
struct WorkloadTargets {
  WorkloadControl* workload = nullptr;
  ClientControl* client = nullptr;
  NetworkControl* network = nullptr;  // the subject's
  OperationControl* operations = nullptr;
};

}  // namespace roulette::chaos::fault
