/**
 * One child process that runs a function. A Worker would not do: if a Worker fills its heap, V8
 * ends the whole process, and nothing limits its buffers.
 */
import process from "node:process";
import { Code, ConveyorError, messageOf } from "../base/errors.ts";
import { log } from "../base/log.ts";
import { memoryBounds } from "../base/memory_limit.ts";
import { permittedVariable, processPermits } from "../base/permissions.ts";
import { systemScheduler } from "../base/scheduler.ts";
import { secretHider } from "../base/secret_hider.ts";
import { thisSystem } from "../base/platform.ts";
import { childVariables, denoAdvice, unusableFolder } from "../base/systems.ts";
import { functionMemoryMib } from "../core/limits.ts";
import type { FunctionSettings } from "../core/topology/types.ts";
import {
  functionLoadTimeoutMs,
  functionResultBytesMax,
} from "./sandbox/limits.ts";
import type { FunctionConsole } from "./function_console.ts";
import type { Steering } from "./network_protocol.ts";
import { type PipedChild, pipedChild } from "./piped_child.ts";
import {
  type FunctionSecrets,
  LimitExit,
  type WorkerSetup,
} from "./sandbox/protocol.ts";
import { watchProgram, workerProgram } from "./sandbox_bundle.ts";
import { zoneWarning } from "./zone_warning.ts";

/** A function's process that has not answered this long after its timeout is killed. */
const functionSilenceMsMax = 30_000;

const warnOfZone = zoneWarning(thisSystem, log);

/** Up to this size, a copy of a message costs less than a write or a read of its own for its length. */
const joinedBytesMax = 16_384;

/** Why a process ended instead of answering. */
export interface Crash {
  readonly isTimeout: boolean;
  readonly message: string;
}

/** How one kind of process differs from the others. */
export interface ProcessKind {
  /** The program of the Worker, and the messages that it reads before the code. */
  readonly frames: readonly string[];
  readonly flags: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  /** If an answer takes this much longer than the timeout, the process is killed. */
  readonly silenceMs: number;
}

function plain({ haltsAtError }: WorkerSetup): ProcessKind {
  return {
    frames: [workerProgram, JSON.stringify({ haltsAtError })],
    flags: [],
    env: {},
    silenceMs: functionSilenceMsMax,
  };
}

type Settings =
  & Pick<FunctionSettings, "code" | "timeoutMs" | "memoryMib">
  & FunctionSecrets
  & WorkerSetup;

export class FunctionProcess {
  readonly #settings: Settings;
  /** Names the bound on memory in an error. */
  readonly #bound: string;
  readonly #kind: ProcessKind;
  readonly #child: PipedChild;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #output: ReadableStreamBYOBReader;
  /** Resolves at the end of standard error, with true if V8 reported a full heap there. */
  readonly #printed: Promise<boolean>;
  #headBuffer: ArrayBuffer = new ArrayBuffer(joinedBytesMax);
  #closed: Promise<unknown> | undefined;
  /** True until the process gets its first records. */
  isFresh = true;
  /** True if records of a function with `hosts` have outlived their call. */
  hasOpenRecords = false;

