// See link_watch.h.
#include "chaos/tap/link_watch.h"

#include <algorithm>
#include <string>
#include <vector>

#include <sys/socket.h>

#include "chaos/base/text/words.h"
#include "chaos/tap/tap_address.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {
namespace {

// "tcp.3" depends on the age of its connection.
bool is_stable_alias(const std::string& name) {
  return is_plain_word(name) && name != experiment::kSessionPoint &&
         !consists_of(name.substr(name.rfind('.') + 1), "0123456789");
}

}  // namespace

json addresses_of(const TapLink& link) {
  return {remote_address(link.client()), local_address(link.client()), local_address(link.server()),
          remote_address(link.server())};
}

bool LinkWatch::is_new(const TapLink& link, int socket) const {
  char byte = 0;
  return !links_.contains(&link) && ::recv(socket, &byte, 1, MSG_PEEK | MSG_DONTWAIT) == 1;
}

json LinkWatch::report(const TapLink& link, std::int64_t now_us) {
  links_[&link] = {++last_id_, now_us + kMaxTraceWaitUs};
  return {{"told", "link"}, {"link", last_id_}, {"route", addresses_of(link)}};
}

void LinkWatch::traced(std::int64_t id) {
  for (auto& [link, known] : links_) {
    if (known.id == id) known.waits_until_us = 0;
  }
}

std::optional<std::int64_t> LinkWatch::waits_until_us(const TapLink& link,
                                                      std::int64_t now_us) const {
  const auto known = links_.find(&link);
  if (known == links_.end() || known->second.waits_until_us <= now_us) return std::nullopt;
  return known->second.waits_until_us;
}

json LinkWatch::seen(const TapLink& link, const record::TapMessage& message,
                     const MessageNames& names, std::int64_t newest_operation_us) {
  std::vector<std::string> recorded = split_at(names.recorded, ',');
  std::erase_if(recorded,
                [&](const std::string& name) { return !any_name_matches(name, names.points); });
  if (recorded.empty() || messages_ > kMaxObservedMessages) return nullptr;
  if (++messages_ > kMaxObservedMessages) return {{"told", "seen-enough"}};
  std::vector<std::string> aliases;
  for (const std::string& name : names.points) {
    if (is_stable_alias(name) && std::ranges::count(recorded, name) == 0) aliases.push_back(name);
  }
  const auto known = links_.find(&link);
  return {{"told", "seen"},
          {"link", known == links_.end() ? 0 : known->second.id},
          {"t_us", message.at_us},
          {"answer", message.answer},
          {"names", recorded},
          {"aliases", aliases},
          {"errors", message.errors},
          {"txid", message.txid},
          {"access", std::string(record::access_name(message.access))},
          {"own", message.operation_us != 0 && message.operation_us == newest_operation_us},
          {"broadcasts", !message.transactions.empty() || message.transactions_omitted}};
}

}  // namespace roulette::chaos::tap
