// JSON values. They are nlohmann's json and ordered_json behind the part of their interface that we
// use: a source that includes the library takes about ten seconds longer to compile, so only
// json.cpp does. Names and behaviour are the library's, and its manual applies. `json` sorts the
// keys of an object, and `ordered_json` keeps them in the order of insertion.
//
// Every error is a JsonError with the library's text. To use more of the library, add the function
// here, or see library.h.
#pragma once

#include <compare>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <iosfwd>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "common/base/bytes.h"
#include "common/json/conversion.h"
#include "common/json/error.h"
#include "common/json/iterator.h"
#include "common/json/pointer.h"

namespace roulette {

enum class JsonType : std::uint8_t {
  null,
  object,
  array,
  string,
  boolean,
  number_integer,
  number_unsigned,
  number_float,
  binary,
  discarded
};

// What dump() does with bytes that are not valid UTF-8: throw, or print U+FFFD.
enum class JsonEncoding : std::uint8_t { strict, replace };

template <bool kOrdered>
class BasicJson {
 public:
  using value_t = JsonType;
  using error_handler_t = JsonEncoding;
  using exception = JsonError;
  using json_pointer = JsonPointer;
  using value_type = BasicJson;
  using const_reference = const BasicJson&;
  using iterator = JsonIterator<BasicJson>;
  using const_iterator = JsonIterator<const BasicJson>;
  class Element;
  using List = std::initializer_list<Element>;
  // Receives each key, and a null `key` where an object starts. The outermost keys have depth 1.
  using KeyObserver = std::function<void(int depth, const std::string* key)>;

  BasicJson(std::nullptr_t = nullptr) noexcept;
  BasicJson(JsonType type);
  BasicJson(const char* text);
  BasicJson(const std::string& text);
  BasicJson(std::string&& text);
  BasicJson(List list);  // an object if all elements are pairs of a string and a value
  BasicJson(const BasicJson<!kOrdered>& other);
  BasicJson(const BasicJson& other);
  BasicJson(BasicJson&& other) noexcept;
  template <json_conversion::Scalar T>
  BasicJson(T number) noexcept : BasicJson(Number{}, json_conversion::widened(number)) {}
  template <json_conversion::Writable<BasicJson> T>
  BasicJson(const T& value) : BasicJson() {
    json_conversion::write(*this, value);
  }
  BasicJson& operator=(BasicJson other) noexcept;
  ~BasicJson();

  [[nodiscard]] static BasicJson array(List list = {});
  [[nodiscard]] static BasicJson object(List list = {});
  // An empty array with room for `capacity` elements. The library has no such function.
  [[nodiscard]] static BasicJson reserved_array(std::size_t capacity);

  // Without exceptions, a text that is not JSON gives a discarded value.
  static BasicJson parse(std::string_view text, std::nullptr_t = nullptr, bool exceptions = true);
  static BasicJson parse(ByteSpan text, std::nullptr_t = nullptr, bool exceptions = true);
  static BasicJson parse(std::istream& in, std::nullptr_t = nullptr, bool exceptions = true);
  static BasicJson parse(std::istream&& in, std::nullptr_t = nullptr, bool exceptions = true) {
    return parse(in, nullptr, exceptions);
  }
  static BasicJson parse(std::string_view text, const KeyObserver& observer);
  [[nodiscard]] static bool accept(std::string_view text);
  [[nodiscard]] std::string dump(int indent = -1, char indent_with = ' ', bool only_ascii = false,
                                 JsonEncoding encoding = JsonEncoding::strict) const;

