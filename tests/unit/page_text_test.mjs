// The text and the charts of the report, and the text of the live page, without a browser.
import assert from "node:assert/strict";
import {readFileSync} from "node:fs";
import {test} from "node:test";

import {withCode} from "../../chaos/evidence/web/page.js";
import {element, firstScreen, prose, say} from "../../chaos/view/serve/web/dom.js";

const OVERRIDDEN = "a\u202eb\\\u2067", SHOWN = "a\\u202eb\\\\u2067";

function charts() {
  const source = readFileSync(new URL("../../chaos/evidence/web/charts.js", import.meta.url));
  return import(`data:text/javascript;base64,${source.toString("base64")}`);
}

test("the report's data has each override as an escape, in keys too", async () => {
  const {shownData} = await charts();
  assert.deepEqual(shownData(JSON.stringify({[OVERRIDDEN]: [OVERRIDDEN]})), {[SHOWN]: [SHOWN]});
  assert.deepEqual(shownData('["\\u202e", "\u05e9"]'), ["\\u202e", "\u05e9"]);
});

test("the live page shows each override as an escape, and keeps the values of its forms", () => {
  const made = {
    setAttribute: (name, value) => made[name] = value,
    append: (...children) => made.children = children,
  };
  globalThis.document = {createElement: () => made};
  element("option", {title: OVERRIDDEN, value: OVERRIDDEN}, [OVERRIDDEN, 7]);
  say(made, OVERRIDDEN);
  assert.deepEqual([made.title, made.children, made.textContent], [SHOWN, [SHOWN, 7], SHOWN]);
  assert.equal(made.value, OVERRIDDEN);
});

test("the sentences of a first screen stay text, and only backticks make an element", () => {
  globalThis.document = {
    createElement: (tag) => ({tag, setAttribute() {}, append(...all) { this.children = all; }})
  };
  const flat = (node) => typeof node === "string" ? node : [node.tag, ...node.children.map(flat)];
  const list = firstScreen({happened: "<img src=x>", strength: OVERRIDDEN, next: "Run `<b>`."});
  assert.deepEqual(
      list.children.filter(({tag}) => tag === "dd").map(flat),
      [["dd", "<img src=x>"], ["dd", SHOWN], ["dd", "Run ", ["code", "<b>"], "."]]);
  const point = firstScreen({happened: "At node.send.before. 0.5 BTC", strength: "", next: ""});
  assert.deepEqual(
      flat(point.children[1]), ["dd", "At node.", ["wbr"], "send.", ["wbr"], "before. 0.5 BTC"]);
});

test("the report and the live page can break a point's name at each of its dots", () => {
  globalThis.document = {createElement: (tag) => ({append() {}, toString: () => `<${tag}>`})};
  for (const broken of ["At node.<wbr>send.<wbr>before. 0.5 BTC", "a.<wbr>send(32).<wbr>after"]) {
    const text = broken.replaceAll("<wbr>", "");
    assert.deepEqual([withCode(text), prose(text).join("")], [broken, broken]);
  }
  assert.equal(withCode("<b>.a.<i>a.b"), "&lt;b&gt;.a.&lt;i&gt;a.<wbr>b");
});

test("the report's time axes include the last bar, and only kills make other faults", async () => {
  const {drawn} = await charts();
  const pause = {fired: true, kills: false, sent_ms: 1100, ready_ms: 1600};
  const data = (faults, row_s) => ({
    duration_ms: 3255, labels: {}, stories: [], faults,
    latency: {row_s, answered: [[0, 4], [3, 3]], seconds: [[0, 7, 1, 2, 2]]}
  });
  const ends = (name, row_s) => drawn(name, data([], row_s), 390).option.xAxis.map(({max}) => max);
  for (const name of ["overview", "pace"])
    assert.deepEqual([ends(name), ends(name, 3)], [[4000, 4000], [6000, 6000]]);
  const legend = (faults) => drawn("overview", data(faults), 390).option.legend.data.slice(1);
  assert.deepEqual(legend([pause]), ["faults"]);
  assert.deepEqual(legend([pause, {...pause, kills: true}]), ["kills", "other faults"]);
});
