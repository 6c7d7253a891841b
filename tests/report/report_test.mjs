// A page of results in a real browser: no error, no request, complete without JavaScript,
// accessible, quick, and understood from its first screen.
// `node report_test.mjs REPORT.html SCREENSHOT-FOLDER [run]`: exit 0 when all holds; each line says
// what. With `run`, the page must be the report of a run.
//
// Invariant: judges what the browser shows, not the page's source; screenshots are left for people.
import {mkdirSync, readFileSync} from "node:fs";
import {createRequire} from "node:module";
import {resolve} from "node:path";
import {pathToFileURL} from "node:url";

import {chromium} from "playwright-core";

const OPENS_WITHIN_MS = 3000;
const BROWSERS = ["/usr/bin/chromium", "/usr/bin/chromium-browser", "/usr/bin/google-chrome"];
const [page_file, folder] = process.argv.slice(2, 4).map((path) => resolve(path));
const url = pathToFileURL(page_file).href;
mkdirSync(folder, {recursive: true});

let failed = 0;
function check(what, holds, detail = "") {
  console.log(`${holds ? "ok  " : "FAIL"} ${what}${holds || detail === "" ? "" : `: ${detail}`}`);
  if (!holds) ++failed;
}

async function open(browser, options) {
  const context = await browser.newContext({viewport: {width: 1200, height: 1000}, ...options});
  const page = await context.newPage();
  const problems = [];
  page.on("console", (message) => message.type() === "error" && problems.push(message.text()));
  page.on("pageerror", (error) => problems.push(error.message));
  page.on("request", (request) => request.url() !== url && problems.push(request.url()));
  // The page's own work: a machine that is busy with other things takes longer for the same.
  const session = await context.newCDPSession(page);
  await session.send("Performance.enable", {timeDomain: "threadTicks"});
  await page.goto(url, {waitUntil: "load"});
  const {metrics} = await session.send("Performance.getMetrics");
  return {page, problems, took: metrics.find(({name}) => name === "TaskDuration").value * 1000};
}

