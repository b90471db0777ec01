/**
 * The only place that sets timers for background work. Code with I/O takes a `Scheduler`, so that
 * simulations can control the order of events. Waits inside a call use its AbortSignal.
 */
import nodeTimers from "node:timers";
import { Beat } from "./beat.ts";
import { systemClock } from "./clock.ts";
import { LazyTimers } from "./lazy_timers.ts";
import { inThisScope, outsideScope } from "./scope.ts";

/** Runs work later. */
export interface Scheduler {
  /** Runs `work` once, after the events that are already waiting. */
  readonly soon: (work: () => void) => void;
  /** Runs `work` once, after `ms` milliseconds. The returned function cancels it. */
  readonly after: (ms: number, work: () => void) => () => void;
  /** The timers for periodic work. Without it, such work uses `after`. */
  readonly beat?: Timers;
}

export type Timers = Pick<Scheduler, "after">;

/** Timers for periodic work. They share their wake-ups, and so can end up to one beat early. */
export function onBeat(scheduler: Scheduler = systemScheduler): Timers {
  return scheduler.beat ?? scheduler;
}

/**
 * A user's test can replace the global timers by fakes. Here, all connections share one timer. If a fake dropped it,
 * they would wait for ever, also after that test.
 */
const { setImmediate, setTimeout, clearTimeout, setInterval, clearInterval } =
  nodeTimers;

/** Work for the end of this turn of the event loop. */
let ending: (() => void)[] = [];

/**
 * Runs `work` once, at the end of this turn of the event loop. Sockets use it to write all data of
 * a turn at once.
 */
export function atTurnEnd(work: () => void): void {
  ending.push(inThisScope(work));
  if (ending.length === 1) setImmediate(endTurn);
}

function endTurn(): void {
  const works = ending;
  ending = [];
  for (const work of works) {
    try {
      outsideScope(work);
    } catch (error) {
      // The other sockets must write in any case.
      setImmediate(() => {
        throw error;
      });
    }
  }
}

/** The event loop of the process. */
export const systemScheduler: Scheduler = {
  soon: (work) => {
    // Writes sockets before and after `work`. Earlier messages do not wait for `work`, and the
    // messages of `work` are sent in the same turn.
    setImmediate(endTurn);
    setImmediate(work);
    setImmediate(endTurn);
  },
  ...shared(new LazyTimers(after, systemClock)),
  beat: shared(new Beat(after, systemClock)),
};

/**
 * Runs `work` again and again, until the returned function is called. It is for a server that outlives a user's test:
 * Deno's sanitizer blames a test for each timer that is set during it, and this sets only one.
 */
export function every(ms: number, work: () => void): () => void {
  const timer = setInterval(work, ms);
  return () => clearInterval(timer);
}

/** One timer of the runtime serves the work of all scopes. */
function shared(timers: Timers): Timers {
  return { after: (ms, work) => timers.after(ms, inThisScope(work)) };
}

function after(ms: number, work: () => void): () => void {
  const timer = setTimeout(outsideScope, ms, work);
  return () => clearTimeout(timer);
}
