import { assertEquals } from "@std/assert";
import {
  asConveyorError,
  Code,
  ConveyorError,
} from "../../../../../lib/base/errors.ts";
import type { ReadEvent } from "../../../../../lib/connectors/shared/contract/contract.ts";
import { rereadEvents } from "../../../../../lib/router/hosting/worker/reread_events.ts";

/** Rereads from cursor 0 to cursor 2. The reader passes cursor 1, and then gives `next`. */
async function outcome(next?: ReadEvent | Error): Promise<string | Code> {
  async function* read(): AsyncGenerator<ReadEvent> {
    yield { kind: "progress", cursor: "1" };
    if (next instanceof Error) throw next;
    if (next) yield next;
  }
  const { signal } = new AbortController();
  const start = { partition: 0, cursor: "0", signal };
  return await Array.fromAsync(rereadEvents({ read }, start, "2"))
    .then(
      (events) => events.at(-1)!.kind,
      (error) => asConveyorError(error).code,
    );
}

Deno.test("a reread is complete at the stored cursor or the end of the source, but not when its reader stops", async () => {
  assertEquals(await outcome({ kind: "progress", cursor: "2" }), "end");
  assertEquals(await outcome({ kind: "end" }), "end");
  assertEquals(await outcome(), "progress");
});

Deno.test("a reread gives up only at an error that lasts", async () => {
  for (const code of [Code.Unavailable, Code.DeadlineExceeded]) {
    assertEquals(await outcome(new ConveyorError(code, "later")), code);
  }
  assertEquals(await outcome(new Error("no such file")), Code.DataLoss);
  const gap = { kind: "gap", id: "a", what: "Gone" } as const;
  assertEquals(await outcome(gap), Code.DataLoss);
});
