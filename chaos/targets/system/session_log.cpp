// See session_log.h.
#include "chaos/targets/system/session_log.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <span>
#include <unordered_set>
#include <utility>

#include "chaos/base/text/words.h"
#include "chaos/experiment/tap_plan.h"
#include "chaos/record/record_writer.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets {

// Finds the sessions of each message. A message of a batch has several.
class SessionLog::Linker {
 public:
  explicit Linker(const SessionLog& log) : log_(log), by_id_(log.by_mark_) {
    for (const Message& message : log.messages_) {
      for (const MessageId id : message.ids)
        seen_us_.try_emplace(id, message.at_us, 0).first->second.second = message.at_us;
    }
    for (int pass = 0; pass < kLongestChain; ++pass) learn_ids();
    link_unfinished_sessions();
  }

  [[nodiscard]] std::vector<record::SessionLine> lines() const {
    std::map<Session, Messages> sessions;
    for (const Message& message : log_.messages_) {
      for (const Session session : sessions_of(message)) sessions[session].push_back(&message);
    }
    const bool by_time = sessions.empty();
    for (const Message& message : log_.messages_) {
      if (by_time && message.only_in_flight) sessions[*message.only_in_flight].push_back(&message);
    }
    std::vector<record::SessionLine> out;
    for (const auto& [session, messages] : sessions) {
      const std::string key = session < log_.keys_.size() ? log_.keys_[session] : "";
      for (auto& [member, line] : lines_of(messages)) {
        line.session = session;
        line.key = key;
        line.member = member;
        line.by_time = by_time;
        out.push_back(std::move(line));
      }
    }
    return out;
  }

 private:
  using Messages = std::vector<const Message*>;
  static constexpr int kLongestChain = 4;  // such as digest, job, session, round

  static const std::string& sender_of(const Message& message) {
    return message.answer ? message.ends->server : message.ends->client;
  }

  // A mark decides, and otherwise the id that is in use for the shortest time. An id of a process,
  // or a nonce for a later signature, would join two sessions.
  [[nodiscard]] std::set<Session> sessions_of(const Message& message) const {
    std::set<Session> marked;
    std::map<std::int64_t, Session> by_lifetime;
    for (const MessageId id : message.ids) {
      if (const auto mark = log_.by_mark_.find(id); mark != log_.by_mark_.end())
        marked.insert(mark->second);
      if (const auto known = by_id_.find(id); known != by_id_.end())
        by_lifetime.emplace(seen_us_.at(id).second - seen_us_.at(id).first, known->second);
    }
    return marked.empty() && !by_lifetime.empty() ? std::set{by_lifetime.begin()->second} : marked;
  }

  void learn_ids() {
    std::unordered_map<MessageId, Session> learned = log_.by_mark_;
    for (const Message& message : log_.messages_) {
      for (const Session session : sessions_of(message)) {
        for (const MessageId id : message.ids) {
          if (!log_.by_mark_.contains(id) && learned.emplace(id, session).first->second != session)
            shared_.insert(id);
        }
      }
    }
    std::erase_if(learned, [this](const auto& one) { return shared_.contains(one.first); });
    by_id_ = std::move(learned);
  }

  // A session that fails early may never show its digest. Its messages are known by their names:
  // before the first fault, every message with such a name belonged to an operation.
  void link_unfinished_sessions() {
    std::map<std::string, bool> is_round;
    for (const Message& message : log_.messages_) {
      // The last ones may be of a session that the fault interrupted.
      if (log_.fault_us_ && message.at_us > *log_.fault_us_ - kLongestSessionUs &&
          is_round.contains(message.round))
        continue;
      bool& known = is_round.emplace(message.round, true).first->second;
      known = known && !sessions_of(message).empty();
    }
    Session next = log_.keys_.size();
    for (const Message& message : log_.messages_) {
      if (!is_round.at(message.round)) continue;
      const std::set<Session> known = sessions_of(message);
      const Session session = known.empty() ? next++ : *known.begin();
      for (const MessageId id : message.ids) {
        if (!shared_.contains(id)) by_id_.emplace(id, session);
      }
    }
  }
  static constexpr std::int64_t kLongestSessionUs = 2'000'000;

