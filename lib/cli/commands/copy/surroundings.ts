/** The files and the variables that the addresses of `copy` and `peek` depend on. Only Deno can import this file. */
import {
  closeSync,
  existsSync,
  openSync,
  readSync,
  realpathSync,
  statSync,
} from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { thisSystem } from "../../../base/platform.ts";
import { needsAwsProfiles } from "../../../connectors/addresses.ts";
import type { Surroundings } from "../../../connectors/shared/contract/address.ts";
import { awsUserLogins } from "../../../connectors/shared/login/aws_run_keys.ts";

export async function surroundings(
  addresses: readonly (string | undefined)[],
): Promise<Surroundings> {
  const variables = Deno.env.toObject();
  const hasProfiles = addresses.some(needsAwsProfiles) &&
    (variables.AWS_CONFIG_FILE || variables.AWS_SHARED_CREDENTIALS_FILE ||
      existsSync(join(homedir(), ".aws")));
  const awsProfiles = hasProfiles
    ? await (await awsUserLogins()).awsProfiles()
    : {};
  return { variables, awsProfiles, system: thisSystem, fileAt };
}

/** The connector reports a path that cannot be read. A pipe is not opened, because that would take its bytes. */
function fileAt(path: string): ReturnType<Surroundings["fileAt"]> {
  try {
    const stat = statSync(path, { throwIfNoEntry: false });
    const kind = stat && (stat.isDirectory() ? "folder" : "file");
    return {
      real: realPath(resolve(path)),
      kind,
      start: stat?.isFile() ? startOf(path) : "",
    };
  } catch {
    return { real: resolve(path), kind: undefined, start: "" };
  }
}

function realPath(path: string): string {
  return existsSync(path)
    ? realpathSync(path)
    : join(realPath(dirname(path)), basename(path));
}

function startOf(path: string): string {
  const file = openSync(path, "r"), bytes = new Uint8Array(16);
  try {
    readSync(file, bytes, 0, bytes.length, 0);
    return String.fromCharCode(...bytes);
  } finally {
    closeSync(file);
  }
}
