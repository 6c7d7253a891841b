// See kubernetes_api.h.
#include "chaos/targets/kubernetes/kubernetes_api.h"

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

#include <poll.h>

#include "chaos/base/http/filled_request.h"
#include "chaos/base/process/child_exit.h"
#include "chaos/base/process/own_files.h"
#include "chaos/base/process/program_answer.h"
#include "chaos/base/process/spawner.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "chaos/targets/kubernetes/pod_facts.h"
#include "common/base/json_text.h"
#include "common/runtime/clock.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

constexpr Duration kKubectlLimit = seconds(30);  // a credential plugin may be slow
constexpr Duration kApiRequestLimit = seconds(20);
constexpr int kLookForProxyMs = 20;
constexpr std::size_t kMaxApiReason = 600;

std::string selected_pods_path(const std::string& name_space, const char* by,
                               const std::string& selector) {
  return "/api/v1/namespaces/" + percent_encoded(name_space) + "/pods?" + by + "=" +
         percent_encoded(selector);
}

std::string label_expression_text(const json& expression) {
  const std::string key = string_member(expression, "key");
  const std::string relation = lower_case(string_member(expression, "operator"));
  if (relation == "exists") return key;
  if (relation == "doesnotexist") return "!" + key;
  const auto text = [](const json& one) { return one.is_string() ? one.get<std::string>() : ""; };
  return key + " " + relation + " (" + joined(api_field(expression, "/values"), ",", text) + ")";
}

// A kubeconfig may name its server without a scheme.
bool has_url_path(std::string_view server) {
  if (const std::size_t scheme = server.find("://"); scheme != std::string_view::npos)
    server.remove_prefix(scheme + 3);
  return server.find_first_not_of('/', server.find('/')) != std::string_view::npos;
}

class KubectlProxy final : public KubernetesApi {
 public:
  explicit KubectlProxy(KubernetesPlan plan) : plan_(std::move(plan)) {}
  KubectlProxy(const KubectlProxy&) = delete;
  KubectlProxy& operator=(const KubectlProxy&) = delete;
  ~KubectlProxy() override {
    if (pidfd_ && !has_exited(0)) ::kill(-pid_, SIGKILL);  // with a credential plugin, if one runs
    if (pidfd_) wait_for_exit(pid_);
    std::error_code ignored;
    if (!folder_.empty()) std::filesystem::remove_all(folder_, ignored);
  }

  Status connect() {
    if (Status known = read_server(); !known) return known;
    if (Status started = start_proxy(); !started) return started;
    const Result<json> found = get("/version");
    if (!found) return found.error().with_context("the API server at " + server_);
    version_ = string_member(*found, "gitVersion");
    return {};
  }

  Result<ApiAnswer> request(const std::string& method, const std::string& path,
                            const json& body) override {
    return api_answer(curl_fetch(prepared(method, path, body)));
  }

  CurlRequest prepared(const std::string& method, const std::string& path,
                       const json& body) const override {
    return {.method = method,
            .url = "http://localhost" + path,
            .body = body.is_null() ? "" : json_line(body),
            .content_type = method == "PATCH" ? "application/merge-patch+json" : "application/json",
            .timeout = kApiRequestLimit,
            .own_connection = true,
            .unix_socket = socket_path()};
  }

  // `resource` may have a group, as for kubectl: "deployments.apps".
  Status may(const std::string& verb, const std::string& resource,
             const std::string& name_space) override {
    const auto after = [](const std::string& text, char mark) {
      return text.find(mark) == std::string::npos ? "" : text.substr(text.find(mark) + 1);
    };
    const std::string kind = resource.substr(0, resource.find('/'));
    json review{{"apiVersion", "authorization.k8s.io/v1"}, {"kind", "SelfSubjectAccessReview"}};
    review["spec"]["resourceAttributes"] = {{"verb", verb},
                                            {"namespace", name_space},
                                            {"resource", kind.substr(0, kind.find('.'))},
                                            {"group", after(kind, '.')},
                                            {"subresource", after(resource, '/')}};
    const Result<ApiAnswer> answer =
        request("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", review);
    if (!answer) return answer.error();
    if (!answer->succeeded())
      return Error{ErrorKind::Preflight, "permissions cannot be checked: " + answer->reason()};
    if (api_field(answer->body, "/status/allowed") == true) return {};
    return Error{ErrorKind::Refused, "context " + plan_.context + " may not " + verb + " " +
                                         resource +
                                         (name_space.empty() ? "" : " in namespace " + name_space) +
                                         ": grant that permission (see docs/guides/kubernetes.md)"};
  }

  Result<std::vector<json>> pods(const PodsPlan& plan) override {
    const Result<PodQuery> wanted = query(plan);
    if (!wanted) return wanted.error();
    const Result<json> list = get(wanted->path);
    if (!list) return list.error();
    std::vector<json> out;
    for (const json& pod : api_field(*list, "/items")) {
      const PodFacts facts = pod_facts(pod, "");
      if (!facts.ending && (wanted->owner.empty() || facts.owner == wanted->owner))
        out.push_back(pod);
    }
    return out;
  }

  std::vector<std::string> kubectl() const override {
    std::vector<std::string> words{"kubectl", "--context=" + plan_.context};
    if (!plan_.kubeconfig.empty()) words.push_back("--kubeconfig=" + plan_.kubeconfig);
    return words;
  }
  std::string server() const override { return server_; }
  std::string version() const override { return version_; }

 private:
  std::string socket_path() const { return folder_ + "/api"; }

  bool has_exited(int wait_ms) const {
    pollfd exit{pidfd_.get(), POLLIN, 0};
    return ::poll(&exit, 1, wait_ms) == 1;
  }

