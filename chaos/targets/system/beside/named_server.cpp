// See named_server.h.
#include "chaos/targets/system/beside/named_server.h"

#include "chaos/base/request/web_address.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kNamedServerInterval = milliseconds(250);

}  // namespace

NamedServer::NamedServer(runtime::EventLoop& loop, NameView view, const std::string& to,
                         std::string listen)
    : loop_(loop),
      view_(std::move(view)),
      host_(AddressParts(to).host),
      listen_(std::move(listen)),
      port_(AddressParts(to).port.value_or(0)),
      timer_(loop, [this] { look_again(); }),
      off_loop_(loop) {}

Result<std::unique_ptr<NamedServer>> NamedServer::open(runtime::EventLoop& loop,
                                                       const std::string& pod_uid,
                                                       const std::string& to,
                                                       const std::string& listen) {
  Result<NameView> view = NameView::open(pod_uid);
  if (!view) return view.error();
  std::unique_ptr<NamedServer> out(new NamedServer(loop, std::move(view).value(), to, listen));
  const Result<ResolvedName> found = out->view_.resolve(out->host_, "");
  if (!found) return found.error();
  if (!out->adopt(*found))
    return Error{ErrorKind::Preflight, out->host_ + " has no usable address there: correct `to`"};
  out->timer_.arm(loop.now() + kNamedServerInterval);
  return out;
}

std::vector<tap::SocketAddress> NamedServer::addresses() const {
  const std::lock_guard lock(mutex_);
  return addresses_;
}

// The tap is in the part's namespace, so loopback is the part's own. It must not be the tap.
bool NamedServer::adopt(const ResolvedName& found) {
  std::vector<tap::SocketAddress> usable;
  for (const std::string& ip : found.addresses) {
    const std::optional<tap::SocketAddress> address = tap::ip_address(ip, port_);
    if (address && (is_routed_address(ip) || tap::loopback_addresses(address->text())) &&
        !tap::same_place(address->text(), listen_))
      usable.push_back(*address);
  }
  if (usable.empty() || found.addresses == last_.addresses) return false;
  last_ = found;
  const std::lock_guard lock(mutex_);
  addresses_ = std::move(usable);
  return true;
}

void NamedServer::look_again() {
  const auto found = std::make_shared<Result<ResolvedName>>(Error{});
  off_loop_.run([this, found, name = last_.full_name] { *found = view_.resolve(host_, name); },
                [this, found] {
                  timer_.arm(loop_.now() + kNamedServerInterval);
                  if (*found && adopt(**found)) changed_();
                });
}

}  // namespace roulette::chaos::targets
