import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code } from "../../../../lib/base/errors.ts";
import type { Move } from "../../../../lib/connector/move.ts";
import {
  cutover,
  type CutoverParts,
} from "../../../../lib/mirror/cutover/cutover.ts";
import type { CutoverRequest } from "../../../../proto/messages/router.ts";
import { rejection } from "../../../fixtures/assertions/rejection.ts";

/** Two databases with equal schemas and rows. */
class Databases {
  orders = "1 row";
  readonly writers: string[] = [];
  /** The steps that have ended the mirror. */
  readonly ended: string[] = [];

  /** The application calls `meanwhile` when the rows are verified. */
  async switch(meanwhile: () => unknown): Promise<void> {
    const request = { pipelineId: "shop" } as CutoverRequest;
    for await (const { activity } of cutover(this.#parts(), request)) {
      if (activity === "verified") meanwhile();
    }
  }

  #parts(): CutoverParts {
    const nothing = () => Promise.resolve(undefined);
    const none = () => Promise.resolve([]);
    const end = (step: string) => Promise.resolve(this.ended.push(step));
    const move: Partial<Move> = {
      lock: nothing,
      sealed: nothing,
      survey: nothing,
      rehearse: none,
      unvalidated: none,
      compare: () =>
        Promise.resolve({
          differences: [],
          obstacles: [],
          omissions: [],
          copies: [],
          views: [],
          warnings: [],
        }),
      activity: () =>
        Promise.resolve({ counts: {}, writers: this.writers, users: [] }),
      snapshot: () => Promise.resolve({ "table orders": this.orders }),
      seal: () => end("seal"),
      finish: () => end("finish").then(nothing),
    };
    return {
      move: move as Move,
      signal: new AbortController().signal,
      isEnabled: true,
      quietMs: 0,
      catchUp: () => ReadableStream.from([]),
      waits: none,
      tables: none,
      verify: () => ReadableStream.from([{ activity: "verified" }]),
      setEnabled: () => end("disable").then(nothing),
      release: () => end("release").then(none),
    };
  }
}

Deno.test("cutover() seals the target before it releases the source", async () => {
  const databases = new Databases();
  await databases.switch(() => {});
  assertEquals(databases.ended, ["seal", "disable", "release", "finish"]);
});

Deno.test("cutover() keeps the mirror if the source is written after the rows were verified", async () => {
  const writes: Record<string, (databases: Databases) => unknown> = {
    "table orders": (databases) => databases.orders = "2 rows",
    "a transaction": ({ writers }) => writers.push("a transaction"),
  };
  for (const [name, write] of Object.entries(writes)) {
    const databases = new Databases();
    const { message } = await rejection(
      databases.switch(() => write(databases)),
      Code.Unavailable,
    );
    assertStringIncludes(message, `still written: ${name}`);
    assertEquals(databases.ended, []);
  }
});
