/**
 * Passes a step of `conveyor recover` to the router that has the data directory. Its ports may be
 * closed, so the order and the answer are files. An order expires, and a router takes it only once. So
 * an order that was left behind cannot recover a cluster later.
 */
import { systemClock } from "../../base/clock.ts";
import { asConveyorError, Code, ConveyorError } from "../../base/errors.ts";
import { log } from "../../base/log.ts";
import { pause } from "../../base/pause.ts";
import { onBeat } from "../../base/scheduler.ts";
import { LockedError } from "../../core/cluster/store/file_lock.ts";
import { readFile } from "../../core/cluster/store/replace_file.ts";
import type { Step } from "./recovery.ts";

/** Time between a router's looks for an order. */
const orderPollMs = 1_000;
/** Time between the command's looks for the answer. */
const answerPollMs = 100;
/** Time in which a router must take an order. It ignores an older one. */
const orderLastsMs = 10_000;
/** Time for a router to answer. At its start, it first verifies its files. */
const answerWaitMs = 60_000;

interface Order {
  readonly id: string;
  readonly step: Step;
  readonly untilMs: number;
}

interface Answer {
  readonly id: string;
  readonly text: string;
  /** Set if the text is an error. */
  readonly code?: Code;
}

/** Takes a step by `atRest`. While a router has the directory, that router is asked instead. */
export async function order(
  directory: string,
  step: Step,
  atRest: () => Promise<string>,
): Promise<string> {
  const id = crypto.randomUUID(), endMs = systemClock.nowMs() + answerWaitMs;
  const path = `${directory}/recover.order`;
  try {
    for (let untilMs = 0;; await pause(answerPollMs)) {
      const answer = await take<Answer>(`${directory}/recover.answer`);
      if (answer?.id === id) {
        if (answer.code === undefined) return answer.text;
        throw new ConveyorError(answer.code, answer.text);
      }
      if (systemClock.nowMs() < untilMs) continue;
      try {
        return await atRest();
      } catch (error) {
        if (!(error instanceof LockedError)) throw error;
        if (systemClock.nowMs() > endMs) throw unanswered(error);
      }
      untilMs = systemClock.nowMs() + orderLastsMs;
      await put(path, { id, step, untilMs });
    }
  } finally {
    await take(path);
  }
}

/** Answers the orders in a router's directory, until `signal` aborts. */
export async function serveOrders(
  directory: string,
  takeStep: (step: Step) => Promise<string>,
  signal: AbortSignal,
): Promise<void> {
  let lastId = "";
  const serve = async (): Promise<void> => {
    const order = await take<Order>(`${directory}/recover.order`);
    if (
      !order || order.id === lastId || !(systemClock.nowMs() < order.untilMs)
    ) return;
    const id = lastId = order.id;
    const answer = await takeStep(order.step).then(
      (text) => ({ id, text }),
      (error) => {
        const { code, message: text } = asConveyorError(error);
        return { id, text, code };
      },
    );
    await put(`${directory}/recover.answer`, answer);
  };
  for (; !signal.aborted; await pause(orderPollMs, signal, onBeat())) {
    await serve().catch((error) =>
      log.warn('Cannot answer "conveyor recover"', { error })
    );
  }
}

/** Root may run the command, so the router's user must be able to read the file. */
async function put(path: string, content: Order | Answer): Promise<void> {
  const text = JSON.stringify(content);
  await Deno.writeTextFile(`${path}.new`, text, { mode: 0o644 });
  await Deno.rename(`${path}.new`, path);
}

async function take<T>(path: string): Promise<T | undefined> {
  const text = await readFile(path);
  if (text === undefined) return undefined;
  await Deno.remove(path).catch(() => {});
  return JSON.parse(text);
}

function unanswered({ what }: LockedError): ConveyorError {
  return new ConveyorError(
    Code.Unavailable,
    `${what}, and does not answer. It may still be starting. Stop it, and run this command again`,
  );
}
