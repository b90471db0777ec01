/**
 * The variables, folders and hosts that connectors may use. Anyone who can apply a pipeline could
 * otherwise read the router's files and send them anywhere. So a router that others can reach
 * grants nothing unless its operator names it.
 */
import {
  formOption,
  hostForm,
  tcpListenForm,
  type TextForm,
} from "../../../base/address_forms.ts";
import { ipv6Twin } from "../../../base/dual_stack.ts";
import {
  Code,
  ConveyorError,
  invalidArgument,
  quote,
} from "../../../base/errors.ts";
import { requiredObject } from "../../../base/options.ts";
import {
  forbiddenAddress,
  needsOfAddress,
  processPermits,
} from "../../../base/permissions.ts";
import { shellWord } from "../../../base/option_words.ts";
import { realPath } from "../../../base/real_path.ts";
import {
  isInside,
  routerFileReason,
  routerFileTest,
} from "../../../connectors/shared/files/granted_path.ts";
import type { Reference } from "../../../connectors/shared/secrets/secret_references.ts";
import { optionNames } from "../../../base/unknown_options.ts";

/**
 * What the connectors of pipelines may use. `"*"` grants everything of its kind. The default of each
 * list is everything if the router listens on loopback alone, and nothing otherwise.
 */
export interface ConnectorGrants {
  /** Environment variables for `${env:NAME}`. A name can end with `*`. */
  readonly env?: readonly string[];
  /** Folders for files, and for `${file:PATH}`. */
  readonly dirs?: readonly string[];
  /**
   * Hosts to dial or to listen on: `host` or `host:port`. Named hosts need Deno's flag
   * `--unstable-worker-options`.
   */
  readonly hosts?: readonly string[];
}

export const grantNames: readonly string[] = optionNames<ConnectorGrants>({
  env: true,
  dirs: true,
  hosts: true,
});

/** Values for `${env:NAME}` that only one run has. Other code of the process, and its children, do not see them. */
export type Variables = ReadonlyMap<string, string>;

type Kind = keyof ConnectorGrants;

export const grantForms: Readonly<Record<Kind, TextForm>> = {
  env: {
    rule: 'must be the name of a variable, which can end with "*",',
    fits: (text) => /^(\w+\*?|\*)$/.test(text),
  },
  dirs: { rule: 'must be a folder or "*"', fits: (text) => text.trim() !== "" },
  hosts: {
    rule: 'must be "host", "host:port" or "*"',
    fits: (text) =>
      text === "*" || hostForm.fits(text) || tcpListenForm.fits(text),
  },
};

/** A flag of the router lacks an entry. */
export class MissingGrant extends ConveyorError {
  readonly kind: Kind;
  readonly wanted: string;

  constructor(kind: Kind, wanted: string) {
    super(Code.PermissionDenied, refusalText(wanted, `connector-${kind}`));
    this.kind = kind;
    this.wanted = wanted;
  }
}

/** Each `require` method throws PermissionDenied with the flag to add. */
export class Grants {
  readonly #granted: Required<ConnectorGrants>;
  /** The lists that the operator has set. */
  readonly #options: ConnectorGrants;
  readonly variables: Variables;
  /** Files and folders that no grant covers, besides those in data directories. */
  readonly privatePaths: readonly string[];

