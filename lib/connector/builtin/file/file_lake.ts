/** The data set in the folders of a `file` source. */
import { join } from "node:path";
import type { StageContext } from "../../contract.ts";
import { grantedPath } from "../../files/granted_path.ts";
import { Lake, type Leftovers } from "../../files/lake.ts";
import type { FileSourceOptions } from "./definition.ts";
import { type Listing, slashed } from "./listing.ts";
import { baseFolder } from "./path_pattern.ts";

export function lakeOf(
  options: FileSourceOptions,
  { log }: StageContext,
): Lake {
  // The paths of a listing are joined in the same way.
  const base = join(baseFolder(options.path), "x").slice(0, -1);
  return new Lake(slashed(base), options, log);
}

/** The leftovers of a listing, with the tables that its base folder lies in. */
export function leftoversOf(
  { leftovers }: Listing,
  lake: Lake,
  stage: StageContext,
): Leftovers {
  for (const folder of lake.logsAbove) {
    try {
      for (const { name } of Deno.readDirSync(grantedPath(folder, stage))) {
        leftovers.noteTable(`${folder}/${name}`);
        if (leftovers.tables.size > 0) break;
      }
    } catch {
      // Most data sets have no log, and the source need not be allowed to look there.
    }
  }
  return leftovers;
}
