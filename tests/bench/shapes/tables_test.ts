import { assertEquals } from "@std/assert";
import type { Figures } from "./rig.ts";
import { tablesOf } from "./tables.ts";

function figures(cpuUs: number): Figures {
  return { records: 1, perSecond: 1e6 / cpuUs, cpuUs, p50Ms: 26, peakMib: 108 };
}

Deno.test("a table of shapes has medians, and compares within each round", () => {
  const rounds = [
    { router: figures(2), collector: figures(4) },
    { router: figures(9), collector: figures(18) },
    { router: figures(3), collector: figures(1) },
  ];
  assertEquals(
    tablesOf([{ name: "plain", text: "a → b", rounds }]),
    `
README.md:

| pipeline | records a second | CPU µs a record | latency in ms, p50 |     peak MiB |
| -------- | ---------------: | --------------: | -----------------: | -----------: |
| a → b    | 333,000 (2.00 ×) |   3.00 (0.50 ×) |      26.0 (1.00 ×) | 108 (1.00 ×) |
`,
  );
});
