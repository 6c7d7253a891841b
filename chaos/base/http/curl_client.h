// HTTP and HTTPS requests to programs that are not ours, through libcurl.
//
// Invariant: one call sends at most one request, to the URL as written, and gets the final response
// to that request (1xx responses are skipped). No redirect is followed, and no proxy variable or
// .netrc is read; a run's `via` applies (carried_route.h). Each callback runs exactly once, from
// the loop, never inside call(). An error names neither the URL nor a header value. The daemons do
// not link this library.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "chaos/base/request/tls_files.h"
#include "common/base/result.h"
#include "common/base/time.h"
#include "common/runtime/http_message.h"

namespace roulette::runtime {
class EventLoop;
}

namespace roulette::chaos::inline base {

inline constexpr std::size_t kMaxCurlCalls = 2048;  // in flight, for each client
inline constexpr std::size_t kMaxCurlResponseBytes = 16 * 1024 * 1024;
inline constexpr std::size_t kMaxCurlHeldBytes = 64 * 1024 * 1024;  // of a client's open responses
inline constexpr std::size_t kMaxCurlJsonValues = 1'000'000;        // in one response

struct CurlRequest {
  std::string method = "GET";
  std::string url = {};  // http:// or https://
  runtime::HttpFields headers = {};
  std::string body = {};
  std::string content_type = "application/json";  // sent when the body is not empty
  TlsFiles tls = {};
  Duration timeout = seconds(10);  // from the call to the last byte of the response
  std::size_t max_response_bytes = kMaxCurlResponseBytes;
  bool own_connection = false;   // opened for this request and closed after it
  std::string unix_socket = {};  // connect to this path, whatever host the URL names
  bool http2 = false;            // https://: if the server offers it. http://: without asking
  // Gets the body as it arrives, in place of the response. It must not use or destroy the client.
  std::function<void(std::string_view)> on_body = {};
  bool is_direct = false;  // its server is no part of the system under test: see carried_route.h
};

class CurlClient {
 public:
  explicit CurlClient(runtime::EventLoop& loop);
  ~CurlClient();  // calls in flight end without a callback
  CurlClient(const CurlClient&) = delete;
  CurlClient& operator=(const CurlClient&) = delete;

  // Any final HTTP status is a response. Errors are ErrorKind::Network. A callback may destroy the
  // client.
  using Callback = std::function<void(Result<runtime::HttpResponse>)>;
  void call(CurlRequest request, Callback done);
  // The same, but runs the loop until the response or the timeout. Not from a handler of the loop.
  [[nodiscard]] Result<runtime::HttpResponse> call_and_wait(CurlRequest request);

  // Why the client first dropped a response that was beyond a limit; empty if it never did.
  [[nodiscard]] const std::string& dropped() const;

  // No byte of the request left. After any other error the server may have acted on it.
  [[nodiscard]] static bool not_sent(const Error& error);

 private:
  struct State;
  std::shared_ptr<State> state_;
};

// One request on a loop and a connection of its own. Blocks; any thread.
[[nodiscard]] Result<runtime::HttpResponse> curl_fetch(CurlRequest request);

}  // namespace roulette::chaos::inline base
