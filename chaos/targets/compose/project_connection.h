// A run's connection to its Compose project: the agent, and the state of each container.
//
// Invariant: a state is only what the agent has reported. A container whose messages may have
// missed its taps, and a lost agent, keep the run from passing.
#pragma once

#include <list>
#include <memory>
#include <string>
#include <vector>

#include "chaos/targets/compose/inside/container_supervisor.h"
#include "chaos/targets/compose/project.h"
#include "chaos/targets/compose/uptimes.h"
#include "chaos/targets/system/places.h"

namespace roulette::chaos::targets::compose {

struct ProjectContainer {
  ContainerFacts facts;  // as of the start of the run
  ContainerState state = {};
  bool is_watched = false;
  Instant changed = {};    // when it last ended, started or was released
  std::string image = {};  // that the run has last asked for; empty: its own
  Uptimes uptimes = {};

  [[nodiscard]] bool runs() const { return !state.process.empty() && !state.held; }
};

class ProjectConnection final : public PlaceConnection {
 public:
  explicit ProjectConnection(Places& places);
  ~ProjectConnection() override;
  ProjectConnection(const ProjectConnection&) = delete;
  ProjectConnection& operator=(const ProjectConnection&) = delete;

  [[nodiscard]] Status open(const Line& say) override;
  void close() override;
  void describe(json& places) const override;

  // The rest is for after open() has succeeded.
  [[nodiscard]] const ComposePlan& plan() const { return plan_; }
  [[nodiscard]] const EngineApi& engine() const { return project_->engine(); }
  [[nodiscard]] agent::Link* link() const { return link_.get(); }
  [[nodiscard]] std::vector<ProjectContainer*> containers_of(const ServicePlan& service);
  [[nodiscard]] const std::shared_ptr<const KnownNames>& names() const { return names_; }
  // An operation of container_supervisor.h. The first blocks; the second reports a failure as
  // trouble.
  [[nodiscard]] Status ask(ProjectContainer& container, const char* operation,
                           json arguments = json::object());
  void tell(ProjectContainer& container, const char* operation, json arguments = json::object());

 private:
  [[nodiscard]] Status choose_containers();
  [[nodiscard]] Status watch(ProjectContainer& container, bool is_node);
  void update(ProjectContainer& container, ContainerState state);
  [[nodiscard]] Instant earliest_local_time(std::int64_t agent_us) const;
  void list_names();

  Places& places_;
  const ComposePlan& plan_;
  const std::shared_ptr<Project> project_;
  const Instant made_ = places_.loop().now();  // before the agent's clock is measured
  std::string engine_version_;
  std::list<ProjectContainer> containers_;
  std::shared_ptr<const KnownNames> names_;
  std::unique_ptr<agent::Link> link_;  // it ends before the project does
};

[[nodiscard]] std::unique_ptr<PlaceConnection> project_connection(Places& places);

}  // namespace roulette::chaos::targets::compose
