/**
 * Pulls one assignment of a source while this node owns it. The pull starts after the committed offset, limits the records
 * in flight, and acks each record when it is settled. If the stream breaks or a record cannot be accepted yet, the
 * pull restarts after the committed offset. Records that are still in flight then share the ack of their first copy.
 * Records that were settled since are acked as duplicates.
 */
import { abortable } from "../../base/abortable.ts";
import { pause } from "../../base/pause.ts";
import { backoffMs } from "../../base/retry.ts";
import { resolveRetryPolicy } from "../../base/retry_option.ts";
import {
  asConveyorError,
  Code,
  type ConveyorError,
} from "../../base/errors.ts";
import type { Fence } from "../flow/acks/fence.ts";
import type { Flow } from "../flow/front/flow.ts";
import { pullBackoffMs, pullBackoffMsMax, pullBeginMs } from "../limits.ts";
import { log } from "../../base/log.ts";
import { type Random, systemRandom } from "../../base/random.ts";
import type { Scheduler } from "../../base/scheduler.ts";
import type { CalledService, ChannelPool } from "../net/channel_pool.ts";
import { CalledName } from "../replicas/called_name.ts";
import { LocalAttempt, type LocalPull } from "./local_attempt.ts";
import {
  PullAttempt,
  type PullListener,
  type PullSession,
} from "./pull_attempt.ts";
import type { PullProgress } from "./pull_progress.ts";
import type { StoredTrail } from "./stored_trail.ts";
import { followWatermarks } from "./pull_watermarks.ts";

/** The source to pull from, and the options of the pull. */
export interface PullTarget {
  readonly sourceId: string;
  /** Undefined for all partitions. */
  readonly partition: number | undefined;
  /** The URL of the source. */
  readonly url: string;
  /** Defined for a registered source. All calls name it. */
  readonly registeredName?: string;
  /**
   * The consumer id. All nodes of a cluster use the same one, so that the source sees one consumer
   * after a takeover.
   */
  readonly consumerId: string;
  /** Maximum number of records that the source can send before they are acked. */
  readonly inFlightMax: number;
  /** True if the source sends a rejected record again under a new number. */
  readonly renumbers?: boolean;
  /** True if the pull fails at a record that is too large, so that the record stays in the source. */
  readonly waitsAtLargeRecord?: boolean;
  /** Defined for a source inside the router. Then `inFlightMax` is for all its partitions together. */
  readonly local?: LocalPull;
  /** Defined for a source with an address. It takes the place of the router's channels. */
  readonly channels?: PullChannels;
  /** Defined if the records go to the flow of another process. */
  readonly openSession?: (listener: PullListener) => PullSession;
  /** Defined if another router can take the assignment over. The pull reads nothing until it is `ready`. */
  readonly ownership?:
    | { readonly fence: Fence; readonly ready: Promise<void>; wake?(): void }
    | undefined;
}

export type PullChannels = Pick<
  ChannelPool,
  "call" | "stream" | "messageBytesMax"
>;

/** One stream of a pull. */
export interface Attempt {
  /** Number of records that this attempt brought and that are settled. */
  readonly settled: number;
  /** True if the source has sent a batch. */
  readonly hasReceived: boolean;
  /** True while the source waits for acks. */
  readonly hasRecords: boolean;
  /** True while records are in flight, and no pipeline takes further ones. The stream stays open, and is not read. */
  readonly isPaused: boolean;
  /** True if the stream has been open for a while. A service without records sends no other sign of life. */
  readonly hasLasted?: boolean;
  /** True if a proxy ended a stream that worked. */
  readonly wasReset?: boolean;
  /** The error of a source whose read stays open for its records in flight. */
  readonly trouble?: ConveyorError | undefined;
  readonly trail?: Pick<StoredTrail, "store"> | undefined;
  /** Resolves when a service has the acks so far, or refuses them. */
  readonly acksSent?: Promise<void>;
  /** Resolves when the stream has ended and all its records are acked. Rejects with the error that broke it. */
  run(): Promise<void>;
  /** Carries out the stored requests to rewind. */
  rewind?(): void;
  /** Looks again whether the stream can be read. */
  readable(): void;
  /** Ends the stream. Its records are still processed, but not acked. Idempotent. */
  close(): void;
}

/** The dependencies of pulls. */
export interface PullPorts {
  readonly intake: Pick<Flow, "openSource" | "lastNumber">;
  readonly channels: PullChannels;
  readonly progress: PullProgress;
  readonly scheduler: Scheduler;
  /** @default that of the system */
  readonly random?: Random;
}

function channelsTo(target: PullTarget, ports: PullPorts): PullChannels {
  const { registeredName: name, channels = ports.channels } = target;
  if (name === undefined) return channels;
  const called = new CalledName(name);
  return namedChannels(channels, () => called);
}

/** Channels that ask for each call which service it names. */
export function namedChannels(
  channels: PullChannels,
  called: () => CalledService | undefined,
): PullChannels {
  return {
    messageBytesMax: channels.messageBytesMax,
    call: (url, method, request, limits) =>
      channels.call(url, method, request, limits, called()),
    stream: (url, method, request, signal) =>
      channels.stream(url, method, request, signal, called()),
  };
}

