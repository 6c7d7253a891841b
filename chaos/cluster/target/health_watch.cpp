// See health_watch.h.
#include "chaos/cluster/target/health_watch.h"

#include "chaos/record/event_lines.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kProbeEvery = seconds(1);  // also the time that an answer may take

const char* probe_path(Role role) {
  if (role == Role::Coordinator) return "/metrics";
  if (role == Role::Ledger) return "/readyz";
  return role == Role::Etcd ? "/health" : "/";
}

}  // namespace

// Signers are not probed: what counts is whether the coordinators can use them.
HealthWatch::HealthWatch(runtime::EventLoop& loop, runtime::EventLog& log, Supervisor& supervisor,
                         const Cluster& cluster)
    : loop_(loop), log_(log), supervisor_(supervisor), timer_(loop, [this] { begin_round(); }) {
  for (const auto& [name, at] : cluster.monitored())
    if (name.role != Role::Signer) add_target(name, at);
  std::uint16_t index = 0;
  for (const auto& [rpc, cookie] : cluster.files().nodes)
    add_target({Role::Bitcoind, index++}, rpc);
  timer_.arm(loop_.now());
}

void HealthWatch::add_target(ProcessName name, const Endpoint& at) {
  for (const ProcessName& defined : supervisor_.all())
    if (defined == name)
      targets_[name] = std::make_unique<runtime::HttpClient>(
          loop_, runtime::HttpClient::Options{.address = at.host, .port = at.port});
}

bool HealthWatch::usable(ProcessName name) const {
  return supervisor_.serving(name) && !health_.unusable.contains(name.text());
}

// Calls end with their clients, so no callback outlives this object.
void HealthWatch::begin_round() {
  round_ = {};
  round_began_ = loop_.now();
  for (const auto& [name, client] : targets_) {
    if (!supervisor_.pid(name)) continue;
    runtime::HttpCall call;
    call.target = probe_path(name.role);
    call.deadline = kProbeEvery;
    ++awaited_;
    client->call(std::move(call),
                 [this, process = name](const Result<runtime::HttpResponse>& answer) {
                   take_answer(process, answer);
                   if (--awaited_ == 0) end_round();
                 });
  }
  if (awaited_ == 0) end_round();
}

void HealthWatch::take_answer(ProcessName name, const Result<runtime::HttpResponse>& answer) {
  std::string failure = answer ? "" : "running, but does not answer";
  if (answer && name.role == Role::Coordinator) {
    auto view = read_coordinator_view(answer->body);
    if (view) {
      view->why_not_ready = supervisor_.why_not_ready(name);
      round_.coordinators[name.text()] = std::move(*view);
    } else {
      failure = "running, but does not report its state";
    }
  } else if (answer && name.role != Role::Bitcoind && answer->status != 200) {
    // bitcoind refuses every GET, which shows that it handles requests.
    failure = "running, but reports that it is not healthy";
  }
  // The supervisor's records cover a process that starts, has ended or was paused by a fault.
  const ProcessState state = supervisor_.state(name);
  const bool covered = state == ProcessState::Starting || state == ProcessState::Down ||
                       (name.role != Role::Coordinator && !supervisor_.serving(name));
  if (!failure.empty() && !covered) round_.failed[name.text()] = failure;
}

void HealthWatch::end_round() {
  for (const ProcessName& name : supervisor_.all())
    if (name.role == Role::Signer && supervisor_.serving(name))
      round_.running_signers.insert(name.text());
  const ClusterHealth seen = assess_health(round_);
  ClusterHealth next = confirmed_health(last_round_, seen);
  last_round_ = seen;
  if (seen.state == HealthState::Unknown) {
    // No coordinator said anything new about the signers.
    next.threshold = health_.threshold;
    next.signers = health_.signers;
    for (const auto& [name, why] : health_.unusable)
      if (round_.running_signers.contains(name))
        next.unusable[name] = last_round_.unusable[name] = why;
  }
  if (next != health_) {
    health_ = std::move(next);
    write_event();
  }
  set_metrics();
  timer_.arm(round_began_ + kProbeEvery);
}

void HealthWatch::write_event() {
  record::write_event(log_, record::HealthEvent::kEvent,
                      record::HealthEvent{health_state_name(health_.state), health_.why,
                                          health_.threshold, health_.signers, health_.unusable});
}

void HealthWatch::set_metrics() {
  runtime::Metrics& registry = supervisor_.metrics().registry();
  registry.gauge("roulette_supervisor_can_pay", "1 while a coordinator reports that it can pay")
      .set(health_.state < HealthState::Blocked ? 1 : 0);
  for (const ProcessName& name : supervisor_.all())
    registry
        .gauge("roulette_supervisor_usable", "1 while recorded as up and not found unusable",
               {{"process", name.text()}})
        .set(usable(name) ? 1 : 0);
}

}  // namespace roulette::chaos::cluster
