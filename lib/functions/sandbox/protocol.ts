/**
 * What the router and the two threads of a function's process agree on.
 *
 * They exchange frames on standard input and output: a length of four bytes, then the message. The
 * first message is the program of the Worker. Then come its WorkerSetup, the function's code and its FunctionSecrets.
 * Their answer is an error text or empty. All others are ProcessBatchRequests, each with a FunctionAnswer. The function's
 * console is standard error. The arguments of the process are `timeoutMs` and `memoryMib`.
 */

export interface WorkerSetup {
  /** True if an answer ends with a Halt at a record that may run again. A function with `hosts` always does so. */
  readonly haltsAtError?: boolean | undefined;
}

/** What a function gets as `context.secrets`, and the values that must not leave its process in a message. */
export interface FunctionSecrets {
  readonly secrets?: Readonly<Record<string, string>> | undefined;
  /** Takes the place of the config in the requests. */
  readonly resolvedConfig?: Readonly<Record<string, string>> | undefined;
  readonly hidden?: readonly (readonly [reference: string, value: string])[];
}

/** A line of standard error with this start is a warning about the function's code. */
export const hintStart = "\0hint ";

/** A line of standard error with this start has the Effect of the function's requests. */
export const effectStart = "\0effect ";

/** The exit codes for the two limits. */
export const LimitExit = { time: 90, memory: 91 } as const;

/** The indexes of the numbers that the threads share. */
export const Shared = {
  /** Increases whenever the Worker begins something. */
  step: 0,
  /** The time limit of the step. 0 while the Worker waits for the router. */
  limitMs: 1,
  /** The time that the watch has waited. Unlike a clock, it stands still in a suspended process. */
  watchedMs: 2,
  /** 1 when the Worker is done. */
  isDone: 3,
} as const;

/** Waits for the next message. It gets a buffer of its own, because a function can keep its records. */
export function readFrame(): Uint8Array<ArrayBuffer> {
  return filled(new Uint8Array(new Uint32Array(filled(head).buffer)[0]!));
}

const head = new Uint8Array(4);

function filled(bytes: Uint8Array<ArrayBuffer>): Uint8Array<ArrayBuffer> {
  for (let at = 0; at < bytes.length;) {
    const count = Deno.stdin.readSync(bytes.subarray(at));
    if (count === null) throw new Error("the router has ended");
    at += count;
  }
  return bytes;
}
