/** Rows that a sink writes as Avro files, and that a source must read again. */
import { assertEquals, assertMatch } from "@std/assert";
import type { Reader } from "../../../lib/connectors/shared/contract/contract.ts";
import type { DirectSink } from "../../fixtures/drivers/direct_stage.ts";
import {
  numbers,
  payloadsOf,
  readAfter,
} from "../../fixtures/drivers/open_reader.ts";
import { schemaSamples } from "../../fixtures/formats/schema_samples.ts";

const { choice, payloads } = schemaSamples.avro;
export const avro = { format: "avro", value_schema: choice };
export const rows = numbers(9_000).map((n) => payloads[1]!.replace(/-\d+/, n));

export async function assertRoundTrip(
  sink: DirectSink,
  reader: Reader,
): Promise<void> {
  const results = await sink.write([...rows, '{"id":1}']);
  assertMatch(results.pop()!, /Avro schema: the field "money" is missing/);
  assertEquals(new Set(results), new Set(["ok"]));
  const all = await readAfter(reader, undefined, rows.length);
  assertEquals(payloadsOf(all).join(), rows.join());
  assertEquals(
    new Set(all.map(({ id }) => `${id!.idempotencyKey}`)).size,
    rows.length,
  );
  for (const at of [0, 8_500]) {
    const rest = await readAfter(reader, all[at], 2);
    assertEquals(
      rest.map(({ id, payload, metadata }) => [id, payload, metadata]),
      all.slice(at + 1, at + 3).map((
        { id, payload, metadata },
      ) => [id, payload, metadata]),
    );
  }
}
