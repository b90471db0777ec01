/** Lets a stage write the records of a watch once more. They reach no other stage. */
import { WireWriter } from "../../../../proto/wire_writer.ts";
import { SourceAccount } from "../acks/budget.ts";
import type { Fence } from "../acks/fence.ts";
import { Outcome } from "../acks/inbound_batch.ts";
import type { WatchedStage } from "../acks/watch.ts";
import type { FlowContext } from "../flow_context.ts";
import type { Pipelines } from "../pipelines/pipelines.ts";
import { StageEntry } from "./stage_entry.ts";

/** Resolves with false if the records must be tried again, as during an update of their pipeline. */
export function repair(
  context: FlowContext,
  pipelines: Pipelines,
  fence: Fence,
  { writer, kept }: WatchedStage,
): Promise<boolean> {
  const run = pipelines.get(writer.pipelineId);
  if (!run?.isOpen) return Promise.resolve(run === undefined);
  const stage = run.stages.find(({ settings }) =>
    settings.id === writer.stageId && settings.targetKey
  );
  if (stage === undefined) return Promise.resolve(true);
  const batch = new WireWriter();
  for (const { bytes } of kept.values()) batch.uint32(0x12).bytes(bytes);
  const bytes = batch.finish(), view = context.views.records.take();
  view.reset(bytes).addBatch(0, bytes.length);
  const { count } = view;
  stage.counters.repeated += count;
  fence.records += count;
  return new Promise((resolve) =>
    new StageEntry(context, { fence, repair: { stages: [] } }).enter({
      run,
      stage: stage.settings.index,
      view,
      bytes: bytes.length,
      account: new SourceAccount(""),
      lineage: Float64Array.from(kept.values(), ({ lineage }) => lineage),
      // The queue can have newer records of these keys, which the watch has not seen yet.
      isFirst: true,
      done: (batch) => {
        const isDone = batch?.outcomes.includes(Outcome.Rejected) === false;
        fence.recordsEnded(count);
        // These writes can be late too, and the next owner would not read their records.
        fence.whenStored(() => resolve(isDone));
      },
    })
  );
}
