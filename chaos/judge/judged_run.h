// A verdict beside the history that it rests on, for who shows both.
//
// Invariant: the history is the one that the checkers saw.
#pragma once

#include "chaos/judge/history.h"
#include "chaos/judge/verdict.h"

namespace roulette::check {

struct JudgedRun {
  Verdict verdict;
  History history;
};

}  // namespace roulette::check
