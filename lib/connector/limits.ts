/**
 * The limits of `lib/connector/`. Each name contains the unit, and each comment says what happens
 * at the limit. If users can set a limit, this is the default of the option.
 */

/** Upper bound for the records that a service processes at the same time. */
export const recordsAtOnceMax = 10_000;

/**
 * The share of a stage's timeout that a write to a server may take. Then the server counts as
 * unavailable, and the status names it.
 */
export const writeTimeoutShare = 0.8;
/** Records and bytes of a batch for `file`, `s3` and `clickhouse`. More go into the next batch. */
export const bulkBatchRecords = 10_000;
export const bulkBatchBytes = 16 * 1024 * 1024;
/** The same for Parquet, whose readers are slow with small files, and the time that a batch waits. */
export const parquetBatchRecords = 80_000;
export const parquetBatchBytes = 24 * 1024 * 1024;
export const parquetLingerMs = 10_000;
/** With `merge`, a batch has this share of these records and bytes. */
export const mergedBatchShare = 0.5;
/** Bytes of the name of a partition's folder, as disks allow it. A record with a longer one is refused. */
export const partitionNameBytesMax = 255;
/** Records and bytes of a batch for a mirror. More go into the next batch. */
export const mirrorBatchRecords = 10_000;
export const mirrorBatchBytes = 8 * 1024 * 1024;
/** A mirror reads at most these keys and bytes of its target at once. It splits a batch that needs more. */
export const mirrorReadKeysMax = 2_000;
export const mirrorReadBytesMax = 8 * 1024 * 1024;
/** Old documents that a mirror finds and deletes with one request. More need another one. */
export const mirrorRemovedDocumentsMax = 10_000;
/** After this time, a mirror checks again that a target is its own and has all columns. */
export const mirrorTargetAgeMs = 10_000;
/** Ends a request of a mirror whose time grows with a table. The stage's timeout ends the others. */
export const mirrorRequestMs = 3_600_000;
/** The versions of a new origin start this much WAL above the old ones, so that a late write loses. */
export const mirrorOriginGapBytes = 2 ** 38;
/** A mirror stores its position in the cluster this long after a write. A restore that loses less can pass unseen. */
export const mirrorRememberMs = 500;
/** With more tables than this, that time grows in proportion. */
export const mirrorMarksPerSave = 100;
/** Tables of a mirror whose last write the cluster remembers. The restore of a further one passes unseen. */
export const mirrorMarksMax = 10_000;
/** After this time without a write to a table, a mirror checks that the target still has the last one. */
export const mirrorIdleMs = 1_000;
/** A write of a mirror waits this long for the acceptance of its gap. Then the stage stops, and tries again. */
export const mirrorGapWaitMs = 500;
/** Copied rows of a table from which a mirror uses COPY. Fewer are inserted. */
export const postgresCopyRowsMin = 200;
/** A mirror sends the data of COPY in pieces of this size, so the server works while it encodes. */
export const postgresCopyPieceBytes = 64 * 1024;
/** Batches that a mirror inserts after a COPY has met an existing row. Then it tries COPY again. */
export const postgresCopyPauseBatches = 32;
/** Time for PostgreSQL to accept a connection. Then it counts as unavailable. */
export const postgresConnectTimeoutMs = 5_000;
/** Time for PostgreSQL to describe tables, or to create or drop a slot. Then the step fails. */
export const postgresSetupTimeoutMs = 20_000;
/**
 * After this many rows without a conflict, a sink omits ON CONFLICT DO NOTHING for batches of at least
 * this size. If such a batch fails, it is written again with the clause, and the first number doubles.
 */
