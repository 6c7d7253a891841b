// Services that plain HTTP/1.1 cannot reach. They sign with the first key of RFC 8032, 7.1.
//
//   custody_service.mjs grpc ADDRESS [careless|careful NODE COOKIE]   the API of custody.proto
//   custody_service.mjs jwt PORT SECRET_FILE       POST /sign, with a JWT that is valid once
//   custody_service.mjs http2 PORT|SOCKET [CERT KEY]   POST /jobs, then GET /jobs/ID until done
//
// Careless, it records a payment after its broadcast; careful, it records the transaction first.
import crypto from "node:crypto";
import fs from "node:fs";
import http from "node:http";
import http2 from "node:http2";
import {createRequire} from "node:module";
import {text} from "node:stream/consumers";
import {fileURLToPath} from "node:url";

const [mode, address, ...more] = process.argv.slice(2);
const key = crypto.createPrivateKey({
  format: "der", type: "pkcs8",
  key: Buffer.from("302e020100300506032b657004220420" +
                   "9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60", "hex"),
});
const sign = (hex) => crypto.sign(null, Buffer.from(hex, "hex"), key).toString("hex");

function payouts(order, node, cookie) {
  const rpc = (method, ...params) => new Promise((resolve, reject) => {
    const options = {method: "POST", auth: fs.readFileSync(cookie, "ascii")};
    http.request(`http://${node}/`, options, (response) => text(response).then((body) => {
      const {result, error} = JSON.parse(body);
      return error ? reject(error) : resolve(result);
    }).catch(reject)).on("error", reject).end(JSON.stringify({id: 1, method, params}));
  });
  const find = (id) =>
    fs.existsSync(`payout-${id}`) ? JSON.parse(fs.readFileSync(`payout-${id}`)) : {};
  const record = (id, payout) => {
    fs.writeFileSync("new-payout", JSON.stringify(payout));
    fs.renameSync("new-payout", `payout-${id}`);
  };
  const pay = async ({clientId, address: to, amountSat}) => {
    let {tx} = find(clientId);
    if (!tx) {
      const empty = await rpc("createrawtransaction", [], {[to]: (amountSat / 1e8).toFixed(8)});
      const funded = await rpc("fundrawtransaction", empty, {lockUnspents: true});
      tx = (await rpc("signrawtransactionwithwallet", funded.hex)).hex;
    }
    if (order === "careful") record(clientId, {tx, state: "PENDING"});
    await rpc("sendrawtransaction", tx).catch((error) => {
      if (![-25, -27].includes(error.code)) throw error;  // those two: it is in a block already
    });
    record(clientId, {tx, state: "BROADCAST"});
    return {state: "BROADCAST"};
  };
  let queue = Promise.resolve();
  return {
    Pay: ({request}, done) => {
      queue = queue.then(() => pay(request)).then((payout) => done(null, payout),
                                                  (error) => done(new Error(error.message)));
    },
    GetPayout: ({request}, done) => done(null, find(request.clientId)),
  };
}

function serveGrpc() {
  const require = createRequire(import.meta.url);
  const grpc = require("@grpc/grpc-js");
  const proto = new URL("../../docs/examples/drivers/custody.proto", import.meta.url);
  const definition = require("@grpc/proto-loader").loadSync(fileURLToPath(proto), {longs: Number});
  const server = new grpc.Server();
  server.addService(definition["example.Custody"], {
    Sign: ({request}, done) =>
      done(null, {signature: Buffer.from(sign(request.digest.toString("hex")), "hex")}),
    ...payouts(...more),
  });
  server.bindAsync(address, grpc.ServerCredentials.createInsecure(), (error) => {
    if (error) throw error;
  });
}

// `handle` returns [status, JSON].
function serveJson(server, handle) {
  server.on("request", (request, response) => text(request).then((body) => {
    const [status, answer] = handle(request, body);
    response.writeHead(status).end(JSON.stringify(answer));
  }, () => response.destroy()));
  server.listen(/^\d+$/.test(address) ? {host: "127.0.0.1", port: address} : address);
}

function serveJwt() {
  const secret = fs.readFileSync(more[0], "ascii").trim();
  const nonces = new Set();
  serveJson(http.createServer(), (request, body) => {
    const [head, payload, mac] = request.headers.authorization.replace("Bearer ", "").split(".");
    const claims = JSON.parse(Buffer.from(payload, "base64url"));
    const expected = crypto.createHmac("sha256", secret).update(`${head}.${payload}`);
    const valid =
        mac === expected.digest("base64url") &&
        claims.bodyHash === crypto.createHash("sha256").update(body).digest("hex") &&
        claims.uri === request.url && claims.exp > Date.now() / 1000 && !nonces.has(claims.nonce);
    nonces.add(claims.nonce);
    if (!valid) return [401, {error: `invalid: ${request.headers.authorization}`}];
    return [200, {signature: sign(JSON.parse(body).digest)}];
  });
}

function serveHttp2() {
  const [cert, tlsKey] = more.map((file) => fs.readFileSync(file));
  const jobs = [];
  serveJson(cert ? http2.createSecureServer({cert, key: tlsKey}) : http2.createServer(),
            (request, body) => {
    if (request.method === "POST")
      return [202, {job: jobs.push({digest: new URLSearchParams(body).get("digest"), polls: 0})}];
    const job = jobs[request.url.split("/").pop() - 1];
    return [200, ++job.polls < 3 ? {state: "open"} : {state: "done", signature: sign(job.digest)}];
  });
}

({grpc: serveGrpc, jwt: serveJwt, http2: serveHttp2})[mode]();
