/** Runs the cases with one version. */
import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { fileURLToPath } from "node:url";
import { assert } from "@std/assert";
import type { PostgresServer } from "../../fixtures/servers/postgres.ts";
import { inFolder } from "../../fixtures/process/in_folder.ts";
import { TextLineStream } from "../../fixtures/process/text_lines.ts";
import { onLoopback } from "../../fixtures/routers/hosted_router.ts";
import {
  deadLettersIn,
  filesIn,
  postgresTables,
  type Readings,
} from "./arrivals.ts";
import type { Sources } from "./cases.ts";
import { differing, type Results } from "./differences.ts";
import type { Step } from "./steps.ts";

/** `home` is the folder of the version. Throws if a run could not start, because it would compare nothing. */
export async function resultsOf(
  home: string,
  cases: readonly (readonly Step[])[],
  server: PostgresServer,
): Promise<Results> {
  const database = `d${crypto.randomUUID().slice(0, 8)}`;
  await server.sql.unsafe(`create database ${database}`);
  await using stack = new AsyncDisposableStack();
  const sql = stack.adopt(server.clientOf(database), (it) => it.end());
  const results = new Map<string, string>();
  await using conveyor = new Commands(
    home,
    server.url.replace(/postgres$/, database),
  );
  for (const steps of cases) {
    await inFolder(async (cwd) => {
      mkdirSync(`${cwd}/out`);
      let before: Results = new Map();
      for (const { label, command, sources } of steps) {
        await write(sources, cwd, sql);
        const ended = [
          ...await conveyor.run(cwd, command),
          ...deadLettersIn(cwd),
        ];
        const targets = new Map([
          ...await filesIn(cwd),
          ...await postgresTables(sql),
        ]);
        const changed = differing(before, targets).map((it) =>
          [it, targets.get(it) ?? "(gone)"] as const
        );
        for (const [target, text] of [...ended, ...changed]) {
          results.set(`${label}: ${target}`, text);
        }
        before = targets;
      }
    });
    await sql.unsafe(
      "set client_min_messages = warning; drop schema if exists public, app cascade; create schema public",
    );
  }
  return results;
}

async function write(
  sources: Sources,
  cwd: string,
  sql: PostgresServer["sql"],
): Promise<void> {
  for (const [name, content] of Object.entries(sources)) {
    const path = `${cwd}/${name}`;
    mkdirSync(dirname(path), { recursive: true });
    if (name === "$PG_URL") await sql.unsafe(`${content}`);
    else if (name.endsWith(".db")) {
      using database = new DatabaseSync(path);
      database.exec(`${content}`);
    } else writeFileSync(path, content);
  }
}

/** The process of commands.ts. */
class Commands implements AsyncDisposable {
  readonly #process: Deno.ChildProcess;
  readonly #input: WritableStreamDefaultWriter<Uint8Array>;
  readonly #lines: ReadableStreamDefaultReader<string>;
  readonly #log: Promise<string>;

  constructor(home: string, private readonly url: string) {
    const program = fileURLToPath(new URL("commands.ts", import.meta.url));
    this.#process = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "--quiet",
        `--config=${home}deno.json`,
        ...onLoopback,
        program,
        home,
      ],
      env: { PG_URL: url, NO_COLOR: "1" },
      stdin: "piped",
      stdout: "piped",
      stderr: "piped",
    }).spawn();
    this.#input = this.#process.stdin.getWriter();
    this.#lines = this.#process.stdout.pipeThrough(new TextDecoderStream())
      .pipeThrough(new TextLineStream()).getReader();
    this.#log = this.#process.stderr.text();
  }

  /** The words have no spaces. `$PG_URL` is the database. */
  async run(cwd: string, command: string): Promise<Readings> {
    const words = command.replaceAll("$PG_URL", this.url).split(" ");
    await this.#input.write(
      new TextEncoder().encode(`${JSON.stringify([cwd, ...words])}\n`),
    );
    let output = "";
    while (!output.includes("\0")) {
      const { value } = await this.#lines.read();
      assert(value !== undefined, value ?? await this.#end());
      output += `${value}\n`;
    }
    const [stdout, code] = output.trimEnd().split("\0");
    if (!["0", "1", "64", "78"].includes(code!)) {
      throw new Error(
        `"${command}" has exited with ${code}:\n${await this.#end()}`,
      );
    }
    return [["exit code", code!], ["stdout", stdout!]];
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#end();
    await this.#lines.cancel();
  }

  /** Returns the end of the log. */
  async #end(): Promise<string> {
    await this.#input.close().catch(() => {});
    await this.#process.status;
    return (await this.#log).slice(-2_000);
  }
}