  [[nodiscard]] JsonType type() const noexcept;
  [[nodiscard]] const char* type_name() const noexcept;
  [[nodiscard]] bool is_null() const { return type() == JsonType::null; }
  [[nodiscard]] bool is_object() const { return type() == JsonType::object; }
  [[nodiscard]] bool is_array() const { return type() == JsonType::array; }
  [[nodiscard]] bool is_string() const { return type() == JsonType::string; }
  [[nodiscard]] bool is_boolean() const { return type() == JsonType::boolean; }
  [[nodiscard]] bool is_discarded() const { return type() == JsonType::discarded; }
  [[nodiscard]] bool is_number_unsigned() const { return type() == JsonType::number_unsigned; }
  [[nodiscard]] bool is_number_integer() const noexcept;  // signed or unsigned
  [[nodiscard]] bool is_number() const noexcept;
  [[nodiscard]] bool is_primitive() const noexcept;
  [[nodiscard]] bool is_structured() const noexcept;

  template <class T>
  [[nodiscard]] T get() const {
    if constexpr (std::is_arithmetic_v<T>)
      return number<T>();
    else if constexpr (std::is_same_v<T, std::string>)
      return text();
    else
      return json_conversion::read<T>(*this);
  }
  template <class T>
  T& get_to(T& out) const {
    if constexpr (json_conversion::ReadsItself<T, BasicJson>)
      from_json(*this, out);  // members that it does not read keep their values
    else
      out = get<T>();
    return out;
  }
  template <json_conversion::Readable<BasicJson> T>
  operator T() const {
    return get<T>();
  }
  // A string, without a copy.
  [[nodiscard]] const std::string& text() const;
  // Throws unless this is of `wanted` type, which is array or object.
  void expect(JsonType wanted) const;

  // The member, or `fallback` if this object has none of that name.
  template <class Key, class T>
  [[nodiscard]] auto value(const Key& key, const T& fallback) const {
    using Value = std::conditional_t<std::is_pointer_v<std::decay_t<T>>, std::string, T>;
    const BasicJson* found = member(key);
    return found != nullptr ? found->template get<Value>() : Value(fallback);
  }

  // On a const value, the element must exist. Otherwise it is created.
  BasicJson& operator[](std::size_t index);
  BasicJson& operator[](std::string_view key);
  BasicJson& operator[](const JsonPointer& pointer);
  const BasicJson& operator[](std::size_t index) const;
  const BasicJson& operator[](std::string_view key) const;
  const BasicJson& operator[](const JsonPointer& pointer) const;
  // Templates, so that an index of 0 is not taken for a null pointer.
  template <class Char>
  BasicJson& operator[](Char* key) {
    return (*this)[std::string_view(key)];
  }
  template <class Char>
  const BasicJson& operator[](Char* key) const {
    return (*this)[std::string_view(key)];
  }
  BasicJson& at(std::size_t index);
  BasicJson& at(std::string_view key);
  BasicJson& at(const JsonPointer& pointer);
  const BasicJson& at(std::size_t index) const;
  const BasicJson& at(std::string_view key) const;
  const BasicJson& at(const JsonPointer& pointer) const;
  [[nodiscard]] BasicJson& front() { return *begin(); }
  [[nodiscard]] BasicJson& back() { return *--end(); }
  [[nodiscard]] const BasicJson& front() const { return *begin(); }
  [[nodiscard]] const BasicJson& back() const { return *--end(); }

  [[nodiscard]] bool contains(std::string_view key) const;
  [[nodiscard]] bool contains(const JsonPointer& pointer) const;
  [[nodiscard]] std::size_t count(std::string_view key) const { return contains(key) ? 1 : 0; }
  [[nodiscard]] std::size_t size() const noexcept;
  [[nodiscard]] bool empty() const noexcept;
  [[nodiscard]] iterator find(std::string_view key) { return iterator(position_of(key)); }
  [[nodiscard]] iterator begin() { return iterator(first_position()); }
  [[nodiscard]] iterator end() { return iterator(end_position()); }
  [[nodiscard]] const_iterator find(std::string_view key) const {
    return const_iterator(position_of(key));
  }
  [[nodiscard]] const_iterator begin() const { return const_iterator(first_position()); }
  [[nodiscard]] const_iterator end() const { return const_iterator(end_position()); }
  [[nodiscard]] JsonItems<BasicJson> items() { return {begin(), end(), type()}; }
  [[nodiscard]] JsonItems<const BasicJson> items() const { return {begin(), end(), type()}; }

