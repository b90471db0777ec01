/**
 * The definition of a connector: all that is known about it without its drivers. `ctl` and each
 * Worker import all definitions, so a definition imports no library and nothing that needs Deno.
 */
import type { MessageInit } from "../../proto/codec.ts";
import type { BatchPolicy } from "../../proto/messages/router.ts";
import type { Driver, OnGap, Role, StageName } from "./contract.ts";
import type { Group } from "./option.ts";

export interface Connector {
  /** The name in a pipeline file. */
  readonly name: string;
  readonly aliases?: readonly string[];
  /** One sentence. */
  readonly summary: string;
  /** The npm packages that only its drivers import. deno.json has their versions. */
  readonly libraries?: readonly string[];
  readonly source?: Spec;
  readonly sink?: Spec;
  /** Its options have a `query`, with a parameter for each of the stage's `key_fields`. */
  readonly lookup?: Spec;
}

/** Describes a connector in one role. */
export interface Spec<Options = unknown> {
  readonly options: Group<Options>;
  /** Imports the driver and its libraries. Only Workers do this. */
  load(): Promise<{ readonly driver: Driver<Options, unknown> }>;
  /** Set for a sink that can be a mirror. With `mirror: true` it replaces `load`. */
  readonly loadMirror?: Spec<Options>["load"];
  /** True if the records of this source have what a mirror needs. Secrets in `options` are not resolved. */
  feedsMirror?(options: Options): boolean;
  /** The operator must have allowed all of these. Secrets in `options` are resolved. */
  uses(options: Options): Uses;
  /**
   * Names what the connector creates on its server: `replication slot "orders"`. Only then are the
   * driver's `update`, `kept`, `exists`, `holds` and `remove` called. Secrets in `options` are not resolved.
   */
  creates?(options: Options, stage: StageName): string | undefined;
  /** What a source that fetches does at a gap by default. It gives the source the option `on_gap`. */
  readonly onGap?: OnGap;
  /** The batches of a sink whose stage sets none. Secrets in `options` are not resolved. */
  batch?(options: Options): MessageInit<BatchPolicy>;
  /**
   * Names the place in which a sink's records must have different idempotency keys: `index "orders"`.
   * Undefined if it does not use them. Secrets in `options` are not resolved.
   */
  keyScope?(options: Options, stage: StageName): string | undefined;
  /**
   * Says what harm an old record can do at this sink, for `ctl letters replay`. The text follows the
   * name of the stage. Secrets in `options` are not resolved.
   */
  replayWarning?(options: Options): string | undefined;
  /**
   * Says why a source cannot read its records again, and the way out. `ctl offsets reset` is then
   * refused. Secrets in `options` are not resolved.
   */
  cannotGoBack?(options: Options): string | undefined;
  /** For a sink with `schemaFields`: the name of its default subjects, without `-key` and `-value`. */
  subjectStart?(options: Options, stage: StageName): string;
  /** Says why a source cannot read `until` now. `conveyor once` is then refused. Secrets in `options` are not resolved. */
  endless?(options: Options): string | undefined;
  /**
   * True if a sink has work besides its writes, which a crash can leave unfinished. Each router then opens
   * it without waiting for a record. Secrets in `options` are not resolved.
   */
  worksBetweenWrites?(options: Options): boolean;
  /** True if all stages must share one Worker, because their driver orders their writes. */
  readonly oneWorker?: boolean;
  /** True if the driver starts child processes. With `--connector-hosts`, no other driver can. */
  readonly startsProcesses?: boolean;
}

/** The hosts and files that a connector uses. */
export interface Uses {
  /** Each `host:port` that it dials or listens on. */
  readonly hosts?: readonly string[];
  /** Files and folders that it reads or writes. */
  readonly paths?: readonly string[];
}

/**
 * Makes a `load`. Deno reads and downloads all that it finds behind a literal `import()`, so every
 * user would get every library. `lib/pack/` finds the module by its `new URL`.
 */
export function driverAt<Options>(module: URL): Spec<Options>["load"] {
  return () => import(module.href);
}

export function namesOf({ name, aliases = [] }: Connector): readonly string[] {
  return [name, ...aliases];
}

export function rolesOf(connector: Connector): readonly Role[] {
  return (["source", "sink", "lookup"] as const).filter((role) =>
    connector[role]
  );
}
