/** The round trips that each kind of target costs a mirror of many small tables. SQLite has no server, and MySQL is no target. */
import { assert, assertEquals } from "@std/assert";
import { clickHouseSink } from "../../../lib/connectors/clickhouse/definition.ts";
import { elasticsearchSink } from "../../../lib/connectors/elasticsearch/definition.ts";
import { kafkaSink } from "../../../lib/connectors/kafka/definition.ts";
import { postgresSink } from "../../../lib/connectors/postgres/definition.ts";
import type { SinkDriver } from "../../../lib/connectors/shared/contract/contract.ts";
import type { Spec } from "../../../lib/connectors/shared/contract/definition.ts";
import {
  openSink,
  optionsOf,
  stageOf,
  textOf,
} from "../../fixtures/drivers/direct_stage.ts";
import { assertTrips, Link } from "../../fixtures/net/link.ts";
import { TcpProxy } from "../../fixtures/net/tcp_proxy.ts";
import { testOrSkip } from "../../fixtures/process/test_or_skip.ts";
import { kafkaMissing, KafkaServer } from "../../fixtures/servers/kafka.ts";
import { openSearchMissing } from "../../fixtures/servers/opensearch.ts";
import { postgresMissing } from "../../fixtures/servers/postgres.ts";
import { pythonMissing } from "../../fixtures/servers/python_server.ts";
import { Tables } from "./changes.ts";
import { compacted, messagesOf } from "./kafka.ts";
import { Memory } from "./memory.ts";
import { type Target, targets } from "./targets.ts";

type Step = "apply" | "copy" | "changes" | "restart" | "recopy";

interface Distant extends AsyncDisposable, Pick<Target, "texts"> {
  readonly proxy: TcpProxy;
  readonly options: object;
}

interface Kind {
  readonly missing: string | undefined;
  readonly spec: Spec<unknown>;
  readonly start: () => Promise<Distant>;
  readonly tables: number;
  /** The most round trips of each step, without the trips of a login. */
  readonly trips: Readonly<Record<Step, number>>;
  /** The server takes one table a request. Then `trips` are those of each table, and tables must overlap. */
  readonly isByTable?: true;
  /** The polls of a second while the server makes new places ready. */
  readonly polls?: number;
}

const roundTripMs = 20;

async function behindLink(name: string): Promise<Distant> {
  const target = await targets[name]!();
  const options = Object.values(target.connector)[0],
    url = new URL(options.url);
  const proxy = new TcpProxy(Number(url.port), new Link(roundTripMs));
  url.port = `${proxy.port}`;
  return {
    proxy,
    options: { ...options, url: url.href },
    texts: target.texts,
    async [Symbol.asyncDispose]() {
      await proxy[Symbol.asyncDispose]();
      await target[Symbol.asyncDispose]();
    },
  };
}

