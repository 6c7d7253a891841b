// Under a governance folder's rules: who you are, the lever on every page, plans, people, the log.
//
// Invariant: the lever's button is there for every role, with a key or without; all else is shown
// to whom the server lets do it, and refused by the server to all others.
import {ask, element, post, say, table} from "./dom.js";
import {act, hasKey, signIn} from "./signing.js";

const AGAIN_MS = 2000;
const LONGEST_REASON = 4000;  // more than the server keeps, so that it marks the cut
const RELEASING = ["operator", "approver"];

let rules = {governed: false};
let told = "", shown = "";

const role = () => rules.you?.role ?? null;
// Without rules whoever came in does all there is.
const may = (...roles) => !rules.governed || (roles.includes(role()) && hasKey());
const governed = () => rules.governed;
const maySee = () => !rules.governed || (role() !== null && role() !== "viewer");
const utc = (seconds) =>
    new Date(seconds * 1000).toLocaleString([], {dateStyle: "medium", timeStyle: "short"});

// With a damaged log nobody has a role, but the lever works.
async function readRules() {
  try {
    return await ask("/v1/rules");
  } catch (problem) {
    if (problem.status !== 409) throw problem;
    return {governed: true, defect: problem.message, you: null, lever: null};
  }
}

async function refresh() {
  rules = await readRules();
  const bar = JSON.stringify([rules.governed, rules.you, rules.lever, rules.defect, hasKey()]);
  const words = JSON.stringify(rules) + bar;
  if (bar !== shown) draw();  // else a reason that somebody is typing would be gone
  if (words !== told) window.dispatchEvent(new Event("rules"));
  shown = bar;
  told = words;
}

// ---- on every page ----

const field = (words, attributes) =>
    element("label", {}, `${words} `, element("input", {required: true, ...attributes}));

// A form that does one thing; what goes wrong stands beside its button.
function form(words, fields, done) {
  const said = element("span", {role: "alert"});
  const button = element("button", {class: "main"}, words);
  return element(
      "form", {
        class: "row",
        onsubmit: async (event) => {
          event.preventDefault();
          button.disabled = true;
          const {target} = event;
          await done(target).catch((problem) => say(said, problem.message));
          button.disabled = false;
        }
      },
      fields, button, said);
}

const keyForm = (words, done) =>
    form(words, [field("Your key's file", {type: "file", name: "key"})], async (target) => {
      await signIn(target.elements.key.files[0]);
      await refresh();
      done();
    });

// First the lever, then the name: a file stops the run, and needs nobody's key.
async function engage(reason) {
  await post("/v1/rules/lever", {reason});
  try {
    if (hasKey()) await act({act: "lever-engaged", reason});
  } catch (problem) {
    throw new Error(`The lever is engaged, but not under your name. ${problem.message}`);
  } finally {
    await refresh();
  }
  if (rules.defect) throw new Error("The lever is engaged.");
}

function leverForm() {
  const open = element(
      "button", {type: "button", class: "lever", "aria-expanded": "false"}, "Stop everything");
  const pull = form(
      "Stop everything now", [field("Reason", {name: "reason", required: false})],
      async (target) => {
        await engage(target.elements.reason.value.slice(0, LONGEST_REASON));
        pull.hidden = true;
      });
  pull.hidden = true;
  open.addEventListener("click", () => {
    pull.hidden = !pull.hidden;
    open.setAttribute("aria-expanded", String(!pull.hidden));
    if (!pull.hidden) pull.elements.reason.focus();
  });
  return [open, pull];
}

function engagedNotice() {
  const {who, reason} = rules.lever;
  const mine = who !== null && who === rules.you?.name;
  const others = who === null ? ["approver"] : RELEASING;
  const whose = who === null ? "" : ` by ${who}`;
  const releasing = who === null ? "an approver" : "another person";
  const words =
      `The lever is engaged${whose}: ${reason}. Nothing runs until ${releasing} releases it.`;
  return element(
      "div", {class: "notice bad", role: "alert"}, words,
      !mine && may(...others) ?
          form(
              "Release it", [field("Because", {name: "reason", maxlength: 200})],
              (target) => act({act: "lever-released", reason: target.elements.reason.value})
                              .then(refresh)) :
          null);
}

function draw() {
  const bar = document.getElementById("rules");
  bar.hidden = !rules.governed;
  for (const link of document.querySelectorAll(".governed")) link.hidden = !rules.governed;
  if (!rules.governed) return;
  const {you, lever} = rules;
  const name = you === null ? "Sign in with your key" : `${you.name}, ${you.role}`;
  const who = hasKey() ?
      element("span", {}, name) :
      element("a", {href: "#/key"}, you === null ? name : `${name}: choose your key to act`);
  const defect = element("span", {class: "notice bad", role: "status"}, rules.defect);
  bar.replaceChildren(
      rules.defect ? defect : who, ...(lever === null ? leverForm() : [engagedNotice()]));
}

