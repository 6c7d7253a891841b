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

// Never called. The templates that they use are instantiated here, and not again in each source.
namespace precompiled {

inline void use_containers(const std::string& text) {
  std::map<std::string, std::string> map{{text, text}};
  map[text] = text + "a" + text;
  std::set<std::string> set{text};
  set.insert(text);
  std::vector<std::string> list(set.begin(), set.end());
  list.push_back(text);
  list.push_back(text + text);
}

}  // namespace precompiled
