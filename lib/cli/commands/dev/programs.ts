/** Keeps the programs of a Procfile as its lines and their source files say, and prints their output under their names. */
import { readFileSync } from "node:fs";
import { invalidArgument, messageOf } from "../../../base/errors.ts";
import { log } from "../../../base/log.ts";
import { pause } from "../../../base/pause.ts";
import { print, systemReasonOf } from "../../../base/platform.ts";
import { programsIn } from "./procfile.ts";
import { Program } from "./program.ts";
import { sourceStamp } from "./source_stamp.ts";

/** Pause between two looks at the files. */
const lookMs = 300;

interface Started {
  readonly program: Program;
  /** Its command and its source files at the start. */
  readonly stamp: string;
  /** The same at the latest look. */
  seen: string;
  isStopping: boolean;
}

export class Programs {
  readonly #path: string;
  readonly #closed = new AbortController();
  readonly #started = new Map<string, Started>();
  #commands: ReadonlyMap<string, string>;
  /** Why the Procfile could not be read at the latest look. */
  #fault: string | undefined;

  /** Throws InvalidArgument if the Procfile is missing or wrong. */
  constructor(path: string) {
    this.#path = path;
    this.#commands = this.#read();
  }

  /** Each program gets `env`, besides the variables of this process. */
  async watch(env: Readonly<Record<string, string>>): Promise<void> {
    const { signal } = this.#closed;
    while (!signal.aborted) {
      for (const [name, command] of this.#commands) {
        const stamp = `${await sourceStamp(command)} ${command}`;
        if (signal.aborted) return;
        const started = this.#started.get(name);
        if (started) this.#stopIfEdited(name, started, stamp);
        else this.#start(name, command, stamp, env);
      }
      for (const [name, started] of this.#started) {
        if (!this.#commands.has(name)) this.#stopIfEdited(name, started, "");
      }
      await pause(lookMs, signal);
      this.#readAgain();
    }
  }

  /** Idempotent. */
  async close(): Promise<void> {
    this.#closed.abort();
    await Promise.all(
      Array.from(this.#started, ([name, each]) => this.#stop(name, each)),
    );
  }

  #start(
    name: string,
    command: string,
    stamp: string,
    env: Readonly<Record<string, string>>,
  ): void {
    const program = new Program(command, env, (line) => this.#say(name, line));
    const started = { program, stamp, seen: stamp, isStopping: false };
    this.#started.set(name, started);
    void program.ended.then((code) => {
      if (started.isStopping) return;
      this.#say(name, `Exited with ${code}. An edit starts it again.`);
    });
  }

  /** An edit must stay for two looks, so that no file is read while it is written. A removed program has the stamp "". */
  #stopIfEdited(name: string, started: Started, stamp: string): void {
    const isEdited = stamp === started.seen && stamp !== started.stamp;
    started.seen = stamp;
    if (!isEdited || started.isStopping) return;
    this.#say(name, `${stamp ? "Restarting" : "Stopping"} after an edit`);
    void this.#stop(name, started);
  }

  async #stop(name: string, started: Started): Promise<void> {
    if (started.isStopping) return void await started.program.ended;
    started.isStopping = true;
    await started.program.close();
    this.#started.delete(name);
  }

  #say(name: string, line: string): void {
    const widths = this.#commands.keys().map((each) => each.length);
    print("stdout", `${name.padEnd(Math.max(...widths))} | ${line}\n`);
  }

  #readAgain(): void {
    try {
      this.#commands = this.#read();
      this.#fault = undefined;
    } catch (error) {
      const reason = messageOf(error);
      if (reason === this.#fault) return;
      this.#fault = reason;
      log.error("Procfile not applied: the programs stay", { reason });
    }
  }

  #read(): Map<string, string> {
    let text: string;
    try {
      text = readFileSync(this.#path, "utf8");
    } catch (error) {
      const reason = systemReasonOf(error);
      const rule =
        `must name a file with lines such as "price: node price.ts" (${reason}). "conveyor init services" writes one`;
      throw invalidArgument("--procfile", rule, this.#path);
    }
    return programsIn(this.#path, text);
  }
}
