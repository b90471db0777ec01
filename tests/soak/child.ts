/**
 * A script of this folder in its own process. It ends with its standard input, so it cannot outlive the
 * test.
 */
import { fileURLToPath } from "node:url";
import { signalled } from "../fixtures/process/signalled.ts";

/** A running script. Disposing of it kills the process. */
export class Child {
  readonly #process: Deno.ChildProcess;
  readonly #stdin: WritableStream<Uint8Array>;
  readonly #lines: AsyncGenerator<string, void, void>;
  readonly #errorText: Promise<string>;
  #exited: Deno.CommandStatus | undefined;

  constructor(script: string, ...args: readonly string[]) {
    this.#process = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "--quiet",
        "-A",
        fileURLToPath(new URL(script, import.meta.url)),
        ...args,
      ],
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#stdin = this.#process.stdin;
    this.#lines = linesOf(this.#process.stdout);
    this.#errorText = new Response(this.#process.stderr).text();
    this.#process.status.then((status) => this.#exited = status);
  }

  /** The exit status, or undefined while the process runs. */
  get exited(): Deno.CommandStatus | undefined {
    return this.#exited;
  }

  /** The next line of its output. Fails if the process ends before. */
  async line(): Promise<string> {
    const { value, done } = await this.#lines.next();
    if (done) throw new Error(await this.epitaph());
    return value;
  }

  /** Reads a line. Fails unless it is `text`. */
  async expect(text: string): Promise<void> {
    const line = await this.line();
    if (line !== text) throw new Error(`expected "${text}", found "${line}"`);
  }

  /** Resolves when the process has ended by itself. */
  ended(): Promise<Deno.CommandStatus> {
    return this.#process.status;
  }

  /** Sends SIGTERM, and resolves with the exit status. */
  terminate(): Promise<Deno.CommandStatus> {
    signalled(this.#process, "SIGTERM");
    return this.#process.status;
  }

  /** The reason for the end of the process, once it has ended. */
  async epitaph(): Promise<string> {
    const { code, signal } = await this.#process.status;
    const [message] = (await this.#errorText).trim().split("\n");
    return `${signal ?? `exit code ${code}`}: ${message || "no message"}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    signalled(this.#process, "SIGKILL");
    await this.#process.status;
    await this.#errorText;
    for await (const _ of this.#lines);
    await this.#stdin.close().catch(() => {});
  }
}

async function* linesOf(
  bytes: ReadableStream<Uint8Array<ArrayBuffer>>,
): AsyncGenerator<string, void, void> {
  let rest = "";
  for await (const text of bytes.pipeThrough(new TextDecoderStream())) {
    const lines = (rest + text).split("\n");
    rest = lines.pop()!;
    yield* lines;
  }
}
