/** Files that are slow to make, such as a new data directory. The first test makes them for all later tests. */
import { createHash } from "node:crypto";
import { builtOnce } from "../../fixtures/process/built_once.ts";
import { ordinaryUser, output, serversFolder } from "./server_program.ts";

/** A server that runs as an ordinary user cannot read the home of root. */
const templates = `${
  ordinaryUser ? "/var/cache/conveyor-test-servers" : serversFolder
}/templates`;

/**
 * The folder that `fill` has filled, in this process or an earlier one. Another installation of
 * `program` or other `settings` get another folder.
 */
export async function template(
  program: string,
  settings: readonly string[],
  fill: (folder: string) => Promise<unknown>,
): Promise<string> {
  const inputs = [program, Deno.statSync(program).mtime, settings];
  const name = createHash("sha1").update(JSON.stringify(inputs)).digest("hex");
  return await builtOnce(`${templates}/${name}`, fill);
}

/** Copies the content of a folder, with its owners and modes. */
export async function copyFolder(from: string, to: string): Promise<void> {
  await output("cp", { args: ["-Rp", `${from}/.`, to] });
}
