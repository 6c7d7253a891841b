// YAML that a person gives to a command, read more strictly than parse_yaml() does.
//
// parse_yaml() also reads the experiment files inside released bundles, so it must keep accepting
// what it once accepted. New input is refused in addition for an unclosed quote, a tag on a list,
// map or key, an escaped NUL, and a `//` comment in a list. Both readers are in yaml_tree.cpp.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "chaos/experiment/yaml_tree.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

struct YamlDocument {
  json tree;
  LineMap lines;
  std::map<std::string, int> offsets;  // of keys in the file, by JSON pointer: the tree sorts them
};

// The whole text of a file or pipe, with UTF-16 decoded. ErrorKind::Usage for a folder, or for more
// than 1 MiB.
[[nodiscard]] Result<std::string> read_input_file(const std::string& path);

// Every document that is not empty.
[[nodiscard]] Result<std::vector<YamlDocument>> parse_yaml_documents(const std::string& text,
                                                                     const std::string& name);

// The only document.
[[nodiscard]] Result<YamlDocument> parse_yaml_input(const std::string& text,
                                                    const std::string& name);

}  // namespace roulette::chaos::experiment
