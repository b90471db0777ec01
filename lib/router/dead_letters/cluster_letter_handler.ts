/** DeadLetters for a cluster. A call that names another router is passed on to it. */
import type { MessageInit } from "../../../proto/codec.ts";
import type {
  CancelReplayRequest,
  CancelReplayResponse,
  DeadLetter,
  DeadLetterFilter,
  DeadLetterStats,
  DeadLetterStatsRequest,
  DiscardDeadLettersRequest,
  DiscardResult,
  FoundDeadLetters,
  GetDeadLetterRequest,
  LetterHolders,
  ListDeadLettersRequest,
  ListReplaysRequest,
  MovedDeadLetters,
  MoveDeadLettersRequest,
  ReplayDeadLettersRequest,
  ReplayJob,
  ReplayJobs as JobList,
  SearchDeadLettersRequest,
} from "../../../proto/messages/dead_letters.ts";
import { codecNamed } from "../../../proto/schema.ts";
import type { Method } from "../../../proto/service.ts";
import { lettersService } from "../../../proto/services.ts";
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError, notAccepted } from "../../base/errors.ts";
import { NamePatterns } from "../../base/name_patterns.ts";
import { nameFactsOf } from "../../core/cluster/state/name_facts.ts";
import { Reach } from "../../core/net/access/reach.ts";
import { requiredString } from "../../base/options.ts";
import type { CallContext, Handlers } from "../../core/net/rpc/handler.ts";
import {
  deadLetterService,
  notStored,
  selective,
  type ServedMethods,
} from "../../core/dead_letters/dead_letter_handler.ts";
import { audit, authorOf } from "../handlers/audit.ts";
import { noteDiscard } from "./discard_notes.ts";
import { keepingBuffers } from "./keeping_buffers.ts";
import type { LetterMover, LetterMoverParts } from "./letter_mover.ts";
import { ReplayCounts, type Result } from "./replay_job.ts";
import { ReplayJobs, type ReplayJobsParts } from "./replay_jobs.ts";
import type { GetBlocked } from "./blocked_record.ts";
import type { SetAside } from "./set_aside.ts";
import type { OwnLetters } from "./shown_letters.ts";
import type { LogFields } from "../../base/log.ts";

const { methods } = deadLetterService;
const noFilter = codecNamed<DeadLetterFilter>(
  "conveyor.router.DeadLetterFilter",
).decode(new Uint8Array());
/** A search that finds all that its filter selects. */
export const plainSearch = { reason: "", text: "", where: "", after: "" };

export interface ClusterLetterParts extends LetterMoverParts {
  readonly own: OwnLetters;
  readonly mover: LetterMover;
  readonly setAside: SetAside;
  readonly getBlocked: GetBlocked;
  readonly effectOf: ReplayJobsParts["effectOf"];
  readonly runningReplays: ReplayJobsParts["runningReplays"];
}

/** The dashboard calls without a peer, and logs its own audit lines. */
type Context = CallContext | Pick<CallContext, "signal" | "reach">;

interface Filtered {
  readonly filter?: DeadLetterFilter | undefined;
}

export class ClusterLetterHandler implements Required<Handlers<ServedMethods>> {
  readonly #parts: ClusterLetterParts;
  readonly keep: OwnLetters["keep"];
  readonly setAside: SetAside;
  readonly getBlocked: GetBlocked;
  readonly jobs: ReplayJobs;

  constructor(parts: ClusterLetterParts) {
    this.#parts = parts;
    this.keep = parts.own.keep;
    this.setAside = parts.setAside;
    this.getBlocked = parts.getBlocked;
    this.jobs = new ReplayJobs({
      ...parts,
      state: parts.replicated.state,
      holders: {
        search: (request, signal) => this.search(request, { signal }),
        list: (filter, signal) => this.letters(filter, signal),
        replay: (...run) => this.#replayAt(...run),
      },
    });
  }

  list(
    asked: ListDeadLettersRequest,
    context: Context,
  ): AsyncIterable<Uint8Array> {
    const request = this.#limited(asked, context);
    return this.#stream(methods.list, request, context) ??
      this.#parts.own.list(request, context);
  }

  /** Like `list`, for a caller in this process. */
  async *letters(
    filter: DeadLetterFilter,
    signal: AbortSignal,
  ): AsyncGenerator<DeadLetter> {
    const request = { filter, pageSize: 0, pageToken: "" };
    for await (const bytes of this.list(request, { signal })) {
      yield lettersService.methods.list.response.decode(bytes);
    }
  }

