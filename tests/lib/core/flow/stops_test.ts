import { assert, assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { ByteWriter } from "../../../../lib/core/records/byte_writer.ts";
import { endAnswer } from "../../../../lib/core/records/function_answer.ts";
import { batchCodec } from "../../../../proto/shared_codecs.ts";
import { retries, through } from "../../../fixtures/flow/flow_pipelines.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  passesOn,
  type SeenRecord,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { orders } from "../../../fixtures/flow/world_source.ts";

const isBad = ({ id }: SeenRecord): boolean => id.sequenceNumber === 3n;

const failures: Record<string, Service> = {
  "refuses the record": (records) => ({
    results: records.map((record) =>
      isBad(record)
        ? { originalId: record.id, status: 3, errorMessage: "no" }
        : passesOn([record]).results![0]!
    ),
  }),
  "fails each call with the record": (records) =>
    records.some(isBad) ? { error: Code.InvalidArgument } : passesOn(records),
  "gives the record no result": (records) =>
    passesOn(records.filter((record) => !isBad(record))),
};

for (const [how, failing] of Object.entries(failures)) {
  Deno.test(`Flow stops a stage before a mirror, and keeps the order, if its service ${how}`, () => {
    const world = new FlowWorld();
    let isMended = false;
    world.serve(
      "enrich",
      (records) => (isMended ? passesOn : failing)(records),
    );
    world.serve("archive", writesAll);
    const pipeline = through("transform", retries(2, 10));
    const stages = pipeline.stages.map((stage) => ({
      ...stage,
      stopsAtFailure: true,
    }));
    world.flow.setPipeline({ ...pipeline, stages });
    const source = world.source();
    source.push(orders(1, 8, { key: new TextEncoder().encode("k") }));
    world.time.runUntil(() => false, 10_000);
    assertEquals(world.sequencesOf("archive").flat(), [1, 2]);
    assertStringIncludes(
      Deno.inspect(world.flow.report(pipeline.id), {
        depth: 9,
        strAbbreviateSize: 999,
      }),
      "The stage stops at the record order k",
    );
    isMended = true;
    assert(world.time.runUntil(() => source.acks.length === 8));
    assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3, 4, 5, 6, 7, 8]);
    assertEquals(world.letters, []);
    world.flow.close();
  });
}

Deno.test("a stop lets no later change pass an update that a function with hosts has dropped", () => {
  const world = new FlowWorld();
  const pipeline = through("transform");
  world.serve("enrich", (records) => {
    world.flow.stageHolds.holdStages(pipeline.id, new Set(["enrich"]));
    const kept = records.filter(({ id }) => id.sequenceNumber !== 1n);
    const outputs = new ByteWriter().raw(batchCodec.encode({ records: kept }));
    return { bytes: endAnswer(outputs, records.length, [[0, 0]]).slice() };
  });
  world.serve("archive", writesAll);
  const hosted = { kind: "function", network: { concurrency: 4 } };
  const stages = pipeline.stages.map((stage) => ({
    ...stage,
    ...stage.id === "enrich" && { selector: { ...stage.selector, hosted } },
    stopsAtFailure: true,
  }));
  world.flow.setPipeline({ ...pipeline, stages } as typeof pipeline);
  world.source().push(orders(1, 3, {
    recordType: "s.t.update",
    payload: new TextEncoder().encode('{"op":"update","after":{"id":1}}'),
    metadata: { "conveyor.table": '{"key":["id"],"columns":[["id"]]}' },
  }));
  world.time.runUntil(() => false, 10_000);
  assertEquals(world.sequencesOf("archive").flat(), [1, 2, 3]);
  world.flow.close();
});
