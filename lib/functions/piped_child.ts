/**
 * Starts a process with three pipes. On Windows, each waiting read of a `Deno.Command` holds one of Deno's
 * threads, of which there are four for each core. With two cores, eight idle functions would thus stop all
 * work on files. The pipes of `node:child_process` hold no such thread.
 */
import process from "node:process";
import type { Readable, Writable } from "node:stream";
import { thisSystem } from "../base/platform.ts";
import type { System } from "../base/systems.ts";

export interface PipedChild {
  readonly stdin: WritableStream<Uint8Array>;
  readonly stdout: ReadableStream<Uint8Array>;
  readonly stderr: ReadableStream<Uint8Array>;
  readonly status: Promise<{ code: number | null; signal: string | null }>;
  kill(signal: "SIGKILL"): void;
}

/** `env` replaces the variables of this process. Throws NotFound if the program is missing. */
export function pipedChild(
  command: string,
  { args, env }: { args: string[]; env: Record<string, string> },
  system: System = thisSystem,
): PipedChild {
  if (system !== "windows") {
    return new Deno.Command(command, {
      args,
      env,
      clearEnv: true,
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
  }
  const { spawn } = process.getBuiltinModule("node:child_process");
  // This `spawn` adds -A to a `deno run` that has no flag for permissions.
  const own = args[0] === "run" ? args.toSpliced(1, 0, "--deny-ffi") : args;
  // A failed start shows in `pid`, and a failed kill in `status`.
  const child = spawn(command, own, { env }).on("error", () => {});
  if (!child.pid) throw new Deno.errors.NotFound("it cannot be started");
  return {
    stdin: writableOf(child.stdin),
    stdout: readableOf(child.stdout),
    stderr: readableOf(child.stderr),
    status: new Promise((resolve) =>
      child.once("exit", (code, signal) => resolve({ code, signal }))
    ),
    kill: (signal) => void child.kill(signal),
  };
}

function writableOf(pipe: Writable): WritableStream<Uint8Array> {
  // The write gets the same error.
  pipe.on("error", () => {});
  return new WritableStream({
    write: (bytes) =>
      new Promise((resolve, reject) =>
        pipe.write(bytes, (error) => error ? reject(error) : resolve())
      ),
    close: () => void pipe.end(),
    abort: () => void pipe.destroy(),
  });
}

/** Unlike the result of `Readable.toWeb`, this stream can fill the buffer of its reader. */
function readableOf(pipe: Readable): ReadableStream<Uint8Array> {
  const chunks: AsyncIterator<Uint8Array> = pipe[Symbol.asyncIterator]();
  return new ReadableStream({
    type: "bytes",
    async pull(controller) {
      // A pipe that breaks has ended too.
      const next = await chunks.next().catch(() => undefined);
      // The stream takes the memory of a chunk, which the pipe may share.
      if (next?.value) return controller.enqueue(new Uint8Array(next.value));
      controller.close();
      controller.byobRequest?.respond(0);
    },
    cancel: () => void pipe.destroy(),
  });
}
