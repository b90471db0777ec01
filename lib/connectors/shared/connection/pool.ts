/**
 * A bounded number of connections that stages with the same server and login share. A call has its
 * connection alone, and must not wait for a second one. The pool dials one connection at a time, and a
 * waiting call takes whichever is free first. So it also works with a server that allows only a few.
 * A connection whose call fails is closed, so a call that timed out cannot disturb the next one.
 */
import { abortable } from "../../../base/abortable.ts";
import { systemClock } from "../../../base/clock.ts";
import { Code, ConveyorError, hasCode } from "../../../base/errors.ts";
import { inTime } from "../../../base/pause.ts";
import { systemScheduler } from "../../../base/scheduler.ts";
import { connectionIdleMs, poolConnectionsMax, pulseLookMs } from "./limits.ts";
import { nextTurn, type Usage } from "./pool_turn.ts";
import type { Pulse } from "./pulse.ts";
import { Shared } from "./shared.ts";

/** Time for a quick call. After a longer one, its stage gets no spare connection until a call is quick again. */
const poolQuickMs = 1_000;
/** The share of its time that a call waits for a connection. Then it fails as in an outage. */
const poolWaitShare = 0.5;
/** Pause after the server has refused a further connection. Meanwhile calls share the open ones. */
const poolRedialMs = 1_000;

export interface Pooled {
  /** Notes each answer of the server. */
  readonly pulse?: Pulse;
  /** Resolves when the server has accepted the connection. */
  ready?(): Promise<unknown>;
  /** Removes what the calls of another stage have left in the session. */
  reset?(): Promise<unknown>;
  /** Also ends a running call. */
  close(): void | Promise<void>;
}

export interface PoolOptions<Connection> {
  /** Names the server in errors. */
  readonly server: string;
  readonly open: () => Connection;
  readonly max?: number | undefined;
  /** With 0, idle connections stay open. */
  readonly idleMs?: number | undefined;
}

export interface PoolCall {
  /** For the wait and the work together. */
  readonly timeoutMs: number;
  readonly signal?: AbortSignal;
  /** The code if the server takes too long. A wait for other calls ends with Unavailable. @default Unavailable */
  readonly lateCode?: Code | undefined;
  /** The pulse of the stage. With it, the time starts again at each answer of the server. */
  readonly pulse?: Pulse | undefined;
}

export interface Loan {
  /** The time after which the server should end the work. It is short on a spare connection. */
  readonly timeoutMs: number;
}

/** The access of one stage to a pool. */
export interface Connections<Connection> {
  use<T>(
    work: (connection: Connection, loan: Loan) => Promise<T>,
    call: PoolCall,
  ): Promise<T>;
  /** Closes the idle connections of this stage, so a server that allows only a few has room for others. */
  shrink?(): Promise<void>;
  /** Ends the calls of this stage. */
  close(): Promise<void>;
}

/** `key` names the server and the login. */
export function joinPool<Connection extends Pooled>(
  pools: Shared<Pool<Connection>>,
  key: unknown,
  options: PoolOptions<Connection>,
): Connections<Connection> {
  const { value: pool, release } = pools.take(key, () => new Pool(options));
  const usage: Usage = { held: 0, lastTurn: pool.turns, wasSlow: false };
  let isClosed = false;
  return {
    use: (work, call) =>
      isClosed ? Promise.reject(closed()) : pool.use(usage, work, call),
    shrink: () => pool.shrink(usage),
    async close() {
      isClosed = true;
      await Promise.all([pool.dismiss(usage), release()]);
    },
  };
}

/** A pool of one stage. It has a session for each call that runs at the same time, and keeps them all. */
export function ownSessions<Session extends Pooled>(
  server: string,
  open: () => Session,
): Connections<Session> {
  const max = Number.MAX_SAFE_INTEGER;
  return joinPool(new Shared(), server, { server, open, max, idleMs: 0 });
}

interface Entry<Connection> {
  readonly connection: Connection;
  /** The stage that has it, or had it last. */
  usage?: Usage;
  isSpare?: boolean;
  needsReset?: boolean;
  cancelClose?: () => void;
}

interface Waiting<Connection> {
  readonly usage: Usage;
  resolve(entry: Entry<Connection>): void;
  reject(error: unknown): void;
}

