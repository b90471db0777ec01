/**
 * DeadLetters: lists, shows, replays and discards the dead letters of this node. Each node stores
 * those of its own stages, and those that sidecars send to it.
 */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  DeadLetter,
  DeadLetterFilter,
  DeadLettersMethods,
  DeadLetterStats,
  DeadLetterStatsRequest,
  DiscardDeadLettersRequest,
  DiscardResult,
  FoundDeadLetters,
  GetDeadLetterRequest,
  KeepDeadLettersRequest,
  KeepDeadLettersResponse,
  ListDeadLettersRequest,
  ReplayDeadLettersRequest,
  ReplayResult,
  SearchDeadLettersRequest,
} from "../../../proto/messages/dead_letters.ts";
import type { Timestamp } from "../../../proto/messages/google.ts";
import { rawCodec, type Service } from "../../../proto/service.ts";
import { lettersService } from "../../../proto/services.ts";
import { recordCodec } from "../../../proto/shared_codecs.ts";
import { systemClock } from "../../base/clock.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../base/errors.ts";
import { KeyedMutex } from "../../base/keyed_mutex.ts";
import { integerOption, requiredString } from "../../base/options.ts";
import { msOf, timestampOf } from "../../base/wire_time.ts";
import type { CallContext, Handlers } from "../net/rpc/handler.ts";
import type { FailedRecord, LetterBounds } from "../flow/ports.ts";
import {
  deadLetterAgeMsMax,
  letterIdsMax,
  lettersAtOnceMax,
} from "../limits.ts";
import type { KvDeadLetters } from "./kv_dead_letters.ts";
import type { KeptLetter, LetterFilter } from "./letter.ts";
import { findLetters } from "./letter_groups.ts";
import { namedAtMs } from "./letter_id.ts";
import { encodeLetter } from "./letter_message.ts";
import {
  LetterReplay,
  type LetterReplayParts,
  type ReplayedLetters,
} from "./letter_replay.ts";

/** How far the clock of a process that names its own dead letters may be ahead. */
const letterClockSkewMsMax = 60 * 60_000;

/** The methods. Dead letters in answers stay bytes. */
export interface ServedMethods
  extends Omit<DeadLettersMethods, "list" | "get"> {
  readonly list: {
    readonly request: ListDeadLettersRequest;
    readonly response: Uint8Array;
    readonly kind: "server_stream";
  };
  readonly get: {
    readonly request: GetDeadLetterRequest;
    readonly response: Uint8Array;
    readonly kind: "unary";
  };
}

const { name, methods } = lettersService;

/** DeadLetters, for the gRPC server. */
export const deadLetterService: Service<ServedMethods> = {
  name,
  methods: {
    ...methods,
    list: { ...methods.list, response: rawCodec },
    get: { ...methods.get, response: rawCodec },
  },
};

export interface DeadLetterParts extends LetterReplayParts {
  readonly letters:
    & ReplayedLetters
    & Pick<
      KvDeadLetters,
      | "adopt"
      | "discard"
      | "get"
      | "heldIds"
      | "list"
      | "put"
      | "slices"
      | "stats"
    >;
  /** Stores the dead letters of a pipeline. */
  readonly boundsOf: (pipelineId: string) => LetterBounds;
  /** Largest message that may be sent. */
  readonly messageBytesMax: number;
  /** Called after a discard. The id is empty if the dead letters can be of any pipeline. */
  readonly onDiscard?: (pipelineId: string) => void;
}

export class DeadLetterHandler implements Handlers<ServedMethods> {
  readonly #parts: DeadLetterParts;
  /** Senders repeat a call that gets no answer. The mutex keeps it from storing twice. */
  readonly #puts = new KeyedMutex();

  constructor(parts: DeadLetterParts) {
    this.#parts = parts;
  }

  async *list(
    { filter, pageSize, pageToken }: ListDeadLettersRequest,
    { signal }: Pick<CallContext, "signal">,
  ): AsyncGenerator<Uint8Array, void, void> {
    let sent = 0;
    const { letters } = this.#parts;
    const page = letters.list(
      filterOf(filter),
      pageToken,
      pageSize || undefined,
    );
    for await (const letter of page) {
      if (signal.aborted) return;
      yield this.#encode(letter);
      if (++sent === pageSize) return;
    }
  }

