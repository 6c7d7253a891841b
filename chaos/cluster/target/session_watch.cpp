// Tailing daemons' event logs: see session_watch.h.
#include "chaos/cluster/target/session_watch.h"

#include <algorithm>
#include <filesystem>

#include "chaos/record/event_lines.h"
#include "common/base/whole_number.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::size_t kSessionsKept = 64;

}  // namespace

SessionWatch::SessionWatch(const std::string& run_dir, std::uint16_t coordinators,
                           std::uint16_t ledgers) {
  follow(run_dir, Role::Coordinator, coordinators);
  follow(run_dir, Role::Ledger, ledgers);
}

void SessionWatch::follow(const std::string& run_dir, Role role, std::uint16_t count) {
  for (std::uint16_t i = 0; i < count; ++i) {
    const std::filesystem::path folder =
        std::filesystem::path(run_dir) / "work" / ProcessName{role, i}.text();
    tails_.push_back({record::GrowingFile(folder / "events.ndjson"), role, 0});
  }
}

Status SessionWatch::read() {
  for (Tail& tail : tails_) {
    const auto got =
        tail.file.read_more(SIZE_MAX, [&](std::string_view text) { take(tail, text); });
    if (!got) return got.error();
  }
  return {};
}

void SessionWatch::take(Tail& tail, std::string_view text) {
  record::FieldReader line = parser_.parse(text);
  const std::string_view event = line.read<record::EventPrefix>().event;
  if (event == "log_trimmed") trimmed_ = true;
  if (event == "quorum") tail.known = line.count("known");
  if (event != "session_opened") return;
  std::set<std::uint16_t> signers;
  for (const std::string& name : line.text_list("signers")) {
    const auto index = read_whole_number<std::uint16_t>(name.substr(name.find('-') + 1));
    if (index) signers.insert(*index);
  }
  sessions_.push_back(std::move(signers));
  if (sessions_.size() > kSessionsKept) sessions_.pop_front();
}

std::set<std::uint16_t> SessionWatch::session_of(std::uint16_t signer) const {
  const auto found =
      std::find_if(sessions_.rbegin(), sessions_.rend(),
                   [&](const std::set<std::uint16_t>& s) { return s.contains(signer); });
  return found == sessions_.rend() ? std::set<std::uint16_t>{} : *found;
}

std::set<std::uint16_t> SessionWatch::latest() const {
  return sessions_.empty() ? std::set<std::uint16_t>{} : sessions_.back();
}

bool SessionWatch::all_know(std::size_t signers) const {
  return std::all_of(tails_.begin(), tails_.end(),
                     [&](const Tail& tail) {
                       return tail.role != Role::Coordinator || tail.known == signers;
                     });
}

}  // namespace roulette::chaos::cluster
