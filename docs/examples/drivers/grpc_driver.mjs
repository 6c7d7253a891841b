// An example driver (docs/guides/requests.md) for the gRPC API in custody.proto.
//
//   npm install @grpc/grpc-js @grpc/proto-loader
//   node grpc_driver.mjs HOST:PORT [CA_FILE]
//
// Change `operations` to the calls of your API. With CA_FILE, the connection uses TLS.
import {readFileSync} from "node:fs";
import {createRequire} from "node:module";
import {createInterface} from "node:readline";
import {fileURLToPath} from "node:url";

const require = createRequire(import.meta.url);  // unlike `import`, it also searches NODE_PATH
const grpc = require("@grpc/grpc-js");
const {loadSync} = require("@grpc/proto-loader");

const [address, caFile] = process.argv.slice(2);
if (!address) {
  console.error("usage: grpc_driver.mjs HOST:PORT [CA_FILE]");
  process.exit(64);
}
const proto = fileURLToPath(new URL("custody.proto", import.meta.url));
const {Custody} =
    grpc.loadPackageDefinition(loadSync(proto, {enums: String, defaults: true})).example;
const credentials =
    caFile ? grpc.credentials.createSsl(readFileSync(caFile)) : grpc.credentials.createInsecure();
const client = new Custody(address, credentials, {
  "grpc.enable_retries": 0,  // the tool decides about retries
  // The default back-off starts at 1 s, and would be measured as an outage of the service.
  "grpc.initial_reconnect_backoff_ms": 50,
  "grpc.max_reconnect_backoff_ms": 50,
});

// The codes with which this API rules the operation out. After any other, it may have happened.
const refusals = [grpc.status.INVALID_ARGUMENT, grpc.status.PERMISSION_DENIED];
const states = {BROADCAST: "paid", FAILED: "failed"};

const operations = {
  async sign(call, args) {
    const {signature} = await call("Sign", {digest: Buffer.from(args.digest_hex, "hex")});
    return {signature: signature.toString("hex")};
  },
  async pay(call, args) {
    await call("Pay", {clientId: args.id, address: args.address, amountSat: args.amount_sat});
  },
  async status(call, args) {
    const {state} = await call("GetPayout", {clientId: args.id});
    return {state: states[state] ?? "open"};
  },
};

async function perform({op, args, timeout_ms: timeoutMs}) {
  const deadline = Date.now() + timeoutMs;
  const call = (method, message) => new Promise((resolve, reject) => {
    client[method](message, {deadline}, (error, reply) => error ? reject(error) : resolve(reply));
  });
  try {
    return {outcome: "ok", result: await operations[op](call, args)};
  } catch (error) {
    return {outcome: refusals.includes(error.code) ? "refused" : "unknown", error: error.message};
  }
}

const write = (message) => process.stdout.write(JSON.stringify(message) + "\n");

write({protocol: "roulette-driver", version: 1});
for await (const line of createInterface({input: process.stdin})) {
  const request = JSON.parse(line);
  perform(request).then((outcome) => write({id: request.id, ...outcome}));
}
client.close();
