/**
 * The two threads of a function's process. A Worker runs the function. The main thread watches it,
 * and can end the process even while the function is in an endless loop.
 *
 * The router and the Worker exchange frames on standard input and output: a length of four bytes,
 * then the message. The first message is the code, and its answer is an error text or empty. All
 * others are ProcessBatch requests and responses. The function's console is standard error.
 */
import { quote } from "../../base/errors.ts";
import { Utf8 } from "./payload_views.ts";
import { ResponseWriter } from "./response_writer.ts";
import { describeError, type LoadedFunction, runBatch } from "./run_batch.ts";

export interface SandboxSettings {
  readonly timeoutMs: number;
  readonly loadTimeoutMs: number;
  readonly memoryBytes: number;
  readonly watchMs: number;
  readonly batchMsMax: number;
  readonly batchBytesMax: number;
  readonly resultBytesMax: number;
}

/** The exit codes for the two limits. */
export class LimitExit {
  static readonly time = 90;
  static readonly memory = 91;
}

/** The indexes of the numbers that the threads share. */
export class Shared {
  /** Increases whenever the Worker begins something. */
  static readonly step = 0;
  /** The time limit of the step. 0 while the Worker waits for the router. */
  static readonly limitMs = 1;
  /** Increases with each check. Unlike a clock, it stands still while the process is suspended. */
  static readonly ticks = 2;
}

/** The main thread. `url` is that of the program. */
export function watchFunction(url: string, settings: SandboxSettings): void {
  const shared = new Int32Array(new SharedArrayBuffer(12));
  const router = Deno.ppid;
  // These signals often go to a whole process group, and a draining router needs its functions.
  Deno.addSignalListener("SIGINT", () => {});
  if (Deno.build.os !== "windows") Deno.addSignalListener("SIGTERM", () => {});
  let bytesMax = Infinity;
  const worker = new Worker(url, { type: "module" });
  worker.onmessage = () => {
    bytesMax = Deno.memoryUsage().rss + settings.memoryBytes;
    worker.onmessage = () => Deno.exit(0);
    worker.postMessage(shared);
  };
  let lastStep = 0;
  let stepMs = 0;
  setInterval(() => {
    if (Deno.ppid !== router) Deno.exit(0);
    if (Deno.memoryUsage().rss > bytesMax) Deno.exit(LimitExit.memory);
    Atomics.add(shared, Shared.ticks, 1);
    const limitMs = Atomics.load(shared, Shared.limitMs);
    const step = Atomics.load(shared, Shared.step);
    stepMs = step === lastStep && limitMs > 0 ? stepMs + settings.watchMs : 0;
    lastStep = step;
    if (stepMs > limitMs) Deno.exit(LimitExit.time);
  }, settings.watchMs);
}

/** The Worker. Its first message says that it has started, and its second that it is done. */
export function startWorker(settings: SandboxSettings): void {
  const notify = (self as unknown as Worker).postMessage.bind(self);
  addEventListener("message", (event) => {
    const end = (): void => notify(null);
    serveFrames((event as MessageEvent).data, settings).then(end, end);
  });
  notify(null);
}

export async function serveFrames(
  shared: Int32Array,
  settings: SandboxSettings,
): Promise<void> {
  const write = Deno.stdout.writeSync.bind(Deno.stdout);
  const receive = (limitMs: number): Uint8Array => {
    const message = readBytes(new Uint32Array(readBytes(4).buffer)[0]!);
    Atomics.add(shared, Shared.step, 1);
    Atomics.store(shared, Shared.limitMs, Math.ceil(limitMs));
    return message;
  };
  const send = (message: Uint8Array): void => {
    Atomics.store(shared, Shared.limitMs, 0);
    write(new Uint8Array(Uint32Array.of(message.length).buffer));
    for (let at = 0; at < message.length;) at += write(message.subarray(at));
  };
  await prepareGlobals();
  let transform: LoadedFunction;
  try {
    transform = await loadFunction(receive(settings.loadTimeoutMs));
  } catch (error) {
    return send(Utf8.encoder.encode(describeError(error)));
  }
  send(new Uint8Array(0));
  const writer = new ResponseWriter(settings.resultBytesMax);
  const ticksMax = settings.batchMsMax / settings.watchMs;
  const ticksSince = (tick: number): number => shared[Shared.ticks]! - tick | 0;
  for (let lastTurn = 0;;) {
    const request = receive(settings.timeoutMs);
    const start = shared[Shared.ticks]!;
    const response = await runBatch(transform, request, writer, () => {
      Atomics.add(shared, Shared.step, 1);
      return ticksSince(start) < ticksMax &&
        writer.size < settings.batchBytesMax;
    });
    // Timers and rejections that the function left behind would pile up without the event loop.
    if (ticksSince(lastTurn) >= ticksMax) {
      lastTurn = start;
      await new Promise((resolve) => setTimeout(resolve));
    }
    send(response);
  }
}

export function readBytes(length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  for (let at = 0; at < length;) {
    const count = Deno.stdin.readSync(bytes.subarray(at));
    if (count === null) throw new Error("the router has ended");
    at += count;
  }
  return bytes;
}

export async function loadFunction(code: Uint8Array): Promise<LoadedFunction> {
  const blob = new Blob([code.slice()], { type: "application/typescript" });
  const module = await import(URL.createObjectURL(blob));
  if (typeof module.default === "function") return module.default;
  throw new TypeError(
    `the default export must be a function, as in "export default (record) => record", found ${
      quote(module.default)
    }`,
  );
}

/** Keeps a function's prints out of the frames, and its stray errors from ending the Worker. */
export async function prepareGlobals(): Promise<void> {
  const { stdout, stderr } = Deno;
  stdout.write = stderr.write.bind(stderr);
  stdout.writeSync = stderr.writeSync.bind(stderr);
  const { error: print } = console;
  const { Console } = await import("node:console");
  const stream = { write: (text: string) => print(text.trimEnd()) };
  Object.assign(console, new Console(stream as never, undefined, false));
  const report = (event: Event, error: unknown): void => {
    event.preventDefault();
    print(`Uncaught: ${describeError(error)}`);
  };
  addEventListener("error", (event) => report(event, event.error));
  addEventListener("unhandledrejection", (e) => report(e, e.reason));
  Deno.exit = self.close = () => {
    throw new Error("a function must not exit");
  };
}
