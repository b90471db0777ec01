/**
 * Goal: a peer that stops reading costs the other side no memory. Method: each side of a stream has 300 MB
 * to send, and its peer reads nothing. The sender must stop queueing messages and stay under 200 MB. Once
 * the stream is cancelled, its memory must return nearly to where it was.
 */
import { assertLess } from "@std/assert";
import { TransformClient } from "../../../clients/transform_client.ts";
import { Child } from "../../fixtures/process/child.ts";
import {
  recordOf,
  startTransform,
} from "../../fixtures/services/transform_server.ts";

const script = new URL("../../fixtures/net/stall_peer.ts", import.meta.url);
const rssMbMax = 200;
const messagesMax = 10;
/** Memory that stays after the first run: compiled functions, buffers of the runtime. */
const heldMbLeft = 8;
/** The same as RSS, which includes fragmentation. */
const rssMbLeft = 16;

interface Reading {
  readonly handedOver: number;
  readonly rssMb: number;
  /** Heap and buffers. */
  readonly heldMb: number;
}

/** Polls rarely, because answering grows the memory that is measured. */
async function read(
  child: Child,
  question: "after a collection" | "once it stands still",
): Promise<Reading> {
  return JSON.parse(await child.ask(question));
}

/** Waits until the memory of the child is nearly back to where it was. */
async function small(child: Child, before: Reading): Promise<void> {
  let now = before;
  for (let asked = 0; asked < 100; asked++) {
    now = await read(child, "after a collection");
    const back = now.heldMb <= before.heldMb + heldMbLeft &&
      now.rssMb <= before.rssMb + rssMbLeft;
    if (back) return;
  }
  throw new Error(`${JSON.stringify(now)} after ${JSON.stringify(before)}`);
}

Deno.test("a server stays small while a client does not read", async () => {
  await using child = new Child(script, "server");
  await using client = await TransformClient.connect(await child.line(), "t");
  const before = await read(child, "after a collection");
  for await (const _ of client.processStream([recordOf(1n), recordOf(2n)])) {
    const { handedOver, rssMb } = await read(child, "once it stands still");
    assertLess(handedOver, messagesMax);
    assertLess(rssMb, rssMbMax);
    break;
  }
  await small(child, before);
});

Deno.test("a client stays small while a server does not read", async () => {
  const left = Promise.withResolvers<void>();
  await using server = await startTransform({
    async *processStream(_, { signal }) {
      signal.addEventListener("abort", () => left.resolve());
      yield { ready: { bufferCapacity: 300n } };
      await left.promise;
    },
  });
  await using child = new Child(script, "client", server.url);
  await child.line();
  const before = await read(child, "after a collection");
  child.kill("SIGUSR1");
  const { handedOver, rssMb } = await read(child, "once it stands still");
  assertLess(handedOver, messagesMax);
  assertLess(rssMb, rssMbMax);
  child.kill("SIGUSR2");
  await left.promise;
  await small(child, before);
});