  get = async ({ deadLetterId }: GetDeadLetterRequest): Promise<Uint8Array> => {
    requiredString("dead_letter_id", deadLetterId);
    const letter = await this.#parts.letters.get(deadLetterId);
    if (letter) return this.#encode(letter);
    throw notStored(deadLetterId);
  };

  #encode(letter: KeptLetter): Uint8Array {
    const { letters, messageBytesMax } = this.#parts;
    return encodeLetter(
      letter,
      messageBytesMax,
      letters.heldIds.has(letter.id),
    );
  }

  replay(
    { filter, fromSource }: ReplayDeadLettersRequest,
    { signal }: Pick<CallContext, "signal">,
  ): AsyncIterable<MessageInit<ReplayResult>> {
    const selected = selective("replay", filter);
    return new LetterReplay(this.#parts, fromSource, signal).run(selected);
  }

  search(
    { filter, ...query }: SearchDeadLettersRequest,
    { signal }: Pick<CallContext, "signal">,
  ): AsyncIterable<FoundDeadLetters> {
    return findLetters(this.#parts.letters, filterOf(filter), query, signal);
  }

  discard = async (
    { filter }: DiscardDeadLettersRequest,
  ): Promise<Pick<DiscardResult, "discarded">> => {
    const selected = selective("discard", filter);
    const discarded = await this.#parts.letters.discard(selected);
    if (discarded > 0) this.#parts.onDiscard?.(selected.pipelineId ?? "");
    return { discarded: BigInt(discarded) };
  };

  stats = async (
    { filter }: DeadLetterStatsRequest,
  ): Promise<MessageInit<DeadLetterStats>> => {
    const { count, bytes, oldestMs, newestMs, counts, expiring } = await this
      .#parts
      .letters.stats(filterOf(filter));
    return {
      count: BigInt(count),
      bytes: BigInt(bytes),
      inUse: await this.#countHeld(filterOf(filter)),
      ...oldestMs === undefined ? {} : { oldest: timestampOf(oldestMs) },
      ...newestMs === undefined ? {} : { newest: timestampOf(newestMs) },
      counts: counts.map((each) => ({ ...each, count: BigInt(each.count) })),
      ...expiring &&
        {
          expiring: {
            count: BigInt(expiring.count),
            first: timestampOf(expiring.firstMs),
          },
        },
    };
  };

  async #countHeld(filter: LetterFilter): Promise<bigint> {
    const { letters } = this.#parts;
    const ids = [...filter.ids ?? letters.heldIds]
      .filter((id) => letters.heldIds.has(id));
    if (ids.length === 0) return 0n;
    return BigInt((await letters.stats({ ...filter, ids })).count);
  }

  keep = async (
    { letters, expiries }: KeepDeadLettersRequest,
  ): Promise<KeepDeadLettersResponse> => {
    if (letters.length > lettersAtOnceMax) {
      throw invalidArgument(
        "letters",
        `must be at most ${lettersAtOnceMax}`,
        letters.length,
      );
    }
    if (expiries.length > 0 && expiries.length !== letters.length) {
      const rule = `must be none, or ${letters.length} as the letters`;
      throw invalidArgument("expiries", rule, expiries.length);
    }
    const kept = letters.map((letter, at) => ({
      ...letterOf(letter),
      ...expiries[at] && { expiresAtMs: expiryOf(expiries[at]) },
    }));
    const pipelines = Map.groupBy(kept, ({ pipelineId }) => pipelineId);
    await this.#puts.run(
      kept.flatMap(({ keptAs }) => keptAs ?? []),
      async () => {
        if (expiries.length > 0) return await this.#parts.letters.adopt(kept);
        for (const [pipelineId, some] of pipelines) {
          const bounds = this.#parts.boundsOf(pipelineId);
          for (let kept = 0; kept < some.length;) {
            kept += await this.#parts.letters.put(some.slice(kept), bounds);
          }
        }
      },
    );
    return {};
  };
}

