// libcurl's multi interface on the event loop: see curl_client.h.
//
// libcurl's sockets are in an epoll set, which the loop watches as one descriptor.
#include "chaos/base/http/curl_client.h"

#include <algorithm>
#include <array>
#include <fstream>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include <curl/curl.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <unistd.h>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/signature/certificates.h"
#include "chaos/base/signature/containers.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/shallow_json.h"
#include "common/base/freed_by.h"
#include "common/base/strings.h"
#include "common/runtime/durable_file.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/limits.h"

namespace roulette::chaos::inline base {
namespace {

using runtime::HttpResponse;

constexpr std::size_t kMaxHeaderBytes = 256 * 1024;  // of a response, with its 1xx responses
constexpr std::size_t kEventsAtOnce = 256;
constexpr std::size_t kPemSearchBytes = 16 * 1024;
constexpr unsigned kReusesPlainHttp2 = 0x080500;  // libcurl 8.5.0

// What one client has of the responses that are still arriving.
struct Intake {
  std::size_t held_bytes = 0;
  std::string dropped;
};

struct Transfer {
  // False, which ends the transfer.
  bool drop(const std::string& why) {
    failure = why;
    if (intake->dropped.empty()) intake->dropped = why;
    std::string().swap(response.body);
    release();
    return false;
  }
  void release() { intake->held_bytes -= std::exchange(held_bytes, 0); }
  bool hold(std::size_t bytes) {
    held_bytes += bytes;
    intake->held_bytes += bytes;
    return intake->held_bytes <= kMaxCurlHeldBytes ||
           drop("the unfinished responses together exceed " + std::to_string(kMaxCurlHeldBytes) +
                " bytes");
  }

  Intake* intake = nullptr;
  std::size_t held_bytes = 0;
  CurlRequest request;
  CurlClient::Callback done;
  std::optional<runtime::Timer> deadline;
  std::array<char, CURL_ERROR_SIZE> curl_error{};
  std::string failure;  // why a callback below ended the transfer
  HttpResponse response;
  std::size_t header_bytes = 0;
  bool sent = false;  // at least one byte may have left
  bool header_complete = false;
  std::unique_ptr<curl_slist, FreedBy<curl_slist_free_all>> header_lines;
  std::unique_ptr<CURL, FreedBy<curl_easy_cleanup>> easy;  // last: it points to the above
};

Transfer& transfer_of(void* pointer) {
  return *static_cast<Transfer*>(pointer);
}

// libcurl sends a request again when a reused connection closes without a response, although the
// server may have acted on it. No option turns that off, but this runs before every attempt.
int allow_one_request(void* pointer, char*, char*, int, int) {
  Transfer& transfer = transfer_of(pointer);
  if (!std::exchange(transfer.sent, true)) return CURL_PREREQFUNC_OK;
  transfer.failure = "the connection closed without a response";
  return CURL_PREREQFUNC_ABORT;
}

std::size_t take_header(char* data, std::size_t, std::size_t size, void* pointer) {
  Transfer& transfer = transfer_of(pointer);
  transfer.header_bytes += size;
  if (transfer.header_bytes > kMaxHeaderBytes) {
    transfer.drop("the response header exceeds " + std::to_string(kMaxHeaderBytes) + " bytes");
    return 0;
  }
  if (!transfer.hold(size + sizeof(runtime::HttpFields::value_type))) return 0;
  std::string_view line(data, size);
  while (line.ends_with('\n') || line.ends_with('\r')) line.remove_suffix(1);
  if (line.empty()) {
    transfer.header_complete = true;
  } else if (line.starts_with("HTTP/")) {  // what came before was a 1xx response
    transfer.header_complete = false;
    transfer.response.headers.clear();
  } else if (const std::size_t colon = line.find(':'); colon != std::string_view::npos) {
    const std::string name = lower_case(line.substr(0, colon));
    transfer.response.headers.emplace_back(name, runtime::trimmed(line.substr(colon + 1)));
  }
  return size;
}

std::size_t take_body(char* data, std::size_t, std::size_t size, void* pointer) {
  Transfer& transfer = transfer_of(pointer);
  if (transfer.request.on_body) {
    transfer.request.on_body({data, size});
    return size;
  }
  const std::size_t limit = transfer.request.max_response_bytes;
  if (transfer.response.body.size() + size > limit) {
    transfer.drop("the response exceeds " + std::to_string(limit) + " bytes");
    return 0;
  }
  if (!transfer.hold(size)) return 0;
  transfer.response.body.append(data, size);
  return size;
}

// Sets options of one transfer and remembers whether libcurl refused any.
struct Options {
  CURL* easy;
  bool accepted = true;

