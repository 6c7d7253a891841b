// The planted bugs: what each does wrong, what brings it out, what must notice. See mutants.h.
//
// Invariant: a row is written before the bug is hunted; `must_fail` lists ids of docs/INVARIANTS.md
// and of the simulator's judge, one of which has to fail, or the bug counts as found by the wrong
// check. Every name is used by the code that it breaks, and no other is (tests/lint shows it).
#include "common/base/mutants.h"

namespace roulette::mutants {
namespace {

constexpr Mutant kMutants[] = {
    // ---- signer ----
    {"share-before-durable", "a share leaves before its record is durable", "any signing",
     "share-has-its-record",
     "record-not-yet-durable", "share-has-its-record"},
    {"epoch-reused", "boot epoch and nonces repeat after a restart", "a signer restarts",
     "nonce-never-reused",
     "signers-restarted", "nonce-never-reused"},
    {"last-record-skipped", "recovery leaves out the journal's last record",
     "a restart, the judge's own at the end too", "recovery-equality share-has-its-record"},
    {"outpoints-in-ram", "what an outpoint is bound to is not restored",
     "a restart, the judge's own at the end too", "recovery-equality no-conflicting-signature"},
    {"late-journal-trusted", "a signer whose founded journal is gone goes on with an empty one",
     "a journal is lost a second time", "journal-quarantine",
     "", ""},
    {"quarantine-skipped", "a signer goes on with a journal that was put back",
     "a journal is put back", "journal-quarantine",
     "journals-put-back", "share-has-its-record"},
    {"record-applied-late", "bindings wait for the disk's word", "a lying coordinator that hurries",
     "no-conflicting-signature"},
    {"nonce-back-to-pool", "a nonce that was used returns to the pool",
     "a lying coordinator that mixes sessions", "nonce-never-reused"},
    {"nonce-by-index", "the pool's oldest nonce is taken, whatever the request names",
     "a lying coordinator that mixes sessions or uses another's nonces",
     "nonce-never-reused signing-policy-respected"},
    {"outpoint-unbound", "a coin signed for once may be signed for otherwise",
     "a lying coordinator, a coin for another payment", "no-conflicting-signature"},
    {"amounts-unbound", "a coin is bound without its amount and script",
     "a lying coordinator, other amounts", "signing-policy-respected"},
    {"withdrawal-unbound", "a withdrawal may get a second transaction",
     "a lying coordinator, other coins", "no-conflicting-signature"},
    {"payload-unbound", "a withdrawal may get another payload",
     "a lying coordinator, another payload", "signing-policy-respected"},
    {"change-unchecked", "change may go anywhere", "a lying coordinator, foreign change",
     "signing-policy-respected"},
    {"fee-unchecked", "any fee is signed", "a lying coordinator, a high fee",
     "signing-policy-respected"},
    {"fee-most-unchecked", "a fee above the greatest allowed is signed where the size allows it",
     "a lying coordinator, many coins and a high fee", "signing-policy-respected"},
    {"fee-rate-unchecked", "a small fee is signed however small the transaction",
     "a lying coordinator, one coin and a high fee rate", "signing-policy-respected"},
    {"amount-unchecked", "any amount is signed",
     "a lying coordinator, an amount above the policy's", "signing-policy-respected"},
    {"dust-unchecked", "an output is signed that no node relays", "a lying coordinator, dust",
     "signing-policy-respected"},
    {"overspend-unchecked", "outputs above the inputs are signed",
     "a lying coordinator, outputs above the inputs", "signing-policy-respected"},
    {"outputs-uncounted", "a transaction of any number of outputs is signed",
     "a lying coordinator, change twice", "signing-policy-respected"},
    {"lock-unchecked", "a payment is signed that no block may hold for years",
     "a lying coordinator, a locktime", "signing-policy-respected"},
    {"age-unchecked", "a payment is signed that may be replaced or waits for its coin's age",
     "a lying coordinator, a low sequence", "signing-policy-respected"},
    {"client-key-unbound", "a client's one request is signed under any number of ids",
     "a lying coordinator, a request under another id", "signing-policy-respected"},
    {"client-unchecked", "a payment is signed that no client asked for",
     "a lying coordinator, a payment of its own", "signing-policy-respected"},
    {"prevout-trusted", "a coin's script is taken from the request, not from the configuration",
     "a lying coordinator, another script", "signing-policy-respected"},
    {"founded-empty", "a journal that is founded anew imports nothing",
     "a journal is lost and its signer provisioned again", "founded-journal-binds"},
    {"old-epoch-signed", "a request of another share epoch's group is signed",
     "a lying coordinator that keeps requests behind a move to a new share epoch",
     "signing-policy-respected share-epochs-apart"},
    {"bad-share-unblamed", "who sent a bad share is not told",
     "a lying signer", "bad-share-blamed"},

    // ---- signer, of one scheme ----
    {"musig2-nonce-twice", "MuSig2's nonces come in pairs with one secret", "any two sessions",
     "nonce-never-reused",
     "musig2-pays", "nonce-never-reused", "musig2"},
    {"high-s-accepted", "a token's S is taken as it comes: not made low, not demanded low",
     "any signing: half of a token's signatures have high S, and no node relays them (BIP 146)",
     "no-lost-withdrawal",
     "hsm-pays", "no-lost-withdrawal", "hsm"},
    {"hsm-session-after-fork", "a process stays with the token session that its parent opened",
     "a token that ends its sessions at a fork, as PKCS#11 has it", "",
     "hsm-pays", "key-unavailable", "hsm"},

    // ---- ledger ----
    {"signed-unverified", "the books take any bytes for a signature",
     "a lying coordinator that forges", "no-lost-withdrawal"},
    {"last-bytes-win", "a second signature replaces the first one's bytes",
     "two coordinators sign one template", "no-partial-transaction",
     "coordinators-paused", "no-partial-transaction"},
    {"checkpoint-ignored", "a replica goes on though the majority has another digest",
     "a replica's state is altered", "ledger-replicas-agree"},
    {"barrier-skipped", "a read is answered from what was applied so far",
     "a replica that lags", "idempotency-key-respected"},
    {"key-lost-at-snapshot", "a loaded snapshot knows no idempotency key",
     "a replica starts behind the trim, a client repeats its request",
     "ledger-replicas-agree idempotency-key-respected"},
    {"trim-before-confirmation", "the log is trimmed by a snapshot that was not read again",
     "any log that is trimmed", "ledger-replicas-agree"},
    {"snapshot-without-majority", "a snapshot is completed before a majority reported its digest",
     "any snapshot", "ledger-replicas-agree"},
    {"snapshot-unreadable", "a snapshot that is read lacks its reservations",
     "any log that could be trimmed", "snapshots-follow"},
    {"archived-key-paid-again", "a key whose withdrawal left the books is taken for a new one",
     "a client repeats its request long after", "idempotency-key-respected no-lost-withdrawal"},
    {"archive-lost-with-wipe", "a loaded snapshot knows no key of the archive",
     "a replica starts behind the trim, a client repeats its request long after",
     "ledger-replicas-agree idempotency-key-respected no-lost-withdrawal"},
    {"archive-not-stored", "pages of the archive stay with the replica that made them",
     "a replica restarts", "no-lost-withdrawal"},
    {"template-rebuilt", "a retried request gets a new template", "a client repeats its request",
     "no-conflicting-signature idempotency-key-respected",
     "requests-retried", "no-conflicting-signature"},
    {"coin-freed-by-roll-back", "a block that leaves the chain frees the coins it spent",
     "the node forgets blocks", "no-conflicting-signature",
     "blocks-forgotten", "no-conflicting-signature"},
    {"coins-in-map-order", "coin selection depends on a table's seed", "any withdrawal",
     "ledger-replicas-agree no-conflicting-signature",
     "replicas-restarted", "ledger-replicas-agree"},
    {"key-without-payload", "a key with another payload counts as a retry",
     "a client changes its payload", "idempotency-key-respected",
     "requests-retried", "idempotency-key-respected"},
    {"answer-before-apply", "the ledger answers when it queues a withdrawal",
     "a request is sent to both coordinators",
     "idempotency-key-respected no-lost-withdrawal",
     "requests-retried", "idempotency-key-respected"},
    {"batch-one-answer", "all commands of an entry are answered with the first one's outcome",
     "two commands at one moment", "idempotency-key-respected no-lost-withdrawal"},
    {"answer-while-waiting", "a request that is to wait for a signature is answered meanwhile",
     "a request just behind a planned withdrawal", "idempotency-key-respected no-lost-withdrawal"},
    {"batch-applied-twice", "eight entries from the tables' end on are posted twice at the start",
     "a replica restarts", "ledger-replicas-agree recovery-equality books-balance",
     "replicas-restarted", "ledger-replicas-agree"},
    {"stale-block-accepted", "a block is connected whatever it builds on",
     "both coordinators report a block",
     "chain-matches-ledger books-balance no-lost-withdrawal"},
    {"confirmation-final", "a block that leaves the chain takes nothing back",
     "the node forgets blocks", "no-lost-withdrawal",
     "blocks-forgotten", "no-lost-withdrawal"},
    {"settlement-posted-again", "a payment that settles again is posted again",
     "the node forgets settled blocks", "books-balance",
     "blocks-forgotten", "books-balance"},
    {"waiting-never-planned", "new change does not help who waits for coins",
     "more withdrawals than coins", "no-lost-withdrawal"},

    // ---- coordinator ----
    {"mempool-believed-once", "what the node once took is never missed again",
     "the node forgets its mempool and blocks", "no-lost-withdrawal",
     "blocks-forgotten-alone", "no-lost-withdrawal"},
    {"rebroadcast-signs-again", "what the node lost is signed again instead of sent again",
     "the node forgets its mempool and blocks", "no-lost-withdrawal no-partial-transaction",
     "blocks-forgotten", "signing-policy-respected"},
    {"own-aggregate-sent", "the own aggregate is sent, not the bytes read back",
     "two coordinators sign one template", "no-partial-transaction",
     "coordinators-paused", "no-partial-transaction"},
    {"sessions-unbounded", "an overdue session is followed by new ones with the same signers",
     "a signer that is slow or paused", "limits-respected"},
    {"carrier-lost", "a command that takes waiting news of broadcasts along is itself not sent",
     "a signature just behind another payment's broadcast", "no-lost-withdrawal quorum-continuity"},
    {"takeover-unread", "another's withdrawal is continued without a read through the barrier",
     "a coordinator dies or stands still", "takeover-reads-first"},
    {"stop-drops-work", "SIGTERM ends the process with work in flight", "SIGTERM",
     "orderly-stop-finishes"},
    {"blamed-asked-again", "a signer whose share was bad is asked again",
     "a lying signer", "limits-respected"},

    // ---- the making of a key ----
    {"key-held-early", "a member confirms recovery data that is not durable", "any key's making",
     "established-when-held", "", "", kCeremony},
    {"key-established-early", "a member says that a key is established before it is durable",
     "any key's making", "finished-when-established", "", "", kCeremony},
    {"key-finished-early", "a key counts as made when its test signatures stand",
     "any key's making", "finished-when-established", "", "", kCeremony},
    {"second-key-made", "a group that holds a key makes another", "a death while a key is written",
     "one-key ceremony-ends", "", "", kCeremony},
    {"trial-nonce-repeats", "test signatures have nonces without randomness",
     "a second round, or two sets with one member", "trial-nonce-once", "", "", kCeremony},
    {"trial-misses-member", "test signatures leave the last member out", "any key's making",
     "key-proven", "", "", kCeremony},
    {"trials-unchecked", "a key is established whatever its test signatures are",
     "a lying coordinator", "key-proven", "", "", kCeremony},
    {"keepers-unchecked", "a key is established though not all say that they keep it",
     "a lying coordinator", "key-proven", "", "", kCeremony},
    {"foreign-key-adopted", "a member takes another group's key for its own",
     "a lying coordinator", "key-of-this-group", "", "", kCeremony},
    {"part-dealt-bare", "a member tells its part of the key instead of what hides it",
     "new shares of a key", "part-hidden", "", "", kCeremony},
    {"renewed-key-unchecked", "a member takes new shares of whatever key they are",
     "new shares, and a lying coordinator", "key-stays", "", "", kCeremony},
    {"wrong-member-blamed", "a bad share of a test is blamed on the set's first member",
     "a lying member", "liar-named", "", "", kCeremony},

    // ---- engines and disks ----
    {"head-not-compared", "the log takes a batch of a proposer that is behind",
     "two replicas propose", "ledger-replicas-agree recovery-equality",
     "appends-paused", "ledger-replicas-agree"},
    {"synchronous-off", "a commit returns before the disk has it", "power loss",
     "share-has-its-record",
     "signers-lose-power", "share-has-its-record"},

    // ---- negative controls: harmless, the run must stay green ----
    {"control-heartbeat", "coordinators' heartbeats come half as often", "", "",
     "replicas-restarted"},
    {"control-nonce-pool", "twice as many public nonces are kept ready", "", "",
     "signers-restarted"},
    {"control-quiet", "a change of the number of signers is not recorded", "", "",
     "record-not-yet-durable"},
    {"control-other-quorum", "signers with high ids are asked first", "", "",
     "coordinators-paused"},
    // Planted as a bug ("reserved coins are free after a snapshot"); found harmless: who writes a
    // snapshot reads it again, refuses this one, and nothing is trimmed.
    {"control-slow-poll", "the node is asked half as often", "", "",
     "blocks-forgotten"},
};

}  // namespace

namespace detail {
std::uint64_t selected = 0;
std::atomic<std::uint64_t> reached = 0;
thread_local std::uint64_t process_salt = 0;
}  // namespace detail

std::span<const Mutant> all() { return kMutants; }

const Mutant* find(std::string_view name) {
  for (const Mutant& mutant : kMutants) {
    if (mutant.name == name) return &mutant;
  }
  return nullptr;
}

bool select(std::string_view name) {
  if (!name.empty() && find(name) == nullptr) return false;
  detail::selected = name.empty() ? 0 : number_of(name);
  detail::reached = 0;
  return true;
}

std::uint64_t reached() { return detail::reached; }

}  // namespace roulette::mutants
