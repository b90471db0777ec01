/** Goal: the page says what the loss of a router has cut off, and drops an error with its cause. Method: chromium, and kills. */
import { assertEquals, assertMatch } from "@std/assert";
import { Code, ConveyorError, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  click,
  hides,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { dashboardLink } from "../../fixtures/routers/dashboard_login.ts";
import {
  HostedRouter,
  onLoopback,
} from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

function pipelineTo(sink: string): string {
  return `
    id: pay
    enabled: true
    stages: [{ id: in, source: pay }, { id: out, ${sink} }]
    edges: [in -> out]`;
}

testOrSkip(
  browserMissing,
  "the error of a pause goes when the cluster has a leader again",
  async () => {
    const options = { deno: onLoopback };
    await using cluster = await RouterCluster.start(3, options, [
      "--http-addr",
      "127.0.0.1:0",
    ]);
    await cluster.apply(pipelineTo("connector: log"));
    const [here, ...others] = cluster.nodes;
    await using browser = await launchBrowser();
    const { page } = await openPage(browser, await dashboardLink(here.url));
    page.on("dialog", (dialog) => dialog.accept());
    await page.locator("h2 a", { hasText: "pay" }).click();
    for (const node of others) await node.kill();
    await shows(page, ".banner > ol li", "no leader");
    await click(page, "Pause");
    await shows(page, ".closable", "conveyor recover");
    await cluster.restart(others, options);
    await shows(page, ".banner.good", "No open problems");
    await hides(page, ".closable", "conveyor recover");
    assertEquals((await page.innerText("main")).includes("recover"), false);
    await click(page, "Pause");
    await shows(page, "button", "Resume");
  },
);

testOrSkip(
  browserMissing,
  "the page and the command list a replay that a stop or a kill has cut off",
  async () => {
    let code: Code | undefined = Code.InvalidArgument;
    let stored = 0;
    await using sink = await serveSink(() => {
      if (code) throw new ConveyorError(code, "card 4111");
      stored++;
    }, { address: "127.0.0.1:0", signals: false });
    await using router = await HostedRouter.start({
      http: "127.0.0.1:0",
      args: ["--drain-timeout-ms", "1"],
    });
    await router.apply(pipelineTo(`sink: { url: "${sink.url}" }`));
    {
      await using source = await SourceClient.connect(router.url, "pay");
      await source.pushAll(numbers(5));
    }
    code = Code.Unavailable;
    await using browser = await launchBrowser();
    const page = await browser.newPage();
    page.setDefaultTimeout(60_000);
    page.on("dialog", (dialog) => dialog.accept());
    const openLetters = async () => {
      await page.goto(await dashboardLink(router.url));
      await page.locator("nav a", { hasText: "Dead letters" }).click();
    };
    const noted = () =>
      Deno.readTextFile(`${router.folder}/data/replays.json`)
        .then((text) => JSON.parse(text).length, () => 0);
    await openLetters();
    for (
      const [before, signal] of (["SIGTERM", "SIGKILL"] as const).entries()
    ) {
      await click(page, "Replay all");
      await shows(page, ".toast", "5 still being replayed");
      await until(async () => await noted() > before);
      await router.restart(signal);
      await openLetters();
      await shows(page, ".toast .bad", /5 without a result.*was cut off/);
      assertEquals(await page.locator(".toast .bad").count(), before + 1);
    }
    const { stdout } = await router.ctl("letters", "replays", "-o", "json");
    assertMatch(stdout, /was cut off.*was cut off/s);
    code = undefined;
    await click(page, "Replay all");
    await shows(page, ".toast .good", "5 settled, 0 failed.");
    assertEquals(stored, 5);
  },
);
