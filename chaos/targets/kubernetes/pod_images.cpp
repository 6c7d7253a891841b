// See pod_images.h.
#include "chaos/targets/kubernetes/pod_images.h"

#include <algorithm>
#include <utility>

#include "chaos/base/text/shell_word.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::kubernetes {
namespace {

// Empty if it can get the image. An admission policy may refuse the request, or change it.
std::string why_no_image(const KubernetesApi& api, const PodsPlan& plan, const PodFacts& pod,
                         const std::string& image) {
  const std::string container = string_member(pod.spec, "name");
  if (string_member(pod.spec, "image") == image)
    return "it has that image already: name another one under `upgrade`";
  if (std::ranges::count(pod.containers, container) == 0)
    return container + " is a sidecar among its init containers: remove `upgrade`";
  if (pod.restart_policy != "Always")
    return "it has restartPolicy " + pod.restart_policy + ", so it may stay down: use Always";
  CurlRequest trial = image_request(api, plan, pod, image);
  trial.url += "?dryRun=All";
  const Result<ApiAnswer> answer = api_answer(curl_fetch(std::move(trial)));
  if (!answer) return answer.error().message;
  if (!answer->succeeded()) return answer->reason();
  if (pod_facts(answer->body, container).old_image != string_member(pod.spec, "image"))
    return "an admission policy undoes the change, or removes its annotation";
  return "";
}

}  // namespace

std::vector<PodFacts> pods_lacking(std::vector<PodFacts> pods, const std::string& image) {
  std::erase_if(pods,
                [&image](const PodFacts& pod) { return pod.old_image.empty() == image.empty(); });
  return pods;
}

std::vector<PodFacts> next_pods(const std::vector<PodFacts>& pods, const std::string& image) {
  std::vector<PodFacts> out = pods_lacking(pods, image);
  if (image.empty() && !std::ranges::all_of(out, &PodFacts::ready))
    std::erase_if(out, [](const PodFacts& pod) { return pod.ready; });
  else if (!out.empty())
    out.resize(1);
  return out;
}

// A strategic merge finds the container by its name. The uid protects a successor of the same name.
CurlRequest image_request(const KubernetesApi& api, const PodsPlan& plan, const PodFacts& pod,
                          const std::string& image) {
  const std::string container = string_member(pod.spec, "name");
  json patch;
  patch["metadata"]["uid"] = pod.uid;
  patch["metadata"]["annotations"][kOldImagePrefix + container] =
      image.empty() ? json() : json(string_member(pod.spec, "image"));
  patch["spec"]["containers"].push_back(
      json{{"name", container}, {"image", image.empty() ? pod.old_image : image}});
  CurlRequest out =
      api.prepared("PATCH", "/api/v1/namespaces/" + plan.name_space + "/pods/" + pod.name, patch);
  out.content_type = "application/strategic-merge-patch+json";
  return out;
}

std::string undo_images(const KubernetesApi& api, const PodsPlan& plan,
                        const std::vector<PodFacts>& pods) {
  return joined(pods_lacking(pods, ""), "; ", [&](const PodFacts& pod) {
    std::vector<std::string> words = api.kubectl();
    words.insert(words.end(), {"--namespace=" + plan.name_space, "set", "image", "pod/" + pod.name,
                               string_member(pod.spec, "name") + "=" + pod.old_image});
    return joined(words, " ", shell_word);
  });
}

Status check_images(const KubernetesApi& api, const experiment::PartPlan& part,
                    const std::vector<PodFacts>& pods) {
  const PodsPlan& plan = *pods_of(part);
  if (const std::string undo = undo_images(api, plan, pods); !undo.empty())
    return Error{
        ErrorKind::Preflight,
        "it has the upgrade of another run: if that run has ended, undo it with `" + undo + "`"};
  const std::string& image = part.needs.image;
  if (image.empty()) return {};
  for (const PodFacts& pod : pods) {
    if (const std::string why = why_no_image(api, plan, pod, image); !why.empty())
      return Error{ErrorKind::Preflight, "pod " + pod.name + " cannot get " + image + ": " + why};
  }
  return {};
}

Status check_pulled(const std::vector<PodFacts>& pods) {
  for (const PodFacts& pod : pods_lacking(pods, "")) {
    for (const char* reason :
         {"ErrImagePull", "ImagePullBackOff", "ErrImageNeverPull", "InvalidImageName"}) {
      if (pod.waiting != reason) continue;
      return Error{ErrorKind::Preflight, "pod " + pod.name + " cannot get the image " +
                                             string_member(pod.spec, "image") + " (" + reason +
                                             "): check its name, and the node's access to it"};
    }
  }
  return {};
}

}  // namespace roulette::chaos::targets::kubernetes
