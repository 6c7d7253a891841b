// A payout service for ether or an ERC-20 token, on ethers' NonceManager and a journal.
//
// An order is new, signed, sent and final. Without a flaw it gets one nonce and one transaction,
// which is stored before its broadcast and sent again until it is final. bugs.json has the flaws.
import fs from "node:fs";
import { parseArgs } from "node:util";

import { every, loadPackage, logError, serve } from "../payout_kit.mjs";

const { FetchRequest, Interface, JsonRpcProvider, Network, NonceManager, Wallet, keccak256 } =
  loadPackage("ethers");

const FLAWS = ["none", "new-nonce-after-lost-answer", "nonce-gap", "send-repeated"];
// The public test key of anvil's first account.
const TEST_KEY = "0xac0974bec39a17e36ba4a6b4d238ff944bacb478cbed5efcae784d7bf4f2ff80";
const CHAIN_ID = 31337;
const CONFIRMATIONS = 3;
const POLL_MS = 200;
const RPC_TIMEOUT_MS = 2000;
const ERC20 = new Interface(["function transfer(address to, uint256 amount)"]);

const { values: options } = parseArgs({ options: Object.fromEntries(
  ["flaw", "port", "node-port", "data", "erc20"].map((name) => [name, { type: "string" }])) });
if (!FLAWS.includes(options.flaw)) throw new Error(`--flaw must be one of ${FLAWS.join(", ")}`);

/** The newest line of each order counts. A line that a crash has torn is cut off. */
class Journal {
  orders = new Map();

  constructor(folder) {
    fs.mkdirSync(folder, { recursive: true });
    this.file = fs.openSync(`${folder}/orders.ndjson`, "a+");
    fs.fsyncSync(fs.openSync(folder));
    const text = fs.readFileSync(this.file, "latin1");
    const whole = text.slice(0, text.lastIndexOf("\n") + 1);
    fs.ftruncateSync(this.file, whole.length);
    fs.fsyncSync(this.file);
    for (const line of whole.split("\n").slice(0, -1)) this.#take(JSON.parse(line));
  }

  #take(order) {
    this.orders.set(order.id, order);
    return order;
  }

  store(order) {
    fs.appendFileSync(this.file, `${JSON.stringify(order)}\n`);
    fs.fsyncSync(this.file);
    return this.#take(order);
  }

  inState(...states) {
    return [...this.orders.values()].filter((order) => states.includes(order.state));
  }
}

const journal = new Journal(options.data);
const connection = new FetchRequest(`http://127.0.0.1:${options["node-port"]}`);
connection.timeout = RPC_TIMEOUT_MS;
const network = Network.from(CHAIN_ID);
const node = new JsonRpcProvider(connection, network,
                                 { staticNetwork: network, batchMaxCount: 1, cacheTimeout: -1 });
const signer = new NonceManager(new Wallet(TEST_KEY, node));

function transferFor({ address, amount }) {
  if (!options.erc20) return { to: address, value: amount };
  return { to: options.erc20, data: ERC20.encodeFunctionData("transfer", [address, amount]) };
}

/** The node may have lost stored transactions, so its count alone could repeat a nonce. */
async function nextNonce() {
  const stored = journal.inState("signed", "sent", "final").map((order) => order.nonce);
  try {
    while (stored.includes(await signer.getNonce("pending"))) signer.increment();
    return await signer.getNonce("pending");
  } catch (error) {
    signer.reset();
    throw error;
  }
}

async function broadcast(order) {
  try {
    await node.send("eth_sendRawTransaction", [order.raw]);
    if (order.state === "signed") journal.store({ ...order, state: "sent" });
  } catch (error) {
    if (order.state === "signed" && options.flaw === "new-nonce-after-lost-answer") {
      journal.store({ ...order, state: "new" });
      signer.reset();
    } else if (order.state === "signed" && options.flaw === "nonce-gap" &&
               !await node.getTransaction(order.hash)) {
      journal.store({ ...order, state: "new" });
    }
    throw error;
  }
}

async function pay(order) {
  if (options.flaw === "send-repeated") {
    const { hash, nonce } = await signer.sendTransaction(transferFor(order));
    journal.store({ ...order, state: "sent", hash, nonce });
    return;
  }
  const nonce = await nextNonce();
  const raw = await signer.signTransaction(
    await signer.populateTransaction({ ...transferFor(order), nonce }));
  const signed = journal.store({ ...order, state: "signed", hash: keccak256(raw), nonce, raw });
  signer.increment();
  await broadcast(signed);
}

/** The height is read first, so a block that comes meanwhile adds no confirmation. */
async function follow(order, height) {
  const known = await node.send("eth_getTransactionByHash", [order.hash]);
  if (!known) {
    if (order.raw) await broadcast(order);
  } else if (known.blockNumber && height - Number(known.blockNumber) + 1 >= CONFIRMATIONS) {
    journal.store({ ...order, state: "final" });
  }
}

async function work() {
  for (const order of journal.inState("new")) await pay(order).catch(logError);
  const waiting = journal.inState("signed", "sent");
  const height = waiting.length > 0 ? await node.getBlockNumber() : 0;
  for (const order of waiting) await follow(order, height).catch(logError);
}

every(POLL_MS, work);
serve(options.port, {
  accept({ id, address, amount }) {
    if (!journal.orders.has(id)) journal.store({ id, address, amount, state: "new" });
  },
  state: (id) => journal.orders.get(id)?.state,
});
