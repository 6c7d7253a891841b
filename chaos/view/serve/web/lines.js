// A chart of lines over time or over numbered runs, which draws itself as wide as its place is.
//
// Invariant: a value that is null is a gap, never 0 and never bridged by a line; what is marked
// below the axis is there whether it has a value or not. Lines differ by dashes and points as well
// as colour.
import {niceStep, Sheet} from "./chart.js";
import {element} from "./dom.js";

const ROOM = {left: 56, right: 14, top: 8, bottom: 22}, MARKS_PX = 18;
const MOST_POINTS = 40;  // with a dot each

class Ground extends Sheet {
  constructor(canvas, lines, {height, marks}) {
    super(canvas, height);
    const points = lines.flatMap((line) => line.points);
    const xs = [...points, ...marks].map(([x]) => x);
    this.low = Math.min(...xs);
    this.high = Math.max(...xs, this.low + 1);
    this.most = niceStep(Math.max(...points.map(([, y]) => y ?? 0), 1e-9), 1);
    this.bottom = ROOM.bottom + (marks.length > 0 ? MARKS_PX : 0);
  }

  x(value) {
    const {left, right} = ROOM;
    return left + (value - this.low) / (this.high - this.low) * (this.width - left - right);
  }

  y(value) { return ROOM.top + (1 - value / this.most) * (this.height - ROOM.top - this.bottom); }

  axes(yWords, xWords) {
    const {line, faint: colour} = this.colour;
    for (const value of [0, this.most / 2, this.most]) {
      const y = this.y(value), words = yWords(Number(value.toPrecision(3)));
      this.stroke([[ROOM.left, y], [this.width - ROOM.right, y]], line, {width: 1});
      this.text(words, ROOM.left - 6, y, {colour, align: "right"});
    }
    for (const value of [this.low, this.high]) {
      const x = Math.min(Math.max(this.x(value), 24), this.width - 24);
      this.text(xWords(value), x, this.height - 9, {colour, align: "center"});
    }
  }

  // [[x, sign, the name of its colour]] between the axis and its words.
  marks(marks) {
    const y = this.height - this.bottom + MARKS_PX / 2 + 2;
    for (const [x, sign, name] of marks)
      this.text(sign, this.x(x), y, {colour: this.colour[name], align: "center"});
  }

  line({points, dash}, second) {
    const colour = second ? this.colour.ink : this.colour.flow;
    const places = points.map(([x, y]) => [this.x(x), y === null ? null : this.y(y)]);
    this.stroke(places, colour, {width: 2, dash});
    this.pen.fillStyle = colour;
    if (points.length <= MOST_POINTS) this.dots(places.filter(([, y]) => y !== null), second);
  }

  dots(points, second) {
    const {pen} = this;
    for (const [x, y] of points) {
      pen.beginPath();
      if (second)
        pen.rect(x - 3, y - 3, 6, 6);
      else
        pen.arc(x, y, 4, 0, 7);
      pen.fill();
    }
  }
}

// `lines`: [{points: [[x, y or null]], dash}], one or two of them; y from 0.
function lineChart(words, lines, {height = 180, yWords = String, xWords = String, marks = []}) {
  const canvas =
      element("canvas", {role: "img", "aria-label": `${words}; the table has the values`});
  let drawn = 0;
  new ResizeObserver(() => {
    if (canvas.clientWidth === drawn || lines.every((line) => line.points.length === 0)) return;
    drawn = canvas.clientWidth;
    const ground = new Ground(canvas, lines, {height, marks});
    ground.axes(yWords, xWords);
    ground.marks(marks);
    lines.forEach((line, i) => ground.line(line, i > 0));
  }).observe(canvas);
  return canvas;
}

export {lineChart};
