/**
 * Goal: a pause fails a webhook whose records wait, and the retry of that request repeats none of them.
 * Method: a sink that keeps each repeat settles one record before the port closes, one after that, and one after the resume.
 */
import { assertEquals } from "@std/assert";
import { freePort } from "../../fixtures/process/free_ports.ts";
import { RouterSetup } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("the retry of a webhook repeats no record after a pause", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  const listen = `127.0.0.1:${freePort()}`;
  const stored: number[] = [];
  const second = Promise.withResolvers<void>();
  const third = Promise.withResolvers<void>();
  await setup.sink("store", async ({ payload }) => {
    const { n } = JSON.parse(new TextDecoder().decode(payload));
    stored.push(n);
    if (n === 2) await second.promise;
    if (n === 3) await third.promise;
  });
  const http = { listen, format: "jsonl", id_with_body: false };
  const calls = {
    batch: { max_records: 1 },
    retry: { attempt_timeout: "10m" },
  };
  await admin.apply({
    id: "line",
    enabled: true,
    stages: [
      { id: "in", connector: { http } },
      { id: "out", sink: "store", ...calls },
    ],
    edges: ["in -> out"],
  });

  /** Resolves with the status, or with the name of the error. */
  const post = (id: string, rows: number[], timeoutMs = 600_000) =>
    fetch(`http://${listen}`, {
      method: "POST",
      headers: { "idempotency-key": id, connection: "close" },
      body: rows.map((n) => `{"n":${n}}\n`).join(""),
      signal: AbortSignal.timeout(timeoutMs),
    }).then((it) => it.text().then(() => it.status), (error) => error.name);
  const deliver = (id: string, rows: number[]) =>
    until(async () => await post(id, rows) === 200);

  const underWay = async () =>
    (await admin.metrics()).conveyor_records_under_way;

  let behind: Promise<unknown>;
  try {
    await deliver("first", [0]);
    const attempt = post("a", [1, 2, 3]);
    await until(() => stored.includes(2));
    await admin.disablePipeline("line");
    assertEquals(await attempt, 503);
    second.resolve();
    await until(() => stored.includes(3));
    await admin.enablePipeline("line");
    await until(async () =>
      await post("a", [1, 2, 3], 1_000) === "TimeoutError"
    );
    // A later record in the router shows that the port has seen the sender leave.
    const before = await underWay();
    behind = deliver("behind", [9]);
    await until(async () => await underWay() > before);
  } finally {
    second.resolve();
    third.resolve();
  }
  await behind;
  await deliver("a", [1, 2, 3]);
  assertEquals(stored, [0, 1, 2, 3, 9]);

  await deliver("b", [1]);
  await deliver("a", [4]);
  assertEquals(stored.slice(5), [1, 4], "another id or content is no retry");
});