export const postgresNewRowsMin = 20_000;
export const postgresPlainInsertRowsMin = 100;
/** Bytes of parameters whose memory a sink keeps for its next batch. More are freed. */
export const postgresKeptBytesMax = 2 * 1024 * 1024;
/** Bytes of a name in PostgreSQL. `create` makes no column for a longer field. */
export const postgresNameBytesMax = 63;
/** Columns up to which `create` adds columns. Further fields count as fields without a column. */
export const createdColumnsMax = 1_000;
/** Changes of a table that `create` makes for one batch. If the batch needs more, it is tried again. */
export const tableChangesMax = 5;
/** Time for which a SQLite file may be locked, and the pause between two attempts. Then records wait. */
export const sqliteLockWaitMs = 2_000;
export const sqliteLockPollMs = 5;
/** Values of one INSERT into SQLite. More go into the next statement, as a larger one is slower. */
export const sqliteStatementValues = 120;
/** Prepared statements of a SQLite connection. With more, all are prepared again. */
export const sqliteStatementsMax = 200;
/** The page of a new SQLite file. Larger pages need fewer system calls, but a small commit writes more. */
export const sqlitePageBytes = 16 * 1024;
/** Records and bytes of a batch for `sqlite`, which flushes the disk for each. More go into the next batch. */
export const sqliteBatchRecords = 10_000;
export const sqliteBatchBytes = 4 * 1024 * 1024;
/** Time for which a lookup in SQLite runs queries in a row. Then the other stages of its Worker get a turn. */
export const sqliteLookupSliceMs = 20;
/** Bytes of a row that a connector finds for a lookup. With a larger row, the record fails. */
export const lookupRowBytesMax = 64 * 1024;
/** Names of fields without a column that a sink remembers. Further names get no warning. */
export const warnedNamesMax = 1_000;
/** The length of such a name. A longer name is cut in the warning. */
export const warnedNameCharsMax = 200;
/** Time between status messages to a slot. A cursor without records moves at most this often. */
export const postgresStatusMs = 1_000;
/** Silence on a replication connection. Then both sides close it, and the source reconnects. */
export const postgresSilenceMs = 30_000;
/** Time for one statement that prepares a source. Then the server cancels it, and it is tried again. */
export const postgresStatementTimeoutMs = 15_000;
/** Time for which a source waits for the lock of a table. Then it tries again later. */
export const postgresLockTimeoutMs = 2_000;
/** Time after a warning of text that is not UTF-8. Until then, more such text gets no warning. */
export const postgresTextWarningMs = 600_000;
/** Pause between two checks of a source's tables. A new table misses the changes of this time. */
export const postgresTablesCheckMs = 5_000;
/** The share of time that these checks may take. With slower checks, the pause is longer. */
export const postgresTablesCheckShare = 0.2;
/** The stored list of a publication's tables, which must fit a checkpoint. A longer one is not stored, with a warning. */
export const postgresNoteCharsMax = 300_000;
/** Pause between two looks of `apply` for the slot of a new source. */
export const postgresKeptLookMs = 50;
/** Warnings about the tables of a source. More are only counted. */
export const postgresWarningsMax = 20;
/** Changes that are received and not yet read. With more, the source stops reading its socket. */
export const postgresReadAheadBytes = 384 * 1024;
/** Bytes of one read from a replication connection. More come with the next read. */
export const postgresReadBytes = 128 * 1024;
/** Records and payload bytes that a source yields at a time. More go into its next event. */
export const postgresEventRecords = 2_500;
export const postgresEventBytes = 1024 * 1024;
/** Pause between two looks at the catalog. A new column or table is noticed within this time. */
export const postgresCatalogCheckMs = 2_000;
/** The size that a chunk of a copy aims at, and the size at which it is cut. One row can be larger. */
export const postgresChunkBytes = 2 * 1024 * 1024;
export const postgresChunkBytesMax = 6 * 1024 * 1024;
/** Rows of a table's first chunk, and of any chunk. More go into the next. */
export const postgresChunkFirstRows = 1_000;
export const postgresChunkRowsMax = 50_000;
/** Time for which a chunk waits for a lock, and the changes with it. Then it is tried again. */
export const postgresChunkLockTimeoutMs = 100;
/** Pause after a chunk has failed. Changes flow meanwhile. */
export const postgresChunkRetryMs = 500;
/** Pause between two looks at the transactions that a copy waits for. */
export const postgresWriterPollMs = 20;
/** Time for a chunk or a look at the catalog. Then the source reconnects. */
export const postgresCopyStepTimeoutMs = 120_000;
/** Pause between two reports of a mirror's source for the status. */
export const postgresReportMs = 2_000;
/** Keys that a cursor names to be read again. With more, their table is copied again. */
export const postgresAgainKeysMax = 1_000;
/** With this many changes in about this time, a source is busy. Below it, no change waits. */
export const postgresBusyChanges = 250;
export const postgresBusyWindowMs = 100;
/** Time for which a busy source collects changes. Then it yields them. */
export const postgresGatherMs = 25;
/** A busy source pauses after a read below this size, so that packets collect in the kernel. */
export const postgresSmallReadBytes = 32 * 1024;
export const postgresReadPauseMs = 10;
/** With this many changes in `postgresBusyWindowMs`, the pause is a short sleep of the whole thread. */
export const postgresFloodChanges = 800;
export const postgresThreadSleepMs = 2;
/** Time for a Kafka broker to accept a connection. Then the next broker is tried. */
export const kafkaConnectTimeoutMs = 5_000;
/** Time for a Kafka broker to answer a request. Then the connection is closed. */
export const kafkaRequestTimeoutMs = 10_000;
/** Silence after which TCP probes a connection to Kafka, so that firewalls keep it. */
export const kafkaKeepAliveMs = 60_000;
/** Time that a broker holds a fetch of idle partitions, and of the others. Then the next one starts. */
export const kafkaLongPollMs = 2_000;
export const kafkaShortPollMs = 20;
/** Least time between two fetches of a connection. It grows with their partitions, as the work does. */
export const kafkaPollMsPerPartition = 0.02;
/** A partition that gets messages twice in this time, for each of its broker's partitions, is busy. */
export const kafkaBusyMsPerPartition = 0.5;
/** Pause between two fetches after which a read of a topic without an id checks that it is the same topic. */
export const kafkaUnwatchedMs = 500;
/** Least time between two requests of a source for leaders or offsets. Questions wait for the next. */
export const kafkaLookupMs = 200;
/** Stored bytes of one fetch from all brokers, and from one partition. A larger batch comes alone. */
export const kafkaFetchBytes = 2 * 1024 * 1024;
export const kafkaPartitionFetchBytes = 1024 * 1024;
/** Bytes that a source has fetched and not decoded. Above them, no fetch starts. */
export const kafkaFetchedBytesMax = 4 * 1024 * 1024;
/** Bytes that a source has decoded and not sent. Above them, its partitions wait in turn. */
export const kafkaDecodedBytesMax = 4 * 1024 * 1024;
/** Records and bytes of one event of a read. More go into the next event. With their ids they fit one batch. */
export const kafkaEventRecords = 2_000;
export const kafkaEventBytes = 896 * 1024;
/** Headers of a message among which a source looks for a repeated name. It then logs a warning. */
export const kafkaComparedHeadersMax = 16;
/** Topics that the patterns of a source may match. The cursor of a partition has an entry for each. */
export const kafkaPatternTopicsMax = 1_000;
/** Least time between two listings of all topics, for each partition of the cluster. */
export const kafkaListingMsPerPartition = 1;
/** Pause before a source with patterns reads a topic again after an error. */
export const kafkaTopicRetryMs = 1_000;
/** Time between two commits of a source to its group, and the time for the last commit when it stops. */
export const kafkaCommitMs = 1_000;
export const kafkaLastCommitMs = 1_000;
/** Age at which a source commits an offset again. Kafka forgets it after 7 days by default. */
export const kafkaCommitAgeMs = 600_000;
/** The part of a token's session after which a new connection takes the requests. */
export const kafkaSessionShare = 0.8;
/** Age of the list of partitions that a sink uses. Then the next write asks for a new list. */
export const kafkaTopicAgeMs = 3_000;
/** Age of a message from which a sink asks for the retention of its topic. */
export const kafkaFreshMs = 60_000;
/** Memory that a producer keeps for its next batch. More is freed. */
export const kafkaSpareBytesMax = 4 * 1024 * 1024;
/** Times in a row that a broker closes the connection at a request. Then the batch is halved. */
export const kafkaCutsMax = 3;
/** Pause before the sink sends messages again that a broker has not confirmed. */
export const kafkaRetryMs = 200;
/** Bytes that a mirror sends to a Kafka partition in one request. A larger message goes alone. */
export const kafkaMirrorChunkBytes = 1_000_000;
/** Bytes of a mirror's messages that wait for Kafka, or that it has read back. Then it sends or drops them. */
export const kafkaMirrorHeldBytesMax = 8 * 1024 * 1024;
/** Bytes of old keys that a mirror holds while it reads a partition. With more, it reads it several times. */
export const kafkaMirrorKeyBytesMax = 32 * 1024 * 1024;
/** Age at which a mirror renews its producer. Kafka forgets an unused transactional id after 7 days. */
export const kafkaMirrorProducerAgeMs = 3_600_000;