  /** `isLocal` is true if only this machine can reach the router. */
  constructor(
    isLocal: boolean,
    options: ConnectorGrants = {},
    variables: Variables = new Map(),
    privatePaths: readonly string[] = [],
  ) {
    this.#options = options;
    this.variables = variables;
    this.privatePaths = privatePaths;
    requiredObject("settings.connectors", options);
    const listOf = (kind: Kind): readonly string[] => {
      const name = `settings.connectors.${kind}`;
      const list = options[kind] ?? (isLocal ? ["*"] : []);
      if (!Array.isArray(list)) {
        throw invalidArgument(name, "must be an array", list);
      }
      return list.map((each) => formOption(name, each, grantForms[kind]));
    };
    this.#granted = {
      env: listOf("env"),
      dirs: listOf("dirs"),
      hosts: listOf("hosts"),
    };
  }

  /**
   * The hosts to which the runtime must limit a Worker, because a server can name further servers.
   * Undefined if all or no hosts are granted.
   */
  get workerHosts(): string[] | undefined {
    const { hosts } = this.#granted;
    if (hosts.length === 0 || hosts.includes("*")) return undefined;
    return hosts.filter((host) => !forbiddenAddress(host))
      .flatMap((host) => needsOfAddress(host).net)
      .flatMap((host) => [host, ipv6Twin(host) ?? []].flat());
  }

  /** The folders that a driver must stay in, because links can appear later. Undefined if all are granted. */
  get dirs(): readonly string[] | undefined {
    return this.#granted.dirs.includes("*") ? undefined : this.#granted.dirs;
  }

  /** What a caller may use that does not own the router. Undefined if that is the same. */
  withoutDefaults(): Grants | undefined {
    const { env, dirs, hosts } = this.#options;
    if (env && dirs && hosts) return undefined;
    return new Grants(false, this.#options, this.variables, this.privatePaths);
  }

  /** The flags that grant `wanted` beside all that is granted. Empty if nothing is missing. */
  flagsFor(wanted: Required<ConnectorGrants>): string[] {
    return (["env", "dirs", "hosts"] as const).flatMap((kind) => {
      const list = [...this.#granted[kind]];
      for (const each of wanted[kind]) {
        if (!list.includes(each) && !isGranted(kind, list, each)) {
          list.push(each);
        }
      }
      return list.length > this.#granted[kind].length
        ? [`--connector-${kind}=${list.join()}`]
        : [];
    });
  }

  /** The entries of `wanted` that are not granted. */
  lacking(wanted: Required<ConnectorGrants>): Required<ConnectorGrants> {
    const of = (kind: Kind) =>
      wanted[kind].filter((each) =>
        !isGranted(kind, this.#granted[kind], each)
      );
    return { env: of("env"), dirs: of("dirs"), hosts: of("hosts") };
  }

  get grantsAll(): boolean {
    return Object.values(this.#granted).every((list) => list.includes("*"));
  }

  get isEmpty(): boolean {
    return Object.values(this.#granted).flat().length === 0;
  }

  requireReference({ kind, name }: Reference): void {
    if (kind === "env") this.requireVariable(name);
    else this.requirePath(name);
  }

  requireVariable(name: string): void {
    this.#require("env", name);
    if (!processPermits.environment([name])) throw refusal(name, "allow-env");
  }

  /** `address` is `host:port`. */
  requireHost(address: string): void {
    this.#require("hosts", address);
    const reason = forbiddenAddress(address);
    if (reason) throw new ConveyorError(Code.PermissionDenied, reason);
  }

  requirePath(path: string): void {
    if (!processPermits.query({ name: "read", path })) {
      throw refusal(path, "allow-read");
    }
    this.#require("dirs", path);
    if (!routerFileTest(this)(realPath(path))) return;
    throw new ConveyorError(
      Code.PermissionDenied,
      `Connectors may not use ${quote(path)}: ${routerFileReason}`,
    );
  }

  #require(kind: Kind, wanted: string): void {
    if (isGranted(kind, this.#granted[kind], wanted)) return;
    throw new MissingGrant(kind, wanted);
  }
}

const covers: Record<Kind, (entry: string, wanted: string) => boolean> = {
  env: (entry, name) =>
    entry.endsWith("*") ? name.startsWith(entry.slice(0, -1)) : entry === name,
  // The system and the runtime disagree about ".." after a link.
  dirs: (folder, path) =>
    !/[^./\\][./\\]*[/\\]\.\.([/\\]|$)/.test(path) && isInside(folder, path),
  hosts: (entry, address) =>
    [address, address.replace(/:\d+$/, "")].some((each) =>
      each.toLowerCase() === entry.toLowerCase()
    ),
};

function isGranted(
  kind: Kind,
  entries: readonly string[],
  wanted: string,
): boolean {
  return entries.some((each) => each === "*" || covers[kind](each, wanted));
}

function refusal(wanted: string, flag: string): ConveyorError {
  return new ConveyorError(Code.PermissionDenied, refusalText(wanted, flag));
}

function refusalText(wanted: string, flag: string): string {
  return `Connectors may not use ${
    quote(wanted)
  }: start the router with --${flag}=${shellWord(wanted)}`;
}
