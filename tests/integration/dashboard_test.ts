/**
 * Goal: an operator sees in a browser what flows, what waits and why, and can replay dead letters. Method: chromium
 * opens a follower of three routers that may read no file of the package. Records go to the other two.
 */
import { assert, assertEquals } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import type { Page } from "playwright-core";
import { tmpdir } from "node:os";
import {
  browserMissing,
  launchBrowser,
  openPage,
} from "../fixtures/browser.ts";
import { RouterCluster } from "../fixtures/router_cluster.ts";
import { markup, Shop } from "../fixtures/shop.ts";
import { testOrSkip } from "../fixtures/test_or_skip.ts";
import { until } from "../fixtures/until.ts";

/** Waits until the page has an element with this text. */
function shows(
  page: Page,
  selector: string,
  hasText: string | RegExp,
): Promise<void> {
  return page.locator(selector, { hasText }).first().waitFor();
}

function click(page: Page, name: string): Promise<void> {
  return page.getByRole("button", { name, exact: true }).first().click();
}

const deno = [
  "--allow-net=127.0.0.1",
  "--allow-env",
  `--allow-read=${tmpdir()}`,
  `--allow-write=${tmpdir()}`,
  `--deny-read=${new URL("../../", import.meta.url).pathname}`,
];

testOrSkip(
  browserMissing,
  "The dashboard shows a cluster of three, its dead sink and its dead letters",
  async () => {
    await using cluster = await RouterCluster.start(3, { deno }, [
      "--http-addr",
      "127.0.0.1:0",
    ]);
    await using admin = await AdminClient.connect(cluster.urls);
    const { leaderId } = await admin.clusterStatus();
    const here = cluster.nodes.find(({ id }) => id !== Number(leaderId))!;
    const [one, other] = [1, 2, 3].filter((id) => id !== here.id) as [
      number,
      number,
    ];
    await using browser = await launchBrowser();
    const { page, faults } = await openPage(browser, await here.dashboard());
    await shows(page, "main", "No pipelines yet");
    {
      await using shop = await Shop.open(cluster.urls);
      await seesFlow(page, shop, one);
      await seesServicesAndOffsets(page, one);
      await replaysLetters(page, shop, [one, other, here.id]);
      await seesDeadSink(page, shop, [one, other]);
      await fitsPhone(page);
    }
    await page.keyboard.press("4");
    await shows(page, "tr", /leaderup/);
    await cluster.nodes[one - 1]!.kill();
    await cluster.nodes[other - 1]!.kill();
    await shows(page, ".notice", `The figures leave out router ${other}`);
    await shows(page, ".notice", "The cluster has no leader");
    await here.kill();
    await shows(page, ".notice", "The connection to the router is lost");
    assertEquals(faults, []);
  },
);

async function seesFlow(page: Page, shop: Shop, router: number): Promise<void> {
  const widthTo = async (to: string) =>
    Number(
      await page.locator(".edge", { hasText: `check → ${to}` }).locator("path")
        .getAttribute("stroke-width"),
    );
  await until(async () => {
    await shop.push(router, 50);
    return await widthTo("archive") > 4 * await widthTo("billing");
  });
  await shows(page, ".plot", /Arrival to settlement[\d.]+ m?s p99/);
  await page.keyboard.press("/");
  await page.keyboard.type("orde");
  await page.getByRole("link", { name: "visits" }).waitFor({
    state: "detached",
  });
  assertEquals(await page.locator("input:focus").inputValue(), "orde");
  await page.locator(".stage", { hasText: "check" }).press("Enter");
  await shows(page, "h2", "Stage check");
}

async function seesServicesAndOffsets(
  page: Page,
  partition: number,
): Promise<void> {
  await page.locator("a[href*='view=source']").click();
  await shows(page, "td[data-head=Partition]", `${partition}`);
  await shows(page, "td[data-head='Resumes at']", /^\d*[05]1$/);
  await page.keyboard.press("3");
  await shows(page, "tr", /billing.*healthy.*s of /);
}

async function replaysLetters(
  page: Page,
  shop: Shop,
  routers: readonly number[],
): Promise<void> {
  for (const router of routers) await shop.push(router, 1, { payload: markup });
  await page.keyboard.press("2");
  const payloads = page.locator("article pre");
  await until(async () => await payloads.count() === 3);
  assertEquals(await payloads.allTextContents(), [markup, markup, markup]);
  await shows(page, "article p", `Not an order: ${markup}`);
  await click(page, "Replay");
  await shows(page, ".toast", "0 settled, 1 failed");
  assertEquals(await page.locator("main script, main img").count(), 0);
  shop.refusesMarkup = false;
  await click(page, "Replay");
  await shows(page, ".toast", "1 settled, 0 failed");
  await until(async () => await payloads.count() === 2);
  page.once("dialog", (dialog) => dialog.accept());
  await click(page, "Replay all");
  await shows(page, ".toast", "2 settled, 0 failed");
  await shows(page, "main", "No dead letters");
}

async function seesDeadSink(
  page: Page,
  shop: Shop,
  routers: readonly number[],
): Promise<void> {
  await shop.billing.close();
  // These records are never settled.
  for (const router of routers) {
    shop.push(router, 20, { recordType: "paid" }).catch(() => {});
  }
  await page.keyboard.press("1");
  await shows(page, ".stage.bad", /billing.*40waiting.*no healthy instance/);
  await shows(
    page,
    ".notice",
    `no healthy instance of service "billing" is registered for the stage (router ${
      routers.join(", router ")
    })`,
  );
  assertEquals(await page.locator(".stage.bad").count(), 1);
}

async function fitsPhone(page: Page): Promise<void> {
  await page.setViewportSize({ width: 390, height: 800 });
  await until(async () =>
    Number(await page.locator(".graph > svg").first().getAttribute("width")) <
      360
  );
  assertEquals(
    await page.evaluate("document.documentElement.scrollWidth"),
    390,
  );
  const background = () =>
    page.evaluate("getComputedStyle(document.body).backgroundColor");
  const light = await background();
  await page.emulateMedia({ colorScheme: "dark" });
  assert(await background() !== light);
  await page.keyboard.press("t");
  assertEquals(await background(), light);
}
