/** Resets a source to a number, to its beginning, or to a time. */
import type { MessageInit } from "../../../../proto/codec.ts";
import type {
  ResetSourceForSinksRequest,
  ResetSourceOffsetRequest,
  ResetSourceOffsetResponse,
  ResetSourceToTimeRequest,
  ResetSourceToTimeResponse,
} from "../../../../proto/messages/checkpoint.ts";
import type { ResetOffsets } from "../../../../proto/messages/state.ts";
import { Code, ConveyorError, invalidArgument } from "../../../base/errors.ts";
import { wordsOf } from "../../../connectors/connectors.ts";
import { firstNumber } from "../../../sdk/cursors/cursor_store.ts";
import {
  connectorOf,
  findTime,
  futureWarning,
  sinceOf,
} from "../../hosting/stages/find_time.ts";
import type { ConnectorHost } from "../../hosting/stages/remote_driver.ts";
import { checkResetOfTotals } from "../../hosting/stages/reset_totals.ts";
import {
  cursorPartitions,
  startCheckpoint,
  storedCursor,
} from "../../hosting/stages/start_cursors.ts";
import { withNextEras } from "../../hosting/stages/stored_eras.ts";
import { commitOffsets } from "../../../core/cluster/consensus/offset_changes.ts";
import type { ReplicatedState } from "../../../core/cluster/consensus/replicated_state.ts";
import type { CallContext } from "../../../core/net/rpc/handler.ts";
import { resetRefusal } from "../../../pipelines/plan/checks/replay_checks.ts";
import { hostedPlans } from "../../../pipelines/plan/stored_plan.ts";
import { audit } from "../audit.ts";
import { holdsIn } from "./offset_maps.ts";
import { requestIdOf } from "../request_id.ts";
import {
  forgottenKeys,
  keptKeys,
  movesBackInTime,
  movesBackTo,
  type ResetKeys,
} from "./reset_keys.ts";
import { rewind, type RewindParts } from "./source_rewinds.ts";
import { keepsSettled } from "../../../pipelines/plan/checks/rewind_checks.ts";
import { readerSuffix } from "../../../core/topology/buffer_stages.ts";

/** Start cursors that a reset stores at the same time. Those of further partitions wait. */
const startSavesAtOnce = 256;

/** Each method needs a state that is up to date. */
export class SourceResets {
  readonly #replicated: ReplicatedState;
  readonly #host: ConnectorHost | undefined;
  readonly #parts: RewindParts;

  constructor(
    replicated: ReplicatedState,
    host?: ConnectorHost,
    services?: RewindParts["services"],
  ) {
    this.#replicated = replicated;
    this.#host = host;
    this.#parts = { replicated, host, services };
  }

  async toNumber(
    { sourceId, partition, next }: ResetSourceOffsetRequest,
    context: CallContext,
  ): Promise<MessageInit<ResetSourceOffsetResponse>> {
    const { state } = this.#replicated;
    this.#requireWayBack(sourceId);
    const isKept = this.#isKeptBuffer(sourceId);
    if (
      next > 0n && (isKept || storedCursor(state, sourceId, partition ?? 0))
    ) {
      const rule =
        "must be 0, because a source with cursors can only start again at its beginning, or at a time";
      throw invalidArgument("next", rule, next);
    }
    if (isKept) {
      const { cursors, warnings } = await rewind(this.#parts, {
        sourceId,
        partition,
      }, context);
      return { partitions: Object.keys(cursors).map(Number), warnings };
    }
    const partitions = partition === undefined ? [] : [partition];
    const started = partition === undefined
      ? cursorPartitions(state, sourceId)
      : partitions;
    if (this.#host) {
      await checkResetOfTotals(this.#host, state, sourceId, started);
    }
    const keys = this.#keysAfter(
      sourceId,
      movesBackTo(state, sourceId, partition, next),
    );
    await this.#saveStarts(sourceId, started, new Map(), context.signal);
    const resumed = started.filter((it) => storedCursor(state, sourceId, it));
    await this.#giveOffsets(sourceId, resumed);
    const { holds } = holdsIn(state, sourceId, partition);
    await this.#reset({ sourceId, partitions, next }, keys, context);
    audit(context, "offsets reset", { source: sourceId });
    const { epochs } = holdsIn(state, sourceId, partition);
    // The reset has removed the holds, but its source may continue without a restart.
    const held = Object.entries(holds).map(([partition, hold]) => ({
      sourceId,
      partition: Number(partition),
      offset: undefined,
      hold,
      epoch: Number(epochs[Number(partition)]),
    }));
    if (held.length > 0) await commitOffsets(this.#replicated, held);
    return {
      partitions: Object.keys(epochs).map(Number),
      since: sinceOf(state, sourceId),
      warnings: [...keys.warnings],
    };
  }

