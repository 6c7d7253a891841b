// See project.h.
#include "chaos/targets/compose/project.h"

#include <algorithm>
#include <utility>

#include <poll.h>

#include "chaos/base/http/found_cookie.h"
#include "chaos/targets/compose/agent_transport.h"
#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/description.h"
#include "chaos/targets/compose/inside/container_supervisor.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr int kProjectLookMs = 500;
constexpr Duration kFailedServiceGrace = seconds(10);  // its policy may restart it
constexpr Duration kFindNodeLimit = seconds(20);
constexpr Duration kSetUpJobLimit = seconds(60);  // a service that runs longer is a part

std::string stack_key(const ComposePlan& plan) {
  const Result<std::string> socket = engine_of(plan);
  return json_line(json::array({socket ? *socket : "", plan.files, plan.project, plan.profiles,
                                plan.without, plan.shared, plan.allowed, plan.publish}));
}

// Nothing else in a Compose file marks a job on which no service depends.
bool is_set_up_job(const json& model, const ContainerFacts& container) {
  const json& service = member_or_null(member_or_null(model, "services"), container.service);
  return member_or_null(service, "restart") == "no" && container.health_check.empty() &&
         !service.contains("expose");
}

// Until each has ended. One that fails is reported by Project::await_services().
Status await_set_up_jobs(const EngineApi& engine, const OwnProject& project,
                         const ComposePlan& plan) {
  const std::int64_t until_us = runtime::monotonic_us() + kSetUpJobLimit.us;
  const auto is_at_work = [&](const ContainerFacts& one) {
    return one.runs() && is_set_up_job(project.data().model, one) &&
           std::ranges::count(plan.ignored, one.service) == 0;
  };
  while (runtime::monotonic_us() < until_us) {
    const Result<Containers> all = engine.containers(project.name());
    if (!all) return all.error();
    if (std::ranges::none_of(*all, is_at_work)) break;
    ::poll(nullptr, 0, kProjectLookMs);
  }
  return {};
}

// The containers that a private model would have once its set-up jobs have ended.
Containers declared_containers(const json& model) {
  Containers out;
  for (const auto& [name, service] : model.at("services").items()) {
    ContainerFacts one;
    one.service = name;
    one.aliases = {lower_case(name)};
    for (const json& network : member_or_null(service, "networks")) {
      for (const json& alias : member_or_null(network, "aliases"))
        one.aliases.insert(lower_case(alias.text()));
    }
    one.has_own_network = service.value("network_mode", "none") == "none";
    for (const auto& [other, need] : member_or_null(service, "depends_on").items()) {
      if (member_or_null(need, "condition") == "service_completed_successfully")
        one.awaits.insert(other);
    }
    const json& check = member_or_null(service, "healthcheck");
    if (member_or_null(check, "test").size() > 1 && member_or_null(check, "disable") != true)
      one.health_check = check.at("test").get<std::vector<std::string>>();
    one.status = is_set_up_job(model, one) ? "exited" : "running";
    const std::uint32_t replicas =
        service.value("scale", service.value("deploy", json::object()).value("replicas", 1U));
    for (; one.number <= replicas; ++one.number) out.push_back(one);
  }
  return out;
}

// `all_parts`: `parts` with the user's.
json found_keys(const json& parts, const json& all_parts, const std::string& socket,
                const experiment::WitnessKind* witness, bool is_own) {
  json found{{"parts", parts}, {kComposeKey, {{"engine", socket}}}};
  // Each of them knows the names of the whole project.
  for (const auto& [part, keys] : all_parts.items()) {
    if (keys.contains(kServiceKey)) found.emplace("via", json::array({part}));
  }
  if (witness == nullptr) return found;
  found[witness->key] = is_own ? json::parse(witness->keys_in_own_stack) : json::object();
  found[witness->key]["cookie"] = kFoundCookie;
  return found;
}

void add_node(const ContainerFacts& node, std::uint64_t port, const json& all_parts,
              const experiment::WitnessKind& witness, json& found) {
  const auto part = server_of(node, static_cast<std::uint16_t>(port), all_parts);
  const std::string address = part ? part->to : node.service + ":" + std::to_string(port);
  found[witness.key]["rpc"] = "http://" + address;
  if (part) found["parts"][part->name]["ready"]["tcp"] = address;
}

std::string node_remedy(const experiment::WitnessKind& witness) {
  return "`" + witness.key + ": {rpc: \"http://SERVICE:" + std::to_string(witness.usual_port) +
         "\"}`";
}

Status add_declared_node(const json& model, const Containers& containers, const json& all_parts,
                         const experiment::WitnessKind& witness, json& found) {
  std::size_t count = 0;
  for (const ContainerFacts& one : containers) {
    const json& service = model.at("services").at(one.service);
    experiment::DeclaredContainer declared{string_member(service, "image"), "", {}};
    for (const char* key : {"entrypoint", "command"}) {
      for (const json& word : member_or_null(service, key)) declared.words += word.text() + " ";
    }
    const std::uint64_t port = one.runs() ? witness.port_in(declared) : 0;
    if (port != 0 && ++count == 1) add_node(one, port, all_parts, witness, found);
  }
  if (count == 1) return {};
  return Error{ErrorKind::Preflight, "the Compose files do not show which service is the " +
                                         witness.noun + ": name it with " + node_remedy(witness)};
}

