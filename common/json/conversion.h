// Which types convert to and from the values of json.h, and how. The rules are nlohmann's:
// - A type with the functions to_json(json&, const T&) and from_json(const json&, T&) uses them.
// - An enumeration is a signed number, and what converts to a string is that string.
// - A map with strings as keys is an object. Any other container, and a pair, is an array.
#pragma once

#include <concepts>
#include <cstdint>
#include <iterator>
#include <string>
#include <type_traits>
#include <utility>

namespace roulette::json_conversion {

template <class T>
concept Scalar = std::is_arithmetic_v<T>;

template <Scalar T>
[[nodiscard]] constexpr auto widened(T number) {
  if constexpr (std::is_same_v<T, bool>)
    return number;
  else if constexpr (std::is_floating_point_v<T>)
    return static_cast<double>(number);
  else if constexpr (std::is_signed_v<T>)
    return static_cast<std::int64_t>(number);
  else
    return static_cast<std::uint64_t>(number);
}

template <class T>
concept JsonValue = requires {
  typename T::json_pointer;
};

template <class T>
concept Text = std::is_class_v<T> && std::is_constructible_v<std::string, const T&>;

template <class T>
concept Pair = std::is_same_v<T, std::pair<typename T::first_type, typename T::second_type>>;

template <class T>
concept Container = requires(const T& elements) {
  *elements.begin();
  elements.end();
};

template <class T>
concept MapOfStrings =
    Container<T> && std::is_constructible_v<std::string, typename T::key_type> && requires {
  typename T::mapped_type;
};

// Converts to T and to nothing else, so that a to_json() of another type is not found.
template <class T>
struct Only {
  template <class U>
  requires std::same_as<std::remove_const_t<U>, T>
  operator U&() const;
};

template <class T, class Json>
concept WritesItself = requires(Json& out, Only<T> value) {
  to_json(out, value);
};

template <class T, class Json>
concept ReadsItself = requires(const Json& in, T& out) {
  from_json(in, out);
};

template <class T, class Json>
concept Writable =
    !JsonValue<T> && !std::is_same_v<T, typename Json::value_t> &&
    (std::is_enum_v<T> ||
     (std::is_class_v<T> && (Text<T> || Pair<T> || Container<T> || WritesItself<T, Json>)));

// What a value converts to implicitly. With `char`, an assignment to a string would be ambiguous.
template <class T, class Json>
concept Readable = (Scalar<T> && !std::is_same_v<T, char>) || std::is_same_v<T, std::string> ||
                   (!JsonValue<T> && ReadsItself<T, Json>);

template <class Json, class T>
void write(Json& out, const T& value) {
  if constexpr (WritesItself<T, Json>) {
    to_json(out, value);
  } else if constexpr (std::is_enum_v<T>) {
    out = static_cast<std::int64_t>(value);
  } else if constexpr (Text<T>) {
    out = std::string(value);
  } else if constexpr (Pair<T>) {
    out = {value.first, value.second};
  } else if constexpr (MapOfStrings<T>) {
    out = Json::object();
    for (const auto& [key, member] : value) out.emplace(std::string(key), Json(member));
  } else {
    if constexpr (requires { value.size(); })
      out = Json::reserved_array(value.size());
    else
      out = Json::array();
    for (const auto& element : value) out.push_back(Json(element));
  }
}

template <class T, class Json>
[[nodiscard]] T read(const Json& in) {
  T out{};
  if constexpr (JsonValue<T>) {
    out = in;
  } else if constexpr (ReadsItself<T, Json>) {
    from_json(in, out);
  } else if constexpr (std::is_enum_v<T>) {
    out = static_cast<T>(in.template get<std::int64_t>());
  } else if constexpr (Pair<T>) {
    in.expect(Json::value_t::array);
    in.at(0).get_to(out.first);
    in.at(1).get_to(out.second);
  } else if constexpr (requires { std::tuple_size<T>::value; }) {  // std::array
    in.expect(Json::value_t::array);
    for (std::size_t i = 0; i < out.size(); ++i) in.at(i).get_to(out[i]);
  } else if constexpr (MapOfStrings<T>) {
    in.expect(Json::value_t::object);
    for (const auto& [key, member] : in.items()) member.get_to(out[key]);
  } else {
    in.expect(Json::value_t::array);
    if constexpr (requires { out.reserve(0); }) out.reserve(in.size());
    for (const Json& element : in)
      out.insert(out.end(), element.template get<typename T::value_type>());
  }
  return out;
}

}  // namespace roulette::json_conversion
