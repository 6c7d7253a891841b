// Fuzz targets for the protocols of a tap, one for each conversation of tap_conversations.h.
//
// An input is a list of turns: a byte for the direction, two for the length, and the bytes. The
// messages that are read from it must not depend on how the turns are split.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "chaos/tap/frame_reader.h"
#include "chaos/tap/tap_protocol.h"
#include "common/base/assert.h"
#include "tests/fuzz/tap_conversations.h"
#include "tests/fuzz/targets.h"

namespace roulette::fuzz {
namespace {

constexpr std::size_t kTurnHead = 3;

std::string encoded_turns(const Conversation& conversation) {
  std::string out;
  for (const Turn& turn : conversation.turns) {
    out += {turn.answer ? '\1' : '\0', static_cast<char>(turn.bytes.size() >> 8),
            static_cast<char>(turn.bytes.size())};
    out += turn.bytes;
  }
  return out;
}

const chaos::tap::TapProtocolKind& protocol_of(const Conversation& conversation) {
  const std::string& first = std::ranges::find(conversation.turns, false, &Turn::answer)->bytes;
  const std::string& greeting = conversation.turns.front().bytes;
  const auto knows = [&](const chaos::tap::TapProtocolKind& kind) {
    return kind.recognise(first, "") == chaos::tap::Recognised::Yes ||
           kind.recognise("", greeting) == chaos::tap::Recognised::Yes;
  };
  return *std::ranges::find_if(chaos::tap::tap_protocols(), knows);
}

std::string messages_in(const chaos::tap::TapProtocolKind& kind, std::string_view input,
                        std::size_t piece_bytes) {
  std::unique_ptr<chaos::tap::TapProtocol> protocol = kind.open();
  std::string log;
  while (input.size() > kTurnHead) {
    const auto direction = static_cast<chaos::tap::Direction>(input[0] & 1);
    std::string_view turn = input.substr(kTurnHead, chaos::tap::network_number(input.substr(1, 2)));
    input.remove_prefix(kTurnHead + turn.size());
    static_cast<void>(kind.recognise(turn, ""));
    static_cast<void>(kind.recognise("", turn));
    while (!turn.empty()) {
      const Bytes piece = bytes_of(turn.substr(0, piece_bytes));  // a sanitizer sees its end
      chaos::tap::Framed framed = protocol->read(direction, text_of(piece));
      if (!framed.gave_up.empty()) return log;
      ROULETTE_ASSERT(framed.taken > 0 && framed.taken <= piece.size());
      ROULETTE_ASSERT(std::ranges::none_of(framed.names.recorded,
                                           [](unsigned char c) { return c < ' ' || c == 0x7f; }));
      turn.remove_prefix(framed.taken);
      if (framed.message)
        log += framed.names.recorded + std::to_string(framed.message->bytes) + framed.payload;
      if (framed.successor) protocol = std::move(framed.successor);
    }
  }
  return log;
}

}  // namespace

std::vector<Target> tap_targets() {
  std::vector<Target> targets;
  for (const Conversation& conversation : tap_conversations()) {
    const chaos::tap::TapProtocolKind* kind = &protocol_of(conversation);
    targets.push_back(
        {"tap-" + conversation.name,
         [&conversation] { return std::vector<Bytes>{bytes_of(encoded_turns(conversation))}; },
         [kind](ByteSpan input) {
           ROULETTE_ASSERT(messages_in(*kind, text_of(input), input.size()) ==
                           messages_in(*kind, text_of(input), 1));
         }});
  }
  return targets;
}

}  // namespace roulette::fuzz
