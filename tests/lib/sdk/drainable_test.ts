import { assertEquals } from "@std/assert";
import { Code } from "../../../lib/base/errors.ts";
import { pause } from "../../../lib/base/pause.ts";
import { trimHeap } from "../../../lib/cli/process/heap_trim.ts";
import { drainable } from "../../../lib/sdk/drainable.ts";
import { Loopback } from "../../../lib/core/net/rpc/loopback.ts";
import type { SourceServiceMethods } from "../../../proto/messages/source.ts";
import { type Service, serviceOf } from "../../../proto/service.ts";
import { rejection } from "../../fixtures/assertions/rejection.ts";
import {
  identityHandlers,
  recordOf,
  transformService,
} from "../../fixtures/services/transform_server.ts";

const source: Service<SourceServiceMethods> = serviceOf(
  "conveyor.source.SourceService",
);

Deno.test("drainable() ends a waiting answer stream, and lets its handler clean up", async () => {
  const draining = new AbortController();
  const waiting = Promise.withResolvers<void>();
  const cleaned = Promise.withResolvers<void>();
  const handlers = drainable(source, {
    async *pullRecords(_request, { signal }) {
      try {
        yield { batchId: "b" };
        await new Promise<void>((resolve) => {
          signal.addEventListener("abort", () => resolve());
          waiting.resolve();
        });
      } finally {
        cleaned.resolve();
      }
    },
  }, draining.signal);
  const batches = new Loopback().add(source, handlers).stream(
    source.methods.pullRecords,
    ReadableStream.from([{ sourceId: "s" }]),
  );
  assertEquals((await batches.next()).value?.batchId, "b");
  const next = rejection(batches.next(), Code.Unavailable);
  await waiting.promise;
  draining.abort();
  await next;
  await cleaned.promise;
});

Deno.test("drainable() starts no stream after the drain has begun", async () => {
  const handlers = drainable(
    transformService,
    identityHandlers(),
    AbortSignal.abort(),
  );
  const results = new Loopback().add(transformService, handlers).stream(
    transformService.methods.processStream,
    ReadableStream.from([{ record: recordOf(1n) }]),
  );
  await rejection(Array.fromAsync(results), Code.Unavailable);
});

Deno.test("drainable() lets unary calls finish", async () => {
  const handlers = drainable(
    transformService,
    identityHandlers(),
    AbortSignal.abort(),
  );
  const { message } = await new Loopback().add(transformService, handlers)
    .unary(transformService.methods.getCapabilities, {});
  assertEquals(message.transformId, "identity");
});

Deno.test("drainable() keeps no message that an open stream has passed on", async () => {
  const sent: WeakRef<object>[] = [];
  const handlers = drainable(source, {
    async *pullRecords() {
      while (true) {
        const batch = { batchId: `${sent.length}` };
        sent.push(new WeakRef(batch));
        yield await Promise.resolve(batch);
      }
    },
  }, new AbortController().signal);
  const batches = new Loopback().add(source, handlers).stream(
    source.methods.pullRecords,
    ReadableStream.from([{ sourceId: "s" }]),
  );
  for (let n = 0; n < 100; n++) {
    assertEquals((await batches.next()).value?.batchId, `${n}`);
  }
  // A WeakRef holds its target until the current turn ends.
  await pause(0);
  trimHeap();
  const kept = sent.slice(0, 90).filter((batch) => batch.deref());
  await batches.return?.();
  assertEquals(kept.length, 0);
});
