/**
 * One command of a Procfile, with all processes that it starts. They form a process group, so Ctrl-C reaches only
 * `dev`, and each of them gets one signal. A guard in the group reads a pipe from `dev`. If `dev` is killed, the pipe
 * closes, and the guard kills the group.
 */
import { inTime } from "../../../base/pause.ts";
import { thisSystem } from "../../../base/platform.ts";
import { drainTimeoutMs } from "../../../core/net/limits.ts";

/** Time between SIGTERM and SIGKILL. A service of the kit ends its drain before. */
const stopWaitMs = drainTimeoutMs + 2_000;
/** Time for the last lines of a killed program. Only a process that has left the group keeps the output open longer. */
const lastLinesMs = 1_000;

const isWindows = thisSystem === "windows";

const guarded = `exec 3<&0 </dev/null 2>&1
(trap '' TERM; read line <&3; kill -KILL 0) >/dev/null 2>&1 &
exec sh -c "$1" 3<&-`;

export class Program {
  /** Resolves with the exit code when its processes have ended. */
  readonly ended: Promise<number>;
  readonly #child: Deno.ChildProcess;
  readonly #abandoned = new AbortController();
  #hasEnded = false;

  /** Starts the command. `onLine` gets the lines of both its outputs. */
  constructor(
    command: string,
    env: Readonly<Record<string, string>>,
    onLine: (line: string) => void,
  ) {
    this.#child = new Deno.Command(isWindows ? "cmd.exe" : "/bin/sh", {
      args: isWindows
        ? ["/d", "/s", "/c", `"(${command}) 2>&1"`]
        : ["-c", guarded, "sh", command],
      windowsRawArguments: true,
      detached: !isWindows,
      env,
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    this.ended = this.#run(onLine);
  }

  /** Never rejects. */
  async close(): Promise<void> {
    this.#signal("SIGTERM");
    if (await inTime(stopWaitMs, this.ended) !== undefined) return;
    this.#signal("SIGKILL");
    await inTime(lastLinesMs, this.ended);
    this.#abandoned.abort();
    await this.ended;
  }

  async #run(onLine: (line: string) => void): Promise<number> {
    let rest = "";
    const lines = new WritableStream<string>({
      write(text): void {
        const parts = (rest + text).split(/\r?\n/);
        rest = parts.pop()!;
        for (const line of parts) onLine(line);
      },
    });
    // The shell can end before the program that it has started, which keeps the output open.
    await this.#child.stdout.pipeThrough(new TextDecoderStream())
      .pipeTo(lines, { signal: this.#abandoned.signal }).catch(() => {});
    if (rest !== "") onLine(rest);
    const { code } = await this.#child.status;
    if (!isWindows) this.#signal("SIGKILL");
    this.#hasEnded = true;
    await this.#child.stdin.close().catch(() => {});
    return code;
  }

  #signal(signal: "SIGTERM" | "SIGKILL"): void {
    if (this.#hasEnded) return;
    const { pid } = this.#child;
    try {
      if (!isWindows) return Deno.kill(-pid, signal);
      // Windows has no signals, and no groups.
      new Deno.Command("taskkill", { args: ["/t", "/f", "/pid", `${pid}`] })
        .outputSync();
    } catch {
      // The processes have ended already.
    }
  }
}