  // A member that is not chosen, or whose session is aborted, may offer its nonce again. It has
  // used the nonce if it goes on to another round, or if no member does.
  static bool is_used(const Message& offer, std::span<const Message* const> later) {
    bool others_went_on = false;
    for (const Message* next : later) {
      if (sender_of(*next).empty()) continue;
      if (sender_of(*next) == sender_of(offer)) {
        // The replies of all rounds may have one name.
        if (next->round != offer.round || next->nonce.empty()) return true;
        if (next->nonce != offer.nonce) return false;
      }
      others_went_on = others_went_on || next->round != offer.round;
    }
    return !others_went_on;
  }

  [[nodiscard]] std::map<std::string, record::SessionLine> lines_of(
      const Messages& messages) const {
    std::map<std::string, record::SessionLine> out;
    for (auto next = messages.begin(); next != messages.end();) {
      const Message& message = **next++;
      for (const std::string& member : {message.ends->client, message.ends->server}) {
        if (member.empty()) continue;
        record::SessionLine& line = out[member];
        if (line.rounds.empty()) line.first_us = message.at_us;
        line.last_us = std::max(line.last_us, message.at_us);
        if (std::ranges::count(line.rounds, message.round) == 0)
          line.rounds.push_back(message.round);
        const bool is_sender = member == sender_of(message);
        line.sent = line.sent || (is_sender && !message.held);
        line.held = line.held || (!is_sender && message.held);
        // The nonce of a batch may be that of any of its sessions.
        if (is_sender && !message.nonce.empty() && sessions_of(message).size() == 1 &&
            is_used(message, {next, messages.end()}) &&
            std::ranges::count(line.nonces, message.nonce) == 0)
          line.nonces.push_back(message.nonce);
      }
    }
    return out;
  }

  const SessionLog& log_;
  std::unordered_map<MessageId, Session> by_id_;
  std::unordered_map<MessageId, std::pair<std::int64_t, std::int64_t>> seen_us_;  // first, last
  std::unordered_set<MessageId> shared_;  // by several operations
};

SessionLog::SessionLog(const experiment::SystemPlan& plan) {
  for (const experiment::TapPlan& tap : plan.taps) {
    experiment::TapEnds ends = experiment::members_at(plan, tap);
    if (!ends.client.empty() || !ends.server.empty()) ends_[tap.name] = std::move(ends);
  }
}

std::optional<SessionLog::Session> SessionLog::note_operation(
    const std::string& key, const std::vector<std::string>& marks) {
  if (ends_.empty() || (messages_.size() >= kMostSessionMessages && !by_key_.contains(key)))
    return std::nullopt;
  const auto [known, is_new] = by_key_.emplace(key, keys_.size());
  if (is_new) keys_.push_back(key);
  std::vector<MessageId> ids;
  add_ids_in(key, ids);
  for (const std::string& mark : marks) add_ids_in(mark, ids);
  for (const MessageId id : ids) by_mark_.emplace(id, known->second);
  return known->second;
}

void SessionLog::note_request(const std::string& key, const std::vector<std::string>& marks) {
  if (const std::optional<Session> session = note_operation(key, marks)) ++in_flight_[*session];
}

void SessionLog::note_outcome(const std::string& key, const std::vector<std::string>& marks) {
  const std::optional<Session> session = note_operation(key, marks);
  const auto open = session ? in_flight_.find(*session) : in_flight_.end();
  if (open != in_flight_.end() && --open->second == 0) in_flight_.erase(open);
}

void SessionLog::note_message(const record::TapMessage& message) {
  if (!follows(message.tap)) return;
  if (messages_.size() >= kMostSessionMessages) return note_missed_messages({message.at_us});
  std::vector<std::string> names = split_at(message.method, ',');  // the most specific is last
  std::erase(names, experiment::kSessionPoint);
  messages_.push_back(
      {&ends_.at(message.tap), names.empty() ? "" : names.back(), message.nonce, message.ids,
       message.at_us, message.answer, message.fate == "held",
       in_flight_.size() == 1 ? std::optional(in_flight_.begin()->first) : std::nullopt});
}

std::vector<record::SessionLine> SessionLog::lines() const {
  return Linker(*this).lines();
}

Status SessionLog::write(const std::string& run_dir, Instant now) const {
  if (ends_.empty()) return {};
  record::RecordWriter file;
  if (Status made = file.create(run_dir, record::kSessionsRecord); !made) return made;
  for (record::SessionLine& line : lines()) file.write(line.kKind, line.first_us, line);
  if (limit_us_)
    file.write(record::SessionLimitLine::kKind, *limit_us_, record::SessionLimitLine{});
  return file.end(now.us);
}

}  // namespace roulette::chaos::targets
