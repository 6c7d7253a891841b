// See foreign_cluster.h.
#include "chaos/cli/import/foreign_cluster.h"

#include <algorithm>

#include "chaos/base/text/words.h"
#include "chaos/cli/discover/system_draft.h"
#include "common/base/strings.h"

namespace roulette::chaos::cli {
std::string without_margins(const std::string& text) {
  const std::size_t begin = std::min(text.find_first_not_of(' '), text.size());
  return text.substr(begin, text.find_last_not_of(' ') + 1 - begin);
}

Result<std::string> pod_namespace(const std::string& given, const ImportCluster& cluster) {
  const std::string name = given.empty() ? cluster.name_space : given;
  if (name.empty()) return Error{ErrorKind::Usage, "it names no namespace: pass --namespace NAME"};
  if (const std::string why = namespace_defect(name); !why.empty())
    return Error{ErrorKind::Usage, why};
  return name;
}

Result<std::vector<std::string>> pod_targets(const std::vector<std::string>& pods,
                                             const PodLabels& labels) {
  if (!std::ranges::all_of(pods, can_be_kubernetes_name))
    return Error{ErrorKind::Usage, "a pod's name has only lower-case letters, digits, - and ."};
  if (!pods.empty()) return pods;
  if (labels.empty())
    return Error{ErrorKind::Usage, "it selects every pod of the namespace: add a label"};
  std::vector<std::string> terms;
  for (const auto& [key, value] : labels) {
    if (!is_word_of(key, "_.-/") || !is_word_of(value, "_.-"))
      return Error{ErrorKind::Usage, "a label's key and value are plain words, and not empty"};
    terms.push_back(key + "=" + value);
  }
  std::ranges::sort(terms);
  return std::vector{joined(terms, ",")};
}

Result<PodLabels> equality_labels(const std::string& selector) {
  PodLabels out;
  for (const std::string& term : split_at(selector, ',')) {
    const std::size_t equals = term.find('=');
    const std::string key = without_margins(term.substr(0, equals));
    if (equals == std::string::npos || key.find_first_of("!<> (") != std::string::npos)
      return Error{ErrorKind::Usage, "only KEY=VALUE can be imported, not != or a set"};
    const std::size_t value = equals + (term[equals + 1] == '=' ? 2 : 1);
    out.emplace_back(key, without_margins(term.substr(value)));
  }
  return out;
}

Status hit_share(std::uint32_t percent, const ImportCluster& cluster, ForeignKill& kill) {
  if (cluster.replicas == 0)
    return Error{ErrorKind::Usage,
                 "the number of pods that the selector matches is not known: pass --replicas N"};
  if (percent == 0 || percent * cluster.replicas % 100 != 0)
    return Error{ErrorKind::Usage, std::to_string(percent) + " % of " +
                                       counted(cluster.replicas, "pod") +
                                       " is not a whole number of victims: change the share"};
  kill.victims = percent * cluster.replicas / 100;
  kill.replicas = cluster.replicas;
  return {};
}

bool is_named_pod(const std::string& name) {
  return name.find_first_of("=/") == std::string::npos;
}

std::string pods_key(const std::string& name) {
  const bool selects = name.find('=') != std::string::npos;
  return (selects ? "selector: " : is_named_pod(name) ? "pod: " : "workload: ") + yaml_text(name);
}

}  // namespace roulette::chaos::cli
