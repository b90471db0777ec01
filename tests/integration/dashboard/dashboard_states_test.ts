/**
 * Goal: the page, `status` and the metrics follow what was settled, and show no old report as the present.
 * Method: chromium opens one router. Sinks stop and refuse, buffers fill and drain, pipelines pause, and the router and
 * the server of a mirror stop.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AdminClient, SourceClient } from "@conveyor/grpc";
import {
  Code,
  ConveyorError,
  serveSink,
  serveTransform,
} from "@conveyor/grpc/connector";
import type { Browser, Page } from "playwright-core";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";

const options = { deno: onLoopback };

class Site implements AsyncDisposable {
  readonly stack = new AsyncDisposableStack();
  cluster!: RouterCluster;
  page!: Page;
  #browser!: Browser;
  readonly #faults: (readonly string[])[] = [];
  #next = 1;

  static async start(): Promise<Site> {
    const site = new Site();
    site.cluster = site.stack.use(
      await RouterCluster.start(1, options, ["--http-addr", "127.0.0.1:0"]),
    );
    site.#browser = site.stack.use(await launchBrowser());
    return site;
  }

  get url(): string {
    return this.cluster.urls[0]!;
  }

  get faults(): string[] {
    return this.#faults.flat();
  }

  /** The dashboard has another port after a restart. */
  async open(route: string): Promise<Page> {
    await this.page?.close();
    const url = `${await this.cluster.nodes[0]!.dashboard()}#${route}`;
    const { page, faults } = await openPage(this.#browser, url);
    this.#faults.push(faults);
    return this.page = page;
  }

  async run(...words: string[]): Promise<string> {
    const { code, stdout, stderr } = await this.cluster.ctl(...words);
    assertEquals(code, 0, stderr);
    return stdout;
  }

  async push(id: string, count: number): Promise<void> {
    await using source = await SourceClient.connect(this.url, id);
    const records = numbers(count, this.#next);
    this.#next += count;
    await source.pushAll(records);
  }

  /** Waits until the page, `status` and the metrics have this state. */
  async hasState(id: string, state: string): Promise<void> {
    await shows(this.page, ".bar .badge", new RegExp(`^${state}`));
    await until(async () => {
      const [first] = JSON.parse(await this.run("status", id, "-o", "json"));
      return first.pipeline_state === state;
    });
    await using admin = await AdminClient.connect(this.url);
    const metric = `conveyor_pipeline_state{pipeline="${id}",state="${state}"}`;
    await until(async () => (await admin.metrics())[metric] === 1);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.stack.disposeAsync();
  }
}

/** `lag` matches the backlog of 3,000 records. */
async function followsBuffer(buffer: string, lag: string): Promise<void> {
  await using site = await Site.start();
  await site.cluster.apply(`
    id: visits
    enabled: true
    buffer: ${buffer}
    stages: [{ id: in, source: web }, { id: out, sink: store, batch: { max_records: 10 } }]
    edges: [in -> out]`);
  let page = await site.open("view=pipeline&pipeline=visits");
  await site.push("web", 3_000);
  const pushedMs = Date.now();
  await shows(page, ".backlog", new RegExp(`^Behind by ${lag}, counting all`));
  const backlog = await page.innerText(".backlog");
  assert(!backlog.includes("in flight"), backlog);
  // The acks of the buffer are in the window of the rate, and settle nothing.
  assertEquals(await page.innerText(".plot.rate strong"), "0/s");
  await site.hasState("visits", "waiting");
  assertMatch(await site.run("status"), /State "waiting": visits/);

  await site.run("disable", "visits");
  const waitedMs = Date.now() - pushedMs;
  await site.cluster.restart(site.cluster.nodes, options);
  page = await site.open("view=pipeline&pipeline=visits");
  await shows(page, ".badge", new RegExp(`^paused, behind by ${lag}$`));
  await shows(
    page,
    ".bar",
    /buffer: [\d.]+ \w+ of .*with [\d.]+ KiB not settled/,
  );
  await site.hasState("visits", "paused");
  assertMatch(
    await site.run("status"),
    /The buffer of visits holds .*KiB wait/,
  );
  await hasAge(site, waitedMs);

  await site.run("enable", "visits");
  await hasAge(site, waitedMs);
  await site.hasState("visits", "waiting");

  const stored: number[] = [];
  let isSlow = true;
  site.stack.use(
    await serveSink(async (record) => {
      if (isSlow) await new Promise((done) => setTimeout(done, 200));
      stored.push(numberOf(record));
    }, registered(site.url, "store")),
  );
  await site.hasState("visits", "behind");
  await until(async () => {
    const rates = await page.locator(".edge text").allTextContents();
    return rates.filter((rate) => rate !== "0/s").length === 2;
  });
  isSlow = false;
  await site.hasState("visits", "idle");
  await shows(page, ".plot.rate", /Records settled, last \d+ s\s*0\/s/);
  assertEquals([stored.length, site.faults], [3_000, []]);
}

/** The first age that the router knows must cover the time before the pause. */
async function hasAge(site: Site, leastMs: number): Promise<void> {
  await using admin = await AdminClient.connect(site.url);
  let ageMs = 0n;
  await until(async () => {
    const found = await admin.getPipeline("visits", { includeLag: true });
    ageMs = found!.status.lags["in.from-buffer"]?.ageMs ?? 0n;
    return ageMs > 0n;
  });
  assert(ageMs >= leastMs, `${ageMs} ms is less than ${leastMs} ms`);
  let text = "";
  await until(async () =>
    /has waited/.test(text = await site.page.innerText(".backlog"))
  );
  const [, age, unit] = /has waited ([\d.]+) (\w+)/.exec(text)!;
  const shownMs = Number(age) * ({ s: 1_000, min: 60_000 }[unit!] ?? 1);
  // The page shows two digits.
  assert(shownMs >= 0.95 * leastMs, `${text} It is over ${leastMs} ms old.`);
}

testOrSkip(
  browserMissing,
  "a buffer on disk is shown while it fills, pauses and drains",
  () => followsBuffer("{ disk: { keep: 1d } }", "3,000 records"),
);

testOrSkip(
  browserMissing ?? natsMissing,
  "a buffer in NATS is shown while it fills, pauses and drains",
  async () => {
    await using nats = await NatsServer.start();
    await followsBuffer(
      `{ jetstream: { servers: ["${nats.address}"], stream: visits, partitions: 2, max_bytes: 9000000 } }`,
      "\\d+ batch(es)?",
    );
  },
);

testOrSkip(
  browserMissing,
  "each replica has the health of its own calls, and a replay flows",
  async () => {
    await using site = await Site.start();
    const errors = new Map<string, Error>();
    for (const serviceId of ["store-1", "store-2"]) {
      const usual = registered(site.url, "store");
      const service = { serviceId, name: "store" };
      const sink = await serveSink(() => {
        if (errors.has(serviceId)) throw errors.get(serviceId);
      }, { ...usual, register: { ...usual.register!, service } });
      site.stack.use(sink);
    }
    for (const id of ["visits", "unused"]) {
      await site.cluster.apply(`
        id: ${id}
        enabled: true
        stages:
          - { id: in, source: ${id} }
          - { id: out, sink: store, on_error: dead_letter, retry: { max_attempts: 1 } }
        edges: [in -> out]`);
    }
    let page = await site.open("view=services");
    const hasHealth = (...wanted: string[]) =>
      until(async () => {
        await site.push("visits", 3);
        const rows = await page.locator("tr", { hasText: "store-" })
          .allTextContents();
        return wanted.every((health, at) =>
          rows.some((row) =>
            row.includes(`store-${at + 1}`) && row.includes(health)
          )
        );
      });
    errors.set("store-2", new ConveyorError(Code.Unavailable, "Not now"));
    await hasHealth("healthy", "in trouble");
    errors.set("store-1", new ConveyorError(Code.InvalidArgument, "Broken"));
    errors.delete("store-2");
    await hasHealth("in trouble", "healthy");
    errors.set("store-2", new Error("Broken"));
    await hasHealth("in trouble", "in trouble");
    page = await site.open("view=pipeline&pipeline=visits");
    await shows(page, ".notice", "The calls of stage out fail");
    assert(
      !(await page.innerText("body")).includes("Broken"),
      "a viewer reads an error",
    );

    await site.push("visits", 50);
    page = await site.open("find=unused");
    await shows(page, ".bar .badge", "idle");
    assertEquals(await page.innerText(".plot.rate strong"), "0/s");

    page = await site.open("view=pipeline&pipeline=visits");
    await shows(page, ".plot.rate strong", /^0\/s/);
    errors.clear();
    await Promise.all([
      site.run("letters", "replay", "--pipeline", "visits"),
      shows(page, ".bar .badge", "flowing"),
    ]);
    await site.hasState("visits", "idle");
    page = await site.open("view=services");
    await hasHealth("healthy", "healthy");
    assertEquals(site.faults, []);
  },
);

testOrSkip(
  browserMissing ?? postgresMissing,
  "the tables of a mirror are copied, paused or unknown",
  async () => {
    await using postgres = await PostgresServer.start();
    await using site = await Site.start();
    await postgres.sql.unsafe(`
      create table orders (id int primary key, note text);
      insert into orders select generate_series(1, 50000)`);
    await postgres.sql`create database copy`;
    await site.cluster.apply(`
      id: shop
      enabled: true
      stages:
        - id: read
          connector: { postgres: { url: "${postgres.url}", tables: ["*"], existing_rows: true } }
        - { id: gate, transform: gate }
        - id: write
          connector: { postgres: { url: "${
            postgres.url.replace(/\/\w*$/, "/copy")
          }", mirror: true } }
      edges: [read -> gate -> write]`);
    let page = await site.open("");
    await shows(page, ".bar .badge", "1 table to copy");
    // The copy stops inside a chunk, whose end is the next cursor.
    const gate = Promise.withResolvers<void>();
    site.stack.use(
      await serveTransform(async (record) => {
        const change = record.json as { after?: { id: number } };
        if (change?.after?.id === 30_000) await gate.promise;
        return record;
      }, registered(site.url, "gate")),
    );
    site.stack.defer(gate.resolve);
    page = await site.open("view=pipeline&pipeline=shop");
    await shows(page, "tr", /public.orderscopying2\d,\d{3}/);
    gate.resolve();
    await shows(page, "tr", "public.ordersfollowing");

    await site.run("disable", "shop");
    await postgres.sql`update orders set note = repeat('x', 100)`;
    await shows(page, "tr", "public.orderspaused");
    await shows(page, ".badge", /^paused, behind by [\d.]+ MiB/);
    assert(!(await page.innerText("main")).includes("The slot holds"));
    assertMatch(
      await site.run("status", "shop"),
      /copied, as of .*\n.*\npublic.orders +paused/,
    );

    await site.run("enable", "shop");
    await shows(page, "tr", "public.ordersfollowing");
    await postgres.shutDown("fast");
    await shows(page, "tr", "public.ordersunknown");
    await until(async () =>
      /public.orders +unknown/.test(await site.run("status", "shop"))
    );
    assertEquals(site.faults, []);
  },
);
