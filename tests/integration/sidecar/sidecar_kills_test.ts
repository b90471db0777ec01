import { runSidecarKills } from "./sidecar_kills.ts";

// deno task kills pods kills all three pods during 50,000 records.
Deno.test("after a pod was killed, its stages run elsewhere and every acked record is at a sink", async () => {
  const seed = Math.floor(performance.now() * 1_000) % 2 ** 31;
  const victims = [seed % 3];
  await runSidecarKills({ records: 4_000, victims, seed, patience: 4 });
});
