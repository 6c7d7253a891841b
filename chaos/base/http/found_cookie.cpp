// See found_cookie.h.
#include "chaos/base/http/found_cookie.h"

#include <mutex>
#include <utility>

namespace roulette::chaos::inline base {
namespace {

struct CookieSlot {
  std::mutex mutex;
  std::string credentials;
};

CookieSlot& cookie_slot() {
  static CookieSlot slot;
  return slot;
}

}  // namespace

void set_found_cookie(std::string credentials) {
  const std::lock_guard lock(cookie_slot().mutex);
  cookie_slot().credentials = std::move(credentials);
}

std::string found_cookie() {
  const std::lock_guard lock(cookie_slot().mutex);
  return cookie_slot().credentials;
}

}  // namespace roulette::chaos::inline base
