/**
 * Goal: each acked event counts once, whatever happens to a router in its write.
 * Method: a proxy for each router and database places the faults, and the database's own GROUP BY judges.
 */
import { AdminClient } from "@conveyor/grpc";
import { assert, assertEquals } from "@std/assert";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import {
  RouterCluster,
  type RouterNode,
} from "../../fixtures/routers/router_cluster.ts";
import { testSeed } from "../../fixtures/test_seed.ts";
import { until } from "../../fixtures/time/until.ts";
import { Chance } from "../../simulation/chance.ts";
import type { Database } from "../replace/databases.ts";
import { mysqlDatabase } from "../replace/mysql.ts";
import { startPostgres } from "../replace/postgres.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { mysqlMissing, MySqlServer } from "../../fixtures/servers/mysql.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { DatabaseProxy } from "./database_proxy.ts";
import { type Order, Senders } from "./senders.ts";
import { sales } from "./totals_sink.ts";

/** A router, and its way to one database. */
interface Victim {
  readonly router: RouterNode;
  readonly proxy: DatabaseProxy;
  readonly db: Database;
  readonly restart: () => Promise<void>;
}

async function killBeforeCommit(
  { router, proxy, restart }: Victim,
): Promise<void> {
  await proxy.atAnswer("save", () => router.process.signal("SIGKILL"));
  assertEquals(await router.process.ended(), 137);
  await restart();
}

async function killAfterCommit(
  { router, proxy, restart }: Victim,
): Promise<void> {
  await proxy.atAnswer("commit", () => router.process.signal("SIGKILL"));
  assertEquals(await router.process.ended(), 137);
  await restart();
}

/** The router wakes up with totals that the others have changed since. */
async function pauseAfterLoad(
  { router: { process }, proxy, db }: Victim,
): Promise<void> {
  await proxy.atAnswer("load", () => process.signal("SIGSTOP"));
  const stat = `/proc/${process.pid}/stat`;
  await until(() => Deno.readTextFileSync(stat).includes(") T "));
  const count = async () =>
    Number(await db.rows("select sum(orders) from sales"));
  const before = await count();
  await until(async () => await count() > before + 100);
  process.signal("SIGCONT");
}

function pipelineOf({ address }: KafkaServer, path: string): string {
  const sources = [{
    id: "topic",
    connector: { kafka: { brokers: [address], topic: "orders" } },
  }, {
    id: "file",
    connector: { file: { path, follow: true } },
    routers: [1, 2, 3],
  }, {
    id: "hooks",
    connector: { http: { listen: "${env:HOOKS}", format: "jsonl" } },
  }, ...["numbers", "fresh", "numbered"].map((id) => ({ id, source: id }))];
  const values = {
    ...sales.values,
    priced: "count(json.total)",
    least: "min(json.total)",
    most: "max(json.total)",
  };
  const aggregate = {
    window: sales.window,
    by: sales.by,
    values,
    id: "idempotency_key",
  };
  const sinks = ["postgres", "mysql"].map((id) => {
    const url = `\${env:${id.toUpperCase()}}`;
    const options = { url, table: "sales", create: true, aggregate };
    return { id, connector: { [id]: options } };
  });
  return JSON.stringify({
    id: "sales",
    enabled: true,
    stages: [...sources, ...sinks],
    edges: sources.flatMap(({ id }) => sinks.map((to) => `${id} -> ${to.id}`)),
  });
}

async function assertTotals(
  db: Database,
  orders: readonly Order[],
): Promise<void> {
  const rows = orders.map(({ at, shop, total }) =>
    `(${Date.parse(at) / 1_000}, ${shop && `'${shop}'`}, ${total})`
  );
  await db.run(
    `create table events (at decimal(13, 3), shop varchar(9), total decimal(9, 2));
    insert into events values ${rows}`,
  );
  const start = db.connector === "postgres"
    ? "extract(epoch from window_start)"
    : "unix_timestamp(window_start)";
  const lines = async (query: string) =>
    (await db.rows(query))
      .map((row) => row.replace(/\.0+\b|(\.\d+?)0+\b/g, "$1")).sort();
  assertEquals(
    await lines(
      `select ${start}, shop, orders, priced, revenue, least, most from sales`,
    ),
    await lines(
      `select at - at % 60, shop, count(*), count(total), sum(total), min(total), max(total)
        from events group by 1, 2`,
    ),
    `wrong totals in ${db.connector} with SEED=${testSeed}`,
  );
}

