// The Nostr relay of the SDK that bifrost is built on, on loopback: node relay.mjs PORT
import { webcrypto } from "node:crypto";
import { NostrRelay } from "@vbyte/nostr-sdk";

globalThis.crypto ??= webcrypto;  // Node 18
await new NostrRelay().start({ host: "127.0.0.1", port: Number(process.argv[2]) });
