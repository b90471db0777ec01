import { assertEquals } from "@std/assert";
import {
  NetRows,
  RowState,
} from "../../../../../../lib/connectors/shared/mirror/changes/net_rows.ts";
import { rowsOf } from "../../../../../fixtures/drivers/table_rows.ts";

const insert = (id: number) => ({ op: "insert", after: { id, doc: id } });
const partial = (id: number, old = id) => ({
  op: "update",
  before: { id: old },
  after: { id },
  unchanged: ["doc"],
});

function netOf(...changes: readonly object[]) {
  const { batch, reader, texts } = rowsOf(...changes);
  const net = new NetRows(batch.view, reader);
  const taken = changes.map((_, i) => net.add(reader.read(i) as "insert"));
  const rows = net.states.map((state, r) => {
    const [id, , doc] = texts(net.cells, r * net.width);
    return `${RowState[state]} ${id} ${doc}`;
  });
  return { taken, rows };
}

Deno.test("NetRows keeps the last state of each key, with the values that updates omit", () => {
  const { taken, rows } = netOf(
    insert(1),
    partial(1),
    partial(2, 1),
    partial(1),
    partial(3),
    partial(3),
    partial(4, 3),
  );
  assertEquals(rows, ["Deleted 1 null", "Whole 2 1", "Partial 3 undefined"]);
  assertEquals(taken.indexOf(false), 6);
});

Deno.test("NetRows finds each key again while it grows", () => {
  const ids = Array.from({ length: 1_000 }, (_, id) => id);
  const { rows } = netOf(...ids.map(insert), ...ids.map((id) => partial(id)));
  assertEquals(rows, ids.map((id) => `Whole ${id} ${id}`));
});