let watching = false;
async function watchRules() {
  if (watching) return;
  watching = true;
  for (let wait = refresh();; wait = refresh()) {
    await wait.catch(() => null);  // the pages say that the server is silent
    first.resolve();
    await new Promise((resolve) => setTimeout(resolve, AGAIN_MS));
  }
}
// Known before the first page is drawn.
const first = Promise.withResolvers();
const known = () => {
  watchRules();
  return first.promise;
};

// ---- pages of their own ----

class KeyView {
  constructor(main) {
    main.replaceChildren(
        element("h1", {}, "Sign in with your key"),
        element(
            "p", {}, "The file that ", element("code", {}, "roulette key new"),
            " made for you. It stays in this tab, signs what you do here, and is sent nowhere."),
        keyForm("Sign in", () => location.assign("#/runs")));
  }
  close() {}
}

class RulesView {
  constructor(main) {
    this.body = element("div", {});
    this.said = element("p", {class: "notice", role: "status", hidden: true});
    main.replaceChildren(element("h1", {}, "Rules"), this.said, this.body);
    this.show = () => this.draw();
    window.addEventListener("rules", this.show);
    this.draw();
  }

  close() { window.removeEventListener("rules", this.show); }

  async draw() {
    const log = maySee() && rules.governed ? await ask("/v1/rules/log").catch(() => null) : null;
    if (!rules.governed) return say(this.body, "Whoever comes in may do everything here.");
    if (rules.defect) return say(this.body, rules.defect);
    this.body.replaceChildren(
        element("h2", {}, "Plans"),
        rules.plans.length === 0 ?
            element("p", {class: "quiet"}, "None is open.") :
            element("div", {class: "cards"}, rules.plans.map((one) => this.plan(one))),
        ...rules.proposals.map((one) => this.proposal(one)),
        table("People", ["name", "role"], rules.people.map(({name, role: his}) => [name, his])),
        log === null ?
            element(
                "p", {class: "quiet"}, "The log is shown to operators, approvers and auditors.") :
            table(
                `The log, ${rules.fingerprint}`, ["entry", "when", "who", "act", "facts"],
                log.entries.map(
                    (one) => [one.number, utc(one.at), one.who, one.act, factsOf(one)])));
  }

  plan(one) {
    const mine = one.approvers.includes(rules.you?.name);
    const schedule = element("div", {});
    return element(
        "section", {class: "card"}, element("h3", {}, `${one.number}. ${one.name}`),
        element(
            "p", {},
            `${one.by} asks: ${one.strikes} strikes in ${one.duration_s} s, until ${
                utc(one.until)}`),
        element("ul", {}, one.targets.map((target) => element("li", {}, target))),
        element(
            "p", {},
            `${one.approvers.length} of ${rules.approvals_needed} approvals${
                one.approvers.length === 0 ? "" : `: ${one.approvers.join(", ")}`}`),
        may("approver") && !mine ?
            element(
                "button", {type: "button", onclick: () => this.approve(one, schedule)},
                "Look at it") :
            null,
        schedule);
  }

  // What strikes is shown first; the second press signs just that.
  approve(one, schedule) {
    const wanted = {act: "approved", plan: one.number};
    this.attempt(
        () =>
            act(wanted,
                (words) => new Promise(
                    (decide) => schedule.replaceChildren(
                        element("pre", {tabindex: "0"}, words),
                        element(
                            "button", {type: "button", class: "main", onclick: () => decide(true)},
                            "Approve this")))));
  }

  proposal(one) {
    return element(
        "section", {class: "card"}, element("h3", {}, `${one.by} proposes other people`),
        element(
            "p", {}, `It changes ${one.changes.join(", ") || "nobody who is here"}; ${one.lacks}`),
        element("p", {class: "quiet"}, `Sign it: roulette govern agree ${one.number}`));
  }

  async attempt(what) {
    this.said.hidden = true;
    try {
      await what();
      await refresh();
    } catch (problem) {
      this.said.hidden = false;
      say(this.said, problem.message);
    }
  }
}

// Digests and keys stand whole in the log itself.
const shortened = (text) => /^[0-9a-f]{64}$/.test(text) ? `${text.slice(0, 12)}…` : text;
const factsOf = ({facts}) => Object.entries(facts)
                                 .filter(([, value]) => value !== "" && typeof value !== "object")
                                 .map(([name, value]) => `${name}: ${shortened(String(value))}`)
                                 .join("; ");

export {KeyView, RulesView, governed, known, may, maySee};
