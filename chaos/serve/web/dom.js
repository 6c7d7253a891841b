// Making elements and asking the server.
//
// Invariant: every text becomes a text node, whoever wrote it; nothing here takes HTML.
import {outcomeOf} from "./outcomes.js";

// element("a", {href: "#", class: "x", onclick: f}, "text", child, null)
function element(tag, attributes = {}, ...children) {
  const made = document.createElement(tag);
  for (const [name, value] of Object.entries(attributes)) {
    if (value === null || value === undefined || value === false) continue;
    if (name.startsWith("on"))
      made.addEventListener(name.slice(2), value);
    else
      made.setAttribute(name, value === true ? "" : value);
  }
  made.append(...children.flat()
                  .filter((child) => child !== null && child !== undefined)
                  .map(text_or_node));
  return made;
}

function text_or_node(child) { return typeof child === "object" ? child : String(child); }

// Changes only what differs: a selection, a focus or a screen reader's place survive.
function say(node, words) {
  if (node.textContent !== words) node.textContent = words;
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
    throw new Problem(0, "The server does not answer", "is `roulette serve` still running?");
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

function table(caption, heads, rows) {
  return element(
      "div", {class: "scroll", tabindex: "0", role: "region", "aria-label": caption},
      element(
          "table", {}, element("caption", {}, caption),
          element(
              "thead", {},
              element("tr", {}, heads.map((head) => element("th", {scope: "col"}, head)))),
          element(
              "tbody", {},
              rows.map(
                  (row) => element(
                      "tr", {},
                      row.map(
                          (cell, i) => i === 0 ? element("th", {scope: "row"}, cell) :
                                                 element("td", {}, cell)))))));
}

// A second press within some seconds does it: nobody ends a run by a slip of the thumb.
function sure(words, question, act) {
  const button = element("button", {type: "button", class: "grave"}, words);
  let timer = null;
  button.addEventListener("click", () => {
    if (timer === null) {
      say(button, question);
      timer = setTimeout(() => {
        say(button, words);
        timer = null;
      }, 5000);
      return;
    }
    clearTimeout(timer);
    timer = null;
    say(button, words);
    act(button);
  });
  return button;
}

// How a run stands, in a word that its colour only repeats.
function badge(run) {
  const {level, word} = outcomeOf(run);
  return element("span", {class: `badge ${level}`}, word);
}

const wallTime = (text) =>
    new Date(text).toLocaleString([], {dateStyle: "medium", timeStyle: "short"});

export {Problem, ask, badge, element, pathOf, post, say, slowly, sure, table, wallTime};
