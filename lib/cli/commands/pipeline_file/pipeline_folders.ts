/** Reads the pipelines of files and folders, for `apply` and `serve`. */
import { readdirSync, realpathSync, statSync } from "node:fs";
import { join } from "node:path";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { systemReasonOf } from "../../../base/platform.ts";
import { requirePermissions } from "../../../pipelines/files/require_permissions.ts";
import {
  type FilePipeline,
  loadPipelines,
} from "../../../pipelines/files/pipeline_file.ts";
import type { RequireGrant } from "../../../pipelines/files/setting_references.ts";
import { renamesFirst } from "../../../pipelines/apply/rename_order.ts";

/** Hidden names include the copies that Kubernetes keeps beside the files of a ConfigMap. */
const otherNames = /^\.|^node_modules$|^conveyor\.ya?ml$/;
/** The end of the name of a file with cases for `test`. */
export const casesSuffix = /\.test(\.ya?ml)$/;

/** All pipelines at `paths`, in the order to apply them. One error lists the faults of all files. */
export async function pipelinesIn(
  paths: readonly string[],
  read: (path: string) => Promise<string>,
  requireGrant?: RequireGrant,
): Promise<FilePipeline[]> {
  const all: FilePipeline[] = [];
  const errors: ConveyorError[] = [];
  const fileOf = new Map<string, string>();
  for (const path of pipelineFilesIn(paths)) {
    const file = path === "-" ? "standard input" : path;
    try {
      const found = await loadPipelines(file, await read(path), requireGrant);
      if (found.length === 0) {
        throw invalidArgument(file, "must contain a pipeline", "none");
      }
      for (const pipeline of found) {
        const { id } = pipeline.config;
        if (fileOf.has(id)) throw twice(id, fileOf.get(id)!, file);
        fileOf.set(id, file);
        all.push(pipeline);
      }
    } catch (error) {
      if (!(error instanceof ConveyorError)) throw error;
      errors.push(error);
    }
  }
  if (errors.length === 0) return renamesFirst(all);
  const text = errors.map(({ message }) => message).join("\n");
  throw new ConveyorError(errors[0]!.code, text, { cause: errors[0] });
}

/** Replaces each folder by the YAML files in it and below it, in order of their names. */
export function pipelineFilesIn(paths: readonly string[]): string[] {
  return paths.flatMap((path) => {
    if (path === "-") return [path];
    requirePermissions({ read: [path] });
    try {
      if (!isFolder(path)) return [path];
      const files = pipelineFilesBelow(path);
      if (files.length > 0) return files;
    } catch (cause) {
      const text = `Cannot read "${path}": ${systemReasonOf(cause)}`;
      throw new ConveyorError(Code.InvalidArgument, text, { cause });
    }
    // With --prune, an empty checkout would remove every pipeline.
    throw invalidArgument(path, "must contain a .yaml or .yml file", "none");
  });
}

/** True for a folder without a file of pipelines. */
export function hasNoPipelines(path: string): boolean {
  return isFolder(path) && pipelineFilesBelow(path).length === 0;
}

function pipelineFilesBelow(folder: string): string[] {
  return filesBelow(folder).filter((file) => !casesSuffix.test(file));
}

/** The YAML files below a folder. `seen` has the real paths of folders, because a link can lead back. */
export function filesBelow(
  folder: string,
  seen: Set<string> = new Set(),
): string[] {
  const real = realpathSync(folder);
  if (seen.has(real)) return [];
  seen.add(real);
  return readdirSync(folder).sort().flatMap((name) => {
    if (otherNames.test(name)) return [];
    const path = join(folder, name);
    if (isFolder(path)) return filesBelow(path, seen);
    return /\.ya?ml$/.test(name) ? [path] : [];
  });
}

export function isFolder(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false;
}

function twice(id: string, first: string, second: string): ConveyorError {
  const files = [...new Set([first, second])].join(" and ");
  return invalidArgument(files, "must contain each pipeline once", id);
}
