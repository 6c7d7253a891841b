// A person's key in this tab, and the entries of the audit log that he signs with it.
//
// Invariant: the key comes from a file that its owner chose, cannot be read out again, is sent
// nowhere and ends with the tab. What is signed names him, and the act that he asked for.
import {ask, post} from "./dom.js";

const SIGN_IN = "quorum-roulette/console\n", ENTRY = "quorum-roulette/audit\n";
const TRIES = 5;  // another's entry may come between a draft and its signature

let mine = null;  // {key, public_key, name}

const hex = (bytes) => [...new Uint8Array(bytes)]
                           .map((byte) => byte.toString(16).padStart(2, "0"))
                           .join("");
const bytesOf = (base64) =>
    Uint8Array.from(atob(base64.replaceAll("-", "+").replaceAll("_", "/")), (c) => c.charCodeAt(0));

async function readKey(file) {
  if (crypto.subtle === undefined)
    throw new Error("This browser can sign only on https:// or 127.0.0.1: use a TLS proxy");
  const text = (await file.text()).replace(/-----[^-]+-----|\s/g, "");
  try {
    const open = await crypto.subtle.importKey("pkcs8", bytesOf(text), "Ed25519", true, ["sign"]);
    const {x} = await crypto.subtle.exportKey("jwk", open);
    const key = await crypto.subtle.importKey("pkcs8", bytesOf(text), "Ed25519", false, ["sign"]);
    return {key, public_key: hex(bytesOf(x))};
  } catch {
    throw new Error(`${file.name} is not a private key from \`roulette key new\``);
  }
}

const signed = async (key, text) =>
    hex(await crypto.subtle.sign("Ed25519", key, new TextEncoder().encode(text)));

// Who he is: {name, role}.
async function signIn(file) {
  const read = await readKey(file);
  const {challenge} = await ask("/v1/sign-in");
  const signature = await signed(read.key, `${SIGN_IN}${location.origin}\n${challenge}`);
  const you = await post("/v1/sign-in", {challenge, public_key: read.public_key, signature});
  mine = {...read, name: you.name};
  return you;
}

const hasKey = () => mine !== null;

// {act: "approved", plan: 7}: drawn up by the server, signed here, done there. `agreed` is shown
// what a draft says before anything is signed.
async function act(wanted, agreed = () => true) {
  for (let i = 1;; ++i) {
    const {text, shown, then_again} = await post("/v1/rules/drafts", wanted);
    const entry = JSON.parse(text);
    const asked = entry.act === wanted.act || (then_again && entry.act === "lever-found");
    if (entry.who !== mine.name || !asked || (wanted.plan && entry.facts.plan !== wanted.plan))
      throw new Error("Not signed: the server drafted a different action than you requested");
    if (!await agreed(shown, entry)) return null;
    try {
      const done =
          await post("/v1/rules/entries", {text, signature: await signed(mine.key, ENTRY + text)});
      if (!then_again) return done;
    } catch (problem) {
      if (problem.status !== 409 || i === TRIES) throw problem;
    }
  }
}

export {act, hasKey, signIn};
