/** What an operator sees behind a blocked record, and the manual's recipe that retries such a record later. */
import { assertEquals } from "@std/assert";
import { SourceClient } from "@conveyor/grpc";
import { serveTransform } from "@conveyor/grpc/connector";
import { blockUnder } from "../../fixtures/manual/manual_blocks.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import { pickySink } from "../../fixtures/routers/picky_sink.ts";
import { numbers } from "../../fixtures/routers/router_setup.ts";
import { until } from "../../fixtures/time/until.ts";

Deno.test("status counts the records that wait for their order", async () => {
  await using router = await EmbeddedRouter.start();
  await using sink = await pickySink();
  let isMended = false;
  await using price = await serveTransform((record) => {
    if (record.text === "3" && !isMended) throw new Error("no price");
    return record;
  }, { address: "127.0.0.1:0", signals: false, order: "none" });
  await router.apply(`id: orders
enabled: true
stages:
  - { id: in, source: orders }
  - { id: price, transform: { url: "${price.url}" }, parallelism: 1 }
  - { id: mail, sink: { url: "${sink.url}" } }
edges: [in -> price -> mail]`);
  await using source = await SourceClient.connect(router.url, "orders");
  const pushed = source.push(numbers(10));
  const counts = async () => {
    const stage = await router.stage("orders", "price");
    return {
      done: Number(stage?.recordsProcessed),
      waiting: Number(stage?.recordsBuffered),
    };
  };
  await until(async () =>
    (await counts()).done > 2 && sink.stored.length === 2
  );
  assertEquals((await counts()).waiting, 8);
  isMended = true;
  await pushed;
  assertEquals(await counts(), { done: 10, waiting: 0 });
});

Deno.test("the manual's command retries a record only when it is due", async () => {
  await using router = await EmbeddedRouter.start();
  await using sink = await pickySink(2);
  await router.apply(`id: orders
enabled: true
stages:
  - { id: in, source: orders }
  - id: mail
    sink: { url: "${sink.url}" }
    on_error: dead_letter
    retry: { max_attempts: 1 }
edges: [in -> mail]`);
  await using source = await SourceClient.connect(router.url, "orders");
  await source.push(numbers(3));
  sink.bad.clear();
  const script = await blockUnder(
    "docs/tasks/letters.md",
    "Retry a record later",
    "sh",
  );
  const follow = async (text: string) => {
    const args = ["-c", `conveyor() { printf '%s\\n' "$@"; }\n${text}`];
    const { stdout } = await new Deno.Command("sh", { args }).output();
    const words = new TextDecoder().decode(stdout).trim().split("\n");
    const { code, stderr } = await router.ctl(...words);
    assertEquals(code, 0, stderr);
  };
  await follow(script);
  assertEquals(sink.stored, [1, 3]);
  await follow(script.replace("10 minutes ago", "1 minute"));
  assertEquals(sink.stored, [1, 3, 2]);
});
