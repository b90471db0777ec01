/** Deno 2.6.3, under which no router can start. */
import { existsSync } from "node:fs";
import { serversFolder } from "./server_program.ts";

const home = `${serversFolder}/old_deno`;

export const oldDenoMissing: string | undefined = existsSync(`${home}/bin/deno`)
  ? undefined
  : "run .ci/servers/old_deno";

/** Resolves with the standard error of `deno run`. */
export async function runInOldDeno(
  args: readonly string[],
  cwd: string,
): Promise<string> {
  const { stderr } = await new Deno.Command(`${home}/bin/deno`, {
    args: ["run", "--quiet", "--no-lock", ...args],
    cwd,
    env: {
      // Releases overwrite each other's caches.
      DENO_DIR: `${home}/cache`,
      DENO_NO_UPDATE_CHECK: "1",
      // It downloads its packages, maybe from a mirror that only the system trusts.
      DENO_TLS_CA_STORE: "mozilla,system",
    },
  }).output();
  return new TextDecoder().decode(stderr);
}
