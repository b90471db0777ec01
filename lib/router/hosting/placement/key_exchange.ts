/**
 * Copies the keys of dedupe stages between routers, so that they outlast a router. A router exchanges all keys with
 * the others when it starts, and then sends them each new key (`key_feed.ts`). A key exists only after its record has
 * arrived, so the key of another router never drops the only copy of a record.
 */
import type {
  ArrivedKeys,
  ClaimKeysRequest,
  GetKeysRequest,
} from "../../../../proto/messages/placement.ts";
import type { Pipeline } from "../../../../proto/messages/state.ts";
import { placementService } from "../../../../proto/services.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  messageOf,
  quote,
} from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { dedupeStagesIn } from "../../../core/cluster/state/pipeline_outline.ts";
import type { State } from "../../../core/cluster/state/state.ts";
import { storedPlan } from "../../../pipelines/plan/stored_plan.ts";
import type { KeyFile } from "../../../core/dedupe/key_file.ts";
import { entryBytes, type KeyTable } from "../../../core/dedupe/key_table.ts";
import type { ChannelPool } from "../../../core/net/channel_pool.ts";
import type { DedupeFiles } from "../stages/dedupe_files.ts";
import { KeyFeed } from "./key_feed.ts";
import { askMs } from "./limits.ts";
import type { Peers } from "./peers.ts";

/** Time without new keys from another router. Then records flow without the rest of its keys. */
const keysSilenceMs = 3_000;
/** Time for the other routers to fetch the keys of this one. Then it stops without them. */
const keysOfferMs = 20_000;
/** Pause after a fetch has failed. The next keys from that router then start another one. */
const keysRefetchMs = 60_000;

const { getKeys, fetchKeys, claimKeys } = placementService.methods;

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
  /** By the id of the other router. */
  readonly #feeds: Map<number, KeyFeed> = new Map();
  /** The routers whose keys the latest fetch did not get, with the time for another fetch. */
  readonly #missed: Map<number, number> = new Map();
  readonly #channels: ChannelPool;
  #isClosed = false;

  constructor(parts: KeyExchangeParts) {
    this.#parts = parts;
    this.#channels = parts.peers.newChannels();
    parts.files.onArrived = (...keys) => this.#share(...keys);
  }

  /** Fetches the keys of all stages. Never rejects. */
  async fetchFrom(nodeIds: readonly number[]): Promise<void> {
    const pipelines = this.#parts.state.pipelines.index(byDedupe).find([
      "dedupe",
    ]);
    // A router that does not answer delays a fetch once, and not for each stage.
    const answering = new Set(nodeIds);
    for (const nodeId of nodeIds) this.#missed.delete(nodeId);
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
    const { peers, files } = this.#parts;
    if (files.isEmpty) return;
    await Promise.all(peers.live.map((id) => this.#offerTo(id)));
  }

  /** Resolves when the other routers have the latest keys of this one, which stops. Never rejects. */
  async handOver(): Promise<void> {
    await Promise.all(
      this.#parts.peers.live.map((id) => this.#feeds.get(id)?.finish()),
    );
  }

  /** Remembers the latest keys of another router. */
  take(stage: ClaimKeysRequest, { entries, nowMs }: ArrivedKeys): void {
    if (entries.length % entryBytes !== 0) {
      const rule = `must have ${entryBytes} bytes for each key`;
      throw invalidArgument("arrived.entries", rule, entries.length);
    }
    // A router of the last release also sends these notes, and would repeat a refused call for ever.
    if (stage.stageId.endsWith("/since-reset")) return;
    const file = this.#presentFile(stage);
    if (!file) {
      throw new ConveyorError(
        Code.FailedPrecondition,
        `This router does not know the dedupe stage ${
          quote(stage.stageId)
        } yet`,
      );
    }
    const { clock } = this.#parts.files;
    file.append(entries, nowMs);
    const refetchAtMs = this.#missed.get(stage.nodeId) ?? Infinity;
    if (clock.monotonicMs() >= refetchAtMs) void this.fetchFrom([stage.nodeId]);
  }

  /** The keys of a stage, for another router. A router of the last release would count the forgotten ones too. */
  tableOf(stage: GetKeysRequest): KeyTable | undefined {
    if (!stage.knowsEras && this.#parts.files.hasEras(stage)) return undefined;
    return this.#presentFile(stage)?.table;
  }

  /** Waits for the calls, which end when `peers` is closed. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#feeds.values(), (it) => it.close()));
    await this.#channels.close();
    await this.#last;
  }

  #share(stage: GetKeysRequest, table: KeyTable, added: number): void {
    const { nodeId, peers } = this.#parts;
    const others = peers.members.filter((id) => id !== nodeId);
    if (others.length === 0 || this.#isClosed) return;
    const parts = table.copies(added);
    for (const id of others) {
      const feed = this.#feeds.getOrInsertComputed(id, () =>
        new KeyFeed({
          send: (...keys) => this.#send(id, ...keys),
          offerAll: () => this.#offerTo(id),
        }));
      for (const part of parts) feed.add(stage, part);
    }
  }

  /** A removed router needs no keys, and no router needs those of a removed stage. */
  async #send(
    id: number,
    stage: GetKeysRequest,
    entries: Uint8Array,
  ): Promise<void> {
    const { nodeId, peers, files } = this.#parts;
    if (!peers.members.includes(id) || !this.#presentFile(stage)) return;
    const arrived = { entries, nowMs: files.clock.nowMs() };
    await peers.call(
      id,
      claimKeys,
      { ...stage, nodeId, arrived },
      { timeoutMs: askMs, channels: this.#channels },
    );
  }

  async #offerTo(id: number): Promise<boolean> {
    const { nodeId, peers } = this.#parts;
    if (!peers.members.includes(id)) return false;
    try {
      await peers.call(id, fetchKeys, { nodeId }, { timeoutMs: keysOfferMs });
      return true;
    } catch (error) {
      warn("give dedupe keys to", id, error);
      return false;
    }
  }

  #presentFile(
    { pipelineId, createdAtMs, stageId }: GetKeysRequest,
  ): KeyFile | undefined {
    const pipeline = this.#parts.state.pipelines.get(pipelineId);
    if (pipeline?.createdAtMs !== createdAtMs) return undefined;
    return this.#fileOf(pipeline, stageId);
  }

  async #fetchStage(
    pipelineId: string,
    stageId: string,
    answering: Set<number>,
  ): Promise<void> {
    const { state, peers, files } = this.#parts;
    for (const nodeId of answering) {
      const pipeline = state.pipelines.get(pipelineId);
      if (!pipeline || !peers.live.includes(nodeId)) continue;
      const request = { ...pipeline, stageId };
      await this.#fileOf(pipeline, stageId)?.merge(
        this.#stream(nodeId, request),
      )
        .catch((error) => {
          answering.delete(nodeId);
          this.#missed.set(nodeId, files.clock.monotonicMs() + keysRefetchMs);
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
    const request = { pipelineId, createdAtMs, stageId, knowsEras: true };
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
