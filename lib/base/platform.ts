/**
 * Hides whether the process runs under Deno or Node.js. The clients, the kit and `ctl`
 * run under both, so only this file says `Deno.` for them. For files and sockets they use the
 * `node:` modules, which both have. This file imports none, because Deno takes 50 ms to set them up.
 */
import { Code, ConveyorError, messageOf } from "./errors.ts";
import { type System, systemNamed } from "./systems.ts";

/** The version of Deno, or undefined under Node.js. */
export const denoVersion: string | undefined = globalThis.Deno?.version.deno;

const isDeno = denoVersion !== undefined;

/** The system that this process runs on. */
export const thisSystem: System = systemNamed(
  isDeno ? Deno.build.os : process.platform,
);

/** Throws FailedPrecondition under Node.js. `command` does the same as `action` from a shell. */
export function requireDeno(action: string, command: string): void {
  if (isDeno) return;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot ${action} under Node.js: run this program with Deno, or use "${command}"`,
  );
}

/** The path of the Deno that runs this process. Undefined under Node.js, and in a compiled binary. */
export function ownDeno(): string | undefined {
  return isDeno && !Deno.build.standalone ? Deno.execPath() : undefined;
}

/** The resident memory of the process. 0 under Node.js, and if Deno cannot read it. */
export function denoResidentBytes(): number {
  return isDeno ? Deno.memoryUsage().rss : 0;
}

/** The arguments of the program. */
export function commandLine(): readonly string[] {
  return isDeno ? Deno.args : process.argv.slice(2);
}

export function exit(code: number): never {
  return isDeno ? Deno.exit(code) : process.exit(code);
}

/** A permission of Deno. */
export type Permission = Deno.PermissionDescriptor;

/** The state of a permission. Node.js grants all. */
export function permissionState(
  permission: Permission,
): "granted" | "prompt" | "denied" {
  return isDeno ? Deno.permissions.querySync(permission).state : "granted";
}

/** Reads an environment variable. Throws an error named NotCapable if that is not permitted. */
export function readVariable(name: string): string | undefined {
  return isDeno ? Deno.env.get(name) : process.env[name];
}

/** On Windows, no program can send SIGTERM, so only Ctrl-C ends a process in order. */
const endSignals: readonly ("SIGINT" | "SIGTERM")[] = thisSystem === "windows"
  ? ["SIGINT"]
  : ["SIGINT", "SIGTERM"];

/** Calls `listener` at each SIGINT and SIGTERM, until the returned function is called. */
export function onEndSignal(listener: () => void): () => void {
  for (const signal of endSignals) {
    if (isDeno) Deno.addSignalListener(signal, listener);
    else process.on(signal, listener);
  }
  return () => {
    for (const signal of endSignals) {
      if (isDeno) Deno.removeSignalListener(signal, listener);
      else process.off(signal, listener);
    }
  };
}

/** An output of the process. */
export type StandardStream = "stdout" | "stderr";

const encoder = new TextEncoder();

/**
 * Writes all of `data` before it returns, so that the process can exit right after. Returns false
 * if the reader, such as `head`, has closed the stream.
 */
export function print(to: StandardStream, data: string | Uint8Array): boolean {
  let rest = typeof data === "string" ? encoder.encode(data) : data;
  while (rest.length > 0) {
    try {
      rest = rest.subarray(
        isDeno
          ? Deno[to].writeSync(rest)
          : process.getBuiltinModule("node:fs").writeSync(
            to === "stdout" ? 1 : 2,
            rest,
          ),
      );
    } catch (error) {
      if (systemCodeOf(error) === "EPIPE") return false;
      // The terminal was closed. A server outlives it, because it handles SIGHUP.
      if (/\bEIO\b|\(os error 5\)/.test(messageOf(error))) return false;
      if (systemCodeOf(error) !== "EAGAIN") throw error;
      // Node.js makes pipes non-blocking. This one is full, so the reader gets a millisecond.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1);
    }
  }
  return true;
}

export function isTerminal(stream: StandardStream): boolean {
  return isDeno
    ? Deno[stream].isTerminal()
    : process.getBuiltinModule("node:tty").isatty(stream === "stdout" ? 1 : 2);
}

/** The bytes of standard input. */
export function standardInput(): AsyncIterable<Uint8Array> {
  return isDeno ? Deno.stdin.readable : process.stdin;
}

/** Any value as text for people. */
export function inspect(value: unknown): string {
  return isDeno
    ? Deno.inspect(value)
    : process.getBuiltinModule("node:util").inspect(value);
}

/** The code of a failed system call: "ENOENT". */
export function systemCodeOf(error: unknown): unknown {
  return (error as { readonly code?: unknown } | undefined)?.code;
}

/** Why a system call failed, without its code, name and path: "No such file or directory". */
export function systemReasonOf(error: unknown): string {
  if (systemCodeOf(error) === "EISDIR") return "Is a directory";
  return messageOf(error).replace(/ \(os error \d+\).*$/s, "").replace(
    /^E[A-Z]+: (.)([^,]*),.*$/s,
    (_, first: string, rest: string) => first.toUpperCase() + rest,
  );
}