export class Pool<Connection extends Pooled> {
  /** Counts the connections that were handed out. */
  turns = 0;
  readonly #options: PoolOptions<Connection>;
  readonly #max: number;
  /** The last one is used first, so the others can close. */
  readonly #idle: Entry<Connection>[] = [];
  readonly #busy = new Set<Entry<Connection>>();
  readonly #waiting = new Set<Waiting<Connection>>();
  readonly #closing = new Set<Promise<void>>();
  #dialing: Connection | undefined;
  /** Set during the pause after a failed dial. */
  #cancelPause: (() => void) | undefined;

  constructor(options: PoolOptions<Connection>) {
    this.#options = options;
    this.#max = options.max ?? poolConnectionsMax;
  }

  async use<T>(
    usage: Usage,
    work: (connection: Connection, loan: Loan) => Promise<T>,
    call: PoolCall,
  ): Promise<T> {
    const { timeoutMs, signal, pulse, lateCode = Code.Unavailable } = call;
    const askedMs = systemClock.monotonicMs();
    const entry = await this.#borrow(usage, call);
    const startMs = systemClock.monotonicMs();
    const waitedMs = Math.floor(startMs - askedMs);
    const leftMs = Math.ceil(
      timeoutMs - Math.min(waitedMs, timeoutMs * poolWaitShare),
    );
    const run = async (): Promise<{ result: T }> => {
      const { connection, isSpare, needsReset } = entry;
      if (needsReset) await connection.reset?.();
      const timeoutMs = isSpare ? Math.min(leftMs, poolQuickMs) : leftMs;
      return { result: await work(connection, { timeoutMs }) };
    };
    const late = () =>
      new ConveyorError(
        lateCode,
        `${this.#options.server} did not answer within ${timeoutMs} ms`,
      );
    try {
      const running = signal ? abortable(run(), signal) : run();
      const done =
        await (pulse && entry.connection.pulse
          ? entry.connection.pulse.inTime(leftMs, running, pulse)
          : inTime(leftMs, running));
      if (!done) {
        throw late();
      }
      if (this.#busy.delete(entry)) {
        this.#keep(entry);
      }
      return done.result;
    } catch (error) {
      // If the time has started again, the server can be the first to end a statement.
      const isLate = systemClock.monotonicMs() - startMs > leftMs &&
        hasCode(error, Code.Unavailable);
      await this.#drop(entry.connection);
      this.#busy.delete(entry);
      throw isLate ? late() : error;
    } finally {
      usage.held--;
      usage.wasSlow = systemClock.monotonicMs() - startMs >= poolQuickMs;
      this.#serve();
    }
  }

