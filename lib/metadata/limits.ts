/**
 * The limits of `lib/metadata/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Pause that an overloaded router requests from its callers. */
export const overloadPauseMs = 500;

/** Upper bound for the partitions of a source that nodes share. A source with more is refused. */
export const pullPartitionsMax = 256;

/** Characters of an id in the state. A longer one is InvalidArgument. */
export const idCharsMax = 512;
/** Labels of a service or selector. More are InvalidArgument. */
export const serviceLabelsMax = 256;
/** Characters of all texts of a service. More are InvalidArgument. */
export const serviceCharsMax = 65_536;
/** Registered services. One more is ResourceExhausted. */
export const servicesMax = 1_000_000;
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
/** What a change counts in these bounds, besides the configuration that it keeps. */
export const historyChangeBytes = 1024;
/** Partitions with an offset, over all sources. One more is ResourceExhausted. */
export const partitionOffsetsMax = 10_000_000;

/** Partitions in one entry of a snapshot. */
export const snapshotPartitions = 256;
/** Time between heartbeats of a leader. */
export const heartbeatIntervalMs = 100;
/** Time without a leader before a node starts an election; a random part is added. */
export const electionTimeoutMs = 1_000;
/** Entries in one append message. More would delay the next heartbeat. */
export const appendBytesMax = 256 * 1024;
/** Delay of a message that has only the commit index. Another message often carries it before. */
export const commitNoticeMs = 2;
/** Append messages without an answer of the follower, and their bytes. The next ones wait. */
export const appendsInFlightMax = 256;
export const appendBytesInFlightMax = 16 * 1024 * 1024;
/** Committed entries that are being applied. More wait in the log. */
export const applyingBytesMax = 8 * 1024 * 1024;
/** Time to apply entries before other work gets its turn. */
export const applySliceMs = 2;
/**
 * Requests that are answered before other work gets its turn. If all answers of a commit left
 * together, their callers would return together, and callers, leader and disks would work in turns.
 */
export const applySliceAnswers = 16;
/** Proposals on a leader that are not applied yet. More are ResourceExhausted. */
export const uncommittedBytesMax = 64 * 1024 * 1024;
/** Waiting proposals on one node. More are ResourceExhausted. */
export const proposalsWaitingMax = 50_000;
/** Waiting linearizable reads on one node. More are ResourceExhausted. */
export const readsWaitingMax = 50_000;
/**
 * Rounds of reads, each for one node, that a leader confirms together. More are requested again.
 */
export const readRoundsMax = 1_000;
/** Raft messages that wait to be processed. More are dropped, as on a bad network. */
export const inboxMessagesMax = 20_000;
/** Raft messages processed before other work gets its turn. */
export const inboxSliceMessages = 2_000;
/** Size of a command. A larger one is ResourceExhausted and does not enter the log. */
export const commandBytesMax = 2 * 1024 * 1024;

/** Size of the log after which a snapshot is created. */
export const snapshotLogBytes = 32 * 1024 * 1024;
/**
 * After this time a smaller log gets a snapshot too. The log must have grown by these bytes, and by this
 * share of the last snapshot.
 */
export const slowLogMs = 300_000;
export const slowLogBytes = 128 * 1024;
export const slowLogSnapshotShare = 1 / 8;
/** Entries kept before a snapshot, so that a node slightly behind needs no snapshot. */
export const logTailEntries = 10_000;
/** Size of a chunk from the state machine, and the largest that can be read. */
export const snapshotChunkBytesMax = 256 * 1024;
export const snapshotFrameBytesMax = 64 * 1024 * 1024;

/**
 * Requests with stored answers, for repeats, and the bytes of these. The oldest are deleted first.
 */
export const requestsKeptMax = 65_536;
export const requestsKeptBytesMax = 16 * 1024 * 1024;
/** Events kept for watchers. A watcher that is further behind must start again. */
export const watchEventsMax = 10_000;

/** Received snapshots that are not installed yet. With one more, the oldest is deleted. */
export const receivedSnapshotsMax = 2;

/** Longest time between checks for expired leases. */
export const leaseSweepMs = 250;
/**
 * Leases that one check ends. The others follow with the next one, as watchers could not get all
 * events at once.
 */
