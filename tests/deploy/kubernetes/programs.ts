/** Runs the programs of the lab, which `.ci/servers/kubernetes` has fetched. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { openSync } from "node:fs";
import { text } from "node:stream/consumers";
import { serversFolder } from "../../fixtures/servers/server_program.ts";

export const home = `${serversFolder}/kubernetes`;
export const kubeconfig = "/run/kubeconfig";

/** No variable of the caller gets through, so no program can find another cluster or a proxy. */
const env = {
  PATH: [
    ...["programs/bin", "runtime/usr/bin", "runtime/usr/sbin", "../helm/bin"]
      .map((folder) => `${home}/${folder}`),
    "/usr/sbin:/usr/bin",
  ].join(":"),
  HOME: "/run",
  KUBECONFIG: kubeconfig,
  BUILDAH_ISOLATION: "chroot",
  BUILDAH_FORMAT: "docker",
};

/** Runs a line of bash, and returns its output. Rejects with all that it has printed. */
export async function sh(line: string, input = ""): Promise<string> {
  const child = spawn("/bin/bash", ["-euo", "pipefail", "-c", line], { env });
  child.stdin.on("error", () => {}).end(input);
  const [stdout, stderr, [code]] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    once(child, "close"),
  ]);
  if (code === 0) return stdout.trim();
  throw new Error(`Exit code ${code} of: ${line}\n${stdout}${stderr}`);
}

export function succeeds(line: string): Promise<boolean> {
  return sh(line).then(() => true, () => false);
}

/** Starts a program that runs until the lab ends. Its log is in the lab's /var/log. */
export function daemon(name: string, ...flags: string[]): void {
  const log = openSync(`/var/log/${name}.log`, "a");
  spawn("/usr/bin/env", [name, ...flags], { env, stdio: ["ignore", log, log] })
    .unref();
}
