/**
 * Keeps the unreadable input of a connector from travelling as data. Such a record goes on only to a
 * stage that asks for it, by naming its type in a condition or in the code of its function.
 */
import type { PipelineConfig } from "../../../proto/messages/router.ts";
import type { RecordView } from "../../../proto/record_view.ts";
import { unreadableType } from "../../base/unreadable_type.ts";
import { readerSuffix } from "./buffer_stages.ts";
import type { Selection } from "./index_list.ts";
import type { Routed } from "./route.ts";

/** The indexes of the stages that ask for the unreadable records of a source stage. */
export function askingStages(
  config: PipelineConfig,
  sourceId: string,
): readonly number[] {
  const { stages, edges } = config;
  const { routingRules: rules } = stages.find(({ id }) => id === sourceId)!;
  const readerId = sourceId + readerSuffix;
  // The first rule that holds decides, so a rule about the type also gives the others their meaning.
  const areAllAsking = namesType(rules) ||
    stages.some(({ id }) => id === readerId) &&
      askingStages(config, readerId).length > 0;
  return edges.filter(({ fromStage }) => fromStage === sourceId).flatMap(
    ({ toStage, condition }) => {
      const at = stages.findIndex(({ id }) => id === toStage);
      const named = [rules.length === 0 && condition, stages[at]!.function];
      return areAllAsking || namesType(named) ? [at] : [];
    },
  );
}

function namesType(settings: unknown): boolean {
  if (typeof settings === "string") return settings.includes(unreadableType);
  return typeof settings === "object" && settings !== null &&
    Object.values(settings).some(namesType);
}

/** Takes the unreadable records from all targets but `asking`. */
export function withoutUnreadable(
  routed: Routed,
  asking: readonly number[],
  view: RecordView,
  records: Selection,
): Routed {
  if (!hasUnreadable(view)) return routed;
  const listOf = (some: Selection): Uint32Array =>
    some === "all" ? new Uint32Array(view.count).map((_, i) => i) : some;
  const targets = routed.targets.map((target) =>
    asking.includes(target.stage) ? target : {
      stage: target.stage,
      records: listOf(target.records)
        .filter((i) => view.recordTypes[i] !== unreadableType),
    }
  ).filter(({ records }) => records.length > 0);
  const isRouted = new Uint8Array(view.count);
  for (const target of targets) {
    for (const i of listOf(target.records)) isRouted[i] = 1;
  }
  const isUnreadable = (i: number): boolean =>
    view.recordTypes[i] === unreadableType;
  return {
    ...routed,
    targets,
    unrouted: listOf(routed.unrouted).filter((i) =>
      isRouted[i] || !isUnreadable(i)
    ),
    unreadable: listOf(records).filter((i) => !isRouted[i] && isUnreadable(i)),
  };
}

function hasUnreadable({ recordTypes, count }: RecordView): boolean {
  // The array can be longer, with the types of an earlier batch.
  return count > 0 && recordTypes.lastIndexOf(unreadableType, count - 1) >= 0;
}

/** Why the source could not read record `i`. */
export function unreadableReason(view: RecordView, i: number): string {
  return view.metadataValue(i, "error") ??
    "The source could not read the record";
}
