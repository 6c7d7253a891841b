// One etcd member, asked by its own gRPC API; by its JSON gateway where an address serves that
// alone (--listen-client-http-urls, or a proxy for HTTP/1.1).
//
// Invariant: a request is sent at most once; each callback is called exactly once, from the loop,
// never from inside the call. An error ends with what the operator can do about it, if we know it.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/base/result.h"
#include "common/base/time.h"
#include "common/runtime/grpc_client.h"
#include "etcd_api.pb.h"

namespace roulette::etcd_api {

template <class Request>
struct AnswerOf;
template <>
struct AnswerOf<RangeRequest> {
  using Type = RangeResponse;
};
template <>
struct AnswerOf<TxnRequest> {
  using Type = TxnResponse;
};
template <>
struct AnswerOf<CompactionRequest> {
  using Type = CompactionResponse;
};
template <>
struct AnswerOf<StatusRequest> {
  using Type = StatusResponse;
};

// Ends the watch when destroyed, without another callback.
class Watch {
 public:
  struct State;
  explicit Watch(std::shared_ptr<State> state) : state_(std::move(state)) {}
  ~Watch();
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

 private:
  std::shared_ptr<State> state_;
};

class Client {
 public:
  using Options = runtime::GrpcClient::Options;
  // Refused: the member's own word, in its words. Network: see Error::not_sent. Corrupt: no answer
  // of etcd's.
  template <class Request>
  using Callback = std::function<void(Result<typename AnswerOf<Request>::Type>)>;

  Client(runtime::EventLoop& loop, Options options);
  ~Client();  // outstanding calls end without callback
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  // One of the requests above.
  template <class Request>
  void ask(const Request& request, Duration deadline, Callback<Request> done);

  // The member's version: by Status or, where our user may not ask that, by GET /version, which
  // needs no user. Empty if the member answers and neither way is open.
  void ask_version(Duration deadline, std::function<void(Result<std::string>)> done);

  // `deadline` counts until the first answer.
  struct WatchCallbacks {
    std::function<void(const WatchResponse&)> on_answer;
    std::function<void(const Status& end)> on_end;
  };
  [[nodiscard]] std::unique_ptr<Watch> watch(const WatchRequest& request, Duration deadline,
                                             WatchCallbacks callbacks);

  // The member knows our user, whose roles do not allow the call.
  [[nodiscard]] static bool denied(const Error& error);

 private:
  friend class Watch;
  struct State;
  std::shared_ptr<State> state_;
};

}  // namespace roulette::etcd_api
