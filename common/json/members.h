// ROULETTE_JSON_MEMBERS(Type, member...) defines to_json() and from_json() for a struct: it is an
// object with one required key for each member. Write it in the struct's namespace.
#pragma once

#include "common/json/json.h"

#define ROULETTE_JSON_MEMBERS(Type, ...)                                     \
  inline void to_json(::roulette::json& out, const Type& value) {            \
    ROULETTE_JSON_SCAN(ROULETTE_JSON_EACH(ROULETTE_JSON_WRITE, __VA_ARGS__)) \
  }                                                                          \
  inline void from_json(const ::roulette::json& in, Type& value) {           \
    ROULETTE_JSON_SCAN(ROULETTE_JSON_EACH(ROULETTE_JSON_READ, __VA_ARGS__))  \
  }

#define ROULETTE_JSON_WRITE(member) out[#member] = value.member;
#define ROULETTE_JSON_READ(member) in.at(#member).get_to(value.member);

// A macro cannot call itself, so each further scan of the text handles one more member: about 30.
#define ROULETTE_JSON_EACH(apply, member, ...) \
  apply(member) __VA_OPT__(ROULETTE_JSON_AGAIN ROULETTE_JSON_CALL(apply, __VA_ARGS__))
#define ROULETTE_JSON_AGAIN() ROULETTE_JSON_EACH
#define ROULETTE_JSON_CALL ()
#define ROULETTE_JSON_SCAN(...) \
  ROULETTE_JSON_SCAN_10(ROULETTE_JSON_SCAN_10(ROULETTE_JSON_SCAN_10(__VA_ARGS__)))
#define ROULETTE_JSON_SCAN_10(...) \
  ROULETTE_JSON_SCAN_3(ROULETTE_JSON_SCAN_3(ROULETTE_JSON_SCAN_3(__VA_ARGS__)))
#define ROULETTE_JSON_SCAN_3(...) ROULETTE_JSON_SCAN_1(ROULETTE_JSON_SCAN_1(__VA_ARGS__))
#define ROULETTE_JSON_SCAN_1(...) __VA_ARGS__
