/** A pipeline can be edited while its blocks are in flight, so each kind of stage must get their records. */
import { assert, assertEquals } from "@std/assert";
import { readPipelines } from "../../../../lib/pipelines/files/pipeline_file.ts";
import { Code } from "../../../../lib/base/errors.ts";
import { BlockBuilder } from "../../../../lib/core/records/blocks/block.ts";
import {
  serializedRecords,
  writeParts,
} from "../../../../lib/core/records/blocks/block_wire.ts";
import { BlockView } from "../../../../lib/core/flow/block_view.ts";
import type { RecordView } from "../../../../proto/record_view.ts";
import { orderRows, orderShape } from "../../../fixtures/data/blocks.ts";
import { FlowWorld } from "../../../fixtures/flow/flow_world.ts";
import { validPipeline } from "../../../fixtures/flow/pipelines.ts";
import { passesOn, writesAll } from "../../../fixtures/flow/world_services.ts";

function run(stages: string, edges: string, asBlock: boolean) {
  const world = new FlowWorld();
  world.serve("same", passesOn);
  world.serve(
    "archive",
    (records) =>
      records.some(({ id }) => Number(id.sequenceNumber) === 7)
        ? { error: Code.InvalidArgument }
        : writesAll(records),
    { exactlyOnce: true },
  );
  const text = `{ id: a, edges: [${edges}], stages: [${stages}
    { id: orders, source: orders }, { id: archive, sink: archive, parallelism: 2 }] }`;
  world.flow.setPipeline(
    validPipeline(readPipelines("a.yaml", text)[0]!.plan.config),
  );
  const source = world.source({ sourceId: "orders", batchRecords: 20 });
  const rows = orderRows(1, 21);
  if (asBlock) source.session.acceptBlock(writeParts([rows]));
  else source.session.accept(serializedRecords(rows));
  world.time.pass(60_000);
  return {
    written: world.callsOf("archive").map(({ records }) => records),
    letters: world.letters,
    acks: source.acks,
    offset: world.committed.get("orders/0"),
  };
}

Deno.test("a block gives services, conditions and dead letters the records of its rows", () => {
  const when = (condition: string) =>
    `{ from_stage: orders, to_stage: archive, condition: ${condition} }`;
  for (
    const [stages, edges] of [
      ["", "orders -> archive"],
      ["{ id: t, transform: same },", "orders -> t -> archive"],
      [
        "{ id: d, dedupe: { key: json.id, within: 1h } },",
        "orders -> d -> archive",
      ],
      ["", when("{ metadata_match: { key: table, pattern: orders } }")],
      ["", when('{ expression: "record.json.id > 3" }')],
    ] as const
  ) {
    const ofBlock = run(stages, edges, true);
    assertEquals(ofBlock, run(stages, edges, false), edges);
    assert(ofBlock.letters.length === 1 && ofBlock.offset === 20n, edges);
  }
});

Deno.test("the ids of a BlockView pass 2^32", () => {
  const { ids } = new BlockView(
    writeParts([orderRows(2 ** 32 - 1, 2 ** 32 + 1)]),
  );
  assertEquals([ids.sequence(0), ids.sequence(1)], [2n ** 32n - 1n, 2n ** 32n]);
});

Deno.test("each row of payloads has exactly the size of its record", () => {
  const sizesOf = ({ count, starts, ends }: RecordView) =>
    Array.from({ length: count }, (_, i) => ends[i]! - starts[i]!);
  for (const [partition, bits] of [7n, 28n, 42n].entries()) {
    const rows = new BlockBuilder();
    for (let i = 0; i < 140; i++) {
      rows.lines.text(`"${"a".repeat(i * i)}"`);
      rows.end(i ** 5, i ** 3, i);
    }
    const block = rows.take({
      ...orderShape,
      columns: [],
      keyStart: "é".repeat(30 * partition),
      keyNumbers: 2,
      numbered: "line",
    });
    const first = {
      sourceId: "a",
      partition,
      sequenceNumber: 2n ** bits - 128n + BigInt(partition),
    };
    const view = new BlockView(writeParts([{ block, first }]));
    assertEquals(sizesOf(view), sizesOf(view.serialized()));
  }
});

Deno.test("a block keeps its ids and its type when blocks of other sources follow", () => {
  const views = [0, 0, 1].map((n) => {
    const { block } = orderRows(0, 2, { ...orderShape, recordType: `t${n}` });
    const sequenceNumber = BigInt(n) << 32n;
    const first = { sourceId: `s${n}`, partition: n, sequenceNumber };
    return new BlockView(writeParts([{ block, first }]));
  });
  assertEquals(
    views.map(({ ids, recordTypes }) =>
      `${recordTypes[1]} ${ids.sourceIds[1]} ${ids.partitions[1]} ${
        ids.sequence(1)
      }`
    ),
    ["t0 s0 0 1", "t0 s0 0 1", "t1 s1 1 4294967297"],
  );
});
