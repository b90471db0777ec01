/** Lists, replays and discards dead letters. */
import {
  Code,
  ConveyorError,
  hasCode,
  invalidArgument,
  notAccepted,
  quote,
} from "../lib/base/errors.ts";
import { requiredString } from "../lib/base/options.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../lib/base/unknown_options.ts";
import { withViews } from "../lib/core/records/plain_views.ts";
import {
  callNames,
  type ConnectOptions,
} from "../lib/core/net/channel_options.ts";
import { onlyItem } from "../lib/core/net/only_item.ts";
import { reopened } from "../lib/core/net/reopening.ts";
import type { CallOptions } from "../lib/core/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  DeadLetter,
  DeadLetterFilter,
  DeadLetterStats,
  KeepingBuffer,
  LetterHolder,
  MovedDeadLetters,
  ReplayJob,
  ReplayResult,
  SetAsideResult,
} from "../proto/messages/dead_letters.ts";
import { lettersService } from "../proto/services.ts";
import { Client } from "./client.ts";
import { idParts, idsIn } from "./letter_searches.ts";
import { sumOfStats } from "./letter_sums.ts";
import {
  type ReceivedRecord,
  type RecordInit,
  type RecordInput,
  withPayload,
} from "./records.ts";

const { methods } = lettersService;
const filterNames = optionNames<LetterSelection>({
  where: true,
  search: true,
  pipelineId: true,
  stageId: true,
  errorCode: true,
  failedFrom: true,
  failedBefore: true,
  deadLetterIds: true,
  nodeId: true,
  only: true,
});

const noAnswerYet =
  "there is no answer yet. If the record is in a call, it is set aside when that call fails. Ask again to learn the outcome";

/** Selects dead letters. All fields that are set must match. An empty list of `deadLetterIds` selects none. */
export interface LetterSelection extends MessageInit<DeadLetterFilter> {
  /** A CEL expression, such as `record.json.id == 7`. It must hold for the record, or for the source's record. */
  readonly where?: string | undefined;
  /** A part of the id, an error, the record or the source's record, in any case. */
  readonly search?: string | undefined;
}

/** Options of the calls that take a `LetterSelection`. */
export interface SelectOptions extends CallOptions {
  /** Learns of dead letters that are left out because `where` has failed on them, and why it has for the first. */
  readonly onUntested?: (count: number, reason: string) => void;
}

/** A `DeadLetter` whose records have `json` and `text`. */
export interface ReceivedLetter extends DeadLetter {
  /** The record as it entered the stage that failed. If `omittedBytes` is set, only its id. */
  record?: ReceivedRecord | undefined;
  /** The record as its source sent it, if a stage has changed it. */
  sourceRecord?: ReceivedRecord | undefined;
}

/** A dead letter to store. */
export interface LetterInit<R = RecordInit>
  extends Omit<MessageInit<DeadLetter>, "record"> {
  /** The record as it entered the stage that failed. */
  readonly record?: R | undefined;
}

/** Options of `DeadLetterClient.list`. */
export interface ListLettersOptions extends SelectOptions {
  /** Largest number of dead letters. @default all */
  readonly pageSize?: number;
  /** Only dead letters after this id. @default from the first */
  readonly pageToken?: string;
}

/** Options of `DeadLetterClient.get`. */
export interface GetLetterOptions extends CallOptions {
  /** The router that stores the dead letter. @default the connected router */
  readonly nodeId?: bigint;
}

/** Options of `DeadLetterClient.replay`. */
export interface ReplayOptions extends CallOptions {
  /** Sends the source's record through all stages again, instead of the failed record from its stage. @default false */
  readonly fromSource?: boolean;
  /** Confirms a replay that may overwrite newer data at a sink. @default false */
  readonly force?: boolean;
}

/** Options of `DeadLetterClient.discard`. */
export interface DiscardOptions extends SelectOptions {
  /** Confirms a selection without `deadLetterIds`. @default false */
  readonly yes?: boolean;
  /** Learns of a buffer with `keep` that can still have the records. It can come several times. */
  readonly onBuffer?: (buffer: KeepingBuffer) => void;
}

/**
 * Manages the dead letters of a router. Every router keeps those of its own stages. `holders` lists
 * the routers of a cluster, and `nodeId` in a filter reaches each of them. A replayed dead letter keeps its id and its history, and is deleted only
 * when its record is settled.
 *
 * Every method rejects with a `ConveyorError`: `NotFound` if there is no such dead letter,
 * `InvalidArgument` for a replay or a discard without any selection, and the call's own status
 * otherwise.
 *
 * @example Replay the records that a broken service refused
 * ```ts
 * import { DeadLetterClient, ReplayStatus } from "@conveyor/grpc";
 *
 * async function replay(router: string, stageId: string): Promise<number> {
 *   await using letters = await DeadLetterClient.connect(router);
 *   let settled = 0;
 *   for await (const { status } of letters.replay({ stageId })) {
 *     if (status === ReplayStatus.Settled) settled++;
 *   }
 *   return settled;
 * }
 * ```
 */
