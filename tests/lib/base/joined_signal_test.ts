import { getEventListeners } from "node:events";
import { assertEquals } from "@std/assert";
import { JoinedSignal } from "../../../lib/base/joined_signal.ts";

Deno.test("JoinedSignal aborts with the first reason, unless it is closed", () => {
  const first = new AbortController();
  const second = new AbortController();
  const join = () => new JoinedSignal(second.signal, undefined, first.signal);
  const joins = [join(), join(), join()];
  joins[1]!.close();
  joins[1]!.close();
  first.abort("first");
  joins.push(join());
  second.abort("second");
  assertEquals(joins.map(({ signal }) => signal.reason), [
    "first",
    undefined,
    "first",
    "first",
  ]);
});

Deno.test("JoinedSignal shares one listener, and the last join removes it", () => {
  const { signal } = new AbortController();
  const closed = new JoinedSignal(signal);
  const aborted = new JoinedSignal(signal);
  assertEquals(getEventListeners(signal, "abort").length, 1);
  closed.close();
  aborted.abort();
  assertEquals(getEventListeners(signal, "abort").length, 0);
});
