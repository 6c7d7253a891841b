// The charts of a report as ECharts options: the same ones drawn to SVG when the report is made and
// live where the page has JavaScript.
//
// Invariant: functions of report.json alone, without DOM, clock or network. Every mark carries the
// record that it stands for (`rec`), which the page shows and links. Colours are Okabe and Ito's,
// and never the only sign: faults differ in shape, absences are hatched.

const STEP_COLOURS = {
  answer: "#8c8c8c", session: "#56b4e9", share: "#0072b2", aggregate: "#009e73",
  broadcast: "#e69f00", checkpoint: "#cc79a7",
  promise: "#009e73", message: "#56b4e9", held: "#e69f00", signature: "#009e73", success: "#009e73",
};
const STEP_WORDS = {
  answer: "client answered", session: "session opened", share: "share released",
  aggregate: "signature aggregated", broadcast: "transaction sent", checkpoint: "digest reported",
  promise: "payment accepted", message: "messages", held: "message held", signature: "valid signature",
  success: "request accepted",
};
const SIGNAL_SHAPES = {
  SIGKILL: "path://M0,2 L2,0 L5,3 L8,0 L10,2 L7,5 L10,8 L8,10 L5,7 L2,10 L0,8 L3,5 Z",
  SIGTERM: "triangle",
  SIGSTOP: "path://M0,0 H3 V10 H0 Z M6,0 H9 V10 H6 Z",
};
const OTHER_SHAPE = "diamond";
const INK = "#1a1a1a", FAINT = "#5f5f5f", GRID = "#e3e3e3", BAD = "#b3001b", CLIENTS = "clients";
const FONT = "system-ui, sans-serif";
const HATCH_PX = 7;
const NARROW_PX = 600;  // a phone's

// Names below a chart, and how much room they take there: as many rows as the chart is narrow. Where
// the SVG is made nobody can measure text, so a letter counts as wide as it is in any usual font.
const LETTER_PX = 7.2, LEGEND_ROW_PX = 14, SIGN_PX = 20, CAPTION_GAP_PX = 8;
function legendOf(series, width) {
  const gap = width < NARROW_PX ? 10 : 22;
  const names = [...new Set(series.map((one) => one.name).filter((name) => name !== undefined))];
  let rows = 1, used = 0;
  for (const name of names) {
    const size = SIGN_PX + name.length * LETTER_PX;
    if (used > 0 && used + gap + size > width - 10) {
      ++rows;
      used = 0;
    }
    used += (used > 0 ? gap : 0) + size;
  }
  return {room: (rows - 1) * (LEGEND_ROW_PX + gap) + CAPTION_GAP_PX,
          legend: {bottom: CAPTION_GAP_PX, itemGap: gap, itemWidth: 14, itemHeight: 9, data: names,
                   textStyle: {color: INK, fontSize: 12}}};
}

function seconds(ms) {
  return `${(ms / 1000).toFixed(1)} s`;
}

function phaseMarks(data, width) {
  const wanted = {undisturbed: "baseline", disturbed: "faults begin", drain: "load ends",
                  settle: "settling"};
  const marks = [];
  for (const phase of data.phases) {
    if (wanted[phase.name] === undefined || phase.ms < 0) continue;
    // Where two would be written over each other the first one has the word.
    const apart = marks.length === 0 ? width :
        (phase.ms - marks.at(-1).xAxis) / data.duration_ms * width;
    const close = apart < 74;
    marks.push({xAxis: phase.ms, name: close ? "" : wanted[phase.name]});
  }
  return marks;
}

function timeAxis(data, index, more) {
  return {type: "value", gridIndex: index, min: 0, max: Math.ceil(data.duration_ms),
          // The end of the run has a mark of its own, at a crooked moment.
          axisLabel: {formatter: (ms) => ms % 500 === 0 ? `${ms / 1000} s` : "", color: FAINT, hideOverlap: true},
          axisLine: {show: true},
          splitLine: {lineStyle: {color: GRID}}, ...more};
}

