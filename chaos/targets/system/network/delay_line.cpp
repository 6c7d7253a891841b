// See delay_line.h.
#include "chaos/targets/system/network/delay_line.h"

#include <algorithm>
#include <array>
#include <cstring>
#include <ctime>
#include <set>
#include <string>

#include <arpa/inet.h>
#include <linux/filter.h>
#include <linux/if_ether.h>
#include <net/if.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include "chaos/targets/system/network/network_namespace.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::size_t kMostHeldBytes = 32 << 20;
constexpr std::size_t kLargestFrameBytes = 256 << 10;  // before the device segments it
constexpr int kFramesPerTurn = 256;
constexpr int kPacketSocketBytes = 4 << 20;
// PACKET_VNET_HDR puts a virtio_net_hdr before each frame, with its pending checksum and
// segmentation, and takes it back when the frame is sent: see packet(7).
constexpr std::size_t kOffloadHeaderBytes = 10;

Instant delay_clock() {
  timespec now{};
  ::clock_gettime(CLOCK_MONOTONIC, &now);
  return Instant{now.tv_sec * 1'000'000 + now.tv_nsec / 1000};
}

template <class Value>
bool set_packet_option(int socket, int level, int option, const Value& value) {
  return ::setsockopt(socket, level, option, &value, sizeof value) == 0;
}

