import { assertEquals } from "@std/assert";
import {
  idleStatus,
  sumOf,
} from "../../../../lib/router/handlers/stage_status.ts";

Deno.test("sumOf() adds the counts of two processes, and keeps the troubles of both", () => {
  const one = {
    ...idleStatus,
    recordsProcessed: 10n,
    avgLatencyMs: 4,
    trouble: "a is away",
  };
  const other = {
    ...idleStatus,
    recordsProcessed: 30n,
    recordsFiltered: 3n,
    avgLatencyMs: 8,
    trouble: "b is away",
  };
  assertEquals(sumOf(one, other), {
    ...idleStatus,
    recordsProcessed: 40n,
    recordsFiltered: 3n,
    avgLatencyMs: 7,
    trouble: "a is away; b is away",
  });
  assertEquals([sumOf(one, undefined), sumOf(undefined, one)], [one, one]);
});

Deno.test("sumOf() keeps a count that only one process reports", () => {
  const one = { ...idleStatus, recordsSkipped: 2n };
  const sums = [
    sumOf(one, idleStatus),
    sumOf(idleStatus, one),
    sumOf(one, one),
  ];
  assertEquals(sums.map((it) => it?.recordsSkipped), [2n, 2n, 4n]);
});