export function notStored(id: string): ConveyorError {
  return new ConveyorError(
    Code.NotFound,
    `Cannot get dead letter ${quote(id)}: this node does not have it`,
  );
}

/** Reads a dead letter of another process. InvalidArgument if data for a replay is missing. */
export function letterOf(letter: DeadLetter): FailedRecord {
  if (letter.record === undefined) {
    throw invalidArgument("letters.record", "must be set", undefined);
  }
  const { errorCode, errorMessage, attempts, firstFailure, lastFailure } =
    letter;
  const nowMs = systemClock.nowMs();
  return {
    record: recordCodec.encode(letter.record),
    ...letter.sourceRecord &&
      { sourceRecord: recordCodec.encode(letter.sourceRecord) },
    ...letter.sentTo?.length && { sentTo: letter.sentTo },
    ...letter.onlySinks?.length && { onlySinks: letter.onlySinks },
    ...letter.checksum && { checksum: letter.checksum },
    ...letter.firstError && { firstError: letter.firstError },
    pipelineId: requiredString("letters.pipeline_id", letter.pipelineId),
    stageId: requiredString("letters.stage_id", letter.stageId),
    lineage: integerOption("letters.lineage", letter.lineage, 0, 0),
    errorCode,
    errorMessage,
    attempts,
    firstFailureMs: msOf(firstFailure) ?? nowMs,
    lastFailureMs: msOf(lastFailure) ?? nowMs,
    replayOf: undefined,
    ...isNamed(letter.deadLetterId, nowMs)
      ? { keptAs: letter.deadLetterId }
      : {},
  };
}

/**
 * True if the dead letter has an id from its sender. An id from the future, made by a fast clock, does not count, as
 * all later dead letters would sort before it.
 */
function isNamed(id: string, nowMs: number): boolean {
  if (id === "") return false;
  const atMs = namedAtMs(id);
  if (atMs !== undefined) return atMs <= nowMs + letterClockSkewMsMax;
  throw invalidArgument(
    "letters.dead_letter_id",
    "must be empty, or an id as routers make it",
    id,
  );
}

/** Keeps the expiry of a moved dead letter within the times that a router can have set. */
function expiryOf(time: Timestamp): number {
  const latestMs = systemClock.nowMs() + deadLetterAgeMsMax;
  return Math.min(Math.max(0, timeOf(time)), latestMs);
}

/** A filter with fields from a higher layer, which knows renamed pipelines. These fields do not reach another router. */
export type ResolvedFilter =
  & DeadLetterFilter
  & Pick<LetterFilter, "isInReach" | "skipsKeyless">;

/** Limits the number of ids in a filter. */
function filterOf(filter: ResolvedFilter | undefined): LetterFilter {
  if (filter === undefined) return {};
  const { pipelineId, stageId, errorCode, deadLetterIds: ids } = filter;
  if (ids.length > letterIdsMax) {
    throw new ConveyorError(
      Code.InvalidArgument,
      `filter.dead_letter_ids must be at most ${letterIdsMax}, found ${ids.length}`,
    );
  }
  return {
    ...pipelineId && { pipelineId },
    ...stageId && { stageId },
    ...errorCode && { errorCode },
    ...filter.failedFrom && { failedFromMs: timeOf(filter.failedFrom) },
    ...filter.failedBefore && { failedBeforeMs: timeOf(filter.failedBefore) },
    ...ids.length > 0 && { ids },
    ...filter.isInReach && { isInReach: filter.isInReach },
    ...filter.skipsKeyless && { skipsKeyless: true },
  };
}

/** In ms since 1970. */
function timeOf(time: Timestamp): number {
  return msOf(time)!;
}

/** Reads the filter. An empty one is InvalidArgument, as it would select everything by mistake. */
export function selective(
  what: string,
  given: ResolvedFilter | undefined,
): LetterFilter {
  const filter = filterOf(given);
  if (Object.keys(filter).some((key) => key !== "isInReach")) return filter;
  throw new ConveyorError(
    Code.InvalidArgument,
    `Cannot ${what} dead letters: set at least one field of filter, to select them`,
  );
}
