// The live page in a real browser, on an operator's desktop and a viewer's phone, over a run that
// loses its quorum and one that the viewer stops: `node live_page_test.mjs ROULETTE FOLDER`. Exit 0
// when all holds; each line says what.
//
// Invariant: judges what the browser shows, and waits for what must come rather than for a time.
// Screenshots of before, during and after the loss are left in FOLDER for people to look at.
import {execFileSync, spawn} from "node:child_process";
import {existsSync, mkdirSync, readFileSync, rmSync, writeFileSync} from "node:fs";
import {createRequire} from "node:module";
import {dirname, join, resolve} from "node:path";
import {fileURLToPath} from "node:url";
import {chromium} from "playwright-core";

import {planted_runs} from "./ended_runs.mjs";

const BROWSERS = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];
const SIZES = {
  desktop: {viewport: {width: 1280, height: 900}},
  phone: {viewport: {width: 390, height: 844}, isMobile: true, hasTouch: true}
};
const PEOPLE = {
  ada: "operator",
  bob: "approver",
  vera: "viewer"
};
const WHO = {
  desktop: "ada",
  phone: "vera"
};
const TABS = 7;
const PATIENCE_MS = 120_000;
const TYPED = '<img src=x onerror="document.title=1"> & "friends"';
const [tool, folder] = process.argv.slice(2).map((path) => resolve(path));
const here = dirname(fileURLToPath(import.meta.url));
const runs = join(folder, "runs");

let failed = 0;
function check(what, holds, detail = "") {
  console.log(`${holds ? "ok  " : "FAIL"} ${what}${holds || detail === "" ? "" : `: ${detail}`}`);
  if (!holds) ++failed;
}

// ---- the server ----

const keyOf = (name) => join(folder, `${name}.pem`);

// Who may do what: each has a key, which only his browser reads.
function found_rules() {
  const rules = join(folder, "rules");
  rmSync(rules, {recursive: true, force: true});
  const people = Object.entries(PEOPLE).flatMap(([name, role]) => {
    if (!existsSync(keyOf(name))) execFileSync(tool, ["key", "new", "--key", keyOf(name)]);
    return ["--person", `${name}:${role}:${keyOf(name)}`];
  });
  execFileSync(
      tool, ["govern", "init", rules, ...people, "--approvals", "1", "--key", keyOf("ada")]);
  return rules;
}

function serve() {
  rmSync(runs, {recursive: true, force: true});
  planted_runs(runs, TYPED);
  mkdirSync(join(folder, "own"), {recursive: true});
  const text = readFileSync(join(here, "../../chaos/experiments/quorum-loss.yaml"), "utf8");
  writeFileSync(join(folder, "own/typed.yaml"), text.replace(/^title:.*$/m, `title: '${TYPED}'`)
      .replace("duration_s: 36", "duration_s: 75")
      .replace("after_ms: 4000", "after_ms: 9000"));
  // The lever ends it, long before its time.
  const short = readFileSync(join(here, "../live/run_short.yaml"), "utf8");
  writeFileSync(join(folder, "own/short.yaml"), short.replace("duration_s: 12", "duration_s: 600"));
  const server = spawn(
      tool,
      [
        "serve", "--port", "0", "--runs", runs, "--experiments", join(folder, "own"), "--govern",
        found_rules()
      ],
      {stdio: ["ignore", "pipe", "inherit"]});
  return new Promise(
      (done) =>
          server.stdout.once("data", (link) => done({server, link: new URL(String(link).trim())})));
}

// ---- the browser ----

async function open_browser() {
  for (const executablePath of BROWSERS) {
    const browser =
        await chromium.launch({executablePath, args: ["--no-sandbox"]}).catch(() => undefined);
    if (browser !== undefined) return browser;
  }
  console.error("no Chromium: apt-get install chromium");
  process.exit(2);
}

