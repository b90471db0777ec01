/**
 * A compiled pipeline. All defaults are filled in, and stage names are replaced by indexes, so nothing must be looked
 * up or checked at run time. A compiled pipeline never changes, so records in flight can stay in the version in which
 * they started.
 */
import type { ScheduleSettings } from "../../base/schedule_forms.ts";
import type {
  PipelineConfig,
  ServiceAddress,
} from "../../../proto/messages/router.ts";
import type { Condition } from "./expressions/condition.ts";
import type { ConfigPieces, ConfigTexts } from "./config_references.ts";

/** A valid pipeline, compiled. */
export interface CompiledPipeline {
  readonly id: string;
  /** What was compiled. Two versions are compared by it. */
  readonly config: PipelineConfig;
  /** In the order of the configuration: `stages[i].index === i`. */
  readonly stages: readonly CompiledStage[];
  readonly sources: readonly SourceStage[];
  readonly sinks: readonly SinkStage[];
  /** Indexes of all stages, each after its predecessors. */
  readonly order: readonly number[];
  readonly unrouted: "filter" | "dead_letter";
  readonly deadLetter: DeadLetterSettings;
  /** The metadata keys that conditions read. Conditions refer to a key by its index here. */
  readonly metadataKeys: readonly string[];
}

export type CompiledStage =
  | SourceStage
  | TransformStage
  | LookupStage
  | SinkStage
  | RelayStage;

/** The settings that all kinds of stages have. */
export interface StageSettings {
  readonly index: number;
  readonly id: string;
  readonly selector: ServiceSelection;
  /** Number of lanes. Order holds within a lane. */
  readonly parallelism: number;
  /** True if the stage begins with one lane, and gets one for each healthy replica. */
  readonly followsReplicas?: boolean;
  /** True if the pipeline names the number of lanes. Each then has one call open. */
  readonly hasFixedLanes?: boolean;
  /** True if the pipeline sets `load_balance`. */
  readonly hasGivenBalance?: boolean;
  /** The most records a second in the whole cluster. Undefined for no limit. */
  readonly rate?: number | undefined;
  /** Maximum number of records that wait before the stage. */
  readonly queueRecords: number;
  readonly batch: BatchSettings;
  readonly retry: RetrySettings;
  readonly onUnavailable: "block" | "dead_letter" | "drop";
  /** Undefined if the stage states none. `fateOf` has the default. */
  readonly onError?: "dead_letter" | "block";
  /** True if a failed record stops the stage until it passes. It is never overtaken, and never a dead letter. */
  readonly stopsAtFailure?: boolean;
  /** True for a sink that does not know the errors of its server. The stage then reads their words. */
  readonly callsAnyApi?: boolean;
  /** Undefined if a call that arrives late can replace no newer record at the target. */
  readonly targetKey?: TargetKey | undefined;
  /** True for a sink that each router opens without waiting for a record. */
  readonly worksBetweenWrites?: boolean;
  /** Set for a connector whose requests do not wait for each other. */
  readonly requestsPer?: "record" | "batch";
  readonly routes: StageRoutes;
}

/** The parts of a record by which a target replaces an earlier one, such as `key` or `json.id`. */
export interface TargetKey {
  readonly parts: readonly string[];
  /** Who says so: `replaces_by` of the stage, the options of its connector, or nobody. */
  readonly from: "stage" | "connector" | "guess";
  /** True if the target may also replace a record that has no key, as after a PUT. */
  readonly needsKey?: boolean | undefined;
}

/** What the requests of a stage do at most. With `writes`, a record without a key counts as appended. */
export type Effect = "reads" | "writes" | "replaces";

/** A stage where records enter the pipeline. */
export interface SourceStage extends StageSettings {
  readonly kind: "source";
  /** For a connector, the indexes of the next stages that may get its unreadable records. */
  readonly unreadableTo?: readonly number[];
  /** True if its records wait here, because they could reach a condition that has `refusals`. */
  readonly awaitsEdit?: true;
  /** True for a connector that can give equal content equal idempotency keys. */
  readonly keysByContent?: boolean;
  /** True if a later stage needs the values that an update can omit. What was read for a version without this is read again. */
  readonly sendsWholeRows?: boolean;
}

/** A stage that changes, splits or filters records. */
export interface TransformStage extends StageSettings {
  readonly kind: "transform";
  /** Passed to the transform as its transform_config. Empty if the config has references: the selector has it then. */
  readonly config: Readonly<Record<string, string>>;
}

/** A stage that adds data to records. */
export interface LookupStage extends StageSettings {
  readonly kind: "lookup";
  readonly lookup: LookupSettings;
}

/** A stage where records leave the pipeline. */
export interface SinkStage extends StageSettings {
  readonly kind: "sink";
  /** "push" if the router writes to a service, and "pull" if consumers request the records. */
  readonly delivery: "push" | "pull";
  /**
   * True if other outputs can have the same idempotency key at the target, so each key gets the
   * lineage. That holds with `own_keys`, and if several paths lead here from one hosted source.
   */
  readonly extendsKeys?: boolean;
}

/** A stage of a sidecar that forwards its records to a router, from which consumers pull them. */
export interface RelayStage extends StageSettings {
  readonly kind: "relay";
}

