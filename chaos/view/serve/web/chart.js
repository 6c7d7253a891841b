// A run on one time axis: throughput, latency, the quorum, and a lane for every process.
//
// Invariant: draws what it is given and decides nothing; colours come from the page's style, and no
// mark differs from another by colour alone. The tables beside a chart say the same in words.
import {visible} from "./dom.js";
import {absencesOf, ASKED, capital, clock, healthAt, isMember, loadStart, P99, progressStep,
        quorumOf, role, SENT} from "./moment.js";

const TOP_PX = 26, ROOM = {left: 104, right: 14}, NARROW = {left: 88, right: 8};
const NARROW_PX = 560, FONT_PX = 12, LANE_PX = 20, GAP_PX = 38, TIMES_PX = 26;
const HEIGHTS = {flow: 96, waits: 84, quorum: 56};

function colours(canvas) {
  const style = getComputedStyle(canvas);
  const names = ["ink", "faint", "line", "good", "bad", "care", "flow", "paper", "away"];
  const entry = (name) => [name, style.getPropertyValue(`--${name}`).trim()];
  return Object.fromEntries(names.map(entry));
}

// Draws in the page's pixels, sharp on any screen.
class Sheet {
  constructor(canvas, height) {
    const width = canvas.clientWidth, scale = window.devicePixelRatio || 1;
    canvas.style.height = `${height}px`;
    canvas.width = Math.round(width * scale);
    canvas.height = Math.round(height * scale);
    Object.assign(this, {width, height, pen: canvas.getContext("2d"), colour: colours(canvas)});
    this.pen.scale(scale, scale);
    this.pen.font = `${FONT_PX}px system-ui, sans-serif`;
  }

  text(words, x, y, {colour = this.colour.ink, align = "left", most} = {}) {
    Object.assign(this.pen, {fillStyle: colour, textAlign: align, textBaseline: "middle"});
    this.pen.fillText(visible(String(words)), x, y, most);
  }

  // A point whose y is null is a gap.
  stroke(points, colour, {width = 1.5, dash = []} = {}) {
    this.pen.beginPath();
    for (const part of unbroken(points)) {
      part.forEach(([x, y], i) => i === 0 ? this.pen.moveTo(x, y) : this.pen.lineTo(x, y));
      // Alone between two gaps it would be a line without length.
      if (part.length === 1) this.pen.lineTo(part[0][0] + 2, part[0][1]);
    }
    Object.assign(this.pen, {strokeStyle: colour, lineWidth: width});
    this.pen.setLineDash(dash);
    this.pen.stroke();
    this.pen.setLineDash([]);
  }
}

// The parts of a line between its gaps.
function unbroken(points) {
  const parts = [[]];
  for (const point of points) {
    if (point[1] !== null)
      parts.at(-1).push(point);
    else if (parts.at(-1).length > 0)
      parts.push([]);
  }
  return parts.filter((part) => part.length > 0);
}

// In the plan's order of groups; other names come last.
function laneNames(run) {
  const order = run.plan.lane_order;
  const rank = (name) => (order.indexOf(role(name)) + order.length + 1) % (order.length + 1);
  return run.processes.map((one) => one.name)
      .sort((a, b) => rank(a) - rank(b) || a.localeCompare(b, "en", {numeric: true}));
}

function heightOf(run) {
  const {flow, waits} = HEIGHTS;
  const quorum = run.plan.threshold === null ? 0 : HEIGHTS.quorum + GAP_PX;
  return TOP_PX + flow + GAP_PX + waits + GAP_PX + quorum + LANE_PX * run.processes.length +
      TIMES_PX;
}

// Round steps for about so many labels.
function niceStep(range, labels) {
  const rough = range / labels, power = 10 ** Math.floor(Math.log10(rough));
  return [1, 2, 5, 10].map((factor) => factor * power).find((step) => step >= rough);
}
const TIME_STEPS_S = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 14400];

class Drawing extends Sheet {
  constructor(canvas, run, from, to) {
    super(canvas, heightOf(run));
    Object.assign(this, {run, from, to, room: this.width < NARROW_PX ? NARROW : ROOM});
  }

  x(ms) {
    const {left, right} = this.room;
    return left + (ms - this.from) / (this.to - this.from) * (this.width - left - right);
  }

  // The finest series that reaches back to where the picture begins, as [ms of its middle, bucket].
  rows() {
    const {recent, series} = this.run;
    const {first, width_ms, buckets} =
        recent.buckets.length > 0 && recent.first * 1000 <= Math.max(0, this.from) + 1000 ? recent :
                                                                                            series;
    this.width_ms = width_ms;
    // A bucket that is still filling waits until its middle, which a run may end before.
    const end = Math.min(this.to, this.run.now_ms) + (this.run.state === "live" ? 0 : width_ms / 2);
    return buckets.map((bucket, i) => [(first + i + 0.5) * width_ms, bucket])
        .filter(([ms]) => ms >= this.from - width_ms && ms <= end);
  }

