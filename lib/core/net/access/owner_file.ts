/**
 * The file with which a caller proves that it owns a router without tokens.
 *
 * A router on port 50051 writes `/srv/data/owner.token` with two lines: a token, and `http://127.0.0.1:50051`.
 * It refuses a `Tail` with the trailer `conveyor-owner: 5d1f…c2a9 /srv/data/owner.token`, which has the token's digest.
 * The caller reads the file, compares the digest, and repeats the call with the token at the address in the file.
 * So a server that names another secret, or the file of another router, gets nothing.
 */
import { createHash } from "node:crypto";
import { readFile, stat } from "node:fs/promises";
import { basename, isAbsolute } from "node:path";
import { dialForm, isLocalAddress } from "../../../base/address_forms.ts";
import { shellWord } from "../../../base/option_words.ts";
import { forbiddenAddress, processPermits } from "../../../base/permissions.ts";
import { systemReasonOf } from "../../../base/platform.ts";

/** Size of a file with an owner's token. A larger file is none, and is not read. */
const ownerFileBytesMax = 4_096;

export const ownerFileName = "owner.token";

export interface OwnerFile {
  readonly token: string;
  /** The only address that may get the token. */
  readonly url: string;
}

export function ownerFileText({ token, url }: OwnerFile): string {
  return `${token}\n${url}\n`;
}

export function digestOf(token: string): string {
  return createHash("sha256").update(token).digest("hex");
}

/** The value of the trailer `ownerKey`. */
export function ownerTrailer(token: string, path: string): string {
  return `${digestOf(token)} ${encodeURI(path)}`;
}

/** Reads the file that a trailer names. Resolves with the reason if this process cannot use it. */
export async function readOwnerFile(
  trailer: string,
): Promise<OwnerFile | string> {
  const [digest, encoded = ""] = trailer.split(" ");
  const path = decoded(encoded);
  if (!isAbsolute(path) || basename(path) !== ownerFileName) {
    return `The server names no file "${ownerFileName}"`;
  }
  if (!processPermits.query({ name: "read", path })) {
    const flag = `--allow-read=${shellWord(path)}`;
    return `This process is not permitted to read that file: start it with ${flag} too`;
  }
  let text = "";
  try {
    const info = await stat(path);
    if (info.isFile() && info.size <= ownerFileBytesMax) {
      text = await readFile(path, "utf8");
    }
  } catch (error) {
    return `Cannot read that file: ${systemReasonOf(error)}. ${otherUserStep}`;
  }
  const [token = "", url = ""] = text.split("\n");
  if (digestOf(token) !== digest || !isOnThisMachine(url)) {
    return `That file belongs to another router here. ${otherUserStep}`;
  }
  return forbiddenAddress(url) ?? { token, url };
}

const otherUserStep =
  'Call as the router\'s user on its machine, or give the router tokens with "conveyor access init"';

function isOnThisMachine(url: string): boolean {
  return dialForm.fits(url) && isLocalAddress(url.replace(/^https?:\/\//, ""));
}

function decoded(path: string): string {
  try {
    return decodeURI(path);
  } catch {
    return "";
  }
}
