// The API server of the context that the file names, reached through one `kubectl proxy`.
//
// Invariant: the proxy listens only on a private Unix socket, and does not outlive this process.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "chaos/base/http/curl_client.h"
#include "chaos/targets/kubernetes/pod_plan.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {

struct ApiAnswer {
  int status = 0;
  json body;

  [[nodiscard]] bool succeeded() const { return status / 100 == 2; }
  // Of a refusal: the server's message and its causes, in one line.
  [[nodiscard]] std::string reason() const;
};
[[nodiscard]] Result<ApiAnswer> api_answer(const Result<runtime::HttpResponse>& response);

// How the pods of a part are listed and watched.
struct PodQuery {
  std::string path;            // "/api/v1/namespaces/pay/pods?labelSelector=app%3Dpayout"
  std::string owner = {};      // of a `workload`: only the pods of "deployment/payout" count
  std::uint64_t replicas = 0;  // how many pods a `workload` should have
};
// For a LabelSelector object.
[[nodiscard]] std::string pods_path(const std::string& name_space, const json& selector);

class KubernetesApi {
 public:
  [[nodiscard]] static Result<std::unique_ptr<KubernetesApi>> open(const KubernetesPlan& plan);
  virtual ~KubernetesApi() = default;

  // Blocks; any thread. An error only where no response came. `body` is null for none.
  [[nodiscard]] virtual Result<ApiAnswer> request(const std::string& method,
                                                  const std::string& path, const json& body) = 0;
  // The same request, for a CurlClient.
  [[nodiscard]] virtual CurlRequest prepared(const std::string& method, const std::string& path,
                                             const json& body) const = 0;
  // GET; any status but 2xx is an error too. Blocks.
  [[nodiscard]] Result<json> get(const std::string& path);
  // Blocks, to read a `workload`.
  [[nodiscard]] Result<PodQuery> query(const PodsPlan& plan);
  // Refused, with the missing permission, unless the user may. `resource`: "pods", "pods/exec".
  [[nodiscard]] virtual Status may(const std::string& verb, const std::string& resource,
                                   const std::string& name_space) = 0;
  // The pods that a part's plan selects now, except those that are ending. Blocks.
  [[nodiscard]] virtual Result<std::vector<json>> pods(const PodsPlan& plan) = 0;
  // `kubectl` with the file's context and kubeconfig, for further words.
  [[nodiscard]] virtual std::vector<std::string> kubectl() const = 0;
  [[nodiscard]] virtual std::string server() const = 0;  // its URL
  [[nodiscard]] virtual std::string version() const = 0;
};

}  // namespace roulette::chaos::targets::kubernetes
