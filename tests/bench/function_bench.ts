/**
 * Measures the same function as a hosted stage and in `serveTransform`. Each runs in its own process,
 * and gets one batch of 500 records at a time, as from one lane.
 */
import { type RecordFunction, serveTransform } from "@conveyor/grpc/connector";
import { print } from "../../lib/base/platform.ts";
import { ChannelPool } from "../../lib/core/net/channel_pool.ts";
import { rawMethod } from "../../proto/service.ts";
import {
  hosted,
  noLimits,
  processBatch,
} from "../fixtures/drivers/function_calls.ts";
import { ServerProcess } from "../fixtures/process/server_process.ts";
import { compare, inTurn } from "./in_turn.ts";

const functions: Record<string, RecordFunction> = {
  "sets the type": (r) => ({ ...r, recordType: "paid" }),
  "reads json": (r) => r.json.total > 0 ? { ...r, recordType: "paid" } : null,
  "changes json": (r) => ({ ...r, json: { ...r.json, paid: true } }),
};
const encoder = new TextEncoder();
const records = Array.from({ length: 500 }, (_, id) => ({
  id: { sourceId: "shop", sequenceNumber: BigInt(id) },
  recordType: "order",
  key: encoder.encode(`customer-${id}`),
  payload: encoder.encode(
    JSON.stringify({
      id,
      total: id + 0.5,
      items: ["tea", "cup"],
      note: "x".repeat(140),
    }),
  ),
  metadata: { region: "eu" },
  ingestionTime: { seconds: 1_800_000_000n, nanos: 5_000_000 },
}));
const request = processBatch.request.encode({
  inputBatch: { records },
  acceptsNotTried: true,
});

async function recordsPerSecond(call: () => Promise<unknown>): Promise<number> {
  const calls = 100;
  const startMs = performance.now();
  for (let n = 0; n < calls; n++) await call();
  return calls * records.length * 1000 / (performance.now() - startMs);
}

async function measure(name: string): Promise<void> {
  await using stage = hosted(`export default ${functions[name]}`);
  await using service = new ServerProcess([name], {
    script: "tests/bench/function_bench.ts",
  });
  await using channels = new ChannelPool();
  const url = await service.url();
  const method = rawMethod(processBatch);
  const { one, other, ratio, noise } = compare(
    await inTurn(
      4,
      () => recordsPerSecond(() => stage.call(request.slice(), noLimits)),
      () =>
        recordsPerSecond(() =>
          channels.call(url, method, request.slice(), noLimits)
        ),
    ),
    (rate) => rate,
  );
  print(
    "stdout",
    `${name}: hosted ${one.toFixed(0)}/s, served ${other.toFixed(0)}/s, ` +
      `ratio ${ratio.toFixed(2)}, noise ${noise.toFixed(2)}\n`,
  );
}

if (import.meta.main) {
  const [served] = Deno.args;
  if (served) {
    const { address } = await serveTransform(functions[served]!, {
      address: "127.0.0.1:0",
    });
    print("stderr", `grpc=${address}\n`);
  } else for (const name in functions) await measure(name);
}
