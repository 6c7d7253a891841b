// A connection through a tap without a tap's loop: a test plays both the client and the server.
#pragma once

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <catch2/catch.hpp>

#include "chaos/tap/tap_link.h"
#include "tests/fuzz/tap_conversations.h"

namespace roulette::chaos::tap {

// One connection through a tap that holds the messages at `awaited`, in either direction.
struct Tapped final : TapGate {
  explicit Tapped(std::string point = "", std::vector<experiment::OwnPoint> defined = {})
      : awaited(std::move(point)), own(std::move(defined)) {
    for (auto& pair : ends)
      REQUIRE(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, pair.data()) == 0);
    link.emplace(ends[0][1], ends[1][1], *this);
  }
  ~Tapped() override {
    for (auto& pair : ends) ::close(pair[0]);
  }
  bool waits_for(bool /*answer*/) override { return true; }
  bool waits_for_one_of(bool /*answer*/, std::span<const std::string> names) override {
    return awaited == "everything" || !own.empty() || any_name_matches(awaited, names);
  }
  bool waits_for_whole_burst(bool /*answer*/, bool /*unread*/) override { return whole_bursts; }
  std::span<const experiment::OwnPoint> own_points() override { return own; }
  bool has_room() override { return true; }
  bool holds(TapLink& /*link*/, record::TapMessage& message,
             const std::vector<std::string>& names) override {
    if (awaited != "everything" && !any_name_matches(awaited, names)) return false;
    hits += message.answer ? 'a' : 'r';
    errors = message.errors;
    return held.at(message.answer) = true;
  }
  void passed(const record::TapMessage& message) override {
    if (message.method != "tcp") log.push_back(message.method);
  }
  void unread(const std::string& what) override { reported.insert(what); }
  void interfered(const std::string& /*what*/) override { ++interferences; }

  void pump() {
    for (bool moved = true; std::exchange(moved, false);) {
      for (const std::size_t side : {1U, 0U}) {
        pollfd ready{ends.at(side)[1], link->wants(ends.at(side)[1]), 0};
        if (ready.events != 0 && ::poll(&ready, 1, 0) == 1) {
          link->ready(ready.fd, ready.revents);
          moved = true;
        }
        std::array<char, 4096> buffer{};
        const ssize_t got = ::recv(ends.at(side)[0], buffer.data(), buffer.size(), 0);
        if (got > 0) arrived.at(1 - side).append(buffer.data(), static_cast<std::size_t>(got));
        moved = moved || got > 0;
      }
    }
  }
  void send(bool answer, const std::string& bytes) {
    REQUIRE(::send(ends.at(answer)[0], bytes.data(), bytes.size(), 0) == std::ssize(bytes));
    sent.at(answer) += bytes;
    pump();
  }
  void pause() {
    while (const auto due = link->deadline_us()) link->tick(*due);
    pump();
  }
  void release_all() {
    for (pause(); held[0] || held[1]; pause()) {
      const bool answer = held[1];
      CHECK(arrived.at(answer).size() < sent.at(answer).size());
      held.at(answer) = false;
      link->release(answer);
      pump();
    }
  }

  std::string awaited, hits;
  std::vector<experiment::OwnPoint> own;
  bool whole_bursts = false;
  std::array<std::array<int, 2>, 2> ends{};  // the client's pair, and the server's
  std::array<std::string, 2> sent, arrived;  // by `answer`
  std::array<bool, 2> held{};
  std::vector<std::string> log;
  std::vector<std::string> errors;  // of the message that was held last
  std::set<std::string> reported;
  int interferences = 0;
  std::optional<TapLink> link;
};

inline const fuzz::Conversation& conversation(const std::string& name) {
  return *std::ranges::find(fuzz::tap_conversations(), name, &fuzz::Conversation::name);
}

}  // namespace roulette::chaos::tap
