/** Waits until a mirror has all that its source has now: first behind the source, then behind the buffer. */
import { systemClock } from "../../../../base/clock.ts";
import { Code, ConveyorError, quote } from "../../../../base/errors.ts";
import { pause } from "../../../../base/pause.ts";
import type { BacklogInspector } from "../../contract/inspection.ts";
import { verifyPollFirstMs, verifyPollMs } from "../limits.ts";
import { type Activity, activity } from "./comparison.ts";
import { shellWord } from "../../../../base/option_words.ts";

/** `verify` fails if what it waits for does not move for this long. */
const verifyStallMs = 60_000;

export interface Backlogs {
  readonly pipelineId: string;
  /** In the order of the flow. */
  readonly inspectors: readonly Omit<BacklogInspector, "close">[];
  /** Changes while the mirror works. It is costly with many tables, so it is read only at the start and at a stall. */
  readonly workDone: () => Promise<string>;
  readonly signal: AbortSignal;
  /** Follows "Cannot". @default "verify" */
  readonly action?: string | undefined;
  readonly stallMs?: number;
}

export async function* catchUp(
  {
    pipelineId,
    inspectors,
    workDone,
    signal,
    action = "verify",
    stallMs = verifyStallMs,
  }: Backlogs,
  writers: boolean,
): AsyncGenerator<Activity> {
  for (const inspector of inspectors) {
    const mark = await inspector.mark({ writers });
    let progress: string | undefined, movedMs = 0;
    let work = await workDone(), pauseMs = verifyPollFirstMs;
    for (let backlog; (backlog = await inspector.backlog(mark));) {
      const nowMs = systemClock.monotonicMs();
      if (backlog.progress !== progress) movedMs = nowMs;
      progress = backlog.progress;
      if (backlog.needsAcks && nowMs - movedMs >= stallMs) {
        const before = work;
        work = await workDone();
        if (work !== before) movedMs = nowMs;
      }
      if (nowMs - movedMs >= stallMs) {
        throw new ConveyorError(
          Code.Unavailable,
          `Cannot ${action} pipeline ${quote(pipelineId)}: ` +
            `it has waited ${stallMs / 1_000} s without progress for ` +
            `${backlog.waitsFor}. See: conveyor status ${
              shellWord(pipelineId)
            }`,
        );
      }
      yield activity(`waiting for ${backlog.waitsFor}`);
      await pause(pauseMs, signal);
      pauseMs = Math.min(pauseMs + verifyPollFirstMs, verifyPollMs);
      signal.throwIfAborted();
    }
  }
}
