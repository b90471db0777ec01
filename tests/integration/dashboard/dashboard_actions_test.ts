/** Goal: a click or a key hits what the user has seen, and the page can be read. Method: chromium, and one router. */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "@conveyor/grpc";
import type { Page } from "playwright-core";
import { configureLog } from "../../../lib/base/log.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  shows,
} from "../../fixtures/routers/browser.ts";
import { WatchedRouter } from "../../fixtures/routers/watched_router.ts";
import { until } from "../../fixtures/time/until.ts";

configureLog({ level: "ERROR" });

Deno.test("the dashboard acts on what it shows", {
  ignore: browserMissing !== undefined,
  sanitizeOps: false,
  sanitizeResources: false,
}, async (t) => {
  await using router = await WatchedRouter.start();
  await using browser = await launchBrowser();
  const page = await router.open(browser, tokenOf("operator"));
  const refuses = router.errorOf;
  const step = (name: string, run: typeof keepsFocus) =>
    t.step(name, () => {
      router.errorOf = refuses;
      return run(page, router);
    });
  await step("the focus stays on its pipeline", keepsFocus);
  await step("a double click replays one dead letter", replaysOne);
  await step("different errors are different groups", groupsErrors);
  await step("a lost answer is no failure", losesAnswer);
  await step("the details have the whole record", showsWhole);
  await step("a name turns and moves nothing", containsNames);
  await step("a search shows its result", searches);
});

async function openLetters(
  page: Page,
  router: WatchedRouter,
  pipeline: string,
  ...payloads: string[]
): Promise<void> {
  await router.pipeline(pipeline);
  await router.push(pipeline, ...payloads);
  await page.goto(
    `${router.http}#${new URLSearchParams({ view: "letters", pipeline })}`,
  );
  await shows(page, "article b", pipeline.slice(0, 4));
  await until(async () =>
    await page.locator("article").count() === payloads.length
  );
}

async function keepsFocus(page: Page, router: WatchedRouter): Promise<void> {
  for (const id of "abcdefg") await router.pipeline(id);
  const order = () => page.locator("td[data-head=Pipeline]").allTextContents();
  await page.getByRole("link", { name: "e", exact: true }).focus();
  await until(async () => `${await order()}` === "e,f,g");
  await router.admin.disablePipeline("e");
  await until(async () => `${await order()}` === "f,g,e");
  await page.keyboard.press("Enter");
  await shows(page, "h1", /^e$/);
}

async function replaysOne(page: Page, router: WatchedRouter): Promise<void> {
  await openLetters(page, router, "twice", "bad 1", "bad 2", "bad 3");
  router.errorOf = () => undefined;
  await shows(page, ".banner", "open problem");
  const replay = page.getByRole("button", { name: "Replay", exact: true })
    .first();
  await replay.click();
  await until(async () => await page.locator("article").count() === 2);
  let replays = 0;
  page.on("request", (it) => replays += Number(it.url().includes("/replay?")));
  await replay.hover();
  await page.mouse.down({ clickCount: 2 });
  await page.mouse.up({ clickCount: 2 });
  // The browser makes its requests in order.
  await page.evaluate("fetch('api/session').then(() => {})");
  assertEquals([replays, router.stored], [0, ["bad 3"]]);
}

async function groupsErrors(page: Page, router: WatchedRouter): Promise<void> {
  await openLetters(
    page,
    router,
    "groups",
    '{"error":"no stock"}',
    '{"error":"no address"}',
    "HTTP 400",
    "HTTP 409",
  );
  assertEquals(await page.locator("tbody tr").count(), 4);
  await page.locator("tr", { hasText: "HTTP 409" }).getByText("Discard all")
    .click();
  await shows(page, ".toast", "1 dead letter discarded");
}

async function losesAnswer(page: Page, router: WatchedRouter): Promise<void> {
  await openLetters(page, router, "lost", "bad 1", "bad 2");
  await page.route("**/api/discard?*", async (route) => {
    const { cookie = "" } = await route.request().allHeaders();
    const headers = { cookie, origin: new URL(router.http).origin };
    await (await fetch(route.request().url(), { method: "POST", headers }))
      .text();
    await route.abort();
  }, { times: 1 });
  await click(page, "Discard");
  await shows(page, ".toast .warn", "the outcome is unknown");
  await shows(page, "h2", "1 record,");
}

async function showsWhole(page: Page, router: WatchedRouter): Promise<void> {
  const payload = `${"long ".repeat(4_000)}end`;
  await openLetters(page, router, "whole", payload);
  await shows(page, "article pre", "bytes in all");
  await page.getByText("Details").click();
  await until(async () => await page.textContent("article pre") === payload);
}

async function containsNames(page: Page, router: WatchedRouter): Promise<void> {
  router.errorOf = () =>
    new ConveyorError(Code.InvalidArgument, "x".repeat(300));
  await openLetters(page, router, `long\u202e${"n".repeat(180)}`, "bad");
  await shows(page, ".banner", "open problem");
  assert(!(await page.textContent("body"))!.includes("\u202e"));
  await shows(page, "td", "long\\u202en");
  for (const width of [1_280, 800, 390]) {
    await page.setViewportSize({ width, height: 800 });
    const outside = await page.evaluate(`
      [...document.querySelectorAll(".card .actions > *")].filter((it) => {
        const [own, card] = [it, it.closest(".card")].map((it) => it.getBoundingClientRect());
        return own.left < card.left || own.right > card.right;
      }).map((it) => it.textContent)`);
    assertEquals(outside, [], `at ${width} pixels`);
  }
  await page.setViewportSize({ width: 1_280, height: 800 });
}

async function searches(page: Page, router: WatchedRouter): Promise<void> {
  await router.pipeline("p7", {
    name: "Payroll",
    description: "Monthly wages",
  });
  await page.goto(`${router.http}#`);
  await shows(page, ".banner h2", "5 open problems");
  for (const text of ["payroll", "WAGES ", " p7"]) {
    await page.getByRole("searchbox").fill("nothing");
    await shows(page, ".empty", "No pipeline has this text");
    await page.getByRole("searchbox").fill(text);
    const found = page.getByRole("link", { name: "p7", exact: true });
    const { y, height } = (await found.boundingBox())!;
    assert(y > 0 && y + height < 800, `the result is at ${y}`);
  }
}
