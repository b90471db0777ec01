import { assert, assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  drained,
  type PendingAt,
  pendingMessages,
  type PendingSearch,
  pendingTotal,
} from "../../../../../lib/router/handlers/admin/pipeline_drain.ts";

const empty = { place: "router 1", records: 0, takesRecords: false };
const never = () => false;

/** Returns these findings in turn, and then repeats the last one. */
function findings(...found: PendingAt[]): PendingSearch & { looks: number } {
  return {
    looks: 0,
    look(_timeoutMs, signal) {
      if (signal.aborted) return Promise.reject(signal.reason);
      return Promise.resolve([found[this.looks++] ?? found.at(-1)!]);
    },
    [Symbol.asyncDispose]: () => Promise.resolve(),
  };
}

Deno.test("drained() searches until no record is in flight and none can arrive", async () => {
  const search = findings(
    { ...empty, takesRecords: true },
    { ...empty, records: 3 },
    { ...empty, error: "connection refused", isSilent: true },
    empty,
  );
  const { signal } = new AbortController();
  assertEquals(await drained(search, { signal }, never), [empty]);
  assertEquals(search.looks, 4);
});

Deno.test("drained() does not wait for a router that refuses to answer, or for an enabled pipeline", async () => {
  const { signal } = new AbortController();
  const denied = { ...empty, error: "permission denied" };
  assertEquals(await drained(findings(denied), { signal }, never), [denied]);
  const busy = findings({ ...empty, records: 3 });
  await drained(busy, { signal }, () => true);
  assertEquals(busy.looks, 1);
});

Deno.test("drained() returns before the deadline of its caller, with what is still in flight", async () => {
  const { signal } = new AbortController();
  const caller = { signal, timeLeftMs: 100 };
  const busy = { ...empty, records: 3, takesRecords: true };
  assertEquals(await drained(findings(busy), caller, never), [busy]);
  const [unheard] = await drained(
    findings({ ...empty, takesRecords: true }),
    caller,
    never,
  );
  assert(unheard?.error?.includes("does not know yet"), unheard?.error);
});

Deno.test("drained() ends when its caller cancels", async () => {
  const leaving = new AbortController();
  const search = findings({ ...empty, records: 3 });
  const draining = drained(search, leaving, never);
  leaving.abort(new ConveyorError(Code.Canceled, "Cannot go on"));
  await draining.then(
    () => assert(false, "it did not end"),
    (error) => assert(leaving.signal.aborted, error),
  );
});

Deno.test("pendingMessages() omits places without records, and pendingTotal() sums up the others", () => {
  const found = [
    empty,
    { ...empty, records: 3 },
    { ...empty, place: "router 2", error: "connection refused" },
  ];
  assertEquals(pendingMessages(found), [
    { place: "router 1", records: 3n, error: "" },
    { place: "router 2", records: 0n, error: "connection refused" },
  ]);
  assertEquals(pendingTotal(found), 3);
});
