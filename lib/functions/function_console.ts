/** Writes what a function prints to the log, within a limit of lines for each second. */
import { systemClock } from "../base/clock.ts";
import { type Log, log } from "../base/log.ts";
import { pause } from "../base/pause.ts";
import { functionLineCharsMax, functionLinesPerSecondMax } from "./limits.ts";
import type { Effect } from "../core/topology/types.ts";
import { effectStart, hintStart } from "./sandbox/protocol.ts";

/** The hints of one function. */
const hintNamesMax = 10;

/** V8 prints this before it ends a process. The stack trace behind it does not help a user. */
const fullHeap = /^<--- Last few GCs --->|^# Fatal (JavaScript|process out of)/;

export class FunctionConsole {
  /** Of the requests of all processes so far. */
  effect: Effect = "reads";
  readonly #name: string;
  readonly #log: Log;
  #secondStartMs = -Infinity;
  #lines = 0;
  /** Each process of the function gives the same hints. */
  readonly #hints = new Set<string>();

  constructor(name: string, to: Log = log) {
    this.#log = to;
    this.#name = name;
  }

  /**
   * Logs the lines of `stream` until it ends. Resolves with true if V8 reported a full heap. `hide` takes
   * secrets out of the lines that a function writes past its `console`.
   */
  async forward(
    stream: ReadableStream<Uint8Array>,
    hide: (line: string) => string = String,
  ): Promise<boolean> {
    const decoder = new TextDecoder();
    let isHeapFull = false;
    let rest = "";
    for await (const chunk of stream) {
      const lines = (rest + decoder.decode(chunk, { stream: true })).split(
        "\n",
      );
      rest = lines.pop()!.slice(0, functionLineCharsMax);
      for (const line of lines) {
        isHeapFull ||= fullHeap.test(line);
        if (!isHeapFull) this.#print(line, hide);
      }
      // A function that prints without end waits for its pipe, and does not keep the router busy.
      if (this.#lines > functionLinesPerSecondMax) await pause(10);
    }
    this.#print(rest + decoder.decode(), hide);
    return isHeapFull;
  }

  raiseEffect(to: unknown): void {
    if (to === "replaces" || to === "writes" && this.effect === "reads") {
      this.effect = to;
    }
  }

  #print(line: string, hide: (line: string) => string): void {
    if (line.startsWith(effectStart)) {
      return this.raiseEffect(line.slice(effectStart.length));
    }
    if (line === "" || this.#hints.has(line)) return;
    if (line.startsWith(hintStart) && this.#hints.size < hintNamesMax) {
      this.#hints.add(line);
      const hint = hide(line).slice(hintStart.length, functionLineCharsMax);
      return this.#log.warn(`In a function, ${hint}`, { function: this.#name });
    }
    const nowMs = systemClock.monotonicMs();
    if (nowMs - this.#secondStartMs >= 1000) {
      this.#secondStartMs = nowMs;
      this.#lines = 0;
    }
    if (++this.#lines <= functionLinesPerSecondMax) {
      const text = hide(line).slice(0, functionLineCharsMax);
      this.#log.info("Function printed", { function: this.#name, text });
    } else if (this.#lines === functionLinesPerSecondMax + 1) {
      this.#log.warn(
        "Function prints too much: dropping lines for this second",
        {
          function: this.#name,
        },
      );
    }
  }
}
