import { assertEquals, assertThrows } from "@std/assert";
import {
  type Choice,
  choiceOfPaths,
  visitTexts,
} from "../../../../../lib/core/net/access/text_fields.ts";
import { codecOf } from "../../../../../proto/codec.ts";
import { schema } from "../../../../../proto/schema.ts";
import { WireError } from "../../../../../proto/wire.ts";

const batchType = schema.lookupType("conveyor.common.RecordBatch");
const ids = choiceOfPaths(batchType, [["records.id.sourceId", "id"]]);

function textsIn<Mark>(bytes: Uint8Array, choice: Choice<Mark>): string[] {
  const texts: string[] = [];
  visitTexts(bytes, choice, (_, start, end) => {
    texts.push(new TextDecoder().decode(bytes.subarray(start, end)));
  });
  return texts;
}

const batchOf = (...sources: string[]) =>
  codecOf(batchType).encode({
    batchId: "batch",
    records: sources.map((sourceId) => ({
      id: { sourceId, sequenceNumber: 7n },
      metadata: { key: "value" },
    })),
  });

Deno.test("visitTexts() finds a field in each element, also in messages that a reader would merge", () => {
  const joined = new Uint8Array([...batchOf("a", "b"), ...batchOf("c")]);
  assertEquals(textsIn(joined, ids), ["a", "b", "c"]);
});

Deno.test("a path chooses the keys of a map", () => {
  const keys = choiceOfPaths(batchType, [["records.metadata", "key"]]);
  assertEquals(textsIn(batchOf("a"), keys), ["key"]);
});

Deno.test("visitTexts() refuses cut bytes, and a chosen field of another wire type", () => {
  assertThrows(() => textsIn(batchOf("a").slice(0, -1), ids), WireError);
  const asVarint = new Uint8Array([batchType.field("records")!.id << 3, 0]);
  assertThrows(() => textsIn(asVarint, ids), WireError);
});