// Diagonals inside a rectangle, cut at its sides.
function diagonals({x, y, width, height}, stroke) {
  const lines = [];
  for (let at = x - height + HATCH_PX; at < x + width; at += HATCH_PX) {
    const from = Math.max(at, x), to = Math.min(at + height, x + width);
    lines.push({type: "line", silent: true, style: {stroke, lineWidth: 0.8},
                shape: {x1: from, y1: y + height - (from - at), x2: to,
                        y2: y + height - (to - at)}});
  }
  return lines;
}

// A rectangle on a lane: value is [lane, from ms, to ms, ...].
function laneRect(share, style, hatch) {
  return (params, api) => {
    const from = api.coord([api.value(1), api.value(0)]);
    const to = api.coord([api.value(2), api.value(0)]);
    const height = api.size([0, 1])[1] * share;
    const area = params.coordSys;
    const left = Math.max(from[0], area.x), right = Math.min(to[0], area.x + area.width);
    if (right < left) return undefined;
    const shape = {x: left, y: from[1] - height / 2, width: Math.max(right - left, 1.2), height};
    const rect = {type: "rect", shape, style};
    if (!hatch) return rect;
    return {type: "group", children: [rect, ...diagonals(shape, hatch)]};
  };
}

function laneNames(data) {
  return [...new Set([CLIENTS, ...data.lanes.map((lane) => lane.process)])];
}

function recordOf(lane, line) {
  return `${lane.file}:${line}`;
}

function stepSeries(data, names) {
  const width = data.duration_ms / data.slices;
  return data.steps.map((step) => ({
    type: "custom", name: STEP_WORDS[step], itemStyle: {color: STEP_COLOURS[step]},
    renderItem: laneRect(0.62, {fill: STEP_COLOURS[step]}), encode: {x: [1, 2], y: 0},
    data: data.lanes.flatMap((lane) => lane.slices
        .filter((slice) => slice[1] === step)
        .map(([number, , records, line, hash]) => ({
          value: [names.indexOf(lane.process), number * width, (number + 1) * width],
          rec: recordOf(lane, line), hash,
          text: `${lane.process}: ${STEP_WORDS[step]}, ${records} records from ${
              seconds(number * width)}`,
        }))),
  }));
}

function awaySeries(data, names) {
  return {
    type: "custom", name: "away", encode: {x: [1, 2], y: 0}, itemStyle: {color: "#e8b5bd"},
    renderItem: laneRect(0.9, {fill: "rgba(179, 0, 27, 0.1)", stroke: "#c8707e", lineWidth: 0.6},
                         "rgba(179, 0, 27, 0.4)"),
    data: data.lanes.flatMap((lane) => lane.away.map(([from, to, why, line]) => ({
      value: [names.indexOf(lane.process), from, to], rec: recordOf(lane, line),
      text: `${lane.process} down from ${seconds(from)} to ${seconds(to)} (${why})`,
    }))),
  };
}

function unknownSeries(data) {
  return {
    type: "custom", name: "outcome unknown to the client", encode: {x: [1, 2], y: 0},
    itemStyle: {color: "#d9b45e"},
    renderItem: laneRect(0.7, {fill: "rgba(230, 159, 0, 0.25)", stroke: "#9a6a00", lineWidth: 0.6},
                         "#7a5200"),
    data: data.indeterminate.rows.map((row) => ({
      value: [0, row.ms, row.resolved_ms ?? data.duration_ms], rec: row.record,
      text: `key ${row.key}: unknown from ${seconds(row.ms)}, ${
          row.resolved_ms === null ? "to the end" : `resolved at ${seconds(row.resolved_ms)}`}`,
    })),
  };
}

// Operations that went wrong: from the first request to the last word.
function wrongSpans(data) {
  return data.stories.map((story) => {
    const times = story.steps.map((step) => step.ms).filter((ms) => ms !== null && ms < data.duration_ms);
    return {rec: story.steps[0]?.record, from: Math.min(...times), to: Math.max(...times),
            text: `${story.subject}: ${story.title}`};
  });
}

