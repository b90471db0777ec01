/**
 * Compares the state, the rate and the backlog that the dashboard shows for each line with what its sinks have got.
 * First the line rests until the page agrees with its ledger. Then a wave or a replay must show up in the rate.
 * Each wait is in the site's time, and a frame that lacks a process gives no verdict.
 */
import { messageOf } from "../../../lib/base/errors.ts";
import type { PipelineRow } from "../../../lib/router/dashboard/types.ts";
import type { Line } from "./line.ts";
import { OpenPage } from "./open_page.ts";
import { isOwed, type Order } from "./orders.ts";
import type { Place } from "./place.ts";
import { isRead } from "./plan.ts";

/** Three windows of a rate. */
const agreeMs = 30_000;
/** Fewer frames prove nothing, as a router can still measure a lag. */
const framesMin = 10;

export async function labelFaults(
  place: Place,
  lines: readonly Line[],
): Promise<Map<Line, string>> {
  await using page = await OpenPage.open(place.site.routers[0]!);
  const faults = new Map<Line, string>();
  await Promise.all(lines.map(async (line) => {
    try {
      const fault = await faultAtRest(line, page, place) ??
        await faultOfRate(line, page, place);
      if (fault) faults.set(line, fault);
    } catch (error) {
      faults.set(line, messageOf(error));
    }
  }));
  return faults;
}

/** Undefined if the page agrees. Empty if it has given no verdict. */
async function faultAtRest(
  line: Line,
  page: OpenPage,
  place: Place,
): Promise<string | undefined> {
  let fault: string | undefined = "";
  let progress = -1;
  let firstFrame = 0;
  await place.time.within(agreeMs, () => {
    if (progress !== progressOf(line, place)) {
      progress = progressOf(line, place);
      firstFrame = page.frames.length;
    }
    const frames = page.frames.slice(firstFrame).filter((it) => it.isComplete);
    // The first frame can be from before the last arrival.
    if (frames.length < 2) return false;
    const found = disagreement(
      line,
      frames.at(-1)!.rowOf(line.pipelineIds[0]!),
    );
    fault = found && (frames.length < framesMin ? "" : found);
    return found === undefined;
  }, () => progressOf(line, place));
  return fault;
}

function progressOf({ ledger }: Line, { events }: Place): number {
  return ledger.arrivals + events.length;
}

/** What is wrong with the row of a line whose sinks get nothing more. */
function disagreement(
  { ledger, plan, isPaused }: Line,
  row: PipelineRow | undefined,
): string | undefined {
  if (row === undefined) return "The page lacks the pipeline";
  const owed = ledger.owedOrders(ledger.ownSinks);
  const lag = row.lags.reduce((sum, { amount }) => sum + amount, 0);
  // An order that a reset sends again can be settled already, and is then no part of the lag.
  const isNew = ({ tallies }: Order) =>
    tallies.some((it) => it.got === 0 && isOwed(it));
  const buffered = plan.ways.includes("buffer") && !isRead(plan)
    ? owed.filter((it) => it.isAcked && isNew(it)).length
    : 0;
  const states = isPaused
    ? ["paused"]
    : owed.length > 0
    ? ["waiting", "held up"]
    : row.severity || row.deadLetters > 0
    ? [""]
    : ["idle"];
  const hasBacklog = row.waiting + lag > 0;
  const isRight = states.includes(row.activity) && row.rate === 0 &&
    lag >= buffered && (isPaused || hasBacklog === owed.length > 0);
  return isRight
    ? undefined
    : `The page shows "${row.activity}" at ${row.rate}/s, with ${row.waiting} records in flight and a lag of ${lag}. ` +
      `The sinks get nothing, and lack ${owed.length} orders, of which ${buffered} are in the buffer`;
}

/** The window of a rate must count some of the records that pass, and no others. */
async function faultOfRate(
  line: Line,
  page: OpenPage,
  place: Place,
): Promise<string | undefined> {
  const { ledger } = line;
  const firstFrame = page.frames.length - 1;
  const events = place.events.length;
  const sent = await line.probe();
  const hasPassed = !line.isPaused && ledger.owed(ledger.sinks).length === 0;
  const counts = () =>
    page.frames.slice(firstFrame).map((frame) => {
      const { rate = 0, activity } = frame.rowOf(line.pipelineIds[0]!) ?? {};
      const count = Math.round(rate * frame.rateWindowMs / 1_000);
      return { count, flows: activity === "flowing" || activity === "behind" };
    });
  const isShown = () => counts().some(({ count, flows }) => count > 0 && flows);
  const endFrame = page.frames.length + (hasPassed ? framesMin : 2);
  await place.time.within(
    agreeMs,
    () => isShown() || page.frames.length >= endFrame,
  );
  const isSound = place.events.length === events &&
    page.frames.slice(firstFrame).every((it) => it.isComplete && it.isOnTime);
  const most = Math.max(...counts().map(({ count }) => count));
  if (isSound && most > sent) {
    return `The rate counts ${most} records, but only ${sent} were sent`;
  }
  if (isSound && hasPassed && !isShown() && page.frames.length >= endFrame) {
    return `The sinks have got ${sent} records, but the page shows no flow`;
  }
}
