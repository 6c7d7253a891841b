// The planted bugs: what each does wrong, what brings it out, what must notice. See mutants.h.
//
// Invariant: a row is written before the bug is hunted; `must_fail` lists ids of
// docs/cluster/invariants.md and of the simulator's judge, one of which has to fail, or the bug
// counts as found by the wrong check. Every name is used by the code that it breaks, and no other
// is (tests/lint shows it).
#include "common/base/mutants.h"

namespace roulette::mutants {
namespace {

constexpr Mutant kMutants[] = {
    // ---- signer ----
    {"share-before-durable", "a share is sent before its record is durable", "any signing",
     "share-has-its-record", "record-not-yet-durable", "share-has-its-record"},
    {"epoch-reused", "boot epoch and nonces repeat after a restart", "a signer restarts",
     "nonce-never-reused", "signers-restarted", "nonce-never-reused"},
    {"last-record-skipped", "recovery omits the journal's last record",
     "a restart, including the checker's final one", "recovery-equality share-has-its-record"},
    {"outpoints-in-ram", "outpoint bindings are not restored",
     "a restart, including the checker's final one", "recovery-equality no-conflicting-signature"},
    {"late-journal-trusted",
     "a signer that lost its replacement journal continues with an empty one",
     "a journal is lost a second time", "journal-quarantine", "", ""},
    {"quarantine-skipped", "a signer continues with a rolled-back journal",
     "a journal is rolled back", "journal-quarantine", "journals-put-back", "share-has-its-record"},
    {"record-applied-late", "bindings take effect only after the disk commit",
     "a Byzantine coordinator that sends requests back to back", "no-conflicting-signature"},
    {"nonce-back-to-pool", "a nonce that was used returns to the pool",
     "a Byzantine coordinator that mixes sessions", "nonce-never-reused"},
    {"nonce-by-index", "the pool's oldest nonce is taken, whatever the request names",
     "a Byzantine coordinator that mixes sessions or uses another's nonces",
     "nonce-never-reused signing-policy-respected"},
    {"outpoint-unbound", "a coin may be signed for a second transaction",
     "a Byzantine coordinator, a coin for another payment", "no-conflicting-signature"},
    {"amounts-unbound", "a coin is bound without its amount and script",
     "a Byzantine coordinator, other amounts", "signing-policy-respected"},
    {"withdrawal-unbound", "a withdrawal may get a second transaction",
     "a Byzantine coordinator, other coins", "no-conflicting-signature"},
    {"payload-unbound", "a withdrawal may get another payload",
     "a Byzantine coordinator, another payload", "signing-policy-respected"},
    {"change-unchecked", "change may go anywhere", "a Byzantine coordinator, foreign change",
     "signing-policy-respected"},
    {"fee-unchecked", "any fee is signed", "a Byzantine coordinator, a high fee",
     "signing-policy-respected"},
    {"fee-most-unchecked", "a fee above the greatest allowed is signed where the size allows it",
     "a Byzantine coordinator, many coins and a high fee", "signing-policy-respected"},
    {"fee-rate-unchecked", "a small fee is signed however small the transaction",
     "a Byzantine coordinator, one coin and a high fee rate", "signing-policy-respected"},
    {"amount-unchecked", "any amount is signed",
     "a Byzantine coordinator, an amount above the policy's", "signing-policy-respected"},
    {"dust-unchecked", "an output is signed that no node relays", "a Byzantine coordinator, dust",
     "signing-policy-respected"},
    {"overspend-unchecked", "outputs above the inputs are signed",
     "a Byzantine coordinator, outputs above the inputs", "signing-policy-respected"},
    {"outputs-uncounted", "a transaction of any number of outputs is signed",
     "a Byzantine coordinator, change twice", "signing-policy-respected"},
    {"lock-unchecked", "a payment with a locktime years ahead is signed",
     "a Byzantine coordinator, a locktime", "signing-policy-respected"},
    {"age-unchecked", "a replaceable or relatively time-locked payment is signed",
     "a Byzantine coordinator, a low sequence", "signing-policy-respected"},
    {"client-key-unbound", "a client's one request is signed under any number of ids",
     "a Byzantine coordinator, a request under another id", "signing-policy-respected"},
    {"client-unchecked", "a payment is signed that no client asked for",
     "a Byzantine coordinator, a payment of its own", "signing-policy-respected"},
    {"prevout-trusted", "a coin's script is taken from the request, not from the configuration",
     "a Byzantine coordinator, another script", "signing-policy-respected"},
    {"founded-empty", "a replacement journal imports nothing",
     "a journal is lost and its signer provisioned again", "founded-journal-binds"},
    {"old-epoch-signed", "a request of another share epoch's group is signed",
     "a Byzantine coordinator that replays requests after a change of share epoch",
     "signing-policy-respected share-epochs-apart"},
    {"bad-share-unblamed", "the sender of an invalid share is not identified", "a Byzantine signer",
     "bad-share-blamed"},

    // ---- signer, of one scheme ----
    {"musig2-nonce-twice", "MuSig2's nonces come in pairs with one secret", "any two sessions",
     "nonce-never-reused", "musig2-pays", "nonce-never-reused", "musig2"},
    {"high-s-accepted", "a token's high S value is neither normalised nor rejected",
     "any signing: half of a token's signatures have high S, and no node relays them (BIP 146)",
     "no-lost-withdrawal", "hsm-pays", "no-lost-withdrawal", "hsm"},
    {"hsm-session-after-fork", "a process keeps the token session that its parent opened",
     "a token that ends its sessions at a fork, as PKCS#11 specifies", "", "hsm-pays",
     "key-unavailable", "hsm"},
    {"sessions-restored", "every signer begins its first session from state that it saved",
     "all signers of a session restart", "signature-nonce-unique nonce-never-reused",
     "dkls-all-restarted", "signature-nonce-unique", "dkls"},
    {"one-session-restored", "signer 0 begins its first session from state that it saved",
     "that signer restarts", "nonce-never-reused", "dkls-all-restarted", "nonce-never-reused",
     "dkls"},
    {"session-id-repeats", "the session id depends only on the signer set",
     "two sessions of one signer set", "session-id-unique", "dkls-member-killed",
     "session-id-unique", "dkls"},
    {"seeds-kept", "a pair's seeds remain in use after a failed check", "a signer that cheats",
     "seeds-not-reused", "dkls-member-killed", "seeds-not-reused", "dkls"},
    {"dead-member-awaited", "a session that lost a member is not started again",
     "a signer dies within a session", "no-lost-withdrawal quorum-continuity",
     "dkls-member-killed", "quorum-continuity", "dkls"},

    // ---- ledger ----
    {"signed-unverified", "the ledger accepts any bytes as a signature",
     "a Byzantine coordinator that forges signatures", "no-lost-withdrawal"},
    {"last-bytes-win", "a second signature replaces the first one's bytes",
     "two coordinators sign one template", "no-partial-transaction", "coordinators-paused",
     "no-partial-transaction"},
    {"checkpoint-ignored", "a replica continues although the majority has a different digest",
     "a replica's state is altered", "ledger-replicas-agree"},
    {"barrier-skipped", "a read is answered from what was applied so far", "a replica that lags",
     "idempotency-key-respected"},
    {"key-lost-at-snapshot", "a loaded snapshot lacks the idempotency keys",
     "a replica starts behind the trim, a client repeats its request",
     "ledger-replicas-agree idempotency-key-respected"},
    {"trim-before-confirmation", "the log is trimmed by a snapshot that was not read again",
     "any log that is trimmed", "ledger-replicas-agree"},
    {"snapshot-without-majority", "a snapshot is completed before a majority reported its digest",
     "any snapshot", "ledger-replicas-agree"},
    {"snapshot-unreadable", "a snapshot that is read lacks its reservations",
     "any log that could be trimmed", "snapshots-follow"},
    {"archived-key-paid-again", "the key of an archived withdrawal is treated as new",
     "a client repeats its request long after", "idempotency-key-respected no-lost-withdrawal"},
    {"archive-lost-with-wipe", "a loaded snapshot lacks the archived keys",
     "a replica starts behind the trim, a client repeats its request long after",
     "ledger-replicas-agree idempotency-key-respected no-lost-withdrawal"},
    {"archive-not-stored", "pages of the archive stay with the replica that made them",
     "a replica restarts", "no-lost-withdrawal"},
    {"template-rebuilt", "a retried request gets a new template", "a client repeats its request",
     "no-conflicting-signature idempotency-key-respected", "requests-retried",
     "no-conflicting-signature"},
    {"coin-freed-by-roll-back", "a block that leaves the chain frees the coins it spent",
     "the node forgets blocks", "no-conflicting-signature", "blocks-forgotten",
     "no-conflicting-signature"},
    {"coins-in-map-order", "coin selection depends on a table's seed", "any withdrawal",
     "ledger-replicas-agree no-conflicting-signature", "replicas-restarted",
     "ledger-replicas-agree"},
    {"key-without-payload", "a key with another payload counts as a retry",
     "a client changes its payload", "idempotency-key-respected", "requests-retried",
     "idempotency-key-respected"},
    {"answer-before-apply", "the ledger answers when it queues a withdrawal",
     "a request is sent to both coordinators", "idempotency-key-respected no-lost-withdrawal",
     "requests-retried", "idempotency-key-respected"},
    {"batch-one-answer", "all commands of an entry are answered with the first one's outcome",
     "two commands at one moment", "idempotency-key-respected no-lost-withdrawal"},
    {"answer-while-waiting", "a request that is to wait for a signature is answered meanwhile",
     "a request just after a planned withdrawal", "idempotency-key-respected no-lost-withdrawal"},
    {"batch-applied-twice", "the last eight stored entries are posted twice at startup",
     "a replica restarts", "ledger-replicas-agree recovery-equality books-balance",
     "replicas-restarted", "ledger-replicas-agree"},
    {"stale-block-accepted", "a block is connected whatever it builds on",
     "both coordinators report a block", "chain-matches-ledger books-balance no-lost-withdrawal",
     "block-reported-late", "ledger-replicas-agree"},
    {"confirmation-final", "a block that leaves the chain is not undone", "the node forgets blocks",
     "no-lost-withdrawal", "blocks-forgotten", "no-lost-withdrawal"},
    {"settlement-posted-again", "a payment that settles again is posted again",
     "the node forgets settled blocks", "books-balance", "blocks-forgotten", "books-balance"},
    {"waiting-never-planned", "new change does not unblock withdrawals that wait for coins",
     "more withdrawals than coins", "no-lost-withdrawal"},

    // ---- coordinator ----
    {"mempool-believed-once", "a transaction that the node accepted once is never rebroadcast",
     "the node forgets its mempool and blocks", "no-lost-withdrawal", "blocks-forgotten-alone",
     "no-lost-withdrawal"},
    {"rebroadcast-signs-again", "what the node lost is signed again instead of sent again",
     "the node forgets its mempool and blocks", "no-lost-withdrawal no-partial-transaction",
     "blocks-forgotten", "signing-policy-respected"},
    {"own-aggregate-sent", "the coordinator broadcasts its own aggregate, not the ledger's copy",
     "two coordinators sign one template", "no-partial-transaction", "coordinators-paused",
     "no-partial-transaction"},
    {"sessions-unbounded", "an overdue session is followed by new ones with the same signers",
     "a signer that is slow or paused", "limits-respected"},
    {"carrier-lost", "a command that carries pending broadcast reports is not sent",
     "a signature just after another payment's broadcast", "no-lost-withdrawal quorum-continuity"},
    {"takeover-unread", "another coordinator's withdrawal is continued without a barrier read",
     "a coordinator dies or is paused", "takeover-reads-first"},
    {"stop-drops-work", "SIGTERM ends the process with work in flight", "SIGTERM",
     "orderly-stop-finishes"},
    {"blamed-asked-again", "a signer whose share was bad is asked again", "a Byzantine signer",
     "limits-respected"},

    // ---- the making of a key ----
    {"key-held-early", "a member confirms recovery data that is not durable", "any key generation",
     "established-when-held", "", "", kCeremony},
    {"key-established-early", "a member says that a key is established before it is durable",
     "any key generation", "finished-when-established", "", "", kCeremony},
    {"key-finished-early", "a key counts as established once its test signatures verify",
     "any key generation", "finished-when-established", "", "", kCeremony},
    {"second-key-made", "a group that holds a key generates another",
     "a kill while a key is written", "one-key ceremony-ends", "", "", kCeremony},
    {"trial-nonce-repeats", "test signatures have nonces without randomness",
     "a second round, or two sets with one member", "trial-nonce-once", "", "", kCeremony},
    {"trial-misses-member", "test signatures leave the last member out", "any key generation",
     "key-proven", "", "", kCeremony},
    {"trials-unchecked", "a key is established whatever its test signatures are",
     "a Byzantine coordinator", "key-proven", "", "", kCeremony},
    {"keepers-unchecked", "a key is established although not all members confirmed storing it",
     "a Byzantine coordinator", "key-proven", "", "", kCeremony},
    {"foreign-key-adopted", "a member takes another group's key for its own",
     "a Byzantine coordinator", "key-of-this-group", "", "", kCeremony},
    {"part-dealt-bare", "a member reveals its part of the key instead of the blinded value",
     "new shares of a key", "part-hidden", "", "", kCeremony},
    {"renewed-key-unchecked", "a member accepts new shares of any key",
     "new shares, and a Byzantine coordinator", "key-stays", "", "", kCeremony},
    {"wrong-member-blamed", "a bad share of a test is blamed on the set's first member",
     "a Byzantine member", "liar-named", "", "", kCeremony},

    // ---- engines and disks ----
    {"head-not-compared", "the log takes a batch of a proposer that is behind",
     "two replicas propose", "ledger-replicas-agree recovery-equality", "appends-paused",
     "ledger-replicas-agree"},
    {"synchronous-off", "a commit returns before the disk has it", "power loss",
     "share-has-its-record", "signers-lose-power", "share-has-its-record"},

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
    {"control-slow-poll", "the node is asked half as often", "", "", "blocks-forgotten"},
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
