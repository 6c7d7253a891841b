// See engine_api.h.
#include "chaos/targets/compose/engine_api.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <tuple>

#include <unistd.h>

#include "chaos/base/http/curl_client.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/base/text/secret_text.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr std::size_t kQuotedLogLines = 5;
constexpr int kHttpNotFound = 404;

Error engine_refusal(const std::string& what, const runtime::HttpResponse& response) {
  const std::string message = string_member(json::parse(response.body, nullptr, false), "message");
  return {ErrorKind::Preflight, "the engine answers " + what + " with HTTP " +
                                    std::to_string(response.status) + ": " +
                                    quoted_output(message.empty() ? response.body : message, 1)};
}

}  // namespace

// A container with a terminal sends no frames.
Result<runtime::HttpResponse> EngineApi::send(const char* method, const std::string& path,
                                              const json& body, Duration limit) const {
  const std::string silent = "no container engine answers at " + socket_ + ": ";
  // libcurl does not say why it cannot connect.
  if (::access(socket_.c_str(), W_OK) != 0)
    return Error{ErrorKind::Preflight,
                 silent + std::generic_category().message(errno) +
                     "; start it, get access to its socket, or set `compose.engine`"};
  Result<runtime::HttpResponse> response = curl_fetch({.method = method,
                                                       .url = "http://localhost" + path,
                                                       .body = body.is_null() ? "" : body.dump(),
                                                       .timeout = limit,
                                                       .unix_socket = socket_});
  if (!response) return Error{ErrorKind::Preflight, silent + response.error().message};
  return response;
}

Result<json> EngineApi::ask(const char* method, const std::string& path, const json& body) const {
  const Result<runtime::HttpResponse> response = send(method, path, body);
  if (!response) return response.error();
  if (response->status / 100 != 2)
    return engine_refusal(method + (" " + path.substr(0, path.find('?'))), *response);
  json answer = json::parse(response->body, nullptr, false);
  return answer.is_discarded() ? json() : answer;
}

// The labels are compared again, because what is listed may be removed.
Result<json> EngineApi::list_of_project(const std::string& path, const std::string& project) const {
  // {"label":["LABEL=PROJECT"]}; a project's name needs no escape.
  const Result<json> listed = ask("GET", path + "?all=1&filters=%7B%22label%22%3A%5B%22" +
                                             kProjectLabel + "%3D" + project + "%22%5D%7D");
  if (!listed) return listed;
  json out = json::array();
  for (const json& one : listed->is_object() ? member_or_null(*listed, "Volumes") : *listed) {
    if (string_member(member_or_null(one, "Labels"), kProjectLabel) == project) out.push_back(one);
  }
  return out;
}

Result<EngineFacts> EngineApi::facts() const {
  const Result<json> version = ask("GET", "/version");
  const Result<json> info = version ? ask("GET", "/info") : version;
  if (!info) return info.error();
  EngineFacts out;
  out.machine = string_member(*info, "Name");
  for (const json& component : member_or_null(*version, "Components"))
    out.is_podman = out.is_podman || string_member(component, "Name") == "Podman Engine";
  for (const json& option : member_or_null(*info, "SecurityOptions"))
    out.is_rootless = out.is_rootless || option == json("name=rootless");
  out.version =
      (out.is_podman ? "Podman " : "Docker ") + quoted_line(string_member(*version, "Version"));
  return out;
}

Result<ContainerFacts> EngineApi::container(const std::string& id) const {
  const Result<json> inspected = ask("GET", "/containers/" + id + "/json");
  return inspected ? read_container_facts(*inspected) : inspected.error();
}

Result<json> EngineApi::volume(const std::string& name) const {
  const Result<runtime::HttpResponse> response = send("GET", "/volumes/" + name);
  if (!response) return response.error();
  if (response->status == kHttpNotFound) return json();
  if (response->status / 100 != 2) return engine_refusal("for the volume " + name, *response);
  return json::parse(response->body, nullptr, false);
}

Result<std::string> EngineApi::image_id(const std::string& image) const {
  const Result<json> inspected = ask("GET", "/images/" + image + "/json");
  if (!inspected) return inspected.error();
  return string_member(*inspected, "Id");
}

Result<Containers> EngineApi::containers(const std::string& project) const {
  const Result<json> listed = list_of_project("/containers/json", project);
  if (!listed) return listed.error();
  if (listed->size() > kMostProjectContainers)
    return Error{ErrorKind::Preflight, "project " + project + " has more than " +
                                           counted(kMostProjectContainers, "container")};
  Containers out;
  for (const json& one : *listed) {
    const auto response = send("GET", "/containers/" + string_member(one, "Id") + "/json");
    if (!response) return response.error();
    if (response->status == kHttpNotFound) continue;  // removed since
    if (response->status / 100 != 2) return engine_refusal("for a container", *response);
    Result<ContainerFacts> read = read_container_facts(json::parse(response->body, nullptr, false));
    if (!read) return read.error();
    if (!read->is_one_off) out.push_back(std::move(read).value());
  }
  std::ranges::sort(out, {},
                    [](const ContainerFacts& one) { return std::tie(one.service, one.number); });
  return out;
}

Status EngineApi::check_health(const ContainerFacts& container) const {
  const Result<json> made =
      ask("POST", "/containers/" + container.id + "/exec",
          {{"Cmd", container.health_check}, {"AttachStdout", true}, {"AttachStderr", true}});
  if (!made) return made.error();
  const std::string path = "/exec/" + string_member(*made, "Id");
  const Result<runtime::HttpResponse> output =
      send("POST", path + "/start", {{"Detach", false}, {"Tty", false}}, container.health_limit);
  const Result<json> ended = output ? ask("GET", path + "/json") : output.error();
  const std::string failed = "the health check of " + container.name + " fails";
  if (!ended) return ended.error().with_context(failed);
  if (output->status / 100 == 2 && member_or_null(*ended, "Running") == false &&
      member_or_null(*ended, "ExitCode") == 0)
    return {};
  const std::string said = quoted_output(without_stream_frames(output->body), 1);
  return Error{ErrorKind::Preflight, failed + (said.empty() ? "" : ": " + said)};
}

std::string EngineApi::log_end(const ContainerFacts& container) const {
  const auto log = send("GET", "/containers/" + container.id + "/logs?stdout=1&stderr=1&tail=" +
                                   std::to_string(kQuotedLogLines));
  if (!log || log->status / 100 != 2) return "";
  const std::string said = quoted_output(without_stream_frames(log->body), kQuotedLogLines);
  return said.empty() ? "" : "its log ends: " + said;
}

}  // namespace roulette::chaos::targets::compose