async function distantKafka(): Promise<Distant> {
  const server = await KafkaServer.start({ roundTripMs });
  return {
    proxy: server.proxy,
    options: { brokers: server.addresses, mirror: true },
    texts: async ({ schema, name }) =>
      compacted(await messagesOf(server, `${schema}.${name}`))
        .map(({ value }) => [`${JSON.parse(value!).id}`]),
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}

const kinds: Record<string, Kind> = {
  PostgreSQL: {
    missing: postgresMissing,
    spec: postgresSink,
    start: () => behindLink("postgres"),
    tables: 120,
    trips: { apply: 20, copy: 32, changes: 4, restart: 20, recopy: 8 },
  },
  Kafka: {
    missing: kafkaMissing,
    spec: kafkaSink,
    start: distantKafka,
    tables: 120,
    trips: { apply: 12, copy: 45, changes: 2, restart: 16, recopy: 22 },
    polls: 10,
  },
  ClickHouse: {
    missing: pythonMissing,
    spec: clickHouseSink,
    start: () => behindLink("clickhouse"),
    tables: 8,
    trips: { apply: 3, copy: 29, changes: 7, restart: 8, recopy: 21 },
    isByTable: true,
  },
  OpenSearch: {
    missing: openSearchMissing,
    spec: elasticsearchSink,
    start: () => behindLink("opensearch"),
    tables: 8,
    trips: { apply: 5, copy: 23, changes: 6, restart: 7, recopy: 19 },
    isByTable: true,
  },
};

for (const [name, kind] of Object.entries(kinds)) {
  testOrSkip(kind.missing, `many tables into a distant ${name}`, async () => {
    await using target = await kind.start();
    const { driver } = await kind.spec.loadMirror!() as {
      driver: SinkDriver<unknown>;
    };
    const options = optionsOf(kind.spec, target.options);
    const stage = { ...stageOf(), memory: new Memory() };
    const tables = new Tables("many", kind.tables);
    const { proxy } = target;
    let open = 0, openMax = 0;
    proxy.tamper = (bytes) => {
      if (/^[A-Z]+ \//.test(textOf(bytes))) openMax = Math.max(openMax, ++open);
    };
    proxy.tamperAnswers = (bytes) => {
      if (textOf(bytes).startsWith("HTTP/")) open--;
    };
    const step = async (step: Step, work: () => Promise<unknown>) => {
      const startMs = performance.now();
      openMax = 0;
      const trips = await proxy.link.tripsOf(work);
      const seconds = step === "copy" ? (performance.now() - startMs) / 1e3 : 0;
      assertTrips(
        trips.filter((trip) => trip !== "connect"),
        kind.trips[step] * (kind.isByTable ? kind.tables : 1) +
          Math.floor(seconds * (kind.polls ?? 0)),
      );
      if (kind.isByTable) assert(openMax > 1, `In ${step}, tables take turns`);
    };
    const assertIds = async (ids: string) => {
      for (const { table } of tables.all) {
        const rows = await target.texts({ ...table, columns: ["id"] });
        assertEquals(rows.flat().sort().join(), ids, table.name);
      }
    };

    await step("apply", async () =>
      await driver.check!(options, stage, {
        database: "another",
        tables: tables.all.map(({ table }) => table),
        patterns: [],
        excluded: [],
        hasRun: false,
      }));
    {
      await using sink = await openSink(driver, options, stage);
      await step("copy", () => sink.write(tables.copy([1, 2, 3])));
      await step("changes", () =>
        sink.write([
          ...tables.each((it) => [it.put({ id: 4 })]),
          ...tables.each((it) => [it.remove(1)]),
        ]));
    }
    await using sink = await openSink(driver, options, stage);
    await step("restart", () =>
      sink.write([
        ...tables.each((it) => [it.announce({ hasCopy: true })]),
        ...tables.each((it) => [it.put({ id: 5 })]),
      ]));
    await assertIds("2,3,4,5");
    // The end of the copy removes rows of each table, and a change brings one of them back.
    await step("recopy", () =>
      sink.write([
        ...tables.copy([4, 6]),
        ...tables.each((it) => [it.put({ id: 2 })]),
      ]));
    await assertIds("2,4,6");
    assertEquals(stage.logged, []);
  });
}

testOrSkip(
  pythonMissing,
  "tables take turns if the server allows only one query at a time",
  async () => {
    await using target = await targets.clickhouse!();
    const given = Object.values(target.connector)[0];
    let running = 0, refused = 0;
    await using limit = Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      async (request) => {
        const { headers, url } = request, body = await request.bytes();
        if (running > 0) {
          refused++;
          return new Response("Code: 202. (TOO_MANY_SIMULTANEOUS_QUERIES)", {
            status: 500,
          });
        }
        running++;
        const answer = await fetch(
          new URL(new URL(url).search, new URL(given.url).origin),
          { method: "POST", headers, body },
        );
        const bytes = await answer.bytes().finally(() => running--);
        return new Response(bytes, answer);
      },
    );
    const { driver } = await clickHouseSink.loadMirror!() as {
      driver: SinkDriver<unknown>;
    };
    const url = `http://127.0.0.1:${limit.addr.port}`;
    const options = optionsOf(clickHouseSink, { ...given, url });
    const stage = { ...stageOf(), memory: new Memory() };
    const tables = new Tables("turns", 4);
    await driver.check!(options, stage, {
      database: "another",
      tables: tables.all.map(({ table }) => table),
      patterns: [],
      excluded: [],
      hasRun: false,
    });
    assert(refused > 0);
    await using sink = await openSink(driver, options, stage);
    await sink.write(tables.copy([1, 2]));
    refused = 0;
    await sink.write(tables.each((it) => [it.remove(1)]));
    assertEquals(refused, 0);
    for (const { table } of tables.all) {
      assertEquals(await target.texts({ ...table, columns: ["id"] }), [["2"]]);
    }
  },
);
