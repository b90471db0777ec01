/**
 * What the processes of the bench share: the user's work, and the talk with the bench. A process gets its role
 * and an address, and prints a line when it is ready. For each number that it then reads, it sends that many
 * records if its role does so, and prints its tally. The code runs on Deno and on Node.js.
 */
import process from "node:process";
import { createInterface } from "node:readline";

export const sourceId = "trips";
export const batchRecords = 500;
/** The callers of the jobs `requests` and `shop`. */
export const callers = 64;
/** In the job `shop`, each push has this timeout, an idempotency key and a trace. */
export const timeoutMs = 60_000;

export function traceOf(number: number): Record<string, string> {
  const traceId = `${number + 1}`.padStart(32, "0");
  return { traceparent: `00-${traceId}-53995c3f42cd8ad8-00` };
}

/** About 230 bytes of JSON. */
export interface Trip {
  readonly number: number;
  readonly rider: string;
  readonly km: number;
  readonly [more: string]: unknown;
}

export function tripOf(number: number): Trip {
  return {
    number,
    rider: `rider-${number % 4_000}`,
    km: number % 40 + 0.5,
    shared: number % 4 === 0,
    began: "2026-07-14T08:30:00Z",
    stops: [
      { zone: `zone-${number % 60}`, wait: 3 },
      { zone: "airport", wait: 0 },
    ],
    remark: "Two suitcases, and a seat for a small child.",
  };
}

export function withFare(trip: Trip): Trip {
  return { ...trip, fare: 2 * trip.km };
}

/** The count of the records that have arrived here, and the sum of their numbers. */
let arrived = 0, sum = 0;

export function tally(number: number): void {
  arrived++;
  sum += number;
}

export function tallyFare({ number, km, fare }: Trip): void {
  tally(fare === 2 * km ? number : NaN);
}

/** The numbers of the records of one round. */
export interface Round {
  readonly first: number;
  readonly end: number;
}

export function* each<T>(
  { first, end }: Round,
  make: (number: number) => T,
): Generator<T> {
  for (let number = first; number < end; number++) yield make(number);
}

export function* batches<T>(
  round: Round,
  make: (number: number) => T,
): Generator<T[]> {
  for (let first = round.first; first < round.end; first += batchRecords) {
    const end = Math.min(first + batchRecords, round.end);
    yield [...each({ first, end }, make)];
  }
}

/** Each of `count` callers sends one record, and waits before its next one. */
export function byCallers(
  count: number,
  send: (number: number) => Promise<unknown>,
): Send {
  return ({ first: next, end }) => {
    const call = async (): Promise<void> => {
      while (next < end) await send(next++);
    };
    return Promise.all(Array.from({ length: count }, call));
  };
}

export type Send = (round: Round) => Promise<unknown>;

/** A service listens on the address. A client connects to it, and returns how it sends. */
type Role = (address: string) => Send | Promise<Send | object>;

export async function play(
  roles: Readonly<Record<string, Role>>,
): Promise<void> {
  const [role, address] = process.argv.slice(2);
  const send = await roles[role!]!(address!);
  process.stdout.write("ready\n");
  let end = 0;
  for await (const line of createInterface({ input: process.stdin })) {
    const first = end;
    end += Number(line);
    if (typeof send === "function") await send({ first, end });
    process.stdout.write(`${arrived} ${sum}\n`);
  }
  process.exit();
}
