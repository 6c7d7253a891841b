// The libraries' headers that most sources read, precompiled for the sanitizer builds and for
// clang-tidy. The release build does not use it, so every source still includes what it needs.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <chrono>
#include <deque>
#include <filesystem>
#include <fstream>
#include <functional>
#include <future>
#include <iostream>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <random>
#include <set>
#include <span>
#include <sstream>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include <nlohmann/json.hpp>

// Never called. The templates that they use are instantiated here, and not again in each source.
namespace precompiled {

template <class Json>
std::string use_json(const std::string& text, std::istream& in) {
  Json json = Json::parse(text, nullptr, false);
  json["a"] = {text, 1, true, 1.0, std::int64_t{1}, std::uint64_t{1}, std::vector{text}};
  json[text].push_back(Json::parse(in, nullptr, false));
  json.update(Json::parse(std::string_view(text)));
  for (const auto& [key, value] : std::as_const(json).items()) json[key] = value == json.at(key);
  json.erase(json.value("a", text));
  return json.dump() + json.template get<std::string>();
}

inline void use_containers(const std::string& text, std::istream& in) {
  std::map<std::string, std::string> map{{text, use_json<nlohmann::json>(text, in)}};
  map[text] = text + "a" + use_json<nlohmann::ordered_json>(text, in);
  std::set<std::string> set{text};
  set.insert(text);
  std::vector<std::string> list(set.begin(), set.end());
  list.push_back(text);
  list.push_back(text + text);
}

}  // namespace precompiled
