/** Reads the several pipelines that a program gives to one call. */
import type { Pipeline } from "../../../clients/forms/pipeline.ts";
import { invalidArgument } from "../../base/errors.ts";
import { type FilePipeline, loadEachGiven } from "./pipeline_file.ts";
import { renamesFirst } from "../apply/rename_order.ts";
import type { RequireGrant } from "./setting_references.ts";

/** The result is in the order to apply them. */
export async function loadAllGiven(
  given: readonly (Pipeline | string)[] | string,
  requireGrant?: RequireGrant,
): Promise<FilePipeline[]> {
  const byId = new Map<string, FilePipeline>();
  for (const each of [given].flat()) {
    for (const file of await loadEachGiven(each, requireGrant)) {
      const { id } = file.config;
      if (byId.has(id)) {
        throw invalidArgument("pipelines", "must have each id once", id);
      }
      byId.set(id, file);
    }
  }
  return renamesFirst([...byId.values()]);
}
