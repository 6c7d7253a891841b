// Real clients and servers talk through taps, and each message is held at its point. At a request
// the server has not done the work. At an answer it has, and the client has not heard of it.
//
//   tap_peers.mjs TAPS_JSON CERTIFICATE KEY      started by tests/live/tap_protocols_test.py
import assert from "node:assert/strict";
import {execFile} from "node:child_process";
import {once} from "node:events";
import {readFileSync, writeFileSync} from "node:fs";
import http2 from "node:http2";
import net from "node:net";
import {createInterface} from "node:readline";
import {setTimeout as sleep} from "node:timers/promises";
import tls from "node:tls";
import {promisify} from "node:util";
import grpc from "@grpc/grpc-js";
import Redis from "ioredis";
import mysql from "mysql2/promise";
import pg from "pg";
import {WebSocket, WebSocketServer} from "ws";

const taps = JSON.parse(process.argv[2]);  // by name: {port, to, control}
const [cert, key] = process.argv.slice(3).map((path) => readFileSync(path));
const host = "127.0.0.1";

// Controls a tap as a run does.
class Holder {
  constructor({control}) {
    this.socket = net.connect(control);
    this.point = 0;
    this.lines = [];
    createInterface({input: this.socket}).on("line", (line) => {
      this.lines.push(line);
      const report = JSON.parse(line);
      assert(!["refused", "unread", "interfered"].includes(report.told), line);
      this.socket.emit(report.told, report);
    });
    setInterval(() => this.order({do: "lease"}), 100);
  }

  order(what) { this.socket.write(JSON.stringify(what) + "\n"); }

  // `count` returns how often the server has done what `call` asks for.
  async check(method, answer, call, count, fate = "release") {
    console.log(method, answer ? "answer" : "request", fate);
    const before = await count();
    this.order({do: "arm", point: ++this.point, method, answer, occurrence: 1});
    this.order({do: "status"});
    await once(this.socket, "status");
    const hit = once(this.socket, "hit").then(([report]) => report);
    const outcome = call().then(() => "done", (error) => `failed: ${error}`);
    const held = await Promise.race([hit, outcome]);
    assert(held.method?.split(",").includes(method), `not held: ${JSON.stringify(held)}`);
    assert.equal(await Promise.race([outcome, sleep(30, "waiting")]), "waiting");
    assert.equal(await count(), before + (answer ? 1 : 0));
    this.order({do: fate, point: this.point});
    assert.match(await outcome, fate === "lose" ? /^failed/ : /^done/);
    assert.equal(await count(), before + (answer || fate === "release" ? 1 : 0));
  }

  // The client sees `expected`, the server has done nothing, and the same call then succeeds.
  async fail(method, error, call, count, expected) {
    console.log(method, error);
    const before = await count();
    this.order({do: "arm", point: ++this.point, method, answer: false, occurrence: 1});
    this.order({do: "status"});
    await once(this.socket, "status");
    this.socket.once("hit", ({point}) => this.order({do: "replace", point, error}));
    await assert.rejects(call(), expected);
    assert.equal(await count(), before);
    await call();
    assert.equal(await count(), before + 1);
  }

  async both(method, call, count) {
    for (const answer of [false, true]) await this.check(method, answer, call, count);
  }
}

async function postgres(tap, holder) {
  const connect = async (port) => {
    const client = new pg.Client({host, port, user: "test", database: "postgres"});
    await client.on("error", (error) => console.log(error.message)).connect();
    return client;
  };
  const direct = await connect(tap.to);
  let db = await connect(tap.port);
  await db.query("CREATE TABLE payouts (note text)");
  const count = async () => (await direct.query("SELECT 1 FROM payouts")).rowCount;
  const insert = () => db.query({name: "add", text: "INSERT INTO payouts VALUES ($1)",
                                 values: ["sesame"]});
  const transaction = () => db.query("BEGIN").then(insert).then(() => db.query("COMMIT"));
  await holder.both("COMMIT", transaction, count);
  await holder.both("insert.payouts", insert, count);
  await holder.check("autocommit", true, insert, count);
  const preparedCommit = () =>
    db.query("BEGIN").then(insert).then(() => db.query({name: "end", text: "COMMIT"}));
  for (const call of [transaction, preparedCommit])
    await holder.fail("commit", "abort", call, count, {code: "40001"});
  await holder.fail("insert", "abort", insert, count, {code: "40P01"});
  for (const answer of [false, true]) {
    await holder.check("commit", answer, transaction, count, "lose");
    db = await connect(tap.port);
  }
}

// Debian's Python, which has Debian's PyMySQL. It leaves autocommit off.
const PYMYSQL = `import pymysql, sys
db = pymysql.connect(host="${host}", port=int(sys.argv[1]), user="test", password="sesame",
                     database="shop")
db.cursor().execute("INSERT INTO payouts VALUES (%s)", ["sesame'; commit"])
db.commit()`;

