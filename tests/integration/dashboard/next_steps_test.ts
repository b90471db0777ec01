/** Goal: each row leads on, and each notice says what is true. Method: chromium, and one router with tokens. */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import type { Browser, Page } from "playwright-core";
import { configureLog } from "../../../lib/base/log.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";
import { teamToken } from "../../fixtures/net/team_tokens.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import {
  browserMissing,
  click,
  hides,
  launchBrowser,
  shows,
} from "../../fixtures/routers/browser.ts";
import {
  asOperator,
  WatchedRouter,
} from "../../fixtures/routers/watched_router.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });
const operator = tokenOf("operator");

Deno.test("the dashboard leads on", {
  ignore: browserMissing !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
}, async (t) => {
  await using browser = await launchBrowser();
  const step = (name: string, run: typeof keepsEnds) =>
    t.step(name, async () => {
      await using router = await WatchedRouter.start();
      await (await run(browser, router)).close();
    });
  await step("a later replay hides no end of an earlier one", keepsEnds);
  await step("a discard leads to the replay that has the records", cancels);
  await step("a replay's new exception shows, in its new group", movesGroup);
  await step("Refresh offers only what the list lacks", offersRefresh);
  await step("the readers of a source pause and resume together", pausesAll);
  await step("a service and its stage lead to each other", linksService);
  await step("a list has pages, and a search opens its result", findsPipeline);
  await step("a command keeps its order beside an Arabic id", keepsOrder);
  await step("a refusal has the command that logs in", advisesLogin);
});

function texts(count: number, prefix = ""): string[] {
  return Array.from({ length: count }, (_, at) => `${prefix}${at}`);
}

async function lettersOf(router: WatchedRouter, id: string, all: string[]) {
  await router.pipeline(id);
  await router.push(id, ...all);
}

/** The calls of the sinks wait until the result is called. */
function holdSinks(router: WatchedRouter): () => void {
  const { promise, resolve } = Promise.withResolvers<void>();
  router.isReady = promise;
  return resolve;
}

function replayGroup(page: Page, pipeline: string): Promise<void> {
  return page.locator("tr", { hasText: pipeline }).getByText("Replay all")
    .click();
}

async function keepsEnds(browser: Browser, router: WatchedRouter) {
  await lettersOf(router, "long", texts(33));
  await lettersOf(router, "short", texts(4));
  const refuses = router.errorOf;
  router.errorOf = (text) => Number(text) >= 30 ? refuses(text) : undefined;
  const page = await router.open(browser, operator, "view=letters");
  const release = holdSinks(router);
  await replayGroup(page, "long");
  await shows(page, ".toast", "33 still being replayed");
  await until(() => router.calls > 37);
  router.isReady = Promise.resolve();
  await replayGroup(page, "short");
  await shows(page, ".toast .good", "4 settled, 0 failed.");
  release();
  await shows(page, ".toast .bad", "30 settled, 3 failed.");
  await shows(page, ".toast .good", "4 settled, 0 failed.");
  assertEquals(router.stored.length, 34);

  await page.setViewportSize({ width: 390, height: 700 });
  await shows(page, "h2", "3 records");
  const gap = await page.evaluate(`{
    scrollTo(0, document.body.scrollHeight);
    const [list, toast] = [".letters", ".toast"].map((it) => document.querySelector(it).getBoundingClientRect());
    toast.top - list.bottom;
  }`);
  assert(Number(gap) >= 0, `the notices cover ${gap} pixels`);
  await page.locator(".toast .good").getByLabel("Close").click();
  await page.reload();
  await page.getByRole("link", { name: "Show what is left" }).click();
  await shows(page, ".bar .badge", "long");
  await page.getByRole("link", { name: "Show all" }).click();
  await hides(page, ".bar .badge", "long");
  await shows(page, ".toast .bad", "3 failed");
  assertEquals(await page.locator(".toast .notice").count(), 1);
  return page;
}

