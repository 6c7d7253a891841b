// A list whose copies share its pages: a snapshot is made of one while the ledger state changes.
//
// Invariant: a copy that share() gave never changes, whichever thread reads it. The list's one
// writer makes a page its own before it changes a row, so that this costs a page at a time and
// share() the pages' names. Rows keep their numbers, whatever is dropped before them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/assert.h"

namespace roulette::ledger {

template <class Row>
class SharedRows {
 public:
  static constexpr std::size_t kRowsPerPage = 32;

  SharedRows() = default;
  // Empty: the next row has this number.
  explicit SharedRows(std::size_t first)
      : first_page_(first / kRowsPerPage), first_(first), end_(first) {}

  // Numbers are [first(), end()).
  [[nodiscard]] std::size_t first() const { return first_; }
  [[nodiscard]] std::size_t end() const { return end_; }
  [[nodiscard]] std::size_t count() const { return end_ - first_; }

  [[nodiscard]] const Row& at(std::size_t number) const {
    ROULETTE_ASSERT(number >= first_ && number < end_);
    return (*pages_[number / kRowsPerPage - first_page_].rows)[number % kRowsPerPage];
  }
  [[nodiscard]] const Row& operator[](std::size_t number) const { return at(number); }
  [[nodiscard]] const Row& last() const { return at(end_ - 1); }
  // To be changed.
  [[nodiscard]] Row& edit(std::size_t number) {
    ROULETTE_ASSERT(number >= first_ && number < end_);
    return own(number);
  }

  Row& add(Row row) {
    if (end_ / kRowsPerPage == first_page_ + pages_.size()) pages_.push_back(new_page());
    Row& place = own(end_++);
    place = std::move(row);
    return place;
  }
  // Before the first one, which may have been removed from there.
  Row& add_first(Row row) {
    ROULETTE_ASSERT(first_ > 0);
    --first_;
    if (pages_.empty() || first_ / kRowsPerPage < first_page_) {
      pages_.push_front(new_page());
      first_page_ = first_ / kRowsPerPage;
    }
    Row& place = own(first_);
    place = std::move(row);
    return place;
  }
  // Their memory goes a page at a time.
  void remove_first(std::size_t count) {
    ROULETTE_ASSERT(count <= end_ - first_);
    first_ += count;
    for (; first_page_ < first_ / kRowsPerPage && !pages_.empty(); ++first_page_)
      pages_.pop_front();
  }
  void remove_last() {
    ROULETTE_ASSERT(end_ > first_);
    own(--end_) = Row();
    if (end_ % kRowsPerPage == 0) pages_.pop_back();
  }

  [[nodiscard]] SharedRows share() {
    for (Page& page : pages_) page.own = false;
    return *this;
  }

 private:
  struct Page {
    std::shared_ptr<std::vector<Row>> rows;
    bool own = true;  // no copy holds it
  };
  static Page new_page() { return {std::make_shared<std::vector<Row>>(kRowsPerPage), true}; }

  Row& own(std::size_t number) {
    Page& page = pages_[number / kRowsPerPage - first_page_];
    if (!page.own) page = {std::make_shared<std::vector<Row>>(*page.rows), true};
    return (*page.rows)[number % kRowsPerPage];
  }

  std::deque<Page> pages_;
  std::size_t first_page_ = 0;
  std::size_t first_ = 0;
  std::size_t end_ = 0;
};

}  // namespace roulette::ledger
