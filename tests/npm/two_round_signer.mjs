// A toy gateway and its three members, over gRPC, WebSocket or Redis pub/sub. It is not a secure
// protocol: the members return random bytes, and the gateway signs with a public test key.
//
//   two_round_signer.mjs TRANSPORT NAME PORTS_JSON LOG     NAME is gateway, m1, m2 or m3
//
// Invariant: only the round `sign` has the digest, and only a random id links `commit` to it. A
// member appends each digest that it gets to LOG.
import {randomBytes} from "node:crypto";
import {EventEmitter, once} from "node:events";
import {appendFileSync} from "node:fs";
import http from "node:http";
import net from "node:net";
import {json} from "node:stream/consumers";
import {setTimeout as sleep} from "node:timers/promises";
import grpc from "@grpc/grpc-js";
import {secp256k1} from "@noble/curves/secp256k1.js";
import Redis from "ioredis";
import protobuf from "protobufjs";
import {WebSocket, WebSocketServer} from "ws";

const [transport, name, portsJson, log] = process.argv.slice(2);
const ports = JSON.parse(portsJson), host = "127.0.0.1";
const MEMBERS = ["m1", "m2", "m3"], ROUNDS = ["commit", "sign"];
const SECRET = Buffer.alloc(32, 0x46);
const ROUND_MS = 400;  // longer than the time between requests, so that sessions overlap
const answers = new EventEmitter();

// Bytes are in base64, which protobufjs converts to and from binary fields.
const random = (bytes) => randomBytes(bytes).toString("base64");
async function answer({digest}) {
  await sleep(ROUND_MS);
  if (digest) appendFileSync(log, `${Buffer.from(digest, "base64").toString("hex")} ${name}\n`);
  return {value: random(32)};
}

// In each transport, `serve` runs a member, and `connect` returns the gateway's call to one.
function overGrpc() {
  const type = protobuf.parse(`syntax = "proto3";
    message Round { bytes session = 1; bytes digest = 2; bytes value = 3; }`).root.lookup("Round");
  const encode = (fields) => type.encode(type.fromObject(fields)).finish();
  const decode = (bytes) => type.toObject(type.decode(bytes), {bytes: String});
  const service = Object.fromEntries(ROUNDS.map((round) => [round, {
    path: `/toy.Member/${round}`, requestSerialize: encode, requestDeserialize: decode,
    responseSerialize: encode, responseDeserialize: decode}]));
  return {
    serve() {
      const server = new grpc.Server();
      const handle = async (call, done) => done(null, await answer(call.request));
      server.addService(service, {commit: handle, sign: handle});
      server.bindAsync(`${host}:${ports[name]}`, grpc.ServerCredentials.createInsecure(), () => {});
    },
    connect(member) {
      const client = new (grpc.makeGenericClientConstructor(service))(
        `${host}:${ports[member]}`, grpc.credentials.createInsecure(),
        {"grpc.enable_http_proxy": 0});
      return (round, fields) => new Promise((resolve, reject) =>
        client[round](fields, (error) => error ? reject(error) : resolve()));
    },
  };
}

// JSON-RPC, compressed. As in gRPC, an answer does not repeat the session's id.
const overWebSocket = () => ({
  serve() {
    new WebSocketServer({host, port: ports[name], perMessageDeflate: {threshold: 0}})
      .on("connection", (peer) => peer.on("message", async (text) => {
        const {id, params} = JSON.parse(text);
        peer.send(JSON.stringify({id, result: await answer(params)}));
      }));
  },
  async connect(member) {
    const socket = new WebSocket(`ws://${host}:${ports[member]}`,
                                 {perMessageDeflate: {threshold: 0}});
    await once(socket, "open");
    socket.on("message", (text) => answers.emit(`${member} ${JSON.parse(text).id}`));
    let id = 0;
    return (method, params) => {
      socket.send(JSON.stringify({id: ++id, method, params}));
      return once(answers, `${member} ${id}`);
    };
  },
});

// Every member gets every request, also the member that is not chosen.
async function overRedis() {
  const [publisher, subscriber] = [0, 1].map(() => new Redis(ports.redis, host));
  const publish = (channel, fields) => publisher.publish(channel, JSON.stringify(fields));
  await subscriber.subscribe(...name === "gateway" ? ["answers"] : ROUNDS);
  subscriber.on("message", async (_, text) => {
    const {to, from, session, digest} = JSON.parse(text);
    if (to === name) publish("answers", {from: name, session, ...await answer({digest})});
    answers.emit(`${from} ${session}`);
  });
  return {
    serve: () => net.createServer((probe) => probe.destroy()).listen(ports[name], host),
    connect: (member) => (round, fields) => Promise.all([
      once(answers, `${member} ${fields.session}`), publish(round, {to: member, ...fields})]),
  };
}

function serveGateway(calls) {
  let turn = 0;
  http.createServer(async (request, response) => {
    const digest = Buffer.from((await json(request)).digest, "hex"), session = random(16);
    const chosen = [++turn, turn + 1].map((i) => calls[i % calls.length]);
    await Promise.all(chosen.map((call) => call("commit", {session})));
    await Promise.all(chosen.map((call) =>
      call("sign", {session, digest: digest.toString("base64")})));
    const signature = Buffer.from(secp256k1.sign(digest, SECRET, {prehash: false}));
    response.end(JSON.stringify({signature: signature.toString("hex")}));
  }).listen(ports.gateway, host);
}

const {serve, connect} =
  await {grpc: overGrpc, websocket: overWebSocket, redis: overRedis}[transport]();
if (name === "gateway") serveGateway(await Promise.all(MEMBERS.map(connect)));
else serve();