  // As x(), but a time outside the picture is at its edge.
  within(ms) { return this.x(Math.min(Math.max(ms, this.from), this.to)); }

  // A title above its ground, and the two ends of the scale beside it.
  frame(top, height, title, most, words) {
    const {left, right} = this.room;
    this.text(title, 4, top - 16, {most: this.width - 8});
    for (const share of [0, 1]) {
      const y = top + height * (1 - share);
      this.stroke([[left, y], [this.width - right, y]], this.colour.line, {width: 1});
      this.text(words(most * share), left - 6, y, {colour: this.colour.faint, align: "right"});
    }
    return (value) => top + height * (1 - Math.min(value, most) / most);
  }
}

function drawFlow(d, top, rows) {
  const a_second = (count) => count * 1000 / d.width_ms;
  const moved = progressStep(d.run);
  const most =
      niceStep(Math.max(1, ...rows.map(([, b]) => a_second(Math.max(b[ASKED], b[moved])))), 1);
  const bars = moved === SENT ? "broadcast" : "accepted";
  const what = capital(d.run.plan.labels.operations);
  const title = `${what} per second: ${bars} (bars), requested (dashed)`;
  const y = d.frame(top, HEIGHTS.flow, title, most, String);
  const base = top + HEIGHTS.flow;
  d.pen.fillStyle = d.colour.flow;
  for (const [ms, bucket] of rows) {
    const x = d.x(ms - d.width_ms / 2), to = d.within(ms + d.width_ms / 2);
    const left = Math.max(x, d.room.left), height = base - y(a_second(bucket[moved]));
    d.pen.fillRect(left, base - height, Math.max(to - left - (to - x > 4 ? 1 : 0), 0.5), height);
  }
  d.stroke(
      rows.map(([ms, bucket]) => [d.within(ms), y(a_second(bucket[ASKED]))]),
      d.colour.ink, {dash: [4, 3], width: 1.2});
}

// On a logarithmic scale: a quorum's loss is a thousand times an answer.
function drawWaits(d, top, rows) {
  const usual = d.run.latency.undisturbed_p99_ms;
  const seen = rows.map(([, bucket]) => bucket[P99]).filter((ms) => ms !== null);
  const most = 10 ** Math.ceil(Math.log10(Math.max(100, usual ?? 0, ...seen)));
  const height = (ms) => Math.max(0, Math.log10(ms) / Math.log10(most));
  const scale = (share) => share === 0 ? "1 ms" : `${most / 1000} s`;
  const y = d.frame(top, HEIGHTS.waits, "Time to acceptance (p99)", 1, scale);
  const at = (ms) => y(height(ms));
  const point = ([ms, bucket]) =>
      [d.within(ms), bucket[P99] === null ? null : at(bucket[P99])];
  d.stroke(rows.map(point), d.colour.ink);
  if (usual === null) return;
  d.stroke(
      [[d.room.left, at(usual)], [d.width - d.room.right, at(usual)]], d.colour.good,
      {dash: [6, 4]});
  d.text(
      `baseline ${usual.toFixed(0)} ms`, d.width - d.room.right - 2, at(usual) + 9,
      {colour: d.colour.good, align: "right"});
}