/** Time to connect to a NATS server, and for its answer to a request. Then records wait. */
export const natsConnectMs = 3_000;
export const natsRequestMs = 10_000;
/** Time for the answer to a request that tests a right. Without a refusal, the login has the right. */
export const natsProbeMs = 1_000;
/** Messages, bytes and time of one pull from a stream. The next pull waits until all are taken. */
export const natsPullMessages = 1_000;
export const natsPullBytes = 1024 * 1024;
export const natsPullMs = 1_000;
/** Time without a pull after which NATS removes a consumer. Its reader then starts again. */
export const natsConsumerIdleMs = 15 * 60_000;
/** Characters of a subject. A longer one is refused, as the server could close the connection. */
export const natsSubjectCharsMax = 1_000;

/** Time without an answer from Redis after which the connection is replaced. */
export const redisSilenceMs = 10_000;
/** Entries, expected bytes and waiting time of one read from Redis. More follow in the next one. */
export const redisReadEntries = 500;
export const redisReadBytes = 1024 * 1024;
export const redisBlockMs = 1_000;
/** Nodes of a Redis Cluster that one command tries, and the pause after the second. Then it fails. */
export const redisHopsMax = 16;
export const redisHopPauseMs = 50;
/** Time for the replicas of Redis to confirm a batch. Then its records wait. */
export const redisReplicaMs = 1_000;
/** Fields of an entry that a sink adds to Redis. A record with more becomes a dead letter. */
export const redisEntryFieldsMax = 1_000;
/** A batch above this size and above half of Redis's memory is halved if Redis is out of memory. */
export const redisLargeBatchBytes = 256 * 1024;
/** Idempotency keys that a sink keeps in Redis. The oldest are removed first. */
export const redisRememberedKeys = 200_000;
/** Estimated memory of one such key. If all need more than half of Redis's memory, `apply` warns. */
export const redisKeyBytes = 160;

