// The fault that a rule of an experiment injects: its kind (fault_kind.h) and its parameters.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace roulette::chaos {

class FaultKind;
using FaultParameters = std::map<std::string, std::uint32_t>;

class Fault {
 public:
  // `name` must be in the table.
  explicit Fault(std::string_view name = "SIGKILL");
  const FaultKind* operator->() const { return kind_; }
  // "SIGKILL"; with parameters, "NAME key=value".
  [[nodiscard]] std::string text() const;

  FaultParameters parameters;

 private:
  const FaultKind* kind_;
};

}  // namespace roulette::chaos
