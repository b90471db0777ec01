import { assertEquals } from "@std/assert";
import { boundsWithin } from "../../../../../lib/base/memory_bounds.ts";
import { isOversized } from "../../../../../lib/core/flow/admission/large_batches.ts";
import { resolveFlowOptions } from "../../../../../lib/core/flow/flow_options.ts";
import { readerSuffix } from "../../../../../lib/core/topology/buffer_stages.ts";
import { RecordView } from "../../../../../proto/record_view.ts";
import { order } from "../../../../fixtures/flow/world_source.ts";
import { recordBatchMessage } from "../../../../fixtures/wire/record_messages.ts";

const mib = 2 ** 20;

Deno.test("isOversized() judges each record under a memory limit, except those of a buffer and under a given total", () => {
  const isRefused = (mibs: number[], options = {}, sourceId = "orders") => {
    const { bounds } = resolveFlowOptions(options, boundsWithin(256 * mib));
    const records = mibs.map((size, n) =>
      order(n, { sourceId, payload: new Uint8Array(size * mib) })
    );
    const bytes = recordBatchMessage.encode({ records });
    return isOversized(
      bounds,
      new RecordView().reset(bytes).addBatch(),
      bytes.length,
    );
  };
  assertEquals([[7], [7, 7], [9], [1, 9]].map((it) => isRefused(it)), [
    false,
    false,
    true,
    true,
  ]);
  assertEquals(isRefused([9], { bufferBytesMax: 24 * mib }), false);
  assertEquals(isRefused([9], {}, `shop${readerSuffix}`), false);
});
