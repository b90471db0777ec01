/** Finds the lookups whose answer nothing uses. An answer is metadata, and most sinks write only the payload. */
import { quote } from "../../../base/errors.ts";
import { readsField } from "../../../core/topology/route.ts";
import type { CompiledStage } from "../../../core/topology/types.ts";
import { stagesBehind } from "./edge_checks.ts";
import type { Plan } from "../plan.ts";

export function lookupWarnings(plan: Plan): string[] {
  const { stages = [] } = plan.pipeline ?? {};
  return stages.flatMap((stage) => {
    // With another `on_miss`, the lookup is a filter or a check.
    if (stage.kind !== "lookup" || stage.lookup.onMiss !== "pass_through") {
      return [];
    }
    const prefix = stage.lookup.outputPrefix;
    const isUsed = stagesBehind(plan, [stage.id]).some(({ index, facts }) =>
      readsField(stages[index]!.routes, "metadata") || index !== stage.index &&
        (facts.writesMetadata || mayRead(stages[index]!, prefix))
    );
    return isUsed ? [] : [
      `Nothing uses the answer of the lookup ${quote(stage.id)}. ` +
      "It becomes metadata, and no later stage reads or writes that. " +
      `Name it in "columns" of a table, as in { name: metadata.${prefix}name }, or copy it into the payload with a function`,
    ];
  });
}

/** A function or a service can read anything. Settings name the parts that they read, also in placeholders. */
function mayRead(
  { selector: { hosted } }: CompiledStage,
  prefix: string,
): boolean {
  if (hosted === undefined || hosted.kind === "function") return true;
  const settings = hosted.kind === "dedupe"
    ? hosted.key.join()
    : `${hosted.options} ${hosted.lookup?.keyFields}`;
  const start = JSON.stringify(prefix).slice(1, -1);
  return settings.split(/\bmetadata\b/).slice(1)
    .some((rest) => !rest.startsWith(".") || rest.startsWith(`.${start}`));
}
