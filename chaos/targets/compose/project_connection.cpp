// See project_connection.h.
#include "chaos/targets/compose/project_connection.h"

#include <algorithm>
#include <utility>

#include "chaos/base/http/found_cookie.h"
#include "chaos/targets/agent/kept_agents.h"
#include "chaos/targets/compose/agent_transport.h"
#include "chaos/targets/compose/description.h"
#include "chaos/targets/compose/replacement.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr Duration kWatchLimit = seconds(20);
constexpr Duration kAgentCallLimit = seconds(3);  // blocks the loop: below a tap's lease

std::string agent_key(const ComposePlan& plan, const EngineApi& engine) {
  return json::array({kComposeKey, engine.socket(), plan.agent_image}).dump();
}

}  // namespace

ProjectConnection::ProjectConnection(Places& places)
    : places_(places),
      plan_(*experiment::place_plan<ComposePlan>(places.plan().places)),
      project_(Project::of(plan_)) {}

ProjectConnection::~ProjectConnection() {
  set_found_cookie("");
  if (!link_ || link_->is_lost()) return;
  static_cast<void>(link_->ask(kComposeAgentService, "end", json::object(), kWatchLimit));
  static_cast<void>(project_->check_guard(*link_));  // for the connections that it names
  agent::keep_agent(agent_key(plan_, engine()), {nullptr, std::move(link_)});
}

std::unique_ptr<PlaceConnection> project_connection(Places& places) {
  return std::make_unique<ProjectConnection>(places);
}

Status ProjectConnection::open(const Line& say) {
  const Result<Containers> all = project_->containers();
  const Result<EngineFacts> facts = all ? engine().facts() : all.error();
  if (!facts) return facts.error();
  engine_version_ = facts->version;
  for (const ContainerFacts& one : *all) {
    if (!one.replaces.empty())
      return Error{ErrorKind::Preflight,
                   "container " + one.name + " is the upgrade of another run: if that run has " +
                       "ended, undo it with `" + undo_replacement(one.replaces) + "`"};
    containers_.push_back({one});
  }
  if (Status chosen = choose_containers(); !chosen) return chosen;
  std::optional<agent::KeptAgent> kept =
      agent::take_agent(agent_key(plan_, engine()), places_.loop());
  auto opened =
      kept ? Result<std::unique_ptr<agent::Link>>(std::move(kept->link))
           : open_agent(places_.loop(), engine(), agent_container_for(plan_.agent_image, *all));
  if (!opened) return opened.error();
  link_ = std::move(opened).value();
  link_->on_lost([this](const std::string& why) {
    places_.lose("the agent of " + plan_.text() + " was lost: " + why);
  });
  if (Status guarded = project_->check_guard(*link_); !guarded) return guarded;
  const auto witness =
      experiment::split_address(experiment::address_of_url(places_.plan().workload->witness_url()));
  const ContainerFacts* node = witness ? container_called(*all, witness->host) : nullptr;
  for (ProjectContainer& one : containers_) {
    const bool is_node = node != nullptr && node->id == one.facts.id && node->runs();
    if (Status watched = one.is_watched || is_node ? watch(one, is_node) : Status{}; !watched)
      return watched;
  }
  list_names();
  say("Compose: project " + project_->name() + " on " + engine_version_);
  return {};
}

// A stack of the tool's own may have lost a container to the end of the last run's taps.
Status ProjectConnection::choose_containers() {
  for (const experiment::PartPlan& part : places_.plan().parts) {
    const ServicePlan* service = service_of(part);
    if (service == nullptr) continue;
    const auto refuse = [&](const std::string& why) {
      return Error{ErrorKind::Preflight, "part " + part.name + ": service " + service->name + why};
    };
    std::size_t count = 0;
    for (ProjectContainer& one : containers_) {
      const bool may_run = plan_.is_own() || one.facts.runs() || one.facts.status == "restarting";
      if (!may_run || !has_container(*service, one.facts)) continue;
      if (!one.facts.has_own_network) return refuse(" has no network of its own: remove the part");
      if (service->health_check && one.facts.health_check.empty())
        return refuse(" has no health check: remove `health_check`");
      one.is_watched = true;
      ++count;
    }
    if (count == 0) return refuse(" does not run in " + plan_.text() + ": start it");
    if (count != service->replicas)
      return refuse(" has " + counted(count, "container") + ": write `service: {name: " +
                    service->name + ", replicas: " + std::to_string(count) + "}`");
  }
  return {};
}

