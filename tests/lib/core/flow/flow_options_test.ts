import { assertEquals, assertThrows } from "@std/assert";
import { ConveyorError } from "../../../../lib/base/errors.ts";
import { boundsWithin } from "../../../../lib/base/memory_bounds.ts";
import { resolveFlowOptions } from "../../../../lib/core/flow/flow_options.ts";

Deno.test("resolveFlowOptions() lowers the default for one source to the limit for all", () => {
  const { bounds } = resolveFlowOptions({
    bufferRecordsMax: 10,
    bufferBytesMax: 1_000,
  });
  assertEquals(bounds, {
    recordsMax: 10,
    bytesMax: 1_000,
    recordBytesMax: 1_000,
    reserveRecords: 10,
    reserveBytes: 1_000,
    sourceRecordsMax: 10,
    sourceBytesMax: 1_000,
  });
});

Deno.test("resolveFlowOptions() refuses a limit for one source above the limit for all, and names both", () => {
  assertEquals(
    assertThrows(
      () => resolveFlowOptions({ sourceRecordsMax: 10, bufferRecordsMax: 1 }),
      ConveyorError,
    ).message,
    'Cannot accept "sourceRecordsMax": must be at most "bufferRecordsMax", which is 1, found 10',
  );
  assertEquals(
    assertThrows(
      () => resolveFlowOptions({ sourceBytesMax: 2 ** 40 }),
      ConveyorError,
    ).message,
    'Cannot accept "sourceBytesMax": must be at most "bufferBytesMax", which is 536870912, found 1099511627776',
  );
  resolveFlowOptions({ sourceRecordsMax: 10, bufferRecordsMax: 10 });
});

Deno.test("resolveFlowOptions() follows a memory limit, unless an option is given", () => {
  const mib = 2 ** 20;
  const within = (limitMib: number, options = {}) => {
    const { bounds, batchBytesMax } = resolveFlowOptions(
      options,
      boundsWithin(limitMib * mib),
    );
    const bytes = [bounds.bytesMax, bounds.sourceBytesMax, batchBytesMax];
    return [bounds.recordsMax, ...bytes.map((each) => each / mib)];
  };
  const unlimited = [1_000_000, 512, 128, Infinity];
  assertEquals(within(Infinity), unlimited);
  assertEquals(within(4_096), unlimited);
  assertEquals(within(512), [200_000, 64, 64, 8]);
  assertEquals(within(512, { bufferBytesMax: 512 * mib }), unlimited);
  assertEquals(within(512, { sourceBytesMax: 400 * mib })[2], 400);
  assertEquals(within(512, { sourceRecordsMax: 900_000 })[0], 1_000_000);
});
