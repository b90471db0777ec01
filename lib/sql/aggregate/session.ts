/** Writes each batch in one transaction. If the server refuses a row, the batch goes in halves until one event fails alone. */
import { systemClock } from "../../base/clock.ts";
import { Code, ConveyorError } from "../../base/errors.ts";
import type { SessionCall } from "../../connector/connection/session_writer.ts";
import type { StageContext } from "../../connector/contract.ts";
import type { KeyOrigins } from "../../connector/facts.ts";
import { encodingFault } from "../../connector/sink/write_encoded.ts";
import type { BatchView } from "../../data/batch_view.ts";
import { inHalves } from "../halves.ts";
import { tableMisfit } from "../table.ts";
import { type Definition, definitionOf } from "./definition.ts";
import { type Event, EventReader } from "./events.ts";
import { fold, type Folded } from "./fold.ts";
import { firstHead, headConflict, nextHead, noOrigins } from "./head.ts";
import type { AggregateOptions } from "./options.ts";
import { prepareTables, type Target } from "./setup.ts";
import type { Changes, Store, Stored } from "./store.ts";
import { isoText } from "./windows.ts";

/** `folded` is absent if the transaction only clears the ledger of an emptied table. */
type Step = Changes & { readonly folded?: Folded };

/** With `id`, the user has said what identifies an event, so the origins do not count. */
export async function originsOf(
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
  #origins = noOrigins;
  #target: Target | undefined;

  constructor(store: Store, options: AggregateOptions, stage: StageContext) {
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
    const { pipelineId } = this.#stage, events: Event[] = [];
    const reader = new EventReader(batch, this.#definition, pipelineId);
    for (let i = 0; i < batch.count; i++) {
      try {
        const event = reader.read(i);
        if (event) events.push(event);
      } catch (error) {
        call.refuse(i, encodingFault(error));
      }
    }
    if (events.length > 0) await this.#addInHalves(events, call, searchEndMs);
  }

  async #addInHalves(
    events: readonly Event[],
    call: SessionCall,
    endMs: number,
  ): Promise<void> {
    try {
      await this.#add(events, call);
    } catch (error) {
      const refusal = await this.#store.rowFault(error);
      if (!refusal) throw error;
      if (events.length === 1) return call.refuse(events[0]!.i, refusal);
      await inHalves(events, (it) => this.#addInHalves(it, call, endMs), endMs);
    }
  }

  async #add(events: readonly Event[], call: SessionCall): Promise<void> {
    const write = {
      ...this.#target!,
      pages: [...new Set(events.map(({ page }) => page))],
      groups: [...new Set(events.map(({ group }) => group.key))],
      timeoutMs: call.timeoutMs,
    };
    let step: Step;
    do {
      step = await this.#store.transact(write, (it) => this.#step(events, it));
    } while (!step.folded);
    const { late, repeats } = step.folded;
    for (const event of late) call.refuse(event.i, this.#lateness(event, step));
    call.written(events.map(({ i }) => i));
    if (repeats > 0) this.#stage.countValues("repeat", repeats);
  }

  #step(events: readonly Event[], stored: Stored): Step {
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
    const conflict = headConflict(before, definition, this.#origins);
    if (conflict) throw tableMisfit(this.#options, conflict);
    const origins = events.some(({ hasLineage }) => hasLineage)
      ? this.#origins
      : { ...this.#origins, edges: [] };
    const head = nextHead(before, definition, origins, now);
    const folded = fold(definition.values, events, stored, head.closed);
    const { pages, rows } = folded;
    return { head, pages, rows, forgetUpTo: head.closed, folded };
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
