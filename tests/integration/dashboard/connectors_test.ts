/**
 * Goal: an operator sees in a browser how far behind the sources of a cluster are, and cleans up dead letters.
 * Method: two routers, with a buffer whose partitions they share, and a mirror.
 */
import { assertEquals, assertMatch } from "@std/assert";
import type { Browser, Page } from "playwright-core";
import { AdminClient, DeadLetterClient, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { bytesOf } from "../../fixtures/drivers/direct_stage.ts";
import { ctl } from "../../fixtures/process/ctl.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  click,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { dashboardLink } from "../../fixtures/routers/dashboard_login.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import { numberOf, numbers } from "../../fixtures/routers/router_setup.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";
import { natsMissing, NatsServer } from "../../fixtures/servers/nats.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";

testOrSkip(
  browserMissing ?? natsMissing ?? postgresMissing,
  "the dashboard of a cluster with connectors",
  async (t) => {
    await using nats = await NatsServer.start();
    await using postgres = await PostgresServer.start();
    await using cluster = await RouterCluster.start(2, {
      deno: onLoopback,
      env: { DATABASE: postgres.url },
    }, ["--http-addr", "127.0.0.1:0"]);
    await using browser = await launchBrowser();
    const url = await cluster.nodes[0]!.dashboard();
    const { page, faults } = await openPage(
      browser,
      await dashboardLink(cluster.urls[0]!),
    );
    page.on("dialog", (dialog) => dialog.accept());
    const open = (route: string) => page.goto(`${url}#${route}`);

    await t.step("adds up the lag of all routers", async () => {
      await seesLag(page, cluster, nats);
    });
    await t.step(
      "shows the tables of a mirror, its file and its history",
      async () => {
        await postgres.sql.unsafe(`
        create table orders (id int primary key); create table notes (text text);
        insert into orders select generate_series(1, 1200); analyze orders`);
        await postgres.sql`create database copy`;
        const file = (description: string) => `
        id: shop
        enabled: true
        description: ${description}
        stages:
          - id: read
            connector: { postgres: { url: "\${env:DATABASE}", tables: ["*"], existing_rows: true } }
          - id: write
            connector: { postgres: { url: "${
              postgres.url.replace(/\/\w*$/, "/copy")
            }", mirror: true } }
        edges: [read -> write]`;
        await cluster.apply(file("First"));
        await open("view=pipeline&pipeline=shop");
        await shows(page, "tr", /public.ordersfollowing.*1,200/);
        await shows(page, "tr", /notesleft out.*it has no key/);
        await shows(page, "main", /it has no key.*Whole pipeline/s);
        await shows(
          page,
          ".banner.bad [data-kind=table_left_out]",
          /shop.*notes/,
        );
        await shows(page, ".bar", /^shopmirror1 table left out/);
        await shows(
          page,
          ".bar",
          /Tables of stage read.*The slot holds .* of WAL/,
        );
        await shows(
          page,
          "pre.file",
          /description: First[^]*\$\{env:DATABASE\}/,
        );
        await cluster.apply(file("Second"));
        await shows(page, "pre.file", "description: Second");
        await shows(page, "tr", /version 2updated127.0.0.1/);
        await page.getByRole("link", { name: "version 1" }).click();
        await shows(page, "pre.file", "description: First");
        await page.getByRole("link", { name: "shop/read" }).click();
        await shows(page, "td", /at LSN 0\/[\dA-F]+ of slot/);
      },
    );
    await t.step(
      "groups, finds, downloads and discards dead letters",
      async () => {
        await makeDeadLetters(cluster);
        await open("view=letters");
        await cleansUp(page, cluster);
      },
    );
    await t.step(
      "shows the size, lag and reach of a buffer on disk",
      () => seesDiskBuffer(browser),
    );
    assertEquals(faults, []);
  },
);

/** Only a single router can have such a buffer. */
async function seesDiskBuffer(browser: Browser): Promise<void> {
  await using cluster = await RouterCluster.start(1, { deno: onLoopback }, [
    "--http-addr",
    "127.0.0.1:0",
  ]);
  await cluster.apply(`
    id: visits
    enabled: true
    buffer: { disk: { keep: 1d } }
    stages: [{ id: in, source: web }, { id: out, sink: store }]
    edges: [in -> out]`);
  await using source = await SourceClient.connect(cluster.urls[0]!, "web");
  await source.pushAll(numbers(500));
  const url = await cluster.nodes[0]!.dashboard();
  const { page, faults } = await openPage(
    browser,
    `${url}#view=pipeline&pipeline=visits`,
  );
  const fill = /disk buffer: [\d.]+ \w+ of [\d.]+ \w+, back to \d/;
  await shows(page, ".bar", fill);
  await shows(page, ".backlog", /Behind by 500 records, counting all/);
  await shows(page, ".plot.waiting strong", /^500$/);
  await shows(page, ".stage", /^in.from-buffer/);
  const stored = new Set<number>();
  await using _sink = await serveSink(
    (record) => void stored.add(numberOf(record)),
    registered(cluster.urls[0]!, "store"),
  );
  await shows(page, ".backlog", "No record is known to wait");
  await shows(page, ".bar", fill);
  assertEquals([stored.size, faults], [500, []]);
}

/** The sink does not exist, so all records stay in the buffer. */
async function seesLag(
  page: Page,
  cluster: RouterCluster,
  nats: NatsServer,
): Promise<void> {
  await cluster.apply(`
    id: visits
    enabled: true
    buffer: { jetstream: { servers: ["${nats.address}"], stream: visits, partitions: 16, max_bytes: 9000000 } }
    stages: [{ id: in, source: web }, { id: out, sink: absent }]
    edges: [in -> out]`);
  await using source = await SourceClient.connect(cluster.urls[0]!, "web");
  await source.pushAll(Array.from({ length: 500 }, (_, at) => ({
    id: { sequenceNumber: BigInt(at + 1) },
    key: bytesOf(`${at}`),
  })));
  const { state: { messages } } = await nats.use(({ manager }) =>
    manager.streams.info("visits")
  );
  await shows(
    page,
    ".backlog",
    new RegExp(
      `Behind by ${messages} batches, counting all .* The oldest`,
    ),
  );
  await shows(page, ".plot.waiting strong", /^500$/);
  await shows(
    page,
    ".banner.bad li",
    /visits \/ out.*"absent"/,
  );
  await shows(page, ".stage", `${messages} batches`);
  await shows(
    page,
    ".bar",
    /jetstream buffer: [\d.]+ \w+ of 8.6 MiB, back to \d/,
  );
  await page.keyboard.press("3");
  await shows(
    page,
    "tr",
    /^absent.*missing Needed by stage "out" of pipeline "visits"0\/s/,
  );
  const shareOf = async (url: string): Promise<number> => {
    await using admin = await AdminClient.connect(url);
    return (await admin.metrics())[
      'conveyor_source_lag{pipeline="visits",stage="in.from-buffer",unit="batches"}'
    ] ?? 0;
  };
  await until(async () => {
    const [one, other] = await Promise.all(cluster.urls.map(shareOf));
    return one! > 0 && other! > 0 && one! + other! === messages;
  });
  const { stdout } = await ctl(["status", "--router", cluster.urls[1]!]);
  assertMatch(
    stdout,
    new RegExp(`LAG +OLDEST[^]*from-buffer .* ${messages} batches`),
  );
}

/** Orders 1 to 30 fail on the first router. Later, 31 to 33 fail on the second, the last for another reason. */
async function makeDeadLetters(cluster: RouterCluster): Promise<void> {
  await cluster.apply(`
    id: orders
    enabled: true
    stages:
      - { id: in, source: till }
      - id: check
        function: |
          export default ({ json }) => {
            throw new Error(json.n === 33 ? "Unknown currency" : "Order " + json.n + " has no total");
          };
        retry: { max_attempts: 1 }
      - { id: out, connector: log }
    edges: [in -> check -> out]`);
  for (const [at, [first, length]] of [[1, 30], [31, 3]].entries()) {
    await using source = await SourceClient.connect(cluster.urls[at]!, "till");
    await source.pushAll(Array.from({ length: length! }, (_, i) => ({
      id: { partition: at, sequenceNumber: BigInt(first! + i) },
      payload: bytesOf(
        JSON.stringify({ n: first! + i, city: i % 2 ? "Zürich" : "Oslo" }),
      ),
    })));
  }
}

async function cleansUp(page: Page, cluster: RouterCluster): Promise<void> {
  const numbersOf = (payloads: string[]) =>
    payloads.map((each) => JSON.parse(each).n as number);
  const shown = async () =>
    numbersOf(await page.locator("article pre").allTextContents());
  const stored = async () => {
    const payloads: string[] = [];
    for (const url of cluster.urls) {
      await using client = await DeadLetterClient.connect(url);
      for await (const { record } of client.list({})) {
        payloads.push(new TextDecoder().decode(record!.payload));
      }
    }
    return numbersOf(payloads);
  };
  await shows(page, "tbody", /Unknown currency.*1.*Order … has no total.*32/);
  assertEquals(await shown(), Array.from({ length: 20 }, (_, at) => 33 - at));
  await page.getByRole("link", { name: "Older dead letters" }).click();
  await until(async () => (await shown())[0] === 13);

  await page.getByRole("searchbox").fill("ZÜRICH");
  await shows(page, "h2", "16 records");
  const even = Array.from({ length: 16 }, (_, at) => 2 * at + 2);
  assertEquals(await shown(), even.toReversed());
  const downloading = page.waitForEvent("download");
  await page.getByRole("link", { name: "Download all" }).click();
  const lines = (await Deno.readTextFile(await (await downloading).path()))
    .trimEnd().split("\n");
  assertEquals(
    numbersOf(lines.map((line) => JSON.parse(line).record.payload_text)),
    even,
  );

  await click(page, "Discard all");
  await shows(page, ".toast", "16 dead letters discarded");
  await page.getByRole("searchbox").fill("");
  await shows(page, "h2", "17 records");
  await click(page, "Discard all");
  await shows(page, ".toast", "1 dead letter discarded");
  assertEquals(await stored(), even.map((n) => n - 1));
  const { stdout } = await cluster.ctl("status", "orders", "-o", "json");
  assertEquals(
    JSON.parse(stdout)
      .filter(({ stage_id }: { stage_id: string }) => stage_id === "check")
      .map(({ dead_letters }: { dead_letters: string }) => dead_letters),
    ["15", "1"],
  );
}
