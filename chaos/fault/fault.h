// The fault that a rule of an experiment injects: its kind (fault_kind.h) and its parameters.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace roulette::chaos::fault {

class FaultKind;
using FaultParameters = std::map<std::string, std::uint32_t>;

class Fault {
 public:
  // `name` must be in the table.
  explicit Fault(std::string_view name = "SIGKILL");
  const FaultKind* operator->() const { return kind_; }
  // "SIGKILL"; with parameters, "NAME key=value".
  [[nodiscard]] std::string text() const;
  // The values of its parameters in milliseconds.
  [[nodiscard]] std::vector<std::uint32_t> durations_ms() const;

  FaultParameters parameters;
  // `from` of a network fault: processes, parts and "(client)". Empty: all but the victims.
  std::vector<std::string> peers;

 private:
  const FaultKind* kind_;
};

}  // namespace roulette::chaos::fault
