/**
 * The stream of a buffer. The router creates it and marks it with the id of its pipeline. The router
 * never writes to, trims or deletes a stream without that mark.
 */
import {
  DiscardPolicy,
  JetStreamApiError,
  RetentionPolicy,
  StorageType,
  type StreamConfig,
  type StreamInfo,
} from "@nats-io/jetstream";
import { Code, ConveyorError, quote } from "../../base/errors.ts";
import type { StageName } from "../shared/contract/contract.ts";
import {
  hasNatsCode,
  type Nats,
  noStorage,
  requireJetStream,
  unlessMissing,
} from "../nats/connection.ts";
import { relatedNames } from "../../base/related.ts";
import type { BufferOptions } from "./definition.ts";
import { subjectPrefix } from "./subjects.ts";

const ownerKey = "conveyor.pipeline";
/** The error codes of JetStream for too many streams, and for a stream above the account's size. */
const accountLimits = [10027, 10122];

/** With other values, the server could drop records that are not settled. */
const lossless = {
  storage: StorageType.File,
  retention: RetentionPolicy.Limits,
  discard: DiscardPolicy.New,
  max_age: 0,
  max_msgs_per_subject: -1,
} satisfies Partial<StreamConfig>;

/** The stream, if it exists and belongs to the pipeline. */
export async function ownStream(
  { manager }: Nats,
  { stream }: BufferOptions,
  { pipelineId }: StageName,
): Promise<StreamInfo | undefined> {
  const info = await unlessMissing(manager.streams.info(stream));
  return info?.config.metadata?.[ownerKey] === pipelineId ? info : undefined;
}

/** The stream, if it exists. Throws FailedPrecondition if records would not be safe in it. */
export async function checkStream(
  nats: Nats,
  options: BufferOptions,
  { pipelineId }: StageName,
): Promise<StreamInfo | undefined> {
  requireJetStream(nats);
  const info = await unlessMissing(nats.manager.streams.info(options.stream));
  const fault = serverFault(nats, options) ??
    (info && streamFault(info.config, pipelineId));
  if (fault === undefined) return info;
  const owner = info?.config.metadata?.[ownerKey] ?? pipelineId;
  throw new ConveyorError(
    Code.FailedPrecondition,
    `Cannot use stream "${options.stream}" as a buffer: ${fault}`,
    {
      related: owner === pipelineId ? [] : [relatedNames("pipeline", [owner])],
    },
  );
}

/**
 * Throws FailedPrecondition if the server has no room for a new stream, or the login may not create
 * it. A single server checks its limits before the subjects, and a repeated subject is never valid.
 */
export async function requireRoom(
  { manager }: Nats,
  { stream, max_bytes: bytesMax }: BufferOptions,
): Promise<void> {
  const subject = `${subjectPrefix(stream)}.>`;
  const invalid = { ...lossless, name: stream, subjects: [subject, subject] };
  try {
    await manager.streams.add({ ...invalid, max_bytes: bytesMax });
  } catch (error) {
    if (!(error instanceof JetStreamApiError)) throw error;
    if (!hasNatsCode(error, ...noStorage, ...accountLimits)) return;
    throw new ConveyorError(
      Code.FailedPrecondition,
      `Cannot create stream "${stream}" with a "max_bytes" of ${bytesMax} (${error.message}): lower "max_bytes", or raise "max_file_store" of NATS or the limit of the account`,
    );
  }
}

/**
 * Creates the stream, or updates its size and replicas. Any number of routers can do this at once.
 * Returns the most bytes that the stream takes in one message.
 */
export async function prepareStream(
  nats: Nats,
  options: BufferOptions,
  stage: StageName,
): Promise<number> {
  const { stream, servers, replicas, max_bytes: bytesMax } = options;
  const { streams } = nats.manager;
  const info = await checkStream(nats, options, stage);
  if (info === undefined) {
    await streams.add({
      ...lossless,
      name: stream,
      subjects: [`${subjectPrefix(stream)}.>`],
      metadata: { [ownerKey]: stage.pipelineId },
      max_bytes: bytesMax,
      num_replicas: replicas ?? (servers.length >= 3 ? 3 : 1),
    });
    return Infinity;
  }
  const { config } = info;
  // The size never shrinks, because the server would delete the oldest messages to fit.
  const grows = config.max_bytes > 0 && bytesMax > config.max_bytes;
  const changes = {
    ...grows && { max_bytes: bytesMax },
    ...replicas && replicas !== config.num_replicas &&
      { num_replicas: replicas },
  };
  if (Object.keys(changes).length > 0) await streams.update(stream, changes);
  return config.max_msg_size > 0 ? config.max_msg_size : Infinity;
}

function serverFault(
  { core: { info } }: Nats,
  { replicas = 1 }: BufferOptions,
): string | undefined {
  if (info === undefined) return undefined;
  if (/^2\.\d\./.test(info.version)) {
    return `NATS must be 2.10 or later, found ${info.version}`;
  }
  return replicas > 1 && !info.cluster
    ? `"replicas" must be 1 on a server without a cluster, found ${replicas}`
    : undefined;
}

function streamFault(
  config: StreamConfig,
  pipelineId: string,
): string | undefined {
  const owner = config.metadata?.[ownerKey];
  if (owner !== pipelineId) {
    const user = owner === undefined ? "program" : "pipeline";
    return `it belongs to another ${user}; choose a new name, and the router creates the stream`;
  }
  for (const [name, value] of Object.entries(lossless)) {
    const found = config[name as keyof typeof lossless];
    if (found !== value) {
      return `its setting "${name}" must be ${quote(value)}, found ${
        quote(found)
      }`;
    }
  }
}
