// See diagram.h.
#include "chaos/view/exploration/diagram.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "chaos/base/text/terminal_text.h"
#include "chaos/base/text/words.h"
#include "chaos/base/text/xml_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::view {
namespace {

using explore::KillSpared;
using explore::Observation;
using explore::Step;
using explore::StepKind;

constexpr std::size_t kColumns = 100;
constexpr std::size_t kTimeColumns = 10;
constexpr std::size_t kLaneColumns = 36;  // of all lanes together
constexpr std::size_t kWidestLane = 12;
constexpr std::size_t kMostLanes = 12;  // the last one takes all further ones
constexpr std::size_t kMostStepsInFull = 150;
constexpr const char* kClientLane = "(client)";
constexpr const char* kOtherLane = "(other)";

struct Row {
  std::size_t from = 0, to = 0;  // lanes; the same for a call that stays within its part
  std::string label;
  std::uint32_t at_ms = 0;
  bool irreversible = false, answer = false, some_operations = false, hand_over = false;
  std::string point = {};
};

struct Diagram {
  std::vector<std::string> lanes;
  std::vector<Row> rows;
  std::size_t hidden = 0;  // steps

  std::size_t lane(const std::string& name) {
    const auto index = static_cast<std::size_t>(std::ranges::find(lanes, name) - lanes.begin());
    if (index < lanes.size()) return index;
    if (lanes.size() < kMostLanes) lanes.push_back(lanes.size() + 1 < kMostLanes ? name : "(more)");
    return lanes.size() - 1;
  }
};

// At most `most` bytes, and so columns, without anything that acts on a terminal.
std::string shortened(const std::string& text, std::size_t most) {
  std::string visible = visible_line(text);
  if (visible.size() <= most) return visible;
  std::string out;
  for (std::string_view rest = visible;;) {
    const std::string_view next = take_character(rest).bytes;
    if (out.size() + next.size() + 1 > most) return out + "~";
    out += next;
  }
}

// The point without "before" or "after".
std::string label_of(const Step& step) {
  return step.point.substr(0, step.point.rfind('.'));
}

Row row_of(const Step& step, Diagram& diagram) {
  const bool is_call = step.kind == StepKind::BeforeCall;
  const std::string sender = !step.senders.empty() ? step.senders.front()
                             : step.client         ? kClientLane
                                                   : kOtherLane;
  std::string receiver = step.via;
  if (is_call && step.point.starts_with(step.via + ".send"))
    receiver = step.client ? kClientLane : kOtherLane;
  if (!step.receivers.empty()) receiver = step.receivers.front();
  Row row{diagram.lane(sender), diagram.lane(receiver), label_of(step),
          step.at_ms,           step.irreversible,      step.kind == StepKind::Answer,
          step.some_operations, step.hand_over,         step.point};
  if (row.answer) std::swap(row.from, row.to);
  if (step.senders.size() > 1) row.label += " of " + joined(step.senders, ", ");
  return row;
}

Diagram diagram_of(const Observation& observation) {
  std::vector<Step> steps = observation.steps;
  std::ranges::copy_if(observation.background, std::back_inserter(steps), &Step::some_operations);
  std::ranges::stable_sort(steps, {}, &Step::at_ms);
  Diagram diagram{{kClientLane}, {}};
  const auto is_folded = [](const Step& step) {
    return step.spared.kill != KillSpared::No && step.spared.kill != KillSpared::SameFiles &&
           !step.hand_over;
  };
  if (steps.size() > kMostStepsInFull) diagram.hidden = std::erase_if(steps, is_folded);
  for (const Step& step : steps) {
    if (step.kind != StepKind::AfterCall) diagram.rows.push_back(row_of(step, diagram));
  }
  return diagram;
}

std::string note_of(const Row& row) {
  return std::string(row.some_operations ? " (some)" : "") +
         (row.irreversible ? " IRREVERSIBLE" : "") + (row.hand_over ? " (hand-over)" : "");
}

// ---- text ----

// Names that do not fit side by side get a line each.
std::string lane_headings(const Diagram& diagram, std::size_t width) {
  const bool fit = std::ranges::all_of(
      diagram.lanes, [&](const std::string& name) { return visible_line(name).size() < width; });
  std::string out;
  std::string line(kTimeColumns, ' ');
  for (const std::string& name : diagram.lanes) {
    if (!fit) out += line + shortened(name, kColumns - line.size()) + "\n";
    const std::string cell = fit ? visible_line(name) : "|";
    line += cell + std::string(width - cell.size(), ' ');
  }
  return fit ? line.substr(0, line.find_last_not_of(' ') + 1) + "\n" : out;
}

std::string text_row(const Row& row, std::size_t lanes, std::size_t width) {
  std::string drawing((lanes - 1) * width + 1, ' ');
  for (std::size_t lane = 0; lane < lanes; ++lane) drawing[lane * width] = '|';
  const std::size_t left = std::min(row.from, row.to) * width;
  const std::size_t right = std::max(row.from, row.to) * width;
  if (left == right) {
    drawing[left] = '*';
  } else {
    drawing.replace(left + 1, right - left - 1, right - left - 1, row.irreversible ? '=' : '-');
    drawing[row.from < row.to ? right - 1 : left + 1] = row.from < row.to ? '>' : '<';
  }
  const std::string start = formatted("%5u ms  ", row.at_ms) + drawing + "  ";
  const std::string note = note_of(row);
  return start + shortened(row.label, kColumns - start.size() - note.size()) + note + "\n";
}

std::string paragraph(const std::string& text) {
  constexpr std::string_view kIndent = "  ";
  std::string out;
  std::string line;
  for (const std::string& word : split_at(text, ' ')) {
    const std::string shown = shortened(word, kColumns - kIndent.size());
    if (!line.empty() && line.size() + 1 + shown.size() > kColumns) {
      out += line + "\n";
      line = kIndent;
    } else if (!line.empty()) {
      line += ' ';
    }
    line += shown;
  }
  return out + line + "\n";
}

std::string lists_text(const Observation& observation) {
  std::set<std::string> background;
  for (const Step& step : observation.background) {
    if (!step.some_operations) background.insert(label_of(step));
  }
  std::string out;
  if (!background.empty()) out += paragraph("In the background: " + joined(background, ", "));
  if (!observation.rare.empty())
    out += paragraph("Seen too seldom to wait for: " + joined(observation.rare, ", "));
  for (const std::string& sentence : observation.blind_spots) out += paragraph("Note: " + sentence);
  return out;
}

// ---- SVG ----

constexpr std::size_t kLeftPx = 130;
constexpr std::size_t kLanePx = 120;
constexpr std::size_t kRowPx = 22;
constexpr std::size_t kTopPx = 44;
constexpr std::size_t kCharacterPx = 8;
constexpr std::size_t kMarkPx = 100;
constexpr std::size_t kLongestLabel = 80;
constexpr const char* kWarningColour = "#d9480f";  // readable on white and on black

std::string svg_text(std::size_t x, std::size_t y, const char* anchor, const std::string& text) {
  return formatted(R"(<text x="%zu" y="%zu" text-anchor="%s" stroke="none">)", x, y, anchor) +
         xml_text(text) + "</text>";
}

// A band behind a row, with its words at the right end.
std::string svg_mark(const std::string& words, std::size_t y, std::size_t width) {
  return formatted(R"(<g class="mark"><rect y="%zu" width="%zu" height="%zu"/>)", y - kRowPx / 2,
                   width, kRowPx) +
         svg_text(width - kCharacterPx, y + 4, "end", "✖ " + words) + "</g>\n";
}

std::string svg_row(const Row& row, std::size_t y, std::size_t label_x) {
  constexpr int kHeadPx = 8;
  const std::size_t from = kLeftPx + row.from * kLanePx;
  const std::size_t to = kLeftPx + row.to * kLanePx;
  const char* colour = row.irreversible ? kWarningColour : "currentColor";
  std::string out = formatted(R"(<g fill="%s" stroke="%s">)", colour, colour);
  if (from == to) {
    out += formatted(R"(<circle cx="%zu" cy="%zu" r="4"/>)", from, y);
  } else {
    out += formatted(R"(<path d="M%zu %zuH%zu" stroke-width="%d"%s/>)", from, y, to,
                     row.irreversible ? 3 : 1, row.answer ? R"( stroke-dasharray="5 3")" : "");
    out += formatted(R"(<path d="M%zu %zul%d -4v8z"/>)", to, y, from < to ? -kHeadPx : kHeadPx);
  }
  return out + svg_text(kLeftPx / 2, y + 4, "end", std::to_string(row.at_ms) + " ms") +
         svg_text(label_x, y + 4, "start", shortened(row.label, kLongestLabel) + note_of(row)) +
         "</g>\n";
}

}  // namespace

