/** The shared part of the programs that repeat their activities when the test asks. It also runs on Node.js. */
import process from "node:process";
import { createInterface } from "node:readline";

export interface Site {
  readonly folder: string;
  readonly routers: readonly [string, string];
  readonly sidecar: string;
  /** The HTTP addresses of the first router and of the sidecar. */
  readonly dashboard: string;
  readonly sidecarMonitor: string;
  readonly podSource: string;
  readonly podSink: string;
  readonly webhook: string;
}

export const site: Site = JSON.parse(process.argv[2]!);

/** Runs all activities for each number on standard input, and then prints the number. */
export async function repeat(
  activities: Record<string, (n: number) => Promise<unknown>>,
): Promise<void> {
  process.stdout.write("0\n");
  for await (const line of createInterface({ input: process.stdin })) {
    for (const [name, activity] of Object.entries(activities)) {
      const timer = setTimeout(() => {
        throw new Error(`Repeat ${line} of "${name}" does not end`);
      }, 60_000);
      await activity(Number(line));
      clearTimeout(timer);
    }
    process.stdout.write(`${line}\n`);
  }
  process.exit();
}

/** The highest number that has arrived somewhere. */
export class Level {
  #value = 0;
  readonly #waiting: (() => void)[] = [];

  raise(value = this.#value + 1): void {
    this.#value = Math.max(this.#value, value);
    for (const wake of this.#waiting.splice(0)) wake();
  }

  async reached(value = this.#value + 1): Promise<void> {
    while (this.#value < value) {
      await new Promise<void>((wake) => this.#waiting.push(wake));
    }
  }

  /** Yields each number when the level has reached it. */
  async *follow<T>(make: (n: number) => T, first = 1): AsyncGenerator<T> {
    for (let n = first;; n++) {
      await this.reached(n);
      yield make(n);
    }
  }
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}