async function live(browser) {
  const {page, problems, took} = await open(browser, {});
  check("no error and no request", problems.length === 0, problems.join("; "));
  if (await is_of_a_run(page))
    check("a run's page has its data", await page.locator("#report-data").count() === 1);
  await first_screen(page, {width: 1200, height: 1000});
  await page.screenshot({path: `${folder}/first-page.png`});
  await unfold(page);
  await legends_stand_apart(page, {width: 1200});
  check(`opens within ${OPENS_WITHIN_MS} ms (${took.toFixed(0)} ms)`, took <= OPENS_WITHIN_MS);
  const figures = page.locator("figure[data-chart]");
  for (let i = 0; i < await figures.count(); ++i) {
    const name = await figures.nth(i).getAttribute("data-chart");
    const marks = await figures.nth(i).locator("svg path").count();
    check(`chart ${name} is drawn (${marks} marks)`, marks > 5);
    await figures.nth(i).screenshot({path: `${folder}/${name}.png`});
  }
  const dead = await page.evaluate(() => [...document.querySelectorAll('a[href^="#"]')]
      .map((link) => link.getAttribute("href").slice(1))
      .filter((id) => document.getElementById(id) === null));
  check("every link leads somewhere", dead.length === 0, dead.join(" "));
  await page.evaluate(readFileSync(  // the policy of some pages forbids a script tag
      createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8"));
  const {violations} = await page.evaluate(() => window.axe.run());
  const grave = violations.filter((one) => ["serious", "critical"].includes(one.impact));
  check("axe finds nothing serious", grave.length === 0, grave.map((one) =>
      `${one.id} (${one.nodes.length}: ${one.nodes[0].target})`).join("; "));
  await page.evaluate(() => window.scrollTo(0, 0));  // axe scrolls
  await page.screenshot({path: `${folder}/whole.png`, fullPage: true});
  await page.pdf({path: `${folder}/report.pdf`, format: "A4"});
}

const is_of_a_run = async (page) =>
    process.argv[4] === "run" || await page.locator("#report-data, #verdict-page").count() > 0;

async function unfold(page) {
  for (const summary of await page.locator("section > details > summary").all())
    await summary.click();
}

// What a reader sees without scrolling: the three answers, and for a run on a desktop also the
// start of a failure's timeline, or else the overview.
async function first_screen(page, size) {
  const verdict = page.locator(".verdict").first();
  const answers = await verdict.locator("dd").allInnerTexts();
  const place = await verdict.boundingBox();
  check(`${size.width} px: the first screen says what happened, how strong it was and what to do`,
        answers.length === 3 && answers.every((text) => text.length > 20) &&
            place.y + place.height <= size.height, JSON.stringify({answers, place}));
  check(`${size.width} px: its amounts are in BTC`, !/\d sat\b(?!\/)/.test(answers[0]), answers[0]);
  check(`${size.width} px: the rest is folded`,
        await page.locator("section > details:not([open])").count() > 0);
  if (size.width < 600 || !await is_of_a_run(page)) return;
  const steps = page.locator(".story tbody tr");
  const failed_run = await steps.count() > 0;
  const box = await (failed_run ? steps.first() : page.locator('figure[data-chart="overview"] svg'))
      .boundingBox();
  check(`${size.width} px: the first screen shows ${failed_run ? "the timeline" : "the overview"}`,
        box !== null && box.y + box.height <= size.height, JSON.stringify(box));
}

// The names below a chart and everything else in it, by where the browser put them.
async function legends_stand_apart(page, size) {
  const figures = page.locator("figure[data-chart]");
  for (let i = 0; i < await figures.count(); ++i) {
    const name = await figures.nth(i).getAttribute("data-chart");
    const found = await figures.nth(i).evaluate((figure) => {
      const chart = window.echarts.getInstanceByDom(figure.querySelector(".chart"));
      const words = new Set(chart.getOption().legend[0].data);
      const boxes = [...figure.querySelectorAll("svg text")].map((text) =>
          ({text: text.textContent, ...text.getBoundingClientRect().toJSON()}));
      // An axis may have the name of a series; the legend's is the lower one.
      const legend = [...words].map((word) => boxes.filter((box) => box.text === word)
          .sort((a, b) => b.top - a.top)[0]).filter((box) => box !== undefined);
      const {right} = figure.querySelector(".chart").getBoundingClientRect();
      const top = Math.min(...legend.map((box) => box.top));
      const bottom = Math.max(...legend.map((box) => box.bottom));
      const gap = figure.querySelector("figcaption").getBoundingClientRect().top - bottom;
      return {gap, legend: legend.length, words: words.size,
              within: legend.every((box) => box.right <= right + 1),
              whole: bottom <= figure.querySelector(".chart").getBoundingClientRect().bottom + 1,
              covered: boxes.filter((box) => !legend.includes(box) && box.bottom > top + 1)
                  .map((box) => box.text)};
    });
    check(`${size.width} px: the legend of ${name} leaves the chart alone`,
          found.legend === found.words && found.within && found.whole && found.covered.length === 0,
          JSON.stringify(found));
    check(`${size.width} px: the legend of ${name} is clear of the caption`, found.gap >= 8,
          `${found.gap} px`);
    await figures.nth(i).screenshot({path: `${folder}/${name}-${size.width}.png`});
  }
}

// Not every run names a point outside code, which breaks anywhere.
async function names_can_break(page) {
  const what = "on a phone: a point's name can break at its dots", BREAK = "\u200b";
  const texts = await page.locator(".verdict dd, .story td:nth-child(3)").evaluateAll(
      (all, mark) => all.map((one) => [...one.childNodes].map(
          (node) => ({"#text": node.data, WBR: mark})[node.nodeName] ?? " ").join("")), BREAK);
  check("on a phone: there are sentences to look for names in", texts.length > 0);
  const names = texts.join(" ").split(/\s/)
      .filter((word) => /[\w)]\.[a-z]/i.test(word.replaceAll(BREAK, "")));
  if (names.length === 0) return console.log(`skip ${what}: this run's sentences have none`);
  const unbroken = names.filter((name) => /[\w)]\.[a-z]/i.test(name));
  check(`${what} (${names.length} found)`, unbroken.length === 0, `${unbroken}`);
}

async function phone(browser) {
  const size = {width: 390, height: 844};
  const {page, problems} = await open(browser, {viewport: size, isMobile: true, hasTouch: true});
  check("on a phone: no error", problems.length === 0, problems.join("; "));
  await first_screen(page, size);
  await page.screenshot({path: `${folder}/phone.png`});
  await unfold(page);
  await legends_stand_apart(page, size);
  if (await is_of_a_run(page)) await names_can_break(page);
  const wide = await page.evaluate(() => document.documentElement.scrollWidth);
  check("on a phone: the page is no wider than the screen", wide <= size.width, `${wide} px`);
  await page.setViewportSize({width: 844, height: 390});  // turned
  await page.waitForTimeout(200);
  await legends_stand_apart(page, {width: 844});
}

async function without_scripts(browser) {
  const {page, problems} = await open(browser, {javaScriptEnabled: false});
  check("without JavaScript: no error", problems.length === 0, problems.join("; "));
  if (!await is_of_a_run(page)) return;
  await unfold(page);
  const charts = page.locator("figure[data-chart] svg");
  check("without JavaScript: every chart is there",
        await charts.count() === await page.locator("figure[data-chart]").count() &&
            await charts.count() > 0);
  for (const words of ["What is not claimed", "Fault log", "Control mapping", "How to reproduce"])
    check(`without JavaScript: "${words}" can be read`,
          await page.getByText(words).first().isVisible());
  await page.screenshot({path: `${folder}/without-scripts.png`, fullPage: true});
}

let browser;
for (const executablePath of BROWSERS) {
  browser ??= await chromium.launch({executablePath, args: ["--no-sandbox"]})
      .catch(() => undefined);
}
if (browser === undefined) {
  console.error("no Chromium: apt-get install chromium");
  process.exit(2);
}
await live(browser);
await phone(browser);
await without_scripts(browser);
await browser.close();
process.exit(failed === 0 ? 0 : 1);
