import { assertEquals } from "@std/assert";
import { MovingSource } from "../../../fixtures/services/moving_source.ts";

Deno.test("Flow loses no refused record of a source that moves between restarting routers", async () => {
  for (let seed = 1; seed <= 40; seed++) {
    const source = new MovingSource(seed);
    for (let step = 0; step < 80 && !source.problem; step++) {
      await source.step();
    }
    await source.finish();
    assertEquals(source.problem, undefined, `SEED ${seed}`);
  }
});