  /** Ends the calls of a stage, and closes the connections that it has used last. */
  async dismiss(usage: Usage): Promise<void> {
    for (const each of this.#waiting) {
      if (each.usage === usage) each.reject(closed());
    }
    const own = [...this.#busy, ...this.#idle]
      .filter((entry) => entry.usage === usage);
    await Promise.all(own.map((entry) => this.#remove(entry)));
  }

  async shrink(usage: Usage): Promise<void> {
    const own = this.#idle.filter((entry) => (entry.usage ?? usage) === usage);
    if (this.#waiting.size === 0) this.#endDial();
    for (const entry of own) void this.#remove(entry);
    await Promise.all(this.#closing);
  }

  /** All stages must have been dismissed. */
  async close(): Promise<void> {
    this.#cancelPause?.();
    this.#endDial();
    for (const entry of [...this.#idle]) void this.#remove(entry);
    await Promise.all(this.#closing);
  }

  #endDial(): void {
    if (this.#dialing) void this.#drop(this.#dialing);
    this.#dialing = undefined;
  }

  #borrow(
    usage: Usage,
    { timeoutMs, signal, pulse, lateCode = Code.Unavailable }: PoolCall,
  ): Promise<Entry<Connection>> {
    const { promise, resolve, reject } = Promise.withResolvers<
      Entry<Connection>
    >();
    let cancel: (() => void) | undefined = undefined;
    const end = <T>(settle: (value: T) => void) => (value: T): void => {
      this.#waiting.delete(waiting);
      cancel?.();
      signal?.removeEventListener("abort", abort);
      settle(value);
    };
    const waiting = { usage, resolve: end(resolve), reject: end(reject) };
    const abort = (): void =>
      waiting.reject(new ConveyorError(Code.Canceled, "The call has ended"));
    this.#waiting.add(waiting);
    this.#serve();
    if (!this.#waiting.has(waiting)) return promise;
    const waitMs = Math.ceil(timeoutMs * poolWaitShare);
    const look = (sinceMs: number): void => {
      const nowMs = systemClock.monotonicMs();
      const moves = pulse && this.#movesFor(usage, sinceMs);
      if (moves) pulse.note();
      else if (nowMs - sinceMs >= waitMs) {
        return waiting.reject(this.#lateError(waitMs, lateCode));
      }
      const fromMs = moves ? nowMs : sinceMs;
      const ms = Math.min(Math.ceil(fromMs + waitMs - nowMs), pulseLookMs);
      cancel = systemScheduler.after(ms, () => look(fromMs));
    };
    look(systemClock.monotonicMs());
    signal?.addEventListener("abort", abort);
    return promise;
  }

  /** True if a login, or another call of this stage, has got an answer since then. */
  #movesFor(usage: Usage, sinceMs: number): boolean {
    const own = [...this.#busy].filter((entry) => entry.usage === usage);
    return [this.#dialing, ...own.map((entry) => entry.connection)]
      .some((connection) => connection?.pulse?.hasNotedSince(sinceMs));
  }

  #serve(): void {
    for (;;) {
      const spare = [...this.#busy].filter(({ isSpare }) => isSpare).length;
      const busy = { all: this.#busy.size, spare };
      const turn = nextTurn(this.#waiting, busy, this.#max);
      if (!turn) return;
      if (this.#idle.length === 0) return void this.#dial();
      const { call: { usage, resolve }, isSpare } = turn;
      const entry = this.#idle.pop()!;
      entry.cancelClose?.();
      entry.isSpare = isSpare;
      entry.needsReset = (entry.usage ?? usage) !== usage;
      entry.usage = usage;
      usage.held++;
      usage.lastTurn = ++this.turns;
      this.#busy.add(entry);
      resolve(entry);
    }
  }

  async #dial(): Promise<void> {
    if (this.#dialing || this.#cancelPause && this.#busy.size > 0) return;
    let connection: Connection | undefined;
    try {
      connection = this.#dialing = this.#options.open();
      await connection.ready?.();
      if (this.#dialing !== connection) return;
      this.#keep({ connection });
    } catch (error) {
      if (this.#dialing !== connection) return;
      if (connection) void this.#drop(connection);
      if (this.#busy.size + this.#idle.length > 0) this.#pause();
      else for (const each of this.#waiting) each.reject(error);
    }
    this.#dialing = undefined;
    this.#serve();
  }

  #pause(): void {
    this.#cancelPause?.();
    this.#cancelPause = systemScheduler.after(poolRedialMs, () => {
      this.#cancelPause = undefined;
      this.#serve();
    });
  }

  #keep(entry: Entry<Connection>): void {
    const { idleMs = connectionIdleMs } = this.#options;
    this.#idle.push(entry);
    if (idleMs === 0) return;
    entry.cancelClose = systemScheduler.after(
      idleMs,
      () => void this.#remove(entry),
    );
  }

  #remove(entry: Entry<Connection>): Promise<void> {
    entry.cancelClose?.();
    if (!this.#busy.delete(entry)) {
      this.#idle.splice(this.#idle.indexOf(entry), 1);
    }
    return this.#drop(entry.connection);
  }

  #drop(connection: Connection): Promise<void> {
    const closing: Promise<void> = Promise.try(() => connection.close())
      .catch(() => {}).finally(() => this.#closing.delete(closing));
    this.#closing.add(closing);
    return closing;
  }

  #lateError(waitMs: number, lateCode: Code): ConveyorError {
    const { server } = this.#options, { size } = this.#busy;
    return new ConveyorError(
      size === 0 ? lateCode : Code.Unavailable,
      size === 0
        ? `${server} did not answer within ${waitMs} ms`
        : `No connection to ${server} was free within ${waitMs} ms: other calls use all ${size}`,
    );
  }
}

function closed(): ConveyorError {
  return new ConveyorError(Code.Unavailable, "The connector is closed");
}
