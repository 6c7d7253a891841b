// See client.h.
//
// gRPC is tried first. A server that serves none has not begun with the request, so it goes to the
// gateway instead, as all later ones do until one has no answer: whoever comes back may serve gRPC.
#include "common/etcd/client.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "common/base/assert.h"
#include "common/etcd/gateway_messages.h"
#include "common/etcd/remedies.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/http_client.h"

namespace roulette::etcd_api {
namespace {

constexpr std::size_t kGatewayConnections = 4;
constexpr std::size_t kMostWatchLineBytes = 24 << 20;
constexpr std::size_t kRefusalBytes = 200;
constexpr int kNoGateway = 404;

constexpr Duration kMostHandshakeAllowance = seconds(8);

// The gateway's connection ends with a request that times out, and the next request begins with a
// new handshake. Each timeout therefore gives the next request more time, until one is answered.
class HandshakeAllowance {
 public:
  [[nodiscard]] Duration added_to(Duration deadline) const { return deadline + extra_; }
  void timed_out(Duration after) { extra_ = std::min(after, kMostHandshakeAllowance); }
  void answered() { extra_ = {}; }

 private:
  Duration extra_{};
};

struct Method {
  const char* grpc;
  const char* gateway;
};
template <class Request>
constexpr Method kMethod{};
template <>
constexpr Method kMethod<RangeRequest> = {"/etcdserverpb.KV/Range", "/v3/kv/range"};
template <>
constexpr Method kMethod<TxnRequest> = {"/etcdserverpb.KV/Txn", "/v3/kv/txn"};
template <>
constexpr Method kMethod<CompactionRequest> = {"/etcdserverpb.KV/Compact", "/v3/kv/compaction"};
template <>
constexpr Method kMethod<StatusRequest> = {"/etcdserverpb.Maintenance/Status",
                                           "/v3/maintenance/status"};
template <>
constexpr Method kMethod<WatchRequest> = {"/etcdserverpb.Watch/Watch", "/v3/watch"};

Error explained(const Error& error) {
  return error.with_remark(remedy_of(0, error.message));
}

Error refusal(int status, std::string body) {
  while (!body.empty() && body.back() == '\n') body.pop_back();
  return {ErrorKind::Refused, "HTTP " + std::to_string(status) + ": " +
                                  body.substr(0, kRefusalBytes) + remedy_of(status, body)};
}

template <class Answer>
Result<Answer> decoded(const std::string& bytes) {
  Answer answer;
  if (answer.ParseFromString(bytes)) return answer;
  return Error{ErrorKind::Corrupt, "etcd: the response cannot be parsed"};
}

template <class Request>
runtime::HttpCall gateway_call(const Request& request, Duration deadline) {
  runtime::HttpCall call;
  call.method = "POST";
  call.target = kMethod<Request>.gateway;
  call.body = to_json(request);
  call.deadline = deadline;
  return call;
}

}  // namespace

struct Client::State : std::enable_shared_from_this<Client::State> {
  State(runtime::EventLoop& loop_given, const Options& given)
      : loop(loop_given), options(given), grpc(loop_given, given) {}

  runtime::EventLoop& loop;
  Options options;
  runtime::GrpcClient grpc;
  std::unique_ptr<runtime::HttpClient> gateway;
  bool no_grpc = false;                          // the address serves the gateway alone
  HandshakeAllowance for_requests, for_watches;  // a watch has a connection of its own