  template <class Value>
  void set(CURLoption option, Value value) {
    accepted = curl_easy_setopt(easy, option, value) == CURLE_OK && accepted;
  }
};

void set_fixed_options(Options& options) {
  options.set(CURLOPT_PROTOCOLS_STR, "http,https");
  options.set(CURLOPT_PROXY, "");  // also overrides http_proxy and its relatives
  options.set(CURLOPT_NETRC, long{CURL_NETRC_IGNORED});
  options.set(CURLOPT_FOLLOWLOCATION, 0L);
  options.set(CURLOPT_PATH_AS_IS, 1L);
  options.set(CURLOPT_ACCEPT_ENCODING, "identity");  // and decodes what is compressed anyway
  options.set(CURLOPT_NOSIGNAL, 1L);                 // it sends with MSG_NOSIGNAL
  options.set(CURLOPT_QUICK_EXIT, 1L);               // a timeout does not wait for a name lookup
  options.set(CURLOPT_MAXAGE_CONN, static_cast<long>(runtime::kHttpClientIdle.us / 1'000'000));
}

// libcurl takes every file for PEM unless it is told otherwise.
bool is_der_file(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  if (file.peek() != signature::kDerSequence) return false;  // which is also the digit 0
  std::string text(kPemSearchBytes, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  return text.find("-----BEGIN ") == std::string::npos;
}

Result<std::string> certificates_of_file(const std::string& path) {
  const Result<Bytes> content =
      runtime::read_whole_file(path, signature::kMostCertificateFileBytes);
  return content ? signature::certificates_as_pem(*content) : content.error();
}

// A file without certificates goes to libcurl as it is, whose error names it.
void set_authorities(Options& options, const std::string& path) {
  options.set(CURLOPT_CAINFO, path.c_str());
  options.set(CURLOPT_CAPATH, static_cast<const char*>(nullptr));
  if (!is_der_file(path)) return;
  Result<std::string> pem = certificates_of_file(path);
  if (!pem) return;
  curl_blob blob{pem->data(), pem->size(), CURL_BLOB_COPY};
  options.set(CURLOPT_CAINFO_BLOB, &blob);
}

// libcurl knows only where Debian keeps the machine's authorities, and the archive runs anywhere.
void set_machine_authorities(Options& options) {
  const char* built_in = curl_version_info(CURLVERSION_NOW)->cainfo;
  if (built_in == nullptr || ::access(built_in, F_OK) == 0) return;
  for (const char* path :
       {"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/pki/tls/certs/ca-bundle.crt",
        "/etc/ssl/ca-bundle.pem", "/etc/ssl/cert.pem"}) {
    if (::access(path, R_OK) != 0) continue;
    options.set(CURLOPT_CAINFO, path);
    return;
  }
}

void set_tls(Options& options, const TlsFiles& tls) {
  options.set(CURLOPT_SSL_VERIFYPEER, 1L);
  options.set(CURLOPT_SSL_VERIFYHOST, 2L);
  options.set(CURLOPT_SSLVERSION, long{CURL_SSLVERSION_TLSv1_2});
  if (tls.ca.empty())
    set_machine_authorities(options);
  else
    set_authorities(options, tls.ca);
  if (tls.cert.empty()) return;
  options.set(CURLOPT_SSLCERT, tls.cert.c_str());
  options.set(CURLOPT_SSLKEY, (tls.key.empty() ? tls.cert : tls.key).c_str());
  if (is_der_file(tls.cert))
    options.set(CURLOPT_SSLCERTTYPE, certificates_of_file(tls.cert) ? "DER" : "P12");
  if (!tls.key.empty() && is_der_file(tls.key)) options.set(CURLOPT_SSLKEYTYPE, "DER");
  options.set(CURLOPT_KEYPASSWD, "");  // or OpenSSL prompts on the terminal
}

void set_headers(Options& options, Transfer& transfer) {
  const auto add = [&](const std::string& line) {
    curl_slist* const first = curl_slist_append(transfer.header_lines.get(), line.c_str());
    if (first == nullptr) options.accepted = false;
    if (!transfer.header_lines) transfer.header_lines.reset(first);
  };
  // "Name:" removes a header that libcurl would add; "Name;" sends an empty one.
  const CurlRequest& request = transfer.request;
  add("Expect:");
  add(request.body.empty() ? "Content-Type:" : "Content-Type: " + request.content_type);
  for (const auto& [name, value] : request.headers)
    add(runtime::trimmed(value).empty() ? name + ";" : name + ": " + value);
  options.set(CURLOPT_HTTPHEADER, transfer.header_lines.get());
}

long http_version(const CurlRequest& request) {
  if (!request.http2) return CURL_HTTP_VERSION_1_1;
  return lower_case(request.url.substr(0, 6)) == "https:" ? CURL_HTTP_VERSION_2TLS
                                                          : CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE;
}

// libcurl 7.88 fails when it reuses a connection that began as HTTP/2 without TLS.
bool needs_own_connection(const CurlRequest& request) {
  return request.own_connection ||
         (http_version(request) == CURL_HTTP_VERSION_2_PRIOR_KNOWLEDGE &&
          curl_version_info(CURLVERSION_NOW)->version_num < kReusesPlainHttp2);
}

std::optional<CarriedRoute> route_of(const CurlRequest& request) {
  if (request.is_direct || !request.unix_socket.empty()) return std::nullopt;
  return route_to_url(request.url);
}

void set_route(Options& options, const CarriedRoute& route) {
  options.set(CURLOPT_PROXY, route.proxy_url().c_str());
  options.set(CURLOPT_NOPROXY, "");  // overrides no_proxy
}

std::string route_failure(CURL* easy) {
  long code = 0;
  curl_easy_getinfo(easy, CURLINFO_PROXY_ERROR, &code);
  return socks_failure(code == CURLPX_REPLY_CONNECTION_REFUSED    ? SocksReply::Refused
                       : code == CURLPX_REPLY_HOST_UNREACHABLE    ? SocksReply::Unreachable
                       : code == CURLPX_REPLY_NETWORK_UNREACHABLE ? SocksReply::NoAddress
                                                                  : SocksReply::NotCarried);
}

void set_request(Options& options, Transfer& transfer) {
  const CurlRequest& request = transfer.request;
  options.set(CURLOPT_URL, request.url.c_str());
  options.set(CURLOPT_HTTP_VERSION, http_version(request));
  if (!request.unix_socket.empty())
    options.set(CURLOPT_UNIX_SOCKET_PATH, request.unix_socket.c_str());
  if (request.method == "HEAD") {
    options.set(CURLOPT_NOBODY, 1L);
  } else if (request.method != "GET" || !request.body.empty()) {
    options.set(CURLOPT_POSTFIELDSIZE_LARGE, static_cast<curl_off_t>(request.body.size()));
    options.set(CURLOPT_POSTFIELDS, request.body.data());
    options.set(CURLOPT_CUSTOMREQUEST, request.method.c_str());
  }
  options.set(CURLOPT_FRESH_CONNECT, long{needs_own_connection(request)});
  options.set(CURLOPT_FORBID_REUSE, long{needs_own_connection(request)});
  options.set(CURLOPT_ERRORBUFFER, transfer.curl_error.data());
  options.set(CURLOPT_PREREQFUNCTION, allow_one_request);
  options.set(CURLOPT_PREREQDATA, &transfer);
  options.set(CURLOPT_HEADERFUNCTION, take_header);
  options.set(CURLOPT_HEADERDATA, &transfer);
  options.set(CURLOPT_WRITEFUNCTION, take_body);
  options.set(CURLOPT_WRITEDATA, &transfer);
}

// libcurl checks none of these, and a line break would start another header or another request.
bool has_line_break(const CurlRequest& request) {
  const auto breaks = [](const std::string& text) {
    return text.find_first_of(std::string_view("\r\n\0", 3)) != std::string::npos;
  };
  return breaks(request.method) || breaks(request.url) || breaks(request.content_type) ||
         std::ranges::any_of(request.headers, [&](const auto& header) {
           return breaks(header.first) || breaks(header.second);
         });
}

std::string failure_of(const Transfer& transfer, CURLcode code) {
  if (!transfer.failure.empty()) return transfer.failure;
  if (code == CURLE_URL_MALFORMAT) return "the URL is not valid";
  if ((code == CURLE_COULDNT_CONNECT || code == CURLE_PROXY) && transfer.sent)  // a second attempt
    return "the connection closed without a response";
  if (code == CURLE_PROXY) return route_failure(transfer.easy.get());
  std::string text =
      transfer.curl_error[0] != 0 ? transfer.curl_error.data() : curl_easy_strerror(code);
  if (code == CURLE_HTTP2 || code == CURLE_HTTP2_STREAM || code == CURLE_WEIRD_SERVER_REPLY)
    return std::string(curl_easy_strerror(code)) + ": " + masked(text);  // it can quote a header
  // It can quote a certificate, and goes into records and onto terminals.
  std::ranges::replace_if(
      text, [](unsigned char c) { return c < 0x20 || c > 0x7e; }, '?');
  return text;
}

Error network_error(const Transfer& transfer, const std::string& what) {
  return transfer.sent ? Error{ErrorKind::Network, what} : not_sent_error(what);
}

// Whatever its content type, because the callers try to parse every body.
bool has_too_many_values(std::string_view body) {
  const std::size_t first = body.find_first_not_of(" \t\r\n\xef\xbb\xbf");  // or a byte order mark
  return first != std::string_view::npos && (body[first] == '[' || body[first] == '{') &&
         json_size(body).values > kMaxCurlJsonValues;
}

Result<HttpResponse> outcome_of(Transfer& transfer, CURLcode code) {
  if (code != CURLE_OK) return network_error(transfer, failure_of(transfer, code));
  long status = 0;
  curl_easy_getinfo(transfer.easy.get(), CURLINFO_RESPONSE_CODE, &status);
  // libcurl reports success when the connection closes inside a header or after a 1xx response.
  if (status < 200 || !transfer.header_complete)
    return network_error(transfer, "the connection closed before a final response");
  HttpResponse& response = transfer.response;
  if (has_too_many_values(response.body)) {
    transfer.drop("the response exceeds " + std::to_string(kMaxCurlJsonValues) + " JSON values");
    return network_error(transfer, transfer.failure);
  }
  response.status = static_cast<int>(status);
  response.content_type = runtime::find_field(response.headers, "content-type");
  return std::move(response);
}

CURLM* new_multi() {
  static const CURLcode initialised = curl_global_init(CURL_GLOBAL_DEFAULT);
  return initialised == CURLE_OK ? curl_multi_init() : nullptr;
}

}  // namespace

struct CurlClient::State : std::enable_shared_from_this<CurlClient::State> {
  explicit State(runtime::EventLoop& event_loop)
      : loop(event_loop), timer(loop, [this] { advance(); }) {
    if (multi == nullptr || epoll < 0) return;
    curl_multi_setopt(multi, CURLMOPT_SOCKETFUNCTION, watch_socket);
    curl_multi_setopt(multi, CURLMOPT_SOCKETDATA, this);
    curl_multi_setopt(multi, CURLMOPT_TIMERFUNCTION, set_timer);
    curl_multi_setopt(multi, CURLMOPT_TIMERDATA, this);
    curl_multi_setopt(multi, CURLMOPT_MAXCONNECTS, static_cast<long>(kMaxCurlCalls));
    watch.emplace(loop, epoll, [this] { advance(); });
  }
  ~State() {
    for (const auto& [easy, transfer] : transfers) curl_multi_remove_handle(multi, easy);
    transfers.clear();
    curl_multi_cleanup(multi);
    watch.reset();
    if (epoll >= 0) ::close(epoll);
  }

