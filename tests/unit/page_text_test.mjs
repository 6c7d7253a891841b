// Direction overrides in a service's text, on the report and on the live page, without a browser.
import assert from "node:assert/strict";
import {readFileSync} from "node:fs";
import {test} from "node:test";

import {element, firstScreen, say} from "../../chaos/view/serve/web/dom.js";

const OVERRIDDEN = "a\u202eb\\\u2067", SHOWN = "a\\u202eb\\\\u2067";

test("the report's data has each override as an escape, in keys too", async () => {
  const source = readFileSync(new URL("../../chaos/evidence/web/charts.js", import.meta.url));
  const {shownData} = await import(`data:text/javascript;base64,${source.toString("base64")}`);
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
});