function wrongSeries(data) {
  const spans = wrongSpans(data);
  return spans.length === 0 ? [] : [{
    type: "custom", name: "violation", encode: {x: [1, 2], y: 0}, itemStyle: {color: INK}, z: 4,
    renderItem: laneRect(0.94, {fill: "rgba(0, 0, 0, 0.06)", stroke: INK, lineWidth: 1.6}),
    data: spans.map(({from, to, rec, text}) => ({value: [0, from, to], rec, text})),
  }];
}

function faultSeries(data, names) {
  return {
    type: "scatter", name: "fault", symbolSize: 11, z: 5,
    itemStyle: {color: BAD, borderColor: "#ffffff", borderWidth: 1},
    data: data.faults.filter((fault) => fault.fired && fault.sent_ms !== null).map((fault) => ({
      value: [fault.sent_ms, names.indexOf(fault.victim)],
      symbol: SIGNAL_SHAPES[fault.signal] ?? OTHER_SHAPE, fault: fault.id, rec: fault.record,
      text: `fault ${fault.id}: ${fault.signal} ${fault.victim} at ${fault.point}, ${
          seconds(fault.sent_ms)}${fault.proven ? "" : ", NOT PROVEN"}`,
    })),
  };
}

// Whoever is ready at t stays so until the next change.
function quorumSteps(data) {
  const inside = data.quorum.filter(([ms]) => ms <= data.duration_ms);
  const last = inside.at(-1);
  return last === undefined ? [] : [...inside, [data.duration_ms, last[1]]];
}

function quorumSeries(data) {
  const {what, all, threshold} = data.labels.members, needed = threshold ?? all;
  const steps = quorumSteps(data), lost = [];
  for (let i = 0; i + 1 < steps.length; ++i) {
    if (steps[i][1] < needed)
      lost.push([{xAxis: steps[i][0], itemStyle: {color: "rgba(179, 0, 27, 0.18)"}},
                 {xAxis: steps[i + 1][0]}]);
  }
  return {
    type: "line", name: what, step: "end", xAxisIndex: 1, yAxisIndex: 1,
    symbol: "none", data: steps, lineStyle: {color: "#0072b2", width: 1.5},
    areaStyle: {color: "rgba(0, 114, 178, 0.15)"}, markArea: {silent: true, data: lost},
    markLine: {symbol: "none", silent: true, lineStyle: {color: BAD, type: "dashed"},
               label: {formatter: `threshold ${needed} of ${all}`, color: BAD,
                       position: "insideEndTop"},
               data: threshold === undefined ? [] : [{yAxis: needed}]},
  };
}

// In a long run, a row of `latency.seconds` covers several seconds.
const rowSeconds = (data) => data.latency.row_s ?? 1;
const middleOf = (data, row) => row[0] * 1000 + rowSeconds(data) * 500;
// By the time of the answer, so that an outage is a gap.
const rates = (data) => data.latency.answered.map((row) => [middleOf(data, row), row[1] / rowSeconds(data)]);

// A row is drawn at its middle, which may be after the end of the run.
function rowAxis(data, index, more) {
  const ends = [...data.latency.answered, ...data.latency.seconds]
      .map((row) => (row[0] + rowSeconds(data)) * 1000);
  return timeAxis(data, index, {max: Math.max(Math.ceil(data.duration_ms), ...ends), ...more});
}

// From each fault until it was over. One that lasted no time, such as a lost message, is a line.
function faultBands(data) {
  const end = (fault) => fault.ready_ms ?? (fault.of_message ? fault.sent_ms : data.duration_ms);
  return {silent: true, itemStyle: {color: "rgba(179, 0, 27, 0.12)", borderColor: "rgba(179, 0, 27, 0.3)", borderWidth: 0.5},
          data: data.faults.filter((fault) => fault.fired && fault.sent_ms !== null)
              .map((fault) => [{xAxis: fault.sent_ms}, {xAxis: Math.min(end(fault), data.duration_ms)}])};
}

