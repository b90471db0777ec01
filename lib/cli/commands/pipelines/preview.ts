/** Says what a change would do to data. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type { PreviewEditRequest } from "../../../../proto/messages/history.ts";
import type { PipelineConfig } from "../../../../proto/messages/router.ts";
import { keyRefusals } from "../../../pipelines/apply/key_preview.ts";
import type { FilePipeline } from "../../../pipelines/files/pipeline_file.ts";
import { asConveyorError } from "../../../base/errors.ts";
import type { Call } from "../../command.ts";

/** Never rejects, because the commands also work with a router that cannot answer. Resolves with false then. */
export async function noteEffects(
  { session, note }: Call,
  changes: readonly MessageInit<PreviewEditRequest>[],
): Promise<boolean> {
  if (changes.length === 0) return true;
  try {
    await using history = await session.history();
    for (const change of changes) {
      const subject = change.config
        ? `pipeline "${change.config.id}"`
        : `if pipeline "${change.pipelineId}" is deleted`;
      for (const line of await history.effects(change, session.patient)) {
        note(`Warning: ${subject}: ${line}`);
      }
    }
    return true;
  } catch (error) {
    const { message } = asConveyorError(error);
    note(`The effects on data were not checked: ${message}`);
    return false;
  }
}

/** Names the stages that must state `own_keys`. Without `stored`, it judges the files as a new cluster does. */
export function noteKeyRefusals(
  { note }: Call,
  files: readonly FilePipeline[],
  stored?: readonly PipelineConfig[],
  prunedIds: readonly string[] = [],
): void {
  const verdict = stored
    ? "The edit would be refused"
    : "A new cluster would refuse it";
  for (const [file, faults] of keyRefusals(files, stored ?? [], prunedIds)) {
    const subject = `pipeline "${file.config.id}"`;
    for (const { field, description } of faults) {
      note(`Warning: ${subject}: ${verdict}: ${field} ${description}`);
    }
  }
}
