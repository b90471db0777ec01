/** Finds a source that removes files which another source reads. It compares paths, and looks at no disk. */
import { dirname, extname, join, resolve } from "node:path";
import { quote } from "../../../base/errors.ts";
import {
  type Extent,
  type OtherPipelines,
  overlap,
  overlapNames,
  useNames,
} from "../other_pipelines.ts";
import type { Plan } from "../plan.ts";
import type { PlannedStage } from "../reading.ts";

const wayOut =
  "Read the files with one source, and give that an edge to each branch";

export function removalWarnings(plan: Plan, others: OtherPipelines): string[] {
  const readers = readersOf(plan);
  return readers.flatMap(({ id, option, files }) => {
    const stage = `Stage ${quote(id)}`;
    if (!option) {
      const remover = others.having(overlapNames("removes", files));
      return remover
        ? `${stage} can miss files, because "when_done" of ${remover} removes them. ${wayOut}`
        : [];
    }
    const own = readers.find((it) => it.id !== id && overlap(it.files, files));
    const reader = own
      ? `stage ${quote(own.id)}`
      : others.having(overlapNames("reads", files));
    return reader
      ? `${stage} has "${option}", which removes files that ${reader} may not have read yet. ${wayOut}`
      : [];
  });
}

/** The names under which an index keeps `plan`. */
export function fileNames(plan: Plan): readonly string[] {
  return readersOf(plan).flatMap(({ option, files }) => [
    ...useNames("reads", files),
    ...option ? useNames("removes", files) : [],
  ]);
}

function readersOf({ stages }: Plan) {
  return stages.filter(({ facts }) => facts.readsFiles && facts.files)
    .map((stage) => ({
      id: stage.id,
      option: stage.facts.removesFilesBy,
      files: filesOf(stage),
    }));
}

function filesOf({ config: { routers = [] }, facts }: PlannedStage): Extent {
  // A folder stands for all files below it.
  const path = resolve(facts.files!.path.replace(/\*\*\/\*$/, ""));
  const limits = [...facts.input?.excluded ?? [], ...routers].sort();
  const limited = (path: string) => [path, ...limits].join("\0");
  const paths = [path, ...patternsAround(path)];
  return { name: limited(path), within: [...paths, ...paths.map(limited)] };
}

/** The folders and the usual patterns that match all files of `path`. */
function patternsAround(path: string): readonly string[] {
  const ending = extname(path);
  // A name without an ending can be a folder, which these patterns do not enter.
  const names = ending || path.endsWith("*") ? ["*", `*${ending}`] : [];
  const found = names.map((name) => join(dirname(path), name));
  for (let at = path; at !== dirname(at); at = dirname(at)) {
    found.push(dirname(at), join(dirname(at), "**", `*${ending}`));
  }
  return found;
}
