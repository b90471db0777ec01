import { assertEquals } from "@std/assert";
import {
  Code,
  ConveyorError,
  UnansweredError,
} from "../../../../lib/base/errors.ts";
import type { SinkPort } from "../../../../lib/core/flow/ports.ts";
import { Replica } from "../../../../lib/core/replicas/replica.ts";
import { sinkService } from "../../../../proto/services.ts";

const { getCapacity } = sinkService.methods;
const limits = {
  records: 1,
  timeoutMs: undefined,
  signal: new AbortController().signal,
};
const notFound = new UnansweredError("proxy", Code.Unimplemented, "404");
const unimplemented = new ConveyorError(Code.Unimplemented, "no route");
const unavailable = new UnansweredError("proxy", Code.Unavailable, "503");

/** A sink whose proxy answers the first calls with these errors. Undefined lets a call pass. */
function behindProxy(answers: readonly (Error | undefined)[]): Replica {
  const left = [...answers];
  return new Replica({
    id: "store",
    role: "sink",
    incarnation: () => 1,
    call: ({ path }) => {
      const error = left.shift();
      if (error) return Promise.reject(error);
      const stated = { exactlyOnce: true, availableCapacity: 7n };
      return Promise.resolve(
        path === getCapacity.path
          ? getCapacity.response.encode(stated)
          : new Uint8Array(0),
      );
    },
  });
}

/** Writes until a call passes. Returns true if the records of that call got their own keys. */
async function writesKeys(replica: Replica): Promise<boolean> {
  for (;;) {
    if (!replica.prepare()) {
      await new Promise<void>((wake) => replica.whenFree(wake));
    }
    const hasKeys = replica.exactlyOnce || replica.mayNeedKeys;
    try {
      await (replica.port as SinkPort).call(new Uint8Array(0), limits);
      return hasKeys;
    } catch {
      continue;
    }
  }
}

Deno.test("Replica asks for the limits again after a call that had no route", async () => {
  for (const error of [notFound, unimplemented]) {
    const replica = behindProxy([error, error]);
    await writesKeys(replica);
    assertEquals([replica.exactlyOnce, replica.recordsMax], [true, 7]);
  }
});

Deno.test("Replica keeps the keys if the route appears between a question and a write", async () => {
  for (
    const answers of [
      [notFound],
      [notFound, notFound, notFound],
      [unimplemented, unimplemented, unimplemented],
      [unimplemented, unimplemented, unavailable],
    ]
  ) {
    assertEquals(await writesKeys(behindProxy(answers)), true, `${answers}`);
  }
});

Deno.test("Replica needs no keys for a sink without GetCapacity", async () => {
  assertEquals(await writesKeys(behindProxy([unimplemented])), false);
});
