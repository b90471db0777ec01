import { assertEquals } from "@std/assert";
import { reportOf } from "./report.ts";

Deno.test("reportOf() gives a slope to a leak, and none to a cache that fills early", () => {
  const samples = Array.from({ length: 120 }, (_, minute) => ({
    minute,
    process: "router",
    values: { leak: minute / 5, cache: Math.min(minute, 50) },
  }));
  assertEquals(reportOf(samples).replace(/ +/g, " ").split("\n"), [
    "quarter 1 2 3 4 peak per hour",
    "router cache 15.0 45.0 50.0 50.0 50.0 0.0",
    "router leak 3.0 9.0 15.0 21.0 23.8 12.0",
  ]);
});
