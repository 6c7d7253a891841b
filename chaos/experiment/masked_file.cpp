// See masked_file.h.
#include "chaos/experiment/masked_file.h"

#include <algorithm>
#include <filesystem>
#include <functional>
#include <initializer_list>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/base/request/request_template.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/secret_text.h"
#include "chaos/base/text/shell_word.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/document_text.h"
#include "chaos/experiment/yaml_input.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/strings.h"
#include "common/crypto/hash.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

bool is_key_of(const std::string& key, std::initializer_list<std::string_view> keys) {
  return std::ranges::find(keys, key) != keys.end();
}

std::string leaf_text(const json& value) {
  return value.is_string() ? value.text() : value.dump();
}

// With `literal` applied to each text between the placeholders.
std::string around_placeholders(std::string_view text,
                                const std::function<std::string(std::string_view)>& literal) {
  std::string out;
  for (std::size_t end = 0; (end = text.find('}', end)) != std::string_view::npos;) {
    const std::size_t begin = std::min(text.rfind('{', end), end);
    const std::string_view found = text.substr(begin, ++end - begin);
    const bool is_name = found.size() > 2 && is_word_of(found.substr(1, found.size() - 2), "_|");
    if (!is_name && !secret_placeholder(found)) continue;
    out += literal(text.substr(0, begin)).append(found);
    text.remove_prefix(std::exchange(end, 0));
  }
  return out + literal(text);
}

class FileMasker {
 public:
  explicit FileMasker(std::string (*mask)(std::string_view)) : mask_(mask) {}

  json document(json out) {
    json variables = out.value("configuration", json());
    out.erase("configuration");
    section(out);
    if (!variables.is_object()) return out;
    for (json& value : variables) {
      if (!readable_.contains(leaf_text(value))) value = mask_(leaf_text(value));
    }
    out["configuration"] = variables;
    return out;
  }

 private:
  // `named`: the keys of `node` are the user's names, such as those of parts.
  void section(json& node, bool named = false) {
    if (node.is_array()) {
      for (json& item : node) section(item);
    } else if (!node.is_object()) {
      readable_.insert(leaf_text(node));
    } else {
      const bool is_request = node.contains("url") || node.contains("urls");
      for (const auto& [key, unused] : node.items())
        member(named ? "" : key, node[key], is_request);
    }
  }

  // A `body` outside a request is a test of a response, which says what the outcomes mean.
  void member(const std::string& key, json& value, bool of_request) {
    if (is_key_of(key, {"command", "start", "check", "undo"}) && value.is_array())
      return command(value);
    if (is_key_of(key, {"url", "urls", "http", "rpc", "prometheus"})) return urls(value);
    if (key == "body" && of_request) return body(value);
    if (key != "headers")
      return section(value, is_key_of(key, {"parts", "taps", "procedures", "hosts", "sites", "save",
                                            "names", "probes", "points", "blast_radius"}));
    for (json& header : value) {
      if (header.is_string()) body(header);  // any other names a file or a variable
    }
  }

  void command(json& words) const {
    if (words.size() < 2) return;
    std::vector<std::string> arguments;
    for (std::size_t i = 1; i < words.size(); ++i)
      arguments.push_back(shell_word(leaf_text(words.at(i))));
    words = std::vector{leaf_text(words.at(0)), mask_(joined(arguments, " "))};
  }

  void body(json& value) const {
    if (value.is_structured()) {
      for (json& inner : value) body(inner);
    } else if (value.is_string() || value.is_number()) {
      value = around_placeholders(leaf_text(value), [this](auto text) { return literal(text); });
    }
  }

  void urls(json& value) const {
    if (value.is_array()) {
      for (json& inner : value) urls(inner);
    } else if (value.is_string()) {
      value = url(value.text());
    }
  }

  // Whether a placeholder is in the path or in the query decides whether a step can be repeated.
  [[nodiscard]] std::string url(std::string_view text) const {
    std::string out;
    if (const std::size_t scheme = text.find("://"); scheme < text.find_first_of("/?{")) {
      const std::size_t end = std::min(text.find_first_of("/?#", scheme + 3), text.size());
      const std::size_t host = std::min(text.rfind('@', end), end);
      out = host == end ? std::string(text.substr(0, end))
                        : std::string(text.substr(0, scheme + 3)) +
                              literal(text.substr(scheme + 3, host - scheme - 3)) +
                              std::string(text.substr(host, end - host));
      text.remove_prefix(end);
    }
    const auto inside_slashes = [this](std::string_view part) {
      const std::size_t begin = std::min(part.find_first_not_of('/'), part.size());
      const std::size_t end = std::max(part.find_last_not_of('/') + 1, begin);
      return std::string(part.substr(0, begin)) + literal(part.substr(begin, end - begin)) +
             std::string(part.substr(end));
    };
    const std::size_t query = text.find('?');
    out += around_placeholders(text.substr(0, query), inside_slashes);
    if (query == std::string_view::npos) return out;
    return out + "?" + around_placeholders(text.substr(query + 1), inside_slashes);
  }

  [[nodiscard]] std::string literal(std::string_view text) const {
    return text.empty() ? "" : mask_(text);
  }

  std::string (*mask_)(std::string_view);
  std::set<std::string> readable_;  // a variable with one of these values reveals nothing more
};

json tree_of_file(const std::string& text) {
  json tree;
  return parse_yaml(text, "", tree) && tree.is_object() ? tree : json::object();
}

// The description of a reproduction may quote a finding, with its masks.
std::string values_text(json tree) {
  tree.erase("description");
  return tree.dump();
}

// It may also cut a value, so the caller compares the trees.
std::string cut_at_comments(const std::string& text) {
  std::string out;
  for (std::string line : split_at(text, '\n')) {
    if (const std::size_t comment = line.find('#'); comment != std::string::npos)
      line.erase(line.substr(0, comment).find_last_not_of(" \t") + 1);
    out += line + "\n";
  }
  return text.find('#') == std::string::npos ? text : out;
}

}  // namespace

std::string masked_file(const std::string& text) {
  const json tree = FileMasker(lasting_mask).document(tree_of_file(text));
  if (std::string lines = cut_at_comments(text); tree_of_file(lines) == tree) return lines;
  // The Python verifier reads a cluster's file, and that of an exploration's run, best as JSON.
  const bool is_json =
      text.starts_with('{') || !tree.contains(json::json_pointer("/extensions/0/system"));
  if (is_json) return json_document(tree);
  const std::string digest = lasting_mask(to_hex(crypto::sha256(as_bytes(text))));
  return "# Masked. The original has the SHA-256 " + digest + "\n" + yaml_document(tree);
}

Result<std::string> read_experiment_file(const std::string& path) {
  Result<std::string> text = read_input_file(path);
  const std::string values = text ? values_text(tree_of_file(*text)) : "";
  if (with_masks_cut(values) == values) return text;
  Result<std::string> original =
      read_input_file(std::filesystem::path(path).parent_path() / kOriginalFile);
  const auto blank = [](std::string_view /*value*/) { return std::string(kHidden); };
  if (original &&
      with_masks_cut(values) == values_text(FileMasker(blank).document(tree_of_file(*original))))
    return original;
  return Error{ErrorKind::Usage,
               path +
                   " has masks (***) in place of arguments and parts of requests, so it cannot "
                   "be run: copy or edit " +
                   kOriginalFile + " of the run's folder instead"};
}

}  // namespace roulette::chaos::experiment