/** Selects the services for a stage. An empty field matches all services. */
export interface ServiceSelection {
  readonly serviceName: string;
  readonly groupId: string;
  readonly labels: ReadonlyMap<string, string>;
  readonly loadBalance:
    | "round_robin"
    | "least_connections"
    | "weighted_random"
    | "consistent_hash"
    | "partition";
  /** Set if the router hosts the service itself. */
  readonly hosted?: ConnectorSettings | FunctionSettings | DedupeSettings;
  /** Set if the service needs no registration. Its texts have references. */
  readonly address?: ServiceAddress;
  /** The config of a transform service, if it has references. */
  readonly config?: ConfigPieces;
}

/** A connector that the router hosts. */
export interface ConnectorSettings {
  readonly kind: "connector";
  readonly name: string;
  readonly role: "source" | "sink" | "lookup";
  /** A JSON object, with references to secrets. */
  readonly options: string;
  /** The settings of a lookup. Its Worker keeps the cache, so the stage has none. */
  readonly lookup?: LookupSettings;
}

/** A function that the router hosts. */
export interface FunctionSettings {
  readonly kind: "function";
  readonly code: string;
  /** Longest time for one record. */
  readonly timeoutMs: number;
  readonly memoryMib: number;
  /** Texts with references, by name. Absent if there are none. */
  readonly secrets?: Readonly<Record<string, string>> | undefined;
  /** The stage's config, if it has references. */
  readonly config?: ConfigPieces;
  /** Absent if the function has no `hosts`. */
  readonly network?: NetworkSettings;
  /** As the stage states it. */
  readonly onError?: StageSettings["onError"];
  /**
   * The stage's `config` as JSON, if the process holds finished requests behind a failing record. It then outlives an
   * edit that changes neither the function nor this config.
   */
  readonly keptForConfig?: string;
  /** For a test: these answer the requests of the function, which then has no network. */
  readonly standIns?: readonly FetchStandIn[];
}

export interface NetworkSettings {
  /** True if the stage has `replaces_by`, so that a POST can replace too. */
  readonly isReplacing?: boolean;
  /** Each is `host:port`, with the host as a URL has it. */
  readonly hosts: readonly string[];
  readonly concurrency: number;
  /** Requests a second. 0 if there is no limit. */
  readonly rate: number;
}

/** The answer to each request for a URL. Without `method`, it is for all methods. */
export interface FetchStandIn {
  readonly url: string;
  readonly method?: string | undefined;
  readonly status?: number | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: string | undefined;
}

/** The options of the connector that runs a function with `every` or `cron`. */
export interface PollOptions
  extends
    ScheduleSettings,
    Pick<FunctionSettings, "timeoutMs" | "memoryMib" | "secrets"> {
  /** Percent-encoded, so that no part of it counts as a reference to a secret. */
  readonly code: string;
  readonly network: NetworkSettings;
  readonly config: ConfigTexts | ConfigPieces;
}

/** A transform that drops duplicates. The flow runs it, without lanes. */
export interface DedupeSettings {
  readonly kind: "dedupe";
  /** Names of fields, as in lib/core/records/field.ts. */
  readonly key: readonly string[];
  readonly withinMs: number;
  readonly keysMax: number;
}

/** Limits of a batch. The first limit that is reached ends the batch. */
export interface BatchSettings {
  readonly recordsMax: number;
  /** Sends the batch as soon as this many records are queued. */
  readonly recordsDue: number;
  readonly bytesMax: number;
  readonly lingerMs: number;
  /** True if the pipeline names a size or a linger. The scheduler then does not size batches by time. */
  readonly isGiven?: boolean;
}

/** The retries of failed records. `backoffMs` in lib/base/retry.ts uses these settings. */
export interface RetrySettings {
  readonly maxAttempts: number;
  readonly initialBackoffMs: number;
  readonly maxBackoffMs: number;
  readonly multiplier: number;
  readonly attemptTimeoutMs: number;
}

/** How a lookup adds data to records. */
export interface LookupSettings {
  readonly keyFields: readonly string[];
  readonly outputPrefix: string;
  readonly onMiss: "pass_through" | "drop" | "error";
  /** Maximum number of cached answers, and their lifetime. Undefined for no cache. */
  readonly cache:
    | { readonly entriesMax: number; readonly ttlMs: number }
    | undefined;
}

/** The destination and the limits of dead letters. */
export interface DeadLetterSettings {
  /** Name of a sink service. Empty for the built-in store. */
  readonly sinkService: string;
  /** A sink connector in place of the service. */
  readonly connector?: ServiceSelection;
  /** As for a stage. */
  readonly worksBetweenWrites?: boolean;
  /** Maximum number of stored dead letters. Undefined for the router's default. */
  readonly recordsMax: bigint | undefined;
  /** Maximum age of a stored dead letter. Undefined for the router's default. */
  readonly ageMsMax: number | undefined;
}

/**
 * The routes from a stage. `fixed` sends all records to the same stages, without reading them.
 * `edges` sends a record along every edge whose condition holds. `rules` sends a record to the
 * targets of the first rule whose condition holds.
 */
export type StageRoutes =
  | { readonly kind: "fixed"; readonly targets: readonly number[] }
  | { readonly kind: "edges"; readonly edges: readonly CompiledEdge[] }
  | { readonly kind: "rules"; readonly rules: readonly CompiledRule[] };

/** An edge to the stage with index `target`. */
export interface CompiledEdge {
  readonly target: number;
  readonly condition: Condition;
}

/** A rule that sends records to the stages with indexes `targets`. */
export interface CompiledRule {
  readonly targets: readonly number[];
  readonly condition: Condition;
}
