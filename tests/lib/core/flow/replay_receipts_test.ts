/** A flow ends while a replayed record waits for one of two sinks, and the next flow gets its receipts. */
import { assertEquals } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import { sourceLineage } from "../../../../lib/core/flow/lineage.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import {
  edge,
  stage,
  validPipeline,
} from "../../../fixtures/flow/pipelines.ts";
import {
  failsWith,
  type Service,
  writesAll,
} from "../../../fixtures/flow/world_services.ts";
import { order } from "../../../fixtures/flow/world_source.ts";
import { recordMessage } from "../../../fixtures/wire/record_messages.ts";

const down = failsWith(Code.Unavailable);
const refuses: Service = (records) => ({
  results: records.map(({ id }) => ({
    recordId: id,
    success: false,
    error: "no",
  })),
});

/** Returns the receipts at the end, and the number of records that "mail" has got. */
async function replay(mail: Service, left = new Map(), number = 1) {
  const world = new FlowWorld();
  world.serve("mail", mail);
  world.serve("book", down);
  world.flow.setPipeline(validPipeline({
    id: "orders",
    stages: [
      stage("orders", "source"),
      stage("mail", "sink"),
      stage("book", "sink"),
    ],
    edges: [edge("orders", "mail"), edge("orders", "book")],
  }));
  world.flow.replayer.left = left;
  void world.replayOne({
    letterId: "a",
    pipelineId: "orders",
    stageId: undefined,
    record: recordMessage.encode(order(number)),
    lineage: sourceLineage,
    attempts: 1,
    firstFailureMs: 0,
  });
  world.time.pass(1_000);
  await Promise.resolve();
  world.time.pass(1_000);
  const { receipts } = world.flow.replayer;
  world.flow.close();
  return { receipts, mails: world.sequencesOf("mail").flat().length };
}

Deno.test("a replay skips the sink that has its record, also after a second stop", async () => {
  const first = await replay(writesAll);
  const second = await replay(writesAll, first.receipts);
  const third = await replay(writesAll, second.receipts);
  assertEquals([first, second, third].map((it) => it.mails), [1, 0, 0]);
});

Deno.test("a replay skips no sink for a changed record", async () => {
  const { receipts } = await replay(writesAll);
  assertEquals((await replay(writesAll, receipts, 2)).mails, 1);
});

Deno.test("a replay skips no sink that has refused the record", async () => {
  const { receipts } = await replay(refuses);
  assertEquals((await replay(writesAll, receipts)).mails, 1);
});
