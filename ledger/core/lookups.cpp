// Answers about withdrawals that are in the archive, and its last page on its way back.
//
// Invariant: what is answered from a page is what the books held when it was made: its name is the
// hash of its bytes, and the books keep the name. A page that cannot be read costs an answer here,
// never an outcome: apply knows all keys.
#include <algorithm>
#include <utility>

#include "ledger/core/limits.h"
#include "ledger/core/machine.h"

namespace roulette::ledger {

void Machine::page_made(const std::shared_ptr<const ArchivedPage>& page) {
  for (const WithdrawalId& id : page->ids) history.forget(id);
  unstored.push_back(page);
}

void Machine::look_up(Lookup lookup) {
  if (lookups.size() >= limits::kMaxArchiveLookups) return refuse(lookup);
  lookups.push_back(std::move(lookup));
}

// A question goes to another replica. A command was carried out: without the view its client hears
// that nobody knows yet, and asks again.
void Machine::refuse(const Lookup& lookup) {
  if (!peers.contains(lookup.connection)) return;
  const auto* asked = std::get_if<wire::LedgerAnswer>(&lookup.answer);
  if (asked == nullptr) return send(lookup.connection, lookup.answer);
  wire::LedgerAnswer reply;
  reply.request = asked->request;
  reply.index = asked->index;
  reply.available = false;
  send(lookup.connection, std::move(reply));
}

void Machine::advance_lookups() {
  if (std::exchange(recall_wanted, false) && !recalling && can_propose() && !preferred()) {
    if (const auto last = state.last_archive_page()) recalling = Recalling{*last, false};
  }
  while (!page_order) {
    const bool recalls = recalling && !recalling->proposed;
    if (!recalls && lookups.empty()) return;
    const Hash32 name = recalls ? recalling->page : lookups.front().page;
    const auto same = [&name](const auto& page) { return page->name == name; };
    const auto here = std::find_if(unstored.begin(), unstored.end(), same);
    if (here != unstored.end()) {
      page_there(name, (*here)->bytes);
    } else if (!recalls && open_page && open_page_name == name) {
      answer_from_page();
    } else {
      page_order = PageOrder{next_page_order++, name};
      out->push_back(ReadPage{page_order->number, name});
    }
  }
}

void Machine::handle(const PageRead& event) {
  if (!page_order || page_order->number != event.order) return;
  const Hash32 name = page_order->page;
  page_order.reset();
  if (event.bytes) return page_there(name, *event.bytes);
  page_missing(name);
}

void Machine::page_there(const Hash32& name, const Bytes& bytes) {
  auto opened = state.open_page(name, bytes);
  if (!opened) return page_missing(name);
  open_page = std::make_shared<const State>(std::move(opened).value());
  open_page_name = name;
  if (recalling && recalling->page == name && !recalling->proposed) {
    recalling->proposed = true;
    if (!propose_own(wire::Recall{bytes})) recalling.reset();
  }
  answer_from_page();
}

void Machine::answer_from_page() {
  for (Lookup& lookup : lookups) {
    if (lookup.page != open_page_name || !peers.contains(lookup.connection)) continue;
    if (auto* applied_to = std::get_if<wire::LedgerApplied>(&lookup.answer)) {
      applied_to->view = open_page->by_id(*lookup.id);
    } else if (auto* asked = std::get_if<wire::LedgerAnswer>(&lookup.answer)) {
      if (lookup.id) asked->view = open_page->by_id(*lookup.id);
      if (lookup.list) asked->page = state.page_of(*open_page, *lookup.list);
    }
    send(lookup.connection, std::move(lookup.answer));
  }
  std::erase_if(lookups, [this](const Lookup& l) { return l.page == open_page_name; });
}

void Machine::page_missing(const Hash32& name) {
  if (recalling && recalling->page == name) recalling.reset();
  for (const Lookup& lookup : lookups) {
    if (lookup.page == name) refuse(lookup);
  }
  std::erase_if(lookups, [&name](const Lookup& l) { return l.page == name; });
}

// Once per start, and only where the log says otherwise: of replicas with different settings, the
// last one to start wins. A log that never spoke of an archive has none, and it stays one
// that earlier versions read.
void Machine::propose_archive() {
  if (archive_proposed || !config.archive || !caught_up || !state.genesis()) return;
  const bool has_none = !state.archive_rule() && config.archive->after_blocks == 0;
  if (!has_none && state.archive_rule() != config.archive) {
    if (!propose_own(*config.archive)) return;
  }
  archive_proposed = true;
}

}  // namespace roulette::ledger