  async get(
    request: GetDeadLetterRequest,
    context: Context,
  ): Promise<Uint8Array> {
    const { deadLetterId: id, nodeId } = request;
    const other = this.#other(nodeId);
    if (other === undefined) return await this.#parts.own.get(request);
    // The role of a router may list dead letters, but not get them.
    const filter = { deadLetterIds: [requiredString("dead_letter_id", id)] };
    const found = this.#parts.peers.stream(
      other,
      methods.list,
      { filter },
      context.signal,
    );
    for await (const letter of found) return letter;
    throw notStored(id);
  }

  async *replay(
    request: ReplayDeadLettersRequest,
    context: CallContext,
  ): AsyncGenerator<Result, void, void> {
    const { foundBy, fromSource, force } = request;
    if (foundBy && request.filter) {
      throw notAccepted("found_by", 'it must not be set beside "filter"');
    }
    const asked = foundBy ?? { ...plainSearch, filter: request.filter };
    const { filter = noFilter } = this.#limited(asked, context);
    const search = { ...asked, filter };
    if (!search.text && !search.where) selective("replay", filter);
    const selection = { ...selectionOf(search), ...force && { force } };
    if (request.isPartOfJob && !foundBy) {
      return yield* this.#replayPart(filter, fromSource, context);
    }
    const order = { searches: [search], fromSource, force, selection };
    const job = await this.jobs.start({ ...order, isFollowed: true }, context);
    yield* job.results(context.signal);
  }

  /** Replays for the job of another router. A replay that is cancelled has changed something too. */
  async *#replayPart(
    filter: DeadLetterFilter,
    fromSource: boolean,
    context: CallContext,
  ): AsyncGenerator<Result, void, void> {
    const counts = new ReplayCounts();
    try {
      const results = this.#replayAt(filter, fromSource, context.signal);
      for await (const result of results) {
        counts.add(result);
        yield result;
      }
    } finally {
      const { settled, failed } = counts;
      const selection = selectionOf({ filter });
      audit(context, "letters replay", { settled, failed, ...selection });
    }
  }

  #replayAt(
    filter: DeadLetterFilter,
    fromSource: boolean,
    signal: AbortSignal,
  ): AsyncIterable<Result> {
    const request = { filter, fromSource, force: true, isPartOfJob: true };
    return this.#stream(methods.replay, request, { signal }) ??
      this.#parts.own.replay(request, { signal });
  }

  async listReplays(
    asked: ListReplaysRequest,
    context: Context,
  ): Promise<JobList> {
    const request = this.#limited(asked, context);
    return await this.#call(methods.listReplays, request, context) ??
      { jobs: this.#jobsOf(request) };
  }

  async cancelReplay(
    asked: CancelReplayRequest,
    context: CallContext,
  ): Promise<CancelReplayResponse> {
    const replay = requiredString("replay_id", asked.replayId);
    const request = this.#limited(asked, context);
    const { job } = await this.#call(methods.cancelReplay, request, context) ??
      this.#cancel(request, authorOf(context));
    if (job) audit(context, "letters cancel", { replay });
    return { job };
  }

  #cancel(request: CancelReplayRequest, author: string): CancelReplayResponse {
    const { replayId } = request;
    const find = () =>
      this.#jobsOf(request).find((job) => job.replayId === replayId);
    const reason = `The replay was cancelled by ${author}`;
    if (find()) {
      this.jobs.stop(replayId, new ConveyorError(Code.Aborted, reason));
    }
    return { job: find() };
  }

  #jobsOf({ filter = noFilter }: Filtered): ReplayJob[] {
    const { pipelineId, only } = filter;
    const facts = nameFactsOf(this.#parts.replicated.state);
    const reach = only ? new Reach(NamePatterns.of(only), facts) : undefined;
    const matches = (id: string): boolean =>
      (!pipelineId || id === pipelineId) &&
      reach?.has(id, "pipeline") !== false;
    return this.jobs.all.filter((job) => job.pipelineIds.every(matches));
  }

  search(
    asked: SearchDeadLettersRequest,
    context: Context,
  ): AsyncIterable<FoundDeadLetters> {
    const request = this.#limited(asked, context);
    return this.#stream(methods.search, request, context) ??
      this.#parts.own.search(request, context);
  }

  async discard(
    asked: DiscardDeadLettersRequest,
    context: Context,
  ): Promise<DiscardResult> {
    const request = this.#limited(asked, context);
    const { ids } = selective("discard", request.filter);
    const { count, counts = [] } = await this.stats(request, context);
    if (!ids && !request.yes) {
      const rule =
        `a discard without "dead_letter_ids" needs it. The filter selects ${count} dead letters`;
      throw notAccepted("yes", rule);
    }
    const result = await this.#call(methods.discard, request, context) ??
      await this.#parts.own.discard(request);
    const discarded = Number(result.discarded);
    if ("peer" in context) {
      audit(context, "letters discard", { discarded, ...selectionOf(request) });
    }
    const { replicated } = this.#parts;
    const pipelineIds = counts.map(({ pipelineId = "" }) => pipelineId);
    for (const id of new Set(pipelineIds)) await noteDiscard(replicated, id);
    const buffers = keepingBuffers(
      replicated.state,
      pipelineIds,
      systemClock.nowMs(),
    );
    return { discarded: result.discarded, buffers };
  }

  async stats(
    asked: DeadLetterStatsRequest,
    context: Context,
  ): Promise<MessageInit<DeadLetterStats>> {
    const request = this.#limited(asked, context);
    return await this.#call(methods.stats, request, context) ??
      await this.#parts.own.stats(request);
  }

  listHolders(_: unknown, { reach }: CallContext): LetterHolders {
    const holders = this.#parts.peers.expected.map(
      (id) => {
        const count = this.#parts.counts.of(id, reach);
        return {
          nodeId: BigInt(id),
          ...count !== undefined && { count: BigInt(count) },
        };
      },
    );
    return { holders };
  }

  async *move(
    { nodeId }: MoveDeadLettersRequest,
    context: CallContext,
  ): AsyncGenerator<MovedDeadLetters, void, void> {
    const node = this.#other(nodeId) ?? this.#parts.nodeId;
    let moved = 0;
    try {
      for await (const some of this.#parts.mover.move(node, context.signal)) {
        moved += Number(some.count);
        yield some;
      }
    } finally {
      if (moved > 0) audit(context, "letters move", { node, moved });
    }
  }

  /** Another router gets the node token, so the request itself must carry the limits of the caller. */
  #limited<I extends Filtered>(request: I, { reach }: Context): I {
    const { filter = noFilter } = request;
    if (!reach || reach.patterns.matchesAll) return request;
    if (filter.pipelineId && reach.has(filter.pipelineId, "pipeline")) {
      return request;
    }
    return { ...request, filter: { ...filter, only: `${reach.patterns}` } };
  }

  /** Undefined if the request is for this router. So is the result of `#stream`. */
  async #call<I extends Filtered, O>(
    method: Method<I, O, "unary">,
    request: I,
    { signal }: Context,
  ): Promise<O | undefined> {
    const other = this.#other(request.filter?.nodeId);
    if (other === undefined) return undefined;
    const asking = { signal, timeoutMs: undefined };
    return await this.#parts.peers.call(
      other,
      method,
      request as MessageInit<I>,
      asking,
    );
  }

  #stream<I extends Filtered, O>(
    method: Method<I, O, "server_stream">,
    request: I,
    { signal }: Context,
  ): AsyncIterable<O> | undefined {
    const other = this.#other(request.filter?.nodeId);
    return other === undefined ? undefined : this.#parts.peers.stream(
      other,
      method,
      request as MessageInit<I>,
      signal,
    );
  }

  /** The id of another member. Undefined for this router. */
  #other(nodeId: bigint | undefined): number | undefined {
    const id = Number(nodeId ?? this.#parts.nodeId);
    if (id === this.#parts.nodeId) return undefined;
    if (this.#parts.peers.members.includes(id)) return id;
    throw new ConveyorError(
      Code.NotFound,
      `Cannot find node ${nodeId}: it is not a member`,
    );
  }
}

/** Says which dead letters the caller has selected. A text or a condition can name a person, so it is left out. */
function selectionOf(
  { filter, text, where }:
    & Filtered
    & Partial<Pick<SearchDeadLettersRequest, "text" | "where">>,
): LogFields {
  const selection = Object.entries({
    pipeline: filter?.pipelineId,
    stage: filter?.stageId,
    code: filter?.errorCode,
    ids: filter?.deadLetterIds.join(),
    searched: Boolean(text || where),
  });
  return Object.fromEntries(selection.filter(([, value]) => value));
}
