// A gRPC client for one server, over one HTTP/2 connection on the process's own loop.
//
// Invariant: a call is sent at most once; each callback is called exactly once (on_message once a
// message), from the loop, never from inside the call. It starts no thread, resolves no name, and
// asks for no compression. Messages are bytes here: whoever calls encodes them. libgrpc++ is not
// used because it brings threads of its own, and every daemon is one loop.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/base/time.h"
#include "common/runtime/limits.h"

namespace roulette::runtime {

class EventLoop;
class TlsClientContext;

// Ends the call when destroyed, without another callback.
class GrpcStream {
 public:
  struct State;
  explicit GrpcStream(std::shared_ptr<State> state) : state_(std::move(state)) {}
  ~GrpcStream();
  GrpcStream(const GrpcStream&) = delete;
  GrpcStream& operator=(const GrpcStream&) = delete;

 private:
  std::shared_ptr<State> state_;
};

class GrpcClient {
 public:
  struct Options {
    std::string address = "127.0.0.1";  // numeric IPv4
    std::uint16_t port = 0;
    std::string host = {};  // as the server's certificate names it; empty: the address
    std::shared_ptr<const TlsClientContext> tls = {};       // null: plain
    std::size_t message_bytes = kMaxHttpResponseBodyBytes;  // of the server's
  };

  GrpcClient(EventLoop& loop, Options options);
  ~GrpcClient();  // outstanding calls end without callback
  GrpcClient(const GrpcClient&) = delete;
  GrpcClient& operator=(const GrpcClient&) = delete;

  // `method`: "/package.Service/Method". The server's own refusals are ErrorKind::Refused with its
  // words and the status' name; all else is ErrorKind::Network, with `not_sent` and `cause`.
  using Callback = std::function<void(Result<std::string> message)>;
  void call(const std::string& method, const std::string& message, Duration deadline,
            Callback done);

  // One message there, any number back. `deadline` counts until the first one only.
  struct StreamCallbacks {
    std::function<void(std::string message)> on_message;
    std::function<void(const Status& end)> on_end;
  };
  [[nodiscard]] std::unique_ptr<GrpcStream> stream(const std::string& method,
                                                   const std::string& message, Duration deadline,
                                                   StreamCallbacks callbacks);

 private:
  friend class GrpcStream;
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace roulette::runtime
