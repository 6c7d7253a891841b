// See container_supervisor.h.
#include "chaos/targets/compose/inside/container_supervisor.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <thread>
#include <utility>

#include "chaos/targets/compose/inside/kept_container.h"

namespace roulette::chaos::targets::compose {
namespace {

// The taps have ended just now, and a service may exit because it has lost its connections.
constexpr std::chrono::milliseconds kExitAfterTaps{500};
constexpr std::chrono::milliseconds kRestoreLook{20};
constexpr std::chrono::seconds kRestoreLimit{40};  // within the agent's kUndoLimit

Result<json> node_of_container(const json& arguments) {
  const Result<Kept> kept = look_at(*engine_container(arguments.at("id"), arguments.at("engine")));
  if (!kept) return kept.error();
  const auto node = kept->process ? node_below(kept->process->facts().pid) : std::nullopt;
  if (!node) return json{{"found", false}};
  return json{{"found", true},
              {"regtest", node->is_on_test_network},  // the protocol's name for any test network
              {"port", node->port},
              {"problem", node->problem}};
}

class ContainerSupervisor final : public agent::Service {
 public:
  explicit ContainerSupervisor(agent::Session& session) : session_(session) {}
  ~ContainerSupervisor() override {
    if (awaits_end_) return;
    bool had_taps = false;
    for (const auto& [id, container] : containers_) {
      container->restore();
      had_taps = had_taps || container->had_taps();
    }
    if (had_taps) std::this_thread::sleep_for(kExitAfterTaps);
    const auto until = std::chrono::steady_clock::now() + kRestoreLimit;
    const auto is_restored = [](const auto& one) { return one.second->is_restored(); };
    while (!std::ranges::all_of(containers_, is_restored) &&
           std::chrono::steady_clock::now() < until)
      std::this_thread::sleep_for(kRestoreLook);
  }
  ContainerSupervisor(const ContainerSupervisor&) = delete;
  ContainerSupervisor& operator=(const ContainerSupervisor&) = delete;

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    if (operation == "find_node") return reply(node_of_container(arguments));
    if (operation == "end") {
      awaits_end_ = false;
      return reply(json::object());
    }
    const std::string id = arguments.at("id");
    if (operation == "watch" && !containers_.contains(id)) {
      auto opened = KeptContainer::open(
          arguments, [this, id](const ContainerState& state) { session_.emit(id, state); });
      if (!opened) return reply(opened.error());
      containers_[id] = std::move(opened).value();
      awaits_end_ = arguments.at("is_of_test_project");
    }
    const auto found = containers_.find(id);
    if (found == containers_.end())
      return reply(Error{ErrorKind::Usage, "the container is not watched"});
    if (operation == "volumes") return reply(found->second->on_volumes(arguments));
    const Result<ContainerState> state = found->second->carry_out(operation, arguments);
    reply(state ? Result<json>(json(*state)) : state.error());
  }

 private:
  agent::Session& session_;
  std::map<std::string, std::unique_ptr<KeptContainer>> containers_;
  bool awaits_end_ = false;
};

}  // namespace

std::unique_ptr<agent::Service> container_supervisor(agent::Session& session) {
  return std::make_unique<ContainerSupervisor>(session);
}

}  // namespace roulette::chaos::targets::compose