  static State& of(void* pointer) { return *static_cast<State*>(pointer); }

  // Close-on-exec: a part that the run starts must not inherit a connection.
  static curl_socket_t open_socket(void* self, curlsocktype, curl_sockaddr* to) {
    const int fd = ::socket(to->family, to->socktype | SOCK_CLOEXEC, to->protocol);
    if (fd >= 0) of(self).is_idle[fd] = false;
    return fd;
  }

  static int close_socket(void* self, curl_socket_t fd) {
    of(self).is_idle.erase(fd);
    of(self).unwatch(fd);
    return ::close(fd);
  }

  // A connection that libcurl keeps for later stays watched: see retire().
  static int watch_socket(CURL*, curl_socket_t fd, int what, void* self, void*) {
    State& state = of(self);
    state.unwatch(fd);
    const bool unused = what == CURL_POLL_REMOVE;
    const auto connection = state.is_idle.find(fd);
    if (connection != state.is_idle.end()) connection->second = unused;
    if (unused && connection == state.is_idle.end()) return 0;
    epoll_event event{};
    event.data.fd = fd;
    if (unused || (what & CURL_POLL_IN) != 0) event.events |= EPOLLIN;
    if ((what & CURL_POLL_OUT) != 0) event.events |= EPOLLOUT;
    ::epoll_ctl(state.epoll, EPOLL_CTL_ADD, fd, &event);  // if it fails, the call times out
    return 0;
  }

