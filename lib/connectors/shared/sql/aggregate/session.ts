/** Writes each batch in one transaction. If the server refuses a row, the batch goes in halves until one event fails alone. */
import { systemClock } from "../../../../base/clock.ts";
import { Code, ConveyorError } from "../../../../base/errors.ts";
import type { SessionCall } from "../../connection/session_writer.ts";
import type { StageContext } from "../../contract/contract.ts";
import type { KeyOrigins } from "../../contract/facts.ts";
import { encodingFault } from "../../sink/write_encoded.ts";
import type { BatchView } from "../../../../core/records/batch_view.ts";
import { inHalves } from "../halves.ts";
import { aggregateIdleMs } from "../limits.ts";
import { tableMisfit } from "../table.ts";
import { type Definition, definitionOf } from "./definition.ts";
import type { EmptyColumns } from "./empty_columns.ts";
import { type Event, EventReader } from "./events.ts";
import {
  closedAt,
  firstHead,
  headConflict,
  noLedger,
  noOrigins,
  withOrigins,
} from "./head.ts";
import type { AggregateOptions } from "./options.ts";
import { prepareTables, type Target } from "./setup.ts";
import type { Changes, Store, Stored, Write } from "./store.ts";
import { markConflict, tableMark } from "./table_mark.ts";
import { type Known, Tally } from "./tally.ts";
import { isoText } from "./windows.ts";

/** `tally` is absent if the transaction only clears the ledger of an emptied table. */
type Step = Changes & { readonly tally?: Tally };

/** Adds up these records of the batch. */
type Count = (indexes: readonly number[], known?: Known) => Tally;

/** The origins count only for a stored stage that lacks `id`. */
async function originsOf(
  { aggregate }: AggregateOptions,
  stage: StageContext,
): Promise<KeyOrigins> {
  return !aggregate!.id && await stage.keyOrigins?.() || noOrigins;
}

/** A failed call closes its connection, so the next session checks the tables again. */
export class TotalsSession {
  readonly #store: Store;
  readonly #options: AggregateOptions;
  readonly #stage: StageContext;
  readonly #definition: Definition;
  readonly #empty: EmptyColumns;
  #origins = noOrigins;
  #target: Target | undefined;

  constructor(
    store: Store,
    options: AggregateOptions,
    stage: StageContext,
    empty: EmptyColumns,
  ) {
    this.#empty = empty;
    this.#store = store;
    this.#options = options;
    this.#stage = stage;
    this.#definition = definitionOf(options.aggregate!);
  }

  async #prepare(): Promise<void> {
    const options = this.#options;
    // An edit of other stages does not restart the sink.
    this.#origins = await originsOf(options, this.#stage);
    this.#target ??= await prepareTables(this.#store, options, this.#origins);
  }

  async write(batch: BatchView, call: SessionCall): Promise<void> {
    const searchEndMs = systemClock.monotonicMs() + call.timeoutMs / 2;
    await this.#prepare();
    const count = this.#counter(batch, call);
    const addInHalves = async (indexes: readonly number[]): Promise<void> => {
      try {
        await this.#add(batch, indexes, count, call);
      } catch (error) {
        const fault = await this.#store.writeFault(error);
        if (fault.code !== Code.InvalidArgument) throw fault;
        if (indexes.length === 1) call.refuse(indexes[0]!, fault);
        else await inHalves(indexes, addInHalves, searchEndMs);
      }
    };
    await addInHalves([...Array(batch.count).keys()]);
  }

  /** The counter refuses each record that is no valid event, once. */
  #counter(batch: BatchView, call: SessionCall): Count {
    const definition = this.#definition, { pipelineId } = this.#stage;
    const reader = new EventReader(batch.inPlace, definition, pipelineId);
    const refused = new Set<number>();
    return (indexes, known) => {
      const tally = new Tally(definition.values, known);
      for (const i of indexes) {
        try {
          const event = reader.read(i);
          if (event) tally.add(event);
        } catch (error) {
          if (!refused.has(i)) call.refuse(i, encodingFault(error));
          refused.add(i);
        }
      }
      return tally;
    };
  }

  async #add(
    batch: BatchView,
    indexes: readonly number[],
    count: Count,
    call: SessionCall,
  ): Promise<void> {
    const first = count(indexes);
    const write = {
      ...this.#target!,
      ...first.keys,
      timeoutMs: call.timeoutMs,
    };
    if (write.pages.length === 0) return;
    const tallyFor = (known: Known) =>
      first.fits(known) ? first : count(indexes, known);
    let step: Step;
    do {
      step = await this.#transact(write, tallyFor, indexes.length > 1);
    } while (!step.tally);
    const { late, repeats } = step.tally;
    for (const event of late) call.refuse(event.i, this.#lateness(event, step));
    call.written(indexes);
    this.#empty.see(write.columns, step.rows, batch, indexes);
    if (repeats > 0) this.#stage.countValues("repeat", repeats);
  }

  /** On a narrow link, the server takes a large write for a frozen router. After a timeout, the stage sends halves. */
  async #transact(
    write: Write,
    tallyFor: (known: Known) => Tally,
    hasHalves: boolean,
  ): Promise<Step> {
    const lateMs = systemClock.monotonicMs() + aggregateIdleMs;
    let hadTurn = false;
    try {
      return await this.#store.transact(write, (stored) => {
        hadTurn = true;
        return this.#step(stored, tallyFor);
      });
    } catch (error) {
      const { code, message } = await this.#store.writeFault(error);
      const isLate = hadTurn && systemClock.monotonicMs() >= lateMs;
      if (code !== Code.Unavailable || !isLate || !hasHalves) throw error;
      throw new ConveyorError(Code.DeadlineExceeded, message, { cause: error });
    }
  }

  #step(stored: Stored, tallyFor: (known: Known) => Tally): Step {
    const definition = this.#definition, { hasRows, hasPages, now } = stored;
    if (!stored.head) {
      throw tableMisfit(
        this.#options,
        "its row in _conveyor_aggregates is gone",
      );
    }
    const before = hasRows ? stored.head : firstHead(definition);
    if (!hasRows && hasPages) {
      const forgetUpTo = Number.MAX_SAFE_INTEGER;
      return { head: before, pages: [], rows: [], forgetUpTo };
    }
    const mark = tableMark(this.#target!.tables);
    const conflict = headConflict(before, definition, this.#origins) ??
      markConflict(stored.states.map(([, state]) => state), mark);
    if (conflict) throw tableMisfit(this.#options, conflict);
    const closed = closedAt(before, definition, now);
    const tally = tallyFor({ pages: stored.pages, closed });
    const origins = { ...this.#origins, ...!tally.hasLineage && { edges: [] } };
    const head = { ...withOrigins(before, origins), closed };
    const { pages, rows } = tally.addedTo(stored, mark);
    // Only closed windows take pages out of a ledger.
    const needsPages = before.closed === null
      ? hasRows
      : rows.some((it) => !it.isNew);
    if (needsPages && !hasPages) throw tableMisfit(this.#options, noLedger);
    return { head, pages, rows, forgetUpTo: closed, tally };
  }

  #lateness({ group }: Event, { head }: Step): ConveyorError {
    const { part } = this.#definition.window!.time;
    return new ConveyorError(
      Code.InvalidArgument,
      `The time ${part} must be in an open window, found the window from ${
        isoText(group.window!.start)
      }. "close_after" has closed the windows up to ${
        isoText(head.closed!)
      }, and the ledger no longer knows their events`,
    );
  }
}