/** The pull of one assignment. */
export class SourcePull {
  readonly target: PullTarget;
  /** False while no pipeline needs the pull. It then ends with its present attempt. */
  #isWanted = true;
  readonly #ports: PullPorts;
  readonly #policy = resolveRetryPolicy({
    initialBackoffMs: pullBackoffMs,
    maxBackoffMs: pullBackoffMsMax,
  });
  /** Aborts to stop reading. */
  readonly #draining = new AbortController();
  /** Aborts to stop all work. */
  readonly #closing = new AbortController();
  readonly #running: Promise<void>;
  #current: Attempt | undefined;
  /** The error of the last attempt. Undefined if it succeeded. */
  #trouble: ConveyorError | undefined;
  #failures = 0;
  /** Of the latest attempt. */
  #trail: Attempt["trail"];
  #earlier: readonly SourcePull[];

  /** Starts the pull when the `earlier` ones have ended. */
  constructor(
    target: PullTarget,
    ports: PullPorts,
    earlier: readonly SourcePull[] = [],
  ) {
    this.target = target;
    this.#ports = { ...ports, channels: channelsTo(target, ports) };
    this.#earlier = earlier;
    this.#running = this.#begin();
  }

  /** Resolves when the pull has ended. */
  get ended(): Promise<void> {
    return this.#running;
  }

  /** True once the pull reads no further records. */
  get isEnding(): boolean {
    return this.#draining.signal.aborted;
  }

  /** True once the source has answered the present attempt. */
  get isReading(): boolean {
    return this.#current?.hasReceived ?? false;
  }

  get hasRecords(): boolean {
    return this.#current?.hasRecords ?? false;
  }

  /** As in `Attempt`. */
  get isPaused(): boolean {
    return this.#current?.isPaused ?? false;
  }

  /** As in `Attempt`. */
  get acksSent(): Attempt["acksSent"] {
    return this.#current?.acksSent;
  }

  /** True while the pull cannot start, because an earlier one has records in flight, or a failed read has. */
  get isHeld(): boolean {
    if (this.#current?.trouble) return !this.target.local?.source.readsAhead;
    return this.#earlier.some(({ hasRecords }) => hasRecords);
  }

  /** The reason why no records arrive. Undefined while the pull works. */
  get trouble(): ConveyorError | undefined {
    const works = this.isReading || this.#current?.hasLasted;
    return works ? this.#current?.trouble : this.#trouble;
  }

  /** As in `Attempt`. */
  rewind(): void {
    this.#current?.rewind?.();
  }

  /** A paused pull that is wanted again reads on where it has stopped. */
  setWanted(isWanted: boolean): void {
    this.#isWanted = isWanted;
    if (isWanted) this.#current?.readable();
  }

  /** Lets the next read skip what the records beyond the cursor have passed so far. Never rejects. */
  async storeTrail(): Promise<void> {
    await this.#trail?.store();
  }

  /** Stops reading. Resolves when all records that were read are settled and acked. Idempotent. */
  drain(): Promise<void> {
    this.#draining.abort();
    return this.#running;
  }

  /** Stops at once. Records in flight get no ack. Idempotent. */
  close(): Promise<void> {
    this.#draining.abort();
    this.#closing.abort();
    return this.#running;
  }

  async #begin(): Promise<void> {
    for (const { ended } of this.#earlier) await ended;
    this.#earlier = [];
    const { signal } = this.#draining;
    const { ownership } = this.target;
    if (ownership) await abortable(ownership.ready, signal).catch(() => {});
    await pause(pullBeginMs, signal, this.#ports.scheduler);
    // The pull of the first assignment reads the watermarks of all partitions.
    const asks = !this.target.partition && !this.target.local;
    await Promise.all([
      this.#run(signal),
      asks && followWatermarks(this.target, this.#ports, signal),
    ]);
  }

  async #run(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const worked = await this.#attempt();
      if (!this.#isWanted) return this.#draining.abort();
      // Records that share their cursor with the large record settle again in each attempt.
      const waits = this.target.waitsAtLargeRecord &&
        this.#trouble?.code === Code.OutOfRange;
      this.#failures = worked && !waits ? 1 : this.#failures + 1;
      const { scheduler, random = systemRandom } = this.#ports;
      const ms = backoffMs(this.#policy, this.#failures, random);
      await pause(ms, signal, scheduler);
    }
  }

  /** Resolves with true if records were settled, or if only a proxy ended the stream. */
  async #attempt(): Promise<boolean> {
    const { signal: draining } = this.#draining;
    const { signal: closing } = this.#closing;
    try {
      const { target } = this;
      const signals = { draining, closing };
      this.#current = target.local
        ? new LocalAttempt(target, target.local, this.#ports.intake, signals)
        : new PullAttempt(target, this.#ports, signals);
      this.#trail = this.#current.trail;
      await this.#current.run();
      this.#trouble = undefined;
    } catch (thrown) {
      if (this.#current?.settled) this.#trouble = undefined;
      if (!draining.aborted) this.#failed(asConveyorError(thrown));
    }
    const attempt = this.#current;
    this.#current = undefined;
    const hasRecords = attempt?.hasRecords;
    attempt?.close();
    if (!hasRecords) await this.storeTrail();
    return Boolean(attempt?.settled || attempt?.wasReset);
  }

  #failed(error: ConveyorError): void {
    const { sourceId, partition, url, local } = this.target;
    // Each reason is logged once, because a source can be unavailable for days.
    if (
      error.message !== this.#trouble?.message &&
      (local?.source.mayLog() ?? true)
    ) {
      log.warn("Pull from source failed, retrying", {
        source: sourceId,
        ...partition === undefined ? {} : { partition },
        url,
        reason: error.message,
      });
    }
    this.#trouble = error;
  }
}
