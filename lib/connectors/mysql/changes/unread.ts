/** Counts the changes that a binlog has beyond a cursor. The lag also counts the transactions of other tables. */
import type { StageContext } from "../../shared/contract/contract.ts";
import type { Unread } from "../../shared/contract/input.ts";
import type { SourceOptions } from "../source_definition.ts";
import { ChangeStream } from "./change_stream.ts";

/** The time for which the binlog is read to count the changes that an edit skips. */
const mysqlUnreadMs = 2_500;

/** Undefined if the binlog has a gap, or is too long for the time. */
export async function unreadChanges(
  options: SourceOptions,
  stage: StageContext,
  cursor: string | undefined,
): Promise<Unread | undefined> {
  const signal = AbortSignal.timeout(mysqlUnreadMs);
  using stream = new ChangeStream(options, withoutWrites(stage), signal);
  try {
    const opened = await stream.open(cursor).next();
    if (!opened.done) return undefined;
    let amount = 0;
    while (!stream.hasPassed(opened.value)) {
      signal.throwIfAborted();
      for await (const event of stream.step()) {
        if (event.kind === "gap") return undefined;
        if (event.kind === "records") amount += event.batch.count;
      }
    }
    return { amount, unit: "changes" };
  } catch (error) {
    if (!signal.aborted) throw error;
  }
}

/** The source can run meanwhile, and a preview must change nothing. */
function withoutWrites(stage: StageContext): StageContext {
  const { pipelineId, stageId, nodeId, log } = stage;
  const memory = {
    load: async (name: string) => await stage.memory?.load(name),
    save: () => Promise.resolve(),
  };
  return { pipelineId, stageId, nodeId, log, memory, countValues() {} };
}