async function come_in(browser, size, link) {
  const context = await browser.newContext(SIZES[size]);
  const page = await context.newPage();
  const problems = [];
  // The planted runs have a verdict but no records, so they cannot be explained: see unconfirmed().
  const expected = (message) =>
      /-nightly-00ff\/(explanation|first-screen)$/.test(message.location().url);
  page.on("console", (message) => {
    if (message.type() === "error" && !expected(message)) problems.push(message.text());
  });
  page.on("pageerror", (error) => problems.push(error.message));
  if (size === "desktop") {
    await page.goto(link.href);
  } else {  // by the form
    await page.goto(`${link.origin}/enter`);
    await page.getByLabel("Token").fill(readFileSync(join(runs, "serve.token"), "utf8").trim());
    await page.getByRole("button", {name: "Sign in"}).click();
  }
  await page.waitForURL(`${link.origin}/`);
  await page.getByRole("link", {name: "Sign in with your key"}).click();
  await page.getByLabel("Your key file").setInputFiles(keyOf(WHO[size]));
  await page.getByRole("button", {name: "Sign in"}).click();
  await page.getByText(`${WHO[size]}, ${PEOPLE[WHO[size]]}`).first().waitFor();
  return {size, page, problems};
}

async function accessible({page, size}, what) {
  // The page takes no script of others: axe comes in by the debugger.
  await page.evaluate(
      readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
  const {violations} = await page.evaluate(() => window.axe.run());
  check(
      `${size}: axe finds nothing in ${what}`, violations.length === 0,
      violations.map((one) => `${one.id} (${one.nodes.length}: ${one.nodes[0].target})`)
          .join("; "));
  const wide = await page.evaluate(() => document.documentElement.scrollWidth);
  const {width} = SIZES[size].viewport;
  check(`${size}: ${what} is no wider than the screen`, wide <= width, `${wide} px`);
}

const level = (page, name, levels) =>
    page.locator(levels.map((one) => `[data-answer="${name}"].${one}`).join(", "))
        .waitFor({timeout: PATIENCE_MS});

// All three answers, or the result of a finished run, without scrolling, and what they say.
async function look(view, moment, tile = "[data-answer]", count = 3) {
  const {page, size} = view;
  const {height} = SIZES[size].viewport;
  const tiles = await page.locator(tile).all();
  const boxes = await Promise.all(tiles.map((tile) => tile.boundingBox()));
  check(
      `${size}, ${moment}: the answers are on the first screen`,
      boxes.length === count && boxes.every((box) => box.y + box.height <= height),
      JSON.stringify(boxes));
  const words = await Promise.all(tiles.map((tile) => tile.innerText()));
  console.log(
      `     ${size}, ${moment}: ${words.map((one) => one.replaceAll("\n", " ")).join(" | ")}`);
  await page.screenshot({path: join(folder, `${size}-${moment}.png`)});
}

// The three answers of the first screen in this tile.
async function first_screen({page, size}, what, tile) {
  await page.locator(`${tile} dl.first`).waitFor({timeout: PATIENCE_MS});
  const answers = await page.locator(`${tile} dd`).allInnerTexts();
  check(
      `${size}: ${what} says what happened, how strong the test was and what to do next`,
      answers.length === 3 && answers.every((text) => text.length > 15), answers.join(" | "));
  return answers.join(" | ");
}

// ---- the story ----

async function start_run(view, link) {
  const {page} = view;
  await page.goto(`${link.origin}/#/work`);
  const card = page.locator(".card", {hasText: "typed.yaml"});
  await card.getByRole("button", {name: "Preview faults"}).click();
  await card.locator("pre", {hasText: "SIGKILL"}).waitFor();
  check("what a user typed stays text", await card.getByRole("heading").innerText() === TYPED);
  await accessible(view, "starting a run");
  await page.screenshot({path: join(folder, "desktop-work.png")});
  await card.getByRole("button", {name: "Start", exact: true}).click();
  await page.waitForURL(/#\/run\//, {timeout: PATIENCE_MS});
  return new URL(page.url()).hash;
}

async function loss(views) {
  const all = (act) => Promise.all(views.map(act));
  await all(({page}) => level(page, "money", ["good"]));
  await all(({page}) => page.locator(".schedule", {hasText: /load left.*Next fault/}).waitFor());
  await all((view) => look(view, "1-before"));
  await all(async (view) => {
    const words = await first_screen(view, "a live run", ".so-far");
    check(`${view.size}: a live run suggests no pass`, !/pass|held/i.test(words), words);
  });
  await look(views[0], "1-so-far", ".so-far", 1);
  await all(({page}) => level(page, "go", ["bad"]));
  await all(({page}) => level(page, "money", ["bad"]));
  await all(({page}) => page.locator(".tile", {hasText: "planned outage"}).waitFor());
  await all((view) => look(view, "2-during"));
  await all((view) => accessible(view, "a run without its quorum"));
  await all(({page}) => level(page, "go", ["good"]));
  await all((view) => look(view, "3-after"));
  await silence(views);
  await views[1].page.screenshot({path: join(folder, "phone-whole.png"), fullPage: true});
}

// A viewer starts nothing, and stops everything; another person lets it go on.
async function lever([ada, vera], link) {
  await vera.page.goto(`${link.origin}/#/work`);
  await vera.page.getByText("Only operators can start runs.").first().waitFor();
  check(
      "a viewer is offered no start",
      await vera.page.getByRole("button", {name: "Start", exact: true}).count() === 0);
  await ada.page.goto(`${link.origin}/#/work`);
  await ada.page.locator(".card", {hasText: "short.yaml"})
      .getByRole("button", {name: "Start", exact: true})
      .click();
  await ada.page.waitForURL(/#\/run\//, {timeout: PATIENCE_MS});
  await level(ada.page, "money", ["good", "care"]);
  await ada.page.getByRole("button", {name: "Stop this run"}).click();
  await accessible(ada, "the question before a stop");
  await ada.page.screenshot({path: join(folder, "desktop-stop.png")});
  await ada.page.getByRole("dialog").getByRole("button", {name: "Cancel"}).click();
  // More tabs on the live run than the browser has connections to one server.
  const tabs = [];
  for (let i = 0; i < TABS; ++i) {
    tabs.push(await vera.page.context().newPage());
    await tabs[i].goto(ada.page.url());
    await level(tabs[i], "money", ["good", "care", "bad"]);
  }
  await vera.page.getByRole("button", {name: "Stop everything"}).click();
  await accessible(vera, "the lever's question");
  await vera.page.getByLabel("Reason").fill(TYPED);
  const pressed = performance.now();
  await vera.page.getByRole("button", {name: "Stop everything now"}).click();
  await ada.page.locator('[data-answer="money"]:not(.good, .bad):visible, .result')
      .first()
      .waitFor({timeout: PATIENCE_MS});
  console.log(`     the run's page says so ${Math.round(performance.now() - pressed)} ms later`);
  const banner = `The lever is engaged by vera: ${TYPED}`;
  for (const {page} of [ada, vera]) {
    await page.getByRole("alert").filter({hasText: banner}).waitFor();
  }
  await Promise.all(tabs.map((tab) => tab.close()));
  await vera.page.screenshot({path: join(folder, "phone-lever.png")});
  check(
      "who engaged the lever is not asked to release it",
      await vera.page.getByRole("button", {name: "Release it"}).count() === 0);
  await ada.page.getByRole("button", {name: "Download the bundle"}).waitFor({timeout: PATIENCE_MS});
  await ada.page.screenshot({path: join(folder, "desktop-lever.png")});
  await accessible(ada, "a run that the lever ended");
  await ada.page.getByLabel("Reason for release").fill("looked into");
  await ada.page.getByRole("button", {name: "Release it"}).click();
  await vera.page.getByRole("button", {name: "Stop everything"}).waitFor();
  await ada.page.goto(`${link.origin}/#/work`);
  await ada.page.locator(".card", {hasText: "short.yaml"})
      .getByRole("button", {name: "Request approval"})
      .click();
  await ada.page.getByRole("link", {name: "see Governance"}).click();
  await ada.page.locator(".plan", {hasText: /Needs approval.*Run short.yaml once/}).waitFor();
  await ada.page.getByRole("cell", {name: "lever-released"}).waitFor();
  await accessible(ada, "the rules");
  await ada.page.screenshot({path: join(folder, "desktop-rules.png"), fullPage: true});
}

// Confirmed once, the run ends with a verdict that is not a pass.
async function stop({page}, link) {
  await page.goto(`${link.origin}/#/work`);
  await page.locator(".card", {hasText: "short.yaml"})
      .getByRole("button", {name: "Start", exact: true})
      .click();
  await level(page, "money", ["good", "care"]);
  await page.getByRole("button", {name: "Stop this run"}).click();
  await page.getByRole("dialog").getByRole("button", {name: "Stop the run"}).click();
  await page.locator(".result", {hasText: "Inconclusive"}).waitFor({timeout: PATIENCE_MS});
}

async function end(views) {
  const screens = new Set();
  for (const view of views) {
    await view.page.locator(".state .badge", {hasText: /pass|fail|inconclusive/}).waitFor({
      timeout: PATIENCE_MS
    });
    screens.add(await first_screen(view, "a finished run", ".result"));
    await view.page.locator(".so-far").waitFor({state: "hidden"});
    await look(view, "4-end", ".result", 1);
    await accessible(view, "a finished run");
  }
  check(
      "a viewer has the same first screen as an operator", screens.size === 1,
      [...screens].join("; "));
  const {page} = views[0];
  const id = new URL(page.url()).hash.split("/").at(-1);
  const began = readFileSync(join(runs, id, "events.ndjson"), "utf8").trim().split("\n")
                    .map((line) => JSON.parse(line))
                    .find(({event, name}) => event === "phase" && name === "undisturbed");
  // Back into the first loss, by the keyboard.
  const [lost, load_t_us] = await page.evaluate(async (id) => {
    let run = {};
    while (!run.read?.whole)  // the server may be reading its records anew
      run = await (await fetch(`/v1/runs/${id}`)).json();
    const [, , , from, to] =
        run.absences.find(([, name, how]) => name.startsWith("signer") && how === "away");
    return [Math.round((from + to) / 2 / run.now_ms * 1000), run.load_t_us];
  }, id);
  check("the page knows the microsecond at which the load began", load_t_us === began.t_us);
  await page.getByLabel("Moment shown").fill(`${lost}`);
  await page.locator("output.back").waitFor();
  await level(page, "go", ["bad"]);
  await look(views[0], "5-back");
  await page.screenshot({path: join(folder, "desktop-whole.png"), fullPage: true});
}

// Twenty nights: which did not pass and why, without a press; then into the one that failed.
async function trends({page, size}, link) {
  await page.goto(`${link.origin}/#/trends/nightly`);
  const signs = page.locator(".signs a");
  await signs.last().waitFor();
  check(`${size}: every run that ended has its sign`, await signs.count() === 20);
  const reasons = await page.locator(".reasons li").allInnerTexts();
  check(
      `${size}: what did not pass says why`,
      reasons.length === 5 && reasons[2].endsWith(TYPED) &&
          reasons[3].endsWith("no-duplicate-payment"),
      reasons.join("; "));
  await accessible({page, size}, "trends");
  const row = await page.getByRole("row", {name: /^20\. /}).innerText();
  check(`${size}: what was not measured is no 0`, row.split("–").length === 4, row);
  await page.screenshot({path: join(folder, `${size}-nights.png`), fullPage: true});
  await page.getByRole("link", {name: /^Run 17, .*: fail, no-duplicate-payment$/}).click();
  await page.locator(".state .badge", {hasText: "fail"}).waitFor();
  await page.locator(".result", {hasText: "The run violated no-duplicate-payment"}).waitFor();
  check(`${size}: its sign opens the run`, page.url().includes("20261117T010203Z"), page.url());
}

// A planted pass has no records, so checking it again gives an error.
async function unconfirmed({page, size}, link) {
  const answered = page.waitForResponse(/-nightly-00ff\/first-screen$/);
  await page.goto(`${link.origin}/#/run/20261101T010203Z-nightly-00ff`);
  check(`${size}: a run without records cannot be checked`, (await answered).status() === 424);
  await page.locator(".result.unknown h2", {hasText: "Not confirmed"}).waitFor();
  await page.locator(".notice", {hasText: "The run could not be explained"}).waitFor();
  const shown = [
    await page.title(), await page.locator(".state").innerText(),
    await page.locator(".result").innerText()
  ].join(" | ");
  check(`${size}: its stored pass is not shown`, !/pass|held|✓/i.test(shown), shown);
  await accessible({page, size}, "a pass that is not confirmed");
}

// A stored exploration that passed, and the same one before its end.
async function exploration(views, link) {
  const stored = join(here, "../released/b17fcfc2/exploration-pass.tar.xz");
  execFileSync("tar", ["-xf", stored, "-C", runs]);
  const file = join(runs, "exploration-pass/explore.json");
  for (const view of views) {
    await view.page.goto(`${link.origin}/#/exploration/exploration-pass`);
    await first_screen(view, "a finished exploration", ".result.idle");
    await view.page.locator(".result h2", {hasText: "Pass (stored)"}).waitFor();
    await look(view, "exploration", ".result", 1);
    await accessible(view, "an exploration");
    const parts = view.page.getByRole("region", {name: "Parts and kinds of failure"});
    for (const opener of [parts.getByRole("button", {name: /^signer, killed: \d+ held/}),
                          view.page.getByRole("button", {name: /^Run 2: \d+ cells/})]) {
      await opener.click();
      const links = view.page.getByRole("dialog").getByRole("link", {name: "Open its run"});
      check(`${view.size}: a square and a run lead to cells, and those to their run`,
            await links.count() > 0);
      await view.page.getByRole("button", {name: "Close"}).click();
    }
    await view.page.goto(`${link.origin}/#/runs`);
    await view.page.getByRole("region", {name: "Explorations"}).waitFor();
    const hidden = await view.page.locator(".scroll").evaluateAll(
        (all) => all.map((one) => one.scrollWidth - one.clientWidth));
    check(`${view.size}: neither list is cut off`, `${hidden}` === "0,0", `${hidden} px`);
    await view.page.goto(`${link.origin}/#/exploration/exploration-pass`);
  }
  writeFileSync(file, JSON.stringify({...JSON.parse(readFileSync(file, "utf8")), ending: ""}));
  for (const view of views) {
    await view.page.locator(".result h2", {hasText: /Running|Stopped/}).waitFor({
      timeout: PATIENCE_MS
    });
    const words = await first_screen(view, "an exploration before its end", ".result:not(.good)");
    check(`${view.size}: it suggests no pass`, !/pass|held/i.test(words), words);
    await look(view, "exploration-live", ".result", 1);
  }
}

const PAGES = {
  runs: "table",
  compare: "canvas",
  trends: "h2"
};
async function other_pages(views, link) {
  for (const view of views) {
    for (const [name, ready] of Object.entries(PAGES)) {
      await view.page.goto(`${link.origin}/#/${name}`);
      await view.page.locator(ready).first().waitFor();
      await view.page.waitForTimeout(500);
      await accessible(view, name);
      await view.page.screenshot({path: join(folder, `${view.size}-${name}.png`)});
    }
    await trends(view, link);
    await unconfirmed(view, link);
    await view.page.goto(`${link.origin}/api.html`);
    await view.page.locator(".card").first().waitFor();
    await accessible(view, "the API's page");
  }
}

// A server that says nothing must not leave a green light behind; the run goes on meanwhile.
async function silence(views) {
  server.kill("SIGSTOP");
  await Promise.all(views.map(({page}) => level(page, "money", ["unknown"])));
  await Promise.all(views.map((view) => look(view, "silent")));
  server.kill("SIGCONT");
  await Promise.all(views.map(({page}) => level(page, "down", ["good", "care", "bad"])));
}

mkdirSync(folder, {recursive: true});
const browser = await open_browser();
const {server, link} = await serve();
try {
  const views = [await come_in(browser, "desktop", link), await come_in(browser, "phone", link)];
  const run = await start_run(views[0], link);
  for (const {page} of views) await page.goto(`${link.origin}/${run}`);
  await loss(views);
  await end(views);
  await lever(views, link);
  await stop(views[0], link);
  await other_pages(views, link);
  await exploration(views, link);
  for (const {size, problems} of views)
    check(`${size}: no error`, problems.length === 0, problems.join("; "));
  const ended = new Promise((done) => server.once("exit", done));
  server.kill("SIGINT");
  check("the server ends in order", await ended === 0);
} finally {
  await browser.close();
  server.kill("SIGINT");
}
process.exit(failed === 0 ? 0 : 1);
