/**
 * Copies the keys of dedupe stages between routers, so that they outlast a router. A router makes the others fetch
 * its keys when it starts and when it stops. A key exists only after its record has arrived, so the key of another
 * router never drops the only copy of a record.
 */
import type { GetKeysRequest } from "../../../../proto/messages/placement.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { placementService } from "../../../../proto/services.ts";
import { messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { dedupeStagesIn } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { KeyFile } from "../../../core/dedupe/key_file.ts";
import type { KeyTable } from "../../../core/dedupe/key_table.ts";
import type { DedupeFiles } from "../stages/dedupe_files.ts";
import type { Peers } from "./peers.ts";

/** Time without new keys from another router. Then records flow without the rest of its keys. */
const keysSilenceMs = 3_000;
/** Time for the other routers to fetch the keys of this one. Then it stops without them. */
const keysOfferMs = 20_000;

const { getKeys, fetchKeys } = placementService.methods;

export interface KeyExchangeParts {
  readonly nodeId: number;
  readonly state: State;
  readonly peers: Peers;
  readonly files: DedupeFiles;
}

export class KeyExchange {
  readonly #parts: KeyExchangeParts;
  /** One stage is fetched at a time, which bounds the memory. */
  #last: Promise<void> = Promise.resolve();
  /** The fetches that have not begun. A second caller shares such a fetch. */
  readonly #queued: Map<string, Promise<void>> = new Map();

  constructor(parts: KeyExchangeParts) {
    this.#parts = parts;
  }

  /** Fetches the keys of all stages. Never rejects. */
  async fetchFrom(nodeIds: readonly number[]): Promise<void> {
    const pipelines = this.#parts.state.pipelines.index(byDedupe).find([
      "dedupe",
    ]);
    // A router that does not answer delays a fetch once, and not for each stage.
    const answering = new Set(nodeIds);
    await Promise.all(
      pipelines.flatMap(({ pipelineId, config }) =>
        dedupeStagesIn(config).map((stageId) => {
          const name = JSON.stringify([pipelineId, stageId, nodeIds]);
          if (!this.#queued.has(name)) {
            this.#last = this.#last.then(() => {
              this.#queued.delete(name);
              return this.#fetchStage(pipelineId, stageId, answering);
            });
            this.#queued.set(name, this.#last);
          }
          return this.#queued.get(name);
        })
      ),
    );
  }

  /** Resolves when the other routers have fetched the keys of this one. Never rejects. */
  async offer(): Promise<void> {
    const { nodeId, peers, files } = this.#parts;
    if (files.isEmpty) return;
    await Promise.all(
      peers.live.map((id) =>
        peers.call(id, fetchKeys, { nodeId }, { timeoutMs: keysOfferMs })
          .catch((error) => warn("give dedupe keys to", id, error))
      ),
    );
  }

  /** The keys of a stage, for another router. */
  tableOf(
    { pipelineId, createdAtMs, stageId }: GetKeysRequest,
  ): KeyTable | undefined {
    const pipeline = this.#parts.state.pipelines.get(pipelineId);
    if (pipeline?.createdAtMs !== createdAtMs) return undefined;
    return this.#fileOf(pipeline, stageId)?.table;
  }

  /** Waits for the fetches, which end when `peers` is closed. */
  close(): Promise<void> {
    return this.#last;
  }

  async #fetchStage(
    pipelineId: string,
    stageId: string,
    answering: Set<number>,
  ): Promise<void> {
    const { state, peers } = this.#parts;
    for (const nodeId of answering) {
      const pipeline = state.pipelines.get(pipelineId);
      if (!pipeline || !peers.live.includes(nodeId)) continue;
      const request = { ...pipeline, stageId };
      await this.#fileOf(pipeline, stageId)?.merge(
        this.#stream(nodeId, request),
      )
        .catch((error) => {
          answering.delete(nodeId);
          warn("get dedupe keys from", nodeId, error);
        });
    }
  }

  async *#stream(
    nodeId: number,
    { pipelineId, createdAtMs, stageId }: GetKeysRequest,
  ): AsyncGenerator<Uint8Array> {
    const silence = new AbortController();
    const wait = () => setTimeout(() => silence.abort(), keysSilenceMs);
    const request = { pipelineId, createdAtMs, stageId };
    let timer = wait();
    try {
      const parts = this.#parts.peers.stream(
        nodeId,
        getKeys,
        request,
        silence.signal,
      );
      for await (const { entries } of parts) {
        clearTimeout(timer);
        yield entries;
        timer = wait();
      }
    } finally {
      clearTimeout(timer);
    }
  }

  #fileOf(pipeline: Readonly<Pipeline>, stageId: string): KeyFile | undefined {
    const { hosted } = storedPlan(pipeline).pipeline?.stages
      .find(({ id }) => id === stageId)?.selector ?? {};
    return hosted?.kind === "dedupe"
      ? this.#parts.files.memoryOf(pipeline.pipelineId, stageId, hosted)
      : undefined;
  }
}

function byDedupe({ config }: Pipeline): readonly string[] {
  return dedupeStagesIn(config).length > 0 ? ["dedupe"] : [];
}

function warn(action: string, router: number, error: unknown): void {
  log.warn(`Cannot ${action} a router: duplicates may pass`, {
    router,
    reason: messageOf(error),
  });
}
