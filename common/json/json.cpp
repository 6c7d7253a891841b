// Each function of json.h calls the library's function of the same name.
#include "common/json/json.h"

#include <algorithm>
#include <istream>

#include "common/json/library.h"

namespace roulette {
namespace {

using LibraryType = nlohmann::json::value_t;
static_assert(static_cast<LibraryType>(JsonType::null) == LibraryType::null &&
              static_cast<LibraryType>(JsonType::object) == LibraryType::object &&
              static_cast<LibraryType>(JsonType::array) == LibraryType::array &&
              static_cast<LibraryType>(JsonType::string) == LibraryType::string &&
              static_cast<LibraryType>(JsonType::boolean) == LibraryType::boolean &&
              static_cast<LibraryType>(JsonType::number_integer) == LibraryType::number_integer &&
              static_cast<LibraryType>(JsonType::number_unsigned) == LibraryType::number_unsigned &&
              static_cast<LibraryType>(JsonType::number_float) == LibraryType::number_float &&
              static_cast<LibraryType>(JsonType::discarded) == LibraryType::discarded);

[[noreturn]] void rethrow(const nlohmann::json::exception& error) {
  const auto* syntax = dynamic_cast<const nlohmann::json::parse_error*>(&error);
  throw JsonError(error.what(), syntax != nullptr ? syntax->byte : 0);
}

// Returns what `call` returns, and throws a JsonError for an exception of the library.
template <class Call>
decltype(auto) translated(const Call& call) {
  try {
    return call();
  } catch (const nlohmann::json::exception& error) {
    rethrow(error);
  }
}

template <class Library>
auto& element(const Library& value) {
  using Json = BasicJson<std::is_same_v<Library, nlohmann::ordered_json>>;
  return *reinterpret_cast<Json*>(const_cast<Library*>(&value));
}

template <class Library>
auto owned(Library value) {
  BasicJson<std::is_same_v<Library, nlohmann::ordered_json>> out;
  library_value(out).swap(value);
  return out;
}

nlohmann::json::json_pointer library_pointer(const JsonPointer& pointer) {
  return nlohmann::json::json_pointer(pointer.to_string());
}

template <class Json>
using LibraryIterator = typename LibraryJson<std::is_same_v<Json, ordered_json>>::const_iterator;

template <class Json>
const LibraryIterator<Json>& library_iterator(const JsonPosition<Json>& position) {
  static_assert(sizeof(position) == sizeof(LibraryIterator<Json>));
  static_assert(std::is_trivially_destructible_v<LibraryIterator<Json>>);
  return *std::launder(reinterpret_cast<const LibraryIterator<Json>*>(&position));
}

template <class Json>
LibraryIterator<Json>& library_iterator(JsonPosition<Json>& position) {
  return *std::launder(reinterpret_cast<LibraryIterator<Json>*>(&position));
}

template <class Json>
JsonPosition<Json> position_at(const LibraryIterator<Json>& iterator) {
  JsonPosition<Json> position;
  library_iterator(position) = iterator;
  return position;
}

}  // namespace

JsonPointer::JsonPointer(std::string text) : text_(std::move(text)) {
  translated([&] { return library_pointer(*this); });
}

std::string JsonPointer::back() const {
  return translated([&] { return std::string(library_pointer(*this).back()); });
}

void JsonPointer::pop_back() {
  auto pointer = library_pointer(*this);
  translated([&] { pointer.pop_back(); });
  text_ = pointer.to_string();
}

JsonPointer JsonPointer::parent_pointer() const {
  return JsonPointer(library_pointer(*this).parent_pointer().to_string());
}

JsonPointer JsonPointer::operator/(const std::string& key) const {
  return JsonPointer((library_pointer(*this) / key).to_string());
}

JsonPointer JsonPointer::operator/(std::size_t index) const {
  return *this / std::to_string(index);
}

template <class Json>
JsonPosition<Json>::JsonPosition() noexcept {
  new (library_iterator_) LibraryIterator<Json>();
}

template <class Json>
JsonPosition<Json>::JsonPosition(const JsonPosition& other) noexcept {
  new (library_iterator_) LibraryIterator<Json>(library_iterator(other));
}

template <class Json>
JsonPosition<Json>& JsonPosition<Json>::operator=(const JsonPosition& other) noexcept {
  if (this != &other) library_iterator(*this) = library_iterator(other);
  return *this;
}

template <class Json>
Json& JsonPosition<Json>::value() const {
  return *translated([&] { return &element(*library_iterator(*this)); });
}

template <class Json>
const std::string& JsonPosition<Json>::key() const {
  return *translated([&] { return &library_iterator(*this).key(); });
}

template <class Json>
void JsonPosition<Json>::increment() {
  ++library_iterator(*this);
}

template <class Json>
void JsonPosition<Json>::decrement() {
  --library_iterator(*this);
}

template <class Json>
void JsonPosition<Json>::advance(std::ptrdiff_t steps) {
  translated([&] { library_iterator(*this) += steps; });
}

template <class Json>
bool JsonPosition<Json>::operator==(const JsonPosition& other) const {
  return translated([&] { return library_iterator(*this) == library_iterator(other); });
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(std::nullptr_t) noexcept {
  new (library_value_) LibraryJson<kOrdered>();
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(JsonType type) {
  new (library_value_) LibraryJson<kOrdered>(static_cast<LibraryType>(type));
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(const char* text) : BasicJson(std::string(text)) {}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(const std::string& text) : BasicJson(std::string(text)) {}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(std::string&& text) {
  new (library_value_) LibraryJson<kOrdered>(std::move(text));
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(Number /*tag*/, bool value) noexcept {
  new (library_value_) LibraryJson<kOrdered>(value);
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(Number /*tag*/, std::int64_t value) noexcept {
  new (library_value_) LibraryJson<kOrdered>(value);
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(Number /*tag*/, std::uint64_t value) noexcept {
  new (library_value_) LibraryJson<kOrdered>(value);
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(Number /*tag*/, double value) noexcept {
  new (library_value_) LibraryJson<kOrdered>(value);
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(const BasicJson<!kOrdered>& other) {
  new (library_value_) LibraryJson<kOrdered>(library_value(other));
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(const BasicJson& other) {
  new (library_value_) LibraryJson<kOrdered>(library_value(other));
}

template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(BasicJson&& other) noexcept {
  new (library_value_) LibraryJson<kOrdered>(std::move(library_value(other)));
}

// The library's rule: its own list cannot be made at run time.
template <bool kOrdered>
BasicJson<kOrdered>::BasicJson(List list)
    : BasicJson(std::ranges::all_of(list, &Element::is_member) ? object(list) : array(list)) {}

template <bool kOrdered>
bool BasicJson<kOrdered>::Element::is_member() const {
  const auto& pair = library_value(value_);
  return pair.is_array() && pair.size() == 2 && pair[0].is_string();
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::array(List list) {
  BasicJson out = reserved_array(list.size());
  for (const Element& item : list)
    library_value(out).push_back(std::move(library_value(item.value_)));
  return out;
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::reserved_array(std::size_t capacity) {
  BasicJson out(JsonType::array);
  library_value(out).template get_ref<typename LibraryJson<kOrdered>::array_t&>().reserve(capacity);
  return out;
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::object(List list) {
  BasicJson out(JsonType::object);
  for (const Element& item : list) {
    if (!item.is_member()) {
      throw JsonError("[json.exception.type_error.301] cannot create object from initializer list",
                      0);
    }
    auto& pair = library_value(item.value_);
    library_value(out).emplace(std::move(pair[0].template get_ref<std::string&>()),
                               std::move(pair[1]));
  }
  return out;
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::operator=(BasicJson other) noexcept {
  library_value(*this).swap(library_value(other));
  return *this;
}

template <bool kOrdered>
BasicJson<kOrdered>::~BasicJson() {
  std::destroy_at(&library_value(*this));
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::parse(std::string_view text, std::nullptr_t,
                                               bool exceptions) {
  return translated([&] {
    return owned(LibraryJson<kOrdered>::parse(text.begin(), text.end(), nullptr, exceptions));
  });
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::parse(ByteSpan text, std::nullptr_t, bool exceptions) {
  return parse(std::string_view(reinterpret_cast<const char*>(text.data()), text.size()), nullptr,
               exceptions);
}

// Through a text, so that the library's parser is compiled for one kind of input only.
template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::parse(std::istream& in, std::nullptr_t, bool exceptions) {
  return parse(std::string(std::istreambuf_iterator<char>(in), {}), nullptr, exceptions);
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::parse(std::string_view text, const KeyObserver& observer) {
  using Library = LibraryJson<kOrdered>;
  using Event = typename Library::parse_event_t;
  const auto observe = [&](int depth, Event event, const Library& parsed) {
    if (event == Event::object_start) observer(depth + 1, nullptr);
    if (event == Event::key) observer(depth, &element(parsed).text());
    return true;
  };
  return translated([&] { return owned(Library::parse(text.begin(), text.end(), observe)); });
}

template <bool kOrdered>
bool BasicJson<kOrdered>::accept(std::string_view text) {
  return nlohmann::json::accept(text.begin(), text.end());
}

template <bool kOrdered>
std::string BasicJson<kOrdered>::dump(int indent, char indent_with, bool only_ascii,
                                      JsonEncoding encoding) const {
  using Handler = nlohmann::json::error_handler_t;
  const Handler handler = encoding == JsonEncoding::strict ? Handler::strict : Handler::replace;
  return translated(
      [&] { return library_value(*this).dump(indent, indent_with, only_ascii, handler); });
}

template <bool kOrdered>
JsonType BasicJson<kOrdered>::type() const noexcept {
  return static_cast<JsonType>(library_value(*this).type());
}

template <bool kOrdered>
const char* BasicJson<kOrdered>::type_name() const noexcept {
  return library_value(*this).type_name();
}

template <bool kOrdered>
bool BasicJson<kOrdered>::is_number_integer() const noexcept {
  return library_value(*this).is_number_integer();
}

template <bool kOrdered>
bool BasicJson<kOrdered>::is_number() const noexcept {
  return library_value(*this).is_number();
}

template <bool kOrdered>
bool BasicJson<kOrdered>::is_primitive() const noexcept {
  return library_value(*this).is_primitive();
}

template <bool kOrdered>
bool BasicJson<kOrdered>::is_structured() const noexcept {
  return library_value(*this).is_structured();
}

template <bool kOrdered>
template <class T>
T BasicJson<kOrdered>::number() const {
  return translated([&] { return library_value(*this).template get<T>(); });
}

template <bool kOrdered>
const std::string& BasicJson<kOrdered>::text() const {
  expect(JsonType::string);
  return *library_value(*this).template get_ptr<const std::string*>();
}

template <bool kOrdered>
void BasicJson<kOrdered>::expect(JsonType wanted) const {
  if (type() == wanted) return;
  const std::string text = std::string("[json.exception.type_error.302] type must be ") +
                           BasicJson(wanted).type_name() + ", but is " + type_name();
  throw JsonError(text.c_str(), 0);
}

template <bool kOrdered>
const BasicJson<kOrdered>* BasicJson<kOrdered>::member(std::string_view key) const {
  const auto& value = library_value(*this);
  if (!value.is_object()) translated([&] { return value.value("", false); });  // throws
  const auto found = value.find(key);
  return found == value.end() ? nullptr : &element(*found);
}

template <bool kOrdered>
const BasicJson<kOrdered>* BasicJson<kOrdered>::member(const JsonPointer& pointer) const {
  if (!is_object()) return member("");  // throws
  return translated([&]() -> const BasicJson* {
    try {
      return &element(library_value(*this).at(library_pointer(pointer)));
    } catch (const nlohmann::json::out_of_range&) {
      return nullptr;
    }
  });
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::operator[](std::size_t index) {
  return *translated([&] { return &element(library_value(*this)[index]); });
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::operator[](std::string_view key) {
  return *translated([&] { return &element(library_value(*this)[std::string(key)]); });
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::operator[](const JsonPointer& pointer) {
  return *translated([&] { return &element(library_value(*this)[library_pointer(pointer)]); });
}

template <bool kOrdered>
const BasicJson<kOrdered>& BasicJson<kOrdered>::operator[](std::size_t index) const {
  return *translated([&] { return &element(library_value(*this)[index]); });
}

template <bool kOrdered>
const BasicJson<kOrdered>& BasicJson<kOrdered>::operator[](std::string_view key) const {
  return *translated([&] { return &element(library_value(*this)[key]); });
}

template <bool kOrdered>
const BasicJson<kOrdered>& BasicJson<kOrdered>::operator[](const JsonPointer& pointer) const {
  return *translated([&] { return &element(library_value(*this)[library_pointer(pointer)]); });
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::at(std::size_t index) {
  return element(library_value(std::as_const(*this).at(index)));
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::at(std::string_view key) {
  return element(library_value(std::as_const(*this).at(key)));
}

template <bool kOrdered>
BasicJson<kOrdered>& BasicJson<kOrdered>::at(const JsonPointer& pointer) {
  return element(library_value(std::as_const(*this).at(pointer)));
}

template <bool kOrdered>
const BasicJson<kOrdered>& BasicJson<kOrdered>::at(std::size_t index) const {
  return *translated([&] { return &element(library_value(*this).at(index)); });
}

template <bool kOrdered>
const BasicJson<kOrdered>& BasicJson<kOrdered>::at(std::string_view key) const {
  return *translated([&] { return &element(library_value(*this).at(key)); });
}

template <bool kOrdered>
const BasicJson<kOrdered>& BasicJson<kOrdered>::at(const JsonPointer& pointer) const {
  return *translated([&] { return &element(library_value(*this).at(library_pointer(pointer))); });
}

template <bool kOrdered>
bool BasicJson<kOrdered>::contains(std::string_view key) const {
  return library_value(*this).contains(key);
}

template <bool kOrdered>
bool BasicJson<kOrdered>::contains(const JsonPointer& pointer) const {
  return translated([&] { return library_value(*this).contains(library_pointer(pointer)); });
}

template <bool kOrdered>
std::size_t BasicJson<kOrdered>::size() const noexcept {
  return library_value(*this).size();
}

template <bool kOrdered>
bool BasicJson<kOrdered>::empty() const noexcept {
  return library_value(*this).empty();
}

template <bool kOrdered>
JsonPosition<BasicJson<kOrdered>> BasicJson<kOrdered>::position_of(std::string_view key) const {
  return position_at<BasicJson>(library_value(*this).find(key));
}

template <bool kOrdered>
JsonPosition<BasicJson<kOrdered>> BasicJson<kOrdered>::first_position() const {
  return position_at<BasicJson>(library_value(*this).begin());
}

template <bool kOrdered>
JsonPosition<BasicJson<kOrdered>> BasicJson<kOrdered>::end_position() const {
  return position_at<BasicJson>(library_value(*this).end());
}

template <bool kOrdered>
void BasicJson<kOrdered>::push_back(BasicJson value) {
  translated([&] { library_value(*this).push_back(std::move(library_value(value))); });
}

template <bool kOrdered>
void BasicJson<kOrdered>::push_back(List list) {
  if (is_object() && list.size() == 2 && list.begin()->value_.is_string())
    return emplace(list.begin()->value_.text(), std::move(std::next(list.begin())->value_));
  push_back(BasicJson(list));
}

template <bool kOrdered>
void BasicJson<kOrdered>::emplace(std::string_view key, BasicJson value) {
  translated(
      [&] { library_value(*this).emplace(std::string(key), std::move(library_value(value))); });
}

template <bool kOrdered>
auto BasicJson<kOrdered>::insert(const_iterator before, const BasicJson& value) -> iterator {
  return iterator(position_at<BasicJson>(translated([&] {
    return library_value(*this).insert(library_iterator(before.position()), library_value(value));
  })));
}

template <bool kOrdered>
auto BasicJson<kOrdered>::erase(const_iterator place) -> iterator {
  return iterator(position_at<BasicJson>(
      translated([&] { return library_value(*this).erase(library_iterator(place.position())); })));
}

template <bool kOrdered>
auto BasicJson<kOrdered>::erase(const_iterator first, const_iterator last) -> iterator {
  return iterator(position_at<BasicJson>(translated([&] {
    return library_value(*this).erase(library_iterator(first.position()),
                                      library_iterator(last.position()));
  })));
}

template <bool kOrdered>
std::size_t BasicJson<kOrdered>::erase(std::string_view key) {
  return translated([&] { return library_value(*this).erase(std::string(key)); });
}

template <bool kOrdered>
void BasicJson<kOrdered>::erase(std::size_t index) {
  translated([&] { library_value(*this).erase(index); });
}

template <bool kOrdered>
void BasicJson<kOrdered>::clear() noexcept {
  library_value(*this).clear();
}

template <bool kOrdered>
void BasicJson<kOrdered>::update(const BasicJson& members, bool merge_objects) {
  translated([&] { library_value(*this).update(library_value(members), merge_objects); });
}

template <bool kOrdered>
void BasicJson<kOrdered>::merge_patch(const BasicJson& patch) {
  translated([&] { library_value(*this).merge_patch(library_value(patch)); });
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::diff(const BasicJson& from, const BasicJson& to) {
  return translated(
      [&] { return owned(LibraryJson<kOrdered>::diff(library_value(from), library_value(to))); });
}

template <bool kOrdered>
BasicJson<kOrdered> BasicJson<kOrdered>::flatten() const {
  return translated([&] { return owned(library_value(*this).flatten()); });
}

template <bool kOrdered>
bool BasicJson<kOrdered>::operator==(const BasicJson& other) const noexcept {
  return library_value(*this) == library_value(other);
}

template <bool kOrdered>
bool BasicJson<kOrdered>::operator!=(const BasicJson& other) const noexcept {
  return library_value(*this) != library_value(other);
}

template <bool kOrdered>
std::partial_ordering BasicJson<kOrdered>::operator<=>(const BasicJson& other) const noexcept {
  return library_value(*this) <=> library_value(other);
}

template class JsonPosition<json>;
template class JsonPosition<ordered_json>;
template class BasicJson<false>;
template class BasicJson<true>;

#define ROULETTE_JSON_NUMBER(T)       \
  template T json::number<T>() const; \
  template T ordered_json::number<T>() const;
ROULETTE_JSON_NUMBER(bool)
ROULETTE_JSON_NUMBER(std::uint8_t)
ROULETTE_JSON_NUMBER(std::uint16_t)
ROULETTE_JSON_NUMBER(std::int32_t)
ROULETTE_JSON_NUMBER(std::uint32_t)
ROULETTE_JSON_NUMBER(std::int64_t)
ROULETTE_JSON_NUMBER(std::uint64_t)
ROULETTE_JSON_NUMBER(double)
#undef ROULETTE_JSON_NUMBER

}  // namespace roulette