function drawQuorum(d, top) {
  const {threshold, signers} = d.run.plan;
  if (threshold === null) return top;
  const group = quorumOf(d.run, d.run.plan.groups);
  const all =
      Math.max(signers ?? 0, d.run.processes.filter((one) => isMember(group, one.name)).length);
  const y = d.frame(top, HEIGHTS.quorum, `${capital(group.label)} up`, all, String);
  const changes =
      d.run.absences.filter((one) => isMember(group, one[1]) && one[2] !== "ended")
          .flatMap(([, , , from, to]) => [[from, -1], ...(to === null ? [] : [[to, 1]])])
          .sort((a, b) => a[0] - b[0]);
  let up = all;
  const points = [[d.from, up]], end = Math.min(d.to, d.run.now_ms);
  for (const [ms, by] of changes) {
    if (ms > d.from && ms <= end) points.push([ms, up]);
    up += by;
    if (ms > d.from && ms <= end)
      points.push([ms, up]);
    else if (ms <= d.from)
      points[0][1] = up;
  }
  points.push([end, points.at(-1)[1]]);
  const line = points.map(([ms, count]) => [d.x(ms), y(count)]);
  // Where too few were up the ground is marked, too: under load, for a start is no loss.
  d.pen.fillStyle = d.colour.away;
  const needed = (ms) => healthAt(d.run, ms)?.threshold ?? d.run.health[0]?.threshold ?? threshold;
  for (let i = 0; i + 1 < points.length; ++i) {
    const from = Math.max(points[i][0], loadStart(d.run)), to = points[i + 1][0];
    if (points[i][1] < needed(from) && to > from)
      d.pen.fillRect(d.x(from), top, d.x(to) - d.x(from), HEIGHTS.quorum);
  }
  d.stroke(line, d.colour.ink, {width: 2});
  // A renewal can change the threshold.
  const steps = d.run.health.map((one) => one.since_ms)
                    .filter((ms) => ms > d.from && ms <= d.to)
                    .flatMap((ms) => [[d.x(ms), y(needed(ms - 1))], [d.x(ms), y(needed(ms))]]);
  d.stroke(
      [[d.room.left, y(needed(d.from))], ...steps, [d.width - d.room.right, y(needed(d.to))]],
      d.colour.bad, {dash: [6, 4]});
  d.text(
      `${needed(d.to)} needed`, d.width - d.room.right - 2, y(needed(d.to)) - 8,
      {colour: d.colour.bad, align: "right"});
  return top + HEIGHTS.quorum + GAP_PX;
}

function drawLanes(d, top) {
  const names = laneNames(d.run), end = Math.min(d.to, d.run.now_ms);
  const legend = "Outages: planned (thin), not planned (thick, red); hollow: start or end";
  if (names.length > 0) d.text(legend, 4, top - 16, {most: d.width - 8});
  names.forEach((name, i) => {
    const y = top + i * LANE_PX;
    d.text(name, 4, y + LANE_PX / 2, {most: d.room.left - 8});
    d.pen.fillStyle = d.colour.line;
    const right = Math.max(d.x(end), d.room.left);
    d.pen.fillRect(d.room.left, y + 7, right - d.room.left, LANE_PX - 14);
  });
  for (const {name, standing, from, to, planned} of absencesOf(d.run)) {
    const until = to ?? end;
    if (until < d.from || from > end) continue;
    const y = top + names.indexOf(name) * LANE_PX + 2;
    const left = Math.max(d.x(from), d.room.left);
    const width = Math.max(d.x(Math.min(until, end)) - left, 2.5);
    const inset = planned ? 3 : 0;
    d.pen.fillStyle = d.colour[planned ? "care" : standing === "away" ? "bad" : "paper"];
    d.pen.fillRect(left, y + inset, width, LANE_PX - 4 - 2 * inset);
    if (standing === "away") continue;
    Object.assign(d.pen, {strokeStyle: d.colour.faint, lineWidth: 1});
    d.pen.strokeRect(left + 0.5, y + 0.5, Math.max(width - 1, 1), LANE_PX - 5);
  }
}

function drawTime(d, y) {
  const labels = Math.max(2, Math.floor((d.width - d.room.left) / 90));
  const range = (d.to - d.from) / 1000;
  const step = (TIME_STEPS_S.find((one) => one >= range / labels) ?? TIME_STEPS_S.at(-1)) * 1000;
  const zero = loadStart(d.run);
  for (let ms = Math.ceil((d.from - zero) / step) * step; ms <= d.to - zero; ms += step) {
    const x = d.x(zero + ms);
    d.stroke([[x, TOP_PX], [x, y]], d.colour.line, {width: 0.5});
    d.text(clock(ms), Math.min(x, d.width - 18), y + 12, {colour: d.colour.faint, align: "center"});
  }
}

// Draws [from, to] of the run; `cursor` in ms, or null. Returns what a place in it means.
function drawRun(canvas, run, {from, to, cursor}) {
  const d = new Drawing(canvas, run, from, to);
  const rows = d.rows();
  let top = TOP_PX;
  const lanes = d.height - TIMES_PX;
  drawTime(d, lanes);
  drawFlow(d, top, rows);
  top += HEIGHTS.flow + GAP_PX;
  drawWaits(d, top, rows);
  top = drawQuorum(d, top + HEIGHTS.waits + GAP_PX);
  drawLanes(d, top);
  if (cursor !== null && cursor >= from && cursor <= to)
    d.stroke([[d.x(cursor), 0], [d.x(cursor), lanes]], d.colour.ink, {width: 2});
  return (pixels) => {
    const {left, right} = d.room;
    const share = (pixels - left) / (d.width - left - right);
    return from + Math.min(1, Math.max(0, share)) * (to - from);
  };
}

export {Drawing, Sheet, drawRun, niceStep, unbroken};
