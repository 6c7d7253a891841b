// See container_names.h.
#include "chaos/discover/container_names.h"

#include <cerrno>
#include <cstring>
#include <string_view>

#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

#include <nlohmann/json.hpp>

namespace roulette::chaos {
namespace {

using nlohmann::json;

constexpr std::size_t kMaxAnswer = 8 << 20;
constexpr int kPatienceS = 10;
// HTTP/1.0: the answer ends with the connection, in one piece.
constexpr std::string_view kQuestion = "GET /containers/json HTTP/1.0\r\nHost: localhost\r\n\r\n";

Result<std::string> ask(const std::string& socket) {
  const auto failed = [&] {
    return Error{ErrorKind::Preflight, socket + ": " + ::strerror(errno)};
  };
  sockaddr_un at{};
  at.sun_family = AF_UNIX;
  if (socket.size() >= sizeof at.sun_path)
    return Error{ErrorKind::Usage, socket + ": longer than a socket's path may be"};
  socket.copy(static_cast<char*>(at.sun_path), socket.size());
  const int engine = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (engine < 0) return failed();
  const timeval patience{kPatienceS, 0};
  ::setsockopt(engine, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  std::string out, block(64 << 10, '\0');
  ssize_t got = -1;
  if (::connect(engine, reinterpret_cast<const sockaddr*>(&at), sizeof at) == 0 &&
      ::send(engine, kQuestion.data(), kQuestion.size(), MSG_NOSIGNAL) ==
          static_cast<ssize_t>(kQuestion.size())) {
    while (out.size() < kMaxAnswer && (got = ::recv(engine, block.data(), block.size(), 0)) > 0)
      out.append(block, 0, static_cast<std::size_t>(got));
  }
  const Error error = failed();
  ::close(engine);
  if (got < 0) return error;
  return out;
}

}  // namespace

Result<std::map<std::string, std::string>> container_names(const std::string& socket) {
  const Result<std::string> answer = ask(socket);
  if (!answer) return answer.error();
  const std::size_t body = answer->find("\r\n\r\n");
  const json found =
      json::parse(body == std::string::npos ? "" : answer->substr(body + 4), nullptr, false);
  if (!found.is_array())
    return Error{ErrorKind::Preflight,
                 socket + " does not list containers: " + answer->substr(0, answer->find('\r'))};
  std::map<std::string, std::string> out;
  for (const json& one : found) {
    if (!one.is_object()) continue;
    const json names = one.value("Names", json::array());
    const std::string id = one.value("Id", "");
    std::string name = names.empty() || !names[0].is_string() ? id : names[0].get<std::string>();
    if (name.starts_with('/')) name.erase(0, 1);
    if (!id.empty()) out[id] = name;
  }
  return out;
}

}  // namespace roulette::chaos
