/** Tries at `apply` whether the sink may write. It leaves nothing, and shows no file to a reader. */
import { dirname, join, resolve } from "node:path";
import type { StageContext } from "../shared/contract/contract.ts";
import { realPath } from "../../base/real_path.ts";
import { grantedPath, isInside } from "../shared/files/granted_path.ts";
import { type FileSinkOptions, sinkFormat } from "./definition.ts";
import { diskError, ifFound } from "./disk.ts";

/** Throws FailedPrecondition if the system refuses. */
export function tryWrite(options: FileSinkOptions, stage: StageContext): void {
  const { folder, path } = options;
  try {
    const place = realPath(grantedPath(folder ?? path!, stage));
    // The sink replaces a Parquet file, and appends to any other.
    const isAppended = path !== undefined &&
      sinkFormat(options) !== "parquet" &&
      ifFound(() => Deno.statSync(place));
    if (isAppended) Deno.openSync(place, { append: true }).close();
    else tryFolder(folder === undefined ? dirname(place) : place, stage);
  } catch (error) {
    // The router may be granted the path, but not the folder above it.
    if (error instanceof Deno.errors.NotCapable) return;
    throw diskError(`write to "${folder ?? path}"`, error);
  }
}

/** An empty folder needs the same rights as a file. The sink would create the missing folders. */
function tryFolder(folder: string, { dirs }: StageContext): void {
  let at = resolve(folder);
  while (!ifFound(() => Deno.statSync(at)) && dirname(at) !== at) {
    at = dirname(at);
  }
  if (dirs && !dirs.some((granted) => isInside(granted, at))) return;
  const trial = join(at, `.conveyor-check-${crypto.randomUUID().slice(-12)}`);
  Deno.mkdirSync(trial);
  Deno.removeSync(trial);
}
