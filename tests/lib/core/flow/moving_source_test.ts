import { assertEquals } from "@std/assert";
import { MovingSource } from "../../../fixtures/services/moving_source.ts";
import { testSeeds } from "../../../fixtures/test_seed.ts";

Deno.test("Flow loses no refused record of a source that moves between restarting routers", async () => {
  for (const seed of testSeeds(40)) {
    const source = new MovingSource(seed);
    for (let step = 0; step < 80 && !source.problem; step++) {
      await source.step();
    }
    await source.finish();
    assertEquals(source.problem, undefined, `SEED ${seed}`);
  }
});