bool is_ethernet_device(const std::string& device) {
  const runtime::Descriptor any(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  ifreq request{};
  device.copy(request.ifr_name, IFNAMSIZ - 1);
  return ::ioctl(any.get(), SIOCGIFHWADDR, &request) == 0 &&
         request.ifr_hwaddr.sa_family == ARPHRD_ETHER;
}

// Receives the frames with this mark that arrive on loopback, and gives it to those that it sends.
Result<runtime::Descriptor> marked_packet_socket(std::uint32_t mark) {
  constexpr auto kAncillary = static_cast<std::uint32_t>(SKF_AD_OFF);
  std::array<sock_filter, 6> program{{{BPF_LD | BPF_W | BPF_ABS, 0, 0, kAncillary + SKF_AD_MARK},
                                      {BPF_JMP | BPF_JEQ | BPF_K, 0, 3, mark},
                                      {BPF_LD | BPF_W | BPF_ABS, 0, 0, kAncillary + SKF_AD_PKTTYPE},
                                      {BPF_JMP | BPF_JEQ | BPF_K, 1, 0, PACKET_OUTGOING},
                                      {BPF_RET | BPF_K, 0, 0, UINT32_MAX},
                                      {BPF_RET | BPF_K, 0, 0, 0}}};
  const sock_fprog filter{static_cast<unsigned short>(program.size()), program.data()};
  sockaddr_ll loopback{};
  loopback.sll_family = AF_PACKET;
  loopback.sll_protocol = htons(ETH_P_ALL);
  loopback.sll_ifindex = static_cast<int>(::if_nametoindex("lo"));
  runtime::Descriptor socket(::socket(AF_PACKET, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const int fd = socket.get();
  if (!socket || !set_packet_option(fd, SOL_SOCKET, SO_ATTACH_FILTER, filter) ||
      !set_packet_option(fd, SOL_SOCKET, SO_MARK, mark) ||
      !set_packet_option(fd, SOL_PACKET, PACKET_VNET_HDR, 1) ||
      ::bind(fd, reinterpret_cast<const sockaddr*>(&loopback), sizeof loopback) != 0)
    return network_call_error("cannot open a packet socket (a delay needs CAP_NET_RAW)");
  for (const auto& [forced, capped] :
       {std::pair{SO_RCVBUFFORCE, SO_RCVBUF}, std::pair{SO_SNDBUFFORCE, SO_SNDBUF}}) {
    if (!set_packet_option(fd, SOL_SOCKET, forced, kPacketSocketBytes))
      set_packet_option(fd, SOL_SOCKET, capped, kPacketSocketBytes);
  }
  return socket;
}

}  // namespace

DelayLine::DelayLine(const NetworkSide& side)
    : delay_{side.delay_us},
      jitter_{side.jitter_us},
      random_(side.seed),
      stop_(::eventfd(0, EFD_CLOEXEC)),
      buffer_(kLargestFrameBytes) {}

Result<std::unique_ptr<DelayLine>> DelayLine::open(int network, const NetworkSide& side,
                                                   std::uint32_t& next_mark) {
  std::unique_ptr<DelayLine> line(new DelayLine(side));
  if (!line->stop_) return network_call_error("cannot create an eventfd");
  const Status added = within_network(network, [&] { return line->add_devices(next_mark); });
  if (!added) return added.error();
  line->thread_ = std::thread(&DelayLine::serve, line.get());
  return line;
}

Status DelayLine::add_devices(std::uint32_t& next_mark) {
  std::set<std::string> devices;
  for (const InterfaceAddress& one : interface_addresses()) {
    // The ports of a bridge have only link-local addresses.
    if (!one.address.starts_with("fe80:") && is_ethernet_device(one.device))
      devices.insert(one.device);
  }
  if (devices.empty())
    return Error{ErrorKind::Refused, "a delay needs an Ethernet device: use `target: {tap: NAME}`"};
  for (const std::string& device : devices) {
    if (next_mark > kLastDelayMark) return Error{ErrorKind::Refused, "too many delays in one run"};
    Result<runtime::Descriptor> socket = marked_packet_socket(next_mark);
    if (!socket) return socket.error();
    outlets_.push_back(
        {std::move(socket).value(), static_cast<int>(::if_nametoindex(device.c_str()))});
    diversions_.push_back({device, next_mark++});
  }
  return {};
}

DelayTally DelayLine::finish() {
  if (!thread_.joinable()) return tally_;
  ::eventfd_write(stop_.get(), 1);
  thread_.join();
  take_frames();
  while (!frames_.empty()) send_first();
  return tally_;
}

void DelayLine::serve() {
  std::vector<pollfd> watched{{stop_.get(), POLLIN, 0}};
  for (const Outlet& outlet : outlets_) watched.push_back({outlet.socket.get(), POLLIN, 0});
  while (watched.front().revents == 0) {
    const std::int64_t wait_us =
        frames_.empty() ? 0 : std::max<std::int64_t>((frames_.front().due - delay_clock()).us, 0);
    const timespec wait{wait_us / 1'000'000, wait_us % 1'000'000 * 1000};
    ::ppoll(watched.data(), watched.size(), frames_.empty() ? nullptr : &wait, nullptr);
    take_frames();
    for (Instant now = delay_clock(); !frames_.empty() && frames_.front().due <= now;) {
      const std::int64_t held_us = (now - frames_.front().came).us;
      if (tally_.held++ == 0 || held_us < tally_.least_held_us) tally_.least_held_us = held_us;
      send_first();
    }
  }
}

void DelayLine::take_frames() {
  for (const Outlet& outlet : outlets_) {
    for (int taken = 0; taken < kFramesPerTurn; ++taken) {
      const ssize_t got = ::recv(outlet.socket.get(), buffer_.data(), buffer_.size(), MSG_TRUNC);
      if (got < 0) break;
      const auto size = static_cast<std::size_t>(got);
      if (size < kOffloadHeaderBytes + ETH_HLEN || size > buffer_.size() ||
          held_bytes_ + size > kMostHeldBytes) {
        ++tally_.lost;
        continue;
      }
      held_bytes_ += size;
      const Instant now = delay_clock();
      const auto drawn_us = static_cast<std::int64_t>(random_() >> 1) % (2 * jitter_.us + 1);
      frames_.push_back({&outlet,
                         now,
                         now + delay_ + microseconds(drawn_us) - jitter_,
                         {buffer_.begin(), buffer_.begin() + got}});
    }
  }
}

void DelayLine::send_first() {
  const Frame& frame = frames_.front();
  sockaddr_ll to{};
  to.sll_family = AF_PACKET;
  to.sll_ifindex = frame.outlet->device;
  std::memcpy(&to.sll_protocol, &frame.bytes[kOffloadHeaderBytes + 2 * ETH_ALEN],
              sizeof to.sll_protocol);
  if (::sendto(frame.outlet->socket.get(), frame.bytes.data(), frame.bytes.size(), 0,
               reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0)
    ++tally_.lost;
  held_bytes_ -= frame.bytes.size();
  frames_.pop_front();
}

}  // namespace roulette::chaos::targets
