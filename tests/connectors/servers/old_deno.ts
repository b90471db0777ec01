/** Deno 2.6.3, under which no router can start, and 2.9.6, which accepts forged certificates. */
import { existsSync } from "node:fs";
import type { Runtime } from "../../fixtures/process/server_process.ts";
import { serversFolder } from "./server_program.ts";

export function oldDeno(version: "2.6.3" | "2.9.6"): Runtime {
  const home = `${serversFolder}/old_deno/${version}`;
  return {
    path: `${home}/bin/deno`,
    env: {
      // Releases overwrite each other's caches.
      DENO_DIR: `${home}/cache`,
      DENO_NO_UPDATE_CHECK: "1",
      // It downloads its packages, maybe from a mirror that only the system trusts.
      DENO_TLS_CA_STORE: "mozilla,system",
    },
  };
}

export const oldDenoMissing: string | undefined =
  existsSync(oldDeno("2.9.6").path) ? undefined : "run .ci/servers/old_deno";

/** Resolves with the standard error of `deno run` under 2.6.3. */
export async function runInOldDeno(
  args: readonly string[],
  cwd: string,
): Promise<string> {
  const { path, env } = oldDeno("2.6.3");
  const { stderr } = await new Deno.Command(path, {
    args: ["run", "--quiet", "--no-lock", ...args],
    cwd,
    env,
  }).output();
  return new TextDecoder().decode(stderr);
}
