import { assertEquals } from "@std/assert";
import process from "node:process";
import { atTurnEnd, systemScheduler } from "../../../lib/base/scheduler.ts";

Deno.test("soon() sends earlier messages before its work, and new ones in the same turn", async () => {
  const steps: string[] = [];
  const { promise, resolve } = Promise.withResolvers<void>();
  systemScheduler.soon(() => {
    steps.push("work");
    setImmediate(() => {
      steps.push("next turn");
      resolve();
    });
    // A stream handles a message some promises and ticks after it was written.
    Promise.resolve().then(() =>
      process.nextTick(() => atTurnEnd(() => steps.push("its message")))
    );
  });
  atTurnEnd(() => steps.push("earlier message"));
  await promise;
  assertEquals(steps, ["earlier message", "work", "its message", "next turn"]);
});

Deno.test("atTurnEnd() runs work once", async () => {
  let runs = 0;
  atTurnEnd(() => runs++);
  for (let turn = 0; turn < 3; turn++) {
    await new Promise<void>((resolve) => systemScheduler.soon(resolve));
  }
  assertEquals(runs, 1);
});

Deno.test("atTurnEnd() runs work during and after a test with fake timers", async () => {
  const steps: string[] = [];
  const { setImmediate } = globalThis;
  Object.assign(globalThis, { setImmediate: () => {} });
  try {
    atTurnEnd(() => steps.push("during"));
  } finally {
    Object.assign(globalThis, { setImmediate });
  }
  atTurnEnd(() => steps.push("after"));
  await new Promise((resolve) => setImmediate(resolve));
  assertEquals(steps, ["during", "after"]);
});

Deno.test("after() gives no shared timer to a fake", () => {
  let faked = 0;
  const { setTimeout } = globalThis;
  Object.assign(globalThis, { setTimeout: () => faked++ });
  try {
    systemScheduler.after(60_000, () => {})();
  } finally {
    Object.assign(globalThis, { setTimeout });
  }
  assertEquals(faked, 0);
});
