/** What an access folder gives a command: its token, and the files for TLS. */
import { readFileSync } from "node:fs";
import { requirePermissions } from "../pipelines/files/require_permissions.ts";
import { invalidArgument } from "../base/errors.ts";
import { systemReasonOf } from "../base/platform.ts";
import {
  type AccessFolder,
  foundFolder,
  hasFile,
  namedFolder,
} from "../core/net/access/access_folder.ts";
import type { ClientTlsOptions } from "../core/net/channel_options.ts";

export class OperatorFolder {
  readonly #files: AccessFolder;
  readonly #isNamed: boolean;

  private constructor(files: AccessFolder, isNamed: boolean) {
    this.#files = files;
    this.#isNamed = isNamed;
  }

  static named(directory: string): OperatorFolder {
    requirePermissions({ read: [directory] });
    return new OperatorFolder(namedFolder("operator", directory), true);
  }

  /** `./access`, if it is such a folder. */
  static found(): OperatorFolder | undefined {
    const files = foundFolder("operator");
    return files && new OperatorFolder(files, false);
  }

  get hasTls(): boolean {
    return hasFile(this.#files.ca);
  }

  /** An application's folder has no certificate of its own. */
  get tls(): ClientTlsOptions {
    const { ca: caFile, cert: certFile, key: keyFile } = this.#files;
    if (!this.hasTls) return {};
    return hasFile(certFile) ? { caFile, certFile, keyFile } : { caFile };
  }

  /** The token of a folder that nobody has named goes only to a server that its authority vouches for. */
  token(isEncrypted: boolean): string | undefined {
    if (!isEncrypted && !this.#isNamed) return undefined;
    try {
      return readFileSync(this.#files.token, "utf8");
    } catch (error) {
      const rule = `must name a folder with a token (${systemReasonOf(error)})`;
      throw invalidArgument("--access-dir", rule, this.#files.token);
    }
  }
}
