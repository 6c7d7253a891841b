// What the tool makes of pods, as far as no cluster is needed.
#include <csignal>

#include <catch2/catch.hpp>

#include "chaos/targets/kubernetes/back_off.h"
#include "chaos/targets/kubernetes/nodes/stop_signal.h"

namespace roulette::chaos::targets::kubernetes::pods_test {

TEST_CASE("only a probe that the container itself serves proves a pod's return") {
  const auto probe = [](const char* container) { return serving_probe(json::parse(container)); };
  CHECK(probe(R"({"readinessProbe": {"httpGet": {"port": 80}}})") == "httpGet");
  CHECK(probe(R"({"readinessProbe": {"tcpSocket": {}}, "startupProbe": {"exec": {}}})") == "exec");
  CHECK(probe(R"({"readinessProbe": {"tcpSocket": {}}, "livenessProbe": {"exec": {}}})").empty());
  CHECK(probe(R"({"readinessProbe": {"httpGet": {"host": "other"}}})").empty());
}

TEST_CASE("a stop signal is read as container runtimes write it") {
  for (const char* name : {"SIGINT", "int", "2"}) CHECK(stop_signal_number(name) == SIGINT);
  CHECK(stop_signal_number("SIGRTMIN+3") == SIGRTMIN + 3);
  for (const char* name : {"", "0", "SIG", "SIGNOPE", "99"}) CHECK_FALSE(stop_signal_number(name));

  const auto field = [](char key, const std::string& value) {
    return std::string{key, static_cast<char>(value.size())} + value;
  };
  const auto status = [&](const std::string& info) {
    return std::string(5, '\0') + field('\x0a', "an image") +
           field('\x12', field('\x0a', "info") + field('\x12', info));
  };
  const std::string body = status(R"({"imageSpec": {"config": {"StopSignal": "SIGQUIT"}}})");
  CHECK(stop_signal_in_status(body).value() == "SIGQUIT");
  CHECK(stop_signal_in_status(status(R"({"imageSpec": {}})")).value().empty());
  for (std::size_t size = 0; size < body.size(); ++size)
    CHECK_FALSE(stop_signal_in_status(body.substr(0, size)).ok());
}

TEST_CASE("a container is backed off only if it was restarted before, and stays down") {
  const auto restarts = GENERATE(0U, 1U);
  const auto back_after_s = GENERATE(2, 10);
  PodFacts pod;
  pod.uid = "a";
  pod.container_id = "old";
  pod.restarts = restarts;
  BackOffs back_offs;
  back_offs.note_kill(pod);
  record::OwnDelayLog stalls;
  std::size_t reported = back_offs.look({pod}, Instant{}, stalls).size();
  pod.ends["old"] = {};
  for (int s = 0; s <= back_after_s; ++s) {
    pod.container_id = s < back_after_s ? "" : "new";
    reported += back_offs.look({pod}, Instant{} + seconds(100 + s), stalls).size();
  }
  std::int64_t lost_us = 0;
  for (const record::OwnDelay& stall : stalls.take()) lost_us += stall.lost_us;
  const bool is_backed_off = restarts > 0 && back_after_s == 10;
  CHECK(reported == (is_backed_off ? 1U : 0U));
  CHECK(lost_us == (is_backed_off ? seconds(9).us : 0));
  CHECK_FALSE(back_offs.is_watching());
}

}  // namespace roulette::chaos::targets::kubernetes::pods_test
