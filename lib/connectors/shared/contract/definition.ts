/**
 * The definition of a connector: all that is known about it without its drivers. `ctl` and each
 * router import all definitions, so a definition imports no library and nothing that needs Deno.
 */
import type { Driver, OnGap, Role, StageName } from "./contract.ts";
import type { Facts } from "./facts.ts";
import type { Group } from "./option.ts";
import type { Advice } from "../../../base/advice.ts";
import type { PlacesOf } from "../../../sdk/cursors/rewind.ts";

export interface Connector {
  /** The name in a pipeline file. */
  readonly name: string;
  readonly aliases?: readonly string[];
  /** One sentence. */
  readonly summary: string;
  /** The npm packages that only its drivers import. deno.json has their versions. */
  readonly libraries?: readonly string[];
  /** For the errors of these libraries that say nothing to a user. */
  readonly explanations?: readonly Advice[];
  readonly source?: Spec;
  readonly sink?: Spec;
  /** Its options have a `query`, with a parameter for each of the stage's `key_fields`. */
  readonly lookup?: Spec;
  /** Set if `conveyor peek` can read its source, which then changes nothing. */
  readonly peek?: Peek;
}

export interface Peek {
  /** The options of a stage that are left out, because they would change something or skip records. */
  readonly without?: readonly string[];
  /** A stage without this option cannot be read. */
  readonly needs?: string;
}

/** Describes a connector in one role. */
export interface Spec<Options = unknown> {
  readonly options: Group<Options>;
  /** Options that only a stored pipeline can have, and that it ignores. Each text says why a file needs it no more. */
  readonly removed?: Readonly<Record<string, string>>;
  /** Imports the driver and its libraries. Only Workers do this. */
  load(): Promise<{ readonly driver: Driver<Options, unknown> }>;
  /** Set for a sink that can be a mirror. With `mirror: true` it replaces `load`. */
  readonly loadMirror?: Spec<Options>["load"];
  /** Set for a sink that can keep totals. With `aggregate` it replaces `load`. */
  readonly loadAggregate?: Spec<Options>["load"];
  /** For a source with a port: the options that it cannot change while the port is open. */
  readonly portOptions?: readonly string[];
  /** Gets valid options. Their texts can have references to secrets. */
  facts(options: Options, stage: StageName): Facts;
  /**
   * Says where a source resumes, in the terms of its server. Undefined for a cursor of another connector.
   * Viewers may read these words, so they have no key of a row and no secret.
   */
  words?(cursor: string): string | undefined;
  /** Set if its cursors have an order, so that `offsets reset --only` can tell settled records from new ones. */
  readonly places?: PlacesOf;
  /** Why the records that were read keep their idempotency keys only with this cursor. Undefined if a reset keeps them too. */
  keysNeed?(cursor: string): string | undefined;
  /** What a source that fetches does at a gap by default. It gives the source the option `on_gap`. */
  readonly onGap?: OnGap;
  /** True if all stages of both roles must share one Worker, because their driver orders their writes. */
  readonly oneWorker?: boolean;
  /** True if the driver starts child processes. With `--connector-hosts`, no other driver can. */
  readonly startsProcesses?: boolean;
}

/** A connector that `buffer` can name. Its sink writes the buffer, and its source reads it. */
export interface BufferConnector extends Connector {
  /** Says what a stage names instead. */
  readonly forStages: string;
  readonly source: Spec<BufferOptions>;
  readonly sink: Spec<BufferOptions>;
}

/** The options that the buffers share. */
export interface BufferOptions {
  /** These two say where a buffer in NATS is. */
  readonly servers?: readonly string[];
  readonly stream?: string;
  readonly max_bytes: number;
  /** In milliseconds. */
  readonly keep: number;
  readonly id_metadata: boolean;
  readonly partitions: number;
  readonly drain: boolean;
}

/**
 * Makes a `load`. Deno reads all that it finds behind a literal `import()`, so each command and each
 * Worker would start later. `deno task options` finds the module by its `new URL`, and lists it for the
 * module graph of the library.
 */
export function driverAt<Module>(module: URL): () => Promise<Module> {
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
