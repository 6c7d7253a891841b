// The coordinator's own part of its host: clients' requests, the node's RPC, and how its effects
// are done. The rest is common/runtime/daemon_host.h.
//
// Invariant: a fact is in the event log before the effects that follow it; every open client
// request gets one answer. It keeps no state that the machine could keep. No journal: a restarted
// coordinator is empty and reads the ledger.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "common/runtime/daemon_host.h"
#include "coordinator/app/coordinator_metrics.h"
#include "coordinator/app/node_client.h"
#include "coordinator/app/routes.h"
#include "coordinator/app/settings.h"
#include "coordinator/app/token_file.h"
#include "coordinator/app/tokens.h"
#include "coordinator/core/coordinator.h"

namespace roulette::coordinator {

class LiveCoordinator final
    : public runtime::MachineHost<LiveCoordinator, Coordinator, Event, Effects> {
 public:
  LiveCoordinator(runtime::DaemonProcess& process, const Settings& settings);

  // Group, token, listeners, connections. After an error nothing was announced.
  [[nodiscard]] Status start();

 private:
  friend MachineHost;
  using DaemonHost::perform;

  struct OpenRequest {
    runtime::HttpResponder respond;
    Instant arrived;
    const char* kind;
    Scope scope;                        // of the token, as it was on arrival
    std::vector<std::string> accounts;
  };

  [[nodiscard]] Status open_tokens();
  [[nodiscard]] Status open_machine();

  void on_http(const runtime::HttpRequest& request, const runtime::HttpResponder& respond) override;
  void on_api(const runtime::HttpRequest& request, const runtime::HttpResponder& respond);
  [[nodiscard]] bool has_place_for(const runtime::HttpRequest& request) const;
  void refuse(const char* kind, const Problem& problem, const runtime::HttpResponder& respond);
  void on_node(std::uint64_t call, const NodeCallBody& order, Instant begun,
               NodeAnswerBody answer);

  void hear(wire::HostEvent event) override;
  void perform(const Send& effect);
  void perform(const Reply& effect);
  void perform(const NodeCall& effect);
  void perform(const Fact& effect);
  void propose(const Send& effect, const wire::LedgerSubmit& submit);
  void end_batch() override;

  [[nodiscard]] runtime::DaemonMetrics& metrics() override { return metrics_; }
  [[nodiscard]] std::string figures() override;
  void add_state(runtime::EventFields& fields) const override;
  void every_second() override;  // looks at the file of tokens

  const Settings& settings_;
  CoordinatorMetrics metrics_;
  std::unique_ptr<Tokens> tokens_;
  TokenFile token_file_;
  std::unique_ptr<NodeClient> node_;
  std::map<RequestId, OpenRequest> requests_;
  std::uint64_t next_request_ = 0;
  bool ledger_read_ = false;
};

}  // namespace roulette::coordinator
