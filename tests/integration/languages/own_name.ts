import { assertEquals } from "@std/assert";
import { ChannelPool } from "../../../lib/core/net/channel_pool.ts";
import {
  holderIn,
  serviceMetadata,
} from "../../../lib/core/net/service_header.ts";
import { rawMethod } from "../../../proto/service.ts";
import {
  sinkService,
  sourceService,
  transformService,
} from "../../../proto/services.ts";

/** Fails unless the transform at this port turns away the calls for another service, whatever its role. */
export async function assertTurnsAway(
  port: number,
  name: string,
): Promise<void> {
  await using pool = new ChannelPool();
  const url = `http://127.0.0.1:${port}`;
  const request = new Uint8Array(0);
  const limits = { signal: new AbortController().signal, timeoutMs: 30_000 };
  const other = {
    metadata: serviceMetadata("other"),
    errorFor: (_: string, error: unknown) => error,
  };
  const { processBatch } = transformService.methods;
  const { writeBatch } = sinkService.methods;
  const { pullRecords } = sourceService.methods;
  const errors = await Promise.all([
    pool.call(url, rawMethod(processBatch), request, limits, other),
    pool.call(url, rawMethod(writeBatch), request, limits, other),
    pool.stream(url, rawMethod(pullRecords), request, limits.signal, other)
      .next(),
  ].map((call) => call.catch((error) => error)));
  assertEquals(errors.map((error) => holderIn(error)), [
    name,
    name,
    name,
  ]);
}
