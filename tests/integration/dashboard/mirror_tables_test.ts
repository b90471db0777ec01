/**
 * Goal: the page and `status` show a mirror's tables as they are, and show a refused row only to an operator.
 * Method: chromium and PostgreSQL. Clocks differ, the measurement of the lag fails, and a target refuses a row.
 */
import { assert, assertEquals, assertMatch } from "@std/assert";
import { AdminClient } from "@conveyor/grpc";
import { serveTransform } from "@conveyor/grpc/connector";
import { ctl } from "../../fixtures/process/ctl.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import {
  browserMissing,
  launchBrowser,
  openPage,
  shows,
} from "../../fixtures/routers/browser.ts";
import { dashboardLink } from "../../fixtures/routers/dashboard_login.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import { RouterCluster } from "../../fixtures/routers/router_cluster.ts";
import {
  postgresMissing,
  PostgresServer,
} from "../../fixtures/servers/postgres.ts";
import { registered } from "../../fixtures/services/registered.ts";
import { until } from "../../fixtures/time/until.ts";
import { wrongClock } from "../../fixtures/time/wrong_clock.ts";

const missing = browserMissing ?? postgresMissing;
const flags = ["--http-addr", "127.0.0.1:0"];
const route = "#view=pipeline&pipeline=shop";

/** The rows of a gated mirror pass the service "gate". */
function mirrorOf({ url }: PostgresServer, isGated = false): string {
  return `
    id: shop
    enabled: true
    stages:
      - id: read
        connector: { postgres: { url: "${url}", tables: ["*"], existing_rows: true } }
      ${isGated ? "- { id: gate, transform: gate }" : ""}
      - id: write
        connector: { postgres: { url: "${
          url.replace(/\/\w*$/, "/copy")
        }", mirror: true } }
    edges: [read -> ${isGated ? "gate -> " : ""}write]`;
}

async function withOrders(postgres: PostgresServer): Promise<void> {
  await postgres.sql.unsafe(`
    create table orders (email text primary key, card text);
    insert into orders values ('bob@example.com', '4111-1111')`);
  await postgres.sql`create database copy`;
}

/** Waits until `status` at this router has the phase, and fails with its last output. */
async function hasPhase(url: string, phase: string): Promise<string> {
  let text = "";
  await until(async () => {
    text = (await ctl(["status", "shop", "--router", url])).stdout;
    return new RegExp(`public.orders +(${phase})`).test(text);
  }).catch((cause) => {
    throw new Error(`no table is ${phase} in:\n${text}`, { cause });
  });
  return text;
}

testOrSkip(missing, "the age of a report needs no equal clocks", async () => {
  await using postgres = await PostgresServer.start();
  await withOrders(postgres);
  const ahead = import.meta.resolve("../../fixtures/time/clock_ahead.ts");
  await using cluster = await RouterCluster.start(
    2,
    (id) => ({
      deno: [...onLoopback, ...id > 1 ? [`--preload=${ahead}`] : []],
    }),
    flags,
  );
  await cluster.apply(mirrorOf(postgres));
  await using browser = await launchBrowser();
  for (const node of cluster.nodes) {
    const { page } = await openPage(browser, await node.dashboard() + route);
    await shows(page, "tr", "public.ordersfollowing");
    await shows(page, ".bar", /Reported (just now|[\d.]+ s ago)/);
    await page.close();
    using _clock = wrongClock(300_000);
    await hasPhase(node.url, "following");
  }
  await postgres.shutDown("fast");
  for (const url of cluster.urls) await hasPhase(url, "unknown");
});

testOrSkip(
  missing,
  "a failed measurement of the lag hides no phase",
  async () => {
    await using postgres = await PostgresServer.start({ superuser: false });
    await withOrders(postgres);
    await using cluster = await RouterCluster.start(1, { deno: onLoopback });
    const url = cluster.urls[0]!;
    await postgres
      .sql`insert into orders select generate_series(100001, 150000)`;
    const gate = Promise.withResolvers<void>();
    await using stack = new AsyncDisposableStack();
    stack.use(
      await serveTransform(async (record) => {
        const change = record.json as { after?: { email: string } };
        if (change?.after?.email === "130000") await gate.promise;
        return record;
      }, registered(url, "gate")),
    );
    stack.defer(gate.resolve);
    await cluster.apply(mirrorOf(postgres, true));
    await hasPhase(url, "copying");
    // Only the lag of a copy needs this function.
    await postgres
      .superuser`revoke all on function ceil(float8) from public`;
    await using admin = await AdminClient.connect(url);
    await until(async () => {
      const found = await admin.getPipeline("shop", { includeLag: true });
      return /function ceil/.test(found!.status.lags["read"]?.error ?? "");
    });
    assertMatch(await hasPhase(url, "copying"), /lag.*function ceil/i);
  },
);

testOrSkip(missing, "only an operator sees a row that is refused", async () => {
  await using postgres = await PostgresServer.start();
  await withOrders(postgres);
  const target = postgres.clientOf("copy");
  await target`create table orders (email text primary key, card text check (card = ''))`
    .finally(() => target.end());
  await using cluster = await RouterCluster.start(
    1,
    { deno: onLoopback },
    flags,
  );
  await cluster.apply(mirrorOf(postgres));
  const node = cluster.nodes[0]!, waitsFor = "td[data-head='Waits for']";
  await using browser = await launchBrowser();
  const address = await node.dashboard() + route;
  const owner = await openPage(browser, await dashboardLink(node.url));
  await owner.page.goto(address);
  await shows(owner.page, waitsFor, "bob@example.com");

  const { page, faults } = await openPage(browser, address);
  await shows(page, waitsFor, /\w/);
  const text = await page.innerText("body");
  assert(!/bob@|4111-/.test(text), text);
  assertEquals([...faults, ...owner.faults], []);
});