export class DeadLetterClient extends Client {
  /** The options that the calls of this client take. */
  protected override readonly callNames: readonly string[] = [
    ...callNames,
    "pageSize",
    "pageToken",
    "nodeId",
    "fromSource",
    "force",
    "yes",
    "onUntested",
    "onBuffer",
  ];

  /** Connects to a router. Rejects with Unavailable if it does not answer in time. */
  static async connect(
    router: string,
    options?: ConnectOptions,
  ): Promise<DeadLetterClient> {
    const { RouterChannel } = await import("./router_channel.ts");
    return new DeadLetterClient(await RouterChannel.connect(router, options));
  }

  /**
   * The selected dead letters, oldest first. If a record is too large for a message,
   * its entry has only the id and `omittedBytes`. A replay sends it whole. After a reset by a proxy,
   * the list goes on behind its last entry.
   */
  list(
    selection: LetterSelection = {},
    { pageSize = 0, pageToken = "", ...options }: ListLettersOptions = {},
  ): AsyncIterable<ReceivedLetter> {
    requireSelection(selection);
    const { transport } = this, page = { pageSize, pageToken };
    const filters = (call: CallOptions) =>
      this.#filters(selection, call, page.pageToken);
    let progressed = false;
    async function* rest(
      call: () => CallOptions,
    ): AsyncGenerator<ReceivedLetter> {
      progressed = false;
      for await (const filter of filters(call())) {
        const request = onlyItem({ filter, ...page });
        const letters = transport.stream(methods.list, request, call());
        for await (const letter of letters) {
          page.pageToken = letter.deadLetterId;
          progressed = true;
          yield received(letter);
          if (pageSize > 0 && --page.pageSize === 0) return;
        }
      }
    }
    return reopened(rest, options, () => ({ progressed, answered: false }));
  }

  /** One dead letter, with the record as it entered the stage that failed. */
  async get(
    deadLetterId: string,
    { nodeId, ...options }: GetLetterOptions = {},
  ): Promise<ReceivedLetter> {
    return received(
      await this.call(
        methods.get,
        { deadLetterId: requiredString("deadLetterId", deadLetterId), nodeId },
        options,
      ),
    );
  }

  /**
   * Replays dead letters as fast as their stages take them, and yields the result of each. The replay is a job of
   * the router, which begins with the loop, and goes on if you leave it. Without `force`, the loop throws
   * `FailedPrecondition` before a replay that may overwrite newer data.
   */
  replay(
    selection: LetterSelection,
    { fromSource = false, force = false, ...call }: ReplayOptions = {},
  ): AsyncIterable<ReplayResult> {
    requireSelection(selection, "replay");
    const { where, search: text, ...filter } = selection;
    if (filter.deadLetterIds?.length === 0) return nothing();
    const chosen = where || text
      ? { foundBy: { filter, where, text } }
      : { filter };
    const request = onlyItem({ ...chosen, fromSource, force });
    return this.transport.stream(methods.replay, request, call);
  }

  /** The progress of the running replays that a router has started, and of the latest that have ended. */
  async replays(
    { nodeId, ...options }: GetLetterOptions = {},
  ): Promise<readonly ReplayJob[]> {
    const request = { filter: { nodeId } };
    return (await this.call(methods.listReplays, request, options)).jobs;
  }

  /** Lets a replay start no further dead letters. Resolves with undefined if the router does not have it. */
  async cancelReplay(
    replayId: string,
    { nodeId, ...options }: GetLetterOptions = {},
  ): Promise<ReplayJob | undefined> {
    requiredString("replayId", replayId);
    const request = { filter: { nodeId }, replayId };
    return (await this.call(methods.cancelReplay, request, options)).job;
  }

  /**
   * Deletes dead letters for good and resolves with their number. Those in a replay are kept. A selection
   * without `deadLetterIds` needs `yes`. Without it, the error has the number of dead letters.
   */
  async discard(
    selection: LetterSelection,
    { yes = false, ...options }: DiscardOptions = {},
  ): Promise<bigint> {
    requireSelection(selection, "discard");
    if (yes !== true && selection.deadLetterIds === undefined) {
      const { count } = await this.stats(selection, options);
      const rule =
        `a discard by a filter needs { yes: true }. This filter selects ${count} dead letters`;
      throw notAccepted("yes", rule);
    }
    let discarded = 0n;
    for await (const filter of this.#filters(selection, options)) {
      const answer = await this.call(methods.discard, { filter, yes }, options);
      discarded += answer.discarded;
      for (const buffer of answer.buffers) options.onBuffer?.(buffer);
    }
    return discarded;
  }

