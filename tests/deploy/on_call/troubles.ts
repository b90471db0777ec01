/** Troubles of pipelines. Each has a pipeline of its own, so all can happen at once. */
import { assertEquals } from "@std/assert";
import { RedisServer } from "../../fixtures/servers/redis.ts";
import { until } from "../../fixtures/time/until.ts";
import type { Site } from "./site.ts";

export interface Trouble {
  /** The id of its pipeline. */
  readonly id: string;
  /** The name of the alert, or the kind of a ConveyorProblem. */
  readonly alert: string;
  readonly stage: "in" | "out";
  /** Starts a healthy pipeline, and returns the step that breaks it. */
  prepare(site: Site, id: string): Promise<() => unknown>;
}

const nowhere = { connector: { log: { level: "debug" } } };

export function applyHooks(site: Site, secret: string): Promise<void> {
  const http = {
    listen: "${env:HOOKS}",
    signature: { header: "X-Sign", secret },
  };
  return site.apply("hooks", { connector: { http } }, nowhere);
}

/** Applies a pipeline that reads a stream of Redis, which has one good entry. */
async function fromStream(site: Site, id: string, sink: object, edge = {}) {
  const server = site.use(await RedisServer.start());
  const add = (field = "price", value = "1") =>
    server.use((redis) => redis.xadd(id, "*", field, value));
  await add();
  const redis = { url: server.url, stream: id };
  await site.apply(id, { connector: { redis } }, sink, edge);
  return { server, add };
}

async function toTable(site: Site, table: string) {
  const { sql, url } = site.postgres;
  await sql.unsafe(`create table ${table} (price int check (price > 0))`);
  const sink = { connector: { postgres: { url, table } } };
  const stream = await fromStream(site, table, sink);
  await until(async () => await site.postgres.count(table) > 0);
  return stream;
}

export const troubles: readonly Trouble[] = [{
  id: "dead-target",
  alert: "StageStuck",
  stage: "out",
  async prepare(site, id) {
    const target = site.use(await RedisServer.start());
    const redis = { url: target.url, stream: id };
    const { add } = await fromStream(site, id, { connector: { redis } });
    return () => target.kill().then(() => add());
  },
}, {
  id: "dropped",
  alert: "StageStuck",
  stage: "out",
  async prepare(site, id) {
    const { add } = await toTable(site, id);
    return () => site.postgres.sql`drop table dropped`.then(() => add());
  },
}, {
  id: "revoked-key",
  alert: "StageStuck",
  stage: "out",
  async prepare(site, id) {
    let status = 200;
    const { addr } = site.use(Deno.serve(
      { hostname: "127.0.0.1", port: 0, onListen() {} },
      () => new Response(null, { status }),
    ));
    const http = { url: `http://127.0.0.1:${addr.port}` };
    const { add } = await fromStream(site, id, { connector: { http } });
    return () => {
      status = 401;
      return add();
    };
  },
}, {
  id: "no-service",
  alert: "StageStuck",
  stage: "out",
  prepare: (site, id) =>
    Promise.resolve(() => fromStream(site, id, { sink: "never-deployed" })),
}, {
  id: "dead-source",
  alert: "PullsFailing",
  stage: "in",
  async prepare(site, id) {
    const { server } = await fromStream(site, id, nowhere);
    return () => server.kill();
  },
}, {
  id: "trimmed",
  alert: "SourceGap",
  stage: "in",
  async prepare(site, id) {
    const { server } = await toTable(site, id);
    return () =>
      server.use((redis) =>
        redis.multi().xadd(id, "*", "price", "2")
          .xadd(id, "MAXLEN", 1, "*", "price", "3").exec()
      );
  },
}, {
  id: "negative",
  alert: "DeadLetters",
  stage: "out",
  async prepare(site, id) {
    const { add } = await toTable(site, id);
    return () => add("price", "-1");
  },
}, {
  id: "text-price",
  alert: "DeadLetters",
  stage: "in",
  async prepare(site, id) {
    const condition = { expression: "double(record.json.price) > 0" };
    const { add } = await fromStream(site, id, nowhere, { condition });
    return () => add("price", "free");
  },
}, {
  id: "mirror",
  alert: "table_left_out",
  stage: "in",
  async prepare(site, id) {
    const { sql, url } = site.postgres;
    await sql`create database copy`;
    await sql`create table orders (id int primary key)`;
    await sql`insert into orders values (1)`;
    const source = { url, tables: ["public.orders"], existing_rows: true };
    const target = { url: url.replace(/postgres$/, "copy"), mirror: true };
    await site.apply(
      id,
      { connector: { postgres: source } },
      { connector: { postgres: target } },
    );
    const copy = site.adopt(site.postgres.clientOf("copy"), (it) => it.end());
    await until(() =>
      copy`table orders`.then((it) => it.length > 0, () => false)
    );
    return async () => {
      await copy`alter table orders add check (id > 0)`;
      await sql`insert into orders values (-1)`;
    };
  },
}, {
  id: "hooks",
  alert: "requests_refused",
  stage: "in",
  // Only router 1 has ever accepted a request, and that was before its restart.
  async prepare(site) {
    await applyHooks(site, "the-right-one");
    await until(async () => await site.post(1, "the-right-one") === 200);
    return async () => {
      await applyHooks(site, "a-mistyped-one");
      await until(async () => await site.post(2, "the-right-one") === 401);
      for (let sent = 0; sent < 10; sent++) {
        assertEquals(await site.post(2, "the-right-one"), 401);
      }
    };
  },
}];
