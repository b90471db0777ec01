/**
 * Decides how a source reads the cells of CSV and of sheets, if its `types` do not say it.
 *
 *   the cells go to                       the source runs with   so `19.90` is
 *   files of text, topics and the like    its own options        "19.90"
 *   tables and Parquet                    types: auto            a number
 *   both, or to a function                types: {}              refused, because "19.90" + 5 is "19.905"
 *
 * The router stores the decision with the pipeline. For a pipeline that was stored without it, see `current_form.ts`.
 */
import type {
  ConnectorConfig,
  PipelineConfig,
  Stage,
} from "../../../proto/messages/router.ts";
import type { FieldViolation } from "../../base/errors.ts";
import { optionText } from "../../base/option_words.ts";
import {
  otherColumns,
  typesAdvice,
  typesReason,
} from "../../connectors/shared/formats/cells/given_types.ts";
import type { CompiledStage } from "../../core/topology/types.ts";
import { stagesBehind } from "./checks/edge_checks.ts";
import { nameOf } from "./edits/effect.ts";
import { keyedStages, plainCellRule, typesWith } from "./keyed_columns.ts";
import type { Plan } from "./plan.ts";
import type { PlannedStage } from "./reading.ts";

const textsNote =
  "All cells then stay texts, so convert each number in your code or condition";

/** `open` means that the user must choose. */
export type CellUse = "text" | "auto" | "open";

/** What the stages behind a source need. */
export function cellUse(plan: Plan, sourceId: string): CellUse {
  const behind = stagesBehind(plan, [sourceId]);
  if (behind.some((stage) => readsValues(plan, stage, sourceId))) return "open";
  return commonUse(
    behind.filter(({ id }) => id !== sourceId)
      .map(({ facts }) => facts.hasTypedColumns ? "auto" : "text"),
  );
}

/** The same for all pipelines that take the records of a service. */
export function cellUseOfSource(
  plans: readonly Plan[],
  serviceName: string,
): CellUse {
  return commonUse(plans.flatMap((plan) =>
    (plan.pipeline?.sources ?? [])
      .filter(({ selector }) => selector.serviceName === serviceName)
      .map(({ id }) => cellUse(plan, id))
  ));
}

function commonUse(uses: readonly CellUse[]): CellUse {
  return new Set(uses).size > 1 ? "open" : uses[0] ?? "text";
}

/** The plan with the options that follow from its stages. Its connectors must have none yet. */
export function withImpliedOptions(plan: Plan): Plan {
  return plan.withStages(plan.stages.map((stage) => {
    const implied = impliedBy(plan, stage);
    const { config } = stage;
    if (!implied) return config;
    const impliedOptions = JSON.stringify(implied);
    return { ...config, connector: { ...config.connector!, impliedOptions } };
  }));
}

/** A program can send them with any connector, but only the router decides. */
export function withoutImpliedOptions(config: PipelineConfig): PipelineConfig {
  const { stages, buffer, deadLetter } = config;
  return {
    ...config,
    stages: stages.map(withWrittenConnector),
    ...buffer && { buffer: written(buffer) },
    ...deadLetter && { deadLetter: withWrittenConnector(deadLetter) },
  };
}

function withWrittenConnector<Part extends Pick<Stage, "connector">>(
  part: Part,
): Part {
  if (part.connector?.impliedOptions === undefined) return part;
  return { ...part, connector: written(part.connector) };
}

function written({ name, options }: ConnectorConfig): ConnectorConfig {
  return { name, options };
}

/** If the options do not show the format, the source refuses the first cell that it finds. */
export function cellFaults(plan: Plan): readonly FieldViolation[] {
  return plan.stages
    .filter(({ id, facts: { untypedCells: cells } }) =>
      cells?.areCertain && !cells.haveRules && cellUse(plan, id) === "open"
    )
    .map(({ id, index, config }) => ({
      field: `stages[${index}].connector.${config.connector!.name}`,
      description: `needs "types", ${typesReason}. ${cellAdvice(plan, id)}`,
    }));
}

/** The pipeline may be stored without `types`, with keys of texts. So the first advice keeps those keys. */
function cellAdvice(plan: Plan, sourceId: string): string {
  const keeping = keyKeepingAdvice(plan, sourceId);
  return keeping === undefined
    ? typesAdvice()
    : `${keeping}. A new pipeline has a choice. ${typesAdvice()}`;
}

/** Undefined if no stage stores keys that come from the cells. */
export function keyKeepingAdvice(
  plan: Plan,
  sourceId: string,
): string | undefined {
  const keyed = keyedStages(plan, sourceId)
    .filter((it) => it.columns.length > 0 || it.hasAll || it.mayHaveOthers);
  if (keyed.length === 0) return undefined;
  const names = keyed.map(({ stage }) => nameOf(stage)).join(" and ");
  const rules = keyed.flatMap((each) =>
    each.columns.map((column) => [column, plainCellRule(each)] as const)
  );
  // The rule of totals also serves a dedupe stage, so it comes last and wins.
  rules.sort(([, a], [, b]) => Number(!!a.keep_empty) - Number(!!b.keep_empty));
  const keepsAll = keyed.some((it) => it.hasAll || it.mayHaveOthers);
  const types = keepsAll
    ? { [otherColumns]: { type: "text", keep_empty: true } }
    : typesWith(rules, "auto");
  const option = optionText("source", "types", types);
  const step = `To keep any stored keys of ${names}, set ${option}`;
  return keepsAll ? `${step}. ${textsNote}` : step;
}

function impliedBy(
  plan: Plan,
  { id, config, facts }: PlannedStage,
): object | undefined {
  const cells = facts.untypedCells;
  if (!cells) return undefined;
  const use = cellUse(plan, id);
  if (use === "open" && !cells.haveRules) return { types: {} };
  if (use !== "auto") return undefined;
  const { types, keep_values = true } = JSON.parse(
    config.connector!.options || "{}",
  );
  return {
    types: { [otherColumns]: "auto", ...types },
    // A folder can also have JSON, whose values stay as they are.
    ...facts.readsFiles && !cells.haveAuto && { keep_values },
  };
}

/** True for all but the source and the connectors that only store records. */
function readsValues(
  { pipeline }: Plan,
  { id, index, config, facts }: PlannedStage,
  sourceId: string,
): boolean {
  const stage = pipeline?.stages[index];
  if (!stage) return false;
  if (id === sourceId) return routesByPayload(stage);
  return stage.kind !== "sink" || !config.connector || !!facts.totals;
}

export function routesByPayload({ routes }: CompiledStage): boolean {
  if (routes.kind === "fixed") return false;
  return (routes.kind === "edges" ? routes.edges : routes.rules).some((
    { condition: { reads } },
  ) => reads.has("json") || reads.has("payload"));
}
