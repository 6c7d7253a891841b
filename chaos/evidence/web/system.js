// What a report says of a run on a payout service that is its user's own: words and sections that
// stand where a cluster's have theirs, and the story of each payment that went wrong.
//
// Invariant: as in page.js, whose pieces it is given: every text from the run is escaped there.

const NOT_CLAIMED = [
  "Judged is what reached the addresses of this run on one chain, and what the service told its clients. " +
      "Nothing is said of its keys, its books or its other customers.",
  "The chain is a regtest chain; no money of anybody moved.",
  "A process's death is shown, not a power loss: a killed process leaves its writes in the page cache.",
  "A kill stands at a message between the service and its neighbours, or at a moment, not at every instruction.",
  "Latencies are of this machine, which ran the load generator too.",
  "Nobody attacked the system from outside; no procedure carried out by people was tried.",
];
const INVARIANTS = {
  "no-duplicate-payment": "No payment was made more than once.",
  "no-lost-withdrawal": "Every payment that was promised was made in its time.",
  "answers-match-payments": "Nobody who was refused, or told of a failure, was paid all the same.",
  "exact-amounts": "Every payment arrived with the amount that was asked.",
  "parts-return": "Every part that was killed served again in its time.",
};

const at = (ms) => ms === null ? "" : `${(ms / 1000).toFixed(3)} s`;
const named = (all) => all.map((one) => one.name).join(", ");
const many = (count, what) => `${count} ${what}${count === 1 ? "" : "s"}`;

function summary(data, {whole}) {
  const {load, faults} = data.verdict, {parts, payment} = data.plan.system;
  return `A payout service was asked for ${whole(load.requested)} payments (${payment.method} ${
      payment.url}) while ${parts.length === 1 ? "it was" : `its parts (${named(parts)}) were`} killed on purpose: ${
      whole(faults.proven)} of ${whole(faults.requested)} planned faults were struck and proven. ${
      whole(load.settled)} payments were found in blocks of the (test) chain.`;
}

// Where the eye falls after the verdict: what happened to whose money, and what to change.
function stories(data, {escape, code, table}) {
  if (data.stories.length === 0) return "";
  const told = data.stories.map((story, i) => {
    const rows = story.steps.map((step) => [at(step.ms), escape(step.who), words(step.what, escape, code),
                                            code(step.record)]);
    const subject = story.rule === "not-back-in-time" ? story.subject : `payment ${story.subject}`;
    return `<section class="story" aria-labelledby="story-${i}"><h3 id="story-${i}">${escape(subject)}: ${escape(story.title)}</h3>` +
        table("What happened, in order", ["#at", "who", "what", "record"], rows) +
        `<p class="remedy"><b>To mend it:</b> ${escape(story.remedy)}</p></section>`;
  });
  return `<h2 id="stories">What went wrong, step by step</h2>${told.join("")}`;
}

// Transactions and addresses in the type that tells their letters apart.
function words(text, escape, code) {
  return text.split(/(\bbcrt1[0-9a-z]+|\b[0-9a-f]{64}:\d+)/)
      .map((part, i) => i % 2 === 1 ? code(part) : escape(part)).join("");
}

function described(data, {escape, code, table}) {
  const {chain, parts, taps, payment} = data.plan.system, ran = data.environment?.parts ?? {};
  const within = (ms) => ms === null ? "no objective" : `${ms} ms`;
  return `<p>A service of its user's own, asked by ${code(`${payment.method} ${payment.url}`)}; HTTP ${
      escape(payment.accepted.join(", "))} is a promise${payment.refused.length === 0 ? "" :
          `, ${escape(payment.refused.join(", "))} a refusal`} (unless the body reports an error, or the file
      tests it), anything else neither. Its chain: regtest at ${
      code(chain.rpc)}, a block each ${escape(chain.mine_every_ms)} ms; a payment needs ${
      many(chain.confirmations, "confirmation")}${payment.paid_within_s === null ? "" :
          ` and is lost when it has none ${escape(payment.paid_within_s)} s after its promise`}.</p>` +
      table("Parts that can be killed", ["part", "program", "#process at the start", "has to serve again within"],
            parts.map((part) => [escape(part.name), code(ran[part.name]?.executable),
                                 escape(ran[part.name]?.pid ?? "–"), escape(within(part.returns_within_ms))])) +
      table("Taps: where messages of the service were seen and could be held back", ["tap", "stood at", "in front of"],
            taps.map((tap) => [escape(tap.name), code(tap.listen), code(tap.to)]));
}

function hypothesis(data, {escape}) {
  const {workload, floor} = data.plan;
  return `<p>${escape(data.plan.description)}</p><p>Load: ${many(workload.clients, "client")} in a closed loop and ${
      workload.rate_per_s} requests a second at a fixed rate, for ${workload.duration_s} s, the first ${
      workload.undisturbed_s} s undisturbed. Who got no answer asked again under the same id. Floor below which the ` +
      `run would be inconclusive: ${floor.settled} payments in blocks, ${floor.kills} kills, ${floor.points} different ` +
      "places.</p>";
}

function remedies(data, {list}) {
  const said = [...new Set(data.stories.map((story) => story.remedy))];
  return said.length === 0 ? "<p>No payment went wrong. What was not exercised needs a run that exercises it.</p>" :
      `${list(said)}<p>Then run this experiment again with the same seed.</p>`;
}

const FAULTS = "<p>A kill is proven by three things: the process that was found at the start of the blow was sent the " +
    "signal through its own descriptor, it was seen to be gone, and, where it was struck at a message, a tap recorded " +
    "that it held this message back.</p>";
const PREFLIGHT = "A run strikes nobody before a first payment reached the judged chain, through every tap.";
const TIMELINE = "One lane a part, a tap and the clients, on the run's own time. Clients: when the service promised a " +
    "payment; framed in black, from request to promise, a payment that went wrong. Taps: messages, and those that were " +
    "held back. Cross: SIGKILL. Hatched red: the part was away; hatched orange: a client did not know the outcome. " +
    "Below: parts that serve. Live: scroll to zoom, click a fault.";

export const own = {NOT_CLAIMED, INVARIANTS, FAULTS, PREFLIGHT, TIMELINE, summary, stories, described, hypothesis,
                    remedies};
