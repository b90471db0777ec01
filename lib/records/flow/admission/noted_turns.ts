/**
 * Tells the cluster when a turn begins, and when its last offset is stored. An ack comes before its offset is stored.
 * So after a crash, only a turn without an end shows that numbers above the offset may have been used.
 *
 * Records also flow without the cluster. A note that fails is repeated with each tick of the flow.
 */
import type { MessageInit } from "../../../../proto/codec.ts";
import {
  type NoteTurnRequest,
  type NoteTurnResponse,
  TurnStep,
} from "../../../../proto/messages/checkpoint.ts";
import { log } from "../../../base/log.ts";
import { openTurnsMax, usedNumbersWarnMs } from "../../limits.ts";
import type { PartitionWindow } from "../acks/partition_window.ts";
import type { Turn } from "../acks/turn.ts";
import type { FlowPorts } from "../flow_context.ts";
import {
  doubts,
  Offers,
  skippedNumbersWarning,
  usedNumbersWarning,
} from "./offers.ts";

/** A turn whose end the cluster does not know. */
interface OpenTurn {
  readonly turn: Turn;
  readonly number: number;
  isBegun: boolean;
  /** The note in flight. */
  noting: Promise<void> | undefined;
}

export class NotedTurns {
  readonly offers: Offers = new Offers();
  /** True after a drain. A later record would have no open turn. */
  haveEnded = false;
  readonly #ports: FlowPorts;
  readonly #processId: string = crypto.randomUUID();
  readonly #open: Map<PartitionWindow, OpenTurn> = new Map();
  /** The time of each warning. Oldest first. */
  readonly #warnedMs: Map<string, number> = new Map();
  #count = 0;

  constructor(ports: FlowPorts) {
    this.#ports = ports;
  }

  /** Resolves when the records of the turn can be accepted. Undefined if they need not wait. */
  begin(turn: Turn): Promise<void> | undefined {
    if (!this.#ports.noteTurn) return void this.warnIfOvertaken(turn);
    const number = ++this.#count;
    const open: OpenTurn = { turn, number, isBegun: false, noting: undefined };
    this.#open.set(turn.start.window, open);
    const [oldest] = this.#open.keys();
    if (this.#open.size > openTurnsMax) this.#open.delete(oldest!);
    return this.#run(open, async () => {
      const answer = await this.#begin(open, TurnStep.Begin);
      if (answer) turn.learn(answer);
      else this.warnIfOvertaken(turn);
    });
  }

  /** Notes a turn whose records need not wait for the answer. */
  pass(turn: Turn): void {
    const request = this.#requestOf(turn, TurnStep.Pass);
    this.#ports.noteTurn?.(request).then((answer) => {
      if (!answer?.followsFreshEvents) return;
      const reason = doubts.fresh(request.partition);
      this.warnOfSkips(request.sourceId, reason);
      turn.stream.warn(reason);
    }).catch(() => {});
  }

  warnOfSkips(source: string, reason: string): void {
    this.#log(skippedNumbersWarning(source), reason);
  }

  /** Stores the note of a sidecar, and logs its warning here too. */
  async relay(
    request: NoteTurnRequest,
  ): Promise<MessageInit<NoteTurnResponse>> {
    const answer = await this.#ports.noteTurn?.(request);
    if (answer?.doubt && !answer.isReturning) {
      this.#log(usedNumbersWarning(request.sourceId), answer.doubt);
    }
    if (answer?.followsFreshEvents) {
      this.warnOfSkips(request.sourceId, doubts.fresh(request.partition));
    }
    return answer ?? {};
  }

  /** Warns by what this process knows. */
  warnIfOvertaken(turn: Turn): void {
    const { window, first, hasKeys } = turn.start;
    if (hasKeys || !turn.isOvertaken) return;
    this.warn(turn, doubts.used(window.partition, first));
  }

  warn({ stream, start }: Turn, reason: string): void {
    this.#log(usedNumbersWarning(start.window.account.sourceId), reason);
    stream.warn(reason);
  }

  /** Ends the turns that are over, and repeats failed notes. Resolves after one attempt. */
  async update(): Promise<void> {
    const due = [...this.#open.values()].filter((open) =>
      !open.isBegun || this.#isOver(open)
    );
    await Promise.all(
      due.map((open) =>
        open.noting ?? this.#run(open, () => this.#catchUp(open))
      ),
    );
  }

  /** Also ends the turns of connected producers, after a drain. */
  async endAll(): Promise<void> {
    this.haveEnded = true;
    await Promise.all(Array.from(this.#open.values(), ({ noting }) => noting));
    await this.update();
  }

  #run(open: OpenTurn, work: () => Promise<void>): Promise<void> {
    return open.noting = work().finally(() => open.noting = undefined);
  }

  async #catchUp(open: OpenTurn): Promise<void> {
    if (!open.isBegun) await this.#begin(open, TurnStep.BeginLate);
    if (!open.isBegun || !this.#isOver(open)) return;
    const { window } = open.turn.start;
    try {
      await this.#ports.noteTurn!({
        ...this.#requestOf(open.turn, TurnStep.End, open.number),
        usedBelow: asUint64(window.lastTaken + 1n),
      });
      if (this.#open.get(window) === open) this.#open.delete(window);
    } catch (reason) {
      log.debug("Cannot note the end of a producer", { reason });
    }
  }

  async #begin(
    open: OpenTurn,
    step: TurnStep,
  ): Promise<NoteTurnResponse | undefined> {
    const { turn, number } = open;
    try {
      const answer = await this.#ports.noteTurn!(
        this.#requestOf(turn, step, number),
      );
      open.isBegun = true;
      if (!answer?.doubt) return answer;
      // The first warning may have been lost with its stream.
      if (answer.isReturning) turn.stream.warn(answer.doubt);
      else this.warn(turn, answer.doubt);
      return answer;
    } catch (reason) {
      log.debug("Cannot note the start of a producer", { reason });
      return undefined;
    }
  }

  /** True if no more records come, and the offset is stored as far as it can rise. */
  #isOver({ turn }: OpenTurn): boolean {
    const { window } = turn.start;
    const isLeft = turn.stream.isClosed && window.turn!.stream.isClosed;
    return (isLeft || this.haveEnded) && window.isIdle;
  }

  #requestOf(turn: Turn, step: TurnStep, number = 0): NoteTurnRequest {
    const { window: { account, partition }, ...start } = turn.start;
    return {
      ...start,
      sourceId: account.sourceId,
      partition,
      step,
      processId: this.#processId,
      turn: BigInt(number),
      usedBelow: asUint64(turn.usedBelow),
    };
  }

  #log(warning: string, reason: string): void {
    const nowMs = this.#ports.clock.monotonicMs();
    for (const [each, atMs] of this.#warnedMs) {
      const isRecent = nowMs - atMs < usedNumbersWarnMs;
      if (isRecent && this.#warnedMs.size < openTurnsMax) break;
      this.#warnedMs.delete(each);
    }
    if (this.#warnedMs.has(warning)) return;
    this.#warnedMs.set(warning, nowMs);
    (this.#ports.warn ?? log.warn)(warning, { reason });
  }
}

/** No number follows the highest one. */
function asUint64(number: bigint): bigint {
  return number < 2n ** 64n ? number : number - 1n;
}
