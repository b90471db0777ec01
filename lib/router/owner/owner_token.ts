/** The token of a router's owner. It is new at each start, and lies in the data directory while the router runs. */
import { resolve } from "node:path";
import { Code, ConveyorError, messageOf } from "../../base/errors.ts";
import { ownerKey } from "../../base/metadata_keys.ts";
import {
  digestOf,
  ownerFileName,
  ownerFileText,
  ownerTrailer,
} from "../../core/net/access/owner_file.ts";
import { absoluteUrl } from "../../core/net/absolute_url.ts";
import { newToken } from "../../core/net/access/tokens_file.ts";

export class OwnerToken {
  readonly #token = newToken();
  readonly #path: string;
  #isWritten = false;

  constructor(dataDir: string) {
    this.#path = resolve(dataDir, ownerFileName);
  }

  /** Call it as soon as the router listens at `url`. */
  write(url: string): void {
    // A file that was left keeps its mode, and a link could lead to a folder that others read.
    this.#remove();
    const text = ownerFileText({ token: this.#token, url: absoluteUrl(url) });
    try {
      Deno.writeTextFileSync(this.#path, text, {
        createNew: true,
        mode: 0o600,
      });
    } catch (cause) {
      const message = `Cannot write the owner's token: ${messageOf(cause)}`;
      throw new ConveyorError(Code.FailedPrecondition, message, { cause });
    }
    this.#isWritten = true;
  }

  /** Compares digests, so that the time of a refusal says nothing about the token. */
  matches(token: string): boolean {
    return digestOf(token) === digestOf(this.#token);
  }

  /** The error for a caller that lacks the token. `action` completes "Only the owner of this router may". */
  refusal(action: string): ConveyorError {
    if (!this.#isWritten) {
      return new ConveyorError(Code.Unavailable, "The router is starting");
    }
    const file = JSON.stringify(this.#path);
    return new ConveyorError(
      Code.PermissionDenied,
      `Only the owner of this router may ${action}. The owner's token is the first line of ${file}`,
      { metadata: { [ownerKey]: [ownerTrailer(this.#token, this.#path)] } },
    );
  }

  /** Idempotent. */
  close(): void {
    if (this.#isWritten) this.#remove();
  }

  #remove(): void {
    try {
      Deno.removeSync(this.#path);
    } catch {
      // There is no such file, or it stays with a token that no router accepts.
    }
  }
}
