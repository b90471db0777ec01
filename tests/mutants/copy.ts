/** A copy of the source, in which one bug after another is planted. */
import { cpSync, rmSync, symlinkSync } from "node:fs";
import { homedir } from "node:os";
import {
  type Outcome,
  quoted,
  runFolderVariable,
  runJob,
} from "../runner/run_job.ts";
import type { Edit } from "./mutant.ts";

const root = new URL("../../", import.meta.url);
/** What no test reads. */
const leftOut = [
  "conveyor",
  "coverage",
  "data",
  "dist",
  "node_modules",
];
/** Deno caches a module by its path, so all runs use the same few folders. */
const copies = `${homedir()}/.cache/conveyor-mutants`;

export class Copy implements Disposable {
  readonly #folder: string;
  readonly #lock: Deno.FsFile;
  readonly #soundRuns = new Map<string, Outcome>();

  private constructor(folder: string, lock: Deno.FsFile) {
    this.#folder = folder;
    this.#lock = lock;
    // A killed run leaves its bug behind.
    rmSync(folder, { recursive: true, force: true });
  }

  /** Copies the source into the first folder that no other run holds. */
  static make(source: URL = root): Copy {
    const copy = Copy.#firstFree();
    Deno.mkdirSync(copy.#folder);
    for (const { name } of Deno.readDirSync(source)) {
      const from = new URL(name, source), to = `${copy.#folder}/${name}`;
      // A test takes a release from the history.
      if (name === ".git") symlinkSync(from, to);
      else if (!leftOut.includes(name)) cpSync(from, to, { recursive: true });
    }
    return copy;
  }

  static #firstFree(): Copy {
    Deno.mkdirSync(copies, { recursive: true });
    for (let n = 1;; n++) {
      const lock = Deno.createSync(`${copies}/${n}.lock`);
      if (lock.tryLockSync(true)) return new Copy(`${copies}/${n}`, lock);
      lock.close();
    }
  }

  /** Runs `deno` without a bug. Many bugs share a test, so each command runs only once. */
  async runSound(args: readonly string[]): Promise<Outcome> {
    const key = JSON.stringify(args);
    const outcome = this.#soundRuns.get(key) ?? await this.run(args, []);
    this.#soundRuns.set(key, outcome);
    return outcome;
  }

  /** Runs `deno` with these edits in place, and then undoes them. */
  async run(
    args: readonly string[],
    edits: readonly Edit[],
    secondsMax?: number,
  ): Promise<Outcome> {
    using undo = new DisposableStack();
    for (const { file, from, to } of edits) {
      const path = `${this.#folder}/${file}`;
      const source = Deno.readTextFileSync(path);
      undo.defer(() => Deno.writeTextFileSync(path, source));
      Deno.writeTextFileSync(path, source.split(from).join(to));
    }
    const command = [Deno.execPath(), ...args].map(quoted).join(" ");
    return await runJob(
      `cd ${quoted(this.#folder)} && ${command}`,
      // The bundle of a run lacks the planted bug.
      { [runFolderVariable]: "" },
      `${this.#folder}/output.log`,
      secondsMax,
    );
  }

  [Symbol.dispose](): void {
    rmSync(this.#folder, { recursive: true });
    this.#lock.close();
  }
}
