/** Deletes the cursors that a deleted pipeline has left. */
import { quote } from "../../../base/errors.ts";
import { commitOffsets } from "../../../core/cluster/consensus/offset_changes.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { cursorIn, cursorKey } from "../../../sdk/cursors/cursor_store.ts";
import { cursorPartitions } from "../../hosting/stages/start_cursors.ts";
import { routersState } from "./routers_state.ts";

/** Deletions that wait for the cluster at the same time. Those of further partitions follow. */
const deletionsAtOnce = 256;

/** Deletes all that routers keep for the source `PIPELINE/STAGE`. False if that is nothing. A call that fails halfway can be repeated. */
export async function deleteCursors(
  replicated: ReplicatedState,
  source: string,
  signal: AbortSignal,
): Promise<boolean> {
  const { state } = replicated;
  const keys = state.checkpoints.under(source)
    .map(({ serviceId }) => serviceId)
    .filter((key) => routersState(state, key)?.source === source);
  if (keys.length === 0) return false;
  await passReservedNumbers(replicated, source);
  const remove = (serviceId: string): Promise<unknown> =>
    replicated.change(
      `delete the cursor of source ${quote(source)}`,
      { deleteCheckpoint: { serviceId } },
      signal,
    );
  // The name of the source goes last, so a repeated command still finds it.
  const others = keys.filter((key) => key !== source);
  while (others.length > 0) {
    await Promise.all(others.splice(0, deletionsAtOnce).map(remove));
  }
  if (keys.includes(source)) await remove(source);
  return true;
}

/** A read without a cursor numbers its records from the offset on. A sink would drop a record whose number it knows. */
async function passReservedNumbers(
  replicated: ReplicatedState,
  sourceId: string,
): Promise<void> {
  const { state } = replicated;
  const commits = cursorPartitions(state, sourceId).flatMap((partition) => {
    const saved = cursorIn(
      state.checkpoints.get(cursorKey(sourceId, partition)),
    );
    return saved ? [{ sourceId, partition, offset: saved.reserved - 1n }] : [];
  });
  if (commits.length > 0) await commitOffsets(replicated, commits);
}