const run = promisify(execFile);

// What both servers must pass. `queryHead` is the number of bytes before the SQL in a query.
// Returns the function that counts the payouts.
async function mysqlDrivers(tap, holder, queryHead) {
  const connect = (port, more) => mysql.createConnection(
    {host, port, user: "test", password: "sesame", database: "shop", multipleStatements: true,
     allowPublicKeyRetrieval: true, ...more});
  let db = await connect(tap.port);  // first, because MySQL uses its RSA key for the first login
  const direct = await connect(tap.to);
  await db.query("CREATE TABLE payouts (note LONGTEXT)");
  await db.query(`CREATE PROCEDURE pay() BEGIN
    SELECT 1; INSERT INTO payouts VALUES ('sesame'); SELECT 2; END`);
  const count = async () => (await direct.query("SELECT 1 FROM payouts"))[0].length;
  const insert = () => db.execute("INSERT INTO `payouts` VALUES (?)", ["sesame"]);
  const transaction = () => db.beginTransaction().then(insert).then(() => db.commit());
  await holder.both("COMMIT", transaction, count);
  await holder.both("insert.payouts", insert, count);
  await holder.check("autocommit", true, insert, count);
  for (const [point, call] of [["commit", transaction], ["call", () => db.query("CALL pay()")]])
    await holder.fail(point, "abort", call, count, {code: "ER_LOCK_DEADLOCK", sqlState: "40001"});
  await holder.both("call.pay", () => db.query("SELECT 1; CALL pay()"), count);
  // The query fills a packet exactly, and the row needs two.
  await db.query("SELECT REPEAT('x', 17000000) AS a -- ".padEnd(0xffffff - queryHead, "x"));
  await db.changeUser({user: "test", password: "sesame", database: "shop"});
  await holder.check("commit", true, () => assert.rejects(db.query("COMMIT nonsense"))
    .then(transaction), count);
  for (const answer of [false, true]) {
    await holder.check("commit", answer, transaction, count, "lose");
    db = await connect(tap.port);
  }
  const secure = await connect(tap.port, {ssl: {rejectUnauthorized: false}});
  await holder.both("tls.data", () => secure.query("INSERT INTO payouts VALUES ('a')"), count);

  await holder.both("commit", () => run("/usr/bin/python3", ["-c", PYMYSQL, tap.port]), count);
  writeFileSync("sesame.txt", "sesame\n");
  return count;
}

const LOAD = "SHOW TABLES; LOAD DATA LOCAL INFILE 'sesame.txt' INTO TABLE payouts";

const runClient = (tap, sql, ...options) => run(tap.client, [
  "--no-defaults", "--local-infile", `--host=${host}`, `--port=${tap.port}`, "--user=loader",
  "--password=sesame", ...options, "shop", "-e", sql]);

async function mariadb(tap, holder) {
  const count = await mysqlDrivers(tap, holder, 1);
  // This user's first password is another one, so the server switches the authentication.
  await holder.both("load.payouts", () => runClient(tap, LOAD, "--skip-ssl"), count);
}

// MySQL's client asks for query attributes, session tracking and results without EOF packets.
async function mysqlServer(tap, holder) {
  const count = await mysqlDrivers(tap, holder, 3);  // the command, and no attributes
  const plain = (sql, ...options) => () =>
    runClient(tap, sql, "--ssl-mode=DISABLED", "--commands", ...options);
  // caching_sha2_password needs the RSA key until a login has filled the server's cache.
  await assert.rejects(plain(LOAD), /requires secure connection/);
  await holder.check("load.payouts", true, plain(LOAD, "--get-server-public-key"), count);
  await holder.both("load.payouts", plain(LOAD), count);
  // The server switches the authentication.
  await holder.both("load.payouts", plain(LOAD, "--default-auth=sha256_password"), count);

  // The row is inserted only if the attribute arrives.
  const insert = `SET session_track_transaction_info = CHARACTERISTICS;
    query_attributes first COMMIT note sesame;
    INSERT INTO payouts SELECT 'a' WHERE mysql_query_attribute_string('note') IS NOT NULL`;
  const transaction = plain(`BEGIN; ${insert}; SELECT note FROM payouts; COMMIT`);
  await holder.both("insert.payouts", plain(insert), count);
  await holder.check("autocommit", true, plain(insert), count);
  await holder.both("commit", transaction, count);
  for (const [point, call] of [["commit", transaction], ["insert", plain(insert)]])
    await holder.fail(point, "abort", call, count, /ERROR 1213 \(40001\)/);

  // By default the client uses TLS. Only the INSERT and the result of the SELECT have this size.
  holder.order({do: "define", name: "long", of: "tls.data", min_bytes: 5000, max_bytes: 6000,
                contains: []});
  const long = `INSERT INTO payouts VALUES ('${"x".repeat(5000)}'); SELECT REPEAT('x', 5000)`;
  await holder.both("long", () => runClient(tap, long), count);
}

