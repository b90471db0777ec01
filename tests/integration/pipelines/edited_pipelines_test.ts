/** Edits while records wait, with real processes: hosted stages, and a pod whose output consumers pull. */
import { assertEquals } from "@std/assert";
import { Sidecar, SourceClient } from "@conveyor/grpc";
import { serveSink } from "@conveyor/grpc/connector";
import { freePorts } from "../../fixtures/process/free_ports.ts";
import { EmbeddedRouter } from "../../fixtures/routers/embedded_router.ts";
import {
  numberOf,
  numbers,
  RouterSetup,
} from "../../fixtures/routers/router_setup.ts";
import { Consumer, pulledLine } from "../../fixtures/services/consumer.ts";
import { pulled as pulledStage } from "../../fixtures/state/checked_plans.ts";
import { until } from "../../fixtures/time/until.ts";

const local = { address: "127.0.0.1:0", signals: false };
const upTo = (length: number) => Array.from({ length }, (_, at) => at + 1);

for (const rate of [1000, 2000]) {
  const name = rate === 1000 ? "a new mask" : "an edited source";
  Deno.test(`a mended address and ${name} repeat nothing of a connector`, async () => {
    const mailed: number[] = [], booked: string[] = [];
    await using mail = await serveSink(
      ({ json }) => mailed.push(json.n),
      local,
    );
    await using book = await serveSink(
      ({ json }) => booked.push(json.n),
      local,
    );
    await using router = await EmbeddedRouter.start();
    const apply = (url: string, rate: number, code: string, count = 20) =>
      router.apply(`id: shop
enabled: true
stages:
  - { id: in, connector: { generate: { count: ${count}, rate: ${rate} } } }
  - { id: number, function: "export default ({ json }) => ({ json: { n: json.n } })" }
  - { id: mask, function: "export default ({ json }) => ({ json: { n: ${code} } })" }
  - { id: mail, sink: { url: "${mail.url}" } }
  - { id: book, sink: { url: "${url}" } }
edges: [in -> number -> mail, number -> mask -> book]`);
    await apply(`http://127.0.0.1:${freePorts(1)[0]}`, 1000, "json.n");
    await until(() => mailed.length === 20);
    await apply(book.url, rate, "'*'");
    await until(() => booked.length >= 20);
    // A later record shows that no repeat is still on its way.
    await apply(book.url, rate, "'*'", 21);
    await until(() => mailed.includes(21) && booked.length >= 21);
    assertEquals([mailed, booked], [upTo(21), Array(21).fill("*")]);
  });
}

Deno.test("consumers pull the waiting output of a pod once, after an edit", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await admin.createPipeline(pulledLine());
  const audited: number[] = [];
  await using audit = await serveSink(
    (it) => audited.push(numberOf(it)),
    local,
  );
  await using sidecar = new Sidecar({
    sidecarId: "pod-1",
    routers: setup.url,
    grpcAddr: local.address,
    services: [
      { name: "numbers", type: "source" },
      { name: "audit", type: "sink", url: audit.url },
    ],
  });
  const { grpc } = await sidecar.start();
  await using source = await SourceClient.connectToSidecar(
    `http://${grpc}`,
    "numbers",
  );
  await using consumer = await Consumer.connect(setup.url);
  const pushed = source.push(numbers(20));
  const held = (await consumer.next())!;
  await admin.apply({
    id: "line",
    enabled: true,
    stages: [
      { id: "numbers", source: "numbers" },
      { id: "out", ...pulledStage },
      { id: "audit", sink: "audit" },
    ],
    edges: ["numbers -> out", "numbers -> audit"],
  });
  // The new sink gets the held records when the old version has had its time.
  await until(() => audited.length === 20);
  await consumer.acknowledge(held);
  const last = source.push(numbers(1, 21));
  const pulled = held.records.map(numberOf);
  while (!pulled.includes(21)) {
    const batch = (await consumer.next())!;
    pulled.push(...batch.records.map(numberOf));
    await consumer.acknowledge(batch);
  }
  await Promise.all([pushed, last]);
  assertEquals(pulled, upTo(21));
});

Deno.test("a consumer gets only the records without its ack again, behind a new mask", async () => {
  await using setup = await RouterSetup.start();
  const admin = await setup.admin();
  await setup.transform("mask", (it) => ({ ...it, recordType: "masked" }));
  const apply = (...through: string[]) =>
    admin.apply({
      id: "line",
      enabled: true,
      stages: [
        { id: "in", source: "numbers" },
        ...through.map((id) => ({ id, transform: id })),
        { id: "out", ...pulledStage },
      ],
      edges: [["in", ...through, "out"].join(" -> ")],
    });
  await apply();
  await using consumer = await Consumer.connect(setup.url);
  const pushed = (await setup.source()).push(numbers(4));
  const held = (await consumer.next())!;
  const [first, , third] = held.records;
  await consumer.acknowledge({ ...held, records: [first, third] });
  await apply("mask");
  const again: string[] = [];
  while (!again.includes("masked 4")) {
    const batch = (await consumer.next())!;
    again.push(
      ...batch.records.map((it) => `${it.recordType} ${numberOf(it)}`),
    );
    await consumer.acknowledge(batch);
  }
  await pushed;
  assertEquals(again, ["masked 2", "masked 4"]);
});

Deno.test("an edited source repeats nothing, however long its records wait", async () => {
  const mailed: number[] = [], booked: number[] = [];
  await using mail = await serveSink(({ json }) => mailed.push(json.n), local);
  await using router = await EmbeddedRouter.start();
  const address = `127.0.0.1:${freePorts(1)[0]}`;
  const apply = (count: number) =>
    router.apply(`id: shop
enabled: true
stages:
  - { id: in, connector: { generate: { count: ${count}, rate: 1000 } } }
  - { id: mail, sink: { url: "${mail.url}" } }
  - { id: book, sink: { url: "http://${address}" } }
edges: [in -> mail, in -> book]`);
  await apply(20);
  await until(() => mailed.length === 20);
  await apply(21);
  await until(() => mailed.length > 20);
  await using _book = await serveSink(
    ({ json }) => booked.push(json.n),
    { ...local, address },
  );
  await until(() => mailed.includes(21) && booked.includes(21));
  assertEquals([mailed, booked], [upTo(21), upTo(21)]);
});
