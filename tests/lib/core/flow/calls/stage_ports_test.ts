import { assertEquals } from "@std/assert";
import { Code, ConveyorError } from "../../../../../lib/base/errors.ts";
import { portOf } from "../../../../../lib/core/flow/calls/stage_ports.ts";
import type { CallLimits } from "../../../../../lib/core/flow/ports.ts";
import { rejection } from "../../../../fixtures/assertions/rejection.ts";

const bytes = 100_000;
const limits: CallLimits = {
  timeoutMs: 1_000,
  records: 1,
  signal: new AbortController().signal,
};

for (const kind of ["transform", "lookup", "sink", "relay"] as const) {
  Deno.test(`portOf() a ${kind} frees a request after its answer`, async () => {
    const { promise, resolve } = Promise.withResolvers<Uint8Array>();
    const port = portOf(kind, { call: () => promise });
    const request = new Uint8Array(bytes);
    const answer = port.call(request, limits);
    assertEquals(request.length, bytes);
    resolve(new Uint8Array(bytes));
    assertEquals((await answer).length, bytes);
    assertEquals(request.length, 0);
  });

  Deno.test(`portOf() a ${kind} keeps the request of a failed call`, async () => {
    const port = portOf(kind, {
      call: () => Promise.reject(new ConveyorError(Code.Unavailable, "gone")),
    });
    const request = new Uint8Array(bytes);
    await rejection(
      Promise.resolve(port.call(request, limits)),
      Code.Unavailable,
    );
    assertEquals(request.length, bytes);
  });
}