  runtime::HttpClient& http();
  void take_gateway();
  template <class Request>
  void ask(const Request& request, Duration deadline, Callback<Request> done);
  template <class Request>
  void ask_gateway(const Request& request, Duration deadline, Callback<Request> done);
};

runtime::HttpClient& Client::State::http() {
  if (gateway) return *gateway;
  runtime::HttpClient::Options given;
  given.address = options.address;
  given.port = options.port;
  given.host = options.host;
  given.tls = options.tls;
  given.connections = kGatewayConnections;
  given.response_bytes = options.message_bytes;
  gateway = std::make_unique<runtime::HttpClient>(loop, std::move(given));
  return *gateway;
}

void Client::State::take_gateway() {
  no_grpc = true;
  http();
}

template <class Request>
void Client::State::ask(const Request& request, Duration deadline, Callback<Request> done) {
  using Answer = typename AnswerOf<Request>::Type;
  if (no_grpc) return ask_gateway(request, deadline, std::move(done));
  const auto bytes = std::make_shared<const std::string>(request.SerializeAsString());
  grpc.call(kMethod<Request>.grpc, *bytes, deadline,
            [weak = weak_from_this(), bytes, deadline,
             done = std::move(done)](const Result<std::string>& answer) {
              if (answer) return done(decoded<Answer>(*answer));
              const auto self = weak.lock();
              if (!self || answer.error().cause != NetworkCause::NoGrpc)
                return done(explained(answer.error()));
              Request again;
              ROULETTE_ASSERT(again.ParseFromString(*bytes));
              self->take_gateway();
              self->ask_gateway(again, deadline, done);
            });
}

template <class Request>
void Client::State::ask_gateway(const Request& request, Duration deadline, Callback<Request> done) {
  const Duration limit = for_requests.added_to(deadline);
  gateway->call(gateway_call(request, limit),
                [weak = weak_from_this(), limit, due = loop.now() + limit,
                 done = std::move(done)](const Result<runtime::HttpResponse>& answer) {
                  const auto self = weak.lock();
                  if (self && answer) self->for_requests.answered();
                  if (self && !answer && self->options.tls && self->loop.now() >= due)
                    self->for_requests.timed_out(limit);
                  if (self && (!answer || answer->status == kNoGateway)) self->no_grpc = false;
                  if (!answer) return done(explained(answer.error()));
                  if (answer->status != 200) return done(refusal(answer->status, answer->body));
                  typename AnswerOf<Request>::Type parsed;
                  const Status read = from_json(answer->body, parsed);
                  if (!read) return done(read.error());
                  done(std::move(parsed));
                });
}

// NOLINTNEXTLINE(performance-unnecessary-value-param): once for each client
Client::Client(runtime::EventLoop& loop, Options options)
    : state_(std::make_shared<State>(loop, options)) {}
Client::~Client() = default;

template <class Request>
void Client::ask(const Request& request, Duration deadline, Callback<Request> done) {
  state_->ask(request, deadline, std::move(done));
}
template void Client::ask(const RangeRequest&, Duration, Callback<RangeRequest>);
template void Client::ask(const TxnRequest&, Duration, Callback<TxnRequest>);
template void Client::ask(const CompactionRequest&, Duration, Callback<CompactionRequest>);
template void Client::ask(const StatusRequest&, Duration, Callback<StatusRequest>);

void Client::ask_version(Duration deadline, std::function<void(Result<std::string>)> done) {
  const auto on_status = [weak = std::weak_ptr(state_), deadline,
                          done = std::move(done)](const Result<StatusResponse>& status) {
    if (status) return done(status->version());
    const auto self = weak.lock();
    if (!self || !denied(status.error())) return done(status.error());
    runtime::HttpCall call;
    call.target = "/version";
    call.deadline = deadline;
    self->http().call(std::move(call), [done](const Result<runtime::HttpResponse>& answer) {
      const auto version = version_from_json(answer ? answer->body : std::string());
      done(version ? *version : std::string());
    });
  };
  ask(StatusRequest(), deadline, on_status);
}

bool Client::denied(const Error& error) {
  return error.kind == ErrorKind::Refused &&
         error.message.find("etcdserver: permission denied") != std::string::npos;
}

// ---- watching ----

struct Watch::State : std::enable_shared_from_this<Watch::State> {
  std::weak_ptr<Client::State> client;
  WatchRequest request;
  Duration deadline{};
  Client::WatchCallbacks callbacks;
  std::unique_ptr<runtime::GrpcStream> grpc;
  std::unique_ptr<runtime::HttpStream> gateway;
  runtime::LineSplitter lines{kMostWatchLineBytes};
  bool open = true;

  void start(Client::State& by);
  void start_at_gateway(Client::State& by);
  void on_data(std::string_view data);
  void answered(const WatchResponse& answer) {
    if (open) callbacks.on_answer(answer);
  }
  void end(const Status& status);
};

void Watch::State::start(Client::State& by) {
  if (by.no_grpc) return start_at_gateway(by);
  runtime::GrpcClient::StreamCallbacks given;
  given.on_message = [weak = weak_from_this()](const std::string& bytes) {
    const auto self = weak.lock();
    if (!self) return;
    const auto answer = decoded<WatchResponse>(bytes);
    if (answer)
      self->answered(*answer);
    else
      self->end(answer.error());
  };
  given.on_end = [weak = weak_from_this()](const Status& status) {
    const auto self = weak.lock();
    if (!self) return;
    const auto owner = self->client.lock();
    if (status || !owner || status.error().cause != NetworkCause::NoGrpc)
      return self->end(status ? Status() : Status(explained(status.error())));
    owner->take_gateway();
    self->start_at_gateway(*owner);
  };
  grpc = by.grpc.stream(kMethod<WatchRequest>.grpc, request.SerializeAsString(), deadline,
                        std::move(given));
}

void Watch::State::start_at_gateway(Client::State& by) {
  runtime::HttpClient::StreamCallbacks given;
  given.on_data = [weak = weak_from_this()](std::string_view data) {
    if (const auto self = weak.lock()) self->on_data(data);
  };
  const Duration limit = by.for_watches.added_to(deadline);
  const auto opened = std::make_shared<bool>(false);
  given.on_open = [weak = client, opened] {
    *opened = true;
    if (const auto owner = weak.lock()) owner->for_watches.answered();
  };
  given.on_end = [weak = weak_from_this(), opened, limit,
                  due = by.loop.now() + limit](const Status& status) {
    const auto self = weak.lock();
    if (!self) return;
    const auto owner = self->client.lock();
    if (owner && !*opened && owner->options.tls && owner->loop.now() >= due)
      owner->for_watches.timed_out(limit);
    self->end(status);
  };
  gateway = by.gateway->stream(gateway_call(request, limit), std::move(given));
}

void Watch::State::on_data(std::string_view data) {
  const bool fits = lines.feed(data, [this](std::string_view line) {
    WatchResponse answer;
    const Status read = from_json(line, answer);
    if (!open) return;
    if (read)
      answered(answer);
    else
      end(read);
  });
  if (!fits) end(Error{ErrorKind::Corrupt, "etcd: a watch line is too long"});
}

void Watch::State::end(const Status& status) {
  if (std::exchange(open, false)) callbacks.on_end(status);
}

Watch::~Watch() {
  state_->open = false;
  // One of them may be what calls right now.
  state_->grpc.reset();
  state_->gateway.reset();
}

std::unique_ptr<Watch> Client::watch(const WatchRequest& request, Duration deadline,
                                     WatchCallbacks callbacks) {
  ROULETTE_ASSERT(callbacks.on_answer && callbacks.on_end);
  auto watch = std::make_shared<Watch::State>();
  watch->client = state_;
  watch->request = request;
  watch->deadline = deadline;
  watch->callbacks = std::move(callbacks);
  watch->start(*state_);
  return std::make_unique<Watch>(std::move(watch));
}

}  // namespace roulette::etcd_api
