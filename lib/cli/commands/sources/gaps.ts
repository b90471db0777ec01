/** The commands for the gaps of sources: list and accept. */
import type { StageGaps } from "../../../../proto/messages/router.ts";
import { schema } from "../../../../proto/schema.ts";
import { type Form, writeForm } from "../../../../clients/forms/write_form.ts";
import type { Call } from "../../command.ts";
import { type Column, printable, rowsOf } from "../../output.ts";
import { existing, found } from "../pipelines/pipelines.ts";

const gapType = schema.lookupType("conveyor.router.Gap");

const columns: readonly Column[] = [
  ["PIPELINE", "pipeline_id"],
  ["STAGE", "stage_id"],
  ["PARTITION", "partition"],
  ["FOUND", "found_at"],
  ["WHAT IS MISSING", "what"],
];

export async function list(
  { session, words: [id], show, note }: Call,
): Promise<void> {
  await using admin = await session.admin();
  const pipelines = id === undefined
    ? await admin.describePipelines()
    : [await existing(admin, id)];
  const forms: Form[] = [];
  for (const { config, status } of pipelines) {
    for (const [stageId, gaps] of Object.entries(status.gaps)) {
      forms.push(...gaps.latest.map((gap) => ({
        pipeline_id: config.id,
        stage_id: stageId,
        ...writeForm(gapType, gap, true) as object,
      })));
      const older = olderOf(gaps);
      if (older > 0) {
        note(`Older gaps of ${config.id}/${stageId} are in the log: ${older}`);
      }
    }
  }
  show({ forms, table: () => rowsOf(columns, forms) });
}

export async function accept(
  { session, words, flags, say }: Call,
): Promise<void> {
  const id = words[0]!;
  const stageId = flags.text("stage");
  await using admin = await session.admin();
  const accepted = Object.entries(
    await found(id, admin.acceptGaps(id, stageId)),
  );
  for (const [stage, gaps] of accepted) {
    const older = olderOf(gaps);
    if (older > 0) say(`older gaps of ${id}/${stage} accepted: ${older}`);
    for (const { what } of gaps.latest) {
      say(printable(`gap of ${id}/${stage} accepted: ${what}`));
    }
  }
  if (accepted.length === 0) {
    say(`${stageId ? `${id}/${stageId}` : id} has no gap to accept`);
  }
}

function olderOf({ count, latest }: StageGaps): number {
  return Number(count) - latest.length;
}
