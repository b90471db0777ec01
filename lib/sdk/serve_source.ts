/** Serves a stream of records as a source that a router pulls from. */
import type { MessageInit } from "../../proto/codec.ts";
import type { RecordInit, RecordInput } from "../../clients/records.ts";
import type { Watermark } from "../../proto/messages/common.ts";
import type { RecordAck } from "../../proto/messages/source.ts";
import { sourceService } from "../../proto/services.ts";
import { invalidArgument } from "../base/errors.ts";
import {
  integerOption,
  optionalFunctions,
  requiredFunction,
  requiredObject,
  requiredString,
} from "../base/options.ts";
import { pullPartitionsMax } from "../core/cluster/limits.ts";
import {
  cursorsCapability,
  partitionsLabel,
  sourceIdLabel,
} from "../core/cluster/state/pull_assignments.ts";
import { messageBytesMax } from "../core/net/limits.ts";
import type { CallHeaders } from "./call_headers.ts";
import { CursorPulls, type ServedCursorSource } from "./cursor_pulls.ts";
import type { CursorSource, CursorStart } from "./cursors/cursor_record.ts";
import { checkOptionNames } from "./option_names.ts";
import { copyOfRegister, type RegisterOptions } from "./register_options.ts";
import { RouterCursors } from "./router_cursors.ts";
import { RunningWork } from "./running_work.ts";
import {
  type ConnectorOptions,
  resolveConnectorOptions,
  type RunningService,
  serveHandlers,
} from "./serve.ts";
import { type NumberedSource, sourceHandlers } from "./source_service.ts";

/** A request to start pulling. */
export interface PullStart extends Partial<CallHeaders> {
  /** Id of the pulled source. */
  readonly sourceId: string;
  /**
   * Next sequence number by partition. Partitions that are not in the map start at their beginning.
   */
  readonly positions: ReadonlyMap<number, bigint>;
  /** The wanted partitions; empty means all. Records of others are skipped. */
  readonly partitions: ReadonlySet<number>;
  /** True if the function should return after the records that the source has now, as for `conveyor once`. */
  readonly untilNow?: boolean;
  /** Aborts when the router ends the pull. */
  readonly signal: AbortSignal;
}

/**
 * Yields records from the start of the pull, in order within each partition. Each needs its `id`.
 * Without a `payload`, its `json` or its `text` is sent.
 */
export type SourceFunction<R = RecordInit, Start = PullStart> = (
  start: Start,
) => AsyncIterable<R>;

/** A source with more than one function. */
export interface SourceHandlers<R = RecordInit, Start = PullStart> {
  /** Yields the records. */
  readonly pull: SourceFunction<R, Start>;
  /**
   * Called with the results of records. Rejected records are requested again. Records that can
   * never be accepted are skipped, for example if they are too large for a message. With `untilNow`,
   * the pull fails at a record that is too large.
   * @default ignored
   */
  readonly acknowledge?: (acks: readonly RecordAck[]) => void | Promise<void>;
  /**
   * Number of its partitions. The nodes of a router then share them, and each pulls its own part.
   * @default one node pulls all
   */
  readonly partitions?: number;
  /** The event time that the source has reached. @default none is reported */
  readonly watermarks?: () => readonly MessageInit<Watermark>[];
}

/** Options of `serveSource`. */
export interface SourceOptions extends ConnectorOptions {
  /**
   * The id under which the records count, the same for all replicas of the source. The router pulls
   * from one replica, and the others are on standby. Requires `register`. Without it, a pod that
   * returns under a new service id is a new source, and starts at its beginning.
   * @default the service id of the registration
   */
  readonly sourceId?: string;
}

