/** Lets a driver ask whether routers of an earlier version run its stage too. */
import type { StageContext } from "../contract.ts";

/** The name under which a stage's memory gives the lowest command level of the cluster's routers. */
export const levelName = "level";

/** The same for the highest level that all routers are known to have, also the silent ones. */
export const openLevelName = "open level";

/** For a step that cannot be taken back. */
export async function isLevelOpen(
  level: number,
  { memory }: Pick<StageContext, "memory">,
): Promise<boolean> {
  return !(Number(await memory?.load(openLevelName)) < level);
}

export async function hasRouterBelow(
  level: number,
  { memory }: StageContext,
): Promise<boolean> {
  return Number(await memory?.load(levelName)) < level;
}
