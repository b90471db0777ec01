/** The limits that neither `table_test.ts` nor `large_test.ts` tries. */
import { elsewhere, type Trial } from "./trial.ts";

/** A test, words of its name, and its limits. If a limit is the default of an option, the test can set a lower one. */
const tests:
  readonly (readonly [file: string, title: string, limits: string])[] = [
    [
      "integration/flow/large_messages",
      "one that never fits is rejected with the limit",
      "messageBytesMax",
    ],
    [
      "lib/core/flow/credit",
      "stays within its limits of records and bytes if a sink hangs",
      "sourceRecordsMax sourceBytesMax",
    ],
    [
      "lib/core/flow/credit",
      "leaves room for other sources beside stuck ones",
      "bufferRecordsMax bufferBytesMax",
    ],
    [
      "lib/core/flow/many_partitions",
      "removes idle partitions to make room",
      "partitionsTrackedMax",
    ],
    [
      "lib/core/flow/many_partitions",
      "the same fresh partition, and forgets it after them",
      "freshPartitionKeptMs",
    ],
    [
      "lib/core/dead_letters/kv_dead_letters",
      "refuses dead letters above each limit",
      "pipelineLettersMax deadLettersMax deadLetterBytesMax",
    ],
    [
      "lib/core/net/http2/port_crowd",
      "but not the first ones of a connection",
      "connectionCallsMin",
    ],
    [
      "integration/functions/function_sandbox",
      "a function that never ends",
      "functionTimeoutMs",
    ],
    [
      "integration/functions/function_sandbox",
      "a function that eats memory",
      "functionMemoryMib",
    ],
    [
      "integration/functions/places",
      "the results behind a slow request are bounded",
      "functionKeptBytesMax",
    ],
    [
      "lib/connectors/shared/schemas/registry",
      "a registry that learns its id late",
      "registryLagMs",
    ],
    [
      "lib/connectors/file/stream_source",
      "not forever for a silent one",
      "downloadSilenceMs",
    ],
    [
      "integration/file/writers",
      "the lines of an unseen writer arrive after a gap",
      "removedFileWatchMs",
    ],
    [
      "integration/file/writers",
      "only the newest removed files stay open",
      "removedFilesMax",
    ],
    [
      "integration/file/writers",
      "a large removed file stays open",
      "removedBytesMax",
    ],
    [
      "integration/s3/faults",
      "an object at which the server keeps failing",
      "objectFailuresMax",
    ],
    [
      "lib/connectors/shared/http/request_bodies",
      "refuses each late body",
      "requestBodyMs",
    ],
    [
      "lib/connectors/shared/http/request_bodies",
      "counts a body until it is released",
      "openRequestBytesMax",
    ],
    [
      "integration/mysql/keyless",
      "once fails at a large table",
      "mysqlKeylessRowsMax",
    ],
    [
      "lib/core/cluster/consensus/metadata",
      "refuses an oversized command",
      "commandBytesMax",
    ],
  ];

export const otherTrials: readonly Trial[] = [
  ...tests.flatMap(([file, title, limits]) =>
    limits.split(" ").map((limit) => elsewhere(limit, `${file}_test`, title))
  ),
  ...[
    "redisEntryFieldsMax",
    "redisRememberedKeys",
    "mysqlKeyChars",
    "chunkBytesMax",
    "postgresFillCharsMax",
  ].map((limit) => elsewhere(limit, "limits/trials/servers", `"${limit}"`)),
  elsewhere("backupsMax", "contract/backup_store_contract", "too many backups"),
  ...["queryOverlapMs", "queryOverlapRows"].map((limit) =>
    elsewhere(
      limit,
      "integration/query/situations",
      "a late row and a changed row of the overlap",
    )
  ),
];

/** No test reaches these limits, for these reasons. */
export const untried: Record<string, string> = {
  zipMemberBytesMax: "the input would unpack to 64 GiB",
  catalogRowsMax: "a database takes minutes to create so many tables",
  hostedPartitionsMax: "it needs a broker with so many partitions",
  functionAheadBytesMax: "it paces work, and refuses no input",
  mirrorRememberMs: "it paces saves, and refuses no input",
  mysqlCascadePauseMs: "it paces copies, and refuses no input",
  mysqlKeylessRowsPerSecond: "it paces copies, and refuses no input",
};
