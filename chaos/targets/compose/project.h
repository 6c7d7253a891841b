// The Compose project of a command: one that runs and is named, or one that the tool starts.
//
// Invariant: all experiments of this process that name the same stack get the same project, for as
// long as one of them holds it. A project that was named is never started, changed or removed here.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chaos/experiment/stack_kind.h"
#include "chaos/targets/compose/own_project.h"

namespace roulette::chaos::targets::compose {

class Project final : public experiment::Stack {
 public:
  // It has no effect until it is used.
  [[nodiscard]] static std::shared_ptr<Project> of(const ComposePlan& plan);
  explicit Project(ComposePlan plan) : plan_(std::move(plan)) {}

  // Starts it, if that is the tool's part and has not happened yet. Blocks.
  [[nodiscard]] Result<Containers> containers();
  // These three after containers() has succeeded.
  [[nodiscard]] const EngineApi& engine() const { return engine_; }
  [[nodiscard]] std::string name() const;
  // See OwnProject. A project that was named has no guard.
  [[nodiscard]] Status check_guard(agent::Link& link);

  [[nodiscard]] Result<json> describe(const json& written,
                                      const experiment::WitnessKind* witness) override;
  [[nodiscard]] json with_inner_addresses(const json& written) override;
  [[nodiscard]] std::optional<experiment::StackServer> server_at(
      const std::string& address) override;
  [[nodiscard]] bool is_started_by_tool() const override { return plan_.is_own(); }
  [[nodiscard]] bool is_private() const override;
  [[nodiscard]] Status check_copies() override;
  [[nodiscard]] Status start_first_copy() override;
  [[nodiscard]] Status stop_first_copy() override { return own_->stop(); }
  [[nodiscard]] Status with_copy(const std::function<void(const std::string&)>& use,
                                 Cleanup& cleanup) override;
  void use_copy(const std::string& name) override { copy_ = name; }

 private:
  [[nodiscard]] Status start(OwnProject& project) const;
  [[nodiscard]] Status await_services(const std::string& project) const;
  [[nodiscard]] Status describe_node(const json& written, const experiment::WitnessKind& witness,
                                     json& found) const;

  const ComposePlan plan_;
  EngineApi engine_{""};
  std::unique_ptr<OwnProject> own_;
  std::string copy_;      // the project that runs use in place of `own_`
  Containers described_;  // as of the last describe()
  json parts_;            // likewise, with the user's
};

// See StackDeclaration.
[[nodiscard]] Result<json> declared_system(const json& written,
                                           const experiment::WitnessKind* witness);

// See StackKind::make.
[[nodiscard]] std::shared_ptr<experiment::Stack> compose_stack(const json& value);

}  // namespace roulette::chaos::targets::compose
