import { Buffer } from "node:buffer";
import { assertEquals } from "@std/assert";
import { decompressingInTurn } from "../../../../../lib/core/net/runtime/compressed_calls.ts";

Deno.test("a server decompresses one message at a time, counts its size, and skips the calls that have ended", async () => {
  const gate = decompressingInTurn();
  const steps: string[] = [];
  const receive = (name: string, encoding: string, destroyed = false) => {
    const call = {
      stream: {
        destroyed,
        countMessage: (bytes: number) => steps.push(`${name} holds ${bytes}`),
      },
      async decompressMessage(_frame: Buffer, _encoding: string) {
        steps.push(`${name} begins`);
        await Promise.resolve();
        if (name === "broken") throw new Error("no gzip");
        return Buffer.alloc(100);
      },
    };
    gate(undefined as never, call as never);
    return call.decompressMessage(Buffer.alloc(1), encoding);
  };
  const results = await Promise.allSettled([
    receive("a", "gzip"),
    receive("gone", "gzip", true),
    receive("broken", "gzip"),
    receive("b", "zstd"),
    receive("plain", "identity"),
  ]);
  assertEquals(results.map(({ status }) => status === "fulfilled"), [
    true,
    false,
    false,
    true,
    true,
  ]);
  assertEquals(steps.filter((it) => !it.endsWith("holds 1")), [
    "plain begins",
    "a begins",
    "a holds 100",
    "broken begins",
    "b begins",
    "b holds 100",
  ]);
  // The last turn ends with the next loop.
  await new Promise((resolve) => setImmediate(resolve));
});
