import { assertEquals } from "@std/assert";
import {
  createdColumns,
  fittedType,
  fittingText,
  folded,
} from "../../../../../lib/connectors/postgres/mirror/fitting.ts";

const all = {
  time_zone: "Europe/Berlin",
  unsigned_bigint: "bigint",
  tinyint1: "boolean",
  lower_case: true,
} as const;

Deno.test("fittingText() gives the text that targets have stored", () => {
  assertEquals(fittingText({ lower_case: false }), undefined);
  assertEquals(
    fittingText(all),
    "lower_case: true, tinyint1: boolean, unsigned_bigint: bigint, time_zone: Europe/Berlin",
  );
});

Deno.test("folded() gives the name that SQL without quotes finds", () => {
  assertEquals(folded("ÄrgerID", all), "Ärgerid");
  assertEquals(folded("ÄrgerID", {}), "ÄrgerID");
});

Deno.test("only an option changes a type", () => {
  const types = ["numeric(20,0)", "timestamp without time zone", "date"];
  assertEquals(types.map((it) => fittedType(it, {})), types);
  assertEquals(types.map((it) => fittedType(it, all)), [
    "bigint",
    "timestamp with time zone",
    "date",
  ]);
  const columns = [["a", "smallint"], ["b", "smallint"]] as const;
  const details = [{ id: "a" }, { id: "b", isFlag: true }];
  assertEquals(createdColumns(columns, { details }, {}), [...columns]);
  assertEquals(createdColumns(columns, { details }, all), [
    ["a", "smallint"],
    ["b", "boolean"],
  ]);
});
