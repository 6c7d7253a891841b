// Making elements and asking the server.
//
// Invariant: every text becomes a text node, whoever wrote it; nothing here takes HTML.
import {splitAtDots} from "../../../evidence/web/terms.js";

import {shortHashes} from "./moment.js";
import {outcomeOf} from "./outcomes.js";

// A direction override could reorder the text around it, so it is shown as its escape.
const visible = (text) => text.replace(
    /[\u202a-\u202e\u2066-\u2069]/g, (mark) => `\\u${mark.charCodeAt(0).toString(16)}`);
const shown = (child) => typeof child === "string" ? visible(child) : child;

// element("a", {href: "#", class: "x", onclick: f}, "text", child, null)
function element(tag, attributes = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith("on"))
      made.addEventListener(name.slice(2), value);
    else
      made.setAttribute(name, value === true ? "" : name === "title" ? shown(value) : value);
  }
  made.append(
      ...children.flat().filter((child) => child !== null && child !== undefined).map(shown));
  return made;
}

const button = (words, onclick, attributes = {}) =>
    element("button", {type: "button", onclick, ...attributes}, words);
const list = (items) => element("ul", {}, items.map((item) => element("li", {}, item)));
const quiet = (words) => element("p", {class: "quiet"}, words);
const failure = (words) => element("p", {class: "notice bad"}, words);
const runAddress = (id) => `#/run/${encodeURIComponent(id)}`;
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

const breakable = (text) =>
    splitAtDots(text).flatMap((part, i) => i === 0 ? [part] : [element("wbr"), part]);

// Shortens hashes, and sets `this` as code.
const prose = (text) => shortHashes(text).split(/`([^`]+)`/).flatMap(
    (part, i) => i % 2 === 0 ? breakable(part) : element("code", {}, breakable(part)));

const FIRST_QUESTIONS = {
  happened: "What happened",
  strength: "How strong the test was",
  next: "What to do next"
};

// The three answers of a first screen, in the server's words.
const firstScreen = (screen) => element(
    "dl", {class: "first"},
    Object.entries(FIRST_QUESTIONS).flatMap(
        ([key, question]) => [element("dt", {}, question), element("dd", {}, prose(screen[key]))]));

// Changes only what differs: a selection, a focus or a screen reader's place survive.
function say(node, words) {
  if (node.textContent !== shown(words)) node.textContent = shown(words);
}

// Shows a notice, or hides it if there are no words.
function notify(node, words) {
  node.hidden = words === "";
  say(node, words);
}

class Problem extends Error {
  constructor(status, title, detail) {
    super(detail ? `${title}: ${detail}` : title);
    this.status = status;
  }
}

async function ask(path, options = {}) {
  let response;
  try {
    response = await fetch(path, {headers: {"Content-Type": "application/json"}, ...options});
  } catch {
    throw new Problem(0, "The server is not responding", "is `roulette serve` still running?");
  }
  const answer = await response.json().catch(() => ({}));
  if (response.status === 401 && path !== "/v1/sign-in") location.assign("/enter");
  if (!response.ok)
    throw new Problem(
        response.status, answer.title ?? `Error ${response.status}`, answer.detail ?? "");
  return answer;
}

const post = (path, body = {}) => ask(path, {method: "POST", body: JSON.stringify(body)});
// For a request that the server may answer only after minutes. All tabs together make one at a
// time, so that the browser keeps a connection free for the lever.
const slowly = (request) => navigator.locks?.request("slow-request", request) ?? request();
const pathOf = (...parts) => `/v1/${parts.map(encodeURIComponent).join("/")}`;

// `stacked`: on a phone each row is a block, in which every value follows its heading.
function table(caption, heads, rows, {stacked = false} = {}) {
  const head = (words) => element("th", {scope: "col"}, words);
  const cell = (one, i) => i === 0 ? element("th", {scope: "row"}, one) :
                                     element("td", {"data-head": stacked && heads[i]}, one);
  return element(
      "div", {class: "scroll", tabindex: "0", role: "region", "aria-label": caption},
      element(
          "table", {class: stacked && "stacked"}, element("caption", {}, caption),
          element("thead", {}, element("tr", {}, heads.map(head))),
          element("tbody", {}, rows.map((row) => element("tr", {}, row.map(cell))))));
}

// Asks once, in a dialog. Resolves to true only if the user presses `action`.
function confirmed(question, consequence, action) {
  const dialog = element(
      "dialog", {"aria-label": question}, element("h2", {}, question),
      element("p", {}, consequence),
      element(
          "form", {method: "dialog", class: "row"}, element("button", {}, "Cancel"),
          element("button", {class: "grave", value: "yes"}, action)));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => dialog.addEventListener("close", () => {
    dialog.remove();
    resolve(dialog.returnValue === "yes");
  }));
}

const stopConfirmed = (name) => confirmed(
    `Stop "${name}"?`,
    "No more faults are injected. The run writes its records and a verdict, but it cannot pass.",
    "Stop the run");

// How a run stands, in a word that its colour only repeats.
function badge(run, outcome = outcomeOf) {
  const {level, word} = outcome(run);
  return element("span", {class: `badge ${level}`}, word);
}

const wallTime = (time) =>
    new Date(time).toLocaleString([], {dateStyle: "medium", timeStyle: "short"});

export {ask, badge, breakable, button, confirmed, element, failure, firstScreen, list, notify,
        pathOf, post, prose, quiet, runAddress, say, sleep, slowly, stopConfirmed, table, visible,
        wallTime};
