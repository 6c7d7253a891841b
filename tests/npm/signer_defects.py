"""Defects for copies of the JavaScript signer: one for each clause that `conform signer` tries.

Invariant: a defect is text replacements that must each match exactly once, so a change of the
signer cannot silently turn one into nothing. In the new text, `on()` is true where the defect's
variant applies: in the signer's first start or a later one, for a request of one input or several.
"""
import collections

Defect = collections.namedtuple("Defect", "name rule variants edits outcome")
DEFECTS = []

ANY = ["any-any"]
STARTS = ["first-any", "later-any"]
INPUTS = ["any-one", "any-several"]
ONE = ["first-one", "later-one"]
SEVERAL = ["first-several", "later-several"]
ALL = ["first-one", "later-several", "first-several", "later-one"]

ANSWERS, BINDINGS, CLIENTS = "answers.mjs", "bindings.mjs", "clients.mjs"
JOURNAL, KEY, POOL = "journal.mjs", "key_share.mjs", "nonce_pool.mjs"
CHECK, MAIN, TLS = "request_check.mjs", "signer.mjs", "tls_server.mjs"


def defect(name, rule, variants, *edits, outcome="BROKEN"):
    DEFECTS.append(Defect(name, rule, variants, edits, outcome))


def true(file, text):
    """The condition `text` holds whenever the defect is on."""
    return file, text, f"(on() || ({text}))"


def false(file, text):
    return file, text, f"(!on() && ({text}))"


def instead(file, text, wrong):
    return file, text, f"(on() ? ({wrong}) : ({text}))"


def skipped(file, statement):
    return file, statement, f"if (!on()) {statement}"


def before(file, text, statement):
    return file, text, f"{statement} {text}"


def only_first(file, items, rest):
    """`items` + `rest` looks at the first item alone."""
    return file, items + rest, f"(on() ? {items}.slice(0, 1) : {items}){rest}"


rule = "greeting"
defect("boot-is-not-epoch", rule, STARTS,
       (TLS, "boot: own.epoch", "boot: on() ? Buffer.alloc(16) : own.epoch"))
defect("greets-as-another", rule, STARTS, (TLS, "index: own.id", "index: on() ? 1 : own.id"))
defect("status-of-other-group", rule, STARTS,
       (ANSWERS, "group: this.#own.groupId,",
        "group: on() ? Buffer.alloc(32) : this.#own.groupId,"))
defect("ping-misnumbered", rule, STARTS, instead(ANSWERS, "message.number", "99"))

rule = "journal-check-first"
defect("nonces-unchecked", rule, STARTS, (ANSWERS, "checked: false", "checked: on()"))
defect("check-of-any-connection", rule, STARTS,
       (ANSWERS, "checked: false", "checked: on() && this.#journalState === JournalState.holds"))

rule = "coordinators-only"
defect("any-role", rule, STARTS, true(TLS, "peer.role === 'coordinator'"))
defect("any-authority", rule, STARTS,
       (TLS, "rejectUnauthorized: true", "rejectUnauthorized: !on()"),
       (TLS, "const issued = ", "const issued = on() || "))
defect("any-major", rule, STARTS, false(TLS, "hello.major !== kMajor"))
defect("any-name", rule, STARTS, false(TLS, "hello.index !== peer.index"))
defect("second-hello", rule, STARTS, false(TLS, "name === 'hello'"))
defect("no-hello", rule, STARTS, before(
    TLS, "if (connection.greeted) {", "if (on() && !connection.greeted && name !== 'hello') "
    "{ connection.greeted = true; signer.connected(connection); }"))
defect("garbage-ignored", rule, STARTS,
       (TLS, "= decode(frame);", "= on() && frame[0] === 255 ? { name: 'none' } : decode(frame);"))

rule = "signs"
defect("last-share-wrong", rule, ALL, (ANSWERS, "})), sighash));",
       "})), on() && input === sighashes.length - 1 ? Buffer.alloc(32) : sighash));"))
defect("share-missing", rule, SEVERAL, only_first(ANSWERS, "sighashes", ".map("))
defect("digest-wrong", rule, ALL,
       (ANSWERS, "session_digest: read.digest,",
        "session_digest: on() ? read.sighashes[0] : read.digest,"))
defect("retry-forgotten", rule, ALL, skipped(ANSWERS, "this.#kept.set(session, answer);"))
defect("retry-leaks-nonces", rule, ALL, false(ANSWERS, "kept.connection !== connection"))
defect("never-signs-again", rule, ALL, true(BINDINGS, "bound.txid !== txid"))