  /**
   * Makes a dead letter of a record that blocks its lane, in any router or sidecar. `recordName` is the `subject`
   * of the problem `record_blocked`. A repeated call does no harm. Rejects with `NotFound` if the record has passed.
   */
  async setAside(
    pipelineId: string,
    recordName: string,
    options?: CallOptions,
  ): Promise<SetAsideResult> {
    const request = {
      pipelineId: requiredString("pipelineId", pipelineId),
      recordName: requiredString("recordName", recordName),
    };
    // With retries, the router would get only a short time to wait for the record's running call.
    const once = { retry: { maxAttempts: 1 }, ...options };
    return await this.call(methods.setAside, request, once).catch((cause) => {
      if (!hasCode(cause, Code.DeadlineExceeded)) throw cause;
      const message = `Cannot set aside record ${
        quote(recordName)
      }: ${noAnswerYet}`;
      throw new ConveyorError(Code.DeadlineExceeded, message, { cause });
    });
  }

  /** The record that blocks a lane, as a dead letter without an id. `recordName` is as for `setAside`. */
  async blocked(
    recordName: string,
    options?: CallOptions,
  ): Promise<DeadLetter> {
    const request = { recordName: requiredString("recordName", recordName) };
    return await this.call(methods.getBlocked, request, options);
  }

  /** Stores dead letters of stages that run elsewhere. Resolves when all are on disk. */
  async keep(
    letters: readonly LetterInit<RecordInput>[],
    options?: CallOptions,
  ): Promise<void> {
    const request = {
      letters: Array.isArray(letters)
        ? letters.map(sent)
        : letters as readonly LetterInit[],
    };
    await this.call(methods.keep, request, options);
  }

  /** The routers of the cluster. */
  async holders(options?: CallOptions): Promise<readonly LetterHolder[]> {
    return (await this.call(methods.listHolders, {}, options)).holders;
  }

  /**
   * Moves all dead letters of a router to other routers, and yields the progress. The removal of a
   * router does that too, but within the timeout of its call.
   */
  move(
    nodeId: bigint,
    options: CallOptions = {},
  ): AsyncIterable<MovedDeadLetters> {
    return this.transport.stream(methods.move, onlyItem({ nodeId }), options);
  }

  /** The number of dead letters by pipeline, stage and kind of failure. */
  async stats(
    selection: LetterSelection = {},
    options: SelectOptions = {},
  ): Promise<DeadLetterStats> {
    requireSelection(selection);
    const parts: DeadLetterStats[] = [];
    for await (const filter of this.#filters(selection, options)) {
      parts.push(await this.call(methods.stats, { filter }, options));
    }
    return parts.length === 1 ? parts[0]! : sumOfStats(parts);
  }

  /** Filters that together select these dead letters after the id `after`, in ascending order. */
  async *#filters(
    { where, search: text, ...filter }: LetterSelection,
    options: SelectOptions,
    after = "",
  ): AsyncGenerator<MessageInit<DeadLetterFilter>> {
    if (filter.deadLetterIds?.length === 0) return;
    if (!where && !text) return yield filter;
    const request = { filter, where, text, after };
    const answers = this.transport.stream(
      methods.search,
      onlyItem(request),
      options,
    );
    for await (const found of answers) {
      const { untested, untestedReason } = found;
      if (untested > 0) options.onUntested?.(untested, untestedReason);
      for (const deadLetterIds of idParts(idsIn(found))) {
        yield { ...filter, deadLetterIds };
      }
    }
  }
}

/** With a misspelled or empty field, a selection would take more dead letters. A change refuses an undefined one too. */
function requireSelection(
  selection: LetterSelection,
  change?: "replay" | "discard",
): void {
  refuseUnknownOptions("a filter", selection, filterNames);
  for (const name of ["where", "search"] as const) {
    const value: unknown = selection[name];
    if (value === undefined && !(change && name in selection)) continue;
    if (typeof value === "string" && value.trim() !== "") continue;
    throw invalidArgument(name, "must be a text that is not empty", value);
  }
  const ids: unknown = selection.deadLetterIds;
  if (ids === undefined && !(change && "deadLetterIds" in selection)) return;
  if (Array.isArray(ids)) return;
  throw invalidArgument("deadLetterIds", "must be an array of ids", ids);
}

async function* nothing(): AsyncGenerator<never> {}

function received(letter: DeadLetter): ReceivedLetter {
  const { record, sourceRecord } = letter;
  return {
    ...letter,
    ...record && { record: withViews(record) },
    ...sourceRecord && { sourceRecord: withViews(sourceRecord) },
  };
}

/** The codec reports what is no dead letter. */
function sent(letter: LetterInit<RecordInput>): LetterInit {
  if (!letter?.record) return letter as LetterInit;
  const record = withPayload(letter.record);
  return record === letter.record
    ? letter as LetterInit
    : { ...letter, record };
}
