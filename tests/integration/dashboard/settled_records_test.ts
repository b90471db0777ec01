/**
 * Goal: the page's rate and state follow what was settled, and not what was taken or guessed.
 * Method: chromium, and one router. The bounds of a rate come from the times of the producer's own pushes and acks, so a
 * slow machine only widens them.
 */
import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError, SourceClient } from "@conveyor/grpc";
import type { Page } from "playwright-core";
import { configureLog } from "../../../lib/base/log.ts";
import { pause } from "../../../lib/base/pause.ts";
import { tokenOf } from "../../fixtures/net/role_tokens.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  shows,
} from "../../fixtures/routers/browser.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import {
  asOperator,
  WatchedRouter,
} from "../../fixtures/routers/watched_router.ts";

configureLog({ level: "ERROR" });
const route = "view=pipeline&pipeline=pay";
/** A page that is loaded gets figures of at most this age. */
const figuresAgeMsMax = 4_500;
/** A window of several surveys is no longer than this. */
const windowMsMax = 11_000;

function test(
  name: string,
  run: (page: Page, router: WatchedRouter, source: Producer) => Promise<void>,
): void {
  Deno.test(name, {
    ignore: browserMissing !== undefined,
    sanitizeOps: false,
    sanitizeResources: false,
  }, async () => {
    await using browser = await launchBrowser();
    await using router = await WatchedRouter.start();
    router.errorOf = () => undefined;
    await router.pipeline("pay");
    const client = await SourceClient.connect(router.url, "pay", asOperator);
    const page = await router.open(browser, tokenOf("operator"), route);
    await run(page, router, new Producer(router.use(client)));
    await page.close();
  });
}

class Producer {
  readonly #client: SourceClient;
  /** For each record, the times between which the router has settled it. */
  readonly #times: { pushedMs: number; ackedMs: number }[] = [];

  constructor(client: SourceClient) {
    this.#client = client;
  }

  async push(count: number): Promise<void> {
    const records = numbers(count, this.#times.length + 1);
    const times = { pushedMs: performance.now(), ackedMs: Infinity };
    this.#times.push(...records.map(() => times));
    await this.#client.pushAll(records);
    times.ackedMs = performance.now();
  }

  /** Pushes 8 records at each second until `work` ends. It catches up after a delay. */
  async during<T>(work: Promise<T>): Promise<T> {
    const startMs = performance.now();
    let isRunning = true, pushed = 0;
    const ended = work.catch(() => {}).finally(() => isRunning = false);
    while (isRunning) {
      const due = 8 * Math.ceil((performance.now() - startMs) / 1_000) - pushed;
      await (due > 0 ? this.push(due) : pause(20));
      pushed += due;
    }
    await ended;
    return work;
  }

  /** The least and the most that a window can count, if it ends between these times. The page rounds its length. */
  bounds(windowMs: number, fromMs: number, toMs: number): [number, number] {
    const [shortMs, longMs] = [windowMs * 0.94, windowMs * 1.06];
    let least = Infinity, most = 0;
    for (let endMs = fromMs; endMs <= toMs + 50; endMs += 50) {
      const sure = this.#times.filter(({ pushedMs, ackedMs }) =>
        pushedMs > endMs - shortMs && ackedMs < endMs - 50
      );
      const possible = this.#times.filter(({ pushedMs, ackedMs }) =>
        ackedMs > endMs - longMs - 50 && pushedMs < endMs
      );
      least = Math.min(least, 1_000 * sure.length / longMs);
      most = Math.max(most, 1_000 * possible.length / shortMs);
    }
    return [least - 0.05, most + 0.05];
  }
}

/** The state, the rate and its caption, all of one frame. */
function figuresOf(page: Page): Promise<string[]> {
  return page.locator(
    ".bar .badge.good, .bar .badge.calm, .plot.rate :is(figcaption, strong)",
  )
    .allTextContents();
}

/** Also returns the times between which the router has taken the figures. */
async function loadAfter(page: Page, waitMs: number) {
  await pause(waitMs);
  const fromMs = performance.now() - figuresAgeMsMax;
  await page.reload();
  await page.locator(".plot.rate").waitFor();
  return { figures: await figuresOf(page), fromMs, toMs: performance.now() };
}

test(
  "the rate after a pause is that of the producer, and ends with it",
  async (page, router, producer) => {
    await producer.during(pause(10_000));
    await click(page, "Pause");
    await shows(page, ".bar .badge", "paused");
    await shows(page, ".plot.rate strong", /^0\/s$/);
    await click(page, "Resume");
    await shows(page, "button", "Pause");

    const { figures, fromMs, toMs } = await producer.during(
      loadAfter(page, windowMsMax),
    );
    const [, caption = "", rate = ""] = figures;
    const windowMs = 1_000 * Number(/last ([\d.]+) s/.exec(caption)?.[1]);
    const [least, most] = producer.bounds(windowMs, fromMs, toMs);
    assert(
      least <= parseFloat(rate) && parseFloat(rate) <= most,
      `the page has "${figures}", but ${least} to ${most} a second were settled`,
    );

    await shows(page, ".bar", new RegExp(`\\D${router.stored.length} written`));
    await shows(page, ".backlog", "No record is known to wait");
    const [state, , last] =
      (await loadAfter(page, windowMsMax + figuresAgeMsMax)).figures;
    assertEquals([state, last], ["idle", "0/s"]);
  },
);

for (const mood of ["is dead", "hangs"]) {
  test(
    `a pipeline that takes records waits while its sink ${mood}`,
    async (page, router, producer) => {
      const { promise, resolve } = Promise.withResolvers<void>();
      router.defer(resolve);
      if (mood === "hangs") router.isReady = promise;
      else router.errorOf = () => new ConveyorError(Code.Unavailable, "Down");
      for (
        const [count, text] of [[1, "1 record"], [7, "8 records"]] as const
      ) {
        producer.push(count).catch(() => {});
        await shows(page, ".backlog", new RegExp(`^${text} in flight`));
        const [state, , rate] = await figuresOf(page);
        assertEquals([state, rate], ["waiting", "0/s"]);
      }
    },
  );
}

test(
  "a search has the figures of its result",
  async (page, router, producer) => {
    await router.pipeline("unused");
    router.errorOf = () => new ConveyorError(Code.Unavailable, "Down");
    producer.push(8).catch(() => {});
    await page.keyboard.press("1");
    await shows(page, "h1", "Pipelines");
    await shows(page, ".backlog", "8 records in flight");
    await page.getByRole("searchbox").fill("unused");
    await shows(page, ".bar .badge", /^1$/);
    assertEquals(
      await page.innerText(".backlog"),
      "No record is known to wait.",
    );
  },
);

test("an age is rounded before it gets its unit", async (page) => {
  const frame: string = await page.evaluate(`new Promise((resolve) => {
    const stream = new EventSource("api/live?${route}");
    stream.onmessage = ({ data }) => resolve(data, stream.close());
  })`);
  const body = `data: ${
    frame.replaceAll('"oldestMs":0', '"oldestMs":999')
  }\n\n`;
  await page.route(
    /api\/live/,
    (call) => call.fulfill({ contentType: "text/event-stream", body }),
  );
  await page.reload();
  await shows(page, ".backlog", "has waited");
  assertEquals(
    await page.innerText(".backlog"),
    "The oldest record has waited 1 s.",
  );
});
