// Under a governance folder's rules: who you are, the lever on every page, plans, people, the log.
//
// Invariant: the lever's button is there for every role, with a key or without; all else is shown
// to whom the server lets do it, and refused by the server to all others.
import {ask, button, element, notify, post, quiet, say, sleep, table, wallTime} from "./dom.js";
import {shortHashes} from "./moment.js";
import {act, hasKey, signIn} from "./signing.js";

const AGAIN_MS = 2000;
const LONGEST_REASON = 4000;  // more than the server keeps, so that it marks the cut
const RELEASING = ["operator", "approver"];
// In the order in which plans are listed.
const PLAN_STATES = {
  "usable": ["good", "Approved: ready to run"],
  "needs-approval": ["care", "Needs approval"],
  "not-yet-valid": ["care", "Approved: not valid yet"],
  "used": ["idle", "Used"],
  "expired": ["idle", "Expired"]
};

let rules = {governed: false};
let announced = "", shown = "";

const role = () => rules.you?.role ?? null;
// Without rules whoever came in does all there is.
const may = (...roles) => !rules.governed || (roles.includes(role()) && hasKey());
const governed = () => rules.governed;
const maySee = () => !rules.governed || (role() !== null && role() !== "viewer");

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
  if (words !== announced) window.dispatchEvent(new Event("rules"));
  shown = bar;
  announced = words;
}

// ---- on every page ----

const field = (words, attributes) =>
    element("label", {}, `${words} `, element("input", {required: true, ...attributes}));

// A form that does one thing; what goes wrong stands beside its button.
function form(words, fields, done) {
  const said = element("span", {role: "alert"});
  const submit = element("button", {class: "main"}, words);
  return element(
      "form", {
        class: "row",
        onsubmit: async (event) => {
          event.preventDefault();
          submit.disabled = true;
          const {target} = event;
          await done(target).catch((problem) => say(said, problem.message));
          submit.disabled = false;
        }
      },
      fields, submit, said);
}

const keyForm = (words, done) =>
    form(words, [field("Your key file", {type: "file", name: "key"})], async (target) => {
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
    throw new Error(`The lever is engaged, but your signature was not logged. ${problem.message}`);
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
  const words = `Emergency stop. The lever is engaged${whose}: ${reason}. ` +
      `Nothing runs until ${releasing} releases it.`;
  return element(
      "div", {class: "notice bad", role: "alert"}, words,
      !mine && may(...others) ?
          form(
              "Release it", [field("Reason for release", {name: "reason", maxlength: 200})],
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
      element("a", {href: "#/key"}, you === null ? name : `${name}: select your key to sign`);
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
    await sleep(AGAIN_MS);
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
            "p", {}, "Select the file that ", element("code", {}, "roulette key new"),
            " created. The key stays in this tab, signs your actions, and is never uploaded."),
        keyForm("Sign in", () => location.assign("#/runs")));
  }
  close() {}
}

class RulesView {
  constructor(main) {
    this.body = element("div", {});
    this.said = element("p", {class: "notice", role: "status", hidden: true});
    main.replaceChildren(element("h1", {}, "Governance"), this.said, this.body);
    this.show = () => this.draw();
    window.addEventListener("rules", this.show);
    this.draw();
  }

  close() { window.removeEventListener("rules", this.show); }

  async draw() {
    const log = maySee() && rules.governed ? await ask("/v1/rules/log").catch(() => null) : null;
    if (!rules.governed) return say(this.body, "Governance is off: every user has full access.");
    if (rules.defect) return say(this.body, rules.defect);
    const plans = Object.keys(PLAN_STATES).flatMap(
        (state) => rules.plans.filter((one) => one.state === state).reverse());
    const row = (one) => [one.number, wallTime(one.at * 1000), one.who, one.act, factsOf(one)];
    this.body.replaceChildren(
        element("h2", {}, "Plans"),
        plans.length === 0 ? quiet("There are no plans yet.") :
                             element("div", {class: "cards"}, plans.map((one) => this.plan(one))),
        ...rules.proposals.map((one) => this.proposal(one)),
        table("People", ["Name", "Role"], rules.people.map((one) => [one.name, one.role])),
        log === null ? quiet("Only operators, approvers and auditors can read the audit log.") :
                       table(
                           `Audit log ${shortHashes(rules.fingerprint)}`,
                           ["Entry", "Time", "Person", "Action", "Details"], log.entries.map(row)));
  }

  plan(one) {
    const [level, state] = PLAN_STATES[one.state];
    const open = level !== "idle" && may("approver") && !one.approvers.includes(rules.you?.name);
    const approvals = `${one.approvers.length} of ${rules.approvals_needed}`;
    const names = one.approvers.length === 0 ? "" : ` (${one.approvers.join(", ")})`;
    const review = element("div", {});
    if (open) review.append(button("Review", () => this.approve(one, review)));
    return element(
        "section", {class: `card plan ${level} ${one.state}`},
        element("h3", {}, `Plan ${one.number} `, element("span", {class: `badge ${level}`}, state)),
        element("p", {}, one.sentence),
        quiet(`Requested by ${one.by}. Approvals: ${approvals}${names}.`), review);
  }

  // The approver reads the plan and every fault first; the second button signs exactly that.
  approve(one, review) {
    const agreed = (words) => new Promise((decide) => review.replaceChildren(
        element("pre", {tabindex: "0"}, words),
        button("Approve and sign", () => decide(true), {class: "main"})));
    this.attempt(() => act({act: "approved", plan: one.number}, agreed));
  }

  proposal(one) {
    return element(
        "section", {class: "card"}, element("h3", {}, `${one.by} proposes a change of people`),
        element(
            "p", {}, `Affects ${one.changes.join(", ") || "no current member"}; ${one.lacks}`),
        quiet(`To sign it: roulette govern agree ${one.number}`));
  }

  async attempt(what) {
    notify(this.said, "");
    try {
      await what();
      await refresh();
    } catch (problem) {
      notify(this.said, problem.message);
    }
  }
}

const factsOf = ({facts}) => Object.entries(facts)
                                 .filter(([, value]) => value !== "" && typeof value !== "object")
                                 .map(([name, value]) => `${name}: ${shortHashes(String(value))}`)
                                 .join("; ");

export {KeyView, RulesView, governed, known, may, maySee};
