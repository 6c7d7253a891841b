// A stand-in for a container engine or a Kubernetes API server.
#pragma once

#include <functional>
#include <string>
#include <thread>
#include <vector>

#include <sys/socket.h>
#include <sys/un.h>
#include <catch2/catch.hpp>

#include "common/json/json.h"
#include "common/runtime/descriptor.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::test {

// On a Unix socket. Each response has the status 200, and 404 if it is null. A string is sent
// as plain text.
class JsonServer {
 public:
  explicit JsonServer(std::function<json(const std::string& request)> answer)
      : answer_(std::move(answer)) {
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    path().copy(static_cast<char*>(at.sun_path), sizeof at.sun_path - 1);
    REQUIRE(::bind(listener_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0);
    REQUIRE(::listen(listener_.get(), 1) == 0);
    thread_ = std::jthread([this] {
      while (const runtime::Descriptor client{::accept4(listener_.get(), {}, {}, SOCK_CLOEXEC)})
        serve(client.get());
    });
  }
  ~JsonServer() { ::shutdown(listener_.get(), SHUT_RDWR); }
  JsonServer(const JsonServer&) = delete;
  JsonServer& operator=(const JsonServer&) = delete;

  [[nodiscard]] std::string path() const { return folder_ / "socket"; }
  // Ends the server. "POST /path" of each request that was not a GET.
  [[nodiscard]] std::vector<std::string> changes() {
    ::shutdown(listener_.get(), SHUT_RDWR);
    thread_.join();
    return changes_;
  }

 private:
  void serve(int client) {
    std::string head;
    char c = 0;
    while (!head.ends_with("\r\n\r\n") && ::recv(client, &c, 1, 0) == 1) head += c;
    const std::string request = head.substr(0, head.find(" HTTP/"));
    if (!request.starts_with("GET")) changes_.push_back(request);
    const json body = answer_(request);
    const std::string text = body.is_string() ? body.text() : body.dump();
    const std::string response =
        std::string("HTTP/1.1 ") + (body.is_null() ? "404" : "200") +
        " X\r\nConnection: close\r\nContent-Length: " + std::to_string(text.size()) + "\r\n\r\n" +
        text;
    static_cast<void>(::send(client, response.data(), response.size(), MSG_NOSIGNAL));
    while (::recv(client, &c, 1, 0) == 1) continue;  // the body of the request
  }

  runtime::test::TemporaryFolder folder_;
  std::function<json(const std::string&)> answer_;
  runtime::Descriptor listener_{::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  std::vector<std::string> changes_;
  std::jthread thread_;
};

}  // namespace roulette::chaos::test
