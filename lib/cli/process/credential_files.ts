/**
 * Gives a running server its certificates and tokens again when their files change, and on SIGHUP.
 * It compares contents, because file events miss the swapped links of Kubernetes and certbot.
 */
import { messageOf } from "../../base/errors.ts";
import { pause } from "../../base/pause.ts";
import { log } from "../../base/log.ts";
import { onBeat } from "../../base/scheduler.ts";
import type { Renewal } from "../../core/net/access/guard.ts";
import type { Configuration } from "../settings/configuration.ts";
import { omitUndefined } from "../settings/omit_undefined.ts";
import { tlsOf, tlsSettings } from "../settings/tls_settings.ts";

/** Time between two checks of the files with certificates and tokens. */
const credentialCheckMs = 1_000;

/** Reads the file that a setting names. */
type Read = (key: string) => Promise<string>;

/** Files that are renewed together. A bad file of another group must not delay the revocation of a token. */
interface Group {
  readonly name: string;
  /** The log's event if the server refuses the contents, and still uses a part of them. */
  readonly partlyUsed?: string;
  /** Tells the server why the files cannot be read. */
  readonly ifUnread?: (reason: string) => Renewal;
  /** The keys of the settings that name the files. */
  readonly keys: readonly string[];
  readonly renewalOf: (config: Configuration, read: Read) => Promise<Renewal>;
}

const groups: readonly Group[] = [{
  name: "Certificates",
  keys: tlsSettings.map(({ key }) => key),
  renewalOf: async (config, read) => {
    const { server, dial } = await tlsOf(config, read);
    return omitUndefined({ tls: server, dialTls: dial });
  },
}, {
  name: "Tokens",
  partlyUsed: "Tokens reloaded without their invalid lines",
  ifUnread: (tokensUnread) => ({ tokensUnread }),
  keys: ["access.tokens_file"],
  renewalOf: async (_, read) => ({ tokens: await read("access.tokens_file") }),
}, {
  name: "Node token",
  keys: ["access.node_token_file"],
  renewalOf: async (_, read) => ({
    nodeToken: (await read("access.node_token_file")).trim(),
  }),
}];

const hasHangup = Deno.build.os !== "windows";

export class CredentialFiles implements Disposable {
  readonly #config: Configuration;
  readonly #read: Read;
  /** The texts at the start, by the keys of their settings. */
  readonly #first = new Map<string, string>();
  /** For each group, its contents at the latest check, and at the latest renewal. */
  readonly #seen = new Map<Group, string>();
  readonly #tried = new Map<Group, string>();
  /** Aborts on SIGHUP, to end the pause between two checks. */
  #hangup = new AbortController();
  readonly #onHangup = (): void => this.#hangup.abort();
  #isClosed = false;

  /** From now on, SIGHUP does not end the process. */
  constructor(config: Configuration, read: Read) {
    this.#config = config;
    this.#read = read;
    if (hasHangup) Deno.addSignalListener("SIGHUP", this.#onHangup);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#hangup.abort();
    if (hasHangup) Deno.removeSignalListener("SIGHUP", this.#onHangup);
  }

  /** Checks the files until this object is disposed of. */
  async watch(renew: (renewal: Renewal) => void): Promise<void> {
    while (true) {
      await pause(credentialCheckMs, this.#hangup.signal, onBeat());
      if (this.#isClosed) return;
      const isForced = this.#hangup.signal.aborted;
      if (isForced) this.#hangup = new AbortController();
      await this.check(renew, isForced);
    }
  }

  /** Reads a file for the start of the server. Later checks compare with this text. */
  readonly readFirst: Read = async (key) => {
    const text = this.#first.get(key) ?? await this.#read(key);
    this.#first.set(key, text);
    return text;
  };

  /**
   * Renews the files that have changed and then stayed the same for two checks, so that a file is
   * not used while it is written. With `isForced`, renews all at once. Failures are logged.
   */
  async check(
    renew: (renewal: Renewal) => void,
    isForced = false,
  ): Promise<void> {
    const config = this.#config;
    for (const group of groups) {
      if (!group.keys.some((key) => this.#first.has(key))) continue;
      const renewal = group.renewalOf(config, (key) => this.#readAgain(key));
      const contents = await renewal.then(JSON.stringify, messageOf);
      const tried = this.#tried.get(group) ??
        JSON.stringify(await group.renewalOf(config, this.readFirst));
      const isDue = contents !== tried && contents === this.#seen.get(group);
      this.#seen.set(group, contents);
      if (!isDue && !isForced) continue;
      this.#tried.set(group, contents);
      let read: Renewal | undefined;
      try {
        renew(read = await renewal);
        log.info(`${group.name} reloaded`);
      } catch (error) {
        const reason = messageOf(config.inOperatorsWords(error));
        const unused =
          `${group.name} not reloaded: the old contents stay in use`;
        log.error((read && group.partlyUsed) ?? unused, { reason });
        if (!read && group.ifUnread) renew(group.ifUnread(reason));
      }
    }
  }

  /** A pipe, as in `--tls-key <(command)`, can be read only once. */
  async #readAgain(key: string): Promise<string> {
    const isFile = await Deno.stat(this.#config.text(key)!)
      .then(({ isFile }) => isFile, () => true);
    return isFile ? await this.#read(key) : await this.readFirst(key);
  }
}
