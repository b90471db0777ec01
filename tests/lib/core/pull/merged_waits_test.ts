import { assertEquals } from "@std/assert";
import { MergedWaits } from "../../../../lib/core/pull/merged_waits.ts";
import { batchCodec } from "../../../../proto/shared_codecs.ts";

/** A number is a wait, and a text is the id of a batch. */
async function* stream(...messages: (number | string)[]) {
  for (const each of messages) {
    yield batchCodec.encode(
      typeof each === "number" ? { awaitedAcks: each } : { batchId: each },
    );
  }
}

Deno.test("MergedWaits states a router's wait again after another router's records, until it ends", async () => {
  const waits = new MergedWaits();
  const backlog = waits.of(stream(2_000, 0, "backlog 2"));
  const trickle = waits.of(stream("trickle 1", "trickle 2"));
  const next = async (batches: AsyncGenerator<Uint8Array>) => {
    const { done, value } = await batches.next();
    if (done) return "end";
    const { awaitedAcks, batchId } = batchCodec.decode(value);
    return awaitedAcks ?? batchId;
  };
  assertEquals(await next(backlog), 2_000);
  assertEquals(await next(trickle), "trickle 1");
  assertEquals(await next(trickle), 2_000);
  assertEquals(await next(backlog), "backlog 2");
  assertEquals(await next(trickle), "trickle 2");
  assertEquals(await next(trickle), "end");
});