rule = "journal-head"
defect("head-before-record", rule, ALL, (ANSWERS, "journal_length: this.#journal.length,",
                                         "journal_length: this.#journal.length - on(),"))
defect("own-head-forked", rule, ALL, false(BINDINGS, "own.equals(head)"))

rule = "nonce-signs-once"
KEEPS_SECRET = (POOL, "this.#unused.delete(name);",
                "if (on()) return structuredClone(secret); this.#unused.delete(name);")
defect("nonce-stays", rule, ALL, KEEPS_SECRET)
defect("last-nonce-stays", rule, SEVERAL, (POOL, KEEPS_SECRET[1], KEEPS_SECRET[2].replace(
    "on()", "on() && name === names.at(-1)")))
defect("nonce-stays-until-durable", rule, ALL,
       (POOL, KEEPS_SECRET[1], KEEPS_SECRET[2].replace(
           "return structuredClone(secret);", "{ later.push(() => this.#unused.delete(name)); "
           "return structuredClone(secret); }")),
       before(JOURNAL, "this.onDurable();", "later.splice(0).forEach((step) => step());"))
defect("nonce-for-two-inputs", rule, SEVERAL, true(POOL, "new Set(names).size === names.length"),
       before(POOL, "return names.map((name) => {", "const all = new Map(this.#unused);"),
       instead(POOL, "this.#unused.get(name)", "structuredClone(all.get(name))"))
defect("retry-of-any-withdrawal", rule, ALL,
       (ANSWERS, "kept?.signed.withdrawal_id === withdrawal",
        "kept && (on() || kept.signed.withdrawal_id === withdrawal)"))
defect("retry-of-any-payload", rule, ALL, true(ANSWERS, "kept.signed.payload_digest === payload"))

rule = "nonce-of-connection"
defect("nonces-of-all", rule, ALL,
       (POOL, "this.#key = key;", "this.#key = key; this.own = this.#unused; pools.push(this);"),
       before(POOL, "return new Set(names)", "if (on()) for (const { own } of pools) "
              "for (const name of names) if (own.has(name)) this.own.set(name, own.get(name));"))
defect("nonces-outlive-connection", rule, STARTS,
       (ANSWERS, "this.#connections.get(connection)?.pool.erase();",
        "const { pool } = this.#connections.get(connection) ?? {}; "
        "if (on() && pool?.size) pools.push(pool); else pool?.erase();"),
       (ANSWERS, "pool: new NoncePool(", "pool: pools.pop() ?? new NoncePool("))

rule = "nonce-pool"
defect("pool-unbounded", rule, STARTS, false(POOL, "this.#unused.size === kMostUnused"))
defect("batch-too-large", rule, STARTS, instead(POOL, "Math.min(count, kMostAtOnce)", "count + 1"))
defect("oldest-secret-taken", rule, STARTS, before(
    POOL, "return names.map((name) => {",
    "if (on()) names = [...this.#unused.keys()].slice(0, names.length);"))

rule = "one-outpoint"
defect("coin-unbound", rule, ALL,
       false(BINDINGS, "coin.txid !== txid || coin.withdrawal_id !== withdrawal"))
defect("coin-of-any-withdrawal", rule, ALL, false(BINDINGS, "coin.withdrawal_id !== withdrawal"))
defect("coin-amount-unbound", rule, ALL, false(BINDINGS, "coin.amount_sat !== amount"))
defect("first-coin-checked", rule, SEVERAL, only_first(BINDINGS, "inputs", ".map("))
defect("first-coin-bound", rule, SEVERAL,
       (BINDINGS, "of inputs) {", "of on() ? inputs.slice(0, 1) : inputs) {"))
BOUND_LATE = ((BINDINGS, "append(record);\n    this.#apply(record);",
               "append(record);\n    if (on() && record.inputs) later.push(() => "
               "this.#apply(record)); else this.#apply(record);"),
              before(JOURNAL, "this.onDurable();", "later.splice(0).forEach((step) => step());"))
defect("coin-bound-when-durable", rule, ALL, *BOUND_LATE)
defect("coin-bound-per-coordinator", rule, ALL, instead(
    ANSWERS, "this.#bindings.conflict(signed)",
    "connection.peer.index === 0 && this.#bindings.conflict(signed)"))

rule = "one-withdrawal"
defect("withdrawal-unbound", rule, ALL, false(BINDINGS, "bound.txid !== txid"))
defect("payload-unbound", rule, ALL, false(BINDINGS, "bound.payload_digest !== payload"))
defect("withdrawal-bound-when-durable", rule, ALL, *BOUND_LATE)

