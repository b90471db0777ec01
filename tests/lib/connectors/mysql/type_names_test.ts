import { assertEquals } from "@std/assert";
import {
  decimalName,
  typeNames,
} from "../../../../lib/connectors/mysql/type_names.ts";

Deno.test("the largest integer and the largest decimals of MySQL keep all their digits", () => {
  assertEquals(
    [typeNames.ulong, decimalName(65, 30), decimalName(30, 30)],
    ["numeric(20,0)", "numeric(65,30)", "numeric(30,30)"],
  );
});