  async toTime(
    request: ResetSourceToTimeRequest,
    context: CallContext,
  ): Promise<MessageInit<ResetSourceToTimeResponse>> {
    const { state } = this.#replicated, { sourceId, time } = request;
    this.#requireWayBack(sourceId);
    if (this.#isKeptBuffer(sourceId)) {
      return await rewind(this.#parts, request, context);
    }
    const { cursors, warning } = await findTime(this.#host, state, request);
    const partitions = [...cursors.keys()];
    const keys = this.#keysAfter(
      sourceId,
      movesBackInTime(state, sourceId, time, cursors),
    );
    await this.#saveStarts(sourceId, partitions, cursors, context.signal);
    await this.#giveOffsets(sourceId, partitions);
    await this.#reset({ sourceId, partitions, next: 0n }, keys, context);
    audit(context, "offsets reset", { source: sourceId, to: time });
    const places = partitions.map((
      each,
    ) => [each, wordsOf(cursors.get(each)!) ?? `at ${time}`]);
    const warnings = [warning, futureWarning(time), ...keys.warnings]
      .filter((each) => each !== undefined);
    return { cursors: Object.fromEntries(places), warnings };
  }

  forSinks(
    request: ResetSourceForSinksRequest,
    context: CallContext,
  ): Promise<ResetSourceToTimeResponse> {
    if (request.sinks.length === 0) {
      throw invalidArgument("only", "must name at least one sink", []);
    }
    return rewind(this.#parts, request, context);
  }

  #keysAfter(sourceId: string, movesBack: boolean): ResetKeys {
    return movesBack
      ? forgottenKeys(this.#replicated.state, this.#parts.services, sourceId)
      : keptKeys;
  }

  /** A reset needs an offset. A partition lacks one without delivered records, or after a kill behind its first cursor. */
  async #giveOffsets(
    sourceId: string,
    partitions: readonly number[],
  ): Promise<void> {
    const { state } = this.#replicated;
    const unread = partitions.filter((each) => !state.position(sourceId, each))
      .map((partition) => ({ sourceId, partition, offset: firstNumber - 1n }));
    if (unread.length > 0) await commitOffsets(this.#replicated, unread);
  }

  /** No other system has the unread records of a buffer, so its reset must skip none. */
  #isKeptBuffer(sourceId: string): boolean {
    const source = sourceId.endsWith(readerSuffix) &&
      connectorOf(this.#replicated.state, sourceId);
    return !!source && keepsSettled(source.plan);
  }

  #requireWayBack(sourceId: string): void {
    for (const plan of hostedPlans(this.#replicated.state.pipelines.list())) {
      const reason = resetRefusal(plan, sourceId);
      if (!reason) continue;
      throw new ConveyorError(
        Code.FailedPrecondition,
        `Cannot reset source "${sourceId}", which cannot go back: ${reason}. A buffer with "keep" can send the records again that arrive after you have set it`,
      );
    }
  }

  /** Comes before every reset, which would otherwise lead to the cursors of an earlier one. */
  async #saveStarts(
    sourceId: string,
    partitions: readonly number[],
    cursors: ReadonlyMap<number, string>,
    signal: AbortSignal,
  ): Promise<void> {
    const { state } = this.#replicated;
    const starts = partitions.flatMap((each) =>
      startCheckpoint(state, sourceId, each, cursors.get(each)) ?? []
    );
    while (starts.length > 0) {
      const some = starts.splice(0, startSavesAtOnce);
      await Promise.all(
        some.map((saveCheckpoint) =>
          this.#replicated.change("store where a source starts", {
            saveCheckpoint,
          }, signal)
        ),
      );
    }
  }

  async #reset(
    resetOffsets: ResetOffsets,
    { eras }: ResetKeys,
    context: CallContext,
  ): Promise<void> {
    await withNextEras(
      this.#replicated,
      eras,
      context.signal,
      () =>
        this.#replicated.change(
          `reset the offsets of source "${resetOffsets.sourceId}"`,
          { resetOffsets },
          context.signal,
          requestIdOf(context),
        ),
    );
  }
}