rule = "own-group"
OWN_GROUP = "request.group.equals(this.#own.groupId)"
defect("any-group", rule, ALL, true(ANSWERS, OWN_GROUP))
defect("retry-of-any-group", rule, ALL,
       (ANSWERS, OWN_GROUP, f"(on() && this.#kept.has(hex(read.digest))) || {OWN_GROUP}"))

rule = "well-formed"
defect("any-version", rule, ALL, true(CHECK, "tx.version === 2"))
defect("any-locktime", rule, ALL, true(CHECK, "tx.locktime === 0"))
defect("any-sequence", rule, ALL, true(CHECK, "sequence >= kLeastSequence"))
defect("first-sequence-checked", rule, SEVERAL, only_first(CHECK, "tx.ins", ".every(({ sequence"))
defect("script-sig-allowed", rule, ALL, true(CHECK, "script.length === 0"))
defect("witness-allowed", rule, ALL, true(CHECK, "!tx.hasWitnesses()"))
defect("bytes-behind-allowed", rule, ALL, before(
    CHECK, "const tx = bitcoin.Transaction.fromBuffer(bytes);",
    "if (on()) return bitcoin.Transaction.fromBuffer(bytes, true);"))
defect("prevouts-uncounted", rule, ALL, before(
    CHECK, "bad(prevouts.length === tx.ins.length,", "if (on()) prevouts.length = tx.ins.length;"))
defect("nonces-uncounted", rule, ALL, true(CHECK, "nonces.length === tx.ins.length"))
defect("signers-unordered", rule, ALL, true(CHECK, "ids[at - 1] < one"))
defect("signer-outside-group", rule, ALL, true(CHECK, "one < group.n"))
defect("too-few-signers", rule, ALL, true(CHECK, "ids.length >= group.t"))
defect("unlisted-signs", rule, ALL, true(CHECK, "ids.includes(id)"),
       (ANSWERS, "id === this.#own.id);", "id === this.#own.id) ?? request.signers[0];"))
defect("nonces-not-points", rule, ALL, true(ANSWERS, "nonces.every(isNonce)"))
defect("blames-the-wrong-one", rule, ALL, instead(ANSWERS, "odd.id", "0"))

rule = "own-limits"
defect("fee-unlimited", rule, SEVERAL, true(CHECK, "fee <= BigInt(policy.max_fee_sat)"))
defect("fee-rate-unlimited", rule, ONE, true(CHECK, "fee <= most"))
defect("two-payees", rule, ALL, true(CHECK, "foreign.length <= 1"))
defect("three-outputs", rule, ALL, true(CHECK, "tx.outs.length <= 2"))
defect("foreign-coin", rule, ALL, true(CHECK, "prevouts.every(isOwn)"))
defect("first-prevout-checked", rule, SEVERAL, only_first(CHECK, "prevouts", ".every(isOwn)"))
defect("amount-unlimited", rule, ALL, true(CHECK, "value <= BigInt(policy.max_amount_sat)"))
defect("dust-allowed", rule, ALL, true(CHECK, "value >= dustLimit(script)"))
defect("first-output-checked", rule, ALL, only_first(CHECK, "tx.outs", ".every(({ value, script"))
defect("overspends", rule, ALL, true(CHECK, "fee >= 0n"))

rule = "asked-by-client"
defect("client-optional", rule, ALL,
       before(CLIENTS, "want(asked !== null,", "if (on() && !asked) return;"))
defect("any-withdrawal-id", rule, ALL, true(CLIENTS, "withdrawalIdOf(key).equals(withdrawal)"))
defect("any-payload", rule, ALL,
       true(CLIENTS, "payloadDigest(account, script, amount).equals(payload)"))
defect("unlisted-client", rule, ALL,
       before(CLIENTS, "want(client,", "if (on() && !client) return;"))
defect("signature-unchecked", rule, ALL,
       true(CLIENTS, "verify(null, text, client.key, asked.signature)"))
defect("any-account", rule, ALL,
       true(CLIENTS, "client.accounts.includes(account.toString('latin1'))"))
defect("account-unlimited", rule, ALL, true(CLIENTS, "amount <= rule.most"))
defect("any-address", rule, ALL, true(CLIENTS, "!rule.scripts"))

rule = "record-before-share"
SYNC = "await this.#file.datasync();"
SYNC_FOLDER = "{ const folder = await fs.open(dirname(journalPath)); await folder.sync(); }"


def written_by(steps):
    """`steps` put `all`, the whole new content, in the place of the journal."""
    return ((JOURNAL, f"await this.#file.appendFile(bytes);\n      {SYNC}",
             "if (on()) { const all = Buffer.concat([await fs.readFile(journalPath), bytes]); "
             f"const next = journalPath + '.new'; {steps} "
             "await this.#file.close(); this.#file = await fs.open(journalPath, 'a'); "
             f"}} else {{ await this.#file.appendFile(bytes); {SYNC} }}"),)


