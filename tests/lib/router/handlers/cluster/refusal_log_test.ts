import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import {
  RefusalLog,
  refusalsRememberedMax,
} from "../../../../../lib/router/handlers/cluster/refusal_log.ts";
import type { LogFields } from "../../../../../lib/base/log.ts";

function logged(): { refusals: RefusalLog; lines: LogFields[] } {
  const lines: LogFields[] = [];
  const refusals = new RefusalLog((_message, fields = {}) =>
    void lines.push(fields)
  );
  return { refusals, lines };
}

const removed = (at: number): ConveyorError =>
  new ConveyorError(Code.NotFound, `Cannot admit it: removed at ${at}`);

Deno.test("note() logs once per peer and reason, whatever numbers the reason contains", () => {
  const { refusals, lines } = logged();
  for (let at = 0; at < 100; at++) {
    for (const peer of ["node 1", "node 2"]) refusals.note(peer, removed(at));
  }
  refusals.note("node 1", new ConveyorError(Code.DataLoss, "Cannot"));
  assertEquals(lines, [
    { peer: "node 1", code: "NotFound", reason: removed(0).message },
    { peer: "node 2", code: "NotFound", reason: removed(0).message },
    { peer: "node 1", code: "DataLoss", reason: "Cannot" },
  ]);
});

Deno.test("note() logs again if a peer is refused after it was admitted", () => {
  const { refusals, lines } = logged();
  refusals.note("node 1", removed(1));
  refusals.forget("node 1");
  refusals.note("node 1", removed(2));
  assertEquals(lines.length, 2);
});

Deno.test("note() returns the error, and does not log the normal end of a stream", () => {
  const { refusals, lines } = logged();
  for (const code of [Code.Canceled, Code.Aborted, Code.Unavailable]) {
    const error = new ConveyorError(code, "Cannot go on");
    assertEquals(refusals.note("node 1", error), error);
  }
  const odd = new TypeError("a bug");
  assertEquals(refusals.note("node 1", odd), odd);
  assertEquals(lines, []);
});

Deno.test("RefusalLog forgets the oldest peer above its maximum", () => {
  const { refusals, lines } = logged();
  for (let peer = 0; peer <= refusalsRememberedMax; peer++) {
    refusals.note(`host ${peer}`, removed(1));
  }
  const before = lines.length;
  refusals.note(`host ${refusalsRememberedMax}`, removed(1));
  assertEquals(lines.length, before);
  refusals.note("host 0", removed(1));
  assertEquals(lines.length, before + 1);
});