/** Records in one message of a durable buffer, and their bytes. A larger record goes alone. */
export const bufferMessageRecords = 1_000;
export const bufferMessageBytes = 1024 * 1024;
/** Bytes in the stream of a buffer. Then sources wait. */
export const bufferStreamBytes = 1024 * 1024 * 1024;
/** Partitions of a buffer. More are refused. */
export const bufferPartitionsMax = 64;
/** Time between deletions of settled records from a buffer. */
export const bufferTrimMs = 250;
/** A read that was held back this long looks for a purge of its partition. */
export const bufferHeldMs = 500;
/** A buffer drops a repeat within this time and number of records. A later one reaches the sinks. */
export const bufferRepeatMs = 60_000;
export const bufferRepeatKeys = 100_000;
/** A buffer does not look for repeats of records with a longer idempotency key. */
export const bufferRepeatKeyBytesMax = 512;

/** Pause between two saves of a cursor. After a crash, the records of this time are repeated. */
export const cursorSaveMs = 200;
/** Ends of its server's data that a lagging source remembers with their times. With more, it forgets half. */
export const lagSamplesMax = 1_000;
/** Time after which NATS removes a consumer that only counts, if the source could not delete it. */
export const natsCounterIdleMs = 1_000;
/** Saves of all cursors in a thread. With many busy partitions, the pauses get longer. */
export const cursorSavesPerSecond = 500;
/**
 * The young generation of a Worker's heap. When it is full, V8 collects it and frees the buffers of
 * sockets and libraries. By itself V8 lets it grow to 64 MiB.
 */
export const workerYoungMib = 3;
/** The same for `once`, whose few Workers are always busy. It saves a tenth of the CPU time. */
export const busyWorkerYoungMib = 24;
/** The heap of a Worker. Above it, the Worker restarts. With this limit V8 also keeps less garbage. */
export const workerHeapMibMax = 1_024;
/** A larger batch moves to another thread without a copy. A smaller one can share its buffer. */
export const movedBytesMin = 16 * 1024;
/** Time to load or save a cursor. After it the attempt fails. */
export const cursorTimeoutMs = 5_000;
/** Sequence numbers that a read with cursors reserves. When they are used, a new read starts. */
export const cursorNumbers = 1_000_000_000n;
/** Records after the oldest unsettled one of a read with cursors. At this number the read waits. */
export const cursorLagRecordsMax = 100_000;

/** Unsettled records and bytes of a source with a port. Above them, senders must try again. */
export const deliveredRecordsMax = 100_000;
export const deliveredBytesMax = 64 * 1024 * 1024;
/** With this many unsettled records, a port collects requests for this time. Each batch costs the router CPU time. */
export const busyDeliveryRecords = 16;
export const busyDeliveryMs = 1;

/** Bytes that a `file` sink copies into the system's cache itself. Another thread writes more. */
export const directWriteBytesMax = 64 * 1024;
/** Longest pause between two attempts to lock a file. The attempts end with the write's timeout. */
export const fileLockPollMsMax = 8;
/** Links that are followed in one path. With more, the system refuses the path too. */
export const linksInPathMax = 64;
/** A sink looks this far back for the last member of a gzip file. */
export const gzipMemberBytesMax: number = 64 * 1024 * 1024;
/** Timeout of a request to a server, if the stage's timeout does not apply. */
export const httpRequestMs = 30_000;
/** The pause of `stdout` before it writes to a full, non-blocking pipe again. */
export const fullPipePauseMs = 2;
/** The largest write that a pipe of Linux never takes in part. */
export const pipeBytes = 4_096;

