/** The changelog's step for a run whose sink throws for longer than a blocked record may take. */
import { assertEquals } from "@std/assert";
import { runOnce } from "@conveyor/grpc";
import { blockedWaitMs } from "../../../lib/once/limits.ts";

Deno.test("with waitMs, runOnce waits a minute for a sink that throws", async () => {
  const stored: number[] = [];
  let endMs: number | undefined;
  const sink = ({ json }: { json: number }) => {
    endMs ??= performance.now() + blockedWaitMs + 2_000;
    if (performance.now() < endMs) throw new Error("the pool is closed");
    stored.push(json);
  };
  const { finished } = await runOnce({
    id: "load",
    stages: [
      { id: "in", source: [1, 2, 3] },
      { id: "out", sink, on_error: "block" },
    ],
    edges: ["in -> out"],
  }, { waitMs: 60_000, onWarning: () => {} });
  assertEquals([finished, stored], [true, [1, 2, 3]]);
});