async function cancels(browser: Browser, router: WatchedRouter) {
  await lettersOf(router, "pay", texts(50));
  const page = await router.open(browser, operator, "view=letters");
  router.errorOf = () => undefined;
  const release = holdSinks(router);
  await click(page, "Replay all");
  await shows(page, ".toast", "50 still being replayed");
  await shows(page, "article", "being replayed");
  await page.locator(".toast .notice", { hasText: "Replay:" })
    .getByLabel("Close").click();
  await click(page, "Discard all");
  await shows(page, ".toast .warn", "because a replay has them: 50");
  await click(page, "Cancel replay");
  await shows(page, ".toast", /cancelled by operator.*cannot be called back/);
  release();
  await shows(page, ".toast .good", "50 settled, 0 failed.");
  await hides(page, ".toast", "a replay has them");
  assertEquals(router.stored.length, 50);
  return page;
}

async function movesGroup(browser: Browser, router: WatchedRouter) {
  await router.pipeline("pay", { buffer: { disk: { keep: "1d" } } });
  await router.push("pay", "no total");
  const page = await router.open(browser, operator, "view=letters");
  await page.locator(".reason a").click();
  await shows(page, ".bar .badge", "no total");
  router.errorOf = () => new TypeError("price is undefined");
  await click(page, "Replay");
  await shows(page, ".empty", "moves to another group");
  await page.getByRole("link", { name: "Show the other groups" }).click();
  await shows(page, ".reason", "price is undefined");
  await click(page, "Discard all");
  await shows(page, ".toast .good", /1 dead letter discarded.*has "keep"/);
  await shows(page, ".toast .calm", "0 settled, 1 failed.");
  return page;
}

async function offersRefresh(browser: Browser, router: WatchedRouter) {
  await lettersOf(router, "pay", texts(25));
  const page = await router.open(browser, operator, "view=letters");
  await shows(page, "h2", "25 records");
  await router.pipeline("late");
  await router.push("late", ...texts(5));
  await shows(page, "button", "Refresh: 5 more");
  // These dead letters reach the list before they reach a frame.
  await page.route("**/api/letters?*", async (route) => {
    await lettersOf(router, "later", texts(5));
    await route.continue();
  }, { times: 1 });
  await page.getByText("Refresh").click();
  await shows(page, "h2", "35 records");
  await shows(page, "nav .badge", "35");
  assertEquals(await page.getByText("Refresh").count(), 0);
  return page;
}

async function pausesAll(browser: Browser, router: WatchedRouter) {
  const ids = ["archive", "shop-billing"];
  for (const id of ids) {
    const sink = { id: "out", sink: { url: await router.sink() } };
    const stages = [{ id: "in", source: "shop-orders" }, sink];
    await router.pipeline(id, { stages });
  }
  const enabled = () =>
    Promise.all(
      ids.map(async (id) =>
        (await router.admin.getPipeline(id))!.config!.enabled
      ),
    );
  const route = "view=pipeline&pipeline=shop-billing";
  const page = await router.open(browser, operator, route);
  const questions: string[] = [];
  page.on("dialog", (dialog) => questions.push(dialog.message()));
  await click(page, "Pause");
  await shows(page, "button", "Resume");
  assertEquals(await enabled(), [false, false]);
  await click(page, "Resume");
  await shows(page, "button", "Pause");
  assertEquals(await enabled(), [true, true]);
  assertMatch(questions[0], /Pause all 2 readers \(archive, shop-billing\)/);
  assertMatch(questions[1], /Resume all 2 readers/);
  await page.close();

  const team = await router.open(browser, teamToken("shop", "operator"), route);
  await click(team, "Pause");
  await shows(team, ".notice", /Cannot pause.*whose token reaches them/);
  assert(!(await team.innerText("main")).includes("archive"));
  assertEquals(await enabled(), [true, true]);
  await router.admin.deletePipeline("archive", true);
  await hides(team, ".notice", "Cannot pause");
  return team;
}

