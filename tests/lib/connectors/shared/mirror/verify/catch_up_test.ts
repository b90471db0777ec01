import { assertEquals, assertRejects } from "@std/assert";
import { catchUp } from "../../../../../../lib/connectors/shared/mirror/verify/catch_up.ts";

/** Each inspector has a backlog with these steps, and then none. */
async function waits(...steps: string[][]): Promise<string[]> {
  const inspectors = steps.map((left, n) => ({
    mark: () => Promise.resolve(""),
    backlog: () => {
      const progress = left.shift();
      return Promise.resolve(
        progress ? { waitsFor: `stage ${n}`, progress } : undefined,
      );
    },
  }));
  const { signal } = new AbortController();
  // The mirror works all the time, which does not help these backlogs.
  const workDone = () => Promise.resolve(crypto.randomUUID());
  const backlogs = {
    pipelineId: "shop",
    inspectors,
    workDone,
    signal,
    stallMs: 1,
  };
  return await Array.fromAsync(catchUp(backlogs, false), ({ text }) => text);
}

Deno.test("catchUp() waits while a backlog moves, and fails if it stands still", async () => {
  assertEquals(
    await waits([], ["a", "b"]),
    Array(2).fill("waiting for stage 1"),
  );
  await assertRejects(
    () => waits(["a", "a"]),
    Error,
    "without progress for stage 0",
  );
});

Deno.test("catchUp() waits for acks until the mirror stops working at its batch", async () => {
  const work = ["a", "b", "c", "c"];
  const backlog = { waitsFor: "acks", progress: "", needsAcks: true } as const;
  const waiting = catchUp({
    pipelineId: "shop",
    inspectors: [{
      mark: () => Promise.resolve(""),
      backlog: () => Promise.resolve(backlog),
    }],
    workDone: () => Promise.resolve(work.shift()!),
    signal: new AbortController().signal,
    stallMs: 1,
  }, false);
  await assertRejects(
    () => Array.fromAsync(waiting),
    Error,
    "without progress",
  );
  assertEquals(work, []);
});