  Status read_server() {
    // kubectl would take the current context for an empty name.
    if (plan_.context.empty()) return Error{ErrorKind::Preflight, "no context is named"};
    if (const auto found = find_program("kubectl"); !found) return found.error();
    std::vector<std::string> words = kubectl();
    words.insert(words.end(),
                 {"config", "view", "--minify", "--output=jsonpath={.clusters[0].cluster.server}"});
    const Result<std::string> answer = program_answer(words, kKubectlLimit);
    if (!answer)
      return Error{ErrorKind::Preflight,
                   answer.error().message + "; `kubectl config get-contexts` lists the contexts"};
    const std::string last_line = answer->substr(answer->rfind('\n') + 1);  // after any warnings
    if (last_line.empty()) return Error{ErrorKind::Preflight, "its cluster has no `server`"};
    server_ = quoted_line(without_url_secrets(last_line));
    server_has_path_ = has_url_path(last_line);
    return {};
  }

  Status start_proxy() {
    const Result<std::string> parent = private_folder("roulette-kubernetes");
    if (!parent) return parent.error();
    std::string folder = *parent + "/XXXXXX";
    if (::mkdtemp(folder.data()) == nullptr)
      return Error{ErrorKind::Preflight, *parent + ": " + std::strerror(errno)};
    folder_ = folder;
    // In a process group of its own: after Ctrl-C the run still needs it to clean up.
    SpawnRequest proxy{.argv = kubectl(),
                       .environment = own_environment(),
                       .output_path = folder_ + "/log",
                       .lookup = Lookup::Path};
    proxy.argv.insert(proxy.argv.end(), {"proxy", "--unix-socket=" + socket_path()});
    // Without it the proxy sends to the server's root, which at a gateway can be another cluster.
    // kubectl before 1.23 lacks the flag, and then refuses to start.
    if (server_has_path_) proxy.argv.emplace_back("--append-server-path");
    const Result<Spawned> child = spawner_.spawn(proxy);
    if (!child) return child.error();
    pid_ = child->pid;
    pidfd_ = runtime::Descriptor(child->pidfd);
    const std::int64_t until_us = runtime::monotonic_us() + kKubectlLimit.us;
    for (bool bound = false; !bound;) {
      std::error_code ignored;
      bound = std::filesystem::exists(socket_path(), ignored);  // it listens a moment later
      if (has_exited(kLookForProxyMs) || runtime::monotonic_us() >= until_us)
        return Error{ErrorKind::Preflight,
                     "`kubectl proxy` did not start: " + quoted_log(proxy.output_path, 0)};
    }
    return {};
  }

  KubernetesPlan plan_;
  Spawner spawner_;
  std::string folder_, server_, version_;
  bool server_has_path_ = false;
  pid_t pid_ = -1;
  runtime::Descriptor pidfd_;
};

}  // namespace

std::string ApiAnswer::reason() const {
  std::string text = body.is_string() ? body.get<std::string>() : string_member(body, "message");
  for (const json& cause : api_field(body, "/details/causes"))
    text += " " + string_member(cause, "message");
  return visible_line(text.substr(0, kMaxApiReason)) + " (HTTP " + std::to_string(status) + ")";
}

Result<ApiAnswer> api_answer(const Result<runtime::HttpResponse>& response) {
  if (!response)
    return Error{ErrorKind::Preflight,
                 "no response from the Kubernetes API: " + response.error().message};
  json body = json::parse(response->body, nullptr, false);
  if (body.is_discarded()) body = response->body;  // the proxy's own errors are plain text
  return ApiAnswer{response->status, std::move(body)};
}

std::string pods_path(const std::string& name_space, const json& selector) {
  std::vector<std::string> terms;
  const json& labels = api_field(selector, "/matchLabels");
  for (const auto& label : labels.items())
    terms.push_back(label.key() + "=" + string_member(labels, label.key().c_str()));
  for (const json& expression : api_field(selector, "/matchExpressions"))
    terms.push_back(label_expression_text(expression));
  return selected_pods_path(name_space, "labelSelector", joined(terms, ","));
}

Result<json> KubernetesApi::get(const std::string& path) {
  Result<ApiAnswer> answer = request("GET", path, nullptr);
  if (!answer) return answer.error();
  if (answer->succeeded()) return std::move(answer->body);
  return Error{ErrorKind::Preflight, answer->reason()};
}

Result<PodQuery> KubernetesApi::query(const PodsPlan& plan) {
  if (!plan.pod.empty())
    return PodQuery{
        selected_pods_path(plan.name_space, "fieldSelector", "metadata.name=" + plan.pod)};
  if (plan.workload.empty())
    return PodQuery{selected_pods_path(plan.name_space, "labelSelector", plan.selector)};
  const std::size_t slash = plan.workload.find('/');
  const std::string kind = plan.workload.substr(0, slash);
  const Result<json> workload =
      get("/apis/apps/v1/namespaces/" + percent_encoded(plan.name_space) + "/" +
          percent_encoded(kind) + "s/" + percent_encoded(plan.workload.substr(slash + 1)));
  if (!workload) return workload.error();
  return PodQuery{pods_path(plan.name_space, api_field(*workload, "/spec/selector")), plan.workload,
                  kind == "daemonset"
                      ? unsigned_member(api_field(*workload, "/status"), "desiredNumberScheduled")
                      : unsigned_member(api_field(*workload, "/spec"), "replicas")};
}

Result<std::unique_ptr<KubernetesApi>> KubernetesApi::open(const KubernetesPlan& plan) {
  auto api = std::make_unique<KubectlProxy>(plan);
  if (const Status connected = api->connect(); !connected)
    return connected.error().with_context("Kubernetes context " + plan.context);
  return std::unique_ptr<KubernetesApi>(std::move(api));
}

}  // namespace roulette::chaos::targets::kubernetes
