/** `trigger`: starts a run of the sources that have a schedule. */
import type { Call } from "../../command.ts";
import { found } from "../pipelines/pipelines.ts";

export async function trigger(
  { session, words, flags, say }: Call,
): Promise<void> {
  const id = words[0]!;
  await using admin = await session.admin();
  const stageIds = await found(id, admin.trigger(id, flags.text("stage")));
  for (const stageId of stageIds) say(`run of ${id}/${stageId} requested`);
}