// Operations by the second, with the faults above them.
function overview(data, size) {
  const struck = data.faults.filter((fault) => fault.fired && fault.sent_ms !== null);
  const others = struck.some((fault) => fault.kills) ? "other faults" : "faults";
  const series = [
    {type: "bar", name: `${data.labels.operations} ${data.labels.done} per second`, itemStyle: {color: "#56b4e9"}, barMaxWidth: 40,
     data: rates(data), markArea: faultBands(data)},
    ...[[true, "kills"], [false, others]].map(([kills, name]) => ({
      type: "scatter", name, yAxisIndex: 1, symbolSize: 10, itemStyle: {color: BAD}, z: 5,
      symbol: kills ? SIGNAL_SHAPES.SIGKILL : OTHER_SHAPE,
      data: struck.filter((fault) => fault.kills === kills)
          .map((fault) => ({
            value: [fault.sent_ms, 0.5], fault: fault.id, rec: fault.record,
            text: `fault ${fault.id}: ${fault.signal} ${fault.victim}, ${seconds(fault.sent_ms)}${
                fault.proven ? "" : ", NOT PROVEN"}`,
          }))})).filter((one) => one.data.length > 0),
    ...(wrongSpans(data).length === 0 ? [] : [{
      type: "scatter", name: "violations", yAxisIndex: 1, symbol: "diamond", symbolSize: 13, z: 4,
      itemStyle: {color: INK},
      data: wrongSpans(data).map(({to, rec, text}) => ({value: [to, 0.5], rec, text}))}]),
  ];
  const {legend, room} = legendOf(series, size.width);
  return {
    animation: false, textStyle: {fontFamily: FONT}, legend,
    tooltip: {trigger: "item", confine: true, formatter: (mark) =>
        mark.data?.text === undefined ? `${data.labels.operations} in this second: ${mark.value[1]}` :
            `${mark.data.text}<br>${mark.data.rec}`},
    grid: [{left: 44, right: 24, top: 32, bottom: 48 + room},
           {left: 44, right: 24, top: 4, height: 24}],
    xAxis: [rowAxis(data, 0, {}), rowAxis(data, 1, {show: false})],
    yAxis: [{type: "value", minInterval: 1, axisLabel: {color: FAINT, hideOverlap: true},
             splitLine: {lineStyle: {color: GRID}}},
            {type: "value", gridIndex: 1, min: 0, max: 1, show: false}],
    series: series.map((one) => one.yAxisIndex === 1 ? {...one, xAxisIndex: 1} : one),
  };
}

function timeline(data, size) {
  const names = laneNames(data);
  const marks = {symbol: "none", silent: true, lineStyle: {color: INK, type: "dotted"},
                 label: {formatter: "{b}", color: INK, fontSize: 11, position: "start"},
                 data: phaseMarks(data, size.width - 132)};
  const faults = faultSeries(data, names);
  faults.markLine = marks;
  const series = [awaySeries(data, names), ...stepSeries(data, names), unknownSeries(data), ...wrongSeries(data), faults,
                  quorumSeries(data)];
  const {legend, room} = legendOf(series, size.width);
  const band = 84, bottom = 56 + room;
  return {
    animation: false, textStyle: {fontFamily: FONT}, legend,
    tooltip: {trigger: "item", confine: true,
              formatter: (mark) => mark.data?.text === undefined ? "" :
                  `${mark.data.text}<br>${mark.data.rec} ${mark.data.hash ?? ""}`},
    grid: [{left: 104, right: 28, top: 26, height: size.height - band - bottom - 68},
           {left: 104, right: 28, bottom: bottom + 8, height: band - 24}],
    xAxis: [timeAxis(data, 0, {position: "bottom"}), timeAxis(data, 1, {})],
    yAxis: [{type: "category", data: names, inverse: true, axisTick: {show: false},
             axisLabel: {color: INK}, splitLine: {show: true, lineStyle: {color: GRID}}},
            {type: "value", gridIndex: 1, min: 0, max: data.labels.members.all, interval: 1,
             name: data.labels.members.what, nameLocation: "middle", nameGap: 30,
             nameTextStyle: {color: INK}, axisLabel: {color: FAINT, hideOverlap: true},
             splitLine: {show: false}}],
    dataZoom: [{type: "inside", xAxisIndex: [0, 1], filterMode: "none"}],
    series,
  };
}

const PHASE_WORDS = {before: "before the first fault", during: "under faults",
                     after: "after the last fault"};
