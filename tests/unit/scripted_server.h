// A loopback server for tests of HTTP clients, whose responses are bytes that the test writes.
//
// Invariant: it serves one connection at a time, and keeps every request that it has read.
#pragma once

#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include <arpa/inet.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/base/assert.h"

namespace roulette::runtime::test {

class ScriptedServer {
 public:
  struct Reply {
    std::string bytes = {};
    bool close = false;
  };
  using Script = std::function<Reply(std::size_t request_number)>;  // from 0

  explicit ScriptedServer(Script script) : script_(std::move(script)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    socklen_t size = sizeof address;
    auto* const generic = reinterpret_cast<sockaddr*>(&address);
    ROULETTE_ASSERT(::bind(listener_, generic, size) == 0 && ::listen(listener_, 16) == 0 &&
                    ::getsockname(listener_, generic, &size) == 0);
    port_ = ntohs(address.sin_port);
    thread_ = std::thread([this] { serve(); });
  }
  ~ScriptedServer() {
    ::shutdown(listener_, SHUT_RDWR);
    {
      const std::lock_guard lock(mutex_);
      ::shutdown(connection_, SHUT_RDWR);
    }
    thread_.join();
    ::close(listener_);
  }

  static std::string response(int status, const std::string& body) {
    return "HTTP/1.1 " + std::to_string(status) +
           " X\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }

  [[nodiscard]] std::uint16_t port() const { return port_; }
  [[nodiscard]] std::string url() const { return "http://127.0.0.1:" + std::to_string(port_); }
  [[nodiscard]] std::vector<std::string> requests() const {
    const std::lock_guard lock(mutex_);
    return requests_;
  }
  // On the open connection.
  void send(const std::string& bytes) const {
    const std::lock_guard lock(mutex_);
    ::send(connection_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  }

 private:
  // Empty when the client has closed.
  static std::string read_request(int fd) {
    std::string text;
    for (char c = 0; !text.ends_with("\r\n\r\n"); text += c) {
      if (::recv(fd, &c, 1, 0) != 1) return "";
    }
    const std::string field = "Content-Length: ";
    const std::size_t at = text.find(field);
    std::string body(at == std::string::npos ? 0 : std::stoul(text.substr(at + field.size())), 0);
    if (!body.empty() && ::recv(fd, body.data(), body.size(), MSG_WAITALL) <= 0) return "";
    return text + body;
  }

  void serve() {
    for (int fd = 0; (fd = ::accept(listener_, nullptr, nullptr)) >= 0; ::close(fd)) {
      set_connection(fd);
      for (std::string request; !(request = read_request(fd)).empty();) {
        const Reply reply = script_(keep(request));
        send(reply.bytes);
        if (reply.close) break;
      }
      set_connection(-1);
    }
  }
  void set_connection(int fd) {
    const std::lock_guard lock(mutex_);
    connection_ = fd;
  }
  std::size_t keep(const std::string& request) {
    const std::lock_guard lock(mutex_);
    requests_.push_back(request);
    return requests_.size() - 1;
  }

  Script script_;
  int listener_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0), connection_ = -1;
  std::uint16_t port_ = 0;
  mutable std::mutex mutex_;
  std::vector<std::string> requests_;
  std::thread thread_;
};

}  // namespace roulette::runtime::test
