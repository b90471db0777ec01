import { assertEquals } from "@std/assert";
import type { DescribedTable } from "../../../../../lib/connectors/postgres/backfill/described_table.ts";
import { PartialUpdates } from "../../../../../lib/connectors/postgres/changes/partial_updates.ts";
import { writeAfter } from "../../../../../lib/connectors/postgres/changes/change_records.ts";
import {
  columnOf,
  notSent,
} from "../../../../../lib/connectors/postgres/wire/pgoutput.ts";
import { BatchBuilder } from "../../../../../lib/core/records/batch_builder.ts";
import { ByteWriter } from "../../../../../lib/core/records/byte_writer.ts";
import { RowReader } from "../../../../../lib/connectors/shared/mirror/changes/rows.ts";
import { batchOf } from "../../../../fixtures/drivers/batches.ts";
import { recordOf, textOf } from "../../../../fixtures/drivers/direct_stage.ts";

const names = ["id", "state", "body"];
const columns = names.map((name, n) =>
  columnOf(n, { name, type: 25, modifier: -1 })
);
const table: Partial<DescribedTable> = {
  columns,
  written: columns,
  key: columns.slice(0, 1),
  json: [],
};

function rowOf(...texts: string[]) {
  const out = new ByteWriter().byte(0);
  const cells = texts.map((text) => {
    const at = out.length;
    out.raw(Uint8Array.of(0, 0, 0, text.length)).text(text);
    return at;
  });
  return { view: out.view, cells };
}

/** An update has set the state "open", and the source then finds the row in this state. */
function payloadWith(state: string): string {
  const { view, cells } = rowOf("1", "open");
  const after = Int32Array.of(...cells, notSent);
  const batch = new BatchBuilder();
  writeAfter(
    batch.payload.text('{"op":"update","before":null,"after":'),
    view,
    columns,
    after,
  );
  const updates = new PartialUpdates();
  updates.add(batch, view, table as DescribedTable, after);
  return textOf(updates.payloadOf(updates.all[0]!, rowOf("1", state, "long")));
}

function writtenBody(payload: string): string | null | undefined {
  const reader = new RowReader(batchOf([recordOf(payload, 0)]), {
    columns: names.map((name) => [name, "text"]),
    key: ["id"],
  });
  reader.read(0);
  return reader.textAt(reader.after, 2);
}

Deno.test("a mirror writes the value of a later row only if a function has replaced it", () => {
  const later = payloadWith("closed");
  assertEquals(JSON.parse(later).after, {
    id: "1",
    state: "open",
    body: "long",
  });
  assertEquals(
    [payloadWith("open"), later, later.replace("long", "hidden")].map(
      writtenBody,
    ),
    ["long", undefined, "hidden"],
  );
});
