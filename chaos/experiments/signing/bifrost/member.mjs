// One member of a 2-of-3 group of @frostr/bifrost, behind HTTP on loopback.
//
//   node member.mjs INDEX CALL RELAY_PORT PORT_1 PORT_2 PORT_3      CALL: sign or sign_batch
//   POST /sign {"digest": HEX} -> {"signature": HEX}                GET /health
//
// It does what the library's README shows (connect, ping, sign) with the default settings. It adds
// no retry, timeout or reconnection. The key comes from public constants: never give it funds.
import { webcrypto } from "node:crypto";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import { BifrostNode } from "@frostr/bifrost";
import { generate_dealer_package } from "@frostr/bifrost/lib";
import WebSocket from "ws";

globalThis.crypto ??= webcrypto;  // Node 18
globalThis.WebSocket = WebSocket;  // Node before 22

const [index, call, relayPort, ...ports] = process.argv.slice(2);
const { group, shares } = generate_dealer_package(2, 3, ["11".repeat(32), "22".repeat(32)]);
const node = new BifrostNode(group, shares[index - 1], [`ws://127.0.0.1:${relayPort}`]);
for (const event of ["closed", "/sign/sender/rej", "/sign/sender/err", "/sign/handler/rej"])
  node.on(event, (reason) => console.error(event, event === "closed" ? "" : reason));

// The README assumes that the relay and the peers are already running.
async function untilListening(port) {
  while (!await fetch(`http://127.0.0.1:${port}/health`).catch(() => null)) await sleep(100);
}

async function sign(digest) {
  const result = await node.req[call](call === "sign" ? digest : [[digest]]);
  if (!result.ok) throw new Error(result.err);
  const [, , signature] = result.data.flat();
  return { signature };
}

let pinged = false;
async function respond(request) {
  if (request.url === "/sign") return sign((await json(request)).digest);
  if (!pinged || !node.is_ready) throw new Error("not ready");
  return { key: group.group_pk };
}

await untilListening(relayPort);
await node.connect();
createServer(async (request, response) => {
  const [status, body] = await respond(request).then(
    (result) => [200, result], (error) => [503, { error: error.message }]);
  response.writeHead(status, { "Content-Type": "application/json" }).end(JSON.stringify(body));
}).listen(ports[index - 1], "127.0.0.1");

for (const peer of group.members.filter((member) => member.idx !== Number(index))) {
  await untilListening(ports[peer.idx - 1]);
  const result = await node.req.ping(peer.pubkey.slice(2));
  console.error(`ping of member ${peer.idx}:`, result.ok ? "ok" : result.err);
}
pinged = true;
