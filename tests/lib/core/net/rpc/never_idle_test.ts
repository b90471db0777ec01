import { assertEquals } from "@std/assert";
import { neverIdle } from "../../../../../lib/core/net/rpc/never_idle.ts";

Deno.test("neverIdle() fills a long step with empty messages, and ends the work with the stream", async () => {
  const step = Promise.withResolvers<void>();
  let hasEnded = false;
  const responses = neverIdle(
    (async function* () {
      try {
        await step.promise;
        yield { activity: "one" };
        yield { activity: "two" };
      } finally {
        hasEnded = true;
      }
    })(),
    1,
  );
  assertEquals((await responses.next()).value, {});
  assertEquals((await responses.next()).value, {});
  step.resolve();
  assertEquals((await responses.next()).value, { activity: "one" });
  await responses.return();
  assertEquals(hasEnded, true);
});