const PHASE_LINES = {before: ["#0072b2", "solid"], during: ["#b3001b", "solid"],
                     after: ["#5f5f5f", "dashed"]};

// How many of the payments were signed within so many milliseconds.
function distribution(data, size) {
  const phases = Object.keys(PHASE_WORDS).filter((phase) => data.latency.curves[phase]);
  const series = phases.map((phase) => ({
    type: "line", step: "end", symbol: "circle", symbolSize: 3, showSymbol: false,
    name: `${PHASE_WORDS[phase]} (n ${data.latency.curves[phase].n})`,
    itemStyle: {color: PHASE_LINES[phase][0]},
    lineStyle: {color: PHASE_LINES[phase][0], type: PHASE_LINES[phase][1], width: 2},
    data: data.latency.curves[phase].points.map(([ms, share]) => [Math.max(ms, 0.01), share]),
  }));
  const {legend, room} = legendOf(series, size.width);
  return {
    animation: false, textStyle: {fontFamily: FONT}, legend,
    tooltip: {trigger: "item", formatter: (mark) =>
        `${(mark.value[1] * 100).toFixed(1)} % within ${mark.value[0].toFixed(1)} ms`},
    grid: {left: 62, right: 28, top: 20, bottom: 74 + room},
    xAxis: {type: "log", name: `request to ${data.labels.done_noun}, ms (log)`, nameLocation: "middle",
            nameGap: 28, nameTextStyle: {color: INK}, axisLabel: {color: FAINT},
            splitLine: {lineStyle: {color: GRID}}},
    yAxis: {type: "value", min: 0, max: 1,
            axisLabel: {formatter: (share) => `${Math.round(share * 100)} %`, color: FAINT},
            splitLine: {lineStyle: {color: GRID}}},
    series,
  };
}

// Payments a second, and how long they took, on the run's own time.
function pace(data, size) {
  const rows = data.latency.seconds;
  const at = (index) => rows.map((row) => [middleOf(data, row), Math.max(row[index], 0.01)]);
  const line = (name, index, colour, type) =>
      ({type: "line", name, xAxisIndex: 0, yAxisIndex: 0, symbol: "circle", symbolSize: 4,
        itemStyle: {color: colour}, lineStyle: {color: colour, type, width: 1.5}, data: at(index)});
  const p99 = {...line("p99, ms", 3, "#b3001b", "solid"), markArea: faultBands(data)};
  const series = [
    line("p50, ms", 2, "#0072b2", "solid"), p99,
    {type: "bar", name: `${data.labels.operations} per second`, xAxisIndex: 1, yAxisIndex: 1,
     itemStyle: {color: "#56b4e9"}, barMaxWidth: 12,
     data: rates(data), markArea: faultBands(data)}];
  const {legend, room} = legendOf(series, size.width);
  return {
    animation: false, textStyle: {fontFamily: FONT}, legend,
    tooltip: {trigger: "axis"},
    grid: [{left: 62, right: 28, top: 34, height: 182},
           {left: 62, right: 28, bottom: 62 + room, height: 68}],
    xAxis: [rowAxis(data, 0, {axisLabel: {show: false}}), rowAxis(data, 1, {})],
    yAxis: [{type: "log", gridIndex: 0, name: "ms (log)", axisLabel: {color: FAINT},
             nameTextStyle: {color: INK}, splitLine: {lineStyle: {color: GRID}}},
            {type: "value", gridIndex: 1, axisLabel: {color: FAINT, hideOverlap: true},
             splitLine: {show: false}}],
    series,
  };
}

// ---- a matrix of another run: a box a cell, in the column of its blow and the row of its place ----

const CELL_LOOKS = {
  "exercised": {fill: "#009e73"}, "unreachable": {fill: "#ffffff", hatch: "#5f5f5f"},
  "unproven": {fill: "#f4c95d", hatch: "#7a4b00"}, "failed": {fill: "#9b0018"},
  "not-run": {fill: "#d5d5d5"},
};
const CELL_GAP = 0.12;  // of a column of blows, between two of them

