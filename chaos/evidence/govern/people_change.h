// Whether enough people signed that others take their place: somebody added or removed, a key or a
// role replaced, another number of approvals.
//
// Invariant: whoever is changed has no say in it. Those who could allow a run together can change
// the people, too: an operator and as many approvers as a run needs. Where too few of these are
// left, one person is changed by all others, two at least. A function of its arguments.
#pragma once

#include <set>
#include <string>

#include "chaos/evidence/govern/people.h"

namespace roulette::chaos::evidence::govern {

// Who is there now and would be removed, or have another key or role.
[[nodiscard]] std::set<std::string> changed_people(const People& now, const People& next);

// What is missing, in words; empty: it is in force.
[[nodiscard]] std::string change_lacks(const People& now, const People& next,
                                       const std::set<std::string>& signers);

}  // namespace roulette::chaos::evidence::govern