/** The repeats that each sink of this router has skipped since its start. */
async function repeatsAt({ url }: RouterNode): Promise<number[]> {
  await using admin = await AdminClient.connect(url);
  return Object.entries(await admin.metrics())
    .filter(([name]) => name.startsWith("conveyor_stage_repeats_total"))
    .map(([, count]) => count);
}

testOrSkip(
  kafkaMissing ?? postgresMissing ?? mysqlMissing("mysql"),
  "totals stay exact through kills, pauses and lost answers to COMMIT",
  async (t) => {
    await using owned = new AsyncDisposableStack();
    const kafka = owned.use(await KafkaServer.start());
    const databases = [
      owned.use(await startPostgres()),
      owned.use(mysqlDatabase(await MySqlServer.start("mysql"))),
    ];
    const hooks = freePorts(3).map((port) => `127.0.0.1:${port}`);
    const proxies = hooks
      .map(() => databases.map((db) => owned.use(new DatabaseProxy(db))));
    const optionsOf = (id: number) => {
      const [postgres, mysql] = proxies[id - 1]!.map((it) => it.options.url);
      const env = { POSTGRES: postgres!, MYSQL: mysql!, HOOKS: hooks[id - 1]! };
      return { deno: onLoopback, env };
    };
    await using cluster = await RouterCluster.start(3, optionsOf);
    const { nodes, urls, folder } = cluster, file = `${folder}/orders.jsonl`;
    await kafka.createTopic("orders", 4);
    await Deno.writeTextFile(file, "");
    await cluster.apply(pipelineOf(kafka, file));

    await using senders = new Senders();
    // Partition 3 stays idle.
    for (const at of [0, 1, 2]) senders.toKafka(kafka, "orders", at);
    senders.toFile(file);
    senders.toWebhooks(hooks);
    await senders.toCalls(urls);
    await senders.toStream(urls, "fresh");
    await senders.toStream(urls.toReversed(), "numbered");

    const loseAnswers = () =>
      Promise.all(proxies.flat().map((proxy) => proxy.loseCommitAnswer()));
    const chance = new Chance(testSeed, "faults");
    // Each database sees one kill and one pause.
    const script = chance.shuffled([killBeforeCommit, killAfterCommit])
      .flatMap((kill, at) =>
        [kill, pauseAfterLoad].map((fault) => ({ fault, at }))
      );
    await loseAnswers();
    for (const [turn, { fault, at }] of chance.shuffled(script).entries()) {
      const db = databases[at]!, router = nodes[turn % 3]!;
      const proxy = proxies[router.id - 1]![at]!;
      const restart = () => cluster.restart([router], optionsOf(router.id));
      const title = `router ${router.id} at ${db.connector}: ${fault.name}`;
      assert(await t.step(title, () => fault({ router, proxy, db, restart })));
      await loseAnswers();
    }

    const count = await senders.finish();
    const ends = "select shop from sales where shop like 'last %'";
    for (const db of databases) {
      await until(async () => (await db.rows(ends)).length === count)
        .catch(async (cause) => {
          const { stdout } = await cluster.ctl("status", "sales");
          throw new Error(`${await db.rows(ends)}\n${stdout}`, { cause });
        });
    }
    const repeats = (await Promise.all(nodes.map(repeatsAt))).flat();
    // No repeat can come after the comparison.
    await Promise.all(nodes.map((router) => router.stop()));
    for (const db of databases) {
      const title = `${db.connector} has all ${senders.acked.length} orders`;
      await t.step(title, () => assertTotals(db, senders.acked));
    }
    assert(repeats.some((it) => it > 0), "no fault has caused a repeat");
  },
);
