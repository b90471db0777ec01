import { assertEquals } from "@std/assert";
import { skippedIn } from "./collector.ts";
import type { Figures } from "./rig.ts";
import { shapes } from "./shapes.ts";
import { tableOf } from "./tables.ts";

function figures(cpuUs: number): Figures {
  return { records: 1, perSecond: 1e6 / cpuUs, cpuUs, peakMib: 108 };
}

Deno.test("a table of shapes has medians, and compares within each round", () => {
  const rounds = [
    { router: figures(2), collector: figures(4) },
    { router: figures(9), collector: figures(18) },
    { router: figures(3), collector: figures(1) },
  ];
  const latency = {
    router: { p50Ms: 2, p999Ms: 12 },
    collector: { p50Ms: 4, p999Ms: 8 },
  };
  const result = { text: "a → b", rounds, latency };
  assertEquals(
    tableOf([
      { ...result, name: "tls", skipped: ["tokens"] },
    ]),
    `
| shape | pipeline | records a second | CPU µs a record |     peak MiB | p50 ms at 200 pushes/s |      p99.9 ms | Collector skips |
| ----- | -------- | ---------------: | --------------: | -----------: | ---------------------: | ------------: | --------------- |
| \`tls\` | a → b    | 333,000 (2.00 ×) |   3.00 (0.50 ×) | 108 (1.00 ×) |          2.00 (0.50 ×) | 12.0 (1.50 ×) | tokens          |
`,
  );
});

Deno.test("a shape names the work that the Collector skips", () => {
  assertEquals(skippedIn(shapes.mixed!), ["merge", "tokens"]);
  assertEquals(skippedIn(shapes.cached!), ["lookup"]);
  assertEquals(skippedIn(shapes.json!), []);
});
