/** Lets a source count on from the position of its target. `TargetLead` finds that position. */
import type { Recopy, StageMemory } from "../../contract/contract.ts";
import {
  commitIn,
  positionText,
} from "../../../../core/records/table_change.ts";
import { mirrorGapCommits } from "../limits.ts";
import { copyAll, type CopyProgress } from "./progress.ts";

export const floorWarning =
  "All tables are copied again, because a target is ahead of this source, as after a restore of the router";

const noteName = "floor";

/** The stored form. Later versions must read it. */
type Floor = NonNullable<Recopy["above"]>;

/** If a lower floor replaces a higher one, the next copy finds the higher one again. */
export function saveFloor(memory: StageMemory, floor: Floor): Promise<void> {
  return memory.save(noteName, JSON.stringify(floor));
}

/** The state that goes on above the floor. Undefined unless the floor is above `position`, which follows all that the source has sent. */
export async function liftedState<State extends CopyProgress>(
  memory: StageMemory | undefined,
  state: State,
  position: string,
): Promise<State | undefined> {
  const { origin, offset, lifted = 0 } = state;
  const floor: Floor | null = JSON.parse(
    await memory?.load(noteName) ?? "null",
  );
  if (floor?.origin !== origin || floor.position <= position) return undefined;
  const commit = commitIn(floor.position) + mirrorGapCommits;
  // If the router dies before it stores its cursor, the next read must go on above this one.
  await saveFloor(memory!, {
    origin,
    position: positionText(BigInt(commit), 0),
  });
  const lift = commit - commitIn(position);
  return copyAll({ ...state, offset: offset + lift, lifted: lifted + lift });
}
