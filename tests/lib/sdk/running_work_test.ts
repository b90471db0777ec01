import { assertDiesYoung } from "../../fixtures/process/young_garbage.ts";

const kit = import.meta.resolve("../../../lib/sdk");

Deno.test("RunningWork leaves the results of finished work to a minor collection", async () => {
  await assertDiesYoung(`
    import { RunningWork } from "${kit}/running_work.ts";
    const running = new RunningWork();
    const repeat = (data) => running.during(data);`);
});
