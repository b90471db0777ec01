import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "@conveyor/grpc";
import { Survey } from "../../../../lib/router/dashboard/survey.ts";

Deno.test("Survey names a router that does not answer, and spares a large cluster", async () => {
  let nowMs = 0;
  const pipelines = {
    size: 1,
    get: () => undefined,
    withRenames: new Set<string>(),
  };
  const sidecars = { size: 0 };
  const survey = new Survey({
    state: { pipelines, sidecars },
    clock: { nowMs: () => nowMs, monotonicMs: () => nowMs },
    processes: () => [{
      name: "router 2",
      activity: () =>
        Promise.reject(new ConveyorError(Code.Unavailable, "away")),
    }],
  });
  const dueAfter = async (ms: number) => {
    await survey.run();
    nowMs += ms;
    return { watched: survey.isDue(true), alone: survey.isDue(false) };
  };
  assertEquals(await dueAfter(2_000), { watched: true, alone: false });
  assertEquals(await dueAfter(10_000), { watched: true, alone: true });
  sidecars.size = 1_000;
  assertEquals([survey.isDue(true), survey.isDue(false)], [true, false]);
  sidecars.size = 0;
  pipelines.size = 100_000;
  assertEquals(await dueAfter(10_000), { watched: false, alone: false });
  assertEquals(await dueAfter(30_000), { watched: true, alone: false });
  assertEquals(survey.warnings, [
    "The figures leave out router 2: away",
  ]);
});