/** Retries of a whole batch after a timeout or an unknown fault. Then the stage halves the batch. */
export const unchangedRetriesMax = 2;
/** Bytes of an HTTP answer that are read. The rest is dropped. */
export const httpAnswerBytesMax = 32 * 1024 * 1024;
/** Characters of an HTTP answer in an error. The rest is cut. */
export const httpErrorCharsMax = 1_000;
/** Time and bytes of the answer to a request for an OAuth token. Then the request fails. */
export const tokenRequestMs = 10_000;
export const tokenAnswerBytesMax = 256 * 1024;
/** Time that a caller waits for a renewal while the previous token is valid. Then it uses that token. */
export const tokenRenewalWaitMs = 1_000;
/** Time between two renewals of a token that has not expired, after a failure or a refusal. */
export const tokenRetryMs = 10_000;
/** Time after which a token without `expires_in` is renewed. */
export const tokenUnknownLifeMs = 5 * 60_000;
/** Bytes of one request to a source: the default, and the upper bound of the option. */
export const requestBytes = 4 * 1024 * 1024;
export const requestBytesMax = 32 * 1024 * 1024;
/** Bytes of all open requests to an `http` source, also after decompression. Further requests get status 429. */
export const openRequestBytesMax = 128 * 1024 * 1024;
/** Declared bytes of a body that is read in one piece. A larger body is counted as it arrives. */
export const smallBodyBytesMax = 32 * 1024;
/** Default and largest distance between a signed time and the clock. Then a request gets status 401. */
export const signatureAgeMs = 5 * 60_000;
export const signatureAgeMsMax = 24 * 60 * 60_000;
/** Time for the body of a request to arrive. Then the request gets status 408. */
export const requestBodyMs = 30_000;
/** Time for the last answers of an `http` source that stops. Then its connections are cut. */
export const lastAnswersMs = 1_000;
/** Time for the runtime to send an answer that is ready, before the connections are cut. */
export const answerSendMs = 10;
/** The keys of an AWS role are renewed this long before they expire, or at half of a shorter life. */
export const awsRenewEarlyMs = 300_000;
/** Pause after a renewal has failed. The old keys are used until they expire. */
export const awsRenewPauseMs = 15_000;
/** Time for the endpoint of a role to answer. Then it counts as down. */
export const awsRequestMs = 5_000;
/** Bytes of that answer, and of a token file. More are refused. */
export const awsAnswerBytesMax = 64 * 1024;
/** Spans of time in which a cursor has older files or objects. With more, two small ones are joined. */
export const readSpansMax = 256;
/** Files or objects of a new span. A later time starts the next span. */
export const readSpanEntries = 16;
/** Age of the column types that a `clickhouse` sink uses. Then the next write asks for them again. */
export const clickHouseTableAgeMs = 10_000;
/** Bytes of a document's id in Elasticsearch. A record with a longer one becomes a dead letter. */
export const documentIdBytesMax = 512;

/** Rows of a source that `verify` compares at once. A page also has the size of a chunk at most. */
export const inspectionPageRows = 5_000;
/** Keys of a target that `verify` looks up at the source at once. */
export const inspectionKeys = 1_000;
/** Time that `verify` waits for the lock of a table. Then it fails. */
export const inspectionLockMs = 60_000;
/** Time that Elasticsearch keeps a list of ids between two pages. Then `verify` fails. */
export const inspectionScrollMinutes = 30;

/** Bytes of a schema, from a file or a registry. A larger one cannot be used. */
export const schemaBytesMax = 4 * 1024 * 1024;
/** Schemas that one schema needs, directly or not. A schema with more cannot be used. */
export const schemaReferencesMax = 200;
/** Schemas that a source remembers for its keys, and for its values. Then it forgets the oldest. */
export const schemasCachedMax = 1_000;
/** Time that a source remembers that an id has no usable schema. Then it asks the registry again. */
export const schemaFaultAgeMs = 10_000;
/** Age of the latest version of a subject in a sink. Then the next write asks for it again. */
export const latestSchemaAgeMs = 60_000;
/** Time for an answer of a schema registry. Then it counts as down. */
export const registryRequestMs = 10_000;
/** Bytes of decoded keys and values that are passed on together. More go into the next batch. */
export const decodedEventBytes = 2 * 1024 * 1024;
/** Bytes of the JSON that describes the records of a source. Sinks do not learn of further fields. */
export const sourceTypeBytesMax = 256 * 1024;
