/**
 * Goal: after a restore of the router, a new record of a hosted source gets no identity that its target has seen.
 * Method: tables drop repeats, one by sequence number and one by idempotency key.
 */
import { assertEquals } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

/** Applies a pipeline from this source to the table `seen`, whose key is this part of a record. */
async function tableBehind(
  router: HostedRouter,
  source: object,
  id: string,
): Promise<DatabaseSync> {
  const path = `${router.folder}/target.db`, db = new DatabaseSync(path);
  db.exec(`pragma busy_timeout = 60000;
    create table seen (id text primary key, body text)`);
  const columns = { id, body: "text" };
  const sqlite = { path, table: "seen", columns, on_conflict: "nothing" };
  await router.apply(JSON.stringify({
    id: "p",
    enabled: true,
    stages: [{ id: "in", ...source }, { id: "out", connector: { sqlite } }],
    edges: ["in -> out"],
  }));
  return db;
}

function bodiesIn(db: DatabaseSync): unknown[] {
  return db.prepare("select body from seen order by rowid").all()
    .map(({ body }) => body);
}

Deno.test("a webhook gets a new sequence number after a restore", async () => {
  await using router = await HostedRouter.start();
  const listen = `127.0.0.1:${freePort()}`;
  const source = { connector: { http: { listen } } };
  using db = await tableBehind(router, source, "sequence");
  const post = (body: string) =>
    until(async () => {
      const answer = await fetch(`http://${listen}`, { method: "POST", body })
        .catch(() => undefined);
      await answer?.body?.cancel();
      return answer?.ok ?? false;
    });
  await post("before");
  const restore = await router.snapshot();
  await post("forgotten");
  await restore();
  await post("new");
  assertEquals(bodiesIn(db), ["before", "forgotten", "new"]);
});

Deno.test("a poll without a cursor gets new idempotency keys after a restore", async () => {
  const due: string[] = [];
  await using api = new LoopbackApi(() => Response.json(due.splice(0, 1)));
  await using router = await HostedRouter.start();
  const code = `export default async () => {
    const texts = await (await fetch("${api.url}")).json();
    return { records: texts.map((text) => ({ text })) };
  }`;
  const source = { function: { every: "20ms", hosts: [api.host], code } };
  using db = await tableBehind(router, source, "idempotency_key");
  const poll = (...texts: string[]) => {
    due.push(...texts);
    return until(() => bodiesIn(db).includes(texts.at(-1)));
  };
  const restore = await router.snapshot();
  await poll("a", "alarm", "b");
  await restore();
  await poll("c", "alarm", "d");
  assertEquals(bodiesIn(db), ["a", "alarm", "b", "c", "alarm", "d"]);
});
