/**
 * The limits of `lib/monitor/`. Each name contains the unit, and each comment says what happens at
 * the limit. If users can set a limit, this is the default of the option.
 */

/** Time between checks of the event loop's delay. */
export const loopLagProbeMs = 400;
/** Time for which a delay of the event loop is reported. It is the default interval of Prometheus. */
export const loopLagKeptMs = 60_000;

/** Time between two looks for problems. */
export const problemLookMs = 2_000;
/** Open problems in a report, and ended ones in the history. The mildest and the oldest are left out. */
export const problemsListedMax = 500;
/** Entries of one problem in the history. The shortest is removed. */
export const problemRepeatsMax = 20;
/** Different causes of one problem in the history. Later ones are left out. */
export const problemCausesMax = 4;
/** A problem that has come back must stay away this much longer than the last time to end. */
export const relapseMarginMs = 8_000;
/** A longer text of a problem is cut. */
export const problemTextCharsMax = 1_000;
/** A problem that is found again this soon after a stop keeps the time when it began. */
export const problemResumesMs = 600_000;
/** Time between writes of the history while a problem is open. A crash shortens the problem by this much at most. */
export const historyRenewMs = 60_000;
/** The longest time that `status --check` waits for a finding to open or pass. */
export const undecidedMsMax = 10_000;
/** Time for which a single event, such as a failed condition, stays a problem. */
export const eventLastsMs = 600_000;
/** Refusals count as continuous if no pause between them is this long. */
export const refusalPauseMs = 300_000;
/** A push to a paused or missing pipeline stays a problem for this long. */
export const rejectedPushMs = 60_000;
/** The most sources without a pipeline that are a problem at once. A producer can invent any number of them. */
export const unreadSourcesMax = 10;
/** The failure of a stage without records is past after this time. */
export const idleFailureMs = 60_000;
/** A stage hangs if it gets no answer for this long, and for much longer than its calls take. */
export const hangingMs = 60_000;
/** A stage is slow while more records wait. */
export const slowStageRecords = 5_000;
/** Ages from which a record in flight and the lag of a source are problems. */
export const oldRecordMs = 300_000;
export const oldLagMs = 600_000;
/** A pulled source that has stopped in good order is a problem if no replica works again within this time. */
export const sourceReturnMs = 60_000;
/** A run is stalled if it delivers nothing for this long, and for this many times the duration of the last run. */
export const stalledRunMs = 600_000;
export const stalledRunFactor = 2;
/** Time for which a source is left out of the looks after its runs were found in order. */
export const runLookMs = 30_000;
/** A process is overloaded while its event loop is mostly later than this. */
export const overloadedLagMs = 100;
/** A source can seem alive for this long after its death. A service that registers meanwhile is its successor. */
export const lateSignOfLifeMs = 2 * problemLookMs;
/** Lost sources of one stage that the cluster remembers. Further ones are not named. */
export const lostSourcesMax = 100;
/** Pipelines in one advised command. With more, the advice describes them. */
export const advisedPipelinesMax = 20;
/** The least time between two stored occurrences of left-out data. Each router looks for stored ones as often. */
export const leftOutStoreMs = 30_000;
/** Cases of left-out data of one stage that the cluster stores. Further ones wait on their router. */
export const storedLeftOutMax = 20;
/** The leader notes within this time that a pulled source has left. A push in that time counts as a later one. */
export const absenceSeenMs = 5_000;
/** Pipelines that a problem names as the holders of the room for records. */
export const namedHoldersMax = 5;
/** A problem opens when unsettled records take more than this share of a buffer. */
export const bufferFillingShare = 0.75;
