// See viewers.h.
#include "chaos/view/serve/viewers.h"

#include <algorithm>

#include "chaos/view/serve/limits.h"
#include "common/base/json_text.h"

namespace roulette::chaos::view::serve {
namespace {

namespace fs = std::filesystem;

std::string event_of(const ordered_json& value) {
  return "data: " + json_line(value) + "\n\n";
}

}  // namespace

Viewers::Viewers(runtime::EventLoop& loop) : loop_(loop), timer_(loop, [this] { look(); }) {}

std::size_t Viewers::viewers() const {
  std::size_t all = 0;
  for (const auto& [dir, one] : runs_) all += one->viewers.size();
  return all;
}

// Whoever was looked at longest ago goes; nobody's whose page is open.
bool Viewers::make_room() {
  auto oldest = runs_.end();
  for (auto at = runs_.begin(); at != runs_.end(); ++at)
    if (at->second->viewers.empty() &&
        (oldest == runs_.end() || at->second->asked < oldest->second->asked))
      oldest = at;
  if (oldest == runs_.end()) return false;
  runs_.erase(oldest);
  return true;
}

Viewers::Watched* Viewers::watched(const fs::path& run_dir) {
  auto found = runs_.find(run_dir.string());
  if (found == runs_.end()) {
    if (runs_.size() >= kMaxRunsWatched && !make_room()) return nullptr;
    found = runs_.emplace(run_dir.string(), std::make_unique<Watched>(run_dir)).first;
    found->second->run.look();
  }
  found->second->asked = loop_.now();
  if (!timer_.armed()) timer_.arm(loop_.now() + kCatchUpEnded);
  return found->second.get();
}

std::optional<ordered_json> Viewers::picture(const fs::path& run_dir) {
  const Watched* one = watched(run_dir);
  if (one == nullptr) return std::nullopt;
  return one->run.as_json(loop_.now());
}

bool Viewers::has_room(const fs::path& run_dir) {
  return viewers() < kMaxViewers && watched(run_dir) != nullptr;
}

void Viewers::watch(const fs::path& run_dir, std::unique_ptr<runtime::LongAnswer> viewer) {
  Watched* one = watched(run_dir);
  if (one == nullptr) return;
  viewer->send("retry: 1000\n\n" + event_of(one->run.as_json(loop_.now())));
  if (!one->run.done()) one->viewers.push_back(std::move(viewer));
}

void Viewers::look() {
  const Instant now = loop_.now();
  std::erase_if(runs_, [&](const auto& run) {
    return run.second->viewers.empty() && run.second->asked + kWatchedAfterLastLook < now;
  });
  Duration wait = kLookInterval;
  for (const auto& [dir, one] : runs_) {
    if (one->run.done()) continue;
    if (one->run.look())
      wait = std::min(wait, one->run.state() == RunState::Live ? kCatchUpLive : kCatchUpEnded);
    send_news(*one);
  }
  const Instant end = loop_.now();
  if (wait == kLookInterval)
    wait = std::clamp((end - now) * kRestPerLook, kLookInterval, kLongestRest);
  if (!runs_.empty()) timer_.arm(end + wait);
}

void Viewers::send_news(Watched& one) {
  if (one.viewers.empty()) return;
  const Instant now = loop_.now();
  const bool done = one.run.done();
  const bool moved = one.run.caught_up() && one.run.picture().version() != one.sent_state.version;
  if (!done && !moved && now < one.sent + kNewsInterval) return;
  const bool whole = done || now >= one.sent_in_full + kFullUpdateInterval;
  const std::string news = event_of(one.run.as_json(now, whole ? ViewerState() : one.sent_state));
  std::erase_if(one.viewers, [&](const auto& viewer) { return !viewer->send(news); });
  one.sent = now;
  if (whole) one.sent_in_full = now;
  one.sent_state = one.run.everything_seen();
  if (done) one.viewers.clear();  // what was sent still arrives
}

}  // namespace roulette::chaos::view::serve
