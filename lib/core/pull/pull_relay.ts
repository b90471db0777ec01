/**
 * Lets consumers pull the records of a stage from any node of a cluster. Records wait at the node
 * that received them. The called node pulls them from the others for its consumer, and forwards
 * acks to the node named by their partition. A call between nodes is not forwarded again.
 */
import type { PullRequest } from "../../../proto/messages/source.ts";
import { rawMethod } from "../../../proto/service.ts";
import { sourceService } from "../../../proto/services.ts";
import { Code, hasCode, messageOf } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { relayedKey } from "../../base/metadata_keys.ts";
import { pause } from "../../base/pause.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import {
  otherRouters,
  type RouterPlace,
} from "../cluster/consensus/other_routers.ts";
import { quickPings } from "../net/channel_options.ts";
import { ChannelPool } from "../net/channel_pool.ts";
import { callTimeoutMs } from "../net/limits.ts";
import type { Dial } from "../net/rpc/dial.ts";
import { recordsInFlightMax, serviceConnectTimeoutMs } from "../limits.ts";
import { MergedBatches } from "./merged_batches.ts";
import { MergedWaits } from "./merged_waits.ts";
import {
  pullService,
  type PullSupplyPort,
  type ReceivedAcks,
} from "./pull_handler.ts";
import type { PulledStages } from "./pulled_stages.ts";

/** Time between searches for other nodes with records for a consumer. */
const relayLookMs = 1_000;

const pullRecords = rawMethod(pullService.methods.pullRecords);
const acknowledge = rawMethod(pullService.methods.acknowledge);
const pullRequest = sourceService.methods.pullRecords.request;
const ackResponse = sourceService.methods.acknowledge.response;

/** Merges the stream of one node into the consumer's. Resolves when that stream has ended. */
type AddStream = (batches: AsyncIterable<Uint8Array>) => Promise<void>;

export interface PullRelayParts extends RouterPlace {
  /** Records that wait at this node. */
  readonly local: PulledStages;
  readonly scheduler: Scheduler;
  /** Options to reach the other nodes. */
  readonly dial: Dial;
}

export class PullRelay implements PullSupplyPort, AsyncDisposable {
  readonly #parts: PullRelayParts;
  /** Connections to the other nodes. */
  readonly #channels: ChannelPool;

  constructor(parts: PullRelayParts) {
    this.#parts = parts;
    this.#channels = new ChannelPool({
      ...quickPings,
      ...parts.dial,
      connectTimeoutMs: serviceConnectTimeoutMs,
      metadata: { [relayedKey]: "true" },
    });
  }

  /** Closes the connections to the other nodes. Idempotent. */
  close(): Promise<void> {
    return this.#channels.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  pull(
    request: PullRequest,
    relayed: boolean,
    signal: AbortSignal,
  ): AsyncIterable<Uint8Array> {
    const { local } = this.#parts;
    return relayed || this.#members === 1
      ? local.pull(request, signal)
      : this.#pullAll(request, signal);
  }

  async acknowledge(
    { request, acks }: ReceivedAcks,
    relayed: boolean,
    signal: AbortSignal,
  ): Promise<number> {
    const { local } = this.#parts;
    if (relayed) return local.acknowledge(acks);
    const others = this.#urlsOf(acks.ids.partitions.subarray(0, acks.count));
    // Reads the acks before any await: the next call reuses the view for other bytes.
    const settled = local.has(acks.sourceId) || others.length === 0
      ? local.acknowledge(acks)
      : 0;
    const answers = await Promise.all(
      others.map((url) => this.#sendOn(url, request, signal)),
    );
    return answers.reduce((sum, count) => sum + count, settled);
  }

  /** Asks this node, which knows whether the source exists, and the others. */
  async *#pullAll(
    request: PullRequest,
    signal: AbortSignal,
  ): AsyncGenerator<Uint8Array, void, void> {
    const { local } = this.#parts;
    const assignment = {
      ...request,
      maxInFlight: Math.max(
        1,
        Math.floor((request.maxInFlight || recordsInFlightMax) / this.#members),
      ),
    };
    const leaving = new AbortController();
    const either = AbortSignal.any([signal, leaving.signal]);
    const merged = new MergedBatches();
    const waits = new MergedWaits();
    const add: AddStream = (batches) => merged.add(waits.of(batches));
    const own = add(local.pull(assignment, either));
    try {
      void this.#followOthers(assignment, add, own, either);
      yield* merged;
    } finally {
      leaving.abort();
      merged.close();
    }
  }

  /** Pulls from the other live nodes, including new ones, until the stream of this node ends. */
  async #followOthers(
    request: PullRequest,
    add: AddStream,
    own: Promise<void>,
    signal: AbortSignal,
  ): Promise<void> {
    const encoded = pullRequest.encode(request);
    const pulled = new Set<string>();
    let over = false;
    own.then(() => over = true, () => over = true);
    while (!over && !signal.aborted) {
      this.#channels.keepOnly(new Set(this.#others().values()));
      for (const url of this.#others().values()) {
        if (pulled.has(url)) continue;
        pulled.add(url);
        add(this.#channels.stream(url, pullRecords, encoded, signal))
          .catch((error) => {
            if (signal.aborted) return;
            log.debug("Cannot pull from another node, trying again", {
              url,
              reason: messageOf(error),
            });
          })
          .finally(() => pulled.delete(url));
      }
      await pause(relayLookMs, signal, this.#parts.scheduler);
    }
  }

  async #sendOn(
    url: string,
    request: Uint8Array,
    signal: AbortSignal,
  ): Promise<number> {
    try {
      const answer = await this.#channels.call(url, acknowledge, request, {
        timeoutMs: callTimeoutMs,
        signal,
      });
      return Number(ackResponse.decode(answer).acknowledged);
    } catch (error) {
      // A node that has stopped, or whose pipeline has ended, has no such records to settle.
      const isGone = ![...this.#others().values()].includes(url);
      if (isGone || hasCode(error, Code.NotFound)) return 0;
      throw error;
    }
  }

  /** Addresses of the other nodes at which records of these partitions wait. */
  #urlsOf(partitions: Uint32Array): string[] {
    const others = this.#others();
    return [...new Set(partitions)].map((partition) =>
      others.get(partition + 1)
    ).filter((url) => url !== undefined);
  }

  #others(): ReadonlyMap<number, string> {
    return otherRouters(this.#parts);
  }

  get #members(): number {
    const { members } = this.#parts.replicated.metadata;
    return Math.max(1, members.filter(({ removed }) => !removed).length);
  }
}