struct FoundNode {
  const ContainerFacts* container = nullptr;
  json facts;  // see `find_node`
};

Result<std::vector<FoundNode>> nodes_in(agent::Link& link, const EngineApi& engine,
                                        const Containers& containers) {
  std::vector<FoundNode> out;
  for (const ContainerFacts& one : containers) {
    if (!one.runs()) continue;
    const Result<json> reply =
        link.ask(kComposeAgentService, "find_node", {{"id", one.id}, {"engine", engine.socket()}},
                 kFindNodeLimit);
    if (!reply) return reply.error().with_context("container " + one.name);
    if (member_or_null(*reply, "found") == true) out.push_back({&one, *reply});
  }
  return out;
}

// A start script may have work to do before it runs the node.
Result<FoundNode> only_node(agent::Link& link, const EngineApi& engine,
                            const Containers& containers, const experiment::WitnessKind& witness) {
  const std::int64_t until_us = runtime::monotonic_us() + kNodeSearchLimit.us;
  const std::string remedy = node_remedy(witness);
  while (true) {
    const Result<std::vector<FoundNode>> nodes = nodes_in(link, engine, containers);
    if (!nodes) return nodes.error();
    if (nodes->size() == 1) return nodes->front();
    if (nodes->size() > 1)
      return Error{
          ErrorKind::Usage,
          "several containers run " + witness.program + " (" +
              joined(*nodes, ", ", [](const FoundNode& one) { return one.container->service; }) +
              "): name the one that mines with " + remedy};
    if (runtime::monotonic_us() >= until_us)
      return Error{ErrorKind::Preflight, "no container runs " + witness.program +
                                             ": name the node with " + remedy + " and `cookie`"};
    ::poll(nullptr, 0, kProjectLookMs);
  }
}

}  // namespace

std::shared_ptr<Project> Project::of(const ComposePlan& plan) {
  static std::map<std::string, std::weak_ptr<Project>> known;
  std::weak_ptr<Project>& entry = known[stack_key(plan)];
  std::shared_ptr<Project> out = entry.lock();
  if (!out) entry = out = std::make_shared<Project>(plan);
  return out;
}

std::shared_ptr<experiment::Stack> compose_stack(const json& value) {
  return Project::of(read_compose(value));
}

Result<json> declared_system(const json& written, const experiment::WitnessKind* witness) try {
  const ComposePlan plan = read_compose(written.at(kComposeKey));
  const Result<std::string> socket = engine_of(plan);
  const Result<ComposeProgram> program = socket ? ComposeProgram::find(*socket) : socket.error();
  if (!program) return program.error();
  const Result<json> resolved = program->model("roulette", plan.files, plan.profiles);
  const Result<json> model = resolved ? private_model(*resolved, "roulette", plan) : resolved;
  if (!model) return model;
  const Containers containers = declared_containers(*model);
  const json inner = with_service_addresses(written, published_in(*resolved));
  const Result<json> parts = parts_of_containers(containers, plan, inner);
  if (!parts) return parts;
  json all_parts = *parts;
  all_parts.update(inner.value("parts", json::object()), true);
  json found = found_keys(*parts, all_parts, *socket, witness, true);
  if (witness != nullptr && !member_or_null(inner, witness->key).contains("rpc")) {
    const Status node = add_declared_node(*resolved, containers, all_parts, *witness, found);
    if (!node) return node.error();
  }
  found.update(inner, true);
  return found;
} catch (const json::exception& error) {
  return unreadable_model(error);
}

std::string Project::name() const {
  if (!plan_.is_own()) return plan_.project;
  return copy_.empty() ? own_->name() : copy_;
}

Status Project::check_guard(agent::Link& link) {
  return plan_.is_own() ? own_->check_guard(link, name()) : Status{};
}

Status Project::start(OwnProject& project) const {
  Status up = project.start(own_.get());
  if (up) up = await_set_up_jobs(engine_, project, plan_);
  return up ? await_services(project.name()) : up;
}