  void push_back(BasicJson value);
  void push_back(List list);  // on an object, a pair of a string and a value adds a member
  void emplace(std::string_view key, BasicJson value);  // unless the key is there
  iterator insert(const_iterator before, const BasicJson& value);
  iterator erase(const_iterator place);
  iterator erase(const_iterator first, const_iterator last);
  std::size_t erase(std::string_view key);
  void erase(std::size_t index);
  void clear() noexcept;
  void update(const BasicJson& members, bool merge_objects = false);
  void merge_patch(const BasicJson& patch);                                         // RFC 7396
  [[nodiscard]] static BasicJson diff(const BasicJson& from, const BasicJson& to);  // RFC 6902
  [[nodiscard]] BasicJson flatten() const;

  bool operator==(const BasicJson& other) const noexcept;
  std::partial_ordering operator<=>(const BasicJson& other) const noexcept;
  // As in the library, a discarded value is neither equal nor unequal to any JSON value.
  bool operator!=(const BasicJson& other) const noexcept;
  // Better matches than the built-in comparisons, which would convert this value.
  template <class T>
  requires std::is_scalar_v<T>
  bool operator==(T other) const noexcept { return *this == BasicJson(other); }
  template <class T>
  requires std::is_scalar_v<T> std::partial_ordering operator<=>(T other) const noexcept {
    return *this <=> BasicJson(other);
  }
  friend std::ostream& operator<<(std::ostream& out, const BasicJson& value) {
    return out << value.dump();
  }

  // The library gives these another meaning than the overloads above would: a key that is a JSON
  // value would be taken for an index, and a member or a list of elements for one array.
  void operator[](const json_conversion::JsonValue auto& key) const = delete;
  void at(const json_conversion::JsonValue auto& key) const = delete;
  void erase(const json_conversion::JsonValue auto& key) = delete;
  void push_back(std::same_as<std::pair<const std::string, BasicJson>> auto member) = delete;
  void insert(const_iterator before, List elements) = delete;

 private:
  struct Number {};
  BasicJson(Number, bool value) noexcept;
  BasicJson(Number, std::int64_t value) noexcept;
  BasicJson(Number, std::uint64_t value) noexcept;
  BasicJson(Number, double value) noexcept;
  template <class T>
  [[nodiscard]] T number() const;
  [[nodiscard]] const BasicJson* member(std::string_view key) const;
  [[nodiscard]] const BasicJson* member(const JsonPointer& pointer) const;
  [[nodiscard]] JsonPosition<BasicJson> position_of(std::string_view key) const;
  [[nodiscard]] JsonPosition<BasicJson> first_position() const;
  [[nodiscard]] JsonPosition<BasicJson> end_position() const;

  alignas(void*) std::byte library_value_[2 * sizeof(std::uint64_t)];
};

// An element of a braced list. The value is moved out of the list, which is const.
template <bool kOrdered>
class BasicJson<kOrdered>::Element {
 public:
  Element() = default;
  Element(List list) : value_(list) {}
  Element(const char* text) : value_(text) {}
  Element(std::string&& text) : value_(std::move(text)) {}
  Element(BasicJson&& value) : value_(std::move(value)) {}
  template <class T>
  requires(!std::is_array_v<T> && !std::is_same_v<T, Element> &&
           std::is_constructible_v<BasicJson, const T&>) Element(const T& value)
      : value_(value) {}

 private:
  friend BasicJson;
  [[nodiscard]] bool is_member() const;  // a pair of a string and a value

  mutable BasicJson value_;
};

extern template class BasicJson<false>;
extern template class BasicJson<true>;
using json = BasicJson<false>;
using ordered_json = BasicJson<true>;

}  // namespace roulette
