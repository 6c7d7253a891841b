// A part that is a set of pods: see pod_control.h.
//
// Invariants: a container has ended only when our request was accepted and the kubelet reports that
// container id as terminated, or, if it is kept down, when its agent has seen that. The part is
// back only when new containers have taken the victims' places. A container that ends without a
// fault keeps the run from passing.
#include "chaos/targets/kubernetes/pod_control.h"

#include <algorithm>
#include <csignal>
#include <deque>
#include <filesystem>
#include <functional>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/record/fault_line.h"
#include "chaos/targets/kubernetes/back_off.h"
#include "chaos/targets/kubernetes/cluster_connection.h"
#include "chaos/targets/kubernetes/node_checks.h"
#include "chaos/targets/kubernetes/node_credentials.h"
#include "chaos/targets/kubernetes/node_loss.h"
#include "chaos/targets/kubernetes/nodes/node_agents.h"
#include "chaos/targets/kubernetes/pod_checks.h"
#include "chaos/targets/kubernetes/pod_images.h"
#include "chaos/targets/kubernetes/pod_watch.h"
#include "chaos/targets/system/part_software.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr Duration kPodCallLimit = milliseconds(1500);  // blocks the loop: below a tap's lease
constexpr Duration kEvictionRetry = milliseconds(500);
constexpr Duration kBackOffInterval = milliseconds(250);
constexpr Duration kPodEndReportLimit = seconds(30);  // beyond the pod's grace period
constexpr std::uint64_t kMaxPodGraceSeconds = 900;
constexpr int kHttpTooManyRequests = 429;
constexpr std::size_t kPodLogLines = 5;

// A container that a fault was sent to.
struct PodHit {
  PodFacts pod;
  bool accepted = false;     // by the agent or the API server
  bool deferred = false;     // its eviction has to be requested again
  bool whole_pod = false;    // its other containers have to end too
  std::string refusal = {};  // the last one
  bool kept_down = false;    // only its agent reports its end
};
using PodHits = std::vector<std::shared_ptr<PodHit>>;

// A container that has ended without a fault.
struct PodDeath {
  std::string pod, container_id, what;
};