export const leaseSweepMax = 1_000;
/**
 * Time to collect heartbeats for the leader or for a read, and their number in one call. Before a router answers a
 * sidecar's heartbeat, a majority confirms that its state is up to date, which costs messages to all voters. A single
 * router needs no confirmation, and answers at once.
 */
export const leaseRenewalsWaitMs = 50;
export const leaseRenewalsMax = 10_000;
/** Heartbeats that wait for the leader on one node. More are ResourceExhausted. */
export const leaseRenewalsWaitingMax = 200_000;
/** Duration of a lease in heartbeats of its holder, and the shortest duration. */
export const leaseTtlPerHeartbeat = 3;
export const leaseTtlMsMin = 1_000;
/** Waiting changes of one kind on a node. More are ResourceExhausted. */
export const batchedChangesWaitingMax = 100_000;
/** Changes in one command. More follow in the next one. */
export const batchedChangesMax = 10_000;
/** Size of a frame with several Raft messages. A larger message goes alone. */
export const raftFrameBytesMax = 256 * 1024;
/** Raft messages that wait for one peer. More are dropped, and Raft sends them again. */
export const raftQueueMessagesMax = 10_000;
export const raftQueueBytesMax = 32 * 1024 * 1024;
/** Time for a peer to answer a ping. Then it counts as dead, and its stream is closed. */
export const peerDeadMs = 1_000;
/**
 * The same time in a router, in election timeouts. The election timeout finds a silent leader. With a shorter time, a
 * busy machine closes sound streams, and each closed stream to the leader starts an election.
 */
export const peerDeadElections = 4;
/** First and longest pause before a peer is dialled again. */
export const peerBackoffMs = 25;
export const peerBackoffMsMax = 1_000;
/** Time between checks whether the snapshot of a recovery is installed. */
export const recoveryPollMs = 10;
/**
 * First and longest time for a dialled peer to answer. Then it is dialled again. The time is long,
 * because grpc-js keeps the socket of a cancelled attempt as long as the peer does.
 */
export const peerDialTimeoutMs = 1_000;
export const peerDialTimeoutMsMax = 5 * 60_000;
/** Time for a peer to answer for the first time. Then the log warns of it. */
export const peerStartMs = 3_000;
/** grpc-js keeps a timer this long for a dial, even if its channel closes. A link that closes waits for it. */
export const peerDialTimerMs = 250;
/**
 * Node ids whose last incarnation is remembered. The one with the oldest contact is removed first.
 * With more store ids than this, those of removed nodes are dropped.
 */
export const knownPeersMax = 1_000;
/** Bytes of snapshots sent to one peer per second, so that appends are not delayed. */
export const snapshotBytesPerSecondMax = 64 * 1024 * 1024;
/** Time without a stored chunk after which a snapshot transfer has failed. */
export const snapshotStallMs = 10_000;
/** Failed transfers in a row after which Raft learns that the snapshot failed. */
export const snapshotAttempts = 5;
/**
 * Limits of Deno KV: bytes of a value, and bytes, writes and estimated key size of a commit. Each
 * is slightly below the real limit (65,536; 819,200; 1,000), as Deno KV adds its own framing.
 */
export const kvValueBytesMax = 60_000;
export const kvCommitBytesMax = 780_000;
export const kvCommitMutationsMax = 900;
export const kvKeyBytes = 64;
/** Values of a page that are decoded in one turn of the event loop. */
export const kvPageValuesAtOnce = 125;
/** Size of a log block with several entries. A larger entry takes several values. */
export const logBlockBytesMax = kvValueBytesMax;
/**
 * Number of commits after which slow disk work (snapshots, deletes) pauses, and the length of the
 * pause. So urgent writes are delayed by one commit in a hundred only.
 */
export const slowWritesPerPause = 2;
export const slowWritePauseMs = 50;
/** Writes of a commit that deletes old data, and the bytes that they free. */
export const dropWritesMax = 250;
export const dropBytesMax = 512 * 1024;

