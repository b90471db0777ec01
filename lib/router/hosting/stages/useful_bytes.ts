// Pure: no I/O, no clock, no randomness.
/** Finds how many bytes in flight keep the stages of a pipeline busy. More bytes would only take memory. */
import { batchBytes, creditWindowRecords } from "../../../core/limits.ts";
import type { CompiledPipeline } from "../../../core/topology/types.ts";

/**
 * Each lane needs two batches: one in its call and one in its queue. Infinity if a stage collects records
 * or is a service, because the time for which it keeps records is not known.
 *
 * The inputs and the outputs of a function are both in memory. So if the pipeline has a function, a lane with
 * large batches counts only one.
 */
export function usefulBytes({ stages }: CompiledPipeline): number {
  const hasFunction = stages.some(({ selector }) =>
    selector.hosted?.kind === "function"
  );
  let bytes = 0;
  for (const { kind, selector, batch, parallelism } of stages) {
    if (kind === "source") continue;
    if (!selector.hosted || batch.lingerMs > 0) return Infinity;
    const batches = hasFunction && batch.bytesMax > 2 * batchBytes ? 1 : 2;
    bytes += batches * parallelism * batch.bytesMax;
  }
  return bytes;
}

/** Two of the largest batches, if the usual window is smaller. Otherwise zero. */
export function usefulRecords({ stages }: CompiledPipeline): number {
  const sizes = stages.map(({ batch }) =>
    2 * batch.recordsDue > creditWindowRecords ? batch.recordsDue : 0
  );
  return 2 * Math.max(...sizes);
}
