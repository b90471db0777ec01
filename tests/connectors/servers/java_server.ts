/**
 * A server that runs on Java, tuned for a cheap start. Tests do not share one: an idle broker takes as much
 * CPU time in a minute as a start does.
 */
import { signalled } from "../../fixtures/process/signalled.ts";
import { until } from "../../fixtures/time/until.ts";

export const javaFlags: readonly string[] = [
  ...["-Xmx512m", "-Xmn128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"],
  ...["-XX:+UnlockDiagnosticVMOptions", "-XX:-BytecodeVerificationRemote"],
  ...["-XX:MetaspaceSize=256m", "-XX:-UsePerfData", "-Xlog:disable"],
];

/** The flag with which a server saves its loaded classes in `folder`, at SIGTERM. */
export function savingClasses(folder: string): string {
  return `-XX:ArchiveClassesAtExit=${folder}/classes.jsa`;
}

/** The flag with which a server uses those classes. Java ignores the file of another version. */
export function savedClasses(folder: string): string {
  return `-XX:SharedArchiveFile=${folder}/classes.jsa`;
}

export class JavaServer {
  readonly #process: Deno.ChildProcess;
  readonly #ended: Promise<Error>;

  constructor(
    folder: string,
    args: readonly string[],
    user?: Pick<Deno.CommandOptions, "uid" | "gid">,
  ) {
    this.#process = new Deno.Command("java", {
      args: [...javaFlags, `-Djava.io.tmpdir=${folder}`, ...args],
      cwd: folder,
      stdin: "null",
      stdout: "piped",
      stderr: "piped",
      ...user,
    }).spawn();
    this.#ended = this.#process.output().then(({ code, stdout, stderr }) => {
      const log = [stdout, stderr].map((all) => new TextDecoder().decode(all));
      return new Error(`The server ended with code ${code}: ${log.join("")}`);
    });
  }

  /** Waits until `isReady`. Fails with the server's output if the server ends. */
  ready(isReady: () => Promise<boolean>): Promise<void> {
    const failed = this.#ended.then((error) => Promise.reject(error));
    return until(() => Promise.race([failed, isReady().catch(() => false)]), {
      stallMs: 120_000,
    });
  }

  /** The process stops, and its connections stay open. */
  freeze(): void {
    signalled(this.#process, "SIGSTOP");
  }

  thaw(): void {
    signalled(this.#process, "SIGCONT");
  }

  async kill(signal: Deno.Signal = "SIGKILL"): Promise<void> {
    signalled(this.#process, signal);
    await this.#ended;
  }
}
