// See finding.h.
#include "chaos/judge/finding.h"

namespace roulette::chaos::judge {

Finding::Finding(const char* its_code, std::initializer_list<Argument> given) : code(its_code) {
  for (const Argument& one : given) {
    if (one.record.file.empty())
      arguments.emplace(one.name, one.value);
    else
      records.emplace(one.name, one.record);
  }
}

Finding Finding::because(Finding cause) const {
  Finding out = *this;
  out.causes.push_back(std::move(cause));
  return out;
}

Finding Finding::with_detail(std::string text) const {
  Finding out = *this;
  out.detail = std::move(text);
  return out;
}

const RecordRef* Finding::deciding_record() const {
  const auto at = records.find("at"), first = records.find("first");
  if (at == records.end() || at->second.line == 0) return nullptr;
  const bool is_first_later = first != records.end() && first->second.file == at->second.file &&
                              first->second.line > at->second.line;
  return is_first_later ? &first->second : &at->second;
}

std::string Finding::text_argument(const std::string& name) const {
  const auto found = arguments.find(name);
  const auto* text = found == arguments.end() ? nullptr : std::get_if<std::string>(&found->second);
  return text == nullptr ? "" : *text;
}

}  // namespace roulette::chaos::judge