// Until each has completed, or runs and passes its health check.
Status Project::await_services(const std::string& project) const {
  const std::int64_t began_us = runtime::monotonic_us();
  std::set<std::string> serving;
  while (true) {
    const Result<Containers> all = engine_.containers(project);
    if (!all) return all.error();
    const Duration waited = microseconds(runtime::monotonic_us() - began_us);
    bool is_up = true;
    for (const ContainerFacts& one : *all) {
      if (one.has_completed() || serving.contains(one.id) ||
          std::ranges::count(plan_.ignored, one.service) > 0)
        continue;
      const Status serves =
          !one.runs() ? Error{ErrorKind::Preflight, "service " + one.service + " is " + one.status +
                                                        " (" + std::to_string(one.exit_code) + ")"}
          : one.health_check.empty() ? Status{}
                                     : engine_.check_health(one);
      if (serves) serving.insert(one.id);
      is_up = is_up && serves.ok();
      const bool may_come = one.runs() || one.status == "restarting";
      if (serves || waited < (may_come ? seconds(plan_.up_within_s) : kFailedServiceGrace))
        continue;
      const std::string log = engine_.log_end(one);
      return serves.error()
          .with_context(plan_.text() + " did not start")
          .with_remark(log.empty() ? "" : "; " + log);
    }
    if (is_up) return {};
    ::poll(nullptr, 0, kProjectLookMs);
  }
}

Result<Containers> Project::containers() {
  if (const auto defect = compose_keys_defect(plan_))
    return Error{ErrorKind::Usage, kComposeKey + defect->pointer + ": " + defect->what};
  const Result<std::string> socket = engine_of(plan_);
  if (!socket) return socket.error();
  engine_ = EngineApi(*socket);
  if (plan_.is_own() && !own_) {
    Result<std::unique_ptr<OwnProject>> made = OwnProject::make(plan_, engine_);
    if (const Status up = made ? start(**made) : made.error(); !up) return up.error();
    own_ = std::move(made).value();
  }
  Result<Containers> all = engine_.containers(name());
  if (!all || std::ranges::any_of(*all, &ContainerFacts::runs)) return all;
  return Error{ErrorKind::Preflight, "no container of " + plan_.text() + " runs on " + *socket +
                                         ": start it, or check its name with `compose ls`"};
}

json Project::with_inner_addresses(const json& written) {
  return with_service_addresses(written,
                                plan_.is_own() ? own_->published() : published_by(described_));
}

Result<json> Project::describe(const json& written, const experiment::WitnessKind* witness) {
  Result<Containers> all = containers();
  if (!all) return all.error();
  described_ = std::move(all).value();
  const json inner = with_inner_addresses(written);
  const Result<json> parts = parts_of_containers(described_, plan_, inner);
  if (!parts) return parts;
  parts_ = *parts;
  parts_.update(inner.value("parts", json::object()), true);
  json found = found_keys(*parts, parts_, engine_.socket(), witness, plan_.is_own());
  if (witness == nullptr) return found;
  if (const Status node = describe_node(inner, *witness, found); !node) return node.error();
  return found;
}

Status Project::describe_node(const json& written, const experiment::WitnessKind& witness,
                              json& found) const {
  if (member_or_null(written, witness.key).contains("rpc")) return {};
  runtime::EventLoop loop;
  const auto link = open_agent(loop, engine_, agent_container_for(plan_.agent_image, described_));
  const Result<FoundNode> node =
      link ? only_node(**link, engine_, described_, witness) : link.error();
  if (!node) return node.error();
  const std::string node_name = "the node in service " + node->container->service;
  if (const std::string problem = string_member(node->facts, "problem"); !problem.empty())
    return Error{ErrorKind::Preflight, node_name + ": " + problem + ": write `" + witness.key +
                                           ": {rpc: URL, cookie: FILE}`"};
  if (member_or_null(node->facts, "regtest") != true)
    return Error{ErrorKind::Preflight, node_name + " is not on " + witness.test_network +
                                           ": only a " + witness.test_network +
                                           " node is ever used"};
  add_node(*node->container, unsigned_member(node->facts, "port"), parts_, witness, found);
  return {};
}

std::optional<experiment::StackServer> Project::server_at(const std::string& address) {
  const std::optional<experiment::HostPort> called = experiment::split_address(address);
  for (const ContainerFacts& one : described_) {
    if (called && std::ranges::count(one.addresses, called->host) > 0)
      return server_of(one, called->port, parts_);
  }
  return std::nullopt;
}

bool Project::is_private() const {
  return plan_.is_own() && plan_.shared.empty() && plan_.allowed.empty();
}

Status Project::check_copies() {
  if (!plan_.is_own()) return Stack::check_copies();
  const Result<PrivateData> data = own_ ? own_->data() : OwnProject::planned_data(plan_);
  if (!data) return data.error();
  const std::string why = why_not_copied(data->model, data->shared);
  return why.empty() ? Status{} : Error{ErrorKind::Usage, why};
}

Status Project::start_first_copy() {
  const Result<Containers> all = containers();
  return all ? check_copies() : all.error();
}

Status Project::with_copy(const std::function<void(const std::string&)>& use, Cleanup& cleanup) {
  const Result<std::unique_ptr<OwnProject>> made = OwnProject::make(plan_, engine_);
  if (!made) return made.error();
  Status up = start(**made);
  if (up) use((*made)->name());
  cleanup = (*made)->remove();
  return up;
}

}  // namespace roulette::chaos::targets::compose