// Where a cell's box is within its column: as many slots as the fullest row has there.
function matrixBoxes({cells, blows, rows}) {
  const taken = new Map(), slots = blows.map(() => 1);
  const boxes = cells.map((cell) => {
    const place = `${cell[0]} ${cell[1]}`, slot = taken.get(place) ?? 0;
    taken.set(place, slot + 1);
    slots[cell[1]] = Math.max(slots[cell[1]], slot + 1);
    return {cell, slot};
  });
  return boxes.map(({cell, slot}) => {
    const width = (1 - CELL_GAP) / slots[cell[1]], from = cell[1] + CELL_GAP / 2 + slot * width;
    return {cell, value: [rows.length - 1 - cell[0], from, from + width]};
  });
}

function matrixSeries(matrix, boxes, status, index) {
  const {fill, hatch} = CELL_LOOKS[status];
  const name = (cell) => `${matrix.rows[cell[0]]}/${matrix.blows[cell[1]]}/${matrix.columns[cell[2]]}`;
  return {
    type: "custom", name: `${status} (${matrix.counts[status]})`, encode: {x: [1, 2], y: 0},
    itemStyle: {color: hatch ?? fill},
    renderItem: laneRect(0.8, {fill, stroke: hatch ?? "#ffffff", lineWidth: 0.6}, hatch),
    data: boxes.filter(({cell}) => cell[3] === index).map(({cell, value}) => ({
      value, rec: name(cell),
      text: `${status}${cell[4] < 0 ? "" : `: ${matrix.reasons[cell[4]]}`}`,
    })),
  };
}

function heat(data, size) {
  const {matrix} = data.attached;
  const boxes = matrixBoxes(matrix);
  const words = matrix.blows;
  const axis = {type: "value", min: 0, max: words.length, interval: 1, splitLine: {show: false},
                axisTick: {show: false}, axisLabel: {show: false}};
  const series = matrix.statuses.map((status, index) => matrixSeries(matrix, boxes, status, index))
      .filter((one) => one.data.length > 0);
  const {legend, room} = legendOf(series, size.width);
  const left = Math.min(300, Math.round(size.width * 0.5));  // the names of the places
  const letters = Math.floor((left - 10) / 6.2);  // their ends tell them apart
  return {
    animation: false, textStyle: {fontFamily: FONT}, legend,
    tooltip: {trigger: "item", confine: true, formatter: (mark) =>
        mark.data?.text === undefined ? "" : `${mark.data.rec}<br>${mark.data.text}`},
    grid: {left, right: 20, top: 30, bottom: 40 + room},
    xAxis: [axis, {type: "category", data: words, position: "top", axisTick: {show: false},
                   axisLine: {show: false}, axisLabel: {color: INK, interval: 0}}],
    yAxis: {type: "category", data: [...matrix.rows].reverse(), axisTick: {show: false},
            axisLabel: {color: INK, fontSize: 11, interval: 0, formatter: (place) =>
                place.length <= letters ? place : `…${place.slice(1 - letters)}`}},
    series: [...series, {type: "scatter", xAxisIndex: 1, data: []}],
  };
}

// `height` is of a chart whose legend has one row, without the gap below it.
const charts = {
  overview: {option: overview, height: () => 190},
  matrix: {option: heat, height: (data) => 76 + 16 * data.attached.matrix.rows.length},
  timeline: {option: timeline, height: (data) => 204 + 26 * laneNames(data).length},
  distribution: {option: distribution, height: () => 340},
  pace: {option: pace, height: () => 380},
};

// The option and the height that it wants at this width.
function drawn(name, data, width) {
  const {option, height} = charts[name], least = height(data);
  const {room} = legendOf(option(data, {width, height: least}).series, width);
  const size = {width, height: least + room};
  return {option: option(data, size), height: size.height};
}

// report.json with each direction override as a visible escape, so that none can reorder a page.
function shownData(text) {
  const escaped = (mark) => `\\\\u${mark.charCodeAt(0).toString(16)}`;
  return JSON.parse(
      JSON.stringify(JSON.parse(text)).replace(/[\u202a-\u202e\u2066-\u2069]/g, escaped));
}

export {drawn, shownData};
