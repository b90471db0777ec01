/** A `path` that names a folder stands for all files below it. */
import type { StageContext } from "../shared/contract/contract.ts";
import { grantedPath } from "../shared/files/granted_path.ts";
import { cursorStart } from "./file_cursor.ts";
import { filesBelow, type PathOptions } from "./path_pattern.ts";

/** The cursor counts too, because a folder can be away for a while. */
export function withFolderPath<Options extends PathOptions>(
  options: Options,
  stage: StageContext,
  cursor = "",
): Options {
  const { path } = options;
  const below = { ...options, path: filesBelow(path) };
  if (path.endsWith("/")) return below;
  try {
    return Deno.statSync(grantedPath(path, stage)).isDirectory
      ? below
      : options;
  } catch {
    return cursor.startsWith(cursorStart(below)) ? below : options;
  }
}
