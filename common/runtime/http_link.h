// One connection of the HTTP client, plain or under TLS, in the form that Beast reads and writes.
//
// Invariant: at most one read and one write are under way; each ends with its handler, which owns
// the link's owner, so nothing of a link is stored that would keep it alive. Included by
// http_client.cpp and grpc_client.cpp only.
#pragma once

#include <algorithm>
#include <array>
#include <boost/asio/async_result.hpp>
#include <boost/asio/buffer.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "common/runtime/tls_client.h"

namespace roulette::runtime {

inline Error network_error(std::string message, NetworkCause cause = NetworkCause::Other) {
  return {ErrorKind::Network, std::move(message), false, cause};
}

inline Error transfer_error(std::string message) {
  return network_error(std::move(message), NetworkCause::Transfer);
}

// How a failure of its connection ends a call. `sent`: a byte of the call may have left.
inline Error call_error(const Error& failure, bool sent) {
  return sent || failure.not_sent ? failure : not_sent_error(failure.message, failure.cause);
}

template <class Options>
const std::string& host_of(const Options& options) {
  return options.host.empty() ? options.address : options.host;
}

class HttpLink {
 public:
  using Socket =
      boost::asio::basic_stream_socket<boost::asio::ip::tcp,
                                       boost::asio::io_context::executor_type>;
  using executor_type = Socket::executor_type;
  using ErrorCode = boost::system::error_code;
  using Moved = std::function<void(const ErrorCode&, std::size_t)>;

  explicit HttpLink(boost::asio::io_context& io) : socket_(io.get_executor()) {}

  // Connects and, with a context, shakes hands as a client of `host` that offers `protocols`
  // (tls_client.h). On an error connect_error() has it.
  void connect(const boost::asio::ip::tcp::endpoint& endpoint,
               std::shared_ptr<const TlsClientContext> tls, const std::string& host,
               std::function<void(bool connected)> done, std::string_view protocols = {});
  void close();
  // Nothing came that nobody asked for, and the server has not closed.
  [[nodiscard]] bool silent();
  // The server has closed, and nothing of it is left to be read.
  [[nodiscard]] bool closed();
  // Of an operation that ended with `error`: the words for it.
  [[nodiscard]] std::string why(const ErrorCode& error) const;
  // There is a TLS session only once the socket is connected.
  [[nodiscard]] Error connect_error() const {
    return not_sent_error(why_, tls_ ? NetworkCause::Other : NetworkCause::Connect);
  }
  // By ALPN; empty: nobody chose.
  [[nodiscard]] std::string_view protocol() const {
    return tls_ ? tls_->protocol() : std::string_view();
  }

  [[nodiscard]] executor_type get_executor() { return socket_.get_executor(); }

  template <class Buffers, class Token>
  auto async_read_some(const Buffers& buffers, Token&& token) {
    const boost::asio::mutable_buffer into = first_of<boost::asio::mutable_buffer>(buffers);
    return boost::asio::async_initiate<Token, void(ErrorCode, std::size_t)>(
        [this](auto&& handler, boost::asio::mutable_buffer given) {
          read(given, held(std::forward<decltype(handler)>(handler)));
        },
        token, into);
  }
  template <class Buffers, class Token>
  auto async_write_some(const Buffers& buffers, Token&& token) {
    const boost::asio::const_buffer from = together(buffers);
    return boost::asio::async_initiate<Token, void(ErrorCode, std::size_t)>(
        [this](auto&& handler, boost::asio::const_buffer given) {
          write(given, held(std::forward<decltype(handler)>(handler)));
        },
        token, from);
  }

 private:
  // Beast's handlers move only, and std::function copies.
  template <class Handler>
  static Moved held(Handler&& handler) {
    auto kept = std::make_shared<std::decay_t<Handler>>(std::forward<Handler>(handler));
    return [kept](const ErrorCode& error, std::size_t size) { (*kept)(error, size); };
  }
  // The first buffer that is not empty: "some" need not be all.
  template <class Buffer, class Buffers>
  static Buffer first_of(const Buffers& buffers) {
    for (auto it = boost::asio::buffer_sequence_begin(buffers);
         it != boost::asio::buffer_sequence_end(buffers); ++it) {
      if (Buffer(*it).size() > 0) return Buffer(*it);
    }
    return {};
  }

  // A message comes as a buffer for each word of its header: apart, each would be a system call, a
  // packet, and a time that the other side wakes.
  template <class Buffers>
  boost::asio::const_buffer together(const Buffers& buffers) {
    const auto first = first_of<boost::asio::const_buffer>(buffers);
    if (first.size() >= kTogether) return first;
    together_.clear();
    for (auto it = boost::asio::buffer_sequence_begin(buffers);
         it != boost::asio::buffer_sequence_end(buffers) && together_.size() < kTogether; ++it) {
      const boost::asio::const_buffer one(*it);
      together_.append(static_cast<const char*>(one.data()),
                       std::min(one.size(), kTogether - together_.size()));
    }
    return boost::asio::buffer(together_);
  }

  void read(boost::asio::mutable_buffer into, Moved done);
  void write(boost::asio::const_buffer from, Moved done);
  void shake_hands(std::function<void(bool)> done);
  void fetch(std::function<void(const ErrorCode&)> fetched);
  void send(std::function<void(const ErrorCode&)> sent);
  void send_alert();
  void hear_last_words();

  static constexpr std::size_t kTogether = 16 * 1024;  // a TLS record
  Socket socket_;
  std::string together_;  // what is being written
  std::optional<TlsClientSession> tls_;
  Bytes ciphertext_in_, ciphertext_out_;
  bool heard_ = false;  // plaintext came
  std::string why_;
};

}  // namespace roulette::runtime
