/** A server that is one process with a configuration file and a folder for its data. */
import { existsSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter } from "node:path";
import { fileURLToPath } from "node:url";
import { signalled } from "../../fixtures/process/signalled.ts";
import { until } from "../../fixtures/time/until.ts";

/** The folder into which the scripts in `.ci/servers` install. */
export const serversFolder: string = Deno.env.get("CONVEYOR_TEST_SERVERS") ??
  `${homedir()}/.cache/conveyor-test-servers`;

/** The folder of the test certificates. */
export const tlsFolder: string = fileURLToPath(
  new URL("../../fixtures/net/tls", import.meta.url),
);

/** The path of a program in `folders` or on the PATH. */
export function findProgram(
  name: string,
  ...folders: readonly string[]
): string | undefined {
  return [...folders, ...Deno.env.get("PATH")!.split(delimiter)]
    .map((folder) => `${folder}/${name}`).find(existsSync);
}

/** For `Deno.Command`, if a server refuses to run as root. */
export const ordinaryUser: { uid: number; gid: number } | undefined =
  Deno.uid() === 0 ? { uid: 65_534, gid: 65_534 } : undefined;

/** Runs a program, and returns what it printed. Throws if it fails. */
export async function output(
  program: string,
  options: Deno.CommandOptions,
): Promise<string> {
  const { success, stdout, stderr } = await new Deno.Command(program, options)
    .output();
  if (!success) throw new Error(new TextDecoder().decode(stderr));
  return new TextDecoder().decode(stdout);
}

export async function isListening(port: number): Promise<boolean> {
  using connection = await Deno.connect({ hostname: "127.0.0.1", port }).catch(
    () => undefined,
  );
  return connection !== undefined;
}

export class ServerProgram implements AsyncDisposable {
  readonly folder: string = Deno.makeTempDirSync({
    prefix: "conveyor-server-",
  });
  readonly #command: readonly string[];
  #process: Deno.ChildProcess | undefined;

  /** The path of the configuration follows `command`. */
  constructor(command: readonly string[], configuration: string) {
    this.#command = [...command, `${this.folder}/server.conf`];
    Deno.writeTextFileSync(`${this.folder}/server.conf`, configuration);
  }

  async kill(): Promise<void> {
    if (this.#process) signalled(this.#process, "SIGKILL");
    await this.#process?.status;
    this.#process = undefined;
  }

  /** Kills the server if it runs, and starts it with the same data. */
  protected async launch(
    isReady: () => Promise<boolean>,
    env: Record<string, string> = {},
  ): Promise<void> {
    await this.kill();
    const [program, ...args] = this.#command;
    this.#process = new Deno.Command(program!, {
      args,
      env,
      cwd: this.folder,
      stdin: "null",
      stdout: "null",
      stderr: "null",
    }).spawn();
    await until(() => isReady().catch(() => false));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await Deno.remove(this.folder, { recursive: true });
  }
}
