/**
 * The folder `dedupe` of a data directory, with one file of keys for each stage. All versions of a stage share
 * its file. A pipeline that is deleted and created again starts without keys.
 *
 * The file of a stage with eras has another name. A router of the last release would count its forgotten keys, and drop
 * wanted records. Under that name, it deletes the file instead.
 */
import { hash } from "node:crypto";
import type { GetKeysRequest } from "../../../../proto/messages/placement.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { systemClock } from "../../../base/clock.ts";
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { dedupeStagesIn } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { KeyClock } from "../../../core/dedupe/key_clock.ts";
import type { KeyEra } from "../../../core/dedupe/key_eras.ts";
import { KeyFile } from "../../../core/dedupe/key_file.ts";
import type { KeyLimits, KeyTable } from "../../../core/dedupe/key_table.ts";
import type { KeyPort } from "../../../core/flow/ports.ts";
import { dedupeKeysMax } from "../../../core/limits.ts";
import { erasIn, erasKey, type EraState } from "./stored_eras.ts";

const namePattern = /^[\da-f]{32}\.keys(\.new)?$/;

type KeyState = EraState & Pick<State, "pipelines" | "lastNumber">;

export class DedupeFiles implements KeyPort {
  readonly clock: KeyClock = new KeyClock(systemClock);
  /** Called when records have arrived. Their keys are the newest `added` ones of the table. */
  onArrived:
    | ((stage: GetKeysRequest, table: KeyTable, added: number) => void)
    | undefined;
  readonly #folder: string;
  readonly #state: KeyState;
  readonly #routers: () => number;
  /** By name. A file is opened when its stage gets the first record, or when routers exchange keys. */
  readonly #files: Map<string, KeyFile | undefined> = new Map();

  /** `routers` returns the number of members. */
  constructor(
    dataDir: string,
    state: KeyState,
    routers: () => number,
  ) {
    this.#routers = routers;
    this.#folder = `${dataDir}/dedupe`;
    this.#state = state;
    this.clock.onMoved = (...jump) => {
      for (const file of this.#files.values()) file?.shift(...jump);
    };
    this.clock.revivesKeys = (wallMs, startMs) =>
      this.#files.values().some((file) =>
        file?.fits(wallMs) && !file.fits(startMs)
      );
    unlessMissing(this.#folder, () => {
      for (const { name } of Deno.readDirSync(this.#folder)) {
        if (namePattern.test(name)) this.#files.set(name, undefined);
      }
    });
  }

  /** The stage gets the keys of all routers, so it has room for `max_keys` of each. */
  memoryOf(pipelineId: string, stageId: string, each: KeyLimits): KeyFile {
    const { createdAtMs = 0 } = this.#state.pipelines.get(pipelineId) ?? {};
    const stage = { pipelineId, createdAtMs, stageId };
    const name = this.#nameOf(stage);
    const keysMax = Math.min(each.keysMax * this.#routers(), dedupeKeysMax);
    const limits = { withinMs: each.withinMs, keysMax };
    const file = this.#files.get(name) ??
      this.#open(name, stage, limits);
    file.table.limits = limits;
    return file;
  }

  erasOf(pipelineId: string, stageId: string): () => readonly KeyEra[] {
    const key = erasKey(pipelineId, stageId);
    return () => erasIn(this.#state, key);
  }

  /** True from the moment at which a reset or a restore plans the stage's first era. */
  hasEras({ pipelineId, stageId }: GetKeysRequest): boolean {
    const key = erasKey(pipelineId, stageId);
    return this.#state.checkpoints.get(key) !== undefined;
  }

  lastNumber(): number {
    return this.#state.lastNumber;
  }

  get isEmpty(): boolean {
    return this.#files.size === 0;
  }

  /** Removes the files of stages that no longer exist. */
  prune(): void {
    if (this.#files.size === 0) return;
    const used = this.#state.pipelines.index(fileNames);
    for (const [name, file] of this.#files) {
      if (used.count(name) > 0) continue;
      file?.close();
      this.#files.delete(name);
      const path = `${this.#folder}/${name}`;
      unlessMissing(path, () => Deno.removeSync(path));
    }
  }

  /** Renames the files of stages that have got eras. */
  followEras(): void {
    if (this.#files.size === 0) return;
    for (const pipeline of this.#state.pipelines.list()) {
      for (const stage of stagesOf(pipeline)) this.#nameOf(stage);
    }
  }

  close(): void {
    for (const file of this.#files.values()) file?.close();
  }

  /** Also gives the stage's file this name. */
  #nameOf(stage: GetKeysRequest): string {
    const [plain, withEras] = namesOf(stage);
    // After a crash, the state can be older than the folder.
    if (!this.hasEras(stage) && !this.#files.has(withEras)) return plain;
    if (!this.#files.has(plain)) return withEras;
    const file = this.#files.get(plain), path = `${this.#folder}/${withEras}`;
    this.#files.get(withEras)?.close();
    this.#files.delete(plain);
    this.#files.set(withEras, file);
    unlessMissing(
      path,
      () => Deno.renameSync(`${this.#folder}/${plain}`, path),
    );
    file?.movedTo(path);
    return withEras;
  }

  #open(name: string, stage: GetKeysRequest, limits: KeyLimits): KeyFile {
    const file = new KeyFile(`${this.#folder}/${name}`, limits, this.clock);
    file.onSaved = (added) => this.onArrived?.(stage, file.table, added);
    this.#files.set(name, file);
    this.clock.lookAgain();
    return file;
  }
}

function stagesOf(
  { pipelineId, createdAtMs, config }: Pipeline,
): GetKeysRequest[] {
  return dedupeStagesIn(config).map((stageId) => ({
    pipelineId,
    createdAtMs,
    stageId,
  }));
}

function fileNames(pipeline: Pipeline): string[] {
  return stagesOf(pipeline).flatMap(namesOf);
}

function namesOf(
  { pipelineId, createdAtMs, stageId }: GetKeysRequest,
): [plain: string, withEras: string] {
  return [
    nameOf(pipelineId, createdAtMs, stageId),
    nameOf(pipelineId, createdAtMs, `${stageId}/eras`),
  ];
}

function nameOf(...parts: [string, createdAtMs: number, string]): string {
  return `${hash("sha256", JSON.stringify(parts)).slice(0, 32)}.keys`;
}

function unlessMissing(path: string, work: () => void): void {
  try {
    work();
  } catch (error) {
    if (error instanceof Deno.errors.NotFound) return;
    log.warn("Cannot remove old keys of dedupe stages", {
      path,
      reason: messageOf(error),
    });
  }
}
