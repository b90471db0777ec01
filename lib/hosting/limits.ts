/** The limits of `lib/hosting/`. Each comment says what happens at the limit. */

/** Connectors and functions in all pipelines. A pipeline that would exceed the number is refused. */
export const hostedStagesMax = 4_096;
/** The same for functions alone. Each can be a process on every router. */
export const functionsMax = 256;
/** Longest pause before a crashed connector restarts. If it runs this long, pauses start short again. */
export const connectorBackoffMsMax = 30_000;
/** Time for a connector to check its options or to remove what it created. After it the operator gets a warning. */
export const connectorStepMs = 12_000;
/** Time for which `apply` waits until the server of a source keeps new data. Then it warns. */
export const keptWaitMs = 5_000;
/** Time for each step of a source before and after the commit of `apply`. All must fit into one call. */
export const applyStepMs = 7_000;
/** The stored report of a mirror lists this many tables, and only counts the others. It leaves out finished tables first. */
export const copyReportTablesMax = 1_000;
/** Time after which an unchanged report is stored again, to show that the source runs. */
export const copyReportAgainMs = 10_000;
/** Time for a Worker to answer a ping after a call has timed out. After it the Worker restarts. */
export const connectorPingMs = 10_000;
/** Time for a connector to close its connections. After it the Worker takes no further stage. */
export const connectorCloseMs = 2_000;
/** Gaps of a partition whose texts are stored. Older gaps are only counted. */
export const gapTextsMax = 8;
/** The length of such a text. A longer text is cut. */
export const gapTextCharsMax = 500;
/** Gaps of a partition that are known again by their id. An older gap would be reported once more. */
export const gapIdsMax = 200;
/** Gaps of a stage that its status lists. Older gaps are only counted. */
export const gapsListedMax = 20;
/** Pause between two looks of a waiting read for the acceptance of its gaps. */
export const gapAcceptedLookMs = 250;
/** Time after which a stage's gaps are logged again. */
export const gapLogAgainMs = 600_000;
/** Checkpoints with gaps that a deletion empties at once. More take further rounds. */
export const gapRemovalsAtOnce = 64;
/** Pause between two looks of a Worker at the partitions of its sources, and between two pings of that Worker. */
export const partitionsLookMs = 3_000;
/** Pause between two pings of a Worker whose sources have ports, and between two readings of their secrets. */
export const listenerLookMs = 15_000;
/** Time for a port to take new secrets, which includes the wait for slow uploads. Then the looks go on. */
export const listenerRenewalMs = 60_000;
/** Partitions of a hosted source. With more, the source waits and says why. */
export const hostedPartitionsMax = 10_000;
/** Time between log lines for the failed partitions of a hosted source. The status shows the others. */
export const failedPullLogMs = 1_000;
/** Workers for one connector in one role, if the machine has twice as many cores. Further stages share them. */
export const groupWorkersMax = 4;
/** A Worker ends after this time without a stage. */
export const emptyWorkerMs = 5_000;
/** A sink or function of an old pipeline version stops after this time without a call. */
export const replacedStageIdleMs = 6_000;
/** Largest file with a secret. A larger one is refused. */
export const secretBytesMax = 1024 * 1024;

/** Time for the servers of a mirror to tell `delete` what the target lacks. Then it gives no warning of that. */
export const shortfallsMs = 1_500;
/** Time for the target of a mirror to answer `delete`. Then a warning says how to remove the triggers of a proof. */
export const guardAnswerMs = 5_000;
/** Calls of `verify` and `cutover` that a router runs at once. Another one is refused. */
export const verifyRunsMax = 4;
/** Time for one page at a connector. Then `verify` fails. */
export const verifyCallMs = 120_000;

/** Pause between two measurements of a source's lag while nobody asks. Metrics have the last one. */
export const lagLookMs = 10_000;
/** A measurement is used for at least this time. */
export const lagFreshMs = 500;
/** A slow measurement is used for this many times its duration, up to the maximum. */
export const lagRestFactor = 10;
export const lagRestMsMax = 300_000;
/** Time for a measurement. Then the lag is unknown. */
export const lagTimeoutMs = 120_000;
/** The time in which a source must say how much an edit would skip. After it, the amount is unknown. */
export const unreadStepMs = 5_000;
/** The time that a running source gets to store the cursor of its last records, before they count as unread. */
export const unreadSettleMs = 1_500;

/** Refused requests in a row that look like a sender's. Then the source counts as refusing. */
export const refusalsAtOnceMin = 10;
/** Fewer of them suffice if they are spread over `refusalsSpanMs`. */
export const refusalsSpreadMin = 3;
export const refusalsSpanMs = 300_000;
/** Other refused posts count if they go on for `refusalsSpanMs` without a pause of this length. */
export const refusalsPauseMs = 60_000;
/** Time after which refusals are forgotten, and after which the note about lasting ones is renewed. */
export const refusalsKeptMs = 24 * 3_600_000;
export const refusalsRenewMs = 3_600_000;
/** Programs that a source remembers as its senders. With so many, any program can be a sender. */
export const senderProgramsMax = 8;
/** Age from which a pipeline counts as in use, because a stored pipeline can lack the note of its accepted requests. */
export const presumedInUseMs = 24 * 3_600_000;

/** How long `apply` waits for the port of a source, and how long if the source has failed to listen. */
export const portWaitMs = 7_000;
export const portBusyWaitMs = 2_000;
/** The pause between two looks at that port. */
export const portLookPauseMs = 10;
