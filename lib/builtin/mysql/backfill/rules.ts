/** What the options of a source with `existing_rows` mean on its server, and in its pipeline. */
import type { StageContext } from "../../../connector/contract.ts";
import { isLevelOpen } from "../../../connector/sink/router_level.ts";
import { cascadeRule } from "../changes/cascades.ts";
import { selectionOf } from "../changes/selection.ts";
import type { Connection } from "../connection.ts";
import type { SourceOptions } from "../source_definition.ts";
import type { Rules } from "./copy_state.ts";

/** Names a random text in the memory of the stage, which ends with its pipeline. */
export const pipelineName = "pipeline";
/** Names a text that is there if the pipeline has taken tables without a key from its start. */
export const keylessName = "keyless";

/** With "run" the mirrors run each cascade. With "changed" they could, but a stage before them can change rows. */
export type CascadeRule = SourceOptions["cascades"] | "run" | "changed";

export interface ServerRules extends Rules {
  /** An edit of the pipeline can change the answer. */
  cascadeRule(): Promise<CascadeRule>;
}

export async function rulesOf(
  db: Connection,
  options: SourceOptions,
  stage: StageContext,
): Promise<ServerRules> {
  const [row] = await db.lists<[string]>("select @@lower_case_table_names");
  const given = await cascadeRule(db, options), { memory } = stage;
  return {
    ...options,
    isSelected: await selectionOf(db, options),
    foldsCase: Number(row![0]) > 0,
    takesKeyless: await memory?.load(pipelineName)
      ? Boolean(await memory!.load(keylessName))
      : await isLevelOpen(5, stage),
    cascadeRule: async () => given ?? await mirrorsRule(stage),
  };
}

/** The rule if the option `cascades` is unset. An earlier version would skip the notice of a cascade. */
export async function mirrorsRule(stage: StageContext): Promise<CascadeRule> {
  const sinks = await stage.sinksBehind?.();
  if (!sinks?.areSqlMirrors || !await isLevelOpen(5, stage)) return undefined;
  return sinks.isDirect ? "run" : "changed";
}
