// The events that only the built-in cluster writes. See history.h.
#include <functional>
#include <set>

#include "chaos/cluster/judge/field_sizes.h"
#include "chaos/cluster/judge/history.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/judge/record_reader.h"
#include "common/crypto/limits.h"

namespace roulette::chaos::cluster::load {
namespace {

constexpr std::size_t kPoint = 33;

class ClusterEventReader {
 public:
  explicit ClusterEventReader(History& history)
      : out_(history.events), gone_over_(history.gone_over), scheme_(history.scheme()) {}

  bool take(judge::Fields& f, const judge::EventHead& head, const std::string& event) {
    return take_life(f, head, event) || take_signing(f, head, event) ||
           take_requests(f, head, event) || take_tool(f, head, event) ||
           (scheme_.interactive && take_rounds(f, head, event));
  }

 private:
  bool take_life(judge::Fields& f, const judge::EventHead& head, const std::string& event) {
    if (event == "limits") {
      judge::keep(f, out_.limits, read_limits(f, head));
    } else if (event == "checkpoint" || event == "end_of_run_applied" ||
               event == "snapshot_ordered" || event == "snapshot_stored" ||
               event == "snapshot_loaded") {
      judge::keep(f, out_.digests,
                  DigestEvent{head, event, f.count("index"), f.hex("digest", kDigest)});
    } else if (event == "trim_ordered" || event == "log_trimmed") {
      judge::keep(f, event == "log_trimmed" ? out_.trims : out_.trim_orders,
           Trimmed{head, f.count("up_to"), f.count("newest")});
    } else if (event == "diverged") {
      judge::keep(f, out_.diverged, Diverged{head, f.count("index")});
    } else {
      return false;
    }
    return true;
  }

  static LimitsEvent read_limits(judge::Fields& f, const judge::EventHead& head) {
    LimitsEvent out{head, {}};
    static const std::set<std::string> common{"t_us", "wall_us", "process", "boot", "seq", "event"};
    const std::string suffix = "_bound";
    for (const scratch::JsonValue* value : f.raw().members()) {
      const std::string name(value->name);
      if (common.contains(name) || (name.size() > suffix.size() && name.ends_with(suffix)))
        continue;
      if (!value->is_number()) {
        f.fail("limit '" + name + "' is not a number");
        return out;
      }
      Limit limit{name, value->number, std::nullopt};
      const scratch::JsonValue* bound = f.raw().find(name + suffix);
      if (bound != nullptr && bound->is_number()) limit.bound = bound->number;
      out.limits.push_back(std::move(limit));
    }
    return out;
  }

  bool take_signing(judge::Fields& f, const judge::EventHead& head, const std::string& event) {
    if (event == "share_released" || event == "share_received") {
      const bool released = event == "share_released";
      ShareEvent share{head, {}, {}, {}, {}, {}, {}, {}, 0, false};
      share.signer = released ? head.process : scratch::Text(f.text("signer"));
      share.coordinator = released ? scratch::Text(f.text("coordinator")) : head.process;
      share.session_digest = f.hex("session_digest", kDigest);
      share.withdrawal_id = f.hex("withdrawal_id", kId);
      share.txid = f.hex("txid", kTxid);
      share.nonces = scratch::stored(f.hex_list("nonces", scheme_.recorded_nonce_size()));
      share.shares = scratch::stored(f.hex_list("shares", scheme_.share_size));
      if (released) {
        share.journal_length = f.count("journal_length");
        share.retry = f.boolean("retry");
      }
      judge::keep(f, released ? out_.released : out_.received, std::move(share));
    } else if (event == "session_opened") {
      judge::keep(
          f, out_.opened,
          SessionOpened{head, f.hex("withdrawal_id", kId), f.hex("txid", kTxid),
                        f.hex("session_digest", kDigest), scratch::stored(f.text_list("signers"))});
    } else if (event == "aggregated") {
      judge::keep(f, out_.aggregated,
           Aggregated{head, f.hex("withdrawal_id", kId), f.hex("txid", kTxid),
                      f.hex("session_digest", kDigest),
                      scratch::stored(f.any_hex_list("signatures", limits::kMaxSignatureBytes))});
    } else if (event == "broadcast") {
      judge::keep(f, out_.broadcasts,
           BroadcastEvent{head, f.hex("withdrawal_id", kId), f.hex("txid", kTxid),
                          f.any_hex("hex")});
    } else if (event == "broadcast_result") {
      judge::keep(f, out_.broadcast_results,
           BroadcastResult{head, f.hex("withdrawal_id", kId), f.hex("txid", kTxid),
                           f.text("outcome")});
    } else if (event == "signed_applied") {
      judge::keep(f, out_.signed_applied,
           SignedApplied{head, f.hex("withdrawal_id", kId), f.hex("txid", kTxid)});
    } else if (event == "signer_quarantined") {
      judge::keep(f, out_.quarantined, SignerQuarantined{head, f.text("signer"), f.text("reason")});
    } else {
      return false;
    }
    return true;
  }

