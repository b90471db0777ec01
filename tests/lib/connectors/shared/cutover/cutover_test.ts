import { assertEquals, assertStringIncludes } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import type {
  Move,
  Seal,
  Snapshot,
} from "../../../../../lib/connectors/shared/cutover/move.ts";
import {
  cutover,
  type CutoverParts,
} from "../../../../../lib/connectors/shared/cutover/cutover.ts";
import type { CutoverRequest } from "../../../../../proto/messages/router.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";

/** Two databases with equal schemas and rows. */
class Databases {
  orders = "1 row";
  readonly writers: string[] = [];
  /** The steps that have ended the mirror. */
  readonly ended: string[] = [];
  isFrozen = false;
  seal: Seal | undefined;
  /** The step that fails. */
  failing = "";
  readonly #notes = new Map<string, string>();

  /** The application calls `meanwhile` when the rows are verified. If that gives "leave", the caller leaves. */
  async switch(
    meanwhile: () => unknown,
    flags: Partial<CutoverRequest> = {},
  ): Promise<void> {
    const request = { pipelineId: "shop", ...flags } as CutoverRequest;
    for await (const { activity } of cutover(this.#parts(), request)) {
      if (activity === "verifying the rows" && meanwhile() === "leave") return;
    }
  }

  #parts(): CutoverParts {
    const nothing = () => Promise.resolve(undefined);
    const none = () => Promise.resolve([]);
    const end = (step: string) =>
      step === this.failing
        ? Promise.reject(new ConveyorError(Code.Unavailable, step))
        : Promise.resolve(this.ended.push(step));
    const mirror = {
      catchUp: () => ReadableStream.from([]),
      waits: none,
      tables: none,
    };
    const move: Partial<Move> = {
      lock: nothing,
      sealed: () => Promise.resolve(this.seal),
      survey: nothing,
      rehearse: none,
      fitness: () => Promise.resolve({ roles: [], gifts: [], warnings: [] }),
      unvalidated: none,
      unanalyzed: none,
      analyze: none,
      guard: nothing,
      guarded: () => Promise.resolve({ changedRows: 0, tables: {} }),
      unguard: none,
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
      snapshot: (only) =>
        Promise.resolve<Snapshot>(only ? {} : { "table orders": this.orders }),
      ledger: () =>
        Promise.resolve({ position: this.orders, copies: {}, shapes: {} }),
      mark: () => Promise.resolve("now"),
      sizes: none,
      note: (name) => Promise.resolve(this.#notes.get(name)),
      keepNote: ({ name, text }) =>
        Promise.resolve(void this.#notes.set(name, text)),
      freezing: () =>
        Promise.resolve({
          isFrozen: this.isFrozen,
          undo: "OPEN",
          obstacles: [],
          warnings: [],
        }),
      setFrozen: (isFrozen) => Promise.resolve(void (this.isFrozen = isFrozen)),
      seal: () => end("seal"),
      finish: () => end("finish").then(nothing),
    };
    return {
      move: move as Move,
      signal: new AbortController().signal,
      isEnabled: true,
      quietMs: 0,
      ...mirror,
      mirror: mirror as unknown as CutoverParts["mirror"],
      pipeline: "1",
      guardNote: { isSet: () => Promise.resolve(false), set: nothing },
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

Deno.test("cutover() with a proof reads no rows, and notices a write by the mirror", async () => {
  const databases = new Databases(), verify = "before";
  await databases.switch(() => {}, { verify, prepare: true });
  const { message } = await rejection(
    databases.switch(() => databases.orders = "2 rows", { verify }),
    Code.Unavailable,
  );
  assertStringIncludes(message, "still written: the mirrored tables.");
  assertEquals(databases.ended, []);
});

Deno.test("cutover() opens a frozen source after a failure, unless the slot may be gone", async () => {
  const staysFrozen = { seal: false, disable: false, release: true };
  for (const [failing, isFrozen] of Object.entries(staysFrozen)) {
    const databases = Object.assign(new Databases(), { failing });
    await rejection(
      databases.switch(() => assertEquals(databases.isFrozen, true), {
        freeze: true,
      }),
      Code.Unavailable,
    );
    assertEquals(databases.isFrozen, isFrozen);
  }
});

Deno.test("cutover() that fails after a finished switch leaves the source as it was", async () => {
  for (const isFrozen of [false, true]) {
    const seal = { snapshot: { "table orders": "0 rows" }, isFinal: true };
    const databases = Object.assign(new Databases(), { seal, isFrozen });
    await rejection(
      databases.switch(() => {}, { freeze: true }),
      Code.FailedPrecondition,
    );
    assertEquals(databases.isFrozen, isFrozen);
  }
});

Deno.test("cutover() opens a frozen source if its caller leaves", async () => {
  const databases = new Databases();
  await databases.switch(() => "leave", { freeze: true });
  assertEquals([databases.isFrozen, databases.ended], [false, []]);
});
