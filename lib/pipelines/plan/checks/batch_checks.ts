/** A stage that sets one field of `batch` loses the sizes of its connector. Such a pipeline runs, and gets a warning. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { BatchPolicy } from "../../../../proto/messages/router.ts";
import { quote } from "../../../base/errors.ts";
import {
  isMirror,
  mirrorBatch,
} from "../../../connectors/shared/mirror/options.ts";
import {
  batchBytes,
  batchRecords,
  batchRecordsWaiting,
  smallBatchRecords,
} from "../../../core/limits.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

export function connectorBatch(
  { options, facts }: PlannedStage,
): MessageInit<BatchPolicy> | undefined {
  return facts.batch ?? (isMirror(options) ? mirrorBatch : undefined);
}

export function batchWarnings({ stages }: Plan): readonly string[] {
  return stages.flatMap((stage) => {
    const { batch } = stage.config;
    if (!batch || batch.maxRecords && batch.maxRecords <= smallBatchRecords) {
      return [];
    }
    const { maxRecords = 0, maxBytes = 0 } = connectorBatch(stage) ?? {};
    const lost = [
      ...!batch.maxRecords && maxRecords > batchRecordsWaiting
        ? [[
          `${batchRecords} to ${batchRecordsWaiting} records`,
          `max_records: ${maxRecords}`,
        ]]
        : [],
      ...!batch.maxBytes && maxBytes > batchBytes
        ? [[`${batchBytes} bytes`, `max_bytes: ${maxBytes}`]]
        : [],
    ];
    if (lost.length === 0) return [];
    return `Stage ${quote(stage.id)} sets "batch", so its batches shrink to ${
      lost.map(([size]) => size).join(" and ")
    }. To keep the size of its connector, add to "batch": ${
      lost.map(([, setting]) => setting).join(", ")
    }`;
  });
}