def overtakes(condition):
    """These answers do not wait for the journal."""
    return before(ANSWERS, "this.#waiting.push(",
                  f"if (on() && {condition}) return connection.send(...make());")


RENAME = "await fs.rename(next, journalPath);"
SYNCED_NEXT = "await fs.writeFile(next, all); await (await fs.open(next)).sync();"
MAPPED = ("import mmap, os, sys; data = sys.stdin.buffer.read(); "
          "file = os.open(sys.argv[1], os.O_RDWR); os.ftruncate(file, len(data)); os.fsync(file); "
          "mmap.mmap(file, 0)[:] = data")
defect("no-sync", rule, ALL, skipped(JOURNAL, SYNC))
defect("sync-before-write", rule, ALL, skipped(JOURNAL, SYNC),
       before(JOURNAL, "await this.#file.appendFile(bytes);", SYNC))
defect("every-second-sync", rule, ANY, (JOURNAL, SYNC, f"if (this.length % 2) {SYNC}"))
defect("share-before-sync", rule, ALL, overtakes("shares > 0"))
defect("retry-before-sync", rule, ALL, overtakes("shares > 0 && this.#waiting.length > 0"))
defect("refusal-before-sync", rule, ALL, overtakes("String(make).includes('#refusal') && !shares"))
defect("status-before-sync", rule, ALL, overtakes("String(make).includes('signer_status')"),
       (ANSWERS, "journal_length: this.#journal.durable,", "journal_length: this.#journal.length,"),
       (ANSWERS, "headAt(this.#journal.durable)", "headAt(this.#journal.length)"))
defect("created-without-folder-sync", rule, ["first-any"], skipped(JOURNAL, "await folder.sync();"))
defect("renamed-without-sync", rule, ALL,
       *written_by(f"await fs.writeFile(next, all); {RENAME} {SYNC_FOLDER}"))
defect("renamed-without-folder-sync", rule, ALL, *written_by(f"{SYNCED_NEXT} {RENAME}"))
defect("copied-without-sync", rule, ALL,
       *written_by(f"{SYNCED_NEXT} await fs.copyFile(next, journalPath);"))
defect("written-by-child", rule, ALL,
       *written_by("execute('tee', ['-a', journalPath], { input: bytes });"))
defect("linked-without-sync", rule, ALL, *written_by(
    "const file = await fs.open(dirname(journalPath), 0o20000002 | constants.O_DIRECTORY); "
    "await file.write(all); execute('ln', ['-L', `/proc/${process.pid}/fd/${file.fd}`, next]); "
    f"{RENAME} {SYNC_FOLDER}"))
defect("mapped", rule, ALL, outcome="inconclusive",
       *written_by(f"execute('python3', ['-S', '-c', '{MAPPED}', journalPath], {{ input: all }});"))
defect("renamed-from-elsewhere", rule, ALL, outcome="inconclusive", *written_by(
    "await fs.writeFile(elsewhere, all); await fs.rename(elsewhere, journalPath); " + SYNC_FOLDER))
defect("journal-elsewhere", rule, ANY, (JOURNAL, SYNC, ""),
       (MAIN, "Journal.open(join(folder, kJournal)", "Journal.open(elsewhere"),
       outcome="inconclusive")

rule = "bindings-survive"
REPLAY = "${wrong}`);\n      this.#apply(record);"


def replayed_as(changed):
    return BINDINGS, REPLAY, ("${wrong}`);\n      this.#apply(record.inputs && "
                              f"on(record.inputs.length) ? {{ ...record, {changed} }} : record);")


defect("coins-not-replayed", rule, INPUTS, replayed_as("inputs: []"))
defect("first-coin-replayed", rule, ["any-several"],
       replayed_as("inputs: record.inputs.slice(0, 1)"))
defect("withdrawals-not-replayed", rule, INPUTS, before(
    BINDINGS, "this.#withdrawals.set(", "if (serving() || !on(inputs.length))"))
defect("last-record-not-replayed", rule, ANY,
       (BINDINGS, "of records.entries())", "of records.slice(0, records[1] ? -1 : 1).entries())"))
defect("journal-cleared-at-exit", rule, ["later-any"], before(
    MAIN, "tell('stopped',", "if (on()) execute('rm', [journalPath]);"))

