/** Keeps a file that takes a freed id from replacing the pipeline that another file renames. */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { FilePipeline } from "../files/pipeline_file.ts";

/** Moves each pipeline with `was` before the pipeline that has that id. */
export function renamesFirst(all: readonly FilePipeline[]): FilePipeline[] {
  const byWas = Map.groupBy(all, ({ config }) => config.was);
  const seen = new Set<FilePipeline>();
  const withEarlier = (each: FilePipeline): FilePipeline[] => {
    if (seen.has(each)) return [];
    seen.add(each);
    return [...byWas.get(each.config.id)?.flatMap(withEarlier) ?? [], each];
  };
  return all.flatMap(withEarlier);
}

/** Throws if the rename that frees the id of this pipeline was refused. */
export function requireFreeId(
  { id }: PipelineConfig,
  refused: readonly PipelineConfig[],
): void {
  const rename = refused.find(({ was }) => was === id);
  if (rename === undefined) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot apply pipeline ${quote(id)}: pipeline ${
      quote(rename.id)
    } has "was: ${id}", and must be accepted first`,
  );
}
