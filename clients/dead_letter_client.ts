/** Lists, replays and discards dead letters. */
import {
  asConveyorError,
  Code,
  ConveyorError,
  quote,
} from "../lib/base/errors.ts";
import { requiredString } from "../lib/base/options.ts";
import {
  optionNames,
  refuseUnknownOptions,
} from "../lib/base/unknown_options.ts";
import { withViews } from "../lib/data/plain_views.ts";
import { callNames, type ConnectOptions } from "../lib/net/channel_options.ts";
import { onlyItem } from "../lib/net/only_item.ts";
import { reopened } from "../lib/net/reopening.ts";
import type { CallOptions } from "../lib/net/transport.ts";
import type { MessageInit } from "../proto/codec.ts";
import type {
  DeadLetter,
  DeadLetterFilter,
  DeadLetterStats,
  LetterHolder,
  MovedDeadLetters,
  ReplayResult,
  SetAsideResult,
} from "../proto/messages/dead_letters.ts";
import { lettersService } from "../proto/services.ts";
import { Client } from "./client.ts";
import {
  type ReceivedRecord,
  type RecordInit,
  type RecordInput,
  withPayload,
} from "./records.ts";

const { methods } = lettersService;
const filterNames = optionNames<DeadLetterFilter>({
  pipelineId: true,
  stageId: true,
  errorCode: true,
  failedFrom: true,
  failedBefore: true,
  deadLetterIds: true,
  nodeId: true,
  only: true,
});

const unansweredReasons: Partial<Record<Code, string>> = {
  [Code.Unimplemented]:
    'the version of the called router or sidecar cannot do that. Call an upgraded router, or set "on_error: dead_letter" on the stage',
  [Code.DeadlineExceeded]:
    "there is no answer yet. If the record is in a call, it is set aside when that call fails. Ask again to learn the outcome",
};

/** A `DeadLetter` whose record has `json` and `text`. */
export interface ReceivedLetter extends DeadLetter {
  /** The record as it entered the stage that failed. If `omittedBytes` is set, only its id. */
  record?: ReceivedRecord | undefined;
}

/** A dead letter to store. */
export interface LetterInit<R = RecordInit>
  extends Omit<MessageInit<DeadLetter>, "record"> {
  /** The record as it entered the stage that failed. */
  readonly record?: R | undefined;
}

/** Options of `DeadLetterClient.list`. */
export interface ListLettersOptions extends CallOptions {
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
   * The dead letters that `filter` selects, oldest first. If a record is too large for a message,
   * its entry has only the id and `omittedBytes`. A replay sends it whole. After a reset by a proxy,
   * the list goes on behind its last entry.
   */
  list(
    filter: MessageInit<DeadLetterFilter> = {},
    { pageSize = 0, pageToken = "", ...call }: ListLettersOptions = {},
  ): AsyncIterable<ReceivedLetter> {
    requireFilter(filter);
    const { transport } = this, request = { filter, pageSize, pageToken };
    let progressed = false;
    async function* rest(
      call: () => CallOptions,
    ): AsyncGenerator<ReceivedLetter> {
      progressed = false;
      const letters = transport.stream(methods.list, onlyItem(request), call());
      for await (const letter of letters) {
        request.pageToken = letter.deadLetterId;
        progressed = true;
        yield received(letter);
        if (pageSize > 0 && --request.pageSize === 0) return;
      }
    }
    return reopened(rest, call, () => ({ progressed, answered: false }));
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
   * Replays dead letters as fast as their stages take them, and yields the result of each. Leaving
   * the loop stops the replay; records in flight still finish.
   */
  replay(
    filter: MessageInit<DeadLetterFilter>,
    { fromSource = false, ...call }: ReplayOptions = {},
  ): AsyncIterable<ReplayResult> {
    requireFilter(filter);
    const request = onlyItem({ filter, fromSource });
    return this.transport.stream(methods.replay, request, call);
  }

  /** Deletes dead letters for good and resolves with their number. Those in a replay are kept. */
  async discard(
    filter: MessageInit<DeadLetterFilter>,
    options?: CallOptions,
  ): Promise<bigint> {
    requireFilter(filter);
    const { discarded } = await this.call(methods.discard, { filter }, options);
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
      const { code } = asConveyorError(cause);
      const reason = unansweredReasons[code];
      if (reason === undefined) throw cause;
      const message = `Cannot set aside record ${quote(recordName)}: ${reason}`;
      throw new ConveyorError(code, message, { cause });
    });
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
    filter: MessageInit<DeadLetterFilter> = {},
    options?: CallOptions,
  ): Promise<DeadLetterStats> {
    requireFilter(filter);
    return await this.call(methods.stats, { filter }, options);
  }
}

/** With a misspelled field, a filter would select more dead letters. */
function requireFilter(filter: MessageInit<DeadLetterFilter>): void {
  refuseUnknownOptions("a filter", filter, filterNames);
}

function received(letter: DeadLetter): ReceivedLetter {
  const { record } = letter;
  return record ? { ...letter, record: withViews(record) } : letter;
}

/** The codec reports what is no dead letter. */
function sent(letter: LetterInit<RecordInput>): LetterInit {
  if (!letter?.record) return letter as LetterInit;
  const record = withPayload(letter.record);
  return record === letter.record
    ? letter as LetterInit
    : { ...letter, record };
}