Status ProjectConnection::watch(ProjectContainer& container, bool is_node) {
  const ContainerFacts& facts = container.facts;
  link_->listen(facts.id, [this, &container](const json& event) { update(container, event); });
  const WatchedContainer watched{facts.id, engine().socket(), facts.stop_signal, is_node,
                                 plan_.is_own()};
  const Result<json> reply = link_->ask(kComposeAgentService, "watch", watched, kWatchLimit);
  if (!reply) return reply.error().with_context("container " + facts.name);
  return ask(container, plan_.is_own() ? "start" : "watch");
}

void ProjectConnection::update(ProjectContainer& container, ContainerState state) {
  if (state.sequence <= container.state.sequence) return;
  const ContainerState before = std::exchange(container.state, std::move(state));
  const ContainerState& now = container.state;
  if (now.process != before.process || now.held != before.held) {
    const Instant at = places_.loop().now(), since = std::exchange(container.changed, at);
    if (before.held) places_.stalls().add(record::OwnDelay::kAgent, since, at);
    if (before.process.empty() && now.backed_off && before.sequence > 0)
      places_.stalls().add(record::OwnDelay::kBackOff, since, at);
  }
  if (now.process != before.process) {
    if (!before.process.empty()) container.uptimes.note_end(container.changed);
    if (!now.process.empty())
      container.uptimes.note_start(now.starts, earliest_local_time(now.started_us),
                                   container.changed);
  }
  if (now.addresses != before.addresses || now.process != before.process) list_names();
  if (now.credentials != before.credentials) set_found_cookie(now.credentials);
  if (now.unreplaced != before.unreplaced && !now.unreplaced.empty())
    places_.trouble("container " + container.facts.name + " was not replaced: " + now.unreplaced);
  if (now.untapped != before.untapped)
    places_.trouble("some messages of container " + container.facts.name +
                    " may have missed its taps: " + now.untapped);
}

Instant ProjectConnection::earliest_local_time(std::int64_t agent_us) const {
  constexpr std::int64_t kMostDriftPpm = 100;  // of a quartz, for an engine in a virtual machine
  const std::int64_t drift_us = (places_.loop().now() - made_).us * kMostDriftPpm / 1'000'000;
  return link_->local_time(agent_us - link_->greeting().clock_error_us - drift_us);
}

// A service's own name goes before another one's SERVICE-N.
void ProjectConnection::list_names() {
  KnownNames names;
  for (const ProjectContainer& one : containers_) {
    auto addresses = one.state.sequence > 0 ? one.state.addresses : one.facts.addresses;
    // The engine may have given the address of a container that is down to another one.
    for (const ProjectContainer& other : containers_) {
      if (!one.state.process.empty() || other.state.process.empty()) continue;
      for (const std::string& taken : other.state.addresses) std::erase(addresses, taken);
    }
    for (const std::string& name : names_of_container(one.facts)) {
      const auto is_its_alias = [&name](const ProjectContainer& other) {
        return other.facts.aliases.contains(name);
      };
      if (is_its_alias(one) || std::ranges::none_of(containers_, is_its_alias))
        names[name].insert(names[name].end(), addresses.begin(), addresses.end());
    }
  }
  names_ = std::make_shared<const KnownNames>(std::move(names));
}

std::vector<ProjectContainer*> ProjectConnection::containers_of(const ServicePlan& service) {
  std::vector<ProjectContainer*> out;
  for (ProjectContainer& one : containers_) {
    if (one.is_watched && has_container(service, one.facts)) out.push_back(&one);
  }
  return out;
}

Status ProjectConnection::ask(ProjectContainer& container, const char* operation, json arguments) {
  arguments["id"] = container.facts.id;
  const Result<json> reply =
      link_->ask(kComposeAgentService, operation, arguments, kAgentCallLimit);
  if (!reply) return reply.error().with_context("container " + container.facts.name);
  try {
    update(container, *reply);
  } catch (const json::exception&) {
    return Error{ErrorKind::Corrupt, "the agent sent a malformed reply"};
  }
  return {};
}

void ProjectConnection::tell(ProjectContainer& container, const char* operation, json arguments) {
  arguments["id"] = container.facts.id;
  link_->call(
      kComposeAgentService, operation, arguments, [this, &container](const Result<json>& reply) {
        if (!reply && !link_->is_lost())
          places_.trouble("container " + container.facts.name + ": " + reply.error().message);
      });
}

void ProjectConnection::close() {
  if (link_) link_->on_lost([](const std::string&) {});
}

void ProjectConnection::describe(json& places) const {
  if (!link_) return;
  places[kComposeKey] = {
      {"project", project_->name()}, {"engine", engine().socket()}, {"version", engine_version_}};
}

}  // namespace roulette::chaos::targets::compose
