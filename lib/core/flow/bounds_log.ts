/** Tells the operator which bounds follow from the memory limit. */
import { log } from "../../base/log.ts";
import { memoryBounds } from "../../base/memory_limit.ts";
import { bufferBytesMax } from "../limits.ts";
import { type FlowOptions, resolveFlowOptions } from "./flow_options.ts";

/** Says nothing if the limit leaves room for the default bounds. */
export function logBounds(options: FlowOptions): void {
  const { limitBytes, bufferBytes } = memoryBounds();
  if (bufferBytes >= bufferBytesMax) return;
  const { bounds } = resolveFlowOptions(options);
  log.info("Bounds follow the memory limit", {
    limitBytes,
    totalBytes: bounds.bytesMax,
    totalRecords: bounds.recordsMax,
    recordBytes: bounds.recordBytesMax,
    portBytes: bufferBytes,
  });
}