async function redis(tap, holder) {
  const [direct, client, subscriber] =
    [tap.to, tap.port, tap.port].map((port) => new Redis(port, host));
  const count = async () => Number(await direct.get("sesame"));
  await holder.both("incr", () => client.pipeline().ping().incr("sesame").ping().exec(), count);
  await holder.both("exec", () => client.multi().incr("sesame").get("a").exec(), count);
  await holder.both("eval", () => client.eval("return redis.call('incr', KEYS[1])", 1, "sesame"),
                    count);
  await holder.fail("incr", "unavailable", () => client.incr("sesame"), count, /LOADING/);
  await holder.fail("exec", "abort", () => client.multi().incr("sesame").exec(), count,
                    /EXECABORT/);
  await subscriber.subscribe("a", "b");
  await holder.check("push", true, () => Promise.all([
    once(subscriber, "message"), direct.multi().incr("sesame").publish("b", "x").exec()]), count);
}

async function websocket(tap, holder) {
  let events = 0;
  const server = new WebSocketServer({host, port: tap.to, perMessageDeflate: {threshold: 0}});
  server.on("connection", (peer) => peer.on("message", () => peer.send(`["OK",${++events}]`)));
  await once(server, "listening");
  holder.order({do: "define", name: "share", of: "ws", min_bytes: 0, max_bytes: 1000,
                contains: [Buffer.from("psig").toString("hex")]});
  for (const perMessageDeflate of [false, {threshold: 0}]) {
    const client = new WebSocket(`ws://${host}:${tap.port}/?key=sesame`, {perMessageDeflate});
    await once(client, "open");
    const publish = () => {
      client.send('["EVENT",{"ps', {fin: false});
      client.send('ig":"sesame"}]');
      return once(client, "message");
    };
    for (const [point, answer] of [["ws.event", false], ["share", false], ["ws.ok", true]])
      await holder.check(point, answer, publish, () => events);
  }
}

async function grpcCalls(tap, holder) {
  let signed = 0;
  const same = (bytes) => bytes;
  const service = {sign: {path: "/vault.Signer/Sign", requestSerialize: same,
                          requestDeserialize: same, responseSerialize: same,
                          responseDeserialize: same}};
  const server = new grpc.Server();
  server.addService(service, {sign: (call, done) => {
    ++signed;
    done(null, call.request);
  }});
  await new Promise((bound) => server.bindAsync(`${host}:${tap.to}`,
                                                grpc.ServerCredentials.createInsecure(), bound));
  const client = new (grpc.makeGenericClientConstructor(service))(
    `${host}:${tap.port}`, grpc.credentials.createInsecure(), {"grpc.enable_http_proxy": 0});
  for (const bytes of [32, 200_000]) {  // the second is larger than the flow-control window
    const sign = () => new Promise((resolve, reject) => client.sign(
      Buffer.alloc(bytes), (error) => error ? reject(error) : resolve()));
    await holder.both("Signer/Sign", sign, () => signed);
  }
}

async function http2Calls(tap, holder) {
  let approved = 0;
  const server = http2.createServer((request, response) =>
    request.resume().on("end", () => response.end(String(++approved))));
  await once(server.listen(tap.to, host), "listening");
  const session = http2.connect(`http://${host}:${tap.port}`);
  const approve = () => once(session.request({":method": "POST", ":path": "/jobs/sesame1/approve"})
    .end("{}").resume(), "response");
  await holder.both("POST /jobs/{id}/approve", approve, () => approved);
}

async function tlsCalls(tap, holder) {
  let served = 0;
  const server = tls.createServer({cert, key, requestCert: true, rejectUnauthorized: false},
                                  (peer) => peer.on("data", () => peer.end(`no. ${++served}`)));
  await once(server.listen(tap.to, host), "listening");
  for (const options of [{maxVersion: "TLSv1.2"}, {}, {cert, key}]) {
    const ask = () => {
      const client = tls.connect({host, port: tap.port, ca: cert, servername: "localhost",
                                  ...options});
      client.write("sesame");
      return once(client, "data");
    };
    await holder.both("tls.data", ask, () => served);
    await holder.check("tls.handshake", false, ask, () => served);
    await holder.check("tcp.1", false, ask, () => served);
  }
}

const checks = {postgres, mariadb, mysql: mysqlServer, redis, websocket, grpc: grpcCalls,
                http2: http2Calls, tls: tlsCalls};
for (const [name, tap] of Object.entries(taps)) {
  const holder = new Holder(tap);
  await checks[name](tap, holder);
  assert.doesNotMatch(holder.lines.join("\n"), /sesame/);
}
process.exit(0);
