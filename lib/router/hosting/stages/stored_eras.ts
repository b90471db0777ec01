/**
 * Stores the eras of each dedupe stage (`key_eras.ts`) as a checkpoint. A reset or a restore first plans its era, and
 * the plan counts from the command that carries it out. So all routers change at that entry of the log, and a crash
 * before it changes nothing:
 *
 *   eras 0, and the source has epoch 0            the stage is in era 0
 *   planned: { source: "p/api", after: 0 }        the stage is in era 0
 *   the reset begins epoch 41                     the stage is in era 41
 *   eras 0 and 41 are saved without the plan      a later reset to the end leaves the stage in era 41
 */
import { hash } from "node:crypto";
import type { Checkpoint } from "../../../../proto/messages/state.ts";
import { Code, hasCode } from "../../../base/errors.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import { noCheckpoint } from "../../../core/cluster/state/checkpoints.ts";
import { dedupeStagesIn } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { firstEras, type KeyEra } from "../../../core/dedupe/key_eras.ts";
import { clusterKinds } from "../../../core/net/access/checkpoint_kinds.ts";

/** The eras that a stage keeps. The keys of older ones no longer count, so their duplicates pass. */
const erasMax = 32;

export type EraState = Pick<
  State,
  "checkpoints" | "partitionHolds" | "restoredAt"
>;

/** The era that the next reset of `source` begins. Without `source`, the next restore begins it. */
export interface NextEra extends Omit<KeyEra, "number"> {
  readonly source?: string | undefined;
}

interface PlannedEra extends NextEra {
  /** The number of the latest such command when the era was planned. */
  readonly after: number;
}

/** The stored form, as JSON. Later versions must read it. */
interface StoredEras {
  readonly eras: readonly KeyEra[];
  readonly planned: readonly PlannedEra[];
}

const none: StoredEras = { eras: firstEras, planned: [] };

/** Each batch of a dedupe stage reads its eras. */
const parsed = new WeakMap<Checkpoint, StoredEras>();

/** The key of a stage's checkpoint. */
export function erasKey(pipelineId: string, stageId: string): string {
  const name = hash("sha256", JSON.stringify([pipelineId, stageId]));
  return clusterKinds.eras.prefix + name.slice(0, 32);
}

/** The eras that have begun, in order. */
export function erasIn(state: EraState, key: string): readonly KeyEra[] {
  return presentEras(state, key).eras;
}

/**
 * Runs a reset or a restore that begins these eras, which are by `erasKey`. A plan stays after an error, because its
 * command can still be committed.
 */
export async function withNextEras(
  replicated: ReplicatedState,
  next: ReadonlyMap<string, NextEra>,
  signal: AbortSignal,
  command: () => Promise<unknown>,
): Promise<void> {
  for (const [key, era] of next) await save(replicated, key, signal, era);
  await command();
  if (next.size === 0) return;
  // The plans count already, so the command has succeeded even if this fails.
  await tidy(replicated, next.keys(), signal).catch(() => {});
}

/** Saves the eras that have begun, and deletes those of removed stages. */
async function tidy(
  replicated: ReplicatedState,
  keys: Iterable<string>,
  signal: AbortSignal,
): Promise<void> {
  const state = await replicated.upToDate(signal);
  for (const key of keys) await save(replicated, key, signal);
  if (state.isRestoring) return;
  const stored = state.checkpoints.under(clusterKinds.eras.prefix);
  const used = new Set(
    state.pipelines.list().flatMap(({ pipelineId, config }) =>
      dedupeStagesIn(config).map((stageId) => erasKey(pipelineId, stageId))
    ),
  );
  for (const { serviceId } of stored) {
    if (used.has(serviceId)) continue;
    await replicated.change("delete the eras of a removed dedupe stage", {
      deleteCheckpoint: { serviceId },
    }, signal);
  }
}

/** `next` replaces an open plan for the same command. */
async function save(
  replicated: ReplicatedState,
  key: string,
  signal: AbortSignal,
  next?: NextEra,
): Promise<void> {
  for (let { state } = replicated;; state = await replicated.upToDate(signal)) {
    const { eras, planned } = presentEras(state, key);
    const stored: StoredEras = {
      eras,
      planned: next
        ? [
          ...planned.filter(({ source }) => source !== next.source),
          { ...next, after: latestNumber(state, next) },
        ]
        : planned,
    };
    const saveCheckpoint = {
      serviceId: key,
      checkpointId: crypto.randomUUID(),
      replaces: state.checkpoints.get(key)?.checkpointId ?? noCheckpoint,
      data: new TextEncoder().encode(JSON.stringify(stored)),
    };
    try {
      const action = "store the eras of a dedupe stage";
      return void await replicated.change(action, { saveCheckpoint }, signal);
    } catch (error) {
      // Another reset was faster.
      if (!hasCode(error, Code.Aborted)) throw error;
    }
  }
}

/** Turns each plan whose command has been applied into an era. */
function presentEras(state: EraState, key: string): StoredEras {
  const checkpoint = state.checkpoints.get(key);
  if (!checkpoint) return none;
  const stored = parsed.getOrInsertComputed(
    checkpoint,
    ({ data }): StoredEras => JSON.parse(new TextDecoder().decode(data)),
  );
  const eras = [...stored.eras], planned: PlannedEra[] = [];
  for (const plan of stored.planned) {
    const number = latestNumber(state, plan), { sourceIds, backup } = plan;
    if (number > plan.after) eras.push({ number, sourceIds, backup });
    else planned.push(plan);
  }
  eras.sort((a, b) => a.number - b.number);
  return { eras: eras.slice(-erasMax), planned };
}

function latestNumber(state: EraState, { source }: NextEra): number {
  if (source === undefined) return state.restoredAt;
  return state.partitionHolds.list(source)
    .reduce((latest, { epoch }) => Math.max(latest, epoch), 0);
}