  static int set_timer(CURLM*, long wait_ms, void* self) {
    State& state = of(self);
    wait_ms < 0 ? state.timer.cancel() : state.timer.arm(state.loop.now() + milliseconds(wait_ms));
    return 0;
  }

  void unwatch(int fd) const { ::epoll_ctl(epoll, EPOLL_CTL_DEL, fd, nullptr); }

  // libcurl 7 reuses a connection on which bytes arrived that nobody asked for, and takes them for
  // the next response. Shut down and emptied, the connection looks closed to it.
  void retire(int fd) const {
    unwatch(fd);
    ::shutdown(fd, SHUT_RDWR);
    std::array<char, 4096> unread{};
    while (::recv(fd, unread.data(), unread.size(), MSG_DONTWAIT) > 0) continue;
  }

  void advance() {
    const std::shared_ptr<State> alive = shared_from_this();
    std::array<epoll_event, kEventsAtOnce> events{};
    const int count = ::epoll_wait(epoll, events.data(), static_cast<int>(events.size()), 0);
    const std::span ready(events.data(), static_cast<std::size_t>(std::max(count, 0)));
    for (const epoll_event& event : ready) {  // first: any action below may start a request
      const int fd = event.data.fd;
      if (const auto found = is_idle.find(fd); found != is_idle.end() && found->second) retire(fd);
    }
    int running = 0;
    for (const epoll_event& event : ready)
      curl_multi_socket_action(multi, event.data.fd, 0, &running);
    curl_multi_socket_action(multi, CURL_SOCKET_TIMEOUT, 0, &running);
    int left = 0;
    while (const CURLMsg* message = curl_multi_info_read(multi, &left)) {
      CURL* const easy = message->easy_handle;
      finish(easy, outcome_of(*transfers.at(easy), message->data.result));
    }
  }

