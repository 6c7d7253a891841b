// See pod_watch.h.
#include "chaos/targets/kubernetes/pod_watch.h"

#include <utility>

#include "chaos/base/http/filled_request.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

// The server ends each watch, which shows that it still responds.
constexpr int kPodWatchSeconds = 5, kPodWatchSecondsAfterFailure = 1;
constexpr Duration kPodWatchLimit = seconds(2 * kPodWatchSeconds);
constexpr Duration kPodWatchPause = milliseconds(20), kPodWatchRetry = milliseconds(500);
constexpr int kHttpGone = 410;

}  // namespace

PodWatch::PodWatch(runtime::EventLoop& loop, KubernetesApi& api, PodQuery query,
                   std::string container, std::function<void()> changed)
    : loop_(loop),
      api_(api),
      query_(std::move(query)),
      container_(std::move(container)),
      changed_(loop, std::move(changed)),
      next_(loop, [this] { request_next(); }),
      client_(loop) {}

Status PodWatch::start() {
  const Result<json> list = api_.get(query_.path);
  if (!list) return list.error();
  take_list(*list);
  next_.arm(loop_.now());
  return {};
}

std::vector<PodFacts> PodWatch::pods() const {
  std::vector<PodFacts> out;
  for (const auto& [name, pod] : pods_) {
    if (!pod.ending) out.push_back(pod);
  }
  return out;
}

void PodWatch::request_next() {
  const bool is_list = version_.empty();
  CurlRequest request = api_.prepared("GET", query_.path, nullptr);
  if (!is_list) {
    request.url +=
        "&watch=true&allowWatchBookmarks=true&resourceVersion=" + percent_encoded(version_) +
        "&timeoutSeconds=" +
        std::to_string(failure_.empty() ? kPodWatchSeconds : kPodWatchSecondsAfterFailure);
    request.timeout = kPodWatchLimit;
    request.on_body = [this](std::string_view bytes) { take_bytes(bytes); };
  }
  unread_.clear();
  client_.call(std::move(request), [this, is_list](const Result<runtime::HttpResponse>& response) {
    on_response(api_answer(response), is_list);
  });
}

void PodWatch::on_response(const Result<ApiAnswer>& answer, bool is_list) {
  if (!answer) {
    failure_ = answer.error().message;
  } else if (!answer->succeeded()) {
    failure_ = "its pods cannot be watched: " + answer->reason();
    if (answer->status == kHttpGone) version_.clear();
  } else if (is_list) {
    take_list(answer->body);
  } else if (!version_.empty()) {
    failure_.clear();
  }
  next_.arm(loop_.now() + (failure_.empty() ? kPodWatchPause : kPodWatchRetry));
}

void PodWatch::take_list(const json& list) {
  pods_.clear();
  failure_.clear();
  for (const json& pod : api_field(list, "/items")) take_pod(pod, false);
  version_ = string_member(api_field(list, "/metadata"), "resourceVersion");
  changed_.arm(loop_.now());
}

void PodWatch::take_bytes(std::string_view bytes) {
  unread_ += bytes;
  for (std::size_t end = 0; (end = unread_.find('\n')) != std::string::npos;) {
    take_event(json::parse(unread_.substr(0, end), nullptr, false));
    unread_.erase(0, end + 1);
  }
  if (unread_.size() > kMaxCurlResponseBytes) take_event(std::exchange(unread_, ""));
}

void PodWatch::take_event(const json& event) {
  if (version_.empty()) return;
  const std::string type = string_member(event, "type");
  const json& object = api_field(event, "/object");
  if (type.empty() || type == "ERROR") {  // usually: the server no longer has our version
    failure_ = "the watch of its pods was interrupted";
    version_.clear();
    return;
  }
  version_ = string_member(api_field(object, "/metadata"), "resourceVersion");
  if (type == "BOOKMARK") return;
  take_pod(object, type == "DELETED");
  changed_.arm(loop_.now());
}

void PodWatch::take_pod(const json& pod, bool deleted) {
  const PodFacts facts = pod_facts(pod, container_);
  const bool is_ours = query_.owner.empty() || facts.owner == query_.owner;
  if (is_ours) ends_.insert(facts.ends.begin(), facts.ends.end());
  other_ends_.insert(facts.others_ended.begin(), facts.others_ended.end());
  if (facts.evicted_by_taint) evicted_[facts.container_id] = facts.node;
  if (is_ours && !deleted)
    pods_[facts.name] = facts;
  else
    pods_.erase(facts.name);
}

}  // namespace roulette::chaos::targets::kubernetes