std::string diagram_text(const Observation& observation) {
  const Diagram diagram = diagram_of(observation);
  if (diagram.rows.empty())
    return "No message or system call belongs to an operation.\n" + lists_text(observation);
  const std::size_t gaps = std::max<std::size_t>(diagram.lanes.size() - 1, 1);
  const std::size_t width = std::min(kLaneColumns / gaps, kWidestLane);
  std::string out = lane_headings(diagram, width);
  for (const Row& row : diagram.rows) out += text_row(row, diagram.lanes.size(), width);
  if (std::ranges::any_of(diagram.rows, &Row::some_operations))
    out += "(some): not in every operation, as with replicas or a quorum\n";
  if (diagram.hidden > 0)
    out += "Not shown: " + counted(diagram.hidden, "step") + " at which a kill adds nothing\n";
  return out + lists_text(observation);
}

std::string diagram_svg(const Observation& observation, const DiagramMarks& marks) {
  const Diagram diagram = diagram_of(observation);
  if (diagram.rows.empty()) return "";
  const std::size_t label_x = kLeftPx + (diagram.lanes.size() - 1) * kLanePx + kLanePx / 2;
  std::size_t longest = 0;
  for (const Row& row : diagram.rows)
    longest = std::max(longest, shortened(row.label, kLongestLabel).size() + note_of(row).size());
  const std::size_t width = label_x + longest * kCharacterPx + (marks.empty() ? 0 : kMarkPx);
  const std::size_t height = kTopPx + diagram.rows.size() * kRowPx;
  std::string out = formatted(
      R"(<svg role="img" aria-label="Sequence diagram of one operation" width="%zu" height="%zu" )"
      R"(viewBox="0 0 %zu %zu" font-family="monospace" font-size="12" fill="currentColor">)",
      width, height, width, height);
  for (std::size_t lane = 0; lane < diagram.lanes.size(); ++lane) {
    const std::size_t x = kLeftPx + lane * kLanePx;
    out +=
        svg_text(x, kRowPx - 4, "middle", shortened(diagram.lanes[lane], kLanePx / kCharacterPx));
    out += formatted(R"(<path d="M%zu %zuV%zu" stroke="currentColor" opacity="0.3"/>)", x,
                     kRowPx + 4, height);
  }
  std::size_t y = kTopPx;
  for (const Row& row : diagram.rows) {
    if (const auto mark = marks.find(row.point); mark != marks.end())
      out += svg_mark(mark->second, y, width);
    out += svg_row(row, std::exchange(y, y + kRowPx), label_x);
  }
  return out + "</svg>\n";
}

}  // namespace roulette::chaos::view