  // The callback runs in a later turn, so it may start calls or destroy the client.
  void report(Callback done, Result<HttpResponse> result) {
    loop.post([weak = weak_from_this(), done = std::move(done), got = std::move(result)]() mutable {
      if (!weak.expired()) done(std::move(got));
    });
  }

  void finish(CURL* easy, Result<HttpResponse> result) {
    curl_multi_remove_handle(multi, easy);
    report(std::move(transfers.at(easy)->done), std::move(result));
    transfers.at(easy)->release();
    transfers.erase(easy);
  }

  // Why the transfer cannot start; empty: it has started.
  std::string start(Transfer& transfer) {
    if (transfers.size() >= kMaxCurlCalls)
      return std::to_string(kMaxCurlCalls) + " requests are waiting for a response";
    if (has_line_break(transfer.request)) return "the URL or a header contains a line break";
    const std::optional<CarriedRoute> route = route_of(transfer.request);
    if (route && !route->is_open()) return socks_failure(SocksReply::NotCarried);
    if (watch) transfer.easy.reset(curl_easy_init());
    if (!transfer.easy) return "libcurl cannot start: out of memory or file descriptors";
    Options options{transfer.easy.get()};
    set_fixed_options(options);
    set_tls(options, transfer.request.tls);
    set_headers(options, transfer);
    set_request(options, transfer);
    if (route) set_route(options, *route);
    options.set(CURLOPT_OPENSOCKETFUNCTION, open_socket);
    options.set(CURLOPT_OPENSOCKETDATA, this);
    options.set(CURLOPT_CLOSESOCKETFUNCTION, close_socket);
    options.set(CURLOPT_CLOSESOCKETDATA, this);
    if (!options.accepted || curl_multi_add_handle(multi, options.easy) != CURLM_OK)
      return "libcurl refuses an option: it must be 7.87 or later, with TLS and HTTP/2";
    transfer.deadline.emplace(loop, [this, &transfer] {
      const std::string waited_ms = std::to_string(transfer.request.timeout.us / 1000);
      const char* const what = transfer.sent ? "no response within " : "no connection within ";
      finish(transfer.easy.get(), network_error(transfer, what + waited_ms + " ms"));
    });
    transfer.deadline->arm(loop.now() + transfer.request.timeout);
    return "";
  }

