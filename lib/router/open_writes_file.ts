/** A file with the stages that have unwatched writes open. If it is there at a start, the last run has got no answers. */
import { rmSync, writeFileSync } from "node:fs";
import { log } from "../base/log.ts";
import { readFile } from "../core/cluster/store/replace_file.ts";
import { warnOfLateWrite } from "../core/pull/repairs.ts";

/** Warns of the stages of the last run. Resolves with the function that notes those of this one. */
export async function openWritesIn(
  dataDir: string,
): Promise<(stages: readonly string[]) => void> {
  const path = `${dataDir}/writing`;
  const note = (stages: readonly string[]): void => {
    try {
      if (stages.length > 0) writeFileSync(path, stages.join("\n"));
      else rmSync(path, { force: true });
    } catch (reason) {
      log.debug("Cannot note the open writes", { path, reason });
    }
  };
  const noted = await readFile(path).catch(() => undefined);
  for (const name of noted ? noted.split("\n") : []) {
    warnOfLateWrite(name, { reason: "the last run ended during a write" });
  }
  if (noted !== undefined) note([]);
  return note;
}
