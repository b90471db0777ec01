/**
 * Goal: the page asks before a replay that can overwrite, and shows its progress after a reload. Method: chromium, and
 * a sink that is down until the test mends it.
 */
import { assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError, RouterServer } from "@conveyor/grpc";
import { configureLog } from "../../../lib/base/log.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { dashboardLink } from "../../fixtures/routers/dashboard_login.ts";
import { maskedShop } from "../../fixtures/routers/masked_shop.ts";
import { WatchedRouter } from "../../fixtures/routers/watched_router.ts";

testOrSkip(
  browserMissing,
  "the page follows a replay into a sink that is down",
  async () => {
    await using shop = await maskedShop();
    await shop.push(5, { key: "a" });
    await shop.setup.router.close();
    await using router = new RouterServer({
      grpcAddr: "127.0.0.1:0",
      httpAddr: "127.0.0.1:0",
      dataDir: shop.setup.dataDir,
    });
    await router.start();
    shop.ledger.error = new ConveyorError(Code.Unavailable, "down");
    await using browser = await launchBrowser();
    const { page } = await openPage(browser, await dashboardLink(router.url));
    const questions: string[] = [];
    page.on("dialog", (dialog) => {
      questions.push(dialog.message());
      return dialog.accept();
    });
    await shows(page, "main", "shop");
    await page.keyboard.press("2");
    await click(page, "Replay all");
    await shows(page, ".toast", "0 settled, 0 failed, 5 still being replayed");
    assertMatch(questions[1], /overwrite a newer one\.\s+Replay anyway\?/);

    await page.reload();
    await shows(page, ".toast", "5 still being replayed");
    await shows(page, "article", "being replayed");
    await click(page, "Replay all");
    await shows(page, ".toast", "Left to an earlier replay: 5 dead letters.");
    await shows(page, ".toast", "0 failed, 5 still being replayed");
    shop.ledger.error = undefined;
    await shows(page, ".toast", "5 settled, 0 failed.");
    await shows(page, "main", "No dead letters");
    assertEquals(shop.ledger.got, [0, 1, 2, 3, 4]);
  },
);

testOrSkip(
  browserMissing,
  "the page and the audit count 120 dead letters that are replayed twice",
  async () => {
    await using router = await WatchedRouter.start();
    await router.pipeline("pay");
    const payloads = Array.from({ length: 120 }, (_, n) => `${n}`);
    await router.push("pay", ...payloads);
    const audit: string[] = [];
    configureLog({
      write: (line) =>
        void audit.push(
          ...line.match(/settled=\d+ failed=\d+( inUse=\d+)?/g) ?? [],
        ),
    });
    router.defer(() => void configureLog());
    const { promise, resolve } = Promise.withResolvers<void>();
    Object.assign(router, { errorOf: () => undefined, isReady: promise });
    await using browser = await launchBrowser();
    const page = await router.open(
      browser,
      tokenOf("operator"),
      "view=letters",
    );
    await click(page, "Replay all");
    await shows(page, ".toast", "0 settled, 0 failed, 120 still being");
    await click(page, "Replay all");
    await shows(page, ".toast", "Left to an earlier replay: 120 dead letters.");
    resolve();
    await shows(page, ".toast", "120 settled, 0 failed.");
    await shows(page, "main", "No dead letters");
    assertEquals(router.stored.toSorted(), payloads.toSorted());
    assertEquals(audit, [
      "settled=0 failed=0 inUse=120",
      "settled=120 failed=0",
    ]);
  },
);
