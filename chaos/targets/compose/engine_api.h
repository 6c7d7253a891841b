// The Docker Engine API on a Unix socket. Podman serves it too.
//
// Invariant: every call blocks, has a time limit, and may be made on any thread.
#pragma once

#include <string>
#include <utility>

#include "chaos/targets/compose/container_facts.h"
#include "chaos/targets/compose/limits.h"
#include "chaos/targets/system/process/restarter.h"
#include "common/runtime/http_message.h"

namespace roulette::chaos::targets::compose {

struct EngineFacts {
  bool is_podman = false, is_rootless = false;
  std::string version;  // "Podman 4.3.1"
  std::string machine;  // its host name
};

class EngineApi {
 public:
  explicit EngineApi(std::string socket) : socket_(std::move(socket)) {}
  [[nodiscard]] const std::string& socket() const { return socket_; }

  // The response, whatever its status.
  [[nodiscard]] Result<runtime::HttpResponse> send(const char* method, const std::string& path,
                                                   const json& body = {},
                                                   Duration limit = kEngineCallLimit) const;
  // The body of a 2xx response; null if it is not JSON.
  [[nodiscard]] Result<json> ask(const char* method, const std::string& path,
                                 const json& body = {}) const;
  // What `GET path` lists with the label of this Compose project.
  [[nodiscard]] Result<json> list_of_project(const std::string& path,
                                             const std::string& project) const;

  [[nodiscard]] Result<EngineFacts> facts() const;
  [[nodiscard]] Result<ContainerFacts> container(const std::string& id) const;
  // The response to GET /volumes/NAME; null if there is no such volume.
  [[nodiscard]] Result<json> volume(const std::string& name) const;
  // Of an image that it has. Nothing is pulled.
  [[nodiscard]] Result<std::string> image_id(const std::string& image) const;
  // Also those that have ended, but none of `compose run`. By service and number.
  [[nodiscard]] Result<Containers> containers(const std::string& project) const;
  // Runs the container's health check now. Its schedule may be slow, and Podman has none without
  // systemd.
  [[nodiscard]] Status check_health(const ContainerFacts& container) const;
  // "its log ends: ...", without secrets; empty if it has none.
  [[nodiscard]] std::string log_end(const ContainerFacts& container) const;

 private:
  std::string socket_;
};

using targets::without_stream_frames;

}  // namespace roulette::chaos::targets::compose