  bool take_rounds(judge::Fields& f, const judge::EventHead& head, const std::string& event) {
    if (event == "round_computed") {
      RoundComputed round{head, f.hex("session_digest", kDigest), f.count("round"),
                          scratch::stored(f.hex_list("seeds", kDigest)), {}, {}};
      if (round.round < 1 || round.round > 3) f.fail("'round' is not 1, 2 or 3");
      if (round.round == 2) {
        round.session_id = f.hex("session_id", kDigest);
        round.nonces = scratch::stored(f.hex_list("nonces", kPoint));
      }
      judge::keep(f, out_.rounds, std::move(round));
    } else if (event == "seeds_made") {
      judge::keep(f, out_.seeds_made, SeedsMade{head, f.text("peer"), f.hex("seed", kDigest)});
    } else if (event == "check_failed") {
      const std::string session = f.has("session_digest") ? f.hex("session_digest", kDigest) : "";
      judge::keep(f, out_.failed_checks,
                  CheckFailed{head, f.text("check"), f.text("peer"), session});
    } else if (event == "signer_refused" && f.text("reason") == "check-failed") {
      judge::keep(f, out_.reported_checks,
           CheckReported{head, f.text("signer"), f.hex("session_digest", kDigest)});
    } else if (event == "refused" && f.text_or_empty("reason") == "check-failed") {
      judge::keep(f, out_.reported_checks,
           CheckReported{head, head.process, f.hex("session_digest", kDigest)});
    } else if (event == "session_cancelled") {
      // Any other reason is a check of the shares that failed at the coordinator.
      static const std::set<std::string> usual{"member-lost", "refused", "timeout", "not-needed"};
      const std::string why = f.text("why");
      if (!usual.contains(why))
        judge::keep(f, out_.failed_checks,
                    CheckFailed{head, why, "", f.hex("session_digest", kDigest)});
    } else {
      return event == "setup_started";  // no checker reads it
    }
    return true;
  }

  bool take_requests(judge::Fields& f, const judge::EventHead& head, const std::string& event) {
    if (event == "request_received") {
      judge::keep(f, out_.requests, RequestReceived{head, f.count("request"), f.text("kind")});
    } else if (event == "answered") {
      Answered answer{head, f.count("request"), static_cast<int>(f.integer("status")), {}, {}, {},
                      {}};
      answer.id = f.text_or_empty("id");
      answer.state = f.text_or_empty("state");
      answer.txid = f.text_or_empty("txid");
      answer.problem = f.text_or_empty("problem");
      judge::keep(f, out_.answers, std::move(answer));
    } else {
      return false;
    }
    return true;
  }

  bool take_tool(judge::Fields& f, const judge::EventHead& head, const std::string& event) {
    if (event == "renewal" && f.text("moment") == "goes_over")
      judge::keep(f, gone_over_, GoesOver{head, f.text("name"), f.count("share_epoch")});
    if (event == "node_height" && f.text("why") == "export") out_.chain_end = f.hex("hash", kTxid);
    return event == "renewal" || event == "node_height";
  }

  ClusterEvents& out_;
  std::vector<GoesOver>& gone_over_;
  const crypto::SchemeFacts& scheme_;
};

}  // namespace

void events(const std::string& run_dir, History& history) {
  std::vector<std::string> daemons;
  for (const Role role : {Role::Signer, Role::Coordinator, Role::Ledger}) {
    for (std::uint16_t i = 0; i < instances_of(history.plan(), role); ++i)
      daemons.push_back(ProcessName{role, i}.text());
  }
  judge::read_events(run_dir, history, history.events, daemons,
              std::bind_front(&ClusterEventReader::take, ClusterEventReader(history)));
}

}  // namespace roulette::chaos::cluster::load