class PodControl final : public PartControl,
                         public Checkable,
                         public Identifiable,
                         public ReportsReadiness,
                         public Pausable,
                         public KeepsDown,
                         public HasVolumes,
                         public Removable,
                         public ReplacesImages,
                         public Located,
                         public ChoosesVictims,
                         public OnNodes,
                         public ReportsDeaths,
                         public Restartable,
                         public Stoppable {
 public:
  explicit PodControl(const PartContext& context)
      : part_(context.plan),
        places_(*context.places),
        client_(places_.loop()),
        retry_(places_.loop(), [this] { retry_evictions(); }),
        back_off_timer_(places_.loop(), [this] { follow_back_offs(); }) {
    if (plan().reads_credentials)
      credentials_.emplace(places_.loop(), [this] { return node_container(); });
  }

  Status check_start() const override { return watch_ ? Status{} : start_watch(); }

  // All of its containers, or only the one that was aimed at.
  Result<Incarnation> find() override {
    if (!watch_) return Error{ErrorKind::Preflight, "its pods cannot be used"};
    if (!watch_->failure().empty()) return Error{ErrorKind::Preflight, watch_->failure()};
    Incarnation now;
    std::vector<PodFacts> pods = watch_->pods();
    const auto is_aimed_at = [this](const PodFacts& pod) { return name_of(pod) == aimed_; };
    if (std::ranges::any_of(pods, is_aimed_at)) std::erase_if(pods, std::not_fn(is_aimed_at));
    now.id = joined(pods, " ", &PodFacts::container_id);
    now.description = joined(pods, ", ", [this](const PodFacts& pod) {
      return name_of(pod) + (pod.node.empty() ? " without a node" : " on " + pod.node);
    });
    if (now.id.empty()) return Error{ErrorKind::Preflight, "no container runs" + unready_pods()};
    return now;
  }

  std::string why_unknown() const override {
    return watch_ ? watch_->failure() : "its pods cannot be used";
  }

  // One at a time, because each log blocks the loop.
  std::vector<std::string> take_deaths() override {
    if (deaths_.empty()) return {};
    const PodDeath death = deaths_.front();
    deaths_.pop_front();
    return {death.what + with_log_end(log_end(death))};
  }

  std::string terms() const override {
    return "one fault hits " + counted(plan().victims, "pod") + ", which Kubernetes restarts";
  }

  // The run calls this once the part serves, so these are the pods that it has to keep.
  Status check_signals() override {
    const std::vector<PodFacts> pods = watch_->pods();
    if (Status safe = check_pods(places_.plan(), part_, pods); !safe) return safe;
    full_ = std::max(full_, pods.size());
    if (plan().victims > full_)
      return Error{ErrorKind::Preflight,
                   "it has only " + counted(full_, "pod") + ": lower `victims`"};
    if (!std::exchange(settled_, true)) {
      for (const auto& [id, end] : watch_->ends()) explained_.insert(id);
      on_change();
    }
    return part_.needs.node_loss ? check_node_loss(api(), places_.plan(), nodes_to_lose())
                                 : Status{};
  }

  std::vector<std::string> warnings() override {
    return pod_warnings(api(), places_.plan(), part_, watch_->pods());
  }

  Status ready(const Incarnation& /*now*/) override {
    const std::vector<PodFacts> pods = watch_->pods();
    const std::size_t wanted = settled_ ? full_ : std::max(full_, pods.size());
    std::size_t serving = 0, fresh = 0;
    for (const PodFacts& pod : pods) {
      if (!pod.ready || killed_.contains(pod.container_id)) continue;
      ++serving;
      if (!before_fault_.contains(pod.container_id)) ++fresh;
    }
    if (serving < wanted)
      return Error{ErrorKind::Preflight, "it has " + counted(serving, "ready pod") + " of " +
                                             std::to_string(wanted) + unready_pods()};
    if (fresh < ending_.size())
      return Error{ErrorKind::Preflight, "no new container is ready" + unready_pods()};
    return credentials_ ? credentials_->known() : Status{};
  }

  std::vector<Location> locations() override {
    std::vector<Location> out;
    if (!watch_) return out;
    const bool loses_nodes = std::ranges::any_of(
        places_.plan().parts, [](const experiment::PartPlan& one) { return one.needs.node_loss; });
    for (const PodFacts& pod : in_rotation()) {
      const Result<agent::Link*> link = agent_on(pod.node);
      out.push_back({name_of(pod), link ? *link : nullptr, pod.uid, pod.node, pod.addresses,
                     loses_nodes && is_disposable(places_.plan(), pod.node)});
    }
    return out;
  }

  void aim_at(const std::string& location) override { aimed_ = location; }
  void prefer_disposable_nodes(bool on) override { prefers_disposable_ = on; }

  Result<FaultLayout> lay_out_node_loss(SystemState& system, const NetworkMap& map,
                                        const fault::NetworkFault& fault,
                                        std::set<std::string> down) override {
    return node_loss_layout(system, map, fault, std::move(down));
  }

  void note_network_fault(const fault::NetworkFault& fault, const std::string& pod_uid,
                          const std::string& node) override {
    const bool loses_node = fault.action == fault::NetworkAction::LoseNode;
    if (loses_node) lost_until_[node] = places_.loop().now() + fault.length;
    for (const PodFacts& pod : watch_->pods()) {
      if (pod.uid == pod_uid) last_hit_[pod.uid] = ++turn_;
      was_unreachable_ |= pod.uid == pod_uid || (loses_node && pod.node == node);
    }
  }

  // A pod that was paused or cut off gets no traffic until it is ready again.
  bool is_steady() override {
    if (was_unreachable_ && !ready({})) return false;
    return std::ranges::none_of(watch_->pods(), [this](const PodFacts& pod) {
      const auto lost = lost_until_.find(pod.node);
      if (lost != lost_until_.end() && places_.loop().now() < lost->second) return true;
      return needs_agents() && !agent_on(pod.node) && agents_of(places_)->is_starting(pod.node);
    });
  }

  Result<Incarnation> signal(int number) override {
    if (end_is_awaited_) {  // after SIGTERM: never another pod, even if this one has just ended
      if (const Status sent = send_signal(alive(ending_), number); !sent) return sent.error();
      return signalled_;
    }
    const Result<Incarnation> now = find();
    const Result<PodHits> hits = now ? choose_victims() : now.error();
    if (!hits) return hits.error();
    if (const Status sent = send_signal(*hits, number); !sent) return sent.error();
    for (const auto& hit : *hits) back_offs_.note_kill(hit->pod);
    back_off_timer_.arm(places_.loop().now());
    return expect_end(*hits, *now);
  }

  Result<Incarnation> kill_and_keep_down() override {
    const Result<Incarnation> now = find();
    const Result<PodHits> hits = now ? choose_victims() : now.error();
    if (!hits) return hits.error();
    for (const auto& hit : *hits) hit->kept_down = true;
    if (const Status sent = send_signal(*hits, SIGKILL); !sent) return sent.error();
    kept_down_.insert(kept_down_.end(), hits->begin(), hits->end());
    return expect_end(*hits, *now);
  }

  bool is_still_down() override {
    const auto is_down = [this](const std::shared_ptr<PodHit>& hit) {
      const Result<json> reply = ask_agent(hit->pod, "is_down");
      return reply && reply->value("down", false);
    };
    return !kept_down_.empty() && watch_->failure().empty() &&
           kept_down_.size() == watch_->pods().size() && std::ranges::all_of(kept_down_, is_down);
  }

  Result<json> ask_volumes(const std::string& step) override {
    if (step == "open") {
      const std::vector<PodFacts> pods = watch_->pods();
      if (pods.size() != 1)
        return Error{ErrorKind::Refused,
                     "a disk fault needs a part with one pod: name it with `pod`"};
      if (pods.front().uid != with_volumes_.uid) {
        if (const Status own = check_volume(pods.front()); !own) return own.error();
      }
      with_volumes_ = pods.front();
    }
    const Result<agent::Link*> link = agent_on(with_volumes_.node);
    if (!link) return link.error();
    return (*link)->ask("container", "volumes",
                        {{"id", with_volumes_.container_id},
                         {"part", part_.name},
                         {"step", step},
                         {"dirs", json::array({part_.data.dir})}},
                        kPodCallLimit);
  }

  void expect_return(bool /*force*/) override {
    for (const auto& hit : std::exchange(kept_down_, {})) {
      if (const Result<json> reply = ask_agent(hit->pod, "let_restart"); !reply)
        places_.trouble("part " + part_.name + ": " + name_of(hit->pod) +
                        " may still be kept down: " + reply.error().message);
      back_offs_.note_kill(hit->pod);
      back_off_timer_.arm(places_.loop().now());
    }
  }

  Result<Incarnation> remove(PodRemoval how) override {
    const Result<Incarnation> now = find();
    const Result<PodHits> hits = now ? choose_victims() : now.error();
    if (!hits) return hits.error();
    for (const auto& hit : *hits) request_removal(hit, how);
    return expect_end(*hits, *now);
  }

  std::string removal_obstacle(PodRemoval how) override {
    const Result<Incarnation> now = find();
    const Result<PodHits> hits = now ? choose_victims() : now.error();
    if (!hits) return hits.error().message;
    if (how != PodRemoval::Evict) return "";
    if (!obstacle_.empty() && places_.loop().now() < obstacle_until_) return obstacle_;
    const PodFacts& pod = hits->front()->pod;
    CurlRequest trial = removal_request(pod, how);
    trial.url += "?dryRun=All";
    trial.timeout = kPodCallLimit;
    const std::string why = refusal_in(api_answer(curl_fetch(std::move(trial))));
    obstacle_ = why.empty() ? "" : name_of(pod) + " could not be evicted: " + why;
    obstacle_until_ = places_.loop().now() + kEvictionRetry;
    return obstacle_;
  }

  bool lacks_image(const std::string& image) const override {
    return watch_ && !pods_lacking(watch_->pods(), image).empty();
  }

  Result<Incarnation> replace_image(const std::string& image) override {
    const std::vector<PodFacts> pods = in_rotation();
    if (const Status safe = image.empty() ? Status{} : check_pods(places_.plan(), part_, pods);
        !safe)
      return safe.error();
    PodHits hits;
    for (const PodFacts& pod : next_pods(pods, image)) {
      client_.call(image_request(api(), plan(), pod, image),
                   [this, hit = hits.emplace_back(std::make_shared<PodHit>(PodHit{pod}))](
                       const Result<runtime::HttpResponse>& response) {
                     conclude(*hit, refusal_in(api_answer(response)));
                   });
      back_offs_.note_kill(pod);
    }
    is_upgraded_ = !image.empty();
    back_off_timer_.arm(places_.loop().now());
    return expect_end(hits, {hits.front()->pod.container_id, name_of(hits.front()->pod)});
  }

  std::set<std::string> images() const override {
    std::set<std::string> out;
    for (const PodFacts& pod : watch_->pods()) {
      if (!pod.container_id.empty()) out.insert(image_item("", pod.image_id).value);
    }
    out.erase("");
    return out;
  }

  std::string restore_by_hand() const override {
    return watch_ ? undo_images(api(), plan(), watch_->pods()) : "";
  }

  std::string survivors() override {
    end_is_awaited_ = !alive(ending_).empty();
    return joined(alive(ending_), ", ", [this](const std::shared_ptr<PodHit>& hit) {
      return name_of(hit->pod) + (hit->accepted
                                      ? " (a container was not reported as terminated)"
                                      : " (the request was not accepted: " + hit->refusal + ")");
    });
  }

  // The kubelet allows two seconds even where the pod allows none.
  std::optional<Duration> grace_period() const override {
    std::uint64_t grace_s = 2;
    if (!watch_ || !plan().own_grace_period) return std::nullopt;
    for (const PodFacts& pod : watch_->pods()) grace_s = std::max(grace_s, pod.grace_s);
    return seconds(static_cast<std::int64_t>(std::min(grace_s, kMaxPodGraceSeconds)));
  }

  Duration death_limit() const override {
    std::uint64_t grace_s = 0;
    for (const auto& hit : ending_) grace_s = std::max(grace_s, hit->pod.grace_s);
    return seconds(static_cast<std::int64_t>(std::min(grace_s, kMaxPodGraceSeconds))) +
           kPodEndReportLimit;
  }

  std::map<std::string, std::string> proof() const override {
    std::map<std::string, std::string> out;
    const auto add = [&out](const char* key, const std::string& value) {
      out[key] += (out[key].empty() ? "" : ",") + value;
    };
    for (const auto& hit : ending_) {
      add("pod", plan().name_space + "/" + hit->pod.name);
      add("container_id", hit->pod.container_id);
      if (!hit->pod.container_id.empty() && !hit->kept_down)
        add("exit_code", watch_->ends().at(hit->pod.container_id).exit_code);
      add("node", hit->pod.node);
    }
    const auto probe = [](const std::shared_ptr<PodHit>& hit) {
      return serving_probe(hit->pod.spec, hit->pod.has_neighbours);
    };
    if (std::ranges::count(ending_, "", probe) == 0)
      out[record::kSeenReadyBy] = joined(ending_, ",", probe);
    return out;
  }

  Status pause() override {
    const Result<Incarnation> now = find();
    const Result<PodHits> hits = now ? choose_victims() : now.error();
    if (!hits) return hits.error();
    if (Status sent = send_signal(*hits, SIGSTOP); !sent) return sent;
    paused_ = *hits;
    was_unreachable_ = true;
    for (const auto& hit : paused_) {
      once_paused_.insert(hit->pod.container_id);
      last_hit_[hit->pod.uid] = ++turn_;
    }
    return {};
  }

  bool is_paused() const override {
    return !paused_.empty() && std::ranges::all_of(paused_, &PodHit::accepted);
  }

  Status resume() override {
    Status outcome;
    for (const auto& hit : std::exchange(paused_, {})) {
      const Result<json> resumed = ask_agent(hit->pod, "resume");
      if (!resumed) outcome = resumed.error().with_context(name_of(hit->pod) + " was not resumed");
    }
    return outcome;
  }

  PendingSoftware software() override {
    PendingSoftware out;
    for (const PodFacts& pod : watch_->pods()) {
      if (!runs(pod)) continue;
      out.push_back(known_software({image_item(string_member(pod.spec, "image"), pod.image_id)}));
    }
    return out;
  }

  std::string start_by_hand() const override {
    return joined(api().kubectl(), " ", shell_word) + " --namespace=" + plan().name_space +
           " describe pods  # shows what they wait for";
  }

  Duration longest_back_off() const override {
    const bool is_killed = part_.signals.kill || part_.signals.term;
    const bool waits = (is_killed && !replaces_killed_pods(part_)) || !part_.needs.image.empty();
    return waits ? kLongestBackOff : Duration{};
  }

  Status follow_return(bool /*found*/, Instant /*now*/) override {
    return is_upgraded_ ? check_pulled(watch_->pods()) : Status{};
  }

  Status end(runtime::EventLoop& /*loop*/, Duration /*limit*/) override {
    if (settled_) report_unexplained_ends();
    for (const PodDeath& death : std::exchange(deaths_, {}))
      places_.trouble("part " + part_.name + ": " + death.what);
    settled_ = false;
    retry_.cancel();
    back_off_timer_.cancel();
    if (credentials_) credentials_->stop();
    return {};
  }

 private:
  const PodsPlan& plan() const { return *pods_of(part_); }
  KubernetesApi& api() const { return api_of(places_); }
  std::string name_of(const PodFacts& pod) const {
    return "pod " + plan().name_space + "/" + pod.name;
  }

  // The volume that holds `data.dir` must be this container's alone. Blocks.
  Status check_volume(const PodFacts& own) const {
    const std::string dir = (std::filesystem::path(part_.data.dir) / "").lexically_normal();
    const auto refused = [&dir](const std::string& why) {
      return Error{
          ErrorKind::Refused,
          dir + " " + why +
              ": set `data.dir` to the path of a claim or an emptyDir that only this part uses"};
    };
    std::string name, point;
    for (const json& mount : api_field(own.spec, "/volumeMounts")) {
      const std::string path =
          (std::filesystem::path("/") / string_member(mount, "mountPath") / "").lexically_normal();
      if (!dir.starts_with(path) || path.size() < point.size()) continue;
      point = path;
      name = string_member(mount, "name");
    }
    const Result<json> pods = api().get("/api/v1/namespaces/" + plan().name_space + "/pods");
    if (!pods) return pods.error();
    json volume;
    std::map<json, std::string> claimants;  // other pods, by claim
    for (const json& pod : api_field(*pods, "/items")) {
      const PodFacts facts = pod_facts(pod, "");
      const json& phase = api_field(pod, "/status/phase");
      for (const json& one : api_field(pod, "/spec/volumes")) {
        if (facts.uid == own.uid && string_member(one, "name") == name) volume = one;
        if (facts.uid != own.uid && phase != "Succeeded" && phase != "Failed")
          claimants[api_field(one, "/persistentVolumeClaim/claimName")] = facts.name;
      }
      if (facts.uid != own.uid) continue;
      for (const char* list : {"/spec/containers", "/spec/initContainers"}) {
        for (const json& other : api_field(pod, list)) {
          const bool has_ended = list == std::string_view("/spec/initContainers") &&
                                 string_member(other, "restartPolicy") != "Always";
          if (has_ended || string_member(other, "name") == string_member(own.spec, "name"))
            continue;
          for (const json& mount : api_field(other, "/volumeMounts")) {
            if (string_member(mount, "name") == name && api_field(mount, "/readOnly") != true)
              return refused("is also written by container " + string_member(other, "name"));
          }
        }
      }
    }
    if (volume.contains("emptyDir") || volume.contains("ephemeral")) return {};
    const json& claim = api_field(volume, "/persistentVolumeClaim/claimName");
    if (claim.is_null()) return refused("is not on a volume of the pod's own");
    if (claimants.contains(claim)) return refused("is shared with pod " + claimants.at(claim));
    return {};
  }

  Status start_watch() const {
    if (Status allowed = check_pod_access(api(), places_.plan(), part_); !allowed) return allowed;
    const Result<PodQuery> query = api().query(plan());
    if (!query) return query.error();
    auto watch =
        std::make_unique<PodWatch>(places_.loop(), api(), *query, plan().container, on_change_);
    if (Status started = watch->start(); !started) return started;
    const std::vector<PodFacts> pods = watch->pods();
    if (pods.empty() && query->replicas == 0)
      return Error{ErrorKind::Preflight, "found no " +
                                             pods_text(plan(), kubernetes_of(places_.plan())) +
                                             ": check the names, or deploy it first"};
    if (Status safe = check_pods(places_.plan(), part_, pods); !safe) return safe;
    if (Status own = check_pods_are_unshared(api(), places_.plan(), part_, pods); !own) return own;
    if (Status usable = check_images(api(), part_, pods); !usable) return usable;
    full_ = query->replicas;
    watch_ = std::move(watch);
    return {};
  }

  // "; pod pay/a is not ready (CrashLoopBackOff)"
  std::string unready_pods() const {
    std::string out;
    for (const PodFacts& pod : watch_->pods()) {
      if (pod.ready) continue;
      out += "; " + name_of(pod) + " is not ready" +
             (pod.waiting.empty() ? "" : " (" + pod.waiting + ")");
    }
    return out;
  }

  bool needs_agents() const {
    return gets_signals(part_) || part_.needs.network || part_.needs.taps || part_.needs.resolves ||
           plan().reads_credentials;
  }

  // Asking for an agent starts it.
  Result<agent::Link*> agent_on(const std::string& node) const {
    if (!needs_agents() || node.empty() || agents_of(places_) == nullptr || places_.is_dry_run())
      return Error{ErrorKind::Preflight, "its node has no agent"};
    return agents_of(places_)->on(node);
  }

  Result<json> ask_agent(const PodFacts& pod, const char* operation) const {
    const Result<agent::Link*> link = agent_on(pod.node);
    if (!link) return link.error();
    return (*link)->ask("container", operation, {{"id", pod.container_id}}, kPodCallLimit);
  }

  NodeCredentials::Container node_container() const {
    const std::vector<PodFacts> pods = watch_ ? watch_->pods() : std::vector<PodFacts>{};
    if (pods.size() != 1 || !runs(pods.front())) return {};
    const Result<agent::Link*> link = agent_on(pods.front().node);
    return {link ? *link : nullptr, pods.front().container_id};
  }

  void on_change() {
    if (!settled_) return;
    for (const PodFacts& pod : watch_->pods()) {
      // A replacement waits for its turn, and may need an agent on another node.
      const bool is_new = last_hit_.try_emplace(pod.uid, turn_ + 1).second;
      if (is_new) ++turn_;
      if (is_new && is_upgraded_)
        places_.trouble("part " + part_.name + ": " + name_of(pod) + " was made during its " +
                        "upgrade, with the old image: remove pods only after the `downgrade`");
      static_cast<void>(agent_on(pod.node));
      // The kubelet may have restarted it just as its pod was deleted.
      if (replaced_.contains(pod.uid))
        killed_.insert(pod.container_id);
      else if (!pod.container_id.empty())
        seen_running_[pod.container_id] = pod.name;
    }
    report_unexplained_ends();
  }

  void report_unexplained_ends() {
    const auto report = [this](const std::string& id, const std::string& pod,
                               const std::string& what) {
      if (!explained_.insert(id).second) return;
      deaths_.push_back({pod, id,
                         what + (once_paused_.contains(id)
                                     ? " during or after a pause: if its liveness probe did that, "
                                       "relax the probe or shorten the pause (in an exploration, "
                                       "with `explore.pause_ms` and `explore.absence_ms`)"
                                     : " although no fault hit it")});
    };
    for (const auto& [id, node] : watch_->evicted()) {
      if (lost_until_.contains(node)) explained_.insert(id);
    }
    for (const auto& [id, end] : watch_->ends()) {
      if (!last_hit_.contains(end.pod_uid)) continue;  // it was being deleted before the run
      if (replaced_.contains(end.pod_uid)) continue;
      report(id, end.pod,
             "the container of pod " + end.pod + " exited with status " + end.exit_code);
    }
    const std::vector<PodFacts> pods = watch_->pods();
    for (const auto& [id, pod] : seen_running_) {
      if (std::ranges::count(pods, id, &PodFacts::container_id) == 0)
        report(id, pod, "pod " + pod + " was removed or restarted");
    }
  }

  // Once the kubelet has started another container, the dead one's log is the previous one.
  std::string log_end(const PodDeath& death) const {
    const std::vector<PodFacts> pods = watch_->pods();
    const auto pod = std::ranges::find(pods, death.pod, &PodFacts::name);
    if (pod == pods.end()) return "";
    const bool is_previous = !pod->container_id.empty() && pod->container_id != death.container_id;
    CurlRequest request = api().prepared(
        "GET",
        "/api/v1/namespaces/" + plan().name_space + "/pods/" + pod->name +
            "/log?container=" + string_member(pod->spec, "name") +
            "&tailLines=" + std::to_string(kPodLogLines) + (is_previous ? "&previous=true" : ""),
        nullptr);
    request.timeout = kPodCallLimit;
    const Result<runtime::HttpResponse> log = curl_fetch(std::move(request));
    return log && log->status == 200 ? quoted_output(log->body, kPodLogLines) : "";
  }

  // The pod that was aimed at, then those that run, the one that has waited longest first.
  std::vector<PodFacts> in_rotation() const {
    std::vector<PodFacts> pods = watch_->pods();
    std::ranges::stable_sort(pods, {}, [this](const PodFacts& pod) {
      const auto last = last_hit_.find(pod.uid);
      return std::tuple(name_of(pod) != aimed_, !runs(pod),
                        prefers_disposable_ && !is_disposable(places_.plan(), pod.node),
                        last == last_hit_.end() ? turn_ : last->second);
    });
    return pods;
  }

  // Those that `lose-node` would cut off now.
  std::set<std::string> nodes_to_lose() {
    prefer_disposable_nodes(true);
    const std::vector<PodFacts> pods = in_rotation();
    prefer_disposable_nodes(false);
    std::set<std::string> nodes;
    for (std::size_t i = 0; i < pods.size() && i < plan().victims; ++i) nodes.insert(pods[i].node);
    return nodes;
  }

  bool runs(const PodFacts& pod) const {
    return !pod.container_id.empty() && !killed_.contains(pod.container_id);
  }

  Result<PodHits> choose_victims() const {
    if (!alive(ending_).empty())
      return Error{ErrorKind::Preflight, "the pod of an earlier fault has not ended yet"};
    const std::vector<PodFacts> pods = in_rotation();
    if (Status safe = check_pods(places_.plan(), part_, pods); !safe) return safe.error();
    PodHits hits;
    if (!paused_.empty()) {  // other pods would exceed the blast radius
      for (const auto& hit : paused_) hits.push_back(std::make_shared<PodHit>(PodHit{hit->pod}));
      return hits;
    }
    if (!aimed_.empty() && (pods.empty() || name_of(pods.front()) != aimed_ || !runs(pods.front())))
      return Error{ErrorKind::Preflight, aimed_ + " no longer runs"};
    for (const PodFacts& pod : pods) {
      if (runs(pod) && hits.size() < plan().victims)
        hits.push_back(std::make_shared<PodHit>(PodHit{pod}));
    }
    if (hits.size() == plan().victims) return hits;
    return Error{ErrorKind::Preflight, "too few of its pods run" + unready_pods()};
  }

  PodHits alive(PodHits hits) const {
    const auto has_ended = [this](const std::string& id) { return watch_->has_ended(id); };
    std::erase_if(hits, [&](const std::shared_ptr<PodHit>& hit) {
      if (hit->kept_down) return hit->accepted;
      // The old image is also restored where no container runs.
      return hit->accepted && (hit->pod.container_id.empty() || has_ended(hit->pod.container_id)) &&
             (!hit->whole_pod || std::ranges::all_of(hit->pod.others_running, has_ended));
    });
    return hits;
  }

  Incarnation expect_end(const PodHits& hits, const Incarnation& now) {
    ending_ = hits;
    end_is_awaited_ = true;
    paused_.clear();
    before_fault_.clear();
    for (const PodFacts& pod : watch_->pods()) before_fault_.insert(pod.container_id);
    for (const auto& hit : hits) {
      killed_.insert(hit->pod.container_id);
      explained_.insert(hit->pod.container_id);
      last_hit_[hit->pod.uid] = ++turn_;
    }
    return signalled_ = now;
  }

  // To all of them, or to none.
  Status send_signal(const PodHits& hits, int number) {
    std::vector<agent::Link*> links;
    for (const auto& hit : hits) {
      const Result<agent::Link*> link = agent_on(hit->pod.node);
      if (!link) return link.error().with_context(name_of(hit->pod));
      links.push_back(*link);
    }
    for (std::size_t i = 0; i < hits.size(); ++i) {
      const auto answered = [this, weak = std::weak_ptr(hits[i])](const Result<json>& reply) {
        const std::shared_ptr<PodHit> hit = weak.lock();  // the link outlives this control
        if (hit && !hit->accepted) conclude(*hit, reply ? "" : "agent: " + reply.error().message);
      };
      const PodFacts& pod = hits[i]->pod;
      json arguments{
          {"id", pod.container_id}, {"number", number}, {"stop_signal", pod.stop_signal}};
      if (!kubernetes_of(places_.plan()).runtime_socket.empty()) arguments["image"] = pod.image_id;
      if (hits[i]->kept_down) arguments["keep_down"] = true;
      links[i]->call("container", "signal", arguments, answered);
    }
    return {};
  }

  void conclude(PodHit& hit, const std::string& refusal) {
    hit.accepted = refusal.empty();
    hit.refusal = refusal;
    if (!hit.accepted && !hit.deferred)
      places_.trouble("part " + part_.name + ": the fault of " + name_of(hit.pod) +
                      " failed: " + refusal);
  }

  static std::string refusal_in(const Result<ApiAnswer>& answer) {
    if (!answer) return answer.error().message;
    return answer->succeeded() ? "" : answer->reason();
  }

  // The uid protects a successor of the same name.
  CurlRequest removal_request(const PodFacts& pod, PodRemoval how) const {
    const std::string path = "/api/v1/namespaces/" + plan().name_space + "/pods/" + pod.name;
    json options{{"apiVersion", "v1"}, {"kind", "DeleteOptions"}};
    options["preconditions"]["uid"] = pod.uid;
    if (how == PodRemoval::Delete) return api().prepared("DELETE", path, options);
    return api().prepared("POST", path + "/eviction",
                          {{"apiVersion", "policy/v1"},
                           {"kind", "Eviction"},
                           {"metadata", {{"name", pod.name}, {"namespace", plan().name_space}}},
                           {"deleteOptions", options}});
  }

  void request_removal(const std::shared_ptr<PodHit>& hit, PodRemoval how) {
    hit->whole_pod = true;
    client_.call(removal_request(hit->pod, how),
                 [this, hit, how](const Result<runtime::HttpResponse>& response) {
                   hit->deferred = how == PodRemoval::Evict && response &&
                                   response->status == kHttpTooManyRequests;
                   conclude(*hit, refusal_in(api_answer(response)));
                   if (hit->deferred) retry_.arm(places_.loop().now() + kEvictionRetry);
                 });
  }

  // The back-off belongs to the pod, so its replacement starts at once.
  void follow_back_offs() {
    const Instant now = places_.loop().now();
    for (const PodFacts& pod : back_offs_.look(watch_->pods(), now, places_.stalls())) {
      if (!replaces_killed_pods(part_) || is_upgraded_) continue;  // it would have the old image
      replaced_.insert(pod.uid);
      client_.call(removal_request(pod, PodRemoval::Delete),
                   [this, name = name_of(pod)](const Result<runtime::HttpResponse>& response) {
                     if (const std::string why = refusal_in(api_answer(response)); !why.empty())
                       places_.trouble("part " + part_.name + ": " + name +
                                       " could not be replaced after its kill: " + why);
                   });
    }
    if (back_offs_.is_watching()) back_off_timer_.arm(now + kBackOffInterval);
  }

  // A budget can allow the first victim and make the others wait, as in `kubectl drain`.
  void retry_evictions() {
    for (const auto& hit : ending_) {
      if (!hit->deferred || !settled_) continue;
      hit->deferred = false;
      if (watch_->ends().contains(hit->pod.container_id))
        conclude(*hit, "its container ended while the eviction was waiting");
      else
        request_removal(hit, PodRemoval::Evict);
    }
  }

  experiment::PartPlan part_;
  Places& places_;
  PodFacts with_volumes_;  // the pod whose volumes were opened last
  std::function<void()> on_change_ = [this] { on_change(); };
  mutable std::unique_ptr<PodWatch> watch_;  // null until check_start() has succeeded
  CurlClient client_;
  runtime::Timer retry_, back_off_timer_;
  std::optional<NodeCredentials> credentials_;
  BackOffs back_offs_;
  std::set<std::string> replaced_;  // the uids of pods that were deleted to end a back-off
  bool settled_ = false;            // from the moment when it first served to the end of the run
  mutable std::size_t full_ = 0;    // its number of pods
  std::string aimed_, obstacle_;
  Instant obstacle_until_;
  bool prefers_disposable_ = false, was_unreachable_ = false;
  bool is_upgraded_ = false;  // from its first pod's upgrade to the first downgrade
  std::map<std::string, Instant> lost_until_;  // the nodes that a fault has cut off
  std::uint64_t turn_ = 0;
  std::map<std::string, std::uint64_t> last_hit_;  // pod uid -> turn
  PodHits ending_, paused_;                        // of the last fault of each kind
  PodHits kept_down_;
  Incarnation signalled_;
  bool end_is_awaited_ = false;  // until survivors() has reported the proof
  std::deque<PodDeath> deaths_;  // not yet taken
  // Container ids:
  std::set<std::string> before_fault_, killed_, once_paused_;
  std::set<std::string> explained_;                  // their end is not reported, or not again
  std::map<std::string, std::string> seen_running_;  // -> pod name
};

}  // namespace

std::unique_ptr<PartControl> pod_control(const PartContext& context) {
  return std::make_unique<PodControl>(context);
}

}  // namespace roulette::chaos::targets::kubernetes
