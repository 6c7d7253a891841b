// The iterators of json.h. `Json` is json or ordered_json. `Value` is one of them, const or not.
#pragma once

#include <cstddef>
#include <iterator>
#include <string>
#include <type_traits>
#include <utility>

namespace roulette {

// Holds an iterator of the library.
template <class Json>
class JsonPosition {
 public:
  JsonPosition() noexcept;
  JsonPosition(const JsonPosition& other) noexcept;
  JsonPosition& operator=(const JsonPosition& other) noexcept;
  ~JsonPosition() = default;

  [[nodiscard]] Json& value() const;
  [[nodiscard]] const std::string& key() const;
  void increment();
  void decrement();
  void advance(std::ptrdiff_t steps);  // not in an object
  bool operator==(const JsonPosition& other) const;

 private:
  alignas(void*) std::byte library_iterator_[4 * sizeof(void*)];
};

template <class Value>
class JsonIterator {
 public:
  using value_type = std::remove_const_t<Value>;
  using iterator_category = std::bidirectional_iterator_tag;
  using difference_type = std::ptrdiff_t;
  using pointer = Value*;
  using reference = Value&;

  JsonIterator() = default;
  explicit JsonIterator(const JsonPosition<value_type>& position) : position_(position) {}
  template <class Mutable>
  requires std::is_same_v<const Mutable, Value> JsonIterator(const JsonIterator<Mutable>& other)
      : position_(other.position()) {}

  [[nodiscard]] const JsonPosition<value_type>& position() const { return position_; }
  [[nodiscard]] const std::string& key() const { return position_.key(); }
  [[nodiscard]] Value& value() const { return position_.value(); }
  Value& operator*() const { return position_.value(); }
  Value* operator->() const { return &position_.value(); }

  JsonIterator& operator++() {
    position_.increment();
    return *this;
  }
  JsonIterator& operator--() {
    position_.decrement();
    return *this;
  }
  JsonIterator operator++(int) { return std::exchange(*this, ++JsonIterator(*this)); }
  JsonIterator operator--(int) { return std::exchange(*this, --JsonIterator(*this)); }
  JsonIterator operator+(std::ptrdiff_t steps) const {
    JsonIterator moved = *this;
    moved.position_.advance(steps);
    return moved;
  }
  template <class Other>
  bool operator==(const JsonIterator<Other>& other) const {
    return position_ == other.position();
  }

 private:
  JsonPosition<value_type> position_;
};

// A key and its value, also as a structured binding. The key of an array's element is its index.
// It is its own iterator.
template <class Value>
class JsonItem {
 public:
  using value_type = JsonItem;
  using iterator_category = std::input_iterator_tag;
  using difference_type = std::ptrdiff_t;
  using pointer = JsonItem*;
  using reference = JsonItem&;

  JsonItem(const JsonIterator<Value>& at, typename Value::value_t of) : at_(at), of_(of) {}

  [[nodiscard]] const std::string& key() const {
    if (of_ == Value::value_t::object) return at_.key();
    if (of_ == Value::value_t::array) index_text_ = std::to_string(index_);
    return index_text_;
  }
  [[nodiscard]] Value& value() const { return *at_; }
  template <std::size_t kPart>
  [[nodiscard]] decltype(auto) get() const {
    if constexpr (kPart == 0)
      return key();
    else
      return value();
  }

  JsonItem& operator*() { return *this; }
  JsonItem& operator++() {
    ++at_;
    ++index_;
    return *this;
  }
  bool operator==(const JsonItem& other) const { return at_ == other.at_; }

 private:
  JsonIterator<Value> at_;
  typename Value::value_t of_;
  std::size_t index_ = 0;
  mutable std::string index_text_;
};

template <class Value>
struct JsonItems {
  JsonIterator<Value> first, last;
  typename Value::value_t of;

  [[nodiscard]] JsonItem<Value> begin() const { return {first, of}; }
  [[nodiscard]] JsonItem<Value> end() const { return {last, of}; }
};

}  // namespace roulette

// NOLINTBEGIN(bugprone-std-namespace-modification): the standard allows these specializations.
template <class Value>
struct std::tuple_size<roulette::JsonItem<Value>> : std::integral_constant<std::size_t, 2> {};

template <std::size_t kPart, class Value>
struct std::tuple_element<kPart, roulette::JsonItem<Value>> {
  using type = std::conditional_t<kPart == 0, const std::string&, Value&>;
};
// NOLINTEND(bugprone-std-namespace-modification)