  /** Throws FailedPrecondition if no process can be started. */
  constructor(
    settings: Settings,
    output: FunctionConsole,
    kind: ProcessKind = plain(settings),
  ) {
    // Only the default follows the memory limit, above which the kernel could end the router with the function.
    const memoryMib = settings.memoryMib === functionMemoryMib
      ? Math.min(functionMemoryMib, memoryBounds().heapMib)
      : settings.memoryMib;
    this.#bound = memoryMib < settings.memoryMib
      ? `the ${memoryMib} MiB that the router's memory limit leaves`
      : `its memory_mib of ${memoryMib}`;
    this.#settings = { ...settings, memoryMib };
    this.#kind = kind;
    warnOfZone();
    this.#child = spawn(this.#settings, kind);
    this.#input = this.#child.stdin.getWriter();
    this.#output = this.#child.stdout.getReader({ mode: "byob" });
    this.#printed = output.forward(
      this.#child.stderr,
      secretHider(settings.hidden ?? []),
    );
  }

  get isClosed(): boolean {
    return this.#closed !== undefined;
  }

  /** Loads the code. If that fails, closes the process and rejects with InvalidArgument. */
  async load(): Promise<void> {
    const { code, secrets, resolvedConfig, hidden } = this.#settings;
    const texts = [
      ...this.#kind.frames,
      code,
      JSON.stringify({ secrets, resolvedConfig, hidden }),
    ];
    const answer = await this.#exchange(
      texts.map((text) => new TextEncoder().encode(text)),
      functionLoadTimeoutMs,
    );
    const fault = answer instanceof Uint8Array
      ? new TextDecoder().decode(answer)
      : answer.message;
    if (fault === "") return;
    await this.close();
    throw new ConveyorError(Code.InvalidArgument, fault);
  }

  /** Runs one serialized ProcessBatchRequest at a time. After a crash the process is closed. */
  run(request: Uint8Array, _order?: Steering): Promise<Uint8Array | Crash> {
    this.isFresh = false;
    return this.#exchange([request], this.#settings.timeoutMs);
  }

  async close(): Promise<void> {
    this.#kill();
    await (this.#closed ??= Promise.allSettled([
      this.#child.status,
      this.#input.abort(),
      this.#output.cancel(),
      this.#printed,
    ]));
  }

  #kill(): void {
    try {
      this.#child.kill("SIGKILL");
    } catch { /* The process has ended already. */ }
  }

  async #exchange(
    messages: readonly Uint8Array[],
    timeoutMs: number,
  ): Promise<Uint8Array | Crash> {
    const cancelKill = systemScheduler.after(
      timeoutMs + this.#kind.silenceMs,
      () => this.#kill(),
    );
    try {
      for (const message of messages) await this.#write(message);
      const answer = await this.#readFrame();
      if (answer) return answer;
      await this.close();
      return {
        isTimeout: false,
        message: "the function wrote to standard output; use console.log",
      };
    } catch {
      return await this.#crash(timeoutMs);
    } finally {
      cancelKill();
    }
  }

  async #write(message: Uint8Array): Promise<void> {
    const isJoined = message.length <= joinedBytesMax;
    const frame = new Uint8Array(isJoined ? 4 + message.length : 4);
    new DataView(frame.buffer).setUint32(0, message.length, true);
    if (isJoined) frame.set(message, 4);
    await this.#input.write(frame);
    if (!isJoined) await this.#input.write(message);
  }

  /** A small frame takes one read. Undefined if the output is no frame. */
  async #readFrame(): Promise<Uint8Array | undefined> {
    const head = await this.#read(new Uint8Array(this.#headBuffer), 4);
    this.#headBuffer = head.buffer;
    const length = new DataView(head.buffer).getUint32(0, true);
    const start = head.subarray(4), left = length - start.length;
    if (left < 0 || length > 2 * functionResultBytesMax) return undefined;
    const bytes = new Uint8Array(length);
    bytes.set(start);
    if (left === 0) return bytes;
    const { buffer } = await this.#read(bytes.subarray(start.length), left);
    return new Uint8Array(buffer);
  }

  /** The result has the memory of `room`, under a new buffer. */
  async #read(
    room: Uint8Array<ArrayBuffer>,
    min: number,
  ): Promise<Uint8Array<ArrayBuffer>> {
    const { value } = await this.#output.read(room, { min });
    if (!value || value.length < min) throw new Error("the process has ended");
    return value;
  }

  async #crash(timeoutMs: number): Promise<Crash> {
    const { code, signal } = await this.#child.status;
    await this.close();
    if (code === LimitExit.time) {
      const message =
        `the function ran longer than its timeout of ${timeoutMs} ms`;
      return { isTimeout: true, message };
    }
    const message = code === LimitExit.memory || await this.#printed
      ? `the function used more than ${this.#bound}`
      : `the function's process ended with ${signal ?? `exit code ${code}`}`;
    return { isTimeout: false, message };
  }
}

function denoCommand(): string {
  // A binary runs only its own program, with the permissions and V8 flags of its build, so it is no sandbox.
  if (Deno.build.standalone) return "deno";
  // Linux adds this word if Deno was updated while the router runs.
  const file = Deno.execPath().replace(/ \(deleted\)$/, "");
  // If Deno was started through a link, `--allow-run` may grant the link but not its target.
  return [file, process.argv0].find(mayRun) ?? file;
}

function mayRun(command: string): boolean {
  return processPermits.query({ name: "run", command });
}

function spawn(
  { timeoutMs, memoryMib }: Settings,
  { flags, env }: ProcessKind,
): PipedChild {
  const command = denoCommand();
  if (!mayRun(command)) {
    throw new ConveyorError(
      Code.FailedPrecondition,
      `a function runs in a child process, which is not permitted; add --allow-run=${command}`,
    );
  }
  // Deno writes caches and web storage without any permission, so they get no usable folder.
  const nowhere = unusableFolder(thisSystem, Deno.execPath());
  const youngMib = Math.min(16, Math.ceil(memoryMib / 32));
  try {
    return pipedChild(command, {
      args: [
        "run",
        "--quiet",
        "--no-prompt",
        "--no-config",
        "--no-remote",
        "--no-npm",
        "--no-code-cache",
        ...flags,
        // With these, V8 collects garbage before the process is at its limit. The young generation starts
        // at its full size, so that a request is not moved to the old one during its batch.
        `--v8-flags=--expose-gc,--max-old-space-size=${memoryMib},--min-semi-space-size=${youngMib},--max-semi-space-size=${youngMib}`,
        `data:text/javascript,${encodeURIComponent(watchProgram)}`,
        `${timeoutMs}`,
        `${memoryMib}`,
      ],
      env: {
        ...env,
        ...childVariables(thisSystem, permittedVariable),
        DENO_DIR: nowhere,
        TMPDIR: nowhere,
        TMP: nowhere,
        DENO_NO_PACKAGE_JSON: "1",
        DENO_NO_UPDATE_CHECK: "1",
        // By itself glibc keeps free memory for each thread apart, which costs about 5 MiB.
        MALLOC_ARENA_MAX: "1",
        NO_COLOR: "1",
        TZ: "UTC",
      },
    });
  } catch (cause) {
    const isMissing = Deno.build.standalone &&
      cause instanceof Deno.errors.NotFound;
    throw new ConveyorError(
      Code.FailedPrecondition,
      isMissing
        ? `a function needs Deno, which is not on the PATH of this binary; ${
          denoAdvice(thisSystem)
        }`
        : `a function needs Deno, which must be installed as "${command}": ${
          messageOf(cause)
        }`,
      { cause },
    );
  }
}
