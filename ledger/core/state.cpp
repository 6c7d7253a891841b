// apply(): one function per command, and the questions others may ask.
//
// Invariant: see state.h. Coins and templates are coins.cpp's, blocks are chain.cpp's.
#include "ledger/core/state.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "common/base/mutants.h"
#include "common/bitcoin/script.h"
#include "common/bitcoin/spend.h"
#include "common/crypto/hash.h"
#include "common/wire/client_list.h"
#include "common/wire/limits.h"
#include "ledger/core/books.h"
#include "ledger/core/limits.h"

namespace roulette::ledger {

using wire::OutcomeKind;
using wire::WithdrawalState;

std::string customer_account(const std::string& name) {
  return "customer:" + name;
}
std::string reference_of(const WithdrawalId& id) {
  return to_hex(id.value());
}

// ---- Books ----

std::uint32_t Books::maturity(const Coin& coin) const {
  if (coin.creator) return 1;
  constexpr std::uint32_t kCoinbaseMaturity = 100;  // the consensus rule, counted as depth
  return coin.coinbase ? std::max(kCoinbaseMaturity, genesis->settle_depth) : genesis->settle_depth;
}

bool Books::settled(Ordinal ordinal) const {
  return ordinal < withdrawals.first() ||
         withdrawals[ordinal].view.state == WithdrawalState::Settled;
}

wire::WithdrawalView Books::view_of(Ordinal ordinal) const {
  wire::WithdrawalView view = withdrawals[ordinal].view;
  for (const bitcoin::OutPoint& input : withdrawals[ordinal].inputs) {
    const Coin* coin = coins.find(input);
    if (coin == nullptr || !coin->creator || settled(*coin->creator)) continue;
    if (std::find(view.parents.begin(), view.parents.end(), input.txid) == view.parents.end()) {
      view.parents.push_back(input.txid);
    }
  }
  return view;
}

Books Books::share() {
  Books copy(verifier);
  copy.genesis = genesis;
  copy.withdrawals = withdrawals.share();
  copy.coins = coins.share();
  copy.chain = chain.share();
  copy.balances = balances;
  copy.journals = journals;
  copy.closed = closed;
  copy.refused_after_end = refused_after_end;
  copy.archive = archive;
  return copy;
}

void Books::refresh_coin(const bitcoin::OutPoint& outpoint) {
  const Coin& coin = coins.at(outpoint);
  const bool fit = !reserved.contains(outpoint) && !coin.spent && coin.height != 0 &&
                   depth(coin.height) >= maturity(coin);
  if (fit)
    selectable.emplace(coin.amount_sat, outpoint);
  else
    selectable.erase({coin.amount_sat, outpoint});
}

// ---- Change ----

WithdrawalState state_by_facts(const Books& books, const Withdrawal& withdrawal) {
  const wire::WithdrawalView& view = withdrawal.view;
  if (view.reject != wire::RejectReason::None) return WithdrawalState::Rejected;
  if (view.height != 0) {
    return books.depth(view.height) >= books.genesis->settle_depth ? WithdrawalState::Settled
                                                                   : WithdrawalState::Confirmed;
  }
  if (!view.planned) return WithdrawalState::Requested;
  if (view.signed_tx.empty()) return WithdrawalState::Planned;
  return withdrawal.broadcast ? WithdrawalState::Broadcast : WithdrawalState::Signed;
}

void Change::refresh(Ordinal ordinal) {
  Withdrawal& withdrawal = books_.withdrawals.edit(ordinal);
  const bool was_settled = books_.settled(ordinal);
  withdrawal.view.state = state_by_facts(books_, withdrawal);
  touch(ordinal);
  const bool settled = books_.settled(ordinal);
  if (settled || withdrawal.view.state == WithdrawalState::Rejected)
    books_.unfinished.erase(ordinal);
  else
    books_.unfinished.insert(ordinal);
  if (settled == was_settled || !withdrawal.change) return;
  // Whoever spends our change gains or loses an unsettled parent.
  const auto child = books_.reserved.find(*withdrawal.change);
  if (child != books_.reserved.end() && !books_.settled(child->second)) touch(child->second);
}

void Change::touch(Ordinal ordinal) {
  if (seen_.insert(ordinal).second) changed_.push_back(books_.withdrawals[ordinal].view.id);
}

void Change::post(const std::string& debit, const std::string& credit, std::int64_t amount_sat,
                  const char* reason, const std::string& reference) {
  if (amount_sat == 0) return;
  // Kept on the account's normal side: what we have in `wallet`, what we owe in all others.
  const auto add = [this](const std::string& account, std::int64_t credited) {
    books_.balances[account] += account == "wallet" ? -credited : credited;
  };
  add(debit, -amount_sat);
  add(credit, amount_sat);
  postings_.push_back({debit, credit, amount_sat, reason, reference});
}

Applied Change::finish(wire::Outcome outcome) {
  return {std::move(outcome), std::move(changed_), std::move(postings_)};
}

// ---- the commands ----

namespace {

Applied nothing(OutcomeKind kind, std::string detail, std::optional<WithdrawalId> id = {}) {
  return {{kind, std::move(detail), id}, {}, {}};
}

const char* fault_of(const wire::Genesis& genesis) {
  const Bytes script = bitcoin::wallet_script(genesis.signature_form, genesis.wallet_output_key);
  if (script.empty() || genesis.wallet_script != script) {
    return "the wallet's script does not pay to its output key";
  }
  if (genesis.accounts.empty()) return "no accounts";
  std::vector<std::string> names = genesis.accounts;
  std::sort(names.begin(), names.end());
  if (std::adjacent_find(names.begin(), names.end()) != names.end()) return "an account twice";
  if (names.front().empty()) return "an account without a name";
  for (const std::int64_t amount : {genesis.fee_rate_sat_per_vb, genesis.withdrawal_fee_sat,
                                    genesis.min_amount_sat, genesis.max_amount_sat}) {
    if (!bitcoin::is_money(amount)) return "an amount out of range";
  }
  if (genesis.min_amount_sat > genesis.max_amount_sat) return "least amount above the greatest";
  if (genesis.settle_depth == 0) return "settle depth 0";
  return nullptr;
}

Applied apply_genesis(Books& books, const wire::Genesis& genesis) {
  if (const char* fault = open_books(books, genesis)) return nothing(OutcomeKind::Invalid, fault);
  return nothing(OutcomeKind::Applied, "");
}

wire::RejectReason refusal_of(const Books& books, const wire::Withdraw& withdraw) {
  using wire::RejectReason;
  const wire::Genesis& genesis = *books.genesis;
  const auto balance = books.balances.find(customer_account(withdraw.account));
  if (balance == books.balances.end()) return RejectReason::UnknownAccount;
  const bitcoin::ScriptType type = bitcoin::classify(withdraw.script);
  const bool payable = type == bitcoin::ScriptType::P2tr || type == bitcoin::ScriptType::P2wpkh ||
                       type == bitcoin::ScriptType::P2wsh;
  // A payment to ourselves would be an output of the wallet that no deposit explains.
  if (!payable || withdraw.script == genesis.wallet_script) return RejectReason::BadScript;
  if (withdraw.amount_sat < genesis.min_amount_sat ||
      withdraw.amount_sat < bitcoin::dust_limit_sat(withdraw.script)) {
    return RejectReason::AmountTooSmall;
  }
  if (withdraw.amount_sat > genesis.max_amount_sat) return RejectReason::AmountTooLarge;
  if (balance->second < withdraw.amount_sat + genesis.withdrawal_fee_sat) {
    return RejectReason::InsufficientFunds;
  }
  return RejectReason::None;
}

Ordinal record(Books& books, const wire::Withdraw& withdraw, wire::RejectReason reject) {
  const Ordinal ordinal = books.withdrawals.end();
  Withdrawal added;
  wire::WithdrawalView& view = added.view;
  view.id = withdraw.id;
  view.key = withdraw.key;
  view.account = withdraw.account;
  view.script = withdraw.script;
  view.amount_sat = withdraw.amount_sat;
  view.payload_digest = withdraw.payload_digest;
  view.client = withdraw.client;
  view.reject = reject;
  view.owner = withdraw.owner;
  view.requested_at_us = withdraw.requested_at_us;
  added.request_hash = request_hash(view);
  books.withdrawals.add(std::move(added));
  books.by_key.emplace(withdraw.key, ordinal);
  books.by_id.emplace(withdraw.id, ordinal);
  return ordinal;
}

// Two planted bugs (common/base/mutants.h): never called by any other build.
[[maybe_unused]] Applied rebuild_template(Books& books, Ordinal ordinal) {
  Withdrawal& again = books.withdrawals.edit(ordinal);
  const WithdrawalId id = again.view.id;
  if (!again.view.planned || again.view.height != 0) return nothing(OutcomeKind::Duplicate, "", id);
  // Without a new template, the old transaction would settle a withdrawal that has none.
  if (!books.waiting.empty() || !choose_coins(books, again.view.script, again.view.amount_sat))
    return nothing(OutcomeKind::Duplicate, "", id);
  Change change(books);
  again.view.planned.reset();
  again.view.signed_tx.clear();
  again.broadcast = false;
  books.waiting.insert(ordinal);
  change.refresh(ordinal);
  plan_waiting(books, change);
  return change.finish({OutcomeKind::Duplicate, "", id});
}
[[maybe_unused]] Applied hold_again(Books& books, const wire::Withdraw& withdraw) {
  Change change(books);
  change.post(customer_account(withdraw.account), "pending", withdraw.amount_sat, "hold",
              reference_of(withdraw.id));
  return change.finish({OutcomeKind::Duplicate, "", withdraw.id});
}

Applied apply_withdraw(Books& books, const wire::Withdraw& withdraw) {
  if (const auto known = books.by_key.find(withdraw.key); known != books.by_key.end()) {
    const wire::WithdrawalView& first = books.withdrawals[known->second].view;
    if (ROULETTE_MUTANT("template-rebuilt")) return rebuild_template(books, known->second);
    if (ROULETTE_MUTANT("batch-applied-twice") && mutants::process_salt() == 1)
      return hold_again(books, withdraw);
    if (first.payload_digest == withdraw.payload_digest ||
        ROULETTE_MUTANT("key-without-payload")) {
      return nothing(OutcomeKind::Duplicate, "", first.id);
    }
    return nothing(OutcomeKind::KeyConflict, "the key belongs to another payload", first.id);
  }
  if (const ArchivedKey* old = books.archived(wire::withdrawal_id_of(withdraw.key));
      old != nullptr && !ROULETTE_MUTANT("archived-key-paid-again")) {
    const WithdrawalId first(old->id);
    if (old->payload == payload_mark(withdraw.payload_digest))
      return nothing(OutcomeKind::Duplicate, "", first);
    return nothing(OutcomeKind::KeyConflict, "the key belongs to another payload", first);
  }
  if (books.closed) {
    ++books.refused_after_end;
    return nothing(OutcomeKind::Closed, "behind the end of the run");
  }
  if (withdraw.key.empty() || withdraw.key.size() > limits::kMaxIdempotencyKeyBytes) {
    return nothing(OutcomeKind::Invalid, "key empty or too long");
  }
  // The search above was for the id that belongs to the key.
  const bool taken = withdraw.id != wire::withdrawal_id_of(withdraw.key) &&
                     books.archived(withdraw.id) != nullptr &&
                     !ROULETTE_MUTANT("archived-key-paid-again");
  if (books.by_id.contains(withdraw.id) || taken) {
    return nothing(OutcomeKind::Invalid, "the withdrawal id is taken");
  }
  // An archive finds a withdrawal by its key's id alone.
  if (books.archive.rule && withdraw.id != wire::withdrawal_id_of(withdraw.key)) {
    return nothing(OutcomeKind::Invalid, "the withdrawal id is another key's");
  }
  if (withdraw.payload_digest !=
      wire::payload_digest(withdraw.account, withdraw.script, withdraw.amount_sat)) {
    return nothing(OutcomeKind::Invalid, "the digest is not this payload's");
  }
  Change change(books);
  const wire::RejectReason reject = refusal_of(books, withdraw);
  const Ordinal ordinal = record(books, withdraw, reject);
  change.refresh(ordinal);
  if (reject != wire::RejectReason::None) {
    return change.finish({OutcomeKind::Rejected, wire::reject_name(reject), withdraw.id});
  }
  change.post(customer_account(withdraw.account), "pending",
              withdraw.amount_sat + books.genesis->withdrawal_fee_sat, "hold",
              reference_of(withdraw.id));
  books.waiting.insert(ordinal);
  plan_waiting(books, change);
  return change.finish({OutcomeKind::Applied, "", withdraw.id});
}

// The signed transaction, or what is wrong. The signatures are checked against the template that
// stands in the books, never against bytes that came with the command.
Result<Bytes> assemble(const Books& books, const Withdrawal& withdrawal,
                       const wire::Signed& command) {
  const auto refuse = [](std::string why) { return Error{ErrorKind::Refused, std::move(why)}; };
  const wire::Template& planned = *withdrawal.view.planned;
  if (command.txid != planned.txid) return refuse("another txid");
  auto tx = bitcoin::parse_transaction(planned.unsigned_tx);
  ROULETTE_ASSERT(tx.ok());  // we built it
  const wire::Genesis& genesis = *books.genesis;
  const ByteSpan key = genesis.wallet_output_key;
  const auto sighashes = bitcoin::sighashes(genesis.signature_form, *tx, planned.prevouts);
  ROULETTE_ASSERT(sighashes.ok());
  const std::vector<Hash32>& hashes = sighashes.value();
  if (command.signatures.size() != hashes.size()) return refuse("not one signature per input");
  for (std::size_t i = 0; i < hashes.size(); ++i) {
    const crypto::WalletSignature& signature = command.signatures[i];
    if (!books.verifier->verify(key, hashes[i], signature) &&
        !ROULETTE_MUTANT("signed-unverified")) {
      return refuse("the signature of input " + std::to_string(i) + " does not verify");
    }
    tx->inputs[i].witness = bitcoin::witness(genesis.signature_form, key, signature);
  }
  return bitcoin::serialize(*tx);
}

// Keeps the longest journal of each signer's newest share epoch; two heads of one epoch and length
// are a fork, which is reported.
std::string keep_heads(Books& books, const std::vector<wire::JournalHead>& heads) {
  std::string forks;
  for (const wire::JournalHead& head : heads) {
    const auto [known, fresh] = books.journals.emplace(head.signer, head);
    const auto order = std::tie(head.share_epoch, head.length) <=>
                       std::tie(known->second.share_epoch, known->second.length);
    if (fresh || order < 0) continue;
    if (order > 0) {
      known->second = head;
    } else if (head.head != known->second.head) {
      forks += (forks.empty() ? "journal forks: signer-" : ", signer-") +
               std::to_string(head.signer.value()) + " at " + std::to_string(head.length);
    }
  }
  return forks;
}

// What an old coordinator still has to say of a withdrawal that is in the archive.
Applied unknown_or_archived(const Books& books, const WithdrawalId& id) {
  if (books.archived(id) == nullptr) return nothing(OutcomeKind::Invalid, "unknown withdrawal");
  return nothing(OutcomeKind::Ignored, "it is in the archive", id);
}

Applied apply_signed(Books& books, const wire::Signed& command) {
  const WithdrawalId id = command.withdrawal_id;
  const auto known = books.by_id.find(id);
  if (known == books.by_id.end()) return unknown_or_archived(books, id);
  Withdrawal& withdrawal = books.withdrawals.edit(known->second);
  if (!withdrawal.view.planned) return nothing(OutcomeKind::Invalid, "it has no template", id);
  if (!withdrawal.view.signed_tx.empty() && !ROULETTE_MUTANT("last-bytes-win")) {
    return nothing(OutcomeKind::Ignored, "the first valid bytes stand", id);
  }
  auto bytes = assemble(books, withdrawal, command);
  if (!bytes) return nothing(OutcomeKind::Invalid, bytes.error().message, id);
  Change change(books);
  withdrawal.view.signed_tx = std::move(bytes).value();
  withdrawal.signed_hash = crypto::sha256(withdrawal.view.signed_tx);
  if (withdrawal.view.height != 0) withdrawal.broadcast = true;  // a block had it before us
  std::string forks = keep_heads(books, command.journals);
  change.refresh(known->second);
  return change.finish({OutcomeKind::Applied, std::move(forks), id});
}

Applied apply_broadcast(Books& books, const wire::Broadcast& command) {
  const WithdrawalId id = command.withdrawal_id;
  const auto known = books.by_id.find(id);
  if (known == books.by_id.end()) return unknown_or_archived(books, id);
  Withdrawal& withdrawal = books.withdrawals.edit(known->second);
  if (!withdrawal.view.planned || withdrawal.view.planned->txid != command.txid) {
    return nothing(OutcomeKind::Invalid, "another txid", id);
  }
  if (withdrawal.view.state != WithdrawalState::Signed) {
    return nothing(OutcomeKind::Ignored, "not in state signed", id);
  }
  Change change(books);
  withdrawal.broadcast = true;
  change.refresh(known->second);
  return change.finish({OutcomeKind::Applied, "", id});
}

Applied apply_archive(Books& books, const wire::Archive& rule) {
  if (books.archive.rule == rule) return nothing(OutcomeKind::Ignored, "it stands so already");
  if (rule.page == 0 || rule.page > limits::kMostArchivePage)
    return nothing(OutcomeKind::Invalid, "a page of too few or too many");
  // Whatever a page holds must stay settled while blocks come and go above it.
  if (rule.after_blocks != 0 && rule.after_blocks <= books.genesis->settle_depth)
    return nothing(OutcomeKind::Invalid, "not deeper than the settle depth");
  books.archive.rule = rule;
  return nothing(OutcomeKind::Applied, "");
}

Applied apply_recall(Books& books, const wire::Recall& recall) {
  Change change(books);
  if (const char* why = bring_back(books, recall.page, change))
    return nothing(OutcomeKind::Ignored, why);
  return change.finish({OutcomeKind::Applied, "", {}});
}

Applied apply_end(Books& books) {
  if (books.closed) return nothing(OutcomeKind::Ignored, "closed already");
  books.closed = true;
  return nothing(OutcomeKind::Applied, "");
}

struct Apply {
  Books& books;
  Applied operator()(const wire::Genesis&) const {
    return nothing(OutcomeKind::Ignored, "the first genesis stands");
  }
  Applied operator()(const wire::Withdraw& v) const { return apply_withdraw(books, v); }
  Applied operator()(const wire::Signed& v) const { return apply_signed(books, v); }
  Applied operator()(const wire::Broadcast& v) const { return apply_broadcast(books, v); }
  Applied operator()(const wire::BlockConnected& v) const { return connect_block(books, v); }
  Applied operator()(const wire::BlockDisconnected& v) const { return disconnect_block(books, v); }
  Applied operator()(const wire::Checkpoint&) const {
    return nothing(OutcomeKind::Ignored, "changes nothing");
  }
  Applied operator()(const wire::EndOfRun&) const { return apply_end(books); }
  Applied operator()(const wire::Archive& v) const { return apply_archive(books, v); }
  Applied operator()(const wire::Recall& v) const { return apply_recall(books, v); }
};

}  // namespace

const char* open_books(Books& books, const wire::Genesis& genesis) {
  if (const char* fault = fault_of(genesis)) return fault;
  if (books.verifier == nullptr) books.verifier = &crypto::scheme_of(genesis.signature_form);
  if (books.verifier->facts().signatures != genesis.signature_form)
    return "another form of signatures than this replica verifies";
  books.genesis = genesis;
  books.chain.add({genesis.anchor_block, {}, {}});
  for (const char* account : {"pending", "fees", "wallet", "outside"}) books.balances[account] = 0;
  for (const std::string& name : genesis.accounts) books.balances[customer_account(name)] = 0;
  return nullptr;
}

// ---- State ----

State::State(const crypto::Scheme* verifier) : books_(std::make_unique<Books>(verifier)) {}
State::State(State&&) noexcept = default;
State& State::operator=(State&&) noexcept = default;
State::~State() = default;

Applied State::apply(const wire::Command& command) {
  if (!books_->genesis) {
    const auto* genesis = std::get_if<wire::Genesis>(&command.body);
    if (genesis == nullptr) return nothing(OutcomeKind::Ignored, "no genesis yet");
    return apply_genesis(*books_, *genesis);
  }
  Applied done = std::visit(Apply{*books_}, command.body);
  const bool grew = std::holds_alternative<wire::Withdraw>(command.body) ||
                    std::holds_alternative<wire::BlockConnected>(command.body);
  const bool taken = done.outcome.kind == OutcomeKind::Applied ||
                     done.outcome.kind == OutcomeKind::Rejected;
  if (grew && taken) done.archived = archive_oldest(*books_);
  return done;
}

std::optional<wire::WithdrawalView> State::by_id(const WithdrawalId& id) const {
  const auto known = books_->by_id.find(id);
  if (known == books_->by_id.end()) return std::nullopt;
  return books_->view_of(known->second);
}

std::optional<wire::WithdrawalView> State::by_key(const std::string& key) const {
  const auto known = books_->by_key.find(key);
  if (known == books_->by_key.end()) return std::nullopt;
  return books_->view_of(known->second);
}

std::optional<Hash32> State::archived(const WithdrawalId& id) const {
  const ArchivedKey* key = books_->archived(id);
  if (key == nullptr) return std::nullopt;
  return books_->archive.pages[key->page].name;
}

std::vector<Hash32> State::archive_pages() const {
  std::vector<Hash32> names;
  for (const Archive::Page& page : books_->archive.pages) names.push_back(page.name);
  return names;
}

std::optional<Hash32> State::last_archive_page() const {
  if (books_->archive.pages.empty()) return std::nullopt;
  return books_->archive.pages.back().name;
}

const std::optional<wire::Archive>& State::archive_rule() const {
  return books_->archive.rule;
}
std::size_t State::archived_withdrawals() const {
  return books_->archive.keys.size();
}

Result<State> State::open_page(const Hash32& name, ByteSpan bytes) const {
  if (crypto::sha256(bytes) != name)
    return Error{ErrorKind::Corrupt, "a page of the archive is not what its name says"};
  auto books = decode_archive_page(bytes, *books_->genesis, books_->verifier);
  if (!books) return books.error();
  State page(books_->verifier);
  *page.books_ = std::move(books).value();
  return page;
}

std::vector<wire::WithdrawalView> State::unfinished() const {
  std::vector<wire::WithdrawalView> views;
  for (const Ordinal ordinal : books_->unfinished) views.push_back(books_->view_of(ordinal));
  return views;
}

std::vector<wire::WithdrawalView> State::all() const {
  std::vector<wire::WithdrawalView> views;
  for (Ordinal i = books_->withdrawals.first(); i < books_->withdrawals.end(); ++i)
    views.push_back(books_->view_of(i));
  return views;
}

std::vector<wire::Balance> State::balances() const {
  std::vector<wire::Balance> list;
  for (const auto& [account, amount] : books_->balances) list.push_back({account, amount});
  return list;
}

std::vector<Reservation> State::reservations() const {
  std::vector<Reservation> list;
  for (const auto& [outpoint, ordinal] : books_->reserved) {
    list.push_back({outpoint, books_->withdrawals[ordinal].view.id});
  }
  return list;
}

std::vector<CoinView> State::coins() const {
  std::vector<CoinView> list;
  books_->coins.each([&](const bitcoin::OutPoint& outpoint, const Coin& coin) {
    if (coin.spent) return;
    list.push_back({outpoint, coin.amount_sat, coin.creator.has_value(), coin.height,
                    books_->selectable.contains({coin.amount_sat, outpoint})});
  });
  return list;
}

std::vector<wire::JournalHead> State::journal_heads() const {
  std::vector<wire::JournalHead> list;
  for (const auto& [signer, head] : books_->journals) list.push_back(head);
  return list;
}

const std::optional<wire::Genesis>& State::genesis() const {
  return books_->genesis;
}

wire::ChainTip State::tip() const {
  if (!books_->genesis) return {};
  return {books_->chain.last().hash, books_->tip_height()};
}

bool State::closed() const {
  return books_->closed;
}
std::uint64_t State::refused_after_end() const {
  return books_->refused_after_end;
}
std::size_t State::withdrawals() const {
  return books_->withdrawals.end();
}
Hash32 State::digest() const {
  return books_digest(*books_);
}
Bytes State::encode() const {
  return encode_books(*books_);
}
StateCopy State::share() {
  return StateCopy(std::make_shared<const Books>(books_->share()));
}
Bytes StateCopy::encode() const {
  return encode_books(*books_);
}
Result<State> State::decode(ByteSpan bytes, const crypto::Scheme* verifier) {
  auto books = decode_books(bytes, verifier);
  if (!books) return books.error();
  State state(verifier);
  *state.books_ = std::move(books).value();
  if (ROULETTE_MUTANT("archive-lost-with-wipe")) state.books_->archive.keys.forget_all();
  return state;
}

}  // namespace roulette::ledger
