/**
 * Goal: after a restore of the router, a new record of a hosted source gets no identity that its target has seen.
 * Method: a table drops each record whose sequence number or idempotency key it has.
 */
import { assertEquals } from "@std/assert";
import { DatabaseSync } from "node:sqlite";
import { LoopbackApi } from "../../fixtures/mocks/loopback_api.ts";
import { HostedRouter } from "../../fixtures/routers/hosted_router.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("polls without a cursor get new numbers and new keys after a restore", async () => {
  const due: string[] = [];
  await using api = new LoopbackApi(() => Response.json(due.splice(0, 1)));
  await using router = await HostedRouter.start();
  using db = new DatabaseSync(`${router.folder}/target.db`);
  db.exec(`pragma busy_timeout = 60000;
    create table seen (id text primary key, n integer unique, body text)`);
  await router.apply(`
id: p
enabled: true
stages:
  - id: in
    function:
      every: 20ms
      hosts: ["${api.host}"]
      code: |
        export default async () => {
          const texts = await (await fetch("${api.url}")).json();
          return { records: texts.map((text) => ({ text })) };
        }
  - id: out
    connector:
      sqlite:
        path: target.db
        table: seen
        columns: { id: idempotency_key, n: sequence, body: text }
        on_conflict: nothing
edges: [in -> out]`);
  const bodies = () =>
    db.prepare("select body from seen order by rowid").all().map(({ body }) =>
      body
    );
  const poll = (...texts: string[]) => {
    due.push(...texts);
    return until(() => bodies().includes(texts.at(-1)));
  };
  await poll("a");
  const restore = await router.snapshot();
  await poll("b", "alarm");
  await restore();
  await poll("c", "alarm", "d");
  assertEquals(bodies(), ["a", "b", "alarm", "c", "alarm", "d"]);
});
