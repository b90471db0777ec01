import { assertEquals } from "@std/assert";
import {
  type NumberedBlock,
  readParts,
  writeParts,
} from "../../../../../lib/core/records/blocks/block_wire.ts";
import {
  typedColumns,
  type TypedShape,
} from "../../../../../lib/connectors/shared/column_types/block_types.ts";
import { decimalType } from "../../../../../lib/connectors/shared/column_types/data_type.ts";
import { blockOf, orderRows } from "../../../../fixtures/data/blocks.ts";

Deno.test("the types of a block's columns arrive in another thread", () => {
  const shape: TypedShape = {
    columns: [{ name: "amount", form: "number", type: decimalType(12, 2) }],
    keyStart: "",
  };
  const sent = { ...orderRows(0, 1), block: blockOf(["1.50"], shape) };
  const [part] = readParts(writeParts([sent]));
  assertEquals(
    typedColumns((part as NumberedBlock).block.shape),
    shape.columns,
  );
});
