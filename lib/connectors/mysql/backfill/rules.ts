/** What the options of a source with `existing_rows` mean on its server, and in its pipeline. */
import type { StageContext } from "../../shared/contract/contract.ts";
import { cascadeRule } from "../changes/cascades.ts";
import { selectionOf } from "../changes/selection.ts";
import type { Connection } from "../connection.ts";
import type { SourceOptions } from "../source_definition.ts";
import type { Rules } from "./copy_state.ts";

/** Names a random text in the memory of the stage, which ends with its pipeline. */
export const pipelineName = "pipeline";
/** Names a text that a pipeline gets at its start. A stored pipeline can lack it, and then leaves out tables without a key. */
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
    takesKeyless: !await memory?.load(pipelineName) ||
      Boolean(await memory?.load(keylessName)),
    cascadeRule: async () => given ?? await mirrorsRule(stage),
  };
}

/** The rule if the option `cascades` is unset. */
export async function mirrorsRule(stage: StageContext): Promise<CascadeRule> {
  const sinks = await stage.sinksBehind?.();
  if (!sinks?.areSqlMirrors) return undefined;
  return sinks.isDirect ? "run" : "changed";
}