/**
 * Serves `source` as a source service with health checks and reflection, until it is closed or the
 * process gets a signal.
 *
 * Rejects with `InvalidArgument` for an invalid option and `Unavailable` if the address is in use.
 *
 * @example
 * ```ts
 * import { serveSource } from "@conveyor/grpc/connector";
 *
 * await using server = await serveSource(async function* ({ sourceId, positions }) {
 *   for (let sequenceNumber = positions.get(0) ?? 1n; sequenceNumber <= 10n; sequenceNumber++) {
 *     yield { id: { sourceId, sequenceNumber }, recordType: "tick" };
 *   }
 * }, { address: "127.0.0.1:0" });
 * console.log(`source on ${server.address}`);
 * ```
 */
export async function serveSource(
  source:
    | SourceFunction<RecordInput, PullStart & CallHeaders>
    | SourceHandlers<RecordInput, PullStart & CallHeaders>
    | CursorSource<RecordInput, CursorStart & CallHeaders>,
  options: SourceOptions = {},
): Promise<RunningService> {
  const resolved = resolveConnectorOptions(options);
  checkOptionNames("serveSource", options, ["sourceId"]);
  const handlers: Source = typeof source === "function"
    ? { pull: source }
    : requiredObject("source", source);
  const { register, sourceId } = options;
  if (sourceId !== undefined && register === undefined) {
    throw invalidArgument("sourceId", 'requires "register"', sourceId);
  }
  const leaving = new AbortController();
  const draining = new RunningWork();
  // Acks come only while the pull is open, and the router ends it when the service deregisters.
  const leave = (): Promise<void> => {
    leaving.abort();
    return draining.present();
  };
  const serve = (
    source: NumberedSource,
    capabilities: readonly string[],
    closed?: () => Promise<void>,
  ): Promise<RunningService> =>
    serveHandlers(
      sourceService,
      sourceHandlers({
        ...resolved,
        source,
        leaving: leaving.signal,
        draining,
        expectsAcks: register !== undefined || source.acknowledge !== undefined,
        messageBytesMax: options.messageBytesMax ?? messageBytesMax,
      }),
      {
        ...options,
        onError: resolved.report,
        // The copy above lacks the methods and getters of a class.
        ...resolved.validTokens && { requiredToken: resolved.validTokens },
        ...register && {
          register: pulledFrom(
            register,
            capabilities,
            handlers.partitions,
            sourceId ?? register.sourceId,
          ),
        },
      },
      { leave, closed },
    );
  if (!hasCursors(handlers)) {
    requiredFunction("source.pull", handlers.pull);
    optionalFunctions("source", handlers, "acknowledge", "watermarks");
    return await serve(handlers, ["pull"]);
  }
  requiredFunction("source.read", handlers.read);
  optionalFunctions("source", handlers, "stored");
  const store = new RouterCursors(requiredObject("register", register!));
  const pulls = new CursorPulls(
    handlers,
    store,
    (error) => resolved.report("cursor", error),
  );
  return await serve(pulls, ["pull", cursorsCapability], async () => {
    await pulls.close();
    await store.close();
  });
}

type Source =
  | SourceHandlers<RecordInput, PullStart & CallHeaders>
  | ServedCursorSource;

function hasCursors(source: Source): source is ServedCursorSource {
  return "read" in source && !("pull" in source);
}

/** The registration says that the source is to be pulled from. */
function pulledFrom(
  register: RegisterOptions,
  added: readonly string[],
  partitions: number | undefined,
  sourceId: string | undefined,
): RegisterOptions {
  const { service, metadata } = requiredObject("register", register);
  const capabilities = new Set([...service?.capabilities ?? [], ...added]);
  if (partitions !== undefined) {
    integerOption("source.partitions", partitions, 1, 1, pullPartitionsMax);
  }
  if (sourceId !== undefined) requiredString("sourceId", sourceId);
  return {
    ...copyOfRegister(register),
    service: { ...service, capabilities: [...capabilities] },
    metadata: {
      ...metadata,
      labels: {
        ...metadata?.labels,
        ...partitions && { [partitionsLabel]: `${partitions}` },
        ...sourceId && { [sourceIdLabel]: sourceId },
      },
    },
  };
}
