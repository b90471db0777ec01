/**
 * The limits of `lib/core/cluster/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Upper bound for the partitions of a source that nodes share. A source with more is refused. */
export const pullPartitionsMax = 256;

/** Labels of a service or selector. More are InvalidArgument. */
export const serviceLabelsMax = 256;
/** Upper bound for the duration of a lease. */
export const leaseTtlMsMax = 24 * 3_600_000;
/** Pipelines. One more is ResourceExhausted. */
export const pipelinesMax = 100_000;
/** Serialized size of a pipeline. A larger one is InvalidArgument. */
export const pipelineBytesMax = 1024 * 1024;
/**
 * Changes and bytes in the history of one pipeline, and bytes in that of all. Above a bound, the oldest
 * change is dropped. All members must drop the same ones, so other values need a new command level.
 */
export const pipelineChangesMax = 50;
export const pipelineHistoryBytesMax = 8 * 1024 * 1024;
export const historyBytesMax = 32 * 1024 * 1024;
/** Partitions with an offset, over all sources. One more is ResourceExhausted. */
export const partitionOffsetsMax = 10_000_000;

/** Partitions in one entry of a snapshot. */
export const snapshotPartitions = 256;
/** Time between heartbeats of a leader. */
export const heartbeatIntervalMs = 100;
/** Time without a leader before a node starts an election; a random part is added. */
export const electionTimeoutMs = 1_000;
/** Proposals on a leader that are not applied yet. More are ResourceExhausted. */
export const uncommittedBytesMax = 64 * 1024 * 1024;
/** Size of a command. A larger one is ResourceExhausted and does not enter the log. */
export const commandBytesMax = 2 * 1024 * 1024;

/** Size of a chunk from the state machine, and the largest that can be read. */
export const snapshotChunkBytesMax = 256 * 1024;
export const snapshotFrameBytesMax = 64 * 1024 * 1024;

/** Longest time between checks for expired leases. */
export const leaseSweepMs = 250;
/**
 * Time to collect heartbeats for the leader or for a read, and their number in one call. Before a router answers a
 * sidecar's heartbeat, a majority confirms that its state is up to date, which costs messages to all voters. A single
 * router needs no confirmation, and answers at once.
 */
export const leaseRenewalsWaitMs = 50;
export const leaseRenewalsMax = 10_000;
/** Duration of a lease in heartbeats of its holder, and the shortest duration. */
export const leaseTtlPerHeartbeat = 3;
export const leaseTtlMsMin = 1_000;
/**
 * Node ids whose last incarnation is remembered. The one with the oldest contact is removed first.
 * With more store ids than this, those of removed nodes are dropped.
 */
export const knownPeersMax = 1_000;
/**
 * Limits of Deno KV: bytes of a value, and bytes, writes and estimated key size of a commit. Each
 * is slightly below the real limit (65,536; 819,200; 1,000), as Deno KV adds its own framing.
 */
export const kvValueBytesMax = 60_000;
export const kvCommitBytesMax = 780_000;
export const kvCommitMutationsMax = 900;
export const kvKeyBytes = 64;
/** Writes of a commit that deletes old data, and the bytes that they free. */
export const dropWritesMax = 250;
export const dropBytesMax = 512 * 1024;

/** Default number of partitions of a group. */
export const groupPartitions = 16;
/** Size of a snapshot to restore. A larger one is ResourceExhausted. */
export const restoreBytesMax = 2 * 1024 * 1024 * 1024;
/** Bytes of a backup that are read, sent or restored at a time. */
export const backupPieceBytes = 256 * 1024;
/** Backups on one router. One more is ResourceExhausted. */
export const backupsMax = 100;
/** Data of one checkpoint. More is InvalidArgument. */
export const checkpointBytesMax = 1024 * 1024;
/** Data of all checkpoints. More is ResourceExhausted. */
export const checkpointBytesTotalMax = 512 * 1024 * 1024;
/** Services of a sidecar. More are InvalidArgument. */
export const sidecarServicesMax = 256;
/**
 * Removed members that stay listed, from `compactMembersLevel` on. All members must drop the same ones, so
 * another value needs a new command level.
 */
export const removedMembersMax = 1_000;
export const compactMembersLevel = 6;

/** Default time without contact after which a node stops writing and others take over. */
export const nodeLeaseMs = 3_000;
export const nodeLeaseMsMax = 600_000;
/** Time that a leaving node waits until the others know. */
export const nodeLeaveMs = 1_000;

/** Terms in a timeline. The oldest one is dropped first. */
export const timelineTermsMax = 512;
