import { assertEquals } from "@std/assert";
import {
  arePeriods,
  uniqueNames,
} from "../../../../../lib/connectors/shared/formats/header_names.ts";

Deno.test("uniqueNames() numbers empty and repeated names", () => {
  assertEquals(uniqueNames(["a", "", "a"]), ["a", "column_2", "a_3"]);
});

Deno.test("arePeriods() needs years or dates in one order", () => {
  const cases = [
    "2023 2024",
    "2024-02-01 2024-01-01",
    "2023 2025 2024",
    "2023 2023",
    "1 2",
  ];
  assertEquals(cases.map((each) => arePeriods(each.split(" "))), [
    true,
    true,
    false,
    false,
    false,
  ]);
});