  runtime::EventLoop& loop;
  runtime::Timer timer;
  CURLM* const multi = new_multi();
  const int epoll = ::epoll_create1(EPOLL_CLOEXEC);
  std::optional<runtime::ReadWatch> watch;  // empty: one of the two above is missing
  std::map<int, bool> is_idle;              // of every open connection
  std::map<CURL*, std::unique_ptr<Transfer>> transfers;
  Intake intake;
};

CurlClient::CurlClient(runtime::EventLoop& loop) : state_(std::make_shared<State>(loop)) {}
CurlClient::~CurlClient() = default;

void CurlClient::call(CurlRequest request, Callback done) {
  auto transfer = std::make_unique<Transfer>();
  transfer->request = std::move(request);
  transfer->intake = &state_->intake;
  if (const std::string refusal = state_->start(*transfer); !refusal.empty())
    return state_->report(std::move(done), network_error(*transfer, refusal));
  transfer->done = std::move(done);
  CURL* const easy = transfer->easy.get();
  state_->transfers.emplace(easy, std::move(transfer));
}

Result<HttpResponse> CurlClient::call_and_wait(CurlRequest request) {
  const Duration timeout = request.timeout;
  std::optional<Result<HttpResponse>> result;
  call(std::move(request), [&result](Result<HttpResponse> got) { result = std::move(got); });
  // The call's own timeout ends this.
  while (!state_->loop.run_until([&result] { return result.has_value(); }, timeout + seconds(1)))
    continue;
  return std::move(result).value_or(Error{});
}

const std::string& CurlClient::dropped() const {
  return state_->intake.dropped;
}

bool CurlClient::not_sent(const Error& error) {
  return error.not_sent;
}

Result<HttpResponse> curl_fetch(CurlRequest request) {
  runtime::EventLoop loop;
  return CurlClient(loop).call_and_wait(std::move(request));
}

}  // namespace roulette::chaos::inline base
