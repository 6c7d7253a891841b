// The pods of one part, kept current by a watch on the run's loop.
//
// Invariant: each watch continues at the version where the last one ended. Polling would miss the
// status that proves a container's end, because a deleted pod has it for only a moment.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/http/curl_client.h"
#include "chaos/targets/kubernetes/kubernetes_api.h"
#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::targets::kubernetes {

class PodWatch {
 public:
  // `changed` is called from the loop.
  PodWatch(runtime::EventLoop& loop, KubernetesApi& api, PodQuery query, std::string container,
           std::function<void()> changed);

  // Blocks for the first list.
  [[nodiscard]] Status start();
  // By name, without those that are ending.
  [[nodiscard]] std::vector<PodFacts> pods() const;
  // Every container that was seen to have terminated, by its id.
  [[nodiscard]] const std::map<std::string, ContainerEnd>& ends() const { return ends_; }
  // Also for the other containers of its pods.
  [[nodiscard]] bool has_ended(const std::string& id) const {
    return ends_.contains(id) || other_ends_.contains(id);
  }
  // The node of each container whose pod was evicted for a taint of that node, by its id.
  [[nodiscard]] const std::map<std::string, std::string>& evicted() const { return evicted_; }
  // Why the above may be out of date; empty while the API server responds.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  void request_next();
  void on_response(const Result<ApiAnswer>& answer, bool is_list);
  void take_list(const json& list);
  void take_bytes(std::string_view bytes);
  void take_event(const json& event);
  void take_pod(const json& pod, bool deleted);

  runtime::EventLoop& loop_;
  KubernetesApi& api_;
  PodQuery query_;
  std::string container_;
  std::map<std::string, PodFacts> pods_;  // by name
  std::map<std::string, ContainerEnd> ends_;
  std::set<std::string> other_ends_;
  std::map<std::string, std::string> evicted_;
  std::string version_;  // empty: the pods have to be listed again
  std::string unread_, failure_;
  runtime::Timer changed_, next_;
  CurlClient client_;
};

}  // namespace roulette::chaos::targets::kubernetes