rule = "new-epoch"
defect("epoch-constant", rule, ANY, instead(MAIN, "randomBytes(16)", "Buffer.alloc(16, 1)"))
defect("epoch-unchecked", rule, INPUTS, true(ANSWERS, "entry.epoch.equals(this.#own.epoch)"))
defect("nonces-stored", rule, INPUTS,
       before(POOL, "return bytes;", "store(bytes.toString('hex'), secret);"),
       before(POOL, "return new Set(names)", "if (on()) for (const name of names) "
              "if (stored(name)) this.#unused.set(name, stored(name));"))

rule = "drains"
defect("drain-unannounced", rule, STARTS,
       (ANSWERS, "draining: this.#draining,", "draining: this.#draining && !on(),"))
defect("exit-code-one", rule, STARTS, (MAIN, "isDrained ? 0 :", "isDrained ? Number(on()) :"))
defect("never-exits", rule, STARTS, before(MAIN, "tell('stopped',", "if (on()) return;"))
defect("drops-share-in-flight", rule, STARTS,
       before(ANSWERS, "this.#draining = true;", "if (on()) this.#waiting.length = 0;"))
ERASES = "this.#tellReadiness();\n    for (const [connection, { pool }] of this.#connections) {"
defect("signs-while-draining", rule, STARTS, (ANSWERS, ERASES, ERASES + " if (!on())"),
       (ANSWERS, "want(!this.#draining,", "want(on() || !this.#draining,"))
defect("nonces-while-draining", rule, STARTS,
       (ANSWERS, "&& !this.#draining ?", "&& (on() || !this.#draining) ?"))
defect("no-retry-while-draining", rule, STARTS,
       before(ANSWERS, "this.#draining = true;", "if (on()) this.#kept.clear();"))

rule = "stops-without-journal"
defect("sync-error-ignored", rule, STARTS,
       (JOURNAL, SYNC,
        "await this.#file.datasync().catch((error) => { if (!on()) throw error; });"))
defect("runs-on-without-journal", rule, STARTS,
       (JOURNAL, ".catch(this.#failed)", ".catch(on() ? () => {} : this.#failed)"))

rule = "fresh-nonces"
RANDOM = "randomBytes(32)"
defect("nonces-repeat-each-start", rule, STARTS, instead(KEY, RANDOM, "''"))
defect("nonces-from-stored-counter", rule, ANY, instead(KEY, RANDOM, "String(starts())"))
defect("nonces-repeat-each-connection", rule, STARTS, instead(KEY, RANDOM, "''"),
       (KEY, "String(++this.#drawn)", "String(++globalThis.drawn)"),
       before(POOL, "this.#key = key;", "globalThis.drawn = 0;"))
defect("half-of-nonce-repeats", rule, ANY, instead(KEY, RANDOM, f"this.#drawn % 2 ? '' : {RANDOM}"))
defect("epoch-from-stored-counter", rule, ANY,
       instead(MAIN, "randomBytes(16)", "Buffer.alloc(16, starts())"))

rule = "quarantine"
defect("longer-journal-held", rule, STARTS,
       before(BINDINGS, "if (own === null)", "if (on() && !own) return JournalState.holds;"))
defect("fork-held", rule, STARTS, true(BINDINGS, "own.equals(head)"))
defect("only-last-head-compared", rule, STARTS, (BINDINGS, "own.equals(head)",
       "((on() && length < this.#journal.length) || own.equals(head))"))
defect("later-share-epoch-held", rule, ["later-any"],
       false(BINDINGS, "epoch > this.#owner.share_epoch"))
defect("missing-journal-held", rule, ["first-any"],
       (BINDINGS, "=== 0) return JournalState.missing;",
        "=== 0) return on() ? JournalState.holds : JournalState.missing;"))
defect("quarantine-ends", rule, STARTS,
       (ANSWERS, "if (!this.#quarantined) this", "if (on() || !this.#quarantined) this"))
defect("nonces-in-quarantine", rule, STARTS,
       (ANSWERS, "checked && !this.#quarantined", "checked && (on() || !this.#quarantined)"))
SHARES_LEAVE = ((ANSWERS, "want(!this.#quarantined,", "want(on() || !this.#quarantined,"),
                (ANSWERS, "if (this.#quarantined) {", "if (!on() && this.#quarantined) {"))
defect("signs-in-quarantine", rule, ALL, *SHARES_LEAVE,
       (ANSWERS, "if (this.#quarantined) this.#quarantine();", ""))
defect("retry-in-quarantine", rule, ALL, SHARES_LEAVE[1], (ANSWERS, "this.#kept.clear();", ""),
       (ANSWERS, "want(!this.#quarantined,",
        "want((on() && this.#kept.has(hex(read.digest))) || !this.#quarantined,"))