/** Points on the ring of consistent hashing for each unit of weight. */
export const ringPointsPerWeight = 100;
/** Upper bound for a weight on the ring. Larger ones count as this. */
export const ringWeightMax = 32;
/** Groups with members. One more is ResourceExhausted. */
export const groupsMax = 10_000;
/** Members of a group. One more is ResourceExhausted. */
export const groupMembersMax = 10_000;
/** Default number of partitions of a group. */
export const groupPartitions = 16;
/** Upper bound for the partitions of a group. A larger parallelism counts as this. */
export const groupPartitionsMax = 10_000;
/** Partitions with a watermark, over all sources. One more is ResourceExhausted. */
export const watermarksMax = 1_000_000;
/** Size of a snapshot to restore. A larger one is ResourceExhausted. */
export const restoreBytesMax = 2 * 1024 * 1024 * 1024;
/** Time without the next part after which a restore is cancelled, as its node has probably died. */
export const restoreIdleMs = 60_000;
/** Bytes of a backup that are read, sent or restored at a time. */
export const backupPieceBytes = 256 * 1024;
/** Backups on one router. One more is ResourceExhausted. */
export const backupsMax = 100;
/** Data of one checkpoint. More is InvalidArgument. */
export const checkpointBytesMax = 1024 * 1024;
/** Data of all checkpoints. More is ResourceExhausted. */
export const checkpointBytesTotalMax = 512 * 1024 * 1024;
/** Positions of a checkpoint. More are InvalidArgument. */
export const checkpointOffsetsMax = 65_536;
/** Registered sidecars. One more is ResourceExhausted. */
export const sidecarsMax = 100_000;
/** Services of a sidecar. More are InvalidArgument. */
export const sidecarServicesMax = 256;
/**
 * Removed members that stay listed, from `compactMembersLevel` on. All members must drop the same ones, so
 * another value needs a new command level.
 */
export const removedMembersMax = 1_000;
export const compactMembersLevel = 6;
/** Registered routers. One more is ResourceExhausted. */
export const routerNodesMax = 1_000;

/** Default time without contact after which a node stops writing and others take over. */
export const nodeLeaseMs = 3_000;
export const nodeLeaseMsMax = 600_000;
/** Renewals in the time of a node's lease. A node keeps its lease through a stall of all but one of these intervals. */
export const nodeRenewalsPerLease = 10;
/** The same for a node without others. Its lease matters only when a second node joins. */
export const loneRenewalsPerLease = 5;
/** Each loss doubles the lease of a node, up to this factor. After this time without a loss, it has its normal length again. */
export const nodeLeaseFactorMax = 8;
export const longNodeLeaseForMs = 300_000;
/** Time that a leaving node waits until the others know. */
export const nodeLeaveMs = 1_000;

/** A write to the log is slow if it takes this long, and at least an election timeout. */
export const diskSlowWriteMs = 1_000;
/**
 * In multiples of that time: the sum of slow writes that makes a disk slow, the time without one after which
 * they are forgotten, and the idle time after which a slow disk is probed.
 */
export const diskSlowWrites = 5;
export const diskCalmWrites = 10;
export const diskProbeWrites = 5;
/** Until the disk is slow, this share of the time between slow writes is taken off their sum. */
export const diskFadeShare = 1 / 4;
/** A node with a slow disk leaves its work to a majority that is this many times as fast. */
export const diskOutpacedFactor = 4;
/** A node with a slow disk makes a read at this interval, to learn how fast the other nodes commit. */
export const diskCommitAskMs = 200;
/** After one write has taken this long, the node ignores its peers until the write ends. */
export const diskHungMs = 600_000;
/** Writes in a row that a change or an election can wait for. Each of two nodes first finishes another write. */
export const writesPerRound = 4;

/** Terms in a timeline. The oldest one is dropped first. */
export const timelineTermsMax = 512;
/** Largest random step of a term. Two histories draw the same step once in so many restores. */
export const termStepMax = 100_000;
/** Election timeouts for which a node with another history must lead. A leader without a majority lasts two. */
export const historyYieldElections = 3;
/** Election timeouts after which another history that has not ended raises the alert. */
export const historyAlertElections = 15;
/** Election timeouts for which candidates wait for a peer that has come with more committed entries. */
export const longerLogElections = 5;