async function linksService(browser: Browser, router: WatchedRouter) {
  let isFull = true;
  const options = registered(router.url, "ledger");
  await using _sink = await serveSink(() => {
    if (isFull) throw new ConveyorError(Code.Unavailable, "The disk is full");
  }, { ...options, register: { ...options.register!, connect: asOperator } });
  for (const id of ["a", "b", "c", "pay"]) {
    const stages = [{ id: "in", source: id }, { id: "out", sink: "ledger" }];
    await router.pipeline(id, { stages });
  }
  const pushed = router.push("pay", "1");
  const page = await router.open(browser, tokenOf("viewer"));
  await page.getByRole("link", { name: "service ledger" }).first().click();
  await shows(
    page,
    "td[data-head=Stages]",
    /^pay \/ out waitsa \/ outb \/ out$/,
  );
  await router.admin.disablePipeline("pay");
  await page.reload();
  await page.locator("td a", { hasText: "pay / out" }).click();
  await shows(page, "h2", "Stage out");
  isFull = false;
  await pushed;
  return page;
}

async function findsPipeline(browser: Browser, router: WatchedRouter) {
  const ids = [...texts(102, "a-p"), "p1", "z"];
  await router.admin.applyAll(ids.map((id) => ({
    id,
    description: id === "z" ? "Café" : "",
    stages: [{ id: "in", source: id }, { id: "out", sink: "absent" }],
    edges: ["in -> out"],
  })));
  const page = await router.open(browser, operator);
  await shows(page, "p", "1 to 100 of 104");
  await page.getByRole("link", { name: "Next page" }).click();
  await shows(page, "p", "101 to 104 of 104");
  await shows(page, "h2", /^z$/);
  // The second search begins on the page of a pipeline, and is faster than each frame.
  for (const [text, id] of [["cafe", "z"], ["p1", "p1"]]) {
    await page.keyboard.type(`/${text}\n`);
    await shows(page, "h1", new RegExp(`^${id}$`));
  }
  return page;
}

async function keepsOrder(browser: Browser, router: WatchedRouter) {
  const sink = { url: await router.sink() };
  const stages = [{ id: "in", source: "web" }, { id: "out", sink }];
  await router.pipeline("shop-طلبات", { stages });
  router.errorOf = () => new TypeError("price is undefined");
  router.push("web", "1").catch(() => {});
  const page = await router.open(browser, operator);
  await shows(page, ".banner code", "طلبات");
  const lefts: number[] = await page.evaluate(`{
    const code = document.querySelector(".banner code");
    code.style.whiteSpace = "nowrap";
    const texts = document.createTreeWalker(code, NodeFilter.SHOW_TEXT);
    const lefts = [];
    while (texts.nextNode()) {
      for (const { index } of texts.currentNode.data.matchAll(/[!-~]/g)) {
        const range = new Range();
        range.setStart(texts.currentNode, index);
        range.setEnd(texts.currentNode, index + 1);
        lefts.push(range.getBoundingClientRect().left);
      }
    }
    lefts;
  }`);
  assertEquals(lefts, lefts.toSorted((a, b) => a - b));
  return page;
}

async function advisesLogin(browser: Browser, router: WatchedRouter) {
  await lettersOf(router, "pay", ["no total"]);
  const page = await router.open(browser, tokenOf("viewer"), "view=letters");
  const command = await page.locator(".notice code").first().innerText();
  const refusal = await page.evaluate(
    "fetch('api/letters').then((it) => it.text())",
  );
  assert(`${refusal}`.includes(`"${command}"`), `${refusal}`);
  const words = [...command.split(" ").slice(1), "--bearer-token", operator];
  const { stdout, stderr } = await ctl(words);
  assert(stdout.startsWith(router.http), stderr);
  await page.goto(stdout.trim());
  await shows(page, "header button", "Log out operator");
  return page;
}
