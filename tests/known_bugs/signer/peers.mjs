// A member's link to its peers: one connection to the relay, and a session key for each peer.
//
// Each process announces a new X25519 key when it connects, and authenticates its messages with the
// shared secret. Delivery is not guaranteed. A real group would also sign the announcements.
import { createHmac, createPublicKey, diffieHellman, generateKeyPairSync } from "node:crypto";
import WebSocket from "../../npm/node_modules/ws/wrapper.mjs";

const RECONNECT_MS = 200;

const authenticator = (key, type, body) =>
  createHmac("sha256", key).update(JSON.stringify([type, body])).digest("hex");

export class Peers {
  #identity = generateKeyPairSync("x25519");
  #sessionKeys = new Map();
  #socket;

  /** `receive(type, from, body)` gets each authentic message. */
  constructor(flaw, member, relayPort, receive) {
    Object.assign(this, { flaw, member, relayPort, receive });
    this.#connect();
  }

  get connected() {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  send(type, to, body) {
    const key = this.#sessionKeys.get(to);
    if (key) this.#write({ type, to, body, mac: authenticator(key, type, body) });
  }

  sendToAll(type, body) {
    for (const peer of this.#sessionKeys.keys()) this.send(type, peer, body);
  }

  #connect() {
    const again = () => setTimeout(() => this.#connect(), RECONNECT_MS);
    this.#socket = new WebSocket(`ws://127.0.0.1:${this.relayPort}/${this.member}`);
    this.#socket.on("open", () => this.#announce("hello"));
    this.#socket.on("message", (bytes) => this.#read(JSON.parse(bytes)));
    // `error` reports a failed attempt to connect. A connection that ends emits only `close`.
    this.#socket.on("error", (error) => console.error(error.message));
    this.#socket.once(this.flaw === "no-reconnect" ? "error" : "close", again);
  }

  #announce(type, to) {
    this.#write({ type, to, body: this.#identity.publicKey.export({ format: "jwk" }) });
  }

  #write(message) {
    if (this.connected) this.#socket.send(JSON.stringify({ ...message, from: this.member }));
    else if (this.flaw === "no-reconnect") console.log("DAMAGE: the relay is lost for good");
  }

  #read({ type, from, body, mac }) {
    if (type === "hello" || type === "welcome") {
      this.#learnKey(from, body);
      if (type === "hello") this.#announce("welcome", from);
    } else if (this.#sessionKeys.has(from) &&
               mac === authenticator(this.#sessionKeys.get(from), type, body)) {
      this.receive(type, from, body);
    } else {
      console.error(`dropped a message from member ${from} that is not authentic`);
      if (this.flaw === "stale-peer-key" && this.#sessionKeys.has(from))
        console.log(`DAMAGE: the key of member ${from} is stale`);
    }
  }

  #learnKey(peer, key) {
    if (this.flaw === "stale-peer-key" && this.#sessionKeys.has(peer)) return;
    this.#sessionKeys.set(peer, diffieHellman({
      privateKey: this.#identity.privateKey, publicKey: createPublicKey({ key, format: "jwk" }) }));
  }
}
