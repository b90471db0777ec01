/**
 * The folder `dedupe` of a data directory, with one file of keys for each stage. All versions of a stage share
 * its file. A pipeline that is deleted and created again starts without keys.
 */
import { hash } from "node:crypto";
import { systemClock } from "../../base/clock.ts";
import { messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { dedupeStagesIn } from "../../metadata/state/pipeline_outline.ts";
import type { PipelinesView } from "../../metadata/state/pipelines.ts";
import { KeyFile } from "../../records/dedupe/key_file.ts";
import type { KeyLimits } from "../../records/dedupe/key_table.ts";
import type { KeyMemory, KeyPort } from "../../records/flow/ports.ts";

const namePattern = /^[\da-f]{32}\.keys(\.new)?$/;

export class DedupeFiles implements KeyPort {
  readonly #folder: string;
  readonly #state: { readonly pipelines: PipelinesView };
  /** By name. A file is opened when its stage gets the first record, or when routers exchange keys. */
  readonly #files: Map<string, KeyFile | undefined> = new Map();

  constructor(dataDir: string, state: { readonly pipelines: PipelinesView }) {
    this.#folder = `${dataDir}/dedupe`;
    this.#state = state;
    unlessMissing(this.#folder, () => {
      for (const { name } of Deno.readDirSync(this.#folder)) {
        if (namePattern.test(name)) this.#files.set(name, undefined);
      }
    });
  }

  memoryOf(pipelineId: string, stageId: string, limits: KeyLimits): KeyMemory {
    const file = this.open(pipelineId, stageId, limits);
    file.table.limits = limits;
    return file;
  }

  get isEmpty(): boolean {
    return this.#files.size === 0;
  }

  /** A file that is open already keeps its limits. */
  open(pipelineId: string, stageId: string, limits: KeyLimits): KeyFile {
    const { createdAtMs = 0 } = this.#state.pipelines.get(pipelineId) ?? {};
    const name = nameOf(pipelineId, createdAtMs, stageId);
    const file = this.#files.get(name) ??
      new KeyFile(`${this.#folder}/${name}`, limits, systemClock);
    this.#files.set(name, file);
    return file;
  }

  /** Removes the files of stages that no longer exist. */
  prune(): void {
    if (this.#files.size === 0) return;
    const used = new Set(
      this.#state.pipelines.list().flatMap((each) =>
        dedupeStagesIn(each.config).map((stageId) =>
          nameOf(each.pipelineId, each.createdAtMs, stageId)
        )
      ),
    );
    for (const [name, file] of this.#files) {
      if (used.has(name)) continue;
      file?.close();
      this.#files.delete(name);
      const path = `${this.#folder}/${name}`;
      unlessMissing(path, () => Deno.removeSync(path));
    }
  }

  close(): void {
    for (const file of this.#files.values()) file?.close();
  }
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
